//! Shrinks a failed walk within the model, which also works for properties that the simulator does not know.
use synod_protocol::Node;

use synod_protocol_harness::removal::remove_chunks;

use crate::{Action, Cluster, Watch, paths::ViolatingPath};

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Removes actions from a failed walk for as long as it still violates the same property.
    pub(crate) fn shrunk(&self, action_indices: &[usize]) -> ViolatingPath<N> {
        let (path, last_state) = self.replay(action_indices);
        let Some(violation) = last_state.violation().cloned() else {
            return (crate::engine::does_not_repeat(), path);
        };

        let property = violation.property.clone();
        let mut best = (violation, path.clone());
        remove_chunks((0..path.len() as u32).collect(), &mut |kept: &[u32]| {
            let (found, taken) =
                self.follow(&path, kept).filter(|((found, _), _)| found.property == property)?;
            best = found;
            Some(taken)
        });
        best
    }

    /// Takes those of the `kept` actions that are still possible, up to the first violation. Also returns their
    /// indices.
    fn follow(&self, actions: &[Action<N>], kept: &[u32]) -> Option<(ViolatingPath<N>, Vec<u32>)> {
        let mut state = self.start.clone();
        let mut path = Vec::new();
        let mut taken = Vec::new();
        for &index in kept {
            let wanted = &actions[index as usize];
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
            taken.push(index);
            if let Some(violation) = after.violation() {
                return Some(((violation.clone(), path), taken));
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
