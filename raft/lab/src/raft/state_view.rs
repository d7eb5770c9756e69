//! The rows of a server in the timeline and the debugger: its log, with the term of each entry and how far
//! the server knows it to be committed, a leader's indexes for each follower, and what the server has
//! applied.
use synod_kv::{Command, Store};
use synod_protocol::StateMachine;
use synod_raft::{Index, Payload, Server};

use crate::film::{Cell, Row, Status, raft};

/// Returns all rows of a server of the key–value store.
pub(crate) fn with_store(server: &Server<Store>, written: fn(&Command) -> String) -> Vec<Row> {
    let mut rows = without_state(server, written);
    rows.insert(1, raft::applied_row(server.state_machine()));
    rows
}

/// Returns the rows that do not depend on the state machine. The log comes first.
pub(crate) fn without_state<S: StateMachine>(
    server: &Server<S>,
    written: fn(&S::Command) -> String,
) -> Vec<Row> {
    let mut rows = log(server, written);
    rows.push(raft::session_row(server.replicated().sessions()));
    rows.extend(raft::index_rows(&server.follower_indexes()));
    rows
}

/// Returns the rows of a server's log. `written` formats a command in a few characters.
pub fn log<S: StateMachine>(server: &Server<S>, written: fn(&S::Command) -> String) -> Vec<Row> {
    let log = server.log();
    vec![Row::log("log", log.base().next().0..=log.last_index().0, &|index| {
        let entry = log.get(Index(index))?;
        let text = match &entry.payload {
            Payload::NoOp => "no-op".to_owned(),
            Payload::Command { command, .. } => written(command),
            Payload::Members(members) => format!("members {members}"),
            Payload::ExpireSessions => "expiry".to_owned(),
        };
        let status = Status::committed_if(index <= server.commit_index().0);
        Some(Cell::new(text, status).of(format_args!("term {}", entry.term)))
    })]
}
