//! The parser of cfg files, which are TLC's model configurations.
use std::{collections::BTreeSet, sync::Arc};

use super::{
    Location, SpecError,
    syntax::{Form, Node, Parser},
    tokens::{self, END, TokenKind},
    unknown::misspelled_keyword,
};
use crate::cfg::SECTIONS;
use crate::expr::Literal;

/// A parsed cfg. Each definition that it names is stored as a syntax node that calls the definition.
#[derive(Default)]
pub(super) struct Config {
    pub(super) specification: Option<Node>,
    pub(super) init: Option<Node>,
    pub(super) next: Option<Node>,
    pub(super) invariants: Vec<Node>,
    pub(super) properties: Vec<Node>,
    pub(super) constraints: Vec<Node>,
    pub(super) action_constraints: Vec<Node>,
    pub(super) symmetry: Option<Node>,
    pub(super) view: Option<Node>,
    pub(super) alias: Option<Node>,
    pub(super) constants: Vec<Setting>,
    /// The tokens of the constants' values, in the order of the text, which determines TLC's order of strings
    /// and model values.
    pub(super) words: Vec<String>,
}

/// An entry of the section `CONSTANT`, which may also replace a definition.
pub(super) struct Setting {
    pub(super) at: Location,
    pub(super) name: String,
    /// The `M` of `name <- [M] other` or `name = [M] value`.
    pub(super) module: Option<String>,
    pub(super) replacement: Replacement,
}

#[derive(PartialEq)]
pub(super) enum Replacement {
    /// `N = 3`
    Value(Literal),
    /// `Nat <- SmallNat`
    Definition(String),
}

impl Config {
    /// Parses a cfg.
    pub(super) fn parse(file: &Arc<str>, text: &str) -> Result<Config, SpecError> {
        let tokens = tokens::of_cfg(file, text)?;
        let mut parser = Parser::new(file, &tokens);
        let mut config = Config::default();
        while !parser.is(END) {
            let at = parser.place();
            let word = &parser.ahead(0).text;
            let Some(&section) = SECTIONS.iter().find(|section| *section == word) else {
                return Err(misspelled_section(&at, word)
                    .unwrap_or_else(|| parser.unexpected("a keyword such as SPECIFICATION")));
            };
            parser.next += 1;

            let mut names = Vec::new();
            while !parser.is(END) && !SECTIONS.contains(&&*parser.ahead(0).text) {
                if parser.is(",") {
                    return Err(parser.place().invalid(format!(
                        "the entries of {section} are separated by spaces; remove the `,`"
                    )));
                }
                let at = parser.place();
                let name = parser.name()?;
                // The lexer has already turned `CONSTANTS` into `CONSTANT`.
                if section != "CONSTANT" {
                    if parser.is("(") {
                        return Err(at.invalid(format!("{section} takes only names; define `Name == {name}(…)` in the module, and write `{section} Name`")));
                    }
                    names.push(Node::new(at, Form::Call(vec![name], Vec::new())));
                } else {
                    config.read_setting(&mut parser, at, name)?;
                }
            }

            let is_one = names.len() == 1;
            match section {
                "CONSTANT" => {}
                "CHECK_DEADLOCK" if is_one && ["TRUE", "FALSE"].contains(&name_of(&names[0])) => {}
                "SPECIFICATION" if is_one && config.specification.is_none() => {
                    config.specification = names.pop()
                }
                "INIT" if is_one && config.init.is_none() => config.init = names.pop(),
                "NEXT" if is_one && config.next.is_none() => config.next = names.pop(),
                "INVARIANT" | "INVARIANTS" => config.invariants.append(&mut names),
                "PROPERTY" | "PROPERTIES" => config.properties.append(&mut names),
                "CONSTRAINT" | "CONSTRAINTS" => config.constraints.append(&mut names),
                "ACTION_CONSTRAINT" | "ACTION_CONSTRAINTS" => config.action_constraints.append(&mut names),
                "SYMMETRY" if is_one && config.symmetry.is_none() => config.symmetry = names.pop(),
                "VIEW" if is_one && config.view.is_none() => config.view = names.pop(),
                "ALIAS" if is_one => config.alias = names.pop(),
                "POSTCONDITION" | "POSTCONDITIONS" => return Err(at.unsupported("a POSTCONDITION")),
                _ if section.starts_with('_') => return Err(at.unsupported(format!("the section {section}"))),
                _ => {
                    let misspelled =
                        names.iter().skip(1).find_map(|it| misspelled_section(&it.at, name_of(it)));
                    let what = if section == "CHECK_DEADLOCK" { "TRUE or FALSE" } else { "one name" };
                    return Err(misspelled
                        .unwrap_or_else(|| at.invalid(format!("{section} must appear once, with {what}"))));
                }
            }
        }

        config.resolve_toolbox_overrides();
        config.remove_repeated_settings()?;
        Ok(config)
    }

    /// The Toolbox writes `None = [M] None` as the two entries `None <- [M] def_ov` and `def_ov = None`.
    fn resolve_toolbox_overrides(&mut self) {
        for index in 0..self.constants.len() {
            let Setting { module: Some(_), replacement: Replacement::Definition(name), .. } =
                &self.constants[index]
            else {
                continue;
            };
            let second = self.constants.iter().find(|other| other.name == *name && other.module.is_none());
            if let Some(Setting { replacement: Replacement::Value(value), .. }) = second {
                self.constants[index].replacement = Replacement::Value(value.clone());
            }
        }
    }

    /// Refuses a second entry for a name. The Toolbox repeats an override for each instance of a module, so
    /// such an entry may occur again with the same value.
    fn remove_repeated_settings(&mut self) -> Result<(), SpecError> {
        for entry in std::mem::take(&mut self.constants) {
            match self.constants.iter().find(|other| other.name == entry.name && other.module == entry.module)
            {
                None => self.constants.push(entry),
                Some(other) if entry.module.is_some() && other.replacement == entry.replacement => {}
                Some(_) => return Err(entry.at.invalid(format!("{} has a value already", entry.name))),
            }
        }
        Ok(())
    }

    /// Reads an entry of the section `CONSTANT`, after its name.
    fn read_setting(&mut self, parser: &mut Parser<'_>, at: Location, name: String) -> Result<(), SpecError> {
        if parser.is("(") {
            return Err(at.unsupported("a value for an operator with these arguments"));
        }
        let is_definition = parser.take("<-");
        if !is_definition {
            parser.expect("=").map_err(|spec_error| misspelled_section(&at, &name).unwrap_or(spec_error))?;
        }

        let mut module = None;
        if parser.is_ahead(2, "]") && parser.take("[") {
            module = Some(parser.name()?);
            parser.expect("]")?;
        }

        let replacement = if is_definition {
            Replacement::Definition(parser.name()?)
        } else {
            Replacement::Value(self.read_value(parser, &at, &name)?)
        };
        self.constants.push(Setting { at, name, module, replacement });
        Ok(())
    }

    fn read_value(
        &mut self,
        parser: &mut Parser<'_>,
        at: &Location,
        name: &str,
    ) -> Result<Literal, SpecError> {
        if !parser.is("<<") && !parser.is("[") {
            let first = parser.next;
            let value = value(parser)?;
            self.words.extend(parser.tokens[first..parser.next].iter().map(|it| it.text.clone()));
            // Any other sign after a value would continue an expression, as in `1..3`.
            if parser.ahead(0).kind != TokenKind::Sign
                || [",", "CONSTANT", END].into_iter().any(|sign| parser.is(sign))
            {
                return Ok(value);
            }
        }
        Err(at.invalid(format!(
            "a cfg has no ranges or other expressions; list a set as in `{name} = {{1, 2, 3}}`, or define \
             `MC{name} == …` in the module and write `{name} <- MC{name}`"
        )))
    }

    /// Removes the sections that only bound or shape a search, and returns a note on each.
    pub(super) fn drop_search_settings(&mut self) -> Vec<String> {
        let of_states = self.constraints.drain(..).map(|it| ("CONSTRAINT", it));
        let of_steps = self.action_constraints.drain(..).map(|it| ("ACTION_CONSTRAINT", it));
        let note = |(section, node)| {
            format!("{section} {} is ignored: it applies only to model checking", name_of(&node))
        };
        let others = [("SYMMETRY", &mut self.symmetry), ("VIEW", &mut self.view), ("ALIAS", &mut self.alias)];
        let others = others.into_iter().filter_map(|(section, node)| Some((section, node.take()?)));
        of_states.chain(of_steps).chain(others).map(note).collect()
    }
}

fn misspelled_section(at: &Location, word: &str) -> Option<SpecError> {
    misspelled_keyword(at, word, SECTIONS.iter().copied())
}

/// Returns the name that a node of a cfg calls.
pub(super) fn name_of(node: &Node) -> &str {
    match &node.form {
        Form::Call(path, _) => &path[0],
        _ => "",
    }
}

/// Parses the value of a constant. A bare name is a model value, which equals only itself.
fn value(parser: &mut Parser<'_>) -> Result<Literal, SpecError> {
    if parser.take("{") {
        if parser.take("}") {
            return Ok(Literal::Set(BTreeSet::new()));
        }
        parser.descend()?;
        let elements = parser.list(value)?;
        parser.depth -= 1;
        parser.expect("}")?;
        return Ok(Literal::Set(elements.into_iter().collect()));
    }

    let sign = if parser.ahead(1).kind == TokenKind::Number && parser.take("-") { "-" } else { "" };
    let token = parser.ahead(0);
    let value = match (token.kind, &*token.text) {
        (TokenKind::Number, digits) => Literal::Int(
            format!("{sign}{digits}")
                .parse::<i32>()
                .map_err(|_| parser.unexpected("a 32-bit number"))?
                .into(),
        ),
        (TokenKind::Text, text) => Literal::Str(text.into()),
        (TokenKind::Name, truth @ ("TRUE" | "FALSE")) => Literal::Bool(truth == "TRUE"),
        (TokenKind::Name, name) => Literal::Model(name.into()),
        _ => return Err(parser.unexpected("a number, a string, a model value or a set of these")),
    };
    parser.next += 1;
    Ok(value)
}
