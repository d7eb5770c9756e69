//! Checks locks by a sweep over the events with a [frontier](super::frontier).
//!
//! The choices of unanswered operations multiply. So the first sweep keeps only the cheapest path to each
//! configuration, which finds most orders. If it fails, the second sweep counts an unanswered operation as
//! used only if all paths have used it. That over-approximates, so its refutation is valid, and it refutes
//! most other histories. The remaining histories get sweeps that keep more and more paths.
use std::collections::BTreeSet;

use super::{
    End, Specialist,
    frontier::{Action, Calls, Configuration, Keep, Open, Stepper},
};
use crate::{
    DataType, Value, fast::Operations, function::Function, hash::FastMap, history::Answer,
    search::window::Event, symbol::Symbol,
};

pub(super) struct Sweep<'a> {
    operations: Operations<'a>,
    events: Vec<Event>,
    /// The index of each owner. A plain lock has none, and all its clients count as owner 0.
    owners: FastMap<Symbol, u32>,
    pass: Pass,
    /// The latest return that any pass came to.
    furthest: Return,
}

/// The return of an operation. Returns are ordered by their indices in `Sweep::events`.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Return {
    event: usize,
    operation: u32,
}

/// One sweep over the events, with one [`Keep`] policy.
struct Pass {
    event: usize,
    calls: Calls,
    frontier: Vec<Configuration>,
    stepper: Stepper,
}

impl Pass {
    fn new(keep: Keep, data_type: DataType, owners: usize) -> Self {
        let owners = owners.max(1);
        let stepper = Stepper::new(keep, data_type == DataType::FencedLock);
        Pass { event: 0, calls: Calls::new(owners), frontier: vec![Configuration::start(owners)], stepper }
    }
}

impl<'a> Sweep<'a> {
    /// Each configuration has two counts for each owner, so there must not be more owners than this.
    const MAX_OWNERS: usize = 2_000;

    pub(super) fn new(operations: Operations<'a>) -> Option<Self> {
        let data_type = operations.history.data_type();
        let mut owners = FastMap::default();
        if data_type != DataType::Lock {
            for (_, operation) in operations.iter() {
                let next = owners.len() as u32;
                owners.entry(operation.class.arguments[0]).or_insert(next);
            }
        }
        if owners.len() > Self::MAX_OWNERS {
            return None;
        }

        let pass = Pass::new(Keep::Cheapest(1), data_type, owners.len());
        Some(Sweep { operations, events: operations.events(), owners, pass, furthest: Return::default() })
    }

    /// Processes a call. Returns `None` if its response is not understood, or too many operations are open.
    fn call(&mut self, operation: u32) -> Option<()> {
        let Pass { calls, frontier, stepper, .. } = &mut self.pass;
        let history = self.operations.history;
        let packed = self.operations.get(operation);
        let owner = self.owners.get(&packed.class.arguments[0]).copied().unwrap_or(0);
        let is_reentrant = history.data_type() == DataType::ReentrantLock;
        let acquires = packed.class.function == Function::Acquire;

        let action = match (acquires, packed.class.answer) {
            // An unanswered operation is set aside until an answered one needs its effect.
            (_, Answer::Open) => {
                calls.add_unanswered(operation, owner, acquires);
                return Some(());
            }
            (true, Answer::Bool(true)) if is_reentrant => Action::Reenter(owner),
            (true, Answer::Bool(true)) => Action::Acquire(owner, None),
            // A refused acquisition shows that the lock is held. A reentrant lock never refuses its holder.
            (true, Answer::Bool(false)) => Action::Held { except: is_reentrant.then_some(owner) },
            (true, Answer::Value(fence)) if history.data_type() == DataType::FencedLock => {
                let Value::Number(fence) = history.interner().value(fence)? else { return None };
                Action::Acquire(owner, Some(fence))
            }
            (false, Answer::Bool(true)) => Action::Release(owner),
            (false, Answer::Bool(false)) => Action::NotHeldBy(owner),
            _ => return None,
        };

        calls.open.push(Open { operation, action, returns: packed.returned });
        // A configuration tracks the open operations in a 64-bit mask.
        if calls.open.len() > 64 {
            return None;
        }
        stepper.called(frontier, calls);
        Some(())
    }

    /// Processes a return. Returns `None` if the frontier grows too large.
    fn answer(&mut self, operation: u32) -> Option<()> {
        let Pass { event, calls, frontier, stepper } = &mut self.pass;
        self.furthest = self.furthest.max(Return { event: *event, operation });
        let index = calls.index_of(operation);
        stepper.returned(frontier, calls, index)?;
        calls.open.remove(index);
        Some(())
    }

    /// Returns the first acquisition whose fence is a duplicate, or is below a fence that had been returned
    /// before its call.
    fn wrong_fence(&self) -> Option<u32> {
        let mut given = BTreeSet::new();
        let mut too_low = BTreeSet::new();
        for &event in &self.events {
            let (Event::Call(operation) | Event::Return(operation)) = event;
            let Answer::Value(fence) = self.operations.get(operation).class.answer else { continue };
            let Some(Value::Number(fence)) = self.operations.history.interner().value(fence) else {
                continue;
            };
            if let Event::Call(_) = event {
                if given.last() > Some(&fence) {
                    too_low.insert(operation);
                }
            } else if too_low.contains(&operation) || !given.insert(fence) {
                return Some(operation);
            }
        }
        None
    }

    /// Returns what a finished pass proves, or begins the next one.
    fn conclude(&mut self) -> Option<End> {
        let Pass { frontier, stepper, .. } = &self.pass;
        let keep = match (frontier.first(), stepper.keep) {
            // `Common` over-approximates, so its order may be invalid.
            (Some(_), Keep::Common) => Keep::Cheapest(4),
            (Some(end), _) => {
                return Some(End::Order(
                    stepper.trails.of(end).into_iter().map(|(_, operation)| operation).collect(),
                ));
            }
            // An inexact pass has dropped paths, so its failure refutes nothing.
            (None, Keep::Cheapest(1)) if !stepper.is_exact => Keep::Common,
            (None, Keep::Cheapest(max)) if !stepper.is_exact => Keep::Cheapest(4 * max),
            (None, _) => return Some(End::Refuted),
        };
        self.pass = Pass::new(keep, self.operations.history.data_type(), self.owners.len());
        None
    }
}

impl Specialist for Sweep<'_> {
    fn advance(&mut self, steps: &mut u64) -> Option<End> {
        // A repeated or decreasing fence refutes the history without a sweep.
        if self.pass.event == 0
            && let Some(wrong) = self.wrong_fence()
        {
            self.furthest.operation = wrong;
            return Some(End::Refuted);
        }
        // No configuration survived the last return, so this pass has failed.
        if self.pass.frontier.is_empty() {
            return self.conclude();
        }

        let processed = match self.events.get(self.pass.event) {
            Some(&Event::Call(operation)) => self.call(operation),
            Some(&Event::Return(operation)) => self.answer(operation),
            None => return self.conclude(),
        };
        self.pass.event += 1;
        *steps += std::mem::take(&mut self.pass.stepper.steps);
        if processed.is_none() { Some(End::GaveUp) } else { None }
    }

    fn furthest(&self) -> u32 {
        self.furthest.operation
    }

    fn bytes(&self) -> usize {
        let each = size_of::<Configuration>() + 8 * self.owners.len();
        self.pass.stepper.trails.bytes() + self.pass.frontier.len() * each
    }
}
