//! Finds the small changes that could be made to a solution: operators, conditions, constants, dropped
//! statements, and early replies.
//!
//! A solution's handlers put their effects into a parameter `out`: records for the disk, messages, replies,
//! and events (`note`). A message waits for the records before it, so moving it ahead of them imitates a
//! reply before the fsync.
use std::{collections::BTreeMap, ops::Range};

use syn::{
    Arm, BinOp, Block, Expr, ExprMethodCall, Item, ItemFn, Lit, Local, Pat, Stmt, Type, UnOp,
    visit::{self, Visit},
};

use crate::source::{self, bytes};

/// The function of a mutant, and a description of its change. The name has no line number, so it survives
/// edits elsewhere.
pub(crate) type Name = (String, String);

#[derive(Clone, Debug)]
pub(crate) struct Mutant {
    pub(crate) name: Name,
    /// The bytes of the solution that it changes.
    pub(crate) at: Range<usize>,
    pub(crate) change: Change,
}

#[derive(Clone, Debug)]
pub(crate) enum Change {
    /// Another expression takes the place of this one.
    Replace(String),
    /// The statement is not carried out.
    Drop,
    /// The condition has a `let`, and its pattern never matches.
    NoMatch,
    /// The statement's messages and answers go before all records that the function has written. The
    /// function's body begins at this byte.
    Early { body: usize },
}

/// Methods that are easily taken for each other.
const SWAPS: [(&str, &str); 9] = [
    ("min", "max"),
    ("min_by_key", "max_by_key"),
    ("any", "all"),
    ("is_some_and", "is_none_or"),
    ("first", "last"),
    ("position", "rposition"),
    ("pop_front", "pop_back"),
    ("push_front", "push_back"),
    ("take_while", "filter"),
];

/// Methods whose call is easily left out.
const OMITTABLE: [&str; 9] =
    ["min", "max", "next", "previous", "rev", "plus", "skip", "saturating_add", "saturating_sub"];

/// Methods whose closure returns a condition.
const TAKES_PREDICATE: [&str; 13] = [
    "filter",
    "any",
    "all",
    "find",
    "position",
    "retain",
    "take_while",
    "skip_while",
    "is_some_and",
    "is_none_or",
    "is_quorum",
    "reached",
    "take_if",
];

/// Methods that return a condition, beside those that begin with `is_` or `has_`.
const RETURNS_BOOL: [&str; 5] = ["any", "all", "contains", "contains_key", "reached"];

/// The names of methods that send a message or an answer begin with one of these words.
const OUTPUTS: [&str; 6] = ["send", "reply", "redirect", "acknowledge", "release", "ask_"];

/// A name quotes this many characters of the code.
const MAX_QUOTED: usize = 70;

/// Returns all mutants of the functions of a solution, in a fixed order.
pub(crate) fn mutants(solution: &str) -> Result<Vec<Mutant>, String> {
    let mut finder =
        Finder { text: solution, function: String::new(), body: 0, has_written: false, found: Vec::new() };
    for item in &source::parse(solution)?.items {
        if let Item::Fn(ItemFn { sig, block, .. }) = item {
            finder.function = sig.ident.to_string();
            finder.has_written = false;
            finder.body = block.brace_token.span.open().byte_range().end;
            finder.visit_block(block);
        }
    }
    let mut seen: BTreeMap<Name, u32> = BTreeMap::new();
    for mutant in &mut finder.found {
        let nth = *seen.entry(mutant.name.clone()).and_modify(|nth| *nth += 1).or_insert(1);
        if nth > 1 {
            mutant.name.1 += &format!(" #{nth}");
        }
    }
    Ok(finder.found)
}

struct Finder<'a> {
    text: &'a str,
    function: String,
    body: usize,
    /// Whether the function may have written a record before the code that is being visited.
    has_written: bool,
    found: Vec<Mutant>,
}

impl Finder<'_> {
    fn add(&mut self, at: Range<usize>, how: &str, change: Change) {
        let is_known = |it: &Mutant| it.at == at && it.name.1.ends_with(&format!("` {how}"));
        if matches!(how, "is true" | "is false") && self.found.iter().any(is_known) {
            return;
        }
        let code = self.text[at.clone()].lines().filter(|line| !line.trim().starts_with("//"));
        let code = code.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ").replace(" .", ".");
        let mut quoted: String = code.chars().take(MAX_QUOTED).collect();
        if quoted.len() < code.len() {
            quoted.push('…');
        }
        self.found.push(Mutant { name: (self.function.clone(), format!("`{quoted}` {how}")), at, change });
    }

    /// Replaces one piece of an expression, such as its operator.
    fn swap(&mut self, whole: &Expr, piece: Range<usize>, by: &str) {
        let at = bytes(whole);
        let text = self.text;
        let code = format!("{}{by}{}", &text[at.start..piece.start], &text[piece.end..at.end]);
        self.add(at, &format!("has {by} for {}", &text[piece]), Change::Replace(code));
    }

    /// Forces a condition. The operands of `&&` and `||` are forced when they are visited, which covers the
    /// whole.
    fn condition(&mut self, condition: &Expr) {
        match condition {
            Expr::Paren(inner) => self.condition(&inner.expr),
            Expr::Unary(not) if matches!(not.op, UnOp::Not(_)) => self.condition(&not.expr),
            Expr::Let(_) => self.add(bytes(condition), "never matches", Change::NoMatch),
            Expr::Binary(both) if matches!(both.op, BinOp::And(_) | BinOp::Or(_)) => {}
            Expr::Lit(_) => {}
            _ => {
                for value in ["true", "false"] {
                    self.add(bytes(condition), &format!("is {value}"), Change::Replace(value.into()));
                }
            }
        }
    }

    fn binary(&mut self, whole: &Expr, left: &Expr, operator: &BinOp, right: &Expr) {
        let others: &[&str] = match operator {
            BinOp::And(_) | BinOp::Or(_) => {
                self.condition(left);
                self.condition(right);
                if has_let(whole) {
                    &[]
                } else if matches!(operator, BinOp::And(_)) {
                    &["||"]
                } else {
                    &["&&"]
                }
            }
            BinOp::Lt(_) => &["<=", ">"],
            BinOp::Le(_) => &["<", ">="],
            BinOp::Gt(_) => &[">=", "<"],
            BinOp::Ge(_) => &[">", "<="],
            BinOp::Eq(_) => &["!="],
            BinOp::Ne(_) => &["=="],
            BinOp::Add(_) => &["-"],
            BinOp::Sub(_) | BinOp::Mul(_) => &["+"],
            BinOp::Div(_) => &["*"],
            BinOp::Rem(_) => &["/"],
            BinOp::AddAssign(_) => &["-="],
            BinOp::SubAssign(_) => &["+="],
            BinOp::BitOrAssign(_) => &["&=", "="],
            BinOp::BitAndAssign(_) => &["|=", "="],
            _ => &[],
        };
        if matches!(
            operator,
            BinOp::Lt(_) | BinOp::Le(_) | BinOp::Gt(_) | BinOp::Ge(_) | BinOp::Eq(_) | BinOp::Ne(_)
        ) {
            self.condition(whole);
        }
        others.iter().for_each(|other| self.swap(whole, bytes(operator), other));
    }

    fn method(&mut self, whole: &Expr, call: &ExprMethodCall) {
        let name = call.method.to_string();
        let text = self.text;
        let name = name.as_str();
        for (one, other) in SWAPS {
            if name == one || name == other {
                self.swap(whole, bytes(&call.method), if name == one { other } else { one });
            }
        }
        if OMITTABLE.contains(&name) {
            let receiver = text[bytes(&call.receiver)].to_owned();
            self.add(bytes(whole), &format!("lacks .{name}"), Change::Replace(receiver));
        }
        if let ("min" | "max", Some(other)) = (name, call.args.first()) {
            self.add(bytes(whole), "is its argument", Change::Replace(text[bytes(other)].to_owned()));
        }
        if let (true, Some(Expr::Closure(closure))) = (TAKES_PREDICATE.contains(&name), call.args.last()) {
            self.condition(&closure.body);
        }
        if RETURNS_BOOL.contains(&name) || name.starts_with("is_") || name.starts_with("has_") {
            self.condition(whole);
        }
    }

    /// Mutates a statement, or an expression that stands for one. `at` includes its semicolon.
    fn statement(&mut self, at: Range<usize>, statement: &Expr) {
        if is_note(statement) {
            return;
        }
        let sends = matches!(statement, Expr::MethodCall(call) if is_output(&call.method.to_string()));
        if sends && self.has_written && self.text[at.clone()].contains("out") {
            self.add(at.clone(), "goes before the records", Change::Early { body: self.body });
        }
        self.add(at, "is dropped", Change::Drop);
    }

    /// Notes a call that may write a record: one that gets `out`, and is no output.
    fn saw_call<'a>(&mut self, name: &str, mut arguments: impl Iterator<Item = &'a Expr>) {
        let gets_out = arguments.any(|it| &self.text[bytes(it)] == "out");
        self.has_written |= name == "persist" || (gets_out && !is_output(name));
    }
}

impl<'ast> Visit<'ast> for Finder<'_> {
    fn visit_block(&mut self, block: &'ast Block) {
        for statement in &block.stmts {
            match statement {
                Stmt::Expr(Expr::Return(it), _) if it.expr.as_deref().is_some_and(is_note) => {
                    self.add(bytes(statement), "is dropped", Change::Drop);
                }
                Stmt::Expr(it, Some(_)) => self.statement(bytes(statement), it),
                Stmt::Macro(it) if it.semi_token.is_some() => {
                    self.add(bytes(statement), "is dropped", Change::Drop)
                }
                _ => {}
            }
            self.visit_stmt(statement);
        }
    }

    /// The last statement of a `let … else` has to leave, so no mutant without it would compile.
    fn visit_local(&mut self, local: &'ast Local) {
        let Some(init) = &local.init else { return };
        self.visit_expr(&init.expr);
        if let Some((_, otherwise)) = &init.diverge {
            let before = self.found.len();
            self.visit_expr(otherwise);
            let end = self.text[..bytes(otherwise).end - 1].trim_end().len();
            let found = self.found.split_off(before);
            self.found.extend(
                found.into_iter().filter(|it| it.at.end != end || !matches!(it.change, Change::Drop)),
            );
        }
    }

    fn visit_arm(&mut self, arm: &'ast Arm) {
        if let Pat::Guard(guarded) = &arm.pat {
            self.condition(&guarded.guard);
        }
        if matches!(*arm.body, Expr::Call(_) | Expr::MethodCall(_) | Expr::Assign(_)) {
            self.statement(bytes(&arm.body), &arm.body);
        }
        visit::visit_arm(self, arm);
    }

    fn visit_expr(&mut self, whole: &'ast Expr) {
        match whole {
            // No lab asks for events, which only annotate a run.
            _ if is_note(whole) => return,
            Expr::If(it) => self.condition(&it.cond),
            Expr::While(it) => self.condition(&it.cond),
            Expr::Binary(it) => self.binary(whole, &it.left, &it.op, &it.right),
            Expr::MethodCall(call) => self.method(whole, call),
            Expr::Macro(it) if it.mac.path.is_ident("matches") => self.condition(whole),
            Expr::Unary(it) if matches!(it.op, UnOp::Not(_)) => {
                self.add(bytes(whole), "lacks !", Change::Replace(self.text[bytes(&it.expr)].to_owned()));
            }
            Expr::Return(it) => {
                // `return out.reply(…)` is a statement and a `return`.
                let call = it.expr.as_deref().filter(|it| matches!(it, Expr::Call(_) | Expr::MethodCall(_)));
                if let Some(call) = call.filter(|it| self.text[bytes(*it)].contains("out")) {
                    self.statement(bytes(call), call);
                }
            }
            Expr::Lit(it) => {
                let other = match &it.lit {
                    Lit::Bool(it) => Some((!it.value).to_string()),
                    Lit::Int(it) => it.base10_parse::<u32>().ok().map(|it| (u64::from(it) + 1).to_string()),
                    _ => None,
                };
                if let Some(other) = other {
                    self.add(bytes(whole), &format!("is {other}"), Change::Replace(other));
                }
            }
            _ => {}
        }
        visit::visit_expr(self, whole);
        match whole {
            Expr::MethodCall(call) => self.saw_call(&call.method.to_string(), call.args.iter()),
            Expr::Call(call) => self.saw_call("", call.args.iter()),
            _ => {}
        }
    }

    // Except for guards, expressions in patterns, types and inner items are constants, which cannot be chosen
    // at run time.
    fn visit_pat(&mut self, pattern: &'ast Pat) {
        if let Pat::Guard(guarded) = pattern {
            self.visit_expr(&guarded.guard);
        }
    }
    fn visit_type(&mut self, _: &'ast Type) {}
    fn visit_item(&mut self, _: &'ast Item) {}
}

fn is_output(method: &str) -> bool {
    OUTPUTS.iter().any(|word| method.starts_with(word))
}

fn is_note(expression: &Expr) -> bool {
    matches!(expression, Expr::MethodCall(call) if call.method == "note")
}

fn has_let(condition: &Expr) -> bool {
    match condition {
        Expr::Binary(both) => has_let(&both.left) || has_let(&both.right),
        other => matches!(other, Expr::Let(_)),
    }
}

#[cfg(test)]
mod tests {
    fn names(solution: &str) -> Vec<String> {
        super::mutants(solution).unwrap().into_iter().map(|mutant| mutant.name.1).collect()
    }

    #[test]
    fn each_kind_of_change_is_found_and_named_without_its_line() {
        let solution = "fn f() { out.note(1); if a < b { out.send(x); } disk.write(r, out); out.send(x); }";
        assert_eq!(
            names(solution),
            [
                "`a < b` is true",
                "`a < b` is false",
                "`a < b` has <= for <",
                "`a < b` has > for <",
                "`out.send(x);` is dropped",
                "`disk.write(r, out);` is dropped",
                "`out.send(x);` goes before the records",
                "`out.send(x);` is dropped #2",
            ]
        );
        assert_eq!(names(&format!("\n\n{}", solution.replace(' ', "\n  "))), names(solution));
    }
}
