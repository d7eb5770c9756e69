//! The model checker's scopes for the registers, and the invariants that it checks at each step.
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{Algorithm as _, NodeId, Violation};
use synod_quorum::abd::{self, AbdEvent, Request, one_value_per_tag, quorum_has_the_answer};

use super::{Abd, AbdNode};
use crate::explore::Explored;

const READ: Request<i64> = Request::Read { key: 0 };

const fn write(value: i64) -> Request<i64> {
    Request::Write { key: 0, value }
}

impl Explored for Abd {
    type Memory = Tags;

    fn scopes() -> Vec<Scope<AbdNode>> {
        vec![half_written(), overtaken(), retried(), two_servers()]
    }
}

/// Returns a scope in which clients make `requests` calls after the opening, and nothing fails.
fn fault_free(name: &'static str, about: &'static str, nodes: u32, requests: u8) -> Scope<AbdNode> {
    Scope::new(name, about, nodes, Abd::config(nodes), Budget { requests, ..Budget::default() })
}

/// The client with this script index calls, and the other two of three servers answer the query.
fn call_and_query(client: u8, at: u32) -> impl Iterator<Item = Opening<AbdNode>> {
    let others = (1..=3).filter(move |node| *node != at).map(|node| Opening::Deliver("Query", NodeId(node)));
    [Opening::Call(client, NodeId(at))].into_iter().chain(others)
}

/// The write has its tag, and only its own server has the value. A read at n2 may find it, and the next one
/// must then, too.
fn half_written() -> Scope<AbdNode> {
    Scope {
        opening: call_and_query(0, 1)
            .chain([Opening::Deliver("Value", NodeId(1))])
            .chain(call_and_query(1, 2))
            .collect(),
        scripts: vec![vec![write(1)], vec![READ, READ]],
        ..fault_free("small", "a write that one server has, and two reads", 3, 1)
    }
}

/// The answers for a read at n1 are in flight when a write is stored at n1 and n2. The writer then reads.
/// Clients are numbered as they call, so the writer is the second, and its server is n2.
fn overtaken() -> Scope<AbdNode> {
    let stored =
        [("Value", 2), ("Store", 1), ("Stored", 2)].map(|(kind, at)| Opening::Deliver(kind, NodeId(at)));
    Scope {
        opening: call_and_query(1, 1).chain(call_and_query(0, 2)).chain(stored).collect(),
        scripts: vec![vec![write(1), READ], vec![READ]],
        ..fault_free("overtaken", "a write overtakes a read at its server", 3, 1)
    }
}

fn retried() -> Scope<AbdNode> {
    let scope =
        fault_free("retried", "a write and a read; a server crashes, and a call is tried again", 2, 2);
    Scope {
        scripts: vec![vec![write(1)], vec![READ]],
        budget: Budget { crashes: 1, retries: 1, ..scope.budget },
        ..scope
    }
}

/// This is the size of stateright's example. Every quorum includes all servers, which hides most mistakes.
fn two_servers() -> Scope<AbdNode> {
    Scope {
        scripts: vec![vec![write(1), READ], vec![write(2), READ]],
        ..fault_free("two", "two servers; two clients write and then read", 2, 4)
    }
}

const SPREAD: &str = "a read stores what its server lacked";
const NEWER: &str = "a server has a newer copy than its quorum told";
const RESUMED: &str = "a write goes on with the tag that it had";

/// No two values have one tag, and a quorum has each answer. Checking this needs no history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Tags;

impl Watch<AbdNode> for Tags {
    const ALWAYS: &'static [&'static str] = abd::Watch::PROPERTIES;
    const SOMETIMES: &'static [&'static str] = &[SPREAD, NEWER, RESUMED];

    fn watch(&mut self, moment: &Moment<'_, AbdNode>, seen: &mut Seen) -> Result<(), Violation> {
        // Only a read writes back the value that it found.
        let is_read = moment.events().any(|event| matches!(event, AbdEvent::WritesBack { .. }));
        for event in moment.events() {
            match event {
                AbdEvent::StoredOwn { tag, had, .. } if had > tag => seen.see(NEWER),
                AbdEvent::StoredOwn { tag, had, .. } if is_read && had < tag => seen.see(SPREAD),
                AbdEvent::Resumed { .. } => seen.see(RESUMED),
                _ => {}
            }
        }
        one_value_per_tag(moment.node, moment.effects, &mut || moment.others())?;
        let Some(input) = moment.input else { return Ok(()) };
        quorum_has_the_answer(input, moment.effects, &mut || {
            moment.others().chain([(moment.node, moment.after)])
        })
    }
}
