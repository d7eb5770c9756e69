//! The file `meta` of a data folder: the facts by which a node and its peers notice an operator's mistake.
//!
//! A folder of an earlier release has no such file, and gets one at its next boot.
//!
//! The file also reserves session numbers, which identify clients' calls and must never repeat.
use std::{
    collections::BTreeMap,
    fs,
    hash::{BuildHasher, RandomState},
    io::{self, Write},
    ops::Range,
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use synod_protocol::deployment::{Need, Report};
use synod_runtime_log::Identity;

use super::profile::Refusal;
use crate::Error;

const FILE_NAME: &str = "meta";
/// A folder keeps the stamps of this many boots.
const MAX_STAMPS: usize = 32;
/// One write of the file reserves this many numbers for sessions.
const SESSION_NUMBERS_PER_WRITE: u64 = 1 << 15;

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Meta {
    /// The path of the data folder.
    #[serde(skip)]
    data: PathBuf,
    /// The random id of the data folder, as the file `identity` has it. This file is ignored if the two
    /// differ.
    folder: u64,
    /// `None`: the node has not yet compared its first members with those of its peers.
    pub(super) first_members: Option<String>,
    /// The algorithm's settings at the last boot. A folder of an earlier release has none.
    pub(super) settings: Option<serde_json::Value>,
    /// A random number for each of the latest boots, by boot count. Two copies of a folder differ in these.
    pub(super) stamps: BTreeMap<u64, u64>,
    /// The length of the log at each of these boots. A folder of an earlier release has none.
    pub(super) records_at_boots: BTreeMap<u64, u64>,
    /// The latest boot at which the node heard a peer.
    last_boot_with_peers: u64,
    /// No session from this folder has this number, or a higher one.
    sessions_below: u64,
    /// Whether this replaced disk has once copied all its data from its peers. A later boot is then ready
    /// even if one of them is down.
    pub(super) is_refilled: bool,
    /// Whether Multi-Paxos may start with other `spares`. It must first execute the log of an earlier release
    /// with those of that time.
    pub(super) may_change_spares: bool,
    /// Why a peer has refused this folder. The node stays down, because that peer may be down at the next
    /// boot.
    pub(super) refused: Option<String>,
    /// The facts of that refusal, which an earlier release does not store.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) refusal: Option<Refusal>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) restored: Option<Restored>,
}

/// The facts about a folder that `synod admin restore` has made.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Restored {
    /// The digest of the data that the cluster began with.
    pub(super) digest: String,
    /// The members for which the restore wrote the log. A node's records depend on its role: the master of a
    /// chain gets no data.
    pub(super) first_members: String,
    pub(super) is_finished: bool,
}

impl Meta {
    pub(super) fn read(data: &Path, identity: &Identity) -> Result<Meta, Error> {
        let meta = Some(read_json::<Meta>(data, FILE_NAME)?).filter(|meta| meta.folder == identity.folder);
        Ok(Meta { data: data.to_owned(), folder: identity.folder, ..meta.unwrap_or_default() })
    }

    pub(super) fn write(&self) -> Result<(), Error> {
        write_json(&self.data, FILE_NAME, self).map_err(Error::file(&self.data.join(FILE_NAME)))
    }

    /// Returns the first members that this folder must be used with, if a comparison with peers or a restore
    /// has fixed them.
    pub(super) fn bound_to(&self) -> Option<&str> {
        self.first_members.as_deref().or(self.restored.as_ref().map(|it| &*it.first_members))
    }

    /// Draws the random stamp of this boot, notes the length of the log, and forgets another boot if there
    /// are too many.
    pub(super) fn stamp_boot(&mut self, boot_count: u64, records: u64) {
        // An earlier release has not noted at which boots it heard a peer.
        if self.records_at_boots.is_empty() {
            self.last_boot_with_peers = self.stamps.keys().next_back().copied().unwrap_or(0);
        }
        self.stamps.insert(boot_count, RandomState::new().hash_one(boot_count));
        self.records_at_boots.insert(boot_count, records);

        // The history of an old copy parts from the true one after its last boot with peers. So the boots
        // from there on are kept longest, or the copy would pass once it has booted often enough.
        while self.stamps.len() > MAX_STAMPS {
            let oldest_with_peers = self.stamps.range(..self.last_boot_with_peers).next();
            let previous = self.stamps.range(..boot_count).next_back();
            let Some((&boot, _)) = oldest_with_peers.or(previous) else { return };
            self.stamps.remove(&boot);
            self.records_at_boots.remove(&boot);
        }
    }

    /// Reserves numbers for sessions, and writes the file.
    pub(super) fn reserve_session_numbers(&mut self) -> Result<Range<u64>, Error> {
        let clock = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_micros() as u64);
        let numbers =
            next_session_numbers(self.sessions_below, clock, RandomState::new().hash_one(clock) as u16);
        self.sessions_below = numbers.end;
        self.write().map(|()| numbers)
    }

    /// Stores what a later boot must know of this one. Each fact is written once.
    pub(super) fn note_progress(&mut self, report: &Report, has_heard_peer: bool) -> Result<(), Error> {
        let facts = |meta: &Meta| (meta.is_refilled, meta.may_change_spares, meta.last_boot_with_peers);
        let before = facts(self);
        if has_heard_peer && let Some((&this_boot, _)) = self.stamps.last_key_value() {
            self.last_boot_with_peers = this_boot;
        }
        for need in &report.needs {
            match need {
                Need::Refill { from } => self.is_refilled |= from.is_empty(),
                Need::Leader { .. } => self.may_change_spares |= report.leader.is_some(),
                _ => {}
            }
        }
        if facts(self) == before { Ok(()) } else { self.write() }
    }

    /// Notes that a peer has refused the folder, and returns the error with which the node ends.
    pub(super) fn refuse(&mut self, refusal: Refusal) -> Error {
        let why = refusal.why.clone();
        self.refusal = Some(refusal);
        self.refused = Some(why.clone());
        // The peer's reason matters more to the operator than a failed write, and the peer will refuse the
        // folder again.
        let _ = self.write();
        Error::Refused(why)
    }
}

/// Returns the next range of session numbers, above both the stored limit and the clock. The limit protects
/// against a clock that is set back, and the clock against a folder that is lost or is an old copy: a node
/// uses far less than one number in a microsecond. If both go back, the jitter makes a repeat unlikely.
fn next_session_numbers(sessions_below: u64, clock_micros: u64, jitter: u16) -> Range<u64> {
    let first = sessions_below.max(clock_micros).saturating_add(1 + u64::from(jitter));
    first..first.saturating_add(SESSION_NUMBERS_PER_WRITE)
}

/// Reads a file of the data folder that may be absent. The error advises removing it only if its content is
/// invalid.
pub(super) fn read_json<T: DeserializeOwned + Default>(data: &Path, name: &str) -> Result<T, Error> {
    let path = data.join(name);
    match fs::read(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        bytes => serde_json::from_slice(&bytes.map_err(Error::file(&path))?).map_err(|error| {
            Error::Machine(format!("{}: {error}; remove it to go on without it", path.display()))
        }),
    }
}

/// Replaces a file of the data folder, so that a crash leaves the old one or the new one.
pub(super) fn write_json(data: &Path, name: &str, content: &impl Serialize) -> io::Result<()> {
    let temp_path = data.join(format!("{name}.new"));
    let mut file = fs::File::create(&temp_path)?;
    file.write_all(&serde_json::to_vec(content)?).and_then(|()| file.sync_all())?;
    fs::rename(temp_path, data.join(name))?;
    if cfg!(unix) { fs::File::open(data)?.sync_all() } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn boots_without_peers_do_not_push_out_the_one_that_shows_an_old_copy() {
        let mut meta = Meta::default();
        for boot in 1..=40 {
            meta.stamp_boot(boot, boot * 10);
            meta.last_boot_with_peers = boot;
        }
        assert_eq!(meta.stamps.keys().next(), Some(&9));

        // The peers may know any of these boots, from the folder that this one was copied from.
        for boot in 41..=200 {
            meta.stamp_boot(boot, boot * 10);
            assert!((40..=boot.min(70)).all(|kept| meta.stamps.contains_key(&kept)), "at boot {boot}");
        }
        assert_eq!(meta.records_at_boots.len(), MAX_STAMPS);
        assert_eq!(meta.records_at_boots.range(41..).next(), Some((&41, &410)));
        assert!(meta.stamps.keys().copied().eq((40..=70).chain([200])));
    }

    #[test]
    fn numbers_ascend_if_either_the_folder_or_the_clock_goes_back() {
        let first = next_session_numbers(0, 5_000_000, u16::MAX);
        assert!(next_session_numbers(first.end, 0, 0).start >= first.end, "the clock is set back");
        assert!(
            next_session_numbers(0, 5_100_000, 0).start >= first.end,
            "the folder is lost, and 0.1 s have passed"
        );
        assert!(next_session_numbers(0, 0, 0).start > 0, "no call has the number 0");
    }
}
