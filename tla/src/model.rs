//! The expected result of each model: the `expected.toml` in the folder of its spec.
//!
//! A model with `distinct` holds, and was explored to its end. A model with `breaks` must break that
//! property, with a counterexample of `depth` states. `when` says who checks it, so that CI has each model
//! checked by one engine:
//!
//! * `test`: the built-in engine, in a second or so. TLC would find the same numbers, and takes a second to
//!   start for each model.
//! * `ci`: TLC, by `scripts/tlc`. Each spec has such a model, or is refined by a spec that has one, so
//!   the reference engine reads every spec.
//! * `asked`: minutes with either engine. After changing the spec, run the model with `--cfg`.
//!
//! Both engines support every model, unless `engines` omits one. Pin a new count only after both engines have
//! found it.
//!
//! A *scene* is a model that begins where a rule matters, and so needs tens of states instead of millions. A
//! *tour* checks the lemmas of the modules `MC…Rules` along one long script.
//!
//! The default cfgs of the folders that `tla/README.md` does not describe check these cases:
//!
//! | model | case |
//! |---|---|
//! | `bracha/MCBracha` | one broadcast among four servers, of which one is Byzantine |
//! | `broadcast/MCBroadcast` | causal broadcast among three servers |
//! | `concurrency/MCSupervisor` | a small tree in which one child fails |
//! | `crdt/MCDeltaSet` | an add-wins set on two replicas |
//! | `dht/MCChord` | a ring of three, which a fourth server joins and may leave |
//! | `gossip/MCSwim` | three members, of which one is suspected and two may restart |
//! | `linearizability/MCWgl` | all histories of up to three reads and writes, answered or not |
//! | `mapreduce/MCMapReduce` | two workers, one map task and one reduce task |
//! | `pbft/MCPbft` | one view of four replicas, with a Byzantine primary |
//! | `quorum/MCAbd` | three servers, from a write that is half done |
//! | `rpc/MCRetry` | one call with two attempts, which must run once |
//! | `saga/MCSaga` | an orchestrated saga on two servers |
//! | `sharded/MCSharded` | one shard, two groups and one request |
//! | `snapshot/MCChandyLamport` | one snapshot of two servers during two payments |
//! | `spanner/MCSpanner` | a write and a read on two groups |
//! | `storage/MCLsm` | one write and one crash |
//! | `vector-clock/MCVectorClock` | all runs of three processes with three events |
use std::path::Path;

use serde::Deserialize;

use crate::{Engine, Outcome, TlaError, Verdict};

/// The whole file.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Expected {
    /// One entry for each `[[model]]` table.
    #[serde(rename = "model")]
    pub models: Vec<Model>,
}

/// A cfg file, and the result that checking it must have.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Model {
    /// `paxos/MCPaxos.small`: the folder, the module, and the cfg's name.
    pub cfg: String,
    /// The property that must break. If there is none, all properties must hold.
    pub breaks: Option<String>,
    /// The number of distinct states. It is not pinned for a model that breaks: each engine visits other
    /// states before it finds the violation.
    pub distinct: Option<u64>,
    /// The depth of the state graph: the number of states on the longest of the shortest paths to each state.
    /// For a model that breaks an invariant or a property of steps, the number of states in the
    /// counterexample. Both engines search breadth first.
    pub depth: Option<u64>,
    /// Says which suite checks the model, by how long that takes. The default is [`When::Test`].
    #[serde(default)]
    pub when: When,
    /// The engines that check the model. Usually both do.
    #[serde(default = "both")]
    pub engines: Vec<Engine>,
}

/// When a model is checked, which depends on how long that takes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum When {
    /// A second or so, in process: in the slow tests of this crate.
    #[default]
    Test,
    /// Up to a minute or two: in `scripts/tlc`.
    Ci,
    /// Longer: in `scripts/tlc --longest`, or by name.
    Asked,
}

fn both() -> Vec<Engine> {
    Engine::ALL.to_vec()
}

impl Expected {
    /// # Errors
    /// The text is not TOML of this format, or a model has no expected result.
    pub(crate) fn parse(path: &Path, text: &str) -> Result<Expected, TlaError> {
        let bad = |why: String| TlaError::BadExpectations { path: path.to_owned(), why };
        let expected: Expected = toml::from_str(text).map_err(|error| bad(error.to_string()))?;
        for model in &expected.models {
            let cfg = &model.cfg;
            let says_something = model.breaks.is_some() || model.distinct.is_some();
            if !says_something || model.breaks.is_some() && model.distinct.is_some() {
                return Err(bad(format!("{cfg}: give either `distinct` or `breaks`")));
            }
            if model.algorithm().is_empty() || !cfg.contains('.') {
                return Err(bad(format!("{cfg}: a cfg is FOLDER/MODULE.NAME")));
            }
        }
        Ok(expected)
    }
}

impl Model {
    /// Returns the folder: `paxos`.
    pub fn algorithm(&self) -> &str {
        self.cfg.split_once('/').map_or("", |(folder, _)| folder)
    }

    /// Returns the module: `MCPaxos`.
    pub fn module(&self) -> &str {
        let file = self.cfg.split_once('/').map_or(&*self.cfg, |(_, file)| file);
        file.split_once('.').map_or(file, |(module, _)| module)
    }

    /// Returns the cfg's own name: `small`, `wit_two_leaders`.
    pub fn name(&self) -> &str {
        self.cfg.split_once('.').map_or("", |(_, name)| name)
    }

    /// # Errors
    /// The outcome differs from the expected one. The error describes how.
    pub fn compare(&self, found: &Outcome) -> Result<(), String> {
        match (&found.verdict, &self.breaks) {
            (Verdict::Holds, None) => {}
            (Verdict::Holds, Some(breaks)) => {
                return Err(format!("{breaks} should be violated, but all properties hold ({found})"));
            }
            (Verdict::Violated(violation), None) => {
                return Err(format!("all properties should hold, but {violation} is violated ({found})"));
            }
            // If the engine names no property, `may_be` accepts the violation as the expected one.
            (Verdict::Violated(violation), Some(breaks)) if !violation.may_be(breaks) => {
                return Err(format!(
                    "{breaks} should be violated, but {violation} is violated instead ({found})"
                ));
            }
            (Verdict::Violated(_), Some(_)) => {}
        }
        let differs = |what: &str, expected: Option<u64>, found: u64| match expected {
            Some(expected) if expected != found => Err(format!("{what}: {expected} expected, {found} found")),
            _ => Ok(()),
        };
        differs("distinct states", self.distinct, found.distinct)?;
        differs("depth", self.depth, found.depth)
    }
}
