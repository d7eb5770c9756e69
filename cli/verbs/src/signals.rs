//! Ctrl-C, and the other ways to end a program from outside.
use std::io;

/// Has this called whenever somebody wants the program to end: by Ctrl-C, by SIGTERM, with which a cluster of machines ends a job, or by
/// closing its terminal.
///
/// # Errors
/// The operating system does not let us; then a signal ends the program at once.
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

/// Was this program started to go on when its terminal is closed, as `nohup` does it? Then SIGHUP is ignored, and a handler of ours would
/// undo that. A child inherits what is ignored, so a shell can tell: it is still there after the signal.
#[cfg(unix)]
fn outlives_its_terminal() -> bool {
    use std::process::{Command, Stdio};
    let mut shell = Command::new("sh");
    shell.args(["-c", "kill -HUP $$"]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    shell.status().is_ok_and(|status| status.success())
}

/// Has this called on Ctrl-C, and when the window is closed.
///
/// # Errors
/// The operating system does not let us; then Ctrl-C ends the program at once.
#[cfg(not(unix))]
pub(crate) fn on_each(handler: impl FnMut() + Send + 'static) -> io::Result<()> {
    ctrlc::set_handler(handler).map_err(io::Error::other)
}
