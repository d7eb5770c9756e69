//! Remembers each peer's data folder, to refuse a peer that has lost data, and its newest message, to drop
//! duplicates.
//!
//! A node that has lost its folder has forgotten its votes and promises, and cannot distinguish that from its
//! first boot. Its peers can. They keep the numbers of its folder in their file `peers`, and refuse another
//! folder unless the operator says that the disk was replaced. They also keep its latest boot and the length
//! of its log, and refuse a copy of the folder that lacks either.
//!
//! These notes only catch mistakes early, because a node may never have met a peer. Raft's safety rests on
//! its log, which names each admitted disk (`raft/src/fencing.rs`). The table gets those with the algorithm's
//! report, and `rules.rs` decides by both.
use std::{
    collections::{BTreeMap, HashMap},
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard},
    thread,
};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, deployment::Report};
use synod_runtime_driver::Parcel;
use synod_runtime_log::Identity;
use tonic::Status;

use super::{
    lineage::{LINEAGE, Lineage},
    members::FirstMembers,
    meta::{read_json, write_json},
    profile::DiskProfile,
};
use crate::{
    Config, Error,
    proto::{Hello, Origin},
};

mod rules;
pub(super) use rules::lost_folder_message;

const PEERS: &str = "peers";
pub(super) const IDENTITY: &str = "identity";

#[derive(Clone)]
pub(crate) struct PeerTable {
    state: Arc<Mutex<TableState>>,
    /// The thread that writes the file holds this.
    writing: Arc<tokio::sync::Mutex<()>>,
}

struct TableState {
    /// This node's own data folder.
    data: PathBuf,
    /// The nodes that the cluster began with, and its other fixed settings.
    first_members: FirstMembers,
    /// This node's own greeting. Its `to` means nothing.
    hello: Hello,
    /// The stamps of this node's boots and the length of its log, which it sends with the greeting.
    origin: Origin,
    /// The length of this node's log at each of its latest boots.
    records_at_boots: BTreeMap<u64, u64>,
    /// Whether this node's own log has any record.
    has_records: bool,
    /// The algorithm's latest status, which lists the disks that its log has admitted. `None` until it has
    /// booted.
    report: Option<Report>,
    /// The last known folder of each peer, by node id.
    folders: BTreeMap<u32, Folder>,
    /// The lineage is the earliest known folder of each node, and tells two clusters of one name apart. This
    /// part is in its file.
    stored_lineage: Lineage,
    /// The lineage of the peers that have answered this node while it was empty.
    heard_lineage: Lineage,
    /// Maps `(peer, folder id)` to the `(incarnation, sequence number)` of the newest message from there.
    newest: HashMap<(u32, u64), (u64, u64)>,
}

/// All that a peer says about itself in one call.
pub(super) struct PeerHandshake {
    pub(super) hello: Hello,
    /// The stamps of the peer's boots and the length of its log.
    pub(super) origin: Origin,
    /// Further facts about the peer's disk, and what it knows of this node's, from the gRPC metadata.
    pub(super) profile: DiskProfile,
    /// The length of its log, if the peer calls to report that.
    pub(super) reported_records: u64,
}

impl PeerHandshake {
    /// Returns whether the peer only asks if it would be admitted. Nothing is recorded then.
    pub(super) fn is_probe(&self) -> bool {
        self.origin.is_probe
    }

    /// Returns whether the peer's log has any record.
    pub(super) fn has_records(&self) -> bool {
        self.reported_records > 0 || self.origin.records > 0 || self.profile.has_records
    }

    fn folder(&self) -> Folder {
        let Hello { disk, folder, boots, .. } = self.hello;
        let stamp = self.origin.stamps.get(&boots).copied();
        Folder { disk, folder, boots, stamp, records: self.origin.records }
    }
}

/// The parts of the table that a handshake changes, and that must be durable before its messages count.
#[derive(Default)]
struct Changes {
    folder: Option<Folder>,
    lineage: Option<Lineage>,
}

/// A peer's data folder as this node last saw it: one entry of the file `peers`.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Folder {
    /// How often the peer's disk has been replaced.
    disk: u64,
    /// The random id of the folder.
    folder: u64,
    /// The latest boot that was heard, and its stamp. A file of the first release has neither.
    #[serde(default)]
    boots: u64,
    #[serde(default)]
    stamp: Option<u64>,
    /// The folder has at least this many records. The file gets this when a peer boots, and when this node
    /// shuts down.
    #[serde(default)]
    records: u64,
}

impl Folder {
    /// Says whether the peer has this folder, at the same boot or a later one.
    fn is_continued_by(&self, handshake: &PeerHandshake) -> bool {
        let new = handshake.folder();
        let origin = &handshake.origin;

        // A node may write records while it is alone, such as for its ballots. So an old copy shows what it
        // lacks only in the length that its log had at the first boot after the known one.
        let mut boots = handshake.profile.records_at_boots.iter();
        let records_at_next_boot = boots.find(|(boot, _)| **boot > self.boots).map(|(_, records)| *records);
        let has_known_history = records_at_next_boot.unwrap_or(origin.records) >= self.records
            && origin.stamps.get(&self.boots).is_none_or(|stamp| Some(*stamp) == self.stamp);
        (new.disk, new.folder) == (self.disk, self.folder)
            && ((new.boots, new.stamp) == (self.boots, self.stamp)
                || new.boots > self.boots && has_known_history)
    }
}

fn read_folders(data: &Path) -> Result<BTreeMap<u32, Folder>, Error> {
    read_json(data, PEERS)
}

/// Reads the file in which a data folder stores its own disk number, id and count of boots.
pub(super) fn identity(data: &Path) -> Option<Identity> {
    serde_json::from_slice(&fs::read(data.join(IDENTITY)).ok()?).ok()
}

impl PeerTable {
    pub(super) fn read(data: &Path, first_members: &FirstMembers) -> Result<PeerTable, Error> {
        let state = TableState {
            data: data.to_owned(),
            first_members: first_members.clone(),
            hello: Hello::default(),
            origin: Origin::default(),
            records_at_boots: BTreeMap::new(),
            has_records: false,
            report: None,
            folders: read_folders(data)?,
            stored_lineage: Lineage::read(data)?,
            heard_lineage: Lineage::default(),
            newest: HashMap::new(),
        };
        Ok(PeerTable { state: Arc::new(Mutex::new(state)), writing: Arc::default() })
    }

    /// Sets the folder with which this node greets its peers from now on.
    pub(super) fn set_own(&self, hello: &Hello, origin: &Origin, records_at_boots: &BTreeMap<u64, u64>) {
        let state = &mut *self.lock();
        state.records_at_boots.clone_from(records_at_boots);
        state.hello = hello.clone();
        state.origin = origin.clone();
        state.has_records = origin.records > 0;
    }

    /// Forgets all peers. A folder without records may have met only other empty ones, which are no cluster.
    pub(super) fn forget(&self) -> io::Result<()> {
        let state = &mut *self.lock();
        state.folders.clear();
        state.stored_lineage = Lineage::default();
        write_json(&state.data, LINEAGE, &state.stored_lineage)?;
        write_json(&state.data, PEERS, &state.folders)
    }

    pub(super) fn note_own_records(&self, records: u64) {
        self.lock().has_records |= records > 0;
    }

    pub(super) fn set_report(&self, report: Report) {
        self.lock().report = Some(report);
    }

    fn lock(&self) -> MutexGuard<'_, TableState> {
        self.state.lock().expect("no thread panics with the lock")
    }

    /// Says whether this message or a newer one has arrived from the sender's folder. `life` is the sender's
    /// incarnation.
    pub(super) fn has_seen(&self, sender: &Hello, parcel: &Parcel) -> bool {
        let key = (sender.from, sender.folder);
        self.lock().newest.get(&key).is_some_and(|newest| (parcel.life, parcel.sequence) <= *newest)
    }

    pub(super) fn mark_seen(&self, sender: &Hello, parcel: &Parcel) {
        self.lock().newest.insert((sender.from, sender.folder), (parcel.life, parcel.sequence));
    }

    /// Refuses a peer of another cluster, and one whose folder is replaced, lost or an older copy. A peer's
    /// boot is persisted before its messages are accepted.
    pub(super) async fn admit(&self, handshake: &PeerHandshake) -> Result<(), Status> {
        let Hello { from, to, folder, .. } = handshake.hello;
        // The check returns a refusal, or the changes that admitting this peer would make to the table.
        let check = || self.lock().check(handshake);
        if !matches!(check()?, Changes { folder: None, lineage: None }) {
            let write_guard = self.writing.clone().lock_owned().await;
            // Check again, because another admission may have changed the table during the wait for the lock.
            let changes = check()?;

            let table = self.clone();
            let (done, written) = tokio::sync::oneshot::channel();
            // The event loop must not wait for an fsync, which may hang.
            thread::spawn(move || {
                let result = table.store(from, changes);
                drop((write_guard, done.send(result)));
            });
            let written = written.await.unwrap_or_else(|error| Err(io::Error::other(error)));
            written.map_err(|error| {
                Status::unavailable(format!("n{to} cannot write its file {PEERS}: {error}"))
            })?;
        }

        if let Some(known) = self.lock().folders.get_mut(&from).filter(|known| known.folder == folder) {
            known.records = known.records.max(handshake.reported_records);
        }
        Ok(())
    }

    fn store(&self, peer: u32, changes: Changes) -> io::Result<()> {
        let (data, mut folders) = self.path_and_folders();
        if let Some(lineage) = changes.lineage {
            write_json(&data, LINEAGE, &lineage)?;
            self.lock().stored_lineage = lineage;
        }
        if let Some(folder) = changes.folder {
            folders.insert(peer, folder);
            write_json(&data, PEERS, &folders)?;
            self.lock().folders.insert(peer, folder);
        }
        Ok(())
    }

    pub(super) fn is_writing(&self) -> bool {
        self.writing.try_lock().is_err()
    }

    fn path_and_folders(&self) -> (PathBuf, BTreeMap<u32, Folder>) {
        let state = self.lock();
        (state.data.clone(), state.folders.clone())
    }

    /// Writes how long the logs of the peers are. If that fails, the file keeps smaller numbers, which are
    /// true too.
    pub(super) async fn save(&self) {
        let _write_guard = self.writing.lock().await;
        let (data, folders) = self.path_and_folders();
        let _ = write_json(&data, PEERS, &folders);
    }
}

/// Returns the number that `--replaced-disk` needs next for a node, according to the data folders that are on
/// this machine.
pub fn next_disk(config: &Config, id: NodeId) -> u64 {
    let own = config.member(id).and_then(|member| identity(&member.data)).map(|identity| identity.disk);
    let known = config.nodes.iter().filter_map(|peer| Some(read_folders(&peer.data).ok()?.get(&id.0)?.disk));
    known.chain(own).max().unwrap_or(0) + 1
}

/// Says whether the data folders of all peers have the node's latest boot. They must be on this machine.
#[cfg(unix)]
pub(crate) fn is_known_to_all(config: &Config, id: NodeId) -> bool {
    let own = config.member(id).and_then(|member| identity(&member.data)).map(|it| (it.folder, it.boots));
    let known = |data| read_folders(data).ok()?.get(&id.0).map(|it| (it.folder, it.boots));
    own.is_some() && config.nodes.iter().all(|peer| peer.id == id || known(&peer.data) == own)
}
