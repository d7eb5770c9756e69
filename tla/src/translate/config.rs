//! The parser of cfg files.
use std::{collections::BTreeSet, sync::Arc};

use tla_checker::ast::Value;

use super::{
    Place, Refusal,
    syntax::{Form, Node, Parser},
    tokens::{self, END, Sort},
};
use crate::cfg::SECTIONS;

/// Each name of a definition is kept as a call of it.
#[derive(Default)]
pub(super) struct Config {
    pub(super) specification: Option<Node>,
    pub(super) init: Option<Node>,
    pub(super) next: Option<Node>,
    pub(super) invariants: Vec<Node>,
    pub(super) properties: Vec<Node>,
    pub(super) constraints: Vec<Node>,
    pub(super) constants: Vec<(Place, String, Replacement)>,
}

pub(super) enum Replacement {
    /// `N = 3`
    Value(Value),
    /// `Nat <- SmallNat`
    Definition(String),
}

impl Config {
    pub(super) fn parse(file: &Arc<str>, text: &str) -> Result<Config, Refusal> {
        let tokens = tokens::of_cfg(file, text)?;
        let (mut parser, mut config) = (Parser::new(file, &tokens), Config::default());
        while !parser.is(END) {
            let (at, section) = (parser.place(), &*parser.ahead(0).text);
            if !SECTIONS.contains(&section) {
                return Err(parser.unexpected());
            }
            parser.next += 1;
            let mut names = Vec::new();
            while !parser.is(END) && !SECTIONS.contains(&&*parser.ahead(0).text) {
                let (at, name) = (parser.place(), parser.name()?);
                if section != "CONSTANT" {
                    names.push(Node { at, form: Form::Call(vec![name], Vec::new()) });
                } else if config.constants.iter().any(|(_, other, _)| *other == name) {
                    return Err(at.refuse(format!("a second value for {name}")));
                } else if parser.take("<-") {
                    config.constants.push((at, name, Replacement::Definition(parser.name()?)));
                } else {
                    parser.expect("=")?;
                    config.constants.push((at, name, Replacement::Value(value(&mut parser)?)));
                }
            }
            let is_one = names.len() == 1;
            match section.trim_end_matches('S') {
                "CONSTANT" => {}
                "CHECK_DEADLOCK" if is_one && ["TRUE", "FALSE"].contains(&name_of(&names[0])) => {}
                "SPECIFICATION" if is_one && config.specification.is_none() => {
                    config.specification = names.pop()
                }
                "INIT" if is_one && config.init.is_none() => config.init = names.pop(),
                "NEXT" if is_one && config.next.is_none() => config.next = names.pop(),
                "INVARIANT" => config.invariants.append(&mut names),
                "PROPERTY" | "PROPERTIE" => config.properties.append(&mut names),
                "CONSTRAINT" => config.constraints.append(&mut names),
                _ => return Err(at.refuse(format!("this {section}"))),
            }
        }
        Ok(config)
    }
}

/// The name that a node of a cfg calls.
pub(super) fn name_of(node: &Node) -> &str {
    match &node.form {
        Form::Call(path, _) => &path[0],
        _ => "",
    }
}

fn value(parser: &mut Parser<'_>) -> Result<Value, Refusal> {
    if parser.take("{") {
        if parser.take("}") {
            return Ok(Value::set(BTreeSet::new()));
        }
        let elements = parser.list(value)?;
        parser.expect("}")?;
        return Ok(Value::set(elements.into_iter().collect()));
    }
    let token = parser.ahead(0);
    let value = match (token.sort, &*token.text) {
        (Sort::Number, digits) => Value::Int(digits.parse::<i32>().map_err(|_| parser.unexpected())?.into()),
        (Sort::Text, text) => Value::Str(text.into()),
        (Sort::Name, truth @ ("TRUE" | "FALSE")) => Value::Bool(truth == "TRUE"),
        // TLC gives a name such as `p_1` the type `p`, and refuses to compare it with values of other types.
        (Sort::Name, name) if name.len() > 2 && name.as_bytes()[1] == b'_' => {
            return Err(parser.place().refuse(format!("the typed model value {name}")));
        }
        (Sort::Name, name) => Value::Model(name.into()),
        (Sort::Sign, _) => return Err(parser.unexpected()),
    };
    parser.next += 1;
    Ok(value)
}
