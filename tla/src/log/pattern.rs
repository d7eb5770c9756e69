//! Describes what is known about a value before a step is evaluated, such as "a record whose `to` is the
//! first argument".
//!
//! A `Term` belongs to an action, and becomes a `Pattern` with the arguments and variables of a line. Both
//! know only numbers and names, by their hashes. Values can be equal only if their patterns agree wherever
//! both know something, so a collision merely hides a difference.
use serde_json::Value as Json;

use super::line::LogLine;
use crate::{
    expr::Literal,
    json::read::{Form, hash_of_text},
    value::{Value, View, mix},
};

/// Deeper parts of a value are left out, and so are functions with more keys.
const MAX_DEPTH: usize = 2;
const MAX_KEYS: usize = 16;

/// The hash of each known path into a value, with the hash of the number or name there.
pub(super) type Pattern = Vec<(u64, u64)>;

/// The known parts of a value, each with the hashes of the keys that lead to it.
#[derive(Clone, Default)]
pub(super) struct Term(pub(super) Vec<(Vec<u64>, Origin)>);

#[derive(Clone, PartialEq)]
pub(super) enum Origin {
    Constant(u64),
    /// The index of a logged argument, and a path into it.
    Argument(usize, Vec<u64>),
    /// The index of a variable that the line may log, and the keys that lead into its new value.
    Variable(usize, Vec<Origin>),
}

impl Origin {
    /// Returns the part of a line that has this value.
    fn logged<'a>(&self, line: &'a LogLine) -> Option<&'a Json> {
        match self {
            Origin::Constant(_) => None,
            Origin::Argument(index, path) => {
                let argument = line.arguments.as_ref()?.get(*index)?.as_ref()?;
                path.iter().try_fold(argument, |json, key| member(json, *key))
            }
            Origin::Variable(index, keys) => {
                keys.iter().try_fold(line.state.get(index)?, |json, key| member(json, key.atom(line)?))
            }
        }
    }

    fn atom(&self, line: &LogLine) -> Option<u64> {
        match self {
            Origin::Constant(atom) => Some(*atom),
            _ => json_atom(self.logged(line)?),
        }
    }
}

impl Term {
    pub(super) fn of(origin: Origin) -> Term {
        Term(vec![(Vec::new(), origin)])
    }

    pub(super) fn field(&self, key: u64) -> Term {
        let narrow = |(path, origin): &(Vec<u64>, Origin)| match (&path[..], origin) {
            ([first, rest @ ..], _) if *first == key => Some((rest.to_vec(), origin.clone())),
            ([], Origin::Argument(index, inner)) => {
                Some((Vec::new(), Origin::Argument(*index, [inner, &[key][..]].concat())))
            }
            ([], Origin::Variable(index, keys)) => {
                Some((Vec::new(), Origin::Variable(*index, [keys, &[Origin::Constant(key)][..]].concat())))
            }
            _ => None,
        };
        Term(self.0.iter().filter_map(narrow).collect())
    }

    /// Returns the constant or the argument that is the whole value.
    pub(super) fn as_key(&self) -> Option<Origin> {
        let is_key =
            |(path, origin): &&(Vec<u64>, Origin)| path.is_empty() && !matches!(origin, Origin::Variable(..));
        self.0.iter().find(is_key).map(|(_, origin)| origin.clone())
    }

    /// Returns the term of a function that has this value at a key.
    pub(super) fn under(mut self, key: u64) -> Term {
        for (path, _) in &mut self.0 {
            path.insert(0, key);
        }
        self
    }

    pub(super) fn add(&mut self, other: Term) {
        for part in other.0 {
            if !self.0.contains(&part) {
                self.0.push(part);
            }
        }
    }

    /// Adds what a line says about this value to a pattern, in which the value has the path `root`.
    pub(super) fn describe(&self, line: &LogLine, root: u64, pattern: &mut Pattern) {
        for (path, origin) in &self.0 {
            let path = path.iter().copied().fold(root, mix);
            match origin {
                Origin::Constant(atom) => pattern.push((path, *atom)),
                _ if let Some(json) = origin.logged(line) => describe_json(json, path, MAX_DEPTH, pattern),
                _ => {}
            }
        }
    }

    /// Returns whether a line gives the whole value, as a number or a name.
    pub(super) fn is_fixed_by(&self, line: &LogLine) -> bool {
        let mut pattern = Pattern::new();
        self.describe(line, 0, &mut pattern);
        pattern.iter().any(|(path, _)| *path == 0)
    }
}

fn member(json: &Json, key: u64) -> Option<&Json> {
    let Form::Object(members) = Form::of(json) else { return None };
    members.iter().find(|(name, _)| hash_of_key(name) == Some(key)).map(|(_, member)| member)
}

fn json_atom(json: &Json) -> Option<u64> {
    match Form::of(json) {
        Form::Int(number) => Some(number as u64),
        Form::Text(text) => Some(hash_of_text(text)),
        _ => None,
    }
}

/// An array says nothing, because it may be a set in any order.
fn describe_json(json: &Json, path: u64, depth: usize, pattern: &mut Pattern) {
    pattern.extend(json_atom(json).map(|atom| (path, atom)));
    match Form::of(json) {
        Form::Object(members) if depth > 0 && members.len() <= MAX_KEYS => {
            for (name, member) in members {
                if let Some(key) = hash_of_key(name) {
                    describe_json(member, mix(path, key), depth - 1, pattern);
                }
            }
        }
        _ => {}
    }
}

pub(super) fn describe_value(value: &Value, path: u64, pattern: &mut Pattern) {
    let mut unvisited = vec![(value, path, MAX_DEPTH)];
    while let Some((value, path, depth)) = unvisited.pop() {
        pattern.extend(atom(value).map(|atom| (path, atom)));
        if depth > 0 && value.items().len() <= MAX_KEYS {
            unvisited.extend(
                value.pairs().filter_map(|(key, part)| Some((part, mix(path, atom(&key)?), depth - 1))),
            );
        }
    }
}

/// Returns `None` for the names of null, which share one hash, and would give two fields one path.
fn hash_of_key(name: &str) -> Option<u64> {
    Some(hash_of_text(name)).filter(|hash| *hash != hash_of_text("null"))
}

pub(super) fn atom(value: &Value) -> Option<u64> {
    match value.view() {
        View::Int(number) => Some(number as u64),
        View::Str(text) | View::Model(text) => Some(hash_of_text(text)),
        _ => None,
    }
}

pub(super) fn literal_atom(literal: &Literal) -> Option<u64> {
    match literal {
        Literal::Int(number) => Some(*number as u64),
        Literal::Str(text) | Literal::Model(text) => Some(hash_of_text(text)),
        Literal::Bool(_) | Literal::Set(_) => None,
    }
}
