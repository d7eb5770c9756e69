//! The tests of the LSM tree and the Bloom filter.
mod bloom;
mod tree;
mod crashes;
mod damage;
mod format;
#[cfg(unix)]
mod kills;
mod support;
