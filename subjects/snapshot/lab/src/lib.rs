//! Global snapshots and stream checkpoints in the lab. This crate lets the harnesses simulate, model-check,
//! validate and draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod snapshot;
pub mod stream;

use snapshot::Snapshot;
use stream::Stream;

/// The algorithm that `synod run snapshot` runs.
pub const SNAPSHOT: Entry = Entry {
    other_names: &["chandy-lamport", "Chandy-Lamport"],
    ..Entry::of::<Snapshot>("a consistent snapshot of a running system (Chandy & Lamport 1985)")
        .with_trace_validation::<Snapshot>()
        .with_model_checking::<Snapshot>()
};

/// The algorithm that `synod run stream` runs.
pub const STREAM: Entry =
    Entry::of::<Stream>("checkpoints of a stream, by aligned or unaligned barriers (Carbone et al. 2015)")
        .with_trace_validation::<Stream>()
        .with_model_checking::<Stream>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Snapshot>, hot::explored::<Stream>];

/// Checks that the members are exactly the nodes. `what` is a snapshot or a checkpoint.
fn are_the_nodes(members: &[NodeId], nodes: u32, what: &str) -> Result<(), String> {
    synod_protocol::has_place(nodes, |node| members.contains(&node))?;
    let Some(member) = members.iter().find(|member| !(1..=nodes).contains(&member.0)) else { return Ok(()) };
    Err(format!("{member} is not among the {nodes} nodes, and each {what} would wait for it"))
}
