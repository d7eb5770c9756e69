//! Backward compatibility: converts between the simulator's internal values and its stable public types and
//! file formats.
//!
//! Users build the public structs field by field, and match on the public enums, so neither can grow. Newer
//! data is therefore encoded in existing fields, and only these modules know how. Replay files depend on the
//! encodings, so they must not change.
//!
//! | module | contents |
//! |---|---|
//! | `settings`, `decode` | newer settings (`ExtraSettings`), stored as texts in `Config::load` |
//! | `mixed` | the same for settings that differ between nodes |
//! | `faults` | kinds of fault as the public enum `Fault`, and partitions in replay files |
//! | `draws` | the numbers that identify a random decision in a replay file |
//! | `errors` | details that errors and violations carry in their text |
//! | `tally` | verdicts, stored beside the coverage counts |
pub(crate) mod settings;
mod decode;
mod mixed;

mod faults;
pub(crate) use faults::{StoredCut, kinds_without_variant};

mod draws;
pub(crate) use draws::{DrawId, Route};

mod errors;
pub use errors::{panic_place, panic_step};

mod tally;
pub(crate) use tally::StoredVerdicts;
