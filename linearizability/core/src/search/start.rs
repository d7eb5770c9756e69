//! Sets up searches. [`Transitions`] erases the type of the model, so this code is compiled only once.
use super::{
    Search, Sequence,
    later::Later,
    stages::are_few,
    transitions::Transitions,
    turns::AnySearch,
    window::{Interval, Window},
};

/// The input of a search: when the operations of an object were open, and what they do.
pub(crate) struct Problem<'a> {
    pub(crate) window: Window,
    pub(crate) transitions: Transitions<'a>,
}

impl<'a> Problem<'a> {
    pub(crate) fn new(intervals: &[Interval], transitions: Transitions<'a>) -> Self {
        Problem { window: Window::new(intervals), transitions }
    }

    /// Returns a search that tries candidates in this sequence, with a mask that is wide enough.
    pub(crate) fn search(self, sequence: Sequence) -> Box<dyn AnySearch + 'a> {
        let Problem { window, transitions } = self;
        match window.slot_count {
            0..=64 => Box::new(Search::<u64>::new(window, transitions, sequence)),
            _ => Box::new(Search::<Box<[u64]>>::new(window, transitions, sequence)),
        }
    }
}

/// Returns the searches to begin with. If every operation has a response, there is only one. Otherwise there
/// are two: with many unanswered operations, the search by earliest call finds most orders, and the one by
/// earliest return most contradictions; with few, the latter finds both.
pub(crate) fn searches<'a>(problem: impl Fn() -> Problem<'a> + Send + 'a) -> Vec<Box<dyn AnySearch + 'a>> {
    let first = problem();
    let (first_sequence, second_sequence) = match first.window.kinds.operations() {
        0 => return vec![first.search(Sequence::EarliestReturn)],
        count if are_few(count) => (Sequence::EarliestReturn, Sequence::EarliestCall),
        _ => (Sequence::EarliestCall, Sequence::EarliestReturn),
    };
    let second = Later::new(move || problem().search(second_sequence));
    vec![first.search(first_sequence), Box::new(second)]
}
