//! The rows of a server in the timeline and the debugger: the register of its acceptor, and the value that it
//! has learned.
use synod_paxos::{Ballot, single::Vote};

use super::{PaxosNode, Proposal};
use crate::film::{Cell, Row, Status};

pub(super) fn register(node: &PaxosNode) -> Vec<Row> {
    let cell = |vote: &Vote<Proposal>| {
        let is_chosen = node.chosen().is_some_and(|chosen| chosen.value == vote.value);
        Cell::new(vote.value, Status::committed_if(is_chosen))
            .voted_in(format_args!("ballot {}", vote.ballot))
    };
    let promised = Some(node.promised()).filter(|ballot| *ballot != Ballot::ZERO);
    vec![
        Row::list("promised", promised),
        Row::new("vote", node.vote().map(cell).into_iter().collect()),
        Row::new("chosen", node.chosen().map(cell).into_iter().collect()),
    ]
}
