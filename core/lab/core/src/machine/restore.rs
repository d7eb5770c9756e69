//! Helpers for `synod admin backup` and `restore` on a user's own state machine, shared by the algorithms
//! that replicate it.
//!
//! A backup first sends a read, so that the node's log has all acknowledged writes. A restore recovers the
//! machine from that log, and begins the log of each new node with a snapshot of it.
use std::hash::Hasher;

use serde_json::Value as Json;
use synod_protocol::{Digest, NodeId, StateMachine, replica::Replica};
use synod_protocol_codec as codec;
use synod_runtime_driver::{FirstRecords, SalvagedData};

use super::{Workload, example_command};

/// Returns a read-only command of the workload as a request in JSON. The text is empty if the workload has no
/// reads.
pub fn read<N: Replica<Machine: Workload>>() -> String {
    let is_read = true;
    let request = example_command::<N::Machine>(is_read).map(N::request_for);
    request.and_then(|request| codec::to_text(&request).ok()).unwrap_or_default()
}

/// Wraps a machine that was recovered from a log. `position` tells the operator how far that log went, as in
/// `term 3, entry 120`. The restore calls `write_first_records` once for each new node, with the new
/// cluster's settings.
pub fn salvaged<M: StateMachine>(
    machine: M,
    position: String,
    term: u64,
    write_first_records: fn(&M, &Json, NodeId, &mut FirstRecords<'_>),
) -> SalvagedData {
    let mut digest = Digest::new(0);
    machine.hash(&mut digest);
    let write_new_log = Box::new(move |settings: &Json, id, records: &mut FirstRecords<'_>| {
        write_first_records(&machine, settings, id, records)
    });
    // Only the key–value store has keys to count.
    SalvagedData { keys: 0, position, term, digest: digest.finish(), seed: write_new_log }
}
