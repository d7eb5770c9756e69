//! Each replica edits at random, and syncs with the others now and then. `synod_crdt::Fugue` has the right
//! answers: it is the same algorithm, character by character, without spans, trees or ropes.
use proptest::prelude::*;
use synod_crdt::{Fugue, Lattice};
use synod_text::{ProcessId, Text, VersionVector, decode, encode};

use crate::{all, sync_from};

pub(crate) const REPLICAS: usize = 3;

/// An edit or a sync. `at`, `from` and `to` are indices of replicas.
#[derive(Clone, Debug)]
pub(crate) enum Step {
    /// The position is a fraction of the text, so that steps still make sense when others are left out.
    Insert {
        at: usize,
        position: f64,
        text: String,
    },
    /// Letter by letter with the backspace key.
    Backspace {
        at: usize,
        position: f64,
        count: usize,
    },
    Delete {
        at: usize,
        position: f64,
        count: usize,
    },
    Send {
        from: usize,
        to: usize,
    },
}

fn step() -> impl Strategy<Value = Step> {
    let replica = 0..REPLICAS;
    // Much happens at the ends, and at the same places.
    let position = prop_oneof![Just(0.0), Just(1.0), Just(0.5), 0.0..1.0];
    prop_oneof![
        4 => (replica.clone(), position.clone(), "[a-zäß€🦀]{1,4}").prop_map(|(at, position, text)| Step::Insert { at, position, text }),
        1 => (replica.clone(), position.clone(), 1..4usize).prop_map(|(at, position, count)| Step::Backspace { at, position, count }),
        1 => (replica.clone(), position, 1..6usize).prop_map(|(at, position, count)| Step::Delete { at, position, count }),
        2 => (replica.clone(), replica).prop_map(|(from, to)| Step::Send { from, to }),
    ]
}

/// Generates fewer than `max` random edits and syncs among three replicas.
pub(crate) fn steps(max: usize) -> impl Strategy<Value = Vec<Step>> {
    prop::collection::vec(step(), 1..max)
}

/// Each replica with its model.
pub(crate) struct Trial(pub(crate) Vec<(Text, Fugue<char>)>);

impl Trial {
    /// Returns three replicas that have taken these steps.
    pub(crate) fn after(steps: &[Step]) -> Trial {
        // The ids are out of order, so that an order by arrival differs from the order by id.
        let replica = |number| (Text::with_id(ProcessId(number)), Fugue::default());
        let mut trial = Trial([7, 2, 5].map(replica).into());
        steps.iter().for_each(|step| trial.execute(step));
        trial
    }

    pub(crate) fn execute(&mut self, step: &Step) {
        match step {
            Step::Insert { at, position, text } => {
                let (ours, model) = &mut self.0[*at];
                let index = index_at(*position, ours.len());
                ours.insert(index, text).expect("the index is within the text");
                model.insert_all(ours.replica(), index, text.chars()).expect("the index is within the text");
            }
            Step::Backspace { at, position, count } => {
                let (ours, model) = &mut self.0[*at];
                let end = index_at(*position, ours.len());
                for index in (end.saturating_sub(*count)..end).rev() {
                    ours.delete(index..index + 1).expect("the range is within the text");
                    model.delete(index).expect("the index is within the text");
                }
            }
            Step::Delete { at, position, count } => {
                let (ours, model) = &mut self.0[*at];
                let start = index_at(*position, ours.len());
                let end = (start + count).min(ours.len());
                ours.delete(start..end).expect("the range is within the text");
                (start..end).for_each(|_| drop(model.delete(start).expect("the index is within the text")));
            }
            Step::Send { from, to } => {
                let (theirs, their_model) = self.0[*from].clone();
                let (ours, model) = &mut self.0[*to];
                sync_from(ours, &theirs);
                model.join(&their_model);
            }
        }
    }

    pub(crate) fn check(&self) {
        for (ours, model) in &self.0 {
            assert_eq!(ours.to_string(), model.iter().collect::<String>(), "at {}", ours.replica());
            assert_eq!(ours.len(), model.len());
        }
    }

    pub(crate) fn sync_all(&mut self) {
        for _ in 0..2 {
            for (from, to) in (0..REPLICAS).flat_map(|from| (0..REPLICAS).map(move |to| (from, to))) {
                self.execute(&Step::Send { from, to });
            }
        }
    }
}

pub(crate) fn index_at(position: f64, len: usize) -> usize {
    (position * len as f64) as usize
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn each_step_has_the_result_of_the_model(steps in steps(60)) {
        let mut trial = Trial::after(&[]);
        for step in &steps {
            trial.execute(step);
            trial.check();
        }
        trial.sync_all();
        trial.check();
        let texts: Vec<String> = trial.0.iter().map(|(text, _)| text.to_string()).collect();
        prop_assert!(texts.iter().all(|text| *text == texts[0]));
    }

    #[test]
    #[ignore = "slow"]
    fn a_saved_text_loads_with_its_history(steps in steps(60)) {
        for (text, _) in &Trial::after(&steps).0 {
            let saved = text.save();
            let loaded = Text::load(ProcessId(9), &saved).expect("it was just saved");
            prop_assert_eq!(loaded.to_string(), text.to_string());
            prop_assert_eq!(loaded.version(), text.version());
            prop_assert_eq!(all(&loaded), all(text));
            prop_assert_eq!(loaded.save(), saved);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn operations_may_come_in_pieces_and_again(steps in steps(40), cuts in prop::collection::vec(0u64..30, REPLICAS)) {
        let mut trial = Trial::after(&steps);
        trial.sync_all();
        let (text, _) = &trial.0[0];
        // These versions end in the middle of runs.
        let known = [7, 2, 5].map(ProcessId).into_iter().zip(cuts);
        let late = text.since(&VersionVector::of(known).unwrap());

        let mut other = Text::with_id(ProcessId(9));
        let operations = decode(&encode(&all(text))).unwrap();
        prop_assert_eq!(&operations, &all(text));
        for operation in operations.iter().chain(&late).chain(&operations) {
            other.apply(operation).unwrap();
        }
        prop_assert_eq!(other.to_string(), text.to_string());
        prop_assert_eq!(all(&other), all(text));
    }
}
