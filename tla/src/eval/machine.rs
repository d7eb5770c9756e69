//! The `Machine` is the run-time state of the evaluator: a numbered slot for each variable and bound name,
//! and the assignments to undo on backtracking. A `Stop` says why an evaluation ended without a value.
use std::{collections::BTreeMap, sync::Arc};

use super::{
    Budget, Limit, Relation, State, located::FailedExpression, meter::Meter, order::Order,
    relation::Continuation,
};
use crate::{
    expr::Name,
    translate::{SpecError, TranslatedModel},
    value::Value,
};

/// Why a formula has no value, or the search ends early.
#[derive(Clone, PartialEq)]
pub(crate) enum Stop {
    /// An error that already has its location in the spec.
    Failed(SpecError),
    /// An operator got a value that it is not defined for in this engine.
    Undefined(String),
    /// An operator got a value that TLC rejects too.
    Invalid(String),
    /// The variable of this name was read before it had a value.
    Unassigned(Name),
    /// An `Assert` of the spec failed with this message.
    Assertion(String),
    /// The search has reached its limit on memory, states, work or time.
    Limit(Limit),
    /// The action of an `ENABLED` has a step, so no further one is needed.
    Enabled,
}

impl Stop {
    /// Turns an error that blames the spec into `Undefined`, with which this engine gives no verdict and
    /// leaves the spec to TLC. Callers use this where TLC may not evaluate the expression at all.
    pub(super) fn into_unsupported(self) -> Stop {
        match self {
            Stop::Invalid(why) => Stop::Undefined(why),
            Stop::Failed(spec_error) if spec_error.is_invalid => Stop::Undefined(spec_error.what),
            Stop::Unassigned(variable) => Stop::Undefined(format!("{variable} has no value yet")),
            Stop::Assertion(_) => Stop::Undefined(UNCERTAIN_ASSERT.into()),
            other => other,
        }
    }
}

pub(super) const UNCERTAIN_ASSERT: &str = "an Assert that fails where TLC may not evaluate it";

/// The error is boxed to keep the result of each small formula small.
pub(crate) type EvalResult<T> = Result<T, Box<Stop>>;

/// Stops where this engine has no result but TLC may have one, which leaves the verdict to TLC.
#[cold]
pub(crate) fn undefined<T>(why: String) -> EvalResult<T> {
    Err(Stop::Undefined(why).into())
}

/// Stops at a mistake in the spec that TLC reports too.
#[cold]
pub(crate) fn invalid<T>(why: String) -> EvalResult<T> {
    Err(Stop::Invalid(why).into())
}

/// Stops with an error that already has its place.
#[cold]
pub(super) fn fail<T>(spec_error: SpecError) -> EvalResult<T> {
    Err(Stop::Failed(spec_error).into())
}

/// Stops at a value of the wrong type, which TLC reports too.
#[cold]
pub(super) fn mismatch<T>(expected: &str, found: &Value) -> EvalResult<T> {
    invalid(format!("there is a type mistake: {found} is {}, where {expected} is needed", found.type_name()))
}

/// The maximum number of different values of `Print` and `PrintT` in a report.
const MAX_PRINTED: usize = 100;

/// Formulas are evaluated more or less often than by TLC, so each printed value is noted once.
pub(crate) fn note_printed(printed: &mut Vec<String>, text: String) {
    if printed.len() < MAX_PRINTED && !printed.contains(&text) {
        printed.push(text);
    }
}

/// The number of bytes of new values that counts as one unit of work. Building them takes about as long as
/// binding a name.
const BYTES_PER_WORK: usize = 64;

/// The state of an evaluation, on which compiled formulas run.
pub(crate) struct Machine {
    /// The variables, then their next values, then all bound names.
    pub(crate) slots: Vec<Option<Value>>,
    pub(super) variables: Vec<Name>,
    /// The slots that the conjuncts so far have assigned.
    pub(super) assigned: Vec<usize>,
    /// A number that changes with each assignment, and when one is undone.
    pub(super) version: i64,
    /// The latest of the falling numbers that tell the evaluations of a scope apart.
    pub(super) last_mark: i64,
    /// The first slot of the state that is being generated. `ENABLED` has none, because TLC never treats its
    /// state as complete.
    pub(super) target: Option<usize>,
    /// The uses of actions that the current step has passed through, as indices of `ActionSite`s, the
    /// outermost first. They give a counterexample's steps their names.
    pub(crate) entered: Vec<usize>,
    /// The number of recursive calls under way.
    pub(super) depth: usize,
    /// The number of elements of `\A` formulas that are on the call stack, because the rest of the action
    /// runs inside their evaluation.
    pub(super) open_elements: usize,
    /// The errors of arguments, by the slots of their parameters. Such an error counts only if the parameter
    /// is read.
    pub(super) deferred: BTreeMap<usize, Stop>,
    /// In the diagnosis of an error, the innermost expression that has failed.
    pub(crate) failed_expression: Option<FailedExpression>,
    /// The number of states on the path to the current one, if the caller keeps count. The initial predicate
    /// has 0.
    pub(crate) level: Option<u32>,
    /// The number of random elements so far for the current state, or for the constant definition with this
    /// seed.
    pub(super) draws: u64,
    pub(super) seed: Option<u64>,
    /// In a simulation, random elements also depend on this number and on the level, so that a state has
    /// others in each visit.
    pub(crate) walk_seed: Option<u64>,
    /// The distinct outputs of `Print` and `PrintT`.
    pub(crate) printed: Vec<String>,
    /// Counts this thread's work against the limits of the search.
    pub(crate) meter: Meter,
    /// Compares values in TLC's order, which decides the result of a `CHOOSE`.
    pub(super) order: Order,
    /// The bytes that the caches of expressions may still take.
    pub(super) cache_room: usize,
    /// The bytes of the unfinished values of the formula that is being evaluated.
    temporary_bytes: usize,
}

impl Machine {
    pub(super) fn new(model: &TranslatedModel, budget: Arc<Budget>) -> Machine {
        Machine {
            slots: Vec::new(),
            variables: model.spec.vars.clone(),
            assigned: Vec::new(),
            version: 0,
            last_mark: 0,
            target: None,
            entered: Vec::new(),
            depth: 0,
            open_elements: 0,
            deferred: BTreeMap::new(),
            failed_expression: None,
            level: None,
            draws: 0,
            seed: None,
            walk_seed: None,
            printed: Vec::new(),
            order: Order::new(model),
            cache_room: (budget.limits.memory / 8 / budget.limits.threads).min(64 << 20),
            meter: Meter::new(budget),
            temporary_bytes: 0,
        }
    }

    /// Sets the variables.
    pub(crate) fn load(&mut self, state: &[Value]) {
        self.draws = 0;
        self.slots.iter_mut().zip(state).for_each(|(slot, value)| *slot = Some(value.clone()));
    }

    /// Sets the next values of the variables, or with `None` removes them.
    pub(crate) fn load_next(&mut self, state: Option<&[Value]>) {
        let count = self.variables.len();
        for (index, slot) in self.slots[count..2 * count].iter_mut().enumerate() {
            *slot = state.map(|state| state[index].clone());
        }
    }

    /// Calls `then` for each successor of a state, or without one for each initial state. `relation` is the
    /// compiled `Next` or `Init`.
    pub(crate) fn generate(
        &mut self,
        relation: &Relation,
        from: Option<&[Value]>,
        then: Continuation<'_>,
    ) -> EvalResult<()> {
        self.load_next(None);
        match from {
            Some(state) => self.load(state),
            None => self.slots[..self.variables.len()].fill(None),
        }
        self.draws = 0;
        self.entered.clear();
        self.assigned.clear();
        self.target = Some(from.map_or(0, <[Value]>::len));
        let result = self.with_memory_scope(|m| {
            relation
                .run(m, &mut |m| if m.has_assigned_all() { then(m) } else { m.unassigned_variable_error() })
        });
        self.target = None;
        result
    }

    /// Returns the values of the state that [`generate`](Self::generate) has just found.
    pub(crate) fn generated(&self) -> impl Iterator<Item = &Value> {
        self.slots[self.target.unwrap_or(0)..][..self.variables.len()].iter().flatten()
    }

    /// Copies the generated state, and counts its memory until the generation ends. Bytes that it shares with
    /// other values are free.
    pub(super) fn copy_generated_state(&mut self) -> EvalResult<State> {
        self.charge_memory(self.generated().map(|it| 4 * size_of::<Value>() + it.own_bytes()).sum())?;
        Ok(self.generated().cloned().collect())
    }

    #[cold]
    fn unassigned_variable_error(&self) -> EvalResult<()> {
        let first = self.target.unwrap_or(0);
        let name = &self.variables[self.slots[first..].iter().take_while(|it| it.is_some()).count()];
        invalid(match first {
            0 => format!("the initial predicate gives {name} no value; write `{name} = …`"),
            _ => format!("a step gives {name}' no value; write `{name}' = …` or `UNCHANGED {name}`"),
        })
    }

    /// TLC branches at each disjunct while a variable has no value. After that it evaluates formulas, and
    /// stops at a true disjunct.
    #[inline(always)]
    pub(super) fn has_assigned_all(&self) -> bool {
        self.assigned.len() == self.variables.len() && self.target.is_some()
    }

    #[inline(always)]
    pub(super) fn assign(&mut self, slot: usize, value: Value) {
        self.slots[slot] = Some(value);
        self.assigned.push(slot);
        self.version += 1;
    }

    /// Undoes all assignments but the first `kept`.
    #[inline(always)]
    pub(super) fn undo(&mut self, kept: usize) {
        while self.assigned.len() > kept
            && let Some(slot) = self.assigned.pop()
        {
            self.slots[slot] = None;
            self.version += 1;
        }
    }

    /// Runs `body` with a slot set to this value. The old value comes back, because a recursion binds the
    /// same slot again.
    #[inline(always)]
    pub(super) fn with_binding<T>(
        &mut self,
        slot: usize,
        value: Value,
        body: impl FnOnce(&mut Self) -> EvalResult<T>,
    ) -> EvalResult<T> {
        self.meter.spend(1)?;
        let old = self.slots[slot].replace(value);
        let result = body(self);
        self.slots[slot] = old;
        result
    }

    /// Accounts for a value before it is built.
    pub(super) fn check_allocation(&mut self, bytes: usize) -> EvalResult<()> {
        self.meter.budget.fits(self.temporary_bytes.saturating_add(bytes))?;
        self.meter.spend(bytes / BYTES_PER_WORK)
    }

    /// Fails if a value that a fold or a recursion has accumulated no longer fits into memory.
    pub(super) fn check_accumulated(&self, value: &Value) -> EvalResult<()> {
        // The quick estimate counts a shared part at each of its uses.
        let fits = |bytes: usize| self.meter.budget.fits(self.temporary_bytes.saturating_add(bytes));
        fits((value.nested_count() as usize).saturating_mul(4 * size_of::<Value>()))
            .or_else(|_| fits(value.all_bytes()))
    }

    /// Accounts for a part of a value that `with_memory_scope` is putting together.
    pub(crate) fn charge_memory(&mut self, bytes: usize) -> EvalResult<()> {
        self.temporary_bytes += bytes;
        self.meter.budget.fits(self.temporary_bytes)
    }

    /// Runs `build`, and then releases the bytes that it charged with `charge_memory`. An enclosing value
    /// that keeps the result charges them again.
    pub(super) fn with_memory_scope<T>(
        &mut self,
        build: impl FnOnce(&mut Self) -> EvalResult<T>,
    ) -> EvalResult<T> {
        let before = self.temporary_bytes;
        let result = build(self);
        self.temporary_bytes = before;
        result
    }
}
