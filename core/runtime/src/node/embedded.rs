//! [`RunningNode`]: a node inside another program. It runs on threads of its own, and leaves signals, stdin and logging to that program.
use std::{
    sync::Weak,
    thread,
    time::{Duration, Instant},
};

use synod_runtime_log::Folder;
use tokio::sync::{mpsc, oneshot};

use super::event_loop::Control;
use crate::{Error, handle::HandleChannels};

/// A node that has ended waits this long for a snapshot that is still being written.
const UNLOCK_WITHIN: Duration = Duration::from_secs(10);

/// A node that runs in this process. Dropping the handle shuts the node down, without waiting for that.
#[must_use = "the node shuts down when its handle is dropped"]
#[non_exhaustive]
pub struct RunningNode {
    control: mpsc::UnboundedSender<Control>,
    /// This is `None` once the result has been returned.
    result: Option<oneshot::Receiver<Result<(), Error>>>,
}

/// The node's end of a [`RunningNode`].
#[doc(hidden)]
pub struct EmbeddedChannels {
    pub(super) control: (mpsc::UnboundedSender<Control>, mpsc::UnboundedReceiver<Control>),
    /// Tells the program that the node has started.
    pub(super) listens: oneshot::Sender<()>,
    /// The node publishes its state through these, if the program wants a handle on it.
    pub handle: Option<HandleChannels>,
}

/// The program may start the node again at once, and then needs the folder's lock.
pub(super) fn wait_until_unlocked(folder: &Weak<dyn Folder>) {
    let began = Instant::now();
    while folder.strong_count() > 0 && began.elapsed() < UNLOCK_WITHIN {
        thread::sleep(Duration::from_millis(5));
    }
}

impl RunningNode {
    /// Calls `serve` on a new thread, and returns when the node listens.
    ///
    /// # Errors
    /// The node cannot start.
    #[doc(hidden)]
    pub async fn spawn(
        serve: impl FnOnce(EmbeddedChannels) -> Result<(), Error> + Send + 'static,
    ) -> Result<RunningNode, Error> {
        let (control, controls) = mpsc::unbounded_channel();
        let (listens, listening) = oneshot::channel();
        let (ends, result) = oneshot::channel();
        let embedding = EmbeddedChannels { control: (control.clone(), controls), listens, handle: None };
        crate::spawn_thread("node", move || drop(ends.send(serve(embedding))))?;
        let mut node = RunningNode { control, result: Some(result) };
        if listening.await.is_err() {
            node.ended().await?;
        }
        Ok(node)
    }

    /// Shuts the node down as SIGTERM does, and waits until its port and its data folder are free. A Raft
    /// leader first hands over.
    ///
    /// # Errors
    /// The node had failed, and [`ended`](RunningNode::ended) has not reported that yet.
    pub async fn stop(mut self) -> Result<(), Error> {
        let _ = self.control.send(Control::Stop);
        self.ended().await
    }

    /// Waits until the node ends by itself, which it does only if it fails. This is safe to cancel, as in
    /// `tokio::select!`.
    ///
    /// # Errors
    /// The node's disk has failed, a peer has refused its data folder, or its state machine has panicked.
    pub async fn ended(&mut self) -> Result<(), Error> {
        let Some(result) = &mut self.result else { return Ok(()) };
        let result = result.await;
        self.result = None;
        result.unwrap_or_else(|_| Err(Error::Machine("the node has panicked".into())))
    }
}

impl Drop for RunningNode {
    fn drop(&mut self) {
        let _ = self.control.send(Control::Stop);
    }
}

impl std::fmt::Debug for RunningNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RunningNode").finish_non_exhaustive()
    }
}
