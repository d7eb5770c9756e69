//! Programs that say when a step is done. Their timers and durable records are messages to the address
//! `synod`.
//!
//! `docs/any-language.md` describes the protocol. [`start`] keeps a program's timers in virtual time.
//! [`Session`] only exchanges lines, for a caller that chooses the timers itself, such as a model checker.
use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use serde_json::{Value, json};

use crate::{Launch, MAX_LINES, Output, Program, Stopped, program::Random};

mod session;

pub use session::{Session, Step, Timer, is_hello, is_snapshot, live_records};

/// A shorter timer would let a program that sets it again and again stop the clock.
const SHORTEST_TIMER: Duration = Duration::from_millis(1);

/// Starts a stepped program. The program gets [`Launch::records`] with its `init`.
///
/// # Errors
/// Fails if the program cannot be started.
pub fn start(launch: &Launch) -> Result<Box<dyn Program>, Stopped> {
    Ok(Box::new(Stepped {
        session: Session::start(launch)?,
        // Only the last snapshot and the records after it are live.
        records: Some(live_records(&launch.records)),
        node: Value::Null,
        random: Random(launch.seed),
        due: BTreeMap::new(),
        timers: HashMap::new(),
        timers_set: 0,
    }))
}

struct Stepped {
    session: Session,
    /// The records from before this start, as a JSON array, until `init` has taken them.
    records: Option<String>,
    /// The node's name, from `init`.
    node: Value,
    random: Random,
    /// The timers by their deadlines, and then in the order in which they were set.
    due: BTreeMap<(Duration, u64), String>,
    /// The key in `due` of each timer.
    timers: HashMap<String, (Duration, u64)>,
    timers_set: u64,
}

impl Program for Stepped {
    fn step(&mut self, now: Duration, line: Option<&str>) -> Result<Output, Stopped> {
        let mut output = Output::default();
        while let Some(timer) = self.due.first_entry().filter(|timer| timer.key().0 <= now) {
            let name = timer.remove();
            self.timers.remove(&name);
            let expiry = json!({"src": "synod", "dest": self.node, "body": {"type": "timer", "name": name}});
            self.deliver(now, &expiry.to_string(), &mut output)?;
        }
        if let Some(line) = line {
            self.deliver(now, line, &mut output)?;
        }
        // The caller must run the next step at this time, even if no message arrives.
        output.wake = self.due.first_key_value().map(|((deadline, _), _)| *deadline);
        Ok(output)
    }
}

impl Stepped {
    /// Sends one message to the program, collects its output, and sets or cancels the timers that it names.
    fn deliver(&mut self, now: Duration, line: &str, output: &mut Output) -> Result<(), Stopped> {
        let mut extra = format!("\"now\":{}", now.as_nanos());
        if self.records.is_some()
            && let Ok(message) = serde_json::from_str::<Value>(line)
            && message["body"]["type"] == "init"
            && let Some(records) = self.records.take()
        {
            self.node = message["dest"].clone();
            // A seed of 53 bits is exact in languages that read every number as a float.
            extra += &format!(",\"seed\":{},\"records\":{records}", self.random.draw() >> 11);
        }
        // The session adds the `extra` fields to the message under the key `synod`, and reads until the
        // program ends its step.
        let step = self.session.exchange(line, &extra)?;
        output.lines.extend(step.lines);
        output.records.extend(step.records);
        for Timer { name, delay } in step.timers {
            if let Some(key) = self.timers.remove(&name) {
                self.due.remove(&key);
            }
            // A timer without a delay stays cancelled.
            if let Some((min, max)) = delay {
                let choices = (max - min).as_nanos() as u64 + 1;
                let delay = min + Duration::from_nanos(self.random.draw() % choices);
                let key = (now + delay.max(SHORTEST_TIMER), self.timers_set);
                self.timers_set += 1;
                self.due.insert(key, name.clone());
                self.timers.insert(name, key);
            }
        }
        if output.lines.len() > MAX_LINES { Err(Stopped::Floods) } else { Ok(()) }
    }
}
