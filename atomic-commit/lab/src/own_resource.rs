//! Fault injection and model checks for your own [`Resource`].
//!
//! Implement [`Workload`] for a resource that is plain data, such as your store over a disk in memory. Then a
//! test is one line:
//!
//! ```text
//! Sweep::new::<TwoPhaseOver<Account>>().check(0..100);
//! model_check::<TwoPhase, Account>([transfer(70), transfer(60)]).check();
//! ```
//!
//! Messages are lost, repeated and reordered, nodes crash, and resources crash between calls or in the middle
//! of one.
//!
//! | property | what must hold |
//! |---|---|
//! | Promises Are Kept | `in_doubt` lists exactly the prepared transactions, and only `prepare` returns errors. A failed `prepare` may have taken effect. |
//! | Serializability | The resource has the outputs and the [data](Workload::data) of a copy that runs only the committed work, one transaction at a time, in the order of the commits. While nothing is prepared, it refuses only what that copy refuses. |
//! | Workload Invariant | [`Workload::check`] passes whenever nothing is prepared. |
//! | liveness, in sweeps | After the faults end, each call is answered and nothing stays prepared. |
//!
//! The resource must be deterministic. Model checks grow quickly, so use two transactions and `cargo test
//! --release`.
use std::{collections::BTreeMap, fmt::Debug, marker::PhantomData, time::Duration};

use synod_atomic_commit::{
    CommitEvent, Config, Decision, Key, MicroOp,
    resource::{Lists, MessageOf, ResourceProtocol},
};
#[doc(no_inline)]
pub use synod_atomic_commit::{
    TxnId,
    paxos_commit::PaxosCommit,
    resource::{Resource, Vote},
    two_phase::TwoPhase,
};
#[doc(no_inline)]
pub use synod_lab_core::prelude::{Budget, Draws, ModelCheck, NodeId, Sweep};
use synod_model_check::{Opening, Scope};
use synod_protocol::{
    Algorithm, ClientId, Data, Effect, Nodes, Note, Observer, Step, StepKind, Violation, note,
};
use synod_simulator::{Sometimes, Tally, Tolerance};

use crate::{
    Invariants, Simulated,
    atomic_commit::{Commit, CommitProtocol},
    invariant,
};

mod checked;
use checked::Property;
mod server;
use server::{Server, ServerEvent};

/// Says how to create a resource and what to ask of it. The resource must be deterministic.
pub trait Workload: Resource<Error: Debug> + Data {
    /// The number of resources, which belong to the nodes from n1 on. Any further nodes of a cluster only
    /// coordinate.
    const RESOURCES: u32 = 2;

    /// Set this to `false` if aborted or concurrent transactions may change outputs, as with a sequence that
    /// has gaps, or if the resource may refuse or fail for reasons of its own. Serializability is then not
    /// checked.
    const IS_SERIALIZABLE: bool = true;

    /// Returns a node's resource before the first transaction.
    fn initial(node: NodeId) -> Self;

    /// Draws a transaction, with the work of each participant. Use few keys, so that transactions conflict.
    fn draw(draws: &mut Draws) -> BTreeMap<NodeId, Self::Work>;

    /// Returns the committed data, without locks, caches or ids of transactions. Whenever nothing is
    /// prepared, this must be the same as after a serial run of the committed work.
    fn data(&self) -> impl Eq + Debug;

    /// Drops what a crash would lose, such as a lock table. The next call is
    /// [`in_doubt`](Resource::in_doubt). By default, all survives.
    fn crash(&mut self) {}

    /// Checks all resources together, in the order of their nodes, while none has a prepared transaction.
    ///
    /// # Errors
    /// The text says what is wrong, such as "the accounts hold 190, and not 200".
    fn check(resources: &[&Self]) -> Result<(), String> {
        let _ = resources;
        Ok(())
    }
}

impl Workload for Lists {
    fn initial(_: NodeId) -> Lists {
        Lists::default()
    }

    fn data(&self) -> impl Eq + Debug {
        [0, 1, 2].map(|key| self.list(Key(key)))
    }

    fn draw(draws: &mut Draws) -> BTreeMap<NodeId, Vec<MicroOp>> {
        let mut work = BTreeMap::<_, Vec<_>>::new();
        for _ in 0..=draws.below(4) {
            let (key, value) = (Key(draws.below(3)), draws.below(1000) as i64);
            let op = if draws.chance(0.5) { MicroOp::Read { key } } else { MicroOp::Append { key, value } };
            work.entry(NodeId(1 + draws.below(2) as u32)).or_default().push(op);
        }
        work
    }
}

/// The protocol `P` over the resource `R`, for [`Sweep`] and [`ModelCheck`].
#[derive(Debug)]
pub struct CommitOver<P, R>(PhantomData<(P, R)>);

/// Two-phase commit over the resource `R`.
pub type TwoPhaseOver<R> = CommitOver<TwoPhase, R>;

/// Paxos Commit over the resource `R`.
pub type PaxosCommitOver<R> = CommitOver<PaxosCommit, R>;

/// Prepares a model check of concurrent transactions, in which one resource may crash. Two transactions are
/// enough for most bugs.
///
/// [`ModelCheck::new`] takes other bounds, such as crashes of nodes and timeouts. A resource's crash counts
/// among the timers.
///
/// # Panics
/// A transaction names a node without a resource.
pub fn model_check<P: CommitProtocol + ResourceProtocol, R: Workload>(
    transactions: impl IntoIterator<Item = BTreeMap<NodeId, R::Work>>,
) -> ModelCheck<CommitOver<P, R>> {
    let scripts = Vec::from_iter(transactions.into_iter().map(|work| vec![validated::<R>(work)]));
    let config = Commit::<P>::config(R::RESOURCES);

    // All calls begin in the opening. Beginning a call only sends messages, which the checker may delay, so
    // this excludes no order in which the resources can be called.
    let call = |index: u8| Opening::Call(index, config.home(ClientId(u32::from(index) + 1)));
    let opening = (0..u8::MAX).take(scripts.len()).map(call).collect();

    let about = "concurrent transactions, while a resource crashes";
    let scope = Scope::new("small", about, R::RESOURCES, config, Budget { timers: 1, ..Budget::default() });
    ModelCheck::of_scope(Scope { scripts, opening, fires: server::Timer::is_crash, ..scope })
}

fn validated<R: Workload>(work: BTreeMap<NodeId, R::Work>) -> BTreeMap<NodeId, R::Work> {
    for node in work.keys() {
        assert!(
            (1..=R::RESOURCES).contains(&node.0),
            "a transaction names {node}, but only n1 to n{} have a resource; see `Workload::RESOURCES`",
            R::RESOURCES
        );
    }
    work
}

impl<P: CommitProtocol + ResourceProtocol, R: Workload> Algorithm for CommitOver<P, R> {
    type Node = Server<P, R>;

    // A saved failure has this name, and the other protocol must not try to replay it.
    const NAME: &'static str = match P::NAME.as_bytes() {
        b"2pc" => "own-resource-2pc",
        _ => "own-resource-paxos-commit",
    };
    const MIN_NODES: u32 = R::RESOURCES;

    fn config(nodes: u32) -> Config {
        Commit::<P>::config(nodes)
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Commit::<P>::resized(config, nodes)
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        Commit::<P>::validate(config, nodes)
    }
}

const PROMISES: &str = "Promises Are Kept";
const SERIALIZABILITY: &str = "Serializability";
const WORKLOAD: &str = "Workload Invariant";

impl<P: CommitProtocol + ResourceProtocol, R: Workload> Simulated for CommitOver<P, R> {
    const SERVES_WITHIN: Duration = Commit::<P>::SERVES_WITHIN;

    fn request(_: ClientId, _: u64, draws: &mut Draws) -> BTreeMap<NodeId, R::Work> {
        validated::<R>(R::draw(draws))
    }

    fn invariants() -> Box<dyn Invariants<Self::Node>> {
        let promises = invariant(PROMISES, |nodes| check_each(nodes, Property::Promises));
        let serializability = Serializability { has_seen_commit: false };
        Box::new((promises, (serializability, invariant(WORKLOAD, check_together))))
    }

    fn properties(_: &Config) -> &'static [&'static str] {
        if R::IS_SERIALIZABLE { &[PROMISES, SERIALIZABILITY, WORKLOAD] } else { &[PROMISES, WORKLOAD] }
    }

    fn pending_work(server: &Self::Node) -> Option<String> {
        server.checked().first_prepared().map(|txn| format!("has {txn} prepared in its resource"))
    }

    fn tolerance(nodes: u32) -> Tolerance {
        Commit::<P>::tolerance(nodes)
    }

    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        Commit::<P>::random_config(nodes, draws)
    }

    fn coverage_goals() -> Box<dyn Sometimes<Self::Node>> {
        Box::new(Goals)
    }

    fn label(message: &MessageOf<P, R>) -> String {
        message.to_string()
    }

    fn describe(event: &ServerEvent) -> Note {
        match event {
            ServerEvent::Protocol(event) => Commit::<P>::describe(event),
            ServerEvent::Resource(what) => note!("resource: {what}"),
        }
    }
}

fn check_each<P: ResourceProtocol, R: Workload>(
    nodes: Nodes<'_, Server<P, R>>,
    property: Property,
) -> Result<(), String> {
    for (id, server) in nodes.iter() {
        server.checked().verdict(property).map_err(|why| format!("at {id}, {why}"))?;
    }
    Ok(())
}

/// A resource that never commits is trivially serializable, so this observer reports the property as not
/// checked if no transaction has committed.
#[derive(Clone)]
struct Serializability {
    has_seen_commit: bool,
}

impl<P: ResourceProtocol, R: Workload> Observer<Server<P, R>> for Serializability {
    fn observe(
        &mut self,
        step: &Step<'_, Server<P, R>>,
        nodes: Nodes<'_, Server<P, R>>,
    ) -> Result<(), Violation> {
        self.has_seen_commit |= learned_in(step) == Some(Decision::Commit);
        check_each(nodes, Property::Serializability).map_err(|why| Violation::new(SERIALIZABILITY, why))
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        (property == SERIALIZABILITY && !self.has_seen_commit)
            .then(|| "no transaction has committed".to_owned())
    }
}

/// Returns the decision that a prepared participant has learned in this step.
fn learned_in<P: ResourceProtocol, R: Workload>(step: &Step<'_, Server<P, R>>) -> Option<Decision> {
    let StepKind::Handled { effects, .. } = &step.what else { return None };
    effects.iter().find_map(|effect| match effect {
        Effect::Event(ServerEvent::Protocol(CommitEvent::Learned { decision, .. })) => Some(*decision),
        _ => None,
    })
}

fn check_together<P: ResourceProtocol, R: Workload>(nodes: Nodes<'_, Server<P, R>>) -> Result<(), String> {
    let idle = (1..=R::RESOURCES).map(|id| nodes.get(NodeId(id))?.idle_resource());
    let Some(resources) = idle.collect::<Option<Vec<&R>>>() else { return Ok(()) };
    R::check(&resources)
}

/// A correct resource may refuse all further work, as when stock runs out. So a commit is a coverage goal,
/// and not a part of liveness.
struct Goals;

const COMMITTED: &str = "prepared_work_was_committed";
const ABORTED: &str = "prepared_work_was_aborted";

impl<P: ResourceProtocol, R: Workload> Sometimes<Server<P, R>> for Goals {
    fn names(&self) -> &'static [&'static str] {
        &[ABORTED, COMMITTED]
    }

    fn watch(&mut self, step: &Step<'_, Server<P, R>>, _: Nodes<'_, Server<P, R>>, tally: &mut Tally) {
        if let Some(decision) = learned_in(step) {
            tally.reach(if decision == Decision::Commit { COMMITTED } else { ABORTED });
        }
    }
}
