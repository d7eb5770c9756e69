//! The algorithms that this program knows: those of this repository, or those that a user's `main` names.
use std::sync::OnceLock;

use synod_lab_core::{Entry, Listing};

/// The algorithms of this repository, whether or not the program offers them.
#[derive(Clone, Copy, Debug)]
pub struct Repository {
    /// The algorithms that this build contains.
    pub listings: &'static [Listing],
    /// The names of all algorithms, including those that this build omits.
    pub names: &'static [&'static str],
}

static ALGORITHMS: OnceLock<Vec<Entry>> = OnceLock::new();
static OWN_LISTINGS: OnceLock<Vec<Listing>> = OnceLock::new();
static REPOSITORY: OnceLock<Repository> = OnceLock::new();

/// Sets the list, before the command line is read.
pub(crate) fn register(entries: &[Entry], repository: Repository) {
    // Only the first call counts. A test that calls `main` again does so with the same algorithms.
    let _ = ALGORITHMS.set(entries.to_vec());
    let _ = REPOSITORY.set(repository);
}

pub(crate) fn register_listings(listings: &[Listing]) {
    let _ = OWN_LISTINGS.set(listings.to_vec());
}

#[cfg(feature = "nodes")]
pub(crate) fn has_own_listings() -> bool {
    OWN_LISTINGS.get().is_some()
}

/// Returns the listing of a user's state machine.
#[cfg(feature = "nodes")]
pub(crate) fn own_listing(name: &str) -> Option<&'static Listing> {
    OWN_LISTINGS.get()?.iter().find(|listing| listing.entry.name() == name)
}

pub(crate) fn all() -> &'static [Entry] {
    ALGORITHMS.get().map_or(&[], Vec::as_slice)
}

pub(crate) fn find(name: &str) -> Option<&'static Entry> {
    all().iter().find(|entry| entry.name() == name)
}

pub(crate) fn listings() -> &'static [Listing] {
    REPOSITORY.get().map_or(&[], |repository| repository.listings)
}

pub(crate) fn listing(name: &str) -> Option<&'static Listing> {
    listings().iter().find(|listing| listing.entry.name() == name)
}

/// Returns whether this is an algorithm of this repository, in a program that was built with only some of
/// them.
pub(crate) fn is_left_out(name: &str) -> bool {
    let is_ours = |name: &str| REPOSITORY.get().is_some_and(|repository| repository.names.contains(&name));
    is_ours(name) && listing(name).is_none() && all().iter().all(|entry| listing(entry.name()).is_some())
}

pub(crate) fn other_names(name: &str) -> &'static [&'static str] {
    listing(name).map_or(&[], |listing| listing.other_names)
}

/// Finds an algorithm by any of its names.
pub(crate) fn find_by_any_name(name: &str) -> Option<&'static Entry> {
    find(name).or_else(|| all().iter().find(|entry| other_names(entry.name()).contains(&name)))
}
