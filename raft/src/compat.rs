//! Maps the types that the algorithm works with to the released messages and records. No other module knows
//! these encodings.
//!
//! The released types cannot gain a field or a variant, and servers of two releases must understand each
//! other during a rolling upgrade. Some messages therefore have several forms, and some values travel in a
//! field that was made for another.
mod messages;
mod pledge;
mod members;

mod disk;
pub use disk::unpack as unpack_disk;

#[cfg(test)]
mod tests;
