//! The search of Wing & Gong (1993) with Lowe's memo (2017), over windowed configurations.
//! [`wgl`](crate::wgl) is the plain version, to be read first.
//!
//! The search builds an order one operation at a time. A *configuration* sums up such a prefix by three
//! things: the first return whose operation is not linearized yet (the *blocking* return), the set of
//! operations that are open at that return and already linearized, and the state of the object. Two prefixes
//! with the same configuration can be continued in the same ways, so the search enters each configuration
//! once.
//!
//! Two reductions keep the tree small. Both are sound, but each has a tempting variant that is not:
//!
//! 1. *Eager reads.* An open operation that is possible now, and leaves every state unchanged in which it is
//!    possible, is linearized at once: wherever a linearization has it later, it can be moved to here.
//!    An operation that leaves only the *current* state unchanged does not qualify.
//! 2. *Symmetry.* Among open operations of one class only the one with the earliest *return* is tried: in a
//!    linearization that takes another one first, the two can be exchanged. The earliest *call* will not do.
//!
//! # Operations without a response
//!
//! An unanswered operation may take effect at any time after its call, or never. A long history has thousands
//! of them, and any subset may have taken effect. So the search tries cheap approximations first ([`Stage`]):
//!
//! * An under-approximation limits how many unanswered operations follow one another, and its memo ignores
//!   which of them took effect. An order that it finds is valid.
//! * An over-approximation lets each of them take effect any number of times. A history that has no
//!   linearization even then has none at all.
//!
//! The exact search runs only if neither decides, or from the start if few operations are unanswered.
//!
//! # Terms
//!
//! Operations of one *class* have the same request and response. A *kind* is a class of operations without a
//! response. A *slot* is the bit that an answered operation occupies in the mask `K` while it is open.
pub(crate) mod window;
pub(crate) mod bytes;
pub(crate) mod mask;
pub(crate) mod transitions;
pub(crate) mod seen;
pub(crate) mod unanswered;
pub(crate) mod stages;
pub(crate) mod start;
pub(crate) mod pace;
pub(crate) mod turns;
pub(crate) mod later;
#[cfg(test)]
mod traps;

use self::{
    mask::Mask,
    seen::{Memory, Seen},
    stages::{Stage, Stages},
    transitions::{More, Transitions},
    turns::AnySearch,
    unanswered::Unanswered,
    window::{Event, Window},
};

pub(crate) use self::stages::Sequence;

/// How a run of the search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// [`Search::order`] is a linearization.
    Found,
    /// No linearization exists.
    Exhausted,
    /// The search used up its steps, and can be resumed.
    OutOfSteps,
}

/// Which of the reductions are in force.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Eager {
    Reads,
    /// A deliberate bug that the tests must catch: any operation that leaves the current state unchanged goes
    /// first.
    #[cfg(test)]
    UnchangedHere,
}

/// Which of the open operations of a class the symmetry reduction tries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Representative {
    EarliestReturn,
    /// A deliberate bug that the tests must catch.
    #[cfg(test)]
    EarliestCall,
}

/// A depth-first search for a linearization of one object. It branches in [`AnySearch::run`].
pub(crate) struct Search<'a, K> {
    /// The calls and returns in time order, with each operation's slot (or kind, if it is unanswered) and
    /// class.
    window: Window,
    transitions: Transitions<'a>,
    rules: Rules,
    /// The current stage. Its `is_held_back` records that the stage skipped a possibility, so that its
    /// failure refutes nothing.
    stages: Stages,
    at: Position<K>,
    open: Open<K>,
    unanswered: Unanswered,
    /// The memo of the configurations that were entered.
    seen: Seen<K>,
    frames: Vec<Frame<K>>,
    /// The operations linearized, in order.
    order: Vec<u32>,
    candidates: Candidates,
    steps: u64,
    furthest: Furthest,
}

/// Which operations a search tries, and in which sequence.
struct Rules {
    eager: Eager,
    representative: Representative,
    sequence: Sequence,
}

/// The part of a configuration that a frame saves, because backtracking cannot recompute it.
#[derive(Clone)]
struct Position<K> {
    /// The next event; all before it have been processed.
    event: usize,
    state: u32,
    /// The slots of the open operations that are linearized.
    linearized: K,
    /// How many operations without a response were linearized since the last one that has one.
    in_a_row: u32,
}

impl<K: Mask> Position<K> {
    fn start(slots: usize) -> Self {
        Position { event: 0, state: Transitions::INITIAL, linearized: K::empty(slots), in_a_row: 0 }
    }
}

/// The operations that were called and have not returned.
struct Open<K> {
    slots: K,
    /// The operation in each slot.
    holder: Vec<u32>,
}

/// The operations that are still to be tried.
struct Candidates {
    /// The candidates of all frames, one frame after the other.
    list: Vec<u32>,
    /// For each class, the last configuration that listed a candidate of it. Comparing this with the counter
    /// `configurations` deduplicates candidates without clearing the table each time.
    offered: Vec<u64>,
    configurations: u64,
}

/// A configuration on the current path, with its remaining candidates.
struct Frame<K> {
    at: Position<K>,
    /// The length of `Search::order` in this configuration.
    order: usize,
    /// The start of this frame's candidates, the next candidate, and the next branch of its step.
    first: usize,
    next: usize,
    branch: u32,
    /// Whether operations without a response are still to be added to its candidates.
    is_incomplete: bool,
}

/// The latest return that blocked, and the states in which it did.
#[derive(Clone, Debug, Default)]
pub(crate) struct Furthest {
    event: usize,
    pub(crate) states: Vec<u32>,
}

impl<'a, K: Mask> Search<'a, K> {
    pub(crate) fn new(window: Window, transitions: Transitions<'a>, sequence: Sequence) -> Self {
        let slots = window.slot_count;
        Search {
            rules: Rules { eager: Eager::Reads, representative: Representative::EarliestReturn, sequence },
            stages: Stages::new(sequence, window.kinds.operations()),
            at: Position::start(slots),
            open: Open { slots: K::empty(slots), holder: vec![0; slots] },
            // `begin` replaces these two placeholders.
            unanswered: Unanswered::new(0, false),
            seen: Seen::new(0, 0, Memory::Alike),
            frames: Vec::new(),
            order: Vec::new(),
            candidates: Candidates {
                list: Vec::new(),
                offered: vec![0; transitions.classes()],
                configurations: 0,
            },
            steps: 0,
            furthest: Furthest::default(),
            window,
            transitions,
        }
    }

    /// Resets the search for the next stage. Returns false if there is none, because the last stage left
    /// nothing out.
    fn begin(&mut self) -> bool {
        let Some(stage) = self.stages.advance(self.transitions.states()) else { return false };
        let kinds = &self.window.kinds;
        let slots = self.window.slot_count;
        let events = self.window.events.len();
        self.at = Position::start(slots);
        self.open.slots = K::empty(slots);
        self.unanswered = Unanswered::new(kinds.count(), stage == Stage::Unlimited);

        let memory = match (stage.memory(), kinds.operations()) {
            (_, 0) => Memory::Alike,
            // A set of fewer than 64 operations fits a word. Larger sets are kept as counts.
            (Memory::Fewest, 1..64) => Memory::Within,
            (memory, _) => memory,
        };
        self.seen = Seen::new(slots, events, memory);
        self.furthest = Furthest::default();
        self.order.clear();
        true
    }

    /// Ends the current stage early, so that the next one begins.
    fn give_up_stage(&mut self) {
        self.frames.clear();
        self.candidates.list.clear();
        self.stages.is_held_back = true;
    }

    /// Advances to the blocking return, linearizing eager reads on the way, and pushes a frame with the
    /// candidates there. A configuration that was entered before gets no candidates. Returns true if the
    /// order is a complete linearization.
    fn enter(&mut self) -> bool {
        loop {
            self.advance();
            if self.at.event == self.window.events.len() {
                // The unlimited stage may use an unanswered operation twice, and such an order is no
                // linearization.
                let is_order = self.stages.current != Stage::Unlimited || self.has_each_once();
                if !is_order {
                    self.give_up_stage();
                }
                return is_order;
            }
            if !self.linearize_eagerly() {
                break;
            }
        }

        self.furthest.reached(self.at.event, self.at.state);
        let first = self.candidates.list.len();
        let is_new = self.is_new();
        let mut is_incomplete = false;
        if is_new {
            self.list_candidates();
            // Unanswered operations are listed only once the answered ones have failed, except in call order,
            // where `list_candidates` has sorted them in already.
            is_incomplete = self.rules.sequence != Sequence::EarliestCall && self.may_take_unanswered();
        }

        self.frames.push(Frame {
            at: self.at.clone(),
            order: self.order.len(),
            first,
            next: first,
            branch: 0,
            is_incomplete,
        });
        false
    }

    /// Returns whether no operation took effect twice.
    fn has_each_once(&self) -> bool {
        let mut exists = vec![false; self.window.slots.len()];
        self.order.iter().all(|&operation| !std::mem::replace(&mut exists[operation as usize], true))
    }

    /// Returns whether the current configuration was not entered before.
    fn is_new(&mut self) -> bool {
        // A stage may limit how many unanswered operations follow one another. At that limit the search has
        // fewer candidates, so the memo must not take this visit for one below the limit. The lowest bit of
        // the state tells the two apart.
        let is_last_in_row = matches!(self.stages.current, Stage::InARow(max) if self.at.in_a_row >= max);
        let state = self.at.state << 1 | u32::from(is_last_in_row);
        let configuration = (self.at.event as u32, state, self.at.linearized.clone());
        self.seen.insert(configuration, &self.unanswered, &self.window.kinds)
    }

    /// Returns whether an operation without a response may be next. If this stage skips a possibility here,
    /// it notes that a later stage is needed.
    fn may_take_unanswered(&mut self) -> bool {
        let is_allowed = match self.stages.current {
            Stage::InARow(max) => {
                let is_any_left = self.unanswered.is_any_left();
                // Another path to here may have used up fewer of them and lead to an order, but this stage
                // does not try it.
                self.stages.is_held_back |=
                    self.unanswered.is_any_used_up() || is_any_left && self.at.in_a_row >= max;
                self.at.in_a_row < max
            }
            _ => true,
        };
        is_allowed && (self.unanswered.is_any_left() || self.unanswered.is_unlimited)
    }

    /// Backtracks from the last configuration.
    fn leave(&mut self) {
        let frame = self.frames.pop().expect("the caller looked at it");
        self.candidates.list.truncate(frame.first);
    }

    /// Makes the last frame's configuration the current one again.
    fn return_to_last(&mut self) {
        let frame = self.frames.last().expect("the caller looked at it");
        let target = frame.at.event;
        self.at.linearized.clone_from(&frame.at.linearized);
        self.at.state = frame.at.state;
        self.at.in_a_row = frame.at.in_a_row;

        // Unanswered operations that took effect since then become available again.
        for &operation in &self.order[frame.order..] {
            if self.window.is_unanswered(operation) {
                self.unanswered.put_back(self.window.slots[operation as usize]);
            }
        }
        self.order.truncate(frame.order);

        // Undo the events that `advance` has processed since then, latest first.
        while self.at.event > target {
            self.at.event -= 1;
            match self.window.events[self.at.event] {
                Event::Call(operation) if self.window.is_unanswered(operation) => {
                    self.unanswered.take_back_call(self.window.slots[operation as usize]);
                }
                Event::Call(operation) => self.open.slots.remove(self.window.slots[operation as usize]),
                Event::Return(operation) => self.open_slot(operation),
            }
        }
    }

    fn linearize(&mut self, operation: u32, state: u32) {
        self.at.state = state;
        let slot = self.window.slots[operation as usize];
        if self.window.is_unanswered(operation) {
            self.unanswered.take(slot);
            self.at.in_a_row = self.at.in_a_row.saturating_add(1);
        } else {
            self.at.linearized.insert(slot);
            self.at.in_a_row = 0;
        }
        self.order.push(operation);
    }

    /// Processes events up to the first return of an operation that is not linearized.
    fn advance(&mut self) {
        while let Some(&event) = self.window.events.get(self.at.event) {
            match event {
                Event::Call(operation) if self.window.is_unanswered(operation) => {
                    self.unanswered.call(self.window.slots[operation as usize]);
                }
                Event::Call(operation) => self.open_slot(operation),
                Event::Return(operation) => {
                    let slot = self.window.slots[operation as usize];
                    if !self.at.linearized.contains(slot) {
                        return;
                    }
                    // The slot is free for a later call, which must not start out as linearized.
                    self.at.linearized.remove(slot);
                    self.open.slots.remove(slot);
                }
            }
            self.at.event += 1;
        }
    }

    fn open_slot(&mut self, operation: u32) {
        let slot = self.window.slots[operation as usize];
        self.open.slots.insert(slot);
        self.open.holder[slot as usize] = operation;
    }

    /// Applies reduction 1. Returns true if the blocking return may have moved.
    fn linearize_eagerly(&mut self) -> bool {
        let before = self.order.len();
        let linearized = self.at.linearized.clone();
        let Search { open, window, transitions, order, steps, rules, at, .. } = self;
        let mut extended = linearized.clone();
        open.slots.for_each_not_in(&linearized, |slot| {
            let operation = open.holder[slot as usize];
            let class = window.classes[operation as usize];
            if may_go_at_once(rules.eager, transitions, at.state, class, steps) {
                extended.insert(slot);
                order.push(operation);
            }
        });

        self.at.linearized = extended;
        let is_any = self.order.len() > before;
        if is_any {
            self.at.in_a_row = 0;
        }
        is_any
    }

    /// Applies reduction 2: lists only the open operation with the earliest return of each class.
    fn list_candidates(&mut self) {
        self.candidates.configurations += 1;
        let first = self.candidates.list.len();
        let Search { open, window, transitions, at, candidates: Candidates { list: candidates, .. }, .. } =
            self;
        open.slots.for_each_not_in(&at.linearized, |slot| {
            let operation = open.holder[slot as usize];
            // A read-only operation that is possible here was already linearized by reduction 1.
            if !transitions.is_read_only(window.classes[operation as usize]) {
                candidates.push(operation);
            }
        });

        let deadline = |operation: &u32| self.window.deadlines[*operation as usize];
        match self.rules.representative {
            Representative::EarliestReturn => candidates[first..].sort_unstable_by_key(deadline),
            #[cfg(test)]
            Representative::EarliestCall => candidates[first..].sort_unstable(),
        }

        // Keep the first candidate of each class.
        let mut kept = first;
        for index in first..candidates.len() {
            let class = self.window.classes[candidates[index] as usize] as usize;
            let last_offered =
                std::mem::replace(&mut self.candidates.offered[class], self.candidates.configurations);
            if last_offered != self.candidates.configurations {
                candidates[kept] = candidates[index];
                kept += 1;
            }
        }
        candidates.truncate(kept);

        if self.rules.sequence == Sequence::EarliestCall {
            if self.may_take_unanswered() {
                self.list_unanswered();
            }
            self.candidates.list[first..].sort_unstable();
        }
    }

    /// Lists the next unanswered operation of each kind.
    fn list_unanswered(&mut self) {
        let Search { unanswered, window, candidates, .. } = self;
        candidates
            .list
            .extend(unanswered.kinds().map(|kind| window.kinds.operation(kind, unanswered.next(kind))));
    }

    /// Returns the last frame's next candidate.
    fn next_candidate(&mut self) -> Option<u32> {
        let frame = self.frames.last_mut()?;
        if frame.next == self.candidates.list.len() && std::mem::take(&mut frame.is_incomplete) {
            self.return_to_last();
            self.list_unanswered();
        }
        self.candidates.list.get(self.frames.last()?.next).copied()
    }
}

impl<K: Mask + Send> AnySearch for Search<'_, K> {
    /// The search branches here: it tries the next candidate of the last frame, and backtracks when none is
    /// left.
    fn run(&mut self, steps: u64) -> Outcome {
        let end = self.steps.saturating_add(steps);
        while self.steps < end {
            // No frame is left, so the current stage has failed, or none has begun.
            if self.frames.is_empty() {
                if !self.begin() {
                    return Outcome::Exhausted;
                }
                if self.enter() {
                    return Outcome::Found;
                }
                continue;
            }

            let Some(operation) = self.next_candidate() else {
                self.leave();
                continue;
            };

            let frame = self.frames.last_mut().expect("it has a candidate");
            self.steps += 1;
            let step =
                self.transitions.step(frame.at.state, self.window.classes[operation as usize], frame.branch);
            // A nondeterministic model may have several next states. Stay on this candidate until all of them
            // were tried.
            if let Some((_, More::Yes)) = step {
                frame.branch += 1;
            } else {
                frame.next += 1;
                frame.branch = 0;
            }

            // The candidate is possible: restore the frame's configuration, and descend from it.
            if let Some((state, _)) = step {
                self.return_to_last();
                self.linearize(operation, state);
                if self.enter() {
                    return Outcome::Found;
                }
                if self.transitions.states() > self.stages.max_states {
                    self.give_up_stage();
                }
            }
        }
        Outcome::OutOfSteps
    }

    /// Returns the operation at the latest return that the search could not get past. After an exhaustive
    /// search that is the earliest moment at which no linearization was left.
    fn stuck(&self) -> Option<u32> {
        match self.window.events.get(self.furthest.event) {
            Some(&Event::Return(operation)) => Some(operation),
            _ => None,
        }
    }

    /// Returns the states in which the stuck operation was tried, a few of them.
    fn states_when_stuck(&self) -> Vec<String> {
        self.furthest.states.iter().map(|&state| self.transitions.describe(state)).collect()
    }

    /// Estimates the memory in use.
    fn bytes(&self) -> usize {
        self.seen.bytes()
            + self.transitions.bytes()
            + self.unanswered.bytes()
            + self.frames.capacity() * size_of::<Frame<K>>()
            + (self.order.capacity() + self.candidates.list.capacity()) * 4
    }

    fn order(&self) -> Vec<u32> {
        self.order.clone()
    }

    fn steps(&self) -> u64 {
        self.steps
    }
}

/// Returns whether reduction 1 applies to an operation of this class in this state.
fn may_go_at_once(
    eager: Eager,
    transitions: &mut Transitions<'_>,
    state: u32,
    class: u32,
    steps: &mut u64,
) -> bool {
    let eligible = match eager {
        Eager::Reads => transitions.is_read_only(class),
        #[cfg(test)]
        Eager::UnchangedHere => true,
    };
    *steps += u64::from(eligible);
    // The step must be possible here: a read of another value has to wait for a later state.
    eligible && matches!(transitions.step(state, class, 0), Some((next, _)) if next == state)
}

impl Furthest {
    /// The maximum number of states that are kept. A longer list would not help the reader of an explanation.
    const STATES: usize = 8;

    fn reached(&mut self, event: usize, state: u32) {
        if event > self.event {
            self.event = event;
            self.states = Vec::new();
        }
        if event == self.event && self.states.len() < Self::STATES && !self.states.contains(&state) {
            self.states.push(state);
        }
    }
}
