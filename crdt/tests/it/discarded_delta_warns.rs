//! An operation that only returns a delta changes nothing, so discarding its result must warn. Each call has
//! its own expectation.
#![deny(unfulfilled_lint_expectations)]
use synod_crdt::{
    AddWinsSet, Causal, DisableWinsFlag, Dot, DotCounter, DotSequence, DotSet, EnableWinsFlag, LastWrite,
    MultiValueRegister, ObservedRemoveMap, RemoveWinsSet, Timestamp,
};

use crate::ANNA;

const DOT: Dot = Dot { process: ANNA, counter: 1 };

#[test]
#[expect(unused_must_use)]
fn discarding_a_removal_warns() {
    let mut set: Causal<AddWinsSet<u8>> = Causal::default();
    let _delta = set.update(ANNA, |set, dot| set.add(7, dot)).unwrap();
    set.read().remove(&7);
    assert!(set.read().contains(&7));
}

/// Compiles only if discarding the result of each call warns.
macro_rules! each_warns {
    ($($call:expr),+) => {$(
        #[expect(unused_must_use)]
        {
            $call;
        }
    )+};
}

#[test]
fn discarding_the_delta_of_a_set_warns() {
    let set = AddWinsSet::default();
    each_warns!(set.add(7, DOT), set.clear());
    let set = RemoveWinsSet::default();
    each_warns!(set.add(7, DOT), set.remove(7, DOT));
}

#[test]
fn discarding_the_delta_of_a_flag_warns() {
    let flag = EnableWinsFlag::default();
    each_warns!(flag.enable(DOT), flag.disable());
    let flag = DisableWinsFlag::default();
    each_warns!(flag.enable(), flag.disable(DOT));
}

#[test]
fn discarding_the_delta_of_a_register_warns() {
    let register = LastWrite::default();
    each_warns!(register.write(7, DOT), register.write_now(7, DOT, Timestamp::default()));
    each_warns!(MultiValueRegister::default().write(7, DOT));
}

#[test]
fn discarding_the_delta_of_a_map_warns() {
    let map = ObservedRemoveMap::<u8, AddWinsSet<u8>>::default();
    each_warns!(map.update(1, |set| set.add(7, DOT)), map.remove(&1), map.clear());
}

#[test]
fn discarding_a_delta_built_from_a_store_warns() {
    each_warns!(Causal::delta(DotSet::of(DOT), []));
}

/// A replica that sends whole states has no use for deltas.
#[test]
#[deny(unused_must_use)]
fn the_delta_of_an_applied_update_may_be_discarded() {
    let mut set: Causal<AddWinsSet<u8>> = Causal::default();
    set.update(ANNA, |set, dot| set.add(7, dot)).unwrap();
    assert!(set.read().contains(&7));
}

#[test]
fn discarding_the_delta_of_a_counter_or_sequence_in_a_map_warns() {
    let (votes, text) = (DotCounter::default(), DotSequence::default());
    each_warns!(votes.add(1, DOT), votes.clear());
    each_warns!(
        text.insert(0, 7, DOT),
        text.insert_all(0, [7], DOT),
        text.delete(0),
        text.delete_range(0..1),
        text.clear()
    );
}
