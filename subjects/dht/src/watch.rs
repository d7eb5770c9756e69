//! The invariants of the ring and of the store, and the ideal ring to which stabilization leads.
//!
//! The ring's invariants are those of Zave (2017). The members of the base are her principals, which no
//! successor list may skip.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::String,
    vec::Vec,
};
use core::iter;

use synod_protocol::{Effect, Loss, NodeId, Nodes, Observer, Place, Step, StepKind, Time, Violation};

use crate::{Chord, ChordEvent, Spans, display::names};

/// The assumption that only dead nodes time out. It has its own name, so that a late message is not taken for
/// a bug of the algorithm.
pub const SILENCE: &str = "Silence Means Death";
/// No successor list skips a member of the base.
pub const PRINCIPALS: &str = "Sufficient Principals";
/// The entries of each successor list follow their node in clockwise order.
pub const ORDERED_LISTS: &str = "Ordered Successor Lists";
/// The first live successors form one ring, in the order of the identifiers.
pub const ONE_RING: &str = "One Ordered Ring";
/// No two nodes serve the same point.
pub const SINGLE_HOLDER: &str = "Single Holder";

/// Checks the node of each step. It leaves [`one_ring`] to the model checker, because that looks at all nodes
/// and follows from [`list_is_sound`].
#[derive(Clone, Debug, Default)]
pub struct Watch {
    /// The size of the base.
    base: u32,
    /// The first fault that the ring does not tolerate, and its time. From then on, only the store still
    /// promises anything.
    ring_excused: Option<(&'static str, Time)>,
}

impl Observer<Chord> for Watch {
    fn observe(&mut self, step: &Step<'_, Chord>, nodes: Nodes<'_, Chord>) -> Result<(), Violation> {
        let fault = match (&step.what, step.place) {
            (StepKind::Dropped { why, .. }, _) if *why != Loss::Down => Some("the network lost a message"),
            (StepKind::Crashed { .. }, Place::Node(id)) if id.0 <= self.base => {
                Some("a member of the base crashed")
            }
            _ => None,
        };
        self.ring_excused = self.ring_excused.or(fault.map(|fault| (fault, step.at)));

        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(node) = nodes.get(id) else { return Ok(()) };
        self.base = node.config.base;

        let is_boot = matches!(step.what, StepKind::Booted { .. });
        let booted_or_reported = |is_it: fn(&ChordEvent) -> bool| {
            is_boot || step.what.effects().iter().any(|it| matches!(it, Effect::Event(event) if is_it(event)))
        };
        if booted_or_reported(|event| matches!(event, ChordEvent::Took { .. })) {
            single_holder(node, &mut nodes.iter().map(|(_, node)| node))?;
        }

        if self.ring_excused.is_none() && booted_or_reported(sets_list) {
            for effect in step.what.effects() {
                // No member of the base has crashed, so dropping one means that a live node has timed out.
                if let Effect::Event(ChordEvent::Dropped { successor }) = effect
                    && node.config.is_base(*successor)
                {
                    let message = format!(
                        "{id} drops {successor}, which is up; \
                         Chord assumes that only a dead node times out"
                    );
                    return Err(Violation::new(SILENCE, message));
                }
            }
            list_is_sound(node)?;
        }
        Ok(())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        if ![SILENCE, PRINCIPALS, ORDERED_LISTS].contains(&property) {
            return None;
        }
        let (fault, at) = self.ring_excused?;
        Some(format!("{fault} at {at}, and the ring assumes that this never happens"))
    }
}

fn sets_list(event: &ChordEvent) -> bool {
    use ChordEvent::{Adopted, Dropped, Joined, Stabilized};
    matches!(event, Joined { .. } | Stabilized { .. } | Adopted { .. } | Dropped { .. })
}

/// Checks that a member's list has r different nodes in the order of the circle, and skips no member of the
/// base.
///
/// # Errors
/// Names the list, and what is wrong with it.
pub fn list_is_sound(node: &Chord) -> Result<(), Violation> {
    let (Some(ring), config, me) = (node.pointers(), node.config(), node.me) else { return Ok(()) };
    let has = || format!("{me} has the successors [{}]", names(&ring.successors));
    for (from, to) in iter::once(&me).chain(&ring.successors).zip(&ring.successors) {
        if !config.between(*from, *to, me) {
            return Err(Violation::new(ORDERED_LISTS, format!("{}: {to} is not after {from}", has())));
        }
        if let Some(skipped) = config.base_members().find(|base| config.between(*from, *base, *to)) {
            let message = format!(
                "{}, which skip {skipped} of the base; \
                 a successor list must not skip a member of the stable base",
                has()
            );
            return Err(Violation::new(PRINCIPALS, message));
        }
    }
    if ring.successors.len() != config.successors {
        return Err(Violation::new(ORDERED_LISTS, format!("{}, but needs {}", has(), config.successors)));
    }
    Ok(())
}

/// Checks that no other node holds a point that this one holds.
///
/// # Errors
/// Names both nodes.
pub fn single_holder(node: &Chord, all: &mut dyn Iterator<Item = &Chord>) -> Result<(), Violation> {
    for other in all.filter(|other| other.me != node.me) {
        if let Some(span) = node.disk.held.first_common(&other.disk.held) {
            return Err(Violation::new(
                SINGLE_HOLDER,
                format!("{} and {} both hold {span}; only one node may serve a key", node.me, other.me),
            ));
        }
    }
    Ok(())
}

/// Returns the cycles that the members form when each points to its first live successor. Members that only
/// lead into a cycle are *appendages*, and are left out.
pub fn rings(up: &[&Chord]) -> Vec<Vec<NodeId>> {
    let members: BTreeMap<_, _> =
        up.iter().filter_map(|node| Some((node.me, (*node, node.pointers()?)))).collect();
    let best_successor = |id: &NodeId| {
        let (node, ring) = members.get(id)?;
        // A member whose successors are all dead refills its list from the base, so those nodes come next.
        let filling = node.config.base_after(*ring.successors.last()?).take(node.config.base as usize);
        ring.successors.iter().copied().chain(filling).find(|next| members.contains_key(next))
    };
    let mut seen = BTreeSet::new();
    let mut rings = Vec::new();
    for start in members.keys() {
        let path: Vec<_> =
            iter::successors(Some(*start), best_successor).take_while(|id| seen.insert(*id)).collect();
        let end = path.last().and_then(best_successor);
        rings.extend(path.iter().position(|id| Some(*id) == end).map(|first| path[first..].to_vec()));
    }
    rings
}

/// Checks that the members form one cycle, which goes around the circle once.
///
/// # Errors
/// Names the cycles.
pub fn one_ring(up: &[&Chord]) -> Result<(), Violation> {
    let rings = rings(up);
    let message = match (&rings[..], up.first()) {
        ([ring], Some(node)) => {
            // In an ordered ring, the identifiers rise at every link but the one that wraps around.
            let next = ring.iter().cycle().skip(1);
            if ring
                .iter()
                .zip(next)
                .filter(|(from, to)| node.config.id(**from) >= node.config.id(**to))
                .count()
                == 1
            {
                return Ok(());
            }
            format!("the ring [{}] is out of order", names(ring))
        }
        _ => {
            let each: Vec<_> = rings.iter().map(|ring| format!("[{}]", names(ring))).collect();
            format!("the members form {} rings: {}", rings.len(), each.join(" and "))
        }
    };
    Err(Violation::new(ONE_RING, message))
}

/// Explains why the nodes are not the *ideal* ring, in which all that have not left are members, all pointers
/// but fingers are right, and each member holds exactly the points between its predecessor and itself.
pub fn not_ideal(up: &[&Chord]) -> Option<String> {
    if let Err(violation) = one_ring(up) {
        return Some(violation.message().into());
    }

    let mut members: Vec<_> = up.iter().filter(|node| !node.disk.has_left).collect();
    members.sort_by_key(|node| node.config.id(node.me));
    for (index, node) in members.iter().enumerate() {
        let me = node.me;
        let config = node.config();
        let at = |steps: usize| members[(index + steps) % members.len()].me;
        let before = at(members.len() - 1);
        let after = (1..=config.successors).map(at).collect::<Vec<_>>();

        let Some(ring) = node.pointers() else { return Some(format!("{me} has not joined")) };
        if ring.successors != after {
            return Some(format!(
                "{me} has the successors [{}], instead of [{}]",
                names(&ring.successors),
                names(&after)
            ));
        }
        if ring.predecessor != before {
            return Some(format!("{me} has the predecessor {}, instead of {before}", ring.predecessor));
        }
        if node.disk.held != Spans::arc(config.id(before), config.id(me)) {
            return Some(format!("{me} does not hold exactly the keys between {before} and itself"));
        }
    }
    None
}
