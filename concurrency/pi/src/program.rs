//! The syntax tree.
//!
//! The tree never changes while a process runs. A variable is a slot of an environment, numbered by how many variables are bound
//! around it, so no substitution takes place and none can capture a name.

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
    /// The slots that the term uses and does not bind. A state keeps only their values, so it forgets every name that is dead.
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
    /// The name of the last agent that has no parameters.
    pub fn main(&self) -> Option<&str> {
        let closed = self.agents.iter().filter(|agent| agent.parameters == 0);
        closed.max_by_key(|agent| agent.body).map(|agent| &*agent.name)
    }

    /// The free names of these processes, and of the agents that they call.
    pub(crate) fn globals_of(&self, processes: &[Process]) -> Vec<u32> {
        let (mut is_seen, mut is_used) = (vec![false; self.nodes.len()], vec![false; self.globals.len()]);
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
        (0..).zip(is_used).filter_map(|(name, is_used)| is_used.then_some(name)).collect()
    }
}
