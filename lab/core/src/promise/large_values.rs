//! An algorithm's promise to make progress with large values on slow links.
use std::time::Duration;

use synod_protocol::{ClientId, Node};
use synod_simulator::{Disagreement, Draws};

/// Returns the `nth` request of a client, which writes a value of this many bytes.
type LargeRequest<N> = fn(ClientId, u64, usize, &mut Draws) -> <N as Node>::Request;

/// Promises progress at the rate that slow links allow, when each call writes a large value. Pass it to
/// [`Promise::with_large_values`](crate::Promise::with_large_values).
///
/// Every eighth seed then adds a run in which some links are slow throughout. In its last phase, 24 calls
/// must succeed within three times the time that their values and those of the open calls need on a link,
/// plus one timeout of a client for each node. Half of these runs first have crashes or partitions. They
/// also get half of [`SERVES_WITHIN`](crate::Simulated::SERVES_WITHIN), and the time for 24 missed values.
///
/// Sizes are virtual. The links are scaled to the values, so 8 KiB test as much as a megabyte if the
/// algorithm's limits are scaled too.
///
/// ```
/// # use synod_lab_core::{LargeValues, Promise, protocol::Node};
/// # fn promise<N: Node<Request = String>>() -> Promise<N> {
/// let write = |client, nth, bytes, _: &mut _| format!("{client}.{nth}{}", "_".repeat(bytes));
/// let limits = &[("node.max_bytes_per_message", "8192")];
/// Promise::nothing().with_large_values(LargeValues::new(8_192, write).settings(limits))
/// # }
/// ```
#[derive(Debug)]
pub struct LargeValues<N: Node> {
    pub(crate) scale: Scale,
    pub(crate) request: LargeRequest<N>,
    pub(crate) disagreement: Option<Disagreement<N>>,
}

/// A derive would require `N: Copy`.
impl<N: Node> Clone for LargeValues<N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: Node> Copy for LargeValues<N> {}

/// The part of the promise that needs no type of the algorithm.
#[derive(Clone, Copy, Debug)]
pub struct Scale {
    pub(crate) bytes: usize,
    pub(crate) slowest: Duration,
    pub(crate) settings: &'static [(&'static str, &'static str)],
}

impl<N: Node> LargeValues<N> {
    /// Makes the promise for values of up to `bytes`. `request` gets a client, the number of its call, and
    /// the size of the value to write. Pad the value with underscores, which diagrams leave out.
    pub fn new(bytes: usize, request: LargeRequest<N>) -> Self {
        let scale = Scale { bytes, slowest: Duration::from_millis(60), settings: &[] };
        LargeValues { scale, request, disagreement: None }
    }

    /// Scales the algorithm's limits to the values, by settings as `--set` takes them: `node.*` and
    /// `threshold.*`. The nodes' other settings are the defaults.
    #[must_use]
    pub fn settings(mut self, settings: &'static [(&'static str, &'static str)]) -> Self {
        self.scale.settings = settings;
        self
    }

    /// Sets how long the slowest link needs for the largest value, by default 60 ms. Without
    /// [keep-alives](Node::KEEP_ALIVES), that must be well below the time after which a silent node is
    /// suspected.
    #[must_use]
    pub fn slowest(mut self, time: Duration) -> Self {
        self.scale.slowest = time;
        self
    }

    /// Also promises that all nodes catch up in that time. The function works as
    /// [`Simulated::disagreement`](crate::Simulated::disagreement) does, and replaces it in these runs.
    #[must_use]
    pub fn catches_up(mut self, disagreement: Disagreement<N>) -> Self {
        self.disagreement = Some(disagreement);
        self
    }
}
