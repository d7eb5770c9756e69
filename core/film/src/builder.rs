//! Builds a timeline while the trace is written, so that the text of a long run need not be kept.
use std::io::{self, Write};

use synod_telemetry::trace_file::TraceFileError;

use crate::{Film, interpreter::FindInterpreter, read::Reading};

/// Takes the bytes of a trace file, in pieces of any length.
#[derive(Debug, Default)]
pub struct FilmBuilder {
    reading: Reading,
    /// The line that is being written.
    line: Vec<u8>,
    error: Option<TraceFileError>,
}

impl Write for FilmBuilder {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend_from_slice(piece);
            if piece.ends_with(b"\n") {
                if self.error.is_none() {
                    self.error = self.reading.line(&self.line).err();
                }
                self.line.clear();
            }
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl FilmBuilder {
    /// Creates a sink that uses an interpreter, as [`Film::interpreted`] does.
    pub fn interpreted(find: FindInterpreter) -> FilmBuilder {
        FilmBuilder { reading: Reading::new(find), ..FilmBuilder::default() }
    }

    /// Returns the timeline of the complete lines so far, or `None` if they are not a trace. Writing can
    /// continue afterwards.
    #[doc(hidden)]
    pub fn so_far(&mut self) -> Option<Film> {
        self.reading.so_far().filter(|_| self.error.is_none())
    }

    /// Returns how many steps of nodes have a caption so far.
    #[doc(hidden)]
    pub fn captions(&self) -> usize {
        self.reading.captions()
    }

    /// # Errors
    /// Fails if the written bytes are not a complete trace.
    pub fn film(mut self) -> Result<Film, TraceFileError> {
        if let Some(error) = self.error {
            return Err(error);
        }
        if !self.line.is_empty() {
            self.reading.line(&self.line)?;
        }
        self.reading.finish()
    }
}
