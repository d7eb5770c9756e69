//! The lifetime of each value in a container, from its put to its take.
//!
//! A *put* is an enqueue, push or insert, and a *take* is the matching removal.
use super::{Operations, Shortcut};
use crate::{distinct, function::Function, hash::FastMap, history::Answer, sort, symbol::Symbol};

/// A time that is later than every call and return.
pub(super) const NEVER: u64 = u64::MAX;

/// A value that was certainly put in, or was taken out.
///
/// Its times are tightened: the take cannot precede the call of the put, and the put precedes the return of
/// the take. A value that was never taken counts as taken at the end of time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lifetime {
    pub(super) value: Symbol,
    pub(super) put: u32,
    pub(super) put_call: u64,
    pub(super) put_return: u64,
    pub(super) take: Option<u32>,
    pub(super) take_call: u64,
    pub(super) take_return: u64,
}

/// A take that found the container empty.
#[derive(Clone, Copy, Debug)]
pub(super) struct Empty {
    pub(super) take: u32,
    pub(super) call: u64,
    pub(super) returned: u64,
}

#[derive(Clone, Debug)]
pub(super) struct Lifetimes {
    pub(super) values: Vec<Lifetime>,
    pub(super) empties: Vec<Empty>,
    /// Takes without a response and their calls: see [`unanswered`](super::unanswered).
    pub(super) unanswered: Vec<(u64, u32)>,
}

impl Lifetimes {
    /// Returns a moment for each take that found nothing, with that take. Fails with a core if the container
    /// cannot have been empty.
    pub(super) fn empty_moments(&self) -> Result<Vec<(u64, u32)>, Vec<u32>> {
        let mut covered = Covered::default();
        for span in self.values.iter().filter_map(Lifetime::presence) {
            covered.add(span);
        }

        let place = |empty: &Empty| match covered.first_gap(empty.call) {
            moment if moment <= empty.returned => Ok((moment, empty.take)),
            _ => {
                let mut core = cover_of(self.values.iter().copied(), empty.call, empty.returned);
                core.push(empty.take);
                Err(core)
            }
        };
        self.empties.iter().map(place).collect()
    }

    /// Pairs each put with its take. Fails with `DoesNotApply` if a value was put twice, and with a core if a
    /// take is impossible.
    pub(super) fn new(operations: Operations<'_>, put: Function, take: Function) -> Result<Self, Shortcut> {
        let mut lifetimes: Vec<Lifetime> = Vec::new();
        let mut numbers = FastMap::<u32, u32>::default();
        for (local, operation) in operations.iter().filter(|(_, operation)| operation.class.function == put) {
            let value = operation.class.arguments[0];
            if numbers.insert(value.0, lifetimes.len() as u32).is_some() {
                return Err(Shortcut::DoesNotApply);
            }
            lifetimes.push(Lifetime {
                value,
                put: local,
                put_call: operation.call,
                put_return: operation.returned,
                take: None,
                take_call: NEVER,
                take_return: NEVER,
            });
        }

        let mut empties = Vec::new();
        let mut unanswered = Vec::new();
        for (local, operation) in operations.iter().filter(|(_, operation)| operation.class.function == take)
        {
            let call = operation.call;
            let returned = operation.returned;
            match operation.class.answer {
                Answer::Value(Symbol::NONE) => empties.push(Empty { take: local, call, returned }),
                Answer::Value(value) => {
                    // A take of a value that was never put is a violation by itself.
                    let Some(&number) = numbers.get(&value.0) else {
                        return Err(Shortcut::Core(vec![local]));
                    };
                    lifetimes[number as usize].record_take(local, call, returned)?;
                }
                _ => unanswered.push((call, local)),
            }
        }

        // A put without a response is left out if no operation took its value.
        lifetimes.retain(|lifetime| lifetime.take.is_some() || !operations.get(lifetime.put).is_open());
        for lifetime in &mut lifetimes {
            lifetime.tighten();
        }
        Ok(Lifetimes { values: lifetimes, empties, unanswered })
    }
}

/// Returns operations that have no linearization, each once.
pub(super) fn refuted(core: Vec<u32>) -> Shortcut {
    Shortcut::Core(distinct(core))
}

impl Lifetime {
    /// Records the operation that took this value. Fails with a core if the value was taken twice, or the
    /// take returned before the put was called.
    fn record_take(&mut self, take: u32, call: u64, returned: u64) -> Result<(), Shortcut> {
        if let Some(other) = self.take {
            return Err(Shortcut::Core(vec![self.put, other, take]));
        }
        if returned < self.put_call {
            return Err(Shortcut::Core(vec![self.put, take]));
        }
        (self.take, self.take_call, self.take_return) = (Some(take), call, returned);
        Ok(())
    }

    fn tighten(&mut self) {
        self.take_call = self.take_call.max(self.put_call);
        self.put_return = self.put_return.min(self.take_return);
    }

    /// Returns the open interval in which the value is certainly in the container.
    pub(super) fn presence(&self) -> Option<(u64, u64)> {
        (self.put_return < self.take_call).then_some((self.put_return, self.take_call))
    }

    pub(super) fn operations(&self) -> impl Iterator<Item = u32> {
        [Some(self.put), self.take].into_iter().flatten()
    }
}

/// Moments at which some value is certainly in the container: a union of open intervals, those that overlap
/// merged.
#[derive(Debug, Default)]
pub(super) struct Covered {
    intervals: std::collections::BTreeMap<u64, u64>,
}

impl Covered {
    pub(super) fn add(&mut self, (mut start, mut end): (u64, u64)) {
        // Merge with an earlier interval that overlaps this one, then absorb all that start inside it.
        if let Some((&before, &its_end)) = self.intervals.range(..=start).next_back()
            && (its_end > start || before == start)
        {
            start = before;
            end = end.max(its_end);
        }
        while let Some((&next, &its_end)) = self.intervals.range(start..end).next() {
            end = end.max(its_end);
            self.intervals.remove(&next);
        }
        self.intervals.insert(start, end);
    }

    /// Returns the first moment from `from` on that is not covered.
    pub(super) fn first_gap(&self, from: u64) -> u64 {
        match self.intervals.range(..from).next_back() {
            Some((_, &end)) if end > from => end,
            _ => from,
        }
    }
}

/// Returns the operations on values that cover a span without a gap, for a core: a chain of overlapping
/// lifetimes.
pub(super) fn cover_of(lifetimes: impl Iterator<Item = Lifetime>, from: u64, to: u64) -> Vec<u32> {
    let mut present =
        lifetimes.filter_map(|lifetime| lifetime.presence().map(|span| (span, lifetime))).collect::<Vec<_>>();
    sort::by_key(&mut present, |(span, _)| *span);

    let mut core = Vec::new();
    let mut reached = from;
    let mut candidates = present.into_iter().peekable();
    let mut is_first = true;
    loop {
        // Of the values that are inside by now, take the one that stays longest.
        let mut best: Option<(u64, Lifetime)> = None;
        while let Some(((_, end), lifetime)) = candidates.next_if(|((start, _), _)| *start < reached) {
            if best.as_ref().is_none_or(|(other, _)| *other < end) {
                best = Some((end, lifetime));
            }
        }

        match best {
            Some((end, lifetime)) if end > reached || is_first => {
                core.extend(lifetime.operations());
                reached = reached.max(end);
                is_first = false;
            }
            _ => return core,
        }
        if reached > to {
            return core;
        }
    }
}
