//! The settings for which the released [`Config`](super::Config) has no field, as typed values.
use std::collections::BTreeMap;
use std::time::Duration;

use synod_protocol::{ClientId, NodeId, Time, fault::FaultKind};

use super::Strikes;
use crate::liveness::LivenessPromise;
use crate::rate::Rate;
use crate::scenario::Target;
use crate::slow_links::LinkSpeed;

/// The settings that [`Config::extra`](super::Config::extra) returns. A field is `None` or empty if its
/// setting is not set.
#[doc(hidden)]
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ExtraSettings {
    /// `max_steps` replaces the default limit on the steps of a run.
    pub max_steps: Option<u64>,
    /// `liveness.promise` overrides the progress that the algorithm declares.
    pub liveness_promise: Option<LivenessPromise>,
    /// `liveness.overtime` says for how long a cluster that has missed the liveness deadline may make no
    /// progress.
    pub overtime: Option<Duration>,
    /// `require.max_outage` limits the time in which no call succeeds.
    pub max_outage: Option<Duration>,
    /// `require.stable_leader` forbids a change of leader.
    pub stable_leader: bool,
    /// With `client.keeps_id`, a client that gives a call up goes on under its id.
    pub clients_keep_ids: bool,
    /// `client.rate` makes the load an open loop.
    pub(crate) rate: Option<Rate>,
    /// Each `client.call.N` is a call that a scenario makes.
    pub scripted_calls: Vec<ScriptedCall>,
    /// `nemesis.KIND` schedules a kind of fault. The map has all enabled kinds, including those of
    /// `Config::nemesis`.
    pub(crate) schedules: BTreeMap<FaultKind, Strikes>,
    /// `target.RULE.ACTION` replaces the `who` of a scenario's action. Both numbers count from 1.
    pub(crate) targets: BTreeMap<(usize, usize), Target>,
    /// Each `threshold.NAME` overrides one of the algorithm's thresholds.
    pub thresholds: Vec<(String, usize)>,
    /// The settings `mixed.*` let nodes boot with different values.
    pub mixed: MixedSettings,
    /// `search.steps` is the budget of each seed's guided search.
    pub search_steps: Option<u64>,
    /// `search.memory` limits the states that a guided search keeps.
    pub search_memory_mib: Option<u64>,
    /// `old_disk.share` is the share of a sweep's seeds that add a run in which a replaced disk boots again.
    pub old_disk_share: Option<f64>,
    /// `large_values.share` is the share of a sweep's seeds that add a run with large values on slow links.
    pub large_values_share: Option<f64>,
    /// `client.value_bytes` asks the workload for writes of this size.
    pub value_bytes: Option<usize>,
    /// `network.slow_links` limits the speed of links for the whole run.
    pub(crate) slow_links: Option<LinkSpeed>,
}

/// The settings of a mixed run, in which each node boots with the old or the new values of some of its
/// settings.
#[doc(hidden)]
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MixedSettings {
    /// `mixed.share` is the share of a sweep's seeds that add a mixed run.
    pub share: Option<f64>,
    /// `mixed.node.lease = 2s` gives a node setting its new value, which only the caller can interpret.
    pub new_values: BTreeMap<String, String>,
    /// `mixed.n2 = old new` says for each boot of n2 whether it has the new values. The last entry also holds
    /// for all later boots.
    pub boots: BTreeMap<NodeId, Vec<bool>>,
}

impl MixedSettings {
    /// Returns whether some node may boot with new values.
    pub fn is_mixed(&self) -> bool {
        !self.new_values.is_empty() && !self.boots.is_empty()
    }

    /// Returns whether a node has the new values after this many restarts.
    pub fn has_new_values(&self, node: NodeId, restarts: u64) -> bool {
        self.boots.get(&node).and_then(|boots| boots.get(restarts as usize).or(boots.last())) == Some(&true)
    }
}

/// A call that a scenario makes. Its client makes no other call, and asks another node only if it is
/// redirected.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ScriptedCall {
    /// The workload is asked for the first request of this client, and should return what `request` says.
    pub client: ClientId,
    /// The virtual time of the call, which must be within the safety phase.
    pub at: Time,
    /// The node that the client asks first.
    pub via: NodeId,
    /// The request in the algorithm's own notation.
    pub request: String,
}
