//! The fault `old-disk`: a machine whose disk was replaced boots again from the old disk, and runs beside its
//! replacement.
//!
//! For example, if n2 of three nodes was replaced, the old disk runs as process 4. Processes 2 and 4 send as
//! n2, and each message to n2 is in flight to both. A correct algorithm must ignore the old process. So
//! before each later delivery, the cluster asks the receiver whether it rejects messages from the sender's
//! disk ([`Node::fences`]). A node's disks are numbered from 0.
use synod_protocol::{
    DiskId, Input, Node, NodeId, Observer, Place, StepKind,
    fault::{Fault, FaultEvent, InjectedFault},
    liars::Liars,
};

use super::{UntimedCluster, node_index};
use crate::assertion::describe_input;
use crate::untimed::flights::Link;
use synod_protocol_harness::panics::catch_node_panic;

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    /// Returns the number of processes, not counting that of an old disk.
    #[doc(hidden)]
    pub fn size(&self) -> usize {
        self.nodes.len() - usize::from(self.old_disk_of.is_some())
    }

    /// Returns whether a replaced disk may boot as this process, which must be the one after the last.
    /// Links like TCP rule the fault out, because they promise one ordered stream for each peer.
    pub(super) fn is_free_for_old_disk(&self, process: NodeId) -> bool {
        let has_byzantine_nodes = self.liars != 0;
        let is_next_process = node_index(process) == self.nodes.len();
        let has_replaced_disk = self.replaced.is_some();
        is_next_process && has_replaced_disk && !has_byzantine_nodes && !self.has_connections()
    }

    /// Adds a process for the disk that was replaced last. The process is down until it is booted.
    #[cold]
    pub(super) fn add_old_disk(&mut self) {
        let Some((id, old_machine)) = self.replaced.take() else { return };
        // Byzantine twins are also two processes with one id, so their routing is reused.
        self.effects.set_liars(&Liars::with_twins(self.nodes.len() as u32, &[id]));
        self.old_disk_of = Some(id);

        self.nodes.push(None);
        self.hosts.push(old_machine);

        let event = FaultEvent::Began(InjectedFault::new(Fault::OldDisk, &[id]));
        self.emit(Place::Network, StepKind::fault(event));
    }

    /// Tags the message that was just sent with its sender's disk, because that disk may be replaced before
    /// the message arrives.
    pub(super) fn set_sender_disk(&mut self, link: Link, disk_number: u64) {
        let in_flight = &mut self.flights.index;
        // Tickets number the packets in the order of sending.
        if disk_number > 0
            && let Some(packet) = in_flight.get_mut(link, in_flight.next_ticket - 1)
        {
            packet.disk = disk_number;
        }
    }

    /// Returns whether the receiver refuses this input from that disk of its sender.
    pub(super) fn is_fenced(&mut self, to: NodeId, disk_number: u64, input: &Input<N>) -> bool {
        let (Some(id), Input::Message(from, message)) = (self.old_disk_of, input) else { return false };
        let Some(node) = &self.nodes[node_index(to)] else { return false };
        // The receiver sees the old process under the id of its node.
        let from = if self.nodes().old_disk() == Some(*from) { id } else { *from };
        // A panic in the algorithm's code is caught, and reported as a violation.
        catch_node_panic(|| node.fences(from, DiskId::new(disk_number), message)).unwrap_or_else(|panic| {
            self.assertion_failed(to, Some(&describe_input(&self.observer, input)), panic);
            true
        })
    }
}
