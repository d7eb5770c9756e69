//! Catches an assertion that fails inside a node, so that a harness can report it as a violation.
//!
//! A sweep must continue after a panic, without printing a backtrace. So each call into a node catches
//! panics, and a hook silently stores the message of a panic inside a node on this
//! thread. It passes all other panics, such as those of observers and workloads, to the previous hook.
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Once;

/// A panic that was caught.
#[derive(Clone, Debug, Default)]
pub struct Panic {
    /// The text that was given to `panic!` or `assert!`.
    pub message: String,
    /// The source file and line: `src/lib.rs:12`.
    pub location: Option<String>,
}

thread_local! {
    static IN_NODE: Cell<bool> = const { Cell::new(false) };
    static CAUGHT: Cell<Option<Panic>> = const { Cell::new(None) };
}

/// Installs the hook. A harness calls this before a run, so that no step pays for it.
pub fn install_hook() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let previous_hook = panic::take_hook();
        panic::set_hook(Box::new(move |info| if IN_NODE.get() { store(info) } else { previous_hook(info) }));
    });
}

fn store(info: &PanicHookInfo<'_>) {
    let message = info.payload_as_str().unwrap_or("a panic without a message");
    let location = info.location().map(|at| format!("{}:{}", at.file(), at.line()));
    CAUGHT.set(Some(Panic { message: message.to_owned(), location }));
}

/// Runs code of a node, and catches its panic.
///
/// # Errors
/// Returns the message and source location of the node's panic.
#[inline]
pub fn catch_node_panic<T>(run: impl FnOnce() -> T) -> Result<T, Panic> {
    IN_NODE.set(true);
    // `AssertUnwindSafe` is sound here: a panic ends the run, so the half-updated node is never used again.
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    IN_NODE.set(false);
    result.map_err(|_| CAUGHT.take().unwrap_or_default())
}
