//! Prints labels and states in the syntax of the files.
use crate::{
    Program,
    program::{Binders, NodeId, Operand, Term},
    semantics::{FRESH, INPUT, Name, PRIVATE, SILENT, components},
};

/// The spelling of the fresh and the private names of a state.
#[derive(Clone, Default)]
pub(crate) struct Names {
    pub fresh: Vec<String>,
    pub private: Vec<String>,
    /// How many new names the moves so far have used.
    pub used: usize,
}

impl Names {
    /// Prints a label, and gives a spelling to each new name in it.
    pub(crate) fn label(&mut self, program: &Program, label: &[u32]) -> String {
        if label[0] == SILENT {
            return "t".into();
        }
        let first_new = FRESH + self.fresh.len() as u32;
        let mut spelt = Vec::new();
        for &written in &label[1..] {
            let name = if written >= PRIVATE { first_new + (written - PRIVATE) } else { written };
            let is_new = name == FRESH + self.fresh.len() as u32;
            if is_new {
                self.used += 1;
                self.fresh.push(format!("_{}", self.used));
            }
            spelt.push(
                if is_new && written >= PRIVATE { "^" } else { "" }.to_owned() + &self.name(program, name),
            );
        }
        if label[0] == INPUT { with_arguments(&spelt[0], "(", &spelt[1..], ")") } else { output(&spelt) }
    }

    pub(crate) fn output(&self, program: &Program, message: &[Name]) -> String {
        output(&message.iter().map(|name| self.name(program, *name)).collect::<Vec<_>>())
    }

    /// Shows a component that is the body of an agent as a call, with `_` for an argument that the agent does
    /// not use.
    pub(crate) fn state(&self, program: &Program, state: &[u32]) -> String {
        let components = components(program, state);
        let mut parts = Vec::new();
        let mut private = Vec::new();

        for component in &components {
            let node = &program.nodes[component[0] as usize];
            let agent = node.body_of.map(|agent| &program.agents[agent]);
            let slots = agent.map_or(node.free.last().map_or(0, |last| last + 1), |agent| agent.parameters);
            let mut scope = vec!["_".to_owned(); slots];
            for (slot, name) in node.free.iter().zip(&component[1..]) {
                scope[*slot] = self.name(program, *name);
                if *name >= PRIVATE && !private.contains(&scope[*slot]) {
                    private.push(scope[*slot].clone());
                }
            }

            let within =
                if components.len() == 1 && private.is_empty() { Within::Nothing } else { Within::Prefix };
            parts.push(match agent {
                Some(agent) => with_arguments(&agent.name, "<", &scope, ">"),
                None => program.show(component[0] as usize, &scope, within),
            });
        }

        match (parts.join(" | "), private.join(",")) {
            (all, _) if all.is_empty() => "0".into(),
            (all, private) if private.is_empty() => all,
            (one, private) if parts.len() == 1 => format!("(^{private}){one}"),
            (all, private) => format!("(^{private})({all})"),
        }
    }

    fn name(&self, program: &Program, name: Name) -> String {
        match name {
            ..FRESH => program.globals[name as usize].clone(),
            FRESH..PRIVATE => self.fresh[(name - FRESH) as usize].clone(),
            _ => {
                let number = (name - PRIVATE) as usize;
                self.private
                    .get(number)
                    .cloned()
                    .unwrap_or_else(|| program.unused(&format!("p{}", number + 1), &[]))
            }
        }
    }
}

/// A sum or a parallel composition needs parentheses within a prefix, and gets them within each other for
/// clarity.
#[derive(Clone, Copy, PartialEq)]
enum Within {
    Nothing,
    Prefix,
}

impl Program {
    /// Returns a spelling like `preferred` that captures neither a free name nor one of `taken`.
    pub(crate) fn unused(&self, preferred: &str, taken: &[String]) -> String {
        let mut name = preferred.to_owned();
        let mut number = 1;
        while taken.contains(&name) || self.globals.contains(&name) {
            number += 1;
            name = format!("{preferred}_{number}");
        }
        name
    }

    fn show(&self, node: NodeId, scope: &[String], within: Within) -> String {
        let term = &self.nodes[node].term;
        let spell = |operand| match operand {
            Operand::Global(name) => self.globals[name as usize].clone(),
            Operand::Slot(slot) => scope[slot].clone(),
        };
        let names: Vec<String> = term.operands().into_iter().map(spell).collect();

        let mut inner = scope.to_vec();
        if let Term::Input { binders, .. } | Term::New { binders, .. } = term {
            inner.resize(binders.first, String::new());
            for name in &binders.names {
                inner.push(self.unused(name, &inner));
            }
        }

        let bound = |binders: &Binders| &inner[binders.first..];
        let parts: Vec<_> =
            term.children().iter().map(|child| self.show(*child, &inner, Within::Prefix)).collect();
        let joined = |by: &str| {
            if within == Within::Prefix { format!("({})", parts.join(by)) } else { parts.join(by) }
        };

        let head = match term {
            Term::Nil => return "0".into(),
            Term::Sum(_) => return joined(" + "),
            Term::Parallel(_) => return joined(" | "),
            Term::Call { agent, .. } => return with_arguments(&self.agents[*agent].name, "<", &names, ">"),
            Term::Silent { .. } => "t.".into(),
            Term::Input { binders, .. } => with_arguments(&names[0], "(", bound(binders), ")") + ".",
            Term::Output { .. } => output(&names) + ".",
            Term::New { binders, .. } => format!("(^{})", bound(binders).join(",")),
            Term::Match { is_equal, .. } => format!("[{}]", names.join(if *is_equal { "=" } else { "!=" })),
        };
        head + &parts[0]
    }
}

fn output(message: &[String]) -> String {
    with_arguments(&format!("'{}", message[0]), "<", &message[1..], ">")
}

fn with_arguments(head: &str, open: &str, names: &[String], close: &str) -> String {
    if names.is_empty() { head.to_owned() } else { format!("{head}{open}{}{close}", names.join(",")) }
}
