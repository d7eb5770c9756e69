//! Chord (Stoica et al. 2001) as Zave corrected it (2017), with a key–value store on top.
//!
//! Nodes and keys are points on a circle, and a key belongs to the first member at or after its point. The
//! ring finds that member. The store does not trust the ring: a node serves a key only while its disk says
//! that it holds the key's part of the circle. Such a part, a *span*, moves to another node with its data in
//! a *parcel*. The first ring is formed by a *base* of nodes that never leave.
//!
//! | file | contents |
//! |---|---|
//! | `circle.rs` | points, arcs, and sets of arcs |
//! | `membership.rs` | Zave's *join*, and leaving |
//! | `stabilize.rs` | Zave's *stabilize* and *rectify* |
//! | `lookup.rs` | lookups and fingers |
//! | `store.rs` | gets and puts, and the handover of keys |
//! | `disk.rs` | what survives a crash |
//! | `watch.rs` | the invariants |
//!
//! The README states the guarantees and the faults under which they hold.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod circle;
mod config;
mod message;
mod event;
mod node;
mod membership;
mod stabilize;
mod lookup;
mod store;
mod disk;
pub mod watch;
mod display;

pub use circle::{Point, Span, Spans, point_of};
pub use config::Config;
pub use disk::{Disk, Parcel, Record};
pub use event::ChordEvent;
pub use message::{ChordMessage, Key, Lookup, Purpose, Request, Response, Value};
pub use node::{Chord, Pointers, Timer, View};
pub use watch::Watch;

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
