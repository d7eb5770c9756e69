//! Lets a compiled action read the current line of the log, so that each action is compiled once for all its lines.
use std::{cell::RefCell, collections::BTreeSet, iter, rc::Rc};

use serde_json::Value as Json;

use super::{folds::harmless_choices, line::Line, outline::Outline};
use crate::{
    eval::{Code, EvalResult, Host, Machine},
    expr::{Expr, Name},
    json::{read::entries, stands_for},
    translate::{Location, Spec},
    value::Value,
};

pub(super) enum Question {
    /// Are the operands the logged arguments? An operand without a value is an error only in the final comparison.
    HasArguments {
        is_final: bool,
    },
    IsLogged(Vec<Source>),
    /// Which values of this outline do the sources stand for? The operands are the outline's listed sets.
    Readings(Vec<Source>, Outline),
}

/// A place in a line.
#[derive(Clone)]
pub(super) enum Source {
    Argument(usize),
    Variable(usize),
    /// The value of `keys[index]` in a record or tuple with these keys.
    Part {
        whole: Box<Source>,
        keys: Vec<Value>,
        index: usize,
    },
}

impl Source {
    /// Returns the whole argument or variable, if the line has it.
    fn root<'a>(&self, line: &'a Line) -> Option<&'a Json> {
        match self {
            Source::Argument(index) => line.arguments.as_ref()?.get(*index),
            Source::Variable(index) => line.state.get(index),
            Source::Part { whole, .. } => whole.root(line),
        }
    }

    fn read<'a>(&self, line: &'a Line) -> Option<&'a Json> {
        match self {
            Source::Part { whole, keys, index } => Some(entries(whole.read(line)?, keys)?[*index]),
            _ => self.root(line),
        }
    }
}

#[derive(Default)]
pub(crate) struct Questions {
    all: RefCell<Vec<Question>>,
    pub(super) line: RefCell<Rc<Line>>,
    /// The place of the first `CHOOSE` that had several candidates, and may affect a result.
    pub(crate) open_choice: RefCell<Option<Location>>,
    harmless_choices: BTreeSet<Name>,
}

impl Questions {
    pub(crate) fn new(spec: &Spec) -> Self {
        Questions { harmless_choices: harmless_choices(spec), ..Questions::default() }
    }

    /// Returns an expression whose value is the answer.
    pub(super) fn ask(&self, question: Question, operands: Vec<Expr>) -> Expr {
        let mut all = self.all.borrow_mut();
        all.push(question);
        Expr::Host(all.len() - 1, operands)
    }

    /// Returns the part of the line that a [`Question::IsLogged`] is about, if the answer is yes.
    pub(super) fn logged<'a>(&self, question: usize, line: &'a Line) -> Option<&'a Json> {
        let Question::IsLogged(sources) = &self.all.borrow()[question] else { return None };
        let first = sources.first().filter(|_| sources.iter().all(|it| it.root(line).is_some()))?;
        first.read(line).or(first.root(line))
    }
}

impl Host for Questions {
    fn answer(&self, question: usize, operands: &[Code], m: &mut Machine) -> EvalResult<Value> {
        let line = self.line.borrow();
        match &self.all.borrow()[question] {
            Question::HasArguments { is_final } => {
                let Some(logged) = &line.arguments else { return Ok(Value::bool(true)) };
                for (json, operand) in iter::zip(logged, operands) {
                    match operand.run(m) {
                        Ok(value) if !stands_for(json, &value) => return Ok(Value::bool(false)),
                        Err(stop) if *is_final => return Err(stop),
                        _ => {}
                    }
                }
                Ok(Value::bool(logged.len() == operands.len()))
            }
            Question::IsLogged(_) => Ok(Value::bool(self.logged(question, &line).is_some())),
            Question::Readings(sources, outline) => {
                let mut all = Vec::new();
                for json in sources.iter().filter_map(|it| it.read(&line)) {
                    all.extend(outline.readings(json, operands, m)?);
                }
                Ok(Value::set(all))
            }
        }
    }

    fn note_open_choice(&self, name: &Name, at: &Location) {
        if !self.harmless_choices.contains(name) {
            self.open_choice.borrow_mut().get_or_insert_with(|| at.clone());
        }
    }
}
