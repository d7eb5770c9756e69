//! Tests that a type of your own is a CRDT. One call makes random updates at three replicas, exchanges their
//! states and deltas in any order, and checks each [`Law`] after each step.
//!
//! ```
//! use synod_crdt::{CrdtError, Document, Lattice, ProcessId, laws::{self, Law}};
//!
//! #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
//! struct HighScore(u32);
//!
//! impl Lattice for HighScore {
//!     fn join(&mut self, other: &Self) {
//!         self.0 = self.0.max(other.0);
//!     }
//!     fn latest_by(&self, _: ProcessId) -> u64 {
//!         0
//!     }
//! }
//!
//! impl Document for HighScore {
//!     type Change = u32;
//!     type Reading = u32;
//!
//!     fn carry_out(&mut self, _: ProcessId, score: &u32) -> Result<Self, CrdtError> {
//!         self.0 = *score; // a bug: a low score replaces a high one
//!         Ok(self.clone())
//!     }
//!     fn read(&self) -> u32 {
//!         self.0
//!     }
//! }
//!
//! let broken = laws::check::<HighScore>(&[10, 20]).unwrap_err();
//! assert_eq!(broken.law, Law::Growth);
//! assert_eq!(broken.steps, ["r2 makes 20", "r2 makes 10"]);
//! ```
//!
//! This is a test and not a proof. Its runs are the same each time:
//!
//! * A few hundred have up to 24 steps and the replica IDs 1, 2 and 3.
//! * A hundred have IDs of 64 bits, which differ only in their high or only in their low bits.
//! * In a few, one replica makes up to 300 changes. Some make them in the order of your list, so list the
//!   stages of a workflow in order.
//!
//! The checker does not know what your type should read, so a type that keeps the laws may still be wrong.
use alloc::{format, string::String, vec::Vec};
use core::fmt::{self, Arguments, Debug, Display};

use synod_protocol_codec as codec;

use crate::{CrdtError, Document, Lattice, ProcessId};

mod draw;
mod runs;

/// Checks the laws of a document under these changes. A few changes that conflict test more than many that do
/// not. States and deltas are saved in the encoding of real nodes; [`check_lattice`] takes another format.
///
/// # Errors
/// The first law that is broken, with an example from which no step can be left out.
///
/// # Panics
/// If none of the changes has an effect, because nothing would be checked.
pub fn check<T: Document>(changes: &[T::Change]) -> Result<(), BrokenLaw> {
    runs::search(&Subject::<T, _>::of_document(), changes, draw::all_runs(changes.len()))
}

/// Works like [`check`], for a lattice that is not a [`Document`].
///
/// `update` makes a change as a replica, and returns its delta. A type without deltas returns its whole
/// state. `reload` saves a state, and reads it back.
///
/// ```
/// use synod_crdt::{PnCounter, laws::check_lattice};
///
/// check_lattice(
///     &[1, -2],
///     |counter: &mut PnCounter, replica, by| counter.add(replica, *by),
///     |counter| serde_json::to_vec(counter).and_then(|json| serde_json::from_slice(&json)),
/// )?;
/// # Ok::<(), synod_crdt::laws::BrokenLaw>(())
/// ```
///
/// # Errors
/// The error names the first law that is broken, with a shrunk example.
///
/// # Panics
/// The function panics if none of the changes has an effect.
pub fn check_lattice<T: Lattice + Debug, C: Debug, E: Display>(
    changes: &[C],
    update: impl Fn(&mut T, ProcessId, &C) -> Result<T, CrdtError>,
    reload: impl Fn(&T) -> Result<T, E>,
) -> Result<(), BrokenLaw> {
    check_runs(changes, update, reload, draw::all_runs(changes.len()))
}

/// Works like [`check_lattice`], but plays only the short runs with the replica IDs 1, 2 and 3. It suits a
/// type that is not meant for large IDs or for hundreds of updates, such as the solution of an exercise.
///
/// # Errors
/// The error names the first law that is broken, with a shrunk example.
///
/// # Panics
/// The function panics if none of the changes has an effect.
pub fn check_lattice_briefly<T: Lattice + Debug, C: Debug, E: Display>(
    changes: &[C],
    update: impl Fn(&mut T, ProcessId, &C) -> Result<T, CrdtError>,
    reload: impl Fn(&T) -> Result<T, E>,
) -> Result<(), BrokenLaw> {
    check_runs(changes, update, reload, draw::short_runs(changes.len()))
}

fn check_runs<T: Lattice + Debug, C: Debug, E: Display>(
    changes: &[C],
    update: impl Fn(&mut T, ProcessId, &C) -> Result<T, CrdtError>,
    reload: impl Fn(&T) -> Result<T, E>,
    runs: impl Iterator<Item = draw::Run>,
) -> Result<(), BrokenLaw> {
    let reload = |state: &T| reload(state).map_err(|error| format!("{error}"));
    let since = |state: &T, peer: &T| state.updates_beyond(&peer.known_updates());
    let subject = Subject { update: &update, prepare: None, news_in: T::new_part_of, since, reload: &reload };
    runs::search(&subject, changes, runs)
}

/// Checks only the three laws of the join, on states that your own test has made. The message calls them a, b
/// and c.
///
/// # Errors
/// The first law that is broken.
pub fn check_joins<T: Lattice + Debug>([a, b, c]: [&T; 3]) -> Result<(), BrokenLaw> {
    check_named_joins([("a", a), ("b", b), ("c", c)])
}

/// A rule that every CRDT keeps. `⊔` is [`Lattice::join`], and states are compared with `==`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Law {
    /// `a ⊔ a = a`, so that messages may arrive twice.
    Idempotence,
    /// `a ⊔ b = b ⊔ a`, so that messages may be reordered.
    Commutativity,
    /// `(a ⊔ b) ⊔ c = a ⊔ (b ⊔ c)`, so that messages may be merged in transit.
    Associativity,
    /// `after ⊔ before = after` for each update, so that an old message undoes nothing.
    Growth,
    /// `before ⊔ delta = after` for each update, so that the others get all of it. A refused update changes
    /// nothing.
    Delta,
    /// [`Lattice::new_part_of`], [`Lattice::delta_since`] and [`Document::news_in`] leave out only what the
    /// receiver has.
    News,
    /// A saved state or delta reads back equal, and a [resumed](Lattice::resume) state takes updates.
    Saving,
    /// [`Lattice::receive`] joins each state and delta, as long as no replica ID is reused. It relies on
    /// [`Lattice::latest_by`] and [`Lattice::used_twice`].
    Receiving,
    /// `delta ⊔ empty = delta`, where `empty` is [`Default`], so that a new replica undoes nothing.
    Identity,
}

impl Law {
    fn failure(self) -> &'static str {
        match self {
            Law::Idempotence => "the join is not idempotent",
            Law::Commutativity => "the join is not commutative",
            Law::Associativity => "the join is not associative",
            Law::Growth => "an update does not only grow the state",
            Law::Delta => "a delta does not equal its update",
            Law::News => "a reduced delta lacks something new",
            Law::Saving => "saving loses data",
            Law::Receiving => "`receive` does not join an honest message",
            Law::Identity => "`Default` is not the least state",
        }
    }
}

/// A broken law, with an example. `Debug` prints the same text as `Display`, so that `unwrap` is readable.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct BrokenLaw {
    /// The law that does not hold.
    pub law: Law,
    /// The equation that fails after the last step, with the values of both sides.
    pub details: String,
    /// The steps that lead the replicas from empty states to the failure.
    pub steps: Vec<String>,
}

impl BrokenLaw {
    fn new(law: Law, details: String) -> BrokenLaw {
        BrokenLaw { law, details, steps: Vec::new() }
    }
}

impl Display for BrokenLaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.law.failure(), self.details)?;

        // A long example mostly repeats one step, which then takes one line.
        let mut number = 1;
        for equal in self.steps.chunk_by(|one, next| one == next) {
            write!(f, "\n{number:>4}. {}", equal[0])?;
            if equal.len() > 1 {
                write!(f, " ({} times)", equal.len())?;
            }
            number += equal.len();
        }
        Ok(())
    }
}

impl Debug for BrokenLaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(self, f)
    }
}

impl core::error::Error for BrokenLaw {}

/// A state, with the name that messages give it.
pub(crate) type Named<'a, T> = (&'a str, &'a T);

type Update<'a, T, C> = &'a dyn Fn(&mut T, ProcessId, &C) -> Result<T, CrdtError>;
type Prepare<T, C> = fn(&T, ProcessId, &C) -> Result<T, CrdtError>;

/// The functions of the type under test.
pub(crate) struct Subject<'a, T, C> {
    update: Update<'a, T, C>,
    prepare: Option<Prepare<T, C>>,
    news_in: fn(&T, &T) -> T,
    since: fn(&T, &T) -> T,
    reload: &'a dyn Fn(&T) -> Result<T, String>,
}

impl<T: Document> Subject<'_, T, T::Change> {
    pub(crate) fn of_document() -> Self {
        Subject {
            update: &T::carry_out,
            prepare: Some(T::prepare),
            news_in: T::news_in,
            since: |state, peer| state.delta_since(&peer.document_version()),
            reload: &reload_document,
        }
    }
}

fn reload_document<T: Document>(document: &T) -> Result<T, String> {
    let mut bytes = Vec::new();
    codec::write_simulated(&mut bytes, document)?;
    let reloaded: T = codec::read_compact(&bytes)?;

    // A hand-written `==` may ignore a field that is not saved, although `read` uses it.
    if reloaded.read() != document.read() {
        return Err(format!("it reads {:?} before, and {:?} after", document.read(), reloaded.read()));
    }
    Ok(reloaded)
}

impl<T: Lattice + Debug, C> Subject<'_, T, C> {
    /// Makes a change on a copy of a state, and checks the laws of an update. Returns the new state and the
    /// delta, or `None` if the change is refused.
    pub(crate) fn check_update(
        &self,
        before: &T,
        replica: ProcessId,
        change: &C,
    ) -> Result<Option<(T, T)>, BrokenLaw> {
        let mut after = before.clone();
        let Ok(delta) = (self.update)(&mut after, replica, change) else {
            require(Law::Delta, &after, before, format_args!("after = before, since the change is refused"))?;
            return Ok(None);
        };

        // A join that is not idempotent would break the other laws too, so it is reported first.
        require(Law::Idempotence, &joined(&after, &after), &after, format_args!("after ⊔ after = after"))?;
        require(Law::Growth, &joined(&after, before), &after, format_args!("after ⊔ before = after"))?;
        require(Law::Delta, &joined(before, &delta), &after, format_args!("before ⊔ delta = after"))?;
        self.check_prepare(before, replica, change, &after)?;
        Ok(Some((after, delta)))
    }

    /// Checks the other laws after an update of the first state.
    pub(crate) fn check_outcome(
        &self,
        [(name, before), b, c]: [Named<'_, T>; 3],
        delta: &T,
        after: &T,
    ) -> Result<(), BrokenLaw> {
        self.check_states([(name, after), b, c])?;

        // A delta may have a form that no state has, so only its effect on a state is compared.
        require(Law::Idempotence, &joined(after, delta), after, format_args!("after ⊔ delta = after"))?;

        let relayed = joined(before, &joined(&T::default(), delta));
        require(Law::Associativity, &relayed, after, format_args!("before ⊔ (empty ⊔ delta) = after"))?;

        let sent = joined(before, &self.reloaded(("the delta", delta))?);
        require(Law::Saving, &sent, after, format_args!("before ⊔ the reloaded delta = after"))?;

        // A delta that the empty state absorbs changes no state, and so keeps all other laws. Any join may
        // bring a delta into another form, so the expected value is a join too.
        let with_empty = joined(delta, &T::default());
        if with_empty == *delta {
            return Ok(());
        }
        require(Law::Identity, &with_empty, &joined(delta, delta), format_args!("delta ⊔ empty = delta"))
    }

    /// Checks that a replica can go on after a restart.
    fn check_resume(&self, state: Named<'_, T>, own: ProcessId, change: &C) -> Result<(), BrokenLaw> {
        let mut resumed = self.reloaded(state)?;
        resumed.resume(own);
        if let Err(CrdtError::Restored { .. }) = (self.update)(&mut resumed, own, change) {
            let details =
                format!("{} cannot go on after it is reloaded: pass `resume` on to each field", state.0);
            return Err(BrokenLaw::new(Law::Saving, details));
        }
        Ok(())
    }

    /// Checks that `prepare` returns a delta that leads to `after`.
    fn check_prepare(&self, before: &T, replica: ProcessId, change: &C, after: &T) -> Result<(), BrokenLaw> {
        let Some(prepare) = self.prepare else { return Ok(()) };
        let prepared = joined(before, &prepare(before, replica, change).unwrap_or_default());

        // An update that reads a clock gives another result each time, so there is nothing to compare.
        let is_repeatable = || {
            let mut again = before.clone();
            (self.update)(&mut again, replica, change).is_ok() && again == *after
        };
        if prepared == *after || !is_repeatable() {
            return Ok(());
        }
        require(Law::Delta, &prepared, after, format_args!("before ⊔ the delta of `prepare` = after"))
    }

    /// Checks the laws that need no update on the first state, beside two others.
    fn check_states(&self, states: [Named<'_, T>; 3]) -> Result<(), BrokenLaw> {
        check_named_joins(states)?;

        let [(name, state), (peer, theirs), _] = states;
        let all = joined(theirs, state);
        let news = joined(theirs, &(self.news_in)(theirs, state));
        require(Law::News, &news, &all, format_args!("{peer} ⊔ the new part of {name} = {peer} ⊔ {name}"))?;
        let since = joined(theirs, &(self.since)(state, theirs));
        require(Law::News, &since, &all, format_args!("{peer} ⊔ `delta_since` of {name} = {peer} ⊔ {name}"))?;

        require(Law::Saving, &self.reloaded((name, state))?, state, format_args!("{name}, reloaded = {name}"))
    }

    fn reloaded(&self, (name, state): Named<'_, T>) -> Result<T, BrokenLaw> {
        let explain = |why| {
            BrokenLaw::new(Law::Saving, format!("{name} does not read back: {why}\n  saved: {state:?}"))
        };
        (self.reload)(state).map_err(explain)
    }
}

/// Checks that a replica accepts a message of the run, whose join with its state is `after`.
fn check_receive<T: Lattice + Debug>(
    (name, before): Named<'_, T>,
    own: ProcessId,
    message: &T,
    after: &T,
) -> Result<(), BrokenLaw> {
    let mut received = before.clone();
    if let Err(error) = received.receive(own, message) {
        let details = format!(
            "{name} refuses it, so `latest_by` or `used_twice` is wrong: {error}\n  \
             state:   {before:?}\n  message: {message:?}"
        );
        return Err(BrokenLaw::new(Law::Receiving, details));
    }
    require(Law::Receiving, &received, after, format_args!("{name} after `receive` = {name} ⊔ the message"))
}

fn check_named_joins<T: Lattice + Debug>(
    [(x, a), (y, b), (z, c)]: [Named<'_, T>; 3],
) -> Result<(), BrokenLaw> {
    require(Law::Idempotence, &joined(a, a), a, format_args!("{x} ⊔ {x} = {x}"))?;

    let a_and_b = joined(a, b);
    require(Law::Commutativity, &a_and_b, &joined(b, a), format_args!("{x} ⊔ {y} = {y} ⊔ {x}"))?;
    require(Law::Commutativity, &joined(a, c), &joined(c, a), format_args!("{x} ⊔ {z} = {z} ⊔ {x}"))?;

    let (left, right) = (joined(&a_and_b, c), joined(a, &joined(b, c)));
    require(Law::Associativity, &left, &right, format_args!("({x} ⊔ {y}) ⊔ {z} = {x} ⊔ ({y} ⊔ {z})"))
}

fn require<T: Eq + Debug>(law: Law, left: &T, right: &T, equation: Arguments<'_>) -> Result<(), BrokenLaw> {
    if left == right {
        return Ok(());
    }
    Err(BrokenLaw::new(law, format!("expected {equation}\n  left:  {left:?}\n  right: {right:?}")))
}

fn joined<T: Lattice>(one: &T, other: &T) -> T {
    let mut both = one.clone();
    both.join(other);
    both
}
