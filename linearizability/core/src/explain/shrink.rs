//! Reduces a history without a linearization to a few operations that show it.
//!
//! Shrinking must not create a contradiction, such as a read whose write was removed. So it removes
//! operations only if every linearization of the whole history would give a linearization of the rest:
//!
//! - an operation that only reads: it changes nothing for the others;
//! - in a register, all operations that write or read one value: the remaining reads keep their writes;
//! - in a queue, a stack or a priority queue, everything about one value: the others keep their order;
//! - in a log or a set, the values that no remaining read saw;
//! - in a lock, an acquisition with its release;
//! - in a lock or an element of a set, two operations that undo each other while nothing else happens
//!   ([`pairs`]);
//! - in a register, a prefix, if the rest is contradictory for *every* starting value, whichever of the open
//!   operations had taken effect by then.
//!
//! Each removal is checked: the rest must still have no linearization. The checks share a step limit, and
//! stop at the timeout of the whole check, because the verdict stands even if the counterexample is not
//! minimal.
use std::collections::{BTreeMap, BTreeSet};

use super::{Attempted, FEW, MANY, SOMETHING_ELSE, STEPS, attempt, pairs, set, steps};
use crate::{
    DataType, History, Options, Value, distinct,
    fast::{self, Shortcut},
    function::Function,
    hash::{FastMap, FastSet},
    history::{Answer, Packed},
    model::AnyObject,
    objects::Object,
    symbol::Symbol,
};

/// Removes from `core`, which has no linearization, as many operations as the effort allows.
pub(super) fn shrink<'a>(
    history: &'a History,
    object: &'a Object,
    core: Vec<u32>,
    options: &'a Options,
) -> Cut<'a> {
    let effort = Effort { steps: EFFORT, options };
    let mut cut = Cut { history, object, since: 0, kept: core, effort };

    // Only reads can be removed from a counter or a bank, and without them the search has even more to try.
    // Shrinking therefore gives up if even the whole core cannot be refuted within the budget.
    let is_sum = matches!(history.data_type(), DataType::Counter | DataType::Bank);
    if is_sum && cut.kept.len() > MANY && !cut.is_refuted(0, &cut.kept.clone()) {
        return cut;
    }

    let mut without_beginning = cut.clone();
    // In a long history, most operations end well before the contradiction begins.
    let is_long = cut.kept.len() > MANY && without_beginning.remove_prefix();
    if is_long {
        cut = without_beginning.clone();
    }

    cut.remove_groups();
    if !is_long && cut.kept.len() > FEW && without_beginning.remove_prefix() {
        without_beginning.remove_groups();
        if without_beginning.kept.len() < cut.kept.len() {
            cut = without_beginning;
        }
    }
    cut
}

/// The maximum number of steps for all checks together.
const EFFORT: u64 = 3_000_000;
/// If the register may have held more values than this after a prefix, the prefix is kept, because each value
/// needs a check of its own.
const VALUES: usize = 40;
/// The maximum number of checks when groups of operations are removed.
const CHECKS: usize = 400;

/// The operation whose return a search could not get past, and the object's possible states there.
pub(super) struct Stuck {
    pub(super) operation: u32,
    pub(super) states: Vec<String>,
}

/// The remaining budget of the checks.
#[derive(Clone, Copy)]
struct Effort<'a> {
    steps: u64,
    options: &'a Options,
}

impl Effort<'_> {
    /// Returns whether the budget allows a check of this many operations, assuming at least one step for
    /// each.
    fn allows(&mut self, operations: usize) -> bool {
        self.steps = self.steps.saturating_sub(operations as u64);
        self.steps > 0 && self.options.has_time()
    }
}

/// The operations that are left, numbered within the object.
#[derive(Clone)]
pub(super) struct Cut<'a> {
    history: &'a History,
    object: &'a Object,
    /// The time at which a prefix was removed, or 0 if none was. Operations that were called before this time
    /// are optional, and the object may have held any value.
    pub(super) since: u64,
    pub(super) kept: Vec<u32>,
    effort: Effort<'a>,
}

impl Cut<'_> {
    pub(super) fn get(&self, local: u32) -> &Packed {
        &self.history.packed()[self.object.operations[local as usize] as usize]
    }

    fn is_register(&self) -> bool {
        self.history.data_type().is_register()
    }

    /// Returns whether some operation adds to the current value, so that a value may come from several
    /// operations and be named by none.
    fn counts(&self) -> bool {
        self.kept.iter().any(|&local| self.get(local).class.function.counts())
    }

    /// Removes as many early operations as possible, and returns whether it removed any. It keeps the last 1,
    /// 2, 4, … returns until they are refuted by themselves, and then finds the smallest such number by
    /// binary search.
    fn remove_prefix(&mut self) -> bool {
        if !self.is_register() || self.counts() {
            return false;
        }

        let whole = self.kept.clone();
        let mut ends = distinct(whole.iter().map(|&local| self.get(local).returned));
        ends.pop_if(|last| *last == u64::MAX);
        let mut too_few = 0;
        let mut enough = 1;
        // Keeps only the last `returns` returns, provided that they are still refuted.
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

    /// Removes each removable group that the contradiction does not need. It tries many groups at once first,
    /// then fewer and fewer.
    fn remove_groups(&mut self) {
        let mut checks = 0;
        while self.effort.allows(self.kept.len()) {
            let before = self.kept.len();
            let groups = self.removable();
            let mut chunk = groups.len().div_ceil(2).max(1);
            let mut left = groups;
            while !left.is_empty() && checks < CHECKS {
                let Some(survivors) = self.remove_chunks(&left, chunk, &mut checks) else { return };
                left = if chunk == 1 { Vec::new() } else { survivors };
                chunk = (chunk / 2).max(1);
            }

            // Without a read that was just removed, the writes of its value may be removable, too.
            if self.kept.len() == before || checks >= CHECKS {
                return;
            }
        }
    }

    /// Tries to remove these groups, `chunk` of them at a time, and counts the checks. Returns the groups
    /// that had to stay, or `None` if the budget is used up.
    fn remove_chunks(
        &mut self,
        groups: &[Vec<u32>],
        chunk: usize,
        checks: &mut usize,
    ) -> Option<Vec<Vec<u32>>> {
        let mut survivors = Vec::new();
        for part in groups.chunks(chunk) {
            if !self.effort.allows(0) {
                return None;
            }
            *checks += 1;

            let gone = part.iter().flatten().copied().collect::<FastSet<_>>();
            let rest = self.kept.iter().copied().filter(|local| !gone.contains(local)).collect::<Vec<_>>();
            if self.is_refuted(self.since, &rest) {
                self.kept = rest;
            } else {
                survivors.extend(part.iter().cloned());
            }
        }
        Some(survivors)
    }

    /// Lists groups of operations. Removing any of these groups cannot create a contradiction.
    fn removable(&self) -> Vec<Vec<u32>> {
        let mut groups = self.values().map_or_else(Vec::new, |values| values.into_values().collect());
        if self.history.is_read_whole() {
            let packed = self.kept.iter().map(|&local| (local, self.get(local)));
            groups = set::unseen(self.history, packed);
        }
        if matches!(self.history.data_type(), DataType::Lock | DataType::ReentrantLock) {
            groups = self.lock_pairs();
        }
        let toggles = matches!(self.history.data_type(), DataType::Lock | DataType::FencedLock)
            || self.history.is_split_by_element();
        if toggles && groups.is_empty() {
            groups = pairs::undoing(self.kept.iter().map(|&local| (local, self.get(local))));
        }

        let alone = self.kept.iter().filter(|&&local| self.get(local).class.only_reads());
        groups.extend(alone.map(|&local| vec![local]));
        groups
    }

    /// Pairs each acquisition of a lock with its release. If every client releases only what it has acquired,
    /// no other client got the lock meanwhile, and so the others have an order without these two operations,
    /// too.
    fn lock_pairs(&self) -> Vec<Vec<u32>> {
        let mut acquired = FastMap::default();
        let mut lock_pairs = Vec::new();
        for &local in &self.kept {
            let &Packed { client, class, .. } = self.get(local);
            match (class.function, class.answer, acquired.remove(&client)) {
                (Function::Acquire, Answer::Bool(true) | Answer::Open, None) => {
                    acquired.insert(client, local);
                }
                (Function::Release, Answer::Bool(true), Some(acquire)) => {
                    lock_pairs.push(vec![acquire, local])
                }
                (Function::Release, Answer::Open, Some(_)) => {}
                // Any other pattern rules out pairing. For example, a failed attempt would have no
                // explanation once the hold that made it fail was removed.
                _ => return Vec::new(),
            }
        }
        lock_pairs
    }

    /// Groups the operations by the value that they put or find. Returns `None` if removing such a group
    /// could create a contradiction.
    fn values(&self) -> Option<BTreeMap<Symbol, Vec<u32>>> {
        use DataType::{EtcdStore, FencedLock, Lock, ReentrantLock, VersionedKeyValue};
        let is_inseparable = matches!(
            self.history.data_type(),
            Lock | ReentrantLock | FencedLock | VersionedKeyValue | EtcdStore
        );
        if is_inseparable || self.is_register() && self.counts() {
            return None;
        }

        let appends = self.kept.iter().any(|&local| self.get(local).class.function == Function::Append);
        // With appends, each text has to be searched for each value, which takes too long for many
        // operations.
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
        let mut needed = FastSet::default();
        for &local in &self.kept {
            let class = self.get(local).class;
            let value = match (class.function, class.answer) {
                (Function::Cas, Answer::Bool(false)) => return None,
                _ if class.reveals_old_value() => return None,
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

        // A value that a compare-and-set expects must stay, or that operation would lose its explanation.
        values.retain(|value, _| !needed.contains(value));
        Some(values)
    }

    /// Returns whether a read or a swap that is left has the characters of this value in a longer text.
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

    /// Returns whether `kept` was shown to have no linearization within the budget. If `since` is above 0,
    /// that must hold for every value that the register may have had then.
    fn is_refuted(&mut self, since: u64, kept: &[u32]) -> bool {
        let object = self.object.only(kept);
        if since > 0 {
            return self.initials(kept).into_iter().all(|initial| {
                self.effort.allows(kept.len()) && self.refutes(self.attempt_since(&object, since, initial))
            });
        }

        if !self.effort.allows(kept.len()) {
            return false;
        }
        match fast::try_decide(self.history, &object) {
            Shortcut::Core(_) => true,
            Shortcut::Order(_) => false,
            Shortcut::DoesNotApply => self.refutes(self.attempt_whole(&object)),
        }
    }

    fn refutes(&mut self, (attempted, steps): (Attempted, u64)) -> bool {
        self.effort.steps = self.effort.steps.saturating_sub(steps);
        matches!(attempted, Attempted::Refuted { .. })
    }

    /// Finds the return that a search of the kept operations cannot get past, and the states in which it gets
    /// there.
    pub(super) fn stuck(&self) -> Option<Stuck> {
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
            return stuck(self.attempt_whole(&object));
        }

        let mut latest: Option<Stuck> = None;
        for initial in self.initials(&self.kept) {
            let found = stuck(self.attempt_since(&object, self.since, initial))?;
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

    /// Lists the values that the register may have held at the cut: each value that is mentioned, no value,
    /// and one other value.
    fn initials(&self, kept: &[u32]) -> Vec<Option<Value>> {
        let mut mentioned = BTreeSet::from([Symbol::NONE]);
        for &local in kept {
            let class = self.get(local).class;
            mentioned.extend(class.arguments);
            if let Answer::Value(value) = class.answer {
                mentioned.insert(value);
            }
        }

        let interner = self.history.interner();
        let other = Value::from(SOMETHING_ELSE);
        mentioned.into_iter().map(|symbol| interner.value(symbol)).chain([Some(other)]).collect()
    }

    fn attempt_whole(&self, object: &Object) -> (Attempted, u64) {
        let steps = steps(self.history, object.operations.len());
        attempt(&AnyObject::of(self.history), object.task(self.history), steps, self.effort.options)
    }

    /// Searches from the value `initial`, with the operations that were called before `since` made optional.
    fn attempt_since(&self, object: &Object, since: u64, initial: Option<Value>) -> (Attempted, u64) {
        let mut task = object.task(self.history);
        for interval in &mut task.intervals {
            if interval.call < since {
                interval.returned = None;
            }
        }
        attempt(&AnyObject::register(initial), task, STEPS, self.effort.options)
    }
}
