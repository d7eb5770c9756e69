//! A process that runs an application and takes part in snapshots of it.
//!
//! Each process records its state and its incoming channels as one *part*. The first member, the *collector*,
//! assembles the parts into a cut. Where channels reorder, a message carries the number of its sender's
//! latest snapshot as its *colour*: it is white for the snapshots that its sender had not yet recorded, and
//! red for the others.
mod config;
pub use config::{Channels, Config, Marks};

mod message;
pub use message::{Body, Request, Response};

mod record;
pub use record::{Change, Channel, Disk, Open, Record, Recorder};

mod node;
pub use node::{Snapshot, View};

mod channels;
mod recording;

mod event;
pub use event::SnapshotEvent;

mod watch;
pub use watch::Watch;
