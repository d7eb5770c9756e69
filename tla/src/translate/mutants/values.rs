//! The mutants that change a value which an action assigns, directly or through a definition.
//!
//! A state here is an enum-like value, such as `"leader"`, and not a state of the model. It is replaced by other values that the spec
//! uses for the same target. Spans are ranges of token indices, and `add(shown, replaced, text)` records a mutant whose name quotes the
//! tokens `shown`.
use std::ops::Range;

use super::{Finder, Form, Modules, Node, UnitKind, definitions};

/// A state is replaced by at most this many others, so that the mutants of a long PlusCal program do not grow quadratically.
const MAX_OTHER_STATES: usize = 3;

/// A value, or a part of one.
#[derive(Clone)]
pub(super) struct Piece<'a> {
    node: &'a Node,
    /// The variable, field or operator that gets the value.
    target: &'a str,
    /// The tokens around it that the name of a mutant shows.
    shown: Range<usize>,
}

impl<'a> Piece<'a> {
    pub(super) fn new(node: &'a Node, target: &'a str, shown: &Node) -> Self {
        Piece { node, target, shown: shown.span.clone() }
    }

    /// Returns this value and all that become a part of it. Conditions and keys do not.
    fn all(self) -> Vec<Piece<'a>> {
        let same = |node| Piece { node, ..self.clone() };
        let branch = |node: &'a Node| Piece { shown: node.span.start - 1..node.span.end, ..same(node) };
        // The two tokens before the value of a field are its name and `|->` or `=`.
        let field = |name: &'a str, node: &'a Node| Piece {
            node,
            target: name,
            shown: node.span.start - 2..node.span.end,
        };
        let inner: Vec<_> = match &self.node.form {
            Form::Builtin("(" | "{" | "<<" | r"\cup", items) => items.iter().map(same).collect(),
            Form::Builtin("IF", parts) => parts[1..].iter().map(branch).collect(),
            Form::Builtin("CASE", arms) => arms.chunks(2).filter_map(<[_]>::last).map(branch).collect(),
            Form::Let(_, body) | Form::Binding("function" | "map", _, body) => vec![same(body)],
            Form::Record(false, fields) => fields.iter().map(|(name, value)| field(name, value)).collect(),
            Form::Except(function, updates) => {
                let values = updates.iter().map(|(path, value)| match path.last().map(|key| &key.form) {
                    Some(Form::Text(name)) => field(name, value),
                    _ => Piece { target: name_of(function), ..same(value) },
                });
                [same(function)].into_iter().chain(values).collect()
            }
            Form::Call(path, arguments) if path[0].starts_with(char::is_alphabetic) => {
                arguments.iter().map(|it| Piece::new(it, &path[0], self.node)).collect()
            }
            Form::Call(path, operands) if ["%", r"\o", "@@"].contains(&&*path[0]) => {
                operands.iter().filter(|it| !matches!(it.form, Form::Number(_))).map(same).collect()
            }
            Form::Call(path, operands) if path[0] == ":>" => vec![same(&operands[1])],
            _ => Vec::new(),
        };
        [self].into_iter().chain(inner.into_iter().flat_map(Piece::all)).collect()
    }
}

/// Returns `role` for `role'`, `role[s]` and `node.role`.
pub(super) fn name_of(place: &Node) -> &str {
    match &place.form {
        Form::Builtin(".", operands) => name_of(&operands[1]),
        Form::Builtin("'" | "apply", operands) => name_of(&operands[0]),
        Form::Except(function, _) => name_of(function),
        Form::Call(path, _) => &path[0],
        Form::Text(field) => field,
        _ => "",
    }
}

/// The strings and named constants that a module gives to each target or compares it with, in the order of the text.
pub(super) struct States<'a> {
    /// The constants, and the definitions of a string.
    names: Vec<&'a str>,
    uses: Vec<Piece<'a>>,
}

impl<'a> States<'a> {
    pub(super) fn of(modules: &'a Modules, module: &str) -> Self {
        let names = modules.values().flat_map(|it| &it.units).filter_map(|unit| match &unit.what {
            UnitKind::Constant(it) => Some(&*it.name),
            UnitKind::Definition(it) if matches!(it.body.form, Form::Text(_)) => Some(&*it.name),
            _ => None,
        });
        let mut states = States { names: names.collect(), uses: Vec::new() };
        definitions(&modules[module]).for_each(|(name, body)| states.collect(body, name));
        states.uses.sort_by_key(|it| it.node.span.start);
        states
    }

    fn collect(&mut self, node: &'a Node, target: &'a str) {
        let piece = match node.as_builtin() {
            Some(("=" | "#", [index, value])) => Piece::new(value, name_of(index), node),
            Some((r"\in", [index, set])) if matches!(set.form, Form::Builtin("{", _)) => {
                Piece::new(set, name_of(index), node)
            }
            _ => Piece::new(node, target, node),
        };
        let found: Vec<_> =
            piece.all().into_iter().filter(|it| !it.target.is_empty() && self.is_state(it.node)).collect();
        self.uses.extend(found);
        if let Form::Let(units, _) = &node.form {
            for unit in units {
                let UnitKind::Definition(it) = &unit.what else { continue };
                self.collect(&it.body, &it.name);
            }
        }
        node.parts().into_iter().for_each(|part| self.collect(part, ""));
    }

    fn is_state(&self, node: &Node) -> bool {
        match &node.form {
            Form::Text(_) => true,
            Form::Call(path, arguments) => arguments.is_empty() && self.names.contains(&&*path[0]),
            _ => false,
        }
    }
}

impl<'a> Finder<'a, '_> {
    /// Adds the mutants of a value and of its parts: another state, the next number, the opposite Boolean, or a dropped sign, operand or
    /// update.
    pub(super) fn change(&mut self, value: Piece<'a>) {
        for Piece { node, target, shown } in value.all() {
            let span = node.span.clone();
            match &node.form {
                _ if self.states.is_state(node) => {
                    for other in self.other_states(node, target) {
                        self.add(&shown, span.clone(), &other);
                    }
                }
                Form::Number(number) => self.add(&shown, span, &(number + 1).to_string()),
                Form::Call(path, operands) => match (&*path[0], &operands[..]) {
                    ("TRUE", []) => self.add(&shown, span, "FALSE"),
                    ("FALSE", []) => self.add(&shown, span, "TRUE"),
                    ("-.", [_]) => self.add(&shown, span.start..span.start + 1, ""),
                    ("+", [Node { form: Form::Number(_), .. }, right]) => {
                        self.add(&span, span.start..right.span.start, "")
                    }
                    ("+" | "-", [left, _]) => self.drop_second_operand(node, left, &shown),
                    _ => {}
                },
                Form::Except(_, updates) => {
                    // An update is dropped by replacing its value with `@`. The only update of `x' = [x EXCEPT …]` stays, because the
                    // mutant `UNCHANGED x` does the same.
                    let is_assigned = self.written(span.start - 2..span.start).starts_with('\'');
                    for (_, value) in updates.iter().filter(|_| updates.len() > 1 || !is_assigned) {
                        let start =
                            (span.start..value.span.start).rfind(|at| self.module.tokens[*at].text == "!");
                        self.add(&(start.unwrap_or(span.start)..value.span.end), value.span.clone(), "@");
                    }
                }
                _ => {}
            }
        }
    }

    /// Drops the second operand of a sum or difference, unless another mutant drops the same assignment or update.
    fn drop_second_operand(&mut self, sum: &Node, left: &Node, shown: &Range<usize>) {
        let before = self.written(shown.start..sum.span.start);
        let old = self.written(left.span.clone());
        if !(old == "@" && before.ends_with('=') || before == format!("{old}' =")) {
            self.add(&sum.span, left.span.end..sum.span.end, "");
        }
    }

    /// Returns the states of the same target that follow this one in the text, in a circle.
    fn other_states(&self, state: &Node, target: &str) -> Vec<String> {
        let mut all = Vec::new();
        for other in self.states.uses.iter().filter(|it| it.target == target) {
            let written = self.written(other.node.span.clone());
            if !all.contains(&written) {
                all.push(written);
            }
        }
        let Some(own) = all.iter().position(|it| *it == self.written(state.span.clone())) else {
            return Vec::new();
        };
        all.rotate_left(own);
        all.into_iter().skip(1).take(MAX_OTHER_STATES).collect()
    }
}
