//! Generates asynchronous runs in which a replaced disk boots again beside its replacement, so that two
//! processes claim to be the same node.
//!
//! 1. **Replace.** A node gets a new disk, and usually has the time to rejoin. A minority may hear nothing of
//!    that.
//! 2. **Return.** The old disk boots as an extra process, which a cluster of three addresses as n4.
//! 3. **Split.** Some nodes talk to the old process and the others to the new one, so that both sides may
//!    seem to have a quorum. Clients call both sides. The sides change a few times.
//!
//! A random walk may follow, in which the messages of both processes mix.
use synod_protocol::{Node, NodeId, Observer, majority};

use super::{LostDisks, RunGenerator, without};
use crate::ReuseResponse;
use crate::untimed::erased::{ActionRecorder, ErasedCluster};
use crate::untimed::seeds::Purpose;
use crate::untimed::{Action, UntimedCluster, WalkOptions, WalkSegment, Walker};

/// Draws a run with an old disk, up to its first violation, and returns the actions that happened.
/// `reuse_response` lets a request reuse an earlier response, and `lost_disks` says when a node may lose its
/// disk.
pub fn with_old_disk<N: Node, O: Observer<N>>(
    cluster: &mut UntimedCluster<N, O>,
    seed: u64,
    options: &WalkOptions<'_, N>,
    reuse_response: Option<ReuseResponse<N>>,
    lost_disks: Option<&LostDisks<'_, N>>,
) -> Vec<Action<N>> {
    let mut recorder = ActionRecorder::new(cluster, options, reuse_response, lost_disks);
    run(&mut recorder, seed);
    recorder.into_actions()
}

fn run(cluster: &mut dyn ErasedCluster, seed: u64) {
    let mut draws = Purpose::OldDisk.draws(seed);
    let (all_nodes, client) = (cluster.ids(), cluster.any_client(&mut draws));
    let old_process = NodeId(all_nodes.len() as u32 + 1);
    let mut generator =
        RunGenerator { cluster, draws, all_nodes, client, sent: Vec::new(), held: Vec::new() };
    generator.collect_sent();

    let Some(mut new_process) = generator.replace_a_disk(None) else { return };
    // The disk that returns need not be its node's first.
    if generator.draws.chance(0.2) {
        new_process = generator.replace_a_disk(Some(new_process)).unwrap_or(new_process);
    }

    generator.cluster.boot(old_process);
    if !generator.cluster.is_up(old_process) {
        return;
    }
    generator.collect_sent();

    for _ in 0..generator.one_of(&[0, 1, 2, 3, 4]) {
        generator.split(old_process, new_process);
    }
    if generator.draws.chance(0.4) {
        let random_walk = WalkSegment::blind_walk(&mut generator.draws);
        Walker::default().walk_in(generator.cluster, &random_walk);
    }
}

impl RunGenerator<'_> {
    /// Replaces the disk of this node or of any, and returns the node. Returns `None` if the cluster cannot
    /// spare the disk.
    fn replace_a_disk(&mut self, wanted: Option<NodeId>) -> Option<NodeId> {
        let all_nodes = self.all_nodes.clone();
        // The cluster first does some work, so that the old disk has something on it.
        let timers_per_node = 3;
        self.fire_timers(&all_nodes, timers_per_node * all_nodes.len() as u32);
        let max_calls = 3;
        self.make_calls(&all_nodes, &all_nodes, max_calls);

        let mut victims = wanted.map_or(all_nodes.clone(), |node| vec![node]);
        // A spared node must never crash, and the algorithm need not survive the loss of every disk.
        victims.retain(|node| !self.cluster.is_spared(*node) && self.cluster.may_wipe(*node));
        if victims.is_empty() {
            return None;
        }

        // The algorithm names preferred targets for faults, such as its leader.
        let chance_of_preferred_target = 0.3;
        let victim = self.pick_node(&victims, chance_of_preferred_target);
        let wipes = true;
        self.restart(victim, wipes);

        let mut connected = without(&all_nodes, &[victim]);
        self.draws.shuffle(&mut connected);
        connected.truncate(self.one_of(&[majority(all_nodes.len()), all_nodes.len()]));
        connected.push(victim);
        if self.draws.chance(0.75) {
            // A large cluster has many timers to fire before it notices the new disk, and each wait gives up
            // after 40 of them.
            self.wait_until_joined(victim, &connected);
            self.wait_until_joined(victim, &connected);
        } else {
            // The protocol that admits the new disk may stop at any message. A hop delivers the queued
            // messages, but not their replies.
            for _ in 0..self.draws.below(8) {
                self.cluster.fire_next(&connected);
                self.collect_sent();
                for _ in 0..self.draws.below(5) {
                    self.deliver_one_hop(&connected);
                }
            }
        }
        Some(victim)
    }

    /// Lets each of the two processes work with some of the other nodes, one side after the other.
    fn split(&mut self, old_process: NodeId, new_process: NodeId) {
        let mut others = without(&self.all_nodes, &[new_process]);
        self.draws.shuffle(&mut others);
        // An algorithm that needs more than a majority makes progress only if all nodes turn from one process
        // to the other.
        let peer_count = self.one_of(&[majority(self.all_nodes.len()) - 1, others.len()]);
        let mut sides = [
            [&others[..peer_count], &[new_process]].concat(),
            [&others[others.len() - peer_count..], &[old_process]].concat(),
        ];
        self.draws.shuffle(&mut sides);

        for side in &sides {
            if self.draws.chance(0.2) {
                let node = self.one_of(side);
                let wipes = false;
                self.restart(node, wipes);
            }
            if self.draws.chance(0.4) {
                // The side hears nothing for so long that all its timers fire, and then recovers.
                self.expire_timeouts(side);
            }

            let timers_per_node = self.one_of(&[0, 2, 4]);
            self.fire_timers(side, timers_per_node * side.len() as u32);
            // Clients call nodes of this side, and messages are delivered only within it.
            let max_calls = 5;
            self.make_calls(side, side, max_calls);
        }
    }
}
