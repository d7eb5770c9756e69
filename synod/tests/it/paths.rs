//! Imports each type that a documented signature of `synod` names, but that has no page there. That this file
//! compiles shows that these types have a path, and `cargo x ci --only doc` checks that none is missing.
#![allow(unused_imports, reason = "the imports are the test")]
#[cfg(feature = "nodes")]
use synod::machine::{LogError, Member};
#[cfg(feature = "stateright")]
use synod::stateright::actor::Actor;
use synod::{
    linearizability::{History, HistoryError, Model, Options, Rejection, Return, Violation},
    model_check::{BudgetError, Cluster, Packet, Search},
    protocol::{
        Borrowed, Calls, Choice, Image, Keys, Renamed, Seen,
        deployment::{Need, Settings},
        liars::{Liars, Mutation, Split},
        note::{Importance, Reply, RoleChange, Shown},
    },
    simulator::{Config, ConfigError, Scenario, Site},
    telemetry::{LeadershipChange, Milestone, Round, Task, TraceKey, Verdict, trace_file::Header},
};

/// The manual offers `basic-raft` as an example, so a user's copy of it must find these paths.
mod basic_raft {
    use synod::{
        Sometimes, Tally,
        deployment::Deployment,
        explore::{Explored, Moment, Seen, Watch},
        film::{in_sentences, raft},
        key_value,
        lecture::LEADER,
        load::{Load, WorkloadParams},
        narrates, readable,
    };
}
