//! Links that are slow for a whole run, also after the heal: the setting `network.slow_links`.
//!
//! Such a link is like a TCP connection with a large buffer. It carries one message at a time, in order, and
//! loses none for lack of room. So a needless copy of a long message delays all that follows it. The fault
//! `bandwidth` (`traffic.rs`) instead ends at the heal, and drops what would wait for long.
//!
//! A message has the length of its compact encoding, as between real nodes.
use std::{fmt, num::NonZeroU64, time::Duration};

use serde::Serialize;
use synod_protocol::{NodeId, Time, flow::Limits};

use crate::Config;
use crate::cluster::Packet;
use crate::config::{format_time, parse_positive, parse_time};
use crate::draw::nanos;
use crate::engine::{Engine, Event, node_index};
use crate::network::Delivery;

/// The speed of slow links: the setting `network.slow_links`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkSpeed {
    /// The speed in each direction, which must be above 0.
    pub bytes_per_second: u64,
    /// Only the links to this node are slow. `None`: all are.
    pub to: Option<NodeId>,
    /// The slow links also stand still again and again.
    pub pause: Option<LinkPause>,
}

/// The pauses of a slow link. They follow its bytes and not the clock, so each long transfer meets one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkPause {
    /// For this long, the link delivers nothing. It loses nothing either.
    pub lasts: Duration,
    /// The link carries this many bytes between two pauses.
    pub every: NonZeroU64,
}

/// Formats the speed as its setting spells it.
impl fmt::Display for LinkSpeed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.bytes_per_second)?;
        if let Some(node) = self.to {
            write!(f, " to {node}")?;
        }
        if let Some(LinkPause { lasts, every }) = self.pause {
            write!(f, " pausing {} every {every}", format_time(lasts))?;
        }
        Ok(())
    }
}

impl LinkSpeed {
    pub(crate) const SYNTAX: &str =
        "bytes per second: 2_000_000, \"2_000_000 to n3\", \"16000 pausing 500ms every 65536\", or none";

    pub(crate) fn parse(text: &str) -> Option<LinkSpeed> {
        let (text, pause) = match text.split_once(" pausing ") {
            Some((speed, pause)) => (speed, Some(LinkPause::parse(pause)?)),
            None => (text, None),
        };
        let (rate, to) = match text.split_once(" to n") {
            Some((rate, node)) => (rate, Some(NodeId(node.parse().ok().filter(|node| *node > 0)?))),
            None => (text, None),
        };
        Some(LinkSpeed { bytes_per_second: parse_positive(rate)?, to, pause })
    }

    /// Returns the nanoseconds for which these bytes occupy a link to this node, which has `carried` others.
    fn nanos_for(self, bytes: u64, carried: u64, to: NodeId) -> u64 {
        if self.to.is_some_and(|slow| slow != to) {
            return 0;
        }
        let sending = bytes.saturating_mul(1_000_000_000) / self.bytes_per_second;
        let Some(LinkPause { lasts, every }) = self.pause else { return sending };
        let pauses = (carried + bytes) / every - carried / every;
        sending.saturating_add(pauses.saturating_mul(nanos(lasts)))
    }
}

impl LinkPause {
    fn parse(text: &str) -> Option<LinkPause> {
        let (lasts, every) = text.split_once(" every ")?;
        Some(LinkPause { lasts: parse_time(lasts)?, every: NonZeroU64::new(parse_positive(every)?)? })
    }
}

#[derive(Clone)]
pub(crate) struct SlowLinks {
    speed: LinkSpeed,
    /// A run whose values are scaled down has smaller pieces too.
    piece_bytes: u64,
    keep_alives: &'static [&'static str],
    nodes: usize,
    links: Vec<Link>,
}

#[derive(Clone, Copy, Default)]
struct Link {
    /// When the link has sent everything that it was given.
    free_at: Time,
    /// No later message arrives before this time, whatever delay it draws.
    last_arrival: Time,
    bytes: u64,
    /// The last message, if it was a keep-alive, with its length and the time at which it was sent.
    keep_alive: Option<(Packet, u64, Time)>,
}

impl Link {
    /// Occupies the link for a message, and returns in how many nanoseconds that arrives.
    fn transmit(&mut self, now: Time, bytes: u64, speed: LinkSpeed, to: NodeId, delay: u64) -> u64 {
        let nanos = speed.nanos_for(bytes, self.bytes, to);
        self.bytes += bytes;
        self.free_at = Time(self.free_at.max(now).0.saturating_add(nanos));
        self.last_arrival = self.last_arrival.max(Time(self.free_at.0.saturating_add(delay)));
        self.last_arrival.0 - now.0
    }
}

impl SlowLinks {
    pub(crate) fn new(config: &Config, keep_alives: &'static [&'static str]) -> Option<Box<Self>> {
        let piece_bytes = config.client.value_bytes.map_or(Limits::PIECE_BYTES, |bytes| bytes / 16);
        let nodes = config.nodes as usize;
        Some(Box::new(SlowLinks {
            speed: config.network.slow_links?,
            piece_bytes: piece_bytes.clamp(MIN_PIECE_BYTES, Limits::PIECE_BYTES) as u64,
            keep_alives,
            nodes,
            links: vec![Link::default(); nodes * nodes],
        }))
    }

    /// Describes the link that has carried the most, given the bytes of the answered requests.
    pub(crate) fn usage(&self, delivered_bytes: u64) -> Option<LinkUsage> {
        let (index, link) = self.links.iter().enumerate().rev().max_by_key(|(_, link)| link.bytes)?;
        let node = |index: usize| NodeId(index as u32 + 1);
        let (from, to) = (node(index / self.nodes), node(index % self.nodes));
        (link.bytes > 0).then_some(LinkUsage { from, to, sent_bytes: link.bytes, delivered_bytes })
    }
}

/// Between smaller pieces, the keep-alives would take much of the link.
const MIN_PIECE_BYTES: usize = 256;

/// What the busiest link has carried in a run with `network.slow_links`, and what it had to carry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct LinkUsage {
    /// The sender on that link.
    pub from: NodeId,
    /// The receiver on that link.
    pub to: NodeId,
    /// The bytes of all messages that were put on the link.
    pub sent_bytes: u64,
    /// The bytes of the requests that were answered, and so were delivered to the state machine.
    pub delivered_bytes: u64,
}

impl fmt::Display for LinkUsage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let LinkUsage { from, to, sent_bytes, delivered_bytes } = *self;
        if delivered_bytes == 0 {
            return write!(f, "{from} sent {to} {sent_bytes} bytes, and no request was answered");
        }
        let ratio = sent_bytes as f64 / delivered_bytes as f64;
        write!(f, "{from} sent {to} {ratio:.1} bytes for each of the {delivered_bytes} in answered requests")
    }
}

impl Engine<'_> {
    /// Queues the arrival of a message between two nodes.
    #[inline(always)]
    pub(crate) fn carry_message(&mut self, packet: Packet, delivery: Delivery, event: impl Fn() -> Event) {
        let delivery = if self.slow_links.is_some() { self.transmit(event(), delivery) } else { delivery };
        self.schedule_arrivals(packet, delivery, event);
    }

    /// Adds the time on a slow link to a message's delay, and repeats a keep-alive between its pieces.
    #[cold]
    fn transmit(&mut self, event: Event, delivery: Delivery) -> Delivery {
        let (Some(slow), Event::Message(packet, from, to)) = (&mut self.slow_links, event) else {
            return delivery;
        };
        let link = &mut slow.links[node_index(from) * slow.nodes + node_index(to)];
        let previous = link.keep_alive.take();
        let Delivery::Carried { after: delay, duplicate_after } = delivery else { return delivery };

        let now = self.now;
        let mut rest = self.cluster.compact_length(packet.payload);
        // Links like TCP never repeat a message.
        if slow.keep_alives.contains(&self.cluster.kind(packet.payload)) && self.connections.is_none() {
            link.keep_alive = Some((packet, rest, now));
        }

        // A keep-alive of an earlier moment may have arrived already, and does not belong to this message.
        let mut copies = Vec::new();
        if let Some((keep_alive, keep_alive_bytes, sent_at)) = previous
            && sent_at == now
        {
            while rest > slow.piece_bytes {
                rest -= slow.piece_bytes;
                let bytes = slow.piece_bytes + keep_alive_bytes;
                copies.push((keep_alive, link.transmit(now, bytes, slow.speed, to, delay)));
            }
        }

        let after = link.transmit(now, rest, slow.speed, to, delay);
        for (keep_alive, after) in copies {
            self.carry_duplicate(after, Event::Message(keep_alive, from, to));
        }
        self.count_copies(from, to, packet.payload);
        Delivery::Carried { after, duplicate_after: duplicate_after.map(|more| after.saturating_add(more)) }
    }
}
