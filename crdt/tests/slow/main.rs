//! The tests that compile each serialization format for each type.
mod formats;

#[allow(dead_code, reason = "the quick tests use the rest")]
#[path = "../it/trial.rs"]
mod trial;

use synod_crdt::ProcessId;

const ANNA: ProcessId = ProcessId(1);
const BEN: ProcessId = ProcessId(2);
