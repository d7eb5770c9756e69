//! The keys that a workload is using. A key that was used `max_uses` times is replaced, which keeps replies
//! short and searches small.
use crate::Random;

/// Keeps a fixed number of keys in use, and replaces each by a new one after `max_uses` counted uses.
pub(super) struct Keys {
    active: Vec<ActiveKey>,
    next: u64,
    max_uses: u64,
}

#[derive(Debug)]
struct ActiveKey {
    key: u64,
    uses: u64,
}

impl Keys {
    pub(super) fn new(count: usize, max_uses: u64) -> Keys {
        Keys {
            active: (0..count as u64).map(|key| ActiveKey { key, uses: 0 }).collect(),
            next: count as u64,
            max_uses,
        }
    }

    /// Draws a key, and leaves its count alone.
    pub(super) fn draw(&self, random: &mut Random) -> u64 {
        self.active[self.draw_index(random)].key
    }

    /// Draws a key, and returns it with the number of this use, from 1.
    pub(super) fn draw_and_count(&mut self, random: &mut Random) -> (u64, u64) {
        let index = self.draw_index(random);
        let slot = &mut self.active[index];
        if slot.uses >= self.max_uses {
            *slot = ActiveKey { key: self.next, uses: 0 };
            self.next += 1;
        }
        slot.uses += 1;
        (slot.key, slot.uses)
    }

    /// Low indexes are drawn more often, because conflicts need hot keys.
    fn draw_index(&self, random: &mut Random) -> usize {
        random.below(self.active.len()).min(random.below(self.active.len()))
    }
}
