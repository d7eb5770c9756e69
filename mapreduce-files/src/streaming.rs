//! `map` and `reduce` as programs of any language, over lines `key TAB value`: what Hadoop Streaming and
//! Spark's `pipe` run.
//!
//! A mapper reads lines of the input, and what it prints are pairs. A line without a tab is a key with an
//! empty value. A reducer reads pairs in the order of their keys, and what it prints is the output. A
//! program may end its lines with LF, CR LF or CR.
//!
//! `synod mapreduce streaming` differs from Hadoop in these ways:
//!
//! * The hash function differs, so a key may be in another `part-*` file.
//! * Files are split only on request. Subfolders are always read, and `split.maxsize` applies to every input
//!   format.
//! * Each `${NAME}` in a `-D` that is not ignored must be set by another `-D`.
//! * `-mapper` is required, and the options of a partitioner or comparator need its class.
//! * No tab is added to a reducer's line that has none, and equal keys stay in input order.
//! * Compressed output is gzip even if no codec is named.
//! * Attempts are not numbered from 0 for each task.
//! * In a command, a backslash escapes the next character.
//!
//! As in Hadoop, a reducer without input runs, and its output is discarded.
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::{error::Error, splits::Splits};

mod keys;
pub use keys::{KeyPart, Keys};
mod output;
mod place;
mod tasks;
pub(crate) use place::ship;
pub(crate) use tasks::run_task;

/// A streaming job, whose mapper and reducer are programs.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Streaming {
    /// A program and its arguments, started without a shell. It reads lines of the input, and prints pairs.
    pub mapper: Vec<String>,
    /// Reads what the mappers of a task have printed, sorted, and prints the same in fewer lines. So less is
    /// sorted and kept. A reducer that adds up can be its own combiner.
    pub combiner: Option<Vec<String>>,
    /// `None` means that the sorted pairs are the output.
    pub reducer: Option<Vec<String>>,
    /// A program fails when it neither reads nor prints anything for this many seconds. 0: no limit. The
    /// default is Hadoop's ten minutes.
    pub timeout: u64,
    /// The maximum number of tries of a task whose program fails.
    pub tries: u32,
    /// Whether a nonzero exit status is a failure.
    pub fails_on_status: bool,
    /// Says how the input is divided among the map tasks.
    pub splits: Splits,
    /// Whether each input line is prefixed with its offset and a tab. Hadoop does this unless its
    /// `TextInputFormat` reads the files.
    pub gives_places: bool,
    /// Replaces the tab after that offset.
    #[serde(default)]
    pub place_separator: Option<String>,
    /// Says which part of a mapper's line is its key.
    pub keys: Keys,
    /// Says how the reducer's lines are written to the parts of the output.
    pub output: OutputFormat,
    /// Variables that the programs find in their environment, beside those that describe the task.
    pub environment: Vec<(String, String)>,
    /// Files and folders to put in the programs' working directory, with their names there. If this is empty,
    /// the programs run where the job was started.
    pub files: Vec<(String, PathBuf)>,
    /// Whether an empty file `_SUCCESS` is put beside the parts of the output when all of them are there.
    pub marks_success: bool,
}

/// The format of the output lines.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OutputFormat {
    /// Replaces the separator after the key of a line. `None`: lines are written as they were printed.
    pub separator: Option<String>,
    /// The separator that a reducer prints between key and value, and how many fields its key has. This
    /// matters with `separator`, and for a combiner.
    pub reducer_keys: Option<(String, u32)>,
    /// Whether the parts are compressed, and are called `part-00000.gz` and so on.
    pub gzip: bool,
}

/// Splits a command into words, without a shell.
pub(crate) fn words(what: &str, command: &str) -> Result<Vec<String>, Error> {
    let words = match shlex::split(command) {
        Some(words) if !words.is_empty() => words,
        Some(_) => return Err(Error::Usage(format!("the {what} is empty"))),
        None => return Err(Error::Usage(format!("the {what} `{command}` has an unclosed quote"))),
    };

    // A script that ignores its arguments would succeed without the rest of the pipeline.
    if let Some(sign) = shell_operator(command) {
        let quoted = shlex::try_quote(command).unwrap_or_default();
        return Err(Error::Usage(format!(
            "no shell reads the {what}, so `{sign}` would be passed to `{}` as text: for a shell, write \
             `bash -o pipefail -c {quoted}`; if the text is meant, put it in quotes",
            words[0]
        )));
    }
    Ok(words)
}

/// Returns the first operator of the shell that is neither quoted nor escaped.
fn shell_operator(command: &str) -> Option<&'static str> {
    let mut quote = None;
    let mut letters = command.char_indices();
    while let Some((at, letter)) = letters.next() {
        match (quote, letter) {
            (None | Some('"'), '\\') => drop(letters.next()),
            (None, '\'' | '"') => quote = Some(letter),
            (Some(open), _) if letter == open => quote = None,
            (Some(_), _) => {}
            (None, _) => {
                // A semicolon without a space is more often part of a script for `sed`.
                let signs = ["||", "|", "&&", "& ", ">>", ">", "<", "; "];
                if let Some(sign) = signs.iter().find(|sign| command[at..].starts_with(**sign)) {
                    return Some(sign.trim_end());
                }
            }
        }
    }
    None
}

impl Streaming {
    /// Returns a job with this mapper, which outputs the sorted pairs. In the command, quotes and backslashes
    /// work as in a shell, and no other shell syntax does.
    ///
    /// # Errors
    /// Fails if a quote is not closed, the command is empty, or a `|` or a redirection stands outside quotes.
    pub fn new(mapper: &str) -> Result<Streaming, Error> {
        Ok(Streaming {
            mapper: words("mapper", mapper)?,
            combiner: None,
            reducer: None,
            timeout: 600,
            tries: 1,
            fails_on_status: true,
            splits: Splits::default(),
            gives_places: false,
            place_separator: None,
            keys: Keys::default(),
            output: OutputFormat::default(),
            environment: Vec::new(),
            files: Vec::new(),
            marks_success: false,
        })
    }

    /// Sets the reducer.
    ///
    /// # Errors
    /// The same as [`Streaming::new`].
    pub fn reducer(self, command: &str) -> Result<Streaming, Error> {
        Ok(Streaming { reducer: Some(words("reducer", command)?), ..self })
    }

    /// Sets the combiner.
    ///
    /// # Errors
    /// The same as [`Streaming::new`].
    pub fn combiner(self, command: &str) -> Result<Streaming, Error> {
        Ok(Streaming { combiner: Some(words("combiner", command)?), ..self })
    }

    /// Returns the separator that a reducer prints, and the number of fields of its key.
    fn reducer_keys(&self) -> (&str, u32) {
        self.output.reducer_keys.as_ref().map_or(("\t", 1), |(separator, fields)| (separator, *fields))
    }

    /// Returns the separator after the key of a sorted pair, which goes to the reducer or else to the output.
    fn sorted_separator(&self) -> &str {
        match (&self.reducer, &self.output.separator) {
            (None, Some(separator)) => separator,
            _ => &self.keys.reducer_separator,
        }
    }

    /// # Errors
    /// Describes the invalid setting.
    pub(crate) fn check(&self) -> Result<(), Error> {
        self.keys.check()?;
        if !(1..=100).contains(&self.tries) {
            return Err(Error::Usage(format!("{} tries: the number must be from 1 to 100", self.tries)));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_operators_outside_quotes_are_meant_for_a_shell() {
        for (command, sign) in [
            ("./clean.py | ./map.py", Some("|")),
            ("./clean.py -v|./map.py", Some("|")),
            (r"tr '\' x || true", Some("||")),
            ("./map.py 2>log", Some(">")),
            ("./setup; ./map.py", Some(";")),
            ("cut -d '|' -f 1", None),
            (r"cut -d \| -f 1", None),
            (r#"grep -E "\"a|'b""#, None),
            ("bash -o pipefail -c './clean.py | ./map.py'", None),
            ("sed 1d;2d", None),
        ] {
            assert_eq!(shell_operator(command), sign, "{command}");
        }
    }
}
