//! The check for user-defined models.
//!
//! It uses the same search and bounds as the built-in types, but not their polynomial algorithms.
//! [`Model::object`] partitions the operations, and [`Model::is_read_only`] marks those that the search can
//! linearize eagerly.
//!
//! A *tie* is a call at the very time of the same client's last response. Each client's program order holds
//! across ties.
use std::{borrow::Cow, collections::BTreeMap};

use crate::{
    HistoryError, Model, Options, OrderError, Verdict, Why,
    hash::{FastMap, FastSet},
    history::{Clock, Span},
    objects::merged,
    refutation::Refutation,
    search::{
        Sequence,
        start::{Problem, searches},
        transitions::Transitions,
        turns::{self, AnySearch, Cases, Decision, Progress},
        window::Interval,
    },
    sessions::{CustomOp, search_in_time},
    sort,
    ties::{self, Tied},
};

pub(crate) mod explain;

/// One operation of one client on an object that a [`Model`] describes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Call<Op, Output> {
    /// The client that called. A client has one operation at a time, so it needs a new id after a call
    /// without a response.
    pub client: u64,
    /// When it was called, in any unit.
    pub call: u64,
    /// The request.
    pub op: Op,
    /// The time of the response, on the same clock, and the response itself; `None` if there never was one.
    pub returned: Option<(u64, Output)>,
}

/// Checks whether calls are linearizable with respect to a model. The verdict identifies operations by their
/// indices in `calls`.
///
/// ```
/// # use synod_linearizability_core as synod_linearizability;
/// use synod_linearizability::{Call, Model, Options, Verdict, check_model, verify_model};
///
/// /// Allocates numbers below 3, in any order.
/// struct Pool;
/// impl Model for Pool {
///     type Op = ();
///     type Output = u8;
///     type State = Vec<u8>;
///     fn initial(&self) -> Vec<u8> {
///         vec![0, 1, 2]
///     }
///     fn step(&self, free: &Vec<u8>, _: &(), output: Option<&u8>, next: &mut Vec<Vec<u8>>) {
///         for taken in free.iter().filter(|number| output.is_none_or(|output| output == *number)) {
///             next.push(free.iter().copied().filter(|number| number != taken).collect());
///         }
///     }
/// }
///
/// let take = |client, call, number| Call { client, call, op: (), returned: Some((call + 1, number)) };
/// let calls = [take(1, 0, 2), take(2, 0, 0)];
/// let Verdict::Linearizable { order } = check_model(&Pool, &calls, &Options::default())? else { panic!() };
/// verify_model(&Pool, &calls, &order).expect("an independent check");
///
/// let twice = [take(1, 0, 2), take(2, 5, 2)];
/// let verdict = check_model(&Pool, &twice, &Options::default())?;
/// assert!(matches!(verdict, Verdict::NotLinearizable(violation) if violation.stuck == 1));
/// # Ok::<(), synod_linearizability::HistoryError>(())
/// ```
///
/// The reason of a violation names the wrong response, and the state that the other operations lead to. The
/// counterexample keeps every earlier operation on that object that is not [read-only](Model::is_read_only),
/// because a correct response could look wrong without one. So print the reason and `calls[violation.stuck]`,
/// or let a [`Recorder`](crate::Recorder) take the calls and print the nearest ones.
///
/// # Errors
/// Fails if an operation returns before its call, or a client has two operations at once. Errors call
/// operation `i` line `i + 1`.
pub fn check_model<M>(
    model: &M,
    calls: &[Call<M::Op, M::Output>],
    options: &Options,
) -> Result<Verdict, HistoryError>
where
    M: Model + Sync,
    M::Op: Send + Sync,
    M::Output: Send + Sync,
    M::State: Send,
{
    let options = &options.started();
    let has_ties = well_formed(calls)?;
    let history = Calls { model, calls: calls.into() };
    Ok(if has_ties { ties::check(&history, options).verdict } else { history.check_as_timed(options) })
}

/// The calls, possibly with adjusted times.
struct Calls<'a, M: Model> {
    model: &'a M,
    calls: Cow<'a, [Call<M::Op, M::Output>]>,
}

impl<M: Model<Op: Send + Sync, Output: Send + Sync, State: Send> + Sync> Tied for Calls<'_, M> {
    fn spans(&self) -> Vec<Span> {
        self.calls.iter().map(Call::span).collect()
    }

    fn retimed(&self, times: &[(u64, u64)], _: Clock) -> Self {
        let retimed = self.calls.iter().zip(times).map(|(call, &(called, returned))| Call {
            call: called,
            returned: call.returned.as_ref().map(|(_, output)| (returned, output.clone())),
            ..call.clone()
        });
        Calls { model: self.model, calls: retimed.collect() }
    }

    fn check_as_timed(&self, options: &Options) -> Verdict {
        let model = self.model;
        let calls = &*self.calls;
        let custom = Custom { model, calls, objects: split(model, calls) };
        match turns::decide(&custom, options).0 {
            Decision::Found(orders) => {
                let call = |number: u32| calls[number as usize].call;
                Verdict::Linearizable { order: merged(&custom.objects, &orders, call) }
            }
            Decision::Refuted { object, refutation: (refutation, steps) } => {
                Verdict::NotLinearizable(Box::new(custom.violation(object, &refutation, steps, options)))
            }
            Decision::Unknown { why, .. } => Verdict::Unknown { why, prefix: Vec::new() },
        }
    }

    fn check_in_turn(&self, near: &[usize], options: &Options) -> Verdict {
        let model = self.model;
        let calls = &*self.calls;
        let custom = Custom { model, calls, objects: split(model, calls) };
        match custom.order_in_turn(near, options) {
            Ok(Some(order)) => Verdict::Linearizable { order },
            Ok(None) => Verdict::NotLinearizable(Box::new(custom.violation_in_turn(options))),
            Err(why) => Verdict::Unknown { why, prefix: Vec::new() },
        }
    }
}

impl<Op, Output> Call<Op, Output> {
    fn span(&self) -> Span {
        let returned = self.returned.as_ref().map_or(u64::MAX, |(at, _)| *at);
        Span { client: self.client, call: self.call, returned }
    }
}

/// Finds two operations of one client that the order reverses.
fn out_of_turn<Op, Output>(calls: &[Call<Op, Output>], order: &[usize]) -> Option<(usize, usize)> {
    let mut latest = FastMap::<u64, usize>::default();
    order.iter().find_map(|&number| {
        let later = latest.insert(calls[number].client, number)?;
        let turn = |number: usize| calls[number].span().turn(number);
        (turn(number) < turn(later)).then_some((later, number))
    })
}

/// Verifies that `order` is a linearization of these calls. It shares no code with the search, and takes
/// linear time, apart from the branches of a nondeterministic model.
///
/// # Errors
/// Returns the first defect of the order.
pub fn verify_model<M: Model>(
    model: &M,
    calls: &[Call<M::Op, M::Output>],
    order: &[usize],
) -> Result<(), OrderError> {
    let mut is_in_order = vec![false; calls.len()];
    let mut latest: Option<usize> = None;
    let mut states = BTreeMap::<u64, Vec<M::State>>::new();
    for &number in order {
        let call = calls.get(number).ok_or(OrderError::NoSuchOperation(number))?;
        if std::mem::replace(&mut is_in_order[number], true) {
            return Err(OrderError::Twice(number));
        }

        // The operation must not have returned before an earlier one of the order was called.
        if let (Some(later), Some((at, _))) = (latest, &call.returned)
            && *at < calls[later].call
        {
            return Err(OrderError::TooEarly { later, earlier: number });
        }
        if latest.is_none_or(|latest| calls[latest].call < call.call) {
            latest = Some(number);
        }

        let before = states.entry(model.object(&call.op)).or_insert_with(|| vec![model.initial()]);
        let output = call.returned.as_ref().map(|(_, output)| output);
        let mut after = Vec::new();
        for state in before.iter() {
            model.step(state, &call.op, output, &mut after);
        }
        if after.is_empty() {
            return Err(OrderError::WrongAnswer(number));
        }
        // Branches that meet again would otherwise double the states at each step.
        if after.len() > 1 {
            after = FastSet::from_iter(after).into_iter().collect();
        }
        *before = after;
    }

    let missing = (0..calls.len()).find(|&number| !is_in_order[number] && calls[number].returned.is_some());
    match (missing, out_of_turn(calls, order)) {
        (Some(number), _) => Err(OrderError::Missing(number)),
        (None, Some((later, earlier))) => Err(OrderError::OutOfTurn { later, earlier }),
        (None, None) => Ok(()),
    }
}

/// Returns each object's operations, in call order.
fn split<M: Model>(model: &M, calls: &[Call<M::Op, M::Output>]) -> Vec<Vec<u32>> {
    let mut objects = BTreeMap::<u64, Vec<u32>>::new();
    for (number, call) in (0..).zip(calls) {
        // A read without a response makes no difference, so it is left out.
        if call.returned.is_some() || !model.is_read_only(&call.op, None) {
            objects.entry(model.object(&call.op)).or_default().push(number);
        }
    }

    let mut objects = objects.into_values().collect::<Vec<_>>();
    for object in &mut objects {
        sort::by_number(object, |&number| calls[number as usize].call);
    }
    objects
}

/// Checks the times of each client's operations. Returns whether some client called at the very time of its
/// last response.
pub(crate) fn well_formed<Op, Output>(calls: &[Call<Op, Output>]) -> Result<bool, HistoryError> {
    let mut numbers = (0..calls.len()).collect::<Vec<_>>();
    sort::by_key(&mut numbers, |&number| (calls[number].client, calls[number].span().turn(number)));

    let mut has_ties = false;
    for (&number, next) in numbers.iter().zip(numbers.iter().skip(1).map(Some).chain([None])) {
        let Call { client, call, returned, .. } = &calls[number];
        let client = *client;
        let line = number + 1;
        if let Some((at, _)) = returned
            && at < call
        {
            return Err(HistoryError::ReturnBeforeCall { line, client, call: *call, returned: *at });
        }

        let Some(next) = next.filter(|next| calls[**next].client == client) else { continue };
        let call = calls[*next].call;
        let next = next + 1;
        match returned {
            None => {
                return Err(HistoryError::CallAfterGivingUp { line: next, client, call, other: line });
            }
            Some((until, _)) if *until > call => {
                return Err(HistoryError::Overlap { line: next, client, call, other: line, until: *until });
            }
            Some((until, _)) => has_ties |= *until == call,
        }
    }
    Ok(has_ties)
}

/// The calls with their model. `objects` lists the indices of each object's calls.
struct Custom<'a, M: Model> {
    model: &'a M,
    calls: &'a [Call<M::Op, M::Output>],
    objects: Vec<Vec<u32>>,
}

type Classes<M> = Vec<(<M as Model>::Op, Option<<M as Model>::Output>)>;

impl<'a, M: Model<Op: Send, Output: Send, State: Send> + Sync> Custom<'a, M> {
    /// Returns the input of a search: the interval of each operation, and the classes that the intervals
    /// refer to.
    fn task(&self, operations: &[u32]) -> (Vec<Interval>, Classes<M>) {
        let mut numbers = FastMap::<(&M::Op, Option<&M::Output>), u32>::default();
        let mut intervals = Vec::with_capacity(operations.len());
        let mut classes = Vec::new();
        for &number in operations {
            let Call { op, call, returned, .. } = &self.calls[number as usize];
            let output = returned.as_ref().map(|(_, output)| output);
            let class = *numbers.entry((op, output)).or_insert_with(|| {
                classes.push((op.clone(), output.cloned()));
                classes.len() as u32 - 1
            });
            intervals.push(Interval { call: *call, returned: returned.as_ref().map(|(at, _)| *at), class });
        }
        (intervals, classes)
    }

    fn problem(&self, operations: &[u32]) -> Problem<'a> {
        let (intervals, classes) = self.task(operations);
        Problem::new(&intervals, Transitions::new(self.model, classes))
    }

    /// Looks for an order that respects real time, and the order of each client even where its times are
    /// equal.
    fn order_in_turn(&self, near: &[usize], options: &Options) -> Result<Option<Vec<usize>>, Why> {
        let mut asked = Vec::new();
        let mut classes = Vec::new();
        for (object, operations) in (0..).zip(&self.objects) {
            let (intervals, of_object) = self.task(operations);
            asked.extend(operations.iter().zip(intervals).map(|(&number, interval)| {
                let span = self.calls[number as usize].span();
                CustomOp { number, span, object, class: interval.class }
            }));
            classes.push(of_object);
        }
        let transitions = |object: u32| Transitions::new(self.model, classes[object as usize].clone());
        search_in_time(&asked, near, classes.len(), transitions, options)
    }
}

impl<'a, M: Model<Op: Send + Sync, Output: Send + Sync, State: Send> + Sync> Cases<'a> for Custom<'a, M> {
    /// The refutation, and the number of steps that the search took.
    type Refutation = (Refutation, u64);
    const HAS_HEAD_START: bool = true;

    fn count(&self) -> usize {
        self.objects.len()
    }

    fn operations(&self, object: usize) -> usize {
        self.objects[object].len()
    }

    /// Returns whether the history is large enough to be worth several threads.
    fn are_many(&self) -> bool {
        self.calls.len() > 20_000
    }

    fn begin(&'a self, object: usize) -> Progress<'a, Self::Refutation> {
        Progress::Searching(searches(move || self.problem(&self.objects[object])))
    }

    /// Returns a second search, which tries the operations in another order.
    fn rival(&'a self, object: usize) -> Box<dyn AnySearch + 'a> {
        self.problem(&self.objects[object]).search(Sequence::EarliestCall)
    }

    fn refuted(&self, object: usize, search: &dyn AnySearch) -> Self::Refutation {
        let operations = &self.objects[object];
        let stuck = search.stuck().expect("an exhausted search stopped at a return");
        let call = |local: u32| &self.calls[operations[local as usize] as usize];
        let end = call(stuck).returned.as_ref().map_or(u64::MAX, |(at, _)| *at);

        // A read that returned later may have seen operations that were called later.
        let is_late_read = |local: &u32| {
            let Call { op, returned, .. } = call(*local);
            returned
                .as_ref()
                .is_some_and(|(at, output)| *at > end && self.model.is_read_only(op, Some(output)))
        };
        let called = (0..operations.len() as u32).take_while(|&local| call(local).call <= end);
        let core = called.filter(|local| !is_late_read(local)).collect();
        (Refutation { core, stuck, states: search.states_when_stuck() }, search.steps())
    }
}
