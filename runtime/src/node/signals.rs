//! Stops a node on SIGTERM, SIGINT or the end of its stdin. A thread of its own listens, because the node's thread may hang in an fsync.
use std::{io, process, thread, time::Duration};

use tokio::sync::{mpsc, oneshot};

use super::event_loop::Control;
use crate::{Error, flush_log};

/// The process exits this long after the signal. That loses nothing, because the node survives a crash at any moment.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// Listens until the result is dropped.
pub(super) fn listen(
    control: mpsc::UnboundedSender<Control>,
    ends_with_stdin: bool,
) -> Result<oneshot::Sender<()>, Error> {
    let setup_error = |error| Error::Machine(format!("signals cannot be handled: {error}"));
    let runtime = crate::runtime()?;
    let (stop, mut stops) = mpsc::unbounded_channel();
    let (running, ended) = oneshot::channel();
    #[cfg(unix)]
    for kind in [tokio::signal::unix::SignalKind::terminate(), tokio::signal::unix::SignalKind::interrupt()] {
        let _inside = runtime.enter();
        let mut signal = tokio::signal::unix::signal(kind).map_err(setup_error)?;
        let stop = stop.clone();
        runtime.spawn(async move { signal.recv().await.map(|()| stop.send(())) });
    }
    if ends_with_stdin {
        thread::spawn(move || {
            let _ = io::copy(&mut io::stdin(), &mut io::sink());
            let _ = stop.send(());
        });
    }
    let overdue = async move {
        stops.recv().await?;
        let _ = control.send(Control::Stop);
        tokio::time::sleep(SHUTDOWN_TIMEOUT).await;
        Some(())
    };
    let watch = async move {
        tokio::select! {
            _ = ended => {}
            Some(()) = overdue => {
                tracing::error!("the node has not shut down in {SHUTDOWN_TIMEOUT:?}, and exits; does its disk hang?");
                flush_log();
                process::exit(10);
            }
        }
    };
    thread::Builder::new()
        .name("signals".into())
        .spawn(move || runtime.block_on(watch))
        .map_err(setup_error)?;
    Ok(running)
}
