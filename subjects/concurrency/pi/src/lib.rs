//! The polyadic π-calculus with sum, match, mismatch, restriction and guarded recursion, in the early
//! semantics.
//!
//! [`Program::parse`] reads definitions of agents. [`step`] follows chosen moves, [`explore`] searches for a
//! deadlock, and [`compare`] decides strong or weak early bisimilarity.
#![warn(missing_docs)]
use std::fmt;

mod program;
mod parse;
mod semantics;
mod space;
mod walk;
mod bisimulation;
mod show;

pub use bisimulation::{Comparison, Difference, Equivalence, Round, Side, compare};
pub use program::{Process, Program};
pub use walk::{Exploration, Restricted, Step, Walk, explore, explore_restricted, step};

/// Long work calls this often, with the number of states and of bytes that it holds. The work stops when the
/// answer is `false`.
pub type GoesOn<'a> = &'a mut dyn FnMut(usize, usize) -> bool;

/// The maximum number of parallel components in one state. Recursion under `|` passes any such limit.
pub const MAX_COMPONENTS: usize = 100;
/// The most work for the moves of one state, counted in terms and in moves.
pub const MAX_MOVES: usize = 200_000;

/// Why the work ended without a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// The caller stopped the work.
    Asked,
    /// A state has more than [`MAX_COMPONENTS`] components.
    TooManyComponents,
    /// A state needs more work than [`MAX_MOVES`].
    TooManyMoves,
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Stop::Asked => write!(f, "the search was stopped"),
            Stop::TooManyComponents => write!(
                f,
                "a state has more than {MAX_COMPONENTS} parallel components; recursion under `|` can add them without end"
            ),
            Stop::TooManyMoves => write!(
                f,
                "one state has more than {MAX_MOVES} terms and moves; an input has a move for each tuple of names"
            ),
        }
    }
}

impl std::error::Error for Stop {}

/// A mistake in a text. Lines and columns count from 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyntaxError {
    /// The line within the text that was parsed.
    pub line: usize,
    /// The column counts characters, and not bytes.
    pub column: usize,
    /// The mistake, without its position.
    pub message: String,
}

impl fmt::Display for SyntaxError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}, column {}: {}", self.line, self.column, self.message)
    }
}

impl std::error::Error for SyntaxError {}
