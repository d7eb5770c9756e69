//! Property tests of every type. `PROPTEST_CASES=100000 cargo test --release -p synod-crdt --
//! --include-ignored` sets the number of cases.
//!
//! A flag's update is `true` to enable it, and a tree's update is `(child, new parent)`. A position in a list
//! is given in 256ths of its length.
use std::collections::BTreeSet;

use proptest::prelude::*;
use synod_crdt::{
    AddWinsSet, Causal, DisableWinsFlag, EnableWinsFlag, Fugue, GCounter, LastWriterWins, MovableTree,
    MultiValueRegister, PnCounter, RemoveWinsSet, Rga, TwoPhaseSet, board::Board, laws,
};

use crate::{
    news::CHANGES,
    on_trial::{ListOp, MapOp, Nested, SetOp},
    trial::{assert_keeps_the_laws, check, steps},
};

/// Few elements make conflicts likely.
pub(crate) fn set_op(elements: u8) -> impl Strategy<Value = SetOp> {
    prop_oneof![
        4 => (0..elements).prop_map(SetOp::Add),
        4 => (0..elements).prop_map(SetOp::Remove),
        1 => Just(SetOp::Clear),
    ]
}

fn map_op() -> impl Strategy<Value = MapOp> {
    prop_oneof![
        4 => (0..2u8, 0..2u8, any::<u8>()).prop_map(|(outer, inner, value)| MapOp::Write(outer, inner, value)),
        1 => (0..2u8, 0..2u8).prop_map(|(outer, inner)| MapOp::RemoveInner(outer, inner)),
        1 => (0..2u8).prop_map(MapOp::RemoveOuter),
    ]
}

fn list_op() -> impl Strategy<Value = ListOp> {
    prop_oneof![
        2 => (any::<u8>(), any::<u8>()).prop_map(|(share, value)| ListOp::Insert(share, value)),
        1 => any::<u8>().prop_map(ListOp::Delete),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn grow_only_counter(steps in steps(any::<u8>())) { check::<GCounter>(steps)?; }

    #[test]
    fn counter_up_and_down(steps in steps(any::<i8>())) { check::<PnCounter>(steps)?; }

    #[test]
    fn grow_only_set(steps in steps(0..5u8)) { check::<BTreeSet<u8>>(steps)?; }

    #[test]
    #[ignore = "slow"]
    fn two_phase_set(steps in steps(set_op(3))) { check::<TwoPhaseSet<u8>>(steps)?; }

    #[test]
    fn add_wins_set(steps in steps(set_op(3))) { check::<Causal<AddWinsSet<u8>>>(steps)?; }

    #[test]
    #[ignore = "slow"]
    fn remove_wins_set(steps in steps(set_op(3))) { check::<Causal<RemoveWinsSet<u8>>>(steps)?; }

    #[test]
    fn last_writer_wins(steps in steps(any::<u8>())) { check::<LastWriterWins<u8>>(steps)?; }

    #[test]
    fn multi_value_register(steps in steps(any::<u8>())) { check::<Causal<MultiValueRegister<u8>>>(steps)?; }

    #[test]
    fn enable_wins_flag(steps in steps(any::<bool>())) { check::<Causal<EnableWinsFlag>>(steps)?; }

    #[test]
    fn disable_wins_flag(steps in steps(any::<bool>())) { check::<Causal<DisableWinsFlag>>(steps)?; }

    #[test]
    fn map_of_maps(steps in steps(map_op())) { check::<Causal<Nested>>(steps)?; }

    #[test]
    fn movable_tree(steps in steps((1..6u8, 0..6u8))) { check::<MovableTree<u8, ()>>(steps)?; }

    #[test]
    fn rga(steps in steps(list_op())) { check::<Rga<u8>>(steps)?; }

    #[test]
    fn fugue(steps in steps(list_op())) { check::<Fugue<u8>>(steps)?; }
}

#[test]
#[ignore = "slow"]
fn each_type_passes_the_public_check() {
    assert_keeps_the_laws::<GCounter>(any::<u8>());
    assert_keeps_the_laws::<PnCounter>(any::<i8>());
    assert_keeps_the_laws::<BTreeSet<u8>>(0..5u8);
    assert_keeps_the_laws::<TwoPhaseSet<u8>>(set_op(3));
    assert_keeps_the_laws::<Causal<AddWinsSet<u8>>>(set_op(3));
    assert_keeps_the_laws::<Causal<RemoveWinsSet<u8>>>(set_op(3));
    assert_keeps_the_laws::<LastWriterWins<u8>>(any::<u8>());
    assert_keeps_the_laws::<Causal<MultiValueRegister<u8>>>(any::<u8>());
    assert_keeps_the_laws::<Causal<EnableWinsFlag>>(any::<bool>());
    assert_keeps_the_laws::<Causal<DisableWinsFlag>>(any::<bool>());
    assert_keeps_the_laws::<Causal<Nested>>(map_op());
    assert_keeps_the_laws::<MovableTree<u8, ()>>((1..6u8, 0..6u8));
    assert_keeps_the_laws::<Rga<u8>>(list_op());
    assert_keeps_the_laws::<Fugue<u8>>(list_op());
}

#[test]
#[ignore = "slow"]
fn the_board_passes_the_public_check() {
    laws::check::<Board>(&CHANGES).unwrap();
}
