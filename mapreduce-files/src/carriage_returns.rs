//! Tells text whose lines end with a carriage return alone, which functions would take for one line, from a
//! carriage return in a field or a progress bar.
use std::io::{self, BufReader, Read, Seek, SeekFrom};

use crate::{error::Error, formats::HEAD, plan::InputFile};

const SAMPLES: u64 = 16;

/// Returns whether carriage returns separate the file's last lines, or most of its lines. A file whose samples
/// are ordinary text is not read further.
pub(crate) fn has_cr_endings(file: &InputFile, head: &[u8]) -> Result<bool, Error> {
    let failed = Error::file(&file.path);
    if file.length <= HEAD as u64 {
        return Ok(Counts::of(head).map_err(failed)?.show_cr_endings());
    }

    let mut text = file.open()?;
    let mut inspect = || {
        let last = file.length - HEAD as u64;
        let step = (last / SAMPLES).max(HEAD as u64);
        let mut is_suspect = false;
        for start in (0..last).step_by(step as usize).chain([last]) {
            text.seek(SeekFrom::Start(start))?;
            let sample = Counts::of((&text).take(HEAD as u64))?;
            is_suspect |= sample.most_breaks_in_a_line > 0 || start == last && sample.ends_in_cr;
        }
        if !is_suspect {
            return Ok(false);
        }

        text.rewind()?;
        Ok(Counts::of(&text)?.show_cr_endings())
    };
    inspect().map_err(failed)
}

/// A *break* is a carriage return that text follows.
#[derive(Default)]
struct Counts {
    line_feeds: u64,
    most_breaks_in_a_line: u64,
    breaks_since_line_feed: u64,
    ends_in_cr: bool,
}

impl Counts {
    fn of(text: impl Read) -> io::Result<Counts> {
        let mut counts = Counts::default();
        for byte in BufReader::new(text).bytes() {
            let byte = byte?;
            if byte == b'\n' {
                counts.line_feeds += 1;
                counts.breaks_since_line_feed = 0;
            } else if byte != b'\r' && counts.ends_in_cr {
                counts.breaks_since_line_feed += 1;
                counts.most_breaks_in_a_line =
                    counts.most_breaks_in_a_line.max(counts.breaks_since_line_feed);
            }
            counts.ends_in_cr = byte == b'\r';
        }
        Ok(counts)
    }

    fn show_cr_endings(&self) -> bool {
        let at_the_end = self.breaks_since_line_feed + u64::from(self.ends_in_cr);
        at_the_end > 1 || self.most_breaks_in_a_line > self.line_feeds
    }
}
