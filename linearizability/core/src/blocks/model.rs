//! A key as a search over blocks sees it.
use crate::Model;

/// A key that holds one of the versions that some operation may look for, or any other one.
pub(super) struct Key;

/// What an operation, or a block of them, needs to find.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Finds {
    Anything,
    This(u32),
    AnythingBut(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Change {
    pub(super) finds: Finds,
    /// `None` leaves what is there.
    pub(super) leaves: Option<u32>,
}

/// The state of a key at first, and its state when it holds a version that nobody will look for.
pub(super) const START: u32 = 0;
pub(super) const OTHER: u32 = 1;

impl Model for Key {
    type Op = Change;
    /// An output says only that the operation took place.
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
        next.extend(is_possible.then(|| op.leaves.unwrap_or(*state)));
    }

    fn is_read_only(&self, op: &Change, _: Option<&()>) -> bool {
        op.leaves.is_none()
    }
}
