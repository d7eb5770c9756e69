//! Runs any [`synod_protocol::Node`] inside a real server. The driver decodes the incoming bytes, calls the
//! node's handlers, encodes their effects, and holds outputs back until the records before them are durable.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! Only `hosted.rs` and the encoding of snapshots are compiled for each algorithm. Sockets, threads and files
//! are in `synod-runtime`, which sees only a [`Machine`].
#![warn(missing_docs)]
// This module is the type-erased interface between a node and its server.
mod machine;
pub use machine::{Boot, Context, Headers, Machine, Parcel, Status, Tracer, Unbooted, Wire, packet};

mod meter;
#[doc(hidden)]
pub use meter::{Charge, Meter};

mod replica;
#[doc(hidden)]
pub use replica::{DecodedRequest, ReplicaMachine};

// These modules encode snapshots, records and messages, and split long messages into fragments.
mod snapshot_worker;
pub use snapshot_worker::{EncodeParts, Parts};
mod fragments;
mod encoding;

// These modules boot a node from its log, and feed it its inputs.
mod driver;
mod hosted;
mod setup;
pub use setup::Setup;

// This module turns one surviving log into the first records of a new cluster, for `synod admin restore`.
mod recency;
pub use recency::Recency;
mod salvage;
pub use salvage::{FirstRecords, Restorable, Salvage, SalvagedData, Seed, salvage};

// These modules record each node's steps from a boot to its end, and merge those recordings into one trace.
mod recorder;
pub use recorder::{Recorder, RecordingHeader, private_file, record_fault};
mod merge;
pub use merge::{MergeError, Merged, merge};
