//! Coverage goals: states that some runs should reach. A property that holds in a thousand runs proves little
//! if none of them exercised it.
//!
//! Goals count only in the first phase of a run, the safety phase, in which faults are injected.
use std::collections::BTreeMap;
use std::ops::AddAssign;

use serde::{Deserialize, Serialize};
use synod_protocol::{Node, Nodes, Observer, Step, Violation, fault::FaultEvent};

use crate::Outages;

/// Detects an algorithm's coverage goals.
pub trait Sometimes<N: Node> {
    /// Returns the names of all coverage goals, in snake case.
    fn names(&self) -> &'static [&'static str];

    /// Sees every step, and counts the coverage goals that it reached.
    fn watch(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>, tally: &mut Tally);
}

/// Tracks the active partitions from the simulator's announcements. Some coverage goals count only during a
/// partition.
#[derive(Clone, Debug, Default)]
pub struct Partitions(Outages);

impl Partitions {
    /// Updates the partitions. Call this for every step.
    pub fn observe<N: Node>(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) {
        match step.fault_event(nodes) {
            // A new phase of the run, such as the liveness check, ends the injected partitions.
            Some(FaultEvent::Phase(_)) => self.0 = Outages::default(),
            Some(event) => self.0.record(event),
            None => {}
        }
    }

    /// Does the same as [`observe`](Partitions::observe), for a step without its nodes.
    pub fn watch<N: Node>(&mut self, step: &Step<'_, N>) {
        self.observe(step, Nodes::new(&[]));
    }

    /// Returns whether a partition is active.
    pub fn is_any(&self) -> bool {
        self.0.active_faults().iter().any(|fault| fault.partition.is_some())
    }
}

/// No coverage goals.
impl<N: Node> Sometimes<N> for () {
    fn names(&self) -> &'static [&'static str] {
        &[]
    }
    fn watch(&mut self, _: &Step<'_, N>, _: Nodes<'_, N>, _: &mut Tally) {}
}

impl<N: Node, S: Sometimes<N> + ?Sized> Sometimes<N> for Box<S> {
    fn names(&self) -> &'static [&'static str] {
        (**self).names()
    }
    fn watch(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>, tally: &mut Tally) {
        (**self).watch(step, nodes, tally);
    }
}

/// How often each coverage goal was reached, in one run or in many.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Tally {
    counts: BTreeMap<String, u64>,
}

impl Tally {
    /// Creates a tally with a count of 0 for each of these goals.
    pub fn of(names: &[&str]) -> Tally {
        Tally { counts: names.iter().map(|name| ((*name).to_owned(), 0)).collect() }
    }

    /// Counts one more time that this coverage goal was reached.
    pub fn reach(&mut self, name: &str) {
        if let Some(count) = self.counts.get_mut(name) {
            *count += 1;
        } else {
            self.counts.insert(name.to_owned(), 1);
        }
    }

    /// Returns each goal with its count, sorted by name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, u64)> {
        self.counts.iter().map(|(name, count)| (name.as_str(), *count))
    }

    /// Returns the goals that were reached, with their counts.
    pub fn reached(&self) -> impl Iterator<Item = (&str, u64)> {
        self.iter().filter(|(_, count)| *count > 0)
    }

    /// Returns the goals that were never reached.
    pub fn unreached(&self) -> impl Iterator<Item = &str> {
        self.iter().filter(|(_, count)| *count == 0).map(|(name, _)| name)
    }

    /// Returns whether the tally has no goals at all.
    pub fn is_empty(&self) -> bool {
        self.counts.is_empty()
    }
}

/// Adds up the counts. A name that only one of the tallies has is kept.
impl AddAssign<&Tally> for Tally {
    fn add_assign(&mut self, other: &Tally) {
        for (name, count) in &other.counts {
            *self.counts.entry(name.clone()).or_default() += count;
        }
    }
}

/// An observer that counts coverage goals during the safety phase. After it, the healed quorum is partitioned
/// from the other nodes, which would reach goals without any injected fault.
#[derive(Debug)]
pub struct Counting<S> {
    detector: S,
    /// The counts so far, including a 0 for each goal that was not reached.
    pub tally: Tally,
    has_safety_ended: bool,
}

impl<S> Counting<S> {
    /// Starts with a count of 0 for each goal that the detector names.
    pub fn new<N: Node>(detector: S) -> Self
    where
        S: Sometimes<N>,
    {
        let tally = Tally::of(detector.names());
        Counting { detector, tally, has_safety_ended: false }
    }
}

impl<N: Node, S: Sometimes<N>> Observer<N> for Counting<S> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        self.has_safety_ended |= matches!(step.fault_event(nodes), Some(FaultEvent::Phase(_)));
        if !self.has_safety_ended {
            self.detector.watch(step, nodes, &mut self.tally);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tallies_add_up_and_say_what_is_untested() {
        let mut sum = Tally::of(&["a", "b", "c"]);
        for reached in [&["a", "a"][..], &["b", "a"]] {
            let mut run = Tally::of(&["a", "b", "c"]);
            for name in reached {
                run.reach(name);
            }
            sum += &run;
        }
        assert_eq!(sum.reached().collect::<Vec<_>>(), [("a", 3), ("b", 1)]);
        assert_eq!(sum.unreached().collect::<Vec<_>>(), ["c"]);
        let json = serde_json::to_string(&sum).expect("JSON");
        assert_eq!(json, r#"{"a":3,"b":1,"c":0}"#);
        assert_eq!(serde_json::from_str::<Tally>(&json).expect("a tally"), sum);
    }
}
