//! The bank of Jepsen's tests: accounts start with any balance, and may be overdrawn.
use super::Object;
use crate::{Op, Output, Value};

/// Accounts with `transfer`, and `read` of all balances. The initial balances are given, or inferred from the
/// reads. A transfer that only reports completion may overdraw an account. One that reports sufficient funds
/// may not.
#[derive(Clone, Debug)]
pub(crate) struct Accounts {
    /// The initial balances, if they are known.
    pub balances: Option<Vec<i64>>,
    /// The number of accounts.
    pub accounts: usize,
}

impl Object for Accounts {
    /// `(is_known, balances)`, with one balance per account. If the initial balances are not given, then
    /// `is_known` is false until the first read, and the balances count from 0 as placeholders: they decide
    /// no response, and that read replaces them.
    type State = (bool, Vec<i64>);

    fn initial(&self) -> Self::State {
        let is_known = self.balances.is_some();
        let balances = self.balances.clone().unwrap_or_else(|| vec![0; self.accounts]);
        (is_known, balances)
    }

    fn apply(&self, (is_known, balances): &Self::State, op: &Op) -> Option<(Self::State, Output)> {
        match *op {
            Op::Transfer { from, to, amount } => {
                // The money moves even if that overdraws the account. `answered` discards the move if the
                // transfer was refused.
                let is_covered = balances.get(from as usize)? >= &i64::from(amount);
                let mut after = balances.clone();
                after[from as usize] -= i64::from(amount);
                *after.get_mut(to as usize)? += i64::from(amount);

                // An unknown balance may cover any amount.
                Some(((*is_known, after), Output::Bool(is_covered || !is_known)))
            }
            Op::Read => {
                let values = balances.iter().map(|balance| Value::Number(*balance)).collect();
                Some(((*is_known, balances.clone()), Output::Array(values)))
            }
            _ => None,
        }
    }

    /// Returns the next state if the operation can give the recorded `output`, which is `None` without a
    /// response.
    fn answered(&self, state: &Self::State, op: &Op, output: Option<&Output>) -> Option<Self::State> {
        let (is_known, _) = *state;
        let (after, answer) = self.apply(state, op)?;
        match (op, output) {
            // A transfer that says nothing about the funds takes effect, even if it overdraws the account.
            (Op::Transfer { .. }, None | Some(Output::Null)) => Some(after),
            // A refused transfer moves nothing. It is possible if the funds are insufficient or unknown.
            (Op::Transfer { .. }, Some(Output::Bool(false))) => {
                (!is_known || answer == Output::Bool(false)).then(|| state.clone())
            }
            // The first read reveals the balances.
            (Op::Read, Some(Output::Array(values))) if !is_known => {
                let number = |value: &Value| match value {
                    Value::Number(number) => Some(*number),
                    Value::Text(_) => None,
                };
                let is_known = true;
                Some((is_known, values.iter().map(number).collect::<Option<_>>()?))
            }
            (_, output) => output.is_none_or(|output| *output == answer).then_some(after),
        }
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        match op {
            // Without initial balances, a read may be the first one, which changes the state from unknown
            // balances to those that it returned.
            Op::Read => self.balances.is_some(),
            // A transfer moves nothing if it is refused, stays within one account, or has no amount.
            Op::Transfer { from, to, amount } => {
                output == Some(&Output::Bool(false)) || from == to || *amount == 0
            }
            _ => false,
        }
    }

    fn describe(&self, (is_known, balances): &Self::State) -> String {
        if *is_known { format!("{balances:?}") } else { "unknown balances".to_owned() }
    }
}
