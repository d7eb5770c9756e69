//! A violated property, and what caused it.
use alloc::{borrow::Cow, format, string::String, vec::Vec};
use core::{
    fmt,
    hash::{Hash, Hasher},
};

use serde::{Deserialize, Serialize};

use crate::{NodeId, Time, fault::names, stored::StoredViolation};

/// A violated property, with an explanation. It ends the run.
///
/// ```
/// # use synod_protocol::Violation;
/// let violation = Violation::new("Election Safety", "n1 and n2 both lead term 3");
/// assert_eq!(violation.to_string(), "Election Safety violated: n1 and n2 both lead term 3");
/// ```
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(from = "StoredViolation", into = "StoredViolation")]
pub struct Violation {
    /// The name of the property, preferably as in the paper: `"Election Safety"`.
    pub property: Cow<'static, str>,
    /// One sentence that names the nodes, terms and values involved.
    pub(crate) message: String,
    pub(crate) cause: Cause,
    pub(crate) location: Option<String>,
}

/// What caused a [`Violation`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cause {
    /// A node panicked, for example in an assertion.
    Panic {
        /// The node that panicked.
        node: NodeId,
        /// What the node was doing: `handling Vote from n2`. Only simulated runs record this.
        activity: Option<String>,
    },
    /// After the faults ended, the cluster did not serve calls or did not finish its work.
    Stalled {
        /// The nodes that were up and connected.
        healed: Vec<NodeId>,
    },
    /// Any other check failed, such as an invariant. The message has the details.
    Check,
}

impl Violation {
    /// Creates a violation from the name of the property and a sentence that explains the failure.
    pub fn new(property: &'static str, message: impl Into<String>) -> Violation {
        Violation::named(Cow::Borrowed(property), message.into())
    }

    /// Creates the violation of a property whose name is known only at run time.
    pub fn named(property: Cow<'static, str>, message: String) -> Violation {
        Violation { property, message, cause: Cause::Check, location: None }
    }

    /// Describes the panic of a node. `at` is the time of a simulated run, and `input` is `None` if the node
    /// was booting.
    #[cold]
    pub fn panic(node: NodeId, at: Option<Time>, input: Option<&str>, message: &str) -> Violation {
        let activity = match input {
            Some(input) => format!("handling {input}"),
            None => "booting".into(),
        };

        // Files store only the message, so `stored` must be able to parse both forms.
        let message = match at {
            Some(at) => format!("{message}; {node} at {at}, {activity}"),
            None => format!("{node}, {activity}: {message}"),
        };
        let cause = Cause::Panic { node, activity: at.map(|_| activity) };
        Violation { cause, ..Violation::new(Violation::ASSERTION, message) }
    }

    /// Describes a violation of liveness or termination. The `explanation` continues a sentence that begins
    /// with `n1 n2 were`.
    pub fn stalled(property: &'static str, healed: &[NodeId], explanation: &str) -> Violation {
        let message = format!("{} were {explanation}", names(healed, " "));
        Violation { cause: Cause::Stalled { healed: healed.to_vec() }, ..Violation::new(property, message) }
    }

    /// Adds the source file and line of the panic behind this violation, also to its message.
    #[must_use]
    pub fn raised_at(mut self, location: Option<String>) -> Violation {
        if let Some(location) = &location {
            self.message += &format!(" ({location})");
        }
        Violation { location, ..self }
    }

    /// Replaces the message, and keeps the property and the cause.
    #[must_use]
    pub fn with_message(self, message: String) -> Violation {
        Violation { message, ..self }
    }

    /// Returns the sentence that explains the failure.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns what caused the violation.
    pub fn cause(&self) -> &Cause {
        &self.cause
    }

    /// Returns the source file and line of a panic in a node or in an invariant: `src/lib.rs:12`.
    pub fn location(&self) -> Option<&str> {
        self.location.as_deref()
    }

    /// Returns whether both violate the same property. Panics must also be at the same place in the source.
    pub fn is_same(&self, other: &Violation) -> bool {
        // A message may itself end like a location. Then only the copy that was read from a file has one.
        self == other || (self.property == other.property && self.location == other.location)
    }

    /// Returns the heading for a report: `n3 panicked` if a node panicked, and otherwise `PROPERTY violated`.
    pub fn heading(&self) -> String {
        match self.cause {
            Cause::Panic { node, .. } => format!("{node} panicked"),
            _ if self.property == Violation::ASSERTION => "a node panicked".into(),
            _ => format!("{} violated", self.property),
        }
    }

    /// The stored property name of a panic in a node.
    pub const ASSERTION: &'static str = "An assertion of the node";

    /// The stored property name of a cluster that serves no calls after the faults.
    pub const LIVENESS: &'static str = "Liveness";

    /// The stored property name of a cluster that does not finish its work after the faults.
    pub const TERMINATION: &'static str = "Termination";
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.heading(), self.message)
    }
}

/// The message names the cause, so it decides with the property whether two violations are equal.
impl PartialEq for Violation {
    fn eq(&self, other: &Violation) -> bool {
        self.property == other.property && self.message == other.message
    }
}

impl Eq for Violation {}

impl Hash for Violation {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.property.hash(state);
        self.message.hash(state);
    }
}

impl core::error::Error for Violation {}
