//! How much goes into one piece of a large state.
use alloc::vec::Vec;
use core::hash::Hash;

use crate::weight;

/// An item counts for so many bytes beside its weight, so that a piece of small items takes no longer to apply than one of large ones.
const ITEM_BYTES: usize = 256;

/// Takes items until they count for `bytes`, and at least one if there is any. Returns them, and what they count for.
pub fn fill_piece<T: Hash>(mut items: impl Iterator<Item = T>, bytes: usize) -> (Vec<T>, usize) {
    let (mut taken, mut total) = (Vec::new(), 0);
    while total < bytes.max(1)
        && let Some(item) = items.next()
    {
        total += ITEM_BYTES + weight(&item);
        taken.push(item);
    }
    (taken, total)
}
