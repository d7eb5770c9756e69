//! `Cluster`, the builder with which a test describes a third-party library and simulates it over many seeds.
//! The lab runs every library as the one algorithm `AnyLibrary`, which reads its settings from here.
use std::{
    any::{Any, TypeId, type_name},
    fmt,
    ops::Range,
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::Duration,
};

use synod_lab_core::{
    Entry, Fault, LivenessPromise, Simulated, Subject, check_replay, context,
    counterexample::search::Shrunk,
    testing::{Sweep, Test},
    verdict::CONFIRMED_READS,
};

use crate::{
    Boot, DataType, Log, Membership,
    checks::{self, ELECTION_SAFETY},
    invariants::UserInvariants,
    library::{AnyAdapter, LibraryKind},
    service::ServiceWorkload,
    settings::{BATCH_INPUTS, NODES, SEED, TCP},
    simulated::AnyLibrary,
};

/// A library under test, with its settings. It is a plain value, so tests with different clusters can run in
/// parallel.
#[derive(Clone)]
#[must_use = "a cluster tests nothing until it is swept"]
pub struct Cluster {
    pub(crate) name: &'static str,
    pub(crate) kind: LibraryKind,
    pub(crate) boot: Arc<BootFn>,
    /// The type that `boot` makes, and its name.
    pub(crate) adapter: (TypeId, &'static str),
    /// The request generator and the model of a service. Other kinds of library have none.
    pub(crate) clients: Option<Arc<dyn ServiceWorkload>>,
    pub(crate) invariants: UserInvariants,
    /// The names of all that is checked after each step.
    pub(crate) properties: &'static [&'static str],
    /// Reads the current voters from a node's adapter, if they can differ from the set of all nodes.
    pub(crate) voters: Option<Arc<VotersFn>>,
    /// The sizes that a seed draws from. If there are none, the lab draws the size.
    pub(crate) sizes: Vec<u32>,
    faults: &'static [Fault],
    /// Describes the bytes of a message for diagrams.
    pub(crate) label: Option<Arc<LabelFn>>,
    /// Each setting with the values that a seed draws from. No list is empty.
    pub(crate) settings: Vec<(&'static str, Vec<u64>)>,
    pub(crate) chores: Vec<&'static str>,
    pub(crate) chores_every: Duration,
    pub(crate) tick: Duration,
    pub(crate) confirms_reads: bool,
    pub(crate) liveness: LivenessPromise,
    pub(crate) may_lose_edits: bool,
    keeps_going: bool,
    shrinks_for: Duration,
    hangs_after: Duration,
    folder: Option<PathBuf>,
}

type BootFn = dyn Fn(&Boot) -> AnyAdapter + Send + Sync;
type VotersFn = dyn Fn(&dyn Any) -> Vec<u64> + Send + Sync;
type LabelFn = dyn Fn(&[u8]) -> String + Send + Sync;

/// The faults that every asynchronous run implies, because it delivers messages and crashes nodes at will.
/// The same holds for a counterexample that was shrunk to a list of actions.
const UNTIMED_FAULTS: [Fault; 6] =
    [Fault::Loss, Fault::Duplication, Fault::Delay, Fault::Partition, Fault::Crash, Fault::Pause];

/// These methods describe the library under test.
impl Cluster {
    /// Tests a replicated log. `boot` starts one life of one node.
    pub fn log<L: Log>(name: &'static str, boot: impl Fn(&Boot) -> L + Send + Sync + 'static) -> Cluster {
        Cluster::new::<L>(
            name,
            LibraryKind::Log,
            Arc::new(move |it: &Boot| AnyAdapter::Log(Box::new(boot(it)))),
        )
    }

    /// Tests a membership protocol. `boot` starts one life of one node.
    pub fn membership<L: Membership>(
        name: &'static str,
        boot: impl Fn(&Boot) -> L + Send + Sync + 'static,
    ) -> Cluster {
        Cluster::new::<L>(
            name,
            LibraryKind::Membership,
            Arc::new(move |it: &Boot| AnyAdapter::Membership(Box::new(boot(it)))),
        )
    }

    /// Tests a replicated data type. `boot` starts one life of one replica.
    pub fn data_type<L: DataType>(
        name: &'static str,
        boot: impl Fn(&Boot) -> L + Send + Sync + 'static,
    ) -> Cluster {
        Cluster::new::<L>(
            name,
            LibraryKind::DataType,
            Arc::new(move |it: &Boot| AnyAdapter::DataType(Box::new(boot(it)))),
        )
    }

    pub(crate) fn new<L: Any>(name: &'static str, kind: LibraryKind, boot: Arc<BootFn>) -> Cluster {
        Cluster {
            name,
            kind,
            boot,
            adapter: (TypeId::of::<L>(), type_name::<L>()),
            clients: None,
            invariants: UserInvariants::default(),
            properties: checks::properties(kind),
            voters: None,
            sizes: Vec::new(),
            faults: AnyLibrary::FAULTS,
            label: None,
            settings: vec![(BATCH_INPUTS, vec![0, 1]), (TCP, vec![0])],
            chores: Vec::new(),
            chores_every: Duration::from_secs(1),
            tick: Duration::from_millis(75),
            confirms_reads: true,
            liveness: LivenessPromise::default(),
            may_lose_edits: false,
            keeps_going: false,
            shrinks_for: Duration::from_secs(30),
            hangs_after: Duration::from_secs(30),
            folder: None,
        }
    }

    /// Adds a setting that the adapter reads with [`Boot::setting`], or replaces its values. Each seed draws
    /// one of the values, for all nodes. Every cluster has `batch_inputs` (see
    /// [`Library::flush`](crate::Library::flush)), with the values 0 and 1.
    ///
    /// # Panics
    /// Panics if there is no value, or the name is `nodes` or `seed`.
    #[track_caller]
    pub fn setting(mut self, name: &'static str, values: impl IntoIterator<Item = u64>) -> Cluster {
        let values: Vec<u64> = values.into_iter().collect();
        assert!(!values.is_empty(), "the setting {name:?} has no value to draw: give at least one");
        assert!(name != NODES, "the size of the cluster is not a setting: choose it with `.nodes([3, 5])`");
        assert!(name != SEED, "Synod draws {name:?} itself: give this setting another name");
        match self.settings.iter_mut().find(|(known, _)| *known == name) {
            Some((_, before)) => *before = values,
            None => self.settings.push((name, values)),
        }
        self
    }

    /// Lets each seed draw the size of its cluster from these, and not from 3 to 7. A counterexample then
    /// keeps its size.
    ///
    /// # Panics
    /// Panics if there is no size, or one that is not from 1 to 31.
    #[track_caller]
    pub fn nodes(self, sizes: impl IntoIterator<Item = u32>) -> Cluster {
        let sizes: Vec<u32> = sizes.into_iter().take(1_000).collect();
        let fits = !sizes.is_empty() && sizes.iter().all(|size| (1..=31).contains(size));
        assert!(fits, "give at least one size of the cluster, each from 1 to 31");
        Cluster { sizes, ..self }
    }

    /// Injects only these classes of faults. Each seed draws some of them. Without any of `Loss`,
    /// `Duplication`, `Delay`, `Partition`, `Crash` and `Pause`, a seed leaves out its asynchronous runs, and
    /// a counterexample keeps its times.
    ///
    /// # Panics
    /// Panics if `Fault::Wipe` is among them.
    #[track_caller]
    pub fn faults(self, faults: impl IntoIterator<Item = Fault>) -> Cluster {
        let faults: Vec<Fault> = faults.into_iter().collect();
        assert!(
            !faults.contains(&Fault::Wipe),
            "Synod cannot replace a library's disks: leave `Fault::Wipe` out"
        );
        Cluster { faults: faults.leak(), ..self }
    }

    /// Leaves these classes out of the [`faults`](Cluster::faults).
    pub fn without_faults(self, faults: impl IntoIterator<Item = Fault>) -> Cluster {
        let all = self.faults;
        let left_out = Vec::from_iter(faults);
        self.faults(all.iter().copied().filter(|fault| !left_out.contains(fault)))
    }

    /// Calls [`Library::chore`](crate::Library::chore) with this name, about once a second at each node. A
    /// chore is also a setting, so `.setting(name, [0, 1])` leaves it out of half of the seeds.
    #[track_caller]
    pub fn chore(mut self, name: &'static str) -> Cluster {
        if !self.chores.contains(&name) {
            self.chores.push(name);
        }
        self.setting(name, [1])
    }

    /// Sets the mean time between two chores of one name at a node, which is 1 s by default.
    ///
    /// # Panics
    /// Panics if the time is not from 10 ms to a minute.
    #[track_caller]
    pub fn chores_every(self, pause: Duration) -> Cluster {
        let allowed = Duration::from_millis(10)..=Duration::from_secs(60);
        assert!(allowed.contains(&pause), "chores every {pause:?} do not fit a run: choose 10 ms to 60 s");
        Cluster { chores_every: pause, ..self }
    }

    /// Connects the nodes as TCP does: messages arrive in order and without gaps until a connection breaks.
    /// [`Library::reconnected`](crate::Library::reconnected) follows each break.
    pub fn tcp(self) -> Cluster {
        self.setting(TCP, [1])
    }

    /// Sets the mean time between two ticks, which is 75 ms by default. Faults last for seconds and a cluster
    /// has 20 s to recover, so give the library timeouts of a few ticks.
    ///
    /// # Panics
    /// Panics if the time is not from 1 ms to 1 s.
    #[track_caller]
    pub fn tick_every(self, tick: Duration) -> Cluster {
        let allowed = Duration::from_millis(1)..=Duration::from_secs(1);
        assert!(allowed.contains(&tick), "a tick of {tick:?} does not fit the faults: choose 1 ms to 1 s");
        Cluster { tick, ..self }
    }

    /// Describes a message in a few words, which diagrams print behind its kind. By default they print its
    /// length and a hash.
    pub fn label(self, label: impl Fn(&[u8]) -> String + Send + Sync + 'static) -> Cluster {
        Cluster { label: Some(Arc::new(label)), ..self }
    }

    /// Declares the progress that the library promises after the faults. By default, a client that keeps
    /// retrying a call must get an answer to it, without help from further calls.
    pub fn liveness(self, liveness: LivenessPromise) -> Cluster {
        Cluster { liveness, ..self }
    }

    /// Lets a leader answer [reads](Log::read) that no majority has confirmed, as one with a lease does.
    /// Linearizability is still checked.
    pub fn without_confirmed_reads(self) -> Cluster {
        Cluster { confirms_reads: false, ..self }
    }

    /// Lets a data type without a [`version`](DataType::version) pass if its replicas converge, even if they
    /// all lose the same edits.
    pub fn may_lose_edits(self) -> Cluster {
        Cluster { may_lose_edits: true, ..self }
    }
}

/// These methods configure and run the sweep.
impl Cluster {
    /// Runs all seeds even after a failure, and counts the failures by property and place, as
    /// `SYNOD_KEEP_GOING=1` does.
    pub fn keep_going(self) -> Cluster {
        Cluster { keeps_going: true, ..self }
    }

    /// Limits the time for shrinking each failure, which is 30 s by default. `SYNOD_SHRINK_SECONDS` overrides
    /// it.
    pub fn shrinking_for(self, shrinks_for: Duration) -> Cluster {
        Cluster { shrinks_for, ..self }
    }

    /// Sets the real time after which a seed counts as hung, which is 30 s by default.
    pub fn hangs_after(self, hangs_after: Duration) -> Cluster {
        Cluster { hangs_after, ..self }
    }

    /// Keeps failures in this folder, and not in `synod-failures/` beside `Cargo.toml`.
    pub fn keeping_failures_in(self, folder: impl Into<PathBuf>) -> Cluster {
        Cluster { folder: Some(folder.into()), ..self }
    }

    /// Simulates a cluster for each seed, with its own size, settings, clients and faults. A failure is
    /// shrunk, and kept as a replay file and an HTML timeline. Later sweeps of the same test try it first.
    /// With `SYNOD_SEED=71` in the environment, that seed runs alone.
    ///
    /// # Panics
    /// Panics if a check fails, or the library panics, hangs, floods the network or is not deterministic. The
    /// message says which.
    #[track_caller]
    pub fn sweep(&self, seeds: Range<u64>) {
        if let Err(report) = self.run_sweep(self.new_sweep().showing_violations_at_once(), seeds) {
            panic!("{report}");
        }
    }

    /// Does what [`sweep`](Cluster::sweep) does, for a test that expects a failure.
    ///
    /// # Errors
    /// Returns the report with which `sweep` would panic.
    pub fn try_sweep(&self, seeds: Range<u64>) -> Result<(), String> {
        self.run_sweep(self.new_sweep(), seeds)
    }

    fn new_sweep(&self) -> Sweep {
        // `Test` identifies the running `#[test]`, and the folder in which its failures are kept.
        let test = match &self.folder {
            Some(folder) => Test::this().keeping_in(folder.clone()),
            None => Test::this(),
        };
        Sweep::of::<AnyLibrary>(test)
            .with_subject(Box::leak(Box::new(self.subject())))
            .keep_going(self.keeps_going)
            .shrinking_for(self.shrinks_for)
            // Sixty polls without progress count as a hang.
            .looking_every(self.hangs_after / 60)
            // These checks need the named methods of the adapter. Without them, the sweep passes with a note.
            .with_optional(&[(CONFIRMED_READS, "`leads`, `read`"), (ELECTION_SAFETY, "`leads`, `term`")])
            .showing_settings()
    }

    fn run_sweep(&self, sweep: Sweep, seeds: Range<u64>) -> Result<(), String> {
        // The lab's functions take no cluster, so they find it in the thread's context, through
        // `cluster_under_test`. `run_as_asked` lets environment variables, such as `SYNOD_SEED`, override the
        // options.
        context::with(Some(Arc::new(self.clone())), || sweep.run_as_asked(seeds))
    }

    /// Replays the text of a replay file, with the settings that the file has.
    ///
    /// # Errors
    /// Returns the violation, or the reason why the text is not a valid replay file.
    pub fn replay(&self, text: &str) -> Result<(), String> {
        let replay = || check_replay::<AnyLibrary>(text).map_err(|error| error.to_string());
        context::with(Some(Arc::new(self.clone())), replay)
    }

    /// Returns this cluster as the algorithm `library` of a program: `synod::main(&[cluster.entry()])`. The
    /// program has `run` with its timelines and spans, `sweep`, `replay` and `shrink`.
    ///
    /// # Panics
    /// Panics if the process has called this before. A program holds one library.
    #[track_caller]
    pub fn entry(self) -> Entry {
        let about = self.name;
        let subject = self.subject();
        assert!(
            PROGRAM_CLUSTER.set(Arc::new(self)).is_ok(),
            "a program holds one library: give {about} its own"
        );
        // `unexplored` turns off the model checker, `synod check`.
        Entry { about, subject, ..const { Entry::of::<AnyLibrary>("").unexplored() } }
    }

    /// Returns the time within which calls must succeed after the faults end. It is longer if the voters can
    /// change, because removed nodes may force elections, and clients then need longer to find the leader.
    pub(crate) fn serves_within(&self) -> Duration {
        AnyLibrary::SERVES_WITHIN * if self.voters.is_some() { 3 } else { 1 }
    }

    /// Returns the lab's function table for this cluster. If the test excludes a fault of `UNTIMED_FAULTS`,
    /// the table makes no asynchronous runs, and never shrinks a failure to a list of actions.
    fn subject(&self) -> Subject {
        const DEFAULT: Subject = Subject::of::<AnyLibrary>();
        let min_nodes = self.sizes.iter().copied().min().unwrap_or(DEFAULT.min_nodes);
        let faults = self.faults;
        let serves_within = self.serves_within();
        let (_, adapter_path) = self.adapter;
        let adapter_crate = adapter_path.split("::").next().unwrap_or(adapter_path);
        let subject =
            Subject { faults, min_nodes, serves_within, adapter_crate: Some(adapter_crate), ..DEFAULT };

        if UNTIMED_FAULTS.iter().all(|fault| self.faults.contains(fault)) {
            return subject;
        }
        let subject = subject.without_untimed_runs(
            "they need loss, duplication, delay, partition, crash and pause among the faults",
        );
        // This replacement only repeats the run, and reports that no list of untimed actions reproduces its
        // violation.
        let shrink_timed_run = |config: &_, node: &_| {
            let violation = (DEFAULT.simulate)(config, node).ok().and_then(|ended| ended.violation);
            violation.map_or(Shrunk::Holds, Shrunk::NeedsTimes)
        };
        Subject { shrink_timed_run, ..subject }
    }
}

/// An [`Entry`] is a table of plain functions, which can find their cluster only here.
static PROGRAM_CLUSTER: OnceLock<Arc<Cluster>> = OnceLock::new();

/// Returns the cluster that this thread is testing.
pub(crate) fn cluster_under_test() -> Arc<Cluster> {
    let from_thread_context = context::current().and_then(|context| context.downcast().ok());
    from_thread_context
        .or_else(|| PROGRAM_CLUSTER.get().cloned())
        .expect("only a `Cluster` starts a hosted node")
}

impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cluster")
            .field("name", &self.name)
            .field("settings", &self.settings)
            .finish_non_exhaustive()
    }
}
