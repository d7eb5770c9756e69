//! Registers in which the last writer wins: by the time of day, in maps, and with values that have no order.
use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use synod_crdt::{
    Causal, Fugue, HybridClock, LastWrite, LastWriterWins, Lattice, MultiValueRegister, ObservedRemoveMap,
    ProcessId, Timestamp,
};

use crate::{
    ANNA, BEN,
    trial::{Modelled, Run, check, joined, steps},
};

#[test]
fn who_wrote_later_wins_over_who_wrote_more_often() {
    let mut anna = LastWriterWins::default();
    let mut ben = LastWriterWins::default();
    let mut annas_clock = HybridClock::new(500);
    let mut bens_clock = HybridClock::new(500);
    for (wall_ms, title) in [(1_000, "Monday 1"), (1_001, "Monday 2"), (1_002, "Monday 3")] {
        anna.write_now(ANNA, annas_clock.now(wall_ms).expect("a time"), title).expect("a write");
    }
    ben.write_now(BEN, bens_clock.now(2_000).expect("a time"), "Tuesday").expect("a write");
    assert_eq!(joined(&anna, &ben).get(), Some(&"Tuesday"));
    assert_eq!(joined(&anna, &ben), joined(&ben, &anna));

    // A clock that is behind loses nothing of what its owner writes after having read.
    ben.write_now(BEN, Timestamp::from_millis(5).expect("a time"), "Wednesday").expect("a write");
    assert_eq!(ben.get(), Some(&"Wednesday"));
    // Times can be checked before a state is joined.
    let stamp = ben.stamp().expect("it was written");
    assert_eq!((stamp.process, Timestamp(stamp.time).millis()), (BEN, 2_000));
}

/// NaN is not equal to itself, and yet a state is equal to its copy.
#[test]
fn values_may_be_numbers_with_a_fraction() {
    let mut warm = LastWriterWins::default();
    warm.write(ANNA, 21.5f64).expect("a write");
    let broken = LastWriterWins::default().write(ANNA, f64::NAN).expect("a write");
    assert_eq!(broken, broken.clone());
    assert_ne!(broken, warm);
    assert_eq!(joined(&broken, &warm), joined(&warm, &broken), "also if one number is used twice");

    let mut both: Causal<MultiValueRegister<f64>> = Causal::default();
    let nan = both.clone().update(BEN, |register, dot| register.write(f64::NAN, dot)).expect("a write");
    both.update(ANNA, |register, dot| register.write(21.5, dot)).expect("a write");
    both.receive(ANNA, &nan).expect("Ben's own number");
    assert_eq!(both, both.clone());
    assert_eq!(both.read().values().count(), 2);

    let mut measured = Fugue::default();
    measured.insert_all(ANNA, 0, [21.5, f64::NAN]).expect("a list");
    assert_eq!(measured, measured.clone());
}

/// A settings page: for each name the last value.
type Settings = ObservedRemoveMap<u8, LastWriterWins<u8>>;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Setting {
    /// The name of the setting, its value, and the wall-clock time of the write.
    Write(u8, u8, u64),
    Remove(u8),
}

impl Modelled for Causal<Settings> {
    type Op = Setting;
    type Reading = BTreeMap<u8, u8>;

    fn execute(&mut self, replica: ProcessId, op: &Setting) -> Self {
        let change = |settings: &Settings, dot| match *op {
            Setting::Write(name, value, time) => {
                settings.update(name, |register| register.write_now(value, dot, Timestamp(time)))
            }
            Setting::Remove(name) => settings.remove(&name),
        };
        self.update(replica, change).expect("few updates")
    }
    fn read(&self) -> BTreeMap<u8, u8> {
        Causal::read(self).iter().filter_map(|(name, value)| Some((*name, *value.get()?))).collect()
    }
    fn replaces(op: &Setting, earlier: &Setting) -> bool {
        let (Setting::Write(name, ..) | Setting::Remove(name)) = op;
        matches!(earlier, Setting::Write(other, ..) if other == name)
    }
    /// Returns the latest of the writes that no causally later update replaced or removed.
    fn expected(run: &Run<Setting>, arrived: &BTreeSet<usize>) -> BTreeMap<u8, u8> {
        let mut settings = BTreeMap::new();
        for (number, update) in run.effective(arrived) {
            let Setting::Write(name, value, _) = update.op else { continue };
            let written = settings.entry(name).or_insert((0, update.replica, value));
            *written = (*written).max((time(run, number), update.replica, value));
        }
        settings.into_iter().map(|(name, (.., value))| (name, value)).collect()
    }
}

/// Returns the expected timestamp of a write: its wall-clock time, or one more than that of the writes it
/// replaced, whichever is later.
fn time(run: &Run<Setting>, number: usize) -> u64 {
    let Setting::Write(_, _, time_of_day) = run.0[number].op else { return 0 };
    let read = run.0[number].ended.iter().map(|earlier| time(run, *earlier) + 1).max();
    time_of_day.max(read.unwrap_or(1))
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_last_writer_wins_in_a_map(steps in steps(prop_oneof![
        3 => (0..2u8, any::<u8>(), 0..6u64).prop_map(|(name, value, time)| Setting::Write(name, value, time)),
        1 => (0..2u8).prop_map(Setting::Remove),
    ])) {
        check::<Causal<Settings>>(steps)?;
    }
}

#[test]
fn a_register_can_stand_alone_in_a_state_with_dots() {
    let mut title: Causal<LastWrite<&str>> = Causal::default();
    title.update(ANNA, |title, dot| title.write("a", dot)).expect("a write");
    title.update(BEN, |title, dot| title.write("b", dot)).expect("a write");
    assert_eq!(title.read().get(), Some(&"b"));
}
