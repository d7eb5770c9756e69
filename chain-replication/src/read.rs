//! Reads: at the tail (van Renesse & Schneider §2), or at every server (CRAQ, Terrace & Freedman §2.3).
//!
//! A tail's state is never older than any earlier response, *if it is still the tail*. An excluded server may
//! not know that it is excluded, and a later tail may have answered more. So after reads arrive, a server
//! asks the master whether its epoch is the latest. Reads that arrive meanwhile share the next request. If
//! the epoch is the latest, no later epoch had answered anything when the reads began. The server then
//! answers them, even if the epoch ends before the responses are sent. There is no lease, because clocks may
//! jump.
//!
//! With CRAQ, every server answers reads in this way. An object is *clean* there if no update of it waits in
//! `Sent`: then everything that was answered about it is in the server's state. If it is *dirty*, the server
//! asks the tail how much it has committed. The papers' tail answers with the version of the object. Here
//! versions are indexes in the history of all objects, so the reply is an acknowledgement that bypasses the
//! chain: everything up to it is clean now, and the state has the version asked for.
//!
//! The old tail cannot be asked to agree before an epoch ends, because a dead one never does. Each request
//! has a number that no earlier incarnation of its server used, because a reply from before a restart says
//! nothing about the present.
use alloc::{borrow::Cow, collections::BTreeMap, vec::Vec};
use core::mem;

use synod_protocol::{Caller, ClientId, Effects, NodeId, Replicated, StateMachine, flow::Limits, weight};

use crate::{Chain, Epoch, Index, Reads, Round, event::ChainEvent, message::Body};

/// Reads, and what they wait for. A call that is tried again waits only once.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct WaitingReads<C> {
    /// The round of the last request.
    round: Round,
    /// Reads that wait for the next question to the master.
    asked: Vec<(Caller, C)>,
    /// Reads that wait for the master's answer to this round.
    confirming: Option<(Round, Vec<(Caller, C)>)>,
    /// Reads that wait for the next question to the tail.
    dirty: Vec<(Caller, C)>,
    /// Reads that wait for the tail's answer to this round.
    querying: Option<(Round, Vec<(Caller, C)>)>,
    /// For each client, the number of the last read that was answered here.
    answered: BTreeMap<ClientId, u64>,
}

/// The maximum number of reads that wait at a server. Further ones are redirected: a server that is cut off
/// from the master would keep them forever.
const MAX_WAITING: usize = 1024;

/// A derive would require `C: Default`.
impl<C> Default for WaitingReads<C> {
    fn default() -> Self {
        WaitingReads {
            round: Round::default(),
            asked: Vec::new(),
            confirming: None,
            dirty: Vec::new(),
            querying: None,
            answered: BTreeMap::new(),
        }
    }
}

impl<C> WaitingReads<C> {
    /// Starts the rounds of a new incarnation. Replies to earlier ones say nothing about the present.
    pub(crate) fn live(&mut self, incarnation: u64) {
        self.round = Round { life: incarnation, number: 0 };
    }

    fn next_round(&mut self) -> Round {
        self.round.number = self.round.number.saturating_add(1);
        self.round
    }

    fn waits(&self, caller: Caller) -> bool {
        self.all().any(|(waiting, _)| *waiting == caller)
    }

    /// Returns whether a read with another command is waiting under the call's number.
    pub(crate) fn asks_another(&self, caller: Caller, command: &C) -> bool
    where
        C: PartialEq,
    {
        let Caller { client, number, .. } = caller;
        self.all()
            .any(|(waiting, read)| (waiting.client, waiting.number) == (client, number) && read != command)
    }

    /// Returns whether a read was answered here under the call's number.
    pub(crate) fn has_answered(&self, Caller { client, number, .. }: Caller) -> bool {
        self.answered.get(&client) == Some(&number)
    }

    fn all(&self) -> impl Iterator<Item = &(Caller, C)> {
        let in_rounds = [&self.confirming, &self.querying].into_iter().flatten().flat_map(|(_, reads)| reads);
        in_rounds.chain(&self.asked).chain(&self.dirty)
    }

    fn take_all(&mut self) -> Vec<(Caller, C)> {
        let mut all = mem::take(&mut self.asked);
        all.append(&mut self.dirty);
        all.extend(self.confirming.take().into_iter().flat_map(|(_, reads)| reads));
        all.extend(self.querying.take().into_iter().flat_map(|(_, reads)| reads));
        all
    }
}

impl<S: StateMachine> Chain<S> {
    /// Spec: ChainReplication!AskRead, Craq!AskRead, Craq!AnswerAnyhow
    pub(crate) fn on_read(&mut self, from: Caller, command: &S::Command, out: &mut Effects<Self>) {
        // An eventually consistent read needs no confirmation, and may see uncommitted updates.
        if self.config.reads == Reads::Eventual {
            out.note(ChainEvent::AnsweredAnyhow { epoch: self.epoch() });
            return self.reply_to_read(from, self.newest(command).state_machine(), command, out);
        }
        if !self.answers_reads() {
            return out.redirect(from, self.configuration.serving_tail());
        }
        // This is a retry of a read that is still waiting.
        if self.reads.waits(from) {
            return;
        }
        let waiting = self.reads.all().count();
        let weights = self.reads.all().map(|(_, read)| weight(read));
        if waiting >= out.threshold("waiting_reads", MAX_WAITING)
            || !Limits::of(out).admits(weight(command), waiting, weights)
        {
            return out.redirect(from, None);
        }

        out.note(ChainEvent::TookRead { caller: from });
        self.reads.asked.push((from, command.clone()));
        self.ask_master(out);
    }

    pub(crate) fn answers_reads(&self) -> bool {
        match self.config.reads {
            Reads::Tail => self.is_tail() && self.configuration.serves,
            Reads::Apportioned => self.configuration.is_member(self.id) && self.configuration.serves,
            Reads::Eventual => self.is_server(),
        }
    }

    /// Spec: ChainReplication!AskMaster, Craq!AskMaster
    fn ask_master(&mut self, out: &mut Effects<Self>) {
        // Only one request is in flight at a time. Reads that arrive meanwhile share the next one.
        if self.reads.confirming.is_some() || self.reads.asked.is_empty() {
            return;
        }
        let round = self.reads.next_round();
        let asked = mem::take(&mut self.reads.asked);
        out.note(ChainEvent::AskedMaster { epoch: self.epoch(), reads: asked.len() as u64 });
        self.reads.confirming = Some((round, asked));
        self.send(self.config.master, Body::Confirm { round }, out);
    }

    pub(crate) fn on_confirmed(&mut self, epoch: Epoch, round: Round, out: &mut Effects<Self>) {
        // Only the reply to the round in flight, for the current epoch, confirms these reads.
        let Some((_, reads)) =
            self.reads.confirming.take_if(|(sent, _)| *sent == round && epoch == self.configuration.epoch)
        else {
            return;
        };

        // Clean reads are answered now. Dirty ones also need the commit index of the tail.
        let (clean, dirty): (Vec<_>, Vec<_>) = reads.into_iter().partition(|(_, read)| self.is_clean(read));
        self.reads.dirty.extend(dirty);
        self.answer(clean, false, out);
        self.ask_tail(out);
        self.ask_master(out);
    }

    /// "If the latest known version of the requested object is clean, the node returns this value."
    ///
    /// At the tail every object is clean: its state has exactly the updates that it answered.
    fn is_clean(&self, command: &S::Command) -> bool {
        self.is_tail() || !self.sent().any(|entry| S::interferes(&entry.command, command))
    }

    /// Answers confirmed reads from the committed state. A new tail need not wait, because it committed all
    /// its updates when it became the tail.
    ///
    /// A client that used the number of its read for a write as well is told only the result of the write. No
    /// correct client does that.
    ///
    /// Spec: ChainReplication!AnswerReads, Craq!AnswerReads
    fn answer(&mut self, mut reads: Vec<(Caller, S::Command)>, were_dirty: bool, out: &mut Effects<Self>) {
        reads.retain(|(caller, _)| !self.knows_update(*caller));
        if reads.is_empty() {
            return;
        }

        let all = reads.len() as u64;
        let (clean, dirty) = if were_dirty { (0, all) } else { (all, 0) };
        out.note(ChainEvent::AnsweredReads { epoch: self.epoch(), clean, dirty });
        self.reads.answered.extend(reads.iter().map(|(caller, _)| (caller.client, caller.number)));
        for (caller, command) in &reads {
            self.reply_to_read(*caller, self.state_machine(), command, out);
        }
    }

    /// "Otherwise, the node contacts the tail and asks for the tail's last committed version number."
    ///
    /// Spec: Craq!AskTail · CRAQ §2.3
    fn ask_tail(&mut self, out: &mut Effects<Self>) {
        let Some(tail) = self.configuration.tail() else { return };
        if self.reads.querying.is_some() || self.reads.dirty.is_empty() {
            return;
        }
        let round = self.reads.next_round();
        let dirty = mem::take(&mut self.reads.dirty);
        out.note(ChainEvent::AskedTail { epoch: self.epoch(), reads: dirty.len() as u64 });
        self.reads.querying = Some((round, dirty));
        self.send(tail, Body::VersionQuery { round }, out);
    }

    /// The tail's answer covers every update that was answered before the question.
    ///
    /// Spec: Craq!TellVersion · CRAQ §2.3
    pub(crate) fn on_version_query(&mut self, from: NodeId, round: Round, out: &mut Effects<Self>) {
        if !self.is_tail() || !self.configuration.is_member(from) || !self.configuration.serves {
            return out.note(ChainEvent::IgnoredNonsense { from });
        }
        out.note(ChainEvent::ToldVersion { epoch: self.epoch(), index: self.acked(), to: from });
        self.send(from, Body::Version { round, acked: self.acked() }, out);
    }

    /// The tail's answer is also an acknowledgement, which did not have to come up the chain.
    pub(crate) fn on_version(&mut self, from: NodeId, round: Round, acked: Index, out: &mut Effects<Self>) {
        if !self.configuration.is_tail(from) || acked > self.last() {
            return out.note(ChainEvent::IgnoredNonsense { from });
        }
        let Some((_, reads)) = self.reads.querying.take_if(|(sent, _)| *sent == round) else { return };
        self.learn_acked(acked, out);
        self.answer(reads, true, out);
        self.ask_tail(out);
    }

    /// Asks the master and the tail again, if they have not answered: the question or the answer may be lost.
    pub(crate) fn ask_again(&self, out: &mut Effects<Self>) {
        if let Some((round, _)) = &self.reads.confirming {
            self.send(self.config.master, Body::Confirm { round: *round }, out);
        }
        if let (Some((round, _)), Some(tail)) = (&self.reads.querying, self.configuration.tail()) {
            self.send(tail, Body::VersionQuery { round: *round }, out);
        }
    }

    /// Restarts all waiting reads after a configuration change. If this server still answers reads, it asks
    /// the master to confirm the new epoch. Otherwise it redirects the clients to the tail.
    pub(crate) fn ask_anew(&mut self, out: &mut Effects<Self>) {
        let all = self.reads.take_all();
        if self.answers_reads() {
            self.reads.asked = all;
            return self.ask_master(out);
        }
        let tail = self.configuration.serving_tail();
        for (caller, _) in all {
            out.redirect(caller, tail);
        }
    }

    /// Returns this server's newest version for a read, including updates that may never commit.
    fn newest(&self, command: &S::Command) -> Cow<'_, Replicated<S>> {
        if !self.sent().any(|entry| S::interferes(&entry.command, command)) {
            return Cow::Borrowed(self.replicated());
        }
        // The state holds only committed updates, so the uncommitted ones are applied to a copy.
        let mut dirty = self.replicated().clone();
        for entry in self.sent() {
            dirty.apply(entry.caller.client, entry.caller.number, &entry.command);
        }
        Cow::Owned(dirty)
    }
}
