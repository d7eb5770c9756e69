//! The parts of a backup and a restore that are the same for each algorithm. A new cluster begins with a snapshot of the old state.
use std::hash::Hasher;

use serde_json::Value as Json;
use synod_protocol::{Digest, NodeId, StateMachine, replica::Replica};
use synod_protocol_codec as codec;
use synod_runtime_driver::{FirstRecords, Salvaged};

use super::{Workload, example};

/// Makes a read of the machine, in the JSON of its algorithm's requests. The text is empty if the workload has no reads.
pub fn read<N: Replica<Machine: Workload>>() -> String {
    let is_read = true;
    let request = example::<N::Machine>(is_read).map(N::request_for);
    request.and_then(|request| codec::to_text(&request).ok()).unwrap_or_default()
}

/// Packs a recovered machine, from which `write_first_records` writes the first records of each node.
pub fn salvaged<M: StateMachine>(
    machine: M,
    position: String,
    write_first_records: fn(&M, &Json, NodeId, &mut FirstRecords<'_>),
) -> Salvaged {
    let mut digest = Digest::new(0);
    machine.hash(&mut digest);
    let seed = Box::new(move |settings: &Json, id, records: &mut FirstRecords<'_>| {
        write_first_records(&machine, settings, id, records)
    });
    Salvaged { keys: 0, position, digest: digest.finish(), seed }
}
