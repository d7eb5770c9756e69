//! Checks the options that say which members of a log mean what, and finds members by their paths.
use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use super::{
    LogOptions,
    input::Object,
    line::{INIT, Vocabulary, unknown_name_error},
};

const ROLES: &str = "action, node, time, args, state, arg:NAME, var:NAME, json or ignore";

pub(super) struct Legend<'a> {
    pub(super) vocabulary: Vocabulary<'a>,
    pub(super) is_partial: bool,
    pub(super) needs_times: bool,
    pub(super) members: Vec<Member>,
    /// The action for each text, or `None` if its lines are no steps.
    actions: BTreeMap<String, Option<String>>,
    /// The variables of which a line has only its node's entry.
    pub(super) own: BTreeSet<usize>,
    values: BTreeMap<String, Json>,
}

/// One `--member [ACTION:]PATH=ROLE`.
pub(super) struct Member {
    pub(super) action: Option<String>,
    pub(super) path: String,
    pub(super) role: Role,
}

#[derive(PartialEq)]
pub(super) enum Role {
    Action,
    Node,
    Time,
    Arguments,
    State,
    /// A parameter, and the path of a field in it.
    Argument(String, Vec<String>),
    /// The index of a variable, and the path of a field in it.
    Variable(usize, Vec<String>),
    /// A string that contains JSON.
    Json,
    Ignored,
}

impl<'a> Legend<'a> {
    pub(super) fn new(vocabulary: Vocabulary<'a>, options: &LogOptions) -> Result<Self, String> {
        let mut members = Vec::new();
        for declaration in &options.members {
            members.push(
                Member::parse(declaration, &vocabulary)
                    .map_err(|why| format!("--member {declaration}: {why}"))?,
            );
        }

        let mut actions = BTreeMap::new();
        for declaration in &options.actions {
            let invalid = |why: &str| format!("--action {declaration}: {why}");
            let (text, name) =
                declaration.rsplit_once('=').ok_or_else(|| invalid("write TEXT=ACTION or TEXT=ignore"))?;
            let action = match name {
                "ignore" => None,
                INIT => Some(INIT.into()),
                _ => Some(vocabulary.action(name).map_err(|why| invalid(&why))?),
            };
            actions.insert(text.into(), action);
        }

        let mut values = BTreeMap::new();
        for declaration in &options.values {
            let (text, value) = declaration
                .rsplit_once('=')
                .ok_or_else(|| format!("--value {declaration}: write TEXT=VALUE"))?;
            values.insert(text.into(), json_or_text(value));
        }

        let own =
            options.own.iter().map(|name| vocabulary.variable(name).map_err(|why| format!("--own: {why}")));
        let own: BTreeSet<_> = own.collect::<Result<_, _>>()?;
        let is_partial = options.partial
            || members.iter().any(|member| member.role != Role::Time)
            || !own.is_empty()
            || !options.nodes.is_empty();
        Ok(Legend {
            vocabulary,
            is_partial,
            needs_times: options.clock_skew.is_some(),
            members,
            actions,
            own,
            values,
        })
    }

    /// Returns what the user has declared for a message. A declaration that ends in `*` is about its
    /// beginning, and the longest counts.
    pub(super) fn declared_action(&self, message: &str) -> Option<&Option<String>> {
        self.actions.get(message).or_else(|| {
            let fitting = self
                .actions
                .iter()
                .filter(|(text, _)| text.strip_suffix('*').is_some_and(|start| message.starts_with(start)));
            let (_, action) = fitting.max_by_key(|(text, _)| text.len())?;
            // A pattern must not hide a message that is the name of an action.
            (message != INIT && self.vocabulary.action_like(message).is_none()).then_some(action)
        })
    }

    /// Returns whether a text has the member of the action and then the name of one, as in `'action': 'Send'`
    /// or `action=Send`.
    pub(super) fn names_action(&self, text: &str) -> bool {
        let is_in_word = |letter: char| letter.is_alphanumeric() || "_-!".contains(letter);
        let is_action = |text: &str| match self.declared_action(text) {
            Some(declared) => declared.is_some(),
            None => self.vocabulary.action_like(text).is_some(),
        };

        let lower_case = text.to_ascii_lowercase();
        for path in self.paths(Role::Action, None).chain(["action"]) {
            let member = path.rsplit('.').next().unwrap_or(path).to_ascii_lowercase();
            for (start, _) in lower_case.match_indices(&member) {
                let rest = &text[start + member.len()..];
                if text[..start].ends_with(is_in_word) || rest.starts_with(is_in_word) {
                    continue;
                }
                let value = rest.trim_start_matches(['"', '\'', '\\', ':', '=', '>', ' ', '\t']);
                let word = value.split(|letter| !is_in_word(letter)).next();
                let phrase = value.split(['"', '\'', '\\']).next();
                if word.is_some_and(is_action) || phrase.is_some_and(is_action) {
                    return true;
                }
            }
        }
        false
    }

    /// Returns the paths that were declared with a role, for the lines of an action.
    pub(super) fn paths<'s>(&'s self, role: Role, action: Option<&'s str>) -> impl Iterator<Item = &'s str> {
        self.members_of(action).filter(move |member| member.role == role).map(|member| &*member.path)
    }

    pub(super) fn members_of<'s>(&'s self, action: Option<&'s str>) -> impl Iterator<Item = &'s Member> {
        self.members
            .iter()
            .filter(move |member| member.action.is_none() || member.action.as_deref() == action)
    }

    /// Replaces the strings and keys for which the spec has other values.
    pub(super) fn translate(&self, json: &mut Json) {
        match json {
            _ if self.values.is_empty() => {}
            Json::String(text) if let Some(value) = self.values.get(text) => *json = value.clone(),
            Json::Array(items) => {
                for item in items {
                    self.translate(item);
                }
            }
            Json::Object(members) => {
                for (key, mut member) in std::mem::take(members) {
                    self.translate(&mut member);
                    members.insert(self.values.get(&key).map_or(key, as_key), member);
                }
            }
            _ => {}
        }
    }
}

impl Member {
    fn parse(declaration: &str, vocabulary: &Vocabulary<'_>) -> Result<Member, String> {
        let usage = || format!("write PATH=ROLE, where ROLE is {ROLES}");
        let (path, role) = declaration.rsplit_once('=').ok_or_else(usage)?;
        let (action, path) = match path.split_once(':') {
            Some((action, path)) if !path.starts_with(':') => (Some(vocabulary.action(action)?), path),
            _ => (None, path),
        };

        let (role, target) = role.split_once(':').unwrap_or((role, ""));
        let mut fields: Vec<String> = target.split('.').map(Into::into).collect();
        let name = fields.remove(0);
        let role = match (role, &*name) {
            ("action", "") if action.is_none() => Role::Action,
            ("node", "") => Role::Node,
            ("time", "") => Role::Time,
            ("args", "") => Role::Arguments,
            ("state", "") => Role::State,
            ("json", "") => Role::Json,
            ("ignore", "") => Role::Ignored,
            ("var", _) => Role::Variable(vocabulary.variable(&name)?, fields),
            ("arg", _) => {
                let actions = vocabulary
                    .parameters
                    .iter()
                    .filter(|(known, _)| action.as_ref().is_none_or(|only| only == *known));
                let known: BTreeSet<&str> =
                    actions.flat_map(|(_, parameters)| *parameters).map(String::as_str).collect();
                if !known.contains(&*name) {
                    let sentence = format!("{} has no parameter", action.as_deref().unwrap_or("the spec"));
                    return Err(unknown_name_error(&sentence, &name, &Vec::from_iter(known)));
                }
                Role::Argument(name, fields)
            }
            _ => return Err(usage()),
        };
        Ok(Member { action, path: path.into(), role })
    }
}

/// Reads a value of a command line, on which a string needs no quotes.
pub(super) fn json_or_text(text: &str) -> Json {
    serde_json::from_str(text).unwrap_or_else(|_| text.into())
}

pub(super) fn as_key(json: &Json) -> String {
    json.as_str().map_or_else(|| json.to_string(), Into::into)
}

/// Returns the object that has the member with this path, and the member's name. That may have dots too, as a
/// field of `tracing` does.
pub(super) fn locate<'o, 'p>(object: &'o mut Object, path: &'p str) -> Option<(&'o mut Object, &'p str)> {
    if object.contains_key(path) {
        return Some((object, path));
    }
    let (first, rest) = path.split_once('.')?;
    match object.get_mut(first)? {
        Json::Array(items) => {
            let (index, rest) = rest.split_once('.')?;
            locate(items.get_mut(index.parse::<usize>().ok()?)?.as_object_mut()?, rest)
        }
        inner => locate(inner.as_object_mut()?, rest),
    }
}

pub(super) fn find<'o>(object: &'o mut Object, path: &str) -> Option<&'o mut Json> {
    locate(object, path).and_then(|(parent, name)| parent.get_mut(name))
}

pub(super) fn take(object: &mut Object, path: &str) -> Option<Json> {
    locate(object, path).and_then(|(parent, name)| parent.remove(name))
}
