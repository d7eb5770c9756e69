//! The replay file format: a header, one action per line, and an end marker with the number of actions.
//!
//! ```text
//! {"schema":"synod.replay/2","algorithm":"raft","nodes":3,"node_config":{…},"violation":{…},…}
//! {"fire":{"node":1,"timer":"Election"}}
//! {"deliver":{"from":{"node":1},"to":{"node":2},"kind":"PreVote"}}
//! …
//! {"end":{"actions":12,"digest":"89b2…","header":"07fa…"}}
//! ```
//!
//! The debugger adds a time to each action, under the optional key `at_us`.
//!
//! A violation that needs timing has no actions: its header carries the whole configuration of the simulator
//! under `timed`, and the run is simulated again. Each line is one deviation of that run
//! (`{"draw":{"site":"delay","a":1,"b":2,"k":2,"value":412000000}}`); if there is no such list
//! (`"deviations":null` in the header's `timed`), the seed draws it all.
//!
//! Version 1 had no deviations, and can still be read.
//!
//! A deviation fixes one random decision of the simulator: a call, a fault (`Strike`), or a `Draw` such as a
//! delay. A draw's `site` is its kind, `a` and `b` are the nodes concerned, and `k` tells the draws with the
//! same site and nodes apart.
use std::{
    hash::Hasher,
    io::{self, BufRead, Write},
    mem,
};

use fnv::FnvHasher;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value as Json;
use synod_protocol::Violation;
use synod_simulator::{
    Config, LivenessPromise, Site,
    deviations::{Deviation, Draw},
};
use thiserror::Error;

use super::{Counterexample, Schedule};
use crate::{byzantine, subject::Subject};

/// The version of the format. The reader also accepts the version before it, to which this one only adds.
pub const SCHEMA: &str = "synod.replay/2";
const PREVIOUS_SCHEMA: &str = "synod.replay/1";

#[derive(Serialize, Deserialize)]
struct Header {
    schema: String,
    algorithm: String,
    #[serde(default)]
    seed: Option<u64>,
    nodes: u32,
    node_config: Json,
    violation: Violation,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    timed: Option<Box<Config>>,
    /// Whether the timed run uses the liveness check that its algorithm and its settings ask for. Older files
    /// lack this key. They are replayed with the check that they were recorded with, which requires progress
    /// by a deadline while the load goes on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    declared_liveness: bool,
}

#[derive(Serialize, Deserialize)]
struct EndLine {
    end: End,
}

#[derive(Serialize, Deserialize)]
struct End {
    actions: u64,
    /// The digest of the lines between the header and the end, in hexadecimal.
    digest: String,
    /// The digest of the header; earlier versions wrote none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    header: Option<String>,
}

/// Why a file is not a valid replay file. Lines are counted from 1.
#[derive(Debug, Error)]
pub enum ReplayFileError {
    /// Reading the file failed.
    #[error("line {line} cannot be read: {source}")]
    Read {
        /// The line that was being read.
        line: u64,
        /// The underlying error.
        source: io::Error,
    },
    /// The first line is not the header of a replay file.
    #[error(
        "line 1 is not the header of a replay file ({why}); give a file that `synod sweep` or `synod shrink` wrote"
    )]
    NoHeader {
        /// The parser's message.
        why: String,
    },
    /// The header names a known schema but does not match it.
    #[error(
        "line 1 names the format {SCHEMA} or its predecessor, but does not match it ({why}): another version of synod wrote it, or it was edited. Sweep its seed again"
    )]
    OtherHeader {
        /// The parser's message.
        why: String,
    },
    /// The header describes an invalid cluster or run.
    #[error("line 1 is invalid: {why}")]
    Senseless {
        /// What is invalid.
        why: String,
    },
    /// The header does not match its checksum.
    #[error("line 1 does not match its checksum. To use it anyway, pass --edited")]
    EditedHeader,
    /// The file is a trace, not a replay file.
    #[error(
        "this is the trace of a run and not yet a counterexample: if the run failed, `synod shrink` turns it into a replay file"
    )]
    Trace,
    /// The file has an unsupported schema.
    #[error(
        "the file has the format {found}, but this program reads {SCHEMA} and {PREVIOUS_SCHEMA}: sweep its seed again"
    )]
    OtherSchema {
        /// The schema that the file names.
        found: String,
    },
    /// The file belongs to another algorithm.
    #[error("the file is for the algorithm {found}, which this program does not know")]
    OtherAlgorithm {
        /// The algorithm that the file names.
        found: String,
    },
    /// A line is neither an action nor a deviation.
    #[error(
        "line {line} is neither an action of this algorithm nor a deviation of a run ({why}); was it edited, or written by another version?"
    )]
    BadAction {
        /// The number of the line.
        line: u64,
        /// The parser's error.
        why: serde_json::Error,
    },
    /// A line names a node outside the cluster.
    #[error("line {line} names n{node}, but the nodes are n1 to n{nodes}: name another, or remove the line")]
    NoNode {
        /// The number of the line.
        line: u64,
        /// The node that the line names.
        node: u64,
        /// The size of the cluster.
        nodes: u32,
    },
    /// The file is truncated.
    #[error(
        "the file ends after line {line} without an end marker: it was cut short. Copy it again, or sweep its seed again"
    )]
    CutShort {
        /// The last line that is present.
        line: u64,
    },
    /// The lines do not match their count or their checksum.
    #[error(
        "the lines do not match their checksum ({found} found, {said} written), so the file was edited. To replay it anyway, pass --edited"
    )]
    Edited {
        /// How many lines are present.
        found: u64,
        /// How many lines were written.
        said: u64,
    },
    /// Text follows the end marker.
    #[error("line {line} follows the end marker; remove it")]
    AfterTheEnd {
        /// The first line after the marker.
        line: u64,
    },
}

/// Reads the first line of a counterexample or of a trace, which names the algorithm.
///
/// # Errors
/// Fails if the line is not the header of either.
pub fn algorithm_of(line: &str) -> Result<String, ReplayFileError> {
    #[derive(Deserialize)]
    struct Trace {
        schema: String,
        algorithm: String,
    }
    match parse_json::<Trace>(line) {
        Ok(trace) if trace.schema == synod_telemetry::trace_file::SCHEMA => Ok(trace.algorithm),
        _ => Ok(parse_header(line)?.algorithm),
    }
}

/// Parses from bytes instead of a string, as the readers of traces and disks do, so that the parser for an
/// algorithm's messages is compiled only once.
fn parse_json<T: DeserializeOwned>(line: &str) -> serde_json::Result<T> {
    serde_json::from_slice(line.as_bytes())
}

fn parse_header(line: &str) -> Result<Header, ReplayFileError> {
    #[derive(Deserialize)]
    struct Schema {
        schema: String,
    }
    // A header is one line that begins with its schema. Other JSON may be spread over several lines, and is
    // not truncated.
    let start = r#"{"schema":"synod."#;
    let may_be_header = line.len() > 1 && (line.starts_with(start) || start.starts_with(line));
    let no_header = |why: serde_json::Error| {
        if !why.is_eof() || line.trim().is_empty() {
            ReplayFileError::NoHeader { why: why.to_string() }
        } else if may_be_header {
            ReplayFileError::CutShort { line: 1 }
        } else {
            ReplayFileError::NoHeader {
                why: "it begins some other JSON, such as a report of --json".to_owned(),
            }
        }
    };

    // The version is checked first, because the header of another version may have other fields.
    let Schema { schema } = parse_json(line).map_err(no_header)?;
    if schema == synod_telemetry::trace_file::SCHEMA {
        return Err(ReplayFileError::Trace);
    }
    if !schema.starts_with("synod.replay/") {
        return Err(ReplayFileError::NoHeader { why: format!("its format is {schema}") });
    }
    if schema != SCHEMA && schema != PREVIOUS_SCHEMA {
        return Err(ReplayFileError::OtherSchema { found: schema });
    }
    parse_json(line).map_err(|why| ReplayFileError::OtherHeader { why: why.to_string() })
}

/// The largest cluster that a file may ask for.
const MAX_NODES: u32 = 1_000;

impl Header {
    /// Validates the cluster size and settings, because the file may have been edited.
    fn check(&self, subject: &Subject) -> Result<(), ReplayFileError> {
        let invalid = |why: String| Err(ReplayFileError::Senseless { why });
        if !(1..=MAX_NODES).contains(&self.nodes) {
            return invalid(format!("a cluster must have 1 to {MAX_NODES} nodes, not {}", self.nodes));
        }
        if let Some(timed) = self.timed.as_ref().filter(|timed| timed.nodes != self.nodes) {
            return invalid(format!("it declares {} nodes, but its run has {}", self.nodes, timed.nodes));
        }

        // The file keeps the behaviour of the Byzantine nodes among the node settings.
        let byzantine_plan = byzantine::plan_in(&self.node_config);
        byzantine_plan.and_then(|plan| plan.check(self.nodes)).or_else(invalid)?;
        (subject.validate_node_settings)(&self.node_config, self.nodes).or_else(invalid)?;
        let Some(timed) = &self.timed else { return Ok(()) };
        // If nodes change their settings during the run, the new settings must be valid too.
        subject.mixing.new_settings(timed, &self.node_config).map(drop).or_else(invalid)
    }
}

impl Counterexample {
    /// Writes the replay file. `subject` is the algorithm that the counterexample is for.
    ///
    /// # Errors
    /// Fails if the writer fails.
    pub fn write(&self, subject: &Subject, out: &mut dyn Write) -> io::Result<()> {
        let Counterexample { course: schedule, node: node_config, .. } = self;
        let mut timed = match schedule {
            Schedule::Actions(_) => None,
            Schedule::Timed(config) => Some(config.clone()),
        };
        // The deviations are the lines, and are left out of the header.
        let deviations = timed.as_mut().and_then(|config| config.deviations.as_mut()).map(mem::take);

        let header = Header {
            schema: SCHEMA.into(),
            algorithm: subject.name.into(),
            seed: self.seed,
            nodes: self.nodes,
            node_config: node_config.clone(),
            violation: self.violation.clone(),
            declared_liveness: timed.is_some(),
            timed,
        };
        let header_line = serde_json::to_string(&header)?;
        writeln!(out, "{header_line}")?;

        let mut lines: Vec<String> = self.actions().iter().map(|action| action.json.clone()).collect();
        for deviation in deviations.iter().flatten() {
            lines.push(serde_json::to_string(deviation)?);
        }
        for line in &lines {
            writeln!(out, "{line}")?;
        }

        let end =
            End { actions: lines.len() as u64, digest: digest(&lines), header: Some(digest(&[header_line])) };
        writeln!(out, "{}", serde_json::to_string(&EndLine { end })?)
    }

    /// Returns the contents of the replay file.
    pub fn text(&self, subject: &Subject) -> String {
        let mut text = Vec::new();
        // Writing to a vector cannot fail, and anything that was read from a file can be serialized.
        let _ = self.write(subject, &mut text);
        String::from_utf8(text).unwrap_or_default()
    }

    /// Reads a replay file. With `edited`, it accepts lines that do not match the checksum.
    ///
    /// # Errors
    /// Fails if the file is invalid. The error names the remedy.
    pub fn read(subject: &Subject, input: &mut dyn BufRead, edited: bool) -> Result<Self, ReplayFileError> {
        let mut lines = Vec::new();
        for (line, number) in input.lines().zip(1..) {
            lines.push(line.map_err(|source| ReplayFileError::Read { line: number, source })?);
        }

        let header_line = lines.first().map_or("", String::as_str);
        let mut header = parse_header(header_line)?;
        if header.algorithm != subject.name {
            return Err(ReplayFileError::OtherAlgorithm { found: header.algorithm });
        }

        let last_line = lines.len() as u64;
        let mut body_lines = Vec::new();
        let mut end = None;
        for (line, number) in lines.iter().zip(1..).skip(1) {
            if end.is_some() {
                return Err(ReplayFileError::AfterTheEnd { line: number });
            }
            match parse_json(line) {
                Ok(EndLine { end: this }) => end = Some(this),
                Err(_) => body_lines.push(line.as_str()),
            }
        }

        let bad_line = |(index, why): (usize, serde_json::Error)| {
            let line = index as u64 + 2;
            if line == last_line && why.is_eof() {
                ReplayFileError::CutShort { line }
            } else {
                ReplayFileError::BadAction { line, why }
            }
        };
        let found = body_lines.len() as u64;
        let schedule = match &mut header.timed {
            Some(config) => {
                // A file cannot store the function with which Byzantine nodes corrupt messages, so the
                // algorithm supplies it again.
                config.liars.plan.mutator = subject.byzantine.mutator;
                if !header.declared_liveness {
                    // In an older file, an overload violates liveness.
                    config.liveness.promise = Some(LivenessPromise::UnderLoad);
                }
                if let Some(deviations) = &mut config.deviations {
                    for (line, index) in body_lines.iter().zip(0..) {
                        deviations.push(parse_json(line).map_err(|why| bad_line((index, why)))?);
                    }
                }
                Schedule::Timed(config.clone())
            }
            None => Schedule::Actions((subject.parse_actions)(&body_lines).map_err(bad_line)?),
        };

        let Some(end) = end else { return Err(ReplayFileError::CutShort { line: last_line }) };
        if !edited && (end.actions != found || end.digest != digest(&body_lines)) {
            return Err(ReplayFileError::Edited { found, said: end.actions });
        }
        if !edited && end.header.is_some_and(|recorded| recorded != digest(&[header_line])) {
            return Err(ReplayFileError::EditedHeader);
        }

        header.check(subject)?;
        // An unedited file may still name nodes of the larger cluster in which the failure was found, so only
        // an edited file gets this check.
        if edited && let Some(config) = &header.timed {
            check_nodes_exist(config)?;
        }
        let Header { seed, nodes, violation, node_config: node, .. } = header;
        Ok(Counterexample { seed, nodes, node, violation, course: schedule })
    }
}

/// Refuses deviations about nodes that the cluster does not have: they would be listed, and have no effect.
/// (Faults skip such nodes.)
pub(super) fn check_nodes_exist(config: &Config) -> Result<(), ReplayFileError> {
    // The count includes the second copies of Byzantine nodes, which have ids of their own.
    let nodes = config.nodes_and_twins();
    for (deviation, line) in config.deviations.iter().flatten().zip(2..) {
        let named = match deviation {
            Deviation::Call(call) => vec![call.via.0.into()],
            Deviation::Draw(Draw { site, a, b, .. }) => match site {
                // Keys that are greater than the number of any node stand for clients.
                Site::Delay | Site::Loss | Site::Duplication if *a <= u32::MAX.into() => vec![*a, *b],
                Site::Timer | Site::Sync | Site::Crash | Site::Clock => vec![*a],
                _ => Vec::new(),
            },
            Deviation::Strike(_) => Vec::new(),
        };
        if let Some(node) = named.into_iter().find(|node| !(1..=nodes.into()).contains(node)) {
            return Err(ReplayFileError::NoNode { line, node, nodes });
        }
    }
    Ok(())
}

/// Returns the FNV-1a hash of these lines. It shows that a file was edited, but does not protect against
/// forgery.
fn digest(lines: &[impl AsRef<str>]) -> String {
    let mut hasher = FnvHasher::default();
    for line in lines {
        hasher.write(line.as_ref().as_bytes());
        hasher.write(b"\n");
    }
    format!("{:016x}", hasher.finish())
}
