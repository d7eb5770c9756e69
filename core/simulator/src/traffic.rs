//! Traffic shaping in the simulated network: limited bandwidth, clogs (which hold a node's messages for a
//! while), filters that drop one kind of message, and deliveries by priority. These apply after a message's
//! ordinary loss and delay (`Delivery`) have been drawn. Only runs that use one of them have a [`Traffic`].
//!
//! Priorities belong to links and not to messages, because the messages of a link then keep their order, as
//! the steps of a thread do in PCT (Burckhardt et al. 2010). A message is overtaken by those of other links,
//! and that is where bugs of ordering between nodes are.
use std::collections::VecDeque;

use synod_protocol::{NodeId, Time};

use crate::Fault;
use crate::cluster::{Cluster, Packet, Payload};
use crate::config::{Config, Network, Priorities};
use crate::draw::{DrawKey, DrawRange, Site};
use crate::engine::{Engine, Event};
use crate::network::Delivery;
use crate::stored::{DrawId, Route};

#[derive(Clone)]
pub(crate) struct Traffic {
    nodes: usize,
    /// The bytes per second of each link.
    bandwidth: Option<u64>,
    links: Vec<Link>,
    /// The latest end of any clog so far.
    clogged_until: Time,
    filters: Vec<Filter>,
    /// The kinds of messages that were sent, in the order of their first messages.
    pub(crate) kinds: Vec<&'static str>,
    /// Cache of known kinds, indexed by the length of the name, compared by pointer.
    cached_kinds: [&'static str; CACHED_KINDS],
    pool: Option<PriorityPool>,
    /// The messages on clogged links, oldest first.
    held: Vec<Held>,
}

/// A message on a clogged link. Its delay begins when the clog ends.
#[derive(Clone)]
struct Held {
    link: usize,
    packet: Packet,
    delivery: Delivery,
    event: Event,
}

#[derive(Clone, Copy)]
struct Link {
    /// When the link has sent everything that it was given. Only for bandwidth.
    free_at: Time,
    clogged_until: Time,
}

/// Loses messages of one kind on all links from and to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Filter {
    pub(crate) kind: String,
    pub(crate) node: NodeId,
}

/// The bytes of a packet's headers, which count beside the JSON of the message.
const HEADER_BYTES: u64 = 64;
/// A message that would wait longer than this for bandwidth is lost. In nanoseconds.
const MAX_BACKLOG_NS: u64 = 1_000_000_000;
/// A power of two, so that the index is quick to compute.
const CACHED_KINDS: usize = 16;

/// The independent random streams for deliveries by priority.
const CHANGE_POINT_STREAM: u64 = 0;
const LINK_PRIORITY_STREAM: u64 = 1;
const INTERVAL_STREAM: u64 = 2;

impl Traffic {
    /// Returns `None` if the run uses none of these features.
    pub(crate) fn new(config: &Config) -> Option<Box<Self>> {
        let is_needed = config.network.bandwidth.is_some()
            || config.network.priorities.is_some()
            || [Fault::Clog, Fault::Filter].into_iter().any(|fault| config.uses_fault(fault));
        is_needed.then(|| Traffic::new_unconditionally(config))
    }

    /// Creates the traffic model even if the run uses none of its features. A run that is recorded for
    /// shrinking needs it, because each message's delay is logged here.
    pub(crate) fn new_unconditionally(config: &Config) -> Box<Self> {
        let nodes = config.nodes as usize;
        let link = Link { free_at: Time::ZERO, clogged_until: Time::ZERO };
        Box::new(Traffic {
            nodes,
            bandwidth: config.network.bandwidth,
            links: vec![link; nodes * nodes],
            clogged_until: Time::ZERO,
            filters: Vec::new(),
            kinds: Vec::new(),
            cached_kinds: [""; CACHED_KINDS],
            pool: PriorityPool::new(config),
            held: Vec::new(),
        })
    }

    /// Makes all links from and to a node hold their messages until this time.
    pub(crate) fn clog(&mut self, node: NodeId, until: Time) {
        let node = node.0 as usize - 1;
        self.clogged_until = self.clogged_until.max(until);
        for other in 0..self.nodes {
            for link in [node * self.nodes + other, other * self.nodes + node] {
                let clogged_until = &mut self.links[link].clogged_until;
                *clogged_until = until.max(*clogged_until);
            }
        }
    }

    pub(crate) fn filter(&mut self, filter: Filter) {
        self.filters.push(filter);
    }

    pub(crate) fn unfilter(&mut self, filter: &Filter) {
        if let Some(index) = self.filters.iter().position(|other| other == filter) {
            self.filters.remove(index);
        }
    }

    /// Returns whether a filter, a clog, the bandwidth or priorities may change the delivery of a message
    /// now. Remembers the kind of the message in any case, because filters are drawn among the kinds that
    /// were sent.
    #[inline]
    pub(crate) fn interferes(&mut self, now: Time, kind: &'static str) -> bool {
        // A kind is nearly always the same string constant, so comparing its address avoids a search.
        if !std::ptr::eq(self.cached_kinds[kind.len() % CACHED_KINDS], kind) {
            self.remember(kind);
        }
        self.bandwidth.is_some()
            || self.pool.is_some()
            || !self.filters.is_empty()
            || self.clogged_until > now
    }

    #[cold]
    fn remember(&mut self, kind: &'static str) {
        self.cached_kinds[kind.len() % CACHED_KINDS] = kind;
        if !self.kinds.contains(&kind) {
            self.kinds.push(kind);
        }
    }

    /// Changes the delivery that the link model has drawn for a message: a filter may lose the message, and
    /// limited bandwidth delays it.
    fn delivery(
        &mut self,
        now: Time,
        from: NodeId,
        to: NodeId,
        (cluster, message): (&dyn Cluster, Payload),
        delivery: Delivery,
    ) -> Delivery {
        let Delivery::Carried { mut after, mut duplicate_after } = delivery else { return Delivery::Lost };
        let kind = cluster.kind(message);
        if self.filters.iter().any(|filter| filter.kind == kind && [from, to].contains(&filter.node)) {
            return Delivery::Lost;
        }

        let link = &mut self.links[(from.0 as usize - 1) * self.nodes + to.0 as usize - 1];
        if let Some(bandwidth) = self.bandwidth {
            let begins = link.free_at.max(now);
            let transmission_ns = (HEADER_BYTES + cluster.json_length(message)) * 1_000_000_000 / bandwidth;
            let added_delay_ns = begins.0 + transmission_ns - now.0;
            // The link's send queue is full, so the message is dropped. An idle link still accepts a message
            // whose transmission alone exceeds the limit.
            if added_delay_ns > MAX_BACKLOG_NS.max(transmission_ns) {
                return Delivery::Lost;
            }
            link.free_at = Time(begins.0 + transmission_ns);
            after += added_delay_ns;
            duplicate_after = duplicate_after.map(|after| after + added_delay_ns);
        }
        Delivery::Carried { after, duplicate_after }
    }

    /// Returns how many messages wait for their turn by priority or for the end of a clog.
    pub(crate) fn waiting(&self) -> usize {
        self.held.len() + self.pool.as_ref().map_or(0, |pool| pool.waiting)
    }
}

/// Delivers messages between nodes one at a time. The next one is always the oldest on the link with the
/// highest priority (PCT, Burckhardt et al. 2010, with links in place of threads). Priorities are random, and
/// at a few random deliveries, the change points, the leading link drops to the lowest priority. So a bug
/// that needs d ordering constraints is found with a probability that falls with d, and not with the length
/// of the run.
#[derive(Clone)]
struct PriorityPool {
    /// The messages of each link, oldest first.
    links: Vec<VecDeque<Event>>,
    priorities: Vec<u64>,
    /// The numbers of the deliveries before which a link falls behind, in descending order.
    change_points: Vec<u64>,
    deliveries: u64,
    waiting: usize,
    /// The range of the time between two deliveries. `key` seeds the draws from it.
    interval: DrawRange,
    key: DrawKey,
}

impl PriorityPool {
    fn new(config: &Config) -> Option<Self> {
        let priorities = config.network.priorities.as_ref()?;
        // Deliveries by priority take no time on a link, so they would bypass a slow one.
        if config.network.slow_links.is_some() {
            return None;
        }

        Some(PriorityPool {
            links: (0..config.nodes.pow(2)).map(|_| VecDeque::new()).collect(),
            priorities: random_priorities(config, priorities.change_points),
            change_points: random_change_points(config.seed, priorities),
            deliveries: 0,
            waiting: 0,
            interval: DrawRange::new(&priorities.slot),
            key: DrawKey::new(config.seed, Site::Priority, INTERVAL_STREAM, 0),
        })
    }

    fn add(&mut self, link: usize, event: Event) {
        self.links[link].push_back(event);
        self.waiting += 1;
    }

    fn next(&mut self) -> Option<Event> {
        self.deliveries += 1;
        while self.change_points.last() == Some(&self.deliveries) {
            self.change_points.pop();
            if let Some(link) = self.highest() {
                // The number of remaining change points is below every initial priority, and below that of
                // each link that was demoted before.
                self.priorities[link] = self.change_points.len() as u64;
            }
        }

        let link = self.highest()?;
        let event = self.links[link].pop_front();
        self.waiting -= 1;
        event
    }

    /// Returns the link with the highest priority that has a message.
    fn highest(&self) -> Option<usize> {
        let mut highest: Option<usize> = None;
        for (link, waiting) in self.links.iter().enumerate() {
            let is_higher = highest.is_none_or(|other| self.priorities[link] >= self.priorities[other]);
            if is_higher && !waiting.is_empty() {
                highest = Some(link);
            }
        }
        highest
    }

    fn next_delivery_time(&self, now: Time) -> Time {
        let random_bits = self.key.bits(self.deliveries);
        let interval_ns = self.interval.at(random_bits);
        Time(now.0 + interval_ns.max(1))
    }
}

/// Draws the deliveries at which a link drops to the lowest priority, from the first `priorities.among` ones.
fn random_change_points(seed: u64, priorities: &Priorities) -> Vec<u64> {
    let key = DrawKey::new(seed, Site::Priority, CHANGE_POINT_STREAM, 0);
    let delivery_numbers = DrawRange::of(1, priorities.among.max(1).saturating_add(1));
    let mut points: Vec<u64> =
        (0..priorities.change_points).map(|k| delivery_numbers.at(key.bits(k.into()))).collect();
    points.sort_unstable_by(|a, b| b.cmp(a));
    points
}

/// Draws a priority for each link. All are above the priorities of links that have fallen behind.
fn random_priorities(config: &Config, change_points: u32) -> Vec<u64> {
    let priority = |link| {
        u64::from(change_points)
            + (DrawKey::new(config.seed, Site::Priority, LINK_PRIORITY_STREAM, link).bits(0) >> 1)
    };
    (0..u64::from(config.nodes).pow(2)).map(priority).collect()
}

impl Engine<'_> {
    /// Sends a message between nodes over a link that may hold it.
    pub(crate) fn carry_in_traffic(&mut self, packet: Packet, from: NodeId, to: NodeId, delivery: Delivery) {
        let now = self.now;
        let link = self.links.cuts.index(from, to);
        let Some(traffic) = &mut self.traffic else { return };
        let mut delivery = traffic.delivery(now, from, to, (&self.cluster, packet.payload), delivery);
        let is_held = traffic.links[link].clogged_until > now && delivery != Delivery::Lost;
        let is_pooled = traffic.pool.is_some() && delivery != Delivery::Lost;

        // The deviation log records each packet's delay or loss, so that a timed run can be shrunk.
        if let Some(log) = &mut self.deviation_log {
            let route = Route::Message { from: from.0.into(), to: to.0.into() };
            // The log identifies a message by its link, and by its number among the messages sent on that
            // link.
            let log_key = DrawId::of_packet(route, self.links.lanes[link].sent() - 1);
            // The delay of a waiting packet is known only at its release. For any other, a replay may replace
            // the drawn delivery.
            if is_held {
                log.hold(packet.id, log_key, now);
            } else if is_pooled {
                log.hold_for_priority(packet.id, log_key, now, delivery);
            } else {
                delivery = log.packet(log_key, delivery);
            }
        }

        let event = Event::Message(packet, from, to);
        if is_held {
            return traffic.held.push(Held { link, packet, delivery, event });
        }
        match (&mut traffic.pool, delivery) {
            (Some(pool), Delivery::Carried { duplicate_after, .. }) => {
                pool.add(link, event);
                // `Event::Deliver` calls `deliver`, which schedules the next one. So only the first waiting
                // message has to start them.
                if pool.waiting == 1 {
                    self.queue.push(pool.next_delivery_time(now), Event::Deliver);
                }
                if let Some(after) = duplicate_after {
                    self.carry_duplicate(after, event);
                }
            }
            _ => self.carry_message(packet, delivery, || event),
        }
    }

    /// Delivers the next message by priority.
    pub(crate) fn deliver(&mut self) {
        let Some(pool) = self.traffic.as_mut().and_then(|traffic| traffic.pool.as_mut()) else { return };
        let Some(event) = pool.next() else { return };
        if let (Some(log), Some(packet)) = (&mut self.deviation_log, event.packet()) {
            log.release_by_priority(packet.id, self.now);
        }
        if pool.waiting > 0 {
            self.queue.push(pool.next_delivery_time(self.now), Event::Deliver);
        }
        self.queue.push(self.now, event);
    }

    /// Called when a clog ends. Sends the messages that were held on links which no other clog holds.
    pub(crate) fn release_held(&mut self) {
        let Some(traffic) = &mut self.traffic else { return };
        let links = &traffic.links;
        let now = self.now;
        let freed: Vec<_> =
            traffic.held.extract_if(.., |held| links[held.link].clogged_until <= now).collect();
        for held in freed {
            self.release(held);
        }
    }

    fn release(&mut self, Held { packet, delivery, event, .. }: Held) {
        if let Some(log) = &mut self.deviation_log {
            log.release(packet.id, self.now, delivery);
        }
        self.carry_message(packet, delivery, || event);
    }

    /// Ends clogs, filters, limited bandwidth and priorities, and delivers all messages that waited for them.
    pub(crate) fn end_traffic_shaping(&mut self) {
        let Some(mut traffic) = self.traffic.take() else { return };
        for held in std::mem::take(&mut traffic.held) {
            self.release(held);
        }

        for event in traffic.pool.into_iter().flat_map(|pool| pool.links).flatten() {
            let loopback_delay = self.config.network.to_self;
            let at = self.now.after(loopback_delay);
            if let (Some(log), Some(packet)) = (&mut self.deviation_log, event.packet()) {
                log.release_by_priority(packet.id, at);
            }
            self.queue.push(at, event);
        }

        if self.deviation_log.is_some() {
            // The deviation log sees the messages of the liveness phase, too.
            let network = Network { bandwidth: None, priorities: None, ..self.config.network.clone() };
            self.traffic = Some(Traffic::new_unconditionally(&Config { network, ..self.config.clone() }));
        }
    }
}
