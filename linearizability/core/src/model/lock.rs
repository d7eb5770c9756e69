//! Mutual exclusion locks.
use super::Object;
use crate::{Op, Output, Value};

/// A lock that any client may release: `acquire`, `release`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Lock;

impl Object for Lock {
    /// Whether it is held.
    type State = bool;

    fn initial(&self) -> bool {
        false
    }

    fn apply(&self, is_held: &bool, op: &Op) -> Option<(bool, Output)> {
        match op {
            Op::Acquire { .. } => Some((true, Output::Bool(!is_held))),
            Op::Release { .. } => Some((false, Output::Bool(*is_held))),
            _ => None,
        }
    }

    fn is_read_only(&self, _: &Op, output: Option<&Output>) -> bool {
        output == Some(&Output::Bool(false))
    }

    fn describe(&self, is_held: &bool) -> String {
        if *is_held { "a lock that is held" } else { "a lock that is free" }.to_owned()
    }
}

/// A lock that its owner may acquire repeatedly, and must release as often: `acquire`, `release`.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReentrantLock;

impl Object for ReentrantLock {
    /// The owner and its hold count.
    type State = Option<(Value, u32)>;

    fn initial(&self) -> Self::State {
        None
    }

    fn apply(&self, state: &Self::State, op: &Op) -> Option<(Self::State, Output)> {
        let after = match (op, state) {
            (Op::Acquire { owner }, None) => Some((owner.clone(), 1)),
            // The holder may acquire the lock again, which raises its hold count.
            (Op::Acquire { owner }, Some((holder, times))) if holder == owner => {
                Some((owner.clone(), times + 1))
            }
            // The release that matches the first acquisition frees the lock.
            (Op::Release { owner }, Some((holder, times))) if holder == owner => {
                (*times > 1).then(|| (owner.clone(), times - 1))
            }
            // Another owner holds the lock, or a free lock is released: the operation is refused.
            (Op::Acquire { .. } | Op::Release { .. }, _) => {
                return Some((state.clone(), Output::Bool(false)));
            }
            _ => return None,
        };
        Some((after, Output::Bool(true)))
    }

    fn is_read_only(&self, _: &Op, output: Option<&Output>) -> bool {
        output == Some(&Output::Bool(false))
    }

    fn describe(&self, state: &Self::State) -> String {
        match state {
            None => "a lock that is free".to_owned(),
            Some((holder, 1)) => format!("a lock that {holder} holds"),
            Some((holder, times)) => format!("a lock that {holder} holds {times} times"),
        }
    }
}

/// A lock that returns an increasing fencing token, and that only its owner may release: `acquire`,
/// `release`.
#[derive(Clone, Copy, Debug, Default)]
pub struct FencedLock;

impl Object for FencedLock {
    /// The owner, and a lower bound for later tokens: the last token, or its least possible value if it was
    /// not recorded.
    type State = (Option<Value>, i64);

    fn initial(&self) -> Self::State {
        (None, 0)
    }

    fn apply(&self, (holder, last): &Self::State, op: &Op) -> Option<(Self::State, Output)> {
        match op {
            Op::Acquire { owner } if holder.is_none() => {
                // Assume the least possible token. `answered` replaces it if the response has one.
                let fence = last.saturating_add(1);
                Some(((Some(owner.clone()), fence), Output::Value(fence.into())))
            }
            Op::Release { owner } if holder.as_ref() == Some(owner) => {
                Some(((None, *last), Output::Bool(true)))
            }
            Op::Acquire { .. } | Op::Release { .. } => Some(((holder.clone(), *last), Output::Bool(false))),
            _ => None,
        }
    }

    /// Tokens may skip numbers, and a response need not include its token.
    fn answered(&self, state: &Self::State, op: &Op, output: Option<&Output>) -> Option<Self::State> {
        let (after, answer) = self.apply(state, op)?;
        match (&answer, output) {
            // The lock was granted with a token, which must exceed all earlier ones.
            (Output::Value(_), Some(Output::Value(Value::Number(fence)))) => {
                let (_, last_fence) = *state;
                let (holder, _) = after;
                (*fence > last_fence).then_some((holder, *fence))
            }
            // The lock was free, so a response without a token must report success.
            (Output::Value(_), Some(Output::Bool(is_granted))) => is_granted.then_some(after),
            (answer, output) => output.is_none_or(|output| output == answer).then_some(after),
        }
    }

    fn is_read_only(&self, _: &Op, output: Option<&Output>) -> bool {
        output == Some(&Output::Bool(false))
    }

    fn describe(&self, (holder, last): &Self::State) -> String {
        match holder {
            None => format!("a lock that is free, after fence {last}"),
            Some(holder) => format!("a lock that {holder} holds, with fence {last}"),
        }
    }
}
