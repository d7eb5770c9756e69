//! Updates go down the chain, and the tail's acknowledgements go up (§2, §3.1).
//!
//! ```text
//!            update             update
//!   head ───────────▶ middle ───────────▶ tail ──▶ the client
//!        ◀───────────        ◀───────────
//!             ack                 ack
//! ```
//!
//! Links lose and reorder messages, so updates carry their index. Each server takes them in order, and
//! buffers early ones until the gap is filled. Unacknowledged updates are resent (`flow_control`).
//!
//! A tail answers updates without asking the master, even if its epoch has ended without its knowledge. This
//! is safe because its predecessors logged these updates before forwarding them in the same epoch. Every
//! server of a later chain is that tail or one of its predecessors, or got its state from one of them, so
//! every later chain has the updates that an old tail answers. Only a joining server may lack them, which is
//! why the old tail hands over (`reconfigure`).
use alloc::{sync::Arc, vec::Vec};

use synod_protocol::{
    Effects, NodeId, Seen, StateMachine,
    flow::{Limits, fitting},
};

use crate::{
    Chain, Entry, Index, event::ChainEvent, flow_control::InFlight, message::Body, node::Timer,
    reconfigure::CatchUp, record::Record,
};

/// The progress of a server's successor in this epoch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Link {
    /// The successor has everything up to here; `None` before it was heard in this epoch.
    pub(crate) has: Option<Index>,
    /// The last update that was sent to the successor.
    pub(crate) sent: Index,
    pub(crate) in_flight: InFlight,
    /// Whether the successor or the tail has advanced since the last `Timer::Resend`. A reply alone is not
    /// enough: the successor may lack an update, and report that again and again.
    pub(crate) moved: bool,
    /// Set if the successor is joining and was sent the state: updates that are answered from then on are
    /// kept for it.
    pub(crate) catch_up: Option<CatchUp>,
    /// How often sending the state to the joining successor was due. The backoff in `send_state` skips most
    /// of these attempts.
    pub(crate) lacked_state: u32,
    /// Whether the joining successor has answered since the tail last gave a transfer up.
    pub(crate) has_answered: bool,
    /// How often the tail has given a transfer up after it had waited for progress.
    pub(crate) given_up: u32,
    /// Whether the joining successor has caught up after the handover. `Joined` is then resent until the
    /// master changes the configuration.
    pub(crate) has_joined: bool,
}

/// The maximum number of updates that are kept while one before them is missing. Updates further ahead are
/// dropped, and sent again later.
const MAX_EARLY: usize = 1024;

impl<S: StateMachine> Chain<S> {
    /// Spec: ChainReplication!HandleUpdate · §2, §3.1
    pub(crate) fn on_update(
        &mut self,
        from: NodeId,
        first: Index,
        entries: &[Entry<S::Command>],
        out: &mut Effects<Self>,
    ) {
        let is_joining = self.configuration.is_joining(self.id);
        let index_is_sane = first.0 > 0 && first.0.checked_add(entries.len() as u64).is_some();
        if self.configuration.predecessor(self.id) != Some(from) || !index_is_sane {
            return out.note(ChainEvent::IgnoredNonsense { from });
        }
        // Updates are of no use before the state is there.
        if is_joining && !self.has_copy() {
            return;
        }
        // The predecessor gets no answer, so it sends no further long update until this tail has room.
        if self.holds_updates_back(out) {
            return;
        }

        let next = self.last().next();
        let window = next.plus(out.threshold("early_updates", MAX_EARLY));
        // Updates first go into the reorder buffer. Duplicates, and updates too far ahead, are dropped.
        for (position, entry) in entries.iter().enumerate() {
            let index = first.plus(position);
            if index >= next && index < window {
                self.early.entry(index).or_insert_with(|| entry.clone());
            }
        }

        let entries = self.take_in_order(next);
        let news = !entries.is_empty();
        if news {
            let index = next.previous().plus(entries.len());
            out.note(ChainEvent::Updated { epoch: self.epoch(), index });
            self.persistent.write(Record::Updated { entries: entries.into() }, out);
            self.send_on(out);
            self.settle(out);
        }
        // A joining server always reports its progress. A member acknowledges when it commits, and here only
        // for a duplicate or an empty message, which shows that its predecessor still waits for an Ack.
        if is_joining || (!news && first <= next) {
            self.acknowledge(out);
        }
    }

    /// Takes those of the early updates that follow without a gap, from `next` on.
    fn take_in_order(&mut self, mut next: Index) -> Vec<Entry<S::Command>> {
        let mut entries = Vec::new();
        while let Some(entry) = self.early.remove(&next) {
            entries.push(entry);
            next = next.next();
        }
        entries
    }

    /// Sends what the successor was not sent yet, as far as one message carries and its window allows.
    ///
    /// Spec: ChainReplication!SendUpdate
    pub(crate) fn send_on(&mut self, out: &mut Effects<Self>) {
        let Some(to) = self.successor() else { return };
        if self.link.has.is_none() && self.configuration.joining == Some(to) {
            return; // The joining server has not confirmed that it has the state.
        }
        let limits = Limits::of(out);
        if !self.link.in_flight.has_room(limits) {
            return;
        }

        let from = self.link.sent;
        let Some(unsent) = self.entries_after(from) else { return };
        let (count, bytes) = fitting(unsent.clone().map(Entry::weight), limits.message);
        if count == 0 {
            return;
        }
        let entries = unsent.take(count).cloned().collect();
        self.link.sent = from.plus(count);
        self.send_data(to, Body::Update { first: from.next(), entries }, bytes, out);
    }

    /// Returns the updates after `index`, up to the number that one message may carry; `None` if some of them
    /// survive only as part of the state.
    fn entries_after(&self, index: Index) -> Option<impl Iterator<Item = &Entry<S::Command>> + Clone> {
        // `kept` holds the updates that end at `acked`, and `sent` holds those after it.
        let begin = Index(self.acked().0.checked_sub(self.kept.updates().len() as u64)?);
        if index < begin {
            return None;
        }
        let all = self.kept.updates().iter().chain(&self.persistent.sent);
        Some(all.skip(index.since(begin)).take(self.config.max_entries_per_update))
    }

    /// Sends the predecessor the progress of the tail and of this server.
    ///
    /// Spec: ChainReplication!SendAck
    pub(crate) fn acknowledge(&self, out: &mut Effects<Self>) {
        if let Some(predecessor) = self.configuration.predecessor(self.id) {
            self.send(predecessor, Body::Ack { acked: self.acked(), has: self.last() }, out);
        }
    }

    /// "When the tail has processed it, …": commits the updates that can no longer be lost, replies to their
    /// clients and acknowledges them. Only the tail of a serving chain does so; elsewhere this does nothing.
    ///
    /// Every server of the chain has what its tail has, so those updates are committed. That is true even if
    /// the epoch is over: later chains are made of servers of this one, and of servers that got the state
    /// from one that had these updates. A tail that has handed over no longer decides alone: it commits only
    /// what the joining server has as well. And a chain that is too short commits nothing.
    ///
    /// Spec: ChainReplication!Commit · §2
    pub(crate) fn settle(&mut self, out: &mut Effects<Self>) {
        if !self.is_tail_of_serving() {
            return;
        }

        let index = if self.persistent.handed_over {
            self.link.has.unwrap_or_default().min(self.last())
        } else {
            self.last()
        };
        if index <= self.acked() {
            return;
        }

        out.note(ChainEvent::Committed { epoch: self.epoch(), index });
        self.keep_for_joining(index, out);
        let answered = self.commit(index, out);
        // Each call number gets one answer. A client that was told the result of a read under this number is
        // told nothing else.
        for Entry { caller, .. } in answered.iter().filter(|entry| !self.reads.has_answered(entry.caller)) {
            if let Seen::Latest(output) = self.replicated().seen(caller.client, caller.number) {
                out.reply(*caller, output.clone());
            }
        }
        self.acknowledge(out);
    }

    /// Marks the updates up to `index` as clean, and returns them.
    fn commit(&mut self, index: Index, out: &mut Effects<Self>) -> Vec<Entry<S::Command>> {
        let before = self.acked();
        let entries: Vec<_> = self.persistent.sent.iter().take(index.since(before)).cloned().collect();
        self.persistent.write(Record::Committed { index }, out);

        // The head appends no call twice, so each update has taken effect.
        if let Some(host) = out.host() {
            for entry in &entries {
                host.executed(&*entry.command);
            }
            host.advanced(before.0, self.acked().0, self.state_machine());
        }
        entries
    }

    /// Spec: ChainReplication!LearnHas · §3.1
    pub(crate) fn on_ack(&mut self, from: NodeId, acked: Index, has: Index, out: &mut Effects<Self>) {
        if self.successor() != Some(from) || has > self.last() || acked > has {
            return out.note(ChainEvent::IgnoredNonsense { from });
        }
        self.link.in_flight.acknowledge(has);
        // This Ack is for an older copy of the state, which the transfer in progress replaces.
        if self.replaces_copy(has) {
            return;
        }

        if self.link.has.is_none() {
            // This is the successor's first message in this epoch. Updates that were sent before it may be
            // lost (§3.4.2), and a probe will show whether long ones are.
            if self.link.in_flight.is_empty() {
                self.link.sent = has;
            }
            self.end_transfer(out);
        }
        // Acks may be reordered, so the recorded progress only grows.
        self.link.moved |= Some(has) > self.link.has || acked > self.acked();
        self.link.has = self.link.has.max(Some(has));
        self.link.sent = self.link.sent.max(has);

        if self.configuration.is_member(from) {
            self.learn_acked(acked, out);
        } else {
            // The successor is joining. The tail keeps only the committed updates that it still lacks.
            self.link.has_answered = true;
            self.kept.keep_latest(self.acked().since(has));
            self.hand_over(out);
        }
        self.send_on(out);
    }

    /// The server learned that the tail has everything up to `acked`.
    ///
    /// Spec: ChainReplication!HandleAck, Craq!HandleAck · §3.1
    pub(crate) fn learn_acked(&mut self, acked: Index, out: &mut Effects<Self>) {
        if acked > self.acked() && acked <= self.last() {
            out.note(ChainEvent::Acknowledged { epoch: self.epoch(), index: acked });
            self.commit(acked, out);
            self.acknowledge(out);
        }
    }

    /// Sends updates and questions again that were not answered for a while, since they may be lost.
    pub(crate) fn resend(&mut self, out: &mut Effects<Self>) {
        out.set_timer(Timer::Resend, self.config.resend());
        self.ask_again(out);

        let moved = core::mem::take(&mut self.link.moved);
        let Some(to) = self.successor() else { return };
        let joins = self.configuration.joining == Some(to);
        if joins {
            self.watch_join(moved, out);
        }
        if joins && self.link.has_joined {
            // The master would have begun a later epoch if `Joined` had arrived, so the message is repeated,
            // whether or not the joining server has made progress.
            self.send(self.config.master, Body::Joined, out);
        }

        if self.link.in_flight.is_under_way(moved) {
            return self.probe(to, out);
        }
        // The link has made progress since the last timer, so nothing is presumed lost.
        if moved {
            return;
        }
        if joins {
            return self.help_to_join(to, out);
        }
        if self.persistent.sent.is_empty() {
            return;
        }
        self.link.sent = self.link.has.unwrap_or_default().max(self.acked());
        if self.link.sent < self.last() {
            self.send_on(out);
        } else {
            // The successor has every update. An empty message asks it whether the tail has them, too.
            self.send(to, Body::Update { first: self.last().next(), entries: Arc::from([]) }, out);
        }
    }
}
