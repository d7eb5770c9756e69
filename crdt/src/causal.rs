//! A store with its context: how dot stores are changed, sent and joined.
//!
//! A dot identifies an update by its replica and a counter. A dot store tags each piece of data with the dot
//! of the update that added it. A causal context is the set of dots that a replica has seen. So a dot that is
//! in the context but not in the store was removed.
use synod_vector_clock::{ClockError, Dot, ProcessId};

use crate::{CausalContext, CrdtError, DocumentVersion, DotStore, Lattice, loaded::Loaded, version::Runs};

mod stored;

/// The maximum number of one replica's new dots that `new_part_of` enumerates. A state that is further ahead
/// is treated as entirely new.
const MAX_LISTED: u64 = 1 << 16;

/// A store with its context: the state that a replica holds, and the form in which it sends updates.
///
/// ```
/// use synod_crdt::{AddWinsSet, Causal, Lattice, ProcessId};
///
/// let (anna, ben) = (ProcessId(1), ProcessId(2));
/// let mut at_anna: Causal<AddWinsSet<&str>> = Causal::default();
/// let added = at_anna.update(anna, |set, dot| set.add("milk", dot))?;
///
/// let mut at_ben = Causal::default();
/// at_ben.receive(ben, &added)?;
/// let removed = at_ben.update(ben, |set, _| set.remove(&"milk"))?;
///
/// // At the same time, Anna adds it again. Ben had not seen that, so it stays.
/// at_anna.update(anna, |set, dot| set.add("milk", dot))?;
/// at_anna.receive(anna, &removed)?;
/// assert!(at_anna.read().contains(&"milk"));
/// # Ok::<(), synod_crdt::CrdtError>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Causal<S> {
    store: S,
    context: CausalContext,
    loaded: Loaded,
}

impl<S: DotStore> Causal<S> {
    /// Returns the delta of an update that adds the data in `store`, and removes what was stored under the
    /// dots in `replaces`.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn delta(store: S, replaces: impl IntoIterator<Item = Dot>) -> Causal<S> {
        let context = store.dots().into_iter().chain(replaces).collect();
        Causal { store, context, loaded: Loaded::default() }
    }

    /// Returns the data, for queries. Its operations only return deltas: to apply one, call it inside
    /// [`update`](Causal::update).
    pub fn read(&self) -> &S {
        &self.store
    }

    /// Returns the dots of all updates that this state has seen, including those whose data was removed
    /// since.
    pub fn context(&self) -> &CausalContext {
        &self.context
    }

    /// Makes an update as this replica, and returns its delta for the others. `change` gets the state and a
    /// dot for what it adds.
    ///
    /// # Errors
    /// [`CrdtError::Restored`]; [`ClockError::Exhausted`]; [`ClockError::UsedTwice`], if `change` adds two
    /// things under the one dot, which would undo each other: [`update_all`](Causal::update_all) has a dot
    /// for each.
    pub fn update(
        &mut self,
        replica: ProcessId,
        change: impl FnOnce(&S, Dot) -> Causal<S>,
    ) -> Result<Causal<S>, CrdtError> {
        let delta = self.prepare(replica, change)?;
        self.join(&delta);
        Ok(delta)
    }

    /// Returns the delta of an update without applying it. Joining the delta applies it.
    ///
    /// # Errors
    /// The same as [`update`](Causal::update).
    #[must_use = "this only returns a delta: `join` it, or call `update` instead"]
    pub fn prepare(
        &self,
        replica: ProcessId,
        change: impl FnOnce(&S, Dot) -> Causal<S>,
    ) -> Result<Causal<S>, CrdtError> {
        self.loaded.check(replica)?;
        let dot = self.context.next(replica)?;
        Ok(self.checked(change(&self.store, dot), dot)?)
    }

    /// Makes a change for each item, as one update: all of them or none, with one delta. Each change gets a
    /// dot of its own, and the state as it was before the update.
    ///
    /// ```
    /// use synod_crdt::{AddWinsSet, Causal, ProcessId};
    ///
    /// let mut list: Causal<AddWinsSet<&str>> = Causal::default();
    /// list.update_all(ProcessId(1), ["milk", "eggs"], |list, item, dot| list.add(item, dot))?;
    /// assert!(list.read().iter().eq([&"eggs", &"milk"]));
    /// # Ok::<(), synod_crdt::CrdtError>(())
    /// ```
    ///
    /// # Errors
    /// The same as [`update`](Causal::update).
    pub fn update_all<T>(
        &mut self,
        replica: ProcessId,
        items: impl IntoIterator<Item = T>,
        mut change: impl FnMut(&S, T, Dot) -> Causal<S>,
    ) -> Result<Causal<S>, CrdtError> {
        self.loaded.check(replica)?;
        let mut all = Causal::default();
        let mut latest = self.context.latest_by(replica);
        for item in items {
            let counter = latest.checked_add(1).ok_or(ClockError::Exhausted)?;
            let dot = Dot { process: replica, counter };
            let delta = self.checked(change(&self.store, item, dot), dot)?;
            // A change that only removes data does not use its dot, so the next change gets the same one.
            latest = latest.max(delta.context.latest_by(replica));
            all.join(&delta);
        }

        self.join(&all);
        Ok(all)
    }

    /// Returns the delta, after checking that each addition has a fresh dot.
    fn checked(&self, delta: Causal<S>, new: Dot) -> Result<Causal<S>, ClockError> {
        // If the delta knows the new dot but stores nothing under it, two additions have shared the dot and
        // cancelled each other.
        let added = delta.store.dots();
        if delta.context.contains(new) && !added.contains(&new) {
            return Err(ClockError::UsedTwice { dot: new });
        }

        // A join discards data whose dot this state has seen and no longer stores.
        for dot in added {
            if self.context.contains(dot) && !self.store.has(dot) {
                return Err(ClockError::UsedTwice { dot });
            }
        }
        Ok(delta)
    }

    /// Turns the delta of a field into the delta of its struct. `field` selects the field that the delta was
    /// made from, which may be nested. With another field, the delta would remove data from the first and add
    /// it to the other. [`dot_store!`](crate::dot_store) has an example.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn in_field<T: DotStore>(self, field: impl FnOnce(&mut T) -> &mut S) -> Causal<T> {
        self.within(|store| {
            let mut outer = T::default();
            *field(&mut outer) = store;
            outer
        })
    }

    /// Converts a state or a delta to another type of store, such as a struct with one more field. Returns
    /// `None` if the conversion drops or adds an update, since each replica would take a dropped one for
    /// removed.
    ///
    /// ```
    /// use synod_crdt::{Causal, DotCounter, EnableWinsFlag, ObservedRemoveMap, ProcessId, dot_store};
    ///
    /// #[derive(Clone, PartialEq, Eq)]
    /// struct Task {
    ///     votes: DotCounter,
    ///     done: EnableWinsFlag,
    /// }
    /// dot_store!(Task { votes, done });
    ///
    /// let mut old: Causal<ObservedRemoveMap<u64, DotCounter>> = Causal::default();
    /// old.update(ProcessId(1), |tasks, dot| tasks.update(7, |votes| votes.add(1, dot)))?;
    ///
    /// let new: Causal<ObservedRemoveMap<u64, Task>> = old
    ///     .convert(|tasks| tasks.map_values(|votes| Task { votes, ..Task::default() }))
    ///     .expect("the votes are kept");
    /// assert!(new.read().get(&7).is_some_and(|task| task.votes.value() == 1));
    /// # Ok::<(), synod_crdt::CrdtError>(())
    /// ```
    #[must_use = "this returns the converted state"]
    pub fn convert<T: DotStore>(self, conversion: impl FnOnce(S) -> T) -> Option<Causal<T>> {
        let mut before = self.store.dots();
        let converted = self.within(conversion);
        let mut after = converted.store.dots();

        before.sort_unstable();
        after.sort_unstable();
        (before == after).then_some(converted)
    }

    /// Turns the delta of a store into that of an outer store which contains it.
    pub(crate) fn within<T: DotStore>(self, outer: impl FnOnce(S) -> T) -> Causal<T> {
        Causal { store: outer(self.store), context: self.context, loaded: self.loaded }
    }
}

impl<S: DotStore> Lattice for Causal<S> {
    fn join(&mut self, other: &Self) {
        self.loaded.join(&other.loaded, |author| other.latest_by(author) > self.context.latest_by(author));
        self.store.join(&self.context, &other.store, &other.context);
        self.context.join(&other.context);
    }

    fn visit_loaded(&mut self, visit: &mut dyn FnMut(&mut Loaded)) {
        visit(&mut self.loaded);
    }

    fn latest_by(&self, replica: ProcessId) -> u64 {
        self.context.latest_by(replica)
    }

    fn used_twice(&self, other: &Self) -> Option<Dot> {
        // New dots cannot be in this store, so they need no search.
        let has_old = other.store.dots().iter().any(|dot| self.context.contains(*dot));
        if !has_old {
            return None;
        }
        self.store.used_twice(&other.store)
    }

    /// Returns the additions and removals in `other` that this state lacks. It visits each dot of this store.
    fn new_part_of(&self, other: &Self) -> Self {
        // The code below enumerates the new dots one by one, but one counter of a context may stand for any
        // number of dots. So a state that is far ahead is returned whole.
        let is_far_ahead =
            |(process, last): (_, u64)| last.saturating_sub(self.context.up_to().get(process)) > MAX_LISTED;
        if other.context.up_to().iter().any(is_far_ahead) {
            return other.clone();
        }

        // Joining into an empty store under this context keeps only the additions that this state has never
        // seen.
        let mut store = S::default();
        store.join(&self.context, &other.store, &other.context);

        // The context gets the dots that are new here, and those whose data only the other side has removed.
        let unseen = other.context.runs().flat_map(|(process, counters)| {
            let seen = self.context.up_to().get(process).max(counters.start().saturating_sub(1));
            (seen..*counters.end()).map(move |before| Dot { process, counter: before + 1 })
        });
        let is_removed = |dot: &Dot| other.context.contains(*dot) && !other.store.has(*dot);
        let removed = self.store.dots().into_iter().filter(is_removed);
        let context = unseen.filter(|dot| !self.context.contains(*dot)).chain(removed).collect();
        Causal { store, context, loaded: Loaded::default() }
    }

    fn known_updates(&self) -> DocumentVersion {
        let seen = Runs::new(self.context.runs());
        let removed = seen.without(&Runs::of_dots(self.store.dots()));
        DocumentVersion::new(seen, removed)
    }

    fn updates_beyond(&self, version: &DocumentVersion) -> Self {
        // A delta lists its removals dot by dot, so the whole state is smaller if they outnumber the data.
        let stored = self.store.dots();
        let removed = self.known_updates().removed.without(&version.removed);
        if removed.dots().nth(stored.len()).is_some() {
            return self.clone();
        }

        // Joining into an empty store keeps only the data whose dots are not known.
        let known = stored.into_iter().filter(|dot| version.seen.contains(*dot)).collect();
        let mut store = S::default();
        store.join(&known, &self.store, &self.context);
        Causal::delta(store, removed.dots())
    }
}
