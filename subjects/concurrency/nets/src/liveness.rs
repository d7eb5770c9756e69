//! Liveness of a bounded net.
//!
//! Every firing sequence can be extended into a bottom component of the reachability graph: a strongly
//! connected component that no firing leaves. A net is therefore live exactly if each bottom component
//! enables every transition somewhere.
use crate::{End, GoesOn, Net, Witness, extended::Rules, search::Graph};

const UNVISITED: u32 = 0;
/// The number of a marking whose component is complete.
const DONE: u32 = u32::MAX;

/// A marking on the path of Tarjan's depth-first search.
struct Frame {
    marking: u32,
    /// How many successors were looked at.
    seen: u32,
    low: u32,
    /// Whether a firing leaves the component from this marking or from one below it.
    has_exit: bool,
}

/// Finds a transition, and a path into a bottom component that never enables it.
pub(crate) fn dying_transition(
    net: &Net,
    rules: &Rules,
    graph: &Graph,
    should_continue: GoesOn<'_>,
) -> Result<Option<(usize, Witness)>, End> {
    let all = graph.markings.len();
    let mut numbers = vec![UNVISITED; all];
    let mut visited = 1;
    numbers[0] = visited;
    let mut open = vec![0];
    let mut path = vec![Frame { marking: 0, seen: 0, low: visited, has_exit: false }];

    while let Some(frame) = path.last_mut() {
        let marking = frame.marking as usize;
        let successors = &graph.successors[graph.starts[marking]..graph.starts[marking + 1]];
        if let Some(&successor) = successors.get(frame.seen as usize) {
            match numbers[successor as usize] {
                UNVISITED => {
                    visited += 1;
                    numbers[successor as usize] = visited;
                    open.push(successor);
                    // `seen` stays, so the successor is looked at again when its own search has ended.
                    path.push(Frame { marking: successor, seen: 0, low: visited, has_exit: false });
                    if !should_continue(all, graph.bytes() + 4 * (all + open.len()) + size_of_val(&*path)) {
                        return Err(End::Stopped);
                    }
                    continue;
                }
                DONE => frame.has_exit = true,
                number => frame.low = frame.low.min(number),
            }
            frame.seen += 1;
            continue;
        }

        let low = frame.low;
        let has_exit = frame.has_exit;
        path.pop();
        if low == numbers[marking] {
            let root = open.iter().rposition(|open| *open as usize == marking).unwrap_or(0);
            let component = &open[root..];
            if !has_exit && let Some(transition) = never_enabled(net, rules, graph, component) {
                let nearest = component.iter().min().map_or(marking, |nearest| *nearest as usize);
                return Ok(Some((transition, graph.witness(net, nearest))));
            }
            open.drain(root..).for_each(|member| numbers[member as usize] = DONE);
        } else if let Some(parent) = path.last_mut() {
            parent.low = parent.low.min(low);
            parent.has_exit |= has_exit;
        }
    }
    Ok(None)
}

fn never_enabled(net: &Net, rules: &Rules, graph: &Graph, component: &[u32]) -> Option<usize> {
    let mut left: Vec<usize> = (0..net.transitions.len()).collect();
    let mut marking = vec![0; net.places.len()];
    for member in component {
        graph.markings.unpack(*member as usize, &mut marking);
        let is_enabled = rules.enabled(net, &marking);
        left.retain(|t| !is_enabled(*t));
        left.first()?;
    }
    left.first().copied()
}
