//! Tells text whose lines end with a carriage return alone, which functions would take for one line, from a
//! carriage return in a field or a progress bar.
use std::io::{self, BufReader, Read, Seek, SeekFrom};

use crate::{error::Error, formats::HEAD, plan::InputFile};

/// Returns whether carriage returns separate the file's last lines, or most of its lines. A file that begins
/// and ends like ordinary text is not read further.
pub(crate) fn has_cr_endings(file: &InputFile, head: &[u8]) -> Result<bool, Error> {
    let failed = Error::file(&file.path);
    if file.length <= HEAD as u64 {
        return Ok(Counts::of(head).map_err(failed)?.show_cr_endings());
    }

    let mut text = file.open()?;
    let mut inspect = || {
        text.seek(SeekFrom::Start(file.length - HEAD as u64))?;
        let tail = Counts::of(&text)?;
        if !tail.ends_in_cr && tail.most_breaks_in_a_line == 0 && Counts::of(head)?.most_breaks_in_a_line == 0
        {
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
