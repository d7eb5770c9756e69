//! Describes one line of a program's log for `synod conform`, which validates the log against a TLA+ spec.
//!
//! A line names an action of the spec, and may give its arguments and the values of variables. All names must
//! exist in the spec:
//!
//! ```text
//! {"action": "Acquire", "args": ["ann"], "state": {"token": 4}}
//! ```
use std::{collections::BTreeMap, fmt, rc::Rc};

use serde_json::Value as Json;

use super::{abbreviated, narrow::subactions, shape::Diagnosis};
use crate::{
    expr::Expr,
    json::{json_matches, partial::json_describes},
    translate::{TranslatedModel, did_you_mean},
    value::Value,
};

/// A first line with this action describes the initial state, unless the spec has a step of that name.
pub(super) const INIT: &str = "Init";

#[derive(Clone, Default)]
pub(super) struct LogLine {
    pub(super) number: u64,
    /// The full name of the action. The line of the initial state has none.
    pub(super) action: Option<String>,
    /// A line that names its arguments may leave some out.
    pub(super) arguments: Option<Vec<Option<Json>>>,
    /// The logged values, by the index of their variable.
    pub(super) state: BTreeMap<usize, Json>,
    /// The time in nanoseconds.
    pub(super) time: Option<i128>,
    pub(super) comparison: Comparison,
}

#[derive(Clone, Default)]
pub(super) enum Comparison {
    #[default]
    Strict,
    /// An object may leave out fields and keys.
    Partial,
    /// Differences in shape are noted and overlooked.
    Diagnostic(Rc<Diagnosis>),
}

impl LogLine {
    /// Returns a line that allows every step of an action, or without one every initial state.
    pub(super) fn unconstrained(number: u64, action: Option<&str>) -> Rc<LogLine> {
        Rc::new(LogLine { number, action: action.map(Into::into), ..LogLine::default() })
    }

    pub(super) fn is_strict(&self) -> bool {
        matches!(self.comparison, Comparison::Strict)
    }

    /// Compares JSON of this line with the value of a variable, or with another value such as an argument.
    pub(super) fn fits(&self, json: &Json, value: &Value, variable: Option<usize>) -> bool {
        super::relax::is_unknown(value)
            || match &self.comparison {
                Comparison::Strict => json_matches(json, value),
                Comparison::Partial => json_describes(json, value),
                Comparison::Diagnostic(diagnosis) => diagnosis.fits(json, value, variable),
            }
    }

    pub(super) fn fits_state(&self, state: &[Value]) -> bool {
        self.state.iter().all(|(index, json)| self.fits(json, &state[*index], Some(*index)))
    }

    /// Returns whether the line has the whole value of a variable in a state that fits it.
    pub(super) fn fixes(&self, variable: usize, state: &[Value]) -> bool {
        self.state.get(&variable).is_some_and(|json| self.is_strict() || json_matches(json, &state[variable]))
    }
}

impl fmt::Display for LogLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.action.as_deref().unwrap_or(INIT))?;
        let text = |argument: &Option<Json>| argument.as_ref().map_or("_".into(), abbreviated);
        let arguments: Vec<_> = self.arguments.iter().flatten().map(text).collect();
        if arguments.is_empty() { Ok(()) } else { write!(f, "({})", arguments.join(", ")) }
    }
}

/// The names that a log may use.
pub(super) struct Vocabulary<'a> {
    pub(super) model: &'a TranslatedModel,
    /// The number of arguments at each call of each action, or `None` if they are not all values.
    actions: BTreeMap<String, Vec<Option<usize>>>,
    pub(super) parameters: BTreeMap<String, &'a [String]>,
}

impl<'a> Vocabulary<'a> {
    /// Collects the actions that the model's next-state relation calls, under their full names, such as
    /// `Instance!Send`.
    pub(super) fn of(model: &'a TranslatedModel) -> Self {
        let mut actions = BTreeMap::<_, Vec<_>>::new();
        let mut parameters = BTreeMap::new();
        let mut unvisited: Vec<_> = model.spec.next.iter().collect();
        while let Some(formula) = unvisited.pop() {
            if let Expr::Action(label, _) = formula
                && let Some(name) = model.actions[label.action].qualified_name()
            {
                parameters.insert(name.clone(), &model.actions[label.action].parameters[..]);
                actions.entry(name).or_default().push(label.arguments.as_ref().map(Vec::len));
            }
            unvisited.extend(subactions(formula));
        }
        Vocabulary { model, actions, parameters }
    }

    /// Returns the one action whose name differs from this text only in case and word separators, as
    /// `request_vote` and `RequestVote` do.
    pub(super) fn action_like(&self, text: &str) -> Option<&String> {
        if let Some((name, _)) = self.actions.get_key_value(text) {
            return Some(name);
        }
        let mut alike =
            self.actions.keys().filter(|name| is_alike(name.rsplit('!').next().unwrap_or(name), text));
        let first = alike.next();
        if alike.next().is_none() { first } else { None }
    }

    /// Returns the full name of an action. The name of its instance may be left out where only one instance
    /// has the action.
    pub(super) fn action(&self, name: &str) -> Result<String, String> {
        if self.actions.contains_key(name) {
            return Ok(name.into());
        }
        let known = || self.actions.keys().map(String::as_str);
        let is_qualified_form = |it: &&str| it.strip_suffix(name).is_some_and(|it| it.ends_with('!'));
        match known().filter(is_qualified_form).collect::<Vec<_>>()[..] {
            [] => Err(unknown_name_error(
                "the next-state relation has no action",
                name,
                &known().collect::<Vec<_>>(),
            )),
            [only] => Ok(only.into()),
            ref several => Err(format!("`{name}` is ambiguous; write one of {}", several.join(", "))),
        }
    }

    /// Checks that the spec calls the action with this many arguments somewhere. `None` is the initial state,
    /// which takes no arguments.
    pub(super) fn check_argument_count(&self, action: Option<&str>, count: usize) -> Result<(), String> {
        let counts = action.map_or(&[Some(0)][..], |it| &self.actions[it]);
        let name = action.unwrap_or(INIT);
        match counts.iter().min().copied().flatten() {
            None => Err(format!("an argument of {name} is an operator or has no value; leave `args` out")),
            _ if counts.contains(&Some(count)) => Ok(()),
            Some(1) => {
                Err(format!("{name} takes 1 argument, but `args` has {count}; log it, or leave `args` out"))
            }
            Some(all) => Err(format!(
                "{name} takes {all} arguments, but `args` has {count}; correct `args`, or leave it out"
            )),
        }
    }

    /// Returns the variable's index in the spec.
    pub(super) fn variable(&self, name: &str) -> Result<usize, String> {
        let known = || self.model.spec.vars.iter().map(|it| &**it);
        known()
            .position(|it| it == name)
            .ok_or_else(|| unknown_name_error("the spec has no variable", name, &known().collect::<Vec<_>>()))
    }
}

/// Compares two names without regard to case and word separators.
pub(super) fn is_alike(one: &str, other: &str) -> bool {
    fn letters(name: &str) -> impl Iterator<Item = u8> {
        name.bytes().filter(|letter| !b"_- ".contains(letter)).map(|letter| letter.to_ascii_lowercase())
    }
    letters(one).eq(letters(other))
}

pub(super) fn unknown_name_error(sentence: &str, name: &str, known: &[&str]) -> String {
    let hint = match did_you_mean(name, known.iter().copied()) {
        _ if known.is_empty() => "; give each action a definition of its own".into(),
        hint if hint.is_empty() => format!("; it has {}", known.join(", ")),
        hint => hint,
    };
    format!("{sentence} `{}`{hint}", abbreviated(&name.escape_debug()))
}
