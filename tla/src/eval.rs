//! The evaluator of model checks, trace validation and mutation.
//!
//! The `Compiler` turns an `Expr` into closures, which run on a `Machine`. That keeps each variable and bound
//! name in a numbered slot. A `Code` computes a value, a `Predicate` a Boolean, and a `Relation` enumerates
//! the states or steps that satisfy a formula.
//!
//! A model check must fail wherever TLC does. So an evaluation may stop as `invalid`, which TLC reports too,
//! or as `undefined`, which leaves the verdict to TLC.
use std::sync::Arc;

use crate::{
    expr::Expr,
    translate::{Location, SpecError, TranslatedModel},
    value::Value,
};

mod meter;
pub use meter::Limit;
pub(crate) use meter::{Budget, Limits};
mod machine;
pub(crate) use machine::{EvalResult, Machine, Stop, invalid, note_printed, undefined};
mod values;
pub(crate) use values::check_depth;
mod order;
mod compile;
pub(crate) use compile::{Code, Compiler, Predicate};
mod memo;
mod logic;
mod calls;
mod collections;
mod functions;
mod primitives;
mod folds;
mod located;
pub(crate) use located::FailedExpression;
mod relation;
pub(crate) use relation::{Position, Relation};
mod actions;
pub(crate) use actions::{Call, calls, never_fired};
mod host;
pub(crate) use host::Host;

/// The value of each variable.
pub(crate) type State = Vec<Value>;

/// A successor, and the named actions that led to it.
pub(crate) struct Step {
    pub(crate) state: State,
    /// The definitions that the step satisfies, in the order in which they were entered.
    pub(crate) calls: Vec<Call>,
}

impl Step {
    /// Returns the action after which TLC names this step: the innermost one that only disjunctions, `\E` and
    /// definitions enclose.
    pub(crate) fn call(&self) -> Option<&Call> {
        self.calls.iter().rfind(|it| it.is_top_level).or(self.calls.first())
    }
}

/// A compiler and a machine for one model, in one thread.
pub(crate) struct Evaluator<'a> {
    pub(crate) model: &'a TranslatedModel,
    pub(crate) compiler: Compiler,
    pub(crate) machine: Machine,
}

impl<'a> Evaluator<'a> {
    pub(crate) fn new(model: &'a TranslatedModel, budget: Arc<Budget>) -> Self {
        let mut evaluator =
            Evaluator { model, compiler: Compiler::new(model), machine: Machine::new(model, budget) };
        // Compiling nothing sizes the machine's slots for the names that the compiler already knows.
        evaluator.compile(|_| ());
        evaluator
    }

    /// Runs the compiler, and gives the machine the slots that the new code needs.
    pub(crate) fn compile<T>(&mut self, compile: impl FnOnce(&mut Compiler) -> T) -> T {
        let code = compile(&mut self.compiler);
        self.machine.slots.resize(self.compiler.slots, None);
        code
    }

    /// Gives a name a value for all code that is compiled from now on. Returns its slot.
    pub(crate) fn define(&mut self, name: &str, value: Value) -> usize {
        let slot = self.compile(|it| it.declare(name));
        self.machine.slots[slot] = Some(value);
        slot
    }

    /// Compiles an expression, and evaluates it once.
    pub(crate) fn value(&mut self, expr: &Expr) -> EvalResult<Value> {
        self.compile(|it| it.compile_value(expr)).run(&mut self.machine)
    }

    pub(crate) fn holds(&mut self, formula: &Expr) -> EvalResult<bool> {
        self.compile(|it| it.compile_predicate(formula))(&mut self.machine)
    }

    /// Returns the successors of a state, or without one the initial states.
    pub(crate) fn states(&mut self, relation: &Relation, from: Option<&[Value]>) -> EvalResult<Vec<State>> {
        let mut all = Vec::new();
        self.machine.generate(relation, from, &mut |machine| {
            all.push(machine.copy_generated_state()?);
            Ok(())
        })?;
        Ok(all)
    }

    /// Works like [`states`](Self::states), and also finds the actions and their arguments.
    pub(crate) fn steps(&mut self, relation: &Relation, from: &[Value]) -> EvalResult<Vec<Step>> {
        let mut all = Vec::new();
        let action_sites = &self.compiler.sites;
        self.machine.generate(relation, Some(from), &mut |machine| {
            all.push(Step {
                state: machine.copy_generated_state()?,
                calls: actions::calls(action_sites, machine),
            });
            Ok(())
        })?;
        Ok(all)
    }

    /// Returns the index of the action in which the last evaluation stopped.
    pub(crate) fn failed_action(&self) -> Option<usize> {
        actions::innermost(&self.machine.entered, &self.compiler.sites)
    }
}

impl Stop {
    /// Converts the reason why an evaluation stopped within the definition `name`. An error that TLC also
    /// reports makes the spec invalid, and one that TLC may not have is reported as unsupported. An exhausted
    /// resource limit is returned as `Err`.
    pub(crate) fn into_spec_error(self, name: Option<&str>, at: &Location) -> Result<SpecError, Limit> {
        let within = name.map_or(String::new(), |name| format!("in {name}, "));
        Ok(match self {
            Stop::Limit(limit) => return Err(limit),
            Stop::Failed(spec_error) => spec_error,
            Stop::Invalid(why) => at.invalid(format!("{within}{why}")),
            Stop::Unassigned(variable) => at.invalid(format!(
                "{within}{variable} is read before it has a value; an earlier conjunct must have `{variable} = …`"
            )),
            Stop::Undefined(why) | Stop::Assertion(why) => {
                at.unsupported(format!("a formula that it cannot evaluate: {within}{why}"))
            }
            // This stop is no error: it ends the enumeration as soon as the action of an `ENABLED` has one
            // step.
            Stop::Enabled => unreachable!("`ENABLED` catches it"),
        })
    }
}
