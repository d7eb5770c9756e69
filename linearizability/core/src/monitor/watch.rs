//! Monitors one object: its possible positions, and the calls since then.
//!
//! The monitor keeps a *window* of recent operations whose order is not settled. Times are event numbers, and
//! an operation is identified by the number of its call. A *position* is a possible state of the object
//! before the window, with the window's operations that it already includes. *Cutting* advances the positions
//! and drops the settled operations.
use super::{
    Found,
    frontier::{Difference, Position, Since, advanced, may_end_with_append, may_matter},
};
use crate::{
    DataType, HistoryBuilder, Op, Operation, Output,
    fast::{self, Shortcut},
    hash::FastMap,
    model::{AnyObject, Object},
    objects,
    search::{
        Outcome, Sequence,
        start::Problem,
        transitions::Transitions,
        turns::AnySearch,
        window::{Event, Interval, Window},
    },
    sort,
};

/// An operation in the window: its place in the order is not settled yet.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) call: u64,
    pub(super) op: Op,
    pub(super) end: End,
}

/// The status of an operation.
#[derive(Clone, Debug)]
pub(super) enum End {
    Open,
    /// There will be no response.
    GivenUp,
    Returned(u64, Output),
}

impl Entry {
    pub(super) fn output(&self) -> Option<&Output> {
        match &self.end {
            End::Returned(_, output) => Some(output),
            End::Open | End::GivenUp => None,
        }
    }

    pub(super) fn returned(&self) -> Option<u64> {
        match self.end {
            End::Returned(at, _) => Some(at),
            End::Open | End::GivenUp => None,
        }
    }
}

#[derive(Debug)]
pub(super) struct Watch {
    data_type: DataType,
    object: AnyObject,
    /// The object's possible positions before the window. The one that last led to an order comes first.
    positions: Vec<Position>,
    /// In the order of calls.
    window: Vec<Entry>,
    /// The window is not cut before it has this many operations that ended.
    cut_threshold: usize,
    /// The work that the monitor's average allowance has not covered yet: search steps, plus the length of
    /// the window for each search.
    pub(super) work: u64,
}

/// A shorter window is not worth cutting.
const SHORT: usize = 24;
/// More positions than this would make every later response slower than a longer window does.
const MAX_POSITIONS: usize = 32;
/// The maximum number of steps for checking whether a new position explains the responses after it.
const LOOK_AHEAD: u64 = 2_000;
/// Most responses are checked in fewer steps than this, whatever the type.
const SEARCH_FIRST: u64 = 1_000;

impl Watch {
    pub(super) fn new(data_type: DataType, object: AnyObject) -> Self {
        let positions = vec![Position { state: Object::initial(&object), taken: Vec::new() }];
        Watch { data_type, object, positions, window: Vec::new(), cut_threshold: SHORT, work: 0 }
    }

    fn index_of(&self, call: u64) -> Option<usize> {
        self.window.binary_search_by_key(&call, |entry| entry.call).ok()
    }

    /// Checks whether some order leads from a position through all responses of the window.
    fn check_window(&mut self, steps: u64) -> Found {
        let mut left = steps;
        let mut states = Vec::new();
        // Marks the positions whose search ran out of steps.
        let mut is_undecided = vec![false; self.positions.len()];
        let matters = self.may_matter(Difference::ToAnswers);

        for number in 0..self.positions.len() {
            let before = left;
            let outcome = self.check_window_from(&self.positions[number], &matters, &mut left, &mut states);
            self.work += self.window.len() as u64 + before.saturating_sub(left);
            match outcome {
                Outcome::Found => {
                    self.promote(number, &is_undecided);
                    return Found::Order;
                }
                Outcome::Exhausted => {}
                Outcome::OutOfSteps => is_undecided[number] = true,
            }
        }

        if is_undecided.contains(&true) {
            return Found::Undecided;
        }
        sort::by(&mut states, Ord::cmp);
        states.dedup();
        states.truncate(4);
        Found::Nothing(states)
    }

    /// Moves the position that led to an order to the front. The positions before it are refuted for good,
    /// and are dropped, unless their search ran out of steps.
    fn promote(&mut self, successful: usize, is_undecided: &[bool]) {
        let mut indices = 0..;
        self.positions
            .retain(|_| indices.next().is_none_or(|index| index >= successful || is_undecided[index]));

        // Only the undecided positions are left before the successful one.
        let undecided = is_undecided.iter().filter(|&&is_undecided| is_undecided).count();
        let last = self.positions.len() - 1;
        self.positions.swap(0, last.min(undecided));
    }

    /// Searches from one position. It subtracts its steps from `left`, and adds the states in which a refuted
    /// search got stuck to `states`.
    fn check_window_from(
        &self,
        position: &Position,
        matters: &[u64],
        left: &mut u64,
        states: &mut Vec<String>,
    ) -> Outcome {
        let since = Since { object: &self.object, initial: position.state.clone() };
        let task = Task::new(&self.window, position, (u64::MAX, matters));
        let mut search = task.search(&since);
        let mut outcome = search.run((*left).min(SEARCH_FIRST));
        if outcome == Outcome::OutOfSteps {
            outcome = match self.check_by_fast_path(position) {
                Some(true) => Outcome::Found,
                // The search is not continued, although only a search can report the states for the alarm: it
                // may take long.
                Some(false) => Outcome::Exhausted,
                None => search.run(*left),
            };
        }

        // A search that is stuck at an earlier response knows only the states before another operation.
        let is_latest = |stuck: u32| {
            task.intervals[stuck as usize].returned == self.window.iter().filter_map(Entry::returned).max()
        };
        if outcome == Outcome::Exhausted && search.stuck().is_some_and(is_latest) {
            states.extend(search.states_when_stuck());
        }
        *left = left.saturating_sub(search.steps()).max(1);
        outcome
    }

    fn may_matter(&self, to: Difference) -> Vec<u64> {
        may_matter(&self.object, &self.window, &self.positions, to)
    }

    /// Checks the window by the polynomial path for containers, if there is one. The content of the position
    /// is put in by extra operations before it.
    fn check_by_fast_path(&self, position: &Position) -> Option<bool> {
        let content = self.object.ops_to_rebuild(&position.state)?;
        let before = content.len() as u64;
        let mut builder = HistoryBuilder::default().data_type(self.data_type);
        for (at, op) in (0..).zip(content) {
            builder.push(Operation::called(at, at, op).returned(at, Output::Null)).ok()?;
        }

        let is_wanted = |entry: &&Entry| {
            let is_needless = entry.returned().is_none() && self.object.is_read_only(&entry.op, None);
            !is_needless && !position.taken.contains(&entry.call)
        };
        for entry in self.window.iter().filter(is_wanted) {
            let at = before + entry.call;
            let operation = Operation::called(at, at, entry.op.clone());
            let operation = match &entry.end {
                End::Returned(at, output) => operation.returned(before + at, output.clone()),
                End::Open | End::GivenUp => operation,
            };
            builder.push(operation).ok()?;
        }

        let history = builder.finish().ok()?;
        let objects = objects::split(&history);
        let [object] = &objects[..] else { return None };
        match fast::try_decide(&history, object) {
            Shortcut::Order(_) => Some(true),
            Shortcut::Core(_) => Some(false),
            Shortcut::DoesNotApply => None,
        }
    }

    /// Moves the positions towards the call of the oldest open operation, if enough has ended before it.
    fn cut(&mut self) {
        let oldest = self.window.iter().find(|entry| matches!(entry.end, End::Open));
        let limit = oldest.map_or(u64::MAX, |entry| entry.call);
        let has_ended = |entry: &&Entry| entry.returned().is_some_and(|at| at < limit);
        if self.window.iter().filter(has_ended).count() < self.cut_threshold {
            return;
        }

        let until = self.quietest(limit);
        let matters = self.may_matter(Difference::ToPositionsAt(until));
        let ends = advanced(&self.object, &self.window, &self.positions, until, &matters, &mut self.work);
        let positions = ends.and_then(|ends| self.viable_positions(ends, until));
        let Some(positions) = positions else {
            // Too many paths lead there; later responses will refute some of them.
            self.cut_threshold += SHORT;
            return;
        };

        // An operation that took effect in every position is settled, whether it was answered or not.
        let is_over = |entry: &Entry| match entry.end {
            End::Returned(at, _) => at < until,
            End::GivenUp => positions.iter().all(|position| position.taken.contains(&entry.call)),
            End::Open => false,
        };
        self.window.retain(|entry| !is_over(entry));
        self.positions = positions;
        let window = &self.window;
        for position in &mut self.positions {
            position.taken.retain(|call| window.binary_search_by_key(call, |entry| entry.call).is_ok());
        }
        self.cut_threshold = SHORT;
    }

    /// Chooses the call at which to cut: one of the early calls of the window but not the very first, and not
    /// after `limit`. The fewer operations are open at that call, the fewer positions are possible. An append
    /// that no read has shown multiplies the positions by the abandoned writes, so avoiding one takes
    /// priority.
    fn quietest(&self, limit: u64) -> u64 {
        // An abandoned operation may have been called long ago.
        let calls = self.window.iter().filter(|entry| !matches!(entry.end, End::GivenUp));
        let calls = calls.map(|entry| entry.call).filter(|&call| call <= limit).collect::<Vec<_>>();
        let open_at = |until: u64| {
            let is_open =
                |entry: &&Entry| entry.call < until && entry.returned().is_some_and(|at| at > until);
            self.window.iter().filter(is_open).count()
        };

        let middle = &calls[calls.len().min(SHORT) / 3..calls.len().min(2 * SHORT)];
        let is_any_abandoned = self.window.iter().any(|entry| matches!(entry.end, End::GivenUp));
        let multiplies = |until| {
            is_any_abandoned && self.object.is_overwritten() && may_end_with_append(&self.window, until)
        };
        let rank = |&call: &u64| (multiplies(call), open_at(call), std::cmp::Reverse(call));
        middle.iter().copied().min_by_key(rank).unwrap_or(limit)
    }

    /// Returns the positions that may explain all responses since `until`, or `None` if there are too many.
    fn viable_positions(&mut self, ends: Vec<Position>, until: u64) -> Option<Vec<Position>> {
        let rest = self.window.iter().filter(|entry| entry.returned().is_none_or(|at| at > until));
        let rest = rest.cloned().collect::<Vec<_>>();
        let mut kept = Vec::new();
        for position in ends {
            let since = Since { object: &self.object, initial: position.state.clone() };
            let matters =
                may_matter(&self.object, &rest, std::slice::from_ref(&position), Difference::ToAnswers);
            let task = Task::new(&rest, &position, (u64::MAX, &matters));
            let mut search = task.search(&since);
            if search.run(LOOK_AHEAD) != Outcome::Exhausted {
                kept.push(position);
            }
            self.work += rest.len() as u64 + search.steps();
            if kept.len() > MAX_POSITIONS {
                return None;
            }
        }
        Some(kept)
    }

    pub(super) fn call(&mut self, event: u64, op: Op) {
        self.window.push(Entry { call: event, op, end: End::Open });
    }

    pub(super) fn returned(&mut self, call: u64, event: u64, output: Output, steps: u64) -> Found {
        let Some(index) = self.index_of(call) else { return Found::Order };
        self.window[index].end = End::Returned(event, output);
        let found = self.check_window(steps);
        if matches!(found, Found::Order) {
            self.cut();
        }
        found
    }

    pub(super) fn gave_up(&mut self, call: u64) {
        let Some(index) = self.index_of(call) else { return };
        if Object::is_read_only(&self.object, &self.window[index].op, None) {
            self.window.remove(index);
        } else {
            self.window[index].end = End::GivenUp;
        }
    }

    pub(super) fn op(&self, call: u64) -> Option<&Op> {
        self.index_of(call).map(|index| &self.window[index].op)
    }

    pub(super) fn held(&self) -> usize {
        self.window.len()
    }
}

/// The search's input: the operations of a window that can still take effect after a position.
pub(super) struct Task {
    intervals: Vec<Interval>,
    classes: Vec<(Op, Option<Output>)>,
    /// The call of each.
    pub(super) calls: Vec<u64>,
}

impl Task {
    /// Returns the operations that were called before `until`. Of those without a response, only the ones in
    /// `unanswered`.
    pub(super) fn new(window: &[Entry], position: &Position, (until, unanswered): (u64, &[u64])) -> Self {
        let mut numbers = FastMap::<(&Op, Option<&Output>), u32>::default();
        let mut task = Task { intervals: Vec::new(), classes: Vec::new(), calls: Vec::new() };
        for entry in window {
            let is_wanted = entry.call < until
                && (entry.returned().is_some() || unanswered.binary_search(&entry.call).is_ok());
            if !is_wanted || position.taken.contains(&entry.call) {
                continue;
            }

            let classes = &mut task.classes;
            let class = *numbers.entry((&entry.op, entry.output())).or_insert_with(|| {
                classes.push((entry.op.clone(), entry.output().cloned()));
                classes.len() as u32 - 1
            });
            task.intervals.push(Interval { call: entry.call, returned: entry.returned(), class });
            task.calls.push(entry.call);
        }
        task
    }

    pub(super) fn search<'m>(&self, model: &'m Since<'m>) -> Box<dyn AnySearch + 'm> {
        Problem::new(&self.intervals, Transitions::new(model, self.classes.clone()))
            .search(Sequence::EarliestReturn)
    }

    /// Returns a search that ends at `until`, even if operations are open then.
    pub(super) fn search_until<'m>(&self, model: &'m Since<'m>, until: u64) -> Box<dyn AnySearch + 'm> {
        let mut window = Window::new(&self.intervals);
        let is_before = |event: &Event| match *event {
            Event::Call(_) => true,
            Event::Return(operation) => self.intervals[operation as usize].returned < Some(until),
        };
        let before = window.events.iter().take_while(|event| is_before(event)).count();
        window.events.truncate(before);
        Problem { window, transitions: Transitions::new(model, self.classes.clone()) }
            .search(Sequence::Exhaustive)
    }
}
