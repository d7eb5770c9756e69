//! Stops a node on SIGTERM, SIGINT or the end of its stdin. A thread of its own listens, because the node's
//! thread may hang in an fsync.
use std::{io, process, thread, time::Duration};

use tokio::sync::{mpsc, oneshot};

use super::event_loop::Control;
use crate::{Error, flush_log};

/// The process exits this long after the signal. That loses nothing, because the node survives a crash at any
/// moment.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

const EXIT_ENVIRONMENT_ERROR: i32 = 10;

/// Starts the thread, which asks the event loop to stop when a signal comes. Dropping the returned guard ends
/// the thread.
pub(super) fn listen(
    event_loop: mpsc::UnboundedSender<Control>,
    ends_with_stdin: bool,
) -> Result<oneshot::Sender<()>, Error> {
    let setup_error = |error| Error::Machine(format!("signals cannot be handled: {error}"));
    let runtime = crate::runtime()?;
    let (stop_sender, mut stop_requests) = mpsc::unbounded_channel();
    let (guard, guard_dropped) = oneshot::channel();

    #[cfg(unix)]
    for kind in [tokio::signal::unix::SignalKind::terminate(), tokio::signal::unix::SignalKind::interrupt()] {
        let _runtime_context = runtime.enter();
        let mut signal = tokio::signal::unix::signal(kind).map_err(setup_error)?;
        let stop_sender = stop_sender.clone();
        runtime.spawn(async move { signal.recv().await.map(|()| stop_sender.send(())) });
    }
    if ends_with_stdin {
        thread::spawn(move || {
            let _ = io::copy(&mut io::stdin(), &mut io::sink());
            let _ = stop_sender.send(());
        });
    }

    let shutdown_timed_out = async move {
        stop_requests.recv().await?;
        let _ = event_loop.send(Control::Stop);
        tokio::time::sleep(SHUTDOWN_TIMEOUT).await;
        Some(())
    };
    let watchdog = async move {
        tokio::select! {
            _ = guard_dropped => {}
            Some(()) = shutdown_timed_out => {
                tracing::error!("the node has not shut down in {SHUTDOWN_TIMEOUT:?}, and exits; does its disk hang?");
                flush_log();
                process::exit(EXIT_ENVIRONMENT_ERROR);
            }
        }
    };

    thread::Builder::new()
        .name("signals".into())
        .spawn(move || runtime.block_on(watchdog))
        .map_err(setup_error)?;
    Ok(guard)
}
