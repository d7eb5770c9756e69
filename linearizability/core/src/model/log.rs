//! A log.
use super::{Chain, Object};
use crate::{Op, Output, Value};

/// A log that is read as a whole: `append`, `read`.
#[derive(Clone, Copy, Debug, Default)]
pub struct AppendLog;

impl Object for AppendLog {
    type State = Chain;

    fn initial(&self) -> Chain {
        Chain::default()
    }

    fn apply(&self, state: &Chain, op: &Op) -> Option<(Chain, Output)> {
        match op {
            Op::Append(value) => Some((state.push(value.clone()), Output::Null)),
            Op::Read => Some((state.clone(), Output::Array(state.to_vec()))),
            _ => None,
        }
    }

    /// Compares a read with the log in place and from the end, because most logs differ there or in length.
    fn answered(&self, state: &Chain, op: &Op, output: Option<&Output>) -> Option<Chain> {
        match (op, output) {
            (Op::Read, Some(Output::Array(values))) => {
                let is_same = values.len() == state.len() && state.iter_from_last().eq(values.iter().rev());
                is_same.then(|| state.clone())
            }
            _ => {
                let (after, answer) = self.apply(state, op)?;
                output.is_none_or(|output| *output == answer).then_some(after)
            }
        }
    }

    fn is_read_only(&self, op: &Op, _: Option<&Output>) -> bool {
        *op == Op::Read
    }

    fn describe(&self, state: &Chain) -> String {
        let end = state.iter_from_last().take(3).map(Value::to_string).collect::<Vec<_>>();
        match end[..] {
            [] => "an empty log".to_owned(),
            _ => format!("a log of length {} that ends with {} (newest first)", state.len(), end.join(", ")),
        }
    }
}
