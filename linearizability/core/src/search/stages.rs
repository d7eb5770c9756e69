//! The order in which a search tries candidates, and the cases that its early stages skip.
//!
//! The search for a linearization may let each unanswered operation take effect or not, which is exponential.
//! So it runs in *stages*: cheap approximations first, and the exact search only if they do not decide.
use crate::search::seen::Memory;

/// Which candidate is tried first. No sequence is best for all histories.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sequence {
    /// The operation that returned first. One without a response is tried only if no other makes progress.
    EarliestReturn,
    /// The operation that was called first, answered or not: most operations take effect soon after their
    /// calls.
    EarliestCall,
    /// Like `EarliestReturn`, but exact from the start, with no approximate stage. A search that continues
    /// after it found an order reaches every state in which the object can be at the end.
    Exhaustive,
}

/// The policy of a search for unanswered operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// An under-approximation: at most this many unanswered operations follow one another, and a
    /// configuration is not entered again even if fewer of them were used on the way.
    InARow(u32),
    /// An over-approximation: each unanswered operation may take effect any number of times. The stage is
    /// abandoned if that keeps creating new states.
    Unlimited,
    /// Tries everything, in call order. An operation may be used up where it changes nothing, such as a
    /// transfer without funds. So few remain at any time, and the memo stores those.
    InTurn,
    /// Tries everything, but skips a configuration that was entered before with no more unanswered operations
    /// of any kind used.
    Everything,
}

/// Returns whether the unanswered operations are few enough for the search to try all their subsets from the
/// start.
pub(crate) fn are_few(unanswered: usize) -> bool {
    unanswered <= 20
}

impl Stage {
    pub(crate) fn memory(self) -> Memory {
        match self {
            Stage::InARow(_) | Stage::Unlimited => Memory::Alike,
            Stage::InTurn => Memory::Left,
            Stage::Everything => Memory::Fewest,
        }
    }
}

impl Sequence {
    fn stages(self, unanswered: usize) -> &'static [Stage] {
        match self {
            Sequence::EarliestReturn if are_few(unanswered) => &[Stage::Everything],
            Sequence::EarliestReturn => {
                &[Stage::InARow(1), Stage::Unlimited, Stage::InARow(4), Stage::Everything]
            }
            Sequence::EarliestCall => &[Stage::InTurn],
            Sequence::Exhaustive => &[Stage::Everything],
        }
    }
}

/// How far a search has come through its stages.
pub(super) struct Stages {
    pub(super) current: Stage,
    left: &'static [Stage],
    /// Whether the current stage has left out something that may lead to an order.
    pub(super) is_held_back: bool,
    /// The current stage is given up when the model has more states than this.
    pub(super) max_states: usize,
}

impl Stages {
    pub(super) fn new(sequence: Sequence, unanswered: usize) -> Self {
        let left = sequence.stages(unanswered);
        // `current` is a placeholder. `is_held_back` starts as true so that `advance` yields the first stage.
        Stages { current: Stage::Everything, left, is_held_back: true, max_states: usize::MAX }
    }

    /// Moves to the next stage, if the current one left anything out. The model has reached this many
    /// `states`.
    pub(super) fn advance(&mut self, states: usize) -> Option<Stage> {
        if !self.is_held_back {
            return None;
        }
        let (&current, left) = self.left.split_first()?;

        // Repeating an increment or an append creates states without end, so this stage needs a cap.
        let max_states = if current == Stage::Unlimited { 2 * states + 1_000 } else { usize::MAX };
        *self = Stages { current, left, is_held_back: false, max_states };
        Some(current)
    }
}
