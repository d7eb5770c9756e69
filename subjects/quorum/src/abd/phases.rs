//! The coordinator's side of a call: it queries a read quorum, stores at a write quorum, and answers.
//!
//! All writes of a client go to one server, which persists the tag of the latest, so that a retry reuses it.
use alloc::collections::BTreeSet;

use synod_protocol::{Caller, ClientId, Data, Effects, NodeId};

use super::{Abd, AbdEvent, AbdMessage, Chosen, Record, Request, Tag, Tagged, Timer};
use crate::{CallId, Key};

/// The two round trips that reads and writes both make.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// The call looks for the greatest tag in a read quorum.
    Query,
    /// The call waits until a write quorum has its tag or a greater one.
    Store,
}

/// A call that this server runs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Running<V> {
    /// The client that gets the answer, with the number of its call.
    pub caller: Caller,
    /// The register, which is independent of all others.
    pub key: Key,
    /// The value to be written; `None` for a read.
    pub writes: Option<V>,
    /// Decides which answers count, and which quorum they must reach.
    pub phase: Phase,
    /// The newest copy that the query has found so far, and then the copy that is being stored.
    pub copy: Tagged<V>,
    /// The servers that have answered in this phase, including this one.
    pub heard: BTreeSet<NodeId>,
}

impl<V: Data> Abd<V> {
    /// Spec: Abd!Begin, Abd!Resume
    pub(super) fn begin(&mut self, caller: Caller, request: &Request<V>, out: &mut Effects<Self>) {
        let call = CallId::from(caller);
        let client = caller.client;
        let (key, writes) = match request {
            Request::Read { key } => (*key, None),
            Request::Write { key, value } => (*key, Some(value.clone())),
        };

        let server = self.config.server_of(client);
        if writes.is_some() && server != self.id {
            return out.redirect(caller, Some(server));
        }

        let chosen = self.disk.chosen.get(&client).filter(|chosen| chosen.call >= call).cloned();
        let is_running =
            self.running.get(&client).is_some_and(|running| running.caller.number >= call.number);
        // The request repeats a running call, or its client has already made a later one.
        if is_running || chosen.as_ref().is_some_and(|chosen| chosen.call > call) {
            return out.note(AbdEvent::SawCallAgain { call });
        }

        let heard = BTreeSet::from([self.id]);
        let running = Running { caller, key, writes, phase: Phase::Query, copy: self.copy(key), heard };

        // A retried write skips the query and keeps its tag. With a new tag, it could take effect twice.
        if let Some(Chosen { key, copy, .. }) = chosen {
            out.note(AbdEvent::Resumed { call, tag: copy.tag });
            return self.store(Running { key, writes: copy.value.clone(), copy, ..running }, out);
        }

        out.note(AbdEvent::Began { call });
        self.running.insert(client, running);
        self.ask(client, out);
        self.advance(client, out);
    }

    /// An answer to an earlier run of the same call counts: it was given after the client had called.
    ///
    /// Spec: Abd!HandleValue
    pub(super) fn on_value(
        &mut self,
        from: NodeId,
        call: CallId,
        key: Key,
        copy: &Tagged<V>,
        out: &mut Effects<Self>,
    ) {
        let Some(running) = self.waiting(call, key, Phase::Query) else { return };
        out.note(AbdEvent::HeardValue { call, from });
        running.heard.insert(from);
        if copy.tag > running.copy.tag {
            running.copy = copy.clone();
        }
        self.advance(call.client, out);
    }

    /// Spec: Abd!HandleStored
    pub(super) fn on_stored(
        &mut self,
        from: NodeId,
        call: CallId,
        key: Key,
        tag: Tag,
        out: &mut Effects<Self>,
    ) {
        let running = self.waiting(call, key, Phase::Store);
        let Some(running) = running.filter(|running| running.copy.tag == tag) else { return };
        out.note(AbdEvent::HeardStored { call, from });
        running.heard.insert(from);
        self.advance(call.client, out);
    }

    /// Ends the phase of this client's call if its quorum has answered.
    fn advance(&mut self, client: ClientId, out: &mut Effects<Self>) {
        let Some(Running { phase, heard, .. }) = self.running.get(&client) else { return };
        let quorum = if *phase == Phase::Query { &self.read_quorum } else { &self.write_quorum };
        if !quorum.reached(|server| heard.contains(&server)) {
            return;
        }
        let Some(running) = self.running.remove(&client) else { return };
        match (running.phase, &running.writes) {
            (Phase::Query, Some(_)) => self.choose_tag(running, out),
            (Phase::Query, None) => self.write_back(running, out),
            (Phase::Store, _) => self.answer(running, out),
        }
    }

    /// Chooses a write's tag. It is durable before any other server sees it, so the write gets no second tag
    /// after a crash.
    ///
    /// Spec: Abd!ChooseTag
    fn choose_tag(&mut self, running: Running<V>, out: &mut Effects<Self>) {
        let call = CallId::from(running.caller);
        let Some(number) = running.copy.tag.number.checked_add(1) else {
            return out.note(AbdEvent::OutOfTags { call });
        };
        let copy = Tagged { tag: Tag { number, client: call.client }, value: running.writes.clone() };
        out.note(AbdEvent::ChoseTag { call, tag: copy.tag });
        self.disk.write(Record::Chosen(Chosen { call, key: running.key, copy: copy.clone() }), out);
        self.store(Running { copy, ..running }, out);
    }

    /// Spec: Abd!WriteBack
    fn write_back(&mut self, running: Running<V>, out: &mut Effects<Self>) {
        out.note(AbdEvent::WritesBack { call: running.caller.into(), tag: running.copy.tag });
        self.store(running, out);
    }

    /// Begins the second phase, with this server's own copy.
    ///
    /// Spec: Abd!StoreOwn
    fn store(&mut self, running: Running<V>, out: &mut Effects<Self>) {
        let call = CallId::from(running.caller);
        let tag = running.copy.tag;
        out.note(AbdEvent::StoredOwn { call, tag, had: self.copy(running.key).tag });
        // The local replica takes the copy only if its tag is greater than the stored one.
        self.keep_greater(running.key, &running.copy, out);
        let heard = BTreeSet::from([self.id]);
        self.running.insert(call.client, Running { phase: Phase::Store, heard, ..running });
        self.ask(call.client, out);
        self.advance(call.client, out);
    }

    /// Spec: Abd!Answer
    fn answer(&self, running: Running<V>, out: &mut Effects<Self>) {
        out.note(AbdEvent::Answered { call: running.caller.into(), tag: running.copy.tag });
        out.cancel_timer(Timer::Again(running.caller.client));
        out.reply(running.caller, running.copy.value);
    }

    /// Sends the request of the current phase to the servers that have not answered it.
    pub(super) fn ask(&self, client: ClientId, out: &mut Effects<Self>) {
        let Some(running) = self.running.get(&client) else { return };
        let call = running.caller.into();
        let key = running.key;
        let question = match running.phase {
            Phase::Query => AbdMessage::Query { call, key },
            Phase::Store => AbdMessage::Store { call, key, copy: running.copy.clone() },
        };
        // `each` lists all servers, so either quorum would do here.
        for server in self.read_quorum.each().filter(|server| !running.heard.contains(server)) {
            out.send(server, question.clone());
        }
        out.set_timer(Timer::Again(client), self.config.retry.clone());
    }

    fn waiting(&mut self, call: CallId, key: Key, phase: Phase) -> Option<&mut Running<V>> {
        let running = self.running.get_mut(&call.client)?;
        ((running.caller.number, running.key, running.phase) == (call.number, key, phase)).then_some(running)
    }
}
