//! Plays a scope's opening: the scripted steps, such as a first election, that lead from the first boots to
//! the initial state.
use synod_protocol::{Node, NodeId, Place};

use crate::{Action, Cluster, Opening, Packet, Watch, choices::Choosing};

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Says why this step cannot follow the scope's opening, if it cannot.
    #[doc(hidden)]
    pub fn why_impossible(&self, step: &Opening<N>) -> Option<&'static str> {
        let node = step.node()?;
        let state = &self.start;
        let Some(server) = state.servers.get((node.0 as usize).wrapping_sub(1)) else {
            return Some("the cluster has no such node");
        };

        match step {
            Opening::Call(client, _) if usize::from(*client) >= self.scope.scripts.len() => {
                Some("there is no such client; the index 0 names the first one")
            }
            // The search reports a violation within the opening. If boots make random choices, each has its
            // own opening.
            _ if state.violation.is_some() || self.is_unbooted(state) => None,
            Opening::Fire(_, timer) => (!server.timers.contains(timer)).then_some("the timer is not armed"),
            Opening::Deliver(kind, _) => {
                let mut packets = state.network.iter().map(|flight| &flight.packet);
                let exists = packets.any(|packet| packet.kind() == *kind && packet.to == Place::Node(node));
                (!exists).then_some("no such message is in flight to that node")
            }
            Opening::Call(script, _) => {
                let client = &state.clients[usize::from(*script)];
                let is_stuck = client.is_open || self.request(*script, client.calls_made).is_none();
                is_stuck.then_some("the client has no request left, or still waits for a response")
            }
            Opening::Lose(_) | Opening::Settle => None,
        }
    }

    /// Applies the scope's opening to the initial state.
    pub(crate) fn run_opening(&mut self) {
        for part in self.scope.opening.clone() {
            match part {
                Opening::Fire(node, timer) => self.take_opening_action(Action::Fire { node, timer }),
                Opening::Call(script, via) => self.take_opening_action(Action::Call { script, via }),
                Opening::Deliver(kind, to) => {
                    self.deliver_round(&|packet| packet.kind() == kind && packet.to == Place::Node(to));
                }
                Opening::Lose(to) => self.drop_packets_to(to),
                Opening::Settle => {
                    while !self.start.network.is_empty() && self.start.violation.is_none() {
                        self.deliver_round(&|_| true);
                    }
                }
            }
        }

        // The goals that the opening reached stay in `Cluster::reached_goals`, and count as reached. They are
        // cleared from the state so that the search does not record the empty path as leading to them.
        self.start.reached_goals = 0;
    }

    /// Drops every copy of every packet in flight to this node.
    fn drop_packets_to(&mut self, to: NodeId) {
        let flights = self.start.network.iter().filter(|flight| flight.packet.to == Place::Node(to));
        let copies = flights.flat_map(|flight| (0..flight.copies).map(|_| flight.packet.clone()));
        for packet in copies.collect::<Vec<_>>() {
            self.take_opening_action(Action::Drop { packet });
        }
    }

    /// Delivers the packets for which `is_selected` holds. They are sorted by their addresses and not by
    /// their digests, so that the order stays when the code changes. On a connection, the packets ahead of a
    /// selected one arrive first.
    fn deliver_round(&mut self, is_selected: &dyn Fn(&Packet<N>) -> bool) {
        let mut packets = Vec::new();
        let mut addresses = Vec::new();
        let network = &self.start.network;
        for flight in network.iter() {
            let mut behind =
                network.iter().filter(|other| other.shares_link(flight) && other.position > flight.position);
            if is_selected(&flight.packet) || behind.any(|other| is_selected(&other.packet)) {
                let packet = flight.packet.clone();
                addresses.push((packet.from, packet.to, flight.position, packet.kind()));
                packets.push(packet);
            }
        }

        for index in sorted_indices(&addresses) {
            self.take_opening_action(Action::Deliver { packet: packets[index].clone(), again: false });
        }
    }

    /// Takes an action of the opening, unless a property is already violated.
    fn take_opening_action(&mut self, action: Action<N>) {
        if self.start.violation.is_some() {
            return;
        }

        let mut before = self.start.clone();
        let budget = before.budget_left;
        // The opening uses none of the budget.
        before.budget_left.timers = budget.timers.saturating_add(1);
        before.budget_left.requests = 1;
        // Only a drop gets an extra allowance, because `check_quiescent` takes any difference from the
        // scope's budget of drops for a lost message.
        if let Action::Drop { .. } = action {
            before.budget_left.drops = budget.drops.saturating_add(1);
        }

        if let Some(mut after) = self.after(&before, &action) {
            // The step needs random choices. An opening must always be the same, so it takes the first
            // combination.
            if let Some(Choosing::Open(node, combinations)) = after.choosing.as_deref() {
                return self.take_opening_action(action.choosing(*node, &combinations[0]));
            }
            after.budget_left = budget;
            self.start = after;
            self.opening.push(action);
        }
    }
}

/// Returns the indices of these addresses in sorted order.
fn sorted_indices(addresses: &[(Place, Place, u32, &'static str)]) -> Vec<usize> {
    let mut indices: Vec<usize> = (0..addresses.len()).collect();
    indices.sort_by_key(|index| addresses[*index]);
    indices
}
