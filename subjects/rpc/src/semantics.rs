//! How often a call is executed. The three semantics differ only in when the server persists that it has seen
//! the call.
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Durable, Effects};

use crate::{CallId, Failure, Receipt, Rpc, RpcEvent, server::Job};

/// What a server guarantees when it gets several attempts at one call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Semantics {
    /// The server persists nothing, and executes every attempt that it gets.
    AtLeastOnce,
    /// The server persists the call before it begins. A crash during the work loses the call: no retry can
    /// execute it.
    AtMostOnce,
    /// The server persists the call in one record with its effect (Lee et al., RIFL, 2015). No call is
    /// executed twice or lost.
    ExactlyOnce,
}

/// A server's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Ledger {
    /// The effect of a call is to add one to this count.
    pub executed: u64,
    /// A client has one call open at a time, so the server keeps only the latest.
    sessions: BTreeMap<ClientId, Session>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Session {
    number: u64,
    /// The parts of that call which were persisted, each with the number of its receipt if it was executed.
    parts: BTreeMap<u32, Option<u64>>,
}

/// One change of a server's [`Ledger`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record {
    /// A worker has taken this call. Only an at-most-once server records that.
    Began(CallId),
    /// The effect, with its call if the server recognises duplicates.
    Executed(Option<CallId>),
}

impl Durable for Ledger {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        let (call, receipt) = match *record {
            Record::Began(call) => (Some(call), None),
            Record::Executed(call) => {
                self.executed += 1;
                (call, Some(self.executed))
            }
        };
        let Some(call) = call else { return };
        let session = self.sessions.entry(call.client).or_default();
        if call.number > session.number {
            *session = Session { number: call.number, parts: BTreeMap::new() };
        }
        if call.number == session.number {
            session.parts.insert(call.part, receipt);
        }
    }
}

impl Rpc {
    /// Deals with an attempt that must not be executed, and returns whether this was one.
    ///
    /// Spec: Retry!Replay
    pub(crate) fn filter_duplicate(&mut self, job: Job, out: &mut Effects<Self>) -> bool {
        if self.config.semantics == Semantics::AtLeastOnce {
            return false;
        }
        if let Some(running) = self.running.values_mut().find(|running| running.call == job.call) {
            // The caller is more likely to still wait for the later attempt.
            running.attempt = running.attempt.max(job.attempt);
            return true;
        }
        let Some(session) = self.ledger.sessions.get(&job.call.client) else { return false };
        match session.parts.get(&job.call.part) {
            _ if job.call.number > session.number => return false,
            _ if job.call.number < session.number => self.refuse(job, Failure::Stale, out),
            None => return false,
            // The call was begun, but is neither running nor executed, so a crash has interrupted it.
            Some(None) => self.refuse(job, Failure::Lost, out),
            Some(&Some(number)) => {
                let receipt = Receipt { server: self.id, number };
                out.note(RpcEvent::Replayed { call: job.call, receipt });
                job.answer(Ok(receipt), out);
            }
        }
        true
    }

    pub(crate) fn before_work(&mut self, call: CallId, out: &mut Effects<Self>) {
        if self.config.semantics == Semantics::AtMostOnce {
            self.ledger.write(Record::Began(call), out);
        }
    }

    pub(crate) fn take_effect(&mut self, call: CallId, out: &mut Effects<Self>) -> Receipt {
        let remembers = self.config.semantics != Semantics::AtLeastOnce;
        self.ledger.write(Record::Executed(remembers.then_some(call)), out);
        Receipt { server: self.id, number: self.ledger.executed }
    }
}
