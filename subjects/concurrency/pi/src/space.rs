//! The states that were found, and their transitions, which are computed once and on demand.
//!
//! Every state numbers its fresh names from 0. A transition therefore says which names of its source, or
//! which new ones, the names of its target stand for. This is a history-dependent automaton (Montanari and
//! Pistore).
use std::{collections::HashMap, rc::Rc};

use crate::{
    GoesOn, Process, Program, Stop,
    semantics::{Name, Stepper},
};

/// Gives each list of words a number.
#[derive(Default)]
pub(crate) struct Table {
    numbers: HashMap<Rc<[u32]>, u32>,
    lists: Vec<Rc<[u32]>>,
    pub bytes: usize,
}

impl Table {
    pub(crate) fn number(&mut self, list: &[u32]) -> u32 {
        if let Some(number) = self.numbers.get(list) {
            return *number;
        }
        let list: Rc<[u32]> = list.into();
        let number = self.lists.len() as u32;
        // The allocation has a header, and the map has room to grow.
        self.bytes += size_of_val(&*list) + 112;
        self.numbers.insert(list.clone(), number);
        self.lists.push(list);
        number
    }

    pub(crate) fn get(&self, number: u32) -> &Rc<[u32]> {
        &self.lists[number as usize]
    }

    pub(crate) fn len(&self) -> usize {
        self.lists.len()
    }
}

/// A state, with the list of names that its fresh names stand for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Instance {
    pub state: u32,
    pub names: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Edge {
    pub label: u32,
    pub to: Instance,
}

/// Interns states, labels and lists of names as numbers, and caches the moves of each state. A label is
/// stored as its kind, its channel and its names.
pub(crate) struct Space<'a> {
    pub program: &'a Program,
    /// The free names that an input can receive.
    pub globals: Vec<Name>,
    pub states: Table,
    /// Labels, and lists of names.
    pub lists: Table,
    edges: Vec<Option<Rc<[Edge]>>>,
    /// The memory of the edges, and all that the user of the space adds for its own data.
    pub bytes: usize,
    should_continue: GoesOn<'a>,
}

impl<'a> Space<'a> {
    pub(crate) fn new(program: &'a Program, processes: &[Process], should_continue: GoesOn<'a>) -> Space<'a> {
        let globals = program.globals_of(processes);
        let states = Table::default();
        let lists = Table::default();
        Space { program, globals, states, lists, edges: Vec::new(), bytes: 0, should_continue }
    }

    pub(crate) fn start(&mut self, process: Process) -> Result<Instance, Stop> {
        let start = Stepper::new(self.program).start(process.0)?;
        Ok(Instance { state: self.states.number(&start.words), names: self.lists.number(&[]) })
    }

    pub(crate) fn edges(&mut self, state: u32) -> Result<Rc<[Edge]>, Stop> {
        if let Some(Some(edges)) = self.edges.get(state as usize) {
            return Ok(edges.clone());
        }
        self.check_limits(0)?;
        let mut edges = Vec::new();
        for found in Stepper::new(self.program).moves(self.states.get(state), &self.globals)? {
            let to = Instance {
                state: self.states.number(&found.to.words),
                names: self.lists.number(&found.to.fresh),
            };
            edges.push(Edge { label: self.lists.number(&found.label), to });
        }
        edges.sort_unstable();
        edges.dedup();
        self.bytes += size_of_val(&*edges) + 48;
        self.edges.resize(self.states.len(), None);
        Ok(self.edges[state as usize].insert(edges.into()).clone())
    }

    /// Asks the caller whether to go on. The pairs of a comparison count as states if they are more than the
    /// states.
    pub(crate) fn check_limits(&mut self, pairs: usize) -> Result<(), Stop> {
        let states = self.states.len().max(pairs);
        let bytes = self.bytes + self.states.bytes + self.lists.bytes;
        if states < 1 << 31 && (self.should_continue)(states, bytes) { Ok(()) } else { Err(Stop::Asked) }
    }
}
