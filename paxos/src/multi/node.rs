//! One server: its state, and dispatch. Nothing else.
use alloc::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, ClientId, Effects, Node, NodeId, Quorum, Replicated, Stable, StateMachine, Time, flow::Limits,
};

use crate::Ballot;

use super::{
    Accept, Accepted, Acceptor, Config, MultiPaxosEvent, MultiPaxosMessage, Record, Request, Response,
    RoleName, Schedule, Slot, Snapshot, View,
    election::Candidacy,
    large_state,
    learner::{EarlySnapshot, Weights},
    proposer::Leadership,
    slow_disks::Backoff,
};

/// A server of a cluster that replicates `S`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct MultiPaxos<S: StateMachine> {
    pub(crate) id: NodeId,
    pub(crate) config: Config,
    /// The address book: see [`Config::servers`].
    pub(crate) servers: Arc<[NodeId]>,
    /// The acceptors of the slots after `executed`.
    pub(crate) schedule: Schedule,
    /// Promise, votes and snapshot. Changed only by writing a record.
    pub(crate) persistent: Stable<Acceptor<S>>,
    pub(crate) role: Role<S::Command>,
    /// All slots up to here are known to be chosen.
    pub(crate) chosen: Slot,
    /// All slots up to here were executed, in their order. Only at a follower can this lag behind `chosen`.
    pub(crate) executed: Slot,
    /// The byte counts that decide when the next snapshot is due.
    pub(crate) weights: Weights,
    pub(crate) early_snapshot: EarlySnapshot,
    /// The factor by which failed elections have lengthened the election timeout.
    pub(crate) backoff: Backoff,
    /// The state machine and the sessions, after the slots up to `executed`.
    pub(crate) replicated: Replicated<S>,
    /// Each client's latest call that this server proposed and has not answered, and in which ballot.
    pub(crate) waiting: BTreeMap<ClientId, (u64, Ballot)>,
    /// The highest ballot seen. The next ballot must be higher.
    pub(crate) highest: Ballot,
    /// With leases: until this time on its own clock, the server refuses all but the proposer of its last
    /// promised ballot.
    pub(crate) bound_until: Option<Time>,
}

/// The role of a server. A candidate's or leader's ballot is the one that it has promised.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(clippy::large_enum_variant, reason = "a server has one, and it stays where it is")]
pub(crate) enum Role<C> {
    /// `leader` is set if it was heard from within the shortest election timeout.
    Follower {
        leader: Option<NodeId>,
    },
    Candidate(Candidacy<C>),
    Leader(Leadership<C>),
}

/// A server's timers. Which are armed follows from its role:
///
/// | role | armed |
/// |---|---|
/// | follower that hears a leader | `LeaderContact` |
/// | any other follower, candidate | `Election` |
/// | leader | `Heartbeat`, `CheckQuorum` |
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// Runs for the shortest election timeout after each message from the leader. While it runs, the server
    /// promises nothing to other candidates.
    LeaderContact,
    /// The randomised election timeout. When it fires, the server begins a new ballot.
    Election,
    /// The leader's next heartbeat is due.
    Heartbeat,
    /// The leader checks that a quorum still answers, and steps down otherwise.
    CheckQuorum,
    /// Fires at once. It is armed, beside the others, while a follower has chosen slots left to execute, and
    /// when an operator asks for a snapshot.
    Execute,
}

impl<S: StateMachine> Node for MultiPaxos<S> {
    type Config = Config;
    type Message = MultiPaxosMessage<S>;
    type Timer = Timer;
    type Request = Request<S::Command>;
    type Response = Response<S::Output>;
    type Event = MultiPaxosEvent;
    type Record = Record<S>;
    type Durable = Acceptor<S>;
    type View = View;

    /// Small values for the size limits, which some simulated runs use to take snapshots and to reach the
    /// code for large states.
    const THRESHOLDS: &'static [(&'static str, usize)] =
        &[("large_bytes", 1), ("bytes_per_heartbeat", 400), ("snapshot_slots", 4), Limits::THRESHOLD];

    const KEEP_ALIVES: &'static [&'static str] = &["Ping", "Pong"];

    /// Restores the snapshot, and begins to execute once more what was known to be chosen after it.
    ///
    /// Spec: MultiPaxos!Restart
    fn boot(id: NodeId, config: &Config, durable: Self::Durable, out: &mut Effects<Self>) -> Self {
        config.validate().unwrap_or_else(|error| panic!("a phase-1 and a phase-2 quorum intersect: {error}"));
        let servers: Arc<[NodeId]> = config.servers().into();
        assert!(servers.contains(&id), "{id} must be a member of its own cluster, or a spare");

        let snapshot = durable.snapshot.as_deref();
        let through = snapshot.map_or(Slot::ZERO, |snapshot| snapshot.through);
        let replicated =
            snapshot.map_or_else(Replicated::default, |snapshot| Replicated::restore(&snapshot.image));
        let mut node = MultiPaxos {
            id,
            config: config.clone(),
            schedule: snapshot.map_or_else(
                || Schedule::new(config).expect("validated above"),
                |snapshot| snapshot.schedule.clone(),
            ),
            servers,
            role: Role::Follower { leader: None },
            chosen: through,
            executed: through,
            weights: snapshot
                .map_or_else(Weights::default, |snapshot| Weights::after(snapshot, &replicated, out)),
            early_snapshot: EarlySnapshot::default(),
            backoff: Backoff::default(),
            replicated,
            waiting: BTreeMap::new(),
            highest: durable.promised,
            persistent: Stable::recovered(durable),
            bound_until: None,
        };

        // After a crash, the server does not know until when it was bound, so it is bound for a whole lease.
        node.resume_lease(out);
        node.early_snapshot = EarlySnapshot::at_boot(&node);
        node.execute(node.persistent.chosen, out);
        out.set_timer(Timer::Election, node.election_timeout());
        node
    }

    fn default_deployment() -> synod_protocol::deployment::Deployment<Self> {
        super::deployment::deployment()
    }

    fn shortened(record: &Record<S>) -> Option<Record<S>> {
        large_state::shortened(record)
    }

    fn expanded(durable: &Acceptor<S>, record: Record<S>) -> Record<S> {
        large_state::expanded(durable, &record).unwrap_or(record)
    }

    fn on_message(&mut self, from: NodeId, message: &Self::Message, out: &mut Effects<Self>) {
        let is_own = from == self.id && !matches!(message, MultiPaxosMessage::Pong { .. });
        if is_own || !self.servers.contains(&from) || !message.is_from(from, self) {
            return out.note(MultiPaxosEvent::IgnoredNonsense { from });
        }

        self.store_lease_length(out);
        match message {
            MultiPaxosMessage::Prepare { ballot, chosen } => self.on_prepare(from, *ballot, *chosen, out),
            MultiPaxosMessage::Promise(promise) => self.on_promise(from, promise, out),
            MultiPaxosMessage::Accept(accept) => self.on_accept(from, &accept.decode(), out),
            MultiPaxosMessage::Accepted(accepted) => self.on_accepted(from, accepted.decode(), out),
            MultiPaxosMessage::Nack { ballot, promised } => self.on_nack(from, *ballot, *promised, out),
            MultiPaxosMessage::Install { ballot, snapshot } => {
                self.on_install(from, *ballot, snapshot, out);
            }
            MultiPaxosMessage::Ping { ballot } => self.on_ping(from, *ballot, out),
            MultiPaxosMessage::Pong { ballot } => self.on_pong(from, *ballot, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::LeaderContact => self.forget_leader(out),
            Timer::Election => self.prepare(out),
            Timer::Heartbeat => {
                // A changed lease length is normally stored when a message arrives. The server of a one-node
                // cluster receives none, so the heartbeat stores it too.
                self.store_lease_length(out);
                self.send_heartbeats(out);
            }
            Timer::CheckQuorum => self.check_quorum(out),
            Timer::Execute => self.execute_piece(out),
        }
    }

    fn on_request(&mut self, from: Caller, request: &Request<S::Command>, out: &mut Effects<Self>) {
        self.on_client_request(from, request, out);
    }

    fn view(&self) -> View {
        View {
            role: self.role_name(),
            promised: self.promised(),
            leader: self.leader(),
            last_voted: self.last_voted(),
            chosen: self.chosen,
            snapshot: self.persistent.snapshot.as_ref().map_or(Slot::ZERO, |snapshot| snapshot.through),
        }
    }
}

impl<S: StateMachine> MultiPaxosMessage<S> {
    /// Returns whether a correct server could have sent this. Proposers use their own ballots, acceptors
    /// reply to the ballot's proposer, round 0 has no proposer, and no slot is past the last one or outside
    /// the window.
    fn is_from(&self, from: NodeId, server: &MultiPaxos<S>) -> bool {
        let to = server.id;
        let is_well_formed = |snapshot: &Snapshot<S>| {
            let Snapshot { through, schedule, .. } = snapshot;
            *through <= Slot::LAST && schedule.is_well_formed(*through, server.config.window)
        };

        // A leader that proposes for slot j has executed slot j − α.
        let is_in_window = |first: Slot, slots, chosen: Slot| {
            let window_end = chosen.plus(server.config.window);
            first.run(slots).is_some_and(|run| *run.end() <= window_end)
        };

        match self {
            MultiPaxosMessage::Prepare { ballot, chosen } => {
                ballot.proposer == from && ballot.round > 0 && *chosen <= Slot::LAST
            }
            MultiPaxosMessage::Promise(promise) => {
                let is_earlier =
                    |slot: Slot, ballot| slot > Slot::ZERO && slot <= Slot::LAST && ballot < promise.ballot;
                promise.ballot.proposer == to
                    && promise.votes.iter().all(|(slot, vote)| is_earlier(*slot, vote.ballot))
                    && promise.snapshot.as_deref().is_none_or(is_well_formed)
            }
            MultiPaxosMessage::Accept(Accept { ballot, first, values, chosen, .. }) => {
                ballot.proposer == from
                    && ballot.round > 0
                    && *chosen <= Slot::LAST
                    && (values.is_empty() || is_in_window(*first, values.len(), *chosen))
            }
            MultiPaxosMessage::Accepted(Accepted { ballot, first, count, missing, .. }) => {
                ballot.proposer == to
                    && (*count == 0 || first.run(*count as usize).is_some())
                    && missing.is_none_or(|slot| slot > Slot::ZERO)
            }
            MultiPaxosMessage::Nack { ballot, promised } => ballot.proposer == to && promised > ballot,
            MultiPaxosMessage::Ping { ballot } => ballot.proposer == from && ballot.round > 0,
            MultiPaxosMessage::Pong { ballot } => ballot.proposer == to,
            MultiPaxosMessage::Install { ballot, snapshot } => {
                ballot.proposer == from && ballot.round > 0 && is_well_formed(snapshot)
            }
        }
    }
}

/// The node's state, as tests and checkers read it.
impl<S: StateMachine> MultiPaxos<S> {
    /// Returns the id that this node was booted with.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the highest ballot that this acceptor has promised. It votes in no lower one.
    pub fn promised(&self) -> Ballot {
        self.persistent.promised
    }

    /// Returns the durable state, which includes the votes.
    pub fn acceptor(&self) -> &Acceptor<S> {
        &self.persistent
    }

    /// Returns the highest slot with a vote, or the last compacted slot if the log has none.
    pub fn last_voted(&self) -> Slot {
        self.persistent.cast_votes().next_back().map_or(self.persistent.cut, |(slot, _)| *slot)
    }

    /// Returns the slot up to which all slots are known to be chosen, and were executed.
    #[expect(clippy::misnamed_getters, reason = "callers rely on the state machine having come this far")]
    pub fn chosen(&self) -> Slot {
        self.executed
    }

    /// Returns the state machine, after the slots up to [`chosen`](MultiPaxos::chosen).
    pub fn state_machine(&self) -> &S {
        self.replicated.state_machine()
    }

    /// Returns the configurations of the coming slots.
    pub fn schedule(&self) -> &Schedule {
        &self.schedule
    }

    /// Returns the quorum that must confirm a read, or `None` if a lease may replace it.
    pub fn read_quorum(&self) -> Option<&Quorum> {
        self.config.lease.is_none().then(|| &self.schedule.current().quorums.phase_2)
    }

    /// Returns the state machine and the sessions of its clients.
    pub fn replicated(&self) -> &Replicated<S> {
        &self.replicated
    }

    /// Returns whether the server follows, campaigns or leads.
    pub fn role_name(&self) -> RoleName {
        match &self.role {
            Role::Follower { .. } => RoleName::Follower,
            Role::Candidate(_) => RoleName::Candidate,
            Role::Leader(_) => RoleName::Leader,
        }
    }

    /// Returns whether this server considers itself the leader. It may have been replaced without knowing it
    /// yet.
    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Returns whether this leader knows that a slot is chosen although the one before it is not.
    pub fn has_chosen_ahead(&self) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        let mut later = leadership.runs.iter().skip(1);
        later.any(|run| self.is_chosen(run))
    }

    /// Returns whether this candidate has a quorum of promises for the next slot's configuration, but not for
    /// a later one.
    pub fn has_promises_of_the_current_acceptors(&self) -> bool {
        let Role::Candidate(candidacy) = &self.role else { return false };
        let phase_1 = &self.schedule.current().quorums.phase_1;
        phase_1.reached(|member| candidacy.promises.contains(&member))
    }

    /// Returns the leader, as far as this server knows.
    pub fn leader(&self) -> Option<NodeId> {
        match &self.role {
            Role::Follower { leader } => *leader,
            Role::Leader(_) => Some(self.id),
            Role::Candidate(_) => None,
        }
    }

    /// Returns the phase-2 quorums of a slot, if this server knows which acceptors decide it.
    pub(crate) fn phase_2_of(&self, slot: Slot) -> Option<&Quorum> {
        let known = self.schedule.current().from..=self.executed.plus(self.config.window);
        known.contains(&slot).then(|| &self.schedule.governing(slot).quorums.phase_2)
    }

    /// Returns the other servers of the address book. The iterator does not borrow `self`, so the caller can
    /// mutate the server while it iterates.
    pub(crate) fn peers(&self) -> impl Iterator<Item = NodeId> + use<S> {
        let me = self.id;
        let servers = Arc::clone(&self.servers);
        (0..servers.len()).map(move |index| servers[index]).filter(move |&server| server != me)
    }
}
