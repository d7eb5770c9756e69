//! The first answer that is wrong.
//!
//! A check may come upon any of several contradictions. Its reader wants to know when an object went wrong: the answer before which some
//! order explained everything, and after which none does. Halving finds it. The history is judged as it was right after one answer: with
//! later answers open, and without later calls.
//!
//! An answer that says only that a write took place is never the first wrong one, because the write could have taken place just then. So
//! a read is named, and not the write that it lacks.
use crate::{
    History, Options, Verdict, Violation,
    check::{Refutation, check_as_timed},
    explain::{explain, found::mistake},
    hash::FastMap,
    history::Packed,
    objects::{self, Object},
};

/// The most steps for the search in the history at one answer. If they are not enough, it counts as right until then.
const STEPS: u64 = 300_000;
/// The most steps for all these searches.
const EFFORT: u64 = 3_000_000;

/// When an operation was answered, and its number.
type Moment = (u64, usize);

/// The end of the history.
const END: Moment = (u64::MAX, usize::MAX);

/// Operations that contradict each other.
struct Contradiction {
    /// The answer after which they do, if what was answered later is open.
    at: Moment,
    core: Vec<usize>,
    /// Whether that answer is certainly the first that is wrong.
    is_first: bool,
}

/// The violation at the first wrong answer of a history, if these operations on an object contradict each other.
pub(crate) fn violation(
    history: &History,
    object: &Object,
    core: Vec<usize>,
    options: &Options,
) -> Violation {
    let mut search = Search { history, options, steps: EFFORT, is_cut_short: false };
    let everything = (0..history.len()).collect::<Vec<_>>();
    let mut object = object.operations.iter().map(|&number| number as usize).collect::<Vec<_>>();
    let mut found = search.first(&object, Contradiction { at: END, core, is_first: false });
    while everything.len() > object.len() {
        // Another object may have gone wrong before.
        let before = search.moments(&everything).filter(|moment| *moment < found.at).max();
        let Some(earlier) = before.and_then(|before| search.contradiction(&everything, before)) else {
            break;
        };
        let name = history.object(earlier.core[0]);
        object = everything.iter().copied().filter(|&number| history.object(number) == name).collect();
        found = search.first(&object, earlier);
    }
    let violation = Past::new(history, &object, found.at).explained(&found, options);
    let wrong = violation.stuck;
    let Some(mistake) = mistake(history, &object, wrong) else { return violation };
    let fits = if violation.counterexample.len() == 1 { "is possible in no order" } else { "fits nowhere" };
    let reason = format!("line {}: {} {fits}: {mistake}", history.line(wrong), history.shown(wrong));
    Violation { reason, mistake: Some(mistake), ..violation }
}

struct Search<'a> {
    history: &'a History,
    options: &'a Options,
    /// What is left of the effort.
    steps: u64,
    /// Whether some check found out nothing because it would have taken too long.
    is_cut_short: bool,
}

impl Search<'_> {
    /// When these operations were answered, as far as they were.
    fn moments(&self, numbers: &[usize]) -> impl Iterator<Item = Moment> {
        let packed = self.history.packed();
        let answered = numbers.iter().filter(|number| !packed[**number].is_open());
        answered.map(|&number| (packed[number].returned, number))
    }

    /// The contradiction between operations on one object that is there first, if this one is there.
    fn first(&mut self, object: &[usize], mut found: Contradiction) -> Contradiction {
        let mut moments = self.moments(object).filter(|moment| *moment <= found.at).collect::<Vec<_>>();
        moments.sort_unstable();
        // How many answers there are when the last of these operations has one.
        let needed = |core: &[usize]| {
            let last = self.moments(core).filter(|moment| *moment <= found.at).max();
            last.map_or(0, |last| moments.partition_point(|moment| *moment <= last))
        };
        // After so many answers there is an order, and after so many there is none.
        let (mut right, mut wrong) = (0, moments.len());
        let mut guess = needed(&found.core);
        while wrong - right > 1 {
            let middle = usize::midpoint(right, wrong);
            let next = if (right + 1..wrong).contains(&guess) { guess } else { middle };
            match self.contradiction(object, moments[next - 1]) {
                Some(earlier) => {
                    // Most contradictions are there as soon as their last operation is answered, and not before.
                    guess = if next == guess { next - 1 } else { 0 };
                    (wrong, found) = (next, earlier);
                }
                None => (right, guess) = (next, 0),
            }
        }
        if !self.is_cut_short {
            (found.at, found.is_first) = (moments[wrong - 1], true);
        }
        found
    }

    /// Some contradiction that is there after an answer, as far as one is found with the steps that are left.
    fn contradiction(&mut self, numbers: &[usize], at: Moment) -> Option<Contradiction> {
        self.steps = self.steps.saturating_sub(numbers.len() as u64);
        if self.steps == 0 || !self.options.has_time() {
            self.is_cut_short = true;
            return None;
        }
        let steps = STEPS.min(self.steps);
        let options = self.options.clone().steps(steps).explain(false);
        let past = Past::new(self.history, numbers, at);
        match check_as_timed(&past.history, &options) {
            Verdict::NotLinearizable(violation) => {
                Some(Contradiction { at, core: past.told(*violation).counterexample, is_first: false })
            }
            Verdict::Unknown { .. } => {
                self.steps -= steps;
                self.is_cut_short = true;
                None
            }
            _ => None,
        }
    }
}

/// Some operations of a history, as they were right after an answer.
struct Past {
    history: History,
    /// The number in the whole history of each operation.
    numbers: Vec<usize>,
}

impl Past {
    fn new(history: &History, numbers: &[usize], at: Moment) -> Past {
        let is_called = |&&number: &&usize| history.packed()[number].call <= at.0;
        let numbers = numbers.iter().filter(is_called).copied().collect::<Vec<_>>();
        let is_open = |place: usize, operation: &Packed| (operation.returned, numbers[place]) > at;
        Past { history: history.restricted_to(&numbers).with_open(is_open), numbers }
    }

    /// Explains a contradiction between operations on one object, which are all that there are.
    fn explained(self, found: &Contradiction, options: &Options) -> Violation {
        let objects = objects::split(&self.history);
        let [object] = &objects[..] else { unreachable!("these are the operations on one object") };
        let whole = |&number: &u32| self.numbers[number as usize];
        let locals = object.operations.iter().map(whole).zip(0..).collect::<FastMap<usize, u32>>();
        let core = found.core.iter().filter_map(|number| locals.get(number).copied());
        let wrong = locals.get(&found.at.1).copied().filter(|_| found.is_first);
        let violation = explain(&self.history, object, Refutation::of(core.collect()), wrong, options);
        self.told(violation)
    }

    /// The same violation in the numbers of the whole history.
    fn told(&self, violation: Violation) -> Violation {
        let whole = |numbers: Vec<usize>| numbers.into_iter().map(|number| self.numbers[number]).collect();
        Violation {
            stuck: self.numbers[violation.stuck],
            counterexample: whole(violation.counterexample),
            prefix: whole(violation.prefix),
            ..violation
        }
    }
}
