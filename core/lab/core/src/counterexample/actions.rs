//! Converts between an algorithm's typed `Action`s and `Line`s. A `Line` has an action as JSON for a replay
//! file, and as readable text.
//!
//! An action is one move of an asynchronous run, such as a delivery, a timeout or a crash.
//!
//! An action of the debugger also has a time, as its last field: `{"crash":{"node":1,"at_us":400000}}`.
use std::time::Duration;

use serde::de::Error as _;
use serde_json::Value as Json;
use synod_protocol::{Node, Observer, Time};
use synod_protocol_codec as codec;
use synod_simulator::{
    from_json,
    untimed::{Action, RandomChoices, UntimedCluster},
};

pub use crate::data::Line;

/// The key of an action's time, in microseconds.
const TIME_KEY: &str = "at_us";

/// An action with its time in microseconds. Without a time, it takes a millisecond.
pub(crate) struct Scheduled<N: Node> {
    pub(crate) action: Action<N>,
    pub(crate) at_us: Option<u64>,
}

impl<N: Node> Scheduled<N> {
    /// Executes the action, and returns whether it could happen.
    pub(crate) fn execute<O: Observer<N>>(&self, cluster: &mut UntimedCluster<N, O>) -> bool {
        match self.at_us {
            Some(at_us) => cluster.act_at(&self.action, Time::ZERO.after(Duration::from_micros(at_us))),
            None => cluster.act(&self.action),
        }
    }

    pub(crate) fn line(&self) -> Line {
        line(&self.action).with_time(self.at_us)
    }
}

/// Returns the source of the nodes' random choices, with the values that these actions record for the first
/// boots.
pub(crate) fn random_choices<N: Node>(list: &[Scheduled<N>]) -> RandomChoices {
    RandomChoices::of(list.iter().map(|scheduled| &scheduled.action))
}

/// Returns the time of an action in microseconds, if it has one.
///
/// # Errors
/// Fails if the time is not a whole number.
#[doc(hidden)]
pub fn time_of(action: &Json) -> serde_json::Result<Option<u64>> {
    let time = action.as_object().and_then(|variant| variant.values().next()?.get(TIME_KEY));
    let invalid = |time| {
        serde_json::Error::custom(format!("{TIME_KEY} is {time}; write a whole number of microseconds"))
    };
    time.map(|time| time.as_u64().ok_or_else(|| invalid(time))).transpose()
}

impl Line {
    /// Adds a time to a line that has none. It goes among the action's fields, where readers that do not know
    /// it skip it.
    fn with_time(self, at_us: Option<u64>) -> Line {
        match (at_us, self.json.strip_suffix("}}")) {
            (Some(at_us), Some(unclosed_json)) => {
                Line { json: format!("{unclosed_json},\"{TIME_KEY}\":{at_us}}}}}"), text: self.text }
            }
            _ => self,
        }
    }
}

/// Serialises the actions.
pub(crate) fn to_lines<N: Node>(actions: &[Action<N>]) -> Vec<Line> {
    actions.iter().map(line).collect()
}

fn line<N: Node>(action: &Action<N>) -> Line {
    // JSON cannot express a map whose keys are tuples, so such an action is stored in the binary encoding, as
    // text.
    Line {
        json: serde_json::to_string(action).unwrap_or_else(|_| codec::to_binary_text(action)),
        text: action.to_string(),
    }
}

/// Parses lines of a replay file into typed actions. An error has the index of the line.
pub(crate) fn parse_lines<'l, N: Node>(
    lines: impl IntoIterator<Item = &'l str>,
) -> Result<Vec<Scheduled<N>>, (usize, serde_json::Error)> {
    let mut actions = Vec::new();
    for (index, line) in lines.into_iter().enumerate() {
        let with_line_index = |error| (index, error);
        let value: Json = serde_json::from_str(line).map_err(with_line_index)?;
        let action = match codec::binary_in(line) {
            Some(bytes) => codec::read_compact(&bytes).map_err(serde_json::Error::custom),
            None => from_json(&value),
        };
        let action = action.map_err(with_line_index)?;
        actions.push(Scheduled { action, at_us: time_of(&value).map_err(with_line_index)? });
    }
    Ok(actions)
}

/// Returns the actions of a counterexample, which were checked when it was read.
pub(crate) fn from_lines<N: Node>(lines: &[Line]) -> Vec<Scheduled<N>> {
    parse_lines(lines.iter().map(|line| &*line.json))
        .unwrap_or_else(|(index, error)| panic!("action {}: {error}", index + 1))
}

/// Validates the lines of a replay file, and gives each its readable text. An error has the index of the
/// line.
pub(crate) fn read_lines<N: Node>(lines: &[&str]) -> Result<Vec<Line>, (usize, serde_json::Error)> {
    Ok(parse_lines::<N>(lines.iter().copied())?.iter().map(Scheduled::line).collect())
}
