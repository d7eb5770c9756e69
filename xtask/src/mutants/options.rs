//! The command line of `cargo x mutants`.
use std::{ops::Range, path::PathBuf, time::Duration};

use super::catalog::Kind;
use crate::command::Usage;

pub(super) const HELP: &str = "\
Plants the bugs of */mutants/*.toml in a copy of the source, one at a time, and fails unless each is caught by a
detector that it names: a sweep, a model check or a test.

Usage: cargo x mutants [NAME...] [OPTIONS]

NAME is a mutant (minority-quorum), an algorithm (paxos, 2pc, link) or a family's folder (paxos/). The default is all.

Options:
  --list           list the mutants, and run nothing
  --by DETECTOR    only the mutants that name this detector, and only with it: sweep, check or test
  --check          the same as --by check
  --seeds A..B     the seeds that a sweep may try [default: 0..50000]
  --patience S     the seconds that one run of a detector may take [default: 900]
  --stories DIR    write each shrunk counterexample to DIR as a Rust test; implies --by sweep
  --sample N       up to N mutants that are marked `in_ci`, with the tests of one crate as detectors
  --rotation TEXT  decides which mutants are in the sample [default: the hash of the commit]

The copy, its builds and the counterexamples are in target/mutants. The columns show CPU time.

Exit codes: 0 all are caught, 1 one is missed or cannot be tried, 2 wrong usage.
";

#[derive(Debug, Default)]
pub(super) struct Options {
    pub(super) help: bool,
    pub(super) list: bool,
    pub(super) names: Vec<String>,
    pub(super) by: Option<Kind>,
    pub(super) seeds: Range<u64>,
    pub(super) time_limit: Duration,
    /// Where `--stories` writes each counterexample as a Rust test.
    pub(super) tests_folder: Option<PathBuf>,
    pub(super) sample: Option<usize>,
    /// The text that seeds a sample.
    pub(super) rotation: Option<String>,
}

impl Options {
    pub(super) fn parse(arguments: &[String]) -> Result<Options, Usage> {
        let wrong = |what: &str| Usage(format!("{what}; see `cargo x mutants --help`"));
        let mut options =
            Options { seeds: 0..50_000, time_limit: Duration::from_secs(900), ..Options::default() };
        let mut words = arguments.iter().map(String::as_str);
        while let Some(word) = words.next() {
            let (flag, attached) = word.split_once('=').map_or((word, None), |(flag, it)| (flag, Some(it)));
            let mut value = || attached.or_else(|| words.next()).filter(|it| !it.starts_with("--"));
            let needs = |what: &str| wrong(&format!("{flag} needs {what}"));
            match flag {
                "--help" | "-h" => options.help = true,
                "--list" => options.list = true,
                "--check" => options.by = Some(Kind::Check),
                "--by" => {
                    let name = value();
                    let kind = Kind::ALL.into_iter().find(|kind| Some(kind.name()) == name);
                    options.by = Some(kind.ok_or_else(|| needs("sweep, check or test"))?);
                }
                "--seeds" => {
                    options.seeds = value().and_then(range).ok_or_else(|| needs("A..B, with A below B"))?
                }
                "--patience" => {
                    let seconds =
                        value().and_then(positive).ok_or_else(|| needs("whole seconds, above 0"))?;
                    options.time_limit = Duration::from_secs(seconds.into());
                }
                "--stories" => options.tests_folder = Some(value().ok_or_else(|| needs("a folder"))?.into()),
                "--sample" => {
                    options.sample =
                        Some(value().and_then(positive).ok_or_else(|| needs("a number above 0"))? as usize);
                }
                "--rotation" => options.rotation = Some(value().ok_or_else(|| needs("a text"))?.into()),
                _ if flag.starts_with('-') => return Err(wrong(&format!("there is no option {flag}"))),
                _ => options.names.push(word.into()),
            }
        }
        if options.rotation.is_some() && options.sample.is_none() {
            return Err(wrong("--rotation needs --sample"));
        }
        if options.tests_folder.is_some() && *options.by.get_or_insert(Kind::Sweep) != Kind::Sweep {
            return Err(wrong("only a sweep writes --stories"));
        }
        Ok(options)
    }
}

fn positive(text: &str) -> Option<u32> {
    text.parse().ok().filter(|number| *number > 0)
}

/// A single number counts from 0, as it does for `synod sweep`.
fn range(text: &str) -> Option<Range<u64>> {
    let (from, to) = text.split_once("..").unwrap_or(("0", text));
    Some(from.parse().ok()?..to.parse().ok()?).filter(|range| !range.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Options, Usage> {
        Options::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn options_are_read_or_refused() {
        let options = parse("raft --seeds=5..9 2pc --stories here").unwrap();
        assert_eq!(options.names, ["raft", "2pc"]);
        assert_eq!((options.seeds, options.by), (5..9, Some(Kind::Sweep)));
        for line in [
            "--seeds",
            "--seeds 9..5",
            "--by luck",
            "--sample 0",
            "--patience -1",
            "--rotation a",
            "--stories --list",
            "--stories here --check",
            "--lst",
        ] {
            assert!(parse(line).is_err(), "`{line}` was understood");
        }
    }
}
