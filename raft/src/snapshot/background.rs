//! Snapshots on a real node's other thread (dissertation §5.1.1). The server pauses only to clone its state.
use alloc::{boxed::Box, sync::Arc};
use core::{ops::Range, task::Poll, time::Duration};

use synod_protocol::{Effects, StateMachine, host::Host};

use super::any_state::encode;
use crate::{Index, RaftEvent, Record, Server, Snapshot, Timer};

/// The server looks for the job's result at this interval.
const POLL: Range<Duration> = Duration::from_millis(10)..Duration::from_millis(10);

/// A longer snapshot stays out of the write-ahead log, where all later entries would wait for it.
const MAX_LOGGED_BYTES: usize = 64 << 10;

/// The result of the job.
struct Encoded {
    index: Index,
    /// This is `None` if the state does not read back.
    snapshot: Option<Snapshot>,
}

impl<S: StateMachine> Server<S> {
    /// Begins, awaits or ends a snapshot. Returns `false` if there is none for the host to take.
    pub(crate) fn snapshot_in_background(&mut self, out: &mut Effects<Self>) -> bool {
        let Some(host) = out.host() else { return false };
        match host.poll_job() {
            None if !self.is_snapshot_due() || self.piece_bytes().is_some() => return false,
            None => {
                self.begin_encoding(host);
                out.set_timer(Timer::Snapshot, POLL);
            }
            Some(Poll::Pending) => out.set_timer(Timer::Snapshot, POLL),
            Some(Poll::Ready(result)) => {
                self.store_encoded(*result.downcast().expect("the server has no other job"), out);
                self.plan_snapshot(out);
            }
        }
        true
    }

    fn begin_encoding(&mut self, host: &dyn Host) {
        self.applied_bytes = 0;
        let index = self.last_applied;
        let last = self.log().up_to(index);
        let members = self.members_at(index).clone();
        let settings = self.settings.clone();
        let replicated = self.replicated.clone();
        let expiry = self.expiry.clone();

        host.start_job(Box::new(move || {
            let text = encode(&replicated, &expiry).ok();
            let snapshot = text.map(|text| Snapshot::of_text(text, &settings, last, members));
            Box::new(Encoded { index, snapshot })
        }));
    }

    /// Spec: RaftSnapshots!TakeSnapshot · §7
    fn store_encoded(&mut self, Encoded { index, snapshot }: Encoded, out: &mut Effects<Self>) {
        let Some(snapshot) = snapshot else { return self.fail_snapshot(index, out) };
        // The leader's snapshot may have been installed meanwhile.
        if index <= self.log().snapshot_index() {
            return out.discard(Arc::new(snapshot));
        }

        // For a large snapshot, the write-ahead log gets an empty append as a stand-in. After a crash before
        // the next checkpoint, the server recovers the uncompacted entries instead.
        let bytes = snapshot.head.bytes;
        if bytes > MAX_LOGGED_BYTES {
            out.set_stand_in(Record::Append { after: self.log().last_index(), entries: Arc::from([]) });
        }

        let base = self.first_needed().min(index);
        out.note(RaftEvent::TookSnapshot { index, base, bytes });
        self.keep_what_is_being_sent(out);
        self.persistent.write(Record::Snapshot { snapshot, base }, out);
        self.free_abandoned_state(out);
    }
}
