//! Checks a history in stages. Each stage decides what it can:
//!
//! 1. [`constant`]: objects that are only read.
//! 2. [`ties`]: if a client calls at the very time of its last response, the times are refined to keep that
//!    client's order, and the stages below run on the result.
//! 3. [`fast`]: a shortcut without a search, where no value was put in twice, or a bank has a wrong total.
//!    From here on each object is checked by itself.
//! 4. [`blocks`]: a search over writes together with their reads, where most values of a register were
//!    written once.
//! 5. [`search`](crate::search): the general search, which hands over to a [`specialized`] one if it stalls.
//!
//! `blocks` could also decide what the shortcuts in `fast` decide for registers and appended texts, but it
//! takes several times as long.
use crate::{
    History, Options, Verdict, Violation, Why,
    blocks::{self, Begun},
    constant, drain,
    explain::{first, prefix_before, unexplained},
    fast::{self, Operations, Shortcut},
    model::AnyObject,
    objects::{self, Object},
    refutation::{Refutation, called_by},
    search::{
        Sequence,
        start::{Problem, searches},
        turns::{self, AnySearch, Cases, Decision, Progress},
    },
    specialized, ties,
};

/// Checks whether a history is linearizable.
pub fn check(history: &History, options: &Options) -> Verdict {
    check_how_far(history, options).verdict
}

/// A verdict, and the progress of an undecided check.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Checked {
    /// The result of [`check`].
    pub verdict: Verdict,
    /// The operation at which the search reached a bound. With several objects, it is the one that was called
    /// first. `None` if the history was decided, or if the search does not proceed in time order.
    pub reached: Option<usize>,
}

impl From<Verdict> for Checked {
    fn from(verdict: Verdict) -> Self {
        Checked { verdict, reached: None }
    }
}

/// Runs [`check`], and also reports how far the search got if it reached a bound.
pub fn check_how_far(history: &History, options: &Options) -> Checked {
    let options = &options.started();
    if history.is_constant() {
        return constant::check(history).into();
    }
    let checked =
        if history.has_ties() { ties::check(history, options) } else { check_as_timed(history, options) };
    if history.has_overlapped_drain()
        && let Verdict::Linearizable { order } = &checked.verdict
        && let Some(verdict) = drain::check(history, order)
    {
        return verdict.into();
    }
    checked
}

/// Checks a history by its times alone: ties are ignored, and equal times count as concurrent.
pub(crate) fn check_as_timed(history: &History, options: &Options) -> Checked {
    let objects = Objects::of(history);
    let (decision, steps) = turns::decide(&objects, options);

    let call = |number: u32| history.packed()[number as usize].call;
    let mut reached = None;
    let verdict = match decision {
        Decision::Found(orders) => {
            Verdict::Linearizable { order: objects::merged(&objects.objects, &orders, call) }
        }
        Decision::Refuted { object, refutation } => {
            let object = &objects.objects[object];
            let found = unexplained(history, object, refutation);
            let violation = if options.explain {
                first::violation(history, object, found, steps, options)
            } else {
                found
            };
            Verdict::NotLinearizable(Box::new(violation))
        }
        Decision::Unknown { why, stuck, furthest } => {
            let numbers =
                furthest.iter().map(|&(object, local)| objects.objects[object].operations[local as usize]);
            reached = numbers.min_by_key(|&number| call(number)).map(|number| number as usize);
            let prefix = |&(object, stuck): &(usize, u32)| {
                let object: &Object = &objects.objects[object];
                prefix_before(history, object, stuck, &options.with_reserve())
            };
            Verdict::Unknown { why, prefix: stuck.iter().flat_map(prefix).collect() }
        }
    };
    Checked { verdict, reached }
}

/// Checks a history by its times alone, without minimizing or explaining a violation. Returns the violation
/// if there is one, or the bound that was reached, together with the number of steps taken.
pub(crate) fn refute(history: &History, options: &Options) -> (Result<Option<Violation>, Why>, u64) {
    let objects = Objects::of(history);
    let (decision, steps) = turns::decide(&objects, options);
    let found = match decision {
        Decision::Found(_) => Ok(None),
        Decision::Refuted { object, refutation } => {
            Ok(Some(unexplained(history, &objects.objects[object], refutation)))
        }
        Decision::Unknown { why, .. } => Err(why),
    };
    (found, steps)
}

/// The objects of a history, with their model.
struct Objects<'a> {
    history: &'a History,
    model: AnyObject,
    objects: Vec<Object>,
}

impl<'a> Objects<'a> {
    fn of(history: &'a History) -> Self {
        Objects { history, model: AnyObject::of(history), objects: objects::split(history) }
    }

    fn problem(&self, object: usize) -> Problem<'_> {
        self.objects[object].task(self.history).problem(&self.model)
    }
}

impl<'a> Cases<'a> for Objects<'a> {
    type Refutation = Refutation;

    fn count(&self) -> usize {
        self.objects.len()
    }

    fn operations(&self, object: usize) -> usize {
        self.objects[object].operations.len()
    }

    /// Returns whether the history is large enough to be worth several threads.
    fn are_many(&self) -> bool {
        self.history.len() > 20_000
    }

    /// Runs the stages for one object.
    fn begin(&'a self, number: usize) -> Progress<'a, Refutation> {
        let history = self.history;
        let object = &self.objects[number];
        match fast::try_decide(history, object) {
            Shortcut::Order(order) => return Progress::Found(order),
            Shortcut::Core(core) => return Progress::Refuted(Refutation::of(core)),
            Shortcut::DoesNotApply => {}
        }

        let problem = move || self.problem(number);
        if history.data_type().is_register() {
            match blocks::begin(history, object, Box::new(move || problem().search(Sequence::EarliestReturn)))
            {
                Some(Begun::Searching(search)) => return Progress::Searching(vec![search]),
                Some(Begun::Refuted(core)) => return Progress::Refuted(Refutation::of(core)),
                None => {}
            }
        }

        let mut searches = searches(problem);
        let first = specialized::backed(searches.remove(0), Operations::of(history, object));
        searches.insert(0, first);
        Progress::Searching(searches)
    }

    /// Returns a second search, which tries the operations in another order.
    fn rival(&'a self, object: usize) -> Box<dyn AnySearch + 'a> {
        self.problem(object).search(Sequence::EarliestCall)
    }

    fn refuted(&self, object: usize, search: &dyn AnySearch) -> Refutation {
        let stuck = search.stuck().expect("an exhausted search stopped at a return");
        let core = search
            .core()
            .unwrap_or_else(|| called_by(Operations::of(self.history, &self.objects[object]), stuck));
        Refutation { core, stuck, states: search.states_when_stuck() }
    }
}
