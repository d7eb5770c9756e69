//! The claims of each algorithm, tested by hand.
mod sharded;
mod saga;
mod spanner;
