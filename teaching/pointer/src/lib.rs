//! Lets the given code of a course lab call the functions that a student writes.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! The given code and its judge do not depend on the student's crate. They reach it through the table of
//! function pointers that is kept here. So they are compiled once, and a change of the student's code
//! compiles only that code.
//!
//! A process tests one submission, and one part of its lab at a time, so the state of this crate is global.
use std::{
    any::{Any, type_name},
    collections::VecDeque,
    fmt::Arguments,
    sync::{
        Mutex, OnceLock, PoisonError, RwLock,
        atomic::{AtomicBool, Ordering},
    },
};

/// The student's functions, each as a function pointer, in the order of `lab.toml`.
pub type Functions = &'static [&'static (dyn Any + Sync)];

static FUNCTIONS: OnceLock<Functions> = OnceLock::new();

/// Installs the functions that this process tests. Only the first call counts.
pub fn install(functions: Functions) {
    FUNCTIONS.get_or_init(|| functions);
}

/// Returns the student's function at this place of the table.
///
/// # Panics
/// No table is installed, or the given code uses a generic function with other types than `[types]` in
/// `lab.toml` names.
#[track_caller]
pub fn yours<F: Copy + 'static>(index: usize) -> F {
    let function: &dyn Any = FUNCTIONS.get().expect("tests/lab.rs installs the functions")[index];
    match function.downcast_ref() {
        Some(function) => *function,
        None => {
            panic!("the lab calls this as {}, and `[types]` in lab.toml says otherwise", type_name::<F>())
        }
    }
}

static PLANTED: RwLock<Option<&'static str>> = RwLock::new(None);

/// Turns on one of the bugs that `[[plant]]` in `lab.toml` names, or none.
pub fn plant(bug: Option<&'static str>) {
    *PLANTED.write().unwrap_or_else(PoisonError::into_inner) = bug;
}

/// Returns whether this bug is turned on.
pub fn is_planted(bug: &str) -> bool {
    *PLANTED.read().unwrap_or_else(PoisonError::into_inner) == Some(bug)
}

static IS_RECORDING: AtomicBool = AtomicBool::new(false);
static PRINTED: Mutex<VecDeque<String>> = Mutex::new(VecDeque::new());

/// The number of last lines that a recording keeps, and the number of characters of each.
const MAX_LINES: usize = 40;
const MAX_CHARACTERS: usize = 200;

/// The student's `println!`. It does nothing outside of [`recording`], because a sweep would print millions
/// of lines.
pub fn print(text: Arguments<'_>) {
    if !IS_RECORDING.load(Ordering::Relaxed) {
        return;
    }
    let text = text.to_string();
    let mut printed = PRINTED.lock().unwrap_or_else(PoisonError::into_inner);
    for line in text.lines() {
        if printed.len() == MAX_LINES {
            printed.pop_front();
        }
        printed.push_back(line.chars().take(MAX_CHARACTERS).collect());
    }
}

/// Runs `run`, and returns the last lines that the student's code printed meanwhile.
pub fn recording<T>(run: impl FnOnce() -> T) -> (T, Vec<String>) {
    let printed = || PRINTED.lock().unwrap_or_else(PoisonError::into_inner);
    printed().clear();
    IS_RECORDING.store(true, Ordering::Relaxed);
    let result = run();
    IS_RECORDING.store(false, Ordering::Relaxed);
    (result, printed().drain(..).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_lines_of_a_recording_are_kept() {
        print(format_args!("before"));
        let ((), printed) = recording(|| (0..100).for_each(|line| print(format_args!("{line:<300}"))));
        assert_eq!(printed.len(), MAX_LINES);
        assert_eq!(printed[0], format!("{:<MAX_CHARACTERS$}", 100 - MAX_LINES));
        assert_eq!(recording(|| ()).1, [""; 0]);
    }
}
