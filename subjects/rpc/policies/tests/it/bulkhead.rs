//! The permits of a bulkhead.
use proptest::{collection::vec, prelude::*};
use synod_rpc_policies::Bulkhead;

use crate::seeded;

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn a_peer_is_refused_only_for_its_own_calls(permits in 1..4u32, steps in vec((0..4usize, any::<bool>()), 0..100)) {
        let (mut bulkhead, mut under_way) = (Bulkhead::new(permits).unwrap(), [0u32; 4]);
        for (peer, begins) in steps {
            if begins {
                prop_assert_eq!(bulkhead.try_acquire(peer), under_way[peer] < permits);
                under_way[peer] = permits.min(under_way[peer] + 1);
            } else {
                bulkhead.release(&peer);
                under_way[peer] = under_way[peer].saturating_sub(1);
            }
            prop_assert_eq!([0, 1, 2, 3].map(|peer| bulkhead.in_use(&peer)), under_way);
        }
        (0..16).for_each(|turn| bulkhead.release(&(turn % 4)));
        prop_assert_eq!(bulkhead, Bulkhead::new(permits).unwrap());
    }
}
