//! The algorithms that this program knows: those of this repository, or those that a user's `main` names.
use std::sync::OnceLock;

use synod_lab_core::Entry;

/// The algorithms of this repository, whether or not the program offers them.
#[derive(Clone, Copy, Debug)]
pub struct Repository {
    /// The algorithms that this build contains.
    pub entries: &'static [Entry],
    /// The names of all algorithms, including those that this build omits.
    pub names: &'static [&'static str],
}

static ALGORITHMS: OnceLock<Vec<Entry>> = OnceLock::new();
static REPOSITORY: OnceLock<Repository> = OnceLock::new();

/// Sets the list, before the command line is read.
pub(crate) fn register(entries: &[Entry], repository: Repository) {
    // Only the first call counts. A test that calls `main` again does so with the same algorithms.
    let _ = ALGORITHMS.set(entries.to_vec());
    let _ = REPOSITORY.set(repository);
}

pub(crate) fn all() -> &'static [Entry] {
    ALGORITHMS.get().map_or(&[], Vec::as_slice)
}

pub(crate) fn find(name: &str) -> Option<&'static Entry> {
    all().iter().find(|entry| entry.name() == name)
}

pub(crate) fn built_in() -> &'static [Entry] {
    REPOSITORY.get().map_or(&[], |repository| repository.entries)
}

pub(crate) fn is_built_in(name: &str) -> bool {
    built_in().iter().any(|entry| entry.name() == name)
}

/// Returns whether this is an algorithm of this repository, in a program that was built with only some of
/// them.
pub(crate) fn is_left_out(name: &str) -> bool {
    let is_ours = |name: &str| REPOSITORY.get().is_some_and(|repository| repository.names.contains(&name));
    is_ours(name) && !is_built_in(name) && all().iter().all(|entry| is_built_in(entry.name()))
}

/// Finds an algorithm by any of its names.
pub(crate) fn find_by_any_name(name: &str) -> Option<&'static Entry> {
    find(name).or_else(|| all().iter().find(|entry| entry.other_names.contains(&name)))
}
