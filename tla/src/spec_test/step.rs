//! A transition of a TLA+ model in a model-based test. The user's driver, which wraps the code under test,
//! takes each `Step` in `apply`.
use std::{any::type_name, cell::Cell, fmt, iter};

use serde::de::DeserializeOwned;

use super::DriverError;
use crate::{eval::State, expr::Name, json::from_value, value::Value};

/// An action with its arguments. `Display` writes it as TLA+, such as `Promise(n2, 3)`.
#[derive(Debug)]
pub struct Step {
    pub(super) action: Name,
    /// `None` if the engine cannot compute an argument.
    pub(super) arguments: Option<Vec<Value>>,
    pub(super) vars: Vec<Name>,
    /// The value of each of `vars` after the step.
    pub(super) state: State,
    /// For each variable, whether the driver has read it.
    pub(super) was_read: Vec<Cell<bool>>,
}

impl Step {
    /// Returns the name of the action. A step without a name of its own has that of the enclosing definition,
    /// such as `Next`.
    pub fn action(&self) -> &str {
        &self.action
    }

    /// Returns an argument, counted from 0. A model value reads as a string, a record as a struct, and a
    /// function as a map.
    ///
    /// # Errors
    /// The argument does not exist, or is no `T`.
    pub fn arg<T: DeserializeOwned>(&self, index: usize) -> Result<T, DriverError> {
        let all = self.arguments.as_ref().ok_or_else(|| {
            format!("an argument of {self} has no finite value; wrap the call in a definition without it")
        })?;
        read(all.get(index).ok_or_else(|| format!("{self} has no argument {index}; the first is 0"))?)
    }

    /// Returns a variable of the state that the test aims at with this step.
    ///
    /// A driver learns here which initial state to make, or what an `\E` inside the action chose. A driver
    /// that copies the value into its own state tests nothing.
    ///
    /// # Errors
    /// The variable does not exist, or is no `T`.
    pub fn var<T: DeserializeOwned>(&self, name: &str) -> Result<T, DriverError> {
        let index = variable(&self.vars, name)?;
        self.was_read[index].set(true);
        read(&self.state[index])
    }

    /// Returns the error for the last arm of a `match` on the action.
    pub fn unknown(&self) -> DriverError {
        let remedy = "handle it in `apply`, or name a definition inside it with `SpecTest::actions`";
        format!("the action {} is unknown; {remedy}", self.action).into()
    }

    /// Returns each variable with its value in TLA+ syntax.
    pub(super) fn state_text(&self) -> Vec<(String, String)> {
        iter::zip(&self.vars, &self.state).map(|(name, it)| (name.to_string(), it.to_string())).collect()
    }
}

/// Returns the index of a variable.
pub(super) fn variable(vars: &[Name], name: &str) -> Result<usize, String> {
    let index = vars.iter().position(|it| **it == *name);
    index.ok_or_else(|| format!("the spec has no variable `{name}`; it has {}", vars.join(", ")))
}

fn read<T: DeserializeOwned>(value: &Value) -> Result<T, DriverError> {
    from_value(value).map_err(|why| format!("{value} cannot be read as {}: {why}", type_name::<T>()).into())
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let arguments: Vec<_> = self.arguments.iter().flatten().map(Value::to_string).collect();
        f.write_str(&self.action)?;
        if arguments.is_empty() { Ok(()) } else { write!(f, "({})", arguments.join(", ")) }
    }
}
