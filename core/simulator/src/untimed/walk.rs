//! Generates random asynchronous runs, called walks, that reach rare states of any algorithm. A walk proceeds
//! in moves of many actions each.
//!
//! Independent random faults rarely produce two leaders that both have followers, or a reply from an earlier
//! term: each needs dozens of deliveries in an unlikely order. So a walk keeps a standing partition with both
//! sides active, and each move does two things:
//!
//! 1. It applies one stimulus, such as a timer, a call, an old message or a crash.
//! 2. It delivers the consequences on that side of the partition (`network.rs`). All other messages are held,
//!    and may arrive in any later move.
//!
//! A [`Style`] sets the probabilities. They only shape the search: the cluster skips every action that the
//! fault model forbids.
//!
//! Each step of a node is followed by `after_step(node, cause)`, which collects the sent messages and may
//! draw a fault in reaction. `cause` is any hashable label, such as `"call"`, by which a guided search tells
//! steps apart.
use std::mem;

use synod_protocol::{Node, NodeId, Observer, Place, majority};

use super::erased::{ActionRecorder, ErasedCluster};
use super::seeds::Purpose;
use super::{Action, LostDisks, UntimedCluster, WalkOptions};
use crate::{Draws, ReuseResponse};

mod style;
use style::Stimulus;
pub(super) use style::{STYLES, Style};

mod network;
use network::{HeldMessages, Packet};

mod ambush;
use ambush::Ambush;

mod features;
pub(super) use features::FeatureHit;
use features::Features;

/// A part of a walk in one style. A walk is a list of these, which is all that it takes to repeat it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WalkSegment {
    /// The number from which `Style::of` derives the segment's probabilities.
    pub(super) style: u64,
    /// The seed of the random choices within the moves.
    pub(super) seed: u64,
    pub(super) moves: u32,
}

impl WalkSegment {
    /// Draws a style, and takes its usual number of moves.
    pub fn drawn(draws: &mut Draws) -> WalkSegment {
        let style = draws.bits();
        WalkSegment { style, seed: draws.bits(), moves: Style::of(style).moves }
    }

    /// Draws a walk without guidance. Some walks change their style midway, because a bug may need the faults
    /// of two styles. Others are short, because a cluster that decides only once reaches no new states
    /// afterwards.
    pub fn blind_walk(draws: &mut Draws) -> Vec<WalkSegment> {
        let mut segments = vec![WalkSegment::drawn(draws)];
        match draws.below(10) {
            0..2 => {
                segments[0].moves /= 2;
                segments.push(WalkSegment::drawn(draws));
            }
            2..5 => segments[0].moves /= 4,
            _ => {}
        }
        segments
    }
}

/// A segment ends early after this many steps, so that large or talkative clusters take no longer than
/// others.
const MAX_STEPS: u64 = 6_000;

/// A walker keeps the state of a walk between its moves. A clone can continue in a clone of the cluster.
#[derive(Clone, Default)]
pub struct Walker {
    /// The partition is between these nodes, usually a majority, and the rest.
    side: Vec<NodeId>,
    /// The messages that are delivered next.
    deliverable: Vec<Packet>,
    held: HeldMessages,
    /// The previous stimulus, and the node that took it.
    last: Option<(Stimulus, NodeId)>,
    /// Coarse hashes of steps and states, by which a guided search tells new states from known ones.
    features: Features,
    ambush: Ambush,
    /// Packets get rising tickets as they are sent. This is the first that the walk has not seen.
    first_unseen_ticket: u64,
}

impl Walker {
    /// Creates a walker that records the features of its moves, for a guided search. It makes the same moves
    /// as the default one.
    pub fn recording_features() -> Walker {
        Walker { features: Features::recorded(), ..Walker::default() }
    }

    /// Walks up to the first violation, and returns the actions that happened. `reuse_response` lets a
    /// request reuse an earlier response, and `lost_disks` says when a node may lose its disk.
    pub fn walk<N: Node, O: Observer<N>>(
        &mut self,
        cluster: &mut UntimedCluster<N, O>,
        segments: &[WalkSegment],
        options: &WalkOptions<'_, N>,
        reuse_response: Option<ReuseResponse<N>>,
        lost_disks: Option<&LostDisks<'_, N>>,
    ) -> Vec<Action<N>> {
        let mut recorder = ActionRecorder::new(cluster, options, reuse_response, lost_disks);
        recorder.first_unseen_ticket = self.first_unseen_ticket;
        self.walk_in(&mut recorder, segments);
        self.first_unseen_ticket = recorder.first_unseen_ticket;
        recorder.into_actions()
    }

    /// Returns the coverage hashes that the last segment reached, each with the number of its move.
    pub(super) fn features(&self) -> &[FeatureHit] {
        self.features.of_this_segment()
    }

    pub(super) fn walk_in(&mut self, cluster: &mut dyn ErasedCluster, segments: &[WalkSegment]) {
        let all_nodes = cluster.ids();
        for segment in segments {
            let last_step = cluster.steps() + MAX_STEPS;
            self.features.begin_segment(cluster, &all_nodes);

            // The walk has its own stream, so that other users of the same seed get other random numbers.
            let draws = Purpose::Walk.draws(segment.seed);
            let style = Style::of(segment.style);
            let mut walk = Walk {
                cluster,
                walker: self,
                all_nodes: &all_nodes,
                style,
                draws,
                pending: Default::default(),
            };
            walk.collect_sent();
            for _ in 0..segment.moves {
                if walk.cluster.has_failed() || walk.cluster.steps() > last_step {
                    break;
                }
                walk.make_move();
                walk.walker.features.end_move();
            }
        }
    }
}

/// A walker at work on one segment.
struct Walk<'a> {
    cluster: &'a mut dyn ErasedCluster,
    walker: &'a mut Walker,
    all_nodes: &'a [NodeId],
    style: Style,
    draws: Draws,
    /// The faults that `after_step` has drawn in reaction to the nodes' latest steps.
    pending: network::PendingFaults,
}

impl Walk<'_> {
    fn make_move(&mut self) {
        // Each move gets a fresh budget of the crashes and stale replies that steps may trigger.
        self.pending = network::PendingFaults::of_a_move();

        // A burst repeats the last stimulus at the same node, if that was a call or fired timers. Bursts
        // build what single stimuli rarely do: a long tail of uncommitted entries, or a jump over several
        // terms.
        let burst = self
            .walker
            .last
            .filter(|(stimulus, _)| stimulus.comes_in_bursts() && self.draws.chance(self.style.burst));
        if self.walker.side.is_empty() || (burst.is_none() && self.draws.chance(self.style.repartition)) {
            self.repartition();
        }

        self.prepare_ambush();
        let Some((stimulus, node)) = burst.or_else(|| self.draw_stimulus()) else { return };
        let Some(node) = self.apply(stimulus, node).filter(|node| self.all_nodes.contains(node)) else {
            return;
        };

        self.walker.last = Some((stimulus, node));
        let ignores_partition = self.draws.chance(self.style.healed);
        let group = if ignores_partition { self.all_nodes.to_vec() } else { self.side_of(node) };
        self.deliver_within(&group);
    }

    /// Draws a new partition, which may put a leader on the smaller side.
    fn repartition(&mut self) {
        let mut side = self.all_nodes.to_vec();
        self.draws.shuffle(&mut side);
        if self.draws.chance(self.style.isolate_leader) {
            // The preferred targets of faults are usually the leaders.
            let leader = self.draws.pick(&self.cluster.preferred_targets()).copied();
            // The leader sorts last, so it ends up outside `side` unless the truncation keeps every node.
            side.sort_by_key(|id| Some(*id) == leader);
        }
        let any_size = 1 + self.draws.below(side.len() as u64) as usize;
        side.truncate(if self.draws.chance(0.1) { any_size } else { majority(side.len()) });
        let old = mem::replace(&mut self.walker.side, side.clone());

        // A connection like TCP either delivers its backlog when a partition heals, or it has broken and lost
        // it.
        for (index, one) in self.all_nodes.iter().enumerate() {
            for other in &self.all_nodes[index + 1..] {
                let is_cut = |side: &[NodeId]| side.contains(one) != side.contains(other);
                if is_cut(&old) && !is_cut(&side) && self.draws.chance(self.style.disconnect) {
                    self.cluster.disconnect(*one, *other);
                    self.after_step(*one, &"disconnect");
                }
            }
        }
    }

    fn side_of(&self, node: NodeId) -> Vec<NodeId> {
        let side = &self.walker.side;
        self.all_nodes.iter().copied().filter(|id| side.contains(id) == side.contains(&node)).collect()
    }

    fn draw_stimulus(&mut self) -> Option<(Stimulus, NodeId)> {
        // A held message that was sent right before its sender crashed gets an extra chance to arrive.
        let delivers_pre_crash = self.walker.held.has_pre_crash() && self.draws.chance(0.25);
        let stimulus =
            if delivers_pre_crash { Stimulus::PreCrashMessage } else { self.style.stimulus(&mut self.draws) };

        let mut leaders = self.cluster.preferred_targets();
        let chance_of_leader = match stimulus {
            Stimulus::Call | Stimulus::ManyCalls | Stimulus::Retry => 0.8,
            Stimulus::Timer => 0.2,
            _ => 0.0,
        };

        // Calls to an isolated leader create entries that a later leader lacks, and reads that may be stale.
        if stimulus == Stimulus::Call && self.draws.chance(self.style.isolate_leader) {
            leaders.retain(|id| !self.walker.side.contains(id));
            return Some((stimulus, *self.draws.pick(&leaders)?));
        }
        let node = match self.walker.last {
            Some((_, node)) if self.draws.chance(self.style.same_node) => node,
            _ if !leaders.is_empty() && self.draws.chance(chance_of_leader) => *self.draws.pick(&leaders)?,
            _ => *self.draws.pick(self.all_nodes)?,
        };
        Some((stimulus, node))
    }

    /// Applies a stimulus, and returns the node that took it. An old message goes to its own receiver,
    /// whatever `node` is.
    fn apply(&mut self, stimulus: Stimulus, node: NodeId) -> Option<NodeId> {
        match stimulus {
            Stimulus::Timer => {
                let timers = self.cluster.timers(node);
                let kinds = timers.iter().map(|timer| timer.kind);
                // The choice is random, but each style favours some kinds of timer.
                let timer = timers[self.style.choose(kinds, &mut self.draws)?];
                self.cluster.fire(node, &|armed| armed == timer);
                self.after_step(node, &timer.kind);
            }
            Stimulus::Timeouts => self.time_out(node),
            // Time passes on the node's side of the partition, until the next timer there is due.
            Stimulus::Time => return self.fire_next(&self.side_of(node)),
            Stimulus::ManyCalls => {
                let mut node = node;
                for _ in 0..MANY_CALLS {
                    node = self.call(node);
                    self.deliver_within(&self.side_of(node));
                }
                return Some(node);
            }
            Stimulus::Call => return Some(self.call(node)),
            Stimulus::Retry => {
                // A request that stays in flight may arrive after its client has made later calls.
                let client = self.cluster.any_client(&mut self.draws);
                let arrives_at_once = self.draws.chance(0.7);
                self.cluster.retry(client, node, arrives_at_once);
                self.after_step(node, &"retry");
            }
            Stimulus::OldMessage => return self.deliver_old(),
            Stimulus::PreCrashMessage => return self.deliver_pre_crash(),
            // The held messages of one recent step become deliverable again, perhaps under a new partition.
            Stimulus::Resume => {
                if self.draws.chance(0.5) {
                    self.repartition();
                }
                return self.resume();
            }
            Stimulus::Crash => {
                let may_wipe = self.draws.chance(0.5);
                self.restart(node, may_wipe);
            }
            Stimulus::Serve => return self.serve(),
        }
        Some(node)
    }

    /// Fires all timers of a node, perhaps twice. Half of the time, one kind of timer first fires on the rest
    /// of its side, so that those nodes give up their leader, for example.
    fn time_out(&mut self, node: NodeId) {
        let mut others = self.side_of(node);
        others.retain(|id| *id != node);
        let timers: Vec<_> = others.iter().flat_map(|id| self.cluster.timers(*id)).collect();

        if self.draws.chance(0.5)
            && let Some(expired) = self.draws.pick(&timers)
        {
            for other in others {
                self.cluster.fire(other, &|timer| timer.kind == expired.kind);
                self.after_step(other, &expired.kind);
            }
            // All deliverable messages between nodes are held back, including those that these timers sent.
            self.hold_deliverable();
        }

        for _ in 0..=self.draws.below(2) {
            self.cluster.fire(node, &|_| true);
            self.after_step(node, &"timeouts");
        }
    }

    /// Lets the larger side of the partition work until it has answered a call, for example by electing a
    /// leader. Returns one of its nodes.
    fn serve(&mut self) -> Option<NodeId> {
        let is_healed = self.draws.chance(self.style.healed);
        let group = if is_healed { self.all_nodes.to_vec() } else { self.walker.side.clone() };
        let client = self.cluster.idle_client(&mut self.draws);

        for nth in 0..MAX_TRIES {
            let mut leaders = self.cluster.preferred_targets();
            leaders.retain(|id| group.contains(id));
            let node = *self.draws.pick(if leaders.is_empty() { &group } else { &leaders })?;
            if nth == 0 {
                self.cluster.start_call(client, node, &mut self.draws);
            } else {
                let arrives_at_once = true;
                self.cluster.retry(client, node, arrives_at_once);
            }
            self.after_step(node, &"call");
            self.deliver_within(&group);
            if !self.cluster.is_waiting(client) || self.pending.is_interrupted {
                return Some(node);
            }

            // Timers that fire in their order are mostly heartbeats, so at first all nodes may give up waiting.
            if nth == 0 && self.draws.chance(0.7) {
                for &node in &group {
                    self.cluster.fire(node, &|_| true);
                    self.after_step(node, &"timeouts");
                }
                self.deliver_within(&group);
            }
            for _ in 0..2 {
                if self.pending.is_interrupted {
                    return Some(node);
                }
                self.fire_next(&group);
                self.deliver_within(&group);
            }
        }
        group.first().copied()
    }

    /// Fires the timer that is due first in the group, and returns its node.
    fn fire_next(&mut self, group: &[NodeId]) -> Option<NodeId> {
        let node = self.cluster.fire_next(group)?;
        self.after_step(node, &"time");
        Some(node)
    }

    /// Makes a call, follows one redirect, and returns the node that was asked last.
    fn call(&mut self, node: NodeId) -> NodeId {
        // Prefer an idle client. One that still waits would abandon its call, and an unanswered call
        // constrains the history less.
        let client = self.cluster.idle_client(&mut self.draws);
        self.cluster.start_call(client, node, &mut self.draws);
        self.after_step(node, &"call");
        let answer =
            self.walker.deliverable.last().filter(|packet| packet.address.to == Place::Client(client));
        let Some(hint) = answer.and_then(|packet| self.cluster.redirect(&packet.address)) else {
            return node;
        };
        let arrives_at_once = true;
        self.cluster.retry(client, hint, arrives_at_once);
        self.after_step(hint, &"call");
        hint
    }

    /// Crashes and boots a node, if the fault model allows that now, and lets it recover.
    fn restart(&mut self, node: NodeId, may_wipe: bool) {
        let must_never_crash = self.cluster.is_spared(node);
        if must_never_crash {
            return;
        }

        let wipes = may_wipe && self.style.wipes && self.cluster.may_wipe(node);
        // The crash loses up to this many unsynced disk records, and the messages that wait for them.
        let lose = if wipes { 0 } else { LOST_RECORDS[self.draws.below(LOST_RECORDS.len() as u64) as usize] };
        self.cluster.crash(node, lose);
        // The cluster skips a crash that would exceed its limit on the nodes that are down.
        if self.cluster.is_up(node) {
            return;
        }

        if wipes {
            self.cluster.wipe(node);
        }
        self.cluster.boot(node);
        // The coverage of a guided search takes boots and lost disks into account.
        self.walker.features.restarted(node, wipes);

        // A node that is stuck in its recovery would block all further faults, so most styles inject no fault
        // into the recovery.
        let is_network_healthy = self.style.healthy_recovery;
        // The recovery has a budget of its own, which allows no further crash.
        let faults_of_move =
            mem::replace(&mut self.pending, network::PendingFaults::of_a_recovery(is_network_healthy));
        self.after_step(node, &("boot", wipes));
        let group = if is_network_healthy || self.draws.chance(0.5) {
            self.all_nodes.to_vec()
        } else {
            self.side_of(node)
        };
        self.deliver_within(&group);

        for _ in 0..MAX_RECOVERY_TIMERS {
            // A node has joined once it is up, and has recovered the data of any lost disk.
            if !is_network_healthy || self.cluster.has_joined(node) {
                break;
            }
            self.fire_next(&group);
            self.deliver_within(&group);
        }

        self.pending = faults_of_move;
    }
}

/// A crash loses one of these numbers of records. A single one is frequent, because it tears a step that has
/// written two.
const LOST_RECORDS: [u64; 8] = [0, 0, 0, 1, 1, 1, 2, 8];

/// This many calls pass the small thresholds with which an algorithm is tested, such as that of a snapshot.
const MANY_CALLS: u32 = 10;

/// A client that waits for a new leader tries this often, and two timers fire after each try.
const MAX_TRIES: u32 = 12;

/// A recovery in a healthy network waits for at most this many timers.
const MAX_RECOVERY_TIMERS: u32 = 12;
