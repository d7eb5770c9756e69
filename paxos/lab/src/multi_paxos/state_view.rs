//! The rows of a server in the timeline and the debugger: its vote in each slot with the ballot, and how far it knows the slots to be
//! chosen.
use synod_paxos::multi::{Slot, Value};

use super::{MultiPaxosNode, Request};
use crate::{
    film::{Cell, Row, Status},
    key_value::short,
};

pub(super) fn log(node: &MultiPaxosNode) -> Vec<Row> {
    let acceptor = node.acceptor();
    vec![Row::log("log", acceptor.cut.next().0..=node.last_voted().0, &|slot| {
        let vote = acceptor.votes.get(&Slot(slot))?;
        let text = match &vote.value {
            Value::NoOp => "no-op".to_owned(),
            Value::Command { command, .. } => match &**command {
                Request::Command(command) => short::written(command),
                other => other.to_string(),
            },
        };
        let status = Status::committed_if(slot <= node.chosen().0);
        Some(Cell::new(text, status).voted_in(format_args!("ballot {}", vote.ballot)))
    })]
}
