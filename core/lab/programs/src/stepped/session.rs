//! `Session` exchanges lines with a stepped program: a child process that handles one JSON input at a time,
//! and ends its output with `done`. The program sets timers and writes durable records by messages to the
//! address `synod`:
//!
//! ```text
//! stdin    {"src":"synod","dest":"n0","body":{"type":"timer","name":"gossip"},"synod":{"now":137000000}}
//! stdout   {"src":"n0","dest":"synod","body":{"type":"set_timer","name":"gossip","min_ms":100}}
//! stdout   {"src":"n0","dest":"synod","body":{"type":"done"}}
//! ```
use std::{
    sync::mpsc::{self, Receiver, RecvTimeoutError},
    time::{Duration, Instant},
};

use serde_json::Value;

use crate::{
    Launch, MAX_BYTES, MAX_LINES, Stopped,
    real::{Printed, Process},
};

/// A record that starts with this text holds a snapshot, which replaces all records before it.
const SNAPSHOT: &str = "{\"synod_snapshot\":";
/// The longest timer is about 30 years, so its nanoseconds fit into 64 bits.
const MAX_TIMER_MS: f64 = 1e12;

/// A running program that speaks the stepped protocol.
#[derive(Debug)]
pub struct Session {
    /// The program's output. This field is dropped before `process`, which unblocks the reading thread if the
    /// channel is full.
    printed: Receiver<Printed>,
    process: Process,
    step_timeout: Duration,
    has_greeted: bool,
}

/// The lines that a program printed for one input.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Step {
    /// The lines that are not addressed to `synod`.
    pub lines: Vec<String>,
    /// The timers that it set or cancelled, in order.
    pub timers: Vec<Timer>,
    /// Its new records and snapshots, as JSON.
    pub records: Vec<String>,
    /// The body of its `done`.
    pub done: Value,
}

/// A timer that a program set or cancelled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timer {
    /// The program's name for the timer.
    pub name: String,
    /// The least and the most delay. A cancelled timer has none.
    pub delay: Option<(Duration, Duration)>,
}

impl Session {
    /// Starts the program.
    ///
    /// # Errors
    /// Fails if the program cannot be started.
    pub fn start(launch: &Launch) -> Result<Session, Stopped> {
        let mut launch = launch.clone();
        // Without a fixed hash seed, Python orders a set of strings differently in each process.
        let variables = [("SYNOD_MAELSTROM", "1"), ("PYTHONHASHSEED", "0")];
        launch.environment.extend(variables.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let (sender, printed) = mpsc::sync_channel(256);
        let process = Process::start(&launch, Box::new(move |next| sender.send(next).is_ok()))?;
        Ok(Session { printed, process, step_timeout: launch.step_timeout, has_greeted: false })
    }

    /// Sends the program `message`, which is a JSON object, and waits for its `done`. `extra` has fields such
    /// as `"now":0`, which are added to the message under the key `synod`.
    ///
    /// # Errors
    /// Fails if the program ends, takes too long, floods its output or breaks the protocol.
    pub fn exchange(&mut self, message: &str, extra: &str) -> Result<Step, Stopped> {
        let message = message.trim_end();
        let without_closing_brace = message.strip_suffix('}').unwrap_or(message);
        self.process.send(&format!("{without_closing_brace},\"synod\":{{{extra}}}}}"));
        let began = Instant::now();
        let mut step = Step::default();
        let mut bytes = 0;
        // One step may print at most `MAX_LINES` lines and `MAX_BYTES` bytes. More output counts as a
        // flood.
        for _ in 0..MAX_LINES {
            let line = match self.printed.recv_timeout(self.step_timeout.saturating_sub(began.elapsed())) {
                Ok(Printed::Line(line)) if bytes + line.len() <= MAX_BYTES => line,
                Ok(Printed::Line(_) | Printed::Flood) => break,
                // The program has closed stdout.
                Ok(Printed::End) | Err(RecvTimeoutError::Disconnected) => return Err(self.process.ending()),
                Err(RecvTimeoutError::Timeout) => return Err(Stopped::Spins(self.step_timeout)),
            };
            bytes += line.len();
            if !self.has_greeted {
                if !is_hello(&line) {
                    let why = "is not the `hello` with which a stepped program begins".into();
                    return Err(Stopped::BadLine { line, why });
                }
                self.has_greeted = true;
            } else if let Some(body) = body_for_synod(&line) {
                if body["type"] == "done" {
                    step.done = body;
                    return Ok(step);
                }
                step.add_command(&body).map_err(|why| Stopped::BadLine { line, why: why.into() })?;
            } else {
                step.lines.push(line);
            }
        }
        Err(Stopped::Floods)
    }
}

impl Step {
    /// Records a message to `synod`. The error says what is wrong with its line.
    fn add_command(&mut self, body: &Value) -> Result<(), &'static str> {
        let name = || body["name"].as_str().map(str::to_owned).ok_or("has no string `name`");
        let value = || body.get("value").map(Value::to_string).ok_or("has no `value`");
        match body["type"].as_str().unwrap_or_default() {
            "set_timer" => {
                let delay = |ms: &Value| {
                    let ms = ms.as_f64().filter(|ms| (0.0..=MAX_TIMER_MS).contains(ms))?;
                    Some(Duration::from_nanos((ms * 1e6).round() as u64))
                };
                let min = &body["min_ms"];
                let range = delay(min).zip(delay(body.get("max_ms").unwrap_or(min)));
                let range = range.filter(|(min, max)| min <= max);
                let range = range.ok_or("does not have 0 <= `min_ms` <= `max_ms` <= 1e12")?;
                self.timers.push(Timer { name: name()?, delay: Some(range) });
            }
            "cancel_timer" => self.timers.push(Timer { name: name()?, delay: None }),
            "record" => match value()? {
                record if is_snapshot(&record) => return Err("records the reserved key `synod_snapshot`"),
                record => self.records.push(record),
            },
            "snapshot" => self.records.push(format!("{SNAPSHOT}{}}}", value()?)),
            _ => return Err("sends `synod` none of set_timer, cancel_timer, record, snapshot and done"),
        }
        Ok(())
    }
}

/// Returns whether a program announces the stepped mode with this line.
pub fn is_hello(line: &str) -> bool {
    body_for_synod(line).is_some_and(|body| body["type"] == "hello")
}

/// Returns whether this record replaces all earlier ones, which the caller may then drop.
pub fn is_snapshot(record: &str) -> bool {
    record.starts_with(SNAPSHOT)
}

/// Returns the JSON array that a program gets with `init`: its last snapshot, if it has one, and the records
/// after that.
pub fn live_records(records: &[String]) -> String {
    let live = &records[records.iter().rposition(|record| is_snapshot(record)).unwrap_or(0)..];
    let values = live.iter().map(|record| {
        record.strip_prefix(SNAPSHOT).and_then(|rest| rest.strip_suffix('}')).unwrap_or(record)
    });
    format!("[{}]", values.collect::<Vec<_>>().join(","))
}

fn body_for_synod(line: &str) -> Option<Value> {
    // The caller parses all other lines, so the search spares them a second parse.
    if !line.contains("\"synod\"") {
        return None;
    }
    let mut message = serde_json::from_str::<Value>(line).ok()?;
    (message["dest"] == "synod").then(|| message["body"].take())
}
