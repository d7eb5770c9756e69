//! `Boot`, the parameters with which a node of a library under test starts, and `Settings`, the values that a
//! seed has drawn for all nodes.
use std::{
    collections::BTreeMap,
    fmt,
    hash::{Hash, Hasher},
};

use serde::{Deserialize, Serialize};

use crate::disk::{Clones, Disk};

/// These two settings describe the run, and no test draws them.
pub(crate) const NODES: &str = "nodes";
pub(crate) const SEED: &str = "seed";
/// These two settings belong to every cluster, and a test may set them to 0 or 1. The first lets a node
/// handle several inputs as one batch. The second makes links deliver in order and without gaps until a
/// connection breaks.
pub(crate) const BATCH_INPUTS: &str = "batch_inputs";
pub(crate) const TCP: &str = "tcp";

/// The identity, settings and disk with which a node of the library boots. An adapter may keep a clone.
#[derive(Clone, Debug)]
pub struct Boot {
    /// The number of this node, from 1 to `nodes`.
    pub id: u64,
    /// The size of the cluster, from 3 to 7 unless the test [chooses](crate::Cluster::nodes).
    pub nodes: u64,
    /// How often this node has booted before, as far as its disk knows. It serves as an incarnation number.
    pub life: u64,
    /// A seed for the library's random numbers. It differs between runs, nodes and restarts.
    pub seed: u64,
    /// The node's disk.
    pub disk: Disk,
    pub(crate) values: BTreeMap<String, u64>,
}

impl Boot {
    /// Returns the value that this run has drawn for a [setting](crate::Cluster::setting).
    ///
    /// # Panics
    /// Panics if the cluster has no such setting.
    #[track_caller]
    pub fn setting(&self, name: &str) -> u64 {
        let Some(value) = self.values.get(name) else {
            panic!(
                "the adapter reads the setting {name:?}, which the test lacks: add `.setting({name:?}, [0, 1])`"
            )
        };
        *value
    }

    /// Says whether a setting is other than 0.
    ///
    /// # Panics
    /// Panics if the cluster has no such setting.
    #[track_caller]
    pub fn is_on(&self, name: &str) -> bool {
        self.setting(name) != 0
    }

    /// Returns the numbers of all other nodes.
    pub fn peers(&self) -> Vec<u64> {
        (1..=self.nodes).filter(|id| *id != self.id).collect()
    }
}

/// The configuration that all nodes of a run share.
///
/// This one value outlives all crashes, so it also holds `clones`, the copies of their storage that nodes
/// made with `Disk::save`. Equality and hashing ignore them. `clone` drops them, because cloned settings are
/// for another run.
#[derive(Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Settings {
    pub(crate) values: BTreeMap<String, u64>,
    #[serde(skip)]
    pub(crate) clones: Clones,
}

impl Settings {
    pub(crate) fn new(values: BTreeMap<String, u64>) -> Settings {
        Settings { values, clones: Clones::default() }
    }

    pub(crate) fn get(&self, name: &str) -> u64 {
        self.values.get(name).copied().unwrap_or(0)
    }
}

impl Clone for Settings {
    fn clone(&self) -> Settings {
        Settings::new(self.values.clone())
    }
}

impl PartialEq for Settings {
    fn eq(&self, other: &Settings) -> bool {
        self.values == other.values
    }
}

impl Eq for Settings {}

impl Hash for Settings {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.values.hash(state);
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.values.fmt(f)
    }
}
