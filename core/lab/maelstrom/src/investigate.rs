//! Runs one test of `synod maelstrom`: chooses the mode, plays a `Plan` of timed requests and faults, and
//! checks the history. A failure in virtual time is then repeated and shrunk.
//!
//! The programs under test run in one of three modes: `Virtual`, in which a tracer controls their clocks;
//! `Stepped`, in which they report the end of each step themselves, also in virtual time; or `Real`, on the
//! wall clock.
use std::{
    fs, io,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use synod_lab_programs::{Stopped, traced};

use crate::{
    Findings, Mode, Plan, Planned, Run, Start, Test, Verdict, files, plan::Action, shrink::shrink,
    trace::Trace,
};

/// A run with its verdict.
#[derive(Debug)]
pub struct CheckedRun {
    /// The plan that was played.
    pub plan: Plan,
    /// The run of the plan.
    pub run: Run,
    /// The verdict.
    pub verdict: Verdict,
    /// The reasons for the verdict.
    pub findings: Findings,
    /// The last lines of stderr of the node that ended the run early, for example by exiting.
    pub stderr: Vec<String>,
}

/// The result of running a failing seed a second time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repeated {
    /// The nodes printed the same bytes at the same times.
    Exactly,
    /// The run differed, and failed in the same way.
    Alike,
    /// The run did not fail in the same way.
    No,
}

/// The result of a test.
#[derive(Debug)]
pub struct Report {
    /// The mode in which the programs ran.
    pub mode: Mode,
    /// Why that mode was chosen.
    pub why: String,
    /// The run of the whole plan.
    pub first: CheckedRun,
    /// The real time that this run took, with its check.
    pub took: Duration,
    /// The result of the second run, if the first one failed in virtual time.
    pub repeated: Option<Repeated>,
    /// A smaller run that fails in the same way.
    pub shrunk: Option<CheckedRun>,
    /// The folder with the files.
    pub folder: Option<PathBuf>,
}

impl CheckedRun {
    /// Returns the time of the last reply to the calls that show the first violation. Timeouts count only if
    /// there is no reply.
    pub(crate) fn violated_at(&self) -> Option<Duration> {
        let calls = self.findings.violations.first()?.calls.iter();
        let calls = calls.filter_map(|call| self.run.calls.get(*call));
        calls.max_by_key(|call| (call.reply.is_some(), call.ended)).map(|call| call.ended)
    }

    /// Names the failure, so that another run can be compared with it. Returns `None` if the run passed or is
    /// not worth repeating, as when a program is missing or floods its output.
    fn failure(&self) -> Option<String> {
        let early_stop_reason = self.run.broken.as_ref().map(|broken| &broken.why);
        match early_stop_reason {
            Some(Stopped::Exited(how)) if !self.run.calls.is_empty() => Some(how.clone()),
            Some(_) => None,
            None => self.findings.violations.first().map(|finding| finding.kind.clone()),
        }
    }

    /// Returns the faults, and the requests that the checker names. These often fail by themselves, which
    /// saves most of the shrinking.
    fn suspects(&self, failure: &str) -> Vec<Planned> {
        let finding = self.findings.violations.iter().find(|finding| finding.kind == failure);
        let is_named =
            |(_, call): &&(usize, usize)| finding.is_some_and(|finding| finding.calls.contains(call));
        let named_requests: Vec<usize> =
            self.run.first_call_of_request.iter().filter(is_named).map(|(item, _)| *item).collect();
        let is_kept = |(index, item): &(usize, &Planned)| {
            named_requests.contains(index) || matches!(item.action, Action::Fault(..))
        };
        self.run.played.iter().enumerate().filter(is_kept).map(|(_, item)| item.clone()).collect()
    }

    fn fails_with(&self, failure: &str) -> bool {
        self.failure().as_deref() == Some(failure)
            || self.findings.violations.iter().any(|it| it.kind == failure)
    }
}

impl Test {
    /// Runs the plan in the test's mode, or in the best one that works. `progress` gets a line about what is
    /// being done, which ends with a line break if it should stay in view. With a `folder`, the history, the
    /// nodes' logs, a timeline and spans are written there.
    ///
    /// The executable must call [`traced::launch_if_asked`] first in `main`.
    ///
    /// # Errors
    /// Fails if a file cannot be written, or the test asks for a mode that does not work here.
    pub fn investigate(
        &self,
        plan: &Plan,
        folder: Option<&Path>,
        progress: &dyn Fn(&str),
    ) -> io::Result<Report> {
        let may_need_tracer = self.mode.is_none_or(|mode| mode == Mode::Virtual);
        let tracer_support = may_need_tracer.then(traced::available);
        let (mut mode, mut why) = match (self.mode, tracer_support) {
            (Some(_), Some(Err(why))) => {
                return Err(io::Error::other(format!("--mode virtual: {why}; use --mode real")));
            }
            (Some(mode), _) => (mode, "as --mode asks".to_owned()),
            (None, Some(Err(why))) => (Mode::Real, format!("because {why}")),
            (None, _) => (Mode::Virtual, "because this system can trace the program".to_owned()),
        };
        let mut test = self.clone();
        // Unless the user chose the mode, the first run may show that the program needs another. The test
        // then starts once more in that mode.
        loop {
            let began = Instant::now();
            // The mode's driver is the function that starts a program in virtual time (`Start`). Real time
            // has none.
            let first = test.play(plan, mode.driver(), folder, progress)?;
            let stop_reason = first.run.broken.as_ref().map(|broken| &broken.why);
            (mode, why) = match stop_reason.filter(|reason| matches!(reason, Stopped::Unsupported(_))) {
                _ if test.mode.is_none() && first.run.asked_for_stepped_mode => {
                    (Mode::Stepped, "because the program asks for it".into())
                }
                Some(unsupported) if test.mode.is_none() => {
                    (Mode::Real, format!("because the program {unsupported}"))
                }
                _ => {
                    let took = began.elapsed();
                    let folder = folder.map(Path::to_owned);
                    let mut report = Report { mode, why, first, took, repeated: None, shrunk: None, folder };
                    // The repeated and shrunk runs print neither sent nor received messages.
                    test.logs_network = (false, false);
                    test.repeat_and_shrink(&mut report, mode.driver(), progress)?;
                    return Ok(report);
                }
            };
            test.mode = Some(mode);
        }
    }

    /// Plays and checks a plan once, and writes its files if there is a folder. Without a driver, the
    /// programs run in real time.
    ///
    /// # Errors
    /// Fails if a file cannot be written.
    pub fn play(
        &self,
        plan: &Plan,
        virtual_time_driver: Option<Start<'_>>,
        folder: Option<&Path>,
        progress: &dyn Fn(&str),
    ) -> io::Result<CheckedRun> {
        let logs = folder.map(files::prepare).transpose()?;
        let keeps_steps = folder.is_some();
        let report_second = |second| progress(&format!("running: {second} s"));
        let run = self
            .engine(plan, virtual_time_driver, logs.as_deref(), Trace::new(keeps_steps))
            .run_to_end(&report_second);
        self.check_and_write_files(plan, run, folder, progress)
    }

    /// Checks a run, and writes its files if there is a folder.
    pub(crate) fn check_and_write_files(
        &self,
        plan: &Plan,
        run: Run,
        folder: Option<&Path>,
        progress: &dyn Fn(&str),
    ) -> io::Result<CheckedRun> {
        progress("checking");
        let (verdict, findings) = self.judge(&run);
        let logs = folder.map(|folder| folder.join(files::LOGS));
        let log =
            run.broken.as_ref().zip(logs).map(|(it, logs)| logs.join(format!("{}.log", self.nodes[it.node])));
        let stderr = log.map(|log| files::last_lines(&log)).unwrap_or_default();
        let result = CheckedRun { plan: plan.clone(), run, verdict, findings, stderr };
        if let Some(folder) = folder {
            progress("writing files");
            files::write(self, &result, folder)?;
        }
        Ok(result)
    }

    /// Runs a failure in virtual time again, and shrinks it if it repeats.
    ///
    /// # Errors
    /// Fails if a file cannot be written.
    pub fn repeat_and_shrink(
        &self,
        report: &mut Report,
        virtual_time_driver: Option<Start<'_>>,
        progress: &dyn Fn(&str),
    ) -> io::Result<()> {
        let Some(failure) = report.first.failure().filter(|_| virtual_time_driver.is_some()) else {
            return Ok(());
        };
        let folder = report.folder.as_ref().map(|folder| folder.join(files::SHRUNK));
        // Some programs act differently when stderr is not a file, so all runs get one.
        let scratch = report.folder.as_ref().map(|folder| folder.join(files::SCRATCH));
        let rerun = |plan: &Plan| {
            let logs = scratch.as_deref().filter(|logs| fs::create_dir_all(logs).is_ok());
            let run = self.run(plan, virtual_time_driver, logs, &|_| {});
            let _ = logs.map(fs::remove_dir_all);
            let (verdict, findings) = self.judge(&run);
            CheckedRun { plan: plan.clone(), run, verdict, findings, stderr: Vec::new() }
        };
        // The verdict must not be lost if the user interrupts the shrinking.
        if let Some(folder) = &report.folder {
            files::create(folder, files::RESULTS, &|out| writeln!(out, "{:#}", report.json(self)))?;
        }
        progress(&format!("the test failed ({failure}); running the seed again, and shrinking it\n"));
        let second = rerun(&report.first.plan);
        report.repeated = Some(match second.fails_with(&failure) {
            true if second.run.digest == report.first.run.digest => Repeated::Exactly,
            true => Repeated::Alike,
            false => Repeated::No,
        });
        if report.repeated == Some(Repeated::No) || self.shrink_for.is_zero() {
            return Ok(());
        }
        let began = Instant::now();
        let end = report.first.plan.end;
        let suspects = Plan { items: second.suspects(&failure), end };
        let played = if rerun(&suspects).fails_with(&failure) {
            suspects
        } else {
            Plan { items: second.run.played, end }
        };
        let mut items_left = played.items.len();
        let mut has_timed_out = false;
        let plan = shrink(played, &mut |plan| {
            progress(&format!("shrinking: {items_left} requests and faults are left"));
            has_timed_out = began.elapsed() >= self.shrink_for;
            let fails = (!has_timed_out).then(|| rerun(plan).fails_with(&failure))?;
            items_left = if fails { plan.items.len() } else { items_left };
            Some(fails)
        });
        if plan != report.first.plan {
            let mut shrunk = self.play(&plan, virtual_time_driver, folder.as_deref(), progress)?;
            if has_timed_out {
                shrunk
                    .findings
                    .notes
                    .push("shrinking stopped at its time limit, so a smaller run may fail too".into());
            }
            report.shrunk = Some(shrunk).filter(|shrunk| shrunk.fails_with(&failure));
        }
        Ok(())
    }
}
