//! The chain changes: servers fail (§3.2–3.4), and a new one becomes the tail (§3.5).
//!
//! **A failure** leaves the other servers in order, and each has all that its successor has. The head is
//! replaced by its successor, the tail by its predecessor, and the neighbours of a middle server are linked.
//! The updates that a new successor lacks are in `Sent`, and are resent.
//!
//! **A new tail** must have everything that was ever answered before it answers anything:
//!
//! ```text
//!   epoch 7: chain n1 n2, joining n3           n2 answers alone …
//!       n2 ── State ──▶ n3                     … while n3 takes the state …
//!       n2 ── Update ─▶ n3                     … and the updates since
//!       n2 ◀── Ack ──── n3                     near enough: n2 hands over, on its disk;
//!       n2 ── Update ─▶ n3                     from now on, it answers only what n3 has as well
//!       n2 ◀── Ack ──── n3
//!       n2 ── Joined ─▶ master                 n3 has all that was answered, whatever happens
//!   epoch 8: chain n1 n2 n3                    n3 answers
//! ```
//!
//! It does no harm if n2 has not heard of epoch 8, or if it crashes and keeps only its disk. Without the
//! handover, n2 would still answer updates that n3 lacks while n3 answers reads already.
//!
//! **Near enough** is decided in rounds, because under steady writes n3 always lacks the updates of the last
//! round trip. The first round transfers the state, and each later one the updates that arrived during the
//! round before. Rounds continue while each at least halves the backlog. After that, waiting gains nothing:
//! n2 hands over, and clients wait only for the remaining backlog. So there are few rounds, however many
//! clients write and however slow n3 is.
//!
//! Sections refer to van Renesse & Schneider (2004).
use alloc::sync::Arc;
use core::cmp::Ordering;

use synod_protocol::{Effects, Image, NodeId, StateMachine, Time, flow::Limits, weight};

use crate::{
    Chain, Configuration, Entry, Index, backlog::Backlog, event::ChainEvent, message::Body, record::Record,
    update::Link,
};

/// The round in which a joining server catches up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct CatchUp {
    /// The round ends when the server has everything up to here, the end of the history when the round began.
    up_to: Index,
    /// How many updates were missing when the round began; `None` in the first round, in which the state
    /// itself is missing.
    lacked: Option<usize>,
}

/// The longest pause before the state is sent again, in intervals of `Timer::Resend`.
const LONGEST_PAUSE: u32 = 64;

impl<S: StateMachine> Chain<S> {
    /// Spec: ChainReplication!Configure · §3.2–3.4
    pub(crate) fn on_configured(&mut self, configuration: &Configuration, out: &mut Effects<Self>) {
        if configuration.epoch <= self.epoch() || configuration.chain.is_empty() {
            return self.ignore(configuration, out);
        }

        self.configuration = configuration.clone();
        let (epoch, role, serves) = (self.epoch(), self.role(), self.configuration.serves);
        out.note(ChainEvent::Configured { epoch, role, serves });
        self.persistent.write(Record::Configured(configuration.clone()), out);

        // The successor's progress and the transfers of the previous epoch no longer count.
        self.link = Link { sent: self.acked(), ..Link::default() };
        self.kept = Backlog::default();
        self.reception = None;
        self.end_transfer(out);
        self.early.clear();

        if !self.configuration.is_joining(self.id) {
            // The predecessor may have missed what was under way, and now knows where to go on.
            self.acknowledge(out);
        }
        match self.successor() {
            Some(successor) if self.configuration.joining == Some(successor) => {
                self.help_to_join(successor, out);
            }
            _ => self.send_on(out),
        }
        self.settle(out);
        self.ask_anew(out);
    }

    /// Ignores a configuration that is empty, or not later than the present one. The present one comes again
    /// regularly, so that is not noted.
    fn ignore(&self, configuration: &Configuration, out: &mut Effects<Self>) {
        let (from, epoch) = (self.config.master, configuration.epoch);
        match epoch.cmp(&self.epoch()) {
            Ordering::Less => out.note(ChainEvent::IgnoredOldEpoch { from, epoch }),
            Ordering::Equal => {}
            Ordering::Greater => out.note(ChainEvent::IgnoredNonsense { from }),
        }
    }

    /// Stores the name that the master gives this empty disk. Only the first name is accepted, because a
    /// second one would look like another replaced disk.
    ///
    /// The message may be a late reply to a lost disk. The n lost disks had names of at most n, so this disk
    /// raises its name to at least n + 1.
    pub(crate) fn on_named(&mut self, clock: Time, disk: Time, out: &mut Effects<Self>) {
        if self.is_nobody() && self.persistent.disk.is_none() && clock == self.booted_at {
            let disk = disk.max(Time(self.disks_replaced.saturating_add(1)));
            self.persistent.write(Record::Named { disk }, out);
            self.report(out);
        }
    }

    /// Adopts the configuration if the welcome names this server's disk. The name guards against a late
    /// welcome for an earlier disk, which is lost: in that configuration, the server may be a member of the
    /// chain. The name also keeps an earlier disk that boots again from taking the place of a later one.
    ///
    /// Spec: ChainReplication!Configure
    pub(crate) fn on_welcome(&mut self, disk: Time, configuration: &Configuration, out: &mut Effects<Self>) {
        if self.persistent.disk == Some(disk) && configuration.epoch > self.epoch() {
            self.on_configured(configuration, out);
        }
    }

    /// The tail gives the joining server what it lacks: updates, or the state.
    pub(crate) fn help_to_join(&mut self, joining: NodeId, out: &mut Effects<Self>) {
        match self.link.has {
            Some(has) if self.keeps(has) => {
                self.link.sent = has;
                self.send_on(out);
            }
            _ => self.send_state(joining, out),
        }
    }

    /// Returns whether the tail still has all updates after `has` as entries that it can resend.
    fn keeps(&self, has: Index) -> bool {
        self.acked().since(has) <= self.kept.updates().len()
    }

    /// Sends the state to the joining server. Retransmissions back off, because the state is large, and a
    /// server that does not answer may still be receiving it, or may be unreachable.
    ///
    /// Spec: ChainReplication!SendState · §3.5
    fn send_state(&mut self, joining: NodeId, out: &mut Effects<Self>) {
        // A large state goes in pieces (`pieces.rs`).
        if self.transfer.is_some() || self.sends_pieces(out) {
            return self.send_piece(joining, out);
        }

        // The backoff is exponential: attempts 1, 2, 4, … send the state, and later every `LONGEST_PAUSE`th.
        self.link.lacked_state = self.link.lacked_state.saturating_add(1);
        let attempt = self.link.lacked_state;
        if !attempt.is_power_of_two() && !attempt.is_multiple_of(LONGEST_PAUSE) {
            return;
        }

        self.begin_to_catch_up(joining, out);
        let index = self.acked();
        let image = Arc::new(self.replicated().image());
        let entries = self.persistent.sent.iter().cloned().collect();
        let bytes = weight(&image) + self.sent().map(Entry::weight).sum::<usize>();
        if bytes > Limits::of(out).message {
            self.kept.earn_in_advance(bytes);
        }
        self.send_data(joining, Body::State { index, image, entries }, bytes, out);
    }

    /// Starts the first catch-up round, when the current state is sent to the joining server. From now on the
    /// tail keeps committed updates for that server.
    ///
    /// Spec: ChainReplication!SendState · §3.5
    pub(crate) fn begin_to_catch_up(&mut self, joining: NodeId, out: &mut Effects<Self>) {
        self.link.catch_up = Some(CatchUp { up_to: self.last(), lacked: None });
        out.note(ChainEvent::SentState { epoch: self.epoch(), to: joining, index: self.last() });
    }

    /// Returns whether the joining server has a state from this epoch.
    pub(crate) fn has_copy(&self) -> bool {
        self.persistent.copied_in == self.epoch()
    }

    /// Installs the tail's state at the joining server. It replaces the server's whole history, which may
    /// have diverged from the chain.
    ///
    /// Spec: ChainReplication!HandleState · §3.5
    pub(crate) fn on_state(
        &mut self,
        from: NodeId,
        index: Index,
        image: &Arc<Image<S>>,
        entries: &Arc<[Entry<S::Command>]>,
        out: &mut Effects<Self>,
    ) {
        let is_for_me = self.configuration.is_joining(self.id) && self.configuration.is_tail(from);
        if !is_for_me || index.0.checked_add(entries.len() as u64).is_none() {
            return out.note(ChainEvent::IgnoredNonsense { from });
        }

        // A duplicate or late state must not roll back a copy of this epoch that is at least as long.
        if !self.has_copy() || index.plus(entries.len()) > self.last() {
            out.note(ChainEvent::Restored { epoch: self.epoch(), index: index.plus(entries.len()) });
            let (image, entries) = (Arc::clone(image), Arc::clone(entries));
            self.persistent.write(Record::Restored { index, image, entries }, out);
            self.reception = None;
            self.early.clear();
        }
        self.acknowledge(out);
    }

    /// Advances the handover after an `Ack` from the joining server. Once that server has nearly caught up,
    /// this tail hands over. Once it also has every committed update, the tail asks the master to promote it.
    ///
    /// Spec: ChainReplication!HandOver, ChainReplication!SendJoined · §3.5
    pub(crate) fn hand_over(&mut self, out: &mut Effects<Self>) {
        let (Some(joining), Some(has)) = (self.configuration.joining, self.link.has) else { return };
        if !self.persistent.handed_over {
            if !self.is_near(has) {
                return;
            }
            let (epoch, index) = (self.epoch(), self.last());
            out.note(ChainEvent::HandedOver { epoch, to: joining, index });
            self.persistent.write(Record::HandedOver, out);
        }

        self.settle(out);
        // The joining server has every committed update, and after the handover none commits without it.
        if has >= self.acked() && !self.link.has_joined {
            self.link.has_joined = true;
            self.send(self.config.master, Body::Joined, out);
        }
    }

    /// Returns whether the joining server has caught up far enough for the handover. Also begins the next
    /// round of catching up, if the current one is over.
    fn is_near(&mut self, has: Index) -> bool {
        let last = self.last();
        let lacks = last.since(has);
        // This tail has sent no state since it booted or entered the epoch, so there are no rounds, and only
        // an empty backlog is enough.
        let Some(round) = &mut self.link.catch_up else { return lacks == 0 };
        // The current round is not over yet.
        if has < round.up_to {
            return false;
        }

        // The next round begins. It is worth waiting for only after the first round, or after one that at
        // least halved the backlog.
        let before = core::mem::replace(round, CatchUp { up_to: last, lacked: Some(lacks) });
        lacks == 0 || before.lacked.is_some_and(|lacked| lacks > lacked / 2)
    }
}
