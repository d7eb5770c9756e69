//! Random walks that continue from rare states, as the guided search of a sweep does.
//!
//! A walk from the initial state must get every part of a deep bug right at once. So the [`Guide`] keeps one
//! state for each [feature](cluster_feature) that any walk has passed, and begins most walks at the rarest.
use synod_protocol::{
    NodeId,
    view_summary::{ViewSummary, cluster_feature},
};

use crate::{
    erased::AnyState,
    memo::ByDigest,
    walks::{Random, Walk},
};

/// One walk in this many begins at the initial state, to reach new regions.
const WALKS_PER_RESTART: u64 = 10;

/// This many walks in a row continue from one kept state, so that a path checker replays its path only once.
const BRANCHES: u64 = 3;

/// The length of a walk from a kept state.
const BRANCH_LENGTH: u64 = 30;

/// A walk continues from the least visited of this many kept states.
const SAMPLE_SIZE: usize = 32;

/// A kept state takes a few kilobytes. Features beyond this number are ignored.
const MAX_KEPT_STATES: usize = 50_000;

/// Trying to recover costs more than a whole walk, so only one walk in this many does it. It is a multiple of
/// [`WALKS_PER_RESTART`], because only a walk from the initial state has the trail that recovery replays.
const WALKS_PER_RECOVERY: u64 = 4 * WALKS_PER_RESTART;

/// Nodes may exchange messages for ever, so a path needs a limit.
pub(crate) const MAX_PATH_LENGTH: u64 = 1_000;

struct KeptState {
    state: AnyState,
    /// The action indices that lead to it from the initial state. They have 16 bits, as in the search.
    path: Vec<u16>,
    /// How often a walk has come to this state's feature, or has continued from it.
    visits: u64,
}

/// The result of one walk.
pub(crate) struct Walked {
    /// The action indices from the initial state, including those that lead to the kept state.
    pub(crate) path: Vec<usize>,
    pub(crate) has_failed: bool,
}

/// Chooses where each walk begins. Its walks depend only on the model.
pub(crate) struct Guide {
    start: AnyState,
    /// The initial state with a trail, whose successors are also checked for recovery.
    start_with_recovery: Option<AnyState>,
    max_depth: u64,
    random: Random,
    kept: Vec<KeptState>,
    index_by_feature: ByDigest<usize>,
    /// The index of the kept state from which the last walk continued.
    current: usize,
    pub(crate) walks: u64,
    pub(crate) steps: u64,
    /// The number of walks from the initial state, and the sum of their lengths.
    whole_walks: (u64, u64),
    /// Whether a walk from the initial state still had actions at [`MAX_PATH_LENGTH`].
    pub(crate) has_endless_walk: bool,
}

impl Guide {
    pub(crate) fn new(start: AnyState, start_with_recovery: Option<AnyState>, max_depth: u64) -> Guide {
        Guide {
            start,
            start_with_recovery,
            max_depth: max_depth.min(MAX_PATH_LENGTH),
            random: Random::new(0),
            kept: Vec::new(),
            index_by_feature: ByDigest::default(),
            current: 0,
            walks: 0,
            steps: 0,
            whole_walks: (0, 0),
            has_endless_walk: false,
        }
    }

    /// Returns the average length of the walks from the initial state, or `None` before the first one.
    pub(crate) fn average_length(&self) -> Option<u64> {
        let (count, steps) = self.whole_walks;
        steps.checked_div(count)
    }

    /// Takes the next walk, with at most this many steps.
    pub(crate) fn walk(&mut self, max_steps: u64) -> Walked {
        let number = self.walks;
        self.walks += 1;

        let turn = number % WALKS_PER_RESTART;
        if turn == 0 || self.kept.is_empty() {
            return self.walk_from_start(number.is_multiple_of(WALKS_PER_RECOVERY), max_steps);
        }

        if (turn - 1).is_multiple_of(BRANCHES) {
            self.current = self.rarest();
        }
        let kept = &mut self.kept[self.current];
        kept.visits += 1;
        let (state, path) = (kept.state.clone(), kept.path.iter().copied().map(usize::from).collect());
        self.walk_from(state, path, max_steps.min(BRANCH_LENGTH), true)
    }

    fn walk_from_start(&mut self, tries_recovery: bool, max_steps: u64) -> Walked {
        let walked = match self.start_with_recovery.clone() {
            // These states are not kept, or each walk from them would try to recover too.
            Some(start) if tries_recovery => self.walk_from(start, Vec::new(), max_steps, false),
            _ => self.walk_from(self.start.clone(), Vec::new(), max_steps, true),
        };

        let length = walked.path.len() as u64;
        self.whole_walks.0 += 1;
        self.whole_walks.1 += length;
        self.has_endless_walk |= length == MAX_PATH_LENGTH;
        walked
    }

    fn rarest(&mut self) -> usize {
        let sample = (0..SAMPLE_SIZE).map(|_| self.random.below(self.kept.len()));
        sample.min_by_key(|index| self.kept[*index].visits).unwrap_or(0)
    }

    /// Continues a path that ends in this state.
    fn walk_from(
        &mut self,
        state: AnyState,
        mut path: Vec<usize>,
        max_steps: u64,
        keeps_states: bool,
    ) -> Walked {
        let max_length = self.max_depth.min(max_steps.saturating_add(path.len() as u64));
        let mut views = all_views(&state);
        let mut feature = cluster_feature(views.iter());
        let mut walk = Walk::new(state, self.random.bits());

        while (path.len() as u64) < max_length
            && let Some(step) = walk.step()
        {
            self.steps += 1;
            path.push(step.index);
            if walk.has_failed() {
                return Walked { path, has_failed: true };
            }

            match step.node {
                Some(node) => views[node.0 as usize - 1] = walk.state.0.view_summary(node),
                // The first step may boot all nodes.
                None if path.len() == 1 => views = all_views(&walk.state),
                None => continue,
            }
            let previous = std::mem::replace(&mut feature, cluster_feature(views.iter()));
            if keeps_states && feature != previous {
                self.visit(feature, &walk.state, &path);
            }
        }
        Walked { path, has_failed: false }
    }

    /// Counts a visit of a feature, and keeps the state if it is the best one for that feature.
    fn visit(&mut self, feature: u64, state: &AnyState, path: &[usize]) {
        let keep = |visits| KeptState {
            state: state.clone(),
            path: path.iter().map(|index| *index as u16).collect(),
            visits,
        };
        let Some(&index) = self.index_by_feature.get(&feature) else {
            if self.kept.len() < MAX_KEPT_STATES {
                self.index_by_feature.insert(feature, self.kept.len());
                self.kept.push(keep(1));
            }
            return;
        };

        let kept = &mut self.kept[index];
        kept.visits += 1;
        // More can happen after a state with more budget left. An equal one sometimes takes the place too, to
        // vary the parts of the state that the feature ignores.
        let (new, old) = (state.0.budget_left().total(), kept.state.0.budget_left().total());
        let is_short = path.len() as u64 <= kept.path.len() as u64 + BRANCH_LENGTH / 3;
        if new > old || (new == old && is_short && self.random.one_in(10)) {
            *kept = keep(kept.visits);
        }
    }
}

fn all_views(state: &AnyState) -> Vec<ViewSummary> {
    (1..=state.0.nodes()).map(|id| state.0.view_summary(NodeId(id))).collect()
}
