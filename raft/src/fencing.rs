//! Fences off a replaced disk, so that it counts in no quorum if its machine boots again beside the
//! replacement (`rejoin.rs`).
//!
//! The entry that admits a disk names it in the [`Members`](crate::Members). As with any members, a server
//! goes by the latest ones in its log, committed or not. It counts no vote, acknowledgement or lease grant of
//! an earlier disk, and not its own vote if it has such a disk. That suffices, although some servers lack the
//! entry:
//!
//! 1. The new disk takes part only after a quorum *without* that server has committed the entry. So each
//!    quorum that contains the old disk also contains another server that has the entry.
//! 2. By the election restriction, a candidate that gets this other server's vote has the entry too, and
//!    ignores the old disk.
//! 3. A leader without the entry has an earlier term than that server, so it commits nothing and confirms no
//!    read. Its lease had ended before a later leader was elected.
//!
//! If the entry is overwritten instead, the new disk has never taken part, and the old one counts again. It
//! may even be the leader that overwrites the entry. So only its replies are fenced, and not its requests.
use alloc::sync::Arc;

use synod_protocol::{DiskId, NodeId, StateMachine};

use crate::{Payload, RaftMessage, Server, node::Role, rpc::Rpc};

impl<S: StateMachine> Server<S> {
    pub(crate) fn is_fenced(&self, from: NodeId, disk: DiskId, message: &RaftMessage<S::Command>) -> bool {
        self.members.disk(from).supersedes(disk) && message.decode().is_counted()
    }

    /// Returns whether this server's own log names a disk that has taken its place.
    pub(crate) fn is_replaced(&self) -> bool {
        self.members.disk(self.id).supersedes(self.disk)
    }

    /// Returns whether this is a replacement disk that the log does not record yet. This includes a disk that
    /// a leader of an earlier release has admitted without recording it.
    pub(crate) fn is_unnamed(&self, server: NodeId, disk: DiskId) -> bool {
        let named = self.members.disk(server);
        disk.number > 0 && disk > named && !named.supersedes(disk)
    }

    /// Returns the entry that admits this disk: members that record it, or a no-op if they already do.
    pub(crate) fn entry_naming(&self, server: NodeId, disk: DiskId) -> Payload<S::Command> {
        if self.is_unnamed(server, disk) {
            Payload::Members(Arc::new(self.members.with_disk(server, disk)))
        } else {
            Payload::NoOp
        }
    }

    /// Returns whether the leader hears from a quorum that includes neither `server` nor any server whose
    /// admission is uncommitted. Otherwise the admission of `server` might never commit, and would only fence
    /// off an old disk that may still save the cluster.
    pub(crate) fn can_commit_without(&self, server: NodeId) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        let answers = |voter| leadership.followers.get(voter).is_some_and(|progress| progress.heard);
        let committed = self.members_at(self.commit_index);
        let counts =
            |voter| voter == self.id || answers(voter) && committed.disk(voter) == self.members.disk(voter);
        self.members.is_quorum(|voter| voter != server && counts(voter))
    }
}

impl<C> Rpc<'_, C> {
    /// Returns whether the message counts towards a quorum, or as a follower's progress.
    fn is_counted(&self) -> bool {
        matches!(
            self,
            Rpc::PreVoteReply { .. }
                | Rpc::RequestVoteReply { .. }
                | Rpc::AppendEntriesReply { .. }
                | Rpc::HeartbeatReply { .. }
                | Rpc::InstallSnapshotReply { .. }
        )
    }
}
