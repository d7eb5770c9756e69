//! Describes the step in which a node panicked.
use synod_protocol::{Input, Node, NodeId, Observer, Time, Violation};
use synod_protocol_harness::panics::Panic;

/// Reports the panic of a node. `input` is `None` if the node was booting.
#[cold]
pub(crate) fn panic_violation(node: NodeId, at: Time, input: Option<&str>, panic: Panic) -> Violation {
    Violation::panic(node, Some(at), input, &panic.message).raised_at(panic.location)
}

/// Describes the input that a node was handling, with the observer's text if it has one.
#[cold]
pub(crate) fn describe_input<N: Node>(observer: &impl Observer<N>, input: &Input<N>) -> String {
    const MAX_CHARS: usize = 391;
    let description = observer.describe(input).unwrap_or_else(|| input.summary());
    description.chars().take(MAX_CHARS).collect()
}
