//! An algorithm's promise to make progress with large values on slow links.
use std::time::Duration;

use synod_protocol::{ClientId, Node};
use synod_simulator::{Disagreement, Draws};

use crate::load::Load;

/// Returns the `nth` request of a client, which writes a value of this many bytes.
type LargeRequest<N> = fn(ClientId, u64, usize, &mut Draws) -> <N as Node>::Request;

/// Returns a request that reads one of the large values.
type LargeRead<N> = fn(&mut Draws) -> <N as Node>::Request;

/// Promises progress at the rate that slow links allow, when each call writes a large value. Pass it to
/// [`Promise::with_large_values`](crate::Promise::with_large_values).
///
/// Every eighth seed then adds a run in which some links are slow throughout. In its last phase, 24 calls
/// must succeed within three times the time that their values and those of the open calls need on a link,
/// plus one timeout of a client for each node. Half of these runs first have crashes or partitions. They
/// also get half of [`SERVES_WITHIN`](crate::Simulated::SERVES_WITHIN), and the time for 24 missed values.
///
/// A sweep with a scenario, other settings or fewer faults makes these runs only if you set
/// `large_values.share`.
///
/// [`reads`](Self::reads), [`bounded_memory`](Self::bounded_memory) and
/// [`resumes_transfers`](Self::resumes_transfers) promise more, and each changes some of these runs.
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
    request: LargeRequest<N>,
    read: Option<LargeRead<N>>,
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
    pub(crate) has_reads: bool,
    /// The state has at most this many values, if the algorithm promises bounded memory.
    pub(crate) state_values: Option<usize>,
    /// Links may pause for this long, if the algorithm promises to resume transfers.
    pub(crate) pause: Option<Duration>,
}

impl<N: Node> LargeValues<N> {
    /// Makes the promise for values of up to `bytes`. `request` gets a client, the number of its call, and
    /// the size of the value to write. Pad the value with underscores, which diagrams leave out.
    pub fn new(bytes: usize, request: LargeRequest<N>) -> Self {
        let scale = Scale {
            bytes,
            slowest: Duration::from_millis(60),
            settings: &[],
            has_reads: false,
            state_values: None,
            pause: None,
        };
        LargeValues { scale, request, read: None, disagreement: None }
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

    /// Also reads the values. In a quarter of the runs, each client follows a write with eight reads, without
    /// a pause. Reads pile up behind the writes on a slow link, and are then answered in a burst.
    #[must_use]
    pub fn reads(mut self, read: LargeRead<N>) -> Self {
        self.read = Some(read);
        self.scale.has_reads = true;
        self
    }

    /// Also promises that no node holds far more than the state, which has at most `state_values` values
    /// because the requests overwrite them.
    ///
    /// In an eighth of the runs, clients write 500 values, and give each call up after 100 ms. A node may
    /// hold six times the state for its snapshots, and 128 further values for its log and its queues. More
    /// violates `Bounded Memory`. A node's bytes are those that its `Hash` reads. Shared data counts once.
    /// The answers that it has sent do not count, nor do the buffers of a real node.
    #[must_use]
    pub fn bounded_memory(mut self, state_values: usize) -> Self {
        self.scale.state_values = Some(state_values);
        self
    }

    /// Also promises that a transfer which makes progress does not begin again and again.
    ///
    /// In an eighth of the runs, the links to one node stand still for `pause` after every eight values, and
    /// the deadline grows accordingly. In another eighth, a cluster of six nodes has several that catch up at
    /// once. While they do so at the end of the run, a link that carries one value more than three times
    /// violates `Transfers End`. That check needs [`catches_up`](Self::catches_up), and unique values that a
    /// message holds as one text or one list of bytes.
    #[must_use]
    pub fn resumes_transfers(mut self, pause: Duration) -> Self {
        self.scale.pause = Some(pause);
        self
    }

    /// Returns clients that write values of this size, and follow each write with a burst of reads.
    pub(crate) fn load(self, bytes: usize, read_burst: Option<u32>) -> Load<N> {
        let calls_per_write = 1 + u64::from(read_burst.unwrap_or(0));
        Load::new(move |client, nth, draws| match self.read {
            Some(read) if !nth.saturating_sub(1).is_multiple_of(calls_per_write) => read(draws),
            _ => (self.request)(client, nth, bytes, draws),
        })
    }
}
