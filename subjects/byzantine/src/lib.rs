//! Algorithms that stay correct while fewer than a third of the nodes lie.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

pub mod bracha;
pub mod merkle;
pub mod pbft;
