//! Turns an assertion that fails inside a node into a violation of the run.
//!
//! A sweep must continue after a panic, without printing a backtrace. So each call into a node catches
//! panics, and a hook, installed on first use, silently stores the message of a panic inside a node on this
//! thread. It passes all other panics, such as those of observers and workloads, to the previous hook.
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Once;

use synod_protocol::{Input, Node, Observer};

thread_local! {
    static IN_NODE: Cell<bool> = const { Cell::new(false) };
    static MESSAGE: RefCell<String> = const { RefCell::new(String::new()) };
}

pub(crate) fn install_hook() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let previous_hook = panic::take_hook();
        panic::set_hook(Box::new(
            move |info| if IN_NODE.get() { store_message(info) } else { previous_hook(info) },
        ));
    });
}

fn store_message(info: &PanicHookInfo<'_>) {
    let message = info.payload_as_str().unwrap_or("a panic without a message");
    let location = info.location().map(|at| format!(" ({}:{})", at.file(), at.line())).unwrap_or_default();
    MESSAGE.set(format!("{message}{location}"));
}

/// Runs code of a node, and catches its panic.
///
/// # Errors
/// Returns the message and source location of the node's panic.
#[inline]
pub fn catch_node_panic<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    IN_NODE.set(true);
    // `AssertUnwindSafe` is sound here: a panic ends the run, so the half-updated node is never used again.
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    IN_NODE.set(false);
    result.map_err(|_| MESSAGE.take())
}

/// Describes the input that a node was handling, with the observer's text if it has one.
#[cold]
pub(crate) fn describe_input<N: Node>(observer: &impl Observer<N>, input: &Input<N>) -> String {
    const MAX_CHARS: usize = 391;
    let description = observer.describe(input).unwrap_or_else(|| input.summary());
    description.chars().take(MAX_CHARS).collect()
}
