//! The rows of a server, for the timeline and the debugger: the siblings of its keys, and its hints with the
//! homes that they are for.
use synod_quorum::Key;

use super::DynamoNode;
use crate::{
    film::{MAX_CELLS, Row},
    key_value::short,
};

pub(super) fn versions(node: &DynamoNode) -> Vec<Row> {
    let entries = &node.disk().entries;
    let hints = node.hints();
    let own = entries.keys().filter(|key| !hints.contains(key));
    vec![
        row(node, "home of", own, entries.len() - hints.len()),
        row(node, "hints", hints.iter(), hints.len()),
    ]
}

/// Shows the versions of only the last keys. Each earlier key counts as one cell, so a step's cost does not
/// grow with the number of keys.
fn row<'a>(
    node: &DynamoNode,
    title: &str,
    keys: impl DoubleEndedIterator<Item = &'a Key>,
    all: usize,
) -> Row {
    let last: Vec<_> = keys.rev().take(MAX_CELLS).collect();
    let mut cells = Vec::new();
    for key in last.iter().rev() {
        let name = short::name(**key);
        let entry = &node.disk().entries[key];
        let homes: Vec<_> = entry.hint_for.iter().map(ToString::to_string).collect();
        for sibling in entry.versions.values() {
            let version = sibling.value.map_or(format!("{name} deleted"), |value| format!("{name}={value}"));
            cells.push(if homes.is_empty() { version } else { format!("{version} for {}", homes.join(" ")) });
        }
    }
    Row::list(title, &cells).out_of(cells.len() + all - last.len())
}
