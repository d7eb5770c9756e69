//! SANY's level rules, which say where primes, actions and temporal formulas may appear.
//!
//! TLC rejects a module that breaks one of them, also in a definition that the model does not use.
//!
//! SANY is TLC's parser. The levels are constant < state < action < temporal. An entry is an index into the symbol table `Names`.
use std::{collections::BTreeSet, iter};

use super::{
    Location, SpecError,
    lower::Level,
    scope::{Meaning, Names},
    syntax::Node,
};

/// The level of an expression if all parameters are constants, and the entries of those parameters that can raise it.
#[derive(Clone, Default)]
pub(super) struct Leveled {
    pub(super) level: Level,
    pub(super) parameters: BTreeSet<usize>,
}

impl Leveled {
    pub(super) fn of(level: Level) -> Leveled {
        Leveled { level, parameters: BTreeSet::new() }
    }

    fn join(mut self, other: &Leveled) -> Leveled {
        self.level = self.level.max(other.level);
        self.parameters.extend(&other.parameters);
        self
    }
}

fn joined(parts: &[Leveled]) -> Leveled {
    parts.iter().fold(Leveled::default(), Leveled::join)
}

fn level_error(at: &Location) -> SpecError {
    at.mistake("a level error: a variable, prime or temporal operator appears where TLA+ allows none")
}

impl Names<'_> {
    /// Rejects parts above this level, and applies the same limit to later arguments for their parameters.
    pub(super) fn limit(
        &mut self,
        at: &Location,
        parts: &[Leveled],
        max: Level,
    ) -> Result<Leveled, SpecError> {
        let all = joined(parts);
        for parameter in &all.parameters {
            let entry = &mut self.entries[*parameter];
            entry.max_level = entry.max_level.min(max);
        }
        if all.level > max { Err(level_error(at)) } else { Ok(all) }
    }

    /// Returns the level of a call: that of the body, raised by each argument whose parameter can raise it. Rejects an argument above its
    /// parameter's limit.
    pub(super) fn level_of_call(
        &mut self,
        at: &Location,
        entry: usize,
        arguments: &[Leveled],
    ) -> Result<Leveled, SpecError> {
        if matches!(self.entries[entry].meaning, Meaning::Standard(_)) {
            return self.limit(at, arguments, Level::Action);
        }
        let body = self.entries[entry].leveled.clone();
        let parameters = self.entries[entry].parameters.clone();
        let mut call = body.clone();
        call.parameters.retain(|it| !parameters.contains(it));
        if parameters.is_empty() {
            return Ok(call.join(&joined(arguments)));
        }
        for (parameter, argument) in iter::zip(parameters, arguments) {
            let max = self.entries[parameter].max_level;
            self.limit(at, std::slice::from_ref(argument), max)?;
            if body.parameters.contains(&parameter) {
                call = call.join(argument);
            }
        }
        Ok(call)
    }

    pub(super) fn level_of_builtin(
        &mut self,
        at: &Location,
        sign: &str,
        operands: &[Node],
        parts: &[Leveled],
    ) -> Result<Leveled, SpecError> {
        let has = |level: Level| parts.iter().any(|part| part.level == level);
        let level = match sign {
            "'" | "UNCHANGED" => {
                self.limit(at, parts, Level::State)?;
                Level::Action
            }
            "ENABLED" => {
                self.limit(at, parts, Level::Action)?;
                Level::State
            }
            "[A]_v" | "<<A>>_v" | "WF_" | "SF_" => {
                // The operands are the action and then its subscript.
                self.limit(at, &parts[..1], Level::Action)?;
                self.limit(at, &parts[1..], Level::State)?;
                if sign.ends_with('v') { Level::Action } else { Level::Temporal }
            }
            "[]" if is_written_as("[A]_v", &operands[0]) => Level::Temporal,
            "<>" if is_written_as("<<A>>_v", &operands[0]) => Level::Temporal,
            "[]" | "<>" | "~>" if has(Level::Action) => return Err(level_error(at)),
            "[]" | "<>" | "~>" => Level::Temporal,
            r"/\" | r"\/" | "=>" | "<=>" | r"\A" | r"\E" if has(Level::Action) && has(Level::Temporal) => {
                return Err(level_error(at));
            }
            r"/\" | r"\/" | "=>" | "<=>" | r"\A" | r"\E" | "~" | "(" | "::" | "IF" | "CASE" => {
                return Ok(joined(parts));
            }
            _ => return self.limit(at, parts, Level::Action),
        };
        Ok(Leveled::of(level))
    }
}

fn is_written_as(sign: &str, node: &Node) -> bool {
    node.as_builtin().is_some_and(|(other, _)| other == sign)
}
