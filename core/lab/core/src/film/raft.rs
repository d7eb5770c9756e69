//! The sentences and rows that the full Raft and the Raft of the course have in common.
use std::fmt::Display;

use synod_film::{Cell, MAX_CELLS, Row, Status};
use synod_kv::Store;
use synod_protocol::{ClientId, NodeId};

use crate::key_value::short;

/// Says why a voter's log is ahead of a candidate's. Each log is given by the term and the index of its last
/// entry.
pub fn newer_log((own_term, own_index): (u64, u64), (their_term, their_index): (u64, u64)) -> String {
    let comparison = if own_term == their_term {
        format!("index {own_index} > {their_index}")
    } else {
        format!("term {own_term} > {their_term}")
    };
    format!("its own log is more up to date, last {comparison}")
}

/// Returns the rows of a leader's next and match indexes. The picture of the logs finds them by their names.
pub fn index_rows<I: Display>(followers: &[(NodeId, I, I)]) -> Vec<Row> {
    if followers.is_empty() {
        return Vec::new();
    }

    let mut next = Vec::new();
    let mut matched = Vec::new();
    for (follower, next_index, match_index) in followers {
        next.push(Cell::new(next_index, Status::Held).named(follower));
        matched.push(Cell::new(match_index, Status::Held).named(follower));
    }
    vec![Row::new("next index", next).without_captions(), Row::new("match index", matched).without_captions()]
}

/// Returns the row of the store to which a server has applied its log.
pub fn applied_row(store: &Store) -> Row {
    let pair = |key| Some(format!("{}={}", short::name(key), store.get(key)?));
    Row::list("applied state", (0..MAX_CELLS as u64).filter_map(pair)).out_of(store.len()).without_captions()
}

/// Returns the row with the number of each client's latest applied call.
pub fn session_row(sessions: impl ExactSizeIterator<Item = (ClientId, u64)>) -> Row {
    let count = sessions.len();
    let cell = |(client, number)| Cell::new(format!("call {number}"), Status::Held).named(client);
    Row::new("sessions", sessions.take(MAX_CELLS).map(cell).collect()).out_of(count).without_captions()
}
