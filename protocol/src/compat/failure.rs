//! Maps a [`Failure`] to the released [`Violation`] and back. That struct cannot gain a field, so its message
//! stores the kind.
use alloc::borrow::ToOwned;

use super::verdicts::{activity_text, panic_location, panic_text, parse_panic, parse_stalled, stalled_text};
use crate::failure::{Cause, Failure};
use crate::{NodeId, NodePanic, Time, Violation, ViolationKind};

impl Failure {
    /// Describes the panic of a node. `at` is the time of a simulated run, and `input` is `None` if the node
    /// was booting.
    #[cold]
    pub fn panic(node: NodeId, at: Option<Time>, input: Option<&str>, panic: &str) -> Failure {
        Failure {
            violation: Violation::new(Violation::ASSERTION, panic_text(node, at, input, panic)),
            cause: Cause::Panic { node, activity: at.map(|_| activity_text(input)) },
            location: panic_location(panic).map(ToOwned::to_owned),
        }
    }

    /// Describes a violation of liveness or termination. The `explanation` continues a sentence that begins
    /// with `n1 n2 were`.
    pub fn stalled(property: &'static str, healed: &[NodeId], explanation: &str) -> Failure {
        Failure {
            violation: Violation::new(property, stalled_text(healed, explanation)),
            cause: Cause::Stalled { healed: healed.to_vec() },
            location: None,
        }
    }
}

impl From<Violation> for Failure {
    #[cold]
    fn from(violation: Violation) -> Failure {
        let cause = match violation.kind() {
            ViolationKind::Panic(NodePanic { node, activity, .. }) => {
                Cause::Panic { node, activity: activity.map(ToOwned::to_owned) }
            }
            ViolationKind::Stalled { healed } => Cause::Stalled { healed },
            ViolationKind::Check => Cause::Check,
        };
        Failure { cause, location: panic_location(violation.message()).map(ToOwned::to_owned), violation }
    }
}

/// Decodes the kind that the message of a violation stores.
pub(crate) fn parse_kind<'a>(property: &str, message: &'a str) -> ViolationKind<'a> {
    let kind = match property {
        Violation::ASSERTION => parse_panic(message).map(ViolationKind::Panic),
        Violation::LIVENESS | Violation::TERMINATION => {
            parse_stalled(message).map(|healed| ViolationKind::Stalled { healed })
        }
        _ => None,
    };
    kind.unwrap_or(ViolationKind::Check)
}
