//! How the simulator's values map to released types and to stored files. No other module knows that.
//!
//! Programs build the released structs field by field, and match on the released enums, so neither can grow. The encodings here are
//! formats: replay files depend on them.
//!
//! `settings` and `decode` map `ExtraSettings` to texts, and `mixed` does so for settings that differ between nodes. `draws` stores where
//! a random decision was made, and `tally` stores verdicts beside the coverage counts. `renamed` has the earlier names of methods.
pub(crate) mod settings;
mod decode;
mod mixed;

mod faults;
pub(crate) use faults::{StoredCut, kinds_without_variant};

mod draws;
pub(crate) use draws::{DrawPlace, Route};

mod errors;
pub use errors::{panic_place, panic_step};

mod tally;
pub(crate) use tally::StoredVerdicts;

mod renamed;
