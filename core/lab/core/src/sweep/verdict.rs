//! Decides the one verdict of a sweep, for the program and for tests.
//!
//! A seed exercises only some properties and faults, so those are required of the sweep as a whole. The
//! report lists them, because the merge of its shards needs them too.
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, verdicts::Verdict};
use synod_simulator::{AVAILABILITY, Counts, Fault, STABLE_LEADER};

use super::{Options, coverage::Coverage, goal_of_rule, tally::Tally, untimed::why_no_old_disk_boots};
use crate::{
    draw::draw,
    load::SEARCH_PREFIX,
    styles::count,
    subject::Subject,
    verdict::{BEHAVES_AS_DECLARED, CONFIRMED_READS, faults, tolerance_allows_wipe},
};

/// These properties are about reads, which a correct workload need not have.
const ABOUT_READS: [&str; 2] = [CONFIRMED_READS, BEHAVES_AS_DECLARED];

/// These settings only size the runs, and turn no property off.
const SIZES: [&str; 4] = ["nodes", "clients", "operations", "safety"];

/// This many seeds draw every size of a cluster.
const SEEDS_FOR_ALL_SIZES: usize = 100;

/// A part of a sweep's question that some seed must exercise.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Required {
    /// Some seed checks this property to the end.
    Property(String),
    /// Some seed injects this fault.
    Fault(Fault),
    /// This rule of the scenario, counted from 1, fires in some seed.
    Rule(usize),
    /// The user has asked for runs with large values, and the algorithm has none.
    LargeValues,
    /// The workload names a node that no seed has, as this sentence says.
    Node(String),
}

impl Options {
    /// Lists what the seeds must exercise, given the properties that they have met.
    pub(super) fn required(&self, subject: &Subject, coverage: &Coverage) -> BTreeSet<Required> {
        let mut required = BTreeSet::new();
        // One seed is a single run that draws its own faults, as in the command that repeats a failure.
        let has_many_seeds = self.seeds.count(None) > 1;

        let always = [(subject.promised_property)(), Some(AVAILABILITY), Some(STABLE_LEADER)];
        let asks_for_all = has_many_seeds && !self.may_turn_properties_off(subject);
        for checked in coverage.iter() {
            let name = checked.property.as_str();
            if always.contains(&Some(name)) || asks_for_all && !ABOUT_READS.contains(&name) {
                required.insert(Required::Property(name.to_owned()));
            }
        }

        if has_many_seeds {
            let listed = if self.faults == subject.faults { &[][..] } else { &self.faults };
            let scenario = self.overrides.scenario.as_ref().map(|(_, scenario)| scenario);
            required.extend(
                faults::required(listed, scenario, &self.overrides.set).into_iter().map(Required::Fault),
            );
        }
        required.extend(self.unknown_node(subject).map(Required::Node));
        if self.faults.contains(&Fault::Wipe) && !can_lose_a_disk(subject) {
            required.insert(Required::Fault(Fault::Wipe));
        }
        if self.asks_for_old_disks() && why_no_old_disk_boots(subject).is_some() {
            required.insert(Required::Fault(Fault::OldDisk));
        }
        if self.large_values_note(subject).is_some() {
            required.insert(Required::LargeValues);
        }
        if let Some((_, scenario)) = &self.overrides.scenario {
            required.extend((1..=scenario.rules.len()).map(Required::Rule));
        }
        required
    }

    /// Says which node of the workload is missing, if one is in each seed.
    fn unknown_node(&self, subject: &Subject) -> Option<String> {
        let mut why = None;
        for seed in self.seeds.of(None).take(SEEDS_FOR_ALL_SIZES) {
            why = Some(faults::unknown_node(&draw(subject, seed, &self.faults, &self.overrides))?);
        }
        why
    }

    /// Returns whether the user has chosen faults or settings, under which a property need not apply.
    fn may_turn_properties_off(&self, subject: &Subject) -> bool {
        let is_size = |name: &str| SIZES.contains(&name) || name.starts_with(SEARCH_PREFIX);
        self.faults != subject.faults
            || self.overrides.scenario.is_some()
            || self.overrides.set.iter().any(|(name, _)| !is_size(name))
    }
}

/// Returns whether a cluster of one of the usual sizes has a disk to spare.
fn can_lose_a_disk(subject: &Subject) -> bool {
    // A cluster with several roles may have one only in the largest of these sizes.
    (subject.min_nodes.max(5)..=subject.min_nodes.max(7)).any(|nodes| {
        let tolerance = (subject.fault_tolerance)(&Default::default(), nodes);
        (1..=nodes).any(|node| tolerance_allows_wipe(&tolerance, nodes, NodeId(node)))
    })
}

impl Tally {
    /// Returns the verdict on the sweep.
    pub fn verdict(&self, coverage: &Coverage) -> Verdict {
        if let Some(first) = self.violated.first() {
            return Verdict::Violated(format!("seed {} violates {}", first.seed, first.violation.property));
        }

        let mut why = self.why_undecided().or_else(|| self.unrepeated_failures());
        if why.is_none() && self.left > 0 {
            why = Some(format!("the sweep ended with {} left", count(self.left, "seed")));
        }
        // A shard answers only for its own seeds, and leaves the rest to the merge.
        if why.is_none() && self.shards.is_empty() {
            why = self.required.iter().find_map(|required| self.why_not_exercised(required, coverage));
        }
        Verdict::holds_unless_unchecked(why)
    }

    /// Returns the sums of the runs' counters.
    pub fn summed_counts(&self) -> Counts {
        serde_json::from_value(self.counts.clone().into()).unwrap_or_default()
    }

    fn why_undecided(&self) -> Option<String> {
        let runs = self.runs;
        let seeds = match self.undecided.len() as u64 {
            0 => return None,
            all if all == runs => format!("none of the {runs} seeds could be checked"),
            some => format!("{some} of {runs} seeds could not be checked"),
        };
        // A report of an earlier release has no reason.
        let Some((seed, why)) = &self.first_undecided else { return Some(seeds) };
        Some(format!("{seeds}: in seed {seed}, {why}"))
    }

    fn why_not_exercised(&self, required: &Required, coverage: &Coverage) -> Option<String> {
        match required {
            Required::Property(name) => {
                let checked = coverage.iter().find(|it| it.property == *name && it.seeds() == 0)?;
                Some(format!(
                    "no seed checked {name}: {}; run more seeds, or remove that cause",
                    checked.reason()
                ))
            }
            Required::Fault(fault) if !faults::happened(*fault, &self.summed_counts()) => Some(format!(
                "no seed injected the fault {}; run more seeds, or leave it out if the cluster cannot tolerate it",
                fault.name()
            )),
            Required::Rule(rule) if self.sometimes.unreached().any(|goal| goal == goal_of_rule(*rule)) => {
                Some(format!(
                    "rule {rule} of the scenario injected a fault in no seed; check its trigger and its nodes"
                ))
            }
            Required::LargeValues => Some("no run had large values; leave their settings out".to_owned()),
            Required::Node(why) => Some(why.clone()),
            _ => None,
        }
    }
}
