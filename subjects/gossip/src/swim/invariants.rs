//! The properties of SWIM, as checks of a run. Accuracy is not one of them: a slow member may rightly be
//! declared failed.
use alloc::{collections::BTreeMap, format, string::String, vec::Vec};

use synod_protocol::{Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};

use super::{State, Status, Swim, SwimEvent};

/// While a member is up, the status that it holds of another never falls.
pub const STATUSES_ONLY_RISE: &str = "Statuses Only Rise";
/// After a packet, a member holds the status of each update in it, or a greater one. For itself, that means a
/// refutation.
pub const NO_UPDATE_IS_LOST: &str = "No Update Is Lost";
/// No node holds a higher incarnation of a member than the member itself, even after its restart.
pub const INCARNATIONS_ARE_OWNED: &str = "Incarnations Are Owned";
/// The names of the safety properties that this module checks.
pub const ALL: &[&str] = &[STATUSES_ONLY_RISE, NO_UPDATE_IS_LOST, INCARNATIONS_ARE_OWNED];

/// # Errors
/// Fails if the member `id` held `before` about `member`, and now holds less.
pub fn check_rise(id: NodeId, member: NodeId, before: Status, after: Status) -> Result<(), Violation> {
    if after >= before {
        return Ok(());
    }
    let explanation = format!(
        "{id} listed {member} as {before}, and now as {after}; \
         a status may be replaced only by one that overrides it"
    );
    Err(Violation::new(STATUSES_ONLY_RISE, explanation))
}

/// # Errors
/// Fails if the member `id` has handled a packet, and holds less than one of its updates.
pub fn check_input(id: NodeId, node: &Swim, input: &Input<Swim>) -> Result<(), Violation> {
    let Input::Message(_, message) = input else { return Ok(()) };
    let Some(lost) = message.updates.iter().find(|it| node.status(it.member) < it.status) else {
        return Ok(());
    };
    let explanation = format!(
        "{id} was told that {lost}, but lists it as {}; \
         a member must apply each update that overrides the status in its list",
        node.status(lost.member)
    );
    Err(Violation::new(NO_UPDATE_IS_LOST, explanation))
}

/// # Errors
/// Fails if the first node holds a higher incarnation of the second than the second does.
pub fn check_owner((id, node): (NodeId, &Swim), (member, owner): (NodeId, &Swim)) -> Result<(), Violation> {
    let held = node.status(member);
    let own = owner.status(member);
    if held.incarnation <= own.incarnation {
        return Ok(());
    }
    let explanation = format!(
        "{id} lists {member} as {held}, but {member} is {own}; \
         only the member itself may raise its incarnation number"
    );
    Err(Violation::new(INCARNATIONS_ARE_OWNED, explanation))
}

/// Explains what is wrong with the lists, which after the heal must have the live members as alive, and no
/// others.
pub fn disagreement(nodes: Nodes<'_, Swim>) -> Option<String> {
    let is_member = |id: NodeId| nodes.get(id).is_some_and(|node| node.status(id).is_listed());
    nodes.iter().filter(|(id, _)| is_member(*id)).find_map(|(id, node)| {
        (1..=node.config().addresses).map(NodeId).find_map(|other| {
            match (is_member(other), node.status(other)) {
                (true, held) if held.state != State::Alive => {
                    Some(format!("{id} lists {other} as {held}, but {other} is a live member"))
                }
                (false, held) if held.is_listed() => Some(format!("{id} still lists {other}, which is gone")),
                _ => None,
            }
        })
    })
}

/// Checks each step of a run. It looks only at the members that the step names, so a large group costs no
/// more than a small one.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    /// The statuses that each member was last seen to hold.
    held: BTreeMap<NodeId, BTreeMap<NodeId, Status>>,
}

impl Observer<Swim> for Watch {
    fn observe(&mut self, step: &Step<'_, Swim>, nodes: Nodes<'_, Swim>) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(node) = nodes.get(id) else { return Ok(()) };
        let (input, effects) = match &step.what {
            StepKind::Handled { input, effects, .. } => (input, effects),
            StepKind::Booted { .. } => {
                self.held.remove(&id);
                return nodes.iter().try_for_each(|other| check_owner(other, (id, node)));
            }
            _ => return Ok(()),
        };
        let mut named: Vec<NodeId> = effects.iter().filter_map(accused).chain([id]).collect();
        if let Input::Message(_, message) = &**input {
            named.extend(message.updates.iter().map(|update| update.member));
        }
        let held = self.held.entry(id).or_default();
        for member in named {
            let after = node.status(member);
            check_rise(id, member, held.insert(member, after).unwrap_or(after), after)?;
            nodes.get(member).map_or(Ok(()), |owner| check_owner((id, node), (member, owner)))?;
        }
        check_input(id, node, input)
    }
}

fn accused(effect: &Effect<Swim>) -> Option<NodeId> {
    match effect {
        Effect::Event(SwimEvent::Suspected { member, .. } | SwimEvent::Confirmed { member, .. }) => {
            Some(*member)
        }
        _ => None,
    }
}
