//! A resettable deadline in the event queue. Each timer of a node has such an [`Alarm`], and so has each
//! client.
use synod_protocol::Time;

use crate::queue::{Queue, Ticket};

/// A resettable alarm that has at most one event in the queue.
///
/// A follower resets its election timer a thousand times for each time that it fires. So a postponed alarm
/// leaves its event in the queue, and queues it again when it is popped. An alarm that is cancelled or moved
/// earlier cancels its event. Otherwise each client call would leave one stale event, and each 2PC
/// transaction five.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Alarm {
    due: Time,
    /// The alarm's event in the queue.
    event: Ticket,
}

const NEVER: Time = Time(u64::MAX);
/// The alarm has no event.
const NO_EVENT: Ticket = Ticket { at: NEVER, order: 0 };
/// The event was popped while the node was paused or busy, and waits in the node's inbox. This ticket's time
/// is `NEVER`, so `Alarm::set` replaces it. That tells `release` that the timer was reset meanwhile.
const HELD: Ticket = Ticket { at: NEVER, order: 1 };

impl Alarm {
    pub(crate) const OFF: Alarm = Alarm { due: NEVER, event: NO_EVENT };

    /// Sets the deadline. A new event is queued only if there is none, or if the queued one would come too
    /// late.
    #[inline]
    pub(crate) fn set<E>(&mut self, due: Time, queue: &mut Queue<E>, make_event: impl FnOnce() -> E) {
        self.due = due;
        if due < self.event.at {
            self.cancel_event(queue);
            self.event = queue.push_with(due, make_event);
        }
    }

    #[inline]
    pub(crate) fn cancel<E>(&mut self, queue: &mut Queue<E>) {
        self.due = NEVER;
        self.cancel_event(queue);
        self.event = NO_EVENT;
    }

    #[inline]
    fn cancel_event<E>(&self, queue: &mut Queue<E>) {
        if self.event.at != NEVER {
            queue.cancel(self.event);
        }
    }

    /// Returns whether the alarm is neither set nor has an event.
    pub(crate) fn is_off(&self) -> bool {
        self.due == NEVER && self.event == NO_EVENT
    }

    /// Returns the deadline, or `None` if the alarm is not set.
    pub(crate) fn due(&self) -> Option<Time> {
        (self.due != NEVER).then_some(self.due)
    }

    /// Handles the alarm's event after it was popped, and returns whether the alarm fires. A postponed alarm
    /// is queued again.
    #[inline]
    pub(crate) fn ring<E>(
        &mut self,
        now: Time,
        queue: &mut Queue<E>,
        make_event: impl FnOnce() -> E,
    ) -> bool {
        let is_due = self.due <= now;
        if is_due {
            self.due = NEVER;
            self.event = NO_EVENT;
        } else {
            self.event = queue.push_with(self.due, make_event);
        }
        is_due
    }

    /// Updates the ticket after the event has moved to another queue.
    pub(crate) fn moved(&mut self, ticket: Ticket) {
        self.event = ticket;
    }
}

/// A node that is paused or busy cannot handle a timer. These methods defer the alarm until the node resumes.
impl Alarm {
    /// Works like [`ring`](Alarm::ring), but an alarm that is due stays set until the node handles its event.
    pub(crate) fn hold<E>(
        &mut self,
        now: Time,
        queue: &mut Queue<E>,
        make_event: impl FnOnce() -> E,
    ) -> bool {
        let due = self.due;
        let is_due = self.ring(now, queue, make_event);
        if is_due {
            self.due = due;
            self.event = HELD;
        }
        is_due
    }

    /// Queues the event again when the node resumes, unless the alarm was reset or cancelled meanwhile.
    /// Returns whether it was queued.
    pub(crate) fn release<E>(
        &mut self,
        now: Time,
        queue: &mut Queue<E>,
        make_event: impl FnOnce() -> E,
    ) -> bool {
        let is_held = self.event == HELD;
        if is_held {
            self.event = queue.push_with(now, make_event);
        }
        is_held
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::queue::QueueKind;

    fn held_alarm() -> (Alarm, Queue<()>) {
        let mut alarm = Alarm::OFF;
        let mut queue = Queue::new(QueueKind::Wheel);
        alarm.set(Time(5), &mut queue, || ());
        assert_eq!(queue.pop(), (Time(5), Some(())));
        assert!(alarm.hold(Time(5), &mut queue, || ()), "it is due");
        assert_eq!((queue.iter().count(), alarm.due()), (0, Some(Time(5))));
        (alarm, queue)
    }

    #[test]
    fn a_held_alarm_fires_when_it_is_released() {
        let (mut alarm, mut queue) = held_alarm();
        assert!(alarm.release(Time(9), &mut queue, || ()));
        assert_eq!(queue.pop(), (Time(9), Some(())));
        assert!(alarm.ring(Time(9), &mut queue, || ()) && alarm.is_off());
    }

    #[test]
    fn a_held_alarm_is_not_released_if_it_was_reset_or_cancelled() {
        let (mut alarm, mut queue) = held_alarm();
        alarm.set(Time(20), &mut queue, || ());
        assert!(!alarm.release(Time(9), &mut queue, || ()));
        assert_eq!(queue.pop(), (Time(20), Some(())));
        assert!(alarm.ring(Time(20), &mut queue, || ()));

        let (mut alarm, mut queue) = held_alarm();
        alarm.cancel(&mut queue);
        assert!(!alarm.release(Time(9), &mut queue, || ()));
        assert!(alarm.is_off() && queue.pop().1.is_none());
    }

    proptest! {
        /// For any sequence of sets and cancels, an alarm fires exactly when a naive one would, and never has
        /// two events.
        #[test]
        fn a_lazy_alarm_fires_when_a_plain_one_would(operations in prop::collection::vec((1u64..5, prop::option::of(0u64..30)), 1..60)) {
            let (mut alarm, mut queue, mut model_deadline) = (Alarm::OFF, Queue::new(QueueKind::Tree), None);
            let mut now = 0;
            for (pause, set_after) in operations {
                for at in now..now + pause {
                    let mut fired = false;
                    while let (due, Some(())) = queue.pop() {
                        if due.0 > at {
                            alarm.moved(queue.push(due, ()));
                            break;
                        }
                        fired |= alarm.ring(Time(at), &mut queue, || ());
                    }
                    prop_assert_eq!(fired, model_deadline == Some(at), "at {}", at);
                    if fired {
                        model_deadline = None;
                    }
                }

                now += pause;
                match set_after {
                    Some(after) => {
                        model_deadline = Some(now + after);
                        alarm.set(Time(now + after), &mut queue, || ());
                    }
                    None => {
                        model_deadline = None;
                        alarm.cancel(&mut queue);
                    }
                }

                prop_assert_eq!(queue.iter().count(), usize::from(model_deadline.is_some()));
                prop_assert_eq!(alarm.is_off(), model_deadline.is_none());
            }
        }
    }
}
