//! Parses one line of a program's log for `synod conform`, which validates the log against a TLA+ spec.
//!
//! A line names an action of the spec, and may give its arguments and the values of variables. All names must exist in the spec:
//!
//! ```text
//! {"action": "Acquire", "args": ["ann"], "state": {"token": 4}}
//! ```
use std::{collections::BTreeMap, fmt};

use serde_json::Value as Json;

use super::{
    abbreviated,
    input::{EXAMPLE, Object},
    narrow::subactions,
};
use crate::{
    expr::Expr,
    json::read::invalid_part,
    translate::{TranslatedModel, did_you_mean},
};

/// A first line with this action describes the initial state, unless the spec has a step of that name.
const INIT: &str = "Init";

#[derive(Default)]
pub(super) struct LogLine {
    pub(super) number: u64,
    /// The full name of the action. The line of the initial state has none.
    pub(super) action: Option<String>,
    pub(super) arguments: Option<Vec<Json>>,
    /// The logged values, by the index of their variable.
    pub(super) state: BTreeMap<usize, Json>,
    /// The index of a variable that was logged at the top level of the line instead of in `state`, so that its value is not compared.
    pub(super) misplaced: Option<usize>,
}

impl fmt::Display for LogLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.action.as_deref().unwrap_or(INIT))?;
        let arguments: Vec<_> = self.arguments.iter().flatten().map(abbreviated).collect();
        if arguments.is_empty() { Ok(()) } else { write!(f, "({})", arguments.join(", ")) }
    }
}

/// The names that a log may use.
pub(super) struct Vocabulary<'a> {
    model: &'a TranslatedModel,
    /// The number of arguments at each call of each action, or `None` if they are not all values.
    actions: BTreeMap<String, Vec<Option<usize>>>,
}

impl<'a> Vocabulary<'a> {
    /// Collects the actions that the model's next-state relation calls, under their full names, such as `Instance!Send`.
    pub(super) fn of(model: &'a TranslatedModel) -> Self {
        let mut actions = BTreeMap::<_, Vec<_>>::new();
        let mut unvisited: Vec<_> = model.spec.next.iter().collect();
        while let Some(formula) = unvisited.pop() {
            if let Expr::Action(label, _) = formula
                && let Some(name) = model.actions[label.action].qualified_name()
            {
                actions.entry(name).or_default().push(label.arguments.as_ref().map(Vec::len));
            }
            unvisited.extend(subactions(formula));
        }
        Vocabulary { model, actions }
    }

    /// Reads a line, or says what is wrong with it. Returns `None` for an object that is not about the spec.
    pub(super) fn line(&self, number: u64, mut object: Object) -> Result<Option<LogLine>, String> {
        let [action, arguments, state] =
            ["action", "args", "state"].map(|it| object.remove(it).unwrap_or_default());
        let action = match action {
            Json::Null if !arguments.is_array() && !state.is_object() => return Ok(None),
            Json::Null => return Err(format!("`action` is missing; a line looks like {EXAMPLE}")),
            Json::String(name) if name == INIT && !self.actions.contains_key(INIT) => None,
            Json::String(name) => Some(self.action(&name)?),
            other => {
                return Err(format!("`action` must be a name in quotes, and not {}", abbreviated(&other)));
            }
        };
        let arguments = match arguments {
            Json::Null => None,
            Json::Array(all) => {
                self.check_argument_count(action.as_deref(), all.len()).map(|()| Some(all))?
            }
            other => {
                return Err(format!(
                    "`args` must be an array in the order of the parameters, and not {}",
                    abbreviated(&other)
                ));
            }
        };
        let state: BTreeMap<_, _> = match state {
            Json::Null => BTreeMap::new(),
            Json::Object(members) => {
                // States in the Informal Trace Format (ITF) have a member `#meta`, which is not a variable.
                let variables = members.into_iter().filter(|(name, _)| name != "#meta");
                variables.map(|(name, it)| Ok((self.variable(&name)?, it))).collect::<Result<_, String>>()?
            }
            other => {
                return Err(format!(
                    "`state` must be an object of variables, and not {}",
                    abbreviated(&other)
                ));
            }
        };
        // All logged JSON must stand for TLA+ values. `invalid_part` finds the first piece that does not.
        if let Some((part, why)) = arguments.iter().flatten().chain(state.values()).find_map(invalid_part) {
            return Err(format!("{} {why}", abbreviated(part)));
        }
        let vars = &self.model.spec.vars;
        let misplaced =
            (0..vars.len()).find(|it| object.contains_key(&*vars[*it]) && !state.contains_key(it));
        Ok(Some(LogLine { number, action, arguments, state, misplaced }))
    }

    /// Returns the full name of an action. The name of its instance may be left out where only one instance has the action.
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

    /// Checks that the spec calls the action with this many arguments somewhere. `None` is the initial state, which takes no arguments.
    fn check_argument_count(&self, action: Option<&str>, count: usize) -> Result<(), String> {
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
    fn variable(&self, name: &str) -> Result<usize, String> {
        let known = || self.model.spec.vars.iter().map(|it| &**it);
        known()
            .position(|it| it == name)
            .ok_or_else(|| unknown_name_error("the spec has no variable", name, &known().collect::<Vec<_>>()))
    }
}

fn unknown_name_error(sentence: &str, name: &str, known: &[&str]) -> String {
    let hint = match did_you_mean(name, known.iter().copied()) {
        _ if known.is_empty() => "; give each action a definition of its own".into(),
        hint if hint.is_empty() => format!("; it has {}", known.join(", ")),
        hint => hint,
    };
    format!("{sentence} `{}`{hint}", abbreviated(&name.escape_debug()))
}
