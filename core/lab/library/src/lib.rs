//! Tests an existing sans-IO library, unchanged, with lost messages, partitions, crashes and disk faults.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! Write an adapter that implements [`Library`], and one trait for what the library is. Synod brings the
//! clients and the checks.
//!
//! | trait | test | what is checked |
//! |---|---|---|
//! | [`Log`] | [`Cluster::log`] | agreement, election safety, linearizability of a key–value store on the log, confirmed reads, a decided index that never falls, progress |
//! | [`Service`] | [`Cluster::service`] | linearizability of your own requests by your own [`Model`], election safety, progress |
//! | [`Membership`] | [`Cluster::membership`] | every node comes to see the live nodes, and no others |
//! | [`DataType`] | [`Cluster::data_type`] | edits show, all replicas converge, and with a [`version`](DataType::version), acknowledged edits survive |
//!
//! An adapter needs no `Clone`, `Eq`, `Hash` or `Serialize`. The simulator is compiled once, in this crate,
//! so a changed adapter compiles in seconds. `docs/your-library.md` in Synod's repository is the guide.
//!
//! ```
//! use synod_lab_library::{Boot, Cluster, DataType, Io, Library};
//!
//! /// A register that keeps the greatest number.
//! struct Greatest { number: u64, peers: Vec<u64> }
//!
//! impl Library for Greatest {
//!     fn receive(&mut self, _from: u64, message: &[u8], _: &mut Io) {
//!         self.number = self.number.max(u64::from_le_bytes(message.try_into().unwrap()));
//!     }
//!     fn tick(&mut self, io: &mut Io) {
//!         self.peers.iter().for_each(|peer| io.send(*peer, "Number", self.number.to_le_bytes()));
//!     }
//! }
//!
//! impl DataType for Greatest {
//!     fn edit(&mut self, draw: u64, _: &mut Io) { self.number += 1 + draw % 10 }
//!     fn value(&self) -> String { self.number.to_string() }
//! }
//!
//! let boot = |boot: &Boot| Greatest { number: 0, peers: boot.peers() };
//! // This register has no disk, so only its convergence is checked.
//! Cluster::data_type("greatest", boot).may_lose_edits().sweep(0..2);
//! ```
#![warn(missing_docs)]

// An adapter uses these modules.
mod library;
mod io;
mod disk;
mod settings;
mod cluster;
mod service;
mod invariants;

// These modules make a `Node` of the adapter, and check it.
mod data;
mod store;
mod node;
mod checks;
mod edits;
mod simulated;

pub use cluster::Cluster;
pub use disk::Disk;
pub use io::Io;
pub use library::{DataType, Library, Log, Membership};
pub use service::{Call, Service};
pub use settings::Boot;
pub use synod_lab_core::Fault;
pub use synod_linearizability::Model;
