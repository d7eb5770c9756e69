//! The methods of `UntimedCluster` for the debugger: they list the enabled actions, inspect the packets in
//! flight, and run the cluster unattended for a while.
use std::collections::BTreeSet;

use synod_protocol::{Answer, Caller, Input, Node, NodeId, Observer, Place};

use super::cluster::Due;
use super::flights::Content;
use super::{Action, Address, UntimedCluster};

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    /// Returns all enabled actions, except new client calls and crashes that lose disk writes. Packets are
    /// addressed by age, so the actions can be saved.
    pub fn enabled_actions(&self) -> Vec<Action<N>> {
        let mut deliverable = Vec::new();
        for address in self.in_flight_on(&|_| true) {
            let older = self.age(&address).unwrap_or_default();
            let address = Address { older, digest: None, ..address };
            // Equal messages are one choice.
            if !deliverable.contains(&address) {
                deliverable.push(address);
            }
        }

        let mut enabled: Vec<_> = deliverable.into_iter().map(Action::Deliver).collect();
        for node in self.ids() {
            enabled.extend(self.armed_timers(node).into_iter().map(|timer| Action::Fire { node, timer }));
            enabled.extend([Action::Crash { node, lose: 0 }, Action::Boot { node }]);
        }

        // On links like TCP, only the oldest message of a connection is offered.
        let overtakes = |action: &Action<N>| self.delivered_before(action).is_some();
        enabled.retain(|action| self.is_enabled(action) && !overtakes(action));
        enabled
    }

    /// Returns the message or request that the address names now. Returns `None` if there is none, or it is a
    /// response to a client.
    pub fn input_in_flight(&self, address: &Address) -> Option<&Input<N>> {
        match self.content(address)? {
            Content::Input(input) => Some(input),
            Content::Answer(..) => None,
        }
    }

    /// Returns the id of the packet at this address, if the packet has left its sender.
    #[doc(hidden)]
    pub fn packet_at(&self, address: &Address) -> Option<synod_protocol::PacketId> {
        self.flights().find(address)?.packet
    }

    /// Returns all packets in flight, in the order of their sending. Each has a number that it keeps until it
    /// arrives.
    #[doc(hidden)]
    pub fn in_flight(&self) -> Vec<(u64, Address)> {
        self.flights().by_age()
    }

    /// Returns the response or redirect that the address names now, with the call that it is for.
    #[doc(hidden)]
    pub fn answer_on_its_way(&self, address: &Address) -> Option<(Caller, &Answer<N::Response>)> {
        match self.content(address)? {
            Content::Input(_) => None,
            Content::Answer(caller, answer) => Some((*caller, answer)),
        }
    }

    /// Runs the cluster on its own: delivers packets oldest first, and fires the earliest timer when none is
    /// left. Nodes that are cut off neither send nor receive, and their timers wait. It stops after
    /// `max_actions`, or when the network is quiet after a timer, and returns the actions.
    pub fn auto_step(&mut self, cut_off: &BTreeSet<NodeId>, max_actions: usize) -> Vec<Action<N>> {
        let is_connected = |place| !matches!(place, Place::Node(id) if cut_off.contains(&id));
        let mut executed = Vec::new();
        let mut has_timer_fired = false;

        while executed.len() < max_actions && self.violation().is_none() {
            let enabled = self.enabled_actions();
            let delivery = enabled.iter().find(|action| match action {
                Action::Deliver(Address { from, to, .. }) => is_connected(*from) && is_connected(*to),
                _ => false,
            });
            let next = match delivery {
                Some(delivery) => delivery.clone(),
                None if has_timer_fired => break,
                None => {
                    has_timer_fired = true;
                    // A timer has a range of delays, and counts as due at the start of that range.
                    let Some((_, node, timer)) =
                        self.next_due_timer(&|id| !cut_off.contains(&id), Due::Earliest)
                    else {
                        break;
                    };
                    Action::Fire { node, timer }
                }
            };
            self.act_and_record(next, &mut executed);
        }
        executed
    }
}
