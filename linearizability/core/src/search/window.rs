//! Orders the calls and returns of one object, and gives each operation a slot while it is open.
//!
//! A search needs to know which operations are linearized. Every operation that has returned is linearized,
//! or the search could not have passed its return, so it is enough to track the *open* ones. Slots number the
//! open operations, so the size of that set depends on the concurrency and not on the length of the history.

/// When one operation was called and returned.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Interval {
    pub(crate) call: u64,
    /// `None` if the operation never returned.
    pub(crate) returned: Option<u64>,
    /// Operations of one class are interchangeable.
    pub(crate) class: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    Call(u32),
    Return(u32),
}

/// Operations are numbered as the intervals that the window was made from, which are in call order.
#[derive(Clone, Debug)]
pub(crate) struct Window {
    /// The events in time order. At equal times calls come first, so that touching operations are concurrent.
    /// An operation without a response has no return event.
    pub(crate) events: Vec<Event>,
    /// The slot of each operation that returned, and the kind of each unanswered one.
    pub(crate) slots: Vec<u32>,
    pub(crate) classes: Vec<u32>,
    /// The rank of each operation's return. Operations that never return come last, in call order.
    pub(crate) deadlines: Vec<u32>,
    /// How many operations returned.
    returned: u32,
    /// The largest number of answered operations that are open at once.
    pub(crate) slot_count: usize,
    pub(crate) kinds: Kinds,
}

/// The operations without a response, by their classes.
///
/// They stay open forever, so a slot for each would make the set of open operations as long as the history.
/// Those of one class are interchangeable: it is enough to count how many of them were called, and how many
/// took effect.
#[derive(Clone, Debug, Default)]
pub(crate) struct Kinds {
    /// The operations of kind `k` begin at `starts[k]`, in call order.
    starts: Vec<u32>,
    operations: Vec<u32>,
}

impl Kinds {
    pub(crate) fn count(&self) -> usize {
        self.starts.len()
    }

    /// Returns how many operations there are of all kinds.
    pub(crate) fn operations(&self) -> usize {
        self.operations.len()
    }

    /// Returns a bit set of the first `counts[k]` operations of each kind `k`. All unanswered operations must
    /// fit in one word. Those of a kind take effect in call order, so one such set is a subset of another if
    /// it has no more of any kind.
    pub(crate) fn set(&self, counts: &[u32]) -> u64 {
        let of_kind = |(start, count): (&u32, &u32)| ((1 << count) - 1) << start;
        self.starts.iter().zip(counts).map(of_kind).sum()
    }

    /// Returns operation `number` of a kind, counted from 0.
    pub(crate) fn operation(&self, kind: u32, number: u32) -> u32 {
        self.operations[(self.starts[kind as usize] + number) as usize]
    }
}

impl Window {
    pub(crate) fn new(intervals: &[Interval]) -> Self {
        let events = events_of(intervals);
        let mut window = Window {
            slots: vec![0; intervals.len()],
            classes: intervals.iter().map(|interval| interval.class).collect(),
            deadlines: vec![0; intervals.len()],
            returned: 0,
            slot_count: 0,
            kinds: Kinds::default(),
            events,
        };
        window.assign_slots(intervals);
        window.sort_into_kinds(intervals);
        window
    }

    /// Returns whether an operation never got a response.
    pub(crate) fn is_unanswered(&self, operation: u32) -> bool {
        self.deadlines[operation as usize] >= self.returned
    }

    /// Gives each answered operation the lowest slot that is free at its call, and ranks the returns.
    fn assign_slots(&mut self, intervals: &[Interval]) {
        let mut free = std::collections::BinaryHeap::new();
        let mut used = 0;
        for &event in &self.events {
            match event {
                Event::Call(operation) if intervals[operation as usize].returned.is_some() => {
                    let std::cmp::Reverse(slot) = free.pop().unwrap_or_else(|| {
                        used += 1;
                        std::cmp::Reverse(used - 1)
                    });
                    self.slots[operation as usize] = slot;
                }
                Event::Call(_) => {}
                Event::Return(operation) => {
                    free.push(std::cmp::Reverse(self.slots[operation as usize]));
                    self.deadlines[operation as usize] = self.returned;
                    self.returned += 1;
                }
            }
        }
        self.slot_count = used as usize;
    }

    fn sort_into_kinds(&mut self, intervals: &[Interval]) {
        if self.returned as usize == intervals.len() {
            return;
        }

        // Number the kinds in the order of their first calls, and count the operations of each.
        let classes = intervals.iter().map(|interval| interval.class + 1).max().unwrap_or(0);
        let mut kind_of_class = vec![u32::MAX; classes as usize];
        let mut sizes = Vec::new();
        let mut unanswered = Vec::new();
        let calls = self.events.iter().filter_map(|event| match *event {
            Event::Call(operation) => Some(operation),
            Event::Return(_) => None,
        });
        for operation in calls.filter(|&operation| intervals[operation as usize].returned.is_none()) {
            let kind = &mut kind_of_class[intervals[operation as usize].class as usize];
            if *kind == u32::MAX {
                *kind = sizes.len() as u32;
                sizes.push(0);
            }
            sizes[*kind as usize] += 1;
            self.slots[operation as usize] = *kind;
            self.deadlines[operation as usize] = self.returned + unanswered.len() as u32;
            unanswered.push(operation);
        }

        // A counting sort keeps each kind in call order.
        let mut end = 0;
        let mut next = Vec::with_capacity(sizes.len());
        for size in sizes {
            next.push(end);
            end += size;
        }
        self.kinds = Kinds { starts: next.clone(), operations: vec![0; unanswered.len()] };
        for operation in unanswered {
            let index = &mut next[self.slots[operation as usize] as usize];
            self.kinds.operations[*index as usize] = operation;
            *index += 1;
        }
    }
}

pub(crate) fn events_of(intervals: &[Interval]) -> Vec<Event> {
    let operations = || 0..intervals.len() as u32;
    let interval = |operation: &u32| &intervals[*operation as usize];
    let mut calls = operations().collect::<Vec<_>>();
    calls.sort_by_key(|operation| interval(operation).call);
    let mut returns =
        operations().filter(|operation| interval(operation).returned.is_some()).collect::<Vec<_>>();
    returns.sort_by_key(|operation| interval(operation).returned);

    let mut events = Vec::with_capacity(calls.len() + returns.len());
    let mut calls = calls.into_iter().peekable();
    for operation in returns {
        let returned = interval(&operation).returned;
        while let Some(call) = calls.next_if(|call| Some(interval(call).call) <= returned) {
            events.push(Event::Call(call));
        }
        events.push(Event::Return(operation));
    }
    events.extend(calls.map(Event::Call));
    events
}
