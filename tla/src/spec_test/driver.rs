//! The `Driver` trait, which connects the user's code to a model-based test.
//!
//! `DriverSubject` applies the action of a planned edge of the model's state graph through the driver, and finds the edges whose target
//! matches the state that the code then shows.
use std::{
    cell::Cell,
    iter,
    panic::{AssertUnwindSafe, catch_unwind},
};

use serde_json::Value as Json;

use super::{
    Coverage, Difference, Step, TestError,
    graph::Graph,
    step::variable,
    walk::{AllowedEdges, Deviation, Halt, MatchingEdges, SystemUnderTest},
};
use crate::{expr::Name, json::stands_for};

/// Any error of a driver or of the code under test.
pub type DriverError = Box<dyn std::error::Error>;

/// Connects the code under test to the actions and variables of a spec. [`SpecTest`](crate::SpecTest) has an example.
pub trait Driver {
    /// Performs an action, which the spec enables in the current state.
    ///
    /// # Errors
    /// An error fails the test with a path to it, and so does a panic.
    fn apply(&mut self, step: &Step) -> Result<(), DriverError>;

    /// Returns a JSON object with one or more variables of the spec. The others are not compared.
    ///
    /// # Errors
    /// An error fails the test, as one of `apply` does.
    fn state(&mut self) -> Result<Json, DriverError>;
}

pub(super) struct DriverSubject<'a, D, F> {
    /// Creates the driver from the initial state of a path.
    new: F,
    /// The driver of the current path, or `None` before its first step.
    object: Option<D>,
    vars: &'a [Name],
    /// The number of states that the driver showed, and for each variable the number of those that had it.
    states: usize,
    observations: Vec<usize>,
}

impl<'a, D, F> DriverSubject<'a, D, F> {
    pub(super) fn new(new: F, vars: &'a [Name]) -> Self {
        DriverSubject { new, object: None, vars, states: 0, observations: vec![0; vars.len()] }
    }

    /// Adds the variables that were not always compared.
    pub(super) fn with_unobserved_variables(&self, mut coverage: Coverage) -> Coverage {
        for (name, &count) in iter::zip(self.vars, &self.observations) {
            if count == 0 {
                coverage.unobserved.push(name.to_string());
            } else if count < self.states {
                coverage.partly_observed.push(name.to_string());
            }
        }
        coverage
    }

    /// Returns the members of a state with the indices of their variables.
    fn observe(&mut self, state: Json) -> Result<Vec<(usize, Json)>, String> {
        self.states += 1;
        match state {
            Json::Object(members) if !members.is_empty() => {
                let member = |(name, json): (String, Json)| {
                    let index = variable(self.vars, &name)?;
                    self.observations[index] += 1;
                    Ok((index, json))
                };
                members.into_iter().map(member).collect()
            }
            _ => Err(format!(
                "{state} names no variable; return an object with some of {}",
                self.vars.join(", ")
            )),
        }
    }
}

impl<D: Driver, F: FnMut(&Step) -> Result<D, DriverError>> SystemUnderTest for DriverSubject<'_, D, F> {
    fn take(
        &mut self,
        graph: &mut Graph<'_>,
        planned_edge: usize,
        allowed: &AllowedEdges,
    ) -> Result<MatchingEdges, Halt> {
        let step = graph.step(planned_edge);
        let is_first = self.object.is_none();
        let state = catch_failure(|| match &mut self.object {
            Some(object) => object.apply(&step).and_then(|()| object.state()),
            None => self.object.insert((self.new)(&step)?).state(),
        })?;
        let seen = self.observe(state).map_err(|why| TestError::BadState { after: step.to_string(), why })?;
        // `was_read` says which variables of the planned target state the driver has looked at.
        let has_read_target = step.was_read.iter().any(Cell::get);
        let fits_plan = seen.iter().all(|(var, json)| stands_for(json, &step.state[*var]));
        // An object is in the initial state that it was made from, also where `state` does not show that.
        let is_given = |var: usize| is_first && fits_plan && step.was_read[var].get();
        let is_known = |var: usize| is_given(var) || seen.iter().any(|it| it.0 == var);
        // `allowed` has the edges with the planned action, as one range for each state that the code may be in.
        if fits_plan && allowed.len() == 1 && (allowed[0].len() == 1 || (0..self.vars.len()).all(is_known)) {
            return Ok(MatchingEdges { edges: vec![planned_edge], has_read_target });
        }
        let allowed_edges = || allowed.iter().cloned().flatten();
        let fits = |edge: &usize| {
            (0..self.vars.len()).all(|var| !is_given(var) || graph.value(*edge, var) == step.state[var])
                && seen.iter().all(|(var, json)| stands_for(json, &graph.value(*edge, *var)))
        };
        let edges: Vec<_> = allowed_edges().filter(fits).collect();
        if !edges.is_empty() {
            return Ok(MatchingEdges { edges, has_read_target });
        }
        let each =
            iter::once(planned_edge).chain(allowed_edges()).map(|edge| differences(graph, edge, &seen));
        let differences = each.min_by_key(Vec::len).unwrap_or_default();
        Err(Halt::Deviation(Deviation { differences, results: allowed_edges().count(), error: None }))
    }

    fn end_path(&mut self) -> Result<(), Halt> {
        catch_failure(|| {
            drop(self.object.take());
            Ok(())
        })
    }
}

fn differences(graph: &mut Graph<'_>, edge: usize, seen: &[(usize, Json)]) -> Vec<Difference> {
    let difference = |(var, json): &(usize, Json)| {
        let value = graph.value(edge, *var);
        let variable = graph.model.spec.vars[*var].to_string();
        (!stands_for(json, &value)).then(|| Difference {
            variable,
            spec: value.to_string(),
            code: json.clone(),
        })
    };
    seen.iter().filter_map(difference).collect()
}

/// Runs the user's code. An object that has panicked is only dropped afterwards, so no broken state is read.
fn catch_failure<T>(code: impl FnOnce() -> Result<T, DriverError>) -> Result<T, Halt> {
    let error = match catch_unwind(AssertUnwindSafe(code)) {
        Ok(Ok(value)) => return Ok(value),
        Ok(Err(error)) => {
            let causes = iter::successors(Some(&*error), |it| it.source());
            causes.fold("the driver failed".into(), |text, cause| format!("{text}: {cause}"))
        }
        Err(panic) => {
            let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
            format!("the code panicked: {}", text.unwrap_or("(no message)"))
        }
    };
    Err(Halt::Deviation(Deviation { differences: Vec::new(), results: 0, error: Some(error) }))
}
