//! Selects the planted bug.
//!
//! Sweeps run on other threads, and a setting of the nodes would end their asynchronous runs. So the switch
//! is global, and tests take turns.
use std::sync::Mutex;

static BUG: Mutex<&str> = Mutex::new("");

/// Returns the name of the selected bug. An unknown name selects the correct algorithm.
pub(crate) fn bug() -> String {
    BUG.lock().expect("no holder panics").to_string()
}

/// Runs `test` while each algorithm's `config` selects this bug.
pub(crate) fn with_bug<T>(bug: &'static str, test: impl FnOnce() -> T) -> T {
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock();
    *BUG.lock().expect("no holder panics") = bug;
    test()
}
