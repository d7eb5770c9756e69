//! Imports each type that a documented signature of `synod` names, but that has no page there. That this file
//! compiles shows that these types have a path, and `cargo x ci --only doc` checks that none is missing.
#![allow(unused_imports, reason = "the imports are the test")]
use synod::{
    Check, Spec, Subject,
    comparison::{Contestant, Replicates},
    conform::Judge,
    counterexample::search::Found,
    explore::{Budget, Explored, Scope},
    film::{InSnapshot, Look, Role},
    linearizability::{History, HistoryError, Model, Options, Rejection, Return, Violation},
    machine::Listing,
    measure::Row,
    meter::Readings,
    model_check::{BudgetError, Cluster, Packet, Search},
    promise::History as _,
    protocol::{
        Borrowed, Calls, Choice, Image, Keys, Renamed, Seen,
        deployment::{Need, Settings},
        liars::{Liars, Mutation, Split},
        note::{Importance, Reply, RoleChange, Shown},
    },
    record::{RecordError, RecordOptions, Recorded},
    run::{Run, RunError},
    simulator::{Config, ConfigError, Journal, QueueKind, Scenario, ScenarioError, Site, UnknownFault},
    sweep::plan::Seeds,
    telemetry::{
        LeadershipChange, Milestone, Round, Task, TraceKey, Verdict,
        trace_file::{Header, Reader, TraceFileError},
    },
    testing::Test,
    transactions::{Model as _, Transaction},
};
#[cfg(feature = "nodes")]
use synod::{
    machine::{LogError, Member},
    real::Real,
};
