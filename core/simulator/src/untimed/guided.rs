//! A search that continues from rare states, as Go-Explore (Ecoffet et al. 2021) and ModelFuzz (Gulcan et
//! al. 2025) do.
//!
//! A plain random walk must get every part of a deep bug right at once. This search instead keeps one state
//! for each feature that it has seen, and starts further walks there. A feature is a coarse hash of a state
//! or step, such as the nodes' roles and who lags behind whom.
//!
//! A state is stored as the walk that leads to it: a list of segments, each with a seed, a number of moves (a
//! timeout, call or fault with the deliveries that follow), and a style (the probabilities of those moves).
//! That takes a few hundred bytes whatever the nodes hold, works for libraries that cannot be cloned, and
//! lets a failure shrink like that of any other walk.
//!
//! The styles that have lately found new states get more of the walks.
//!
//! The caller owns the cluster. In a loop, it asks for a [`Plan`], walks it, and passes each branch to
//! `Guide::learn`.
use std::collections::BTreeMap;

use super::seeds::Purpose;
use super::walk::{FeatureHit, STYLES, Style, WalkSegment, Walker};
use crate::Draws;

/// The search starts this share of its plans at boot, to reach new regions of the state space.
const FROM_BOOT_SHARE: f64 = 0.3;

/// The search continues from the rarest of this many states.
const SAMPLE_SIZE: u32 = 32;

/// A plan has this many branches of this many moves. They share the cost of reaching their start.
const BRANCHES: usize = 6;
const MOVES_PER_BRANCH: u32 = 15;

/// A branch has the style that led to its start with this probability, and otherwise a new one.
const SAME_STYLE_CHANCE: f64 = 0.4;

/// A style keeps at least this share of its walks, however little it finds.
const MIN_SHARE: f64 = 0.2;

/// A style's last branch has this weight in its yield, so the yield covers about fifty branches.
const WEIGHT_OF_LAST_BRANCH: f64 = 0.02;

/// A search has dried up if it has taken this many steps for at most one in [`DRY_RATIO`] of its states.
const DRY_STEPS: u64 = 100_000;
const DRY_RATIO: u64 = 30;

/// States that take more segments to reach are not kept.
const MAX_SEGMENTS: usize = 16;

/// An upper bound on the bytes of a state: its segments, its other fields with the spare room of their list,
/// and its entry in the index.
const STATE_BYTES: u64 = (MAX_SEGMENTS * 24 + 128) as u64;

/// A walk to a kept state, and the branches that continue from there.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The walk from boot to the kept state. It may be empty.
    pub start: Vec<WalkSegment>,
    /// Each of these begins at the end of `start`.
    pub branches: Vec<WalkSegment>,
}

/// The counts of a search.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Searched {
    /// The steps of all walks.
    pub steps: u64,
    /// The states that are kept.
    pub states: u64,
    /// The new states that walks passed in the last quarter of the budget. Many suggest that a longer search
    /// would find more.
    pub late_states: u64,
    /// Whether the memory limit has excluded a new state.
    pub is_full: bool,
    /// The branches that failed in a clone of the cluster, but not when they were repeated from boot.
    pub unrepeated: u64,
}

struct KeptState {
    walk: Box<[WalkSegment]>,
    /// How often a walk has shown this state's feature, or has continued from it.
    visits: u64,
}

fn total_moves(walk: &[WalkSegment]) -> u32 {
    walk.iter().map(|segment| segment.moves).sum()
}

/// The state of a search, which chooses the next walks. Its choices depend only on the seed, the two limits,
/// and the reported walks.
pub struct Guide {
    draws: Draws,
    budget: u64,
    max_states: u64,
    states: Vec<KeptState>,
    /// The index in `states` for each feature.
    state_by_feature: BTreeMap<u64, usize>,
    /// The recent finds and cost of each of the `STYLES`.
    yields: [Yield; STYLES.len()],
    /// The counts at which the search was last tested for having dried up, or `None` if it is to use all its
    /// budget.
    last_test: Option<Searched>,
    searched: Searched,
}

#[derive(Clone, Copy)]
struct Yield {
    states: f64,
    steps: f64,
}

impl Yield {
    fn rate(self) -> f64 {
        self.states / self.steps
    }
}

impl Guide {
    /// Begins a search with a budget of steps, and a limit on the bytes of its kept states. If it
    /// `may_dry_up`, it ends once it finds hardly any new states.
    pub fn new(seed: u64, budget: u64, memory: u64, may_dry_up: bool) -> Guide {
        Guide {
            draws: Purpose::GuidedSearch.draws(seed),
            budget,
            max_states: memory / STATE_BYTES,
            states: Vec::new(),
            state_by_feature: BTreeMap::new(),
            yields: [Yield { states: 1.0, steps: 100.0 }; STYLES.len()],
            last_test: may_dry_up.then(Searched::default),
            searched: Searched::default(),
        }
    }

    /// Returns the counts so far.
    pub fn searched(&self) -> Searched {
        self.searched
    }

    /// Counts steps against the budget.
    pub fn spend(&mut self, steps: u64) {
        self.searched.steps = self.searched.steps.saturating_add(steps);
    }

    /// Counts a failure that a walk from boot did not repeat.
    pub fn count_unrepeated(&mut self) {
        self.searched.unrepeated += 1;
    }

    /// Returns what to walk next, or `None` if the search is over.
    pub fn plan(&mut self) -> Option<Plan> {
        if self.searched.steps >= self.budget || self.has_dried_up() {
            return None;
        }

        if self.states.is_empty() || self.draws.chance(FROM_BOOT_SHARE) {
            return Some(Plan { start: Vec::new(), branches: vec![self.draw_segment()] });
        }

        let draws = &mut self.draws;
        let sample = (0..SAMPLE_SIZE).map(|_| draws.below(self.states.len() as u64) as usize);
        let rarest = sample.min_by_key(|index| self.states[*index].visits)?;
        let state = &mut self.states[rarest];
        state.visits += BRANCHES as u64;

        let start = state.walk.to_vec();
        let last_style = start.last()?.style;
        let branch = |_| {
            let drawn = self.draw_segment();
            let style = if self.draws.chance(SAME_STYLE_CHANCE) { last_style } else { drawn.style };
            WalkSegment { style, moves: MOVES_PER_BRANCH, ..drawn }
        };
        Some(Plan { start, branches: (0..BRANCHES).map(branch).collect() })
    }

    /// Draws a segment. The chance of its style grows with the rate at which that finds new states.
    fn draw_segment(&mut self) -> WalkSegment {
        let best_rate = self.yields.iter().map(|style| style.rate()).fold(f64::MIN_POSITIVE, f64::max);
        loop {
            let segment = WalkSegment::drawn(&mut self.draws);
            let share = self.yields[Style::family(segment.style)].rate() / best_rate;
            if self.draws.chance(share.max(MIN_SHARE)) {
                return segment;
            }
        }
    }

    fn has_dried_up(&mut self) -> bool {
        let Some(last) = self.last_test.filter(|last| self.searched.steps - last.steps >= DRY_STEPS) else {
            return false;
        };
        self.last_test = Some(self.searched);
        (self.searched.states - last.states) * DRY_RATIO <= self.searched.states
    }

    /// Keeps the states that the walker has passed on this branch of so many steps, and returns whether any was
    /// new.
    pub fn learn(&mut self, start: &[WalkSegment], branch: WalkSegment, steps: u64, walker: &Walker) -> bool {
        self.spend(steps);
        let states_before = self.states.len();
        let may_keep = start.len() < MAX_SEGMENTS;

        for &FeatureHit { moves, feature } in walker.features() {
            let walk = || start.iter().copied().chain([WalkSegment { moves, ..branch }]).collect();
            match self.state_by_feature.get(&feature) {
                Some(&index) => {
                    let state = &mut self.states[index];
                    state.visits += 1;
                    // Prefer the shorter walk, which is cheaper to replay. One time in ten, an equally long
                    // walk replaces it too, to vary the parts of the state that the feature ignores.
                    let slack = u32::from(self.draws.chance(0.1));
                    if may_keep && total_moves(start) + moves < total_moves(&state.walk) + slack {
                        state.walk = walk();
                    }
                }
                None if self.searched.states >= self.max_states => self.searched.is_full = true,
                None => {
                    let is_last_quarter = self.searched.steps >= self.budget / 4 * 3;
                    if is_last_quarter {
                        self.searched.late_states += 1;
                    }
                    if may_keep {
                        self.state_by_feature.insert(feature, self.states.len());
                        self.states.push(KeptState { walk: walk(), visits: 1 });
                        self.searched.states += 1;
                    }
                }
            }
        }

        let new_states = self.states.len() - states_before;
        let style = &mut self.yields[Style::family(branch.style)];
        style.states += WEIGHT_OF_LAST_BRANCH * (new_states as f64 - style.states);
        style.steps += WEIGHT_OF_LAST_BRANCH * (steps.max(1) as f64 - style.steps);
        new_states > 0
    }
}
