//! Timers and clocks.
//!
//! This is part of the harness that tests the contract checker. Each `Wrong` is a deliberate bug that the
//! checker must catch, and at most one is enabled.
use synod_protocol::*;

use super::{Checked, Harness};
use crate::{
    toy::{Timer, Toy},
    wrong::Wrong,
};

impl<O: Observer<Toy>> Harness<O> {
    /// Fires one due timer of the node, if there is one. Stale timers go first.
    pub(super) fn fire(&mut self, i: usize) -> Checked {
        let clock = self.clock(i);
        let up = self.nodes[i].is_some();
        if up != self.has_bug(Wrong::FiresWhileDown) {
            let stale_timers = &mut self.servers[i].stale_timers;
            if let Some(nth) = stale_timers.iter().position(|(_, fires)| clock >= *fires) {
                let (timer, _) = stale_timers.swap_remove(nth);
                return self.step(i, None, Input::Timer(timer));
            }
        }
        let early = self.has_bug(Wrong::FiresEarly);
        let timers = &self.servers[i].timers;
        let expired =
            timers.iter().find(|(_, (start, fires))| if early { clock < *start } else { clock >= *fires });
        let Some((&timer, _)) = expired else { return Ok(()) };
        let setting = self.servers[i].timers.remove(&timer);
        self.keep_stale_timer(Wrong::FiresTwice, i, timer, setting);
        self.step(i, None, Input::Timer(timer))
    }

    /// If this bug is enabled, remembers a disarmed timer so that it wrongly fires later.
    pub(super) fn keep_stale_timer(
        &mut self,
        wrong: Wrong,
        i: usize,
        timer: Timer,
        setting: Option<(Time, Time)>,
    ) {
        if let (true, Some((_, fires))) = (self.has_bug(wrong), setting) {
            self.servers[i].stale_timers.push((timer, fires));
        }
    }

    /// Returns a node's clock reading. Each clock runs at its own rate.
    pub(super) fn clock(&self, i: usize) -> Time {
        let last = self.servers[i].clock;
        if self.has_bug(Wrong::ClockGoesBack) {
            return Time(last.0.saturating_sub(1));
        }
        last.max(Time(self.at.0 + self.at.0 / 10 * i as u64))
    }
}
