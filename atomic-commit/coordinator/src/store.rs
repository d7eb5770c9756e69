//! The log that all managers of a coordinator share.
//!
//! Each fsync writes one entry, with all records since the last one. A crash therefore takes all managers back to the same moment.
use std::{
    collections::BTreeMap,
    io,
    path::{Path, PathBuf},
    sync::Arc,
};

use serde::{Deserialize, Serialize};
use synod_atomic_commit::{
    resource::{Outcome, Persistent, Record, Vote},
    two_phase,
};
use synod_protocol::{Data, Durable, NodeId};
use synod_runtime_log::{Log, LogError, OsFolder, Owner, Replay, codec, frame};

use crate::Error;

/// A checkpoint replaces the log when it has this size.
const CHECKPOINT_BYTES: usize = 256 << 10;

/// The durable state, for resources with the outputs `O` and the refusals `F`.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct State<O, F> {
    /// The names of the resources, in the order of their managers' ids.
    pub(crate) names: Vec<String>,
    pub(crate) managers: BTreeMap<NodeId, Persistent<two_phase::Persistent, Vote<O, F>>>,
    pub(crate) latest: Option<(u64, Outcome<O, F, String>)>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Change<O, F> {
    Names(Vec<String>),
    Manager(NodeId, Record<two_phase::Record, Vote<O, F>>),
    Decided(u64, Outcome<O, F, String>),
}

impl<O: Data, F: Data> State<O, F> {
    fn apply(&mut self, change: Change<O, F>) {
        match change {
            Change::Names(names) => self.names = names,
            Change::Manager(id, record) => self.managers.entry(id).or_default().apply(&record),
            Change::Decided(number, outcome) => self.latest = Some((number, outcome)),
        }
    }
}

impl<O: Data, F: Data> Replay for State<O, F> {
    fn snapshot(&mut self, content: &[u8]) -> Result<(), String> {
        *self = codec::read(content)?;
        Ok(())
    }

    fn record(&mut self, content: &[u8]) -> Result<(), String> {
        let changes: Vec<Change<O, F>> = codec::read(content)?;
        changes.into_iter().for_each(|change| self.apply(change));
        Ok(())
    }
}

pub(crate) struct Store<O, F> {
    path: PathBuf,
    log: Log,
    pub(crate) state: State<O, F>,
    /// The changes that wait for the next fsync.
    pub(crate) unsynced: Vec<Change<O, F>>,
}

impl<O: Data, F: Data> Store<O, F> {
    pub(crate) fn open<E>(path: &Path) -> Result<Self, Error<E>> {
        let folder = OsFolder::open(path)
            .map_err(|source| explain(path, LogError::Disk { path: path.into(), source }))?;
        let owner = Owner {
            cluster: "coordinator".into(),
            algorithm: "2pc-coordinator".into(),
            node: 1,
            replaced_disk: None,
        };
        let mut state = State { names: Vec::new(), managers: BTreeMap::new(), latest: None };
        let opened = Log::open(Arc::new(folder), &owner, CHECKPOINT_BYTES, &mut state);
        let log = opened.map_err(|error| explain(path, error))?.log;
        Ok(Store { path: path.into(), log, state, unsynced: Vec::new() })
    }

    /// Makes the waiting changes durable, and applies them to the state.
    pub(crate) fn sync<E>(&mut self) -> Result<(), Error<E>> {
        if self.unsynced.is_empty() {
            return Ok(());
        }
        let entry = self.encode(&self.unsynced)?;
        let number = self.log.records();
        let mut framed = Vec::new();
        frame::append(&mut framed, number, |bytes| bytes.extend(entry));
        self.log.commit(&framed, number + 1).map_err(|error| explain(&self.path, error))?;
        self.unsynced.drain(..).for_each(|change| self.state.apply(change));
        if self.log.bytes_since_snapshot() >= CHECKPOINT_BYTES as u64 {
            let state = self.encode(&self.state)?;
            let written = self.log.begin_snapshot().and_then(|snapshot| snapshot.write(&state));
            written.map_err(|error| explain(&self.path, error))?;
        }
        Ok(())
    }

    /// Refuses a value that would not read back, because the log could then never be opened again.
    fn encode<E>(&self, value: &impl codec::Exact) -> Result<Vec<u8>, Error<E>> {
        let mut bytes = Vec::new();
        codec::write_exactly(&mut bytes, value).map_err(|why| Error::Log {
            path: self.path.clone(),
            why: format!("serde must read each `Output` and `Refusal` back as an equal value: {why}"),
        })?;
        Ok(bytes)
    }
}

/// Replaces the log's own remedies, which are for a replica that can catch up from others.
fn explain<E>(folder: &Path, error: LogError) -> Error<E> {
    let (path, why) = match error {
        LogError::Disk { path, source } if source.kind() == io::ErrorKind::WouldBlock => {
            (path, "another coordinator has this folder open; stop or drop it first".to_owned())
        }
        LogError::Disk { path, source } => {
            (path, format!("{source}; the log needs a writable folder with free space"))
        }
        LogError::Damaged { path, offset, what } => (
            path,
            format!("offset {offset}: {what}; end all prepared transactions by hand, and use a new folder"),
        ),
        LogError::Unreadable { path, what, .. } => {
            (path, format!("{what}; open the log with the `Output` and `Refusal` types that wrote it"))
        }
        LogError::Foreign { path, .. } => (
            path,
            "this file is missing, damaged, or not a coordinator's of this release; check the folder"
                .to_owned(),
        ),
        other => (folder.into(), other.to_string()),
    };
    Error::Log { path, why }
}
