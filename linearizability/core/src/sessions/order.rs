//! The order in which each client called, and an independent check that an order of all operations keeps it.
use crate::{
    History, OrderError,
    verify::{gives_the_answers, is_complete},
};

/// Checks that `order` explains all responses and respects the order of each client. It takes linear time,
/// and shares no code with the search but the model.
pub fn verify_sequential(history: &History, order: &[usize]) -> Result<(), OrderError> {
    is_complete(history, order)?;
    keeps_sessions(history, order)?;
    gives_the_answers(history, order)
}

/// Checks that each client's operations stand in the order in which it called them.
pub(crate) fn keeps_sessions(history: &History, order: &[usize]) -> Result<(), OrderError> {
    let mut latest = vec![None; history.clients()];
    for &number in order {
        let client = history.packed()[number].client as usize;
        if let Some(later) = latest[client].replace(number)
            && session_key(history, number as u32) < session_key(history, later as u32)
        {
            return Err(OrderError::OutOfTurn { later, earlier: number });
        }
    }
    Ok(())
}

/// Whether an order has to respect real time, besides the order of each client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Time {
    Ignored,
    Kept,
}

/// Returns the history's operations, client by client, each client's in its order.
pub(crate) fn in_session_order(history: &History) -> Vec<u32> {
    let mut order = (0..history.len() as u32).collect::<Vec<_>>();
    let client = |number: u32| history.packed()[number as usize].client;
    order.sort_by_key(|&number| (client(number), session_key(history, number)));
    order
}

/// Returns a sort key that puts the operations of one client in order. Of two operations at the same moment
/// the first in the file was first, but one without a response is its client's last.
fn session_key(history: &History, number: u32) -> (u64, u64, bool, u32) {
    let packed = &history.packed()[number as usize];
    (packed.call, packed.returned, packed.is_open(), number)
}
