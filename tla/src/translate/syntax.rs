//! The syntax tree of a TLA+ module, and the parser of its declarations and definitions.
//!
//! The parser is recursive descent, and most methods are named after the construct that they read.
use std::{ops::Range, sync::Arc};

use super::{
    Location, SpecError,
    tokens::{END, Token, TokenKind},
};

pub(super) struct Module {
    pub(super) name: String,
    pub(super) at: Location,
    pub(super) units: Vec<Unit>,
    pub(super) tokens: Vec<Token>,
}

impl Module {
    /// Returns the modules after each `INSTANCE`, also in a `LET` or a proof.
    pub(super) fn instantiated(&self) -> impl Iterator<Item = &str> {
        let pairs = self.tokens.windows(2);
        pairs
            .filter(|pair| pair[0].kind == TokenKind::Sign && pair[0].text == "INSTANCE")
            .map(|pair| &*pair[1].text)
    }

    /// Returns whether this place is in the module, whose file may have others.
    pub(super) fn contains(&self, at: &Location) -> bool {
        self.at.file == at.file
            && self.tokens.last().is_some_and(|last| (self.at.line..=last.line).contains(&at.line))
    }
}

/// A declaration or definition in a module or a `LET`.
pub(super) struct Unit {
    pub(super) at: Location,
    pub(super) is_local: bool,
    pub(super) what: UnitKind,
}

pub(super) enum UnitKind {
    Extends(String),
    Constant(Parameter),
    Variable(String),
    Recursive(Parameter),
    Definition(Definition),
    Instance {
        name: Option<String>,
        parameters: Vec<Parameter>,
        module: String,
        with: Vec<(String, Node)>,
    },
    Assumption(Node),
    Theorem(Node),
    /// A named theorem with a proof. Only a use of its name can make an error in it count.
    Proved(Definition),
}

pub(super) struct Parameter {
    pub(super) name: String,
    pub(super) arity: usize,
}

pub(super) struct Definition {
    pub(super) name: String,
    pub(super) parameters: Vec<Parameter>,
    pub(super) body: Node,
    /// Whether this is `f[x \in S] == …` with `f` in its body.
    pub(super) is_recursive_function: bool,
}

pub(super) struct Node {
    pub(super) at: Location,
    pub(super) form: Form,
    /// Its tokens in the module, if it is a whole expression or the operand of an infix or prefix operator.
    pub(super) span: Range<usize>,
}

impl Node {
    pub(super) fn new(at: Location, form: Form) -> Node {
        Node { at, form, span: 0..0 }
    }

    /// Returns the operands of a formula, without the keys of an `EXCEPT` and the definitions of a `LET`.
    pub(super) fn parts(&self) -> Vec<&Node> {
        match &self.form {
            Form::Builtin(_, operands) | Form::Call(_, operands) => operands.iter().collect(),
            Form::Binding(_, binders, body) => {
                binders.iter().filter_map(|it| it.set.as_ref()).chain([&**body]).collect()
            }
            Form::Let(_, body) | Form::Lambda(_, body) => vec![body],
            Form::Record(_, fields) => fields.iter().map(|(_, value)| value).collect(),
            Form::Except(function, updates) => {
                [&**function].into_iter().chain(updates.iter().map(|(_, value)| value)).collect()
            }
            Form::Number(_) | Form::Text(_) | Form::Unreadable(_) => Vec::new(),
        }
    }

    /// Returns the sign and the operands of a construct of the language, within any parentheses.
    pub(super) fn as_builtin(&self) -> Option<(&'static str, &[Node])> {
        match &self.form {
            Form::Builtin("(", inner) => inner[0].as_builtin(),
            Form::Builtin(sign, operands) => Some((sign, operands)),
            _ => None,
        }
    }
}

pub(super) enum Form {
    Number(i64),
    Text(String),
    /// A name or a definable operator, with its arguments. `I(a)!Op(b)` has two names, and the arguments `a`
    /// and `b`.
    Call(Vec<String>, Vec<Node>),
    /// A construct of the language, such as `IF` or `\cup`, with its operands.
    Builtin(&'static str, Vec<Node>),
    /// A record, or with `true` a set of records.
    Record(bool, Vec<(String, Node)>),
    /// `\A`, `\E`, `CHOOSE`, `filter`, `map` or `function`, with the bound names and the body.
    Binding(&'static str, Vec<Binder>, Box<Node>),
    Let(Vec<Unit>, Box<Node>),
    Lambda(Vec<Parameter>, Box<Node>),
    /// The function, and each path with its new value.
    Except(Box<Node>, Vec<(Vec<Node>, Node)>),
    /// The body of a definition that the parser has skipped, and why.
    Unreadable(SpecError),
}

/// `x, y \in S`, or `<<x, y>> \in S`.
pub(super) struct Binder {
    pub(super) names: Vec<String>,
    pub(super) is_tuple: bool,
    pub(super) set: Option<Node>,
}

/// The left side of a definition: its name, an operator's parameters, and a function's binders.
type Head = (String, Vec<Parameter>, Option<Vec<Binder>>);

pub(super) struct Parser<'a> {
    file: &'a Arc<str>,
    pub(super) tokens: &'a [Token],
    /// The index of the first unread token.
    pub(super) next: usize,
    /// The column of the innermost bullet, a `/\` or `\/` that begins an item of an aligned list. A token at
    /// or left of it ends the item.
    pub(super) bullet_column: usize,
    /// The nesting depth of the expression that is being read.
    pub(super) depth: usize,
    /// The longest chain of operators within the expression that is being read.
    pub(super) chain: usize,
}

impl<'a> Parser<'a> {
    pub(super) fn new(file: &'a Arc<str>, tokens: &'a [Token]) -> Self {
        Parser { file, tokens, next: 0, bullet_column: 0, depth: 0, chain: 0 }
    }

    pub(super) fn module(mut self) -> Result<Module, SpecError> {
        let at = self.place();
        self.expect("----")?;
        self.expect("MODULE")?;
        let name = self.name()?;
        self.expect("----")?;

        let mut units = Vec::new();
        if self.is("EXTENDS") {
            let at = self.place();
            self.next += 1;
            let extended = self.list(Self::name)?;
            for name in extended {
                units.push(Unit { at: at.clone(), is_local: false, what: UnitKind::Extends(name) });
            }
        }

        while !self.is(END) {
            if !self.take("----") {
                // A definition or theorem with unknown syntax is skipped, so that the rest of the module
                // stays usable.
                self.unit_or_skip(&mut units)?;
            }
        }

        Ok(Module { name, at, units, tokens: self.tokens.to_vec() })
    }

    /// Reads one declaration or definition. A declaration of several names adds a unit for each.
    pub(super) fn unit(&mut self, units: &mut Vec<Unit>) -> Result<(), SpecError> {
        let at = self.place();
        let is_local = self.take("LOCAL");
        let all = if self.is("INSTANCE") {
            vec![self.instance(None, Vec::new())?]
        } else if is_local {
            vec![self.definition()?]
        } else if self.take("CONSTANT") {
            self.list(Self::parameter)?.into_iter().map(UnitKind::Constant).collect()
        } else if self.take("VARIABLE") {
            self.list(Self::name)?.into_iter().map(UnitKind::Variable).collect()
        } else if self.take("RECURSIVE") {
            self.list(Self::parameter)?.into_iter().map(UnitKind::Recursive).collect()
        } else if self.take("ASSUME") {
            self.statement(UnitKind::Assumption)?
        } else if self.take("THEOREM") || self.take("AXIOM") {
            // TLC evaluates neither.
            self.statement(UnitKind::Theorem)?
        } else {
            vec![self.definition()?]
        };
        units.extend(all.into_iter().map(|what| Unit { at: at.clone(), is_local, what }));
        Ok(())
    }

    /// An assumption or a theorem with a name is also a definition of that name.
    fn statement(&mut self, unit_kind: fn(Node) -> UnitKind) -> Result<Vec<UnitKind>, SpecError> {
        if !self.is_ahead(1, "==") {
            return Ok(vec![unit_kind(self.expression()?)]);
        }
        let named = Node::new(self.place(), Form::Call(vec![self.ahead(0).text.clone()], Vec::new()));
        Ok(vec![self.definition()?, unit_kind(named)])
    }

    /// Reads a definition up to its `==`: the name, and the parameters of an operator or the binders of a
    /// function.
    pub(super) fn head(&mut self) -> Result<Head, SpecError> {
        let mut name = self.name()?;
        let mut parameters = Vec::new();
        let mut binders = None;
        if self.take("(") {
            parameters = self.list(Self::parameter)?;
            self.expect(")")?;
        } else if self.take("[") {
            binders = Some(self.binders()?);
            self.expect("]")?;
        } else if let Some(operator) = self.postfix_operator() {
            parameters = vec![Parameter { name, arity: 0 }];
            name = operator.to_owned();
        } else if let Some(operator) = self.definable_operator() {
            // In an infix definition such as `a ++ b == …`, the first name was the left parameter.
            parameters = vec![Parameter { name, arity: 0 }, Parameter { name: self.name()?, arity: 0 }];
            name = operator.to_owned();
        }
        self.expect("==")?;
        Ok((name, parameters, binders))
    }

    fn definition(&mut self) -> Result<UnitKind, SpecError> {
        let at = self.place();
        let (name, parameters, binders) = self.head()?;
        if self.is("INSTANCE") && binders.is_none() {
            return self.instance(Some(name), parameters);
        }
        let from = self.next;
        let mut body = self.expression()?;
        let is_named = |token: &Token| token.kind == TokenKind::Name && token.text == name;
        let is_recursive_function = binders.is_some() && self.tokens[from..self.next].iter().any(is_named);
        if let Some(binders) = binders {
            body = Node::new(at, Form::Binding("function", binders, Box::new(body)));
        }
        Ok(UnitKind::Definition(Definition { name, parameters, body, is_recursive_function }))
    }

    fn instance(&mut self, name: Option<String>, parameters: Vec<Parameter>) -> Result<UnitKind, SpecError> {
        self.expect("INSTANCE")?;
        let module = self.name()?;
        let substitution = |parser: &mut Self| {
            let name = parser.name()?;
            parser.expect("<-")?;
            Ok((name, parser.argument()?))
        };
        let with = if self.take("WITH") { self.list(substitution)? } else { Vec::new() };
        Ok(UnitKind::Instance { name, parameters, module, with })
    }

    pub(super) fn parameter(&mut self) -> Result<Parameter, SpecError> {
        // An infix operator is declared as in `_ ++ _`.
        if self.is_ahead(2, "_") && self.take("_") {
            let name = self.definable_operator().ok_or_else(|| self.unexpected("an infix operator"))?;
            self.expect("_")?;
            return Ok(Parameter { name: name.into(), arity: 2 });
        }

        let name = self.name()?;
        let mut arity = 0;
        if self.take("(") {
            arity = self.list(|parser| parser.expect("_"))?.len();
            self.expect(")")?;
        }
        Ok(Parameter { name, arity })
    }

    /// Reads one or more items with commas between them.
    pub(super) fn list<T>(
        &mut self,
        item: impl Fn(&mut Self) -> Result<T, SpecError>,
    ) -> Result<Vec<T>, SpecError> {
        let mut items = vec![item(self)?];
        while self.take(",") {
            items.push(item(self)?);
        }
        Ok(items)
    }

    pub(super) fn name(&mut self) -> Result<String, SpecError> {
        let token = self
            .peek()
            .filter(|token| token.kind == TokenKind::Name)
            .ok_or_else(|| self.unexpected("a name"))?;
        self.next += 1;
        Ok(token.text.clone())
    }

    /// Looks this many tokens ahead, regardless of bullets. Beyond the end, returns the last token.
    pub(super) fn ahead(&self, tokens: usize) -> &'a Token {
        &self.tokens[(self.next + tokens).min(self.tokens.len() - 1)]
    }

    pub(super) fn is_ahead(&self, tokens: usize, sign: &str) -> bool {
        let token = self.ahead(tokens);
        token.kind == TokenKind::Sign && token.text == sign
    }

    /// Returns the next token, unless it ends the item of a list of `/\` or `\/`.
    pub(super) fn peek(&self) -> Option<&'a Token> {
        Some(self.ahead(0)).filter(|token| token.column > self.bullet_column)
    }

    /// Says whether the next token is this operator, bracket or keyword.
    pub(super) fn is(&self, sign: &str) -> bool {
        self.peek().is_some() && self.is_ahead(0, sign)
    }

    /// Reads this sign if it comes next, and returns whether it did.
    pub(super) fn take(&mut self, sign: &str) -> bool {
        let is_next = self.is(sign);
        self.next += usize::from(is_next);
        is_next
    }

    /// Consumes this sign, or fails.
    pub(super) fn expect(&mut self, sign: &str) -> Result<(), SpecError> {
        if self.take(sign) { Ok(()) } else { Err(self.unexpected(&format!("`{sign}`"))) }
    }

    /// Returns the file and line of the next token.
    pub(super) fn place(&self) -> Location {
        Location { file: self.file.clone(), line: self.ahead(0).line }
    }
}
