//! Finds the first wrong response.
//!
//! A check may find any of several contradictions. The user wants to know when an object went wrong: the
//! response before which the history is linearizable, and after which it is not. A binary search finds it.
//! Each probe checks the history as it was right after one response, with later responses pending and without
//! later calls.
//!
//! A response that says only that a write took effect is never the first wrong one, because the write could
//! have taken effect just then. So a read is named, and not the write that it lacks.
use crate::{
    History, Options, Violation,
    check::refute,
    explain::{MANY, explain, found::mistake},
    fast::bank::WrongTotal,
    hash::FastMap,
    history::Packed,
    objects::{self, Object},
    refutation::Refutation,
};

/// One probe checks the history as it was after one response. It may take this many steps more than the
/// verdict took. If it is not decided by then, the binary search goes on among the later responses, and the
/// reason says that an earlier one may be wrong.
const STEPS: u64 = 300_000;
/// All probes together may take `EFFORT` steps, plus `VERDICTS` times the steps of the verdict.
const EFFORT: u64 = 3_000_000;
const VERDICTS: u64 = 4;

/// The suffix of a reason if a probe was undecided, so that the blamed response may not be the first wrong
/// one.
const MAY_NOT_BE_FIRST: &str = "; an earlier result may be wrong, too: the search for one was cut short";

/// When an operation was answered, and its number.
type Moment = (u64, usize);

/// The end of the history.
const END: Moment = (u64::MAX, usize::MAX);

/// Operations that contradict each other.
struct Contradiction {
    /// The contradiction exists right after this response, when all later responses are still open.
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

/// Finds and explains the first wrong response of a history. A check that took `steps` has `found` some
/// violation on this object.
pub(crate) fn violation(
    history: &History,
    object: &Object,
    found: Violation,
    steps: u64,
    options: &Options,
) -> Violation {
    let steps_per_probe = STEPS.saturating_add(steps);
    let steps = EFFORT.saturating_add(steps.saturating_mul(VERDICTS));
    let mut search = Search { history, options, steps_per_probe, steps };

    let everything = (0..history.len()).collect::<Vec<_>>();
    let mut object = object.operations.iter().map(|&number| number as usize).collect::<Vec<_>>();
    let wrong_total = WrongTotal::first(history, object.iter().copied());
    let mut found = search.first(&object, Contradiction::new(END, found));
    let mut are_others_right = true;
    while everything.len() > object.len() {
        // Another object may have gone wrong before.
        let before = search.moments(&everything).filter(|moment| *moment < found.at).max();
        let earlier = match before.map_or(Probe::Right, |before| search.probe(&everything, before)) {
            Probe::Wrong(earlier) => earlier,
            Probe::Right => break,
            Probe::NotDecided => {
                are_others_right = false;
                break;
            }
        };
        let name = history.object(earlier.core[0]);
        object = everything.iter().copied().filter(|&number| history.object(number) == name).collect();
        found = search.first(&object, earlier);
    }

    // Explain the object as it was at the contradiction. If `mistake` finds a lost or unwritten value, that
    // makes a better reason.
    let mut violation = Prefix::new(history, &object, found.at).explained(&found, options);
    let wrong = violation.stuck;
    if let Some(mistake) = mistake(history, &object, wrong) {
        violation.reason = format!("{}, but {mistake}", history.blamed(wrong));
        violation.mistake = Some(mistake);
    }

    // A wrong total is easier to see than whatever went wrong before it.
    if let Some(later) = wrong_total.filter(|later| later.read != wrong) {
        violation.reason +=
            &format!("; later, line {} {}", history.line(later.read), later.in_words(history));
    }
    if !(found.is_first && are_others_right) {
        violation.reason += MAY_NOT_BE_FIRST;
    }
    violation
}

struct Search<'a> {
    history: &'a History,
    options: &'a Options,
    /// The maximum number of steps of one probe.
    steps_per_probe: u64,
    /// The steps that are left for all probes.
    steps: u64,
}

/// The verdict on a history as it was right after one response.
enum Probe {
    Right,
    Wrong(Contradiction),
    NotDecided,
}

impl Search<'_> {
    /// Returns the moments of the responses of these operations. Operations without a response have none.
    fn moments(&self, numbers: &[usize]) -> impl Iterator<Item = Moment> {
        let packed = self.history.packed();
        let answered = numbers.iter().filter(|number| !packed[**number].is_open());
        answered.map(|&number| (packed[number].returned, number))
    }

    /// Finds the earliest contradiction among the operations on one object. `found` is a contradiction among
    /// them that is known.
    fn first(&mut self, object: &[usize], mut found: Contradiction) -> Contradiction {
        let mut moments = self.moments(object).filter(|moment| *moment <= found.at).collect::<Vec<_>>();
        moments.sort_unstable();

        // Counts the responses up to the last response of `core`.
        let needed = |core: &[usize]| {
            let last = self.moments(core).filter(|moment| *moment <= found.at).max();
            last.map_or(0, |last| moments.partition_point(|moment| *moment <= last))
        };

        // The first `right` answers are taken to have an order, and the first `wrong` answers have none.
        let mut right = 0;
        let mut wrong = moments.len();
        let mut is_right_proved = true;
        // The first wrong response is usually the last response of a small core or, for a large core, the one
        // at which the search got stuck. So this is a galloping search: the probes begin there, and move away
        // in growing strides. Once a stride leaves the range, bisection takes over.
        let guess = if found.core.len() > MANY { needed(&[found.stuck]) } else { needed(&found.core) };
        let mut guess = guess.min(wrong - 1);
        let mut stride = 1_usize;
        while wrong - right > 1 {
            let next =
                if (right + 1..wrong).contains(&guess) { guess } else { usize::midpoint(right, wrong) };
            match self.probe(object, moments[next - 1]) {
                Probe::Wrong(earlier) => {
                    wrong = next;
                    found = earlier;
                    guess = next.saturating_sub(stride);
                }
                probe => {
                    // An undecided probe is treated as linearizable. A later probe that succeeds proves it
                    // so, because every prefix of a linearizable history is linearizable.
                    is_right_proved = matches!(probe, Probe::Right);
                    right = next;
                    guess = next.saturating_add(stride);
                }
            }
            stride = stride.saturating_mul(4);
        }

        if is_right_proved {
            found.at = moments[wrong - 1];
            found.is_first = true;
        }
        found
    }

    /// Checks these operations as they were right after a response, with the steps that are left.
    fn probe(&mut self, numbers: &[usize], at: Moment) -> Probe {
        self.steps = self.steps.saturating_sub(numbers.len() as u64);
        if self.steps == 0 || !self.options.has_time() {
            return Probe::NotDecided;
        }

        let steps = self.steps_per_probe.min(self.steps);
        let options = self.options.clone().steps(steps).explain(false);
        let truncated = Prefix::new(self.history, numbers, at);
        let (found, steps) = refute(&truncated.history, &options);
        self.steps = self.steps.saturating_sub(steps);
        match found {
            Ok(Some(violation)) => Probe::Wrong(Contradiction::new(at, truncated.renumber(violation))),
            Ok(None) => Probe::Right,
            Err(_) => Probe::NotDecided,
        }
    }
}

/// Some operations of a history, as they were right after a response.
struct Prefix {
    history: History,
    /// The number in the whole history of each operation.
    numbers: Vec<usize>,
}

impl Prefix {
    fn new(history: &History, numbers: &[usize], at: Moment) -> Prefix {
        let (time, _) = at;
        let is_called = |&&number: &&usize| history.packed()[number].call <= time;
        let numbers = numbers.iter().filter(is_called).copied().collect::<Vec<_>>();
        let is_open = |index: usize, operation: &Packed| (operation.returned, numbers[index]) > at;
        Prefix { history: history.restricted_to(&numbers).with_open(is_open), numbers }
    }

    /// Explains a contradiction. All operations of this prefix must be on one object.
    fn explained(self, found: &Contradiction, options: &Options) -> Violation {
        let objects = objects::split(&self.history);
        let [object] = &objects[..] else { unreachable!("these are the operations on one object") };
        let whole = |&number: &u32| self.numbers[number as usize];
        let locals = object.operations.iter().map(whole).zip(0..).collect::<FastMap<usize, u32>>();
        let core = found.core.iter().filter_map(|number| locals.get(number).copied());
        let (_, last_response) = found.at;
        let wrong = if found.is_first { locals.get(&last_response).copied() } else { None };

        let mut refutation = Refutation::of(core.collect());
        let is_answered =
            |local: &&u32| !self.history.packed()[object.operations[**local as usize] as usize].is_open();
        refutation.stuck = *locals.get(&found.stuck).filter(is_answered).unwrap_or(&refutation.stuck);

        let violation = explain(&self.history, object, refutation, wrong, options);
        self.renumber(violation)
    }

    /// Renumbers a violation's operations for the whole history.
    fn renumber(&self, mut violation: Violation) -> Violation {
        let numbers =
            violation.counterexample.iter_mut().chain(&mut violation.prefix).chain([&mut violation.stuck]);
        for number in numbers {
            *number = self.numbers[*number];
        }
        violation
    }
}
