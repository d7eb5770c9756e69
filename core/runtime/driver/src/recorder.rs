//! Records one incarnation of a node in a file: a header line, and then one step per line, as in a trace
//! file.
//!
//! Steps are numbered within the file, and their times count from the boot. [`merge`](crate::merge) makes one
//! trace of such files.
use std::{
    fs::{self, File, OpenOptions},
    io::{self, Write},
    path::Path,
    time::{SystemTime, UNIX_EPOCH},
};

use serde_json::{Value as Json, json};
use synod_protocol::{Node, NodeId, Step, fault::FaultEvent};

pub(crate) const SCHEMA: &str = "synod.life/1";
pub(crate) const RECORDING_SUFFIX: &str = ".steps.jsonl";
pub(crate) const FAULTS_FILE: &str = "faults.jsonl";

/// Says which incarnation of which node a recording belongs to.
#[derive(Clone, Debug)]
pub struct RecordingHeader {
    /// The cluster's name. Recordings with different names cannot be merged.
    pub cluster: String,
    /// The name by which a reader of the trace finds the algorithm, such as `raft`.
    pub algorithm: String,
    /// The highest id that this node knows. The merged trace takes the highest of all recordings.
    pub nodes: u32,
    /// The algorithm's settings, for the trace's header.
    pub node_config: Json,
    /// The node whose steps follow.
    pub node: NodeId,
    /// The incarnation number. The merge orders a node's recordings by it.
    pub life: u64,
    /// How often the node's disk was replaced.
    pub disk: u64,
    /// The moment at which the node's clock read zero.
    pub booted: SystemTime,
}

/// Writes the steps of one incarnation to a file such as `n1-life-3.steps.jsonl`, at each
/// [flush](crate::Machine::flush).
#[derive(Debug)]
pub struct Recorder {
    file: File,
    lines: Vec<u8>,
    error: Option<serde_json::Error>,
}

impl Recorder {
    /// # Errors
    /// The folder cannot be written, or already has a recording of this incarnation.
    pub fn create(folder: &Path, header: &RecordingHeader) -> io::Result<Recorder> {
        let RecordingHeader { cluster, algorithm, nodes, node_config, node, life, disk, booted } = header;
        fs::create_dir_all(folder)?;
        let file = private_file()
            .create_new(true)
            .open(folder.join(format!("{node}-life-{life}{RECORDING_SUFFIX}")))?;
        let first = json!({
            "schema": SCHEMA, "cluster": cluster, "algorithm": algorithm, "nodes": nodes, "node_config": node_config,
            "node": node.0, "life": life, "disk": disk, "booted": nanos(*booted),
        });
        Ok(Recorder { file, lines: format!("{first}\n").into_bytes(), error: None })
    }

    pub(crate) fn step<N: Node>(&mut self, step: &Step<'_, N>) {
        if let Err(error) = serde_json::to_writer(&mut self.lines, step) {
            self.error.get_or_insert(error);
        }
        self.lines.push(b'\n');
    }

    /// Writes the lines to the operating system, which keeps them if the process is killed. It does not
    /// fsync.
    pub(crate) fn flush(&mut self) -> io::Result<()> {
        self.error.take().map_or(Ok(()), Err)?;
        self.file.write_all(&self.lines)?;
        self.lines.clear();
        Ok(())
    }
}

/// Records next to the recordings that a fault begins or ends now, in a trace's notation: `cut n1 | n2 n3`,
/// `healed`.
///
/// # Errors
/// The folder cannot be written.
pub fn record_fault(folder: &Path, what: &str, event: &FaultEvent) -> io::Result<()> {
    let line = json!({ "what": what, "fault_event": event, "at": nanos(SystemTime::now()) });
    let mut file = OpenOptions::new().create(true).append(true).open(folder.join(FAULTS_FILE))?;
    writeln!(file, "{line}")
}

/// Returns the options for writing a file that only its owner can read, because it has stored values or a key.
pub fn private_file() -> OpenOptions {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.write(true);
    options
}

fn nanos(moment: SystemTime) -> u64 {
    moment.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64)
}
