//! The syntax tree.
//!
//! The tree never changes while a process runs. A variable is a slot of an environment, numbered by how many
//! variables are bound around it, so no substitution takes place and none can capture a name.

/// Definitions of agents, and the processes that were read with them.
#[derive(Clone, Debug, Default)]
pub struct Program {
    pub(crate) nodes: Vec<Node>,
    pub(crate) agents: Vec<Agent>,
    /// The free names. Each is a constant that differs from all others.
    pub(crate) globals: Vec<String>,
}

/// A process of the [`Program`] that returned it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Process(pub(crate) NodeId);

pub(crate) type NodeId = usize;

#[derive(Clone, Debug)]
pub(crate) struct Agent {
    pub name: String,
    pub parameters: usize,
    pub body: NodeId,
}

#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub term: Term,
    /// The slots that the term uses and does not bind. A state keeps only their values, so it forgets every
    /// name that is dead.
    pub free: Vec<usize>,
    /// The agent whose body this is.
    pub body_of: Option<usize>,
}

#[derive(Clone, Debug)]
pub(crate) enum Term {
    Nil,
    Silent { next: NodeId },
    Input { channel: Operand, binders: Binders, next: NodeId },
    Output { channel: Operand, names: Vec<Operand>, next: NodeId },
    Sum(Vec<NodeId>),
    Parallel(Vec<NodeId>),
    New { binders: Binders, next: NodeId },
    Match { left: Operand, right: Operand, is_equal: bool, next: NodeId },
    Call { agent: usize, arguments: Vec<Operand> },
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Operand {
    Global(u32),
    Slot(usize),
}

/// Variables in consecutive slots.
#[derive(Clone, Debug)]
pub(crate) struct Binders {
    pub first: usize,
    pub names: Vec<String>,
}

impl Term {
    pub(crate) fn children(&self) -> &[NodeId] {
        match self {
            Term::Nil | Term::Call { .. } => &[],
            Term::Sum(parts) | Term::Parallel(parts) => parts,
            Term::Silent { next }
            | Term::Input { next, .. }
            | Term::Output { next, .. }
            | Term::New { next, .. }
            | Term::Match { next, .. } => std::slice::from_ref(next),
        }
    }

    pub(crate) fn operands(&self) -> Vec<Operand> {
        match self {
            Term::Input { channel, .. } => vec![*channel],
            Term::Output { channel, names, .. } => [&[*channel], &names[..]].concat(),
            Term::Match { left, right, .. } => vec![*left, *right],
            Term::Call { arguments, .. } => arguments.clone(),
            _ => Vec::new(),
        }
    }
}

impl Program {
    /// Returns the name of the last agent that has no parameters.
    pub fn main(&self) -> Option<&str> {
        let closed = self.agents.iter().filter(|agent| agent.parameters == 0);
        closed.max_by_key(|agent| agent.body).map(|agent| &*agent.name)
    }

    /// Describes what a reader of textbooks would take for another process: a channel named `tau`, and a
    /// restriction of a name that an agent below it uses as a constant.
    pub fn likely_mistake(&self, processes: &[Process]) -> Option<String> {
        let has =
            |constants: &[u32], name: &str| constants.iter().any(|it| self.globals[*it as usize] == name);
        let (is_reached, constants) = self.reached(processes);
        if has(&constants, "tau") {
            return Some(
                "`tau` would be an ordinary channel; write `t` for a silent move, or rename it".to_owned(),
            );
        }
        let restrictions =
            self.nodes.iter().zip(is_reached).filter_map(|(node, is_reached)| match &node.term {
                Term::New { binders, next } if is_reached => Some((&binders.names, *next)),
                _ => None,
            });
        let names = restrictions.flat_map(|(names, next)| names.iter().map(move |name| (name, next)));
        // Each look below a restriction may walk the whole program, so their number is bounded.
        let mut suspects = names.filter(|(name, _)| has(&constants, name)).take(100);
        let (name, _) = suspects.find(|(name, next)| has(&self.globals_of(&[Process(*next)]), name))?;
        Some(format!(
            "(^{name}) does not bind the constant `{name}` in the agents that it calls; pass the name to them as a parameter, or rename one of the two"
        ))
    }

    /// Returns the free names of these processes, and of the agents that they call.
    pub(crate) fn globals_of(&self, processes: &[Process]) -> Vec<u32> {
        self.reached(processes).1
    }

    /// Says for each node whether these processes can reach it, and returns their free names.
    fn reached(&self, processes: &[Process]) -> (Vec<bool>, Vec<u32>) {
        let mut is_seen = vec![false; self.nodes.len()];
        let mut is_used = vec![false; self.globals.len()];
        let mut open: Vec<_> = processes.iter().map(|process| process.0).collect();
        while let Some(node) = open.pop() {
            if std::mem::replace(&mut is_seen[node], true) {
                continue;
            }
            let term = &self.nodes[node].term;
            open.extend(term.children());
            if let Term::Call { agent, .. } = term {
                open.push(self.agents[*agent].body);
            }
            for operand in term.operands() {
                if let Operand::Global(name) = operand {
                    is_used[name as usize] = true;
                }
            }
        }
        (is_seen, (0..).zip(is_used).filter_map(|(name, is_used)| is_used.then_some(name)).collect())
    }
}
