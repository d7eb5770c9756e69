//! Applies faults to links, disks, clocks and processes. A [`FaultAction`] says what a fault does, and an
//! [`OngoingFault`] keeps what the engine needs to toggle and end it. The module `nemesis` has chosen its
//! time and victims.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::fault::{Fault, FaultEvent, InjectedFault, Timing};
use synod_protocol::{NodeId, Time};

use crate::clock::Clock;
use crate::draw::{Draws, nanos};
use crate::engine::{Engine, Event, node_index};
use crate::partition::Cut;
use crate::store::ByteStore;
use crate::traffic::Filter;
use crate::{Config, Counts};

/// The effect of a fault on its victims. Crashes are separate, because each node restarts on its own
/// schedule. Replay files store these names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FaultAction {
    /// A partition cuts these links.
    Cut(Cut),
    SlowDisk,
    FullDisk,
    /// The next fsync fails. This and the next three variants damage a disk permanently.
    FailedSync,
    /// A stored bit flips.
    BitRot,
    /// A sector becomes unreadable.
    LatentError,
    /// The next write lands in the wrong place.
    Misdirection,
    /// The node crashes again soon after each boot.
    CrashLoop,
    Pause,
    SlowNode,
    ClockJump,
    /// The clock is too fast and too slow in turn.
    ClockStrobe {
        is_fast: bool,
    },
    /// The node's links hold all messages until the fault ends.
    Clog,
    /// Messages of this kind are lost. `None`: a kind that is drawn among those that were sent.
    Filter(Option<String>),
    /// The links are cut and healed in turn.
    Flap {
        cut: Cut,
        is_cut: bool,
    },
    /// The node's TCP-like connections break.
    Disconnect,
}

/// How long a node with a damaged disk stays down before it reads the disk.
const RESTARTS_AFTER: Duration = Duration::from_millis(300);

impl FaultAction {
    /// Returns the action of a fault class, or `None` if the class has none or needs a cut that is missing.
    pub(crate) fn new(fault: Fault, cut: Option<Cut>) -> Option<FaultAction> {
        Some(match fault {
            Fault::Partition | Fault::OneWay => FaultAction::Cut(cut?),
            Fault::Flapping => FaultAction::Flap { cut: cut?, is_cut: true },
            Fault::Disk => FaultAction::SlowDisk,
            Fault::FullDisk => FaultAction::FullDisk,
            Fault::FailedSync => FaultAction::FailedSync,
            Fault::BitRot => FaultAction::BitRot,
            Fault::LatentError => FaultAction::LatentError,
            Fault::Misdirection => FaultAction::Misdirection,
            Fault::CrashLoop => FaultAction::CrashLoop,
            Fault::Pause => FaultAction::Pause,
            Fault::SlowNode => FaultAction::SlowNode,
            Fault::ClockJump => FaultAction::ClockJump,
            Fault::ClockStrobe => FaultAction::ClockStrobe { is_fast: false },
            Fault::Clog => FaultAction::Clog,
            Fault::Filter => FaultAction::Filter(None),
            Fault::Disconnect => FaultAction::Disconnect,
            _ => return None,
        })
    }

    pub(crate) fn kind(&self) -> Fault {
        match self {
            FaultAction::Cut(cut) if cut.is_one_way() => Fault::OneWay,
            FaultAction::Cut(_) => Fault::Partition,
            FaultAction::Flap { .. } => Fault::Flapping,
            FaultAction::SlowDisk => Fault::Disk,
            FaultAction::FullDisk => Fault::FullDisk,
            FaultAction::FailedSync => Fault::FailedSync,
            FaultAction::BitRot => Fault::BitRot,
            FaultAction::LatentError => Fault::LatentError,
            FaultAction::Misdirection => Fault::Misdirection,
            FaultAction::CrashLoop => Fault::CrashLoop,
            FaultAction::Pause => Fault::Pause,
            FaultAction::SlowNode => Fault::SlowNode,
            FaultAction::ClockJump => Fault::ClockJump,
            FaultAction::ClockStrobe { .. } => Fault::ClockStrobe,
            FaultAction::Clog => Fault::Clog,
            FaultAction::Filter(_) => Fault::Filter,
            FaultAction::Disconnect => Fault::Disconnect,
        }
    }

    /// Returns whether the fault cuts links. Then it has no nodes as victims.
    pub(crate) fn is_cut(&self) -> bool {
        matches!(self, FaultAction::Cut(_) | FaultAction::Flap { .. })
    }

    /// Returns whether the fault may stop its victims, now or later.
    pub(crate) fn takes_down(&self) -> bool {
        self.is_damage() || matches!(self, FaultAction::CrashLoop | FaultAction::FullDisk)
    }

    fn is_damage(&self) -> bool {
        self.kind().timing() == Timing::Permanent
    }

    /// Returns whether the fault changes a node until its end. If several overlap, the node is changed until
    /// the last one ends.
    fn is_lasting_at_node(&self) -> bool {
        self.kind().timing() == Timing::Interval && !self.is_cut() && !matches!(self, FaultAction::Filter(_))
    }

    /// Describes the fault at these nodes, for the report of a shrunk run.
    pub(crate) fn describe(&self, targets: &str) -> String {
        match self {
            FaultAction::Cut(_) | FaultAction::Flap { .. } => self.to_injected_fault(&[]).to_string(),
            FaultAction::SlowDisk => format!("the disk of {targets} is slow"),
            FaultAction::FullDisk => format!("the disk of {targets} is full"),
            FaultAction::FailedSync => format!("the next sync of {targets} fails"),
            FaultAction::BitRot => format!("a bit on the disk of {targets} flips"),
            FaultAction::LatentError => format!("a sector of {targets} becomes unreadable"),
            FaultAction::Misdirection => format!("the next write of {targets} is misdirected"),
            FaultAction::CrashLoop => format!("{targets} crashes in a loop"),
            FaultAction::Pause => format!("{targets} is paused"),
            FaultAction::SlowNode => format!("{targets} is slow"),
            FaultAction::ClockJump => format!("the clock of {targets} jumps"),
            FaultAction::ClockStrobe { .. } => format!("the clock of {targets} is strobed"),
            FaultAction::Clog => format!("the links of {targets} are clogged"),
            FaultAction::Disconnect => format!("the connections of {targets} break"),
            FaultAction::Filter(kind) => {
                format!("no {} from or to {targets}", kind.as_deref().unwrap_or("message of some kind"))
            }
        }
    }

    /// Returns the fault at these nodes, as observers see it.
    fn to_injected_fault(&self, victims: &[NodeId]) -> InjectedFault {
        let mut fault = InjectedFault::new(self.kind(), victims);
        match self {
            FaultAction::Cut(cut) | FaultAction::Flap { cut, .. } => {
                fault.partition = Some(cut.partition.clone())
            }
            FaultAction::Filter(kind) => fault.message_kind.clone_from(kind),
            _ => {}
        }
        fault
    }

    /// Adds the fault to the run's statistics.
    fn count(&self, counts: &mut Counts) {
        *match self {
            FaultAction::Cut(cut) if cut.is_one_way() => &mut counts.one_way_cuts,
            FaultAction::Cut(_) => &mut counts.partitions,
            FaultAction::Flap { .. } => &mut counts.flappings,
            FaultAction::SlowDisk => &mut counts.slow_disks,
            FaultAction::FullDisk => &mut counts.full_disks,
            // The engine counts this fault only when an fsync really fails.
            FaultAction::FailedSync => return,
            FaultAction::Disconnect => return,
            FaultAction::BitRot => &mut counts.flipped_bits,
            FaultAction::LatentError => &mut counts.lost_sectors,
            FaultAction::Misdirection => &mut counts.misdirected_writes,
            FaultAction::CrashLoop => &mut counts.crash_loops,
            FaultAction::Pause => &mut counts.pauses,
            FaultAction::SlowNode => &mut counts.slow_nodes,
            FaultAction::ClockJump => &mut counts.clock_jumps,
            FaultAction::ClockStrobe { .. } => &mut counts.clock_strobes,
            FaultAction::Clog => &mut counts.clogs,
            FaultAction::Filter(_) => &mut counts.filters,
        } += 1;
    }

    fn damage(&self, store: &mut ByteStore, draws: &mut Draws) {
        match self {
            FaultAction::BitRot => store.flip_bit(draws),
            FaultAction::LatentError => store.lose_sector(draws),
            FaultAction::Misdirection => store.misdirect_next_write(),
            _ => {}
        }
    }
}

/// A fault that has begun.
#[derive(Clone, Debug)]
pub(crate) struct OngoingFault {
    action: FaultAction,
    victims: Vec<NodeId>,
    until: Time,
    /// The fault's own stream of random numbers.
    draws: Draws,
}

impl OngoingFault {
    /// Returns whether the fault has hit any node or link.
    pub(crate) fn has_victim(&self) -> bool {
        match &self.action {
            FaultAction::Cut(cut) | FaultAction::Flap { cut, .. } => !cut.links.is_empty(),
            FaultAction::Filter(None) => false,
            _ => !self.victims.is_empty(),
        }
    }

    /// Returns when an intermittent fault toggles next, unless it ends before that.
    pub(crate) fn next_toggle(&mut self, config: &Config, now: Time) -> Option<Time> {
        let pause = match self.action {
            FaultAction::ClockStrobe { .. } => &config.clock.strobe,
            FaultAction::Flap { .. } => &config.network.flap,
            _ => return None,
        };
        let at = now.after(self.draws.within(pause));
        (at < self.until).then_some(at)
    }
}

impl Engine<'_> {
    /// Applies a fault to those victims that it may hit, and returns what is needed to toggle and end it.
    pub(crate) fn begin_fault(
        &mut self,
        mut action: FaultAction,
        mut victims: Vec<NodeId>,
        until: Time,
        mut draws: Draws,
    ) -> OngoingFault {
        // Only an algorithm with TCP-like links has connections to break.
        if action == FaultAction::Disconnect && self.connections.is_none() {
            victims.clear();
        }
        if action.is_damage() {
            victims.retain(|&victim| self.has_data_to_damage(victim, &action) && self.reserve_damage(victim));
        }

        if let FaultAction::Cut(cut) | FaultAction::Flap { cut, .. } = &action {
            action.count(&mut self.counts);
            self.links.cuts.cut(&cut.links);
            self.announce(FaultEvent::Began(action.to_injected_fault(&[])));
        }

        // A filter that names no kind of message draws one of those that were sent so far.
        if let (FaultAction::Filter(kind @ None), Some(traffic)) = (&mut action, &self.traffic) {
            *kind = draws.pick(&traffic.kinds).map(|&kind| kind.to_owned());
        }

        for &victim in &victims {
            self.begin_fault_at(victim, &action, until, &mut draws);
        }
        OngoingFault { action, victims, until, draws }
    }

    /// Applies a fault to one node, and tells the observers.
    fn begin_fault_at(&mut self, victim: NodeId, action: &FaultAction, until: Time, draws: &mut Draws) {
        // Marking the fault as active is enough to pause or slow the node, or to make its disk slow or full.
        self.add_fault(victim, action.kind(), until);
        // No message was sent yet, so there is no kind to filter.
        if matches!(action, FaultAction::Filter(None)) {
            return;
        }
        action.count(&mut self.counts);

        let disk = &mut self.servers[node_index(victim)].disk;
        disk.fails_next_sync |= *action == FaultAction::FailedSync;
        if let Some(store) = &mut disk.store {
            action.damage(store, draws);
        }

        let mut fault = action.to_injected_fault(&[victim]);
        match action {
            FaultAction::Clog if let Some(traffic) = &mut self.traffic => traffic.clog(victim, until),
            FaultAction::Filter(Some(kind)) if let Some(traffic) = &mut self.traffic => {
                traffic.filter(Filter { kind: kind.clone(), node: victim });
            }
            FaultAction::ClockJump => {
                let by = draws.within(&(Duration::ZERO..self.config.clock.jump));
                self.jump_clock(victim, nanos(by));
                fault.amount_ms = Some(by.as_millis() as u64);
            }
            FaultAction::ClockStrobe { is_fast } => {
                self.set_clock(victim, &|clock, now| clock.strobe(now, *is_fast));
            }
            _ => {}
        }
        self.announce(FaultEvent::Began(fault));

        // These faults cause steps of their own, which must follow the announcement.
        match action {
            FaultAction::Disconnect => self.disconnect(victim),
            FaultAction::CrashLoop => {
                self.servers[node_index(victim)].crash_loop = Some(draws.clone());
                // The loop begins with a crash.
                self.crash_again(victim);
            }
            _ => {}
        }
    }

    /// Toggles an intermittent fault.
    pub(crate) fn toggle_fault(&mut self, fault: &mut OngoingFault) {
        match &mut fault.action {
            FaultAction::ClockStrobe { is_fast } => {
                *is_fast = !*is_fast;
                for &victim in &fault.victims {
                    self.set_clock(victim, &|clock, now| clock.strobe(now, *is_fast));
                }
            }
            FaultAction::Flap { cut, is_cut } => {
                *is_cut = !*is_cut;
                if *is_cut { self.links.cuts.cut(&cut.links) } else { self.links.cuts.heal(&cut.links) }
            }
            _ => {}
        }
    }

    /// Reverts a fault, and tells the observers that it has ended.
    pub(crate) fn end_fault(&mut self, OngoingFault { action, victims, .. }: OngoingFault) {
        if let FaultAction::Cut(cut) | FaultAction::Flap { cut, .. } = &action {
            // Links count their cuts, so a flapping cut that is healed at this moment must not be healed
            // twice.
            if !matches!(action, FaultAction::Flap { is_cut: false, .. }) {
                self.links.cuts.heal(&cut.links);
            }
            self.announce(FaultEvent::Ended(action.to_injected_fault(&[])));
        }

        for victim in victims {
            self.end_fault_at(victim, &action);
        }
    }

    /// Reverts a fault at one node, unless another one of its kind is still active there.
    fn end_fault_at(&mut self, victim: NodeId, action: &FaultAction) {
        self.refresh_fault_effects(victim);
        if action.is_lasting_at_node() && self.has_fault(victim, action.kind()) {
            return;
        }

        match action {
            // The messages that the clog has held are sent now, unless another clog holds them.
            FaultAction::Clog => self.release_held(),
            FaultAction::Filter(Some(kind)) if let Some(traffic) = &mut self.traffic => {
                traffic.unfilter(&Filter { kind: kind.clone(), node: victim });
            }
            FaultAction::CrashLoop => self.servers[node_index(victim)].crash_loop = None,
            FaultAction::ClockStrobe { .. } => self.set_clock(victim, &|clock, now| clock.end_strobe(now)),
            FaultAction::BitRot | FaultAction::LatentError | FaultAction::Misdirection => {
                // A node notices damage only when it reads its disk at boot, so crash it and schedule its
                // boot. The boot has no `fault_source`, because no rule or schedule of crashes has caused
                // it.
                self.take_down(victim);
                let fault_source = None;
                self.stay_down(victim, nanos(RESTARTS_AFTER), fault_source);
            }
            _ => {}
        }

        if action.is_lasting_at_node() || matches!(action, FaultAction::Filter(Some(_))) {
            self.announce(FaultEvent::Ended(action.to_injected_fault(&[victim])));
        }

        // The pause may have delayed the node's boot.
        if *action == FaultAction::Pause && !self.is_up(victim) {
            let fault_source = None;
            self.queue.push(self.now, Event::Boot(victim, fault_source));
        }
    }

    /// Changes a node's clock, and reschedules its timers so that they fire at the same clock readings.
    pub(crate) fn set_clock(&mut self, id: NodeId, change: &dyn Fn(&mut Clock, Time)) {
        let server = &mut self.servers[node_index(id)];
        let before = server.clock;
        change(&mut server.clock, self.now);
        for (timer, alarm) in server.timers.iter_mut() {
            let Some(due) = alarm.due() else { continue };
            let due = server.clock.time_of_reading(before.read(due)).max(self.now);
            alarm.set(due, &mut self.queue, || Event::Timer(id, timer));
        }
    }

    /// Sets a clock forward, in this incarnation of the node and in all that follow.
    fn jump_clock(&mut self, id: NodeId, by: u64) {
        self.servers[node_index(id)].clock_jumped += by;
        self.set_clock(id, &|clock, _| clock.jump(by));
    }

    /// Returns whether the fault can hit this disk. Bit rot and unreadable sectors need stored records to
    /// damage.
    fn has_data_to_damage(&self, id: NodeId, action: &FaultAction) -> bool {
        let store = &self.servers[node_index(id)].disk.store;
        let needs_bytes = matches!(action, FaultAction::BitRot | FaultAction::LatentError);
        !needs_bytes || store.as_ref().is_some_and(|store| store.can_be_damaged())
    }

    /// Counts this node among the damaged ones if the run's limit allows it, and returns whether it may be
    /// damaged. Damage never hits a node that has failed permanently, nor any node while a wiped one is still
    /// recovering its state.
    fn reserve_damage(&mut self, id: NodeId) -> bool {
        if self.servers[node_index(id)].has_failed_for_good
            || self.servers.iter().any(|server| server.is_joining)
        {
            return false;
        }
        // Damage stops a node permanently, so spare the nodes that the algorithm assumes will always restart.
        if (self.always_restarts)(id) {
            return false;
        }

        let max = self.config.max_damaged_disks();
        // Each group of replicas must keep enough disks, unless the run sets its own limit to exceed what the
        // algorithm tolerates.
        let can_spare = self.config.disk.damaged_at_most.is_some() || self.nemesis.groups_can_spare(id);
        let damaged = &mut self.nemesis.damaged;
        if can_spare && !damaged.contains(&id) && damaged.len() < max {
            damaged.push(id);
        }
        damaged.contains(&id)
    }
}
