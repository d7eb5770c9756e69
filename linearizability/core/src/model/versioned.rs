//! One key of a store that counts its writes.
use super::{KeyValue, Object};
use crate::{Op, Output, Value};

/// A key whose version starts with 0, and grows by 1 with each write.
#[derive(Clone, Debug)]
pub(crate) struct Versioned(pub(super) KeyValue);

impl Object for Versioned {
    /// The value of the key, and its version.
    type State = (Option<Value>, i64);

    fn initial(&self) -> Self::State {
        (self.0.initial(), 0)
    }

    fn apply(
        &self,
        state @ (stored, current_version): &Self::State,
        op: &Op,
    ) -> Option<(Self::State, Output)> {
        let (after, output) = match op {
            Op::GetVersioned => {
                let found = stored.clone().map(|value| Output::Array(vec![value, (*current_version).into()]));
                (stored.clone(), found.unwrap_or(Output::Null))
            }
            // A conditional write fails if the key is at another version. Past this arm, the versions match.
            Op::PutIfVersion { version, .. } | Op::CasIfVersion { version, .. }
                if version != current_version =>
            {
                return Some((state.clone(), Output::Bool(false)));
            }
            Op::PutIfVersion { value, .. } => (Some(value.clone()), Output::Bool(true)),
            Op::CasIfVersion { from, to, .. } => self.0.apply(stored, &Op::cas(from.clone(), to.clone()))?,
            // All other operations behave as on a key without versions.
            plain => self.0.apply(stored, plain)?,
        };

        // Every write advances the version, even if it stores the same value again.
        let is_write = !self.is_read_only(op, Some(&output));
        let next_version = if is_write { current_version + 1 } else { *current_version };
        Some(((after, next_version), output))
    }

    /// Returns the next state if the operation can give the recorded `output`, which is `None` without a
    /// response. For a conditional put, null leaves the outcome open, and a number is the version that made
    /// it fail.
    fn answered(&self, state: &Self::State, op: &Op, output: Option<&Output>) -> Option<Self::State> {
        let (after, answer) = self.apply(state, op)?;
        let fits = match (op, output) {
            (_, None) | (Op::PutIfVersion { .. }, Some(Output::Null)) => true,
            (Op::PutIfVersion { .. }, Some(Output::Value(found))) => {
                let (_, version) = *state;
                answer == Output::Bool(false) && *found == version.into()
            }
            (_, Some(output)) => *output == answer,
        };
        fits.then_some(after)
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        op.function().is_read() || output == Some(&Output::Bool(false))
    }

    fn describe(&self, (stored, version): &Self::State) -> String {
        format!("{} with version {version}", self.0.describe(stored))
    }
}
