//! A violation together with its kind, as harnesses pass it on.
use alloc::{string::String, vec::Vec};

use crate::{NodeId, NodePanic, Violation, ViolationKind};

/// A violated property whose kind is a value. The released [`Violation`] is a view of it, with room only for
/// a message.
///
/// A harness builds one with [`Failure::panic`] or [`Failure::stalled`], or converts the violation of an
/// observer or a file.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Failure {
    pub(crate) violation: Violation,
    pub(crate) cause: Cause,
    pub(crate) location: Option<String>,
}

/// The owned form of [`ViolationKind`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    Panic { node: NodeId, activity: Option<String> },
    Stalled { healed: Vec<NodeId> },
    Check,
}

impl Failure {
    /// Returns what caused the failure.
    pub fn kind(&self) -> ViolationKind<'_> {
        match &self.cause {
            Cause::Panic { node, activity } => ViolationKind::Panic(NodePanic {
                node: *node,
                activity: activity.as_deref(),
                location: self.location(),
            }),
            Cause::Stalled { healed } => ViolationKind::Stalled { healed: healed.clone() },
            Cause::Check => ViolationKind::Check,
        }
    }

    /// Returns the source file and line of a panic in a node or in an invariant: `src/lib.rs:12`.
    pub fn location(&self) -> Option<&str> {
        self.location.as_deref()
    }

    /// Returns whether both violate the same property. Panics must also be at the same place in the source.
    pub fn is_same(&self, other: &Failure) -> bool {
        self.violation.property == other.violation.property && self.location == other.location
    }

    /// Returns the property and the message.
    pub fn violation(&self) -> &Violation {
        &self.violation
    }

    /// Converts the failure for a released type or a file.
    pub fn into_violation(self) -> Violation {
        self.violation
    }
}
