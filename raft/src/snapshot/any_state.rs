//! Snapshots of states that JSON cannot express, such as a map whose keys are tuples, and the snapshot with
//! which a restored cluster begins.
use alloc::{string::String, sync::Arc};

use synod_protocol::{Replicated, Shared, StateMachine};
use synod_protocol_codec as codec;

use super::{State, checksum};
use crate::{Index, LastLog, Members, Server, Settings, Snapshot, SnapshotHead, Term, sessions::Expiry};

impl<S: StateMachine> Server<S> {
    /// Makes a snapshot in a binary form. Returns `None` if that does not survive a round trip either, or if
    /// the codec has chosen JSON.
    pub(super) fn make_binary_snapshot(&self) -> Option<Snapshot> {
        let text = encode(&self.replicated, &self.expiry).ok().filter(|text| codec::is_binary_text(text))?;
        let (last, members) = (self.log().up_to(self.last_applied), self.members_at(self.last_applied));
        Some(Snapshot::of_text(text, &self.settings, last, members.clone()))
    }
}

impl Snapshot {
    /// Makes the snapshot of a new cluster that begins with this state, as if it were the result of one entry
    /// of term 1.
    ///
    /// # Errors
    /// The state does not read back from a snapshot.
    #[doc(hidden)]
    pub fn first<S: StateMachine>(machine: &S, settings: &Settings) -> Result<Snapshot, String> {
        let text = encode(&Replicated::new(machine.clone()), &Expiry::default())?;
        let last = LastLog { last_log_term: Term(1), last_log_index: Index(1) };
        Ok(Snapshot::of_text(text, settings, last, Arc::new(Members::new(&settings.members, &[]))))
    }

    pub(super) fn of_text(
        text: String,
        settings: &Settings,
        last: LastLog,
        members: Arc<Members>,
    ) -> Snapshot {
        let (bytes, checksum) = (text.len(), checksum(&text));
        let head = SnapshotHead { cluster: settings.cluster, last, members, bytes, checksum };
        Snapshot { head: Arc::new(head), state: Shared::new(text) }
    }
}

pub(super) fn encode<S: StateMachine>(replicated: &Replicated<S>, expiry: &Expiry) -> Result<String, String> {
    let state = State { replicated: replicated.image(), expiry: expiry.clone() };
    let text = codec::to_text_if(&state, &|read| Replicated::restore(&read.replicated) == *replicated)?;
    // Compaction is irreversible, so the text is checked with the same decoder that a restart uses.
    codec::from_text_strictly::<State<S>>(&text)?;
    Ok(text)
}
