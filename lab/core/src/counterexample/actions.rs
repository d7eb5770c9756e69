//! Type-erased actions, each as a line of a replay file and as readable text.
//!
//! An action is one move of an untimed run, such as a delivery, a timeout or a crash. A crash may lose records: unsynced writes to disk.
use serde::Deserialize;
use synod_protocol::{Node, NodeId};
use synod_simulator::{from_json, untimed::Action};

pub use crate::data::Line;

impl Line {
    /// Returns the crashed node, if this action is a crash that loses records.
    pub(super) fn loses_records(&self) -> Option<NodeId> {
        #[derive(Deserialize)]
        struct Line {
            crash: Crash,
        }
        #[derive(Deserialize)]
        struct Crash {
            node: NodeId,
            #[serde(default)]
            lose: u64,
        }
        let Line { crash } = serde_json::from_str(&self.json).ok()?;
        (crash.lose > 0).then_some(crash.node)
    }
}

/// Serialises the actions.
pub(crate) fn written<N: Node>(actions: &[Action<N>]) -> Vec<Line> {
    let mut lines = Vec::new();
    for action in actions {
        // This cannot fail: a message that cannot be written as JSON could not have been sent in a run either.
        lines
            .push(Line { json: serde_json::to_string(action).unwrap_or_default(), text: action.to_string() });
    }
    lines
}

/// Reads lines of a replay file. An error has the index of the line.
pub(crate) fn parsed<'l, N: Node>(
    lines: impl IntoIterator<Item = &'l str>,
) -> Result<Vec<Action<N>>, (usize, serde_json::Error)> {
    let mut actions = Vec::new();
    for (index, line) in lines.into_iter().enumerate() {
        let value: serde_json::Value = serde_json::from_str(line).map_err(|error| (index, error))?;
        actions.push(from_json(&value).map_err(|error| (index, error))?);
    }
    Ok(actions)
}

/// Returns the actions of a counterexample, which were checked when it was read.
pub(crate) fn typed<N: Node>(lines: &[Line]) -> Vec<Action<N>> {
    parsed(lines.iter().map(|line| &*line.json))
        .unwrap_or_else(|(index, error)| panic!("action {}: {error}", index + 1))
}
