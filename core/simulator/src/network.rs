//! The simulated network's links: whether a packet is lost or duplicated, how long it takes, and which links
//! are cut.
//!
//! Each direction of a link has its own random streams (`DrawKey`), of which `bits(n)` returns the nth
//! number. The draws for a packet thus depend only on the seed, its link and its position on that link, and
//! not on the traffic elsewhere.
use std::ops::Range;
use std::time::Duration;

use synod_protocol::NodeId;
use synod_protocol::distribution::{exponential, logarithm};

use crate::config::{Config, Delay};
use crate::draw::{DrawKey, DrawRange, Probability, Site, nanos};

/// One direction of a link, with its count of packets and its random streams.
#[derive(Clone, Debug)]
pub(crate) struct Lane {
    sent: u64,
    delay: DrawKey,
    loss: DrawKey,
    duplication: DrawKey,
}

/// What the network does with a packet: it loses the packet, or delivers it after this many nanoseconds,
/// perhaps with a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Delivery {
    Lost,
    Carried { after: u64, duplicate_after: Option<u64> },
}

/// This bit is set in the number of an end that is a client, so that it is never the number of a node.
const CLIENT_BIT: u64 = 1 << 32;

/// A sender or a receiver of packets.
#[derive(Clone, Copy, Debug)]
pub(crate) enum End {
    Node(NodeId),
    Client(u32),
    /// Any node. A client has one lane to all nodes and one from them.
    AnyNode,
}

impl Lane {
    pub(crate) fn new(seed: u64, from: End, to: End) -> Lane {
        let number = |end| match end {
            End::AnyNode => 0,
            End::Node(id) => u64::from(id.0),
            End::Client(id) => CLIENT_BIT | u64::from(id),
        };
        let key = |site| DrawKey::new(seed, site, number(from), number(to));
        Lane { sent: 0, delay: key(Site::Delay), loss: key(Site::Loss), duplication: key(Site::Duplication) }
    }

    /// Returns how many packets were sent on this lane.
    pub(crate) fn sent(&self) -> u64 {
        self.sent
    }
}

/// The links between nodes.
#[derive(Clone, Debug)]
pub(crate) struct Links {
    /// The lane of each ordered pair of nodes, indexed by [`Cuts::index`].
    pub(crate) lanes: Vec<Lane>,
    pub(crate) cuts: Cuts,
    pub(crate) model: LinkModel,
    pub(crate) next_packet: u64,
}

impl Links {
    pub(crate) fn new(config: &Config) -> Links {
        let ends = || (1..=config.nodes).map(|id| End::Node(NodeId(id)));
        let from = |from| ends().map(move |to| Lane::new(config.seed, from, to));
        Links {
            lanes: ends().flat_map(from).collect(),
            cuts: Cuts::none(config.nodes),
            model: LinkModel::new(config),
            next_packet: 0,
        }
    }
}

/// How often links lose and repeat packets, and how long packets take.
#[derive(Clone, Debug)]
pub(crate) struct LinkModel {
    loss: Probability,
    duplication: Probability,
    delay: DelaySampler,
}

#[derive(Clone, Debug)]
enum DelaySampler {
    Uniform(DrawRange),
    Exponential { min: u64, mean: u64, max: u64 },
    Bimodal { near: DrawRange, far: DrawRange, far_chance: Probability },
}

impl LinkModel {
    pub(crate) fn new(config: &Config) -> LinkModel {
        let delay = match &config.network.delay {
            Delay::Uniform(range) => DelaySampler::Uniform(DrawRange::new(range)),
            Delay::Exponential { least, mean, most } => {
                DelaySampler::Exponential { min: nanos(*least), mean: nanos(*mean), max: nanos(*most) }
            }
            Delay::Bimodal { near, far, far_probability } => DelaySampler::Bimodal {
                near: DrawRange::new(near),
                far: DrawRange::new(far),
                far_chance: Probability::new(*far_probability),
            },
        };
        LinkModel {
            loss: Probability::new(config.network.loss),
            duplication: Probability::new(config.network.duplication),
            delay,
        }
    }

    /// Returns the links after a heal: nothing is lost or repeated, and no packet takes long.
    pub(crate) fn fault_free(config: &Config) -> LinkModel {
        LinkModel {
            loss: Probability::NEVER,
            duplication: Probability::NEVER,
            delay: DelaySampler::Uniform(DrawRange::new(&config.network.delay.fault_free_range())),
        }
    }

    /// Draws what happens to the next packet of this lane.
    #[inline(always)]
    pub(crate) fn delivery(&self, lane: &mut Lane) -> Delivery {
        let packet = lane.sent;
        lane.sent += 1;
        if self.loss.is_possible() && self.loss.hits(lane.loss.bits(packet)) {
            return Delivery::Lost;
        }

        let is_duplicated =
            self.duplication.is_possible() && self.duplication.hits(lane.duplication.bits(packet));
        let duplicate_after = is_duplicated.then(|| self.duplicate_after(lane, packet));
        Delivery::Carried { after: self.delay.sample(lane.delay, packet, ORIGINAL_OFFSET), duplicate_after }
    }

    #[cold]
    fn duplicate_after(&self, lane: &Lane, packet: u64) -> u64 {
        self.delay.sample(lane.delay, packet, DUPLICATE_OFFSET)
    }
}

/// Each packet owns four numbers of its lane's delay stream: two for itself, and two for its duplicate.
const ORIGINAL_OFFSET: u64 = 0;
const DUPLICATE_OFFSET: u64 = 2;

impl DelaySampler {
    /// Draws a packet's delay in nanoseconds. `offset` selects the original or its duplicate.
    #[inline(always)]
    fn sample(&self, key: DrawKey, packet: u64, offset: u64) -> u64 {
        let draw = packet << 2 | offset;
        match self {
            DelaySampler::Uniform(range) => range.at(key.bits(draw)),
            DelaySampler::Exponential { min, mean, max } => {
                min.saturating_add(exponential_nanos(key.bits(draw), *mean as f64)).min(*max)
            }
            DelaySampler::Bimodal { near, far, far_chance } => {
                let range = if far_chance.hits(key.bits(draw | 1)) { far } else { near };
                range.at(key.bits(draw))
            }
        }
    }
}

impl Delay {
    /// Returns the range of a round trip after the faults have ended.
    pub fn round_trip(&self) -> Range<Duration> {
        let Range { start, end } = self.fault_free_range();
        start.saturating_mul(2)..end.saturating_mul(2)
    }

    /// Returns the usual delays, without the few long ones.
    pub(crate) fn fault_free_range(&self) -> Range<Duration> {
        match self {
            Delay::Uniform(near) | Delay::Bimodal { near, .. } => near.clone(),
            Delay::Exponential { least, mean, .. } => *least..*least + *mean,
        }
    }
}

/// Computes `exponential(bits) * mean` in whole nanoseconds with a fast approximation. It falls back to the
/// exact function if the error could change the result.
#[inline]
fn exponential_nanos(bits: u64, mean: f64) -> u64 {
    let nanos = approximate_exponential(bits) * mean;
    let error = MAX_RELATIVE_ERROR * mean;
    let min = (nanos - error) as u64;
    let max = (nanos + error) as u64;
    // The result is exact if both ends of the error interval truncate to the same nanosecond.
    if min == max { min } else { (exponential(bits) * mean) as u64 }
}

/// A bound on the approximation's error, relative to the mean. It is five times the largest error that the
/// tests find. Most of that error is the remainder of the exact function's series, 2 z^25 / 25 with z up to
/// 1/3.
const MAX_RELATIVE_ERROR: f64 = 1e-12;

/// Equals [`exponential`] except for the last few bits. Both compute −ln u for the uniform u = bits / 2^64.
///
/// Write u = mantissa / 2^exponent, and mantissa = c · (1 + r) for the nearest of 64 values c whose
/// logarithms are known. Then r is small, and the series of ln (1 + r) needs few terms.
#[inline]
fn approximate_exponential(bits: u64) -> f64 {
    let bits = bits | 1;
    let exponent = bits.leading_zeros() + 1;
    let mantissa = (bits << (exponent - 1)) as f64 / (1u64 << 63) as f64;
    let (one_by_c, ln_c) = LOGARITHMS[(((mantissa - 1.0) * 64.0) as usize).min(63)];

    let r = mantissa * one_by_c - 1.0;
    let r_squared = r * r;
    let series = (r - r_squared * 0.5)
        + r_squared * r * ((1.0 / 3.0 - r * 0.25) + r_squared * (0.2 - r * (1.0 / 6.0)));
    f64::from(exponent) * std::f64::consts::LN_2 - ln_c - series
}

/// 1 / c and ln c for the middles c of 64 parts of 1..2.
static LOGARITHMS: [(f64, f64); 64] = {
    let mut table = [(0.0, 0.0); 64];
    let mut index = 0;
    while index < 64 {
        let c = 1.0 + (index as f64 + 0.5) / 64.0;
        table[index] = (1.0 / c, logarithm(c));
        index += 1;
    }
    table
};

/// The links that are cut. Faults overlap, so each link counts its cuts, and works again when none is left.
#[derive(Clone, Debug)]
pub(crate) struct Cuts {
    nodes: usize,
    cuts: Vec<u32>,
    /// The sum of `cuts`, so that a run without cuts need not look at each link.
    total: usize,
}

impl Cuts {
    pub(crate) fn none(nodes: u32) -> Cuts {
        let nodes = nodes as usize;
        Cuts { nodes, cuts: vec![0; nodes * nodes], total: 0 }
    }

    /// Cuts off each of these nodes from all others.
    pub(crate) fn isolating(isolated: &[NodeId], nodes: u32) -> Cuts {
        let mut cuts = Cuts::none(nodes);
        for &id in isolated {
            let others = (1..=nodes).map(NodeId).filter(|&other| other != id);
            let links: Vec<_> = others.flat_map(|other| [(id, other), (other, id)]).collect();
            cuts.cut(&links);
        }
        cuts
    }

    /// Returns the index of this pair in a list of all links. Both are nodes of the run.
    #[inline]
    pub(crate) fn index(&self, from: NodeId, to: NodeId) -> usize {
        (from.0 as usize - 1) * self.nodes + to.0 as usize - 1
    }

    /// Returns the index of this pair, or `None` if `to` is no node of the run.
    #[inline]
    pub(crate) fn index_of(&self, from: NodeId, to: NodeId) -> Option<usize> {
        (1..=self.nodes).contains(&(to.0 as usize)).then(|| self.index(from, to))
    }

    /// Returns whether any link is cut. In most moments none is.
    #[inline]
    pub(crate) fn is_any(&self) -> bool {
        self.total > 0
    }

    #[inline]
    pub(crate) fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.is_cut_at(self.index(from, to))
    }

    #[inline]
    pub(crate) fn is_cut_at(&self, index: usize) -> bool {
        self.cuts[index] > 0
    }

    pub(crate) fn cut(&mut self, links: &[(NodeId, NodeId)]) {
        for &(from, to) in links {
            let index = self.index(from, to);
            self.cuts[index] += 1;
        }
        self.total += links.len();
    }

    pub(crate) fn heal(&mut self, links: &[(NodeId, NodeId)]) {
        for &(from, to) in links {
            let index = self.index(from, to);
            self.cuts[index] -= 1;
        }
        self.total -= links.len();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use synod_protocol::mix64;

    #[test]
    fn the_exponential_is_a_logarithm() {
        let ends = (0..64).flat_map(|shift| [1 << shift, u64::MAX >> shift, u64::MAX << shift]);
        for x in (0..100_000).map(mix64).chain(ends) {
            let u = (x | 1) as f64 / 2f64.powi(64);
            assert!((exponential(x) + u.ln()).abs() < 1e-9, "{x}");
            assert!((exponential(x) - approximate_exponential(x)).abs() < MAX_RELATIVE_ERROR / 5.0, "{x}");
            for mean in [1.0, 1e6, 3e7, 1e12] {
                assert_eq!(exponential_nanos(x, mean), (exponential(x) * mean) as u64, "{x} {mean}");
            }
        }
    }
}
