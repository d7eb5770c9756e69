//! Splits a large state into chunks.
use alloc::vec::Vec;
use core::hash::Hash;

use crate::weight;

/// The overhead added to each item's weight, so that a chunk of small items takes no longer to apply than one
/// of large items.
const ITEM_BYTES: usize = 256;

/// Takes items until their size reaches `bytes`, and at least one if there is any. Returns them with their
/// total size.
pub fn fill_piece<T: Hash>(mut items: impl Iterator<Item = T>, bytes: usize) -> (Vec<T>, usize) {
    let mut piece = Vec::new();
    let mut total = 0;
    while total < bytes.max(1)
        && let Some(item) = items.next()
    {
        total += ITEM_BYTES + weight(&item);
        piece.push(item);
    }
    (piece, total)
}
