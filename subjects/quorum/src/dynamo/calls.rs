//! Which servers a coordinator asks, and when a call is over: strict and sloppy quorums (§4.5, §4.6).
//!
//! A call has a slot for each home of its key. The home fills it by answering, or a stand-in does. No server
//! fills two slots, so W filled slots are W copies, both before and after the hinted handoff.
//!
//! Deviation: a server does not remember which servers were silent. Each call tries the homes first.
use alloc::{collections::BTreeMap, vec::Vec};

use synod_protocol::{Caller, Data, Effects, NodeId};

use super::{Body, Context, Dynamo, DynamoEvent, Timer, Versions};
use crate::{CallId, Key};

/// A call that this server coordinates.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Call<V> {
    pub caller: Caller,
    pub key: Key,
    pub work: Work<V>,
    /// For each home whose slot is filled, the server that has answered for it.
    pub filled: BTreeMap<NodeId, NodeId>,
    /// How often the call has timed out.
    pub timeouts: usize,
    /// How many stand-ins were asked. The next request goes to the next one on the ring.
    pub stand_ins: usize,
    /// Whether the client has its response. The call then continues only to update the other homes.
    pub is_answered: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Work<V> {
    /// A get, with the versions that each server is known to have.
    Get(BTreeMap<NodeId, Versions<V>>),
    /// A put at a server that is not a home of the key, and looks for a home that is up.
    Find { value: Option<V>, context: Option<Context> },
    /// A put whose version is made.
    Put,
}

impl<V> Call<V> {
    /// Counts the answer of `from` for `home`. A home that answers late takes its slot back, which frees the
    /// stand-in for another.
    pub(super) fn fill(&mut self, home: NodeId, from: NodeId) {
        let is_free = !self.filled.contains_key(&home) && !self.filled.values().any(|server| *server == from);
        if from == home || is_free {
            self.filled.insert(home, from);
        }
    }
}

impl<V: Data> Dynamo<V> {
    /// Opens a call, and asks the homes. `own` is the slot that this server fills at once.
    pub(super) fn open(
        &mut self,
        caller: Caller,
        key: Key,
        work: Work<V>,
        own: Option<NodeId>,
        out: &mut Effects<Self>,
    ) {
        let filled = own.map(|home| (home, self.id)).into_iter().collect();
        let call = Call { caller, key, work, filled, timeouts: 0, stand_ins: 0, is_answered: false };
        self.calls.insert(caller.into(), call);
        self.ask(caller.into(), out);
    }

    /// Asks each home whose slot is empty. Once they have been silent, it also asks a stand-in for each.
    pub(super) fn ask(&mut self, id: CallId, out: &mut Effects<Self>) {
        let Some(call) = self.calls.get(&id) else { return };
        let key = call.key;
        let is_put = call.work == Work::Put;

        let silent: Vec<_> =
            self.homes(key).into_iter().filter(|home| !call.filled.contains_key(home)).collect();
        // Each pair is a server to ask, and the home whose slot it would fill.
        let mut asked: Vec<_> = silent.iter().map(|home| (*home, *home)).collect();
        if self.config.sloppy && call.timeouts > 0 {
            let others = self.ring.preference(key).skip(self.config.replicas).copied();
            let free: Vec<_> = others.filter(|other| !call.filled.values().any(|it| it == other)).collect();
            let next = free.iter().copied().cycle().skip(call.stand_ins).take(free.len());
            asked.extend(next.zip(silent.iter().copied()));
        }

        for &(server, home) in &asked {
            // A put reads its versions from the disk each time. A copy kept in the call could resend a value
            // that has been deleted since.
            let body = if is_put {
                Body::Put { call: id, key, home, versions: self.versions(key) }
            } else {
                Body::Get { call: id, key, home }
            };
            self.send(server, body, out);
        }

        self.calls.entry(id).and_modify(|call| call.stand_ins += asked.len() - silent.len());
        out.set_timer(Timer::Patience(id), self.config.patience.clone());
    }

    /// Handles a timeout. An unanswered call continues until every server has been tried; after that, its
    /// client must retry.
    pub(super) fn on_silence(&mut self, id: CallId, out: &mut Effects<Self>) {
        let Some(call) = self.calls.get_mut(&id) else { return };
        call.timeouts += 1;
        let caller = call.caller;
        let key = call.key;
        let timeouts = call.timeouts;
        // An answered put has one more try, to reach all N copies.
        let tries =
            if call.is_answered { usize::from(call.work == Work::Put) } else { self.config.members.len() };
        match &call.work {
            // No home has answered, so this server makes the version itself, as a stand-in.
            Work::Find { value, context } if self.config.sloppy => {
                let value = value.clone();
                let context = context.clone();
                self.close(id, out);
                self.write(caller, key, value, context.as_ref(), out);
            }
            _ if timeouts > tries => self.close(id, out),
            _ => self.ask(id, out),
        }
    }

    /// Spec: Dynamo!Close
    pub(super) fn close(&mut self, id: CallId, out: &mut Effects<Self>) {
        if let Some(call) = self.calls.remove(&id) {
            out.note(DynamoEvent::Closed { call: id, is_answered: call.is_answered });
            out.cancel_timer(Timer::Patience(id));
        }
    }

    /// Returns whether this call is open and has no answer yet. A call that has one is closed, because its
    /// client asks again.
    pub(super) fn is_under_way(&mut self, id: CallId, out: &mut Effects<Self>) -> bool {
        if self.calls.get(&id).is_some_and(|call| call.is_answered) {
            self.close(id, out);
        }
        self.calls.contains_key(&id)
    }
}
