//! A stepped program whose timers fire only when a schedule wakes it, while its clock stays right.
//!
//! The usual driver fires all overdue timers before it delivers a message. A voter would then stand for election itself.
//!
//! A *stepped* program is a student's node in a child process, which handles one JSON line at a time in virtual time. `step` delivers a
//! line, or fires the earliest timer if there is none.
use std::time::Duration;

use serde_json::{Value, json};
use synod_lab_maelstrom::{
    Random,
    programs::{
        Launch, Output, Program, Stopped,
        stepped::{Session, live_records},
    },
};

struct LateTimers {
    session: Session,
    /// The seed and the records go with the first input, which is always `init`.
    boot: Option<String>,
    node: Value,
    random: Random,
    /// The deadlines and names of the timers, in the order in which they were set.
    timers: Vec<(Duration, String)>,
}

pub(crate) fn start(launch: &Launch) -> Result<Box<dyn Program>, Stopped> {
    // The seed is cut to 53 bits, which a JSON number holds exactly in any language.
    let boot = format!(",\"seed\":{},\"records\":{}", launch.seed >> 11, live_records(&launch.records));
    let session = Session::start(launch)?;
    let random = Random::new(launch.seed, &[]);
    Ok(Box::new(LateTimers { session, boot: Some(boot), node: Value::Null, random, timers: Vec::new() }))
}

impl Program for LateTimers {
    fn step(&mut self, now: Duration, line: Option<&str>) -> Result<Output, Stopped> {
        let is_timer = line.is_none();
        let earliest = (0..self.timers.len()).min_by_key(|index| self.timers[*index].0);
        let line = match (line, earliest) {
            (Some(line), _) => line.to_owned(),
            (None, Some(index)) => {
                let body = json!({"type": "timer", "name": self.timers.remove(index).1});
                json!({"src": "synod", "dest": self.node, "body": body}).to_string()
            }
            (None, None) => return Ok(Output::default()),
        };
        if self.boot.is_some() {
            self.node = serde_json::from_str::<Value>(&line).unwrap_or_default()["dest"].take();
        }
        let extra = format!("\"now\":{}{}", now.as_nanos(), self.boot.take().unwrap_or_default());
        let step = self.session.exchange(&line, &extra)?;
        for timer in step.timers {
            self.timers.retain(|(_, name)| *name != timer.name);
            let Some((min, max)) = timer.delay else { continue };
            // Short delays let a schedule end while its clients still wait, but a split vote needs random ones to end at all.
            let more = if is_timer { self.random.around((max - min) / 2) } else { Duration::ZERO };
            self.timers.push((now + (min + more).max(Duration::from_millis(1)), timer.name));
        }
        let wake = self.timers.iter().map(|(deadline, _)| *deadline).min();
        Ok(Output { lines: step.lines, wake, records: step.records })
    }
}
