//! The random choices of a step: where they come from, and which ones were made.
use alloc::{boxed::Box, vec::Vec};
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::mix64;

/// One result of [`Effects::choose`](crate::Effects::choose).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Choice {
    /// The number that the node got.
    pub value: u32,
    /// How many numbers were possible: at least 2.
    pub among: u32,
}

impl Choice {
    /// A choice among exactly this many numbers is a random time, such as
    /// [`Effects::exponential`](crate::Effects::exponential). A greater value is a longer time, and the model
    /// checker tries only the least and the greatest. The number is not round, so that no other choice has it
    /// by accident.
    pub const QUANTILES: u32 = 1_073_741_971;
}

/// `2 of 0..5`, or `a time at the quantile 0.731`.
impl fmt::Display for Choice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.among == Choice::QUANTILES {
            let thousandths = u64::from(self.value) * 1_000 / u64::from(self.among);
            return write!(f, "a time at the quantile 0.{thousandths:03}");
        }
        write!(f, "{} of 0..{}", self.value, self.among)
    }
}

/// A SplitMix64 generator whose next results a harness can dictate.
#[derive(Clone, Debug, Default)]
pub(crate) struct Chooser {
    pub(crate) seed: u64,
    /// The lists are boxed because a harness moves its `Effects` in every step, and most algorithms never
    /// choose.
    lists: Option<Box<Lists>>,
}

#[derive(Clone, Debug, Default)]
struct Lists {
    /// The dictated results that are left, the next one last.
    dictated: Vec<u32>,
    made: Vec<Choice>,
}

impl Chooser {
    pub(crate) fn choose(&mut self, among: u32) -> u32 {
        if among < 2 {
            return 0;
        }

        // A dictated choice advances the generator too, so that later draws do not depend on what was
        // dictated.
        self.seed = self.seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
        // The high half of the product is a number in `0..among`.
        let drawn = ((u128::from(mix64(self.seed)) * u128::from(among)) >> 64) as u32;

        let lists = self.lists.get_or_insert_default();
        assert!(lists.made.len() < 1 << 20, "one step makes more than a million choices: does it loop?");
        let value = lists.dictated.pop().map_or(drawn, |value| value % among);
        lists.made.push(Choice { value, among });
        value
    }

    #[inline]
    pub(crate) fn begin(&mut self) {
        if let Some(lists) = &mut self.lists {
            lists.made.clear();
        }
    }

    #[inline]
    pub(crate) fn dictate(&mut self, values: &[u32]) {
        if self.lists.is_some() || !values.is_empty() {
            self.lists.get_or_insert_default().dictated = values.iter().rev().copied().collect();
        }
    }

    #[inline]
    pub(crate) fn made(&self) -> &[Choice] {
        self.lists.as_ref().map_or(&[], |lists| &lists.made)
    }
}
