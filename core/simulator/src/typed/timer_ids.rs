//! The numbers by which the engine knows an algorithm's timers.
use std::collections::HashMap;
use std::hash::Hash;

use crate::cluster::TimerId;
use crate::timers::{DigestBuilder, MAX_LINEAR_SEARCH};

#[derive(Clone)]
pub(super) struct TimerIds<T> {
    /// The timer of each id. A free id keeps its last one.
    timers: Vec<T>,
    ids: HashMap<T, TimerId, DigestBuilder>,
    free: Vec<TimerId>,
}

impl<T> Default for TimerIds<T> {
    fn default() -> Self {
        TimerIds { timers: Vec::new(), ids: HashMap::default(), free: Vec::new() }
    }
}

impl<T: Copy + Eq + Hash> TimerIds<T> {
    #[inline]
    pub(super) fn timer(&self, id: TimerId) -> T {
        self.timers[id.0 as usize]
    }

    #[inline]
    pub(super) fn find(&self, timer: T) -> Option<TimerId> {
        // A linear search is valid only while no id is free, because a free id still holds its last timer.
        if self.timers.len() <= MAX_LINEAR_SEARCH && self.free.is_empty() {
            return Some(TimerId(self.timers.iter().position(|known| *known == timer)? as u32));
        }
        self.ids.get(&timer).copied()
    }

    /// Returns the timer's id, which it gets now if it has none.
    #[inline]
    pub(super) fn id(&mut self, timer: T) -> TimerId {
        self.find(timer).unwrap_or_else(|| self.add(timer))
    }

    #[inline(never)]
    fn add(&mut self, timer: T) -> TimerId {
        let id = self.free.pop().unwrap_or(TimerId(self.timers.len() as u32));
        match self.timers.get_mut(id.0 as usize) {
            Some(slot) => *slot = timer,
            None => self.timers.push(timer),
        }
        self.ids.insert(timer, id);
        id
    }

    /// Frees the ids for which `is_used` has no `true`.
    pub(super) fn retain(&mut self, is_used: &[bool]) {
        self.ids.clear();
        self.free.clear();
        for index in (0..self.timers.len()).rev() {
            if is_used.get(index) == Some(&true) {
                self.ids.insert(self.timers[index], TimerId(index as u32));
            } else {
                self.free.push(TimerId(index as u32));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_freed_id_goes_to_the_next_timer_and_used_ones_stay() {
        for count in [3, 100] {
            let mut ids = TimerIds::default();
            for timer in 0..count {
                assert_eq!(ids.id(timer), TimerId(timer));
            }
            ids.retain(&[true, false, true]);
            assert_eq!([0, 1, 2].map(|timer| ids.find(timer)), [Some(TimerId(0)), None, Some(TimerId(2))]);
            assert_eq!(ids.id(1_000), TimerId(1));
            assert_eq!((ids.timer(TimerId(1)), ids.find(1)), (1_000, None));
            assert_eq!(ids.timers.len(), count as usize);
        }
    }
}
