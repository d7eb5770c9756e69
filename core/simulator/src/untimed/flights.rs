//! The packets in flight in an untimed cluster, by link.
//!
//! A flight is a message, request or answer that has not arrived. It gets its packet id only when it leaves
//! its node, after the disk records before it are durable. An early send leaves at once. An `Address` names a
//! packet in flight by its link, its kind, and either its content's digest or its age: how many such packets
//! are newer.
use std::{collections::VecDeque, hash::Hash};

use synod_protocol::{Answer, Caller, Input, Node, NodeId, PacketId, Place};

use super::Address;
use super::links::Links;
use crate::hash::TraceHash;
use crate::sorted_map::SortedMap;

/// The messages, requests and answers that have not arrived. Their contents are stored apart from `index`, so
/// that the code which searches the index is not generic, and is compiled once.
#[derive(Clone)]
pub(super) struct Flights<N: Node> {
    pub(super) index: FlightIndex,
    /// The contents, by `Flight::content_index`. `None` marks a free slot.
    contents: Vec<Option<Content<N>>>,
    /// The free slots, which later packets reuse.
    free_indices: Vec<u32>,
}

/// The flights of each link, in the order of their sending.
#[derive(Clone, Default)]
pub(super) struct FlightIndex {
    links: Links<Vec<Flight>>,
    /// The ticket of the flight that is added next.
    pub(super) next_ticket: u64,
    /// The links of the latest tickets, the oldest first. They spare `since` a scan of all links.
    recent_links: VecDeque<Link>,
    in_flight: usize,
    /// The next ticket when nothing was last in flight. No flight has a lower one.
    first_ticket: u64,
}

const RECENT_LINKS: usize = 64;

/// The sender and the receiver.
pub(super) type Link = (Place, Place);

#[derive(Clone, Copy)]
pub(super) struct Flight {
    /// The id of the flight. Tickets ascend in the order of sending, across all links.
    pub(super) ticket: u64,
    /// The name of the message's type.
    pub(super) kind: &'static str,
    /// A hash of the content.
    pub(super) digest: u64,
    /// The packet's id, or `None` while it waits for its sender's records.
    pub(super) packet: Option<PacketId>,
    /// Whether it was sent early, or is a copy of such a message.
    pub(super) is_early: bool,
    /// The number of the disk from which its sender had booted.
    pub(super) disk: u64,
    content_index: u32,
}

impl Flight {
    fn address(&self, (from, to): Link) -> Address {
        Address { digest: Some(self.digest), ..Address::new(from, to, self.kind) }
    }
}

#[derive(Clone, Hash)]
pub(super) enum Content<N: Node> {
    Input(Input<N>),
    Answer(Caller, Answer<N::Response>),
}

/// Returns a hash that is the same on every machine.
pub(super) fn digest(content: &impl Hash) -> u64 {
    let mut hash = TraceHash::new(0);
    hash.add(content);
    hash.finish()
}

impl<N: Node> Flights<N> {
    pub(super) fn new() -> Self {
        Flights { index: FlightIndex::default(), contents: Vec::new(), free_indices: Vec::new() }
    }

    /// Puts a packet in flight, and returns its ticket.
    pub(super) fn add(
        &mut self,
        link: Link,
        kind: &'static str,
        digest: u64,
        packet: Option<PacketId>,
        content: Content<N>,
    ) -> u64 {
        let index = self.free_indices.pop().unwrap_or(self.contents.len() as u32);
        if index as usize == self.contents.len() {
            self.contents.push(None);
        }
        self.contents[index as usize] = Some(content);
        self.index.add(
            link,
            Flight { ticket: 0, kind, digest, packet, is_early: false, disk: 0, content_index: index },
        )
    }

    /// Adds a message that has left without waiting for records.
    pub(super) fn add_early(
        &mut self,
        link: Link,
        kind: &'static str,
        packet: PacketId,
        content: Content<N>,
    ) {
        let ticket = self.add(link, kind, digest(&content), Some(packet), content);
        if let Some(flight) = self.index.get_mut(link, ticket) {
            flight.is_early = true;
        }
    }

    pub(super) fn content(&self, flight: &Flight) -> Option<&Content<N>> {
        self.contents[flight.content_index as usize].as_ref()
    }

    /// Returns everything in flight to this node, the newest of each link first.
    pub(super) fn to(&self, node: NodeId) -> impl Iterator<Item = (Address, &Content<N>)> {
        let flights = self.index.to(node).into_iter();
        flights.filter_map(|(address, flight)| Some((address, self.content(&flight)?)))
    }

    pub(super) fn take(&mut self, link: Link, ticket: u64) -> Option<(Flight, Content<N>)> {
        let flight = self.index.take(link, ticket)?;
        self.free_indices.push(flight.content_index);
        Some((flight, self.contents[flight.content_index as usize].take()?))
    }
}

impl FlightIndex {
    /// Returns the flights of a link, oldest first.
    pub(super) fn on(&self, link: Link) -> &[Flight] {
        self.links.get(link).map_or(&[], Vec::as_slice)
    }

    /// Returns the address of the oldest flight of a link, by its age.
    pub(super) fn oldest(&self, link: Link) -> Option<Address> {
        let (from, to) = link;
        let (first, newer) = self.on(link).split_first()?;
        let age = newer.iter().filter(|flight| flight.kind == first.kind).count() as u32;
        Some(Address { older: age, ..Address::new(from, to, first.kind) })
    }

    /// Returns how many flights of its link are older than the one that the address names.
    pub(super) fn ahead_of(&self, address: &Address) -> usize {
        let flights = self.on((address.from, address.to));
        self.find(address).map_or(0, |named| flights.partition_point(|flight| flight.ticket < named.ticket))
    }

    /// Returns the ticket of the flight.
    fn add(&mut self, link: Link, flight: Flight) -> u64 {
        let ticket = self.next_ticket;
        self.next_ticket += 1;
        self.links.get_or_default(link).push(Flight { ticket, ..flight });
        self.in_flight += 1;

        if self.recent_links.len() == RECENT_LINKS {
            self.recent_links.pop_front();
        }
        self.recent_links.push_back(link);
        ticket
    }

    /// Finds the flight with the digest of the address. If there is none, `address.older` selects by age,
    /// with 0 for the newest.
    ///
    /// Among flights with equal digests, this prefers the one that needs the fewest records to be durable.
    /// That is the oldest, unless it still waits for its records and another was sent early.
    pub(super) fn find(&self, address: &Address) -> Option<&Flight> {
        if let Some(digest) = address.digest
            && let Some(flight) = self
                .on((address.from, address.to))
                .iter()
                .find(|flight| flight.digest == digest && flight.kind == address.kind)
        {
            let early = || self.of_kind(address).rev().find(|other| other.is_early && other.digest == digest);
            return if flight.packet.is_some() { Some(flight) } else { early().or(Some(flight)) };
        }
        self.of_kind(address).nth(address.older as usize)
    }

    /// Returns how many of its kind are newer than the one that the address names.
    pub(super) fn age(&self, address: &Address) -> Option<u32> {
        let ticket = self.find(address)?.ticket;
        self.of_kind(address).position(|flight| flight.ticket == ticket).map(|age| age as u32)
    }

    /// Returns everything on the same link and of the same kind, newest first.
    fn of_kind(&self, address: &Address) -> impl DoubleEndedIterator<Item = &Flight> {
        let flights = self.on((address.from, address.to));
        flights.iter().rev().filter(|flight| flight.kind == address.kind)
    }

    fn to(&self, node: NodeId) -> Vec<(Address, Flight)> {
        let links = self.links.iter().filter(|((_, to), _)| *to == Place::Node(node));
        let flights = links
            .flat_map(|(link, flights)| flights.iter().rev().map(|flight| (flight.address(*link), *flight)));
        flights.collect()
    }

    /// Returns the flights of the selected links from this ticket on, in the order of their sending.
    pub(super) fn since(&self, ticket: u64, is_selected: &dyn Fn(Link) -> bool) -> Vec<Address> {
        let ticket = ticket.max(self.first_ticket);
        let count = self.next_ticket.saturating_sub(ticket) as usize;
        let Some(start) = self.recent_links.len().checked_sub(count) else {
            return self.since_by_scan(ticket, is_selected);
        };

        let mut addresses = Vec::with_capacity(count);
        for (ticket, &link) in (ticket..).zip(self.recent_links.range(start..)) {
            let flights = self.on(link);
            if let Ok(index) = flights.binary_search_by_key(&ticket, |flight| flight.ticket)
                && is_selected(link)
            {
                addresses.push(flights[index].address(link));
            }
        }
        addresses
    }

    fn since_by_scan(&self, ticket: u64, is_selected: &dyn Fn(Link) -> bool) -> Vec<Address> {
        let mut all = Vec::new();
        for (link, flights) in
            self.links.iter().filter(|(link, flights)| !flights.is_empty() && is_selected(*link))
        {
            let newer = flights.iter().rev().take_while(|flight| flight.ticket >= ticket);
            all.extend(newer.map(|flight| (flight.ticket, *link, flight)));
        }

        all.sort_unstable_by_key(|(ticket, ..)| *ticket);
        all.into_iter().map(|(_, link, flight)| flight.address(link)).collect()
    }

    /// Returns every flight's ticket, and its address by age.
    pub(super) fn by_age(&self) -> Vec<(u64, Address)> {
        let mut all = Vec::new();
        for ((from, to), flights) in self.links.iter() {
            let mut newer = SortedMap::<&str, u32>::default();
            for flight in flights.iter().rev() {
                let age = newer.get_or_default(flight.kind);
                all.push((flight.ticket, Address { older: *age, ..Address::new(*from, *to, flight.kind) }));
                *age += 1;
            }
        }
        all.sort_unstable_by_key(|(ticket, _)| *ticket);
        all
    }

    pub(super) fn get_mut(&mut self, link: Link, ticket: u64) -> Option<&mut Flight> {
        let flights = self.links.get_mut(link)?;
        let index = flights.binary_search_by_key(&ticket, |flight| flight.ticket).ok()?;
        Some(&mut flights[index])
    }

    fn take(&mut self, link: Link, ticket: u64) -> Option<Flight> {
        let flights = self.links.get_mut(link)?;
        let index = flights.binary_search_by_key(&ticket, |flight| flight.ticket).ok()?;

        self.in_flight -= 1;
        if self.in_flight == 0 {
            self.first_ticket = self.next_ticket;
        }
        Some(flights.remove(index))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Draws, Site};

    #[test]
    fn the_recent_links_give_the_same_flights_as_a_scan() {
        let mut draws = Draws::new(1, Site::Swarm, 0, 0);
        let mut index = FlightIndex::default();
        let mut flying = Vec::new();
        for step in 0..1_000 {
            // The network fills and drains in turns.
            if flying.is_empty() || draws.chance(if step % 400 < 150 { 0.8 } else { 0.2 }) {
                let link = (Place::Network, Place::Node(NodeId(draws.below(3) as u32)));
                let flight = Flight {
                    ticket: 0,
                    kind: "",
                    digest: step,
                    packet: None,
                    is_early: false,
                    disk: 0,
                    content_index: 0,
                };
                flying.push((link, index.add(link, flight)));
            } else {
                let (link, ticket) = flying.swap_remove(draws.below(flying.len() as u64) as usize);
                index.take(link, ticket);
            }

            let is_selected = |(_, to): Link| to != Place::Node(NodeId(0));
            for ticket in [0, index.next_ticket.saturating_sub(draws.below(80))] {
                assert_eq!(index.since(ticket, &is_selected), index.since_by_scan(ticket, &is_selected));
            }
        }
    }
}
