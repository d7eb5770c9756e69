//! Starts the threads that translate and evaluate, which recurse deeply and so need large stacks.
use std::{cell::Cell, fs, path::Path, thread};

use crate::translate::{SpecError, first_line_of};

const MAX_STACK_BYTES: usize = 256 << 20;
const MIN_STACK_BYTES: usize = 2 << 20;

/// A stack counts in full against `ulimit -v`, although little of it is ever touched. So it takes at most one
/// in this many bytes.
const SHARE_OF_ADDRESS_SPACE: usize = 16;

thread_local! {
    static HAS_DEEP_STACK: Cell<bool> = const { Cell::new(false) };
}

/// Returns the bytes that `ulimit -v` allows, where Linux tells them.
fn address_space() -> usize {
    let limits = fs::read_to_string("/proc/self/limits").unwrap_or_default();
    let row = limits.lines().find_map(|line| line.strip_prefix("Max address space"));
    row.and_then(|row| row.split_whitespace().next()?.parse().ok()).unwrap_or(usize::MAX)
}

pub(crate) fn stack_bytes() -> usize {
    (address_space() / SHARE_OF_ADDRESS_SPACE).clamp(MIN_STACK_BYTES, MAX_STACK_BYTES)
}

/// The stacks of a search may take a quarter of the address space, which leaves room for its states.
pub(crate) fn max_threads() -> usize {
    address_space() / 4 / stack_bytes()
}

/// Runs recursive work on a large stack. A panic in it gives no verdict, and so leaves the module to TLC.
pub(crate) fn with_a_deep_stack<T: Send, E: Send + From<SpecError>>(
    module: &Path,
    work: impl FnOnce() -> Result<T, E> + Send,
) -> Result<T, E> {
    if HAS_DEEP_STACK.get() {
        return work();
    }

    let refusal = |what| Err(first_line_of(module).unsupported(what).into());
    let mut work = Some(work);
    let mut bytes = stack_bytes();
    // The allocator may have reserved most of the address space already.
    while bytes >= MIN_STACK_BYTES {
        let run = || {
            HAS_DEEP_STACK.set(true);
            work.take().expect("only one thread starts")()
        };
        let ended = thread::scope(|scope| {
            thread::Builder::new().stack_size(bytes).spawn_scoped(scope, run).map(|thread| thread.join())
        });
        match ended {
            Ok(Ok(result)) => return result,
            Ok(Err(_panic)) => return refusal("this module: the engine failed on it"),
            Err(_refused) => bytes /= 2,
        }
    }
    refusal("so little memory that no thread starts; raise `ulimit -v`")
}
