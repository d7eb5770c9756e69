//! The states that an action leads to, without hashing them.
//!
//! The engine hashes each successor that it finds, in time proportional to its logs. So the action is given two more conjuncts: one copies
//! the successor into a register of `TLCSet`, and the other is false.
use std::sync::Arc;

use tla_checker::{
    ast::{Env, Expr, Spec, State, Value},
    eval::{EvalError, eval, make_primed_names, next_states},
};

pub(super) struct Successors {
    action: Expr,
    primed: Vec<Arc<str>>,
}

impl Successors {
    pub(super) fn of(action: Expr, spec: &Spec) -> Self {
        let successor = Expr::TupleLit(spec.vars.iter().cloned().map(Expr::Prime).collect());
        let note = store(Expr::Append(Box::new(stored()), Box::new(successor)));
        let conjuncts = Expr::And(Box::new(action), Box::new(Expr::And(Box::new(note), falsehood())));
        // Without a label, the engine would compare the action with each definition to find its name.
        let action = Expr::LabeledAction(Arc::from("TraceNext"), Box::new(conjuncts));
        Successors { action, primed: make_primed_names(&spec.vars) }
    }

    pub(super) fn after(&self, state: &State, spec: &Spec, constants: &Env) -> Result<Vec<State>, EvalError> {
        let mut env = constants.clone();
        let definitions = &spec.definitions;
        eval(&store(Expr::TupleLit(Vec::new())), &mut env, definitions)?;
        next_states(&self.action, state, &spec.vars, &self.primed, &mut env, definitions)?;
        let found = eval(&stored(), &mut env, definitions)?;
        Ok(elements(&found).iter().map(|values| State { values: elements(values).to_vec() }).collect())
    }
}

/// No trace spec uses this register.
const REGISTER: i64 = -1;

fn store(value: Expr) -> Expr {
    Expr::TLCSet(Box::new(Expr::Lit(Value::Int(REGISTER))), Box::new(value))
}

fn stored() -> Expr {
    Expr::TLCGet(Box::new(Expr::Lit(Value::Int(REGISTER))))
}

pub(super) fn falsehood() -> Box<Expr> {
    Box::new(Expr::Lit(Value::Bool(false)))
}

fn elements(tuple: &Value) -> &[Value] {
    match tuple {
        Value::Tuple(elements) => elements,
        _ => &[],
    }
}
