//! Checks sequential consistency: one order of all operations on all objects that respects each client's
//! order.
//!
//! Sequential consistency is not local: two objects may each have an order while the two together have none,
//! as in the store-buffering litmus test. So all objects that share clients are searched together. The
//! methods, from the cheapest:
//!
//! 1. where each read's write is known, `saturate` refutes most of what can be refuted;
//! 2. there, an `Ordering` of the writes decides the rest;
//! 3. elsewhere, a `Search` over the clients' positions decides. Both respect the bounds.
use super::{
    Judgement,
    bounds::Bounds,
    contradiction::{Proof, contradiction},
    facts::{self, Facts},
    order::Time,
    saturate::{Constraints, Stop, saturate},
};
use crate::{
    DataType, History, Options, Why,
    fast::bank::WrongTotal,
    hash::FastMap,
    history::Span,
    model::AnyObject,
    objects,
    search::{Outcome, pace::Pace, transitions::Transitions},
};

mod cut;
mod layout;
mod ordering;
mod search;
#[cfg(test)]
mod tests;

use layout::Layout;
use ordering::Ordering;
use search::Search;

/// Checks a history that has no known linearization.
pub fn judge_not_linearizable(history: &History, facts: Option<&Facts>, bounds: &Bounds) -> Judgement {
    wrong_total(history).unwrap_or_else(|| judge_with(history, facts, Time::Ignored, &[], bounds))
}

/// Refutes a bank by a read with a wrong total, which no order of any kind explains.
fn wrong_total(history: &History) -> Option<Judgement> {
    if history.data_type() != DataType::Bank {
        return None;
    }
    let banks = objects::split(history);
    let wrong = banks
        .iter()
        .find_map(|bank| WrongTotal::first(history, bank.operations.iter().map(|&number| number as usize)))?;
    let reason = format!("line {} {}", history.line(wrong.read), wrong.in_words(history));
    Some(Judgement::violated(reason, wrong.witness.into_iter().chain([wrong.read]).collect()))
}

/// Searches for a linearization that respects each client's order, even where the timestamps do not show it.
/// The search starts near an order that respects only real time.
pub(crate) fn judge_in_time(history: &History, near: &[usize], options: &Options) -> Judgement {
    let facts = facts::of(history, Time::Kept);
    judge_with(history, facts.as_ref(), Time::Kept, near, &Bounds::new(options))
}

/// Judges a history. With `Time::Kept` the order must also respect real time. `near` is an order to try
/// first, or empty.
fn judge_with(
    history: &History,
    facts: Option<&Facts>,
    time: Time,
    near: &[usize],
    bounds: &Bounds,
) -> Judgement {
    match decide(history, facts, time, near, bounds) {
        Decision::Order(order) => Judgement::Holds { order },
        Decision::Unknown(why) => Judgement::Unknown(why),
        Decision::Exhausted => {
            let few = cut::few(history, time, bounds);
            let and_time = if time == Time::Kept { " and with real time" } else { "" };
            let text = match few.len() {
                1 => "no order explains the result of this operation".to_owned(),
                count => format!(
                    "no order of these {count} operations, consistent with each client's order{and_time}, explains the \
                     results"
                ),
            };
            Judgement::violated(text, few)
        }
        Decision::Cycle(proof) => {
            let facts = facts.expect("the proof is about facts");
            contradiction(history, facts, proof, bounds, |facts| saturate(facts, bounds).err()?.proof())
        }
    }
}

enum Decision {
    Order(Vec<usize>),
    Cycle(Proof),
    Exhausted,
    Unknown(Why),
}

fn decide(history: &History, facts: Option<&Facts>, time: Time, near: &[usize], bounds: &Bounds) -> Decision {
    // There are two tables: what comes before each event, and what comes after it.
    if let Some(why) = facts.and_then(|facts| bounds.spend_table(facts.events.len(), 2 * facts.clients())) {
        return Decision::Unknown(why);
    }

    let saturated = match facts.map(|facts| saturate(facts, bounds)).transpose() {
        Ok(saturated) => saturated,
        Err(Stop::Cycle(proof)) => return Decision::Cycle(proof),
        Err(Stop::Bound(why)) => return Decision::Unknown(why),
    };
    if let Some(why) = bounds.met(0, 0) {
        return Decision::Unknown(why);
    }

    let constraints =
        facts.zip(saturated.as_ref()).map(|(facts, saturated)| Constraints { facts, saturated });
    if let Some(constraints) = constraints.filter(|constraints| constraints.facts.unclear.is_none()) {
        let mut ordering = Ordering::new(constraints);
        return match ordering.search(bounds) {
            Ok(Outcome::Found) => Decision::Order(ordering.order()),
            Ok(_) => Decision::Exhausted,
            Err(why) => Decision::Unknown(why),
        };
    }

    search_positions(history, &Layout::new(history, constraints, time, near), bounds)
}

/// Searches without knowing which write each read saw.
fn search_positions(history: &History, layout: &Layout<'_>, bounds: &Bounds) -> Decision {
    let model = AnyObject::of(history);
    let transitions =
        |object_number: u32| Transitions::new(&model, layout.objects[object_number as usize].clone());
    let call = |number: u32| history.packed()[number as usize].call;
    search_parts(layout, transitions, call, bounds)
}

/// An operation of a model that is not built in.
#[derive(Clone, Copy)]
pub(crate) struct CustomOp {
    pub(crate) number: u32,
    pub(crate) span: Span,
    /// The object, and the operation's class among those of the object.
    pub(crate) object: u32,
    pub(crate) class: u32,
}

/// Returns an order of these operations that respects real time and the order of each client, or the bound
/// that was reached.
pub(crate) fn search_in_time<'a>(
    operations: &[CustomOp],
    near: &[usize],
    objects: usize,
    transitions: impl Fn(u32) -> Transitions<'a>,
    options: &Options,
) -> Result<Option<Vec<usize>>, Why> {
    let calls = operations.iter().map(|asked| (asked.number, asked.span.call)).collect::<FastMap<_, _>>();
    let layout = Layout::of(operations, near, objects);
    match search_parts(&layout, transitions, |number| calls[&number], &Bounds::new(options)) {
        Decision::Order(order) => Ok(Some(order)),
        Decision::Unknown(why) => Err(why),
        Decision::Exhausted | Decision::Cycle(_) => Ok(None),
    }
}

/// A step that copies a large set takes as long as many others, so this many bytes count as a step.
const BYTES_PER_STEP: usize = 512;

/// Searches the parts one by one. Only real time connects them, so their orders merge like those of objects.
fn search_parts<'a>(
    layout: &Layout<'_>,
    transitions: impl Fn(u32) -> Transitions<'a>,
    call: impl Fn(u32) -> u64,
    bounds: &Bounds,
) -> Decision {
    let mut orders = Vec::new();
    let mut steps = 0;
    for part in layout.parts() {
        let transitions = part.objects.iter().map(|&object| transitions(object)).collect();
        let mut search = Search::new(layout, &part, transitions);
        let mut pace = Pace::new(0);
        loop {
            match search.run(pace.steps) {
                Outcome::Found => break,
                Outcome::Exhausted => return Decision::Exhausted,
                Outcome::OutOfSteps => {}
            }
            let bytes = search.bytes();
            let cost = search.steps().max((bytes / BYTES_PER_STEP) as u64);
            if let Some(why) = bounds.met(steps + cost, bytes) {
                return Decision::Unknown(why);
            }
            pace.adjust(bytes);
        }
        steps += search.steps();
        orders.push(search.order());
    }

    // `merged` maps each order's local indices to the history. These orders need no mapping, so it gets the
    // identity.
    let numbers = layout.clients.iter().flatten().map(|call| call.number + 1);
    let all = (0..numbers.max().unwrap_or(0)).collect::<Vec<u32>>();
    Decision::Order(objects::merged(&vec![&all[..]; orders.len()], &orders, call))
}
