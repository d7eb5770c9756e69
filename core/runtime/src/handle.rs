//! [`ReplicaHandle`]: a program's view of the replica that it embeds.
//!
//! The program's closures must not delay the node, so they run in the caller's task, on a second copy of the
//! state (`handle/mirror.rs`).
use std::{
    fmt,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
    time::Duration,
};

use synod_protocol::{NodeId, StateMachine};
use thiserror::Error;
use tokio::{
    sync::{Mutex, mpsc, oneshot, watch},
    time::{sleep, timeout},
};
use tonic::Status;

use crate::{
    Error,
    client::{DEFAULT_TIMEOUT, MAX_TIMEOUT},
    error::{panic_message, reason},
    spawn_thread,
};

mod mirror;
pub(crate) use mirror::Update;
use mirror::{Applied, Mirror};

/// The pause before a read is tried again, as during an election.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// A leader as one node knows it. The leader of a chain is its head.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Leadership {
    /// The node that leads.
    pub leader: NodeId,
    /// A fencing token: no other node leads in this term, and a leader that replaces this one has a higher
    /// term.
    pub term: u64,
    /// Whether the leader is the handle's own node.
    pub is_local: bool,
}

/// Why a [`ReplicaHandle`] has no result.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[non_exhaustive]
pub enum HandleError {
    /// The node was stopped, or has failed.
    #[error("the node has stopped; if it has failed, `RunningNode::ended` says why")]
    Stopped,
    /// The node is the master of a chain.
    #[error("this node holds no state; read at a server of the chain")]
    NoState,
    /// A linearizable read has timed out. It is safe to read again.
    #[error("the read was not confirmed in time: {0}")]
    Unavailable(String),
    /// The closure has panicked with this message. The node and the handle are unharmed.
    #[error("the closure has panicked: {0}")]
    Panicked(String),
}

pub(crate) type ReadIndexReply = oneshot::Sender<Result<u64, Status>>;

/// The node's end of its handles.
#[doc(hidden)]
pub struct HandleChannels {
    pub(crate) updates: std::sync::mpsc::Sender<Update>,
    pub(crate) reads: mpsc::UnboundedReceiver<ReadIndexReply>,
}

/// Reads the state machine `M` of a node in this process, and follows its leadership. Clones are cheap, and
/// do not keep the node running.
///
/// Closures run in the caller's task, and see only committed commands. Each method is safe to cancel, as in
/// `tokio::select!`.
///
/// Another thread keeps a second copy of the state, which a slow closure makes it clone. If that thread falls
/// behind, commands queue for it without a limit, and changes of leadership wait behind them. On a follower,
/// a wait can take one `heartbeat_interval` longer. Traces show a `read` as a call of some command of `draw`,
/// which is not executed. A chain with eventual reads confirms no `read`.
///
/// The term of Multi-Paxos is 1,000 times the ballot's round plus the node's id, and that of a chain is its
/// epoch. A leader of Raft or Multi-Paxos is deposed when it misses its quorum.
#[derive(Clone)]
#[non_exhaustive]
pub struct ReplicaHandle<M> {
    state: Arc<Mutex<Arc<M>>>,
    applied: watch::Receiver<Applied>,
    leadership: watch::Receiver<Option<Leadership>>,
    /// This channel closes when the node ends.
    reads: mpsc::UnboundedSender<ReadIndexReply>,
    timeout: Duration,
}

impl<M: StateMachine> ReplicaHandle<M> {
    /// Makes a handle for a node that is about to start.
    ///
    /// # Errors
    /// No thread can be started.
    #[doc(hidden)]
    pub fn new() -> Result<(Self, HandleChannels), Error> {
        let (updates, queued_updates) = std::sync::mpsc::channel();
        let (reads, queued_reads) = mpsc::unbounded_channel();
        let mirror = Mirror::<M>::default();
        let handle = ReplicaHandle {
            state: mirror.state.clone(),
            applied: mirror.applied.subscribe(),
            leadership: mirror.leadership.subscribe(),
            reads,
            timeout: DEFAULT_TIMEOUT,
        };

        spawn_thread("mirror", move || mirror.run(queued_updates))?;
        Ok((handle, HandleChannels { updates, reads: queued_reads }))
    }

    /// Sets how long [`read`](Self::read) tries. The default is ten seconds.
    #[must_use]
    pub fn with_timeout(self, timeout: Duration) -> Self {
        ReplicaHandle { timeout: timeout.min(MAX_TIMEOUT), ..self }
    }

    /// Returns the leader that the node knows. That one may have been replaced already, so pass its term to
    /// whatever it acts on.
    pub fn leadership(&self) -> Option<Leadership> {
        if self.reads.is_closed() { None } else { *self.leadership.borrow() }
    }

    /// Waits until [`leadership`](Self::leadership) differs from `known`, and returns it. A short leadership
    /// may be skipped.
    ///
    /// # Errors
    /// The node has stopped.
    pub async fn leadership_changed(
        &self,
        known: Option<Leadership>,
    ) -> Result<Option<Leadership>, HandleError> {
        self.watch(&self.leadership, |current| *current != known).await
    }

    /// Waits until this node leads, and returns its term. With Raft and Multi-Paxos, its state then has all
    /// that earlier leaders committed.
    ///
    /// # Errors
    /// The node has stopped.
    pub async fn elected(&self) -> Result<u64, HandleError> {
        let leadership = self.watch(&self.leadership, |current| own_term(*current).is_some()).await?;
        own_term(leadership).ok_or(HandleError::Stopped)
    }

    /// Waits until this node does not lead in this term, which includes that it has stopped.
    pub async fn deposed(&self, term: u64) {
        let _ = self.watch(&self.leadership, |current| own_term(*current) != Some(term)).await;
    }

    /// Reads linearizably, at a leader or a follower: the state has each command that was acknowledged, or
    /// was read, before this call.
    ///
    /// # Errors
    /// The cluster has not confirmed the read in time, or [`read_local`](Self::read_local) fails.
    pub async fn read<T>(&self, read: impl FnOnce(&M) -> T) -> Result<T, HandleError> {
        let mut obstacle = "no leader has answered".to_owned();
        let caught_up = timeout(self.timeout, self.catch_up(&mut obstacle)).await;
        caught_up.map_err(|_| HandleError::Unavailable(obstacle))??;
        self.read_local(read).await
    }

    /// Reads the state as this node has it, without the network. It may be stale, but it never goes back
    /// while the node runs.
    ///
    /// # Errors
    /// The node has stopped or holds no state, or the closure panics.
    pub async fn read_local<T>(&self, read: impl FnOnce(&M) -> T) -> Result<T, HandleError> {
        self.reach(0).await?;
        let state = self.current_state().await?;
        catch_unwind(AssertUnwindSafe(|| read(&state)))
            .map_err(|panic| HandleError::Panicked(panic_message(&*panic).into()))
    }

    /// Waits, without a timeout, until the condition holds for the local state. It is tested now, and
    /// whenever commands were applied. Commands come in batches, so a condition that holds only briefly may
    /// be missed.
    ///
    /// # Errors
    /// [`read_local`](Self::read_local) fails.
    pub async fn wait_until(&self, mut condition: impl FnMut(&M) -> bool) -> Result<(), HandleError> {
        self.wait_for(|state| condition(state).then_some(())).await
    }

    /// Works like [`wait_until`](Self::wait_until), and returns the first value that `find` gives.
    ///
    /// # Errors
    /// [`read_local`](Self::read_local) fails.
    pub async fn wait_for<T>(&self, mut find: impl FnMut(&M) -> Option<T>) -> Result<T, HandleError> {
        let mut next = 0;
        loop {
            next = self.reach(next).await? + 1;
            if let Some(found) = self.read_local(&mut find).await? {
                return Ok(found);
            }
        }
    }

    async fn current_state(&self) -> Result<Arc<M>, HandleError> {
        if let Ok(state) = self.state.try_lock() {
            return Ok(state.clone());
        }

        // A future that queues for the lock would hold it while it is not polled, so a thread waits instead.
        let state = self.state.clone();
        tokio::task::spawn_blocking(move || state.blocking_lock().clone())
            .await
            .map_err(|_| HandleError::Stopped)
    }

    /// Gets a read index, and waits until the state is there. `obstacle` says what it is waiting for.
    async fn catch_up(&self, obstacle: &mut String) -> Result<u64, HandleError> {
        loop {
            let (reply, answer) = oneshot::channel();
            self.reads.send(reply).map_err(|_| HandleError::Stopped)?;
            match answer.await.map_err(|_| HandleError::Stopped)? {
                Ok(read_index) => {
                    *obstacle = format!("this node has not applied the log up to {read_index}");
                    return self.reach(read_index).await;
                }
                Err(failure) => *obstacle = reason(&failure),
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Waits until the state is at this position or a later one, and returns that.
    async fn reach(&self, position: u64) -> Result<u64, HandleError> {
        match self.watch(&self.applied, |applied| *applied >= Applied::UpTo(position)).await? {
            Applied::UpTo(position) => Ok(position),
            Applied::NotYet | Applied::Never => Err(HandleError::NoState),
        }
    }

    async fn watch<T: Copy>(
        &self,
        values: &watch::Receiver<T>,
        is_awaited: impl FnMut(&T) -> bool,
    ) -> Result<T, HandleError> {
        let mut values = values.clone();
        tokio::select! {
            biased;
            () = self.reads.closed() => Err(HandleError::Stopped),
            value = values.wait_for(is_awaited) => value.map(|it| *it).map_err(|_| HandleError::Stopped),
        }
    }
}

fn own_term(leadership: Option<Leadership>) -> Option<u64> {
    leadership.filter(|it| it.is_local).map(|it| it.term)
}

impl<M> fmt::Debug for ReplicaHandle<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ReplicaHandle").field("timeout", &self.timeout).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::{
        pin::pin,
        task::{Context, Waker},
    };

    use super::*;

    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
    struct Stateless;

    impl StateMachine for Stateless {
        type Command = ();
        type Output = ();
        type Snapshot = ();

        fn apply(&mut self, (): &()) {}

        fn is_read_only((): &()) -> bool {
            true
        }

        fn query(&self, (): &()) {}

        fn snapshot(&self) {}

        fn restore((): &()) -> Stateless {
            Stateless
        }
    }

    #[tokio::test]
    async fn a_read_that_is_not_polled_holds_up_no_other() {
        let (handle, _channels) = ReplicaHandle::<Stateless>::new().expect("a thread starts");
        let applying = handle.state.lock().await;
        let mut neglected = pin!(handle.current_state());
        assert!(neglected.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
        drop(applying);

        assert!(timeout(DEFAULT_TIMEOUT, handle.current_state()).await.is_ok());
    }
}
