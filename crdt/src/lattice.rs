//! The join-semilattice, which every type of this crate implements.
//!
//! Shapiro, Preguiça, Baquero, Zawirski, *Conflict-Free Replicated Data Types*, 2011.
use alloc::collections::BTreeSet;

use serde::Serialize;
use synod_vector_clock::{ClockError, Dot, LamportStamp, ProcessId, VersionVector};

use crate::{CrdtError, DocumentVersion, loaded::Loaded, marks::Digest, version::Runs};

/// A state that can be joined with any other of its type. `Default` is the state before any update.
///
/// The join is the least state that includes both, so it keeps three laws:
///
/// | law | so that |
/// |---|---|
/// | `a ⊔ b = b ⊔ a` | messages may be reordered |
/// | `(a ⊔ b) ⊔ c = a ⊔ (b ⊔ c)` | messages may be merged in transit |
/// | `a ⊔ a = a` | messages may arrive twice |
///
/// Replicas that have the same updates are therefore equal, however the updates reached them.
///
/// A **delta** is a state too, a small one: what an update adds (Almeida, Shoker, Baquero, *Delta State
/// Replicated Data Types*, 2018). Every update here is applied where it is made, and returns its delta, to be
/// joined everywhere else.
pub trait Lattice: Clone + Default + Eq {
    /// Merges a state or a delta into this state, which becomes their least upper bound. Order and repetition
    /// do not matter.
    fn join(&mut self, other: &Self);

    /// Returns a number that grows with this replica's updates in the state. Returns 0 if the state does not
    /// record who made its updates.
    fn latest_by(&self, replica: ProcessId) -> u64;

    /// Lets a loaded copy make updates under an old ID, which otherwise fail with [`CrdtError::Restored`].
    /// The copy must have every update that this ID ever sent, so call this after joining the last stored
    /// one. A type that contains other CRDTs must pass this call on to them.
    fn resume(&mut self, replica: ProcessId) {
        self.visit_loaded(&mut |loaded| loaded.resume(replica));
    }

    /// Visits what each part of the state remembers of its loading.
    #[doc(hidden)]
    fn visit_loaded(&mut self, _visit: &mut dyn FnMut(&mut Loaded)) {}

    /// Looks for a dot that names different updates here and in `other`, if the two states still show one.
    /// The default finds none.
    fn used_twice(&self, _other: &Self) -> Option<Dot> {
        None
    }

    /// Looks for an update by `own` in `other` that is later than those here. `lattice!` overrides this to
    /// ask each field.
    #[doc(hidden)]
    fn unknown_update_by(&self, own: ProcessId, other: &Self) -> Option<Dot> {
        let counter = other.latest_by(own);
        // Most deltas have no update by this replica, so `counter > 0` usually avoids the lookup in this
        // state, which may be large.
        (counter > 0 && counter > self.latest_by(own)).then_some(Dot { process: own, counter })
    }

    /// Joins a state from another replica. `own` is the ID of this replica.
    ///
    /// # Errors
    /// [`ClockError::UsedTwice`], if two replicas use the same ID, or one has resumed an older file.
    /// There are two symptoms: `other` has later updates by `own` than this replica made, or a dot names two
    /// different updates. The state is then unchanged. One of the two replicas must continue under a new ID,
    /// and repeat the updates that the other lacks.
    ///
    /// The second symptom does not show in counters, or if one of the two updates has been removed or
    /// replaced, since the state keeps nothing of it to compare. Two updates with equal data count as one.
    ///
    /// A value that [its format has changed](crate#sending-your-own-types), as JSON does with `Some(None)`,
    /// also gives the second symptom.
    fn receive(&mut self, own: ProcessId, other: &Self) -> Result<(), CrdtError> {
        let unknown = self.unknown_update_by(own, other);
        if let Some(dot) = unknown.or_else(|| self.used_twice(other)) {
            return Err(ClockError::UsedTwice { dot }.into());
        }
        self.join(other);
        Ok(())
    }

    /// Returns the part of `other` that is new here: joining it has the same effect as joining `other`. A
    /// replica that relays only this part keeps its messages small. The default returns all of `other`.
    fn new_part_of(&self, other: &Self) -> Self {
        other.clone()
    }

    /// Describes what this replica has, for a peer's [`delta_since`](Lattice::delta_since). It visits the
    /// whole state.
    fn document_version(&self) -> DocumentVersion
    where
        Self: Serialize,
    {
        let known = self.known_updates();
        let outline = outline(self, &known);
        known.with_digest(outline, Digest::ordered(self))
    }

    /// Returns a delta with all that a replica of this version lacks, including removals. Neither side has to
    /// remember the other.
    ///
    /// ```
    /// use synod_crdt::{Fugue, Lattice, ProcessId};
    ///
    /// let (anna, ben) = (ProcessId(1), ProcessId(2));
    /// let mut at_anna = Fugue::default();
    /// at_anna.insert_all(anna, 0, "Hello".chars())?;
    /// let mut at_ben = at_anna.clone();
    /// at_anna.delete(4)?;
    ///
    /// let question = at_ben.document_version();
    /// at_ben.receive(ben, &at_anna.delta_since(&question))?;
    /// assert_eq!(at_ben, at_anna);
    /// # Ok::<(), synod_crdt::CrdtError>(())
    /// ```
    ///
    /// If the two have the same updates by their IDs, but other data, an ID was used twice. This then returns
    /// the whole state, which [`receive`](Lattice::receive) refuses.
    ///
    /// The whole state is also returned if equal copies are written differently, as with a `HashSet`.
    fn delta_since(&self, version: &DocumentVersion) -> Self
    where
        Self: Serialize,
    {
        let theirs = version.digest_for(outline(self, &self.known_updates()));
        if theirs.is_some_and(|theirs| theirs != Digest::ordered(self)) {
            return self.clone();
        }
        self.updates_beyond(version)
    }

    /// Returns the part of a version that lists the IDs of updates. The default claims to have nothing.
    fn known_updates(&self) -> DocumentVersion {
        DocumentVersion::default()
    }

    /// Returns the updates whose IDs a version does not list. The default returns the whole state. So do
    /// `BTreeSet`, [`TwoPhaseSet`](crate::TwoPhaseSet) and [`LastWriterWins`](crate::LastWriterWins), which
    /// do not number their updates.
    fn updates_beyond(&self, _version: &DocumentVersion) -> Self {
        self.clone()
    }
}

/// Returns a digest of a state's IDs, and of its data that has none. These determine the rest of the state,
/// unless an ID was used twice.
fn outline<T: Lattice + Serialize>(state: &T, known: &DocumentVersion) -> u32 {
    Digest::ordered(&(known, state.updates_beyond(known)))
}

/// Returns a stamp as the dot that stands for it in a version or an error.
pub(crate) fn dot_of(stamp: LamportStamp) -> Dot {
    Dot { process: stamp.process, counter: stamp.time }
}

/// Adds a stamp to a vector of each replica's latest time, which answers [`Lattice::latest_by`] without a
/// scan.
pub(crate) fn record_latest(latest: &mut VersionVector, stamp: LamportStamp) {
    latest.insert_up_to(dot_of(stamp)).expect("a sparse vector has a place for every process");
}

/// Joins counters by their maximum.
impl Lattice for VersionVector {
    fn join(&mut self, other: &Self) {
        VersionVector::join(self, other);
    }
    fn latest_by(&self, replica: ProcessId) -> u64 {
        self.get(replica)
    }
    fn new_part_of(&self, other: &Self) -> Self {
        counters_unless(other, |dot| self.contains(dot))
    }
    fn known_updates(&self) -> DocumentVersion {
        DocumentVersion::of_seen(Runs::new(self.iter().map(|(process, last)| (process, 1..=last))))
    }
    fn updates_beyond(&self, version: &DocumentVersion) -> Self {
        counters_unless(self, |dot| version.seen.contains(dot))
    }
}

/// Returns the counters of a vector, without those whose latest update is known.
fn counters_unless(vector: &VersionVector, is_known: impl Fn(Dot) -> bool) -> VersionVector {
    let unknown = vector.iter().filter(|&(process, counter)| !is_known(Dot { process, counter }));
    VersionVector::of(unknown).expect("a sparse vector has a place for every process")
}

/// The grow-only set, whose join is the union.
impl<E: Clone + Ord> Lattice for BTreeSet<E> {
    fn join(&mut self, other: &Self) {
        for element in other {
            if !self.contains(element) {
                self.insert(element.clone());
            }
        }
    }
    fn latest_by(&self, _: ProcessId) -> u64 {
        0
    }
    fn new_part_of(&self, other: &Self) -> Self {
        other.difference(self).cloned().collect()
    }
}
