//! Checks some types in O(n log n), provided that no value was stored twice.
//!
//! Deciding linearizability is NP-complete even for one register (Gibbons & Korach 1997), but only because a
//! read may have seen any of several writes. With unique values, registers, queues, stacks, priority queues
//! and logs reduce to intervals on a line. For a [`bank`], one pass refutes a read with a wrong total.
//!
//! Each fast path returns an order, a core (a few operations that are not linearizable by themselves), or
//! "does not apply", in which case the search decides. Monitors of this kind have been published and found
//! unsound (Abdulla et al. 2025), so the tests check both orders and cores against the definition.
//!
//! Where a collection has unanswered takes, deadlines decide which values those must have removed.
pub(crate) mod bank;
mod lifetimes;
pub(crate) mod log;
mod priority_queue;
mod queue;
mod register;
mod set;
mod stack;
mod text_log;
mod unanswered;
#[cfg(test)]
mod tests;

use crate::{
    DataType, History,
    history::Packed,
    objects::Object,
    search::window::{Event, Interval, events_of},
};

/// The result of a fast path. Operations are numbered within their object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Shortcut {
    /// A linearization.
    Order(Vec<u32>),
    /// Operations that have no linearization, whatever else happened.
    Core(Vec<u32>),
    /// An ambiguous value, too many removals (dequeues or pops) without a response, or an operation that is
    /// not understood here.
    DoesNotApply,
}

/// The operations of one object, in call order.
#[derive(Clone, Copy)]
pub(crate) struct Operations<'a> {
    packed: &'a [Packed],
    numbers: &'a [u32],
    pub(crate) history: &'a History,
}

impl<'a> Operations<'a> {
    pub(crate) fn of(history: &'a History, object: &'a Object) -> Self {
        Operations { packed: history.packed(), numbers: &object.operations, history }
    }

    pub(crate) fn len(self) -> usize {
        self.numbers.len()
    }

    /// Returns whether some write answers with the old value, which only the general search understands.
    pub(crate) fn has_get_and_set(self) -> bool {
        self.iter().any(|(_, operation)| operation.class.reveals_old_value())
    }

    pub(crate) fn get(self, local: u32) -> &'a Packed {
        &self.packed[self.numbers[local as usize] as usize]
    }

    /// Returns the calls and returns, in the order of their times.
    pub(crate) fn events(self) -> Vec<Event> {
        let interval = |(_, operation): (u32, &Packed)| Interval {
            call: operation.call,
            returned: (!operation.is_open()).then_some(operation.returned),
            class: 0,
        };
        events_of(&self.iter().map(interval).collect::<Vec<_>>())
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = (u32, &'a Packed)> + Clone {
        let packed = self.packed;
        (0..).zip(self.numbers).map(move |(local, &number)| (local, &packed[number as usize]))
    }
}

/// Runs the fast path of the history's data type on one object, such as one key.
pub(crate) fn try_decide(history: &History, object: &Object) -> Shortcut {
    let operations = Operations::of(history, object);
    match history.data_type() {
        data_type if data_type.is_register() && operations.has_get_and_set() => Shortcut::DoesNotApply,
        DataType::Register | DataType::CasRegister | DataType::KeyValue => {
            let finding = match register::try_decide(operations) {
                Shortcut::DoesNotApply if history.data_type() == DataType::KeyValue => {
                    text_log::try_decide(operations)
                }
                finding => finding,
            };
            match finding {
                Shortcut::DoesNotApply => register::unwritten(operations)
                    .map_or(Shortcut::DoesNotApply, |read| Shortcut::Core(vec![read])),
                finding => finding,
            }
        }
        DataType::Queue => queue::try_decide(operations),
        DataType::Stack => stack::try_decide(operations),
        DataType::PriorityQueue => priority_queue::try_decide(operations),
        DataType::AppendLog => log::try_decide(operations),
        DataType::Set if !history.is_split_by_element() => set::try_decide(operations),
        DataType::Bank => bank::try_decide(operations),
        // The other types need a search, and have one of their own in `specialized`.
        _ => Shortcut::DoesNotApply,
    }
}
