//! Checks sets that are read as a whole, by a sweep over the events with a [frontier](super::frontier) for
//! each element.
//!
//! Only the reads of the whole set connect the elements. Once each of these reads has its moment, every
//! element can be checked by itself. So the sweep branches only over these moments. A branch that another one
//! subsumes is dropped, and soon after a read has returned there is one branch again.
//!
//! Each element is modelled as a lock with the one owner 0, which is held while the element is present. At
//! the end, the elements' orders are merged by their moments.
use std::collections::BTreeMap;

use super::{
    End, Specialist,
    frontier::{Action, Calls, Configuration, Keep, Moment, Open, Stepper, without},
};
use crate::{
    fast::Operations, function::Function, hash::FastMap, history::Answer, search::window::Event, sort,
    symbol::Symbol,
};

/// The sweep is given up if it has more branches than this at once.
const MAX_BRANCHES: usize = 256;
/// Open operations are tracked in a 64-bit mask, and a read of the whole set needs one of the bits.
const MAX_OPEN: usize = 63;
const PRESENT: Action = Action::Held { except: None };
const ABSENT: Action = Action::NotHeldBy(0);

pub(super) struct Sweep<'a> {
    operations: Operations<'a>,
    events: Vec<Event>,
    event: usize,
    /// The index of each element in `elements`.
    numbers: FastMap<Symbol, usize>,
    elements: Vec<Element>,
    /// The open reads of the whole set.
    reads: Vec<Read>,
    branches: Vec<Branch>,
    stepper: Stepper,
    furthest: u32,
}

struct Element {
    calls: Calls,
    /// The frontier in all branches that have none of their own.
    frontier: Vec<Configuration>,
}

struct Read {
    operation: u32,
    /// Whether it found each element; `None` if it found one that no operation names.
    found: Option<Vec<bool>>,
}

/// One choice of moments for the reads so far.
#[derive(Clone, Default)]
struct Branch {
    /// Which of the open reads have taken effect.
    linearized: u64,
    /// The last read that took effect, as an entry of the trails.
    last: Option<u32>,
    /// The frontiers that its reads have changed, by element.
    own: BTreeMap<usize, Vec<Configuration>>,
}

impl Branch {
    fn frontier<'a>(&'a self, elements: &'a [Element], element: usize) -> &'a [Configuration] {
        self.own.get(&element).unwrap_or(&elements[element].frontier)
    }

    /// Returns whether everything that can follow `other` can follow this branch.
    fn subsumes(&self, other: &Branch, elements: &[Element]) -> bool {
        let covers = |&element: &usize| {
            let mine = self.frontier(elements, element);
            other
                .frontier(elements, element)
                .iter()
                .all(|theirs| mine.iter().any(|mine| mine.subsumes(theirs)))
        };
        // This branch must have linearized every read that `other` has. Only elements with a frontier of
        // their own in either branch can differ.
        other.linearized & !self.linearized == 0 && self.own.keys().chain(other.own.keys()).all(covers)
    }
}

impl<'a> Sweep<'a> {
    pub(super) fn new(operations: Operations<'a>) -> Self {
        let mut numbers = FastMap::default();
        let mut elements = Vec::new();
        let start = Configuration::start(1);
        for (_, operation) in
            operations.iter().filter(|(_, operation)| operation.class.function != Function::Read)
        {
            numbers.entry(operation.class.arguments[0]).or_insert_with(|| {
                elements.push(Element { calls: Calls::new(1), frontier: vec![start.clone()] });
                elements.len() - 1
            });
        }

        let has_fences = false;
        Sweep {
            operations,
            events: operations.events(),
            event: 0,
            numbers,
            elements,
            reads: Vec::new(),
            branches: vec![Branch::default()],
            // Keep every configuration, so that the sweep is exact.
            stepper: Stepper::new(Keep::Cheapest(usize::MAX), has_fences),
            furthest: 0,
        }
    }

    /// Processes a call. Returns `None` if the sweep must be abandoned, as do `answer`, `branch` and `read`.
    fn call(&mut self, operation: u32) -> Option<()> {
        let packed = self.operations.get(operation);
        let class = packed.class;

        // A read of the whole set belongs to no element. `branch` chooses its moment later.
        if let Answer::Array(node) = class.answer {
            self.reads.push(Read { operation, found: self.found(node) });
            return (self.reads.len() <= MAX_OPEN).then_some(());
        }

        // Any other operation becomes an action on the lock that models its element.
        let element = *self.numbers.get(&class.arguments[0])?;
        let Element { calls, frontier } = &mut self.elements[element];
        let adds = class.function == Function::Add;
        let action = match (class.function, class.answer) {
            (Function::Add | Function::Remove, Answer::Open) => {
                calls.add_unanswered(operation, 0, adds);
                return Some(());
            }
            (Function::Add | Function::Remove, Answer::Value(Symbol::NONE)) => Action::Force(adds),
            (Function::Add, Answer::Bool(true)) => Action::Acquire(0, None),
            (Function::Remove, Answer::Bool(true)) => Action::Release(0),
            (Function::Add, Answer::Bool(false)) | (Function::Contains, Answer::Bool(true)) => PRESENT,
            (_, Answer::Bool(false)) => ABSENT,
            _ => return None,
        };

        calls.open.push(Open { operation, action, returns: packed.returned });
        let own = self.branches.iter_mut().filter_map(|branch| branch.own.get_mut(&element));
        for frontier in own.chain([frontier]) {
            self.stepper.called(frontier, calls);
        }
        (calls.open.len() <= MAX_OPEN).then_some(())
    }

    /// Returns, for each element, whether the read with this array found it. Returns `None` if the array
    /// has an element that no operation names.
    fn found(&self, node: u32) -> Option<Vec<bool>> {
        let mut found = vec![false; self.elements.len()];
        for symbol in self.operations.history.interner().arrays().symbols(node) {
            found[*self.numbers.get(&symbol)?] = true;
        }
        Some(found)
    }

    /// Processes a return, and drops the branches in which the operation cannot have taken effect.
    fn answer(&mut self, operation: u32) -> Option<()> {
        self.furthest = operation;
        // If no call came since the last return, a read that can take effect now could take effect then, and
        // has its branch already.
        if matches!(self.events[self.event - 1], Event::Call(_)) {
            self.branch()?;
        }

        // Whatever this return linearizes ranks after all reads that took effect at this event.
        self.stepper.trails.now.rank = u32::MAX;
        if let Some(index) = self.reads.iter().position(|read| read.operation == operation) {
            // A read of the whole set returns, so only the branches that have linearized it survive.
            self.reads.remove(index);
            self.branches.retain(|branch| branch.linearized >> index & 1 == 1);
            for branch in &mut self.branches {
                branch.linearized = without(branch.linearized, index);
            }
        } else {
            // An operation on one element returns. Advance that element's frontier in every branch.
            let element = self.numbers[&self.operations.get(operation).class.arguments[0]];
            let Element { calls, frontier } = &mut self.elements[element];
            let index = calls.index_of(operation);
            let own = self.branches.iter_mut().filter_map(|branch| branch.own.get_mut(&element));
            for frontier in own.chain([frontier]) {
                self.stepper.returned(frontier, calls, index)?;
            }
            calls.open.remove(index);
            self.branches.retain(|branch| !branch.frontier(&self.elements, element).is_empty());
        }

        self.merge();
        Some(())
    }

    /// Adds a branch for each sequence of open reads that can take effect now.
    fn branch(&mut self) -> Option<()> {
        let mut next = 0;
        while let Some(&Branch { linearized, .. }) = self.branches.get(next) {
            for index in (0..self.reads.len()).filter(|index| linearized >> index & 1 == 0) {
                self.read(next, index)?;
            }
            next += 1;
        }
        Some(())
    }

    /// Adds the branch in which the read at this index follows branch `from` now, if that is possible and
    /// new.
    fn read(&mut self, from: usize, index: usize) -> Option<()> {
        let Read { operation, found: Some(ref found) } = self.reads[index] else { return Some(()) };
        let mut branch = self.branches[from].clone();
        // The operations that this read needs get an even rank, and the read itself gets the next odd one.
        self.stepper.trails.now.rank = 2 * branch.linearized.count_ones();
        self.stepper.steps += 1 + found.len() as u64 / 32;

        for (element, &is_found) in found.iter().enumerate() {
            let frontier = branch.frontier(&self.elements, element);
            // If all configurations of the element agree with the read, its frontier stays as it is.
            if frontier.iter().all(|at| at.is_held() == is_found) {
                continue;
            }
            // For this element, the read is a `contains` that is called and returns at once.
            let mut frontier = frontier.to_vec();
            let calls = &mut self.elements[element].calls;
            calls.open.push(Open { operation, action: if is_found { PRESENT } else { ABSENT }, returns: 0 });
            self.stepper.called(&mut frontier, calls);
            self.stepper.returned(&mut frontier, calls, calls.open.len() - 1)?;
            calls.open.pop();
            // The element cannot be as the read found it, so the read cannot take effect now.
            if frontier.is_empty() {
                return Some(());
            }
            branch.own.insert(element, frontier);
        }

        branch.linearized |= 1 << index;
        self.stepper.trails.now.rank += 1;
        self.stepper.trails.push(&mut branch.last, operation);
        if !self.branches.iter().any(|known| known.subsumes(&branch, &self.elements)) {
            self.branches.push(branch);
        }
        (self.branches.len() <= MAX_BRANCHES).then_some(())
    }

    /// Drops the branches that others subsume. If one is left, its frontiers become the shared ones.
    fn merge(&mut self) {
        for branch in std::mem::take(&mut self.branches) {
            self.stepper.steps += self.branches.len() as u64;
            if !self.branches.iter().any(|known| known.subsumes(&branch, &self.elements)) {
                self.branches.retain(|known| !branch.subsumes(known, &self.elements));
                self.branches.push(branch);
            }
        }
        if let [only] = &mut self.branches[..] {
            for (element, frontier) in std::mem::take(&mut only.own) {
                self.elements[element].frontier = frontier;
            }
        }
    }

    /// Merges the orders of the reads and of all elements into one linearization.
    fn order(&self, branch: &Branch) -> Vec<u32> {
        let trails = &self.stepper.trails;
        let mut order = trails.until(branch.last);
        for element in 0..self.elements.len() {
            // An element's order repeats the reads that changed its frontier, so those are filtered out.
            let of_element = trails.of(&branch.frontier(&self.elements, element)[0]).into_iter();
            order.extend(
                of_element.filter(|(_, local)| self.operations.get(*local).class.function != Function::Read),
            );
        }
        sort::by_number(&mut order, |&(Moment { event, rank }, _)| {
            (u64::from(event) << 32) | u64::from(rank)
        });
        order.into_iter().map(|(_, operation)| operation).collect()
    }
}

impl Specialist for Sweep<'_> {
    fn advance(&mut self, steps: &mut u64) -> Option<End> {
        let Some(branch) = self.branches.first() else { return Some(End::Refuted) };
        self.stepper.trails.now = Moment { event: self.event as u32, rank: 0 };
        let processed = match self.events.get(self.event) {
            Some(&Event::Call(operation)) => self.call(operation),
            Some(&Event::Return(operation)) => self.answer(operation),
            None => return Some(End::Order(self.order(branch))),
        };
        self.event += 1;
        *steps += std::mem::take(&mut self.stepper.steps);
        if processed.is_none() { Some(End::GaveUp) } else { None }
    }

    fn furthest(&self) -> u32 {
        self.furthest
    }

    fn bytes(&self) -> usize {
        let frontiers =
            self.elements.len() + self.branches.iter().map(|branch| branch.own.len()).sum::<usize>();
        self.stepper.trails.bytes() + frontiers * (size_of::<Element>() + 4 * size_of::<Configuration>())
    }
}
