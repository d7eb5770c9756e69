//! Generates runs from coarse moves, such as "isolate these nodes for a long time", "call the presumed leader" or "deliver a very old
//! message".
//!
//! Independent random faults rarely produce two leaders that both have followers, or a reply from an earlier term: each needs dozens of
//! deliveries in an unlikely order. A move performs many related actions at once, and about forty moves make a run.
//!
//! A `World` is a cluster that is driven by explicit actions (deliver, fire a timer, crash) instead of a clock.
use std::collections::BTreeSet;

use synod_protocol::{ClientId, Node, NodeId, Observer, Place};

use super::cluster::{Cluster, Recording};
use super::{Action, World};
use crate::{Draws, Repeat, Site};

/// The parameters for drawing moves.
pub struct Moves<'a, N: Node> {
    pub clients: u32,
    /// The nodes that never crash. All others may crash, lose unsynced records, and restart.
    pub spared: &'a BTreeSet<NodeId>,
    /// Generates a client's n-th request.
    pub request: &'a dyn Fn(ClientId, u64, &mut Draws) -> N::Request,
    /// Selects the preferred targets, such as leaders. Clients call them more often than other nodes.
    pub is_favourite: &'a dyn Fn(&N) -> bool,
}

/// The number of moves in a run.
const MOVES: u32 = 40;

/// The maximum number of round trips, for groups that never stop sending.
const MAX_ROUNDS: u32 = 12;

/// Draws a run, up to its first violation, and returns the actions that happened.
pub fn in_moves<N: Node, O: Observer<N>>(
    world: &mut World<N, O>,
    seed: u64,
    moves: &Moves<'_, N>,
) -> Vec<Action<N>> {
    in_repeating_moves(world, seed, moves, None)
}

/// Works like [`in_moves`], with clients that reuse earlier responses.
pub fn in_repeating_moves<N: Node, O: Observer<N>>(
    world: &mut World<N, O>,
    seed: u64,
    moves: &Moves<'_, N>,
    repeats: Option<Repeat<N>>,
) -> Vec<Action<N>> {
    let mut recording = Recording::new(world, moves, repeats, None);
    run(&mut recording, seed);
    recording.into_actions()
}

fn run(cluster: &mut dyn Cluster, seed: u64) {
    let mut director = Director { cluster, draws: Draws::new(seed, Site::Strike, u64::MAX, 0) };
    for _ in 0..MOVES {
        if director.cluster.has_failed() {
            break;
        }
        director.make_move();
    }
}

struct Director<'a> {
    cluster: &'a mut dyn Cluster,
    draws: Draws,
}

impl Director<'_> {
    fn make_move(&mut self) {
        let preferred_targets = self.cluster.preferred_targets();
        // The number selects a move below. Without a leader, calls (55..95) would mostly lead to nothing, so they are made rarer.
        let draw = if preferred_targets.is_empty() { self.draws.below(65) } else { self.draws.below(100) };
        let all = self.cluster.ids();
        let asked =
            if self.draws.chance(0.8) && !preferred_targets.is_empty() { &preferred_targets } else { &all };
        // Moves from 40 on prefer the leader: they mostly fire one of its timers, or call it.
        let about = if draw < 40 { &all } else { asked };
        let Some(node) = self.draws.pick(about).copied() else { return };
        let group = self.group(node);
        // On links like TCP, this sometimes breaks one of the node's connections.
        self.cluster.perhaps_disconnect(node, &mut self.draws);
        match draw {
            0..30 => {
                self.fire_timers(&group);
                self.deliver_among(&group);
            }
            30..35 => self.deliver_any(),
            35..40 => self.crash_or_boot(),
            40..55 => {
                let picked = self.draws.pick(&self.cluster.timers(node)).copied();
                self.cluster.fire(node, &|timer| Some(timer) == picked);
                self.perhaps_deliver(0.7, &group);
            }
            55..95 => {
                let client = self.cluster.any_client(&mut self.draws);
                self.cluster.ask(client, node, &mut self.draws);
                self.perhaps_deliver(0.6, &group);
            }
            _ => self.deliver_any(),
        }
    }

    /// Draws the group that this node reaches during the move: all nodes, a majority, or any number.
    fn group(&mut self, first: NodeId) -> Vec<NodeId> {
        let mut others = self.cluster.ids();
        others.retain(|id| *id != first);
        self.draws.shuffle(&mut others);
        let size = match self.draws.below(10) {
            0..4 => others.len(),
            4..8 => others.len().div_ceil(2),
            _ => self.draws.below(others.len() as u64 + 1) as usize,
        };
        others.truncate(size);
        others.insert(0, first);
        others
    }

    /// Fires all timers of one node, perhaps twice. Half of the time, one kind of timer first fires on other nodes, so that they give up
    /// their leader, for example.
    fn fire_timers(&mut self, group: &[NodeId]) {
        let Some((first, others)) = group.split_first() else { return };
        let timers: Vec<_> = others.iter().flat_map(|node| self.cluster.timers(*node)).collect();
        let missed =
            if self.draws.chance(0.5) { self.draws.pick(&timers).map(|timer| timer.kind) } else { None };
        for node in others {
            self.cluster.fire(*node, &|timer| Some(timer.kind) == missed);
        }
        for _ in 0..1 + self.draws.below(2) {
            self.cluster.fire(*first, &|_| true);
        }
    }

    fn perhaps_deliver(&mut self, probability: f64, group: &[NodeId]) {
        if self.draws.chance(probability) {
            self.deliver_among(group);
        }
    }

    /// Delivers what the nodes of the group send each other, and their answers, until they are silent.
    fn deliver_among(&mut self, group: &[NodeId]) {
        let is_in = |place| !matches!(place, Place::Node(id) if !group.contains(&id));
        for _ in 0..MAX_ROUNDS {
            let round = self.cluster.in_flight_on(&|(from, to)| is_in(from) && is_in(to));
            if round.is_empty() {
                break;
            }
            round.into_iter().for_each(|address| self.cluster.deliver(address));
        }
    }

    /// Delivers a random packet of any age, and leaves a duplicate one time in four.
    fn deliver_any(&mut self) {
        let draw = self.draws.bits();
        if let Some(mut address) = self.cluster.any_in_flight(draw) {
            address.again = self.draws.chance(0.25);
            self.cluster.deliver(address);
        }
    }

    fn crash_or_boot(&mut self) {
        let mut nodes = self.cluster.ids();
        nodes.retain(|id| !self.cluster.is_spared(*id));
        let down: Vec<_> = nodes.iter().copied().filter(|id| !self.cluster.is_up(*id)).collect();
        if let Some(node) = self.draws.pick(&down).copied() {
            return self.cluster.boot(node);
        }
        // The crash loses up to this many unsynced disk records.
        let lose = self.draws.below(4);
        if let Some(node) = self.draws.pick(&nodes).copied() {
            self.cluster.crash(node, lose);
            if self.draws.chance(0.5) {
                self.cluster.boot(node);
            }
        }
    }
}
