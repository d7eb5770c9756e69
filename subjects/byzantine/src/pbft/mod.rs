//! Practical Byzantine Fault Tolerance (Castro & Liskov, OSDI 1999).
//!
//! n replicas run a state machine, and up to f = ⌊(n − 1) / 3⌋ of them may lie. In each *view* one replica is
//! the primary, which gives each batch of requests a sequence number.
//!
//! ```text
//! gateway ─Request→ primary ─PrePrepare→ backups ─Prepare→ all ─Commit→ all ─Reply→ gateway
//! ```
//!
//! Any two quorums share a correct replica. A quorum of prepares therefore fixes the batch of a number within
//! one view. A quorum of commits shows that f + 1 correct replicas hold those prepares, so every later view
//! change learns of the batch.
//!
//! | file | paper | job |
//! |---|---|---|
//! | `gateway` | §4.1 | the client, which believes f + 1 equal replies |
//! | `group` | | one signature for the requests that arrive together |
//! | `agreement` | §4.2 | pre-prepare, prepare, commit, execute |
//! | `checkpoint`, `transfer` | §4.3 | water marks, and state transfer in verified pieces |
//! | `view_change` | §4.4, §4.5.2 | replacing a primary |
//! | `status` | | retransmission, since links lose messages |
//! | `record` | | the state that survives a crash |
//!
//! Runs check that correct replicas agree on each batch and checkpoint, never vote twice, and keep their
//! commits across view changes. They also check that a replica's memory is bounded, and that it stores only
//! what is properly signed. Invalid messages are reported as the event `ignored`.
//!
//! Section numbers in the source refer to Castro and Liskov (1999).
mod config;
mod signed;
mod message;
mod record;
mod event;
mod node;
mod replica;
mod gateway;
mod group;
mod agreement;
mod checkpoint;
mod transfer;
mod view_change;
mod status;
mod progress;
mod watch;
mod display;

pub use config::Config;
pub use event::{Event, Invalid};
pub use gateway::Gateway;
pub use message::{
    Batch, Certified, Message, NewView, Outcome, Phase, Piece, Reply, Request, Status, ViewChange, Vote,
    digest,
};
pub use node::{Pbft, Timer, View};
pub use record::{Disk, Record, Slot};
pub use replica::Replica;
pub use signed::{Certificate, Signed, Statement};
#[doc(hidden)]
pub use view_change::pre_prepares;
pub use watch::{Facts, PROPERTIES, Watch};
