//! Trees whose moves arrive late: the result, and the cost in comparisons of nodes.
use std::{cell::Cell, cmp::Ordering};

use proptest::{prelude::*, test_runner::RngSeed};
use synod_crdt::{Lattice, MovableTree, ProcessId};

use crate::{ANNA, BEN};

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    /// A tree that is built from a list of moves applies them in the order of their stamps.
    #[test]
    fn late_moves_give_the_tree_of_moves_in_order(moves in prop::collection::vec((0..8u8, 0..8u8, any::<u8>()), 60)) {
        let mut writer = MovableTree::default();
        let put = |(child, parent, arrival)| (arrival, writer.put(ANNA, child, parent, ()).expect("a move"));
        let mut deltas = Vec::from_iter(moves.into_iter().map(put));
        deltas.sort_by_key(|(arrival, _)| *arrival);
        let mut tree = MovableTree::default();
        for (_, delta) in deltas {
            tree.join(&delta);
            prop_assert_eq!(&tree, &MovableTree::from(Vec::from(tree.clone())));
        }
        for node in 0..8 {
            let below = tree.iter().filter(|(_, parent, ())| **parent == node);
            prop_assert!(tree.children(&node).eq(below.map(|(child, _, label)| (child, label))));
        }
        prop_assert_eq!([tree.latest_by(ANNA), tree.latest_by(BEN)], [60, 0]);
    }
}

thread_local! { static COMPARISONS: Cell<usize> = const { Cell::new(0) }; }

#[derive(Clone, Eq)]
struct Counted(usize);

impl Ord for Counted {
    fn cmp(&self, other: &Self) -> Ordering {
        COMPARISONS.set(COMPARISONS.get() + 1);
        self.0.cmp(&other.0)
    }
}

impl PartialOrd for Counted {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Counted {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

/// Anna makes the even steps and Ben the odd ones. Then Anna receives Ben's deltas one by one, and lists the
/// children of each node. `choose` returns the child and the parent for a step.
#[track_caller]
fn assert_about_linear(choose: fn(usize) -> (usize, usize)) {
    let [small, large] = [150, 1_500].map(|size| {
        COMPARISONS.set(0);
        let edit = |id: ProcessId, first| {
            let mut tree = MovableTree::default();
            let put = |(child, parent)| tree.put(id, Counted(child), Counted(parent), ()).expect("a move");
            let deltas = Vec::from_iter((first..size).step_by(2).map(choose).map(put));
            (tree, deltas)
        };
        let ((mut tree, _), (_, deltas)) = (edit(ANNA, 0), edit(BEN, 1));
        for delta in &deltas {
            tree.receive(ANNA, delta).expect("the ids differ");
        }
        let children: usize = (0..size).map(|node| tree.children(&Counted(node)).count()).sum();
        assert_eq!(children, tree.iter().count());
        COMPARISONS.get()
    });
    assert!(large < 20 * small, "ten times the moves take {large} comparisons instead of {small}");
}

#[test]
fn offline_trees_merge_in_about_linear_time() {
    let wide = |step| (step + 1, step / 8);
    let deep = |step| (step + 2, step);
    let with_conflicts = |step| (step % 7, step % 5);
    assert_about_linear(wide);
    assert_about_linear(deep);
    assert_about_linear(with_conflicts);
}
