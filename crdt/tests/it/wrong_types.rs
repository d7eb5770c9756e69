//! The checker finds bugs that show only with large IDs, in long runs, or in `receive`.
use std::{collections::BTreeSet, fmt::Debug};

use insta::assert_snapshot;
use synod_crdt::{
    CrdtError, GCounter, Lattice, ProcessId,
    laws::{BrokenLaw, Law, check_lattice, check_lattice_briefly},
};

fn unsaved<T: Clone>(state: &T) -> Result<T, String> {
    Ok(state.clone())
}

/// A register in which the greater stamp wins. A tie keeps the local value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Register<S> {
    stamp: S,
    writer: u64,
}

impl<S: Clone + Default + Ord> Lattice for Register<S> {
    fn join(&mut self, other: &Self) {
        if other.stamp > self.stamp {
            self.clone_from(other);
        }
    }
    fn latest_by(&self, _: ProcessId) -> u64 {
        0
    }
}

/// Checks a register whose next stamp follows from its stamp, the replica's ID and the change.
fn check_stamps<S: Clone + Debug + Default + Ord>(changes: &[u8], next: fn(&S, u64, u8) -> S) -> BrokenLaw {
    let write = |register: &mut Register<S>, ProcessId(writer), change: &u8| {
        let stamp = next(&register.stamp, writer, *change);
        if stamp != register.stamp {
            *register = Register { stamp, writer };
        }
        Ok(register.clone())
    };
    check_lattice(changes, write, unsaved).expect_err("it has a bug")
}

#[test]
fn a_truncated_id_is_found_and_the_example_has_the_ids() {
    let broken = check_stamps(&[0], |&(time, _): &(u64, u32), id, _| (time + 1, id as u32));
    assert_eq!((broken.law, broken.steps.len()), (Law::Commutativity, 2));
    assert!(broken.details.contains("r1 = 0xd000000000000007"), "{broken}");

    let broken = check_stamps(&[0], |&(time, _): &(u64, u64), id, _| (time + 1, (id as f64) as u64));
    assert_eq!(broken.law, Law::Commutativity);
}

#[test]
fn a_time_that_is_compared_as_text_fails_at_ten() {
    let next = |(time, _): &(String, u64), id, _| ((time.parse().unwrap_or(0) + 1).to_string(), id);
    let broken = check_stamps(&[0], next);
    assert!(broken.law == Law::Growth && broken.steps.len() <= 11, "{broken}");
}

#[test]
fn a_time_that_wraps_has_a_short_message() {
    let broken = check_stamps(&[0], |&(time, _): &(u8, u64), id, _| (time.wrapping_add(1), id));
    assert_snapshot!(broken, @"
    an update does not only grow the state: expected after ⊔ before = after
      left:  Register { stamp: (255, 1), writer: 1 }
      right: Register { stamp: (0, 1), writer: 1 }
       1. r1 makes 0 (256 times)
    ");
}

#[test]
fn a_tie_in_the_last_stage_of_a_workflow_is_found() {
    let advance = |&(stage, by): &(u8, u64), id, change| match change {
        _ if change != stage => (stage, by),
        7 => (8, 0),
        _ => (stage + 1, id),
    };
    assert_eq!(check_stamps(&[0, 1, 2, 3, 4, 5, 6, 7], advance).law, Law::Commutativity);
}

#[test]
fn a_new_part_that_is_cut_off_is_found() {
    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    struct Log(BTreeSet<(ProcessId, usize)>);

    impl Lattice for Log {
        fn join(&mut self, other: &Self) {
            self.0.join(&other.0);
        }
        fn latest_by(&self, _: ProcessId) -> u64 {
            0
        }
        fn new_part_of(&self, other: &Self) -> Self {
            Log(other.0.difference(&self.0).take(50).copied().collect())
        }
    }

    let append = |log: &mut Log, replica, (): &()| {
        log.0.insert((replica, log.0.len()));
        Ok(log.clone())
    };
    let broken = check_lattice(&[()], append, unsaved).expect_err("it has a bug");
    assert_eq!((broken.law, broken.steps.len()), (Law::News, 51));
}

#[test]
fn a_latest_by_that_counts_all_replicas_is_found() {
    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    struct Total(GCounter);

    impl Lattice for Total {
        fn join(&mut self, other: &Self) {
            self.0.join(&other.0);
        }
        fn latest_by(&self, _: ProcessId) -> u64 {
            self.0.value() as u64
        }
    }

    let count = |total: &mut Total, replica, (): &()| total.0.increment(replica, 1).map(Total);
    let broken = check_lattice(&[()], count, unsaved).expect_err("it has a bug");
    assert_eq!((broken.law, broken.steps.len()), (Law::Receiving, 2));
}

/// The lab accepts any time that grows, and numbers its replicas from 1.
#[test]
fn the_brief_check_has_only_small_ids_and_short_runs() {
    let write = |register: &mut Register<u64>, ProcessId(writer), (): &()| -> Result<_, CrdtError> {
        *register = Register { stamp: register.stamp * 4 + writer, writer };
        Ok(register.clone())
    };
    check_lattice_briefly(&[()], write, unsaved).expect("nothing overflows");
}
