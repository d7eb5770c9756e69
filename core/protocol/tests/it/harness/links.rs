//! Links between nodes and clients.
//!
//! This is part of the harness that tests the contract checker. Each `Wrong` is a deliberate bug that the
//! checker must catch, and at most one is enabled. The numbers 77, 77,777 and 1000 are arbitrary corruptions.
use std::borrow::Cow;

use synod_protocol::*;

use super::{Checked, Harness, NODES, Payload};
use crate::{
    toy::{Request, Toy, ToyMessage},
    wrong::Wrong,
};

impl<O: Observer<Toy>> Harness<O> {
    /// Puts a packet in flight.
    pub(super) fn post(&mut self, to: Place, payload: Payload) -> PacketId {
        if self.newest_packet == 0 || !self.has_bug_once_in(9, Wrong::ReusesPacketNumber) {
            self.newest_packet += 1;
        }
        let packet = PacketId(self.newest_packet);
        self.in_flight.push((packet, to, payload));
        packet
    }

    /// Delivers a random packet, or drops it if its receiver is down or no longer waits for it.
    pub(super) fn deliver(&mut self) -> Checked {
        if self.has_bug_once_in(9, Wrong::InventsMessage) {
            let invented = Input::Message(NodeId(1), ToyMessage::Probe);
            let packet = PacketId(self.newest_packet + 1);
            return if self.nodes[1].is_some() { self.step(1, Some(packet), invented) } else { Ok(()) };
        }

        let Some(nth) = self.pick() else { return Ok(()) };
        let (packet, mut to, mut payload) = self.in_flight[nth].clone();
        if !self.has_bug(Wrong::DeliversTwice) {
            self.in_flight.swap_remove(nth);
        }

        // Some bugs alter or misroute the packet on its way.
        match (&mut payload, self.wrong) {
            (Payload::Input(Input::Message(_, message)), Some(Wrong::AltersMessage)) => {
                *message = ToyMessage::Copy(77);
            }
            (Payload::Input(Input::Message(from, _)), Some(Wrong::AltersSender)) => from.0 += 1,
            (Payload::Input(Input::Request(_, request)), Some(Wrong::AltersRequest)) => {
                *request = Request::Put(77);
            }
            (Payload::Answer(_, answer), Some(Wrong::AltersAnswer)) => *answer = Answer::Done(77_777),
            _ => {}
        }
        if let (Place::Node(NodeId(id)), Some(Wrong::MisroutesPacket)) = (to, self.wrong) {
            to = Place::Node(NodeId(id % NODES as u32 + 1));
        }

        match (to, payload) {
            (Place::Node(NodeId(id)), Payload::Input(input)) => {
                let i = id as usize - 1;
                if self.nodes[i].is_some() || self.has_bug(Wrong::DeliversToDown) {
                    return self.step(i, Some(packet), input);
                }
            }
            (_, Payload::Answer(caller, answer)) => {
                let client = &mut self.clients[caller.client.0 as usize - 1];
                let waits = client.open && client.number == caller.number;
                if waits || self.wrong == Some(Wrong::AnswersClosedCall) {
                    // A redirect leaves the call open, and a result ends it.
                    client.open &= matches!(answer, Answer::Elsewhere(_));
                    let mut client = caller.client;
                    if self.has_bug(Wrong::ReturnsToAnotherClient) {
                        client.0 += 1;
                    }
                    let what = StepKind::Returned { packet, caller, answer: Cow::Owned(answer) };
                    return self.emit(Place::Client(client), what);
                }
            }
            _ => {}
        }
        self.emit(Place::Network, StepKind::Dropped { packet, why: Loss::Down })
    }

    pub(super) fn lose(&mut self) -> Checked {
        let Some(nth) = self.pick() else { return Ok(()) };
        let mut packet = self.in_flight.swap_remove(nth).0;
        if self.has_bug(Wrong::DropsWhatArrived) {
            packet.0 += 1000;
        }
        let place = if self.has_bug(Wrong::DropsAtANode) { Place::Node(NodeId(1)) } else { Place::Network };
        self.emit(place, StepKind::Dropped { packet, why: Loss::Lost })
    }

    pub(super) fn repeat(&mut self) -> Checked {
        let Some(nth) = self.pick() else { return Ok(()) };
        let (mut packet, to, payload) = self.in_flight[nth].clone();
        if self.has_bug(Wrong::DuplicatesWhatArrived) {
            packet.0 += 1000;
        }
        let twin = self.post(to, payload);
        self.emit(Place::Network, StepKind::Duplicated { packet, twin })
    }

    fn pick(&mut self) -> Option<usize> {
        let packets = self.in_flight.len() as u64;
        (packets > 0).then(|| self.random_below(packets) as usize)
    }
}
