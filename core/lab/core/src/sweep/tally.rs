//! [`Tally`] is the report of a sweep. It sums the result of each seed ([`Run`]), and can be printed, stored
//! as JSON, and merged.
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use synod_protocol::Violation;
use synod_simulator::Tally as GoalCounts;

use super::{
    plan::{Seeds, Shard},
    verdict::Required,
};
use crate::{styles::count, verdict::OVERLOADED};

/// The version of the report's format. The reader rejects any other.
pub const SCHEMA: &str = "synod.sweep/1";

/// The totals of a sweep. They contain no wall-clock times, so equal sweeps have equal reports, and the
/// merged reports of all shards equal the report of the whole sweep.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Tally {
    /// The version of the file format: [`SCHEMA`].
    pub schema: String,
    /// The name of the algorithm.
    pub algorithm: String,
    /// The range of seeds of the whole sweep.
    pub seeds: Seeds,
    /// The names of the fault classes that were enabled.
    pub faults: Vec<String>,
    /// The user's overrides: settings, and the scenario with a digest of its content.
    #[serde(default)]
    pub asked: Vec<String>,
    /// The shards that this report covers; empty: the whole sweep.
    #[serde(default)]
    pub shards: Vec<Shard>,
    /// How many seeds were run.
    pub runs: u64,
    /// How many seeds were skipped, because the sweep was interrupted or stopped at a violation.
    pub left: u64,
    /// The seeds in which a checker gave up.
    pub undecided: Vec<u64>,
    /// The first of these seeds, and its reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_undecided: Option<(u64, String)>,
    /// The sweep is inconclusive unless some seed exercises each of these.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub required: BTreeSet<Required>,
    /// Virtual time, in nanoseconds.
    pub virtual_ns: u128,
    /// The runs' counts, summed.
    pub counts: Map<String, Value>,
    /// How often the runs reached each coverage goal.
    #[serde(default)]
    pub sometimes: GoalCounts,
    /// The first seed that reached each coverage goal.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub first_seeds: BTreeMap<String, u64>,
    /// The sum of the runs' trace hashes: equal for equal runs, whatever their order.
    pub hashes: String,
    /// The seeds that ended in a violation.
    pub violated: Vec<Violated>,
}

/// How many missing parts an error names at most.
const MAX_MISSING: usize = 12;

/// A seed that ends in a violation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violated {
    /// The failing seed.
    pub seed: u64,
    /// The violation that it ends in.
    #[serde(flatten)]
    pub violation: Violation,
}

/// The seeds that violate one property, at one place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Failure<'a> {
    /// The name of the violated property.
    pub property: &'a str,
    /// The file and line, if a node panicked.
    pub place: Option<&'a str>,
    /// The failing seeds, in ascending order.
    pub seeds: Vec<u64>,
}

/// Prints a line such as `    57 × Agreement, first in seed 0`.
impl fmt::Display for Failure<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:>9} × {}", self.seeds.len(), self.property)?;
        if let Some(place) = self.place {
            write!(f, " at {place}")?;
        }
        if let Some(seed) = self.seeds.first() {
            write!(f, ", first in seed {seed}")?;
        }
        Ok(())
    }
}

/// The result of one seed.
#[derive(Clone, Debug)]
pub struct Run {
    /// The seed of the run.
    pub seed: u64,
    /// The simulator's counters, by name.
    pub counts: Map<String, Value>,
    /// How often the run reached each coverage goal.
    pub sometimes: GoalCounts,
    /// A hash of all steps of the run.
    pub trace_hash: u64,
    /// The length of the run in virtual time.
    pub virtual_ns: u64,
    /// The reason why a checker gave up, if one did.
    pub why_undecided: Option<String>,
    /// The violation that the run ended in, if any.
    pub violation: Option<Violation>,
}

impl Tally {
    /// Creates the report of a sweep before any seed has run.
    pub fn new(
        algorithm: &str,
        seeds: Seeds,
        shard: Option<Shard>,
        faults: Vec<String>,
        asked: Vec<String>,
    ) -> Tally {
        Tally {
            schema: SCHEMA.into(),
            algorithm: algorithm.into(),
            seeds,
            faults,
            asked,
            shards: shard.into_iter().collect(),
            runs: 0,
            left: seeds.count(shard),
            undecided: Vec::new(),
            first_undecided: None,
            required: BTreeSet::new(),
            virtual_ns: 0,
            counts: Map::new(),
            sometimes: GoalCounts::default(),
            first_seeds: BTreeMap::new(),
            hashes: format!("{:016x}", 0),
            violated: Vec::new(),
        }
    }

    /// Returns the report's file name: `sweep.json`, or a name that includes the shard.
    pub fn file_name(&self) -> String {
        match self.shards.first() {
            Some(shard) => format!("sweep-{}-of-{}.json", shard.index, shard.of),
            None => "sweep.json".to_owned(),
        }
    }

    /// Counts the violations by property and place, in the order of their first seeds.
    pub fn failures(&self) -> Vec<Failure<'_>> {
        let mut failures: Vec<Failure<'_>> = Vec::new();
        for Violated { seed, violation } in &self.violated {
            let (property, place) = (&*violation.property, violation.location());
            match failures.iter_mut().find(|known| (known.property, known.place) == (property, place)) {
                Some(known) => known.seeds.push(*seed),
                None => failures.push(Failure { property, place, seeds: vec![*seed] }),
            }
        }
        failures
    }

    /// Describes the seeds whose cluster was overloaded after the heal, if there are any.
    pub fn overloads(&self) -> Option<String> {
        let (_, seeds) = self.sometimes.reached().find(|(name, _)| *name == OVERLOADED)?;
        let first = self.first_seeds.get(OVERLOADED).map(|seed| format!(", first in seed {seed}"));
        let seeds = count(seeds, "seed");
        Some(format!(
            "{seeds} missed the liveness deadline, but served once the load had stopped{}",
            first.unwrap_or_default()
        ))
    }

    /// Adds the result of one seed.
    pub fn add(&mut self, run: Run) {
        self.runs += 1;
        self.left -= 1;
        self.virtual_ns += u128::from(run.virtual_ns);
        if let Some(why) = run.why_undecided {
            self.undecided.push(run.seed);
            self.first_undecided.get_or_insert((run.seed, why));
        }
        self.add_counts(&run.counts);
        self.sometimes += &run.sometimes;
        for (name, _) in run.sometimes.reached() {
            self.reached_first(name, run.seed);
        }
        self.add_hash(run.trace_hash);
        if let Some(violation) = run.violation {
            self.violated.push(Violated { seed: run.seed, violation });
        }
    }

    fn reached_first(&mut self, goal: &str, seed: u64) {
        match self.first_seeds.get_mut(goal) {
            Some(first) => *first = seed.min(*first),
            None => {
                self.first_seeds.insert(goal.to_owned(), seed);
            }
        }
    }

    /// Returns whether each reached goal has its first seed. Reports of earlier versions do not record those
    /// seeds.
    fn knows_first_seeds(&self) -> bool {
        self.sometimes.reached().all(|(name, _)| self.first_seeds.contains_key(name))
    }

    fn add_counts(&mut self, counts: &Map<String, Value>) {
        for (name, count) in counts {
            let Some(count) = count.as_u64() else { continue };
            let sum = self.counts.get(name).and_then(Value::as_u64).unwrap_or(0);
            self.counts.insert(name.clone(), (sum + count).into());
        }
    }

    fn add_hash(&mut self, hash: u64) {
        let sum = u64::from_str_radix(&self.hashes, 16).unwrap_or(0).wrapping_add(hash);
        self.hashes = format!("{sum:016x}");
    }

    /// Checks that the numbers of seeds add up. In a file that was edited they may not.
    ///
    /// # Errors
    /// Describes the numbers that do not add up.
    pub fn check(&self) -> Result<(), String> {
        let shard = self.shards.first();
        if let Some(Shard { index, of }) = shard.filter(|shard| shard.index >= shard.of) {
            return Err(format!("there is no part {index} of {of}"));
        }
        let runs = self.runs;
        let left = self.left;
        let seeds = self.seeds.count(shard.copied());
        if runs.checked_add(left) != Some(seeds) {
            return Err(format!("{runs} seeds run and {left} skipped do not add up to {seeds}"));
        }
        Ok(())
    }

    /// Merges the reports of a sweep's shards.
    ///
    /// # Errors
    /// Fails if the shards belong to different sweeps, or one is missing or repeated.
    pub fn merge(parts: Vec<Tally>) -> Result<Tally, String> {
        let count = parts.len();
        let mut parts = parts.into_iter();
        let mut whole = parts.next().ok_or("there is nothing to merge")?;
        let mut knows_first_seeds = whole.knows_first_seeds();

        for part in parts {
            let this = whole.describe_sweep();
            let other = part.describe_sweep();
            if this != other {
                return Err(format!("these are parts of different sweeps: {this} and {other}"));
            }

            knows_first_seeds &= part.knows_first_seeds();
            for (name, seed) in &part.first_seeds {
                whole.reached_first(name, *seed);
            }
            whole.runs += part.runs;
            whole.left += part.left;
            whole.virtual_ns += part.virtual_ns;
            whole.undecided.extend(part.undecided);
            whole.first_undecided = whole.first_undecided.into_iter().chain(part.first_undecided).min();
            whole.required.extend(part.required);
            whole.violated.extend(part.violated);
            whole.shards.extend(part.shards);
            whole.add_counts(&part.counts);
            whole.sometimes += &part.sometimes;
            whole.add_hash(u64::from_str_radix(&part.hashes, 16).unwrap_or(0));
        }

        whole.check_all_shards_present(count)?;

        whole.shards.clear();
        if !knows_first_seeds {
            whole.first_seeds.clear();
        }
        whole.undecided.sort_unstable();
        whole.violated.sort_by_key(|violated| violated.seed);
        Ok(whole)
    }

    /// Describes the options that all shards of one sweep share.
    fn describe_sweep(&self) -> String {
        let Tally { algorithm, seeds, faults, asked, .. } = self;
        format!("{algorithm} {seeds} {} {}", faults.join(","), asked.join(" ")).trim_end().to_owned()
    }

    /// Checks that the reports which were merged into this one have each shard of the sweep exactly once.
    fn check_all_shards_present(&self, merged_reports: usize) -> Result<(), String> {
        let of = self.shards.first().map_or(1, |shard| shard.of);
        let mut present = BTreeSet::new();
        for shard in &self.shards {
            if shard.of != of || !present.insert(shard.index) {
                return Err(format!("part {shard} does not fit: give each of the {of} parts once"));
            }
        }

        // The report of a whole sweep names no shard, so it leaves fewer shards than reports.
        if self.shards.len() < merged_reports && merged_reports > 1 {
            return Err("one of these is a whole sweep already, and has no other parts".into());
        }
        if !self.shards.is_empty() && (present.len() as u64) < of {
            let missing = (0..of).filter(|index| !present.contains(index));
            let missing: Vec<String> =
                missing.take(MAX_MISSING).map(|index| format!("{index}/{of}")).collect();
            let count = of - present.len() as u64;
            return Err(format!("{count} of {of} parts are missing: {}", missing.join(" ")));
        }
        Ok(())
    }
}
