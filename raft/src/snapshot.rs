//! Snapshots and compaction (§7): each server replaces applied entries by the state that they lead to.
//!
//! A snapshot is due when the entries since the last one have more bytes than that snapshot (dissertation
//! §5.1.3). So the time for snapshots is in proportion to what clients write, and the disk holds a few times
//! the state, however large that is.
//!
//! This file takes a snapshot in one step, as JSON. `large_state.rs` takes that of a large state in many
//! steps, and `snapshot/background.rs` that of a user's state on another thread of a real node.
use alloc::{string::String, sync::Arc};
use core::{hash::Hasher, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::{Digest, Effects, Image, Replicated, Shared, StateMachine};

use crate::{
    Entry, Index, LastLog, Members, RaftEvent, Record, Server, Term, Timer, followers::Progress, node::Role,
    sessions::Expiry,
};

mod any_state;
mod background;

/// The replicated state after some entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Snapshot {
    /// Says which entries the snapshot replaces, and how to verify its state.
    pub head: Arc<SnapshotHead>,
    /// The state machine and the sessions, as JSON. Without the sessions, a call that is tried again would
    /// take effect twice. A snapshot in pieces has an empty text here, and its content is in
    /// [`Log::pieces`](crate::Log::pieces).
    pub state: Shared<String>,
}

/// A snapshot's metadata, which is known before all data has arrived. Servers that take one at the same index
/// have equal heads.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SnapshotHead {
    /// The cluster's id. A server refuses the snapshots of another cluster.
    pub cluster: u64,
    /// lastIncludedIndex and lastIncludedTerm of Figure 13.
    pub last: LastLog,
    /// The members as of that entry.
    pub members: Arc<Members>,
    /// The length of the state, or the weight of its pieces.
    pub bytes: usize,
    /// The digest of the state, or that of the offsets where its pieces end.
    pub checksum: u64,
}

/// The state that decides whether a leader keeps entries for a follower that is behind its last snapshot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Lag {
    /// The follower's smallest backlog at a snapshot since it fell behind: whether it lacked a snapshot, and
    /// then how many entries.
    best: (bool, u64),
    /// The number of snapshots that the leader has taken since then.
    snapshots_without_gain: usize,
    /// The last snapshot whose transfer the follower has begun. It is reset when the follower has no backlog
    /// at a snapshot.
    transfer: Option<Index>,
}

#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
struct State<S: StateMachine> {
    replicated: Image<S>,
    expiry: Expiry,
}

impl Snapshot {
    /// Returns the last entry that it replaces.
    pub fn index(&self) -> Index {
        self.head.last.last_log_index
    }

    pub(crate) fn in_pieces(head: Arc<SnapshotHead>) -> Snapshot {
        Snapshot { head, state: Shared::new(String::new()) }
    }

    /// Returns whether the content is in [`Log::pieces`](crate::Log::pieces), and not in `state`.
    pub(crate) fn is_in_pieces(&self) -> bool {
        self.state.is_empty()
    }

    /// Decodes the state. Returns `None` if the snapshot is damaged, or belongs to another state machine.
    pub(crate) fn read<S: StateMachine>(&self) -> Option<(Replicated<S>, Expiry)> {
        if checksum(&self.state) != self.head.checksum {
            return None;
        }
        self.decode().ok()
    }

    /// Refuses a field that the state machine does not know: a server of an older program would drop a part
    /// of the state.
    pub(crate) fn decode<S: StateMachine>(&self) -> Result<(Replicated<S>, Expiry), String> {
        let state: State<S> = synod_protocol_codec::from_text_strictly(&self.state)?;
        Ok((Replicated::restore(&state.replicated), state.expiry))
    }
}

impl SnapshotHead {
    /// Returns whether a correct leader of this term could have sent it. No real log comes near the maximum
    /// index.
    pub(crate) fn is_well_formed(&self, term: Term) -> bool {
        (Term(1)..=term).contains(&self.last.last_log_term)
            && self.last.last_log_index < Index(u64::MAX / 2)
            && self.members.is_well_formed()
    }
}

fn checksum(state: &str) -> u64 {
    let mut digest = Digest::new(0);
    digest.write(state.as_bytes());
    digest.finish()
}

impl<S: StateMachine> Server<S> {
    /// A snapshot is taken in a step of its own, so that the replies for the entries that made it due do not
    /// wait for it.
    pub(crate) fn plan_snapshot(&self, out: &mut Effects<Self>) {
        if self.is_snapshot_due() {
            out.set_timer(Timer::Snapshot, Duration::ZERO..Duration::ZERO);
        }
    }

    fn is_snapshot_due(&self) -> bool {
        // A requested compaction is due whatever the sizes are, once there is something new to snapshot.
        if self.log().base() < self.requested_base() {
            return self.log().snapshot_index() < self.last_applied && !self.is_cutting();
        }

        let Some(min_bytes) = self.settings.snapshot_after_bytes else { return false };
        let due_after_bytes =
            self.log().snapshot().map_or(0, |snapshot| snapshot.head.bytes) / self.snapshot_rate();
        // Compaction copies the entries that stay. So while a long log is being applied, a snapshot waits
        // until it would drop at least as many committed entries as it keeps.
        let dropped = self.last_applied.0 - self.log().base().0;
        let staying = self.commit_index.0 - self.last_applied.0;

        self.applied_bytes >= min_bytes
            && self.applied_bytes > due_after_bytes
            && dropped >= staying
            && !self.is_cutting()
    }

    /// Spec: RaftSnapshots!TakeSnapshot · §7
    pub(crate) fn take_snapshot(&mut self, out: &mut Effects<Self>) {
        // The same timer drives the steps of a large snapshot that is already in progress.
        if !self.is_snapshot_due() {
            return self.cut_pieces(out);
        }

        self.applied_bytes = 0;
        if let Some(piece_bytes) = self.piece_bytes() {
            return self.begin_pieces(piece_bytes, out);
        }

        let index = self.last_applied;
        let Some(snapshot) = self.make_snapshot().or_else(|| self.make_binary_snapshot()) else {
            return self.fail_snapshot(index, out);
        };

        let base = self.first_needed();
        assert!(base <= index, "State Machine Safety: a log drops only the entries that its snapshot covers");
        out.note(RaftEvent::TookSnapshot { index, base, bytes: snapshot.head.bytes });
        self.keep_what_is_being_sent(out);
        self.persistent.write(Record::Snapshot { snapshot, base }, out);
        self.free_abandoned_state(out);
    }

    /// Compaction is irreversible, so a snapshot counts only if it reads back as the very same state. JSON
    /// cannot carry a map whose keys are tuples, nor tell `Some(None)` from `None`.
    fn make_snapshot(&self) -> Option<Snapshot> {
        let state = State { replicated: self.replicated.image(), expiry: self.expiry.clone() };
        let state = serde_json::to_string(&state).ok()?;

        let head = SnapshotHead {
            cluster: self.settings.cluster,
            last: self.log().up_to(self.last_applied),
            members: self.members_at(self.last_applied).clone(),
            bytes: state.len(),
            checksum: checksum(&state),
        };

        let snapshot = Snapshot { head: Arc::new(head), state: Shared::new(state) };
        snapshot.read().is_some_and(|(read, _)| read == self.replicated).then_some(snapshot)
    }

    /// Returns the index after which entries stay. A leader keeps the entries that a follower lacks in two
    /// cases:
    ///
    /// 1. The follower is no further behind than the last snapshot. Otherwise the slowest one would get each
    ///    snapshot in place of a few entries.
    /// 2. Its backlog is the smallest so far. A follower that has begun a transfer may also go a few
    ///    snapshots without gain. Otherwise each transfer under load would be abandoned for a newer snapshot.
    ///
    /// Chunks travel one at a time, and entries `max_appends_in_flight` messages at a time. So a follower
    /// that can keep up with the log receives a snapshot while the leader takes about that many. It gets
    /// twice as long, and two more snapshots for the first and the last message. A slower follower could
    /// never catch up, and must not make the leader's log grow. Nor does any follower keep more bytes in the
    /// log than twice the snapshot has, plus eight times `max_bytes_in_flight`.
    pub(crate) fn first_needed(&mut self) -> Index {
        let base = self.log().base();
        let last_snapshot = self.log().snapshot_index();
        let applied = self.last_applied;
        // This is the allowance derived above, 2n + 2 snapshots for n messages in flight. It is scaled up for
        // snapshots in pieces, which are taken more often.
        let patience =
            self.settings.max_appends_in_flight.saturating_add(1).saturating_mul(2 * self.snapshot_rate());
        let log = &self.persistent.log;
        let snapshot_bytes = log.snapshot().map_or(0, |snapshot| snapshot.head.bytes);
        let window = self.settings.max_bytes_in_flight.unwrap_or(usize::MAX);
        let max_bytes = window.saturating_mul(8).saturating_add(2 * snapshot_bytes);
        let fits = |after| log.slice(after, applied).iter().map(Entry::weight).sum::<usize>() <= max_bytes;
        let Role::Leader(leadership) = &mut self.role else { return applied };

        let mut needed = applied;
        for Progress { sending, match_index, lag, .. } in leadership.followers.iter_mut() {
            // A follower that is being sent a snapshot will need the entries after that snapshot.
            let will_have = sending.as_ref().map_or(*match_index, |sending| sending.snapshot.index());
            // Backlogs compare as pairs, so needing a snapshot is worse than lacking any number of entries.
            let backlog = (sending.is_some(), applied.0.saturating_sub(will_have.0));
            let transfer =
                sending.as_ref().filter(|sending| sending.sent > 0).map(|sending| sending.snapshot.index());
            let is_close = will_have >= last_snapshot;

            // The follower lacks nothing, or has begun to receive a newer snapshot, so its record starts
            // afresh.
            if backlog == (false, 0) || transfer > lag.transfer {
                *lag = Lag { best: backlog, snapshots_without_gain: 0, transfer };
            } else if backlog <= lag.best || (is_close && sending.is_none()) {
                lag.best = backlog;
                lag.snapshots_without_gain = 0;
            } else {
                lag.snapshots_without_gain += 1;
            }

            // Only a follower that has begun a transfer may go several snapshots without gain.
            let limit = if lag.transfer.is_some() { patience } else { 1 };
            let may_catch_up = lag.snapshots_without_gain < limit;
            if is_close || (may_catch_up && will_have >= base && fits(will_have)) {
                needed = needed.min(will_have);
            }
        }
        needed.max(self.requested_base())
    }

    /// Continues from `state`, which is the content of the log's snapshot.
    pub(crate) fn restore(&mut self, state: (Replicated<S>, Expiry)) {
        (self.replicated, self.expiry) = state;
        self.commit_index = self.log().snapshot_index();
        self.last_applied = self.commit_index;
        self.applied_bytes = 0;
    }
}
