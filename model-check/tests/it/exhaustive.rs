//! Runs stateright's own checker on a model of code that is no `Node`.
use std::{fmt::Debug, hash::Hash};

use stateright::{Checker, Expectation, HasDiscoveries, Model};

/// Explores the whole model, which must keep its invariants, reach its goals, and have this many states.
#[track_caller]
pub(crate) fn assert_holds<M>(model: M, states: usize)
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Debug + PartialEq,
{
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    for (name, path) in checker.discoveries() {
        let is_goal = checker.model().property(name).expectation == Expectation::Sometimes;
        assert!(is_goal, "\"{name}\" is violated by {:?}", path.last_state());
    }

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), states);
}
