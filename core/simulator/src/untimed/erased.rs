//! [`ErasedCluster`] is an untimed cluster without the types of its algorithm, so that the generators of
//! random runs are compiled only once. [`ActionRecorder`] implements it, and records the actions that
//! happened.
//!
//! Some nodes count ticks: they derive their timeouts from a periodic tick timer, and process their inputs
//! when a flush timer fires. The cluster's `tick_and_flush` has these two timers, and is `None` for other
//! nodes.
use std::mem;

use synod_protocol::view_summary::ViewSummary;
use synod_protocol::{Answer, ClientId, Node, NodeId, Nodes, Observer, Place};

use super::cluster::Due;
use super::flights::digest;
use super::timeouts::MAX_TICKS;
use super::{Action, Address, LostDisks, UntimedCluster, WalkOptions};
use crate::{Draws, ReuseResponse, repeating};

const RETRY_CHANCE: f64 = 0.15;
const DISCONNECT_CHANCE: f64 = 0.25;

/// An armed timer of some node.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Timer {
    /// Its index in the order in which the node's timers may fire.
    pub(super) index: usize,
    /// Timers of the same variant have the same number.
    pub(super) kind: u64,
}

/// The queries and actions that a generator of runs has. An action that is not enabled is skipped.
pub(super) trait ErasedCluster {
    fn ids(&self) -> Vec<NodeId>;
    /// Returns the nodes at which faults should be aimed, such as leaders.
    fn preferred_targets(&self) -> Vec<NodeId>;
    fn any_client(&self, draws: &mut Draws) -> ClientId;
    /// Prefers a client that waits for no answer.
    fn idle_client(&self, draws: &mut Draws) -> ClientId;
    /// Returns whether the client has an open call.
    fn is_waiting(&self, client: ClientId) -> bool;
    fn is_up(&self, node: NodeId) -> bool;
    /// Returns whether the node must never crash.
    fn is_spared(&self, node: NodeId) -> bool;
    /// Returns whether the node is up, and is not waiting to join the cluster with an empty disk.
    fn has_joined(&self, node: NodeId) -> bool;
    /// Returns whether the algorithm must survive the loss of this node's disk now.
    fn may_wipe(&self, node: NodeId) -> bool;
    /// Returns whether the run has violated a property.
    fn has_failed(&self) -> bool;
    /// Returns whether a delivery can leave a copy in flight.
    fn can_duplicate(&self) -> bool;
    fn timers(&self, node: NodeId) -> Vec<Timer>;
    /// Returns what was sent since the last call of this method, without the copies that deliveries left
    /// behind.
    fn newly_sent(&mut self) -> Vec<Address>;
    /// Returns a coarse summary of the node's state, by which the guided search recognises new states.
    fn view_summary(&self, node: NodeId) -> ViewSummary;
    /// Returns a set of bits for the kinds of effect that nodes had since the last call of this method.
    fn take_effect_kinds(&mut self) -> u64;
    /// Returns how many steps the cluster has emitted.
    fn steps(&self) -> u64;

    fn deliver(&mut self, address: Address);
    /// Fires the chosen ones of the timers that are armed now, in the order in which they may fire. A tick
    /// fires until its node sends something.
    fn fire(&mut self, node: NodeId, chosen: &dyn Fn(Timer) -> bool);
    /// Fires the timer that is due first in the group, and returns its node.
    fn fire_next(&mut self, group: &[NodeId]) -> Option<NodeId>;
    /// Lets the client make a new call at this node, or retry its open one.
    fn start_call(&mut self, client: ClientId, via: NodeId, draws: &mut Draws);
    /// Lets the client retry its open call. Unless the request `arrives` at once, it stays in flight.
    fn retry(&mut self, client: ClientId, via: NodeId, arrives: bool);
    /// Returns the node that this answer names, if it is a redirect.
    fn redirect(&self, answer: &Address) -> Option<NodeId>;
    /// Crashes the node, which loses up to `lose` unsynced records.
    fn crash(&mut self, node: NodeId, lose: u64);
    fn wipe(&mut self, node: NodeId);
    fn boot(&mut self, node: NodeId);
    /// Occasionally breaks a connection of this node. Draws nothing unless links are like TCP.
    fn perhaps_disconnect(&mut self, node: NodeId, draws: &mut Draws);
    /// Breaks the connection between two nodes, and tells the first one. Does nothing unless links are like
    /// TCP.
    fn disconnect(&mut self, node: NodeId, peer: NodeId);
}

/// Carries actions out in an untimed cluster, and keeps those that happened.
pub(super) struct ActionRecorder<'a, N: Node, O> {
    cluster: &'a mut UntimedCluster<N, O>,
    options: &'a WalkOptions<'a, N>,
    /// This function copies an earlier response, such as a lock's token, into a new request.
    reuse_response: Option<ReuseResponse<N>>,
    /// The algorithm's rules for when a node may lose its disk. With `None`, no node may.
    lost_disks: Option<&'a LostDisks<'a, N>>,
    /// The first ticket that `newly_sent` has not returned.
    pub(super) first_unseen_ticket: u64,
    executed: Vec<Action<N>>,
}

impl<'a, N: Node, O: Observer<N>> ActionRecorder<'a, N, O> {
    pub(super) fn new(
        cluster: &'a mut UntimedCluster<N, O>,
        options: &'a WalkOptions<'a, N>,
        reuse_response: Option<ReuseResponse<N>>,
        lost_disks: Option<&'a LostDisks<'a, N>>,
    ) -> Self {
        // The list begins with the random choices of the nodes' first boots.
        let executed = cluster.first_choices();
        ActionRecorder { cluster, options, reuse_response, lost_disks, first_unseen_ticket: 0, executed }
    }

    pub(super) fn into_actions(self) -> Vec<Action<N>> {
        self.executed
    }

    /// Returns no node after a violation, because one that has panicked may be in a state that it cannot
    /// describe.
    fn nodes(&self) -> Nodes<'_, N> {
        if self.cluster.violation().is_some() { Nodes::new(&[]) } else { self.cluster.nodes() }
    }

    /// Executes and records an action, and returns whether it was enabled. For nodes that count ticks, a
    /// flush usually follows.
    fn act(&mut self, action: Action<N>) -> bool {
        let Some([_, flush]) = self.cluster.tick_and_flush else {
            return self.cluster.act_and_record(action, &mut self.executed);
        };
        let node = action.nodes().last();
        let was_enabled = self.cluster.act_and_record(action, &mut self.executed);
        // Seven in eight inputs are flushed at once, so that the run makes progress. The others are batched
        // with a later input. The hash of the step count serves as a repeatable random number.
        if let Some(node) = node
            && !digest(&self.cluster.steps()).is_multiple_of(8)
        {
            self.cluster.act_and_record(Action::Fire { node, timer: flush }, &mut self.executed);
        }
        was_enabled
    }

    /// Fires a timer. Returns whether it was a tick that made the node send nothing, so that the node's own
    /// timeout is still ahead.
    fn fire_and_check_idle(&mut self, node: NodeId, timer: N::Timer) -> bool {
        let ticket_before = self.cluster.flights().next_ticket;
        let timers = self.cluster.tick_and_flush;
        let is_silent =
            self.act(Action::Fire { node, timer }) && ticket_before == self.cluster.flights().next_ticket;
        is_silent && timers.is_some_and(|timers| timers.contains(&timer))
    }
}

fn erase_timer<T>(index: usize, timer: &T) -> Timer {
    Timer { index, kind: digest(&mem::discriminant(timer)) }
}

impl<N: Node, O: Observer<N>> ErasedCluster for ActionRecorder<'_, N, O> {
    fn ids(&self) -> Vec<NodeId> {
        self.cluster.ids()
    }

    fn preferred_targets(&self) -> Vec<NodeId> {
        let is_fault_target = self.options.is_favourite;
        self.nodes().iter().filter(|(_, node)| is_fault_target(node)).map(|(id, _)| id).collect()
    }

    fn any_client(&self, draws: &mut Draws) -> ClientId {
        ClientId(draws.below(self.options.clients.into()) as u32 + 1)
    }

    fn idle_client(&self, draws: &mut Draws) -> ClientId {
        let clients = (1..=self.options.clients).map(ClientId);
        let idle: Vec<_> = clients.filter(|id| !self.is_waiting(*id)).collect();
        draws.pick(&idle).copied().unwrap_or_else(|| self.any_client(draws))
    }

    fn is_waiting(&self, client: ClientId) -> bool {
        self.cluster.node_of_open_call(client).is_some()
    }

    fn is_up(&self, node: NodeId) -> bool {
        self.cluster.nodes().get(node).is_some()
    }

    fn is_spared(&self, node: NodeId) -> bool {
        self.options.spared.contains(&node)
    }

    fn has_joined(&self, node: NodeId) -> bool {
        self.nodes()
            .get(node)
            .is_some_and(|node| self.lost_disks.is_none_or(|rules| (rules.has_joined)(node)))
    }

    fn may_wipe(&self, node: NodeId) -> bool {
        // Once a replaced disk has booted again as an extra process (`old_disk`), no further disk may be
        // lost.
        self.nodes().old_disk().is_none()
            && self.lost_disks.is_some_and(|rules| (rules.may_wipe)(self.nodes(), node))
    }

    fn has_failed(&self) -> bool {
        self.cluster.violation().is_some()
    }

    fn can_duplicate(&self) -> bool {
        // A connection, like TCP, never duplicates a message.
        self.cluster.may_duplicate && !self.cluster.has_connections()
    }

    fn timers(&self, node: NodeId) -> Vec<Timer> {
        self.cluster
            .armed_timers(node)
            .iter()
            .enumerate()
            .map(|(index, timer)| erase_timer(index, timer))
            .collect()
    }

    fn newly_sent(&mut self) -> Vec<Address> {
        let flights = self.cluster.flights();
        flights.since(mem::replace(&mut self.first_unseen_ticket, flights.next_ticket), &|_link| true)
    }

    fn view_summary(&self, node: NodeId) -> ViewSummary {
        self.nodes().get(node).map(|node| ViewSummary::of(&node.view())).unwrap_or_default()
    }

    fn take_effect_kinds(&mut self) -> u64 {
        // The cluster collects these bits only while the field is `Some`, so the first call turns that on.
        self.cluster.effect_kinds.replace(0).unwrap_or_default()
    }

    fn steps(&self) -> u64 {
        self.cluster.steps()
    }

    fn deliver(&mut self, mut address: Address) {
        address.again &= self.can_duplicate();
        // With `again`, a duplicate stays in flight and gets the next ticket. It must not count as newly
        // sent.
        let hides_duplicate = address.again && self.first_unseen_ticket == self.cluster.flights().next_ticket;
        if self.act(Action::Deliver(address)) && hides_duplicate {
            self.first_unseen_ticket += 1;
        }
    }

    fn fire(&mut self, node: NodeId, chosen: &dyn Fn(Timer) -> bool) {
        for (index, timer) in self.cluster.armed_timers(node).into_iter().enumerate() {
            if chosen(erase_timer(index, &timer)) {
                // No timeout takes more than `MAX_TICKS` ticks. An ordinary timer fires only once, because it
                // is never idle.
                for _ in 0..MAX_TICKS {
                    if !self.fire_and_check_idle(node, timer) {
                        break;
                    }
                }
            }
        }
    }

    fn fire_next(&mut self, group: &[NodeId]) -> Option<NodeId> {
        // Fire timers until one is more than a silent tick. With jitter, a timer is due at a random point of
        // its range.
        for _ in 0..MAX_TICKS * group.len() {
            let (_, node, timer) = self.cluster.next_due_timer(&|id| group.contains(&id), Due::WithJitter)?;
            if !self.fire_and_check_idle(node, timer) {
                return Some(node);
            }
        }
        None
    }

    fn start_call(&mut self, client: ClientId, via: NodeId, draws: &mut Draws) {
        if draws.chance(RETRY_CHANCE) {
            let arrives = true;
            return self.retry(client, via, arrives);
        }

        // A client that still waits for an answer abandons that call, and continues under a new id.
        let (caller_id, call_number) = self.cluster.next_call(client);
        let mut request = (self.options.request)(caller_id, call_number, draws);
        if let Some(reuse_response) = self.reuse_response {
            // The new request may reuse an earlier response, usually the client's latest one.
            request = repeating(reuse_response, request, caller_id, self.cluster.calls(), draws);
        }
        self.act(Action::Request { client, via, request, arrives: true });
    }

    fn retry(&mut self, client: ClientId, via: NodeId, arrives: bool) {
        self.act(Action::Retry { client, via, arrives });
    }

    fn redirect(&self, answer: &Address) -> Option<NodeId> {
        match self.cluster.answer_on_its_way(answer)? {
            (_, Answer::Elsewhere(hint)) => *hint,
            _ => None,
        }
    }

    fn crash(&mut self, node: NodeId, lose: u64) {
        self.act(Action::Crash { node, lose });
    }

    fn wipe(&mut self, node: NodeId) {
        self.act(Action::Wipe { node });
    }

    fn boot(&mut self, node: NodeId) {
        self.act(Action::Boot { node });
    }

    fn perhaps_disconnect(&mut self, node: NodeId, draws: &mut Draws) {
        // A notice is the message that reports a new connection, so delivering one breaks the old connection.
        let notices = self.cluster.notices_at(node);
        if !notices.is_empty()
            && draws.chance(DISCONNECT_CHANCE)
            && let Some(notice) = draws.pick(&notices)
        {
            self.act(Action::Deliver(notice.clone()));
        }
    }

    fn disconnect(&mut self, node: NodeId, peer: NodeId) {
        if let Some(notice) =
            self.cluster.notices_at(node).into_iter().find(|notice| notice.from == Place::Node(peer))
        {
            self.act(Action::Deliver(notice));
        }
    }
}
