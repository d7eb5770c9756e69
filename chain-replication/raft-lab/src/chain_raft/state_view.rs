//! The rows of a node in the timeline and the debugger: a master has a log of changes to the chain, and a
//! server its store and updates.
use synod_chain_replication::{Ask, Change};

use super::ChainRaftNode;
use crate::{chain, film::Row, raft};

pub(super) fn of(node: &ChainRaftNode) -> Vec<Row> {
    match node.master() {
        Some(master) => raft::state_view::log(master, written),
        None => node.chain().map(chain::state_view::store_and_updates).unwrap_or_default(),
    }
}

fn written(ask: &Ask) -> String {
    let Ask::Decide(change) = ask else { return "read".to_owned() };
    match change {
        Change::Begin { .. } | Change::SkipTo(_) => "begin".to_owned(),
        Change::Exclude { dead, .. } => {
            dead.iter().fold("drop".to_owned(), |text, node| format!("{text} {node}"))
        }
        Change::Admit { server, .. } => format!("admit {server}"),
        Change::Promote { .. } => "promote".to_owned(),
        Change::Name { server, .. } => format!("name {server}"),
    }
}
