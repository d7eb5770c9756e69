//! Checks that a recorded run is played with the code that made it.
use std::{io::Read, path::Path};

use anyhow::anyhow;
use synod_lab_core::{Subject, counterexample::recording::Recording};

use super::open;
use crate::failure::Failure;

/// Returns the recording in a replay file, if it has one.
pub(super) fn in_file(subject: &Subject, file: &Path) -> Result<Option<Recording>, Failure> {
    let mut text = String::new();
    // The reader of replay files reports a file that cannot be read.
    let _ = open(file)?.read_to_string(&mut text);
    in_text(subject, &text, file)
}

/// Returns the recording in the text of a replay file, if it has one. The text comes from `file`.
///
/// # Errors
/// The run was made by another algorithm of the same name, such as a student's solution.
pub(super) fn in_text(subject: &Subject, text: &str, file: &Path) -> Result<Option<Recording>, Failure> {
    let Some(recording) = Recording::read(text) else { return Ok(None) };
    recording.check_code(subject).map_err(|why| {
        Failure::usage(anyhow!(
            "{}: {why}. Open the timeline in a browser, or play it with the program of the project that made it",
            file.display()
        ))
    })?;
    Ok(Some(recording))
}
