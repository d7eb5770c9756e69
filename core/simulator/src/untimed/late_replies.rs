//! Runs in which the reply to an old request arrives just when its receiver waits for a reply of that kind
//! again.
//!
//! A node that counts such a stale reply for its new request has a bug, which random delays hardly ever
//! expose: the reply has to outlast restarts, lost disks or elections, and then arrive within one round trip.
//! To force that order, a run has one to three *episodes*, each about one node, the asker:
//!
//! 1. **Ask.** A timer, a client or a restart makes the asker send something. One round of its messages
//!    reaches only some nodes. Copies of these requests, and the replies to them, are *held*. Everything else
//!    of that round is lost.
//! 2. **Forget.** The asker and the nodes that replied restart, or lose their disks one after the other. The
//!    others go on, perhaps without the asker: they elect, serve clients, and get the held requests once
//!    more, which makes more held replies.
//! 3. **Ask again.** The asker gets the same kind of call, and the same timers fire. It then hears so few
//!    nodes that it has a quorum only with the held replies, and the rest of the cluster carries on without
//!    it. Clients call both sides.
//!
//! The generator does not interpret messages. It treats as a reply any message that reaches the asker because
//! of a request. A copy of that reply is delivered whenever the asker sends a request of the same
//! [kind](synod_protocol::Message::kind) again, in this episode or a later one.
//!
//! The probabilities only shape the search: every run that they produce is a legal one.
use std::{borrow::Cow, mem};

use synod_protocol::{ClientId, Node, NodeId, Nodes, Observer, Place, majority};

use super::erased::{ActionRecorder, ErasedCluster};
use super::seeds::Purpose;
use super::{Action, Address, UntimedCluster, WalkOptions};
use crate::{Draws, ReuseResponse, Site};

pub(super) mod old_disk;

/// Says when a node may lose its disk.
pub struct LostDisks<'a, N: Node> {
    /// Whether the algorithm has to survive that this node loses its disk now.
    pub may_wipe: &'a dyn Fn(Nodes<'_, N>, NodeId) -> bool,
    /// Whether a node with a new disk has joined the cluster again.
    pub has_joined: fn(&N) -> bool,
}

/// Draws a run with late replies, up to its first violation, and returns the actions that happened.
///
/// `reuse_response` inserts an earlier call's response into a request, such as a lock's token.
pub fn with_late_replies<N: Node, O: Observer<N>>(
    cluster: &mut UntimedCluster<N, O>,
    seed: u64,
    options: &WalkOptions<'_, N>,
    reuse_response: Option<ReuseResponse<N>>,
    lost_disks: Option<&LostDisks<'_, N>>,
) -> Vec<Action<N>> {
    // The recorder hides the types of the algorithm behind `ErasedCluster`, and lists each action that the
    // generator executes.
    let mut recorder = ActionRecorder::new(cluster, options, reuse_response, lost_disks);
    run(&mut recorder, seed);
    recorder.into_actions()
}

/// The maximum number of one-way trips, for groups that never stop sending.
const MAX_HOPS: u32 = 24;

/// The oldest held replies are forgotten when there are more.
const MAX_HELD: usize = 24;

fn run(cluster: &mut dyn ErasedCluster, seed: u64) {
    let all_nodes = cluster.ids();
    // Each kind of asynchronous run derives its own random generator from the seed.
    let mut draws = Purpose::LateReplies.draws(seed);
    let client = cluster.any_client(&mut draws);
    let episodes = [1, 1, 2, 3][draws.below(4) as usize];
    let mut generator =
        RunGenerator { cluster, draws, all_nodes, client, sent: Vec::new(), held: Vec::new() };
    generator.collect_sent();

    for _ in 0..episodes {
        // Some stimuli make an algorithm send nothing, or fewer rounds than were drawn, so an episode gets
        // four attempts. No attempt is made once the cluster has violated an invariant.
        for _ in 0..4 {
            if generator.cluster.has_failed() || generator.run_episode() {
                break;
            }
        }
    }
}

/// The generator of one run, with the messages that it may deliver next and the replies that it holds back.
struct RunGenerator<'a> {
    cluster: &'a mut dyn ErasedCluster,
    draws: Draws,
    all_nodes: Vec<NodeId>,
    /// This client makes most calls, so that they build on each other's answers.
    client: ClientId,
    /// The messages that may be delivered next. Those that the generator drops stay in flight in the cluster,
    /// and the end of the run delivers them.
    sent: Vec<Address>,
    held: Vec<HeldReply>,
}

struct HeldReply {
    reply: Address,
    /// The kind of the request that caused the reply.
    request_kind: Cow<'static, str>,
    /// A reply is delivered at most once in each part of an episode. Otherwise it could trigger a new
    /// request, answer that too, and so on for ever.
    is_delivered: bool,
}

/// The event that makes the asker send its requests.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stimulus {
    Call,
    Timers,
    /// The other nodes, except leaders, also fire their earliest timer, as if they had missed a heartbeat, so
    /// that they are ready to vote.
    TimersEverywhere,
    /// The asker restarts or gets a new disk, and then sends requests to rejoin or to catch up.
    Restart,
}

struct Episode {
    asker: NodeId,
    stimulus: Stimulus,
    /// The random generator of the client call at the asker. Phases 1 and 3 each use a copy, so their calls
    /// have the same kind and key.
    call_draws: Draws,
    /// Whether the restarting nodes lose their disks.
    loses_disk: bool,
}

/// The phases of an episode.
impl RunGenerator<'_> {
    /// Returns whether the asker sent a request.
    fn run_episode(&mut self) -> bool {
        let all_nodes = self.all_nodes.clone();
        self.fire_timers(&all_nodes, 8);
        if self.draws.chance(0.3) {
            self.make_calls(&all_nodes, &all_nodes, 4);
        }

        let stimuli = [Stimulus::Call, Stimulus::Timers, Stimulus::Timers, Stimulus::TimersEverywhere];
        let mut stimulus = self.one_of(&stimuli);
        if stimulus == Stimulus::Timers
            && !self.cluster.preferred_targets().is_empty()
            && self.draws.chance(0.6)
        {
            stimulus = Stimulus::TimersEverywhere;
        }
        if self.draws.chance(0.12) {
            stimulus = Stimulus::Restart;
        }

        let chance_of_preferred = if stimulus == Stimulus::Call { 0.8 } else { 0.1 };
        let asker = self.pick_node(&all_nodes, chance_of_preferred);
        let call_seed = self.draws.bits();
        // The seed alone tells these generators apart, so the other parts of the key are constant.
        let call_draws = Draws::new(call_seed, Site::Workload, 0, 0);
        let loses_disk = self.cluster.may_wipe(asker) && self.draws.chance(0.8);
        let episode = Episode { asker, stimulus, call_draws, loses_disk };

        // Phase 1: the asker sends requests, whose replies are held.
        self.stimulate(&episode, &all_nodes);
        let (requests, repliers) = self.intercept_round(&episode);
        if requests.is_empty() {
            return false;
        }
        if stimulus == Stimulus::Restart {
            self.wait_until_joined(asker, &all_nodes);
            // Commit writes in a bare majority that includes the asker. If it later recovers from stale
            // replies, it loses these writes.
            self.make_calls_in_majority(asker);
        }

        // Phase 2: nodes forget, and the cluster moves on. A node with a new disk has to join, so it is
        // rarely cut off.
        let is_cut_off = self.draws.chance(if loses_disk { 0.2 } else { 0.7 });
        let others = without(&all_nodes, &[asker]);
        // If links are like TCP, one of the asker's connections may break.
        self.cluster.perhaps_disconnect(asker, &mut self.draws);
        if stimulus != Stimulus::Restart && self.draws.chance(0.9) {
            self.allow_redelivery();
            self.restart_asker_and_repliers(&episode, &repliers);
        }
        let (group, chance) = if is_cut_off { (&others, 0.85) } else { (&all_nodes, 0.25) };
        self.allow_redelivery();
        if self.draws.chance(chance) {
            self.expire_timeouts(group);
        }
        if self.draws.chance(chance) {
            self.hold_replies(asker, &requests, &others);
        }
        if self.draws.chance(chance) {
            self.make_calls(&others, group, 6);
        }

        // Phase 3: the asker asks again, and receives the held replies.
        self.stimulate(&episode, if is_cut_off { std::slice::from_ref(&asker) } else { &all_nodes });
        self.ask_again(asker, &repliers);
        if stimulus == Stimulus::Restart {
            self.make_calls_in_majority(asker);
        }
        true
    }

    /// Calls the asker. If the call is not the stimulus, the group works on it, and the stimulus follows.
    fn stimulate(&mut self, episode: &Episode, group: &[NodeId]) {
        let Episode { asker, stimulus, .. } = *episode;
        self.sent.clear();
        self.allow_redelivery();
        self.cluster.start_call(self.client, asker, &mut episode.call_draws.clone());
        self.collect_sent();
        if stimulus == Stimulus::Call {
            return;
        }

        self.deliver_within(group);
        if stimulus == Stimulus::Restart {
            self.allow_redelivery();
            self.restart(asker, episode.loses_disk);
            // Some nodes send their requests only after a message from the leader, so fire the leader's
            // timer.
            for node in self.cluster.preferred_targets() {
                self.fire_earliest_timer(node);
            }
            return;
        }

        if stimulus == Stimulus::TimersEverywhere {
            for other in without(&without(&self.all_nodes, &[asker]), &self.cluster.preferred_targets()) {
                self.fire_earliest_timer(other);
            }
        }

        self.sent.clear();
        self.allow_redelivery();
        // Fire twice, because the first timer may only arm the one that sends, as when a follower first
        // suspects its leader.
        self.fire_all_timers(asker);
        self.fire_all_timers(asker);
        self.collect_sent();
    }

    /// Lets a drawn round of the asker's messages reach some nodes, and holds their replies. Returns those
    /// requests and nodes.
    fn intercept_round(&mut self, episode: &Episode) -> (Vec<Address>, Vec<NodeId>) {
        let all_nodes = self.all_nodes.clone();
        let asker = episode.asker;
        let is_request = |address: &Address| {
            address.from == Place::Node(asker) && matches!(address.to, Place::Node(to) if to != asker)
        };
        let mut rounds_to_skip =
            self.one_of(if episode.loses_disk { &[0, 0, 1, 1, 2] } else { &[0, 0, 0, 1, 2] });

        for _ in 0..MAX_HOPS {
            if self.sent.iter().any(is_request) {
                if rounds_to_skip == 0 {
                    break;
                }
                rounds_to_skip -= 1;
            }
            self.deliver_one_hop(&all_nodes);
        }

        let mut requests = mem::take(&mut self.sent);
        requests.retain(is_request);

        let mut repliers = all_nodes;
        repliers.retain(|id| requests.iter().any(|request| request.to == Place::Node(*id)));
        self.draws.shuffle(&mut repliers);
        let random_count = 1 + self.draws.below(repliers.len() as u64) as usize;
        // If disks are to be lost, prefer a single replier: the cluster can replace disks only while a
        // majority has not received the request. A recovery request is exempt.
        let likely_count =
            if episode.loses_disk && episode.stimulus != Stimulus::Restart { 1 } else { usize::MAX };
        repliers.truncate(self.one_of(&[likely_count, likely_count, 1, random_count]));

        requests.retain(|request| is_among(request.to, &repliers));
        self.hold_replies(asker, &requests, &repliers);
        (requests, repliers)
    }

    /// Delivers copies of the requests, lets the group work on them, and holds what it sends to the asker.
    fn hold_replies(&mut self, asker: NodeId, requests: &[Address], group: &[NodeId]) {
        for request in requests {
            self.sent = vec![Address { again: true, ..request.clone() }];
            for hop in 0..MAX_HOPS {
                for address in mem::take(&mut self.sent) {
                    // Hop 0 is the request itself, which is delivered even if the asker sent it to itself.
                    if hop > 0 && address.to == Place::Node(asker) {
                        self.hold(address, request.kind.clone());
                    } else if is_among(address.to, group) {
                        self.deliver(address);
                    }
                }
            }
        }
    }

    /// Restarts the asker and some of the nodes that replied, or replaces their disks.
    fn restart_asker_and_repliers(&mut self, episode: &Episode, repliers: &[NodeId]) {
        let mut victims = vec![episode.asker];
        if self.draws.chance(0.6) {
            victims.extend(repliers);
        }
        self.draws.shuffle(&mut victims);
        while let Some(victim) = victims.pop() {
            if self.restart(victim, episode.loses_disk) {
                // Victims that still have their state stay cut off, or they would pass that state on to the
                // cluster.
                self.wait_until_joined(victim, &without(&self.all_nodes, &victims));
            }
        }
    }

    /// Returns whether the node got a new disk.
    fn restart(&mut self, node: NodeId, loses_disk: bool) -> bool {
        let must_never_crash = self.cluster.is_spared(node);
        if must_never_crash {
            return false;
        }

        let is_wiped = loses_disk && self.cluster.may_wipe(node);
        let max_lost_records = if self.draws.chance(0.5) { 0 } else { 1 + self.draws.below(8) };
        self.cluster.crash(node, max_lost_records);
        if is_wiped {
            self.cluster.wipe(node);
        }
        self.cluster.boot(node);
        self.collect_sent();
        is_wiped
    }

    /// Runs until the asker gets a held reply. Then splits the cluster into the asker's side and the rest,
    /// and makes calls on both.
    fn ask_again(&mut self, asker: NodeId, repliers: &[NodeId]) {
        let all_nodes = self.all_nodes.clone();
        for _ in 0..MAX_HOPS {
            if self.held.iter().any(|held| held.is_delivered && held.reply.to == Place::Node(asker)) {
                break;
            }
            self.deliver_one_hop(&all_nodes);
        }

        let mut askers_side = without(&without(&all_nodes, repliers), &[asker]);
        self.draws.shuffle(&mut askers_side);
        // With this many fresh replies, the asker has a majority only if it counts the held ones too.
        let fresh_replies = majority(all_nodes.len()).saturating_sub(1 + repliers.len());
        let random_count = self.draws.below(all_nodes.len() as u64);
        askers_side.truncate(if self.draws.chance(0.7) { fresh_replies } else { random_count as usize });
        askers_side.push(asker);
        self.deliver_within(&askers_side);

        let rest = without(&all_nodes, &askers_side);
        if self.draws.chance(0.7) {
            self.expire_timeouts(&rest);
        }
        self.make_calls(&rest, &rest, 2);
        self.make_calls(&[asker], &askers_side, 2);
    }
}

/// These methods run a group of nodes in isolation from the rest.
impl RunGenerator<'_> {
    /// Fires the next `timers` timers of the group, and delivers what they cause.
    fn fire_timers(&mut self, group: &[NodeId], timers: u32) {
        for _ in 0..timers {
            self.cluster.fire_next(group);
            self.collect_sent();
            self.deliver_within(group);
        }
    }

    fn wait_until_joined(&mut self, node: NodeId, group: &[NodeId]) {
        for _ in 0..40 {
            self.fire_timers(group, 1);
            if self.cluster.has_joined(node) {
                break;
            }
        }
    }

    /// Fires all timers that the node has armed. The caller collects what they send.
    fn fire_all_timers(&mut self, node: NodeId) {
        self.cluster.fire(node, &|_| true);
    }

    /// Fires the node's earliest timer.
    fn fire_earliest_timer(&mut self, node: NodeId) {
        self.cluster.fire(node, &|timer| timer.index == 0);
        self.collect_sent();
    }

    /// Fires all timers of the group twice and loses their messages, as in a long outage. Then lets the group
    /// recover.
    fn expire_timeouts(&mut self, group: &[NodeId]) {
        for node in group.iter().chain(group) {
            self.fire_all_timers(*node);
            self.collect_sent();
        }
        self.sent.clear();
        self.fire_timers(group, 4);
    }

    /// Makes up to `max` client calls, one after the other, each at one of the nodes `at`. Only messages
    /// within `group` are delivered.
    fn make_calls(&mut self, at: &[NodeId], group: &[NodeId], max: u64) {
        if at.is_empty() {
            return;
        }
        for _ in 0..1 + self.draws.below(max) {
            let via = self.pick_node(at, 0.8);
            let client =
                if self.draws.chance(0.8) { self.client } else { self.cluster.any_client(&mut self.draws) };
            self.cluster.start_call(client, via, &mut self.draws);
            self.collect_sent();
            self.deliver_within(group);
        }
    }

    /// Makes calls in a bare majority that this node belongs to.
    fn make_calls_in_majority(&mut self, member: NodeId) {
        let mut group = without(&self.all_nodes, &[member]);
        self.draws.shuffle(&mut group);
        group.truncate(majority(self.all_nodes.len()) - 1);
        group.push(member);
        self.make_calls(&group, &group, 6);
    }

    /// Picks one of the nodes: a preferred target with this probability, if there is one, and otherwise any.
    fn pick_node(&mut self, nodes: &[NodeId], chance_of_preferred: f64) -> NodeId {
        let mut preferred_targets = self.cluster.preferred_targets();
        preferred_targets.retain(|id| nodes.contains(id));
        let among = if self.draws.chance(chance_of_preferred) && !preferred_targets.is_empty() {
            &preferred_targets
        } else {
            nodes
        };
        self.one_of(among)
    }

    fn one_of<T: Copy>(&mut self, among: &[T]) -> T {
        among[self.draws.below(among.len() as u64) as usize]
    }
}

/// The network.
impl RunGenerator<'_> {
    /// Delivers messages within the group, including those that they cause, for `MAX_HOPS` hops.
    fn deliver_within(&mut self, group: &[NodeId]) {
        for _ in 0..MAX_HOPS {
            self.deliver_one_hop(group);
        }
    }

    /// Delivers what the nodes of the group have sent to each other and to clients. The rest is lost.
    fn deliver_one_hop(&mut self, group: &[NodeId]) {
        for address in mem::take(&mut self.sent) {
            if is_among(address.from, group) && is_among(address.to, group) {
                self.deliver(address);
            }
        }
    }

    fn deliver(&mut self, address: Address) {
        self.cluster.deliver(address);
        self.collect_sent();
    }

    /// Records what the last actions sent, and delivers the held replies that fit it.
    fn collect_sent(&mut self) {
        let new = self.cluster.newly_sent();
        let mut due = Vec::new();
        for held in self.held.iter_mut().filter(|held| !held.is_delivered) {
            held.is_delivered =
                new.iter().any(|sent| sent.from == held.reply.to && sent.kind == held.request_kind);
            if held.is_delivered {
                due.push(Address { again: true, ..held.reply.clone() });
            }
        }

        self.sent.extend(new);
        for reply in due {
            self.deliver(reply);
        }
    }

    fn hold(&mut self, reply: Address, request_kind: Cow<'static, str>) {
        self.held.retain(|held| held.reply != reply);
        if self.held.len() == MAX_HELD {
            self.held.remove(0);
        }
        self.held.push(HeldReply { reply, request_kind, is_delivered: false });
    }

    fn allow_redelivery(&mut self) {
        for held in &mut self.held {
            held.is_delivered = false;
        }
    }
}

fn without(nodes: &[NodeId], left_out: &[NodeId]) -> Vec<NodeId> {
    nodes.iter().copied().filter(|id| !left_out.contains(id)).collect()
}

/// Clients belong to every group.
fn is_among(place: Place, group: &[NodeId]) -> bool {
    !matches!(place, Place::Node(id) if !group.contains(&id))
}
