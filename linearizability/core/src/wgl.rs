//! The algorithm of Wing, Gong and Lowe (WGL), written to be read. [`check_model`](crate::check_model) is
//! tested against it.
//!
//! Wing and Gong (*Testing and Verifying Concurrent Objects*, 1993) keep the calls and returns of a history
//! in time order, and build a linearization from its start:
//!
//! 1. An operation is *minimal* if its call comes before the first return. Only such an operation can be
//!    linearized next.
//! 2. If the model allows the response of a minimal operation, *lift* its call and return out of the history,
//!    and start from the front.
//! 3. If no minimal operation is left to try, backtrack: *unlift* the latest operation, and try those after
//!    it.
//!
//! Lowe (*Testing for Linearizability*, 2017) adds a memo. The rest of the search depends only on the
//! *configuration*: which operations are linearized, and the state that they led to. So no configuration is
//! entered twice. Ten concurrent increments have 3,628,800 orders, but only 1,024 configurations.
//!
//! This version differs from the papers in four ways:
//!
//! * The history is an ordered set of events instead of a doubly linked list.
//! * An unanswered operation has no return event. So the search may linearize it at any time after its call,
//!   and never has to.
//! * A step of the model may have several outcomes, and the search tries each.
//! * Times may be equal. Operations that touch are concurrent, unless they belong to one client.
use std::collections::{BTreeMap, BTreeSet, HashSet};

use crate::{Call, HistoryError, Model, custom::well_formed};

/// Returns a linearization as indices into `calls`, or `None` if there is none.
///
/// The search has no bounds and no shortcuts. Its memory is at least quadratic in the number of calls, and
/// each unanswered call can double it. Use [`check_model`](crate::check_model) for more than a few hundred
/// calls.
///
/// ```
/// # use synod_linearizability_core as synod_linearizability;
/// use synod_linearizability::{Call, Op, Output, model::KeyValue, wgl};
///
/// let register = KeyValue::default();
/// let write = Call { client: 1, call: 0, op: Op::Write(5.into()), returned: Some((10, Output::Null)) };
/// let miss = |call| Call { client: 2, call, op: Op::Read, returned: Some((call + 1, Output::Null)) };
///
/// // A read may miss a write that is under way, but not one that has returned.
/// assert_eq!(wgl::linearize(&register, &[write.clone(), miss(5)])?, Some(vec![1, 0]));
/// assert_eq!(wgl::linearize(&register, &[write, miss(15)])?, None);
/// # Ok::<(), synod_linearizability::HistoryError>(())
/// ```
///
/// # Errors
/// Fails if an operation returns before its call, or a client has two operations at once.
pub fn linearize<M: Model>(
    model: &M,
    calls: &[Call<M::Op, M::Output>],
) -> Result<Option<Vec<usize>>, HistoryError> {
    well_formed(calls)?;
    let mut history: BTreeSet<Event> =
        (0..calls.len()).flat_map(|operation| events(calls, operation)).collect();
    let mut current = Configuration {
        linearized: vec![false; calls.len()],
        states: calls.iter().map(|call| (model.object(&call.op), model.initial())).collect(),
    };
    let mut memo = HashSet::new();
    // The stack has the call of each linearized operation, with the configuration before it.
    let mut stack = Vec::new();

    let mut cursor = history.first().copied();
    while let Some(event) = cursor {
        match event.kind {
            // Rule 1: the cursor has passed no return, so this operation is minimal.
            Kind::Call => {
                let outcomes = successors(model, calls, &current, event.operation);
                if let Some(next) = outcomes.into_iter().find(|next| !memo.contains(next)) {
                    // Rule 2: the operation is linearized and lifted.
                    memo.insert(next.clone());
                    stack.push((event, current));
                    current = next;
                    for lifted in events(calls, event.operation) {
                        history.remove(&lifted);
                    }
                    cursor = history.first().copied();
                } else {
                    cursor = history.range(event..).nth(1).copied();
                }
            }
            // Rule 3: every minimal operation has failed, so the latest choice was wrong.
            Kind::Return => {
                let Some((call, before)) = stack.pop() else { return Ok(None) };
                current = before;
                history.extend(events(calls, call.operation));
                // The undone call may have another outcome. The memo rules out those that were tried.
                cursor = Some(call);
            }
        }
    }
    // The cursor met no return, so every answered operation is linearized.
    Ok(Some(stack.into_iter().map(|(call, _)| call.operation).collect()))
}

/// A call or a return. Events sort by time, and at equal times calls come first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Event {
    time: u64,
    kind: Kind,
    operation: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Call,
    Return,
}

/// Everything that the rest of the search depends on.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Configuration<State> {
    linearized: Vec<bool>,
    /// The state of each [object](Model::object). Most models have only one.
    states: BTreeMap<u64, State>,
}

/// Returns the call of an operation, and its return if it has one.
fn events<Op, Output>(calls: &[Call<Op, Output>], operation: usize) -> Vec<Event> {
    let mut events = vec![Event { time: calls[operation].call, kind: Kind::Call, operation }];
    if let Some((time, _)) = calls[operation].returned {
        events.push(Event { time, kind: Kind::Return, operation });
    }
    events
}

/// Returns the configurations that can follow if a minimal operation is linearized next.
fn successors<M: Model>(
    model: &M,
    calls: &[Call<M::Op, M::Output>],
    current: &Configuration<M::State>,
    operation: usize,
) -> Vec<Configuration<M::State>> {
    if overtakes_its_client(calls, &current.linearized, operation) {
        return Vec::new();
    }
    let Call { op, returned, .. } = &calls[operation];
    let object = model.object(op);
    let output = returned.as_ref().map(|(_, output)| output);
    let mut states = Vec::new();
    model.step(&current.states[&object], op, output, &mut states);

    let with_state = |state| {
        let mut next = current.clone();
        next.linearized[operation] = true;
        next.states.insert(object, state);
        next
    };
    states.into_iter().map(with_state).collect()
}

/// Returns whether an earlier operation of the same client is not linearized yet. Rule 1 misses that if the
/// client called at the very time of its last response.
fn overtakes_its_client<Op, Output>(
    calls: &[Call<Op, Output>],
    linearized: &[bool],
    operation: usize,
) -> bool {
    let position = |index: usize| {
        let returned = calls[index].returned.as_ref().map_or(u64::MAX, |(time, _)| *time);
        (calls[index].call, returned, index)
    };
    (0..calls.len())
        .filter(|&other| !linearized[other] && calls[other].client == calls[operation].client)
        .any(|other| position(other) < position(operation))
}
