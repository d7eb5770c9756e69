//! Reads agents and processes.
//!
//! ```text
//! file     = { "agent" Agent [ "(" names ")" ] "=" sum }
//! sum      = parallel { "+" parallel }
//! parallel = unit { "|" unit }
//! unit     = "0" | Agent [ "<" names ">" ] | "(" sum ")" | "(^" names ")" unit
//!          | "[" name ( "=" | "!=" ) name "]" unit
//!          | ( "t" | name [ "(" names ")" ] | "'" name [ "<" names ">" ] ) [ "." unit ]
//! ```
use std::collections::HashMap;

use crate::{
    Process, Program, SyntaxError,
    program::{Agent, Binders, Node, NodeId, Operand, Term},
};

/// Terms are read, unfolded and printed by recursion, so their depth needs a limit. Calls that no prefix
/// guards count too.
const MAX_DEPTH: usize = 200;
const MAX_VARIABLES: usize = 1000;
const UNDEFINED: NodeId = NodeId::MAX;

impl Program {
    /// Reads definitions of agents.
    ///
    /// # Errors
    /// Fails if the text breaks the grammar, calls an agent wrongly, or has a recursion that no prefix
    /// guards.
    pub fn parse(text: &str) -> Result<Program, SyntaxError> {
        let mut parser = Parser::new(Program::default(), text);
        parser.definition()?;
        while !parser.next.is_empty() {
            parser.definition()?;
        }
        parser.finish()
    }

    /// Reads one process, which may call the agents.
    ///
    /// # Errors
    /// See [`Program::parse`].
    pub fn process(&mut self, text: &str) -> Result<Process, SyntaxError> {
        let mut parser = Parser::new(self.clone(), text);
        let node = parser.sum()?;
        if !parser.next.is_empty() {
            return Err(parser.expected("`+`, `|` or the end"));
        }
        *self = parser.finish()?;
        Ok(Process(node))
    }
}

struct Parser<'a> {
    program: Program,
    text: &'a str,
    /// The next token, which is empty at the end, and its offset.
    next: &'a str,
    at: usize,
    /// The variable of each slot.
    scope: Vec<String>,
    depth: usize,
    /// The number of each agent and of each free name. Their first letters keep the two apart.
    numbers: HashMap<String, usize>,
    /// The node and the offset of each call.
    calls: Vec<(NodeId, usize)>,
}

type Parsed<T> = Result<T, SyntaxError>;

impl<'a> Parser<'a> {
    fn new(program: Program, text: &'a str) -> Parser<'a> {
        let agents = program.agents.iter().map(|agent| agent.name.clone()).zip(0..);
        let numbers = agents.chain(program.globals.iter().cloned().zip(0..)).collect();
        let text = text.trim_end();
        let mut parser =
            Parser { program, text, next: "", at: 0, scope: vec![], depth: 0, numbers, calls: vec![] };
        parser.advance();
        parser
    }

    fn definition(&mut self) -> Parsed<()> {
        if !self.accept("agent") {
            return Err(self.expected(if self.program.agents.is_empty() {
                "`agent`"
            } else {
                "`+`, `|` or `agent`"
            }));
        }

        if !self.next.starts_with(char::is_uppercase) {
            return Err(self.expected("the name of an agent, which begins with a capital letter"));
        }
        let agent = self.agent();
        if self.program.agents[agent].body != UNDEFINED {
            return Err(self.error(self.at, format!("the agent {} is defined twice", self.next)));
        }

        self.advance();
        self.scope.clear();
        let opened = self.accept("(");
        let parameters = self.binders(opened)?.names.len();
        self.expect("=")?;
        let body = self.sum()?;

        self.program.nodes[body].body_of = Some(agent);
        self.program.agents[agent].parameters = parameters;
        self.program.agents[agent].body = body;
        Ok(())
    }

    fn sum(&mut self) -> Parsed<NodeId> {
        let mut branches = Vec::new();
        while branches.is_empty() || self.accept("+") {
            let mut parts = vec![self.unit()?];
            while self.accept("|") {
                parts.push(self.unit()?);
            }
            branches.push(if parts.len() == 1 { parts[0] } else { self.node(Term::Parallel(parts)) });
        }
        Ok(if branches.len() == 1 { branches[0] } else { self.node(Term::Sum(branches)) })
    }

    fn unit(&mut self) -> Parsed<NodeId> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            let message =
                format!("the process is nested more than {MAX_DEPTH} deep; move a part of it into an agent");
            return Err(self.error(self.at, message));
        }

        let outer = self.scope.len();
        let at = self.at;
        let term = if self.accept("(") {
            if !self.accept("^") {
                let inner = self.sum()?;
                self.depth -= 1;
                return self.expect(")").map(|()| inner);
            }
            Term::New { binders: self.binders(true)?, next: self.unit()? }
        } else if self.accept("0") {
            Term::Nil
        } else if self.accept("[") {
            let left = self.operand()?;
            let is_equal = !self.accept("!");
            self.expect("=")?;
            let right = self.operand()?;
            self.expect("]")?;
            Term::Match { left, right, is_equal, next: self.unit()? }
        } else if self.accept("t") {
            Term::Silent { next: self.continuation()? }
        } else if self.accept("'") {
            Term::Output { channel: self.operand()?, names: self.operands()?, next: self.continuation()? }
        } else if self.next.starts_with(char::is_uppercase) {
            let agent = self.agent();
            self.advance();
            self.calls.push((self.program.nodes.len(), at));
            if self.next == "(" {
                return Err(self.error(self.at, "the arguments of an agent go between `<` and `>`".into()));
            }
            Term::Call { agent, arguments: self.operands()? }
        } else if self.is_at_name() {
            let channel = self.operand()?;
            let opened = self.accept("(");
            if self.next == "<" {
                return Err(self.error(at, "an output begins with an apostrophe, as in `'a<x>`".into()));
            }
            Term::Input { channel, binders: self.binders(opened)?, next: self.continuation()? }
        } else if self.next == "!" {
            return Err(self.error(at, "replication is not supported; define a recursive agent".into()));
        } else {
            return Err(self.expected("a process"));
        };

        self.scope.truncate(outer);
        self.depth -= 1;
        Ok(self.node(term))
    }

    fn continuation(&mut self) -> Parsed<NodeId> {
        if self.accept(".") { self.unit() } else { Ok(self.node(Term::Nil)) }
    }

    /// Adds a node. The scope must be the one around the term.
    fn node(&mut self, term: Term) -> NodeId {
        let mut is_used = vec![false; self.scope.len()];
        let own = term
            .operands()
            .into_iter()
            .filter_map(|it| if let Operand::Slot(slot) = it { Some(slot) } else { None });
        let below = term.children().iter().flat_map(|child| &self.program.nodes[*child].free);
        for slot in own.chain(below.copied()) {
            if slot < self.scope.len() {
                is_used[slot] = true;
            }
        }
        let free = (0..is_used.len()).filter(|slot| is_used[*slot]).collect();
        self.program.nodes.push(Node { term, free, body_of: None });
        self.program.nodes.len() - 1
    }

    /// Reads variables up to `)` if a parenthesis was opened, and adds them to the scope.
    fn binders(&mut self, opened: bool) -> Parsed<Binders> {
        let first = self.scope.len();
        while opened && !self.accept(")") {
            if self.scope.len() > first && !self.accept(",") {
                return Err(self.expected("`,` or `)`"));
            }
            let at = self.at;
            let name = self.name()?;
            if self.scope[first..].iter().any(|other| other == name) {
                return Err(self.error(at, format!("the name {name} is bound twice in one list")));
            }
            if self.scope.len() == MAX_VARIABLES {
                return Err(self.error(at, format!("more than {MAX_VARIABLES} names are bound here")));
            }
            self.scope.push(name.to_owned());
        }
        Ok(Binders { first, names: self.scope[first..].to_vec() })
    }

    fn operands(&mut self) -> Parsed<Vec<Operand>> {
        let mut operands = Vec::new();
        let opened = self.accept("<");
        while opened && !self.accept(">") {
            if !operands.is_empty() && !self.accept(",") {
                return Err(self.expected("`,` or `>`"));
            }
            operands.push(self.operand()?);
        }
        Ok(operands)
    }

    fn operand(&mut self) -> Parsed<Operand> {
        let name = self.name()?;
        if let Some(slot) = self.scope.iter().rposition(|variable| variable == name) {
            return Ok(Operand::Slot(slot));
        }
        let number = *self.numbers.entry(name.to_owned()).or_insert(self.program.globals.len());
        if number == self.program.globals.len() {
            self.program.globals.push(name.to_owned());
        }
        Ok(Operand::Global(number as u32))
    }

    /// Returns the number of the agent that the next token names. Its definition may come later.
    fn agent(&mut self) -> usize {
        let number = *self.numbers.entry(self.next.to_owned()).or_insert(self.program.agents.len());
        if number == self.program.agents.len() {
            self.program.agents.push(Agent { name: self.next.to_owned(), parameters: 0, body: UNDEFINED });
        }
        number
    }

    fn is_at_name(&self) -> bool {
        self.next.starts_with(char::is_lowercase) && !["t", "agent"].contains(&self.next)
    }

    fn name(&mut self) -> Parsed<&'a str> {
        if !self.is_at_name() {
            return Err(
                self.expected("a name, which begins with a small letter and is neither `t` nor `agent`")
            );
        }
        let name = self.next;
        self.advance();
        Ok(name)
    }

    fn accept(&mut self, token: &str) -> bool {
        let is_next = self.next == token;
        if is_next {
            self.advance();
        }
        is_next
    }

    fn expect(&mut self, token: &str) -> Parsed<()> {
        if self.accept(token) { Ok(()) } else { Err(self.expected(&format!("`{token}`"))) }
    }

    fn advance(&mut self) {
        let mut rest = self.text[self.at + self.next.len()..].trim_start();
        while rest.starts_with('#') {
            rest = rest.trim_start_matches(|it| it != '\n' && it != '\r').trim_start();
        }
        let word = rest.len() - rest.trim_start_matches(|it: char| it.is_alphanumeric() || it == '_').len();
        self.at = self.text.len() - rest.len();
        self.next = &rest[..word.max(rest.chars().next().map_or(0, char::len_utf8))];
    }

    fn expected(&self, what: &str) -> SyntaxError {
        let found = if self.next.is_empty() {
            "the end".to_owned()
        } else {
            format!("`{}`", self.next.replace(char::is_control, "\u{fffd}"))
        };
        self.error(self.at, format!("expected {what}, but found {found}"))
    }

    fn error(&self, at: usize, message: String) -> SyntaxError {
        let before = &self.text[..at];
        let column = 1 + before.chars().rev().take_while(|it| *it != '\n').count();
        SyntaxError { line: 1 + before.matches('\n').count(), column, message }
    }

    fn finish(self) -> Parsed<Program> {
        for &(call, at) in &self.calls {
            let Term::Call { agent, arguments } = &self.program.nodes[call].term else { continue };
            let Agent { name, parameters, body } = &self.program.agents[*agent];
            if *body == UNDEFINED {
                return Err(self.error(at, format!("there is no agent {name}")));
            }
            if arguments.len() != *parameters {
                return Err(
                    self.error(at, format!("{name} takes {parameters} names, but gets {}", arguments.len()))
                );
            }
        }
        let mut depths = vec![0; self.program.nodes.len()];
        for &(call, at) in &self.calls {
            if unguarded_depth(&self.program, call, MAX_DEPTH, &mut depths).is_none() {
                let message = format!(
                    "this call leads to unguarded recursion, or unfolds more than {MAX_DEPTH} deep; put a prefix before the recursive call"
                );
                return Err(self.error(at, message));
            }
        }
        Ok(self.program)
    }
}

/// Returns how deep a term unfolds until prefixes stop it, if that is at most `max`. `depths` has the known
/// results, and otherwise 0.
fn unguarded_depth(program: &Program, node: NodeId, max: usize, depths: &mut [usize]) -> Option<usize> {
    if depths[node] == 0 {
        let children = match &program.nodes[node].term {
            Term::Silent { .. } | Term::Input { .. } | Term::Output { .. } => &[],
            Term::Call { agent, .. } => std::slice::from_ref(&program.agents[*agent].body),
            term => term.children(),
        };
        let mut deepest = 0;
        for child in children {
            deepest = deepest.max(unguarded_depth(program, *child, max.checked_sub(1)?, depths)?);
        }
        depths[node] = deepest + 1;
    }
    Some(depths[node]).filter(|depth| *depth <= max)
}
