//! Summarises a `Node::View`, the part of its state that a node shows to observers, without knowing its type.
//! The simulator's walks thus notice a new role or term with no code from the user.
//!
//! A derived `Hash` visits the fields in order. It passes an enum's variant as an `isize`, and each number as
//! an integer of its own.
use core::hash::{Hash, Hasher};

use crate::Digest;

/// Only the first fields count. Otherwise a log in the view would make every state look new.
const MAX_VARIANTS: usize = 4;
const MAX_NUMBERS: usize = 6;

/// The enum variants of a view, such as a role, and its numbers, such as a term.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ViewSummary {
    variants: [u8; MAX_VARIANTS],
    numbers: [u64; MAX_NUMBERS],
    variants_seen: usize,
    numbers_seen: usize,
}

impl ViewSummary {
    /// Summarises a view. The default value stands for a node that is down.
    pub fn of(view: &impl Hash) -> ViewSummary {
        let mut view_summary = ViewSummary::default();
        view.hash(&mut view_summary);
        view_summary
    }

    /// Returns the enum variants as one number, which stands for the node's role.
    pub fn role(&self) -> u32 {
        u32::from_le_bytes(self.variants)
    }

    /// Returns a set of bits for the numbers that are below those of the other summary.
    pub fn numbers_below(&self, other: &ViewSummary) -> u32 {
        let pairs = self.numbers.iter().zip(other.numbers);
        pairs.fold(0, |bits, (own, other)| bits << 1 | u32::from(*own < other))
    }

    /// Returns a summary with the higher value of each number.
    fn max(mut self, other: &ViewSummary) -> ViewSummary {
        for (own, other) in self.numbers.iter_mut().zip(other.numbers) {
            *own = other.max(*own);
        }
        self
    }
}

/// Returns the feature of a cluster, by which a guided search tells new states from known ones: a hash of the
/// nodes' roles, and of the numbers in which each lags behind another node.
///
/// Exact views hardly ever repeat, because terms and logs grow.
pub fn cluster_feature<'a>(views: impl Iterator<Item = &'a ViewSummary> + Clone) -> u64 {
    let highest = views.clone().fold(ViewSummary::default(), ViewSummary::max);
    let nodes = views.map(|view| digest(&(view.role(), view.numbers_below(&highest))));
    // A sum ignores the order of the nodes.
    nodes.fold(0, u64::wrapping_add)
}

fn digest(value: &impl Hash) -> u64 {
    let mut digest = Digest::new(0);
    value.hash(&mut digest);
    digest.finish()
}

/// Each integer has a method of its own, because the default ones pass bytes in the order of the machine.
impl Hasher for ViewSummary {
    fn write_isize(&mut self, variant: isize) {
        if let Some(slot) = self.variants.get_mut(self.variants_seen) {
            *slot = variant as u8;
        }
        self.variants_seen += 1;
    }

    fn write_u64(&mut self, number: u64) {
        if let Some(slot) = self.numbers.get_mut(self.numbers_seen) {
            *slot = number;
        }
        self.numbers_seen += 1;
    }

    fn write_u8(&mut self, number: u8) {
        self.write_u64(number.into());
    }

    fn write_u16(&mut self, number: u16) {
        self.write_u64(number.into());
    }

    fn write_u32(&mut self, number: u32) {
        self.write_u64(number.into());
    }

    fn write_u128(&mut self, number: u128) {
        self.write_u64(number as u64);
    }

    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }

    /// A string or a slice of integers has no useful order, so it counts as its digest, which still shows a
    /// change.
    fn write(&mut self, bytes: &[u8]) {
        if self.numbers_seen < MAX_NUMBERS {
            self.write_u64(digest(&bytes));
        }
    }

    fn finish(&self) -> u64 {
        self.role().into()
    }
}
