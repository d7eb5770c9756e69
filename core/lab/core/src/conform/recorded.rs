//! Converts the trace file of a run into actions of the algorithm's TLA+ spec, so that `synod conform` can
//! validate the run.
//!
//! The actions are the input of the trace spec, a TLA+ module that checks them against the algorithm's spec.
//! A run is refused if it uses a configuration or a request that the trace spec does not model.
use std::io::BufRead;

use serde_json::Value as Json;
use synod_protocol::{ConfigOf, StepKind, liars::Liars};
use synod_simulator::{Config, from_json};
use synod_telemetry::trace_file::{Header, Reader, TraceFileError};
use thiserror::Error;

use super::{Conforms, actions::Actions};
use crate::{simulated::Simulated, trace_lines::parse_step};

/// A recorded run as actions of its spec, with the constants of the trace spec.
#[derive(Clone, Debug)]
pub struct Recorded {
    /// The size of the cluster.
    pub nodes: u32,
    /// The values of the spec's constants, by name.
    pub constants: Vec<(&'static str, Json)>,
    /// The actions, each with the number of its step.
    pub actions: Vec<(u64, Json)>,
    /// The first step that the trace omits. After it, the trace has excerpts at most.
    pub left_out_from: Option<u64>,
    /// The violation that has ended a simulated run. It is not read from a trace.
    pub violation: Option<synod_protocol::Violation>,
}

/// Why a trace cannot be validated.
#[derive(Debug, Error)]
pub enum RecordedError {
    /// The trace file cannot be read.
    #[error(transparent)]
    Trace(#[from] TraceFileError),
    /// The trace belongs to the algorithm with this name.
    #[error("this is a trace of {0}")]
    OtherAlgorithm(String),
    /// The header of the trace lacks the configuration of the nodes.
    #[error("the trace does not say how its nodes were configured; record the run again")]
    NoNodeConfig,
    /// The configuration of the nodes does not fit the algorithm's type.
    #[error("the trace has a node_config that this program does not know ({0}); record the run again")]
    OtherNodeConfig(serde_json::Error),
    /// The run uses something that the spec does not model.
    #[error("{why}, which the trace spec of {algorithm} does not model, so this run cannot be validated")]
    Unknown {
        /// What the spec does not model.
        why: &'static str,
        /// The name of the algorithm.
        algorithm: &'static str,
    },
}

/// Reads a trace, or only its first `steps` steps.
///
/// # Errors
/// Fails if the input is not a trace of this algorithm.
#[inline(never)]
pub fn read<A: Conforms>(trace: &mut dyn BufRead, steps: Option<u64>) -> Result<Recorded, RecordedError> {
    let reader = Reader::new(trace)?;
    let header = reader.header();
    if header.algorithm != A::NAME {
        return Err(RecordedError::OtherAlgorithm(header.algorithm.clone()));
    }

    let nodes = header.members();
    let config = node_config::<A>(header)?;
    let byzantine_nodes = header.liars.clone();
    let has_mixed_settings = from_json::<Config>(&header.config).is_ok_and(|run| run.mixed.is_on());
    let why_not_modelled = match A::unsupported_reason(&config, nodes) {
        Some(why) => Some(why),
        None if has_mixed_settings => Some("its nodes differ in their settings"),
        None if A::LIARS.is_none() && !byzantine_nodes.is_empty() => Some("some of its nodes lie"),
        None => None,
    };
    if let Some(why) = why_not_modelled {
        return Err(RecordedError::Unknown { why, algorithm: A::NAME });
    }

    let mut actions = Actions::<A>::of(&config).with_liars(&byzantine_nodes);
    let mut left_out_from = None;
    let mut json_lines = reader.values();
    while let Some(step) = json_lines.next_as(parse_step::<A::Node>) {
        let step = match step {
            // The steps before the gap can still be validated.
            Err(TraceFileError::LeftOut { from, .. }) => {
                left_out_from = Some(from);
                break;
            }
            step => step?,
        };

        if steps.is_some_and(|max| step.number >= max) {
            break;
        }
        if let StepKind::Called { request, .. } = &step.what
            && let Some(why_not_modelled) = A::unsupported_request_reason(request)
        {
            return Err(RecordedError::Unknown { why: why_not_modelled, algorithm: A::NAME });
        }
        actions.add(&step);
    }

    let actions = actions.finish();
    let constants = with_liars(A::constants_of_run(&config, nodes, &actions), A::LIARS, &byzantine_nodes);
    Ok(Recorded { nodes, constants, actions, left_out_from, violation: None })
}

/// Adds the constant that holds the Byzantine nodes, if the spec has one.
pub(super) fn with_liars(
    mut constants: Vec<(&'static str, Json)>,
    name: Option<&'static str>,
    liars: &Liars,
) -> Vec<(&'static str, Json)> {
    constants.extend(name.map(|name| (name, liars.identities().iter().map(ToString::to_string).collect())));
    constants
}

fn node_config<A: Simulated>(header: &Header) -> Result<ConfigOf<A>, RecordedError> {
    if header.node_config.is_null() {
        return Err(RecordedError::NoNodeConfig);
    }
    from_json(&header.node_config).map_err(RecordedError::OtherNodeConfig)
}
