//! Accounts and transfers.
use super::Object;
use crate::{Op, Output, Value};

/// Accounts that are never overdrawn: `transfer`, `read` of all balances.
#[derive(Clone, Debug)]
pub struct Bank {
    /// The number of accounts.
    pub accounts: usize,
    /// The initial balance of each account.
    pub initial: i64,
}

impl Bank {
    /// The default initial balance.
    pub(crate) const INITIAL: i64 = 10;
}

impl Object for Bank {
    type State = Vec<i64>;

    fn initial(&self) -> Vec<i64> {
        vec![self.initial; self.accounts]
    }

    fn apply(&self, state: &Vec<i64>, op: &Op) -> Option<(Vec<i64>, Output)> {
        match *op {
            Op::Transfer { from, to, amount } => {
                let (from, to, amount) = (from as usize, to as usize, i64::from(amount));
                // A transfer that would overdraw the account is refused, and moves nothing.
                if *state.get(from)? < amount {
                    return Some((state.clone(), Output::Bool(false)));
                }

                let mut after = state.clone();
                after[from] -= amount;
                *after.get_mut(to)? += amount;
                Some((after, Output::Bool(true)))
            }
            Op::Read => {
                let balances = state.iter().map(|balance| Value::Number(*balance)).collect();
                Some((state.clone(), Output::Array(balances)))
            }
            _ => None,
        }
    }

    /// Returns the next state if the operation can give the recorded `output`, which is `None` without a
    /// response.
    fn answered(&self, state: &Vec<i64>, op: &Op, output: Option<&Output>) -> Option<Vec<i64>> {
        let (after, answer) = self.apply(state, op)?;
        // A null response only says that the transfer took effect. This bank allows no overdraft, so that is
        // the same as reporting sufficient funds.
        let reported = match (op, output) {
            (Op::Transfer { .. }, Some(Output::Null)) => Some(&Output::Bool(true)),
            _ => output,
        };
        reported.is_none_or(|reported| *reported == answer).then_some(after)
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        match op {
            Op::Read => true,
            // A transfer moves nothing if it is refused, stays within one account, or has no amount.
            Op::Transfer { from, to, amount } => {
                output == Some(&Output::Bool(false)) || from == to || *amount == 0
            }
            _ => false,
        }
    }

    fn describe(&self, state: &Vec<i64>) -> String {
        format!("{state:?}")
    }
}
