//! Tells a log of another shape from a wrong one.
//!
//! A rejected line is tried again, with a comparison that overlooks what a logger may cause: missing or extra
//! fields, a node's own entry in the place of a function, a number in quotes, another spelling. If the line
//! fits then, the user gets an option to pass, and no verdict.
//!
//! TLA+ has no types, so the initial state stands in for them. A function whose keys have changed since then
//! is data, and a missing key in it is the program's fault.
use std::{cell::RefCell, collections::BTreeSet, mem::discriminant, rc::Rc};

use serde_json::{Map, Value as Json};
use synod_cli_shell::quote;

use super::{
    LogError, abbreviated,
    folds::descendants,
    line::{Comparison, LogLine, is_alike},
    stepper::{PossibleState, Stepper},
};
use crate::{
    eval::State,
    expr::{Expr, Literal, Name},
    json::{
        json_matches,
        partial::{json_describes, parts},
        read::{Form, can_pair},
    },
    value::{Value, View},
};

/// The elements of a set are paired in quadratic time.
const MAX_ELEMENTS: usize = 1_000;

/// Fails if only its shape keeps a line from fitting one of these states.
pub(super) fn check(stepper: &Stepper<'_>, line: &LogLine, before: &[PossibleState]) -> Result<(), LogError> {
    let diagnosis = Rc::new(Diagnosis::new(stepper, line));
    let lenient = Rc::new(LogLine { comparison: Comparison::Diagnostic(diagnosis.clone()), ..line.clone() });
    let fits = stepper.fresh()?.states_after(&lenient, before).is_ok_and(|states| !states.is_empty());
    match diagnosis.remedy.take() {
        Some(why) if fits => Err(LogError::BadLine { line: line.number, why }),
        _ => Ok(()),
    }
}

/// Fails if only its shape keeps an argument of a line from being this item of a queue.
pub(super) fn check_item(stepper: &Stepper<'_>, line: &LogLine, item: &Value) -> Result<(), LogError> {
    let diagnosis = Diagnosis::new(stepper, line);
    for json in line.arguments.iter().flatten().flatten().filter(|json| json.is_object() == item.is_record())
    {
        if diagnosis.fits(json, item, None)
            && let Some(why) = diagnosis.remedy.take()
        {
            return Err(LogError::BadLine { line: line.number, why });
        }
    }
    Ok(())
}

fn collect_words(literal: &Literal, words: &mut BTreeSet<Name>) {
    match literal {
        Literal::Str(word) | Literal::Model(word) => words.extend([word.clone()]),
        Literal::Set(elements) => {
            for element in elements {
                collect_words(element, words);
            }
        }
        Literal::Bool(_) | Literal::Int(_) => {}
    }
}

pub(super) struct Diagnosis {
    is_strict: bool,
    variables: Vec<Name>,
    initial: Option<State>,
    /// The strings and model values that the spec mentions.
    words: BTreeSet<Name>,
    /// The fields of the records that the spec builds.
    fields: BTreeSet<Name>,
    /// The latest difference that was overlooked, with its remedy.
    remedy: RefCell<Option<String>>,
}

impl Diagnosis {
    fn new(stepper: &Stepper<'_>, line: &LogLine) -> Self {
        let spec = &stepper.evaluator.model.spec;
        let mut words = BTreeSet::new();
        let mut fields = BTreeSet::new();
        for expr in spec.init.iter().chain(&spec.next).flat_map(|formula| descendants(formula, None)) {
            match expr {
                Expr::Lit(literal) => collect_words(literal, &mut words),
                Expr::RecordLit(all) => fields.extend(all.iter().map(|(name, _)| name.clone())),
                _ => {}
            }
        }

        Diagnosis {
            is_strict: line.is_strict(),
            variables: spec.vars.clone(),
            initial: stepper.initial_state.clone(),
            words,
            fields,
            remedy: RefCell::default(),
        }
    }

    pub(super) fn fits(&self, json: &Json, value: &Value, variable: Option<usize>) -> bool {
        if self.is_same(json, value) {
            return true;
        }

        let initial = variable.map(|index| self.initial.as_ref().map_or(value, |state| &state[index]));
        let name = variable.map_or("an argument", |index| &self.variables[index]);
        let remedy = if initial.is_some_and(|initial| self.is_entry(json, value, initial)) {
            Some(format!("if that is the entry of the line's node, pass --own {name}"))
        } else {
            self.remedy_for(json, value, initial)
        };

        let Some(remedy) = remedy else { return false };
        self.remedy.replace(Some(format!(
            "{name} is {} in the log, and {} in the spec; {remedy}",
            abbreviated(json),
            abbreviated(value)
        )));
        true
    }

    fn is_same(&self, json: &Json, value: &Value) -> bool {
        if self.is_strict { json_matches(json, value) } else { json_describes(json, value) }
    }

    /// Returns whether the JSON looks like one entry of a function with fixed keys.
    fn is_entry(&self, json: &Json, value: &Value, initial: &Value) -> bool {
        let is_atom = match Form::of(json) {
            Form::Text(text) if self.words.contains(text) => {
                value.items().iter().any(|entry| matches!(entry.view(), View::Str(_) | View::Model(_)))
            }
            Form::Text(text) => !text.starts_with(['{', '[']),
            form => matches!(form, Form::Int(_) | Form::Bool(_)),
        };
        !value.items().is_empty()
            && has_same_keys(value, initial)
            && (is_atom || value.items().iter().any(|entry| json_describes(json, entry)))
    }

    /// Returns the remedy if JSON that does not match a value differs from it only in shape.
    fn remedy_for(&self, json: &Json, value: &Value, initial: Option<&Value>) -> Option<String> {
        if let Some(parts) = parts(json, value) {
            let mut remedy = None;
            for (key, json, part) in &parts {
                if !self.is_same(json, part) {
                    remedy = Some(self.remedy_for(json, part, initial.and_then(|whole| whole.get(key)))?);
                }
            }
            // A logger may write one struct for all types of messages. In the plain form, a key of the spec
            // is the program's doing.
            let is_known = |key: &str| self.words.contains(key) || self.fields.contains(key);
            return match Form::of(json) {
                Form::Object(members)
                    if self.is_strict && extra_key(members, &parts).is_some_and(is_known) =>
                {
                    None
                }
                Form::Object(members)
                    if parts.len() < members.len() || self.is_strict && parts.len() < value.items().len() =>
                {
                    remedy_for_keys(members, &parts, value, initial)
                }
                _ => remedy,
            };
        }

        match (Form::of(json), value.view()) {
            (Form::Null, View::Set([]) | View::Tuple([])) => Some("if null stands for an empty collection, pass --partial".into()),
            (Form::Array(items) | Form::Set(items), View::Set(elements)) => self.remedy_for_set(items, elements),
            (Form::Null, _) | (Form::Bool(_), View::Bool(_)) | (Form::Int(_), View::Int(_)) => None,
            (Form::Text(text), _) if self.words.contains(text) => None,
            (Form::Text(text), _) if serde_json::from_str(text).is_ok_and(|inner| json_describes(&inner, value)) => {
                Some("if the string contains JSON, pass --member PATH=json".into())
            }
            (Form::Text(text), View::Str(word) | View::Model(word)) => {
                let is_respelled = self.words.contains(word) && is_other_spelling(text, word);
                is_respelled.then(|| format!("if they mean the same, pass --value {}", quote(&format!("{text}={word}"))))
            }
            (Form::Int(number), View::Str(word) | View::Model(word)) => (final_number(word) == Some(number))
                .then(|| "log the name, or give --cfg a file whose constants are numbers".into()),
            (_, View::Str(_) | View::Model(_)) => None,
            (Form::Array(_) | Form::Tuple(_) | Form::Map(_), View::Tuple(_) | View::Function(..)) => None,
            _ if initial.is_some_and(|initial| discriminant(&initial.view()) != discriminant(&value.view())) => None,
            (Form::Text(_), _) => Some("the types differ, so translate the string with --value TEXT=VALUE, or pass --member PATH=ignore".into()),
            _ => Some("the types differ, so give the member another role, as with --member PATH=arg:m.field or --member PATH=ignore".into()),
        }
    }

    fn remedy_for_set(&self, items: &[Json], elements: &[Value]) -> Option<String> {
        let fits = |item: &Json, element: &Value| {
            self.is_same(item, element) || self.remedy_for(item, element, None).is_some()
        };
        if items.len() > MAX_ELEMENTS || !can_pair(items, elements, &fits) {
            return None;
        }
        let item = items.iter().find(|item| !elements.iter().any(|element| self.is_same(item, element)))?;
        elements.iter().find_map(|element| self.remedy_for(item, element, None))
    }
}

/// Returns the remedy for an object with other keys than a function. `shared` has the keys that they have in
/// common.
fn remedy_for_keys(
    members: &Map<String, Json>,
    shared: &[(Value, &Json, &Value)],
    value: &Value,
    initial: Option<&Value>,
) -> Option<String> {
    let has_fixed_keys = match initial {
        Some(initial) if initial.is_function() => has_same_keys(value, initial),
        _ => value.is_record(),
    };
    if !has_fixed_keys || members.is_empty() || value.items().is_empty() {
        return None;
    }

    Some(match extra_key(members, shared) {
        Some(name) => format!(
            "the spec has no `{name}` there, so rename it with --value {name}=NAME, or pass --member PATH.{name}=ignore"
        ),
        None => "if a line may leave out fields and entries, pass --partial".into(),
    })
}

fn extra_key<'a>(members: &'a Map<String, Json>, shared: &[(Value, &Json, &Value)]) -> Option<&'a str> {
    let is_shared = |json: &Json| shared.iter().any(|(_, known, _)| std::ptr::eq(*known, json));
    members.iter().find(|(_, json)| !is_shared(json)).map(|(name, _)| name.as_str())
}

fn has_same_keys(one: &Value, other: &Value) -> bool {
    one.is_function() && one.pairs().map(|(key, _)| key).eq(other.pairs().map(|(key, _)| key))
}

/// Recognises `LEADER` and `StateLeader` for `leader`, and `node-1` for `n1`.
fn is_other_spelling(text: &str, word: &str) -> bool {
    is_alike(text, word)
        || word.len() > 3 && text.to_lowercase().ends_with(&word.to_lowercase())
        || final_number(word).is_some() && final_number(word) == final_number(text)
}

fn final_number(name: &str) -> Option<i64> {
    name.rsplit(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}
