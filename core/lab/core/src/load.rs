//! `Load` generates the requests of simulated clients. Each algorithm builds one from its `WorkloadParams`,
//! which users set as `load.NAME = VALUE`. A request's random parts come from `Draws`, the simulator's seeded
//! random numbers.
use std::{collections::BTreeMap, fmt, sync::Arc, time::Duration};

use synod_protocol::{ClientCall, ClientId, Node};
use synod_simulator::{self as simulator, Draws, ReuseResponse};

/// The parameters of a workload. The algorithm interprets them, and the simulator only stores them.
pub type WorkloadParams = BTreeMap<String, String>;

/// Makes an overload violate liveness in a run with these drawn parameters.
pub fn require_progress_under_load(params: &mut WorkloadParams) {
    params.insert("liveness.promise".to_owned(), "under-load".to_owned());
}

/// Takes the size of the cluster out of the parameters that were drawn for a seed, if the algorithm chose
/// one.
pub(crate) fn take_size(params: &mut WorkloadParams) -> Option<u32> {
    params.remove("cluster.nodes")?.parse().ok()
}

/// Settings with this prefix tune the coverage-guided search, and do not affect ordinary simulations.
pub(crate) const SEARCH_PREFIX: &str = "search.";

/// Settings with this prefix describe a rolling change of the nodes' configuration.
pub(crate) const MIXED_PREFIX: &str = "mixed.";

/// Settings with this prefix control the fault in which a replaced disk boots again.
pub(crate) const OLD_DISK_PREFIX: &str = "old_disk.";

/// Settings with this prefix control the runs with large values on slow links.
pub(crate) const LARGE_VALUES_PREFIX: &str = "large_values.";

/// Returns whether the algorithm's workload dictates the cluster's size, so that shrinking must not try other
/// sizes. `draw_params` is the algorithm's generator of workload parameters, and one sample shows whether
/// they include a size.
pub(crate) fn chooses_size(draw_params: fn(u32, &mut Draws) -> WorkloadParams, nodes: u32) -> bool {
    // The seed and the keys of these random numbers are arbitrary.
    let mut any_draws = Draws::new(0, simulator::Site::Swarm, 0, 0);
    let mut sample = draw_params(nodes, &mut any_draws);
    let cluster_size = take_size(&mut sample);
    cluster_size.is_some()
}

/// Generates a client's `nth` request.
pub(crate) type RequestGenerator<N> =
    dyn Fn(ClientId, u64, &mut Draws) -> <N as Node>::Request + Send + Sync + 'static;

/// A workload, which generates the clients' requests.
pub struct Load<N: Node> {
    generate: Arc<RequestGenerator<N>>,
    /// This function copies an earlier response into a new request, such as a lock's token into a write.
    reuse_response: Option<ReuseResponse<N>>,
    /// Overrides the time within which calls must succeed in the final, fault-free phase of an asynchronous
    /// run. If it is set, clients also follow redirects in that phase.
    #[doc(hidden)]
    pub serves_within: Option<Duration>,
}

impl<N: Node> Load<N> {
    /// Creates a workload. The `nth` call of a client must be a function of these arguments alone.
    pub fn new(generate: impl Fn(ClientId, u64, &mut Draws) -> N::Request + Send + Sync + 'static) -> Self {
        Load { generate: Arc::new(generate), reuse_response: None, serves_within: None }
    }

    /// Lets requests reuse earlier responses, such as a fencing token; see
    /// [`Simulated::reuse_response`](crate::Simulated::reuse_response).
    #[must_use]
    pub(crate) fn repeating(self, reuse_response: Option<ReuseResponse<N>>) -> Self {
        Load { reuse_response, ..self }
    }

    /// Gives these clients fixed requests. The other clients keep their workload.
    pub(crate) fn with_requests(self, requests: Vec<(ClientId, N::Request)>) -> Self {
        if requests.is_empty() {
            return self;
        }
        let requests = BTreeMap::from_iter(requests);
        let generate = move |client, nth, draws: &mut Draws| match requests.get(&client) {
            Some(request) => request.clone(),
            None => (self.generate)(client, nth, draws),
        };
        Load::new(generate).repeating(self.reuse_response)
    }

    pub(crate) fn generator(&self) -> &RequestGenerator<N> {
        &*self.generate
    }
}

impl<N: Node> Clone for Load<N> {
    fn clone(&self) -> Self {
        Load { generate: self.generate.clone(), ..*self }
    }
}

impl<N: Node> fmt::Debug for Load<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Load")
    }
}

impl<N: Node> simulator::Workload<N> for Load<N> {
    fn next(&mut self, client: ClientId, nth: u64, draws: &mut Draws) -> N::Request {
        (self.generate)(client, nth, draws)
    }

    /// Generates a request, and may copy into it a response from the history `calls`, usually the client's
    /// own latest one.
    fn next_after(
        &mut self,
        client: ClientId,
        nth: u64,
        draws: &mut Draws,
        calls: &[ClientCall<N>],
    ) -> N::Request {
        let request = (self.generate)(client, nth, draws);
        match self.reuse_response {
            Some(reuse_response) => simulator::repeating(reuse_response, request, client, calls, draws),
            None => request,
        }
    }
}
