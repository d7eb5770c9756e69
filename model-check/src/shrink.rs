//! Shrinks a failed walk within the model, which also works for properties that the simulator does not know.
use synod_protocol::Node;

use crate::{Action, Cluster, Watch, paths::ViolatingPath};

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Removes actions from a failed walk for as long as it still violates the same property.
    pub(crate) fn shrunk(&self, action_indices: &[usize]) -> ViolatingPath<N> {
        let (mut path, last_state) = self.replay(action_indices);
        let Some(mut violation) = last_state.violation().cloned() else {
            return (crate::engine::does_not_repeat(), path);
        };

        // Each pass tries to leave out every action, from last to first. One removal can make another
        // possible, so the passes repeat until the path stops shrinking.
        loop {
            let length = path.len();
            for index in (0..length).rev() {
                let mut others = path.iter().take(index).chain(path.iter().skip(index + 1));
                if let Some((found, shorter)) = self.follow(&mut others)
                    && found.property == violation.property
                {
                    (violation, path) = (found, shorter);
                }
            }
            if path.len() == length {
                return (violation, path);
            }
        }
    }

    /// Takes those of the actions that are still possible, up to the first violation.
    fn follow(&self, actions: &mut dyn Iterator<Item = &Action<N>>) -> Option<ViolatingPath<N>> {
        let mut state = self.start.clone();
        let mut path = Vec::new();
        for wanted in actions {
            let mut enabled = Vec::new();
            self.enabled(&state, &mut enabled);

            // Leaving out an earlier action may have changed this one, so a similar action can stand in for
            // it.
            let same = enabled.iter().find(|action| *action == wanted);
            let Some(action) = same.or_else(|| enabled.iter().find(|action| is_alike(action, wanted))) else {
                continue;
            };
            let Some(after) = self.successor(&state, action.clone()) else { continue };

            path.push(action.clone());
            if let Some(violation) = after.violation() {
                return Some((violation.clone(), path));
            }
            state = after;
        }
        None
    }
}

/// Returns whether both deliver the same kind of packet on the same link. Removing an action may change the
/// content of later packets.
fn is_alike<N: Node>(one: &Action<N>, other: &Action<N>) -> bool {
    let address = |action: &Action<N>| match action {
        Action::Deliver { packet, again } => Some((packet.from, packet.to, packet.kind(), *again)),
        _ => None,
    };
    address(one).is_some() && address(one) == address(other)
}
