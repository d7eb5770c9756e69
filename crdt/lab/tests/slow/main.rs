//! The sweep and the model check of a `Replica` reject the bugs that `laws::check` rejects, with `History` as
//! their only observer.
use std::time::Duration;

use synod_crdt::replica::{Config, History, Replica, Request};
use synod_lab_core::{
    prelude::*,
    testing::{Test, explored},
};

#[path = "../../../tests/it/pantry.rs"]
mod pantry;
use pantry::{BUGS, Bug, CHANGES, Change, Pantry, with};

struct Pantries;

impl Algorithm for Pantries {
    type Node = Replica<Pantry>;
    const NAME: &'static str = "pantry";

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }
}

impl Simulated for Pantries {
    fn request(_: ClientId, _: u64, draws: &mut Draws) -> Request<Change> {
        Request::Change(draws.pick(&CHANGES).expect("there are changes").clone())
    }

    fn invariants() -> Box<dyn Invariants<Self::Node>> {
        Box::new(History::<Pantry>::default())
    }
}

/// Checks that a harness accepts the right type, and finds a violation for each bug.
fn assert_rejects_each_bug(run: impl Fn(Test) -> Result<(), String>) {
    let verdict = |bug| {
        let folder = tempfile::tempdir().expect("there is a temporary folder");
        with(bug, || run(Test::new("pantry", folder.path().into())))
    };

    verdict(None).unwrap_or_else(|why| panic!("a false alarm: {why}"));
    for (bug, _) in BUGS {
        let why = verdict(Some(bug)).expect_err(&format!("{bug:?} passes"));
        // In a sweep, the simulated disk may be the first to notice what is not saved.
        assert!(why.contains("Strong Convergence") || bug == Bug::TombstonesNotSaved, "{bug:?}: {why}");
    }
}

#[test]
fn a_sweep_rejects_each_bug() {
    assert_rejects_each_bug(|test| {
        Sweep::of::<Pantries>(test).nodes(3).operations(60).shrinking_for(Duration::ZERO).seeds(0..5)
    });
}

#[test]
fn a_model_check_rejects_each_bug() {
    assert_rejects_each_bug(|test| {
        let client = |changes: &[Change]| changes.iter().cloned().map(Request::Change).collect();
        let notes = [[Change::Note(1)], [Change::Note(2)]].map(|note| client(&note));
        let clients = [client(&CHANGES[..2]), client(&CHANGES[4..])].into_iter().chain(notes).collect();
        explored::<Pantries>("requests=2", clients, &test, None).map(drop)
    });
}
