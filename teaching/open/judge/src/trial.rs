//! Runs a plan for a part, and checks limits on its figures.
use std::{
    cell::Cell,
    ffi::OsString,
    ops::Range,
    path::{Path, PathBuf},
    rc::Rc,
    time::Duration,
};

use synod_lab_maelstrom::{
    Action, Call, CheckedRun, Fault, Mode, Nemesis, Plan, Planned, Report, Test, Verdict, Workload,
    programs::stepped,
};

use crate::{
    endless::{Watch, watched},
    rules::{SERVICES, broken_in, cite},
};

/// The error is the feedback.
pub(crate) type Result<T = ()> = std::result::Result<T, String>;
pub(crate) type Parts = &'static [(&'static str, fn(&Trial) -> Result)];

/// The times of a plan are in microseconds.
pub(crate) const SECOND: u64 = 1_000_000;

pub(crate) struct Trial {
    pub(crate) part: String,
    pub(crate) command: Vec<OsString>,
    pub(crate) first_seed: u64,
    /// The folder for the files of a failure. Only a student's own runs have one, and only they are shrunk.
    pub(crate) folder: Option<PathBuf>,
    /// Whether a note has shown an endless exchange of messages.
    pub(crate) has_shown_exchange: Cell<bool>,
}

impl Trial {
    /// Returns the `nth` test of a part, with a latency of 5 ms.
    pub(crate) fn test(
        &self,
        workload: Rc<dyn Workload>,
        nodes: usize,
        seconds: u64,
        rate: f64,
        nth: u64,
    ) -> Test {
        let mut test = Test::new(self.command.clone(), workload, nodes);
        test.seed = self.first_seed + nth;
        test.mode = Some(Mode::Stepped);
        test.is_strict = true;
        test.time_limit = Duration::from_secs(seconds);
        test.rate = rate;
        test.clients = 4 * nodes;
        test.latency = Duration::from_millis(5);
        test.nemesis_interval = Duration::from_millis(1500);
        // A busy grader must not take points away, so this is far more than a step needs.
        test.step_timeout = Duration::from_secs(60);
        // The time for shrinking is real, so only a student's own runs are shrunk.
        test.shrink_for = Duration::from_secs(15);
        test
    }

    /// Tells the student something that costs no points.
    pub(crate) fn note(&self, text: String) {
        eprintln!("note: {}", serde_json::Value::from(text));
    }

    /// Notes an exchange that was still going on at the end of a run. It does not multiply, so it breaks no
    /// rule of a handout.
    pub(crate) fn note_endless_exchange(&self, watch: &Watch) {
        if !self.has_shown_exchange.get()
            && let Some(exchange) = watch.endless_exchange()
        {
            self.has_shown_exchange.set(true);
            self.note(format!(
                "the nodes reply to each other without end. This costs points only in parts that count \
                 messages\n{exchange}"
            ));
        }
    }

    /// Plays the plan, and fails unless the run is valid and `extra_check` has no objection either.
    pub(crate) fn play(
        &self,
        test: &Test,
        plan: &Plan,
        extra_check: &dyn Fn(&CheckedRun) -> Result,
    ) -> Result {
        let folder = self.folder.as_deref();
        let (first, watch) =
            watched(&stepped::start, &mut |start| test.play(plan, Some(start), folder, &|_| {}))?;
        if let Some(flood) = watch.flood {
            return Err(flood + &folder.map(files_in).unwrap_or_default());
        }
        self.note_endless_exchange(&watch);
        drop(watch);
        let Report { first: result, shrunk, .. } = self.shrink(test, first)?;
        let why = match result.verdict {
            // Maelstrom's built-in services, such as `lin-kv`, would do the lab's work for the student.
            _ if result.run.traffic.services > 0 => {
                format!("the nodes use a service, which this lab does not allow{}", cite(SERVICES))
            }
            Verdict::Valid => match extra_check(&result) {
                Ok(()) => return Ok(()),
                Err(why) => why,
            },
            _ => shrunk
                .as_ref()
                .map_or_else(|| result.explain(test), |it| it.explain(test) + &short_report(it)),
        };
        let folder =
            self.folder.as_ref().map(|it| if shrunk.is_some() { it.join("shrunk") } else { it.clone() });
        let rules = broken_in(shrunk.as_ref().unwrap_or(&result), test);
        Err(format!("{}{rules}{}", why.trim_end(), folder.as_deref().map(files_in).unwrap_or_default()))
    }

    /// Shrinks a student's own run, if it has failed.
    fn shrink(&self, test: &Test, first: CheckedRun) -> Result<Report> {
        let mut report = Report {
            mode: Mode::Stepped,
            why: String::new(),
            first,
            took: Duration::ZERO,
            repeated: None,
            shrunk: None,
            folder: self.folder.clone(),
        };
        if self.folder.is_some() {
            test.repeat_and_shrink(&mut report, Mode::Stepped.driver(), &|_| {})
                .map_err(|error| error.to_string())?;
        }
        Ok(report)
    }
}

/// Returns a further line for the feedback.
pub(crate) fn files_in(folder: &Path) -> String {
    format!("\nThe timeline, the history and the nodes' logs are in {}", folder.display())
}

/// Lists a shrunk run, unless it is too long to read.
fn short_report(shrunk: &CheckedRun) -> String {
    let feedback = shrunk.story();
    if feedback.lines().count() > 25 {
        String::new()
    } else {
        format!("The whole run, after shrinking:\n{feedback}")
    }
}

/// Draws a plan whose faults end `calm` seconds before its requests do.
pub(crate) fn with_faults(test: &mut Test, nemeses: &[Nemesis], calm: u64) -> Plan {
    test.nemeses = nemeses.into();
    let mut plan = Plan::draw(test);
    // A fault that happens to strike no message must not cost points.
    test.nemeses.clear();
    let healed = plan.end - calm * SECOND;
    plan.items.retain_mut(|item| match &mut item.action {
        Action::Fault(_, until) => {
            *until = healed.min(*until);
            item.at < healed
        }
        Action::Request(..) => true,
    });
    plan
}

/// Draws a plan in which half of the messages arrive twice, far enough apart for other requests to come
/// between the copies.
pub(crate) fn with_late_copies(test: &Test) -> Plan {
    let mut plan = Plan::draw(test);
    let lasting = |fault| Planned { at: 2 * SECOND, action: Action::Fault(fault, plan.end) };
    plan.items.extend([Fault::Duplicate(50), Fault::Delay(80)].map(lasting));
    plan
}

/// Keeps these nodes down during these seconds.
pub(crate) fn kill(nodes: Vec<usize>, seconds: Range<u64>) -> Planned {
    during(Fault::Kill(nodes), seconds)
}

pub(crate) fn during(fault: Fault, seconds: Range<u64>) -> Planned {
    Planned { at: seconds.start * SECOND, action: Action::Fault(fault, seconds.end * SECOND) }
}

/// Fails unless nine in ten of the chosen calls that began in these seconds were served. `which` describes
/// them.
pub(crate) fn served(
    result: &CheckedRun,
    seconds: Range<u64>,
    which: &str,
    is_chosen: &dyn Fn(&Call) -> bool,
) -> Result {
    // The last calls of the range must be able to end before whatever comes after it.
    let is_in = |call: &&Call| {
        seconds.contains(&call.began.as_secs())
            && seconds.contains(&(call.began.as_millis() as u64 + 200).div_euclid(1000))
    };
    let calls: Vec<&Call> = result.run.calls.iter().filter(is_in).filter(|call| is_chosen(call)).collect();
    let refused: Vec<String> =
        calls.iter().filter(|it| !it.is_served()).map(|it| format!("\n  {it}")).collect();
    if !calls.is_empty() && refused.len() * 10 <= calls.len() {
        return Ok(());
    }
    let all = calls.len();
    let served = calls.len() - refused.len();
    let Range { start, end } = seconds;
    let examples = refused[..refused.len().min(5)].concat();
    Err(format!(
        "from second {start} to {end}, {served} of {all} requests {which} were served, but 90 % are required{examples}"
    ))
}

pub(crate) fn at_most(what: &str, figure: Option<f64>, limit: f64) -> Result {
    match figure {
        Some(figure) if figure <= limit => Ok(()),
        _ => Err(format!("{what}: {:.1}, and the limit is {limit}", figure.unwrap_or(f64::INFINITY))),
    }
}

/// Limits the messages between nodes, and the bytes of their bodies, for each request of a client.
pub(crate) fn traffic(result: &CheckedRun, messages: f64, bytes: f64) -> Result {
    at_most("messages per request", Some(result.messages_per_operation()), messages)?;
    at_most(
        "bytes per request",
        Some(result.run.traffic.server_bytes as f64 / result.run.calls.len() as f64),
        bytes,
    )
}
