//! Handles Ctrl-C and the other termination signals.
use std::io;

/// Calls the handler on each Ctrl-C, on SIGTERM, with which a batch system ends a job, and when the terminal
/// is closed.
///
/// # Errors
/// The handler cannot be installed. A signal then ends the program at once.
#[cfg(unix)]
pub(crate) fn on_each(mut handler: impl FnMut() + Send + 'static) -> io::Result<()> {
    use signal_hook::{
        consts::{SIGHUP, SIGINT, SIGTERM},
        iterator::Signals,
    };
    let mut signals = Signals::new([SIGINT, SIGTERM])?;
    if !outlives_its_terminal() {
        signals.handle().add_signal(SIGHUP)?;
    }
    std::thread::Builder::new().name("signals".into()).spawn(move || {
        for _ in signals.forever() {
            handler();
        }
    })?;
    Ok(())
}

/// Returns whether SIGHUP is ignored, as under `nohup`. A handler would undo that. A child inherits ignored
/// signals, so the test is whether a shell survives the signal.
#[cfg(unix)]
fn outlives_its_terminal() -> bool {
    use std::process::{Command, Stdio};
    let mut shell = Command::new("sh");
    shell.args(["-c", "kill -HUP $$"]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    shell.status().is_ok_and(|status| status.success())
}

/// Calls the handler on Ctrl-C, and when the window is closed.
///
/// # Errors
/// The handler cannot be installed. Ctrl-C then ends the program at once.
#[cfg(not(unix))]
pub(crate) fn on_each(handler: impl FnMut() + Send + 'static) -> io::Result<()> {
    ctrlc::set_handler(handler).map_err(io::Error::other)
}
