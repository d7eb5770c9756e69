//! The types that all drivers share.
//!
//! A driver runs an external program as a node: in real time, in virtual time under ptrace, or stepped, where
//! the program itself reports its timers and the end of each step.
use std::{ffi::OsString, fmt, io, path::PathBuf, time::Duration};

/// A program that prints more lines than this in one step floods its output.
pub const MAX_LINES: usize = 100_000;
/// A program that prints more bytes than this in one step floods its output.
pub const MAX_BYTES: usize = 64 << 20;

/// How to start one life of a program.
#[derive(Clone, Debug)]
pub struct Launch {
    /// The program and its arguments. The list is never empty.
    pub command: Vec<OsString>,
    /// The working folder, if it is not the current one.
    pub folder: Option<PathBuf>,
    /// Variables to add to the environment.
    pub environment: Vec<(String, String)>,
    /// The source of all random numbers in this life.
    pub seed: u64,
    /// The file to which stderr is appended. Without one, stderr is discarded.
    pub stderr: Option<PathBuf>,
    /// The durable records of earlier lives, as JSON. Only a stepped program has any.
    pub records: Vec<String>,
    /// The real time that one step may take.
    pub step_timeout: Duration,
}

/// A running program in virtual time.
pub trait Program {
    /// Advances the clock to `now`, sends the program `line` if there is one, and runs it until it is idle.
    ///
    /// `now` is the time since the start of the test, and never decreases. Without a line, `now` is at least
    /// [`Output::wake`].
    ///
    /// # Errors
    /// Fails if the program cannot take another step.
    fn step(&mut self, now: Duration, line: Option<&str>) -> Result<Output, Stopped>;
}

/// The output of one step of a program.
#[derive(Debug, Default)]
pub struct Output {
    /// The whole lines that it printed, without their line ends. Bytes that are not UTF-8 are replaced.
    pub lines: Vec<String>,
    /// The time of its earliest timer, which replaces the one of the step before.
    pub wake: Option<Duration>,
    /// New durable records, as JSON. They are durable before any of the lines leaves the node.
    pub records: Vec<String>,
}

/// Why a program cannot go on. `Display` gives the predicate of a sentence about the node: "n2 exited with
/// code 1".
#[derive(Debug)]
pub enum Stopped {
    /// The program could not be started.
    NotStarted(io::Error),
    /// The program ended. The text is like "exited with code 1".
    Exited(String),
    /// The program was still busy after [`Launch::step_timeout`].
    Spins(Duration),
    /// The program printed more than [`MAX_LINES`] or [`MAX_BYTES`] in one step.
    Floods,
    /// The program printed this line, which breaks the stepped protocol.
    BadLine {
        /// The line as it was printed.
        line: String,
        /// The reason, such as "has no `name`".
        why: String,
    },
    /// The program needs something that virtual time lacks, such as "a timer signal". It may still run in
    /// real time.
    Unsupported(String),
}

impl fmt::Display for Stopped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Stopped::NotStarted(error) => write!(f, "cannot be started: {error}"),
            Stopped::Exited(how) => f.write_str(how),
            Stopped::Spins(limit) => write!(f, "was still busy with one input after {limit:?} of real time"),
            Stopped::Floods => {
                write!(f, "printed more than {MAX_LINES} lines or {} MiB at once", MAX_BYTES >> 20)
            }
            Stopped::BadLine { line, why } => write!(f, "printed a line that {why}: {line:.200}"),
            Stopped::Unsupported(what) => write!(f, "uses {what}, which virtual time does not support"),
        }
    }
}

impl std::error::Error for Stopped {}

/// The source of a program's random numbers: SplitMix64.
pub(crate) struct Random(pub(crate) u64);

impl Random {
    pub(crate) fn draw(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}
