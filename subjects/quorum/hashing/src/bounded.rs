//! Consistent hashing with bounded loads (Mirrokni, Thorup & Zadimoghaddam 2018).
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use crate::Ring;

/// Places all keys so that no server has more than its share plus `slack_percent`, rounded up. A key whose
/// server is full goes on along the ring to the first that has room.
///
/// The place of a key depends on the other keys, so they are placed together. They are taken in ascending
/// order, which makes the result a function of their set.
///
/// Deviation: every server's bound is rounded up. The paper rounds some down, so that the bounds add up to
/// the total.
pub fn bounded<S>(
    ring: &Ring<S>,
    keys: impl IntoIterator<Item = u64>,
    slack_percent: u32,
) -> BTreeMap<u64, &S> {
    let keys: BTreeSet<u64> = keys.into_iter().collect();
    let servers = ring.servers.as_slice();
    let all = keys.len() as u128 * (100 + u128::from(slack_percent));
    let bound =
        |weight: u32| (all * u128::from(weight)).div_ceil(100 * u128::from(ring.servers.total_weight()));
    let mut room: Vec<u128> = servers.iter().map(|(_, weight)| bound(*weight)).collect();
    let place = |key| {
        let index =
            ring.walk(key).find(|index| room[*index] > 0).expect("the bounds add up to all keys or more");
        room[index] -= 1;
        (key, &servers[index].0)
    };
    keys.into_iter().map(place).collect()
}
