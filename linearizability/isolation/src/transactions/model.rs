//! Isolation levels, what each proscribes, and the report that says which of them hold.
use std::{fmt, str::FromStr, time::Instant};

use super::{
    Anomaly, AnomalyKind, Order, Status, TransactionHistory,
    cycles::cycles,
    registers,
    versions::{List, Versions},
};
use crate::{Options, sort};

/// An isolation level. Each level proscribes what the one before does, and more.
///
/// | level | proscribes also |
/// |---|---|
/// | read uncommitted (PL-1) | garbage-read, duplicate-elements, G0 |
/// | read committed (PL-2) | incompatible-order, future-read, G1a, G1b, G1c |
/// | snapshot isolation | internal, lost-update, G-single, G-nonadjacent |
/// | serializable (PL-3) | G2 |
///
/// (Adya 1999, except: snapshot isolation is the generalized one, where a snapshot may be old. Cerone &
/// Gotsman 2016 show that it allows exactly the histories whose every cycle has two `rw` in a row, and that
/// are internally consistent; G-single alone, Adya's PL-2+, would let a long fork pass. Where list appends
/// make more visible than Adya's histories, anomalies are placed as Elle does. So a transaction that does not
/// see its own append, which Adya excludes from all histories, counts as internal.)
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Level {
    /// Writes do not interleave.
    ReadUncommitted,
    /// In addition, reads see only the final versions of committed transactions.
    ReadCommitted,
    /// In addition, all reads of a transaction come from one moment, and no update is lost.
    SnapshotIsolation,
    /// In addition, transactions seem to run one after the other.
    Serializable,
}

impl Level {
    /// All levels, weakest first.
    pub const ALL: [Level; 4] =
        [Level::ReadUncommitted, Level::ReadCommitted, Level::SnapshotIsolation, Level::Serializable];

    fn name(self) -> &'static str {
        match self {
            Level::ReadUncommitted => "read-uncommitted",
            Level::ReadCommitted => "read-committed",
            Level::SnapshotIsolation => "snapshot-isolation",
            Level::Serializable => "serializable",
        }
    }
}

/// Returns the weakest level that proscribes an anomaly.
pub(super) fn weakest_level(kind: AnomalyKind) -> Level {
    use AnomalyKind::*;
    match kind {
        GarbageRead | DuplicateElements | G0(_) => Level::ReadUncommitted,
        IncompatibleOrder | FutureRead | G1a | G1b | G1c(_) => Level::ReadCommitted,
        Internal | LostUpdate | GSingle(_) | GNonadjacent(_) => Level::SnapshotIsolation,
        NoOrder(_) | G2(_) => Level::Serializable,
    }
}

/// A level, and the order that transactions must keep besides: for cycles that use sessions or real time.
///
/// `serializable`, `strong-session-serializable`, `strict-serializable`; the other levels likewise, with
/// `strong-` for real time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Model {
    /// The isolation level.
    pub level: Level,
    /// The order that transactions must respect.
    pub order: Order,
}

impl From<Level> for Model {
    fn from(level: Level) -> Self {
        Model { level, order: Order::Data }
    }
}

impl Model {
    /// Transactions seem to run one after the other, in an order that real time allows.
    pub const STRICT_SERIALIZABLE: Model = Model { level: Level::Serializable, order: Order::RealTime };

    /// Iterates over all models, weakest first.
    pub fn all() -> impl Iterator<Item = Model> {
        Level::ALL.into_iter().flat_map(|level| Order::ALL.map(|order| Model { level, order }))
    }

    /// Returns its name on a command line.
    pub fn name(self) -> String {
        match (self.order, self.level) {
            (Order::RealTime, Level::Serializable) => "strict-serializable".to_owned(),
            (Order::Data, level) => level.name().to_owned(),
            (Order::Session, level) => format!("strong-session-{}", level.name()),
            (Order::RealTime, level) => format!("strong-{}", level.name()),
        }
    }

    /// Returns whether this model forbids the anomaly.
    pub fn proscribes(self, kind: AnomalyKind) -> bool {
        weakest_level(kind) <= self.level && kind.order() <= Some(self.order)
    }

    /// Returns whether every history that satisfies this model also satisfies the other.
    pub(crate) fn implies(self, other: Model) -> bool {
        self.level >= other.level && self.order >= other.order
    }
}

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name())
    }
}

/// There is no such model.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown isolation level `{name}`; choose one of {}", Model::all().map(Model::name).collect::<Vec<_>>().join(", "))]
pub struct UnknownModel {
    name: String,
}

impl FromStr for Model {
    type Err = UnknownModel;

    /// Also accepts `strong-serializable` for strict serializability.
    fn from_str(name: &str) -> Result<Self, UnknownModel> {
        let name = if name == "strong-serializable" { "strict-serializable" } else { name };
        let known = Model::all().find(|model| model.name() == name);
        known.ok_or_else(|| UnknownModel { name: name.to_owned() })
    }
}

/// The verdict on one model for a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The history satisfies the model.
    Holds,
    /// No anomaly was found, but some lists were appended to by several transactions and not read again, so
    /// that the order of these appends is unknown; or the order of the writes to registers would take too
    /// long to find.
    NoAnomalyFound,
    /// The history has these anomalies, which the model forbids.
    Violated(Vec<AnomalyKind>),
}

impl Verdict {
    /// Returns whether the history certainly satisfies the model.
    pub fn holds(&self) -> bool {
        *self == Verdict::Holds
    }

    /// Returns whether the history certainly violates the model.
    pub fn is_violated(&self) -> bool {
        matches!(self, Verdict::Violated(_))
    }
}

/// The result of analysing a history.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Report {
    /// One anomaly of each kind, those of single reads first. A kind appears with an order only if it does
    /// not occur with a weaker order.
    pub anomalies: Vec<Anomaly>,
    /// The number of transactions that are known to have taken effect.
    pub transactions: usize,
    /// How many appends have no known order, because several transactions appended to a list that no
    /// transaction read afterwards.
    pub unordered_appends: usize,
    /// How many such lists there are.
    pub unordered_keys: usize,
    /// The write cycles of transactions that are known to have committed: only those violate read
    /// uncommitted.
    committed_cycles: Vec<AnomalyKind>,
    /// The verdict on each model for a history of registers, where it does not follow from the anomalies.
    verdicts: Option<Vec<(Model, Verdict)>>,
}

/// Finds the anomalies of a history, in time about linear in its length.
pub fn check(history: &TransactionHistory) -> Report {
    check_until(history, None)
}

/// Like [`check`], but leaves a model undecided if its search reaches the deadline. Only transactions on
/// registers need a search.
pub fn check_until(history: &TransactionHistory, deadline: Option<Instant>) -> Report {
    let mut options = Options::default();
    options.timeout = deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
    check_within(history, &options)
}

/// Like [`check_until`], with the time and the memory of `options`.
pub fn check_within(history: &TransactionHistory, options: &Options) -> Report {
    if history.has_registers() {
        return registers::check(history, &options.started());
    }

    let mut versions = Versions::of(history);
    let mut anomalies = versions.anomalies_of_reads();
    anomalies.extend(versions.lost_update());
    let graph = versions.dependencies();
    anomalies.extend(cycles(&versions, &graph));
    sort::by_key(&mut anomalies, |anomaly| anomaly.kind);
    let committed_cycles = committed_cycles(history, &anomalies);

    // The order of unread appends is unknown if several transactions made them.
    let unordered = |list: &&List<'_>| list.unread.len() > 1;
    Report {
        anomalies,
        transactions: versions.live().count(),
        unordered_appends: versions.lists.iter().filter(unordered).map(|list| list.unread_appends).sum(),
        unordered_keys: versions.lists.iter().filter(unordered).count(),
        committed_cycles,
        verdicts: None,
    }
}

/// Returns the kinds of G0 cycles that consist of committed transactions alone.
fn committed_cycles(history: &TransactionHistory, anomalies: &[Anomaly]) -> Vec<AnomalyKind> {
    let is_committed = |&number: &usize| history.transactions()[number].status == Status::Committed;
    let found = anomalies.iter().filter(|anomaly| matches!(anomaly.kind, AnomalyKind::G0(_)));
    if found.clone().all(|anomaly| anomaly.transactions.iter().all(is_committed)) {
        return found.map(|anomaly| anomaly.kind).collect();
    }

    // Each anomaly shows one cycle of its kind. There may be others, of committed transactions alone.
    let mut versions = Versions::of(history);
    // Only the side effect is needed: it marks the lists whose reads contradict each other.
    versions.anomalies_of_reads();
    let versions = versions.of_the_committed();
    let cycles = cycles(&versions, &versions.dependencies());
    cycles.into_iter().map(|anomaly| anomaly.kind).filter(|kind| matches!(kind, AnomalyKind::G0(_))).collect()
}

impl Report {
    /// Creates the report for a history of registers.
    pub(super) fn of_registers(
        anomalies: Vec<Anomaly>,
        transactions: usize,
        verdicts: Vec<(Model, Verdict)>,
    ) -> Self {
        Report {
            anomalies,
            transactions,
            unordered_appends: 0,
            unordered_keys: 0,
            committed_cycles: Vec::new(),
            verdicts: Some(verdicts),
        }
    }

    /// Returns the verdict on a model.
    pub fn verdict(&self, model: Model) -> Verdict {
        if let Some(verdicts) = &self.verdicts {
            let known = verdicts.iter().find(|(known, _)| *known == model);
            return known.map_or(Verdict::NoAnomalyFound, |(_, verdict)| verdict.clone());
        }

        // Under read uncommitted, a G0 cycle counts only if all its transactions committed, so it is taken
        // from `committed_cycles`.
        let counts_as_reported =
            |kind: &AnomalyKind| !matches!(kind, AnomalyKind::G0(_)) || model.level > Level::ReadUncommitted;
        let found = self.anomalies.iter().map(|anomaly| anomaly.kind).filter(counts_as_reported);
        let committed = self.committed_cycles.iter().copied().filter(|kind| !counts_as_reported(kind));
        let against = committed.chain(found);
        let against: Vec<AnomalyKind> = against.filter(|&kind| model.proscribes(kind)).collect();
        if !against.is_empty() {
            return Verdict::Violated(against);
        }

        // If a history is serializable, any order of the unread appends that obeys the dependencies will do.
        let is_explained = self.unordered_keys == 0
            || model.level != Level::Serializable
                && self.verdict(Model { level: Level::Serializable, ..model }).holds();
        if is_explained || model.level == Level::Serializable {
            Verdict::Holds
        } else {
            Verdict::NoAnomalyFound
        }
    }

    /// Returns the models that are not violated, without those that another one of them implies.
    pub fn strongest(&self) -> Vec<Model> {
        let possible: Vec<Model> = Model::all().filter(|&model| !self.verdict(model).is_violated()).collect();
        let is_strongest =
            |&model: &Model| !possible.iter().any(|&other| other != model && other.implies(model));
        possible.iter().copied().filter(is_strongest).collect()
    }
}
