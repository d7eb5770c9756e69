//! The model of a key for the search over blocks.
//!
//! The search treats each block as one `Change` to the version that the key holds.
use crate::Model;

/// A key that holds one of the versions that some operation may look for, or any other one.
pub(super) struct Key;

/// The version that an operation or block requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Finds {
    Anything,
    This(u32),
    AnythingBut(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Change {
    pub(super) finds: Finds,
    /// `None` keeps the current version.
    pub(super) leaves: Option<u32>,
}

/// The initial state of a key, and its state when it holds a version that no operation expects.
pub(super) const START: u32 = 0;
pub(super) const OTHER: u32 = 1;

impl Model for Key {
    type Op = Change;
    /// An output says only that the operation took effect.
    type Output = ();
    type State = u32;

    fn initial(&self) -> u32 {
        START
    }

    fn step(&self, state: &u32, op: &Change, _: Option<&()>, next: &mut Vec<u32>) {
        let is_possible = match op.finds {
            Finds::Anything => true,
            Finds::This(needed) => *state == needed,
            Finds::AnythingBut(other) => *state != other,
        };
        if is_possible {
            next.push(op.leaves.unwrap_or(*state));
        }
    }

    fn is_read_only(&self, op: &Change, _: Option<&()>) -> bool {
        op.leaves.is_none()
    }
}
