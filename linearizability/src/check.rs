//! The check of a history: its objects one by one, and the answer for all of them.
use crate::{
    History, Options, Verdict,
    blocks::{self, Begun},
    constant,
    explain::{first, prefix_before, unexplained},
    fast::{self, Operations, Shortcut},
    function::Function,
    hash::FastSet,
    history::{Answer, Class, Packed},
    model::AnyObject,
    objects::{self, Object},
    search::{
        Sequence,
        start::{Problem, searches},
        turns::{self, AnySearch, Cases, Decision, Progress},
    },
    ties,
};

/// Is this history linearizable?
pub fn check(history: &History, options: &Options) -> Verdict {
    let options = &options.started();
    if history.is_constant() {
        return constant::check(history);
    }
    if history.has_ties() { ties::check(history, options) } else { check_as_timed(history, options) }
}

/// Checks a history by its times alone: ties are ignored, and equal times count as concurrent.
pub(crate) fn check_as_timed(history: &History, options: &Options) -> Verdict {
    let objects = Objects::of(history);
    match turns::decide(&objects, options) {
        Decision::Found(orders) => {
            let call = |number: u32| history.packed()[number as usize].call;
            Verdict::Linearizable { order: objects::merged(&objects.objects, &orders, call) }
        }
        Decision::Refuted { object, refutation } => {
            let object = &objects.objects[object];
            let found = unexplained(history, object, refutation);
            Verdict::NotLinearizable(Box::new(match options.explain {
                true => first::violation(history, object, found.counterexample, options),
                false => found,
            }))
        }
        Decision::Unknown { why, stuck } => {
            let prefix = |&(object, stuck): &(usize, u32)| {
                let object: &Object = &objects.objects[object];
                prefix_before(history, object, stuck, &options.with_reserve())
            };
            Verdict::Unknown { why, prefix: stuck.iter().flat_map(prefix).collect() }
        }
    }
}

/// A linearization, if one is found within the bounds.
pub(crate) fn linearization(history: &History, options: &Options) -> Option<Vec<usize>> {
    match check(history, &options.clone().explain(false)) {
        Verdict::Linearizable { order } => Some(order),
        _ => None,
    }
}

impl Refutation {
    /// Makes a refutation from operations without a linearization. The last one counts as stuck, because only a search could tell exactly.
    pub(crate) fn of(mut core: Vec<u32>) -> Self {
        let stuck = *core.last().expect("nothing at all is linearizable");
        core.sort_unstable();
        Refutation { core, stuck, states: Vec::new() }
    }
}

/// The objects of a history, with their model.
struct Objects<'a> {
    history: &'a History,
    model: AnyObject,
    objects: Vec<Object>,
}

/// What is known of an object that has no linearization.
pub(crate) struct Refutation {
    /// Operations that have no linearization, numbered within the object, in the order of their calls.
    pub(crate) core: Vec<u32>,
    /// The one of them that a search could not get past, and the states in which it was tried.
    pub(crate) stuck: u32,
    pub(crate) states: Vec<String>,
}

impl<'a> Objects<'a> {
    fn of(history: &'a History) -> Self {
        Objects { history, model: history.model(), objects: objects::split(history) }
    }

    /// The operations that were called before `stuck` returned. One that returned later may have seen later operations, which are missing
    /// here. So it is left out if it changes nothing, or if it found a value that nobody had put there by then.
    fn called_by(&self, object: usize, stuck: u32) -> Vec<u32> {
        let operations = Operations::of(self.history, &self.objects[object]);
        let end = operations.get(stuck).returned;
        let called = operations.iter().take_while(|(_, operation)| operation.call <= end);
        let mut put = FastSet::from_iter([self.history.initial_symbol()]);
        for (_, Packed { class, .. }) in called.clone() {
            match class.function {
                // Appends and increments make values that no operation names, so nothing can be left out.
                function if function == Function::Append || function.counts() => {
                    return called.map(|(local, _)| local).collect();
                }
                Function::Cas => put.insert(class.arguments[1]),
                _ => put.insert(class.arguments[0]),
            };
        }
        let found = |class: &Class| match (class.function, class.answer) {
            (Function::Cas, _) => Some(class.arguments[0]),
            (Function::Deq | Function::Pop | Function::DeleteMin, Answer::Value(taken)) => Some(taken),
            _ => None,
        };
        let may_matter = |(_, operation): &(u32, &Packed)| {
            let is_late = operation.returned > end && !operation.is_open();
            let class = &operation.class;
            !is_late || !class.only_reads() && found(class).is_none_or(|found| put.contains(&found))
        };
        called.filter(may_matter).map(|(local, _)| local).collect()
    }

    fn problem(&self, object: usize) -> Problem<'_> {
        self.objects[object].task(self.history).problem(&self.model)
    }

    fn begin_search(&'a self, object: usize) -> Progress<'a, Refutation> {
        let plain = move || self.problem(object).search(Sequence::EarliestReturn);
        if self.history.data_type().is_register() {
            match blocks::begin(self.history, &self.objects[object], Box::new(plain)) {
                Some(Begun::Searching(search)) => return Progress::Searching(vec![search]),
                Some(Begun::Refuted(core)) => return Progress::Refuted(Refutation::of(core)),
                None => {}
            }
        }
        Progress::Searching(searches(move || self.problem(object)))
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

    fn are_many(&self) -> bool {
        self.history.len() > 20_000
    }

    fn begin(&'a self, object: usize) -> Progress<'a, Refutation> {
        match fast::judge(self.history, &self.objects[object]) {
            Shortcut::Order(order) => Progress::Found(order),
            Shortcut::Core(core) => Progress::Refuted(Refutation::of(core)),
            Shortcut::DoesNotApply => self.begin_search(object),
        }
    }

    fn rival(&'a self, object: usize) -> Box<dyn AnySearch + 'a> {
        self.problem(object).search(Sequence::EarliestCall)
    }

    fn refuted(&self, object: usize, search: &dyn AnySearch) -> Refutation {
        let stuck = search.stuck().expect("an exhausted search stopped at a return");
        if let Some(core) = search.core() {
            return Refutation { core, stuck, states: search.states_when_stuck() };
        }
        Refutation { core: self.called_by(object, stuck), stuck, states: search.states_when_stuck() }
    }
}
