//! A coordinator's log on disk. Each fsync writes one entry, whose changes take effect together.
use std::{
    collections::BTreeMap,
    io, mem,
    path::{Path, PathBuf},
    sync::Arc,
};

use serde::{Deserialize, Serialize};
use synod_atomic_commit::{Decision, TxnId, resource::Outcome};
use synod_protocol::{ClientId, Data, NodeId};
use synod_runtime_log::{Log, LogError, OsFolder, Owner, Replay, codec, frame};

use crate::{
    Error,
    ledger::{Entry, Ledger},
    stored,
};

/// A checkpoint replaces the log when it has this size.
const CHECKPOINT_BYTES: usize = 256 << 10;

/// The durable state, for resources with the outputs `O` and the refusals `F`.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct State<O, F> {
    /// The names of the resources, in the order in which they are called.
    pub(crate) names: Vec<String>,
    pub(crate) latest: Option<(u64, Outcome<O, F, String>)>,
    #[serde(default)]
    pub(crate) ledgers: BTreeMap<String, Ledger>,
    /// Whether the log was upgraded, and so has also generated the old transaction ids that `stored`
    /// describes.
    #[serde(default)]
    is_upgraded: bool,
    /// Only an old log has managers. New checkpoints omit this key, which an old release requires, so that
    /// release refuses a checkpoint that it would misread.
    #[serde(default = "stored::Managers::default", skip_serializing)]
    managers: stored::Managers<O, F>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Change<O, F> {
    /// The log was opened with these resources.
    Names(Vec<String>),
    /// Only an old log has such records.
    Manager(NodeId, stored::Record<O, F>),
    /// The caller gets this outcome for the transaction with this number.
    #[serde(rename = "decided")]
    Latest(u64, Outcome<O, F, String>),
    /// These ledgers replace the managers of an old log.
    Upgraded(BTreeMap<String, Ledger>),
    /// These resources may prepare the transaction from now on.
    Began(TxnId, Vec<String>),
    Decision(TxnId, Decision),
    /// The operator has accepted that this resource lost its last commit, so recovery stops checking for it.
    LossAccepted(String),
    /// The resource may lack its last commit.
    Unconfirmed(String),
    /// The resource has acknowledged its last commit.
    Confirmed(String),
}

impl<O: Data, F: Data> State<O, F> {
    pub(crate) fn next_number(&self) -> u64 {
        self.latest.as_ref().map_or(1, |(number, _)| number + 1)
    }

    pub(crate) fn entry(&self, resource: &str, txn: TxnId) -> Option<Entry> {
        self.ledgers.get(resource)?.find(txn)
    }

    pub(crate) fn last_commit(&self, resource: &str) -> Option<TxnId> {
        self.ledgers.get(resource)?.last_commit
    }

    fn apply(&mut self, change: Change<O, F>) {
        match change {
            Change::Names(names) => {
                self.managers.note_stop(self.next_number());
                self.names = names;
            }
            Change::Manager(id, record) => self.managers.apply(id, &record),
            Change::Latest(number, outcome) => self.latest = Some((number, outcome)),
            Change::Upgraded(ledgers) => {
                self.managers = stored::Managers::default();
                self.ledgers = ledgers;
                self.is_upgraded = true;
            }
            Change::Began(txn, participants) => {
                for name in participants {
                    self.ledgers.entry(name).or_default().begin(txn);
                }
            }
            Change::Decision(txn, decision) => {
                for ledger in self.ledgers.values_mut() {
                    ledger.decide(txn, decision);
                }
            }
            Change::LossAccepted(name) => self.ledgers.entry(name).or_default().last_commit = None,
            Change::Unconfirmed(name) => self.ledgers.entry(name).or_default().is_unconfirmed = true,
            Change::Confirmed(name) => self.ledgers.entry(name).or_default().is_unconfirmed = false,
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
        for change in changes {
            self.apply(change);
        }
        Ok(())
    }
}

pub(crate) struct Store<O, F> {
    path: PathBuf,
    log: Log,
    pub(crate) state: State<O, F>,
    /// Identifies this log in the ids of its transactions. It is derived from the folder's random id, so all
    /// copies of the folder share it.
    pub(crate) client: ClientId,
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
        let mut state = State {
            names: Vec::new(),
            latest: None,
            ledgers: BTreeMap::new(),
            is_upgraded: false,
            managers: stored::Managers::default(),
        };

        let opened = Log::open(Arc::new(folder), &owner, CHECKPOINT_BYTES, &mut state);
        let opened = opened.map_err(|error| explain(path, error))?;

        // The lower bound keeps this id distinct from `stored::CLIENT`, which marks the ids of old logs.
        let client = ClientId((opened.identity.folder as u32).max(stored::CLIENT.0 + 1));
        Ok(Store { path: path.into(), log: opened.log, state, client })
    }

    /// Records a start with these resources, and upgrades an old log.
    pub(crate) fn start<E>(&mut self, names: Vec<String>) -> Result<(), Error<E>> {
        let mut changes = Vec::new();
        let managers = mem::take(&mut self.state.managers);
        if !managers.is_empty() {
            changes
                .push(Change::Upgraded(managers.into_ledgers(&self.state.names, self.state.next_number())));
        }
        changes.push(Change::Names(names));
        self.write(changes)
    }

    /// Returns whether this log, or a copy of it, may have generated this transaction id.
    pub(crate) fn may_have_named(&self, txn: TxnId) -> bool {
        txn.client == self.client || self.state.is_upgraded && txn.client == stored::CLIENT
    }

    /// Makes the changes durable, and applies them to the state.
    pub(crate) fn write<E>(&mut self, changes: Vec<Change<O, F>>) -> Result<(), Error<E>> {
        let entry = self.encode(&changes)?;
        let number = self.log.records();
        let mut framed = Vec::new();
        frame::append(&mut framed, number, |bytes| bytes.extend(entry));
        self.log.commit(&framed, number + 1).map_err(|error| explain(&self.path, error))?;
        for change in changes {
            self.state.apply(change);
        }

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

/// Converts an error of the log, and replaces its advice, which assumes a replica that can catch up from its
/// peers.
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
