//! A stateright model of the linearizability checker: on every small history, the search accepts exactly when
//! the definition does.
//!
//! A state is a history of registers, and an action adds a call or a return with any response, right or
//! wrong. Every state is checked, so each call also occurs unanswered. The properties run the real
//! `wgl::linearize` and `check_model`.
//!
//! `tla/linearizability` specifies the same search, and `linearizability/mutants/wgl.toml` has the bugs that
//! this model must catch.
//!
//! The plain search is checked on every history with up to four calls, or three with equal times, and the
//! fast search with one call fewer.
use stateright::{Checker, Model, Property};
use synod_linearizability::{self as linearizability, Options, Verdict, check_model, wgl};

use self::Request::{FlakyWrite, Read, Write};

/// A register's number, and what is asked of it.
type Op = (usize, Request);
/// Only the response of a read has a value.
type Call = linearizability::Call<Op, Option<u8>>;

const EACH_REQUEST: &[Op] =
    &[(0, Read), (0, Write(0)), (0, Write(1)), (0, FlakyWrite(0)), (0, FlakyWrite(1))];
const READ_AND_WRITE: &[Op] = &[(0, Read), (0, Write(1))];

#[test]
fn all_histories_of_two_calls() {
    assert_holds(Histories { max_calls: 2, ops: EACH_REQUEST, has_ties: true, checks_fast: true }, 1_352);
}

#[test]
#[ignore = "slow"]
fn all_histories_of_three_calls() {
    assert_holds(Histories { max_calls: 3, ops: EACH_REQUEST, has_ties: false, checks_fast: true }, 7_200);
}

#[test]
#[ignore = "slow"]
fn all_histories_of_four_calls() {
    assert_holds(
        Histories { max_calls: 4, ops: READ_AND_WRITE, has_ties: false, checks_fast: false },
        16_861,
    );
}

#[test]
#[ignore = "slow"]
fn all_histories_with_equal_times() {
    assert_holds(Histories { max_calls: 3, ops: READ_AND_WRITE, has_ties: true, checks_fast: false }, 20_629);
}

#[test]
fn all_histories_of_two_registers() {
    let ops = &[(0, Read), (0, Write(1)), (1, Read), (1, Write(1))];
    assert_holds(Histories { max_calls: 2, ops, has_ties: true, checks_fast: true }, 1_249);
}

/// Explores the whole model, which must keep its invariants, reach its goals, and have this many states.
#[track_caller]
fn assert_holds(model: Histories, states: usize) {
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), states);
}

/// All histories within these bounds.
struct Histories {
    max_calls: usize,
    ops: &'static [Op],
    /// Whether events may have equal times. Only then does it matter who calls, so otherwise each call has a
    /// new client.
    has_ties: bool,
    /// Whether the fast search runs too. It explains each violation, which takes too long for the largest
    /// bounds.
    checks_fast: bool,
}

#[derive(Clone, Debug, PartialEq)]
enum Event {
    Call { time: u64, client: u64, op: Op },
    Return { time: u64, index: usize, output: Option<u8> },
}

impl Model for Histories {
    type State = Vec<Call>;
    type Action = Event;

    fn init_states(&self) -> Vec<Vec<Call>> {
        vec![Vec::new()]
    }

    fn actions(&self, calls: &Vec<Call>, events: &mut Vec<Event>) {
        let now = calls.iter().map(|call| call.returned.map_or(call.call, |(time, _)| time)).max();
        let later = now.map_or(0, |now| now + 1);

        let tied = if self.has_ties { now } else { None };
        for time in tied.into_iter().chain([later]) {
            for client in self.callers(calls) {
                events.extend(self.ops.iter().map(|&op| Event::Call { time, client, op }));
            }
            for index in (0..calls.len()).filter(|&index| calls[index].returned.is_none()) {
                let outputs: &[_] = if calls[index].op.1 == Read { &[Some(0), Some(1)] } else { &[None] };
                events.extend(outputs.iter().map(|&output| Event::Return { time, index, output }));
            }
        }
    }

    fn next_state(&self, calls: &Vec<Call>, event: Event) -> Option<Vec<Call>> {
        let mut calls = calls.clone();
        match event {
            Event::Call { time, client, op } => calls.push(Call { client, call: time, op, returned: None }),
            Event::Return { time, index, output } => calls[index].returned = Some((time, output)),
        }
        Some(calls)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("WGL agrees with the definition", |_, calls| match search(calls) {
                Some(order) => is_linearization(calls, &order),
                None => !is_linearizable(calls),
            }),
            Property::<Self>::always("the fast search agrees with the definition", |model, calls| {
                !model.checks_fast || fast_search_is_right(calls)
            }),
            Property::<Self>::sometimes("a legal order goes against time", |_, calls| {
                search(calls).is_none() && is_legal(calls, &Vec::from_iter((0..calls.len()).rev()), INITIAL)
            }),
            Property::<Self>::sometimes("a later call takes effect first", |_, calls| {
                search(calls).is_some_and(|order| !order.is_sorted())
            }),
            Property::<Self>::sometimes("an unanswered call must take effect", |_, calls| {
                let answered = Vec::from_iter(calls.iter().filter(|call| call.returned.is_some()).cloned());
                search(calls).is_some() && search(&answered).is_none()
            }),
        ]
    }
}

impl Histories {
    /// Returns the clients that may make the next call.
    fn callers(&self, calls: &[Call]) -> Vec<u64> {
        if calls.len() == self.max_calls {
            return Vec::new();
        }

        let new = calls.iter().map(|call| call.client + 1).max().unwrap_or(0);
        let is_idle = |client| calls.iter().all(|call| call.client != client || call.returned.is_some());
        (0..new).filter(|&client| self.has_ties && is_idle(client)).chain([new]).collect()
    }
}

fn search(calls: &[Call]) -> Option<Vec<usize>> {
    wgl::linearize(&Registers, calls).expect("the history is well formed")
}

fn fast_search_is_right(calls: &[Call]) -> bool {
    match check_model(&Registers, calls, &Options::default()) {
        Ok(Verdict::Linearizable { order }) => is_linearization(calls, &order),
        Ok(Verdict::NotLinearizable(_)) => !is_linearizable(calls),
        _ => false,
    }
}

/// Tries every order of every subset of the calls. It prunes nothing, so that it shares no idea with the
/// search.
fn is_linearizable(calls: &[Call]) -> bool {
    let mut orders = vec![Vec::new()];
    while let Some(order) = orders.pop() {
        if is_linearization(calls, &order) {
            return true;
        }
        let unused = (0..calls.len()).filter(|index| !order.contains(index));
        orders.extend(unused.map(|index| [&order[..], &[index]].concat()));
    }
    false
}

/// The definition of Herlihy and Wing (1990): the order has all answered calls, keeps real time, and is a
/// legal sequential run.
fn is_linearization(calls: &[Call], order: &[usize]) -> bool {
    let may_follow = |earlier: usize, later: usize| earlier != later && !precedes(calls, later, earlier);

    (0..calls.len()).all(|index| calls[index].returned.is_none() || order.contains(&index))
        && (0..order.len()).all(|at| order[..at].iter().all(|&earlier| may_follow(earlier, order[at])))
        && is_legal(calls, order, INITIAL)
}

/// Calls that only touch are concurrent, unless one client made both.
fn precedes(calls: &[Call], first: usize, second: usize) -> bool {
    calls[first].returned.is_some_and(|(time, _)| time < calls[second].call)
        || (calls[first].client == calls[second].client && first < second)
}

/// Returns whether registers with these values can give the responses in this order.
fn is_legal(calls: &[Call], order: &[usize], mut values: [u8; 2]) -> bool {
    let Some((&first, rest)) = order.split_first() else { return true };
    let Call { op: (register, request), returned, .. } = calls[first];

    let read = returned.and_then(|(_, output)| output);
    request.outcomes(values[register], read).into_iter().any(|value| {
        values[register] = value;
        is_legal(calls, rest, values)
    })
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Request {
    Read,
    Write(u8),
    /// This write may be lost although it is answered, so its step has two outcomes.
    FlakyWrite(u8),
}

impl Request {
    /// Returns the values that a register may have next. `read` is the value in the response, if there is
    /// one.
    fn outcomes(self, value: u8, read: Option<u8>) -> Vec<u8> {
        match self {
            Read if read.is_some_and(|read| read != value) => vec![],
            Read => vec![value],
            Write(new) => vec![new],
            FlakyWrite(new) => vec![value, new],
        }
    }
}

const INITIAL: [u8; 2] = [0; 2];

struct Registers;

impl linearizability::Model for Registers {
    type Op = Op;
    type Output = Option<u8>;
    type State = u8;

    fn initial(&self) -> u8 {
        0
    }

    fn step(&self, value: &u8, (_, request): &Op, output: Option<&Option<u8>>, next: &mut Vec<u8>) {
        next.extend(request.outcomes(*value, output.copied().flatten()));
    }

    fn is_read_only(&self, (_, request): &Op, _: Option<&Option<u8>>) -> bool {
        *request == Read
    }

    fn object(&self, (register, _): &Op) -> u64 {
        *register as u64
    }
}
