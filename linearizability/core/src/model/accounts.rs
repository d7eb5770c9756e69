//! A bank as Jepsen's tests have it: accounts start with anything, and may be overdrawn.
use super::Object;
use crate::{Op, Output, Value};

/// Accounts that start with given balances, or with whatever explains what is read: `transfer`, `read` of all balances. A
/// transfer of which only is known that it took place may leave an account below zero; one that says that it was covered
/// may not.
#[derive(Clone, Debug)]
pub struct Accounts {
    /// What each account holds at first, if that is known.
    pub balances: Option<Vec<i64>>,
    /// How many there are.
    pub accounts: usize,
}

impl Object for Accounts {
    /// Whether balances are known, and what they are; or else by how much they have changed.
    type State = (bool, Vec<i64>);

    fn initial(&self) -> Self::State {
        let nothing = || vec![0; self.accounts];
        (self.balances.is_some(), self.balances.clone().unwrap_or_else(nothing))
    }

    fn apply(&self, (is_known, balances): &Self::State, op: &Op) -> Option<(Self::State, Output)> {
        match *op {
            Op::Transfer { from, to, amount } => {
                let is_covered = balances.get(from as usize)? >= &i64::from(amount);
                let mut after = balances.clone();
                after[from as usize] -= i64::from(amount);
                *after.get_mut(to as usize)? += i64::from(amount);
                Some(((*is_known, after), Output::Bool(is_covered || !is_known)))
            }
            Op::Read => {
                let values = balances.iter().map(|balance| Value::Number(*balance)).collect();
                Some(((*is_known, balances.clone()), Output::Array(values)))
            }
            _ => None,
        }
    }

    fn answered(&self, state: &Self::State, op: &Op, output: Option<&Output>) -> Option<Self::State> {
        let (after, answer) = self.apply(state, op)?;
        match (op, output) {
            (Op::Transfer { .. }, None | Some(Output::Null)) => Some(after),
            (Op::Transfer { .. }, Some(Output::Bool(false))) => {
                (!state.0 || answer == Output::Bool(false)).then(|| state.clone())
            }
            // The first read tells what was there.
            (Op::Read, Some(Output::Array(values))) if !state.0 => {
                let number = |value: &Value| match value {
                    Value::Number(number) => Some(*number),
                    Value::Text(_) => None,
                };
                Some((true, values.iter().map(number).collect::<Option<_>>()?))
            }
            (_, output) => output.is_none_or(|output| *output == answer).then_some(after),
        }
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        match op {
            Op::Read => self.balances.is_some(),
            Op::Transfer { from, to, amount } => {
                output == Some(&Output::Bool(false)) || from == to || *amount == 0
            }
            _ => false,
        }
    }

    fn describe(&self, (is_known, balances): &Self::State) -> String {
        if *is_known { format!("{balances:?}") } else { "what nobody has read yet".to_owned() }
    }
}
