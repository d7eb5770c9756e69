//! Large sets and maps: what a change costs, and that the index behind it changes nothing else.
//!
//! A map indexes its values by dot, so that a join need not scan them.
use std::cell::Cell;

use proptest::prelude::*;
use serde::{Deserialize, Serialize};
use synod_crdt::{
    AddWinsSet, Causal, CausalContext, Dot, DotSet, DotStore, Lattice, MultiValueRegister, ObservedRemoveMap,
    ProcessId, dot_store,
};

use crate::{
    ANNA, BEN,
    laws::set_op,
    trial::{check, more_steps},
};

thread_local! { static ACCESSES: Cell<usize> = const { Cell::new(0) }; }

/// A flag that counts the accesses to all flags of its type. A scan of a map accesses every one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Counted(DotSet);

impl Counted {
    fn accessed(&self) -> &DotSet {
        ACCESSES.set(ACCESSES.get() + 1);
        &self.0
    }
}

impl DotStore for Counted {
    fn dots(&self) -> Vec<Dot> {
        self.accessed().dots()
    }
    fn join(&mut self, seen: &CausalContext, other: &Self, seen_by_other: &CausalContext) {
        self.accessed();
        self.0.join(seen, &other.0, seen_by_other);
    }
    fn is_empty(&self) -> bool {
        self.accessed().is_empty()
    }
    fn has(&self, dot: Dot) -> bool {
        self.accessed().has(dot)
    }
}

type Flags = ObservedRemoveMap<u32, Counted>;
type Pages = ObservedRemoveMap<u32, Flags>;

fn enable(flag: &Counted, dot: Dot) -> Causal<Counted> {
    Causal::delta(Counted(DotSet::of(dot)), flag.0.dots())
}

const SIZE: u32 = 3_000;

/// Anna makes this change, and Ben joins its delta. Together they must access fewer than 100 values.
#[track_caller]
fn assert_few_accesses<S: DotStore>(
    [anna, ben]: [&mut Causal<S>; 2],
    change: impl FnOnce(&S, Dot) -> Causal<S>,
) {
    ACCESSES.set(0);
    let delta = anna.update(ANNA, change).expect("an update");
    ben.receive(BEN, &delta).expect("each number is used once");
    let accessed = ACCESSES.get();
    assert!((1..100).contains(&accessed), "{accessed} questions to {SIZE} values");
    assert!(anna == ben);
}

#[test]
fn a_change_concerns_few_values() {
    let mut anna: Causal<Flags> = Causal::default();
    let flip = |flags: &Flags, key, dot| flags.update(key, |flag| enable(flag, dot));
    anna.update_all(ANNA, 0..SIZE, flip).expect("an update");
    // Ben opens a file.
    let file = serde_json::to_string(&anna).expect("plain data");
    let mut ben: Causal<Flags> = serde_json::from_str(&file).expect("it was just written");
    assert_few_accesses([&mut anna, &mut ben], |flags, dot| flip(flags, SIZE, dot));
    assert_few_accesses([&mut anna, &mut ben], |flags, dot| flip(flags, 7, dot));
    assert_few_accesses([&mut anna, &mut ben], |flags, _| flags.remove(&8));

    let mut anna: Causal<Pages> = Causal::default();
    let flip =
        |pages: &Pages, key, dot| pages.update(key % 50, |flags| flags.update(key, |flag| enable(flag, dot)));
    anna.update_all(ANNA, 0..SIZE, flip).expect("an update");
    let file = serde_json::to_string(&anna).expect("plain data");
    let mut ben: Causal<Pages> = serde_json::from_str(&file).expect("it was just written");
    assert_few_accesses([&mut anna, &mut ben], |pages, dot| flip(pages, SIZE, dot));
    assert_few_accesses([&mut anna, &mut ben], |pages, _| pages.update(1, |flags| flags.remove(&51)));
    assert_eq!(ben.read().get(&1).expect("a page").get(&51), None);

    // To remove a long list takes a few steps for each of its elements, also if other lists were written to
    // in between.
    let per_page = SIZE as usize / 50;
    for page in 2..5 {
        ACCESSES.set(0);
        let delta = anna.update(ANNA, |pages, _| pages.remove(&page)).expect("an update");
        ben.receive(BEN, &delta).expect("each number is used once");
        assert!(ACCESSES.get() < per_page * 20, "{} questions for {per_page} values", ACCESSES.get());
    }
    assert!(anna == ben);
}

#[test]
fn a_change_in_a_struct_concerns_few_values() {
    #[derive(Clone, PartialEq, Eq)]
    struct Page {
        flags: Flags,
        other: DotSet,
    }
    dot_store!(Page { flags, other });

    let flip = |pages: &ObservedRemoveMap<u32, Page>, key, dot| {
        pages.update(key % 2, |page| {
            page.flags.update(key, |flag| enable(flag, dot)).in_field(|page: &mut Page| &mut page.flags)
        })
    };
    let mut anna = Causal::default();
    anna.update_all(ANNA, 0..SIZE, flip).expect("an update");
    let mut ben = anna.clone();
    for key in [SIZE, 7] {
        assert_few_accesses([&mut anna, &mut ben], |pages, dot| flip(pages, key, dot));
    }
}

/// A user's lattice may scan its whole state in `latest_by`.
#[test]
fn receiving_the_updates_of_others_asks_only_the_delta() {
    #[derive(Clone, Default, PartialEq, Eq)]
    struct Size(usize);

    impl Lattice for Size {
        fn join(&mut self, other: &Self) {
            self.0 = self.0.max(other.0);
        }
        fn latest_by(&self, _: ProcessId) -> u64 {
            ACCESSES.set(ACCESSES.get() + self.0);
            0
        }
    }

    ACCESSES.set(0);
    Size(1_000).receive(BEN, &Size(1)).expect("Ben has made no update");
    assert_eq!(ACCESSES.get(), 1);
}

/// The keys are purged long before their positions, because the large set makes the index expensive to
/// rewrite.
#[test]
fn keys_come_and_go_beside_a_large_value() {
    let mut sets: Causal<ObservedRemoveMap<u8, AddWinsSet<u8>>> = Causal::default();
    sets.update_all(ANNA, 0..50, |sets, element, dot| sets.update(1, |set| set.add(element, dot)))
        .expect("an update");
    let before = sets.read().clone();
    for key in [0, 2, 3].repeat(10) {
        sets.update(ANNA, |sets, dot| sets.update(key, |set| set.add(7, dot))).expect("an update");
        assert_eq!(sets.read().get(&key).map(AddWinsSet::len), Some(1));
        sets.update(ANNA, |sets, _| sets.remove(&key)).expect("an update");
        assert_eq!(*sets.read(), before);
    }
}

/// Removed keys are purged in batches, which readers cannot observe.
#[test]
fn what_is_removed_is_gone_at_once() {
    let mut map: Causal<ObservedRemoveMap<u32, MultiValueRegister<u32>>> = Causal::default();
    let write = |map: &ObservedRemoveMap<u32, _>, key, dot| {
        map.update(key, |register: &MultiValueRegister<u32>| register.write(key, dot))
    };
    map.update_all(ANNA, 0..100, write).expect("an update");
    for key in 0..100 {
        map.update(ANNA, |map, _| map.remove(&key)).expect("an update");
        assert!(map.read().iter().map(|(key, _)| *key).eq(key + 1..100));
        assert_eq!(map.read().dots().len(), 99 - key as usize);
        if key % 7 == 0 {
            // A removed key comes back.
            map.update(ANNA, |map, dot| write(map, key, dot)).expect("an update");
            assert_eq!(map.read().get(&key).map(|register| register.values().count()), Some(1));
            map.update(ANNA, |map, _| map.remove(&key)).expect("an update");
        }
    }
    assert!(map.read().is_empty());
}

proptest! {
    // Each case has ten times as many updates as those of `laws`.
    #![proptest_config(ProptestConfig {
        cases: ProptestConfig::default().cases.div_ceil(8), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    #[ignore = "slow"]
    fn many_elements_keep_the_laws(steps in more_steps(set_op(40), 200)) {
        check::<Causal<AddWinsSet<u8>>>(steps)?;
    }
}
