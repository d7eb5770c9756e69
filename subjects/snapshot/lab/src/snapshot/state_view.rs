//! A process in the timeline: its band, and the rows of what it has recorded.
use synod_protocol::NodeId;
use synod_snapshot::View;

use super::{Example, SnapshotNode};
use crate::film::{Cell, Rank, Role, Row, Status};

/// The band changes its colour at each cut, and is hatched while the process records its channels.
pub(super) fn role(_: NodeId, view: &View<Example>) -> Role {
    let rank = if view.open > 0 { Rank::Tries } else { Rank::Plain };
    Role::new(view.application.to_string(), rank).of(format_args!("colour {}", view.recorded))
}

/// Returns rows for the current state, each snapshot that is being recorded, and the collector's last
/// complete one. `…` marks a channel that is still open.
pub(super) fn rows(node: &SnapshotNode) -> Vec<Row> {
    let recorder = node.recorder();
    let mut rows = vec![Row::list("has", [node.state()])];
    for (snapshot, open) in &recorder.open {
        let channels = open.channels.iter().map(|(from, channel)| {
            let mut words: Vec<String> = channel.messages.iter().map(ToString::to_string).collect();
            words.extend((!channel.is_closed()).then(|| "…".to_owned()));
            let text = if words.is_empty() { "empty".to_owned() } else { words.join(" ") };
            Cell::new(text, Status::Held).named(format_args!("from {from}"))
        });
        let cells = [Cell::new(open.state, Status::Held).named("state")].into_iter().chain(channels);
        rows.push(Row::new(&format!("records {snapshot}"), cells.collect()));
    }
    if let Some(cut) = &recorder.last {
        let states = cut.parts.iter().map(|(of, part)| Cell::new(part.state, Status::Held).named(of));
        let moving = cut.parts.iter().flat_map(|(to, part)| {
            let channels = part.channels.iter().filter(|(_, messages)| !messages.is_empty());
            channels.map(move |(from, messages)| {
                let words: Vec<String> = messages.iter().map(ToString::to_string).collect();
                Cell::new(words.join(" "), Status::Held).named(format_args!("{from} to {to}"))
            })
        });
        rows.push(Row::new(&format!("snapshot {}", cut.snapshot), states.chain(moving).collect()));
    }
    rows
}
