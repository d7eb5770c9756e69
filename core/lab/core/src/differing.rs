//! Compares replicas that must be equal.
use std::fmt::Debug;

use synod_protocol::{Nodes, readable};

/// Compares the same part of each running node. Describes two nodes that differ, or returns `None` if all are
/// equal. Use it in [`Simulated::disagreement`](crate::Simulated::disagreement):
///
/// ```
/// # use synod_lab_core::{Disagreement, differing, protocol::*};
/// # #[derive(Clone, Debug)]
/// # struct Replica { elements: std::collections::BTreeSet<u64> }
/// let all_are_equal = |nodes: Nodes<'_, Replica>| differing(nodes, |replica| &replica.elements);
/// # let replica = |elements: &[u64]| Some(Replica { elements: elements.iter().copied().collect() });
/// let nodes = [replica(&[1, 2, 3]), None, replica(&[1, 3])];
/// assert_eq!(all_are_equal(Nodes::new(&nodes)).as_deref(), Some("n3 has {1, 3}, and n1 has {1, 2, 3}"));
/// assert_eq!(all_are_equal(Nodes::new(&nodes[..2])), None);
/// ```
pub fn differing<'a, N, T: PartialEq + Debug>(
    nodes: Nodes<'a, N>,
    part: impl Fn(&'a N) -> T,
) -> Option<String> {
    let mut parts = nodes.iter().map(|(id, node)| (id, part(node)));
    let (first, expected) = parts.next()?;
    let (other, found) = parts.find(|(_, found)| *found != expected)?;
    let (expected, found) = around_first_difference(&readable(&expected), &readable(&found));
    Some(format!("{other} has {found}, and {first} has {expected}"))
}

/// Cuts two texts down to the context of their first difference.
pub(crate) fn around_first_difference(one: &str, other: &str) -> (String, String) {
    let same = one.chars().zip(other.chars()).take_while(|(a, b)| a == b).count();
    (around(one, same), around(other, same))
}

/// How much of a long text is shown before and after the place where it differs from another.
const BEFORE: usize = 20;
const AFTER: usize = 60;

fn around(text: &str, index: usize) -> String {
    let begin = index.saturating_sub(BEFORE);
    let length = text.chars().count();
    let shown: String = text.chars().skip(begin).take(index - begin + AFTER).collect();
    let before = if begin > 0 { "…" } else { "" };
    let after = if index + AFTER < length { "…" } else { "" };
    format!("{before}{shown}{after}")
}
