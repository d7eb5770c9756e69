//! The thread that keeps the handles' copy of the state, by applying the commands that have taken effect at
//! the node.
//!
//! A reader shares the copy while its closure runs. If it is slow, the thread goes on with a clone, so that
//! other readers do not wait.
use std::{
    sync::{Arc, mpsc},
    thread,
    time::{Duration, Instant},
};

use synod_protocol::{
    StateMachine,
    host::{AnyValue, typed},
};
use synod_runtime_driver::Charge;
use tokio::sync::{Mutex, watch};

use super::Leadership;

/// The thread looks at this interval whether the readers have finished. A state that is cloned faster than
/// that never waits.
const READER_POLL: Duration = Duration::from_micros(50);

pub(crate) enum Update {
    /// The node has booted, or has installed a snapshot.
    State {
        position: u64,
        state: AnyValue,
    },
    Commands {
        position: u64,
        commands: Vec<AnyValue>,
        _charge: Charge,
    },
    Leadership(Option<Leadership>),
    NoState,
}

/// How far the copy has come. The variants ascend, so that `Never` ends each wait for a position.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Applied {
    #[default]
    NotYet,
    UpTo(u64),
    Never,
}

#[derive(Default)]
pub(super) struct Mirror<M> {
    pub(super) state: Arc<Mutex<Arc<M>>>,
    pub(super) applied: watch::Sender<Applied>,
    pub(super) leadership: watch::Sender<Option<Leadership>>,
    /// How long the last clone took.
    clone_time: Duration,
}

impl<M: StateMachine> Mirror<M> {
    /// Runs until the node has ended, or no handle is left.
    pub(super) fn run(mut self, updates: mpsc::Receiver<Update>) {
        let shared = self.state.clone();
        while !self.applied.is_closed()
            && let Ok(first) = updates.recv()
        {
            // All updates that have queued up share one turn, or a slow reader would cost a clone for each.
            let batch: Vec<_> = [first].into_iter().chain(updates.try_iter()).collect();
            let mut state = shared.blocking_lock();
            for update in batch {
                self.apply(update, &mut state);
            }
        }
    }

    fn apply(&mut self, update: Update, copy: &mut Arc<M>) {
        match update {
            Update::State { position, state } => {
                *copy = state.downcast::<M>().expect("a handle has the type of its node").into();
                self.applied.send_replace(Applied::UpTo(position));
            }
            Update::Commands { position, commands, .. } => {
                for command in commands {
                    self.unshared(copy).apply(typed(&*command));
                }
                self.applied.send_replace(Applied::UpTo(position));
            }
            Update::Leadership(leadership) => _ = self.leadership.send_replace(leadership),
            Update::NoState => _ = self.applied.send_replace(Applied::Never),
        }
    }

    /// Waits for the readers as long as a clone takes, and then clones. That costs at most twice the better
    /// choice.
    fn unshared<'a>(&mut self, copy: &'a mut Arc<M>) -> &'a mut M {
        let began = Instant::now();
        while Arc::strong_count(copy) > 1 {
            if began.elapsed() + READER_POLL < self.clone_time {
                thread::sleep(READER_POLL);
            } else {
                let clone_began = Instant::now();
                *copy = Arc::new(M::clone(copy));
                self.clone_time = clone_began.elapsed();
            }
        }
        Arc::make_mut(copy)
    }
}
