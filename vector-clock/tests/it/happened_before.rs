//! Compares each clock with the happened-before graph.
//!
//! The runs are random. Bit masks choose the events before which a process restarts, or forks and rejoins.
use std::cmp::Ordering;

use proptest::prelude::*;
use synod_vector_clock::{
    Counters, Dense, HybridClock, IntervalTreeClock, LamportClock, MatrixClock, ProcessId, Sparse, Timestamp,
    VectorClock,
};

use crate::history::{History, PROCESSES, histories};

/// Plays the history, and gives the stamp of each event. `step` gets the clock of the process, and what the
/// message carries.
fn stamps<C, S: Clone>(
    history: &History,
    mut clocks: Vec<C>,
    mut step: impl FnMut(usize, &mut C, Option<&S>) -> S,
) -> Vec<S> {
    let mut stamps: Vec<S> = Vec::new();
    for event in &history.events {
        let message = event.from.map(|from| stamps[from].clone());
        stamps.push(step(event.process, &mut clocks[event.process], message.as_ref()));
    }
    stamps
}

fn id(process: usize) -> ProcessId {
    ProcessId(process as u64 + 1)
}

fn vector_clocks<C: Counters>(history: &History) -> Vec<VectorClock<C>> {
    stamps(history, vec![VectorClock::default(); PROCESSES], |process, clock, message| {
        match message {
            Some(message) => clock.receive(id(process), message),
            None => clock.tick(id(process)),
        }
        .expect("small counters");
        clock.clone()
    })
}

/// Returns the order of two events by the graph.
fn order(history: &History, a: usize, b: usize) -> Option<Ordering> {
    match (history.happened_before(a, b), history.happened_before(b, a)) {
        _ if a == b => Some(Ordering::Equal),
        (true, _) => Some(Ordering::Less),
        (_, true) => Some(Ordering::Greater),
        _ => None,
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// Mattern 1989: the order of vector clocks is what happened before what, both ways.
    #[test]
    fn vector_clocks_tell_exactly_what_happened_before(history in histories()) {
        let (sparse, dense) = (vector_clocks::<Sparse>(&history), vector_clocks::<Dense>(&history));
        for (a, b) in history.pairs() {
            let order = order(&history, a, b);
            prop_assert_eq!(sparse[a].partial_cmp(&sparse[b]), order, "{} and {}", sparse[a], sparse[b]);
            prop_assert_eq!(dense[a].partial_cmp(&dense[b]), order, "{} and {}", dense[a], dense[b]);
        }
    }

    /// Lamport 1978: stamps agree with what happened before, and order all other events too.
    #[test]
    fn lamport_stamps_extend_it_to_a_total_order(history in histories()) {
        let clocks = (0..PROCESSES).map(|process| LamportClock::new(id(process))).collect();
        let stamps = stamps(&history, clocks, |_, clock, message| match message {
            Some(message) => clock.receive(*message).expect("small counters"),
            None => clock.tick().expect("small counters"),
        });
        for (a, b) in history.pairs() {
            prop_assert!(!history.happened_before(a, b) || stamps[a] < stamps[b]);
            prop_assert_eq!(a == b, stamps[a] == stamps[b]);
        }
    }

    /// Kulkarni et al. 2014: hybrid timestamps agree with what happened before, whatever the wall clocks do.
    /// They are not behind the wall clock, and ahead of it by no more than the clocks differ.
    #[test]
    fn hybrid_timestamps_agree_with_it_under_any_wall_clock(
        history in histories(),
        walls in prop::collection::vec(1_000..1_100u64, 40),
        restarts in any::<u64>(),
    ) {
        let mut bounds = [Timestamp::default(); PROCESSES];
        let mut number = 0;
        let clocks = vec![HybridClock::restarted(200, Timestamp::default()); PROCESSES];
        let stamps = stamps(&history, clocks, |process, clock, message: Option<&Timestamp>| {
            let wall = walls[number];
            if restarts >> number & 1 == 1 {
                *clock = HybridClock::restarted(200, bounds[process]);
            }
            number += 1;
            let highest = message.map_or(wall, |message| wall.max(message.millis()));
            bounds[process] = clock.next_bound(highest, 0).expect("an early time");
            clock.bound_is_written(bounds[process]);
            match message {
                Some(message) => clock.receive(*message, wall),
                None => clock.now(wall),
            }.expect("the bound is written")
        });
        for (a, b) in history.pairs() {
            prop_assert!(!history.happened_before(a, b) || stamps[a] < stamps[b]);
        }
        for (stamp, wall) in stamps.iter().zip(&walls) {
            prop_assert!(stamp.millis() >= *wall);
            // A restart costs a millisecond.
            prop_assert!(stamp.millis() <= 1_100 + history.events.len() as u64, "{stamp} is far from any wall clock");
        }
    }

    /// Almeida et al. 2008: interval tree clocks give the same order as vector clocks, without process
    /// numbers. Each process is forked from another one, and some retire into another in between.
    #[test]
    fn interval_tree_clocks_tell_exactly_what_happened_before(history in histories(), renewals in any::<u64>()) {
        let mut clocks = vec![IntervalTreeClock::seed()];
        while clocks.len() < PROCESSES {
            let parent = clocks.len() / 2;
            let child = clocks[parent].fork().expect("few forks");
            clocks.push(child);
        }
        let mut number = 0;
        let stamps = stamps(&history, clocks, |_, clock, message| {
            if renewals >> number & 1 == 1 {
                // The process continues as its child, and takes over what is left of itself.
                let mut child = clock.fork().expect("few forks");
                std::mem::swap(clock, &mut child);
                clock.join(&child).expect("they were forked");
            }
            number += 1;
            if let Some(message) = message {
                clock.join(message).expect("a message has no id");
            }
            clock.event().expect("it has an id");
            clock.peek()
        });
        for (a, b) in history.pairs() {
            prop_assert_eq!(stamps[a].compare(&stamps[b]), order(&history, a, b), "{:?}\n{:?}", &stamps[a], &stamps[b]);
        }
    }

    /// The own row is the vector clock; no row is ahead of its process; what all know, all have seen.
    #[test]
    fn a_matrix_clock_knows_no_more_than_is_true(history in histories()) {
        let members = || (0..PROCESSES).map(id);
        let clocks = members().map(|own| MatrixClock::new(own, members()).expect("a member")).collect();
        let matrices = stamps(&history, clocks, |_, clock: &mut MatrixClock, message| {
            match message {
                Some(message) => clock.receive(message),
                None => clock.tick(),
            }.expect("the same members");
            clock.clone()
        });
        let vectors = vector_clocks::<Sparse>(&history);
        for (number, matrix) in matrices.iter().enumerate() {
            prop_assert!(matrix.own_row().iter().eq(vectors[number].iter()));
            for process in 0..PROCESSES {
                // What this event can know of the process: its latest event that happened before.
                let latest = (0..=number).rfind(|&event| {
                    history.events[event].process == process && (event == number || history.happened_before(event, number))
                });
                let row = matrix.row(id(process)).expect("a member").clone();
                let seen = latest.map(|event| matrices[event].own_row().clone()).unwrap_or_default();
                prop_assert_eq!(&row, &seen);
                prop_assert!(matrix.known_to_all() <= row);
            }
        }
    }
}
