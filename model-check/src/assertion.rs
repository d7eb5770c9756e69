//! Turns an assertion that fails inside a node into a violation, which a check reports like any other.
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Once;

thread_local! {
    static IN_NODE: Cell<bool> = const { Cell::new(false) };
    static MESSAGE: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Installs a hook that silences panics inside a node, and passes all others to the previous hook.
pub(crate) fn install_hook() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let others = panic::take_hook();
        panic::set_hook(Box::new(move |info| if IN_NODE.get() { store_message(info) } else { others(info) }));
    });
}

fn store_message(info: &PanicHookInfo<'_>) {
    let message = info.payload_as_str().unwrap_or("a panic without a message");
    let place = info.location().map(|at| format!(" ({}:{})", at.file(), at.line())).unwrap_or_default();
    MESSAGE.set(format!("{message}{place}"));
}

/// # Errors
/// Returns the message and source location of the node's panic.
pub(crate) fn catch_node_panic<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    IN_NODE.set(true);
    // Unwinding is safe, because no state is built from a node that panicked.
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    IN_NODE.set(false);
    result.map_err(|_| MESSAGE.take())
}
