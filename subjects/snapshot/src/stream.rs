//! A stream of entries through a fixed graph of operators, with checkpoints by barriers (Carbone et al.
//! 2015).
//!
//! ```text
//!              ┌──▶ mapper ──┐
//!   source ────┤             ├──▶ join ──▶ sink
//!   (the log)  └──▶ mapper ──┘
//! ```
//!
//! The source has a log of entries on its disk, and sends them to the mappers in turn. A mapper gives each a
//! key. The join pairs each left entry with each right one of the same key, and the sink counts the pairs of
//! each key. Operators keep their state in memory.
//!
//! 1. **A barrier flows with the entries.** The source notes its offset, and sends a barrier after the
//!    entries up to it. Each operator writes a copy of its state and passes the barrier on. When all copies
//!    are written, the checkpoint is complete. Checkpoints are numbered by *epochs*.
//! 2. **Aligned**: the barrier waits its turn. The join blocks an input whose barrier has come until the
//!    others have come, too. So a copy has exactly the entries before the barrier, and nothing in flight is
//!    stored.
//! 3. **Unaligned**: the barrier overtakes the operator's queue, and the first one makes it copy its state.
//!    The entries that it overtook, and those that come before the barriers of the other inputs, are stored
//!    with the copy.
//! 4. **After any crash, all operators roll back** to the last complete checkpoint, and the source reads its
//!    log again from that offset. This is a new [`Attempt`], with new channels. Messages of earlier attempts
//!    are dropped. With aligned barriers, the source sends a backlog in pieces, with a checkpoint after each.
//! 5. **Clients see only what a checkpoint has**, so no count that they have read is ever undone.
//!
//! The checkpoints within a backlog let the stream advance between frequent crashes.
//!
//! A long simulated run ends with a backlog, because the slow mapper limits the stream to 100 entries a
//! second. The simulator allows `liveness.within` for every 3,000 calls to clear it.
mod config;
pub use config::{Barriers, Config, Role};

mod operator;
pub use operator::{Counts, Entry, Item, Side, State, sequential};

mod message;
pub use message::{Attempt, Body, Request, Response, StreamMessage, Timer};

mod record;
pub use record::{Checkpoint, Copied, Disk, Record};

mod node;
pub use node::{Stream, View};

mod source;
mod barriers;
mod recovery;

mod event;
pub use event::StreamEvent;

mod watch;
pub use watch::Watch;
