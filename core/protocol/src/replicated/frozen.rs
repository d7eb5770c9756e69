//! A point-in-time copy of a state machine.
use core::{
    fmt,
    hash::{Hash, Hasher},
    mem,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::StateMachine;

/// A state above this [`size`](StateMachine::size) is cloned, because its snapshot would take too long for
/// one step.
const LARGE: usize = 1 << 20;

/// A snapshot of a small state, or a clone of a large one. The size decides, so equal states have the same
/// variant. Both variants are serialised as a snapshot.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Frozen<S: StateMachine> {
    Snapshot(S::Snapshot),
    /// The clone shares its data with the original.
    Clone(S),
}

fn is_large<S: StateMachine>(state: &S) -> bool {
    state.size().is_some_and(|size| size > LARGE)
}

impl<S: StateMachine> Frozen<S> {
    pub(super) fn of(state: &S) -> Self {
        if is_large(state) { Frozen::Clone(state.clone()) } else { Frozen::Snapshot(state.snapshot()) }
    }

    pub(super) fn restore(&self) -> S {
        match self {
            Frozen::Snapshot(snapshot) => S::restore(snapshot),
            Frozen::Clone(state) => state.clone(),
        }
    }

    /// Takes commands of [`StateMachine::commands_after`].
    pub(super) fn rebuild(&mut self, commands: &[S::Command]) {
        // A clone is moved, because a write to data that it shares would copy that.
        let mut state = match self {
            Frozen::Snapshot(snapshot) => S::restore(snapshot),
            Frozen::Clone(state) => mem::take(state),
        };
        for command in commands {
            state.rebuild(command);
        }
        *self = Frozen::of(&state);
    }
}

impl<S: StateMachine> Hash for Frozen<S> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        match self {
            Frozen::Snapshot(snapshot) => snapshot.hash(hasher),
            Frozen::Clone(state) => state.hash(hasher),
        }
    }
}

impl<S: StateMachine> fmt::Debug for Frozen<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Frozen::Snapshot(snapshot) => snapshot.fmt(f),
            Frozen::Clone(state) => state.fmt(f),
        }
    }
}

impl<S: StateMachine> Serialize for Frozen<S> {
    fn serialize<W: Serializer>(&self, writer: W) -> Result<W::Ok, W::Error> {
        match self {
            Frozen::Snapshot(snapshot) => snapshot.serialize(writer),
            Frozen::Clone(state) => state.write_snapshot(writer),
        }
    }
}

impl<'de, S: StateMachine> Deserialize<'de> for Frozen<S> {
    fn deserialize<D: Deserializer<'de>>(reader: D) -> Result<Self, D::Error> {
        let snapshot = S::Snapshot::deserialize(reader)?;

        // A state machine that reports no size is never large, so it need not be restored to find out.
        if S::default().size().is_some() {
            let state = S::restore(&snapshot);
            if is_large(&state) {
                return Ok(Frozen::Clone(state));
            }
        }
        Ok(Frozen::Snapshot(snapshot))
    }
}
