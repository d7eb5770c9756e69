//! Recorded runs as files: a header line, then one [`Step`] a line.
//!
//! ```text
//! {"schema":"synod.trace/1","algorithm":"raft","seed":7,"nodes":3,"config":{…}}
//! {"number":0,"at":0,"place":{"node":1},"what":{"booted":{…}}}
//! …
//! ```
//!
//! A counterexample, a failing seed and a captured run are the same kind of file. Equal runs give equal
//! bytes.
//!
//! | field of a step | is |
//! |---|---|
//! | `number` | 0, 1, 2, …, with no gaps except at a `left_out` line |
//! | `at` | nanoseconds since the run began; never decreases |
//! | `place` | `{"node":1}`, `{"client":1}` or `"network"` |
//! | `what` | one of the following, under its name |
//! | `fault_event` | only beside a `fault`: its [`FaultEvent`], such as `{"began":{"kind":"pause","nodes":[2]}}`. Older files lack it |
//!
//! | `what` | fields | at |
//! |---|---|---|
//! | `booted` | `clock`, `records`, `effects`, `view` | node |
//! | `handled` | `clock`, `packet` (`null` for a timer), `input`, `effects`, `view` | node |
//! | `sent` | `packet`, `to`, `cause` (a step's number), `effect` (its index in that step's effects) | node |
//! | `synced`, `crashed` | `records` | node |
//! | `ended` | `why` | node |
//! | `called` | `packet`, `caller`, `request` | client |
//! | `returned` | `packet`, `caller`, `answer`: `{"Done":…}` or `{"Elsewhere":…}` | client |
//! | `gave_up` | `caller` | client |
//! | `dropped` | `packet`, `why`: `lost`, `partitioned` or `down` | network |
//! | `duplicated` | `packet`, `twin` (the id of the copy) | network |
//! | `fault` | `what`: `"cut n1 n3 \| n2 n4 n5"` | network |
//!
//! `input` is `{"Message":[from, …]}`, `{"Timer":…}` or `{"Request":[caller, …]}`; `effects` are `Send`,
//! `Reply`, `Persist`, `SetTimer`, `CancelTimer` and `Event`. The algorithm defines their contents, and the
//! `view`.
//!
//! The file of a long run may keep only stretches of it. Where steps are missing on purpose, a line says how
//! many, which nodes are up after them with which view, and which faults were announced meanwhile:
//! `{"left_out":4711,"up":[[1,{…}],[3,{…}]],"faults":["cut n1 | n2
//! n3"],"fault_events":[{…}],"fault_times":[…]}`. Older files lack the later keys.
//!
//! The format belongs to this crate and not to the simulator, because all harnesses emit steps, and no
//! harness knows another.
use std::{
    io::{self, BufRead, Write},
    marker::PhantomData,
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;
use synod_protocol::{
    Node, NodeId, Nodes, Step, StepKind, Time,
    fault::FaultEvent,
    liars::Liars,
    stored::{self, Members},
};
use thiserror::Error;

/// The version of the format. A reader rejects any other.
pub const SCHEMA: &str = "synod.trace/1";

/// The first line of a trace file, which says what was run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Header {
    /// The name and version of the format. A reader refuses any but `synod.trace/1`.
    pub schema: String,
    /// The algorithm's name, as service names use it: `raft`.
    pub algorithm: String,
    /// The seed of a simulated run. A recording of real nodes has 0.
    pub seed: u64,
    /// The number of nodes, including twins: the second copies of Byzantine nodes. They are numbered from 1.
    pub nodes: u32,
    /// The other settings that determine the run.
    pub config: Value,
    /// The algorithm's node configuration, or null if it was not recorded.
    #[serde(default, skip_serializing_if = "serde_json::Value::is_null")]
    pub node_config: Value,
    /// The Byzantine nodes.
    #[serde(default, skip_serializing_if = "Liars::is_empty")]
    pub liars: Liars,
}

impl Header {
    /// Makes a header of the current format, without a node configuration or Byzantine nodes.
    pub fn new(algorithm: impl Into<String>, seed: u64, nodes: u32, config: Value) -> Header {
        let node_config = Value::Null;
        let liars = Liars::default();
        Header {
            schema: SCHEMA.to_owned(),
            algorithm: algorithm.into(),
            seed,
            nodes,
            config,
            node_config,
            liars,
        }
    }

    /// Adds the configuration with which the nodes have booted.
    pub fn with_node_config(self, node_config: Value) -> Header {
        Header { node_config, ..self }
    }

    /// Sets the Byzantine nodes, and adds their twins to the node count.
    pub fn with_liars(self, liars: &Liars) -> Header {
        Header { nodes: liars.nodes_and_twins(self.nodes), liars: liars.clone(), ..self }
    }

    /// Returns the size of the cluster without twins.
    pub fn members(&self) -> u32 {
        self.nodes.saturating_sub(self.liars.twins.len() as u32)
    }
}

/// Why a trace file cannot be written or read. Lines are counted from 1.
#[derive(Debug, Error)]
pub enum TraceFileError {
    /// The output has failed, so the file may be incomplete.
    #[error("the trace cannot be written: {0}; check that its folder exists and the disk has space")]
    Write(#[source] io::Error),
    /// The input has failed.
    #[error("line {line} of the trace cannot be read: {source}; check that it is an undamaged text file")]
    Read {
        /// The line that was being read.
        line: u64,
        /// The error of the underlying reader.
        source: io::Error,
    },
    /// The file does not begin with a [`Header`].
    #[error(
        "line 1 of the trace is not a header ({why}); a trace begins with {{\"schema\":\"{SCHEMA}\",…}}: give the file that a run wrote"
    )]
    NoHeader {
        /// What is wrong with the first line.
        why: String,
    },
    /// The header is of another format or version.
    #[error(
        "line 1 says that the trace has the format {found}, but this program reads {SCHEMA}: record the run again"
    )]
    OtherSchema {
        /// Its field `schema`.
        found: String,
    },
    /// A line does not fit the algorithm's types.
    #[error(
        "line {line} of the trace is not a step of this algorithm ({why}); was it recorded by another version? Record the run again"
    )]
    BadStep {
        /// The line in the file, where the header is line 1.
        line: u64,
        /// The parser's error, whose position is within that line.
        why: serde_json::Error,
    },
    /// The file ends inside a step. The steps before it are usable.
    #[error(
        "line {line}, the last one of the trace, is cut off: the run was ended while it was recorded. Record it again, or delete that line to keep the steps before it"
    )]
    CutOff {
        /// The incomplete line.
        line: u64,
    },
    /// The steps' numbers jump, and no `left_out` line explains that.
    #[error(
        "line {line} of the trace has step {found} where step {expected} was expected: lines are missing or were moved"
    )]
    Gap {
        /// The first line after the jump.
        line: u64,
        /// The number of its step.
        found: u64,
        /// The number that follows the step before.
        expected: u64,
    },
    /// The file omits steps on purpose, and the caller needs them all.
    #[error(
        "line {line}: {steps} steps were left out of this trace of a long run, from step {from} on; record the run again with --whole to have them"
    )]
    LeftOut {
        /// The `left_out` line.
        line: u64,
        /// The number of the first missing step.
        from: u64,
        /// How many steps are missing there.
        steps: u64,
    },
}

/// The line that replaces omitted steps.
#[derive(Serialize)]
struct LeftOut<'a, V> {
    left_out: u64,
    /// The nodes that are up after these steps, each with its view.
    up: Vec<(NodeId, V)>,
    /// The faults that were announced meanwhile.
    faults: &'a [String],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    fault_events: &'a [FaultEvent],
    /// The time of each of these events.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    fault_times: &'a [Time],
}

/// The key of a step's fault event, which is the last in its line.
const FAULT_EVENT: &str = r#","fault_event":"#;

/// Appends the line of a step to `out`.
///
/// # Errors
/// Fails if a value of the algorithm has no JSON form.
#[doc(hidden)]
#[inline(never)]
pub fn append_step<N: Node>(out: &mut Vec<u8>, step: &Step<'_, N>) -> serde_json::Result<()> {
    serde_json::to_writer(&mut *out, step)?;
    end_line(out, step.what.fault_event())
}

/// Adds the event to the JSON object at the end of `out`. A wrapper with `serde(flatten)` would compile each
/// algorithm's types again.
fn end_line(out: &mut Vec<u8>, event: Option<&FaultEvent>) -> serde_json::Result<()> {
    if let Some(event) = event {
        out.pop();
        out.extend(FAULT_EVENT.as_bytes());
        serde_json::to_writer(&mut *out, event)?;
        out.push(b'}');
    }
    out.push(b'\n');
    Ok(())
}

/// Returns a line of a [`Writer`] without its fault event, if it has one. Replay files store hashes of lines
/// in that form.
#[doc(hidden)]
pub fn without_fault_event(line: &[u8]) -> Option<String> {
    // The third field decides, because an algorithm's values may have keys of any name.
    line.split(|byte| *byte == b',').nth(2).filter(|field| *field == br#""place":"network""#)?;
    let (step, _) = str::from_utf8(line).ok()?.split_once(FAULT_EVENT)?;
    Some(format!("{step}}}\n"))
}

/// Writes a header and then the steps. The output should be buffered.
#[derive(Debug)]
pub struct Writer<W> {
    out: W,
    line: Vec<u8>,
    written: u64,
}

impl<W: Write> Writer<W> {
    /// # Errors
    /// [`TraceFileError::Write`], as for every method of this type that writes.
    pub fn new(out: W, header: &Header) -> Result<Writer<W>, TraceFileError> {
        let mut writer = Writer { out, line: Vec::new(), written: 0 };
        writer.line(header)?;
        Ok(writer)
    }

    /// Writes a step.
    pub fn step<N: Node>(&mut self, step: &Step<'_, N>) -> Result<(), TraceFileError> {
        self.line.clear();
        let encoded = append_step(&mut self.line, step);
        self.write_line(encoded)
    }

    /// Records that the file omits the next `steps` steps of the run.
    pub fn leave_out(&mut self, steps: u64) -> Result<(), TraceFileError> {
        self.line(&serde_json::json!({ "left_out": steps }))
    }

    /// Does the same, and adds the state of the nodes after these steps, and the faults among them. Without that,
    /// a reader would take a node that has crashed meanwhile for one that still leads.
    pub fn leave_out_until<N: Node>(
        &mut self,
        steps: u64,
        nodes: Nodes<'_, N>,
        events: &[(Time, FaultEvent)],
    ) -> Result<(), TraceFileError> {
        let up = nodes.iter().map(|(id, node)| (id, node.view())).collect();
        let (fault_times, fault_events): (Vec<_>, Vec<_>) = events.iter().cloned().unzip();
        let faults: Vec<String> = fault_events.iter().map(stored::fault_text).collect();
        self.line(&LeftOut {
            left_out: steps,
            up,
            faults: &faults,
            fault_events: &fault_events,
            fault_times: &fault_times,
        })
    }

    /// Returns the number of bytes written.
    pub fn written(&self) -> u64 {
        self.written
    }

    /// Flushes and returns the output.
    pub fn finish(mut self) -> Result<W, TraceFileError> {
        self.out.flush().map_err(TraceFileError::Write)?;
        Ok(self.out)
    }

    fn line(&mut self, value: &impl Serialize) -> Result<(), TraceFileError> {
        self.line.clear();
        let encoded = serde_json::to_writer(&mut self.line, value);
        self.line.push(b'\n');
        self.write_line(encoded)
    }

    fn write_line(&mut self, encoded: serde_json::Result<()>) -> Result<(), TraceFileError> {
        encoded.map_err(|error| TraceFileError::Write(error.into()))?;
        self.written += self.line.len() as u64;
        self.out.write_all(&self.line).map_err(TraceFileError::Write)
    }
}

/// The simulator runs no larger cluster, and readers reserve memory for each node.
const MAX_NODES: u32 = 1_000;

/// A trace file whose header has been read. The header names the algorithm of the steps.
#[derive(Debug)]
pub struct Reader<R> {
    header: Header,
    lines: Lines<R>,
}

impl<R: BufRead> Reader<R> {
    /// # Errors
    /// The first line is not the header of such a file.
    pub fn new(input: R) -> Result<Reader<R>, TraceFileError> {
        let mut lines = Lines { input, number: 0, line: Vec::new() };
        let line =
            lines.next()?.ok_or_else(|| TraceFileError::NoHeader { why: "the file is empty".to_owned() })?;
        // Check the schema first, because the header of another version may have other fields.
        let schema = serde_json::from_slice(line).map(|Schema { schema }| schema);
        match schema {
            Ok(schema) if schema == SCHEMA => {}
            Ok(found) => return Err(TraceFileError::OtherSchema { found }),
            Err(why) => return Err(TraceFileError::NoHeader { why: why.to_string() }),
        }
        let header: Header =
            serde_json::from_slice(line).map_err(|why| TraceFileError::NoHeader { why: why.to_string() })?;
        header.liars.check(header.members()).map_err(|why| TraceFileError::NoHeader { why })?;
        if header.nodes > MAX_NODES {
            let why = format!("it declares {} nodes, but the limit is {MAX_NODES}", header.nodes);
            return Err(TraceFileError::NoHeader { why });
        }
        Ok(Reader { header, lines })
    }

    /// Returns the first line, which was read and checked when the reader was made.
    pub fn header(&self) -> &Header {
        &self.header
    }

    /// Returns an iterator over the steps, which ends after the first error.
    pub fn steps<N: Node>(self) -> Steps<R, N> {
        let members = Members { count: self.header.nodes, byzantine: self.header.liars.bits(), names: &[] };
        Steps { members, values: self.values(), node: PhantomData }
    }

    /// Returns the steps as untyped JSON, for callers that need only part of each.
    pub fn values(self) -> Values<R> {
        Values { lines: self.lines, expected: 0, done: false, is_at_gap: false }
    }
}

#[derive(Deserialize)]
struct Schema {
    schema: String,
}

/// The steps of a file.
#[derive(Debug)]
pub struct Steps<R, N> {
    values: Values<R>,
    members: Members<'static>,
    node: PhantomData<fn() -> N>,
}

impl<R: BufRead, N: Node> Steps<R, N> {
    fn typed(&self, mut line: Value) -> Result<Step<'static, N>, TraceFileError> {
        let stored_event = line.get_mut("fault_event").map(Value::take);
        let mut step: Step<'static, N> = self.values.typed(line)?;

        // An older trace has only the label of a fault, which leaves out facts that the header knows.
        if let StepKind::Fault { what, event } = &mut step.what {
            let stored_event = stored_event.and_then(|json| serde_json::from_value(json).ok());
            *event.to_mut() = stored_event.unwrap_or_else(|| stored::parse_fault(what, self.members));
        }
        Ok(step)
    }
}

impl<R: BufRead, N: Node> Iterator for Steps<R, N> {
    type Item = Result<Step<'static, N>, TraceFileError>;

    fn next(&mut self) -> Option<Self::Item> {
        let step = self.values.next()?.and_then(|line| self.typed(line));
        self.values.done |= step.is_err();
        Some(step)
    }
}

/// The steps of a file without their types, in order and without gaps.
#[derive(Debug)]
pub struct Values<R> {
    lines: Lines<R>,
    expected: u64,
    done: bool,
    /// Whether the last line marked omitted steps.
    is_at_gap: bool,
}

type ParseStep<T> = fn(&[u8]) -> serde_json::Result<(u64, T)>;

impl<R: BufRead> Values<R> {
    /// Returns the next step as `parse` reads it from its line, which is faster than going through a `Value`.
    /// `parse` also returns the step's number.
    #[doc(hidden)]
    pub fn next_as<T>(&mut self, parse: ParseStep<T>) -> Option<Result<T, TraceFileError>> {
        if self.done {
            return None;
        }
        let step = self.read(parse).transpose();
        self.done = !matches!(step, Some(Ok(_)));
        step
    }

    fn read<T>(&mut self, parse: ParseStep<T>) -> Result<Option<T>, TraceFileError> {
        let Some(text) = self.lines.next()? else { return Ok(None) };
        // Gaps are few, so a line is parsed as a step first.
        let (found, step) = parse(text).map_err(|why| self.explain(why))?;
        if found != self.expected {
            return Err(TraceFileError::Gap { line: self.lines.number, found, expected: self.expected });
        }
        self.expected = found.saturating_add(1);
        Ok(Some(step))
    }

    /// Says what the last line is, since it is no step.
    fn explain(&mut self, why: serde_json::Error) -> TraceFileError {
        let line = self.lines.number;
        let json = match serde_json::from_slice::<Value>(&self.lines.line) {
            Ok(json) => json,
            Err(why) if why.is_eof() && self.lines.is_cut_off() => return TraceFileError::CutOff { line },
            Err(why) => return TraceFileError::BadStep { line, why },
        };
        let Some(steps) = json["left_out"].as_u64() else {
            // A line without a number is no step at all, which says more than the name of some missing field.
            let why = u64::deserialize(&json["number"]).err().unwrap_or(why);
            return TraceFileError::BadStep { line, why };
        };

        let from = self.expected;
        self.expected = from.saturating_add(steps);
        self.is_at_gap = true;
        TraceFileError::LeftOut { line, from, steps }
    }

    /// Resumes after the gap that [`TraceFileError::LeftOut`] reported. Has no effect after any other error.
    pub fn pass_gap(&mut self) {
        self.done &= !std::mem::take(&mut self.is_at_gap);
    }

    /// Returns the number of the line that was read last.
    pub fn line(&self) -> u64 {
        self.lines.number
    }

    /// Deserializes a value from the line that was read last.
    fn typed<T: DeserializeOwned>(&self, value: Value) -> Result<T, TraceFileError> {
        serde_json::from_value(value).map_err(|why| TraceFileError::BadStep { line: self.lines.number, why })
    }
}

impl<R: BufRead> Iterator for Values<R> {
    type Item = Result<Value, TraceFileError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_as(|text| {
            let step: Value = serde_json::from_slice(text)?;
            Ok((u64::deserialize(&step["number"])?, step))
        })
    }
}

#[derive(Debug)]
struct Lines<R> {
    input: R,
    number: u64,
    line: Vec<u8>,
}

impl<R: BufRead> Lines<R> {
    fn next(&mut self) -> Result<Option<&[u8]>, TraceFileError> {
        self.line.clear();
        self.number += 1;
        match self.input.read_until(b'\n', &mut self.line) {
            Ok(0) => Ok(None),
            Ok(_) => Ok(Some(&self.line)),
            Err(source) => Err(TraceFileError::Read { line: self.number, source }),
        }
    }

    /// The writer ends each line with a newline, so a line without one was cut off.
    fn is_cut_off(&self) -> bool {
        !self.line.ends_with(b"\n")
    }
}
