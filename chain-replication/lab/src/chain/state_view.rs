//! The rows of a server in the timeline and the debugger: its store, the updates that the tail has not
//! acknowledged yet, and the chain as it knows it.
use synod_chain_replication::Chain;
use synod_protocol::StateMachine;

use super::ChainNode;
use crate::{
    film::{Cell, MAX_CELLS, Row, Status},
    key_value::short,
};

pub fn store_and_updates(node: &ChainNode) -> Vec<Row> {
    let store = node.state_machine();
    let pair = |key| Some(format!("{}={}", short::name(key), store.get(key)?));
    let store = Row::list("store", (0..MAX_CELLS as u64).filter_map(pair)).out_of(store.len());
    [store].into_iter().chain(updates(node, short::written)).collect()
}

/// Returns the rows without the store. `written` formats a command in a few characters.
pub(crate) fn updates<S: StateMachine>(node: &Chain<S>, written: fn(&S::Command) -> String) -> Vec<Row> {
    let first = node.acked().next().0;
    let update = |index: u64| {
        let entry = node.persistent().sent.get((index - first) as usize)?;
        Some(Cell::new(written(&entry.command), Status::Pending))
    };
    vec![Row::log("updates", first..=node.last().0, &update), Row::list("chain", &node.configuration().chain)]
}
