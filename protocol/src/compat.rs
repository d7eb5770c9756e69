//! The forms in which released files and released types store facts, and the only code that parses them.
//!
//! The texts look like English, but they are formats. Trace hashes and replay files depend on every byte, and
//! users' programs may read them. Never reword one. What people read comes from the `Display` of the typed
//! value.
mod faults;
pub(crate) use faults::byzantine_text;
pub use faults::{Members, fault_text, parse_fault, parse_partition, partition_text};

mod failure;
pub(crate) use failure::parse_kind;

mod round;

mod verdicts;
pub use verdicts::{
    bounds_text, panic_location, panic_text, parse_bounds, parse_panic, parse_stalled, parse_undecided,
    stalled_text, undecided_text, without_line_and_times,
};
