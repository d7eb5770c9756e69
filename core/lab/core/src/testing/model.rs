//! Wraps a small cluster of an algorithm as a `stateright::Model`, so that a user's test can run stateright's
//! checkers on it.
use synod_model_check::Cluster;
use synod_protocol::Node;

use super::{ModelCheck, explored::CALL_RETURNED, model_check::validate};
use crate::{
    explore::{Recovery, for_stateright},
    simulated::Simulated,
};

/// Returns the cluster that [`explore`](super::explore) searches with the same arguments, as a
/// `stateright::Model`. The budget is a text such as `crashes=1,requests=3`, and each script is one client's
/// list of requests. See [`ModelCheck::model`], which has more options.
///
/// # Panics
/// The budget cannot be read or lets no client call, or the model checker cannot check the algorithm.
#[track_caller]
pub fn model<A: Simulated>(
    budget: &str,
    scripts: Vec<Vec<<A::Node as Node>::Request>>,
) -> Cluster<A::Node, ()> {
    match ModelCheck::<A>::parse(budget, scripts).and_then(|check| check.try_model()) {
        Ok(model) => model,
        Err(error) => panic!("{error}"),
    }
}

impl<A: Simulated> ModelCheck<A> {
    /// Lets stateright's breadth-first search do this check.
    ///
    /// The search ends after [`max_states`](Self::max_states) steps, or at
    /// [`max_memory`](Self::max_memory), and then fails unless it has its [`min_depth`](Self::min_depth).
    /// It may cover fewer than ten actions, so give the check an [`Opening`](synod_model_check::Opening) to
    /// get past an election.
    pub fn with_stateright(self) -> Self {
        ModelCheck { uses_stateright: true, ..self }
    }

    /// Returns this check as a `stateright::Model`, for stateright's own engines and its Explorer. The limits
    /// on states and memory belong to [`check`](Self::check), and do not apply. stateright has none by
    /// default, and its `assert_properties` does not notice if one of its own has ended the search.
    ///
    /// The model's `always` properties are all that `check` tests, and that every history gets a verdict. Its
    /// `sometimes` properties are your own, that a call returns, and the faults that occur within the first
    /// 2,000 states. An invariant that remembers earlier steps needs a replay of each transition, which makes
    /// the search many times slower.
    ///
    /// # Panics
    /// The options are invalid, or the model cannot check one of the properties.
    #[track_caller]
    pub fn model(&self) -> Cluster<A::Node, ()> {
        match validate::<A>(&self.scope).and_then(|()| self.try_model()) {
            Ok(model) => model,
            Err(error) => panic!("{error}"),
        }
    }

    fn try_model(&self) -> Result<Cluster<A::Node, ()>, String> {
        let model = for_stateright::model::<A, ()>(self.scope_with_faults()?);
        let model = model.map_err(|error| format!("{}: {error}", A::NAME))?;

        // These are the goals without which `run` fails too.
        let mut required = vec![synod_model_check::LOST_A_DISK];
        if !A::promise().is_nothing() {
            required.push(CALL_RETURNED);
        }
        let mut model = model.with_reachable_goals(&required);

        // Recovery is tried only from quiescent states. These goals fail a model that never reaches one, in
        // which the check would be vacuous.
        let size = self.scope.nodes as usize;
        if self.recovery.is_some() {
            model = model.with_sometimes("a state is quiescent with all nodes up", move |cluster| {
                cluster.is_quiescent() && cluster.nodes().count() == size
            });
        }
        if self.recovery == Some(Recovery::NonBlocking) {
            model = model.with_sometimes("a state is quiescent with a node down", move |cluster| {
                cluster.is_quiescent() && cluster.nodes().count() + 1 == size
            });
        }
        self.add_properties(model)
    }
}
