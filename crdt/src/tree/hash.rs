//! The hash of a tree: its moves, each with the place that its child had before, and then the place of each
//! node.
//!
//! Recorded runs contain hashes of their messages. So the hash follows the paper's log, and ignores how the
//! tree is indexed.
use core::hash::{Hash, Hasher};

use synod_vector_clock::LamportStamp;

use super::MovableTree;

#[derive(Hash)]
enum Before<P> {
    Skipped,
    Nowhere,
    At(P),
}

impl<N: Ord + Hash, L: Hash> Hash for MovableTree<N, L> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let place = |stamp: &LamportStamp| {
            let moved = &self.log[stamp];
            (&moved.parent, &moved.label)
        };

        self.log.len().hash(state);
        for (stamp, moved) in &self.log {
            let mut applied = self.nodes[&moved.child].applied.range(..=stamp).rev();
            let was_applied = applied.next() == Some(stamp);
            let before = if was_applied {
                applied.next().map(place).map_or(Before::Nowhere, Before::At)
            } else {
                Before::Skipped
            };
            (stamp, moved, before).hash(state);
        }

        let last_moves = self.nodes.values().filter_map(|node| node.applied.last());
        last_moves.clone().count().hash(state);
        for stamp in last_moves {
            self.log[stamp].hash(state);
        }
    }
}
