//! Reads lesson files and links to the playground, and opens them in the native debugger. It has no stable
//! interface.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! A [`Lesson`] is an experiment with a question or a narration (docs/lessons.md). The [`Playground`] answers
//! the requests of the page that the WebAssembly playground has too, and gives each browser tab a session of
//! its own.
mod lesson;
mod link;
mod playground;

pub use lesson::{Figure, Lesson, Outcome, Step, Text};
pub use link::{Link, percent_decoded};
pub use playground::Playground;

/// The folder of the course's lessons in the source tree.
pub const FOLDER: &str = "docs/course/lessons";

/// The folder with a recording of each lesson that needs mutated code.
pub const RECORDINGS: &str = "docs/course/recordings";

/// Returns the names of a folder's entries, sorted. A folder that cannot be read has none.
pub fn names_in(folder: &std::path::Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut names: Vec<String> = entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    names.retain(|name| !name.starts_with('.'));
    names.sort();
    names
}
