//! The fault `old-disk`: a disk that was replaced boots again, and runs beside its replacement.
//!
//! A place is the number of a process in the cluster, and usually equals its node id.
//! The second process gets the place after the last node. Messages are routed as for the twin of a Byzantine node: both processes send
//! under one id, and each message to that id is in flight to both. From then on, the cluster asks [`Node::fences`] before each delivery.
use synod_protocol::{
    DiskId, Input, Node, NodeId, Observer, Place, StepKind, compat,
    fault::{FaultEvent, FaultKind, InjectedFault},
    liars::Liars,
};

use super::{UntimedCluster, node_index};
use crate::assertion::{describe_input, inside_node};
use crate::untimed::flights::Link;

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    /// Returns the number of places without that of an old disk.
    pub(in crate::untimed) fn size(&self) -> usize {
        self.nodes.len() - usize::from(self.old_disk_of.is_some())
    }

    /// Returns whether a replaced disk may boot at this place.
    /// Links like TCP rule the fault out, because they promise one ordered stream for each peer.
    pub(super) fn is_free_for_old_disk(&self, place: NodeId) -> bool {
        node_index(place) == self.nodes.len()
            && self.replaced.is_some()
            && self.liars == 0
            && !self.has_connections()
    }

    /// Gives the disk that was replaced last a place, at which it is down.
    #[cold]
    pub(super) fn add_old_disk(&mut self) {
        let Some((id, host)) = self.replaced.take() else { return };
        self.effects.set_liars(&Liars::with_twins(self.nodes.len() as u32, &[id]));
        self.old_disk_of = Some(id);
        self.nodes.push(None);
        self.hosts.push(host);
        let event = FaultEvent::Began(InjectedFault::new(FaultKind::OldDisk, &[id]));
        let what = StepKind::Fault { what: compat::fault_text(&event).into() };
        self.emit_with(Place::Network, what, Some(&event));
    }

    /// Notes the sender's disk on the message that was added last, because the message may outlast that disk.
    pub(super) fn set_sender_disk(&mut self, link: Link, disk: u64) {
        let list = &mut self.flights.list;
        if disk > 0
            && let Some(flight) = list.get_mut(link, list.next_ticket - 1)
        {
            flight.disk = disk;
        }
    }

    /// Returns whether the receiver refuses this input from that disk of its sender.
    pub(super) fn is_fenced(&mut self, to: NodeId, disk: u64, input: &Input<N>) -> bool {
        let (Some(id), Input::Message(from, message)) = (self.old_disk_of, input) else { return false };
        let Some(node) = &self.nodes[node_index(to)] else { return false };
        let from = if self.nodes().old_disk() == Some(*from) { id } else { *from };
        inside_node(|| node.fences(from, DiskId::new(disk), message)).unwrap_or_else(|assertion| {
            self.assertion_failed(to, Some(&describe_input(&self.observer, input)), &assertion);
            true
        })
    }
}
