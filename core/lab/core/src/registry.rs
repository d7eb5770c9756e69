//! Registers an algorithm with the program. Its [`Entry`] is a table of the functions that are compiled for
//! its node.
//!
//! The table erases the algorithm's types, so that the subcommands are compiled once for all algorithms.
//! `Entry::of` fills in what every algorithm has, and its builder methods add model-checking scopes, a TLA+
//! spec, and a place in `synod compare`.
use std::{cell::RefCell, io::BufRead};

use serde_json::Value as Json;
use synod_protocol::Time;
use synod_simulator::{Config, ConfigError, Journal, QueueKind, Scenario, ScenarioError};
use synod_telemetry::trace_file::{Header, Reader, TraceFileError};

#[cfg(feature = "spec")]
use crate::conform::recorded;
use crate::{
    conform::Conforms,
    counterexample::search::{self, Found},
    explore::{self, Explored, check::Check},
    film,
    record::{self, RecordError, RecordOptions, Recorded},
    run::{self, Run, RunError},
    simulated::{RunDefaults, Simulated, scenario, simulation},
    subject::{Subject, random_node_config},
};

mod lecture;
mod subject;

/// Registers an algorithm with the subcommands of `synod`. Pass the entries to `synod::main`.
///
/// ```
/// # use synod_lab_core::{Entry, explore::Explored};
/// # fn entry<Ring: Explored>() -> Entry {
/// Entry::of::<Ring>("a token ring").with_model_checking::<Ring>()
/// # }
/// ```
#[allow(
    clippy::type_complexity,
    reason = "each function is named by its field, and its type is written once"
)]
#[derive(Clone, Copy, Debug)]
pub struct Entry {
    /// The functions for sweeping, shrinking and replaying.
    pub subject: Subject,
    /// A one-line description.
    pub about: &'static str,
    /// Other spellings of its name that the command line accepts.
    pub other_names: &'static [&'static str],
    /// Whether the algorithm replicates a user's state machine, in place of the key–value store.
    pub has_own_machine: bool,
    /// Returns the defaults of `synod run`.
    pub run_defaults: fn() -> RunDefaults,
    /// The scenario of `synod run --lecture`, as TOML.
    pub lecture: &'static str,
    /// Parses a scenario (a fault-injection script) with the algorithm's predicates and message kinds.
    pub scenario: fn(&str) -> Result<Scenario, ScenarioError>,
    /// Simulates and checks one run, as `synod run` does.
    pub run: fn(
        config: &Config,
        node_config: &Json,
        verbose: bool,
        measured_bytes: usize,
        on_progress: &mut dyn FnMut(Time),
    ) -> Result<Run, RunError>,
    /// Repeats a run, and writes its trace or its spans. The JSON is the nodes' configuration.
    pub record: fn(&Config, &Json, &Header, RecordOptions<'_>) -> Result<Recorded, RecordError>,
    /// Shrinks a recorded run, or returns `None` if it violates nothing.
    pub shrink_trace: fn(Reader<Box<dyn BufRead>>) -> Result<Option<Found>, TraceFileError>,
    /// Returns the trace hash of a seed's run with this kind of event queue. A deterministic algorithm has
    /// one hash for all kinds.
    pub hash: fn(&Config, QueueKind) -> Option<u64>,
    /// Records every step of a seed's run, to find where two runs with different hashes diverge.
    pub journal: fn(&Config, QueueKind) -> Result<Journal, ConfigError>,
    /// The model checker's functions, or `None` if the algorithm has too many states.
    pub check: Option<Check>,
    /// The spec for trace validation, if there is one.
    pub spec: Option<Spec>,
    /// The functions for `synod compare`, if the algorithm replicates the key–value store.
    pub contestant: Option<crate::comparison::Contestant>,
    /// The functions for running real nodes.
    #[cfg(feature = "nodes")]
    pub real: crate::real::Real,
    /// The functions that restore a real cluster from a backup, or `None` if the algorithm has no backups.
    #[cfg(feature = "nodes")]
    pub restorable: Option<crate::restore::Restorable>,
}

/// A spec, and how a recorded run becomes actions of it.
#[derive(Clone, Copy, Debug)]
pub struct Spec {
    /// The path below `tla/`, such as `raft/Raft`.
    pub name: &'static str,
    /// Reads a trace, or its first steps, as actions of the spec.
    #[cfg(feature = "spec")]
    pub read: fn(&mut dyn BufRead, Option<u64>) -> Result<recorded::Recorded, recorded::RecordedError>,
}

impl Entry {
    /// Creates the entry of an algorithm, with a one-line description.
    pub const fn of<A: Simulated>(about: &'static str) -> Entry {
        Entry {
            subject: Subject::of::<A>(),
            about,
            other_names: &[],
            has_own_machine: false,
            run_defaults: A::run_defaults,
            lecture: A::LECTURE,
            scenario: scenario::<A>,
            run: run::run::<A>,
            record: record::record::<A>,
            shrink_trace: search::shrink_trace::<A>,
            // Both functions draw the nodes' settings at random from the run's seed.
            hash: |config, queue| {
                let no_observer = RefCell::new(());
                let simulation =
                    simulation::<A>(config, random_node_config::<A>(config), &no_observer).ok()?;
                Some(simulation.on(queue).run().trace_hash)
            },
            journal: |config, queue| {
                Journal::of(|observer| {
                    Ok(simulation::<A>(config, random_node_config::<A>(config), observer)?.on(queue))
                })
            },
            // Until `with_model_checking` adds the algorithm's own scopes, `synod check` explores one default
            // scope.
            check: Some(explore::default_model_checker::<A>()),
            spec: None,
            contestant: None,
            #[cfg(feature = "nodes")]
            real: crate::real::Real::of::<A>(),
            #[cfg(feature = "nodes")]
            restorable: None,
        }
    }

    /// Disables `synod check`, for an algorithm that has too many states even with a few calls.
    pub const fn unexplored(self) -> Entry {
        Entry { check: None, ..self }
    }

    /// Adds the algorithm's own scopes (small clusters with their fault budgets) for `synod check`.
    pub const fn with_model_checking<A: Explored>(self) -> Entry {
        Entry { check: Some(model_checker::<A>()), ..self }
    }

    /// Adds the spec against which `synod conform` checks the algorithm's runs.
    pub const fn with_trace_validation<A: Conforms>(self) -> Entry {
        let spec = Spec {
            name: A::SPEC,
            #[cfg(feature = "spec")]
            read: recorded::read::<A>,
        };
        // The interpreter reads steps for the HTML timeline. This one also knows the spec's actions.
        let subject = Subject { interpreter: film::interpreter_with_spec::<A>, ..self.subject };
        Entry { subject, spec: Some(spec), ..self }
    }

    /// Adds the algorithm to the comparison of those that replicate the key–value store.
    pub const fn compared<A: crate::comparison::Replicates>(self) -> Entry {
        Entry { contestant: Some(crate::comparison::contestant::<A>()), ..self }
    }

    /// Returns the algorithm's name on the command line.
    pub const fn name(&self) -> &'static str {
        self.subject.name
    }
}

/// Builds the functions that list the algorithm's scopes, check one, and serve its states in stateright's web
/// Explorer.
const fn model_checker<A: Explored>() -> Check {
    Check {
        scopes: explore::scopes::<A>,
        explore: explore::explore::<A>,
        #[cfg(feature = "stateright")]
        serve: explore::serve::<A>,
    }
}
