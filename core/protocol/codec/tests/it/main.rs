//! The tests of the encoding.
mod compact;
mod representations;
mod upgrades;
