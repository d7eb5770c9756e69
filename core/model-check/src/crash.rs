//! Crashes: which records a node loses, and which outputs it never sends (rule 2 of the contract in
//! [`synod_protocol`]).
//!
//! An output, that is, a message or a reply, may leave only when the disk records written before it are
//! durable. The `CrashModel` in `scope.cursors` says which crashes the model checker tries:
//!
//! * `Records` chooses only how many unsynced records are lost.
//! * `Both` also chooses how many outputs stay unsent.
//! * `One` cuts the node's sequence of records and outputs at a single point.
use std::hash::{Hash, Hasher};

use synod_protocol::{Digest, Node, NodeId, Place, Shared};

use crate::{
    Action, Cluster, CrashModel, State, WHOLE_DISK, Watch, cluster::goal, network::InFlight, server::Server,
};

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Lists every possible crash of this node.
    pub(crate) fn push_crash_actions(
        &self,
        state: &State<N, W>,
        node: NodeId,
        server: &Server<N>,
        actions: &mut Vec<Action<N>>,
    ) {
        // A crash may also lose the whole disk, if the fault model allows another such loss, and all other
        // nodes are up and have rejoined.
        if self.may_wipe(state, node) {
            actions.push(Action::Crash { node, lose: WHOLE_DISK, unsent: 0 });
        }

        let unsynced_records = server.unsynced.len() as u32;
        if self.scope.cursors == CrashModel::Records {
            for lose in 0..=unsynced_records {
                actions.push(Action::Crash { node, lose, unsent: 0 });
            }
            return;
        }
        for (lose, unsent) in crash_choices(unsynced_records, &state.network.unsent(node), self.scope.cursors)
        {
            actions.push(Action::Crash { node, lose, unsent });
        }
    }

    /// Crashes a node, which loses its last `lose` records and `unsent` outputs. Returns false if that is
    /// impossible in this state. If `lose` is `WHOLE_DISK`, the node loses its disk, and its next boot finds
    /// an empty one.
    pub(crate) fn crash(&self, state: &mut State<N, W>, node: NodeId, lose: u32, unsent: u32) -> bool {
        if lose == WHOLE_DISK {
            // The crash itself cuts off no output. An output that is never delivered is equivalent to one
            // that was never sent.
            let lost_records = 0;
            let unsent_outputs = 0;
            let has_crashed = self.crash(state, node, lost_records, unsent_outputs);
            self.wipe(state, node);
            return has_crashed;
        }

        let index = node.0 as usize - 1;
        let server = &state.servers[index];
        if !server.is_up() {
            return false;
        }
        let Some(kept_records) = (server.unsynced.len() as u32).checked_sub(lose) else { return false };
        let Some(crashes_left) = state.budget_left.crashes.checked_sub(1) else { return false };

        state.servers[index] = self.changed(server, Change::Crash(kept_records));
        self.cut_off_outputs(state, node, kept_records, unsent);

        state.budget_left.crashes = crashes_left;
        state.reached_goals |= goal::CRASHED;
        if lose > 0 {
            state.reached_goals |= goal::LOST_A_RECORD;
        }
        if crashes_left == 0 {
            self.discard_disks(state);
        }
        true
    }

    /// Removes the outputs that never left a crashed node. They are in the network from the end of their
    /// step.
    fn cut_off_outputs(&self, state: &mut State<N, W>, node: NodeId, kept_records: u32, unsent: u32) {
        let is_from_node = |flight: &InFlight<N>| flight.packet.from == Place::Node(node);
        if self.scope.cursors == CrashModel::Records {
            state.network.retain(|flight| !is_from_node(flight) || flight.awaited_records <= kept_records);
        } else {
            let outputs = state.network.unsent(node);
            let first_unsent = outputs.len().checked_sub(unsent as usize).and_then(|sent| outputs.get(sent));
            let first_unsent = first_unsent.map_or(u32::MAX, |(send_order, _)| *send_order);
            state.network.retain(|flight| !is_from_node(flight) || flight.send_order < first_unsent);
        }
        if self.has_connections() {
            state.network.remove_behind_gaps();
        }

        // The node's surviving outputs count as sent, and wait for nothing.
        let all_records = u32::MAX;
        let all_outputs = u32::MAX;
        state.network.mark_sent(node, all_records, all_outputs);
    }

    /// Drops the disks of running nodes and releases all outputs, because durability does not matter after
    /// the last crash.
    fn discard_disks(&self, state: &mut State<N, W>) {
        state.network.mark_all_sent();
        for server in state.servers.iter_mut().filter(|server| server.is_up()) {
            *server = self.changed(server, Change::DiscardDisk);
        }
    }

    /// Returns the server after a change. The result is cached, so that states share it.
    pub(crate) fn changed(&self, server: &Shared<Server<N>>, change: Change) -> Shared<Server<N>> {
        let mut key = const { Digest::new(7) };
        (server, change).hash(&mut key);
        self.change_cache.get_or_insert_with(key.finish(), || {
            let mut after = Server::clone(server);
            match change {
                Change::Sync(records) => after.sync(records as usize),
                Change::Crash(kept_records) => {
                    after.sync(kept_records as usize);
                    after = Server::down(after.disk, after.wipes);
                }
                Change::DiscardDisk => {
                    after.unsynced.clear();
                    // No node boots from these disks again, so they all share one dummy value.
                    after.disk = self.placeholder_disk.clone();
                }
            }
            Shared::new(after)
        })
    }
}

/// A change of a server in which its node takes no step.
#[derive(Clone, Copy, Hash)]
pub(crate) enum Change {
    /// This many records become durable.
    Sync(u32),
    /// This many records become durable, and all else is lost.
    Crash(u32),
    DiscardDisk,
}

/// Lists the possible crashes as pairs of lost records and unsent outputs. The node has `unsynced_records` to
/// lose. `outputs` holds the position of each pending output, and the number of records that it waits for.
fn crash_choices(unsynced_records: u32, outputs: &[(u32, u32)], crash_model: CrashModel) -> Vec<(u32, u32)> {
    let mut crash_choices = Vec::new();
    for lose in 0..=unsynced_records {
        let kept_records = unsynced_records - lose;
        // Outputs that wait for a lost record are never sent. The others form a prefix, of which any prefix
        // may be sent.
        let max_sent =
            outputs.iter().take_while(|(_, awaited_records)| *awaited_records <= kept_records).count();
        for sent in 0..=max_sent {
            // With a single cut, no record survives that was written after an output that never left.
            let is_one_cut =
                outputs.get(sent).is_none_or(|(_, awaited_records)| kept_records <= *awaited_records);
            if crash_model == CrashModel::Both || is_one_cut {
                crash_choices.push((lose, (outputs.len() - sent) as u32));
            }
        }
    }
    crash_choices
}
