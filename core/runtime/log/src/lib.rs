//! The log of a node on its disk. Real nodes write it, and the simulator tears and damages it.
//!
//! [`segment`] has the layout of one file and its recovery, over the trait [`File`]. [`Log`] keeps such files
//! in a [`Folder`], beside a snapshot and the node's [`Identity`]. The crate's README has the format.
//!
//! [`Forgetful`] is a folder for tests, which loses its unsynced writes when the process is killed.
#![warn(missing_docs)]
/// How the content of a frame becomes bytes.
pub use synod_protocol_codec as codec;
pub mod frame;
pub mod segment;

mod files;
pub use files::{File, Folder, OsFolder, is_same_file};
mod forgetful;
pub use forgetful::Forgetful;

mod error;
pub use error::{FULL_DISK_REMEDY, LogError};
mod identity;
pub use identity::{FORMAT, Identity, Owner};
mod log;
mod snapshot_file;
pub use log::{Log, Opened, Replay, Snapshot};
