//! Figure 2 of the Raft paper, and nothing else. `raft.rs` is the whole algorithm, and the other files test
//! it.
//!
//! Internal to Synod: what the manual does not show may change in any release.

// `synod` lists this algorithm, so this crate cannot depend on `synod`. It uses the same items under the same
// paths.
extern crate synod_lab_core as synod;

use synod::{Entry, hot};

mod raft;
mod invariants;
mod rules;
mod simulated;
mod phrases;
mod scopes;
mod conform;

/// Raft as in Figure 2 of its paper.
pub mod basic_raft {
    pub use crate::{invariants::History, raft::*, simulated::BasicRaft};
}

use basic_raft::BasicRaft;

/// A server that replicates the key–value store.
type KvServer = raft::Server<synod_kv::Store>;

/// `synod run basic-raft`
pub const BASIC_RAFT: Entry =
    Entry::of::<BasicRaft>("Raft's Figure 2 and nothing else (Ongaro & Ousterhout 2014)")
        .with_trace_validation::<BasicRaft>()
        .with_model_checking::<BasicRaft>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: fn() = hot::explored::<BasicRaft>;
