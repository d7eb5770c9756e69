//! Snapshots of a large state: taking one costs no time in proportion to its bytes.
//!
//! The image shares its data with the state machine, and the disk need not write it, because it follows from
//! the previous snapshot and the votes. The disk writes a [`Record::ShortSnapshot`], and executes those votes
//! again when it reads the record at boot.
use alloc::{sync::Arc, vec::Vec};

use synod_protocol::{Effects, Replicated, StateMachine, flow::fitting};

use super::{Acceptor, MultiPaxos, Record, Schedule, Slot, Snapshot, Value, learner::execute_call};

/// A state is large if its [`StateMachine::size`] exceeds this.
const LARGE_BYTES: usize = 1 << 20;

/// The approximate size of a session in a snapshot.
const SESSION_BYTES: usize = 64;

/// Taking the snapshot of a large state needs no encoding, so one is already due when the log exceeds a
/// quarter of the snapshot's size. This bounds the log's memory.
pub(crate) const SNAPSHOT_RATE: usize = 4;

/// Before a leader resends a snapshot, it waits one heartbeat per this many bytes.
pub(crate) const BYTES_PER_HEARTBEAT: usize = 2 << 20;

/// Returns the bytes of the state and its sessions, if the state is large.
pub(crate) fn large_size<S: StateMachine>(
    state: &Replicated<S>,
    out: &Effects<MultiPaxos<S>>,
) -> Option<usize> {
    let size = state.state_machine().size()?;
    if size <= out.threshold("large_bytes", LARGE_BYTES) {
        return None;
    }
    Some(size.saturating_add(state.sessions().len().saturating_mul(SESSION_BYTES)))
}

/// Returns the form of a `LargeSnapshot` without its image, or `None` for another record. It keeps the
/// schedule, which depends on settings that may differ at the next boot.
pub(crate) fn shortened<S: StateMachine>(record: &Record<S>) -> Option<Record<S>> {
    let Record::LargeSnapshot { snapshot, cut } = record else { return None };
    let schedule = Arc::new(snapshot.schedule.clone());
    Some(Record::ShortSnapshot { through: snapshot.through, schedule, cut: *cut })
}

/// Recomputes the snapshot of a [`Record::ShortSnapshot`], by executing the votes that precede the record.
///
/// The record itself shows that the votes up to its slot are chosen, although `acceptor.chosen` may lag.
/// Returns `None` for another record, or if a vote is missing.
pub(crate) fn expanded<S: StateMachine>(acceptor: &Acceptor<S>, record: &Record<S>) -> Option<Record<S>> {
    let Record::ShortSnapshot { through, schedule, cut } = record else { return None };

    // The image depends on which calls were reconfigurations, because they use up their numbers, but not on
    // their outcomes. So a scratch schedule only remembers the calls, and the record supplies the real one.
    let (after, mut replicated, mut scratch_schedule) = match acceptor.snapshot.as_deref() {
        Some(previous) => (previous.through, Replicated::restore(&previous.image), previous.schedule.clone()),
        None => (Slot::ZERO, Replicated::default(), schedule.without_calls()),
    };
    if *through <= after {
        return None;
    }

    for slot in after.then_to(*through) {
        if let Value::Command { client, number, command } = &acceptor.votes.get(&slot)?.value {
            let call = (*client, *number);
            execute_call(&mut replicated, &mut scratch_schedule, call, command, |schedule, change| {
                schedule.remember_call(call, change, slot)
            });
        }
    }

    let snapshot =
        Snapshot { through: *through, schedule: Schedule::clone(schedule), image: replicated.image() };
    Some(Record::LargeSnapshot { snapshot: Arc::new(snapshot), cut: *cut })
}

/// Splits the acceptor for a checkpoint: into a base, the parts of a large image, and runs of votes of one
/// ballot. No record has much more than a megabyte. Returns `None` if the whole acceptor is that small.
pub(crate) fn split<S: StateMachine>(acceptor: &Acceptor<S>) -> Option<(Acceptor<S>, Vec<Record<S>>)> {
    const MAX_VOTES: usize = 256;
    let mut base = acceptor.without_votes();
    let mut records = Vec::new();

    if let Some(snapshot) = &mut base.snapshot
        && S::default().size().is_some()
        && let Some(parts) = Replicated::restore(&snapshot.image).parts()
    {
        Arc::make_mut(snapshot).image = Replicated::default().image();
        records.extend(parts.into_iter().map(|part| Record::ImagePart(Arc::new(part))));
    }

    let votes: Vec<_> = acceptor.cast_votes().collect();
    let vote_bytes: usize = votes.iter().map(|(_, vote)| vote.value.weight()).sum();
    if records.is_empty() && votes.len() <= MAX_VOTES && vote_bytes <= LARGE_BYTES {
        return None;
    }

    let runs = votes
        .chunk_by(|(slot, vote), (next, next_vote)| slot.next() == **next && vote.ballot == next_vote.ballot);
    for mut run in runs {
        while let Some(&(&first, first_vote)) = run.first() {
            let weights = run.iter().take(MAX_VOTES).map(|(_, vote)| vote.value.weight());
            let (count, _) = fitting(weights, LARGE_BYTES);
            let values = run[..count].iter().map(|(_, vote)| vote.value.clone()).collect();
            records.push(Record::Voted { ballot: first_vote.ballot, first, values, chosen: acceptor.chosen });
            run = &run[count..];
        }
    }

    // Replaying a vote sets `promised` to that vote's ballot, so the last record restores the real promise.
    records.push(Record::Promised(acceptor.promised));
    Some((base, records))
}
