//! Merges the recordings of real nodes into one trace file.
//!
//! Steps are ordered by their machines' clocks, except that no packet arrives before it was sent. The order
//! is thus causal even with clock skew. The merge adds what no node can know: that it crashed, and that a
//! packet never arrived.
//!
//! A recording covers one incarnation (`life`) of a node: a header line, and then a JSON line for each step,
//! with the time since the boot in `at` and `{kind: fields}` in `what`. The header has the time of the boot
//! in `booted`, and in `disk` how often the node's disk was replaced. A step's `records` counts the durable
//! records in the node's write-ahead log.
use std::{
    collections::{BTreeMap, HashMap, HashSet, VecDeque},
    fmt,
    fs::{self, File},
    io::{self, BufRead, BufReader, Write},
    path::{Path, PathBuf},
};

use serde_json::{Value as Json, json};

use crate::recorder::{FAULTS_FILE, RECORDING_SUFFIX, SCHEMA, private_file};

mod calls;
use calls::CallOrder;

/// A node counts as crashed if the others continue for this many nanoseconds after its last step. A packet
/// counts as lost if it was sent this long before the end.
const GRACE_NANOS: u64 = 1_000_000_000;
/// A damaged header must not make the trace endless.
const MAX_DISK_REPLACEMENTS: u64 = 10_000;

/// A summary of the trace that [`merge`] has written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Merged {
    /// The name in the recordings' headers, such as `raft`.
    pub algorithm: String,
    /// The count includes the crashes and losses that the merge has added.
    pub steps: u64,
    /// These nodes had written records before their recordings begin. A spec cannot follow such a run.
    pub began_earlier: Vec<u64>,
}

/// Why [`merge`] has written no complete trace.
#[derive(Debug)]
pub enum MergeError {
    /// A file cannot be read, or the trace cannot be written.
    Files {
        /// A recording, the folder, or the trace.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// The recordings do not form one consistent run.
    Recordings {
        /// A path, with the line if one is at fault.
        place: String,
        /// What is missing, damaged or foreign there.
        why: String,
    },
}

impl fmt::Display for MergeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MergeError::Files { path, source } => write!(f, "{}: {source}", path.display()),
            MergeError::Recordings { place, why } => write!(f, "{place}: {why}"),
        }
    }
}

impl std::error::Error for MergeError {}

fn io_error_at(path: &Path) -> impl Fn(io::Error) -> MergeError {
    move |source| MergeError::Files { path: path.to_owned(), source }
}

fn recording_error(path: &Path, why: impl Into<String>) -> MergeError {
    MergeError::Recordings { place: path.display().to_string(), why: why.into() }
}

/// The lines of one file as JSON.
struct JsonLines {
    path: PathBuf,
    file: BufReader<File>,
    line_number: u64,
}

impl JsonLines {
    fn open(path: &Path) -> Result<JsonLines, MergeError> {
        Ok(JsonLines {
            path: path.to_owned(),
            file: BufReader::new(File::open(path).map_err(io_error_at(path))?),
            line_number: 0,
        })
    }

    /// Reads the next line. A truncated last line is ignored: the process was killed while writing it, so its
    /// step had no visible effect.
    fn next(&mut self) -> Result<Option<Json>, MergeError> {
        let mut line = Vec::new();
        while line.trim_ascii().is_empty() {
            self.line_number += 1;
            if self.file.read_until(b'\n', &mut line).map_err(io_error_at(&self.path))? == 0 {
                return Ok(None);
            }
        }
        match serde_json::from_slice::<Json>(line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&line)) {
            Ok(json) if json.is_object() => Ok(Some(json)),
            _ if !line.ends_with(b"\n") => Ok(None),
            _ => Err(self.recording_error("this is not a line of a recording")),
        }
    }

    fn next_step(&mut self) -> Result<Option<Json>, MergeError> {
        let step = self.next()?;
        let is_step = |step: &Json| {
            let what =
                step["what"].as_object().filter(|what| what.len() == 1 && what.values().all(Json::is_object));
            let has_caller = step["what"].get("called").is_none_or(|called| called["caller"].is_object());
            what.is_some() && has_caller && step["at"].is_u64()
        };
        if step.as_ref().is_none_or(is_step) {
            Ok(step)
        } else {
            Err(self.recording_error("this is not a step"))
        }
    }

    fn recording_error(&self, why: &str) -> MergeError {
        MergeError::Recordings {
            place: format!("{}, line {}", self.path.display(), self.line_number),
            why: why.to_owned(),
        }
    }
}

/// One recording, as a first pass found it.
struct Recording {
    path: PathBuf,
    header: Json,
    /// The records at the boot, and those that were durable at the end.
    records_at_boot: u64,
    records_at_end: u64,
    /// The time of the last step, in nanoseconds since 1970.
    last_step_at: u64,
}

impl Recording {
    /// Returns a numeric field of the header line.
    fn header_number(&self, name: &str) -> u64 {
        self.header[name].as_u64().unwrap_or(0)
    }
}

/// Returns the name of a step's kind, and its fields.
fn kind_and_fields(step: &Json) -> (&str, &Json) {
    let first = step["what"].as_object().and_then(|what| what.iter().next());
    first.map_or(("", &Json::Null), |(name, fields)| (name, fields))
}

/// Returns the packet that this step delivers to a node (`handled`) or a client (`returned`), or drops.
fn consumed_packet(step: &Json) -> Option<u64> {
    let (name, fields) = kind_and_fields(step);
    if ["handled", "returned", "dropped"].contains(&name) { fields["packet"].as_u64() } else { None }
}

/// Reads a recording once, and notes the packets that end in it, and the copies of keep-alives. `None`: the
/// node was killed before its first step.
fn scan(
    path: &Path,
    consumed: &mut HashSet<u64>,
    copies: &mut HashMap<u64, Vec<u64>>,
    calls: &mut CallOrder,
) -> Result<Option<Recording>, MergeError> {
    let mut lines = JsonLines::open(path)?;
    let Some(header) = lines.next()? else { return Ok(None) };
    if header["schema"] != SCHEMA {
        return Err(lines
            .recording_error(&format!("a recording begins with a line that has \"schema\":\"{SCHEMA}\"")));
    }

    let mut incarnation =
        Recording { path: path.to_owned(), header, records_at_boot: 0, records_at_end: 0, last_step_at: 0 };
    while let Some(step) = lines.next_step()? {
        let (name, fields) = kind_and_fields(&step);
        let records = fields["records"].as_u64().unwrap_or(incarnation.records_at_end);
        if name == "booted" {
            incarnation.records_at_boot = records;
        }
        incarnation.records_at_end = records;
        incarnation.last_step_at =
            incarnation.header_number("booted").saturating_add(step["at"].as_u64().unwrap_or(0));

        consumed.extend(consumed_packet(&step));
        if let Some((packet, twin)) = fields["packet"].as_u64().zip(fields["twin"].as_u64()) {
            copies.entry(packet).or_default().push(twin);
        }
        // `CallOrder` must know all attempts of a client's call in advance, to put them before the call's
        // end.
        calls.scan(&step);
    }

    Ok((incarnation.last_step_at > 0).then_some(incarnation))
}

/// The steps of one node through all its incarnations, with times since 1970.
#[derive(Default)]
struct StepQueue {
    incarnations: VecDeque<Recording>,
    reading: Option<(Recording, JsonLines)>,
    /// The steps that have been read but not written, each with its time.
    buffered: VecDeque<(u64, Json)>,
    /// The number of the disk that the steps so far have used.
    disk: u64,
    /// The steps with unsent outputs, by their recorded numbers.
    causes: HashMap<u64, Cause>,
}

/// A step that has produced messages or replies. Each leaves in a later `sent` step, whose field `cause` must
/// be renumbered.
struct Cause {
    number_in_trace: u64,
    unsent_outputs: usize,
}

impl StepQueue {
    /// Reads on until a step is buffered or the queue is exhausted. Adds the crash at the end of an
    /// incarnation.
    fn fill(&mut self, run_ends: u64) -> Result<(), MergeError> {
        while self.buffered.is_empty() {
            let Some((incarnation, lines)) = &mut self.reading else {
                let Some(incarnation) = self.incarnations.pop_front() else { return Ok(()) };
                let mut lines = JsonLines::open(&incarnation.path)?;
                lines.next()?;
                // Readers of a trace number a node's disks by counting its `wiped` steps, so add one for each
                // increase of the number. A node that joins a running cluster begins above disk 0.
                let wiped =
                    json!({ "place": { "node": incarnation.header_number("node") }, "what": "wiped" });
                let disk = incarnation.header_number("disk").min(MAX_DISK_REPLACEMENTS);
                self.buffered
                    .extend((self.disk..disk).map(|_| (incarnation.header_number("booted"), wiped.clone())));
                self.disk = disk;
                self.reading = Some((incarnation, lines));
                self.causes.clear();
                continue;
            };

            if let Some(step) = lines.next_step()? {
                self.buffered.push_back((
                    incarnation.header_number("booted").saturating_add(step["at"].as_u64().unwrap_or(0)),
                    step,
                ));
                continue;
            }

            let final_step = |what| {
                (
                    incarnation.last_step_at,
                    json!({ "place": { "node": incarnation.header_number("node") }, "what": what }),
                )
            };
            let crashed = |records| final_step(json!({ "crashed": { "records": records } }));
            // A crash reports how many records survived it. The next boot shows that, unless the disk was
            // replaced.
            match self.incarnations.front() {
                Some(next) if next.header_number("disk") != incarnation.header_number("disk") => {
                    self.buffered.push_back(crashed(incarnation.records_at_end));
                }
                Some(next) => self.buffered.push_back(crashed(next.records_at_boot)),
                None if run_ends - incarnation.last_step_at > GRACE_NANOS => {
                    self.buffered.push_back(crashed(incarnation.records_at_end))
                }
                None => {}
            }
            self.reading = None;
        }
        Ok(())
    }
}

/// Reads all recordings of a folder, and writes a trace file of the form `synod.trace/1`.
///
/// # Errors
/// The folder has no recordings, they belong to different clusters, or one is missing or damaged.
pub fn merge(folder: &Path, trace: &Path) -> Result<Merged, MergeError> {
    let mut incarnations = Vec::new();
    let mut consumed = HashSet::new();
    let mut copies = HashMap::new();
    let mut calls = CallOrder::default();
    for entry in fs::read_dir(folder).map_err(io_error_at(folder))? {
        let path = entry.map_err(io_error_at(folder))?.path();
        if path.to_string_lossy().ends_with(RECORDING_SUFFIX) {
            incarnations.extend(scan(&path, &mut consumed, &mut copies, &mut calls)?);
        }
    }
    incarnations
        .sort_by_key(|incarnation| (incarnation.header_number("node"), incarnation.header_number("life")));
    let no_recordings = || {
        recording_error(
            folder,
            format!("it has no file *{RECORDING_SUFFIX}: start the nodes with --record and this folder"),
        )
    };
    // If nodes have joined, the first recording that knows them all describes the cluster.
    let with_most_nodes =
        incarnations.iter().rev().max_by_key(|incarnation| incarnation.header_number("nodes"));
    let header = with_most_nodes.ok_or_else(no_recordings)?.header.clone();
    if let Some(other) =
        incarnations.iter().find(|incarnation| incarnation.header["cluster"] != header["cluster"])
    {
        let why = format!(
            "it belongs to the cluster {}, but others to {}",
            other.header["cluster"], header["cluster"]
        );
        return Err(recording_error(&other.path, why + "; give each run a folder of its own"));
    }
    let run_begins =
        incarnations.iter().map(|incarnation| incarnation.header_number("booted")).min().unwrap_or(0);
    let run_ends = incarnations.iter().map(|incarnation| incarnation.last_step_at).max().unwrap_or(0);
    let mut merged =
        Merged { algorithm: header["algorithm"].as_str().unwrap_or("").to_owned(), ..Merged::default() };
    // No node has the id 0, so that queue holds the injected faults.
    let mut queues = BTreeMap::<u64, StepQueue>::from([(0, read_faults(&folder.join(FAULTS_FILE))?)]);
    for incarnation in incarnations {
        let queue = queues.entry(incarnation.header_number("node")).or_default();
        merged.began_earlier.extend(
            (queue.incarnations.is_empty() && incarnation.records_at_boot > 0)
                .then(|| incarnation.header_number("node")),
        );
        queue.incarnations.push_back(incarnation);
    }
    let trace_header = json!({
        "schema": "synod.trace/1", "algorithm": header["algorithm"], "seed": 0, "nodes": header["nodes"],
        "config": { "cluster": header["cluster"], "real": true }, "node_config": header["node_config"],
    });
    // An earlier trace would keep its mode.
    let _ = fs::remove_file(trace);
    let mut out =
        io::BufWriter::new(private_file().create_new(true).open(trace).map_err(io_error_at(trace))?);
    writeln!(
        out,
        "{{\"schema\":{},{}",
        trace_header["schema"],
        fields_without(trace_header.clone(), "schema")
    )
    .map_err(io_error_at(trace))?;
    let mut writer = TraceWriter { out, steps: 0, now: 0, packets: 0, in_flight: HashMap::new() };
    loop {
        for queue in queues.values_mut() {
            queue.fill(run_ends)?;
        }
        // A step that consumes a packet must wait until the step that sent it is written.
        let is_ready =
            |step: &Json| consumed_packet(step).is_none_or(|packet| writer.in_flight.contains_key(&packet));
        let next = queues
            .values_mut()
            .filter(|queue| queue.buffered.front().is_some_and(|(_, step)| is_ready(step)));
        let Some(queue) = next.min_by_key(|queue| queue.buffered[0].0) else { break };
        let (at, step) = queue.buffered.pop_front().expect("it was looked at");
        let (kind, fields) = kind_and_fields(&step);
        // A trace can copy only a packet that is in flight, so all copies are written where it is sent.
        if kind == "duplicated" {
            continue;
        }
        let sent_packet = if kind == "sent" { fields["packet"].as_u64() } else { None };
        // Each call must end once, and after its attempts.
        for step in calls.arrange(step) {
            writer
                .write_step(at.saturating_sub(run_begins), step, &mut queue.causes)
                .map_err(io_error_at(trace))?;
        }
        let Some(sent_packet) = sent_packet else { continue };
        let mut packets = copies.remove(&sent_packet).unwrap_or_default();
        for &twin in &packets {
            writer.write_copy(sent_packet, twin).map_err(io_error_at(trace))?;
        }

        packets.push(sent_packet);
        packets.retain(|packet| !consumed.contains(packet) && run_ends.saturating_sub(at) > GRACE_NANOS);
        for packet in packets {
            let lost =
                json!({ "place": "network", "what": { "dropped": { "packet": packet, "why": "lost" } } });
            // The writer never moves time backwards, so time 0 puts the loss at the time of the send.
            writer.write_step(0, lost, &mut queue.causes).map_err(io_error_at(trace))?;
        }
    }
    // A queue that still has steps is blocked on a packet that no recording sends.
    if let Some(packet) =
        queues.values().filter_map(|queue| consumed_packet(&queue.buffered.front()?.1)).next()
    {
        let _ = fs::remove_file(trace);
        // A packet's id has 8 bits of its sender, 24 of the incarnation, and 32 of a sequence number.
        let node = packet >> 56;
        let incarnation = packet >> 32 & 0xff_ffff;
        let why =
            format!("a node got a message that n{node}-life-{incarnation}{RECORDING_SUFFIX} does not have");
        return Err(recording_error(
            folder,
            why + "; record all nodes, and copy their files into one folder",
        ));
    }
    writer.out.flush().map_err(io_error_at(trace))?;
    Ok(Merged { steps: writer.steps, ..merged })
}

/// Returns the text of an object without one field and without its opening brace. The caller writes `schema`
/// first, because programs recognise a trace by its first bytes.
fn fields_without(mut object: Json, field: &str) -> String {
    object.as_object_mut().map(|fields| fields.remove(field));
    object.to_string().split_off(1)
}

/// Reads the log of the faults that were injected into the cluster, if there is one, as steps of the network.
fn read_faults(path: &Path) -> Result<StepQueue, MergeError> {
    let mut queue = StepQueue::default();
    if path.exists() {
        let mut lines = JsonLines::open(path)?;
        while let Some(fault) = lines.next()? {
            let mut step = json!({ "place": "network", "what": { "fault": { "what": fault["what"] } } });
            if let Some(event) = fault.get("fault_event") {
                step["fault_event"] = event.clone();
            }
            queue.buffered.push_back((fault["at"].as_u64().unwrap_or(0), step));
        }
    }
    Ok(queue)
}

/// Numbers steps and packets as a trace file has them.
struct TraceWriter {
    out: io::BufWriter<File>,
    steps: u64,
    now: u64,
    packets: u64,
    /// Maps the recorded id of each packet in flight to its number in the trace.
    in_flight: HashMap<u64, u64>,
}

impl TraceWriter {
    /// Writes the step in which the network duplicates a packet that has just been sent.
    fn write_copy(&mut self, packet: u64, twin: u64) -> io::Result<()> {
        let what = json!({ "duplicated": { "packet": self.in_flight.get(&packet), "twin": self.packets } });
        self.in_flight.insert(twin, self.packets);
        self.packets += 1;
        self.write_line(&json!({ "place": "network", "what": what }))
    }

    fn write_step(&mut self, at: u64, mut step: Json, causes: &mut HashMap<u64, Cause>) -> io::Result<()> {
        let recorded_number = step["number"].as_u64();
        let consumed = consumed_packet(&step);
        if let Some(fields) = step["what"].as_object_mut().and_then(|what| what.values_mut().next()) {
            if let Some(packet) = consumed {
                fields["packet"] = json!(self.in_flight.remove(&packet));
            } else if let Some(packet) = fields["packet"].as_u64() {
                fields["packet"] = json!(self.packets);
                self.in_flight.insert(packet, self.packets);
                self.packets += 1;
            }

            let is_output = |effect: &&Json| effect.get("Send").or(effect.get("Reply")).is_some();
            let outputs = fields["effects"].as_array().into_iter().flatten().filter(is_output).count();
            if outputs > 0
                && let Some(number) = recorded_number
            {
                causes.insert(number, Cause { number_in_trace: self.steps, unsent_outputs: outputs });
            }

            if let Some(cause) = fields["cause"].as_u64()
                && let Some(Cause { number_in_trace, unsent_outputs }) = causes.remove(&cause)
            {
                fields["cause"] = json!(number_in_trace);
                if unsent_outputs > 1 {
                    causes.insert(cause, Cause { number_in_trace, unsent_outputs: unsent_outputs - 1 });
                }
            }
        }

        self.now = self.now.max(at);
        self.write_line(&step)
    }

    fn write_line(&mut self, step: &Json) -> io::Result<()> {
        let TraceWriter { out, steps, now, .. } = self;
        write!(out, r#"{{"number":{steps},"at":{now},"place":{},"what":{}"#, step["place"], step["what"])?;
        if let Some(event) = step.get("fault_event") {
            write!(out, r#","fault_event":{event}"#)?;
        }
        writeln!(out, "}}")?;
        self.steps += 1;
        Ok(())
    }
}
