//! The stable exit codes that the subcommands share. `synod maelstrom` uses Maelstrom's instead.
use std::process::ExitCode;

use synod_protocol::verdicts::Verdict;

/// How a subcommand ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[repr(u8)]
pub enum Exit {
    /// All that was asked for was checked, and holds.
    Holds = 0,
    /// A property is violated.
    Violated = 1,
    /// The command line is invalid.
    Usage = 2,
    /// Nothing is violated, but a part of the question is unchecked.
    Inconclusive = 3,
    /// The environment failed, such as a folder or an endpoint.
    Environment = 10,
    /// A bug in Synod.
    Internal = 70,
    /// The user pressed Ctrl-C. The results so far were reported.
    Interrupted = 130,
}

impl From<&Verdict> for Exit {
    fn from(verdict: &Verdict) -> Exit {
        match verdict {
            Verdict::Holds => Exit::Holds,
            Verdict::Violated(_) => Exit::Violated,
            _ => Exit::Inconclusive,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> ExitCode {
        ExitCode::from(exit as u8)
    }
}

/// The last paragraph of `--help`.
pub(crate) const HELP: &str = "Exit codes: 0 success, 1 a property is violated, 2 usage error, \
                        3 inconclusive, 10 environment error (file system, network), 70 a bug in synod, \
                        130 interrupted.";
