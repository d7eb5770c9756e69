//! A tokio runtime for blocking functions, which also works if its caller is itself a task of tokio.
use std::{panic, thread};

use tokio::runtime::{Handle, Runtime};

use crate::Error;

/// The runtime is `None` only during the drop.
pub(crate) struct BlockingRuntime(Option<Runtime>);

impl BlockingRuntime {
    pub(crate) fn new() -> Result<BlockingRuntime, Error> {
        crate::runtime().map(|runtime| BlockingRuntime(Some(runtime)))
    }

    /// tokio panics if a task blocks on a future, so a task waits for another thread that does.
    pub(crate) fn block_on<F: Future<Output: Send> + Send>(&self, future: F) -> F::Output {
        let run = || self.0.as_ref().expect("it is not dropped yet").block_on(future);
        if Handle::try_current().is_err() {
            return run();
        }
        thread::scope(|scope| scope.spawn(run).join()).unwrap_or_else(|payload| panic::resume_unwind(payload))
    }
}

impl Drop for BlockingRuntime {
    /// A plain drop waits for the runtime's threads, which a task must not do.
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}
