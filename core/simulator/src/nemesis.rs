//! The nemesis decides the kind, time and victims of each fault. It is not generic, and the module
//! `injection` executes its decisions.
//!
//! Faults come from a random schedule for each kind of fault, from the rules of a scenario, or from the list
//! of a shrunk run. Each such [`FaultSource`] has its own state and its own random numbers (`Draws`), so that
//! one can be left out without moving the others. A source goes through a cycle: `plan` draws the time of its
//! next fault, and at that time `draw_for_kind` or `draw_for_rule` draws the `Injection`.
//!
//! Some faults are aimed at one of the `preferred_victims`, which the algorithm names: usually its leader.
use std::ops::Range;
use std::time::Duration;

use synod_protocol::fault::{Fault, InjectedFault};
use synod_protocol::{NodeId, Time, majority};

use crate::config::Config;
use crate::crashes::CrashPoint;
use crate::draw::{Draws, Site, nanos};
use crate::fault_action::{FaultAction, OngoingFault};
use crate::group::Group;
use crate::partition::{self, Shape};
use crate::scenario::{Action, Target, When, Who};

/// The origin of an injected fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FaultSource {
    /// The schedule of one kind of fault.
    Random(Fault),
    /// A rule of the scenario, counted from 0.
    Rule(u16),
    /// A fault that a shrunk run lists with its time and victims, in `Config::deviations`. These are counted
    /// from 0.
    Deviation(u16),
}

impl FaultSource {
    /// Returns the key for this source's draws. Seeds depend on these numbers.
    fn draw_key(self) -> u64 {
        match self {
            FaultSource::Random(Fault::Partition) => 1,
            FaultSource::Random(Fault::OneWay) => 2,
            FaultSource::Random(Fault::Crash) => 3,
            FaultSource::Random(Fault::Disk) => 4,
            FaultSource::Random(kind) => 100 + kind as u64,
            FaultSource::Rule(rule) => 10_000 + u64::from(rule),
            // A listed fault is fully specified, and needs no draws.
            FaultSource::Deviation(_) => 0,
        }
    }
}

/// A fault to inject, with its victims.
pub(crate) enum Injection {
    /// The fault has no possible victim this time, so the next one is planned.
    NoVictim,
    Crash {
        /// Each victim, with the nanoseconds for which it stays down.
        victims: Vec<(NodeId, u64)>,
        /// The event that precedes the crashes. A single drawn crash has none.
        announcement: Option<InjectedFault>,
    },
    /// A crash that waits until its victim reaches `point`, such as a step that writes.
    CrashSoon { victims: Vec<NodeId>, down_for: u64, point: CrashPoint },
    /// A crash that also erases the victim's disk. The victim stays down for `down_for` nanoseconds.
    Wipe { victim: Option<NodeId>, down_for: u64 },
    /// Any other fault, such as a partition or a slow disk. A fault that cuts links has them in `action`, and
    /// lists no victims.
    Fault { action: FaultAction, victims: Vec<NodeId>, until: Time, draws: Draws },
}

#[derive(Clone, Default)]
pub(crate) struct Nemesis {
    /// The states of the three variants of `FaultSource`, indexed by kind, rule and deviation.
    random_kinds: Vec<SourceState>,
    rules: Vec<SourceState>,
    deviations: Vec<SourceState>,
    /// How many rules wait for their predicates to hold.
    pub(crate) waiting_rules: usize,
    is_over: bool,
    /// The nodes whose disks were damaged, or are about to be.
    pub(crate) damaged: Vec<NodeId>,
    /// The groups of nodes that each need some of their own members to serve.
    pub(crate) groups: Vec<Group>,
}

/// The faults of one source. They are numbered from 1, and one ends before the next begins.
#[derive(Clone, Default)]
struct SourceState {
    /// How many faults of this source were planned.
    planned: u64,
    /// The draws of the next fault.
    draws: Option<Draws>,
    ongoing: Option<OngoingFault>,
    /// The number of victims of the last fault that are still down.
    down: usize,
    /// Whether a fault of this source has hit a node.
    has_hit: bool,
    /// From this time on, the next fault waits for its predicate to hold.
    waits_from: Option<Time>,
}

impl Nemesis {
    /// Returns whether every group can do without the disk of this node, besides those that are damaged.
    pub(crate) fn groups_can_spare(&self, id: NodeId) -> bool {
        self.groups.iter().all(|group| group.can_spare(id, &self.damaged))
    }

    fn state_of(&mut self, source: FaultSource) -> &mut SourceState {
        let (states, number) = match source {
            FaultSource::Random(kind) => (&mut self.random_kinds, kind as usize),
            FaultSource::Rule(number) => (&mut self.rules, number.into()),
            FaultSource::Deviation(number) => (&mut self.deviations, number.into()),
        };
        if states.len() <= number {
            states.resize_with(number + 1, SourceState::default);
        }
        &mut states[number]
    }

    /// Plans the next fault of a source. Returns its time, unless there is none or it waits for a predicate.
    pub(crate) fn plan(&mut self, source: FaultSource, config: &Config, now: Time) -> Option<Time> {
        let when = match source {
            FaultSource::Random(kind) => When::Every(config.nemesis.strikes.get(&kind)?.pause.clone()),
            FaultSource::Rule(rule) => config.scenario.as_ref()?.rules.get(usize::from(rule))?.when.clone(),
            FaultSource::Deviation(_) => return None,
        };
        if self.is_over {
            return None;
        }

        let state = self.state_of(source);
        state.planned += 1;
        let is_first = state.planned == 1;
        // `Site::Strike` keeps the random numbers of faults apart from all others of the run.
        let mut draws = Draws::new(config.seed, Site::Strike, source.draw_key(), state.planned);

        let at = match when {
            When::Every(pause) => Some(now.after(draws.within(&pause))),
            // A moment may be a share of the phase with faults.
            When::At(moment) if is_first => Some(Time::ZERO.after(moment.of(config.fault_phase()))),
            When::At(_) => return None,
            When::Holds { pause, .. } => {
                let pause = draws.within(&pause);
                state.waits_from = Some(if is_first { now } else { now.after(pause) });
                None
            }
        };

        state.draws = Some(draws);
        if at.is_none() {
            self.waiting_rules += 1;
        }
        at
    }

    /// Takes the draws of the planned fault, which begins now.
    fn take_draws(&mut self, source: FaultSource) -> Option<Draws> {
        let state = self.state_of(source);
        let waited = state.waits_from.take().is_some();
        let draws = state.draws.take();
        if waited {
            self.waiting_rules -= 1;
        }
        draws
    }

    pub(crate) fn rule_waits(&self, rule: u16, now: Time) -> bool {
        let state = self.rules.get(usize::from(rule));
        state.and_then(|state| state.waits_from).is_some_and(|from| from <= now)
    }

    /// Records how many nodes the fault took down. The next fault is planned when all have restarted.
    pub(crate) fn took_down(&mut self, source: FaultSource, nodes: usize) {
        let state = self.state_of(source);
        state.down = nodes;
        state.has_hit = true;
    }

    /// Records that a victim has restarted, and returns whether it was the last one.
    pub(crate) fn count_restart(&mut self, source: FaultSource) -> bool {
        let state = self.state_of(source);
        state.down = state.down.saturating_sub(1);
        state.down == 0
    }

    pub(crate) fn begin(&mut self, source: FaultSource, fault: OngoingFault) {
        let state = self.state_of(source);
        state.has_hit |= fault.has_victim();
        state.ongoing = Some(fault);
    }

    /// Takes the source's ongoing fault. The caller ends it, or puts it back with
    /// [`resume`](Nemesis::resume).
    pub(crate) fn take_ongoing(&mut self, source: FaultSource) -> Option<OngoingFault> {
        self.state_of(source).ongoing.take()
    }

    pub(crate) fn resume(&mut self, source: FaultSource, fault: OngoingFault) {
        self.state_of(source).ongoing = Some(fault);
    }

    /// Returns the rules of the scenario that never hit a node, counted from 1.
    pub(crate) fn idle_rules(&self, rules: usize) -> Vec<usize> {
        let has_hit = |rule: &usize| self.rules.get(rule - 1).is_some_and(|state| state.has_hit);
        (1..=rules).filter(|rule| !has_hit(rule)).collect()
    }

    pub(crate) fn is_over(&self) -> bool {
        self.is_over
    }

    /// Stops fault injection, and returns the faults that are still active.
    pub(crate) fn end(&mut self) -> Vec<OngoingFault> {
        self.is_over = true;
        self.waiting_rules = 0;
        let all = self.random_kinds.iter_mut().chain(&mut self.rules).chain(&mut self.deviations);
        all.filter_map(|state| state.ongoing.take()).collect()
    }
}

/// Faults from the random schedule of each kind.
impl Nemesis {
    /// Chooses the planned fault of a kind. Returns `None` if it can never have a victim.
    pub(crate) fn draw_for_kind(
        &mut self,
        kind: Fault,
        preferred_victims: &[NodeId],
        config: &Config,
        now: Time,
    ) -> Option<Injection> {
        let durations = &config.nemesis.strikes.get(&kind)?.lasts;
        let mut draws = self.take_draws(FaultSource::Random(kind))?;
        let until = now.after(draws.within(durations));

        let is_aimed = draws.chance(config.nemesis.at_favourite);
        // The target is drawn even if the fault is not aimed. Seeds depend on that.
        let preferred = draws.pick(preferred_victims).copied();
        let aimed_at = if is_aimed { preferred } else { None };
        // Spared nodes never fail, but their links may. So cuts use `aimed_at`, and faults of nodes use
        // `aimed_victim`.
        let aimed_victim = aimed_at.filter(|id| !config.tolerance.spared.contains(id));
        let any_victim = |draws: &mut Draws| draws.pick(&config.nodes_that_may_fail()).copied();

        let cut = match kind {
            Fault::Crash => return Some(draw_crash(config, aimed_victim, durations, draws)),
            Fault::PowerFailure => {
                return Some(crash_together(
                    Fault::PowerFailure,
                    config.nodes_that_may_fail(),
                    durations,
                    draws,
                ));
            }
            Fault::Wipe => {
                let victim = aimed_victim.or_else(|| any_victim(&mut draws));
                return Some(Injection::Wipe { victim, down_for: nanos(draws.within(durations)) });
            }
            Fault::Partition | Fault::Flapping => partition::two_way(config.nodes, aimed_at, &mut draws),
            Fault::OneWay => partition::one_way(config.nodes, aimed_at, &mut draws),
            _ => None,
        };

        let action = FaultAction::new(kind, cut)?;
        let victims =
            if action.is_cut() { Vec::new() } else { vec![aimed_victim.or_else(|| any_victim(&mut draws))?] };
        Some(Injection::Fault { action, victims, until, draws })
    }
}

/// Crashes one node, a minority, or all nodes. Half of the single crashes wait for a crash point.
fn draw_crash(
    config: &Config,
    aimed_victim: Option<NodeId>,
    durations: &Range<Duration>,
    mut draws: Draws,
) -> Injection {
    let mut nodes = config.nodes_that_may_fail();
    draws.shuffle(&mut nodes);

    // A crash that is not aimed hits all nodes in one case of four, a minority in another, and otherwise one
    // node.
    let size_choice = draws.below(4);
    let waits_for_point = draws.chance(0.5);
    let victims = match (aimed_victim, size_choice) {
        (Some(aimed_victim), _) => vec![aimed_victim],
        (None, 0) => nodes,
        // Crash the nodes beyond a majority. The list may be empty, and its majority is then 1.
        (None, 1) => nodes.split_off(majority(nodes.len()).min(nodes.len())),
        (None, _) => nodes.split_off(nodes.len().saturating_sub(1)),
    };

    if victims.is_empty() {
        return Injection::NoVictim;
    }
    if victims.len() == 1 && waits_for_point {
        let down_for = nanos(draws.within(durations));
        // The crash interrupts a step that writes, or the release of the outputs that waited for an fsync.
        let point = if draws.chance(0.5) { CrashPoint::InAStep } else { CrashPoint::InARelease };
        return Injection::CrashSoon { victims, down_for, point };
    }

    let kind = if victims.len() == config.nodes as usize { Fault::PowerFailure } else { Fault::Crash };
    crash_together(kind, victims, durations, draws)
}

/// Crashes the victims now. Each stays down for a time of its own.
fn crash_together(
    kind: Fault,
    victims: Vec<NodeId>,
    durations: &Range<Duration>,
    mut draws: Draws,
) -> Injection {
    let announcement = (victims.len() > 1).then(|| InjectedFault::new(kind, &victims));
    let victims = victims.into_iter().map(|victim| (victim, nanos(draws.within(durations)))).collect();
    Injection::Crash { victims, announcement }
}

/// Faults from the rules of a scenario.
impl Nemesis {
    /// Decides on the planned fault of a rule: one of its actions. `matching_node` is the node for which its
    /// predicate holds.
    pub(crate) fn draw_for_rule(
        &mut self,
        rule: u16,
        matching_node: Option<NodeId>,
        preferred_victims: &[NodeId],
        running: &[NodeId],
        config: &Config,
        now: Time,
    ) -> Option<Injection> {
        let mut draws = self.take_draws(FaultSource::Rule(rule))?;
        let alternatives = &config.scenario.as_ref()?.rules.get(usize::from(rule))?.pick;
        let &(action, nth) = draws.pick(&Vec::from_iter(alternatives.iter().zip(1..)))?;
        let until = now.after(draws.within(&action.lasts));

        let injection = match config.nemesis.targets.get(&(usize::from(rule) + 1, nth)) {
            Some(target) => {
                let fault = action.does;
                let may_fail = |id: &NodeId| fault.is_of_links() || !config.tolerance.spared.contains(id);
                let candidates: Vec<NodeId> = running.iter().copied().filter(may_fail).collect();
                // Each role in the target, such as "follower", gets a different node. There are no victims if
                // a role cannot be filled.
                let victims = target.resolve(preferred_victims, &candidates, &mut draws);
                let victims = victims.into_iter().flatten().filter(may_fail).collect();
                injection_of_action(config.nodes, action, Some(target), victims, until, draws)
            }
            None => {
                let victims = draw_victims(config, action, matching_node, preferred_victims, &mut draws);
                injection_of_action(config.nodes, action, None, victims, until, draws)
            }
        };
        Some(injection.unwrap_or(Injection::NoVictim))
    }
}

/// Turns a rule's action into a fault. Returns `None` if it has no victim, or needs more nodes.
fn injection_of_action(
    nodes: u32,
    action: &Action,
    target: Option<&Target>,
    victims: Vec<NodeId>,
    until: Time,
    mut draws: Draws,
) -> Option<Injection> {
    let fault = action.does;
    let first = *victims.first()?;
    let aimed_at = (action.who != Who::Any || target.is_some()).then_some(first);
    // Several victims, but not all nodes, can form one side of a partition.
    let is_a_side = (2..nodes as usize).contains(&victims.len());

    let cut = match (fault, action.shape) {
        (Fault::Crash, _) => {
            let announcement = Some(InjectedFault::new(Fault::Crash, &victims));
            let down = |victim| (victim, nanos(draws.within(&action.lasts)));
            return Some(Injection::Crash { victims: victims.into_iter().map(down).collect(), announcement });
        }
        (Fault::Wipe, _) => {
            return Some(Injection::Wipe {
                victim: Some(first),
                down_for: nanos(draws.within(&action.lasts)),
            });
        }
        (Fault::OneWay | Fault::Partition | Fault::Flapping, None) if let Some(target) = target => {
            // The cut severs the link that the target names, or else separates its nodes from all others.
            target.cut(fault, &victims, nodes)
        }
        (Fault::OneWay, _) => partition::one_way(nodes, aimed_at, &mut draws),
        (Fault::Partition | Fault::Flapping, None | Some(Shape::Halves)) if is_a_side => {
            Some(partition::isolate(nodes, &victims))
        }
        (Fault::Partition | Fault::Flapping, Some(shape)) => {
            partition::with_shape(shape, nodes, aimed_at, &mut draws)
        }
        (Fault::Partition | Fault::Flapping, None) => partition::two_way(nodes, aimed_at, &mut draws),
        _ => None,
    };

    let action = match fault {
        // A filter drops the messages of one kind.
        Fault::Filter => FaultAction::Filter(action.kind.clone()),
        // A cut may need more nodes than there are.
        other => FaultAction::new(other, cut)?,
    };
    let victims = if action.is_cut() { Vec::new() } else { victims };
    Some(Injection::Fault { action, victims, until, draws })
}

/// Returns the nodes that an action hits, in ascending order if there may be several.
fn draw_victims(
    config: &Config,
    action: &Action,
    matching_node: Option<NodeId>,
    preferred_victims: &[NodeId],
    draws: &mut Draws,
) -> Vec<NodeId> {
    let fault = action.does;
    let mut nodes = if fault.is_of_links() {
        (1..=config.nodes).map(NodeId).collect()
    } else {
        config.nodes_that_may_fail()
    };
    draws.shuffle(&mut nodes);

    let count = match action.who {
        Who::Any => 1,
        Who::Minority => nodes.len().saturating_sub(majority(nodes.len())),
        Who::Majority => majority(nodes.len()),
        Who::All => nodes.len(),
        Who::Favourite | Who::It | Who::Node(_) => {
            let wanted = match action.who {
                Who::Favourite => draws.pick(preferred_victims).copied(),
                Who::Node(id) => Some(id),
                _ => matching_node,
            };
            return wanted.into_iter().filter(|node| nodes.contains(node)).collect();
        }
    };

    nodes.truncate(count);
    nodes.sort_unstable();
    nodes
}
