//! The laws of all types, the results of concurrent updates, and bad input.
mod at_once;
mod bad_input;
mod catching_up;
mod checker;
mod dialogues;
mod discarded_delta_warns;
mod large;
mod laws;
mod new_fields;
mod news;
mod on_trial;
mod pantry;
mod registers;
mod replicas;
mod saved;
mod sequences;
mod small_deltas;
mod structs;
mod tasks;
mod trees;
mod trial;
mod upgrades;
mod used_twice;
mod wrong_types;

use synod_crdt::ProcessId;

const ANNA: ProcessId = ProcessId(1);
const BEN: ProcessId = ProcessId(2);
