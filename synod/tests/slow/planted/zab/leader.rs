//! The leader's side of discovery, synchronisation and broadcast. Its epoch is its `accepted_epoch`.
use synod::prelude::*;

use super::server::{Out, Server, arm};
use super::types::{Ask, Body, Msg, Record, Report, Role, Timer, Txn, Zxid, last_of};

/// A follower that lacks more transactions than this gets a snapshot.
pub(super) const LONGEST_DIFF: usize = 8;

/// A leader keeps this state for each follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Learner {
    session: u64,
    stage: Stage,
    /// Whether it has sent anything since the leader last checked its quorum.
    is_heard: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Stage {
    Connected { accepted_epoch: u64 },
    Accepted { last: Zxid, is_first: bool },
    Syncing,
    Synced { acked: Zxid },
}

impl Learner {
    fn send(&self, to: NodeId, body: Body, out: &mut Out) {
        out.send(to, Msg { session: self.session, body });
    }

    fn acked(&self) -> Option<Zxid> {
        match self.stage {
            Stage::Synced { acked } => Some(acked),
            _ => None,
        }
    }
}

impl Server {
    pub(super) fn lead(&mut self, out: &mut Out) {
        self.role = Role::Gathering;
        arm(Timer::Tick, out);
        arm(Timer::Timeout, out);
        self.advance(out);
    }

    pub(super) fn on_follower_info(
        &mut self,
        from: NodeId,
        session: u64,
        accepted_epoch: u64,
        out: &mut Out,
    ) {
        let learner = Learner { session, stage: Stage::Connected { accepted_epoch }, is_heard: true };
        let epoch = self.state.accepted_epoch;
        match self.role {
            Role::Following(_) => return learner.send(from, Body::Close, out),
            // A looking server keeps the request, because the sender may merely have decided first.
            Role::Looking | Role::Gathering => {}
            // The sender can never join this epoch, so the next one must be above its promise.
            _ if accepted_epoch > epoch => {
                self.write(Record::AcceptedEpoch(accepted_epoch), out);
                learner.send(from, Body::Close, out);
                return self.look(out);
            }
            _ => learner.send(from, Body::NewEpoch { epoch }, out),
        }
        self.learners.insert(from, learner);
        self.advance(out);
    }

    pub(super) fn on_learner_message(&mut self, from: NodeId, session: u64, body: &Body, out: &mut Out) {
        let own_rank = self.rank();
        let commit = last_of(self.committed());
        let Some(learner) = self.learners.get_mut(&from).filter(|it| it.session == session) else { return };
        learner.is_heard = true;
        match *body {
            // The newer history may have a committed transaction that this server lacks.
            Body::AckEpoch { rank, .. } if self.role == Role::Discovering && rank > own_rank => {
                return self.look(out);
            }
            Body::AckEpoch { rank, is_first } => {
                learner.stage = Stage::Accepted { last: rank.last, is_first }
            }
            Body::AckLeader { last } => {
                learner.stage = Stage::Synced { acked: last };
                if self.role == Role::Leading {
                    learner.send(from, Body::UpToDate { commit }, out);
                }
            }
            Body::Ack { zxid } => learner.stage = Stage::Synced { acked: zxid },
            _ => return,
        }
        self.advance(out);
    }

    /// Takes each step for which a quorum is ready.
    fn advance(&mut self, out: &mut Out) {
        if self.role == Role::Gathering && self.has_quorum(|_| true) {
            self.propose_epoch(out);
        }
        // Two servers may propose the same epoch. Each follower accepts it for the first time only once, so
        // at most one gets further.
        if self.role == Role::Discovering
            && self.has_quorum(|it| matches!(it.stage, Stage::Accepted { is_first: true, .. }))
        {
            self.role = Role::Synchronising;
            self.write(Record::CurrentEpoch(self.state.accepted_epoch), out);
        }
        if matches!(self.role, Role::Synchronising | Role::Leading) {
            self.synchronise(out);
        }
        if self.role == Role::Synchronising && self.has_quorum(|it| it.acked().is_some()) {
            self.establish(out);
        }
        if self.role == Role::Leading {
            self.commit(out);
        }
    }

    fn propose_epoch(&mut self, out: &mut Out) {
        let promises = self.learners.values().filter_map(|it| match it.stage {
            Stage::Connected { accepted_epoch } => Some(accepted_epoch),
            _ => None,
        });
        let epoch = promises.fold(self.state.accepted_epoch, u64::max) + 1;
        out.note(Report::Stands { epoch });
        self.role = Role::Discovering;
        self.write(Record::AcceptedEpoch(epoch), out);
        self.send_to(|_| true, &Body::NewEpoch { epoch }, out);
    }

    /// Sends its history to the followers that have accepted the epoch and do not have it yet.
    fn synchronise(&mut self, out: &mut Out) {
        let trunc_only_ahead = self.bug("diff-without-trunc");
        let log = &self.state.log;
        for (to, learner) in &mut self.learners {
            let Stage::Accepted { last, .. } = learner.stage else { continue };
            // Both logs have the initial history of the epoch of `last`, so the follower has all of `shared`.
            let (shared, missing) = log.split_at(log.partition_point(|txn| txn.zxid <= last));
            if missing.len() > LONGEST_DIFF {
                learner.send(*to, Body::Snap { txns: log.clone() }, out);
            } else {
                if last_of(shared) != last && (missing.is_empty() || !trunc_only_ahead) {
                    learner.send(*to, Body::Trunc { last: last_of(shared) }, out);
                }
                if !missing.is_empty() {
                    learner.send(*to, Body::Diff { txns: missing.to_vec() }, out);
                }
            }
            learner.send(*to, Body::NewLeader, out);
            learner.stage = Stage::Syncing;
        }
    }

    /// Commits the initial history, which every later leader will have now that a quorum has stored it under
    /// this epoch.
    fn establish(&mut self, out: &mut Out) {
        out.note(Report::Leads { epoch: self.state.current_epoch });
        self.role = Role::Leading;
        arm(Timer::Timeout, out);
        let commit = self.state.last();
        self.deliver(commit, out);
        self.send_to(|it| it.acked().is_some(), &Body::UpToDate { commit }, out);
    }

    pub(super) fn propose(&mut self, from: Caller, ask: &Ask, out: &mut Out) {
        let (epoch, last) = (self.state.current_epoch, self.state.last());
        let zxid = Zxid { epoch, counter: if last.epoch == epoch { last.counter + 1 } else { 1 } };
        let txn = Txn { zxid, client: from.client, number: from.number, ask: ask.clone() };
        self.write(Record::Append(vec![txn.clone()]), out);
        self.waiting.insert(zxid, from);
        // A follower that is still syncing needs the proposal too, because the history that is on its way
        // ends before it.
        let skips_syncing = self.bug("joiner-misses-proposals");
        let is_due = |it: &Learner| it.acked().is_some() || (it.stage == Stage::Syncing && !skips_syncing);
        self.send_to(is_due, &Body::Propose { txn }, out);
        self.commit(out);
    }

    /// Commits what a quorum has stored. The leader counts itself, because a proposal leaves only after it is
    /// durable.
    fn commit(&mut self, out: &mut Out) {
        let stored = self.learners.values().filter_map(Learner::acked).chain([self.state.last()]);
        if let Some(zxid) = stored.filter(|zxid| self.has_quorum(|it| it.acked() >= Some(*zxid))).max()
            && zxid > last_of(self.committed())
        {
            self.deliver(zxid, out);
            self.send_to(|it| it.acked().is_some(), &Body::Commit { zxid }, out);
        }
    }

    pub(super) fn ping(&self, out: &mut Out) {
        self.send_to(|_| true, &Body::Ping, out);
        arm(Timer::Tick, out);
    }

    /// Steps down without a quorum, so that the remaining followers are free to join another leader.
    pub(super) fn check_quorum(&mut self, out: &mut Out) {
        if !self.has_quorum(|it| it.is_heard) {
            return self.look(out);
        }
        self.learners.values_mut().for_each(|it| it.is_heard = false);
        arm(Timer::Timeout, out);
    }

    pub(super) fn dismiss_learners(&mut self, out: &mut Out) {
        self.send_to(|_| true, &Body::Close, out);
        self.learners.clear();
    }

    fn has_quorum(&self, counts: impl Fn(&Learner) -> bool) -> bool {
        self.is_quorum_with(self.learners.values().filter(|it| counts(it)).count())
    }

    fn send_to(&self, is_due: impl Fn(&Learner) -> bool, body: &Body, out: &mut Out) {
        for (to, learner) in self.learners.iter().filter(|(_, it)| is_due(it)) {
            learner.send(*to, body.clone(), out);
        }
    }
}
