//! The first answer that is wrong.
//!
//! A check may come upon any of several contradictions. Its reader wants to know when an object went wrong: the answer before which some
//! order explained everything, and after which none does. Halving finds it. The history is judged as it was right after one answer: with
//! later answers open, and without later calls.
//!
//! An answer that says only that a write took place is never the first wrong one, because the write could have taken place just then. So
//! a read is named, and not the write that it lacks.
use crate::{
    History, Options, Violation,
    check::refute,
    explain::{MANY, explain, found::mistake},
    hash::FastMap,
    history::Packed,
    objects::{self, Object},
    refutation::Refutation,
};

/// How many more steps than the verdict the search in the history at one answer may take. If they are not enough, the history counts as
/// right until then.
const STEPS: u64 = 300_000;
/// All these searches together may take so many steps, and those of so many verdicts.
const EFFORT: u64 = 3_000_000;
const VERDICTS: u64 = 4;

/// When an operation was answered, and its number.
type Moment = (u64, usize);

/// The end of the history.
const END: Moment = (u64::MAX, usize::MAX);

/// Operations that contradict each other.
struct Contradiction {
    /// The answer after which they do, if what was answered later is open.
    at: Moment,
    core: Vec<usize>,
    /// The operation that the check could not get past.
    stuck: usize,
    /// Whether that answer is certainly the first that is wrong.
    is_first: bool,
}

impl Contradiction {
    fn new(at: Moment, found: Violation) -> Self {
        Contradiction { at, core: found.counterexample, stuck: found.stuck, is_first: false }
    }
}

/// The violation at the first wrong answer of a history, if a check of so many `steps` has `found` one on this object.
pub(crate) fn violation(
    history: &History,
    object: &Object,
    found: Violation,
    steps: u64,
    options: &Options,
) -> Violation {
    let (each, steps) = (STEPS.saturating_add(steps), EFFORT.saturating_add(steps.saturating_mul(VERDICTS)));
    let mut search = Search { history, options, each, steps, is_cut_short: false };
    let everything = (0..history.len()).collect::<Vec<_>>();
    let mut object = object.operations.iter().map(|&number| number as usize).collect::<Vec<_>>();
    let mut found = search.first(&object, Contradiction::new(END, found));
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
    let mut violation = Past::new(history, &object, found.at).explained(&found, options);
    let wrong = violation.stuck;
    let Some(mistake) = mistake(history, &object, wrong) else { return violation };
    let fits = if violation.counterexample.len() == 1 { "is possible in no order" } else { "fits nowhere" };
    violation.reason = format!("line {}: {} {fits}: {mistake}", history.line(wrong), history.shown(wrong));
    violation.mistake = Some(mistake);
    violation
}

struct Search<'a> {
    history: &'a History,
    options: &'a Options,
    /// The most steps of one search.
    each: u64,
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
        // A few operations mostly contradict each other as soon as the last is answered, and many where the search got stuck. So the
        // strides grow from there, until they leave the range and halving takes over.
        let guess = if found.core.len() > MANY { needed(&[found.stuck]) } else { needed(&found.core) };
        let (mut guess, mut stride) = (guess.min(wrong - 1), 1_usize);
        while wrong - right > 1 {
            let next =
                if (right + 1..wrong).contains(&guess) { guess } else { usize::midpoint(right, wrong) };
            match self.contradiction(object, moments[next - 1]) {
                Some(earlier) => (wrong, found, guess) = (next, earlier, next.saturating_sub(stride)),
                None => (right, guess) = (next, next.saturating_add(stride)),
            }
            stride = stride.saturating_mul(4);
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
        let steps = self.each.min(self.steps);
        let options = self.options.clone().steps(steps).explain(false);
        let past = Past::new(self.history, numbers, at);
        let (found, steps) = refute(&past.history, &options);
        self.steps = self.steps.saturating_sub(steps);
        self.is_cut_short |= found.is_err();
        Some(Contradiction::new(at, past.told(found.ok()??)))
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
        let mut refutation = Refutation::of(core.collect());
        let is_answered =
            |local: &&u32| !self.history.packed()[object.operations[**local as usize] as usize].is_open();
        refutation.stuck = *locals.get(&found.stuck).filter(is_answered).unwrap_or(&refutation.stuck);
        let violation = explain(&self.history, object, refutation, wrong, options);
        self.told(violation)
    }

    /// The same violation in the numbers of the whole history.
    fn told(&self, mut violation: Violation) -> Violation {
        let numbers =
            violation.counterexample.iter_mut().chain(&mut violation.prefix).chain([&mut violation.stuck]);
        numbers.for_each(|number| *number = self.numbers[*number]);
        violation
    }
}
