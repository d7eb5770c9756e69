//! PBFT's liveness guarantees, as invariants of the correct replicas. A run whose calls are answered in the
//! end can still break each of them.
//!
//! Liveness needs synchrony, so the monitor measures it. It counts a crash as a fault, and also a message or
//! a disk sync that is lost or takes longer than `hop`. It takes the cluster for calm while there is no
//! fault, view change, state transfer or overload.
use alloc::collections::{BTreeMap, BTreeSet};
use core::time::Duration;

use synod_protocol::{
    ClientId, Effect, Input, NodeId, Nodes, PacketId, Place, Seen, StateMachine, Step, StepKind, Time,
    Violation,
};

use super::{Event, Message, Pbft, Replica, Timer, agreement::call, watch::require};

pub(super) const NO_STARVATION: &str = "No Client Starves";
pub(super) const PRIMARY_STAYS: &str = "A Correct Primary Stays";
pub(super) const CATCHES_UP: &str = "A Lagging Replica Catches Up";

/// A message or a sync is timely if this many of them fit into the view timeout: four batches, with four
/// messages and syncs for each, and some slack.
const HOPS_PER_TIMEOUT: u32 = 40;

/// This many must also fit between two ticks: a status, its answer, a request for pieces, a piece, and a sync
/// before each.
const HOPS_PER_TICK: u32 = 8;

/// Retransmission has repaired earlier losses once every replica's status timer has fired this often in a
/// calm cluster.
const TICKS_TO_SETTLE: u32 = 4;

/// A longer queue counts as overload, because a limit on bytes may leave one request in each batch.
const MAX_CALM_QUEUE: usize = 2;

#[derive(Clone, Debug, Default)]
pub(super) struct Progress {
    /// The limit for a timely message or sync.
    hop: Duration,
    /// The start of each message between correct nodes, and of each sync, that has not ended.
    pending: BTreeMap<Pending, Time>,
    /// The ticks of each replica since the cluster was last upset: by a fault, a view change, a state
    /// transfer or overload.
    calm_ticks: BTreeMap<NodeId, u32>,
    /// The client that each backup times.
    timed: BTreeMap<NodeId, Timed>,
    /// The replicas that wait for a new view.
    changing: BTreeSet<NodeId>,
    /// The checkpoints that each replica has tried to fetch since its last state, and since the last fault.
    fetched: BTreeMap<NodeId, BTreeSet<u64>>,
    /// The highest view for which a correct replica's timer has fired.
    timed_out_for: u64,
    /// A backup has timed a client, so the run has exercised `NO_STARVATION`.
    has_timed_a_client: bool,
    /// A state transfer has ended on a timely network, so the run has exercised `CATCHES_UP`.
    has_judged_a_transfer: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Pending {
    Packet(PacketId),
    Sync(NodeId),
}

#[derive(Clone, Copy, Debug)]
struct Timed {
    view: u64,
    call: (ClientId, u64),
    since: Time,
    timeout: Duration,
    /// The cluster had settled when the timer was set, and has not been upset since.
    is_calm: bool,
}

impl Progress {
    /// `is_synced` says whether all records of the step's node are durable.
    pub(super) fn observe<S: StateMachine>(
        &mut self,
        step: &Step<'_, Pbft<S>>,
        nodes: Nodes<'_, Pbft<S>>,
        is_synced: bool,
    ) -> Result<(), Violation> {
        match (&step.what, step.place) {
            (StepKind::Sent { packet, to: Place::Node(to), .. }, _) if !nodes.is_liar(*to) => {
                self.pending.insert(Pending::Packet(*packet), step.at);
            }
            (StepKind::Dropped { packet, .. }, _) => {
                let was_pending = self.pending.remove(&Pending::Packet(*packet)).is_some();
                if was_pending {
                    self.fault();
                }
            }
            (StepKind::Handled { packet: Some(packet), .. }, _) => {
                self.end(Pending::Packet(*packet), step.at)
            }
            (StepKind::Synced { .. }, Place::Node(id)) => self.end(Pending::Sync(id), step.at),
            (StepKind::Crashed { .. } | StepKind::Ended { .. }, Place::Node(id)) => {
                self.pending.remove(&Pending::Sync(id));
                self.timed.remove(&id);
                self.fault();
            }
            _ => {}
        }

        let Place::Node(id) = step.place else { return Ok(()) };
        if !is_synced {
            self.pending.entry(Pending::Sync(id)).or_insert(step.at);
        }

        let Some(replica) = nodes.get(id).and_then(Pbft::replica) else { return Ok(()) };
        if let StepKind::Handled { input, effects, .. } = &step.what {
            self.hop = replica.config.view_timeout / HOPS_PER_TIMEOUT;
            self.hop = self.hop.min(replica.config.retransmit / HOPS_PER_TICK);
            self.primary_stays(replica, effects, nodes, step.at)?;
            self.catches_up(replica, input, effects, nodes, step.at)?;
            self.note_calm(replica, input);
            self.no_starvation(replica, effects, nodes, step.at)?;
        }

        if replica.disk.is_changing {
            self.changing.insert(id);
        } else {
            self.changing.remove(&id);
        }
        Ok(())
    }

    pub(super) fn not_checked(&self, property: &str) -> Option<&'static str> {
        match property {
            NO_STARVATION if !self.has_timed_a_client => Some("no backup had to wait for a request"),
            CATCHES_UP if !self.has_judged_a_transfer => {
                Some("no replica fetched a state while the network was timely")
            }
            _ => None,
        }
    }

    fn end(&mut self, what: Pending, now: Time) {
        if self.pending.remove(&what).is_some_and(|since| now - since > self.hop) {
            self.fault();
        }
    }

    fn is_timely(&self, now: Time) -> bool {
        self.pending.values().all(|since| now - *since <= self.hop)
    }

    fn fault(&mut self) {
        self.fetched.clear();
        self.upset();
    }

    /// Ends the calm period. Running timers may now fire without a violation.
    fn upset(&mut self) {
        self.calm_ticks.clear();
        for timed in self.timed.values_mut() {
            timed.is_calm = false;
        }
    }

    /// Counts a calm tick, or ends the calm period if the replica changes views, fetches a state or is
    /// overloaded.
    fn note_calm<S: StateMachine>(&mut self, replica: &Replica<S>, input: &Input<Pbft<S>>) {
        let Replica { waiting, state, disk, .. } = replica;
        // A request that is neither executed nor queued after its arrival was dropped, which counts as
        // overload.
        let is_dropped = matches!(input, Input::Message(_, Message::Request(request)) if {
            let (client, number) = call(request);
            state.seen(client, number) == Seen::Never && waiting.iter().all(|it| it.request.body.client != client)
        });
        if disk.is_changing || replica.lacks_state() || is_dropped || waiting.len() > MAX_CALM_QUEUE {
            self.upset();
        } else if let Input::Timer(Timer::Status) = input {
            *self.calm_ticks.entry(replica.id).or_default() += 1;
        }
    }

    /// A backup suspects the primary within one timeout, unless the client that it times is served.
    fn no_starvation<S: StateMachine>(
        &mut self,
        replica: &Replica<S>,
        effects: &[Effect<Pbft<S>>],
        nodes: Nodes<'_, Pbft<S>>,
        now: Time,
    ) -> Result<(), Violation> {
        let id = replica.id;
        let view = replica.disk.view;
        // The step's last change to the view timer: `Some(Some(timeout))` sets it, and `Some(None)` cancels
        // it.
        let set = effects.iter().rev().find_map(|effect| match effect {
            Effect::SetTimer(Timer::View, after) => Some(Some(after.end)),
            Effect::CancelTimer(Timer::View) => Some(None),
            _ => None,
        });

        if let Some(&Timed { view: then, call: (client, number), since, timeout, .. }) = self.timed.get(&id) {
            if then == view && replica.state.seen(client, number) == Seen::Never {
                let waited = now - since;
                let message = format_args!(
                    "{id} has waited {waited:?} for {client} to be served in view {view}, and resets its timer"
                );
                return require(set.is_none() || waited <= timeout, NO_STARVATION, message);
            }
            self.timed.remove(&id);
        }

        if let Some(Some(timeout)) = set
            && let Some(first) = replica.waiting.front()
            && !replica.disk.is_changing
        {
            let has_settled = |id| nodes.is_liar(id) || self.calm_ticks.get(&id) >= Some(&TICKS_TO_SETTLE);
            let call = (first.request.body.client, first.since);
            let is_calm = replica.config.replica_ids().all(has_settled);
            self.timed.insert(id, Timed { view, call, since: now, timeout, is_calm });
            self.has_timed_a_client = true;
        }

        let is_excused = replica.disk.is_changing || replica.is_primary() || replica.lacks_state();
        let is_timed = replica.waiting.is_empty() || self.timed.contains_key(&id);
        require(
            is_timed || is_excused,
            NO_STARVATION,
            format_args!("{id} has a waiting client, and no timer"),
        )
    }

    /// Byzantine nodes alone force no view change, and no timer fires on a correct primary in a calm cluster.
    fn primary_stays<S: StateMachine>(
        &mut self,
        replica: &Replica<S>,
        effects: &[Effect<Pbft<S>>],
        nodes: Nodes<'_, Pbft<S>>,
        now: Time,
    ) -> Result<(), Violation> {
        let Replica { id, config, .. } = replica;
        let is_tolerated = || config.replica_ids().filter(|id| nodes.is_liar(*id)).count() <= config.f();
        for effect in effects {
            let Effect::Event(Event::LeftFor { view, timed_out }) = *effect else { continue };
            if !timed_out {
                let message = format_args!(
                    "{id} leaves for view {view}, although no correct replica's timer has asked for that view"
                );
                require(view <= self.timed_out_for || !is_tolerated(), PRIMARY_STAYS, message)?;
                continue;
            }

            self.timed_out_for = self.timed_out_for.max(view);
            let message = format_args!("{id} times out, although the client that it timed has been served");
            require(self.timed.contains_key(id) || self.changing.contains(id), PRIMARY_STAYS, message)?;

            // A fast clock may end the timer early.
            let is_due = |it: &&Timed| it.is_calm && now - it.since >= config.view_timeout;
            let Some(&Timed { view, .. }) = self.timed.get(id).filter(is_due) else { continue };
            let is_in_view =
                |node: &Pbft<S>| node.replica().is_some_and(|it| it.id == *id || it.disk.view == view);
            let all_follow =
                config.replica_ids().all(|id| nodes.is_liar(id) || nodes.get(id).is_some_and(is_in_view));
            let primary = config.primary(view);
            let is_wrong = all_follow && !nodes.is_liar(primary) && is_tolerated() && self.is_timely(now);
            let message = format_args!(
                "{id} times out on the correct primary {primary}, although every message is timely"
            );
            require(!is_wrong, PRIMARY_STAYS, message)?;
        }
        Ok(())
    }

    /// Bounds the checkpoints that one state transfer tries without faults. It allows the first attempt, one
    /// restart caused by an earlier fault, and one for each other replica that cannot supply the state.
    fn catches_up<S: StateMachine>(
        &mut self,
        replica: &Replica<S>,
        input: &Input<Pbft<S>>,
        effects: &[Effect<Pbft<S>>],
        nodes: Nodes<'_, Pbft<S>>,
        now: Time,
    ) -> Result<(), Violation> {
        let id = replica.id;
        let seq = replica.disk.low_mark();
        let has =
            |is_it: fn(&Event) -> bool| effects.iter().any(|it| matches!(it, Effect::Event(it) if is_it(it)));
        let has_installed = has(|event| matches!(event, Event::Installed { .. }));
        self.has_judged_a_transfer |= has_installed && self.is_timely(now);

        // A new view may name a later checkpoint, and a large state may need a longer time limit.
        if has_installed || has(|event| matches!(event, Event::Entered { .. })) || replica.fetching.is_slow()
        {
            self.fetched.remove(&id);
        }

        if !replica.lacks_state() || !matches!(input, Input::Timer(Timer::Status)) || !self.is_timely(now) {
            return Ok(());
        }

        let fetched = self.fetched.entry(id).or_default();
        fetched.insert(seq);
        let tries = fetched.len();
        let message = format_args!(
            "{id} has begun to fetch {tries} checkpoints and has none of them, although every message is timely"
        );
        let lacks_state = |id| nodes.get(id).and_then(Pbft::replica).is_none_or(Replica::lacks_state);
        let useless =
            replica.config.replica_ids().filter(|other| *other != id && lacks_state(*other)).count();
        require(tries <= 2 + useless, CATCHES_UP, message)
    }
}
