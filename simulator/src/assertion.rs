//! Turns an assertion that fails inside a node into a violation of the run.
//!
//! A sweep must go on after it, without printing a backtrace for each. So the panic is caught around the one
//! call into the node, and the panic hook of the process is silent there: on first use, a hook is installed before the
//! present one. It keeps the message of a panic inside a node on this thread, and passes on all other panics, such as
//! those of observers and workloads.
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Once;

use synod_protocol::{Input, Node, NodeId, Observer, Time, Violation};

thread_local! {
    static IN_NODE: Cell<bool> = const { Cell::new(false) };
    static MESSAGE: RefCell<String> = const { RefCell::new(String::new()) };
}

pub(crate) fn install_hook() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let others = panic::take_hook();
        panic::set_hook(Box::new(move |info| if IN_NODE.get() { keep(info) } else { others(info) }));
    });
}

fn keep(info: &PanicHookInfo<'_>) {
    let message = info.payload_as_str().unwrap_or("a panic without a message");
    let place =
        info.location().map(|place| format!(" ({}:{})", place.file(), place.line())).unwrap_or_default();
    MESSAGE.set(format!("{message}{place}"));
}

/// # Errors
/// What the node asserted, and where in its source.
#[inline]
pub fn inside_node<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    IN_NODE.set(true);
    // A node that is left half changed is never used again, because the run ends.
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    IN_NODE.set(false);
    result.map_err(|_| MESSAGE.take())
}

/// Says what a node was handed, in the observer's words if it has any.
#[cold]
pub(crate) fn handed<N: Node>(observer: &impl Observer<N>, input: &Input<N>) -> String {
    let words = observer.describe(input).unwrap_or_else(|| format!("{input:?}"));
    "handed ".chars().chain(words.chars()).take(400).collect()
}

/// The violation of a node that panicked: `the panic's words; n1 at 0.3s, handed Vote from n2 (src/lib.rs:12)`.
#[cold]
pub(crate) fn violation(id: NodeId, now: Time, doing: &str, assertion: &str) -> Violation {
    let (words, place) = split_place(assertion);
    let place = place.map(|place| format!(" ({place})")).unwrap_or_default();
    Violation::new("An assertion of the node", format!("{words}; {id} at {now}, {doing}{place}"))
}

fn split_place(story: &str) -> (&str, Option<&str>) {
    match story.strip_suffix(')').and_then(|story| story.rsplit_once(" (")) {
        Some((words, place)) if place.contains(".rs:") => (words, Some(place)),
        _ => (story, None),
    }
}

/// Returns the file and line of the panic that the story of a violation tells of, if it tells of one.
pub fn panic_place(story: &str) -> Option<&str> {
    split_place(story).1
}

/// Returns the node that panicked and what it was doing, from the story of such a violation.
pub fn panic_step(story: &str) -> Option<(NodeId, &str)> {
    // Replay files of earlier versions have stories that begin with the node.
    let mut starts = story.match_indices("; n").map(|(start, _)| start + 2).chain([0]);
    starts.find_map(|start| {
        let (node, rest) = split_place(&story[start..]).0.split_once(" at ")?;
        let (_, doing) = rest.split_once(", ")?;
        let is_step = doing.starts_with("handed ") || doing.starts_with("booting");
        Some((NodeId(node.strip_prefix('n')?.parse().ok()?), doing)).filter(|_| is_step)
    })
}
