//! The timers of one node. Each has an `Alarm`: a resettable deadline with at most one event in the
//! simulator's queue.
use std::collections::HashMap;
use std::hash::{BuildHasher, Hash};

use synod_protocol::{Digest, Time};

use crate::alarm::Alarm;
use crate::queue::Queue;

/// A map from timers to alarms. Most nodes have a few timers, for which a linear search is fastest. Some have
/// one for each transaction, so a long list gets a hash index, and disarmed timers are removed from time to
/// time.
#[derive(Clone)]
pub(crate) struct Timers<T> {
    /// In the order in which they were first armed.
    list: Vec<(T, Alarm)>,
    /// The index of each timer in the list, if there are more than [`MAX_LINEAR_SEARCH`].
    indices: HashMap<T, usize, DigestBuilder>,
    /// When the list has this length, adding a timer first removes the disarmed ones.
    cleanup_length: usize,
}

pub(crate) const MAX_LINEAR_SEARCH: usize = 8;
const MIN_INDEXED: usize = MAX_LINEAR_SEARCH + 1;
const MIN_CLEANUP_LENGTH: usize = 64;

/// A fast hasher that is the same in each run.
#[derive(Clone, Copy, Default)]
pub(crate) struct DigestBuilder;

impl BuildHasher for DigestBuilder {
    type Hasher = Digest;
    #[inline]
    fn build_hasher(&self) -> Digest {
        Digest::new(0)
    }
}

impl<T> Default for Timers<T> {
    fn default() -> Self {
        Timers { list: Vec::new(), indices: HashMap::default(), cleanup_length: MIN_CLEANUP_LENGTH }
    }
}

impl<T: Copy + Eq + Hash> Timers<T> {
    /// Arms the timer to fire at `due`. `event` builds the queue's entry, if the alarm needs a new one.
    ///
    /// Inlining this would take registers from the caller's hot loop over effects.
    #[inline(never)]
    pub(crate) fn arm<E>(&mut self, timer: T, due: Time, queue: &mut Queue<E>, event: impl FnOnce() -> E) {
        if let Some(alarm) = self.alarm(timer) {
            return alarm.set(due, queue, event);
        }
        if self.list.len() >= self.cleanup_length {
            self.remove_unarmed();
        }

        let mut alarm = Alarm::OFF;
        alarm.set(due, queue, event);
        self.list.push((timer, alarm));
        match self.list.len() {
            0..=MAX_LINEAR_SEARCH => {}
            MIN_INDEXED => self.rebuild_index(),
            count => {
                self.indices.insert(timer, count - 1);
            }
        }
    }

    #[inline]
    pub(crate) fn alarm(&mut self, timer: T) -> Option<&mut Alarm> {
        if self.list.len() <= MAX_LINEAR_SEARCH {
            return self.list.iter_mut().find(|(known, _)| *known == timer).map(|(_, alarm)| alarm);
        }
        let index = *self.indices.get(&timer)?;
        self.list.get_mut(index).map(|(_, alarm)| alarm)
    }

    /// Cancels a timer. If there are many, it is also removed from the index, because it may never be armed
    /// again.
    #[inline]
    pub(crate) fn cancel<E>(&mut self, timer: T, queue: &mut Queue<E>) {
        let Some(alarm) = self.alarm(timer) else { return };
        alarm.cancel(queue);
        if self.list.len() > MAX_LINEAR_SEARCH {
            self.indices.remove(&timer);
        }
    }

    pub(crate) fn timers(&self) -> impl Iterator<Item = T> {
        self.list.iter().map(|(timer, _)| *timer)
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (T, &mut Alarm)> {
        self.list.iter_mut().map(|(timer, alarm)| (*timer, alarm))
    }

    /// Removes the timers that are not armed and have no event.
    #[cold]
    fn remove_unarmed(&mut self) {
        self.list.retain(|(_, alarm)| !alarm.is_off());
        // Doubling the threshold keeps the amortised cost of a cleanup constant for each timer.
        self.cleanup_length = MIN_CLEANUP_LENGTH.max(2 * self.list.len());
        self.indices.clear();
        if self.list.len() > MAX_LINEAR_SEARCH {
            self.rebuild_index();
        }
    }

    fn rebuild_index(&mut self) {
        self.indices.extend(self.list.iter().enumerate().map(|(index, (timer, _))| (*timer, index)));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;
    use crate::queue::QueueKind;

    proptest! {
        /// Each timer fires when a plain map of deadlines says so. Each tick arms one timer with a delay, or
        /// cancels it (`None`).
        #[test]
        fn timers_do_not_disturb_each_other(
            operations in prop::collection::vec((0u16..200, prop::option::weighted(0.7, 1u64..50)), 1..600),
        ) {
            let (mut timers, mut model_deadlines) = (Timers::default(), BTreeMap::<u16, u64>::new());
            let mut queue = Queue::new(QueueKind::Wheel);

            for (now, (timer, set_after)) in (0u64..).zip(operations) {
                while let (at, Some(timer)) = queue.pop() {
                    let alarm = timers.alarm(timer).expect("it has an event");
                    if at.0 > now {
                        // The event is not due yet, so it goes back into the queue, and its alarm learns the
                        // new position.
                        alarm.moved(queue.push(at, timer));
                        break;
                    }
                    let has_fired = alarm.ring(at, &mut queue, || timer);
                    if has_fired {
                        prop_assert_eq!(model_deadlines.remove(&timer), Some(now));
                    }
                }

                prop_assert!(model_deadlines.values().all(|due| *due > now), "one did not fire");
                if let Some(after) = set_after {
                    model_deadlines.insert(timer, now + after);
                    timers.arm(timer, Time(now + after), &mut queue, || timer);
                } else {
                    model_deadlines.remove(&timer);
                    timers.cancel(timer, &mut queue);
                }

                let armed: Vec<u16> = timers.iter_mut().filter_map(|(timer, alarm)| alarm.due().map(|_| timer)).collect();
                prop_assert_eq!(armed.len(), model_deadlines.len());
                prop_assert_eq!(queue.iter().count(), model_deadlines.len());
                prop_assert!(armed.iter().all(|timer| model_deadlines.contains_key(timer)));
                prop_assert!(timers.list.len() <= MIN_CLEANUP_LENGTH.max(4 * 50), "what is over is forgotten");
            }
        }
    }
}
