//! Reduces a history without a linearization to a few operations that show it.
//!
//! Cutting must not invent a contradiction: a read whose write was taken away would be one. So an operation is
//! only taken away if a linearization of the whole would leave one of the rest:
//!
//! - an operation that only reads: it changes nothing for the others;
//! - in a register, everything that writes or reads one value: what other reads saw was written by others;
//! - in a queue, a stack or a priority queue, everything about one value: the others keep their order;
//! - in a log or a set, what no read that is left has seen;
//! - of a lock, an acquisition with its release;
//! - of a register, the beginning, if the rest contradicts itself *whatever* was there before it, and whatever
//!   had been done by then of the operations that were open.
//!
//! Each cut is checked: the rest must still have no linearization. All checks together take a bounded number of steps, and
//! end when the time is over that the whole check was given: a violation is one, explained or not.
pub(crate) mod first;
pub(crate) mod found;
mod set;

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    DataType, History, Op, Options, Output, Violation,
    check::Refutation,
    fast::{self, Shortcut},
    function::Function,
    history::{Answer, Packed},
    model::AnyObject,
    objects::{Object, Task},
    search::{
        Outcome, Sequence,
        pace::run_within,
        window::{Event, Window},
    },
    symbol::Symbol,
};

/// The violation that a refutation of this object shows. `wrong` is the answer without which there would be none, if that is known.
pub(crate) fn explain(
    history: &History,
    object: &Object,
    refutation: Refutation,
    wrong: Option<u32>,
    options: &Options,
) -> Violation {
    let effort = Effort { steps: EFFORT, options };
    let mut cut = Cut { history, object, since: 0, kept: refutation.core, effort };
    let mut without_beginning = cut.clone();
    // Of many operations most are long over when the contradiction begins.
    let is_long = cut.kept.len() > MANY && without_beginning.beginning();
    if is_long {
        cut = without_beginning.clone();
    }
    cut.groups();
    if !is_long && cut.kept.len() > FEW && without_beginning.beginning() {
        without_beginning.groups();
        if without_beginning.kept.len() < cut.kept.len() {
            cut = without_beginning;
        }
    }
    let found = cut.stuck().unwrap_or_else(|| {
        // If this takes too long to find out, it is the operation that stopped the first search, or else the last one that returned.
        let returned = |&&local: &&u32| Some(cut.get(local).returned).filter(|&at| at < u64::MAX);
        let last = *cut.kept.iter().max_by_key(returned).expect("nothing at all is linearizable");
        let operation = if cut.kept.contains(&refutation.stuck) { refutation.stuck } else { last };
        Stuck { operation, states: refutation.states }
    });
    // A search knows the answers of operations that are still open, and so it may get stuck before the first wrong one.
    let Stuck { operation, states } = match wrong.filter(|wrong| cut.kept.contains(wrong)) {
        Some(wrong) if wrong != found.operation => Stuck { operation: wrong, states: Vec::new() },
        _ => found,
    };
    let number = |local: u32| object.operations[local as usize] as usize;
    let stuck = number(operation);
    let counterexample = cut.kept.iter().map(|&local| number(local)).collect::<Vec<_>>();
    let what = format!("line {}: {}", history.line(stuck), history.shown(stuck));
    let reason = match (&counterexample[..], cut.since) {
        ([_], _) => format!("{what} is possible in no order: nothing that was ever called explains it"),
        (others, _) if states.is_empty() => {
            format!("{what} fits nowhere, whatever the order of these {} operations", others.len())
        }
        (others, 0) => format!(
            "{what} fits nowhere: whatever the order of these {} operations, what is there then is {}",
            others.len(),
            listed(history, &states),
        ),
        (others, _) => format!(
            "{what} fits nowhere: whatever was there before, and whatever the order of these {} operations, what \
             is there then is {}",
            others.len(),
            listed(history, &states),
        ),
    };
    let place = cut.kept.iter().position(|&local| local == operation).expect("the stuck operation is kept");
    let prefix = prefix_before(history, &object.only(&cut.kept), place as u32, options);
    Violation { stuck, key: object.key(history), reason, mistake: None, counterexample, prefix }
}

/// The violation as it was found.
pub(crate) fn unexplained(history: &History, object: &Object, refutation: Refutation) -> Violation {
    let number = |local: u32| object.operations[local as usize] as usize;
    let stuck = number(refutation.stuck);
    Violation {
        stuck,
        key: object.key(history),
        reason: format!("line {}: {} fits nowhere", history.line(stuck), history.shown(stuck)),
        mistake: None,
        counterexample: refutation.core.into_iter().map(number).collect(),
        prefix: Vec::new(),
    }
}

/// A few states in words.
fn listed(history: &History, states: &[String]) -> String {
    let known = states.iter().filter(|state| !state.contains(SOMETHING_ELSE));
    let known = known.map(|state| shortened(&history.state_in_words(state)));
    let known = known.collect::<BTreeSet<_>>();
    match known.len() {
        0 => "something else".to_owned(),
        1..=4 => known.into_iter().collect::<Vec<_>>().join(" or "),
        _ => "one of many other things".to_owned(),
    }
}

/// The beginning and the end of a long value.
fn shortened(state: &str) -> String {
    let characters = state.chars().collect::<Vec<_>>();
    match characters.len() {
        0..=48 => state.to_owned(),
        length => characters[..24].iter().chain(&['…']).chain(&characters[length - 23..]).collect(),
    }
}

/// A value that no history holds.
const SOMETHING_ELSE: &str = "neither null nor anything that an operation mentions";

/// An order of an object's operations up to the return of `stuck`: those that return later may return at any
/// time. Empty if it would take too long to find.
pub(crate) fn prefix_before(history: &History, object: &Object, stuck: u32, options: &Options) -> Vec<usize> {
    if !options.has_time() {
        return Vec::new();
    }
    let Task { mut intervals, classes } = object.task(history);
    let events = Window::new(&intervals).events;
    let end = events.iter().position(|event| *event == Event::Return(stuck)).expect("it returned");
    let called = events[..end].iter().filter(|event| matches!(event, Event::Call(_))).count();
    for event in &events[end..] {
        if let Event::Return(operation) = event {
            intervals[*operation as usize].returned = None;
        }
    }
    intervals.truncate(called);
    let steps = steps(history, object.operations.len());
    match attempt(&history.model(), Task { intervals, classes }, steps, options).0 {
        Attempted::Order(order) => {
            order.iter().map(|&local| object.operations[local as usize] as usize).collect()
        }
        _ => Vec::new(),
    }
}

/// The most steps for the check of one cut. A cut that takes longer to check is not made.
const STEPS: u64 = 100_000;

/// How many steps a check of so many operations may take. Each step copies what a set or a queue holds, so that fewer take as long where
/// there are many operations.
fn steps(history: &History, operations: usize) -> u64 {
    let is_copied =
        history.is_read_whole() || matches!(history.data_type(), DataType::Queue | DataType::PriorityQueue);
    if is_copied { STEPS * 100 / operations.max(100) as u64 } else { STEPS }
}
/// The most steps for all checks together.
const EFFORT: u64 = 3_000_000;
/// With more operations than this, the beginning is removed first, because that removes the most.
const MANY: usize = 1_000;
/// Up to this many operations are easy to read, even with their beginning.
const FEW: usize = 6;
/// If the object may have started with more values than this, its beginning is kept, because each value needs a check.
const VALUES: usize = 40;
/// The most checks when groups of operations are removed.
const CHECKS: usize = 400;

struct Stuck {
    operation: u32,
    states: Vec<String>,
}

/// What the checks may still cost.
#[derive(Clone, Copy)]
struct Effort<'a> {
    steps: u64,
    options: &'a Options,
}

impl Effort<'_> {
    /// Whether a check of so many operations can still be made; it is taken to need a step for each at least.
    fn allows(&mut self, operations: usize) -> bool {
        self.steps = self.steps.saturating_sub(operations as u64);
        self.steps > 0 && self.options.has_time()
    }
}

/// The operations that are left, numbered within the object.
#[derive(Clone)]
struct Cut<'a> {
    history: &'a History,
    object: &'a Object,
    /// Where the beginning was cut off: operations that were called before this time are optional, and the object may have held anything.
    /// 0: nothing was cut off.
    since: u64,
    kept: Vec<u32>,
    effort: Effort<'a>,
}

impl Cut<'_> {
    fn get(&self, local: u32) -> &Packed {
        &self.history.packed()[self.object.operations[local as usize] as usize]
    }

    fn is_register(&self) -> bool {
        self.history.data_type().is_register()
    }

    /// Whether some operation adds to what is there, so that a value may come from several operations and be named by none.
    fn counts(&self) -> bool {
        self.kept.iter().any(|&local| self.get(local).class.function.counts())
    }

    /// Removes as much of the beginning as possible; `false` if nothing can be removed. The later the rest begins, the less it contradicts
    /// itself, so the place for the cut is searched from the end.
    fn beginning(&mut self) -> bool {
        if !self.is_register() || self.counts() {
            return false;
        }
        let whole = self.kept.clone();
        let mut ends = whole.iter().map(|&local| self.get(local).returned).collect::<Vec<_>>();
        ends.sort_unstable();
        ends.dedup();
        ends.pop_if(|last| *last == u64::MAX);
        let (mut too_few, mut enough) = (0, 1);
        // What is left if only the last `returns` returns are kept, provided that it is still refuted.
        let refuted = |cut: &mut Self, returns: usize| {
            let since = *ends.get(ends.len().checked_sub(returns)?)?;
            let rest =
                whole.iter().copied().filter(|&local| cut.get(local).returned >= since).collect::<Vec<_>>();
            let is_refuted = cut.initials(&rest).len() <= VALUES && cut.is_refuted(since, &rest);
            is_refuted.then_some((since, rest))
        };
        let mut found = loop {
            match refuted(self, enough) {
                Some(found) => break found,
                None if enough >= ends.len() => return false,
                None => (too_few, enough) = (enough, (2 * enough).min(ends.len())),
            }
        };
        while enough - too_few > 1 {
            let middle = usize::midpoint(too_few, enough);
            match refuted(self, middle) {
                Some(fewer) => (found, enough) = (fewer, middle),
                None => too_few = middle,
            }
        }
        (self.since, self.kept) = found;
        self.kept.len() < whole.len()
    }

    /// Takes away whatever can be, large chunks first.
    fn groups(&mut self) {
        let mut checks = 0;
        while self.effort.allows(self.kept.len()) {
            let before = self.kept.len();
            let groups = self.removable();
            let mut chunk = groups.len().div_ceil(2).max(1);
            let mut left = groups;
            while !left.is_empty() && checks < CHECKS {
                let mut survivors = Vec::new();
                for part in left.chunks(chunk) {
                    if !self.effort.allows(0) {
                        return;
                    }
                    checks += 1;
                    let gone = part.iter().flatten().copied().collect::<BTreeSet<_>>();
                    let rest =
                        self.kept.iter().copied().filter(|local| !gone.contains(local)).collect::<Vec<_>>();
                    if self.is_refuted(self.since, &rest) {
                        self.kept = rest;
                    } else {
                        survivors.extend(part.iter().cloned());
                    }
                }
                left = if chunk == 1 { Vec::new() } else { survivors };
                chunk = (chunk / 2).max(1);
            }
            // Without a read that was just removed, the writes of its value may be removable, too.
            if self.kept.len() == before || checks >= CHECKS {
                return;
            }
        }
    }

    /// Sets of operations each of which may be taken away, alone or with others.
    fn removable(&self) -> Vec<Vec<u32>> {
        let mut groups = self.values().map_or_else(Vec::new, |values| values.into_values().collect());
        if self.history.is_read_whole() {
            let packed = self.kept.iter().map(|&local| (local, self.get(local)));
            groups = set::unseen(self.history, packed);
        }
        if matches!(self.history.data_type(), DataType::Lock | DataType::ReentrantLock) {
            groups = self.holds();
        }
        let alone = self.kept.iter().filter(|&&local| self.get(local).class.only_reads());
        groups.extend(alone.map(|&local| vec![local]));
        groups
    }

    /// Of a lock, each time that a client held it. If every client releases only what it has acquired, nobody else got the lock
    /// meanwhile, and so the others have an order without these two operations, too.
    fn holds(&self) -> Vec<Vec<u32>> {
        let (mut acquired, mut holds) = (BTreeMap::new(), Vec::new());
        for &local in &self.kept {
            let &Packed { client, class, .. } = self.get(local);
            match (class.function, class.answer, acquired.remove(&client)) {
                (Function::Acquire, Answer::Bool(true) | Answer::Open, None) => {
                    acquired.insert(client, local);
                }
                (Function::Release, Answer::Bool(true), Some(acquire)) => holds.push(vec![acquire, local]),
                (Function::Release, Answer::Open, Some(_)) => {}
                // Without this hold, an attempt that failed because of it would have no explanation.
                _ => return Vec::new(),
            }
        }
        holds
    }

    /// The operations about each value, where all those about one value may be taken away.
    fn values(&self) -> Option<BTreeMap<Symbol, Vec<u32>>> {
        use DataType::{FencedLock, Lock, ReentrantLock};
        let is_lock = matches!(self.history.data_type(), Lock | ReentrantLock | FencedLock);
        if is_lock || self.is_register() && self.counts() {
            return None;
        }
        let appends = self.kept.iter().any(|&local| self.get(local).class.function == Function::Append);
        // With appends, each text has to be searched for each value, which takes too long for many operations.
        if appends && self.is_register() && self.kept.len() > MANY {
            return None;
        }
        let arrays = self.kept.iter().filter_map(|&local| match self.get(local).class.answer {
            Answer::Array(node) if appends => Some(node),
            _ => None,
        });
        let in_logs = self.history.interner().arrays().union(arrays);
        let is_seen =
            |value: Symbol| in_logs.contains(&value) || self.is_register() && self.is_in_text(value);
        let mut values = BTreeMap::<Symbol, Vec<u32>>::new();
        let mut needed = BTreeSet::new();
        for &local in &self.kept {
            let class = self.get(local).class;
            let value = match (class.function, class.answer) {
                (Function::Cas, Answer::Bool(false)) => return None,
                (function, _) if function.counts() => continue,
                (Function::Append, _) if is_seen(class.arguments[0]) => continue,
                (Function::Write | Function::Put, _) if appends && is_seen(class.arguments[0]) => {
                    continue;
                }
                (Function::Cas, _) => {
                    needed.insert(class.arguments[0]);
                    class.arguments[1]
                }
                (Function::Delete, _) => Symbol::NONE,
                (
                    Function::Write
                    | Function::Put
                    | Function::Append
                    | Function::Enq
                    | Function::Push
                    | Function::Insert,
                    _,
                ) => class.arguments[0],
                (_, Answer::Value(value)) if value != Symbol::NONE || self.is_register() => value,
                _ => continue,
            };
            values.entry(value).or_default().push(local);
        }
        values.retain(|value, _| !needed.contains(value));
        Some(values)
    }

    /// Whether a read or a swap that is left has the characters of this value in a longer text.
    fn is_in_text(&self, value: Symbol) -> bool {
        let interner = self.history.interner();
        let text = interner.value(value).map(|value| value.characters()).unwrap_or_default();
        let shows_it = |symbol: Symbol| {
            symbol != value && interner.text(symbol).is_some_and(|longer| longer.contains(text.as_str()))
        };
        self.kept.iter().any(|&local| {
            let class = self.get(local).class;
            match class.answer {
                Answer::Value(read) => shows_it(read),
                _ => class.function == Function::Cas && shows_it(class.arguments[0]),
            }
        })
    }

    fn is_refuted(&mut self, since: u64, kept: &[u32]) -> bool {
        let object = self.object.only(kept);
        if since > 0 {
            return self.initials(kept).into_iter().all(|initial| {
                let task = self.task_since(&object, since);
                self.effort.allows(kept.len())
                    && self.refutes(attempt(&AnyObject::register(initial), task, STEPS, self.effort.options))
            });
        }
        if !self.effort.allows(kept.len()) {
            return false;
        }
        match fast::judge(self.history, &object) {
            Shortcut::Core(_) => true,
            Shortcut::Order(_) => false,
            Shortcut::DoesNotApply => {
                let task = object.task(self.history);
                self.refutes(attempt(
                    &self.history.model(),
                    task,
                    steps(self.history, kept.len()),
                    self.effort.options,
                ))
            }
        }
    }

    fn refutes(&mut self, (attempted, steps): (Attempted, u64)) -> bool {
        self.effort.steps = self.effort.steps.saturating_sub(steps);
        matches!(attempted, Attempted::Refuted { .. })
    }

    /// Where the operations that are left get stuck, and with what.
    fn stuck(&self) -> Option<Stuck> {
        if !self.effort.options.has_time() {
            return None;
        }
        let object = self.object.only(&self.kept);
        let stuck = |(attempted, _): (Attempted, u64)| match attempted {
            Attempted::Refuted { stuck, states } => {
                Some(Stuck { operation: self.kept[stuck as usize], states })
            }
            _ => None,
        };
        if self.since == 0 {
            let steps = steps(self.history, self.kept.len());
            return stuck(attempt(
                &self.history.model(),
                object.task(self.history),
                steps,
                self.effort.options,
            ));
        }
        let mut latest: Option<Stuck> = None;
        for initial in self.initials(&self.kept) {
            let task = self.task_since(&object, self.since);
            let found = stuck(attempt(&AnyObject::register(initial), task, STEPS, self.effort.options))?;
            let returned = |stuck: &Stuck| self.get(stuck.operation).returned;
            match &mut latest {
                Some(latest) if latest.operation == found.operation => {
                    let new = found.states.into_iter().filter(|state| !latest.states.contains(state));
                    latest.states.extend(new.collect::<Vec<_>>());
                }
                Some(latest) if returned(latest) > returned(&found) => {}
                _ => latest = Some(found),
            }
        }
        latest
    }

    /// What the register may have held: what is mentioned, nothing, or something else.
    fn initials(&self, kept: &[u32]) -> Vec<Option<crate::Value>> {
        let mut mentioned = BTreeSet::from([Symbol::NONE]);
        for &local in kept {
            let class = self.get(local).class;
            mentioned.extend(class.arguments);
            if let Answer::Value(value) = class.answer {
                mentioned.insert(value);
            }
        }
        let interner = self.history.interner();
        let other = crate::Value::from(SOMETHING_ELSE);
        mentioned.into_iter().map(|symbol| interner.value(symbol)).chain([Some(other)]).collect()
    }

    fn task_since(&self, object: &Object, since: u64) -> Task<Op, Output> {
        let mut task = object.task(self.history);
        for interval in &mut task.intervals {
            if interval.call < since {
                interval.returned = None;
            }
        }
        task
    }
}

enum Attempted {
    Order(Vec<u32>),
    Refuted { stuck: u32, states: Vec<String> },
    TooLong,
}

/// Searches for an order within this number of steps. Also returns how many steps it took.
fn attempt(model: &AnyObject, task: Task<Op, Output>, steps: u64, options: &Options) -> (Attempted, u64) {
    // Of a few operations it is worth while to know exactly where they get stuck.
    let sequence = if task.intervals.len() <= 64 { Sequence::Exhaustive } else { Sequence::EarliestReturn };
    let mut search = task.problem(model).search(sequence);
    let attempted = match run_within(&mut *search, steps, options) {
        Outcome::Found => Attempted::Order(search.order()),
        Outcome::Exhausted => {
            let stuck = search.stuck().expect("an exhausted search stopped at a return");
            Attempted::Refuted { stuck, states: search.states_when_stuck() }
        }
        Outcome::OutOfSteps => Attempted::TooLong,
    };
    (attempted, search.steps())
}
