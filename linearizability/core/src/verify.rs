//! An independent check of a linearization, in linear time: it shares no code with the search but the model.
use thiserror::Error;

use crate::{
    History, Op, Value, constant,
    hash::FastMap,
    model::{AnyObject, Object},
    sessions::keeps_sessions,
};

/// The reason why an order is not a linearization of a history.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum OrderError {
    /// There is no such operation.
    #[error("the history has no operation {0}")]
    NoSuchOperation(usize),
    /// An operation appears twice.
    #[error("operation {0} appears in the order twice")]
    Twice(usize),
    /// An operation that returned is missing.
    #[error("operation {0} returned, and is missing from the order")]
    Missing(usize),
    /// The order violates real time.
    #[error("operation {later} is ordered before operation {earlier}, which had returned when it was called")]
    TooEarly {
        /// The operation that comes too early.
        later: usize,
        /// The one that it overtook.
        earlier: usize,
    },
    /// The order violates a client's session order.
    #[error("operation {later} is ordered before operation {earlier}, which its client called earlier")]
    OutOfTurn {
        /// The operation that comes too early.
        later: usize,
        /// The one that it overtook.
        earlier: usize,
    },
    /// The model does not allow a response.
    #[error("operation {0} cannot return its result at this position in the order")]
    WrongAnswer(usize),
}

/// Verifies that `order` is a linearization of `history`.
pub fn verify(history: &History, order: &[usize]) -> Result<(), OrderError> {
    verify_as_timed(history, order)?;
    keeps_sessions(history, order)
}

/// Verifies an order by timestamps alone.
pub(crate) fn verify_as_timed(history: &History, order: &[usize]) -> Result<(), OrderError> {
    is_complete(history, order)?;
    keeps_real_time(history, order)?;
    gives_the_answers(history, order)
}

/// Checks that the order has every answered operation, and no operation twice.
pub(crate) fn is_complete(history: &History, order: &[usize]) -> Result<(), OrderError> {
    let mut exists = vec![false; history.len()];
    for &number in order {
        match exists.get_mut(number) {
            None => return Err(OrderError::NoSuchOperation(number)),
            Some(true) => return Err(OrderError::Twice(number)),
            Some(seen) => *seen = true,
        }
    }
    let is_missing = |&number: &usize| {
        let operation = &history.packed()[number];
        !exists[number] && !operation.is_open()
    };
    (0..history.len()).find(is_missing).map_or(Ok(()), |number| Err(OrderError::Missing(number)))
}

/// Checks that nothing comes before an operation that had returned when it was called.
fn keeps_real_time(history: &History, order: &[usize]) -> Result<(), OrderError> {
    let mut latest_call: Option<usize> = None;
    let packed = history.packed();
    for &number in order {
        if let Some(later) = latest_call
            && !packed[number].is_open()
            && packed[number].returned < packed[later].call
        {
            return Err(OrderError::TooEarly { later, earlier: number });
        }
        if latest_call.is_none_or(|latest| packed[latest].call < packed[number].call) {
            latest_call = Some(number);
        }
    }
    Ok(())
}

/// Replays the order on the model, and checks each response. A *constant* history has only reads and an
/// unknown initial value, so its reads need only agree.
pub(crate) fn gives_the_answers(history: &History, order: &[usize]) -> Result<(), OrderError> {
    if history.is_constant() {
        return constant::contradiction(history)
            .map_or(Ok(()), |(_, number)| Err(OrderError::WrongAnswer(number)));
    }

    let object = AnyObject::of(history);
    let mut states = FastMap::<(u32, Option<Value>), _>::default();
    for &number in order {
        let operation = history.operation(number);
        // One state holds one element of a set.
        let element = match &operation.op {
            Op::Add(value) | Op::Remove(value) | Op::Contains(value) if history.is_split_by_element() => {
                Some(value.clone())
            }
            _ => None,
        };
        let key = (history.packed()[number].key.0, element);
        let state = states.entry(key).or_insert_with(|| Object::initial(&object));
        let wrong = OrderError::WrongAnswer(number);
        let output = operation.returned.as_ref().map(|end| &end.output);
        *state = object.answered(state, &operation.op, output).ok_or(wrong)?;
    }
    Ok(())
}
