//! A thread-local value that a sweep passes on to its worker threads.
//!
//! The functions of the trait `Simulated`, which describes an algorithm to the simulator, take no `self`. A
//! test of a third-party library builds its description at run time, so it installs that value by `with`, and
//! those functions read it by `current`.
use std::{any::Any, cell::RefCell, sync::Arc};

/// Any value that threads can share.
pub type Context = Option<Arc<dyn Any + Send + Sync>>;

thread_local!(static CURRENT: RefCell<Context> = const { RefCell::new(None) });

/// Returns the context of this thread.
pub fn current() -> Context {
    CURRENT.with_borrow(Clone::clone)
}

/// Runs a function in this context, and restores the earlier one, also after a panic.
pub fn with<T>(context: Context, run: impl FnOnce() -> T) -> T {
    struct Restore(Context);
    impl Drop for Restore {
        fn drop(&mut self) {
            CURRENT.set(self.0.take());
        }
    }
    let _restore = Restore(CURRENT.replace(context));
    run()
}
