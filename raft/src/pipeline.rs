//! Batching and pipelining (dissertation §10.2.2): a leader sends many entries in a message, and several
//! messages before the first reply.
use alloc::sync::Arc;

use synod_protocol::{Data, Effects, StateMachine, flow::fitting};

use crate::{Entry, Index, Log, Server, Settings, node::Role};

/// The batch of entries that was last appended, or copied from the log for sending. Followers usually lack
/// the same entries.
pub(crate) struct Batch<C> {
    pub(crate) after: Index,
    pub(crate) bytes: usize,
    pub(crate) entries: Arc<[Entry<C>]>,
}

impl<S: StateMachine> Server<S> {
    /// Replicates to the follower at this position in the list.
    pub(crate) fn replicate_to(
        &mut self,
        follower: usize,
        batch: &mut Option<Batch<S::Command>>,
        out: &mut Effects<Self>,
    ) {
        let log = &self.persistent.log;
        while let Role::Leader(leadership) = &mut self.role
            && let Some((peer, progress)) = leadership.followers.at(follower)
            && progress.next_index <= log.last_index()
            && progress.has_room(&self.settings)
            && progress.sending.is_none()
        {
            let previous = progress.next_index.previous();
            assert!(previous >= progress.match_index, "Progress: no acknowledged entry is sent again");
            if previous < log.base() {
                return self.ask_about_snapshot(peer, out);
            }

            // The batch of the previous follower is reused if this one lacks the same entries.
            batch.take_if(|batch| batch.after != previous);
            let batch = batch.get_or_insert_with(|| Batch::cut(log, previous, &self.settings));
            let up_to = previous.plus(batch.entries.len());

            progress.in_flight.push_back((up_to, batch.bytes));
            if !progress.probing {
                progress.next_index = up_to.next();
            }
            self.send_append(peer, previous, batch.entries.clone(), out);
        }
    }
}

impl<C: Data> Batch<C> {
    /// Returns as many entries after this index as fit into a message, and at least one.
    fn cut(log: &Log<C>, after: Index, settings: &Settings) -> Self {
        let entries = log.slice(after, after.plus(settings.max_entries_per_append));
        let max_bytes = settings.max_bytes_per_message.unwrap_or(usize::MAX);
        let (count, bytes) = fitting(entries.iter().map(Entry::weight), max_bytes);
        Batch { after, bytes, entries: entries[..count].into() }
    }
}
