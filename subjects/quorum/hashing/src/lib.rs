//! Five methods that assign keys to servers, so that few keys move when servers come and go.
//!
//! ```
//! use synod_quorum_hashing::{Ring, Servers};
//!
//! let before = Ring::new(&Servers::equal(["a", "b", "c"])?, 100)?;
//! let after = Ring::new(&Servers::equal(["a", "b", "c", "d"])?, 100)?;
//! for key in 0..1_000 {
//!     // A key stays where it is, or goes to the new server.
//!     assert!([before.server(key), &"d"].contains(&after.server(key)));
//! }
//! # Ok::<(), synod_quorum_hashing::HashingError>(())
//! ```
//!
//! A key is a `u64`; [`hash`] makes one of anything else. A placement depends on the set of servers and on
//! their weights, and never on the order in which they were named or on the machine. The hash is no defence
//! against an attacker who chooses keys in order to overload a server.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

use core::hash::{Hash, Hasher};

use synod_protocol::Digest;

mod servers;
pub use servers::{HashingError, MAX_PLACES, Servers};

mod ring;
pub use ring::Ring;

mod rendezvous;
pub use rendezvous::Rendezvous;

mod jump;
pub use jump::jump;

mod maglev;
pub use maglev::Maglev;

mod bounded;
pub use bounded::bounded;

/// Hashes a name or a key to 64 bits, which are the same on every machine.
pub fn hash(value: &(impl Hash + ?Sized)) -> u64 {
    let mut digest = Digest::new(0);
    value.hash(&mut digest);
    digest.finish()
}

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
