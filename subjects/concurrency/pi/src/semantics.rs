//! The early transitions of one state.
//!
//! A state is a parallel composition of components, with all restrictions moved to the top. A component is a
//! prefix or a sum of the syntax tree, with the values of its free variables. The normal form has no `0`, no
//! match and no unused restriction; it sorts the components, and numbers the names in the order of their use.
//! States that differ only in those respects then mostly coincide, and a process with a bounded number of
//! components has finitely many.
use std::rc::Rc;

use crate::{
    MAX_COMPONENTS, MAX_MOVES, Program, Stop,
    program::{NodeId, Operand, Term},
};

/// A name below [`FRESH`] is a free name of the program.
pub(crate) type Name = u32;
/// The first of the names that came from the environment, or that were revealed to it.
pub(crate) const FRESH: Name = 1 << 30;
/// The first of the restricted names.
pub(crate) const PRIVATE: Name = 2 << 30;

/// A label is one of these, followed by the channel and the names unless it is silent. In an output,
/// `PRIVATE + i` is the i-th name that leaves its scope. That name, like a new name that an input receives,
/// then follows the fresh names of the state.
pub(crate) const SILENT: u32 = 0;
pub(crate) const INPUT: u32 = 1;
pub(crate) const OUTPUT: u32 = 2;

/// A node of the syntax tree, followed by the values of its free slots.
pub(crate) type Component = Rc<[u32]>;

/// A state in normal form.
pub(crate) struct Normal {
    /// The components, one after the other.
    pub words: Vec<u32>,
    /// The names that the state's fresh names had before they were renumbered, and those of its private
    /// names.
    pub fresh: Vec<Name>,
    pub private: Vec<Name>,
}

pub(crate) struct Move {
    pub label: Vec<u32>,
    /// The channel and the names of an internal communication.
    pub message: Vec<Name>,
    pub to: Normal,
}

/// A prefix that is ready, or an output with the input that it meets.
#[derive(Clone)]
struct Offer {
    prefix: Component,
    receiver: Option<Component>,
    /// The components that stay as they are.
    beside: Vec<Component>,
}

/// Computes the moves of one state.
pub(crate) struct Stepper<'p> {
    program: &'p Program,
    /// The number of private names that the state has.
    private: u32,
    /// The variables of the restrictions that were opened since. Their names follow those of the state.
    pub opened: Vec<&'p str>,
    /// The effort so far, which `MAX_MOVES` limits.
    work: usize,
}

impl<'p> Stepper<'p> {
    pub(crate) fn new(program: &'p Program) -> Stepper<'p> {
        Stepper { program, private: 0, opened: Vec::new(), work: 0 }
    }

    pub(crate) fn start(&mut self, node: NodeId) -> Result<Normal, Stop> {
        let mut components = Vec::new();
        self.unfold(node, &mut Vec::new(), &mut components)?;
        Ok(normal(components))
    }

    /// An input receives each of `globals`, each fresh name of the state, and new names.
    pub(crate) fn moves(&mut self, state: &[u32], globals: &[Name]) -> Result<Vec<Move>, Stop> {
        let components = components(self.program, state);
        // Counts the fresh or the private names of the state. The top two bits of a name give its kind.
        let count = |first: Name| {
            let names = components.iter().flat_map(|component| &component[1..]);
            names.filter(|name| **name >> 30 == first >> 30).max().map_or(0, |last| last - first + 1)
        };
        let fresh = count(FRESH);
        self.private = count(PRIVATE);

        let mut moves = Vec::new();
        for Offer { prefix, receiver, mut beside } in self.offers(&components, true)? {
            let (kind, arity) = self.kind(&prefix);
            let mut message = self.message(&prefix);
            if kind == INPUT {
                for names in tuples(globals, fresh, arity)? {
                    let mut after = beside.clone();
                    self.fire(&prefix, &names, &mut after)?;
                    moves.push(Move {
                        label: [&[INPUT], &message[..], &names].concat(),
                        message: vec![],
                        to: normal(after),
                    });
                }
                continue;
            }

            self.fire(&prefix, &[], &mut beside)?;
            let mut label = vec![SILENT];
            if let Some(receiver) = receiver {
                self.fire(&receiver, &message[1..], &mut beside)?;
            } else if kind == OUTPUT {
                label = extrude(&std::mem::take(&mut message), fresh, &mut beside);
            }
            moves.push(Move { label, message, to: normal(beside) });
        }
        Ok(moves)
    }

    /// Returns whether the state has no prefix left. A sum such as `0 + [a=b]P` is a component, but it equals
    /// `0`.
    pub(crate) fn has_ended(&mut self, state: &[u32]) -> bool {
        self.offers(&components(self.program, state), false).is_ok_and(|offers| offers.is_empty())
    }

    /// Returns the ready prefixes and the communications of these parallel components. `is_top` says that
    /// they are the whole state. A prefix on a private channel is then not offered alone, because the
    /// environment does not know the channel.
    fn offers(&mut self, components: &[Component], is_top: bool) -> Result<Vec<Offer>, Stop> {
        // Each offer comes with its component, and with its kind, arity and channel.
        let mut local = Vec::new();
        for (at, component) in components.iter().enumerate() {
            // Two equal components may meet each other, but a third one adds no move.
            if at >= 2 && components[at - 2] == *component && components[at - 1] == *component {
                continue;
            }

            let mut own = Vec::new();
            if let Term::Sum(branches) = self.term(component) {
                let mut environment = self.environment(component);
                for branch in branches {
                    let mut parts = Vec::new();
                    self.unfold(*branch, &mut environment, &mut parts)?;
                    own.append(&mut self.offers(&parts, false)?);
                }
            } else {
                own.push(Offer { prefix: component.clone(), receiver: None, beside: Vec::new() });
            }

            for offer in own {
                let (kind, arity) =
                    if offer.receiver.is_some() { (SILENT, 0) } else { self.kind(&offer.prefix) };
                let channel = if kind == SILENT { 0 } else { self.message(&offer.prefix)[0] };
                local.push((at, (kind, arity, channel), offer));
            }
        }

        let others = |a: usize, b: usize| {
            (0..components.len()).filter(move |at| *at != a && *at != b).map(|at| components[at].clone())
        };
        let mut offers = Vec::new();
        for (at, (kind, arity, channel), offer) in &local {
            if !is_top || *channel < PRIVATE {
                self.spend()?;
                let mut offer = offer.clone();
                offer.beside.extend(others(*at, *at));
                offers.push(offer);
            }

            if *kind != OUTPUT {
                continue;
            }
            for (other, _, input) in
                local.iter().filter(|it| it.0 != *at && it.1 == (INPUT, *arity, *channel))
            {
                self.spend()?;
                let beside =
                    offer.beside.iter().chain(&input.beside).cloned().chain(others(*at, *other)).collect();
                offers.push(Offer {
                    prefix: offer.prefix.clone(),
                    receiver: Some(input.prefix.clone()),
                    beside,
                });
            }
        }
        Ok(offers)
    }

    /// Adds the components that follow a prefix.
    fn fire(&mut self, prefix: &Component, received: &[Name], out: &mut Vec<Component>) -> Result<(), Stop> {
        // The normal form of the next state takes time for each component.
        self.work += out.len();
        let term = self.term(prefix);
        let mut environment = self.environment(prefix);
        if let Term::Input { binders, .. } = term {
            environment.resize(binders.first, 0);
            environment.extend(received);
        }
        self.unfold(term.children()[0], &mut environment, out)
    }

    /// Adds the components of a term. Every name here has its final value, so a match can be decided at once.
    fn unfold(
        &mut self,
        node: NodeId,
        environment: &mut Vec<Name>,
        out: &mut Vec<Component>,
    ) -> Result<(), Stop> {
        self.spend()?;
        let program = self.program;
        let value = |operand: &Operand| match *operand {
            Operand::Global(name) => name,
            Operand::Slot(slot) => environment[slot],
        };

        match &program.nodes[node].term {
            Term::Nil => Ok(()),
            Term::Parallel(parts) => {
                for part in parts {
                    self.unfold(*part, environment, out)?;
                }
                Ok(())
            }
            Term::Match { left, right, is_equal, next } if (value(left) == value(right)) == *is_equal => {
                self.unfold(*next, environment, out)
            }
            Term::Match { .. } => Ok(()),
            Term::New { binders, next } => {
                environment.resize(binders.first, 0);
                for variable in &binders.names {
                    environment.push(PRIVATE + self.private + self.opened.len() as u32);
                    self.opened.push(variable);
                }
                self.unfold(*next, environment, out)
            }
            Term::Call { agent, arguments } => {
                self.unfold(program.agents[*agent].body, &mut arguments.iter().map(value).collect(), out)
            }
            _ if out.len() >= MAX_COMPONENTS => Err(Stop::TooManyComponents),
            _ => {
                let values = program.nodes[node].free.iter().map(|slot| environment[*slot]);
                out.push(std::iter::once(node as u32).chain(values).collect());
                Ok(())
            }
        }
    }

    fn spend(&mut self) -> Result<(), Stop> {
        self.work += 1;
        if self.work > MAX_MOVES { Err(Stop::TooManyMoves) } else { Ok(()) }
    }

    fn term(&self, component: &[u32]) -> &'p Term {
        &self.program.nodes[component[0] as usize].term
    }

    fn environment(&self, component: &[u32]) -> Vec<Name> {
        let free = &self.program.nodes[component[0] as usize].free;
        let mut environment = vec![0; free.last().map_or(0, |last| last + 1)];
        for (slot, name) in free.iter().zip(&component[1..]) {
            environment[*slot] = *name;
        }
        environment
    }

    /// Returns the kind of a prefix, and the number of names that it sends or receives.
    fn kind(&self, prefix: &[u32]) -> (u32, usize) {
        match self.term(prefix) {
            Term::Input { binders, .. } => (INPUT, binders.names.len()),
            Term::Output { names, .. } => (OUTPUT, names.len()),
            _ => (SILENT, 0),
        }
    }

    /// Returns the channel of a prefix, followed by the names that it sends.
    fn message(&self, prefix: &[u32]) -> Vec<Name> {
        let node = &self.program.nodes[prefix[0] as usize];
        let value = |operand| match operand {
            Operand::Global(name) => name,
            Operand::Slot(slot) => prefix[1 + node.free.partition_point(|other| *other < slot)],
        };
        node.term.operands().into_iter().map(value).collect()
    }
}

/// Returns the label of an output to the environment, and turns the private names that it sends into fresh
/// ones.
fn extrude(message: &[Name], fresh: u32, components: &mut [Component]) -> Vec<u32> {
    let mut label = vec![OUTPUT];
    let mut revealed = Vec::new();
    for &name in message {
        label.push(if name < PRIVATE { name } else { PRIVATE + number_of(name, &mut revealed) });
    }
    for (private, public) in revealed.into_iter().zip(FRESH + fresh..) {
        for component in &mut *components {
            *component = component.iter().map(|word| if *word == private { public } else { *word }).collect();
        }
    }
    label
}

/// Returns the index of a name in a list, to which it is added if it is missing.
pub(crate) fn number_of(name: Name, names: &mut Vec<Name>) -> u32 {
    let known = names.iter().position(|other| *other == name);
    known.unwrap_or_else(|| {
        names.push(name);
        names.len() - 1
    }) as u32
}

/// Returns all that an input can receive. New names are all alike, so a tuple uses them in ascending order.
/// Tuples with new names come first, because they make the clearest examples.
pub(crate) fn tuples(globals: &[Name], fresh: u32, arity: usize) -> Result<Vec<Vec<Name>>, Stop> {
    let mut tuples = vec![Vec::new()];
    for _ in 0..arity {
        let mut longer = Vec::new();
        for tuple in &tuples {
            let new = tuple.iter().fold(FRESH + fresh, |new: Name, name: &Name| new.max(name + 1));
            longer.extend(
                (FRESH..=new).rev().chain(globals.iter().copied()).map(|name| [&tuple[..], &[name]].concat()),
            );
            if longer.len() > MAX_MOVES {
                return Err(Stop::TooManyMoves);
            }
        }
        tuples = longer;
    }
    Ok(tuples)
}

pub(crate) fn components(program: &Program, mut state: &[u32]) -> Vec<Component> {
    let mut components = Vec::new();
    while let Some(node) = state.first() {
        let component;
        (component, state) = state.split_at(1 + program.nodes[*node as usize].free.len());
        components.push(component.into());
    }
    components
}

fn normal(mut components: Vec<Component>) -> Normal {
    let mut state = Normal { words: Vec::new(), fresh: Vec::new(), private: Vec::new() };
    // The order of two components with the same node may depend on their names, so the other components
    // number the names first.
    sort(&mut components, &state);
    for (at, component) in components.iter().enumerate() {
        let is_like = |other: usize| components.get(other).is_some_and(|other| other[0] == component[0]);
        if !is_like(at.wrapping_sub(1)) && !is_like(at + 1) {
            state.number(component);
        }
    }
    sort(&mut components, &state);
    for component in &components {
        state.number(component);
    }
    sort(&mut components, &state);
    state.words = components.iter().flat_map(|it| it.iter()).map(|word| state.renamed(*word)).collect();
    state
}

/// Sorts by insertion, because the components are few and nearly in order.
fn sort(components: &mut [Component], state: &Normal) {
    let is_less = |a: &[u32], b: &[u32]| {
        a.iter().map(|it| state.renamed(*it)).lt(b.iter().map(|it| state.renamed(*it)))
    };
    for end in 1..components.len() {
        let mut at = end;
        while at > 0 && is_less(&components[at], &components[at - 1]) {
            components.swap(at, at - 1);
            at -= 1;
        }
    }
}

impl Normal {
    fn number(&mut self, component: &[u32]) {
        for &name in component.iter().filter(|word| **word >= FRESH) {
            number_of(name, if name < PRIVATE { &mut self.fresh } else { &mut self.private });
        }
    }

    /// All names of one kind that have no number yet compare as equal.
    fn renamed(&self, word: u32) -> u32 {
        let (first, names) = match word {
            ..FRESH => return word,
            FRESH..PRIVATE => (FRESH, &self.fresh),
            _ => (PRIVATE, &self.private),
        };
        first + names.iter().position(|name| *name == word).unwrap_or(names.len()) as u32
    }
}
