//! Memory and disk cannot drift: what [`Stable`] holds is the fold of what it wrote.
use proptest::prelude::*;
use synod_protocol::*;

use crate::toy::{Record, Tally, Toy};

proptest! {
    #[test]
    fn memory_is_the_fold_of_the_records(before in any::<Vec<u64>>(), written in any::<Vec<u64>>()) {
        let (mut out, mut disk) = (Effects::<Toy>::default(), Tally::default());
        for value in before { disk.apply(&Record::Value(value)); }
        let mut memory = Stable::recovered(disk.clone());
        for value in written {
            memory.write(Record::Value(value), &mut out);
            for effect in out.drain() {
                if let Effect::Persist(record) = effect {
                    disk.apply(&record);
                }
            }
            prop_assert_eq!(&*memory, &disk);
        }
        prop_assert_eq!(memory, Stable::recovered(disk));
    }
}
