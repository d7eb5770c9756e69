//! Carries a check out with one of the engines.
use std::{
    sync::{Arc, atomic::Ordering},
    time::{Duration, Instant},
};

use synod_protocol::{Node, Violation};
use thiserror::Error;

use crate::{
    Action, Cluster, Cursors, Watch, bfs,
    choices::TOO_MANY_CHOICES,
    cluster::{DOES_NOT_REPEAT, READS_THE_CLOCK},
    erased::AnyState,
    walks,
    ways::{self, WayJudge},
};

/// How the states are walked through.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    /// Level by level: the first violation is a shortest one.
    Bfs,
    /// stateright's depth-first search: deep violations sooner, and any path to them. With `symmetry`, states that
    /// differ by the names of nodes count once; the other engines would ignore it.
    /// This one needs the feature `stateright`.
    Dfs { symmetry: bool },
    /// Random walks from the first state, each to its end. They exhaust nothing.
    Simulation { seed: u64 },
}

/// Where a check ends, if nothing ends it before.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// So many states, about: an engine looks now and then. Of simulation: generated ones.
    pub states: Option<u64>,
    /// So many actions from the first state.
    pub depth: Option<u64>,
    pub time: Option<Duration>,
}

/// How much was explored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// States that some action led to, and the first.
    pub generated: u64,
    /// Different ones; of random walks, all of them.
    pub unique: u64,
    /// Actions on the longest way that was looked at.
    pub depth: u64,
}

/// A function that is called now and then with the counts so far. It returns whether the search is to go on.
pub type Progress<'a> = dyn Fn(Counts) -> bool + Sync + 'a;

/// What a check came to.
#[derive(Clone, Debug)]
pub struct Checked<N: Node> {
    pub counts: Counts,
    /// Every state within the budget was looked at. Always so of a check that ends without a violation or a limit.
    pub is_exhausted: bool,
    pub counterexample: Option<Counterexample<N>>,
    /// The names of the invariants.
    pub always: Vec<&'static str>,
    pub sometimes: Vec<CameAbout>,
}

/// Something that should come about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CameAbout {
    pub name: &'static str,
    pub did: bool,
    /// After how many actions first; only a breadth-first search knows.
    pub depth: Option<u64>,
}

/// A violation, and how to come to it from the first boot.
#[derive(Clone, Debug)]
pub struct Counterexample<N: Node> {
    pub violation: Violation,
    /// The opening first.
    pub actions: Vec<Action<N>>,
}

/// The actions that lead to an event from the first boot, the opening first.
pub type Way<N> = Vec<Action<N>>;

/// Why a check cannot be made.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CheckError {
    #[error(
        "{0}; a checker lets any armed timer fire at any time and has no clock to show: check a node without leases, or simulate this one"
    )]
    ReadsTheClock(String),
    #[error("symmetry: this algorithm tells its nodes apart by their names; check it without")]
    NoSymmetry,
    #[error(
        "symmetry: in this scope a crash cuts a node's outputs in the order in which they left, which is that of the names of those they go to; check it without"
    )]
    OutputsInOrder,
    #[error("symmetry: `{0}` does not lead to the same with other names for the nodes; check without")]
    TellsNodesApart(String),
    #[error(
        "depth-first search is stateright's, and this program was built without it: build synod-model-check with its feature `stateright`, or search breadth first"
    )]
    WithoutStateright,
    #[error(
        "{0}; the checker tries every one: check a smaller cluster, or choose among the candidates instead of drawing until one fits"
    )]
    TooManyChoices(String),
    #[error(
        "this algorithm asks for links like TCP (`Node::reconnected`), and the model checker has only links that lose and reorder: test it with a sweep"
    )]
    NeedsConnections,
    #[error(
        "the model checker cannot check the invariants of runs for nodes with a clock bound (`Node::clock_bound`): test them with a sweep, or write them as a `Watch` and implement `Explored`"
    )]
    InvariantsWithClocks,
    #[error("{0}")]
    Liars(String),
}

/// What a search came to, whatever it searched.
pub(crate) struct Found {
    pub(crate) counts: Counts,
    /// The path from the first state to a violation. Each number is the index of an action among those of its state.
    pub(crate) path: Option<Vec<usize>>,
    pub(crate) is_exhausted: bool,
    /// How each event first came about, if the search knows it.
    pub(crate) firsts: Vec<First>,
}

/// How an event first came about.
pub(crate) struct First {
    /// The event, as a bit.
    pub(crate) bit: u64,
    pub(crate) depth: u64,
    /// As the path of [`Found`].
    pub(crate) way: Vec<usize>,
}

/// The violation of a way that broke something when it was found, and does not break it when it is gone again.
fn does_not_repeat() -> Violation {
    Violation::new(DOES_NOT_REPEAT, "the same steps lead to a violation, and another time they do not")
}

/// Lets an engine look for what is broken.
fn search<N: Node, W: Watch<N>>(
    cluster: &Arc<Cluster<N, W>>,
    engine: Engine,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
) -> Result<Found, CheckError> {
    let start = || AnyState::new(cluster, cluster.start.clone());
    Ok(match engine {
        Engine::Bfs => bfs::search(cluster, threads, limits, progress),
        Engine::Simulation { seed } => walks::search(&start(), seed, threads, limits, progress),
        #[cfg(feature = "stateright")]
        Engine::Dfs { symmetry } => {
            let properties = cluster.properties.clone();
            crate::with_stateright::depth_first(start(), properties, symmetry, threads, limits, progress)?
        }
        #[cfg(not(feature = "stateright"))]
        Engine::Dfs { .. } => return Err(CheckError::WithoutStateright),
    })
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Explores all there is.
    ///
    /// # Errors
    /// The node cannot be checked.
    pub fn check(
        self,
        engine: Engine,
        threads: usize,
        limits: &Limits,
        progress: &Progress<'_>,
    ) -> Result<Checked<N>, CheckError> {
        self.check_showing("", engine, threads, limits, progress).map(|(checked, _)| checked)
    }

    /// Names the functions in which a search spends its time, so that the calling crate compiles them and others share its copies.
    #[doc(hidden)]
    pub fn name_hot_loops() {
        std::hint::black_box([bfs::explore::<N, W> as *const (), AnyState::new::<N, W> as *const ()]);
    }

    /// The names of what should come about.
    pub fn sometimes(&self) -> impl Iterator<Item = &'static str> {
        self.properties.sometimes.iter().map(|(name, _)| *name)
    }

    /// Explores all there is, and also returns a shortest way to the event of this name. There is none if the event did not come
    /// about, or if the search was not breadth first.
    ///
    /// # Errors
    /// The node cannot be checked.
    pub fn check_showing(
        self,
        event: &str,
        engine: Engine,
        threads: usize,
        limits: &Limits,
        progress: &Progress<'_>,
    ) -> Result<(Checked<N>, Option<Way<N>>), CheckError> {
        self.searched(event, engine, threads, limits, progress, None)
    }

    /// The same, and `judge` sees the way to every state, or every random walk. It is for what a [`Watch`] cannot remember.
    ///
    /// # Errors
    /// The node cannot be checked.
    pub fn check_ways(
        self,
        event: &str,
        engine: Engine,
        threads: usize,
        limits: &Limits,
        progress: &Progress<'_>,
        judge: &mut WayJudge<'_, N>,
    ) -> Result<(Checked<N>, Option<Way<N>>), CheckError> {
        self.searched(event, engine, threads, limits, progress, Some(judge))
    }

    fn searched(
        self,
        event: &str,
        engine: Engine,
        threads: usize,
        limits: &Limits,
        progress: &Progress<'_>,
        mut judge: Option<&mut WayJudge<'_, N>>,
    ) -> Result<(Checked<N>, Option<Way<N>>), CheckError> {
        if N::reconnected(&self.scope.config).is_some() {
            return Err(CheckError::NeedsConnections);
        }
        self.scope.liars.check_mutator().map_err(CheckError::Liars)?;
        if cfg!(feature = "stateright") && engine == (Engine::Dfs { symmetry: true }) {
            self.may_be_renamed()?;
        }
        let cluster = Arc::new(self);
        let began = Instant::now();
        let goes_on = |counts| progress(counts) && limits.time.is_none_or(|most| began.elapsed() < most);
        // A search without branches is faster. The first choice ends it, and then it is repeated with them.
        cluster.branches.store(cluster.has_met_choice.load(Ordering::Relaxed), Ordering::Relaxed);
        let mut attempt = || {
            Ok::<_, CheckError>(match (engine, judge.as_deref_mut()) {
                (Engine::Bfs | Engine::Simulation { .. }, Some(judge)) => {
                    ways::search(&cluster, engine, threads, limits, &goes_on, judge)
                }
                (_, judge) => {
                    let found = search(&cluster, engine, threads, limits, &goes_on)?;
                    // stateright keeps no ways, so they are searched for once more.
                    let judge = judge.filter(|_| found.path.is_none());
                    let judged = judge
                        .map(|judge| ways::search(&cluster, Engine::Bfs, threads, limits, &goes_on, judge));
                    (found, judged.and_then(|(_, judged)| judged))
                }
            })
        };
        let (mut found, mut judged) = attempt()?;
        if cluster.has_met_choice.load(Ordering::Relaxed) && !cluster.branches.swap(true, Ordering::Relaxed) {
            (found, judged) = attempt()?;
        }
        let opened = |path: Vec<Action<N>>| cluster.opening.iter().cloned().chain(path).collect();
        let bit = cluster.properties.sometimes.iter().find(|(name, _)| *name == event).map(|(_, bit)| *bit);
        let shown = found.firsts.iter().find(|first| Some(first.bit) == bit);
        let shown = shown.map(|first| opened(cluster.follow(&first.way).0));
        let is_broken = found.path.is_some();
        let (path, last) = cluster.follow(&found.path.unwrap_or_default());
        let violation = last.violation().cloned().or_else(|| is_broken.then(does_not_repeat));
        if let Some(violation) = violation.iter().find(|violation| violation.property == READS_THE_CLOCK) {
            return Err(CheckError::ReadsTheClock(violation.story.clone()));
        }
        if let Some(violation) = violation.iter().find(|violation| violation.property == TOO_MANY_CHOICES) {
            return Err(CheckError::TooManyChoices(violation.story.clone()));
        }
        let seen = cluster.seen.load(Ordering::Relaxed);
        let broken = violation.map(|violation| (violation, path)).or(judged);
        let checked = Checked {
            counts: found.counts,
            is_exhausted: found.is_exhausted && broken.is_none(),
            counterexample: broken
                .map(|(violation, path)| Counterexample { violation, actions: opened(path) }),
            always: cluster.properties.always.clone(),
            sometimes: cluster.properties.came_about(seen, &found.firsts),
        };
        Ok((checked, shown))
    }

    fn may_be_renamed(&self) -> Result<(), CheckError> {
        match (&self.symmetry, self.scope.cursors) {
            (None, _) => Err(CheckError::NoSymmetry),
            (Some(_), Cursors::Records) => Ok(()),
            (Some(_), _) => Err(CheckError::OutputsInOrder),
        }
    }

    /// Serves stateright's Explorer on this address until the process ends: the states and actions, to click through.
    ///
    /// # Panics
    /// If nobody can listen there.
    #[cfg(feature = "stateright")]
    pub fn explore(self, address: impl std::net::ToSocketAddrs) {
        let addresses: Vec<_> = address.to_socket_addrs().expect("the address can be found").collect();
        let cluster = Arc::new(self);
        let start = AnyState::new(&cluster, cluster.start.clone());
        crate::with_stateright::serve(start, cluster.properties.clone(), &addresses);
    }
}
