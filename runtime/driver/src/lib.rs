//! Steps any node for a real server, and keeps the contract of [`synod_protocol::Node`]: bytes go in, and bytes come out.
//!
//! This is all of a real node that is compiled for each algorithm. Sockets, threads and files are in `synod-runtime`, which sees
//! only a [`Machine`], and so is compiled once.
mod machine;
pub use machine::{Boot, Context, Encode, Headers, Machine, Parcel, Status, Tracer, Unbooted, Wire, packet};

mod keeper;
pub use keeper::{EncodeParts, Parts};
mod fragments;

mod driver;
pub use driver::Setup;

mod salvage;
pub use salvage::{FirstRecords, Salvage, Salvaged, Seed, salvage};

mod recorder;
pub use recorder::{Life, Recorder, record_fault};
mod merge;
pub use merge::{MergeError, Merged, merge};
