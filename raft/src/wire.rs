//! Converts between the types that the algorithm works with, and the messages and records that travel and are
//! stored. No other module knows these encodings.
//!
//! Logs, traces and replay files hold these forms, the binary ones by position, and a peer of the last
//! release reads them. That is why some messages have several forms, and some values travel in a field that
//! was made for another.
mod messages;
mod pledge;
mod members;

mod disk;
pub use disk::unpack as unpack_disk;

#[cfg(test)]
mod tests;
