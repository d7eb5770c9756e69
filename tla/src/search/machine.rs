//! The memory that compiled formulas run on, and the reasons why they stop.
use tla_checker::{ast::Value, checker::format_value};

use super::{Limits, meter::Meter};
use crate::translate::{Ranks, SpecError, Translated};

/// Why a formula has no value, or the search ends early.
pub(crate) enum Stop {
    /// A run-time check failed that the translation inserted where TLC fails or may behave differently.
    Refused(SpecError),
    /// An operator got a value that it is not defined for.
    Undefined(String),
    /// The same, where the cause is most likely a slip in the spec.
    Mistake(String),
    /// An `Assert` of the spec failed with this message.
    Assertion(String),
    /// The resource of this name ran out.
    Limit(&'static str),
    /// The action of an `ENABLED` has a step, so no further one is needed.
    Enabled,
}

/// The error is boxed to keep the result of each small formula as small as a value.
pub(super) type EvalResult<T> = Result<T, Box<Stop>>;

/// A compiled expression.
pub(super) type Code<T = Value> = Box<dyn Fn(&mut Machine) -> EvalResult<T>>;

#[cold]
pub(super) fn undefined<T>(why: String) -> EvalResult<T> {
    Err(Stop::Undefined(why).into())
}

#[cold]
pub(super) fn mistake<T>(why: String) -> EvalResult<T> {
    Err(Stop::Mistake(why).into())
}

#[cold]
pub(super) fn mismatch<T>(expected: &str, found: &Value) -> EvalResult<T> {
    undefined(format!("{} is not {expected}", format_value(found)))
}

/// The maximum number of different values of `Print` and `PrintT` in a report.
const MAX_PRINTED: usize = 100;

/// The number of bytes of new values that counts as one unit of work. Building them takes about as long as binding a name.
const BYTES_PER_WORK: usize = 64;

pub(super) struct Machine {
    /// The variables, then their next values, then all bound names.
    pub(super) slots: Vec<Option<Value>>,
    pub(super) variables: usize,
    /// The actions that enclose the conjuncts so far, the outermost first.
    pub(super) actions: Vec<usize>,
    pub(super) printed: Vec<String>,
    pub(super) meter: Meter,
    /// TLC's order of strings and model values, which decides a `CHOOSE`.
    pub(super) ranks: Ranks,
    /// Whether values of different types may meet, so that each comparison has to be checked.
    pub(super) mixes_kinds: bool,
    /// The first slot of the state that is being generated. `ENABLED` has none, because TLC never treats its state as complete.
    pub(super) target: Option<usize>,
    memory: usize,
    /// The bytes of the states so far, and of the unfinished values of the formula that is being evaluated.
    pub(super) taken: usize,
}

impl Machine {
    pub(super) fn new(model: &Translated, limits: Limits) -> Machine {
        let variables = model.spec.vars.len();
        let ranks = model.ranks.clone();
        let mixes_kinds = model.mixes_kinds;
        let (slots, actions, printed) = Default::default();
        let memory = limits.memory;
        let meter = Meter::new(limits);
        Machine {
            slots,
            variables,
            actions,
            printed,
            meter,
            ranks,
            mixes_kinds,
            target: None,
            memory,
            taken: 0,
        }
    }

    /// TLC branches at each disjunct while a variable has no value. After that it evaluates formulas, and stops at a true disjunct.
    pub(super) fn has_assigned_all(&self) -> bool {
        self.target.is_some_and(|first| self.slots[first..first + self.variables].iter().all(Option::is_some))
    }

    /// Runs `body` with a slot set to this value. The old value comes back, because a recursion binds the same slot again.
    #[inline]
    pub(super) fn with<T>(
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

    pub(super) fn fits(&self, bytes: usize) -> EvalResult<()> {
        if bytes > self.memory { Err(Stop::Limit("memory").into()) } else { Ok(()) }
    }

    /// Accounts for a value before it is built.
    pub(super) fn afford(&mut self, bytes: usize) -> EvalResult<()> {
        self.fits(self.taken.saturating_add(bytes))?;
        self.meter.spend(bytes / BYTES_PER_WORK)
    }

    /// Accounts for a part of a value that `building` is putting together.
    pub(super) fn hold(&mut self, bytes: usize) -> EvalResult<()> {
        self.taken += bytes;
        self.fits(self.taken)
    }

    /// Runs `build`, and then releases the bytes that it charged with `hold`. An enclosing value that keeps the result charges them
    /// again.
    pub(super) fn building(
        &mut self,
        build: impl FnOnce(&mut Self) -> EvalResult<Value>,
    ) -> EvalResult<Value> {
        let before = self.taken;
        let result = build(self);
        self.taken = before;
        result
    }

    /// Sets the variables, or with `is_next` their next values.
    pub(super) fn load<'a>(&mut self, is_next: bool, values: impl Iterator<Item = &'a Value>) {
        let first = if is_next { self.variables } else { 0 };
        for (slot, value) in self.slots[first..].iter_mut().zip(values) {
            *slot = Some(value.clone());
        }
    }

    pub(super) fn forget_next(&mut self) {
        self.slots[self.variables..2 * self.variables].fill(None);
    }

    /// Runs `body` with the two states of the step exchanged.
    pub(super) fn in_next_state<T>(
        &mut self,
        body: impl FnOnce(&mut Self) -> EvalResult<T>,
    ) -> EvalResult<T> {
        let exchange = |machine: &mut Machine| {
            let (now, next) = machine.slots[..2 * machine.variables].split_at_mut(machine.variables);
            now.swap_with_slice(next);
        };
        exchange(self);
        let result = body(self);
        exchange(self);
        result
    }

    /// Formulas are evaluated more or less often than by TLC, so each value is noted once.
    pub(super) fn print(&mut self, value: &Value) {
        if self.printed.len() < MAX_PRINTED {
            let text = format_value(value);
            if !self.printed.contains(&text) {
                self.printed.push(text);
            }
        }
    }
}
