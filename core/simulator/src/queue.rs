//! The queue of events, in order of time. Events at the same time come out in the order in which they were
//! queued. There are two implementations of this order, and a run must be the same with both.
use synod_protocol::Time;

mod tree;
mod wheel;
use tree::Tree;
use wheel::Wheel;

/// An implementation of the event queue. The choice changes nothing in a run, so that comparing runs over
/// both is a test of determinism.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum QueueKind {
    /// A timing wheel of small keys, with the events in a slab beside it. It is the fast one.
    #[default]
    Wheel,
    /// A balanced tree from the standard library, which serves as the reference implementation.
    Tree,
}

impl QueueKind {
    /// Both kinds, the default first.
    pub const ALL: [QueueKind; 2] = [QueueKind::Wheel, QueueKind::Tree];
}

#[derive(Clone)]
pub(crate) enum Queue<E> {
    Wheel(Wheel<E>),
    Tree(Tree<E>),
}

/// Names an event in the queue, so that it can be cancelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Ticket {
    pub(crate) at: Time,
    pub(crate) order: u64,
}

impl<E> Queue<E> {
    pub(crate) fn new(kind: QueueKind) -> Self {
        match kind {
            QueueKind::Wheel => Queue::Wheel(Wheel::new()),
            QueueKind::Tree => Queue::Tree(Tree::new()),
        }
    }

    /// Moves all events to another queue, in the same order. Reports the new ticket of each.
    pub(crate) fn moved_to(mut self, kind: QueueKind, mut on_moved: impl FnMut(&E, Ticket)) -> Self
    where
        E: Clone,
    {
        let mut other = Queue::new(kind);
        while let (at, Some(event)) = self.pop() {
            on_moved(&event, other.push(at, event.clone()));
        }
        other
    }

    #[inline(always)]
    pub(crate) fn push(&mut self, at: Time, event: E) -> Ticket {
        self.push_with(at, || event)
    }

    /// Builds the event in place. Building it field by field and then moving it would cause a
    /// store-forwarding stall.
    #[inline(always)]
    pub(crate) fn push_with(&mut self, at: Time, event: impl FnOnce() -> E) -> Ticket {
        let order = match self {
            Queue::Wheel(wheel) => wheel.push(at, event),
            Queue::Tree(tree) => tree.push(at, event()),
        };
        Ticket { at, order }
    }

    /// Removes an event from the queue.
    pub(crate) fn cancel(&mut self, Ticket { at, order }: Ticket) {
        match self {
            Queue::Wheel(wheel) => wheel.cancel(at, order),
            Queue::Tree(tree) => tree.cancel(at, order),
        }
    }

    /// Returns the next event and its time. They are not in one option, because an event is large, and this
    /// way it is moved only once.
    #[inline(always)]
    pub(crate) fn pop(&mut self) -> (Time, Option<E>) {
        match self {
            Queue::Wheel(wheel) => wheel.pop(),
            Queue::Tree(tree) => tree.pop(),
        }
    }

    /// Iterates over the events in no particular order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &E> {
        let (wheel, tree) = match self {
            Queue::Wheel(wheel) => (Some(wheel.iter()), None),
            Queue::Tree(tree) => (None, Some(tree.iter())),
        };
        wheel.into_iter().flatten().chain(tree.into_iter().flatten())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    #[derive(Clone, Debug)]
    enum Step {
        Push(u64, u32),
        Pop,
        Cancel(prop::sample::Index),
    }

    fn step() -> impl Strategy<Value = Step> {
        prop_oneof![
            5 => (0u64..20, 0u32..34).prop_map(|(after, scale)| Step::Push(after, scale)),
            2 => Just(Step::Pop),
            2 => any::<prop::sample::Index>().prop_map(Step::Cancel),
        ]
    }

    fn cancel(
        queue: &mut Queue<u32>,
        model: &mut BTreeMap<(Time, u32), Ticket>,
        which: &prop::sample::Index,
    ) {
        if model.is_empty() {
            return;
        }
        let event = *model.keys().nth(which.index(model.len())).expect("it is there");
        if let Some(ticket) = model.remove(&event) {
            queue.cancel(ticket);
        }
    }

    proptest! {
        /// Times of all scales: in the wheel's current tick, in its later slots, and beyond its range.
        #[test]
        fn events_come_in_order_of_time_then_of_arrival_unless_cancelled(
            steps in prop::collection::vec(step(), 0..300),
            cancelled_in_the_end in prop::collection::vec(any::<prop::sample::Index>(), 0..20),
        ) {
            for kind in QueueKind::ALL {
                let (mut queue, mut model, mut now) = (Queue::new(kind), BTreeMap::new(), 0);
                for (step, pushed) in steps.iter().zip(0..) {
                    match step {
                        Step::Push(after, scale) => {
                            let at = Time(now + (after << scale));
                            model.insert((at, pushed), queue.push(at, pushed));
                        }
                        Step::Pop => {
                            let first = model.pop_first().map(|(event, _)| event);
                            let (at, event) = queue.pop();
                            prop_assert_eq!(event.map(|event| (at, event)), first);
                            now = first.map_or(now, |(at, _)| at.0);
                        }
                        Step::Cancel(which) => cancel(&mut queue, &mut model, which),
                    }
                    prop_assert_eq!(queue.iter().count(), model.len());
                }

                for kind in QueueKind::ALL {
                    queue = queue.moved_to(kind, |event, ticket| {
                        model.insert((ticket.at, *event), ticket);
                    });
                }
                for which in &cancelled_in_the_end {
                    cancel(&mut queue, &mut model, which);
                }

                for ((due, event), _) in model {
                    let (at, next) = queue.pop();
                    prop_assert_eq!((at, next), (due, Some(event)));
                }
                prop_assert!(queue.pop().1.is_none());
            }
        }
    }
}
