//! Advances all configurations of a lock from event to event (Lowe 2017, just-in-time linearization).
//!
//! An element of a set is a lock with one owner: `add` acquires it, and `remove` releases it.
//!
//! Operations without a response take effect only right before an answered one that needs them, and only as
//! many as it needs. That loses no order: every change of the holder passes through the free lock, so any
//! further unanswered operations can take effect later.
//!
//! A *configuration* is one possible state of the lock, with the operations that are linearized so far. The
//! *frontier* is the set of all possible ones at an event. A *fence* is an increasing fencing token. An open
//! operation is named by its index in `Calls::open`.
use std::sync::Arc;

/// The effect or observation of an answered operation on a lock. Owners are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// Takes a free lock, with this fence if it returned one.
    Acquire(u32, Option<i64>),
    /// Takes a lock that is free, or the owner's already.
    Reenter(u32),
    Release(u32),
    /// Leaves the lock held, or free, whatever it was: an `add` or a `remove` that does not say whether it
    /// changed anything.
    Force(bool),
    /// Finds the lock held, but not by the named owner.
    Held {
        except: Option<u32>,
    },
    NotHeldBy(u32),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct State {
    /// The owner and its hold count.
    holder: Option<(u32, u32)>,
    /// The last fence; always 0 if the lock has none.
    fence: i64,
}

#[derive(Clone, Debug)]
pub(super) struct Configuration {
    state: State,
    /// Which of the open operations are linearized, by their indices in [`Calls`].
    linearized: u64,
    /// How many operations without a response took effect, of each [`kind`].
    used: Arc<[u32]>,
    /// The last entry of its order in [`Trails`].
    last: Option<u32>,
}

impl Configuration {
    pub(super) fn start(owners: usize) -> Self {
        Configuration { state: State::default(), linearized: 0, used: vec![0; 2 * owners].into(), last: None }
    }

    pub(super) fn is_held(&self) -> bool {
        self.state.holder.is_some()
    }

    /// Returns whether everything that can follow `other` can follow this one.
    pub(super) fn subsumes(&self, other: &Self) -> bool {
        self.is_like(other)
            && self.state.fence <= other.state.fence
            && self.used.iter().zip(&*other.used).all(|(mine, theirs)| mine <= theirs)
    }

    /// Returns whether the two differ only in their fences and in the unanswered operations that they used.
    /// Fences are ignored because each unanswered acquisition raises the fence: if they had to be equal,
    /// configurations would hardly ever be merged.
    fn is_like(&self, other: &Self) -> bool {
        self.linearized == other.linearized && self.state.holder == other.state.holder
    }
}

/// Returns the index of the *kind* for an owner's acquisitions or, if `acquires` is false, its releases.
/// Unanswered operations of one kind are interchangeable.
fn kind(owner: u32, acquires: bool) -> usize {
    2 * owner as usize + usize::from(acquires)
}

/// Removes one bit from a set of indices, and moves the higher ones down.
pub(super) fn without(indices: u64, index: usize) -> u64 {
    let lower = (1 << index) - 1;
    indices & lower | indices >> 1 & !lower
}

/// An operation that was called, and will return.
#[derive(Clone, Copy)]
pub(super) struct Open {
    pub(super) operation: u32,
    pub(super) action: Action,
    pub(super) returns: u64,
}

/// The operations on one lock that may take effect now.
pub(super) struct Calls {
    pub(super) open: Vec<Open>,
    /// The operations without a response, by their [`kind`].
    unanswered: Vec<Vec<u32>>,
}

impl Calls {
    pub(super) fn new(owners: usize) -> Self {
        Calls { open: Vec::new(), unanswered: vec![Vec::new(); 2 * owners] }
    }

    pub(super) fn add_unanswered(&mut self, operation: u32, owner: u32, acquires: bool) {
        self.unanswered[kind(owner, acquires)].push(operation);
    }

    pub(super) fn index_of(&self, operation: u32) -> usize {
        self.open
            .iter()
            .position(|open| open.operation == operation)
            .expect("it was called before it returns")
    }
}

/// When an operation takes effect. The orders of several locks are merged by it.
#[derive(Clone, Copy, Default)]
pub(super) struct Moment {
    pub(super) event: u32,
    /// Orders the operations that take effect at one event.
    pub(super) rank: u32,
}

/// The orders of all configurations, as lists that share their beginnings.
#[derive(Default)]
pub(super) struct Trails {
    /// The moment that new entries get.
    pub(super) now: Moment,
    entries: Vec<TrailEntry>,
}

/// One linearized operation of an order.
#[derive(Clone, Copy)]
struct TrailEntry {
    moment: Moment,
    operation: u32,
    /// The index of the entry before it in the order.
    previous: Option<u32>,
}

impl Trails {
    /// Appends an operation to the order that ends with the entry `last`, and points `last` at it.
    pub(super) fn push(&mut self, last: &mut Option<u32>, operation: u32) {
        self.entries.push(TrailEntry { moment: self.now, operation, previous: *last });
        *last = Some(self.entries.len() as u32 - 1);
    }

    /// Returns the order that ends with the entry `last`.
    pub(super) fn until(&self, last: Option<u32>) -> Vec<(Moment, u32)> {
        let entry_at = |number: Option<u32>| Some(self.entries[number? as usize]);
        let backwards = std::iter::successors(entry_at(last), |entry| entry_at(entry.previous));
        let mut order = backwards.map(|entry| (entry.moment, entry.operation)).collect::<Vec<_>>();
        order.reverse();
        order
    }

    pub(super) fn of(&self, configuration: &Configuration) -> Vec<(Moment, u32)> {
        self.until(configuration.last)
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&self.entries[..])
    }
}

/// The policy for configurations that differ only in their fences, and in the operations without a response
/// that they used.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keep {
    /// Keep at most this many, those that used the fewest. This under-approximates, so an order that is found
    /// is valid.
    Cheapest(usize),
    /// Merge them into one that has the lowest fence and the lowest count of each kind. This
    /// over-approximates, so a refutation is valid.
    Common,
}

/// A frontier of more configurations is given up.
const MAX_CONFIGURATIONS: usize = 2_000;

/// Advances frontiers over calls and returns.
pub(super) struct Stepper {
    pub(super) keep: Keep,
    has_fences: bool,
    pub(super) trails: Trails,
    /// Whether `keep` has made no difference so far.
    pub(super) is_exact: bool,
    /// The steps of work since the sweep last collected and reset this count.
    pub(super) steps: u64,
}

impl Stepper {
    pub(super) fn new(keep: Keep, has_fences: bool) -> Self {
        Stepper { keep, has_fences, trails: Trails::default(), is_exact: true, steps: 0 }
    }

    /// Processes the call of the last open operation.
    pub(super) fn called(&mut self, frontier: &mut [Configuration], calls: &Calls) {
        self.steps += 1 + frontier.len() as u64 / 8;
        for at in frontier {
            self.read_eagerly(at, calls, calls.open.len() - 1);
        }
    }

    /// Processes the return of the open operation at this index. Returns `None` if there are too many
    /// configurations.
    pub(super) fn returned(
        &mut self,
        frontier: &mut Vec<Configuration>,
        calls: &Calls,
        index: usize,
    ) -> Option<()> {
        // Configurations that have linearized the returning operation stay in the frontier. The others must
        // linearize it now, possibly after other open operations.
        let is_linearized = |at: &Configuration, index: usize| at.linearized >> index & 1 == 1;
        let mut waiting = frontier.extract_if(.., |at| !is_linearized(at, index)).collect::<Vec<_>>();
        let mut next = Vec::new();
        let mut expanded = 0;

        // Configurations with the fewest operations come first, so all paths to a configuration are merged
        // before it is expanded.
        while let Some(first) =
            (0..waiting.len()).min_by_key(|&number| waiting[number].linearized.count_ones())
        {
            let from = waiting.swap_remove(first);
            let left = || calls.open.iter().enumerate().filter(|(index, _)| !is_linearized(&from, *index));
            for (candidate, open) in left() {
                // Of equal operations only the one that returns first is tried, as in the general search.
                let is_sooner =
                    |other: &Open| (other.returns, other.operation) < (open.returns, open.operation);
                if candidate == index
                    || !left().any(|(_, other)| other.action == open.action && is_sooner(other))
                {
                    self.linearize(from.clone(), calls, candidate, &mut next);
                }
            }

            for at in next.drain(..) {
                self.insert(if is_linearized(&at, index) { frontier } else { &mut waiting }, at);
            }
            expanded += 1;
            if expanded + waiting.len() + frontier.len() > MAX_CONFIGURATIONS {
                return None;
            }
        }

        // The operation is no longer open, so its bit leaves every mask.
        for at in frontier {
            at.linearized = without(at.linearized, index);
        }
        Some(())
    }

    /// Pushes each configuration that follows if this open operation is the next answered one.
    fn linearize(
        &mut self,
        mut at: Configuration,
        calls: &Calls,
        index: usize,
        next: &mut Vec<Configuration>,
    ) {
        let Open { operation, action, .. } = calls.open[index];
        if let Some(state) = self.step(at.state, action) {
            at.state = state;
            at.linearized |= 1 << index;
            self.trails.push(&mut at.last, operation);
            self.read_eagerly(&mut at, calls, 0);
            next.push(at);
        } else if let Some((holder, times)) = at.state.holder {
            // The action is impossible while this holder has the lock, so let its unanswered releases free
            // the lock first.
            if let Some(mut free) = self.with_unanswered(&at, calls, kind(holder, false), times) {
                free.state.holder = None;
                self.linearize(free, calls, index, next);
            }
        } else {
            // The action is impossible on the free lock, so try an unanswered acquisition by each owner
            // first.
            for owner in 0..calls.unanswered.len() as u32 / 2 {
                let state = self.acquired(at.state, owner);
                if self.step(state, action).is_some()
                    && let Some(held) = self.with_unanswered(&at, calls, kind(owner, true), 1)
                {
                    self.linearize(Configuration { state, ..held }, calls, index, next);
                }
            }
        }
    }

    /// Uses up `count` operations without a response, if this many of that kind are left. The caller changes
    /// the state.
    fn with_unanswered(
        &mut self,
        at: &Configuration,
        calls: &Calls,
        kind: usize,
        count: u32,
    ) -> Option<Configuration> {
        let operations = calls.unanswered[kind][at.used[kind] as usize..].get(..count as usize)?;
        let mut after = at.clone();
        Arc::make_mut(&mut after.used)[kind] += count;
        for &operation in operations {
            self.trails.push(&mut after.last, operation);
        }
        Some(after)
    }

    /// Linearizes the open operations from index `first` on that only read, and are right in this state.
    fn read_eagerly(&mut self, at: &mut Configuration, calls: &Calls, first: usize) {
        for (index, open) in calls.open.iter().enumerate().skip(first) {
            let only_reads = matches!(open.action, Action::Held { .. } | Action::NotHeldBy(_));
            if at.linearized >> index & 1 == 0 && only_reads && self.step(at.state, open.action).is_some() {
                at.linearized |= 1 << index;
                self.trails.push(&mut at.last, open.operation);
            }
        }
    }

    fn acquired(&self, state: State, owner: u32) -> State {
        State { holder: Some((owner, 1)), fence: state.fence.saturating_add(self.has_fences.into()) }
    }

    /// Returns the state after an action, if the action is possible.
    fn step(&self, state: State, action: Action) -> Option<State> {
        let held = |owner, times| Some(State { holder: (times > 0).then_some((owner, times)), ..state });
        match (action, state.holder) {
            (Action::Acquire(owner, Some(fence)), None) => {
                (fence > state.fence).then_some(State { holder: Some((owner, 1)), fence })
            }
            (Action::Acquire(owner, None) | Action::Reenter(owner), None) => {
                Some(self.acquired(state, owner))
            }
            (Action::Reenter(owner), Some((holder, times))) if holder == owner => held(owner, times + 1),
            (Action::Release(owner), Some((holder, times))) if holder == owner => held(owner, times - 1),
            (Action::Force(is_held), _) => held(0, is_held.into()),
            (Action::Held { except }, Some((holder, _))) if except != Some(holder) => Some(state),
            (Action::NotHeldBy(owner), holder) if holder.is_none_or(|(holder, _)| holder != owner) => {
                Some(state)
            }
            _ => None,
        }
    }

    /// Adds a configuration to `known` unless one there subsumes it. Among configurations with the same
    /// holder and the same linearized operations, `keep` decides which stay.
    fn insert(&mut self, known: &mut Vec<Configuration>, new: Configuration) {
        self.steps += 1 + known.len() as u64 / 32;
        if known.iter().any(|old| old.subsumes(&new)) {
            return;
        }
        known.retain(|old| !new.subsumes(old));

        // Find the similar configuration that used the most unanswered operations: it is the one to replace.
        let similar = (0..known.len()).filter(|&number| known[number].is_like(&new));
        let cost = |at: &Configuration| at.used.iter().sum::<u32>();
        let count = similar.clone().count();
        let Some(costliest) = similar.max_by_key(|&number| cost(&known[number])) else {
            return known.push(new);
        };

        let old = &mut known[costliest];
        match self.keep {
            Keep::Cheapest(max) if count < max => return known.push(new),
            // The limit is reached, so the costlier of the two is dropped.
            Keep::Cheapest(_) if cost(&new) < cost(old) => *old = new,
            Keep::Cheapest(_) => {}
            // Merge the two into a configuration that subsumes both.
            Keep::Common => {
                old.state.fence = old.state.fence.min(new.state.fence);
                old.used = old.used.iter().zip(&*new.used).map(|(old, new)| *old.min(new)).collect()
            }
        }
        self.is_exact = false;
    }
}
