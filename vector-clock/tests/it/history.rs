//! Random runs, and what happened before what in them by the definition: a path in a graph.
use proptest::prelude::*;

/// One event of a run. Events are numbered in an order in which they could have happened.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Event {
    pub process: usize,
    /// The event that sent the message which arrives here, if one does.
    pub from: Option<usize>,
}

#[derive(Clone, Debug)]
pub(crate) struct History {
    pub events: Vec<Event>,
    /// `before[b]` has a bit for each a that happened before b.
    before: Vec<u64>,
}

impl History {
    fn new(events: Vec<Event>) -> History {
        let mut before: Vec<u64> = Vec::new();
        for (number, event) in events.iter().enumerate() {
            let previous = events[..number].iter().rposition(|earlier| earlier.process == event.process);
            let causes = previous.into_iter().chain(event.from);
            before.push(causes.fold(0, |seen, cause| seen | before[cause] | 1 << cause));
        }
        History { events, before }
    }

    pub(crate) fn happened_before(&self, a: usize, b: usize) -> bool {
        self.before[b] >> a & 1 == 1
    }

    pub(crate) fn pairs(&self) -> impl Iterator<Item = (usize, usize)> {
        let count = self.events.len();
        (0..count).flat_map(move |a| (0..count).map(move |b| (a, b)))
    }
}

pub(crate) const PROCESSES: usize = 4;

/// Up to forty events of four processes. About half of them receive a message, some messages arrive more than
/// once, or late.
pub(crate) fn histories() -> impl Strategy<Value = History> {
    let event = (0..PROCESSES, prop::option::of(any::<prop::sample::Index>()));
    prop::collection::vec(event, 1..40).prop_map(|drawn| {
        let events = drawn.into_iter().enumerate().map(|(number, (process, from))| Event {
            process,
            from: from.filter(|_| number > 0).map(|from| from.index(number)),
        });
        History::new(events.collect())
    })
}
