//! `--html` and `--svg`: the timeline of a model's counterexample.
//!
//! A variable that is a function of nodes, such as `role` of `Server`, is split among their lanes, and so is a
//! set of nodes, such as `voted`. The acting node is inferred: it is an argument of the action whose variables
//! changed, or that a new message names as its sender.

use std::collections::BTreeSet;

use serde_json::{Map, Value as Json};
use synod_film::{Act, Film, Handled};
use synod_protocol::Violation as Broken;
use synod_tla::{Model, Outcome, Report, SpecDir, TraceState, Verdict, Violation};

use super::{
    SpecArgs,
    actions::{self, Label},
    value::Value,
};
use crate::{failure::Failure, film};

/// Fields of messages that name who sent them.
const SENDERS: [&str; 5] = ["from", "by", "acc", "rm", "server"];

/// The violated model to show: the first one that should hold, or else the first one.
pub(super) struct TimelineWriter<'a> {
    args: &'a SpecArgs,
    /// The flag says whether the violation is unexpected.
    found: Option<(Model, Report, bool)>,
}

impl<'a> TimelineWriter<'a> {
    /// # Errors
    /// The page cannot be written. Call this before the search, to fail early.
    pub(super) fn new(args: &'a SpecArgs) -> Result<TimelineWriter<'a>, Failure> {
        if let Some(page) = &args.html {
            film::check(page)?;
        }
        Ok(TimelineWriter { args, found: None })
    }

    pub(super) fn consider(&mut self, model: &Model, report: &Report, is_unexpected: bool) {
        if report.outcome.verdict != Verdict::Holds
            && self.found.as_ref().is_none_or(|(.., was)| is_unexpected && !was)
        {
            self.found = Some((model.clone(), report.clone(), is_unexpected));
        }
    }

    pub(super) fn write(&self, specs: &SpecDir) -> Result<(), Failure> {
        if self.args.html.is_none() && self.args.svg.is_none() {
            return Ok(());
        }
        let Some((
            model,
            report @ Report { outcome: Outcome { verdict: Verdict::Violated(violation), .. }, .. },
            _,
        )) = &self.found
        else {
            eprintln!(
                "--html: no model has a counterexample, so no timeline was written; name one that has with --cfg, such as wit_… or bug_…"
            );
            return Ok(());
        };
        self.save(&behaviour(specs, model, report, violation), &model.cfg)
    }

    /// Writes the timeline of the counterexample of a user's module.
    pub(super) fn write_own(&self, name: &str, report: &Report) -> Result<(), Failure> {
        match &report.outcome.verdict {
            _ if self.args.html.is_none() && self.args.svg.is_none() => Ok(()),
            Verdict::Violated(violation) if !violation.story.is_empty() => {
                let (nodes, acts) = acts(&violation.story, actions::as_reported(report), report.repeats_from);
                let property = violation.to_string();
                let broken = Broken::named(property.clone().into(), "this behaviour violates it".into());
                self.save(
                    &Film::of_behaviour(name, &nodes, &acts).held_to(vec![property]).violated(broken),
                    name,
                )
            }
            _ => {
                eprintln!("{name} has no counterexample, so no timeline was written");
                Ok(())
            }
        }
    }

    fn save(&self, film: &Film, name: &str) -> Result<(), Failure> {
        let SpecArgs { html, svg, .. } = self.args;
        if let Some(page) = html {
            film::write(film, page)?;
            eprintln!("wrote {}: {name}", page.display());
        }
        if let Some(picture) = svg {
            film::save_picture(picture, &film.svg(None).map_err(Failure::usage)?, film::SHARED)?;
            eprintln!("wrote {}: {name}", picture.display());
        }
        Ok(())
    }
}

/// Builds the timeline of a model's counterexample.
fn behaviour(specs: &SpecDir, model: &Model, report: &Report, violation: &Violation) -> Film {
    let (nodes, acts) =
        acts(&violation.story, actions::of_algorithm(specs, model, report), report.repeats_from);

    let property = violation.property.as_ref().or(model.breaks.as_ref());
    let property: &str = property.map_or("a property of the model", String::as_str);
    let invariants = invariants(specs, model);
    let is_invariant = invariants.iter().any(|name| name == property);
    let formula =
        actions::definition(specs, model, property).map_or("it".to_owned(), |formula| format!("“{formula}”"));
    let states = match model.name() {
        name if name.starts_with("bug_") => {
            format!("{formula} is violated because of a bug planted in the spec")
        }
        _ if !is_invariant => format!("{formula} is never satisfied in this behaviour"),
        name if name.starts_with("wit_") => format!("{formula} need not hold, and this is a witness"),
        _ => format!("{formula} does not hold after the last action"),
    };

    // Invariants are checked in the order of the cfg, so only those before the violated one are known to
    // hold.
    let mut held = Vec::new();
    if is_invariant {
        held.extend(invariants.into_iter().take_while(|name| name != property));
    }
    held.push(property.to_owned());
    let broken = Broken::named(property.to_owned().into(), states);
    Film::of_behaviour(&model.cfg, &nodes, &acts).held_to(held).violated(broken)
}

/// Returns the nodes and the steps of a counterexample.
/// `labels` has the actions with their arguments, and `loop_start` is where a loop begins.
fn acts(behaviour: &[TraceState], labels: Vec<Label>, loop_start: Option<usize>) -> (Vec<String>, Vec<Act>) {
    let closing_step =
        labels.get(behaviour.len()).map_or(String::new(), |label| format!("{label}, and then "));
    let trace_states: Vec<_> =
        behaviour.iter().zip(labels).map(|(it, label)| State::new(it, label)).collect();
    let nodes = nodes(&trace_states);
    let node_sets = node_sets(&trace_states, &nodes);

    let mut acts: Vec<Act> = Vec::new();
    for (index, trace_state) in trace_states.iter().enumerate() {
        let states = trace_state.split_by_node(&nodes, &node_sets);
        let (name, node, handled) = match index.checked_sub(1) {
            None => ("the first state".to_owned(), None, None),
            Some(before) => {
                let changed = |node: usize| acts[before].states[node] != states[node];
                let new = trace_state
                    .messages()
                    .filter(|it| !trace_states[before].messages().any(|old| old == *it));
                let new: Vec<&Value> = new.collect();
                let node = acting_node(trace_state, &nodes, &changed, &new);
                (trace_state.label.to_string(), node, handled(trace_state, &trace_states[..index]))
            }
        };
        acts.push(Act { name, node, handled, states });
    }

    if let (Some(loop_start), Some(last)) = (loop_start, acts.last()) {
        let name = if acts.len() == loop_start {
            "nothing else happens, for ever".to_owned()
        } else {
            format!("{closing_step}repeats forever from step {loop_start}")
        };
        acts.push(Act { name, node: None, handled: None, states: last.states.clone() });
    }
    (nodes, acts)
}

/// A state, and the action that led to it.
struct State {
    label: Label,
    arguments: Vec<Value>,
    variables: Vec<(String, Value)>,
}

impl State {
    fn new(trace_state: &TraceState, label: Label) -> State {
        let variables = trace_state.state.iter().map(|(name, value)| (name.clone(), Value::read(value)));
        let arguments = label.arguments.iter().map(|it| Value::read(it)).collect();
        State { label: label.abridged(), arguments, variables: variables.collect() }
    }

    /// Returns the messages: all records that are in a set, whichever variable that is.
    fn messages(&self) -> impl Iterator<Item = &Value> {
        let sets = self.variables.iter().filter_map(|(_, value)| match value {
            Value::Set(values) => Some(values),
            _ => None,
        });
        sets.flatten().filter(|value| matches!(value, Value::Record(_)))
    }

    fn members(&self, set: &str) -> &[Value] {
        match self.variables.iter().find(|(name, _)| name == set) {
            Some((_, Value::Set(members))) => members,
            _ => &[],
        }
    }

    /// Splits the state into the variables of each node, followed by the remaining ones.
    fn split_by_node(&self, nodes: &[String], node_sets: &[&str]) -> Vec<Json> {
        let mut lanes = vec![Map::new(); nodes.len() + 1];
        for (name, value) in &self.variables {
            match value {
                Value::Function(pairs) if pairs.iter().all(|(key, _)| lane_of(nodes, key).is_some()) => {
                    for (key, value) in pairs {
                        lanes[lane_of(nodes, key).unwrap_or(nodes.len())].insert(name.clone(), value.json());
                    }
                }
                Value::Set(members) if node_sets.contains(&name.as_str()) => {
                    for (lane, variables) in lanes.iter_mut().enumerate().take(nodes.len()) {
                        let is_member = members.iter().any(|member| lane_of(nodes, member) == Some(lane));
                        variables.insert(format!("in {name}"), is_member.into());
                    }
                }
                _ => drop(lanes[nodes.len()].insert(name.clone(), value.json())),
            }
        }
        lanes.into_iter().map(Json::Object).collect()
    }
}

fn lane_of(nodes: &[String], value: &Value) -> Option<usize> {
    let Value::Name(name) = value else { return None };
    nodes.iter().position(|node| node == name)
}

/// Returns the names of the nodes: the values of the model for which a variable, such as `role`, has an entry
/// each.
fn nodes(trace_states: &[State]) -> Vec<String> {
    let mut nodes: Vec<String> = Vec::new();
    let functions = trace_states.first().into_iter().flat_map(|first| &first.variables);
    for (_, value) in functions {
        let Value::Function(pairs) = value else { continue };
        if pairs.iter().all(|(key, _)| key.is_of_model()) {
            let new = pairs.iter().map(|(key, _)| key.to_string()).filter(|key| !nodes.contains(key));
            nodes.extend(new.collect::<Vec<_>>());
        }
    }
    nodes.sort();
    nodes
}

/// Returns the variables that are sets of nodes, and so hold a flag for each node. A set whose name begins like
/// that of a shared variable, as `tmPrepared` does beside `tmState`, belongs to the owner of that variable.
fn node_sets<'a>(trace_states: &'a [State], nodes: &[String]) -> Vec<&'a str> {
    let mut sets = BTreeSet::new();
    let mut shared = BTreeSet::new();
    for (name, value) in trace_states.iter().flat_map(|state| &state.variables) {
        match value {
            Value::Set(members) if members.is_empty() => false,
            Value::Set(members) if members.iter().all(|it| lane_of(nodes, it).is_some()) => sets.insert(name),
            Value::Function(pairs) if pairs.iter().all(|(key, _)| lane_of(nodes, key).is_some()) => false,
            _ => shared.insert(name),
        };
    }

    // A node's own flag changes only in an action that names the node.
    for (before, state) in trace_states.iter().zip(trace_states.iter().skip(1)) {
        sets.retain(|set| {
            let (old, new) = (before.members(set), state.members(set));
            let mut changed = old.iter().chain(new).filter(|node| old.contains(node) != new.contains(node));
            changed.all(|node| state.arguments.contains(node))
        });
    }

    let has_owner = |set: &str| shared.iter().any(|other| first_word(other) == first_word(set));
    sets.into_iter().map(String::as_str).filter(|set| !has_owner(set)).collect()
}

/// Returns `tm` for `tmState` and for `tm_state`.
fn first_word(name: &str) -> &str {
    let end = name.char_indices().skip(1).find(|(_, letter)| letter.is_uppercase() || *letter == '_');
    end.map_or(name, |(end, _)| &name[..end])
}

/// Guesses which node took a step: the first one among the action's arguments that changed, or else the only
/// one that changed. `new` has the messages that the step sent.
fn acting_node(
    trace_state: &State,
    nodes: &[String],
    changed: &dyn Fn(usize) -> bool,
    new: &[&Value],
) -> Option<usize> {
    let is_sender = |node: &usize| {
        new.iter().any(|message| {
            let Value::Record(fields) = message else { return false };
            let mut senders = fields.iter().filter(|(name, _)| SENDERS.contains(&&**name));
            senders.any(|(_, value)| lane_of(nodes, value) == Some(*node))
        })
    };

    // The first node that an action names may only be the one to which something is done. The node that acts
    // has changed or sent something.
    let mut named = trace_state.arguments.iter().filter_map(|argument| lane_of(nodes, argument));
    if let Some(node) = named.find(|node| changed(*node) || is_sender(node)) {
        return Some(node);
    }
    let mut all = (0..nodes.len()).filter(|node| changed(*node));
    match (all.next(), all.next()) {
        (Some(only), None) => Some(only),
        _ => None,
    }
}

/// Returns the message among the arguments, and the action that sent it.
fn handled(trace_state: &State, before: &[State]) -> Option<Handled> {
    trace_state.arguments.iter().find_map(|argument| {
        let exists = |state: &State| state.messages().any(|message| message == argument);
        let sent = before.iter().position(exists).filter(|sent| *sent > 0)?;
        Some(Handled { sent, message: argument.json() })
    })
}

/// Returns the names of the invariants in the model's cfg, in its order.
fn invariants(specs: &SpecDir, model: &Model) -> Vec<String> {
    let cfg = synod_cli_encoding::read(specs.module(model).cfg).unwrap_or_default();
    let mut names = Vec::new();
    let mut is_invariant = false;
    for word in cfg.lines().filter_map(|line| line.split("\\*").next()).flat_map(str::split_whitespace) {
        match word {
            "INVARIANT" | "INVARIANTS" => is_invariant = true,
            // A longer word in capitals is taken for the next keyword of the cfg.
            _ if word.len() > 3 && word.chars().all(|letter| letter.is_ascii_uppercase()) => {
                is_invariant = false
            }
            _ if is_invariant => names.push(word.to_owned()),
            _ => {}
        }
    }
    names
}
