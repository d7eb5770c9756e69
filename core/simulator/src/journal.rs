//! Finds the first event at which two supposedly identical runs diverge.
use std::cell::RefCell;
use std::fmt;
use std::hash::{Hash, Hasher};

use synod_protocol::{Digest, Node, Recording};

use crate::DynObserver;
use crate::config::ConfigError;
use crate::simulation::{Simulation, Workload};

/// A hash after each event of a run, and what happened in the event.
///
/// Each hash covers everything up to its event, including the states of all nodes after each event. The trace
/// hash alone would not do: it includes a state only occasionally, and a node's state may differ long before
/// its behaviour does. Because the hashes are cumulative, two journals agree up to some event and differ from
/// there on, so bisection finds that event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Journal(Vec<Entry>);

/// One event of a [`Journal`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The hash of the run up to and including this event.
    pub hash: u64,
    /// The steps of the event, on one line.
    pub told: String,
}

/// The first event at which two runs differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// Events are counted from 0.
    pub event: usize,
    /// The event in the first run, or `None` if that had ended.
    pub one: Option<String>,
    /// The event in the other run, or `None` if that had ended.
    pub other: Option<String>,
}

impl Journal {
    /// Runs a simulation to its end.
    ///
    /// # Errors
    /// Passes on the error from creating the simulation.
    pub fn of<N: Node, W: Workload<N>>(
        make: impl for<'a> FnOnce(DynObserver<'a, N>) -> Result<Simulation<N, W, DynObserver<'a, N>>, ConfigError>,
    ) -> Result<Journal, ConfigError> {
        let recording = RefCell::new(Recording::default());
        let mut simulation = make(&recording)?;
        let mut entries = Vec::new();
        let mut hash = 0;

        loop {
            // The simulator handles one event of its queue, which may add several steps to the recording.
            let should_continue = simulation.step();

            let mut digest = Digest::new(hash);
            digest.word(simulation.trace_hash());
            // A node that is down is hashed as `None`.
            let node_states = simulation.nodes_with_gaps();
            node_states.hash(&mut digest);
            hash = digest.finish();

            let steps = recording.take().into_steps();
            let lines: Vec<String> =
                steps.iter().map(|step| format!("{} {:?} {:?}", step.at, step.place, step.what)).collect();
            entries.push(Entry { hash, told: lines.join("; ").replace('\n', " ") });
            if !should_continue {
                return Ok(Journal(entries));
            }
        }
    }

    /// Returns one entry for each event, in the order of the run.
    pub fn entries(&self) -> &[Entry] {
        &self.0
    }

    /// Returns the first event that differs, or `None` if the runs are equal.
    pub fn divergence(&self, other: &Journal) -> Option<Divergence> {
        let hash = |journal: &Journal, event: usize| journal.0.get(event).map(|entry| entry.hash);
        let mut same = 0;
        let mut differs = self.0.len().max(other.0.len());
        if hash(self, differs.checked_sub(1)?) == hash(other, differs - 1) {
            return None;
        }

        // The runs agree before event `same`, and differ at `differs - 1`.
        while same < differs - 1 {
            let middle = same.midpoint(differs - 1);
            if hash(self, middle) == hash(other, middle) {
                same = middle + 1;
            } else {
                differs = middle + 1;
            }
        }

        let describe = |journal: &Journal| journal.0.get(same).map(|entry| entry.told.clone());
        Some(Divergence { event: same, one: describe(self), other: describe(other) })
    }

    /// Reads what [`Journal`] prints: one event per line. Other lines are ignored.
    pub fn read(text: &str) -> Journal {
        let entry = |line: &str| {
            let (hash, steps) = line.split_once(' ')?;
            Some(Entry { hash: u64::from_str_radix(hash, 16).ok()?, told: steps.to_owned() })
        };
        Journal(text.lines().filter_map(entry).collect())
    }
}

impl fmt::Display for Journal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Entry { hash, told: steps } in &self.0 {
            writeln!(f, "{hash:016x} {steps}")?;
        }
        Ok(())
    }
}
