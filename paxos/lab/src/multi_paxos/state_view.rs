//! The rows of a server in the timeline and the debugger: its vote in each slot with the ballot, and how far
//! it knows the slots to be chosen.
use synod_paxos::multi::{MultiPaxos, Request, Slot, Value};
use synod_protocol::StateMachine;

use super::MultiPaxosNode;
use crate::{
    film::{Cell, Row, Status},
    key_value::short,
};

pub(super) fn log(node: &MultiPaxosNode) -> Vec<Row> {
    votes(node, short::written)
}

/// `written` formats a command in a few characters.
pub(crate) fn votes<S: StateMachine>(node: &MultiPaxos<S>, written: fn(&S::Command) -> String) -> Vec<Row> {
    let acceptor = node.acceptor();
    vec![Row::log("log", acceptor.cut.next().0..=node.last_voted().0, &|slot| {
        let vote = acceptor.votes.get(&Slot(slot))?;
        let text = match (&vote.value, vote.value.introduces()) {
            (_, Some(server)) => format!("introduce {server}"),
            (Value::NoOp, _) => "no-op".to_owned(),
            (Value::Command { command, .. }, _) => match &**command {
                Request::Command(command) => written(command),
                Request::Reconfigure(change) => Request::<u8>::Reconfigure(change.clone()).to_string(),
            },
        };
        let status = Status::committed_if(slot <= node.chosen().0);
        Some(Cell::new(text, status).voted_in(format_args!("ballot {}", vote.ballot)))
    })]
}
