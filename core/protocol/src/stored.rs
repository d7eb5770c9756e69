//! The forms in which files store faults and violations, and the only code that parses them.
//!
//! The texts look like English, but they are formats. Trace hashes and replay files depend on every byte.
//! Never reword one. What people read comes from the `Display` of the typed value.
mod faults;
pub use faults::{Members, fault_text, parse_fault, parse_partition, partition_text};
pub(crate) use faults::{byzantine_text, read_fault_step};

mod violation;
pub(crate) use violation::StoredViolation;
