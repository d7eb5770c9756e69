//! The rows of a server, for the timeline and the debugger: its copies with their tags, and who has answered
//! the calls that it runs.
use synod_quorum::abd::{Phase, Running};

use super::AbdNode;
use crate::{
    film::{Cell, MAX_CELLS, Row, Status},
    key_value::short,
};

pub(super) fn copies(node: &AbdNode) -> Vec<Row> {
    let copies = &node.disk().copies;
    let last: Vec<_> = copies.iter().rev().take(MAX_CELLS).collect();
    let cells = last.into_iter().rev().map(|(key, copy)| format!("{}={copy}", short::name(*key)));
    vec![
        Row::list("copies", cells).out_of(copies.len()),
        Row::new("quorums", node.running().map(quorum).collect()),
    ]
}

/// Formats a call's progress as `write back x: n1 n3`.
fn quorum(running: &Running<i64>) -> Cell {
    let phase = match (running.phase, running.writes) {
        (Phase::Query, _) => "query",
        (Phase::Store, Some(_)) => "store",
        (Phase::Store, None) => "write back",
    };
    let heard: Vec<_> = running.heard.iter().map(ToString::to_string).collect();
    Cell::new(format!("{phase} {}: {}", short::name(running.key), heard.join(" ")), Status::Held)
}
