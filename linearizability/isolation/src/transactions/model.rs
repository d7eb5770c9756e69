//! Isolation levels, what each proscribes, and the report that says which of them hold.
use std::{fmt, str::FromStr, time::Instant};

use super::{Anomaly, AnomalyKind, Order, TransactionHistory, lists, registers};
use crate::{Options, sort};

/// An isolation level. Each level proscribes what the one before does, and more.
///
/// | level | proscribes also |
/// |---|---|
/// | read uncommitted (PL-1) | garbage-read, duplicate-elements, G0 |
/// | read committed (PL-2) | incompatible-order, future-read, internal (an own write is missed), G1a, G1b, G1c |
/// | snapshot isolation | any other internal, lost-update, G-single, G-nonadjacent, write-conflict |
/// | serializable (PL-3) | G2 |
///
/// (Adya 1999, except: snapshot isolation is the generalized one, where a snapshot may be old. Cerone &
/// Gotsman 2016 show that it allows exactly the histories whose every cycle has two `rw` in a row, and that
/// are internally consistent; G-single alone, Adya's PL-2+, would let a long fork pass. Where list appends
/// make more visible than Adya's histories, anomalies are placed as Elle does. Adya excludes from all
/// histories a transaction that misses its own write, which is forbidden here from read committed on.)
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
        IncompatibleOrder | FutureRead | OwnWriteMissed | G1a | G1b | G1c(_) => Level::ReadCommitted,
        Internal | LostUpdate | GSingle(_) | GNonadjacent(_) | WriteConflict(_) => Level::SnapshotIsolation,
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
    /// The model is not decided, for the reason that [`Report::gap`] gives.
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

/// Returns the verdict that these anomalies give, if the model proscribes one of them.
pub(super) fn violation(anomalies: &[Anomaly], model: Model) -> Option<Verdict> {
    let kinds = anomalies.iter().map(|anomaly| anomaly.kind);
    let mut kinds: Vec<AnomalyKind> = kinds.filter(|&kind| model.proscribes(kind)).collect();
    sort::by_key(&mut kinds, |kind| *kind);
    (!kinds.is_empty()).then_some(Verdict::Violated(kinds))
}

/// Why a model is not decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Gap {
    /// The model needs real time.
    #[error("the history has no :invoke, so it does not show real time")]
    NoCalls,
    /// The model needs sessions.
    #[error("the history has no :process, so it does not show sessions")]
    NoClients,
    /// Read uncommitted is about the order of the appends.
    #[error("the reads show no single order of the committed appends")]
    NoOrder,
    /// A search reached its limit, or values repeat.
    #[error("the order of the writes takes too long to find, or a value is written twice")]
    Search,
    /// The model needs real time, and the clock was too coarse to show it.
    #[error(
        "most transactions begin and end at a shared time stamp, or all overlap, which may hide a violation"
    )]
    TiedTimes,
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
    verdicts: Vec<(Model, Verdict)>,
    /// The strongest order that the history shows.
    known_order: Order,
    has_tied_times: bool,
    has_registers: bool,
}

/// Finds the anomalies of a history, in time about linear in its length.
pub fn check(history: &TransactionHistory) -> Report {
    check_until(history, None)
}

/// Like [`check`], but leaves a model undecided if its search reaches the deadline. Lists need a
/// search only for snapshot isolation.
pub fn check_until(history: &TransactionHistory, deadline: Option<Instant>) -> Report {
    let mut options = Options::default();
    options.timeout = deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
    check_within(history, &options)
}

/// Like [`check_until`], with the time and the memory of `options`.
pub fn check_within(history: &TransactionHistory, options: &Options) -> Report {
    let options = &options.started();
    if history.has_registers() { registers::check(history, options) } else { lists::check(history, options) }
}

impl Report {
    pub(super) fn new(
        history: &TransactionHistory,
        mut anomalies: Vec<Anomaly>,
        transactions: usize,
        verdicts: Vec<(Model, Verdict)>,
    ) -> Self {
        sort::by_key(&mut anomalies, |anomaly| anomaly.kind);
        anomalies.dedup_by_key(|anomaly| anomaly.kind);

        let known_order = match (history.has_calls(), history.has_clients()) {
            (true, _) => Order::RealTime,
            (false, true) => Order::Session,
            (false, false) => Order::Data,
        };
        let mut report = Report {
            anomalies,
            transactions,
            unordered_appends: 0,
            unordered_keys: 0,
            verdicts,
            known_order,
            has_tied_times: false,
            has_registers: history.has_registers(),
        };
        report.withdraw_passes_beyond_known_order();
        report
    }

    /// An order that the history does not show could only add anomalies, so a violation stands.
    fn withdraw_passes_beyond_known_order(&mut self) {
        for (model, verdict) in &mut self.verdicts {
            if model.order > self.known_order && verdict.holds() {
                *verdict = Verdict::NoAnomalyFound;
            }
        }
    }

    /// Leaves the models with real time undecided if the history's times order too little for a pass to count.
    #[doc(hidden)]
    pub fn doubting_tied_times(mut self, history: &TransactionHistory) -> Self {
        if history.has_calls() && history.has_tied_times() {
            self.known_order = Order::Session;
            self.has_tied_times = true;
            self.withdraw_passes_beyond_known_order();
        }
        self
    }

    /// Returns the verdict on a model.
    pub fn verdict(&self, model: Model) -> Verdict {
        let known = self.verdicts.iter().find(|(known, _)| *known == model);
        known.map_or(Verdict::NoAnomalyFound, |(_, verdict)| verdict.clone())
    }

    /// Returns why a model is not decided, or `None` if it is.
    pub fn gap(&self, model: Model) -> Option<Gap> {
        match model.order {
            _ if self.verdict(model) != Verdict::NoAnomalyFound => None,
            Order::RealTime if self.has_tied_times => Some(Gap::TiedTimes),
            Order::RealTime if self.known_order < Order::RealTime => Some(Gap::NoCalls),
            Order::Session if self.known_order < Order::Session => Some(Gap::NoClients),
            _ if model.level == Level::ReadUncommitted && !self.has_registers => Some(Gap::NoOrder),
            _ => Some(Gap::Search),
        }
    }

    /// Returns the models that hold, without those that another one of them implies.
    pub fn strongest(&self) -> Vec<Model> {
        let holding: Vec<Model> = Model::all().filter(|&model| self.verdict(model).holds()).collect();
        let is_strongest =
            |&model: &Model| !holding.iter().any(|&other| other != model && other.implies(model));
        holding.iter().copied().filter(is_strongest).collect()
    }
}
