//! Searches many objects in turns, until all have an order or one is refuted.
//!
//! Turns get longer and longer, so that an object that is easily refuted is not kept waiting by a hard one,
//! and the verdict does not depend on the order of the objects. An object that needs a second turn may get a
//! second search, its *rival*, which tries candidates in another sequence: no sequence is best for all
//! histories, and the first search to finish decides.
//!
//! Within a turn, objects and searches are spread over the cores. The searches are independent of each other.
//! If both searches of an object finish in the same turn, the rival's result is discarded, even if it came
//! sooner.
use std::{
    sync::{
        Mutex,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering},
    },
    thread,
};

use crate::{
    Options, Why,
    search::{Outcome, pace::run_while},
};

/// A search, whatever its model and its mask.
pub(crate) trait AnySearch: Send {
    /// Runs for about this many steps.
    fn run(&mut self, steps: u64) -> Outcome;
    /// Returns the operations linearized, by their numbers within the object.
    fn order(&self) -> Vec<u32>;
    fn steps(&self) -> u64;
    /// Returns the operation at the latest return that the search could not get past.
    fn stuck(&self) -> Option<u32>;
    /// Returns the latest operation that any part of this search has come to.
    fn furthest(&self) -> Option<u32> {
        self.stuck()
    }
    /// Returns operations that have no linearization, if the search is exhausted. Returns `None` if they are
    /// all those that were called before the stuck one returned.
    fn core(&self) -> Option<Vec<u32>> {
        None
    }
    fn states_when_stuck(&self) -> Vec<String>;
    fn bytes(&self) -> usize;
    /// Returns whether the search makes such progress that a rival would only waste time.
    fn runs_alone(&self) -> bool {
        false
    }
}

/// How far the check of one object has come.
pub(crate) enum Progress<'a, R> {
    Found(Vec<u32>),
    Refuted(R),
    /// One search, or two that compete.
    Searching(Vec<Box<dyn AnySearch + 'a>>),
}

/// The combined result of all objects.
pub(crate) enum Decision<R> {
    /// An order for each object.
    Found(Vec<Vec<u32>>),
    /// This object has no order. If several are refuted in the same turn, it is the one with the lowest
    /// number.
    Refuted { object: usize, refutation: R },
    /// A bound was reached. For each object that is not decided, `stuck` has the operation at which its first
    /// search stands, and `furthest` the latest operation that any of its searches came to.
    Unknown { why: Why, stuck: Vec<(usize, u32)>, furthest: Vec<(usize, u32)> },
}

/// The objects to check, with methods to start a search and to explain an exhausted one.
pub(crate) trait Cases<'a>: Sync {
    type Refutation: Send;
    /// A head start lets the first of two searches run alone for `STEPS_PER_OPERATION`, which saves work if
    /// the model is expensive.
    const HAS_HEAD_START: bool = false;

    fn count(&self) -> usize;
    /// Returns the number of operations on an object.
    fn operations(&self, object: usize) -> usize;
    /// Returns whether there are enough operations to justify the cost of starting threads.
    fn are_many(&self) -> bool;
    fn begin(&'a self, object: usize) -> Progress<'a, Self::Refutation>;
    /// Returns a search of the same object in another sequence.
    fn rival(&'a self, object: usize) -> Box<dyn AnySearch + 'a>;
    fn refuted(&self, object: usize, search: &dyn AnySearch) -> Self::Refutation;
}

/// Steps of the first turn; most objects need no second one.
const FIRST_TURN: u64 = 5_000;
/// Only a turn of more steps than this adds a second search, because a shorter one is over before a thread
/// has started.
const RIVALS_FROM: u64 = 20_000;
/// A search that takes up to this many steps for each operation is making progress, and needs no rival.
const STEPS_PER_OPERATION: u64 = 20;

/// Returns the decision, and about how many steps the searches took.
pub(crate) fn decide<'a, C: Cases<'a>>(cases: &'a C, options: &Options) -> (Decision<C::Refutation>, u64) {
    let objects = (0..cases.count()).map(|_| Mutex::new(None)).collect::<Vec<_>>();
    let bytes = (0..cases.count()).map(|_| Default::default()).collect::<Vec<_>>();
    let scheduler = Scheduler { cases, options, objects, bytes, total_bytes: AtomicUsize::new(0) };
    let mut steps = 0;
    (scheduler.decide(&mut steps), steps)
}

struct Scheduler<'a, 'o, C: Cases<'a>> {
    cases: &'a C,
    options: &'o Options,
    objects: Vec<Mutex<Option<Progress<'a, C::Refutation>>>>,
    /// The memory that each search of each object uses.
    bytes: Vec<[AtomicUsize; 2]>,
    total_bytes: AtomicUsize,
}

impl<'a, C: Cases<'a>> Scheduler<'a, '_, C> {
    fn decide(self, spent: &mut u64) -> Decision<C::Refutation> {
        let mut open = (0..self.cases.count()).collect::<Vec<_>>();
        let mut left = self.options.steps.unwrap_or(u64::MAX);
        let mut turn = FIRST_TURN;
        while !open.is_empty() {
            let steps = turn.min(left / open.len() as u64);
            if steps == 0 {
                let limit = self.options.steps.unwrap_or(u64::MAX);
                return self.unknown(Why::Steps(limit));
            }

            let is_later = turn > FIRST_TURN;
            let used = match self.run(&open, steps, is_later) {
                Ok(used) => used,
                Err(Halt::Bound(why)) => return self.unknown(why),
                Err(Halt::Refuted(object)) => {
                    // How far the other objects came in this turn depends on the timing of threads, so the
                    // turn counts once, and in full.
                    *spent = spent.saturating_add(steps);
                    let progress = self.objects.into_iter().nth(object);
                    let progress = progress.and_then(|object| object.into_inner().expect(NOT_POISONED));
                    let Some(Progress::Refuted(refutation)) = progress else {
                        unreachable!("it was refuted in this turn")
                    };
                    return Decision::Refuted { object, refutation };
                }
            };

            *spent += used;
            left -= used.min(left);
            open.retain(|&object| {
                matches!(*self.objects[object].lock().expect(NOT_POISONED), Some(Progress::Searching(_)))
            });
            turn = turn.saturating_mul(10);
        }

        let orders = self.objects.into_iter().map(|object| match object.into_inner().expect(NOT_POISONED) {
            Some(Progress::Found(order)) => order,
            _ => unreachable!("no object is open"),
        });
        Decision::Found(orders.collect())
    }

    /// Gives each open object one turn, and returns how many steps they took.
    fn run(&self, open: &[usize], steps: u64, is_later: bool) -> Result<u64, Halt> {
        // Querying the number of cores takes as long as a short check, so a short turn skips it.
        let is_long = if open.len() > 1 { is_later || self.cases.are_many() } else { steps > RIVALS_FROM };
        let cores = if is_long { cores() } else { 1 };
        let turn = Turn {
            next: AtomicUsize::new(0),
            used: AtomicU64::new(0),
            halt: Mutex::new(None),
            open,
            steps,
            has_rivals: steps > RIVALS_FROM,
            has_idle_cores: open.len() < cores,
        };

        let workers = cores.min(open.len());
        if workers > 1 {
            thread::scope(|scope| {
                let workers = (0..workers).map(|_| scope.spawn(|| self.work(&turn))).collect::<Vec<_>>();
                for worker in workers {
                    worker.join().expect("a worker does not panic");
                }
            });
        } else {
            self.work(&turn);
        }

        if let Some(halt) = turn.halt.into_inner().expect(NOT_POISONED) {
            return Err(halt);
        }
        Ok(turn.used.into_inner())
    }

    fn work(&self, turn: &Turn<'_>) {
        loop {
            let index = turn.next.fetch_add(1, Ordering::Relaxed);
            let Some(&object) = turn.open.get(index) else { return };
            if turn.is_over(object) {
                return;
            }
            if let Err(halt) = self.turn_of(object, turn) {
                turn.stop(halt);
            }
        }
    }

    fn turn_of(&self, object: usize, turn: &Turn<'_>) -> Result<(), Halt> {
        let mut progress = self.objects[object].lock().expect(NOT_POISONED);
        let progress = progress.get_or_insert_with(|| self.cases.begin(object));
        if let Progress::Searching(searches) = progress {
            let is_hard = turn.steps / STEPS_PER_OPERATION > self.cases.operations(object) as u64;
            if turn.has_rivals && is_hard && searches.len() == 1 && !searches[0].runs_alone() {
                searches.push(self.cases.rival(object));
            }
            if let Some((winner, outcome)) = self.compete(object, searches, turn)? {
                *progress = match outcome {
                    Outcome::Found => Progress::Found(searches[winner].order()),
                    _ => Progress::Refuted(self.cases.refuted(object, &*searches[winner])),
                };
            }
        }

        match progress {
            Progress::Refuted(_) => Err(Halt::Refuted(object)),
            Progress::Found(_) => {
                for account in &self.bytes[object] {
                    self.record_bytes(account, 0);
                }
                Ok(())
            }
            Progress::Searching(_) => Ok(()),
        }
    }

    /// Continues the searches of an object. Returns the index and the outcome of the first that came to an
    /// end.
    fn compete(
        &self,
        object: usize,
        searches: &mut [Box<dyn AnySearch + 'a>],
        turn: &Turn<'_>,
    ) -> Result<Option<(usize, Outcome)>, Halt> {
        let is_decided = AtomicBool::new(false);
        let count = if searches[0].runs_alone() { 1 } else { searches.len() };
        let searches = &mut searches[..count];

        // Under a limit on the steps, a head start could leave none for the second search.
        if C::HAS_HEAD_START && count > 1 && self.options.steps.is_none() {
            let lost_at = STEPS_PER_OPERATION * self.cases.operations(object) as u64;
            let head_start = lost_at.saturating_sub(searches[0].steps());
            let (outcome, steps) = self.advance(object, 0, &mut *searches[0], head_start, turn, &is_decided);
            turn.used.fetch_add(steps, Ordering::Relaxed);
            if let Some(outcome) = outcome? {
                return Ok(Some((0, outcome)));
            }
        }

        match searches {
            [first, second] if turn.has_idle_cores => {
                self.compete_in_parallel(object, &mut **first, &mut **second, turn)
            }
            _ => {
                for (index, search) in searches.iter_mut().enumerate() {
                    let (outcome, steps) =
                        self.advance(object, index, &mut **search, turn.steps, turn, &is_decided);
                    turn.used.fetch_add(steps, Ordering::Relaxed);
                    if let Some(outcome) = outcome? {
                        return Ok(Some((index, outcome)));
                    }
                }
                Ok(None)
            }
        }
    }

    /// Continues two searches on a thread each. The first never stops for the second, so that the result does
    /// not depend on the timing of the threads.
    fn compete_in_parallel(
        &self,
        object: usize,
        first: &mut dyn AnySearch,
        second: &mut dyn AnySearch,
        turn: &Turn<'_>,
    ) -> Result<Option<(usize, Outcome)>, Halt> {
        let is_decided = AtomicBool::new(false);
        let ((first_outcome, first_steps), (second_outcome, second_steps)) = thread::scope(|scope| {
            let rival = scope.spawn(|| self.advance(object, 1, second, turn.steps, turn, &is_decided));
            let (outcome, steps) = self.advance(object, 0, first, turn.steps, turn, &AtomicBool::new(false));
            is_decided.store(matches!(outcome, Ok(Some(_))), Ordering::Relaxed);
            ((outcome, steps), rival.join().expect("a search does not panic"))
        });

        turn.used.fetch_add(first_steps, Ordering::Relaxed);
        if let Some(outcome) = first_outcome? {
            // The steps of the second search depend on the timing of threads, so they must not count.
            return Ok(Some((0, outcome)));
        }
        turn.used.fetch_add(second_steps, Ordering::Relaxed);
        Ok(second_outcome?.map(|outcome| (1, outcome)))
    }

    /// Continues one search for `steps` at most. Returns its outcome, if it ended, and the steps that it
    /// took.
    fn advance(
        &self,
        object: usize,
        index: usize,
        search: &mut dyn AnySearch,
        steps: u64,
        turn: &Turn<'_>,
        is_decided: &AtomicBool,
    ) -> (Result<Option<Outcome>, Halt>, u64) {
        let since = search.steps();
        let mut bound = None;
        let outcome = run_while(search, steps, &mut |bytes| {
            bound = self.options.exceeded(self.record_bytes(&self.bytes[object][index], bytes));
            bound.is_none() && !turn.is_over(object) && !is_decided.load(Ordering::Relaxed)
        });

        let result = match (bound, outcome) {
            (Some(why), _) => Err(Halt::Bound(why)),
            (None, Outcome::OutOfSteps) => Ok(None),
            (None, outcome) => Ok(Some(outcome)),
        };
        (result, search.steps() - since)
    }

    /// Notes how many bytes one search holds, and returns how many all hold together.
    fn record_bytes(&self, account: &AtomicUsize, bytes: usize) -> usize {
        // The wrapping arithmetic also covers a search that shrank: adding `change` then subtracts.
        let change = bytes.wrapping_sub(account.swap(bytes, Ordering::Relaxed));
        self.total_bytes.fetch_add(change, Ordering::Relaxed).wrapping_add(change)
    }

    fn unknown(self, why: Why) -> Decision<C::Refutation> {
        let mut stuck = Vec::new();
        let mut furthest = Vec::new();
        for (number, object) in self.objects.into_iter().enumerate() {
            if let Some(Progress::Searching(searches)) = object.into_inner().expect(NOT_POISONED) {
                stuck.extend(searches[0].stuck().map(|operation| (number, operation)));
                let latest = searches.iter().filter_map(|search| search.furthest()).max();
                furthest.extend(latest.map(|operation| (number, operation)));
            }
        }
        Decision::Unknown { why, stuck, furthest }
    }
}

fn cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

const NOT_POISONED: &str = "no worker panicked";

/// Why a turn ends before all objects had theirs.
enum Halt {
    Refuted(usize),
    Bound(Why),
}

/// The state that the worker threads share during one turn.
struct Turn<'t> {
    /// The index in `open` of the next object that a worker takes.
    next: AtomicUsize,
    /// The steps that all searches have taken in this turn.
    used: AtomicU64,
    halt: Mutex<Option<Halt>>,
    /// The undecided objects. Each of their searches gets `steps` steps.
    open: &'t [usize],
    steps: u64,
    has_rivals: bool,
    has_idle_cores: bool,
}

impl Turn<'_> {
    /// Returns whether nothing that this object does can matter any more: an earlier one is refuted, or a
    /// bound is reached.
    fn is_over(&self, object: usize) -> bool {
        match *self.halt.lock().expect(NOT_POISONED) {
            Some(Halt::Refuted(refuted)) => refuted < object,
            Some(Halt::Bound(_)) => true,
            None => false,
        }
    }

    /// Records why the turn ends. A refutation wins over a bound, and a lower object over a higher one,
    /// whichever thread came first.
    fn stop(&self, halt: Halt) {
        let mut known = self.halt.lock().expect(NOT_POISONED);
        let is_better = match (&*known, &halt) {
            (None, _) => true,
            (Some(Halt::Refuted(known)), Halt::Refuted(new)) => new < known,
            (Some(Halt::Bound(_)), Halt::Refuted(_)) => true,
            (Some(_), Halt::Bound(_)) => false,
        };
        if is_better {
            *known = Some(halt);
        }
    }
}
