//! Consistency models that are weaker than linearizability.
//!
//! None of them looks at real time; what counts is *session order*, the order in which each client called,
//! and *reads-from*, which write each read saw. A client that never got a response ends there (the format has
//! it continue under a new id), so its last operation may have taken effect or not.
//!
//! | model | guarantee |
//! |---|---|
//! | sequential | one order of all operations that respects each client's, and in which every response is right (Lamport 1979) |
//! | causal | one order of all *writes* that respects causality, and reads that miss nothing that causally precedes them (Biswas & Enea 2019) |
//! | session guarantees | as causal, but a read may miss all writes except those listed below (Terry et al. 1994) |
//!
//! # Causal consistency and the session guarantees, exactly
//!
//! All five are checked in the framework of Biswas & Enea (OOPSLA 2019, §2), each operation a transaction of
//! its own. Let `so` be session order and `wr` reads-from. The history satisfies a model if there is one
//! total order `co` of its operations with `so ∪ wr ⊆ co`, such that whenever `r` reads key `x` from `w`, and
//! `v ≠ w` is a write of `x` that must be *visible* to `r`, then `v` comes before `w` in `co`. What must be
//! visible is the model:
//!
//! | model | `v` must be visible to `r` when |
//! |---|---|
//! | causal | `v (so ∪ wr)⁺ r` |
//! | read-your-writes | `v so r`: it is the client's own |
//! | monotonic-reads | `v wr·so r`: the client read it before |
//! | monotonic-writes | `v so·wr·so? r`: the client has read a later write of `v`'s client |
//! | writes-follow-reads | `v (wr·so?)⁺·wr·so? r`: the client has read a write whose client had read `v` before, and so on |
//!
//! The initial value is a write before all others. So each model is polynomial: the required pairs `v → w`
//! are known at once, and `co` exists if and only if they, `so` and `wr` have no cycle.
//!
//! *Deviation* from Terry et al.: in their system of replicas, only the last two guarantees constrain the
//! order in which a client's writes are applied. A history shows no replicas. Here all four assume that
//! writes are ordered as their client issued them, and after what it had read (`so ∪ wr ⊆ co`, as for all
//! levels in Biswas & Enea). So a client that reads its own *older* value has not read its writes, and the
//! guarantees differ in what a read may miss.
//!
//! # Where they apply
//!
//! Sequential consistency applies to every type. The others need to know which write a read saw: registers
//! and stores whose values, where read, were written once. A successful `cas` reads `from` and writes `to`. A
//! failed `cas` and an `append` do not record the value that they saw, and a read of a value that was written
//! twice may have seen either write. Such operations are left out, which can hide a violation but not invent
//! one. So a violation without them is real; otherwise the model is [`Judgement::NotApplicable`].
//!
//! Causal memory (Ahamad et al. 1995) is another model: two readers may see two writes of a key in different
//! orders forever. Stores that converge do not do that. Neither model implies the other.
//!
//! The search for sequential orders is in `synod-linearizability-core`, which needs it for tied times.
use std::{fmt, str::FromStr};

use crate::{
    History, Options, Verdict, check,
    sessions::{
        bounds::Bounds,
        facts::{self, Facts},
        order::Time,
        sequential,
    },
};

mod visible;

#[doc(inline)]
pub use crate::sessions::{Contradiction, Judgement, order::verify_sequential};

/// A consistency model.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Consistency {
    /// Each operation takes effect at one moment between its call and its return (Herlihy & Wing 1990).
    Linearizable,
    /// All operations take effect in one order, which respects each client's order (Lamport 1979).
    Sequential,
    /// A client that sees a write also sees its causal past (Biswas & Enea 2019).
    Causal,
    /// A client sees what it wrote (Terry et al. 1994, like the next three).
    ReadYourWrites,
    /// A client that saw a value sees no older one later.
    MonotonicReads,
    /// A client that sees a write also sees the writer's earlier writes.
    MonotonicWrites,
    /// A client that sees a write also sees the writes that the writer had read before.
    WritesFollowReads,
}

impl Consistency {
    /// All models, strongest first.
    pub const ALL: [Consistency; 7] = [
        Consistency::Linearizable,
        Consistency::Sequential,
        Consistency::Causal,
        Consistency::ReadYourWrites,
        Consistency::MonotonicReads,
        Consistency::MonotonicWrites,
        Consistency::WritesFollowReads,
    ];

    /// Returns its name on a command line.
    pub fn name(self) -> &'static str {
        match self {
            Consistency::Linearizable => "linearizable",
            Consistency::Sequential => "sequential",
            Consistency::Causal => "causal",
            Consistency::ReadYourWrites => "read-your-writes",
            Consistency::MonotonicReads => "monotonic-reads",
            Consistency::MonotonicWrites => "monotonic-writes",
            Consistency::WritesFollowReads => "writes-follow-reads",
        }
    }

    /// Returns whether every history that satisfies `self` satisfies `other`. The four session guarantees are
    /// independent of each other, and together weaker than causal consistency.
    pub fn implies(self, other: Consistency) -> bool {
        let strength = |model| match model {
            Consistency::Linearizable => 3,
            Consistency::Sequential => 2,
            Consistency::Causal => 1,
            _ => 0,
        };
        self == other || strength(self) > strength(other)
    }
}

impl fmt::Display for Consistency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// There is no such model.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown consistency model `{name}`; choose one of {}", Consistency::ALL.map(Consistency::name).join(", "))]
pub struct UnknownConsistency {
    name: String,
}

impl FromStr for Consistency {
    type Err = UnknownConsistency;

    fn from_str(name: &str) -> Result<Self, UnknownConsistency> {
        let known = Self::ALL.into_iter().find(|model| model.name() == name);
        known.ok_or_else(|| UnknownConsistency { name: name.to_owned() })
    }
}

/// Checks whether a history satisfies a consistency model.
///
/// Linearizability and sequential consistency are NP-complete in general, so their checks may end undecided
/// at a bound of `options`. The others take time in proportion to operations times clients (times keys, for
/// writes-follow-reads).
pub fn check_consistency(history: &History, model: Consistency, options: &Options) -> Judgement {
    match model {
        Consistency::Linearizable => linearizable(check(history, options)),
        Consistency::Sequential => judge_sequential(history, options),
        weaker => {
            let bounds = Bounds::new(options);
            judge_reads(history, facts::of(history, Time::Ignored).as_ref(), weaker, &bounds)
        }
    }
}

/// Judges a history that is known not to be linearizable by each weaker model, the stronger ones first. A
/// model holds without a check if one that implies it holds. A model that reaches a bound is violated if one
/// that it implies is.
///
/// Each model may take [`Options::steps`], and all of them together [`Options::timeout`].
pub fn weaker_models(history: &History, options: &Options) -> Vec<(Consistency, Judgement)> {
    let options = &options.started();
    let facts = facts::of(history, Time::Ignored);

    let mut judgements: Vec<(Consistency, Judgement)> = Vec::new();
    for model in &Consistency::ALL[1..] {
        let implied = judgements.iter().find(|(stronger, found)| stronger.implies(*model) && found.holds());
        let judgement = if let Some((_, found)) = implied {
            found.clone()
        } else if *model == Consistency::Sequential {
            sequential::judge_not_linearizable(history, facts.as_ref(), &Bounds::new(options))
        } else {
            judge_reads(history, facts.as_ref(), *model, &Bounds::new(options))
        };
        judgements.push((*model, judgement));
    }

    // An undecided model is violated if one that it implies is.
    for index in 0..judgements.len() {
        let (model, Judgement::Unknown(_)) = judgements[index] else { continue };
        let refutes = |(weaker, found): &&(Consistency, Judgement)| {
            model.implies(*weaker) && matches!(found, Judgement::Violated(_))
        };
        if let Some((_, found)) = judgements.iter().find(refutes) {
            judgements[index] = (model, found.clone());
        }
    }
    judgements
}

/// Steps that the attempt to find a linearization may take.
const LINEARIZATION_STEPS: u64 = 100_000;

/// A linearization is a sequential order, and is often found sooner, so it is looked for first.
fn judge_sequential(history: &History, options: &Options) -> Judgement {
    let options = options.started();
    let quick =
        options.clone().steps(options.steps.unwrap_or(u64::MAX).min(LINEARIZATION_STEPS)).explain(false);
    if let Verdict::Linearizable { order } = check(history, &quick) {
        return Judgement::Holds { order };
    }

    let facts = facts::of(history, Time::Ignored);
    sequential::judge_not_linearizable(history, facts.as_ref(), &Bounds::new(&options))
}

/// Checks causal consistency and the session guarantees, which depend on the write that each read saw.
fn judge_reads(history: &History, facts: Option<&Facts>, model: Consistency, bounds: &Bounds) -> Judgement {
    match facts {
        Some(facts) => visible::judge(history, facts, model, bounds),
        None => Judgement::NotApplicable(format!(
            "a history does not show which writes an operation on a {} saw; this model applies only to registers and stores",
            history.data_type()
        )),
    }
}

fn linearizable(verdict: Verdict) -> Judgement {
    match verdict {
        Verdict::Linearizable { order } => Judgement::Holds { order },
        Verdict::NotLinearizable(violation) => {
            Judgement::violated(violation.reason, violation.counterexample)
        }
        Verdict::Unknown { why, .. } => Judgement::Unknown(why),
        other => unreachable!("a check has three verdicts, and {other:?} is none of them"),
    }
}
