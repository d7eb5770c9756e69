//! The laws of joins and orders, for random clocks in both storages; ids of interval trees; round trips of
//! the encoding.
use std::{cmp::Ordering, collections::BTreeSet};

use proptest::prelude::*;
use synod_vector_clock::{
    CausalContext, Counters, Dense, Dot, Encoded, IntervalTreeClock, LamportStamp, MatrixClock, ProcessId,
    Sparse, Timestamp, VectorClock, VersionVector,
};

/// Small numbers, so that equal, ordered and concurrent clocks are all common.
fn entries() -> impl Strategy<Value = Vec<(ProcessId, u64)>> {
    prop::collection::vec((0..5u64, 0..4u64), 0..5).prop_map(|entries| {
        entries.into_iter().map(|(process, counter)| (ProcessId(process), counter)).collect()
    })
}

fn clock<C: Counters>(entries: &[(ProcessId, u64)]) -> VectorClock<C> {
    VectorClock::of(entries.iter().copied()).expect("low numbers")
}

fn joined<C: Counters>(a: &VectorClock<C>, b: &VectorClock<C>) -> VectorClock<C> {
    let mut both = a.clone();
    both.join(b);
    both
}

/// A join is the least upper bound, and the order is a partial one.
fn check_laws<C: Counters>([a, b, c]: [&VectorClock<C>; 3]) -> Result<(), TestCaseError> {
    prop_assert_eq!(joined(a, a), a.clone(), "idempotent");
    prop_assert_eq!(joined(a, b), joined(b, a), "commutative");
    prop_assert_eq!(joined(&joined(a, b), c), joined(a, &joined(b, c)), "associative");
    prop_assert!(*a <= joined(a, b) && *b <= joined(a, b), "an upper bound");
    prop_assert!(!(a <= c && b <= c) || joined(a, b) <= *c, "the least one");
    prop_assert_eq!(a == b, a.partial_cmp(b) == Some(Ordering::Equal), "equal clocks are equal values");
    prop_assert_eq!(a.partial_cmp(b), b.partial_cmp(a).map(Ordering::reverse), "antisymmetric");
    prop_assert!(!(a <= b && b <= c) || a <= c, "transitive");
    let smaller = |process| a.get(process) <= b.get(process);
    prop_assert_eq!(a <= b, (0..5).map(ProcessId).all(smaller), "counter by counter");
    Ok(())
}

/// Some stamps that live at the same time, by random forks, joins and events.
fn interval_tree_clocks() -> impl Strategy<Value = Vec<IntervalTreeClock>> {
    prop::collection::vec((0..3u8, any::<prop::sample::Index>(), any::<prop::sample::Index>()), 0..60)
        .prop_map(|steps| {
            let mut alive = vec![IntervalTreeClock::seed()];
            for (what, one, other) in steps {
                let one = one.index(alive.len());
                match what {
                    0 => {
                        let child = alive[one].fork().expect("few forks");
                        alive.push(child);
                    }
                    1 if alive.len() > 1 => {
                        let retired = alive.swap_remove(one);
                        let heir = other.index(alive.len());
                        alive[heir].join(&retired).expect("ids never overlap");
                    }
                    _ => {
                        let before = alive[one].peek();
                        alive[one].event().expect("it has an id");
                        assert_eq!(before.compare(&alive[one]), Some(Ordering::Less), "an event is seen");
                    }
                }
            }
            alive
        })
}

/// Checks the round trip, and that truncated, extended or altered bytes are refused.
fn check_encoding<T: Encoded + PartialEq + std::fmt::Debug>(clock: &T) -> Result<(), TestCaseError> {
    let bytes = clock.to_bytes();
    prop_assert_eq!(&T::from_bytes(&bytes).expect("it was just written"), clock);
    for cut in 0..bytes.len() {
        prop_assert!(T::from_bytes(&bytes[..cut]).is_err(), "cut to {cut} bytes: {bytes:?}");
        for bit in 0..8 {
            let mut altered = bytes.clone();
            altered[cut] ^= 1 << bit;
            prop_assert!(T::from_bytes(&altered).is_err(), "bit {bit} of byte {cut} altered: {bytes:?}");
        }
    }
    prop_assert!(T::from_bytes(&[&bytes[..], &[0]].concat()).is_err(), "a byte more");
    Ok(())
}

/// Few names, so that gaps arise and are closed.
fn dots() -> impl Strategy<Value = BTreeSet<Dot>> {
    let dot = (0..3u64, 1..6u64).prop_map(|(process, counter)| Dot { process: ProcessId(process), counter });
    prop::collection::btree_set(dot, 0..12)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// A causal context is a set of dots, in whatever order they came.
    #[test]
    fn a_causal_context_is_a_set(one in dots(), other in dots()) {
        let (these, those): (CausalContext, CausalContext) =
            (one.iter().copied().collect(), other.iter().rev().copied().collect());
        prop_assert_eq!(one == other, these == those);
        prop_assert!(one.iter().all(|dot| these.contains(*dot)));
        match these.first_missing(&those) {
            Some(dot) => prop_assert!(other.contains(&dot) && !one.contains(&dot)),
            None => prop_assert!(other.is_subset(&one)),
        }
        let mut both = these;
        both.join(&those);
        prop_assert_eq!(both, one.union(&other).copied().collect::<CausalContext>());
    }

    #[test]
    fn joins_and_orders_keep_their_laws(a in entries(), b in entries(), c in entries()) {
        check_laws([&clock::<Sparse>(&a), &clock(&b), &clock(&c)])?;
        check_laws([&clock::<Dense>(&a), &clock(&b), &clock(&c)])?;
    }

    /// Sparse clocks are compared by runs of entries where both know the same processes; dense ones know no
    /// runs.
    #[test]
    fn large_clocks_compare_alike_in_both_storages(
        common in prop::collection::btree_map(0..90u64, 2..4u64, 30..90),
        changes in prop::collection::vec((0..90u64, 0..6u64), 0..4),
    ) {
        let mut changed = common.clone();
        for (process, counter) in changes {
            // A counter of 0 is a missing entry.
            changed.insert(process, counter);
        }
        let [a, b] = [common, changed].map(|counters| -> Vec<_> {
            counters.into_iter().map(|(process, counter)| (ProcessId(process), counter)).collect()
        });
        let order = clock::<Dense>(&a).partial_cmp(&clock(&b));
        prop_assert_eq!(clock::<Sparse>(&a).partial_cmp(&clock(&b)), order);
        prop_assert_eq!(clock::<Sparse>(&b).partial_cmp(&clock(&a)), order.map(Ordering::reverse));
    }

    #[test]
    fn the_meet_is_what_both_have(a in entries(), b in entries()) {
        let [a, b] = [a, b].map(|entries| VersionVector::<Sparse>::of(entries).expect("sparse"));
        let both = a.meet(&b);
        for process in (0..5).map(ProcessId) {
            prop_assert_eq!(both.get(process), a.get(process).min(b.get(process)));
        }
    }

    /// Ids that are alive never overlap and together own everything: a process that is joined by all others
    /// is the seed again.
    #[test]
    fn living_ids_make_up_the_interval(alive in interval_tree_clocks()) {
        let mut all = IntervalTreeClock::seed().peek();
        for clock in &alive {
            all.join(clock).expect("ids never overlap");
            prop_assert!(all.join(clock).is_err(), "the same id a second time");
        }
        prop_assert!(all.join(&IntervalTreeClock::seed()).is_err());
        all.event().expect("it has an id");
        // A process that owns everything needs no tree: a letter, an id, a counter and a checksum.
        prop_assert!(all.to_bytes().len() <= 5, "{all:?}");
    }
}

proptest! {
    // Each clock is altered in every bit.
    #![proptest_config(ProptestConfig {
        cases: ProptestConfig::default().cases.div_ceil(8), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn interval_trees_come_back_from_bytes(alive in interval_tree_clocks()) {
        let clock = &alive[alive.len() / 2];
        check_encoding(clock)?;
        let json = serde_json::to_string(clock).expect("plain data");
        prop_assert_eq!(&serde_json::from_str::<IntervalTreeClock>(&json).expect("it was written"), clock);
    }

    #[test]
    fn clocks_come_back_from_bytes(a in entries(), b in entries(), time in any::<u64>(), process in any::<u64>()) {
        let far = (ProcessId(process), time.max(1));
        let with_far = || a.iter().copied().chain([far]);
        check_encoding(&VectorClock::<Sparse>::of(with_far()).expect("sparse"))?;
        check_encoding(&VersionVector::<Sparse>::of(with_far()).expect("sparse"))?;
        check_encoding(&clock::<Dense>(&a))?;
        prop_assert_eq!(clock::<Dense>(&a).to_bytes(), clock::<Sparse>(&a).to_bytes());
        check_encoding(&LamportStamp { time, process: far.0 })?;
        check_encoding(&Timestamp(time))?;
        let members = [ProcessId(1), far.0];
        let mut matrix = MatrixClock::new(far.0, members).expect("a member");
        matrix.tick().expect("a small counter");
        check_encoding(&matrix)?;
        let json = serde_json::to_string(&clock::<Dense>(&b)).expect("plain data");
        prop_assert_eq!(serde_json::from_str::<VectorClock<Dense>>(&json).expect("it was written"), clock(&b));
    }
}

/// Almeida et al. 2008: an event is counted where the tree becomes simpler by it.
#[test]
fn an_event_simplifies_the_tree() {
    let mut one = IntervalTreeClock::seed();
    let mut two = one.fork().expect("the first fork");
    (0..3).for_each(|_| two.event().expect("it has an id"));
    one.join(&two.peek()).expect("a message has no id");
    let before = one.peek().to_bytes().len();
    one.event().expect("it has an id");
    // As high everywhere as the other process: a letter, no id, one counter, and the checksum.
    assert_eq!((before, one.peek().to_bytes().len()), (7, 5));
}
