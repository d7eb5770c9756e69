//! A stepped program whose timers fire only when a schedule wakes it, while its clock stays right.
//!
//! The usual driver fires all overdue timers before it delivers a message. A voter would then stand for
//! election itself.
use std::{
    cell::{Cell, RefCell},
    rc::Rc,
    time::Duration,
};

use serde_json::{Value, json};
use synod_lab_maelstrom::{
    Random,
    programs::{Launch, Output, Program, Stopped, stepped::live_records},
};

use crate::lives::{Life, Pool};

/// A schedule sees and delays the timers of all nodes of its run through this.
#[derive(Default)]
pub(crate) struct Timers {
    /// The timers of this family do not fire before this time.
    postponed: RefCell<(String, Duration)>,
    /// Each line that a timer has caused, with the timer's name.
    sent: RefCell<Vec<(String, String)>>,
    /// Whether every delay is random. Otherwise a timer that a message sets gets its shortest delay, so that
    /// a schedule can end while its clients still wait.
    pub(crate) are_all_random: Cell<bool>,
}

/// Returns a timer's name without the number at its end, by which a program may tell one timeout from the
/// next.
fn family(name: &str) -> &str {
    name.trim_end_matches(|c: char| c.is_ascii_digit())
}

impl Timers {
    pub(crate) fn postpone(&self, name: &str, until: Duration) {
        self.postponed.replace((family(name).to_owned(), until));
    }

    /// Returns the name of the first timer that sent a message with this text.
    pub(crate) fn first_to_send(&self, text: &str) -> Option<String> {
        self.sent.borrow().iter().find(|(_, line)| line.contains(text)).map(|(name, _)| name.clone())
    }

    fn due_at(&self, (deadline, name): &(Duration, String)) -> Duration {
        let (postponed, until) = &*self.postponed.borrow();
        if family(name) == postponed { *deadline.max(until) } else { *deadline }
    }
}

struct LateTimers {
    life: Life,
    shared: Rc<Timers>,
    /// The seed and the records go with the first input, which is always `init`.
    boot: Option<String>,
    node: Value,
    random: Random,
    /// The deadlines and names of the timers, in the order in which they were set.
    timers: Vec<(Duration, String)>,
}

pub(crate) fn start(
    launch: &Launch,
    shared: &Rc<Timers>,
    pool: Option<&Pool>,
) -> Result<Box<dyn Program>, Stopped> {
    // The seed is cut to 53 bits, which a JSON number holds exactly in any language.
    let boot = format!(",\"seed\":{},\"records\":{}", launch.seed >> 11, live_records(&launch.records));
    Ok(Box::new(LateTimers {
        life: Life::start(launch, pool)?,
        shared: shared.clone(),
        boot: Some(boot),
        node: Value::Null,
        random: Random::new(launch.seed, &[]),
        timers: Vec::new(),
    }))
}

impl LateTimers {
    /// Returns the time and the index of the timer that fires next.
    fn earliest(&self) -> Option<(Duration, usize)> {
        self.timers.iter().map(|timer| self.shared.due_at(timer)).zip(0..).min()
    }

    fn handle(&mut self, now: Duration, line: &str, is_timer: bool) -> Result<Output, Stopped> {
        if self.boot.is_some() {
            self.node = serde_json::from_str::<Value>(line).unwrap_or_default()["dest"].take();
        }
        let extra = format!("\"now\":{}{}", now.as_nanos(), self.boot.take().unwrap_or_default());
        let step = self.life.exchange(line, &extra)?;
        for timer in step.timers {
            self.timers.retain(|(_, name)| *name != timer.name);
            let Some((min, max)) = timer.delay else { continue };
            // A split vote needs random delays to end at all.
            let is_random = is_timer || self.shared.are_all_random.get();
            let more = if is_random { self.random.around((max - min) / 2) } else { Duration::ZERO };
            self.timers.push((now + (min + more).max(Duration::from_millis(1)), timer.name));
        }
        Ok(Output { lines: step.lines, wake: None, records: step.records })
    }
}

impl Program for LateTimers {
    fn step(&mut self, now: Duration, line: Option<&str>) -> Result<Output, Stopped> {
        let output = match (line, self.earliest()) {
            (Some(line), _) => self.handle(now, line, false)?,
            (None, Some((due, index))) if due <= now => {
                let (_, name) = self.timers.remove(index);
                let expiry =
                    json!({"src": "synod", "dest": self.node, "body": {"type": "timer", "name": name}});
                let output = self.handle(now, &expiry.to_string(), true)?;
                self.shared
                    .sent
                    .borrow_mut()
                    .extend(output.lines.iter().map(|line| (name.clone(), line.clone())));
                output
            }
            (None, _) => Output::default(),
        };
        Ok(Output { wake: self.earliest().map(|(due, _)| due), ..output })
    }
}
