//! Compares a replica's latest digests with those of its peers, and reports the result in the log, the status
//! and the metrics.
use std::collections::{BTreeMap, VecDeque};

use synod_protocol::{NodeId, state_digest::Comparison};
use tonic::metadata::{AsciiMetadataValue, MetadataMap};

use super::sampler::Sample;
use crate::{
    markers::DIVERGED_DETAIL,
    metrics::{Metric, Value},
};

/// A node's progress report has its latest samples in this metadata, when they have changed.
pub(in crate::node) const DIGESTS: &str = "synod-digests";
/// A peer that lags by more than this many samples is compared when it has caught up.
const MAX_SAMPLES: usize = 8;

pub(in crate::node) struct Digests {
    id: NodeId,
    /// The newest sample is the first.
    own: VecDeque<Sample>,
    peers: BTreeMap<NodeId, Peer>,
}

#[derive(Default)]
struct Peer {
    samples: Vec<Sample>,
    /// The result at the latest position for which both nodes had a sample.
    verdict: Option<(Comparison, u64)>,
}

impl Digests {
    pub(super) fn new(id: NodeId) -> Digests {
        Digests { id, own: VecDeque::new(), peers: BTreeMap::new() }
    }

    pub(super) fn add_own(&mut self, sample: Sample) {
        self.own.push_front(sample);
        self.own.truncate(MAX_SAMPLES);
        self.compare();
    }

    pub(in crate::node) fn to_metadata(&self) -> Option<AsciiMetadataValue> {
        serde_json::to_string(&self.own).ok()?.parse().ok()
    }

    /// Takes a peer's samples. Those of a later release may be unreadable, and then count as none.
    pub(in crate::node) fn receive(&mut self, from: NodeId, metadata: &MetadataMap) {
        let Some(json) = metadata.get(DIGESTS) else { return };
        let peer = self.peers.entry(from).or_default();
        peer.samples = serde_json::from_slice(json.as_bytes()).unwrap_or_default();
        // A peer without samples has restarted, and has built its state anew.
        if peer.samples.is_empty() {
            peer.verdict = None;
        }
        self.compare();
    }

    pub(super) fn state_bytes(&self) -> usize {
        self.own.front().map_or(0, |sample| sample.digest.bytes as usize)
    }

    fn compare(&mut self) {
        for (id, peer) in &mut self.peers {
            let counterpart = |own: &Sample| peer.samples.iter().find(|it| it.position == own.position);
            let Some((own, theirs)) = self.own.iter().find_map(|own| Some((own, counterpart(own)?))) else {
                continue;
            };

            let is_same_program = own.program.is_some() && own.program == theirs.program;
            let comparison = own.digest.compare(&theirs.digest, is_same_program);
            let previous = peer.verdict.replace((comparison, own.position));
            if comparison == Comparison::Different && !matches!(previous, Some((Comparison::Different, _))) {
                tracing::error!(
                    "the states of {} and {id} have diverged at or before position {} of the log; see docs/service.md",
                    self.id,
                    own.position
                );
            }
        }
    }

    fn verdict(&self, peer: &NodeId) -> Option<(Comparison, u64)> {
        self.peers.get(peer)?.verdict
    }

    /// Returns the details of the status, such as `equal_to n2@40 n3@40`.
    pub(in crate::node) fn details(&self, peers: &[NodeId]) -> Vec<(&'static str, String)> {
        let mut details = BTreeMap::<_, Vec<_>>::new();
        for id in peers {
            let (name, text) = match self.verdict(id) {
                None => ("not_compared_with", id.to_string()),
                Some((comparison, position)) => (detail_name(comparison), format!("{id}@{position}")),
            };
            details.entry(name).or_default().push(text);
        }
        details.into_iter().map(|(name, peers)| (name, peers.join(" "))).collect()
    }

    /// Returns the series of the peers that could be compared.
    pub(in crate::node) fn metrics(&self, peers: &[NodeId]) -> Vec<Metric> {
        let mut diverged = Vec::new();
        let mut positions = Vec::new();
        for id in peers {
            let Some((comparison, position)) = self.verdict(id) else { continue };
            if comparison == Comparison::OtherTypes {
                continue;
            }
            let gauge = |name, help, value: u64| Metric {
                name,
                help,
                label: Some(("peer", id.to_string())),
                value: Value::Gauge(value as f64),
            };
            let differs = comparison == Comparison::Different;
            diverged.push(gauge("synod_replica_diverged", "1 if the peer's state differs.", differs.into()));
            positions.push(gauge(
                "synod_replica_compared_index",
                "Where the states were last compared.",
                position,
            ));
        }
        [diverged, positions].concat()
    }
}

fn detail_name(comparison: Comparison) -> &'static str {
    match comparison {
        Comparison::Equal => "equal_to",
        Comparison::EqualButForOrder => "equal_but_for_order_to",
        Comparison::Different => DIVERGED_DETAIL,
        Comparison::OtherTypes => "not_comparable_with",
    }
}
