//! An invariant that is evaluated only when a variable that it reads has changed. Some look at the whole history of a run, such as
//! all its elections, and few events add to that.
use std::sync::Arc;

use tla_checker::{
    ast::{Env, Expr, Spec, State, Value},
    eval::{EvalError, eval},
};

pub(super) struct Invariant {
    pub(super) name: Arc<str>,
    pub(super) body: Expr,
    /// The indices of the variables that the invariant has read. It is evaluated without the others, so no read goes unnoticed.
    reads: Vec<usize>,
    /// Their values in the last state in which it held.
    last_valid_values: Option<Vec<Value>>,
}

impl Invariant {
    pub(super) fn new(name: Arc<str>, body: Expr) -> Self {
        Invariant { name, body, reads: Vec::new(), last_valid_values: None }
    }

    /// Clears the cached result, because the constants have changed.
    pub(super) fn forget(&mut self) {
        self.last_valid_values = None;
    }

    /// Evaluates the invariant, unless its variables are unchanged. An “undefined variable” error reveals one more variable that it
    /// reads, and the evaluation is repeated with that one.
    pub(super) fn holds(&mut self, spec: &Spec, constants: &Env, state: &State) -> Result<bool, EvalError> {
        loop {
            let values: Vec<Value> = self.reads.iter().map(|index| state.values[*index].clone()).collect();
            if self.last_valid_values.as_ref() == Some(&values) {
                self.last_valid_values = Some(values);
                return Ok(true);
            }
            let mut env = constants.clone();
            for (index, value) in self.reads.iter().zip(&values) {
                env.insert(spec.vars[*index].clone(), value.clone());
            }
            let error = match eval(&self.body, &mut env, &spec.definitions) {
                Ok(Value::Bool(holds)) => {
                    self.last_valid_values = holds.then_some(values);
                    return Ok(holds);
                }
                Ok(other) => return Err(EvalError::type_mismatch("Bool", other)),
                Err(error) => error,
            };
            let EvalError::UndefinedVar { name, .. } = &error else { return Err(error) };
            let index = spec.vars.iter().position(|variable| variable == name);
            self.reads.push(index.filter(|index| !self.reads.contains(index)).ok_or(error)?);
        }
    }
}
