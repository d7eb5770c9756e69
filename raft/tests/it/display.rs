//! How messages and events read in a diagram.
use synod_protocol::{ClientId, Shared};
use synod_raft::{Entry, Index, Payload, RaftEvent, RaftMessage, Term};

use crate::cluster::append_entries;

fn append(entries: &[Payload<u8>]) -> String {
    let entries = entries.iter().map(|payload| Entry { term: Term(2), payload: payload.clone() }).collect();
    RaftMessage { term: Term(2), body: append_entries(4, 1, entries, 4) }.to_string()
}

#[test]
fn a_long_message_fits_into_a_line() {
    let command = Payload::Command { client: ClientId(1), number: 1, command: Shared::new(7) };
    assert_eq!(append(&[]), "heartbeat t2");
    assert_eq!(append(&[Payload::NoOp, command.clone()]), "Append t2: 5 = no-op of t2, command of t2");
    let four = append(&[command.clone(), command.clone(), command.clone(), command]);
    assert_eq!(four, "Append t2: 5 = command of t2, command of t2, command of t2, …");
}

#[test]
fn events_that_messages_tell_have_no_caption() {
    assert_eq!(
        RaftEvent::BecameLeader { term: Term(3), last_index: Index(1) }.caption().as_deref(),
        Some("LEADS TERM 3")
    );
    assert_eq!(RaftEvent::SentHeartbeat { term: Term(3) }.caption(), None);
}
