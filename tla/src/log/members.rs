//! Turns the members of one JSON object into the arguments and variables of a `LogLine`.
//!
//! Each member that is used leaves the object, so those that remain were not compared.
use std::{collections::BTreeMap, mem};

use serde::de::DeserializeSeed;
use serde_json::{Deserializer, Value as Json};

use super::{
    abbreviated,
    input::Object,
    legend::{Legend, Role, as_key, find, take},
    line::{Comparison, INIT, LogLine, is_alike, unknown_name_error},
    time::nanoseconds,
    unambiguous::Unambiguous,
};
use crate::json::read::invalid_part;

/// Loggers add these members to each line, so a parameter or variable of the same name does not claim them.
const TIMES: [&str; 6] = ["time", "timestamp", "ts", "@timestamp", "asctime", "created"];
const LEVELS: [&str; 2] = ["level", "levelname"];
/// A parameter of such a name is the line's node. PlusCal calls it `self`.
const NODE_PARAMETERS: [&str; 2] = ["node", "self"];

/// Reads a step of an action. `group` is the path of the object that named the action, and is empty for the
/// line itself.
pub(super) fn read_step(
    legend: &Legend<'_>,
    object: &mut Object,
    action: Option<&str>,
    group: &str,
) -> Result<LogLine, String> {
    let parameters = action.map_or(&[][..], |name| legend.vocabulary.parameters[name]);
    let mut step = Step { legend, action, parameters, arguments: None, state: BTreeMap::new() };

    for path in legend.paths(Role::Json, action) {
        if let Some(member) = find(object, path)
            && let Some(text) = member.as_str()
        {
            let mut parser = Deserializer::from_str(text);
            let json = Unambiguous.deserialize(&mut parser).and_then(|json| parser.end().map(|()| json));
            *member = json.map_err(|error| format!("`{path}` does not contain JSON: {error}"))?;
        }
    }
    for path in legend.paths(Role::Ignored, action) {
        take(object, path);
    }

    let time = step.time(object)?;
    let beside_action = format!("{group}.node");
    let mut node_paths = legend.paths(Role::Node, action).chain([&*beside_action, "node"]);
    let node = node_paths.find_map(|path| Some((path, find(object, path)?.clone())));

    step.read_declared(object)?;
    match find(object, group) {
        Some(Json::Object(members)) if !group.is_empty() => step.read_by_name(members)?,
        _ => step.read_by_name(object)?,
    }
    if legend.is_partial {
        step.apply_node(node, object)?;
    }
    step.finish(time)
}

struct Step<'a> {
    legend: &'a Legend<'a>,
    action: Option<&'a str>,
    parameters: &'a [String],
    arguments: Option<Vec<Option<Json>>>,
    state: BTreeMap<usize, Option<Json>>,
}

impl Step<'_> {
    fn time(&self, object: &mut Object) -> Result<Option<i128>, String> {
        let mut paths = self.legend.paths(Role::Time, self.action).chain(TIMES);
        let time = paths.find_map(|path| nanoseconds(find(object, path)?));
        if time.is_none() && self.legend.needs_times {
            return Err("--clock-skew needs a number or a date such as 2024-05-01T12:00:00Z in each step; name it with --member PATH=time".into());
        }
        Ok(time)
    }

    /// Reads the members that have a role, and `args` and `state`.
    fn read_declared(&mut self, object: &mut Object) -> Result<(), String> {
        let legend = self.legend;
        // A member may have several roles, so it leaves the object only after the last.
        let mut used = Vec::new();
        for member in legend.members_of(self.action) {
            let Some(json) = find(object, &member.path).cloned() else { continue };
            match &member.role {
                Role::Arguments => self.read_arguments(json)?,
                Role::State => self.read_state(json)?,
                Role::Argument(name, fields)
                    if let Some(index) = self.parameters.iter().position(|known| known == name) =>
                {
                    put(self.argument(index)?, fields, json, &member.path)?;
                }
                Role::Variable(index, fields) => {
                    put(self.state.entry(*index).or_default(), fields, json, &member.path)?
                }
                _ => continue,
            }
            used.push(&member.path);
        }
        for path in used {
            take(object, path);
        }

        // Python's `logging` has an `args` of its own, and a program may log a `state` that is only a word.
        match object.remove("args") {
            Some(Json::Array(all)) if all.is_empty() && legend.is_partial => {}
            arguments => self.read_arguments(arguments.unwrap_or_default())?,
        }
        if !legend.is_partial || object.get("state").is_some_and(|state| state.is_object() || state.is_null())
        {
            self.read_state(object.remove("state").unwrap_or_default())?;
        }
        Ok(())
    }

    fn read_arguments(&mut self, arguments: Json) -> Result<(), String> {
        match arguments {
            Json::Null => {}
            Json::Array(all) => {
                self.legend.vocabulary.check_argument_count(self.action, all.len())?;
                let slots = self.arguments.get_or_insert_with(|| vec![None; all.len()]);
                for (slot, json) in slots.iter_mut().zip(all) {
                    put(slot, &[], json, "args")?;
                }
            }
            Json::Object(members) => {
                for (name, json) in members {
                    let sentence = || format!("{} has no parameter", self.action.unwrap_or(INIT));
                    let known = || Vec::from_iter(self.parameters.iter().map(String::as_str));
                    let index = position(self.parameters, &name)
                        .ok_or_else(|| unknown_name_error(&sentence(), &name, &known()))?;
                    put(self.argument(index)?, &[], json, &name)?;
                }
            }
            other => {
                return Err(format!(
                    "`args` must be an array in the order of the parameters, or an object with their names, and not {}",
                    abbreviated(&other)
                ));
            }
        }
        Ok(())
    }

    fn read_state(&mut self, state: Json) -> Result<(), String> {
        let members = match state {
            Json::Null => return Ok(()),
            Json::Object(members) => members,
            other => {
                return Err(format!(
                    "`state` must be an object of variables, and not {}",
                    abbreviated(&other)
                ));
            }
        };

        // States in the Informal Trace Format (ITF) have a member `#meta`, which is not a variable.
        for (name, json) in members.into_iter().filter(|(name, _)| name != "#meta") {
            let index = self.legend.vocabulary.variable(&name)?;
            put(self.state.entry(index).or_default(), &[], json, &name)?;
        }
        Ok(())
    }

    /// Reads the members that are named like a parameter, or else like a variable. The member `m.term` is a
    /// field of `m`.
    fn read_by_name(&mut self, members: &mut Object) -> Result<(), String> {
        for (path, json) in mem::take(members) {
            let mut parts = path.split('.');
            let name = parts.next().unwrap_or_default();
            let fields: Vec<_> = parts.map(String::from).collect();

            let is_declared_time = self.legend.paths(Role::Time, self.action).any(|time| time == path);
            if is_of_logger(name) && !json.is_i64() || is_declared_time && !self.legend.is_partial {
                members.insert(path, json);
            } else if let Some(index) = position(self.parameters, name) {
                put(self.argument(index)?, &fields, json, &path)?;
            } else if let Some(index) = position(&self.legend.vocabulary.model.spec.vars, name) {
                put(self.state.entry(index).or_default(), &fields, json, &path)?;
            } else {
                members.insert(path, json);
            }
        }
        Ok(())
    }

    /// Uses the line's node, which comes with its path: as an argument, and as the key of the entries that
    /// are its own.
    fn apply_node(&mut self, node: Option<(&str, Json)>, object: &mut Object) -> Result<(), String> {
        if let Some((path, node)) = &node
            && let Some(index) = NODE_PARAMETERS.iter().find_map(|name| position(self.parameters, name))
            && self.argument(index)?.is_none()
        {
            *self.argument(index)? = Some(node.clone());
            take(object, path);
        }

        if let Some((path, node)) = &node {
            self.check_node_is_bound(path, node)?;
        }

        for variable in &self.legend.own {
            let Some(Some(entry)) = self.state.get_mut(variable) else { continue };
            let (path, node) = node.as_ref().ok_or("--own needs the node of this line; pass --member PATH=node, or name each log's node with --nodes")?;
            *entry = Json::from_iter([(as_key(node), entry.take())]);
            take(object, path);
        }
        Ok(())
    }

    /// Fails if the line's node is in no argument while the first parameter is open. Another node could then
    /// take the step, and the line's own entries would fit by staying as they are.
    fn check_node_is_bound(&self, path: &str, node: &Json) -> Result<(), String> {
        let legend = self.legend;
        let (Some(action), Some(first)) = (self.action, self.parameters.first()) else { return Ok(()) };
        let arguments = self.arguments.as_deref().unwrap_or_default();
        let is_bound = matches!(arguments.first(), Some(Some(_)))
            || arguments.iter().flatten().any(|argument| argument == node);
        let has_role = legend
            .members
            .iter()
            .any(|member| member.path == path && matches!(member.role, Role::Argument(..)));
        if is_bound || has_role || !legend.own.iter().any(|variable| self.state.contains_key(variable)) {
            return Ok(());
        }
        Err(format!(
            "any node could take this step of {action}; say which argument is the line's node, as with --member {path}=arg:{first} or --member {path}=arg:{first}.FIELD"
        ))
    }

    fn argument(&mut self, index: usize) -> Result<&mut Option<Json>, String> {
        self.legend.vocabulary.check_argument_count(self.action, self.parameters.len())?;
        let slots = self.arguments.get_or_insert_with(|| vec![None; self.parameters.len()]);
        slots
            .get_mut(index)
            .ok_or_else(|| "several actions have this name; give all arguments in `args`".into())
    }

    fn finish(mut self, time: Option<i128>) -> Result<LogLine, String> {
        for json in self.arguments.iter_mut().flatten().chain(self.state.values_mut()).flatten() {
            self.legend.translate(json);
            if let Some((part, why)) = invalid_part(json) {
                return Err(format!("{} {why}", abbreviated(part)));
            }
        }

        Ok(LogLine {
            action: self.action.map(Into::into),
            arguments: self.arguments,
            state: self.state.into_iter().filter_map(|(index, json)| Some((index, json?))).collect(),
            time,
            comparison: if self.legend.is_partial { Comparison::Partial } else { Comparison::Strict },
            ..LogLine::default()
        })
    }
}

pub(super) fn is_of_logger(member: &str) -> bool {
    TIMES.contains(&member) || LEVELS.contains(&member)
}

/// Finds a name, or else one that is spelled alike, as `voted_for` and `votedFor` are.
pub(super) fn position(names: &[impl AsRef<str>], name: &str) -> Option<usize> {
    let exact = names.iter().position(|known| known.as_ref() == name);
    exact.or_else(|| names.iter().position(|known| is_alike(known.as_ref(), name)))
}

/// Adds a member to what the line says about a value. `fields` is its path within that value.
fn put(slot: &mut Option<Json>, fields: &[String], json: Json, member: &str) -> Result<(), String> {
    let json = fields.iter().rev().fold(json, |inner, field| Json::from_iter([(field, inner)]));
    let Some(known) = slot else {
        *slot = Some(json);
        return Ok(());
    };
    if merge(known, json) {
        return Ok(());
    }
    Err(format!(
        "`{member}` contradicts another member for the same value; give one of them another role with --member"
    ))
}

/// Joins two descriptions of one value, and returns whether they agree.
pub(super) fn merge(known: &mut Json, new: Json) -> bool {
    match (known, new) {
        (Json::Object(known), Json::Object(new)) => {
            new.into_iter().all(|(name, json)| merge(known.entry(name).or_insert_with(|| json.clone()), json))
        }
        (known, new) => *known == new,
    }
}
