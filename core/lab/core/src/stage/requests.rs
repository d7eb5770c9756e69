//! Parses and formats the requests that a user enters in the debugger, such as `x=1`.
//!
//! A request becomes one action of a replay file, as JSON and as text.
use synod_protocol::{ClientId, NodeId};
use synod_simulator::untimed::Action;

use crate::{
    counterexample::actions::{self, Line as ActionLine, Scheduled},
    simulated::{Simulated, debugger_request_text},
    subject::Subject,
};

/// Parses the text that a user has entered, and returns the action in which a client sends it to a node.
///
/// # Errors
/// Fails if the text is not a request of this algorithm. The error has examples of requests: `x=1, get x`.
pub fn typed_request(
    subject: &Subject,
    client: ClientId,
    via: NodeId,
    text: &str,
) -> Result<Vec<ActionLine>, String> {
    Ok(vec![(subject.parse_request)(client, via, text)?])
}

/// Formats an action, with its request as a user enters it: `c1 asks n1: x=1`.
pub fn in_words(subject: &Subject, action: &ActionLine) -> String {
    (subject.format_request)(action).unwrap_or_else(|| action.text.clone())
}

/// Implements [`typed_request`] for one algorithm. The request reaches the node `via` at once.
pub(crate) fn parse<A: Simulated>(client: ClientId, via: NodeId, text: &str) -> Result<ActionLine, String> {
    let request = A::parse_request(client, text.trim())?;
    let action = Action::Request { client, via, request, arrives: true };
    Ok(Scheduled::<A::Node> { action, at_us: None }.line())
}

/// Implements [`in_words`] for one algorithm. Returns `None` if the action is not a request.
pub(crate) fn format<A: Simulated>(line: &ActionLine) -> Option<String> {
    let scheduled = actions::parse_lines::<A::Node>([line.json.as_str()].iter().copied()).ok()?.pop()?;
    let Action::Request { client, via, request, arrives } = scheduled.action else { return None };
    let in_flight = if arrives { "" } else { " (on its way)" };
    Some(format!("{client} asks {via}: {}{in_flight}", debugger_request_text::<A>(&request)))
}
