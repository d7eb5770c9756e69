//! A process that runs an application and takes part in snapshots of it.
//!
//! # Terms
//!
//! * The colour of a process is the number of its latest snapshot.
//! * A message is white for a snapshot if its sender sent it before recording that snapshot, and red
//!   otherwise.
//! * A part is the state and the incoming channels that one process records.
//! * The collector, which is the first member, assembles the parts into a cut (a global snapshot).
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
