//! `Test`, the settings of one run of `synod maelstrom`.
use std::{ffi::OsString, io, path::PathBuf, rc::Rc, time::Duration};

use tempfile::TempDir;

use crate::{Latency, Mode, Nemesis, Timing, Topology, Workload};

/// A program, a workload, a cluster and its faults.
#[derive(Clone)]
#[non_exhaustive]
pub struct Test {
    /// The program and its arguments. The list is never empty.
    pub command: Vec<OsString>,
    /// The folder in which each run gets an empty working folder for its nodes. Without one, they run in the
    /// current folder.
    pub scratch: Option<PathBuf>,
    /// The requests and their checker.
    pub workload: Rc<dyn Workload>,
    /// The names of the nodes. The list is never empty.
    pub nodes: Vec<String>,
    /// The number of clients, at least 1. Client `i` talks to node `i` modulo the number of nodes.
    pub clients: usize,
    /// The seed of requests, faults, delays and, in virtual time, the programs' random numbers.
    pub seed: u64,
    /// Whether the nodes run unchanged in virtual time, stepped by a library, or in real time. `None` prefers
    /// virtual time.
    pub mode: Option<Mode>,
    /// The time during which clients make requests.
    pub time_limit: Duration,
    /// The requests per second, over all clients.
    pub rate: f64,
    /// The mean latency between nodes, and between a node and a service.
    pub latency: Duration,
    /// The distribution of the latency.
    pub latency_distribution: Latency,
    /// Where start times, clock offsets and jitter come from. [`Test::new`] fixes them, so that its runs stay
    /// as they were. The command line draws them, which finds more bugs and raises fewer false alarms.
    pub timing: Timing,
    /// Whether messages to a node wait until it has answered `init`. A node that handles each message in a
    /// thread of its own needs that. The command line turns it on, and [`Test::new`] leaves it off, so that
    /// its runs stay as they were.
    pub waits_for_init: bool,
    /// The classes of faults.
    pub nemeses: Vec<Nemesis>,
    /// The mean length of a fault, and of the time between two faults of a class.
    pub nemesis_interval: Duration,
    /// The neighbours that the broadcast workload suggests.
    pub topology: Topology,
    /// The least fraction of requests that must be served.
    pub availability: Option<f64>,
    /// Whether [warnings](crate::Findings::doubts) count as violations.
    pub is_strict: bool,
    /// The real time that a program may spend on one input in virtual time.
    pub step_timeout: Duration,
    /// The real time for shrinking a failure.
    pub shrink_for: Duration,
    /// The most bytes of messages that a run keeps: those in flight, and the replies in the history.
    pub most_kept_bytes: u64,
    /// Whether the run prints each message on stderr as it is sent, and as it is received. Repetitions of the
    /// run print none.
    pub logs_network: (bool, bool),
}

impl Test {
    /// Returns a test with Maelstrom's defaults, and the nodes `n0`, `n1`, …
    pub fn new(command: Vec<OsString>, workload: Rc<dyn Workload>, nodes: usize) -> Test {
        Test {
            command,
            scratch: None,
            workload,
            nodes: (0..nodes).map(|node| format!("n{node}")).collect(),
            clients: nodes,
            seed: 0,
            mode: None,
            time_limit: Duration::from_secs(60),
            rate: 5.0,
            latency: Duration::ZERO,
            latency_distribution: Latency::Constant,
            timing: Timing::Fixed,
            waits_for_init: false,
            nemeses: Vec::new(),
            nemesis_interval: Duration::from_secs(10),
            topology: Topology::Grid,
            availability: None,
            is_strict: false,
            step_timeout: Duration::from_secs(10),
            shrink_for: Duration::from_secs(20),
            most_kept_bytes: 3 << 30,
            logs_network: (false, false),
        }
    }

    /// Makes the working folder of one run. Dropping it removes the nodes' files.
    pub(crate) fn working_folder(&self) -> io::Result<Option<TempDir>> {
        self.scratch.as_ref().map(|scratch| TempDir::with_prefix_in("node-files-", scratch)).transpose()
    }
}
