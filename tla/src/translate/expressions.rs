//! The parser of expressions. It follows the rules of precedence and indentation of SANY, the parser of the
//! TLA+ tools.
//!
//! The parser uses precedence climbing. A construct of the language becomes a `Form::Builtin` with a tag,
//! such as `"<<"` for a tuple or `"apply"` for `f[x]`. A name or an operator that modules can define becomes
//! a `Form::Call`.
use std::{collections::BTreeMap, mem, sync::LazyLock};

use super::{
    SpecError,
    syntax::{Binder, Form, Node, Parameter, Parser, UnitKind},
    tokens::TokenKind,
};

/// An operator has a range of precedences. Two operators whose ranges overlap need parentheses, unless both
/// are the same associative one.
#[derive(Clone, Copy)]
struct Operator {
    sign: &'static str,
    low: u8,
    high: u8,
    is_associative: bool,
}

type Table = LazyLock<BTreeMap<&'static str, Operator>>;

/// Each row has signs, their range, and whether they are associative.
fn table(rows: &[(&'static str, u8, u8, bool)]) -> BTreeMap<&'static str, Operator> {
    let operators = rows.iter().flat_map(|&(signs, low, high, is_associative)| {
        signs.split(' ').map(move |sign| (sign, Operator { sign, low, high, is_associative }))
    });
    operators.collect()
}

static PREFIX: Table = Table::new(|| {
    table(&[
        ("~", 4, 4, false),
        ("ENABLED UNCHANGED [] <>", 4, 15, false),
        ("SUBSET UNION DOMAIN", 10, 13, false),
        ("-", 12, 12, false),
    ])
});

static BUILTIN_INFIX: Table = Table::new(|| {
    table(&[
        ("=>", 1, 1, false),
        ("<=> ~>", 2, 2, false),
        (r"/\ \/", 3, 3, true),
        (r"= # \in \notin \subseteq", 5, 5, false),
        (r"\", 8, 8, false),
        (r"\cup \cap", 8, 8, true),
        (r"\X", 10, 13, true),
    ])
});

/// A standard module or the user defines these.
static DEFINABLE_INFIX: Table = Table::new(|| {
    table(&[
        (r"< > <= >= \subset \supset \supseteq \prec \preceq \succ \succeq \ll \gg", 5, 5, false),
        (
            r"\sqsubset \sqsubseteq \sqsupset \sqsupseteq \approx \asymp \cong \doteq \propto \sim \simeq",
            5,
            5,
            false,
        ),
        ("|- |= -| =| := ::=", 5, 5, false),
        ("@@", 6, 6, true),
        (":> <:", 7, 7, false),
        (".. ...", 9, 9, false),
        ("!!", 9, 13, false),
        (r"## $ $$ ?? \sqcap \sqcup \uplus", 9, 13, true),
        (r"\wr", 9, 14, false),
        (r"+ ++ \oplus", 10, 10, true),
        ("%", 10, 11, false),
        ("%% | ||", 10, 11, true),
        (r"- -- \ominus", 11, 11, true),
        (r"* ** & && \o \otimes \odot \bigcirc \bullet \star", 13, 13, true),
        (r"\div / // \oslash", 13, 13, false),
        ("^ ^^", 14, 14, false),
    ])
});

/// Returns the infix operators, in all their spellings.
pub(super) fn signs() -> impl Iterator<Item = &'static str> {
    let tables = BUILTIN_INFIX.keys().chain(DEFINABLE_INFIX.keys()).copied();
    tables.chain(super::tokens::SPELLINGS.iter().map(|(alias, _canonical)| *alias))
}

/// The parser recurses, and so it limits how deep expressions nest.
const MAX_DEPTH: usize = 200;

/// The parser reads `a + b + c` in a loop, but all that walks the tree recurses once for each operator.
const MAX_CHAIN: usize = 1_000;

impl Parser<'_> {
    pub(super) fn expression(&mut self) -> Result<Node, SpecError> {
        self.right_operand_of(None)
    }

    pub(super) fn descend(&mut self) -> Result<(), SpecError> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err(self
                .place()
                .unsupported(format!("an expression that nests more than {MAX_DEPTH} deep")));
        }
        Ok(())
    }

    /// Counts an operator that takes all of the expression so far as its left operand.
    fn extend_chain(&mut self) -> Result<(), SpecError> {
        self.chain += 1;
        if self.chain > MAX_CHAIN {
            let chain = format!("a chain of more than {MAX_CHAIN} operators; group its parts in parentheses");
            return Err(self.place().unsupported(chain));
        }
        Ok(())
    }

    /// Reads an expression up to the first infix operator that binds no tighter than `left`.
    fn right_operand_of(&mut self, left: Option<Operator>) -> Result<Node, SpecError> {
        self.descend()?;
        let outer_chain = mem::take(&mut self.chain);

        let start = self.next;
        let mut node = self.prefix_expression(left)?;
        node.span = start..self.next;

        while let Some(right) =
            self.peek_operator(&BUILTIN_INFIX).or_else(|| self.peek_operator(&DEFINABLE_INFIX))
        {
            match left {
                Some(left) if left.low > right.high || left.sign == right.sign && left.is_associative => {
                    break;
                }
                Some(left) if right.low <= left.high => return Err(self.precedence_conflict(left, right)),
                _ => {}
            }

            let at = self.place();
            let is_builtin = self.peek_operator(&BUILTIN_INFIX).is_some();
            self.next += 1;
            let mut operands = vec![node, self.right_operand_of(Some(right))?];
            // `A \X B \X C` is a set of triples.
            while right.sign == r"\X" && self.take(r"\X") {
                operands.push(self.right_operand_of(Some(right))?);
            }

            let form = if is_builtin {
                Form::Builtin(right.sign, operands)
            } else {
                Form::Call(vec![right.sign.into()], operands)
            };
            node = Node { at, form, span: start..self.next };
            self.extend_chain()?;
        }

        self.depth -= 1;
        self.chain = self.chain.max(outer_chain);
        Ok(node)
    }

    /// A label such as `P0::` or `Step(i, j)::` names an expression for proofs, and does not change it.
    fn take_label(&mut self) -> bool {
        let mut length = 1;
        if self.is_ahead(1, "(") {
            length = 2;
            while self.ahead(length).kind == TokenKind::Name || self.is_ahead(length, ",") {
                length += 1;
            }
            length += usize::from(self.is_ahead(length, ")"));
        }
        let is_label =
            self.peek().is_some_and(|name| name.kind == TokenKind::Name) && self.is_ahead(length, "::");
        if is_label {
            self.next += length + 1;
        }
        is_label
    }

    /// Reads an operand up to its first infix operator, unless a prefix operator, bullet or keyword extends
    /// over that.
    fn prefix_expression(&mut self, left: Option<Operator>) -> Result<Node, SpecError> {
        let at = self.place();
        let form = if let Some(prefix) = self.peek_operator(&PREFIX) {
            // SANY treats `a * -b` as a precedence conflict.
            if let Some(left) = left.filter(|left| prefix.sign == "-" && left.high >= prefix.low) {
                return Err(self.precedence_conflict(left, prefix));
            }
            self.next += 1;
            let operand = vec![self.right_operand_of(Some(prefix))?];
            match prefix.sign {
                // `-.` is the name of unary minus in TLA+.
                "-" => Form::Call(vec!["-.".into()], operand),
                sign => Form::Builtin(sign, operand),
            }
        } else if let Some(bullet) = [r"/\", r"\/"].into_iter().find(|bullet| self.is(bullet)) {
            self.bulleted_list(bullet)?
        } else if left.is_none() && self.take_label() {
            Form::Builtin("::", vec![self.expression()?])
        } else if let Some(form) = self.keyword_expression()? {
            form
        } else {
            let primary = self.primary()?;
            return self.with_suffixes(primary);
        };
        Ok(Node::new(at, form))
    }

    /// Reads an aligned list of `/\` or `\/`. An item ends because `peek` hides a token at or left of
    /// `bullet_column`, while `ahead` still sees it.
    fn bulleted_list(&mut self, bullet: &'static str) -> Result<Form, SpecError> {
        let column = self.ahead(0).column;
        let outer = mem::replace(&mut self.bullet_column, column);
        let mut items = Vec::new();
        while self.is_ahead(0, bullet) && self.ahead(0).column == column {
            self.next += 1;
            items.push(self.expression()?);
        }
        self.bullet_column = outer;
        Ok(Form::Builtin(bullet, items))
    }

    /// Reads a construct that reaches as far to the right as it can.
    fn keyword_expression(&mut self) -> Result<Option<Form>, SpecError> {
        Ok(Some(if self.take("IF") {
            let condition = self.expression()?;
            Form::Builtin(
                "IF",
                vec![condition, self.expression_after("THEN")?, self.expression_after("ELSE")?],
            )
        } else if self.take("CASE") {
            let mut arms = vec![self.expression()?, self.expression_after("->")?];
            // Guards and values alternate. `OTHER` has no guard, so it makes the length odd and ends the
            // list.
            while arms.len().is_multiple_of(2) && self.take("[]") {
                if !self.take("OTHER") {
                    arms.push(self.expression()?);
                }
                arms.push(self.expression_after("->")?);
            }
            Form::Builtin("CASE", arms)
        } else if self.take("LET") {
            // Each unit is a declaration or definition, with the same syntax as at the top level of a module.
            let mut units = Vec::new();
            while units.is_empty() || !self.is("IN") {
                self.unit(&mut units)?;
            }
            let other = units.iter().find(|it| {
                it.is_local
                    || !matches!(
                        it.what,
                        UnitKind::Definition(_)
                            | UnitKind::Recursive(_)
                            | UnitKind::Instance { name: Some(_), .. }
                    )
            });
            if let Some(unit) = other {
                return Err(unit.at.unsupported("a LET with anything other than definitions"));
            }
            Form::Let(units, Box::new(self.expression_after("IN")?))
        } else if self.take("LAMBDA") {
            Form::Lambda(self.list(Self::parameter)?, Box::new(self.expression_after(":")?))
        } else if let Some(sign) = [r"\A", r"\E", "CHOOSE"].into_iter().find(|sign| self.take(sign)) {
            Form::Binding(sign, self.binders()?, Box::new(self.expression_after(":")?))
        } else {
            return Ok(None);
        }))
    }

    /// Reads the primes, postfix operators, fields and keys that follow an expression.
    fn with_suffixes(&mut self, mut node: Node) -> Result<Node, SpecError> {
        loop {
            let at = self.place();
            let form = if self.take("'") {
                Form::Builtin("'", vec![node])
            } else if let Some(operator) = self.postfix_operator() {
                Form::Call(vec![operator.into()], vec![node])
            } else if self.is(".") {
                Form::Builtin(".", vec![node, self.selector()?])
            } else if self.is("[") {
                Form::Builtin("apply", vec![node, self.selector()?])
            } else {
                return Ok(node);
            };
            node = Node::new(at, form);
            self.extend_chain()?;
        }
    }

    /// Reads `.field`, `[key]` or `[one, other]` as the key that it stands for.
    fn selector(&mut self) -> Result<Node, SpecError> {
        let at = self.place();
        if self.take(".") {
            return Ok(Node::new(at, Form::Text(self.name()?)));
        }
        self.expect("[")?;
        let mut keys = self.list(Self::expression)?;
        self.expect("]")?;
        Ok(if keys.len() == 1 { keys.remove(0) } else { Node::new(at, Form::Builtin("<<", keys)) })
    }

    fn primary(&mut self) -> Result<Node, SpecError> {
        let at = self.place();
        let token = self.peek().ok_or_else(|| self.unexpected(""))?;
        if token.kind == TokenKind::Name {
            let (path, mut arguments) = self.path()?;
            arguments.extend(self.arguments()?);
            return self.with_selectors(Node::new(at, Form::Call(path, arguments)));
        }

        self.next += 1;
        let form = match (token.kind, &*token.text) {
            (TokenKind::Text, text) => Form::Text(text.into()),
            (TokenKind::Number, digits) => {
                let number = digits
                    .parse::<i32>()
                    .map_err(|_| at.unsupported(format!("{digits}, which needs more than 32 bits")))?;
                Form::Number(number.into())
            }
            (_, "@") => Form::Call(vec!["@".into()], Vec::new()),
            (_, "(") => Form::Builtin("(", vec![self.expression_before(")")?]),
            (_, "{") => self.braces()?,
            (_, "[") => self.brackets()?,
            (_, "<<") => {
                let mut items = if self.is(">>") { Vec::new() } else { self.list(Self::expression)? };
                if items.len() == 1 && self.take(">>_") {
                    items.push(self.subscript()?);
                    Form::Builtin("<<A>>_v", items)
                } else {
                    self.expect(">>")?;
                    Form::Builtin("<<", items)
                }
            }
            (_, fairness @ ("WF_" | "SF_")) => {
                let subscript = self.subscript()?;
                self.expect("(")?;
                Form::Builtin(
                    if fairness == "WF_" { "WF_" } else { "SF_" },
                    vec![self.expression_before(")")?, subscript],
                )
            }
            _ => {
                self.next -= 1;
                return Err(self.unexpected(""));
            }
        };
        Ok(Node::new(at, form))
    }

    /// Reads an argument, which may be a bare operator such as `+`. That stands for `LAMBDA a, b : a + b`.
    pub(super) fn argument(&mut self) -> Result<Node, SpecError> {
        let is_bare = self.is_ahead(1, ",") || self.is_ahead(1, ")");
        if !is_bare {
            return self.expression();
        }

        let tables = [(&BUILTIN_INFIX, 2, true), (&DEFINABLE_INFIX, 2, false), (&PREFIX, 1, true)];
        let found = tables.into_iter().find_map(|(table, arity, is_builtin)| {
            Some((self.peek_operator(table)?.sign, arity, is_builtin))
        });
        let Some((sign, arity, is_builtin)) = found else { return self.expression() };

        let at = self.place();
        self.next += 1;
        // No name of TLA+ begins with `$`, so these hide none.
        let names = || ["$left", "$right"].into_iter().take(arity).map(String::from);
        let operands =
            names().map(|name| Node::new(at.clone(), Form::Call(vec![name], Vec::new()))).collect();
        let body =
            if is_builtin { Form::Builtin(sign, operands) } else { Form::Call(vec![sign.into()], operands) };
        let parameters = names().map(|name| Parameter { name, arity: 0 }).collect();
        Ok(Node::new(at.clone(), Form::Lambda(parameters, Node::new(at, body).into())))
    }

    /// Reads the arguments in parentheses, if any come next.
    fn arguments(&mut self) -> Result<Vec<Node>, SpecError> {
        if !self.take("(") {
            return Ok(Vec::new());
        }
        let arguments = self.list(Self::argument)?;
        self.expect(")")?;
        Ok(arguments)
    }

    /// Reads a name with the instances before it, such as `I(a)!Op`. Returns the names, and the arguments of
    /// the instances.
    fn path(&mut self) -> Result<(Vec<String>, Vec<Node>), SpecError> {
        let mut path = vec![self.name()?];
        let mut arguments = Vec::new();
        loop {
            let after = self.length_of_parentheses();
            if !self.is_ahead(after, "!") || self.ahead(after + 1).kind != TokenKind::Name {
                return Ok((path, arguments));
            }
            arguments.extend(self.arguments()?);
            self.expect("!")?;
            path.push(self.name()?);
        }
    }

    /// Counts the tokens of the parentheses that come next, with their contents.
    fn length_of_parentheses(&self) -> usize {
        if !self.is("(") {
            return 0;
        }
        let mut open = 0;
        for index in 0..self.tokens.len() - self.next {
            open += i32::from(self.is_ahead(index, "(")) - i32::from(self.is_ahead(index, ")"));
            if open == 0 {
                return index + 1;
            }
        }
        0
    }

    /// Reads the `!2` of `Inv!2`, which selects an operand of the definition, and the `!:` of `Theorem!:`,
    /// which selects all of it.
    fn with_selectors(&mut self, mut node: Node) -> Result<Node, SpecError> {
        while self.is("!") {
            let token = self.ahead(1);
            if let (TokenKind::Number, Ok(position)) = (token.kind, token.text.parse()) {
                let position = Node::new(self.place(), Form::Number(position));
                node = Node::new(self.place(), Form::Builtin("!", vec![node, position]));
                self.extend_chain()?;
            } else if !self.is_ahead(1, ":") {
                break;
            }
            self.next += 2;
        }
        Ok(node)
    }

    /// A name in a subscript takes no arguments: the parentheses of `WF_vars(Next)` hold the action.
    fn subscript(&mut self) -> Result<Node, SpecError> {
        if self.is("<<") || self.is("(") {
            return self.primary();
        }
        let at = self.place();
        let (path, arguments) = self.path()?;
        Ok(Node::new(at, Form::Call(path, arguments)))
    }

    /// Reads the rest of `{a, b}`, `{x \in S : p}` or `{e : x \in S}`, after the opening brace.
    fn braces(&mut self) -> Result<Form, SpecError> {
        if self.take("}") {
            return Ok(Form::Builtin("{", Vec::new()));
        }
        if let Some(binders) = self.binders_before(":") {
            return Ok(Form::Binding("filter", binders, Box::new(self.expression_before("}")?)));
        }
        let mut items = self.list(Self::expression)?;
        let form = if items.len() == 1 && self.take(":") {
            Form::Binding("map", self.binders()?, Box::new(items.remove(0)))
        } else {
            Form::Builtin("{", items)
        };
        self.expect("}")?;
        Ok(form)
    }

    /// Reads the rest of a record, a function, a set of either, an `EXCEPT` or `[A]_v`, after the opening
    /// bracket.
    fn brackets(&mut self) -> Result<Form, SpecError> {
        if let Some(sign) = ["|->", ":"].into_iter().find(|sign| self.is_ahead(1, sign)) {
            let fields = self.list(|parser| Ok((parser.name()?, parser.expression_after(sign)?)))?;
            self.expect("]")?;
            let is_set_of_records = sign == ":";
            return Ok(Form::Record(is_set_of_records, fields));
        }
        if let Some(binders) = self.binders_before("|->") {
            return Ok(Form::Binding("function", binders, Box::new(self.expression_before("]")?)));
        }

        let first = self.expression()?;
        if self.take("]_") {
            return Ok(Form::Builtin("[A]_v", vec![first, self.subscript()?]));
        }
        if self.take("->") {
            return Ok(Form::Builtin("->", vec![first, self.expression_before("]")?]));
        }

        self.expect("EXCEPT")?;
        let updates = self.list(|parser| {
            parser.expect("!")?;
            let mut path = vec![parser.selector()?];
            while !parser.is("=") {
                path.push(parser.selector()?);
            }
            Ok((path, parser.expression_after("=")?))
        })?;
        self.expect("]")?;
        Ok(Form::Except(Box::new(first), updates))
    }

    /// Reads binders and this sign if they come next. Otherwise it reads nothing.
    fn binders_before(&mut self, sign: &str) -> Option<Vec<Binder>> {
        let before = (self.next, self.bullet_column, self.depth, self.chain);
        let binders =
            self.binders().ok().filter(|all| all.iter().all(|it| it.set.is_some()) && self.take(sign));
        if binders.is_none() {
            (self.next, self.bullet_column, self.depth, self.chain) = before;
        }
        binders
    }

    pub(super) fn binders(&mut self) -> Result<Vec<Binder>, SpecError> {
        self.list(|parser| {
            let is_tuple = parser.take("<<");
            let names = parser.list(Self::name)?;
            if is_tuple {
                parser.expect(">>")?;
            }
            let set = if parser.take(r"\in") { Some(parser.expression()?) } else { None };
            Ok(Binder { names, is_tuple, set })
        })
    }

    pub(super) fn postfix_operator(&mut self) -> Option<&'static str> {
        ["^+", "^*", "^#"].into_iter().find(|sign| self.take(sign))
    }

    pub(super) fn definable_operator(&mut self) -> Option<&'static str> {
        let operator = self.peek_operator(&DEFINABLE_INFIX)?;
        self.next += 1;
        Some(operator.sign)
    }

    fn peek_operator(&self, table: &Table) -> Option<Operator> {
        let token = self.peek().filter(|token| token.kind == TokenKind::Sign)?;
        table.get(&*token.text).copied()
    }

    /// Reads this sign, and returns the expression after it.
    fn expression_after(&mut self, sign: &str) -> Result<Node, SpecError> {
        self.expect(sign)?;
        self.expression()
    }

    /// Returns the next expression, and reads this sign after it.
    fn expression_before(&mut self, sign: &str) -> Result<Node, SpecError> {
        let node = self.expression()?;
        self.expect(sign)?;
        Ok(node)
    }

    fn precedence_conflict(&self, left: Operator, right: Operator) -> SpecError {
        self.place().invalid(format!(
            "`{}` and `{}` need parentheses, since neither binds tighter",
            left.sign, right.sign
        ))
    }
}
