//! Phase 2, once per slot (§3): the leader proposes, in runs of slots, several runs at a time.
use alloc::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
    vec,
    vec::Vec,
};
use core::hash::Hash;

use synod_protocol::{Caller, Effects, NodeId, Shared, StateMachine, flow::Limits, weight};

use super::{
    MultiPaxos, MultiPaxosEvent, MultiPaxosMessage, Record, Request, Slot, Value, Vote,
    address_book::unknown_to_the_log,
    catch_up::Progress,
    lease::Lease,
    node::{Role, Timer},
    phase_2::{Phase2a, Phase2b},
    read::Reads,
    slow_disks::{Backoff, Contact},
};

/// The state of a leader.
///
/// 1. The slots after `chosen` and before `next` are those of `runs`, in order and without a gap.
/// 2. It votes for what it proposes, so its own log has the values.
/// 3. `next` is at most α slots ([`Config::window`](super::Config::window)) after `chosen`.
/// 4. No run has slots of two configurations, and each configuration in the window has a phase-1 quorum among
///    `promises`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Leadership<C> {
    /// The slot of the next proposal.
    pub(crate) next: Slot,
    /// Slots up to here may have votes of earlier ballots. The leader must propose there what phase 1
    /// reported.
    pub(crate) recovered: Slot,
    /// The acceptors that promised its ballot: a phase-1 quorum of each configuration of the window.
    promises: BTreeSet<NodeId>,
    /// The results of phase 1 for the slots up to `recovered`: the vote of the highest ballot, for each slot
    /// that has one.
    latest: BTreeMap<Slot, Vote<C>>,
    /// The proposals that are not yet known to be chosen.
    pub(crate) runs: VecDeque<Run>,
    /// Calls that wait for a slot.
    queue: VecDeque<(Caller, Shared<Request<C>>)>,
    /// The servers whose introductions wait for a slot.
    pub(crate) to_introduce: BTreeSet<NodeId>,
    pub(crate) followers: BTreeMap<NodeId, Progress>,
    /// The followers that were heard recently. The leader steps down if they are no quorum.
    pub(crate) contact: Contact,
    /// The latest broadcast.
    pub(crate) round: u64,
    /// The reads that wait for a quorum to confirm this ballot.
    pub(crate) reads: Reads<C>,
    pub(crate) lease: Lease,
}

/// Slots that were proposed in one message. An acceptor votes for all of them or for none.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Run {
    pub(crate) first: Slot,
    pub(crate) last: Slot,
    pub(crate) voters: Vec<NodeId>,
    /// Whether a heartbeat was sent since the run was proposed. If so, the next heartbeat retransmits the run
    /// to the followers that have not voted for it.
    pub(crate) is_old: bool,
}

impl<C> Leadership<C> {
    /// Returns the calls that were neither proposed nor answered.
    pub(crate) fn unproposed(self) -> impl Iterator<Item = Caller> {
        self.queue.into_iter().map(|(caller, _)| caller).chain(self.reads.into_callers())
    }

    /// Returns the request of this call, if it is waiting for a slot.
    pub(crate) fn queued(&self, caller: Caller) -> Option<&Request<C>> {
        let is_same_call = |queued: &Caller| (queued.client, queued.number) == (caller.client, caller.number);
        self.queue.iter().find(|(queued, _)| is_same_call(queued)).map(|(_, request)| &**request)
    }

    pub(crate) fn enqueue(&mut self, caller: Caller, command: Shared<Request<C>>) {
        self.queue.push_back((caller, command));
    }
}

impl<C: Hash> Leadership<C> {
    /// Returns the bytes of each call that waits for a slot.
    pub(crate) fn queued_weights(&self) -> impl ExactSizeIterator<Item = usize> {
        self.queue.iter().map(|(_, request)| weight(&**request))
    }

    /// Returns the bytes of the recovered value or the waiting call that this slot would get.
    fn next_weight(&self, slot: Slot) -> usize {
        if slot <= self.recovered {
            return self.latest.get(&slot).map_or(0, |vote| vote.value.weight());
        }
        self.queue.front().map_or(0, |(_, request)| weight(&**request))
    }

    /// If no promise reported a vote for this slot, drops the later votes that no correct server can have
    /// cast. Otherwise a vote in the very last slot would make this leader fill holes forever.
    ///
    /// 1. A leader that proposed for slot s had executed slot s − α (the window), so every slot up to there
    ///    was chosen.
    /// 2. A chosen value has the votes of a phase-2 quorum of its slot's acceptors. One of them promised
    ///    (invariant 4) and reported it: its vote, or a later one, stays until a snapshot replaces it, and it
    ///    would have sent that snapshot.
    /// 3. So a hole is not chosen, and there can be no vote α or more slots after it.
    fn leave_out_votes(&mut self, slot: Slot, window: usize) -> Option<Slot> {
        let is_hole = slot <= self.recovered && !self.latest.contains_key(&slot);
        let last = slot.minus(1).plus(window);
        if !is_hole || self.recovered <= last {
            return None;
        }
        self.latest.split_off(&last.next());
        self.recovered = self.latest.keys().next_back().copied().unwrap_or(slot.minus(1));
        Some(last)
    }
}

impl<S: StateMachine> MultiPaxos<S> {
    /// Becomes leader after a phase-1 quorum has promised. From now on every slot needs only phase 2. Each
    /// slot up to the last one with a vote gets the value that phase 1 reported, or a no-op: "the leader …
    /// could fill the gap immediately by proposing … a special 'no-op' command" (§3).
    ///
    /// Spec: MultiPaxos!BecomeLeader · §3
    pub(crate) fn lead(
        &mut self,
        promises: BTreeSet<NodeId>,
        latest: BTreeMap<Slot, Vote<S::Command>>,
        out: &mut Effects<Self>,
    ) {
        assert!(self.executed == self.chosen, "Agreement: a new leader knows the acceptors of its window");
        let recovered = latest.keys().next_back().copied().unwrap_or(self.chosen);
        assert!(recovered >= self.chosen, "Agreement: a new leader recovers only the slots that are open");
        out.note(MultiPaxosEvent::BecameLeader { ballot: self.promised(), recovered });

        self.role = Role::Leader(Leadership {
            next: self.chosen.next(),
            recovered,
            promises,
            latest,
            runs: VecDeque::new(),
            queue: VecDeque::new(),
            to_introduce: BTreeSet::new(),
            followers: self.peers().map(|peer| (peer, Progress::default())).collect(),
            contact: Contact::default(),
            round: 0,
            reads: Reads::default(),
            lease: Lease::default(),
        });

        self.backoff = Backoff::default();
        out.cancel_timer(Timer::Election);
        self.arm_check_quorum(out);
        // The leader announces itself, even before it has a value to propose.
        self.send_heartbeats(out);
        self.drive(out);
    }

    /// Proposes waiting values and executes chosen runs until neither makes progress, and then answers the
    /// confirmed reads.
    pub(crate) fn drive(&mut self, out: &mut Effects<Self>) {
        loop {
            // Choosing slots moves the window, which may make room for more proposals.
            self.fill_slots(out);
            if !self.choose(out) {
                break;
            }
        }
        self.answer_reads(out);
    }

    /// Proposes the recovered slots, and then the waiting calls. A run is limited to one message and one
    /// configuration. Stops when too many runs are in flight or the window is full.
    ///
    /// If a reconfiguration is pending, no-ops fill the unused slots before it, so that it takes effect soon
    /// (*Reconfiguring a State Machine* §3).
    fn fill_slots(&mut self, out: &mut Effects<Self>) {
        let window_end = self.chosen.plus(self.config.window).min(Slot::LAST);
        let latest_era_start = self.schedule.latest().from;
        let window = self.config.window;
        let (max_runs, max_slots) = (self.config.max_runs_in_flight, self.config.max_slots_per_message);
        let max_bytes = Limits::of(out).message;

        while let Role::Leader(leadership) = &mut self.role
            && leadership.runs.len() < max_runs
        {
            let first = leadership.next;
            // A run ends with the window, with a full message, or with its configuration.
            let last = window_end.min(first.plus(max_slots - 1)).min(self.schedule.last_governed_with(first));

            let (mut values, mut no_ops, mut bytes) = (Vec::new(), 0, 0);
            // A reconfiguration waits until the introductions of its members are executed.
            let is_due = |(_, request): &mut (Caller, Shared<Request<S::Command>>)| {
                unknown_to_the_log(request, &self.config, &self.replicated, &self.schedule).next().is_none()
            };
            for slot in (first.0..=last.0).map(Slot) {
                if let Some(after) = leadership.leave_out_votes(slot, window) {
                    out.note(MultiPaxosEvent::IgnoredVotes { after });
                }

                if !values.is_empty() && bytes + leadership.next_weight(slot) > max_bytes {
                    break;
                }

                // The slot gets the first that applies: the result of phase 1, an introduction, a client's
                // call, or a no-op that pads the log up to a pending reconfiguration.
                let value = if slot <= leadership.recovered {
                    leadership.latest.remove(&slot).map_or(Value::NoOp, |vote| vote.value)
                } else if let Some(server) = leadership.to_introduce.pop_first() {
                    Value::introduction(server)
                } else if let Some((Caller { client, number, .. }, command)) =
                    leadership.queue.pop_front_if(is_due)
                {
                    Value::Command { client, number, command }
                } else if slot < latest_era_start {
                    Value::NoOp
                } else {
                    break;
                };
                if value == Value::NoOp {
                    no_ops += 1;
                }
                bytes += value.weight();
                values.push(value);
            }

            if values.is_empty() {
                return;
            }
            self.propose(first, values.into(), no_ops, bytes, out);
        }
    }

    /// Proposes these values, and votes for them.
    ///
    /// Only a leader calls this, at most once for each slot after `chosen`. So a slot has one value in a
    /// ballot.
    ///
    /// Spec: MultiPaxos!Propose · §2.2, §3
    fn propose(
        &mut self,
        first: Slot,
        values: Arc<[Value<S::Command>]>,
        no_ops: u64,
        bytes: usize,
        out: &mut Effects<Self>,
    ) {
        let (me, ballot, chosen) = (self.id, self.promised(), self.chosen);
        let Role::Leader(leadership) = &mut self.role else { return };
        let last = first.plus(values.len() - 1);
        assert!(ballot.proposer == me, "Agreement: a ballot has one proposer");
        assert!(first > chosen, "Agreement: a chosen slot gets no other proposal");
        assert!(last <= chosen.plus(self.config.window), "Agreement: a leader proposes within its window");
        debug_assert!(
            self.schedule.is_promised_by(&leadership.promises),
            "Agreement: a leader proposes only with a phase-1 quorum of each configuration"
        );

        out.note(MultiPaxosEvent::Proposed { ballot, first, last, no_ops });

        leadership.runs.push_back(Run { first, last, voters: vec![me], is_old: false });
        leadership.next = last.next();
        leadership.round += 1;
        let number = leadership.round;
        let round = self.round_to_send(number);

        // Record when this round is sent, because a lease that its replies grant counts from then.
        self.lease_asked(out);
        self.persistent.write(Record::Voted { ballot, first, values: values.clone(), chosen }, out);
        for peer in self.peers() {
            if self.has_room_for(peer, out) {
                let accept = Phase2a { ballot, first, values: Cow::Borrowed(&values), chosen, round };
                self.send_data(peer, MultiPaxosMessage::Accept(accept.encode()), first..=last, bytes, out);
            }
        }
    }

    /// Counts a vote for the runs that it covers.
    ///
    /// Spec: MultiPaxos!HandleAccepted
    pub(crate) fn on_accepted(&mut self, from: NodeId, accepted: Phase2b, out: &mut Effects<Self>) {
        let Phase2b { ballot, first, count, round, missing } = accepted;
        if ballot != self.promised() {
            return;
        }
        let chosen = self.chosen;
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(progress) = leadership.followers.get_mut(&from) else { return };
        // No correct acceptor answers a round that has not begun, or misses a slot that is not chosen.
        if round.number > leadership.round || missing.is_some_and(|slot| slot > chosen) {
            return out.note(MultiPaxosEvent::IgnoredNonsense { from });
        }

        leadership.contact.accepted_by(from);
        progress.round = progress.round.max(round.number);
        progress.in_flight.acknowledge(&accepted);
        // A reply to a resend may cover several runs. It is a vote only for those that it covers whole.
        if let Some(slots) = first.run(count as usize) {
            let covered = |run: &&mut Run| slots.contains(&run.first) && slots.contains(&run.last);
            for run in leadership.runs.iter_mut().filter(covered) {
                if !run.voters.contains(&from) {
                    run.voters.push(from);
                }
            }
        }

        self.count_grant(from, round);
        self.drive(out);
        self.catch_up(from, missing, out);
    }

    /// A run is chosen when a phase-2 quorum of its acceptors has voted for it. Runs may be chosen out of
    /// order, but are executed in order.
    ///
    /// The leader counts its own vote, though its disk may lag behind: the Accept that the others answered
    /// waited for that record (outputs wait for fsync), and so does a reply to a client.
    ///
    /// Spec: MultiPaxos!Choose · §2.3, §3
    fn choose(&mut self, out: &mut Effects<Self>) -> bool {
        let ballot = self.promised();
        let Role::Leader(leadership) = &self.role else { return false };
        // Only the chosen prefix is removed. A run behind an open one waits for it.
        let runs = leadership.runs.iter().take_while(|run| self.is_chosen(run)).count();
        let Role::Leader(leadership) = &mut self.role else { return false };
        assert!(
            leadership.runs.front().is_none_or(|run| run.first == self.chosen.next()),
            "Agreement: the open runs begin right after the chosen slots"
        );
        let Some(run) = leadership.runs.drain(..runs).next_back() else { return false };
        out.note(MultiPaxosEvent::Chose { ballot, through: run.last });
        self.execute(run.last, out);
        self.win_over_the_next_acceptors(out);
        true
    }

    pub(crate) fn is_chosen(&self, run: &Run) -> bool {
        let phase_2 = &self.schedule.governing(run.first).quorums.phase_2;
        phase_2.reached(|member| run.voters.contains(&member))
    }

    /// Handles a new configuration in the window. If the ballot's promises include no phase-1 quorum of it,
    /// the leader begins a later ballot for the old and new acceptors, or steps down: see
    /// [`super::Schedule`].
    fn win_over_the_next_acceptors(&mut self, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        if !self.schedule.is_promised_by(&leadership.promises) {
            self.prepare(out);
        }
    }
}
