//! Transactions across groups of servers.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

pub mod spanner;
pub mod sharded;
pub mod saga;
