//! Client sessions, with which the coordinators of two- and three-phase commit execute each call exactly
//! once.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId};

use crate::{Config, List, MicroOp, Response, Transaction};

/// Each client's latest decided call, with its response. Sessions are durable, so a response stays true after
/// a crash, even where the protocol itself needs no record. Earlier calls need no entry, because a client has
/// only one open call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sessions(BTreeMap<ClientId, (u64, Response)>);

/// The state of a call, according to the sessions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seen<'a> {
    /// Neither this call nor a later one of its client was decided.
    Never,
    /// This is the client's latest decided call. A retry gets this response again.
    Latest(&'a Response),
    /// A later call of its client was decided, so the client no longer waits for this one.
    Outdated,
}

impl Sessions {
    /// Looks up a client's call by its number, to tell a retry from a new call.
    pub fn seen(&self, client: ClientId, number: u64) -> Seen<'_> {
        match self.0.get(&client) {
            Some((latest, response)) if *latest == number => Seen::Latest(response),
            Some((latest, _)) if *latest > number => Seen::Outdated,
            _ => Seen::Never,
        }
    }

    pub(crate) fn decided(&mut self, client: ClientId, number: u64, response: &Response) {
        let latest = self.0.entry(client).or_insert_with(|| (number, response.clone()));
        if latest.0 < number {
            *latest = (number, response.clone());
        }
    }
}

/// Returns the answer to a transaction that commits: the participants' reads, put into the order of the
/// transaction.
pub(crate) fn committed<'a>(
    config: &Config,
    transaction: &Transaction,
    reads_of: impl Fn(NodeId) -> Option<&'a [List]>,
) -> Response {
    // Each participant returns its reads in the order of its own operations, so one cursor for each is
    // enough.
    let mut next_read: BTreeMap<NodeId, usize> = BTreeMap::new();
    let mut reads = Vec::new();
    for op in transaction.0.iter().filter(|op| matches!(op, MicroOp::Read { .. })) {
        let owner = config.owner(op.key());
        let index = next_read.entry(owner).or_default();
        let read = reads_of(owner).and_then(|lists| lists.get(*index));
        reads.push(read.cloned().unwrap_or_default());
        *index += 1;
    }
    Response::Committed { reads }
}
