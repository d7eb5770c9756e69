//! A violated property, and what caused it.
use alloc::{borrow::Cow, format, string::String, vec::Vec};
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::{NodeId, compat};

/// A violated property, with an explanation. It ends the run.
///
/// ```
/// # use synod_protocol::Violation;
/// let violation = Violation::new("Election Safety", "n1 and n2 both lead term 3");
/// assert_eq!(violation.to_string(), "Election Safety violated: n1 and n2 both lead term 3");
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Violation {
    /// The name of the property, preferably as in the paper: `"Election Safety"`.
    pub property: Cow<'static, str>,
    /// The message: one sentence that names the nodes, terms and values involved.
    pub story: String,
}

impl Violation {
    /// Creates a violation from the name of the property and a sentence that explains the failure.
    pub fn new(property: &'static str, message: impl Into<String>) -> Violation {
        Violation { property: Cow::Borrowed(property), story: message.into() }
    }

    /// Returns the sentence that explains the failure.
    pub fn message(&self) -> &str {
        &self.story
    }

    /// Returns the cause as a value. Use this instead of searching the message.
    pub fn kind(&self) -> ViolationKind<'_> {
        compat::parse_kind(&self.property, &self.story)
    }

    /// Returns the heading for a report: `n3 panicked` if a node panicked, and otherwise `PROPERTY violated`.
    pub fn heading(&self) -> String {
        Violation::heading_of(&self.property, &self.story)
    }

    /// Returns the [heading](Violation::heading) of a violation whose parts are stored separately.
    #[doc(hidden)]
    pub fn heading_of(property: &str, message: &str) -> String {
        if property != Violation::ASSERTION {
            return format!("{property} violated");
        }
        match compat::parse_kind(property, message) {
            ViolationKind::Panic(NodePanic { node, .. }) => format!("{node} panicked"),
            _ => "a node panicked".into(),
        }
    }

    /// The stored property name of a panic in a node.
    #[doc(hidden)]
    pub const ASSERTION: &'static str = "An assertion of the node";

    /// The stored property name of a cluster that serves no calls after the faults.
    #[doc(hidden)]
    pub const LIVENESS: &'static str = "Liveness";

    /// The stored property name of a cluster that does not finish its work after the faults.
    #[doc(hidden)]
    pub const TERMINATION: &'static str = "Termination";
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.heading(), self.story)
    }
}

impl core::error::Error for Violation {}

/// What caused a [`Violation`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ViolationKind<'a> {
    /// A node panicked, for example in an assertion.
    Panic(NodePanic<'a>),
    /// After the faults ended, the cluster did not serve calls or did not finish its work.
    #[non_exhaustive]
    Stalled {
        /// The nodes that were up and connected.
        healed: Vec<NodeId>,
    },
    /// Any other check failed, such as an invariant. The message has the details.
    Check,
}

/// The step in which a node panicked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodePanic<'a> {
    /// The node that panicked.
    pub node: NodeId,
    /// What the node was doing, for display: `handling Vote from n2`. Only simulated runs record this
    /// separately.
    pub activity: Option<&'a str>,
    /// The source file and line: `src/lib.rs:12`.
    pub location: Option<&'a str>,
}
