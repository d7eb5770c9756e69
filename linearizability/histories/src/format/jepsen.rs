//! Jepsen's histories, the console logs of an etcd register that come with Porcupine, and its logs of a store, which differ in
//! having a `:key`. [`events`](super::events) has how they are written.
//!
//! The value that comes with the answer counts, also of a write: a client may choose it after the call.
use std::ops::ControlFlow;

use super::{
    accounts,
    columns::Column,
    doubts::is_answered,
    edn::{Edn, brief},
    events::{Event, Events, Kind as Happened},
    recorder::{End, Recorder},
    survey::{Shape, Survey},
};
use crate::{
    Format, History, HistoryBuilder, HistoryError, Op, Output, Value,
    function::{Arguments, Function, Kind},
};

pub(super) fn read(builder: HistoryBuilder, text: &str, format: Format) -> Result<History, HistoryError> {
    let survey = Survey::of(text)?;
    let builder = survey.start(builder, format)?;
    let reader = Reader { survey, format };
    let mut recorder = Recorder::new(builder);
    for_each_event(text, |event| {
        if event.kind == Happened::Invoke {
            reader.function(&event)?;
            recorder.call(event)?;
        } else if let Some(called) = recorder.called(&event) {
            let end = reader.end(&called.event, Some(&event))?;
            recorder.end(called, end)?;
        } else if event.kind != Happened::Info {
            return Err(without_call(&event));
        }
        // A process that has called nothing has something else to tell, such as that it crashed.
        Ok(ControlFlow::Continue(()))
    })?;
    for called in recorder.still_open() {
        let end = reader.end(&called.event, None)?;
        recorder.end(called, end)?;
    }
    recorder.finish()
}

/// Visits the events of clients.
pub(super) fn for_each_event(
    text: &str,
    mut visit: impl FnMut(Event) -> Result<ControlFlow<()>, HistoryError>,
) -> Result<(), HistoryError> {
    let mut events = Events::new(text)?;
    while let Some(event) = events.next_event()? {
        if visit(event)?.is_break() {
            break;
        }
    }
    Ok(())
}

fn without_call(event: &Event) -> HistoryError {
    let error = |client| HistoryError::ReturnWithoutCall { line: event.line, client };
    HistoryError::of_client(brief(&event.process), error)
}

/// What the events of this history mean.
struct Reader {
    survey: Survey,
    format: Format,
}

impl Reader {
    fn function(&self, event: &Event) -> Result<Function, HistoryError> {
        let line = event.line;
        let Some(name) = &event.function else {
            return Err(HistoryError::Log { line, reason: "the event has no :f".to_owned() });
        };
        Function::named(name).ok_or_else(|| HistoryError::UnknownFunction { line, function: brief(name) })
    }

    fn end(&self, called: &Event, ended: Option<&Event>) -> Result<End, HistoryError> {
        let function = self.function(called)?;
        if called.name().eq_ignore_ascii_case("drain") {
            return self.drained(called, ended);
        }
        let (key, asked) = self.parts(called);
        let unknown = |key| Ok(End::Unknown { key, op: self.op(function, called, &asked)? });
        let Some(ended) = ended.filter(|ended| ended.kind != Happened::Info) else { return unknown(key) };
        if self.function(ended)? != function {
            let reason = format!(
                "`{}` ends the `{}` that its process called",
                brief(ended.name()),
                brief(called.name())
            );
            return Err(HistoryError::Log { line: ended.line, reason });
        }
        if ended.kind == Happened::Fail {
            // The operation did nothing, so it does not matter if its arguments cannot be read. A client may have chosen them after the
            // call.
            let failed = || self.op(function, called, &self.parts(ended).1);
            let op = self.op(function, called, &asked).or_else(|_| failed()).ok();
            // The logs of etcd say this of a swap that found something else.
            return Ok(match op {
                Some(op) if self.format == Format::Etcd && function == Function::Cas => {
                    End::Answered { key, op, output: Output::Bool(false) }
                }
                op => End::DidNotTakePlace { key, op },
            });
        }
        let (own_key, answer) = self.parts(ended);
        let key = key.or(own_key);
        let is_answer = matches!(answer, Edn::Bool(_)) && function.admits(&Output::Bool(true)).is_ok();
        if let Some(sum) = sum(function, &asked, &answer) {
            let op = self.op(function, called, &asked)?;
            return Ok(End::Counted { key, op, sum, is_repeated: asked == answer });
        }
        let chooses = !is_answer && !function.counts() && !says_done(&asked, &answer);
        let chosen = chooses.then(|| self.op(function, called, &answer));
        let op = match (chosen, self.op(function, called, &asked)) {
            // What comes with the answer need not be arguments.
            (Some(Err(_)), Ok(op)) => op,
            (chosen, asked) => chosen.unwrap_or(asked)?,
        };
        // Whoever reads nil from a set or a counter has read nothing.
        if function == Function::Read && answer == Edn::Nil && self.survey.is_collection() {
            return Ok(End::DidNotTakePlace { key, op: None });
        }
        Ok(End::Answered { key, op, output: self.output(function, ended, &answer)? })
    }

    /// How a `drain` of a queue ended. Its answer lists the values that it took.
    fn drained(&self, called: &Event, ended: Option<&Event>) -> Result<End, HistoryError> {
        let bad = |line, reason: &str| Err(HistoryError::Log { line, reason: reason.to_owned() });
        let Some(ended) = ended.filter(|ended| ended.kind != Happened::Info) else {
            return bad(
                called.line,
                "this `drain` did not end, and may have taken any number of values; record each `dequeue`",
            );
        };
        if ended.kind == Happened::Fail {
            return Ok(End::DidNotTakePlace { key: None, op: Some(Op::Deq) });
        }
        let (key, taken) = self.parts(ended);
        let taken = match &taken {
            Edn::Nil => Some(Vec::new()),
            taken => taken.elements().and_then(|taken| taken.iter().map(Edn::value).collect()),
        };
        match taken {
            Some(taken) => Ok(End::Drained { key, taken }),
            None => bad(ended.line, "the value of a `drain` is the list of what it took, such as [1 2]"),
        }
    }

    /// The key and the value proper.
    fn parts(&self, event: &Event) -> (Option<Value>, Edn) {
        let key = event.key.as_ref().and_then(Edn::value);
        let second = |pair: &Edn| pair.elements().filter(|pair| pair.len() == 2).map(|pair| pair[1].clone());
        match (self.survey.shape, event.value.elements()) {
            (Shape::Plain, _) | (_, None) => (key, event.value.clone()),
            (_, Some([own_key, from, to]))
                if self.function(event).is_ok_and(|function| function == Function::Cas) =>
            {
                (key.or_else(|| own_key.value()), Edn::Vector(vec![from.clone(), to.clone()]))
            }
            (shape, Some([own_key, value])) => {
                let is_versioned = shape == Shape::Versioned;
                let value = if is_versioned { second(value) } else { None }.unwrap_or_else(|| value.clone());
                (key.or_else(|| own_key.value()), value)
            }
            _ => (key, event.value.clone()),
        }
    }

    fn op(&self, function: Function, called: &Event, value: &Edn) -> Result<Op, HistoryError> {
        let line = called.line;
        let name = function.name();
        let wanted = function.arguments();
        let whole: Option<&Edn> = Some(value).filter(|value| **value != Edn::Nil);
        let given: Vec<Option<&Edn>> = match (value, wanted) {
            (_, []) => Vec::new(),
            // The client that the lock belongs to, unless it is the process itself.
            (value, [("owner", _)]) => vec![value.get("client").or(Some(&called.process))],
            (_, [_]) => vec![whole],
            (Edn::Vector(values), _) if function == Function::Cas && values.len() != 2 => {
                let reason = format!(
                    "`{name}` has the value {}, and a swap has two: what must be there, and what replaces it; write [1 2], or \
                     with a key [\"k\" [1 2]] here and [\"k\" nil] for a read",
                    brief(value)
                );
                return Err(HistoryError::NoOperation { line, reason });
            }
            (Edn::Vector(values), _) => values.iter().map(Some).collect(),
            (map, names) => names.iter().map(|(name, _)| member(map, name)).collect(),
        };
        let mut arguments: Arguments = [None, None, None];
        for (place, &(field, kind)) in wanted.iter().enumerate() {
            let argument = given.get(place).copied().flatten();
            arguments[place] = Some(match argument {
                Some(account) if function == Function::Transfer && field != "amount" => {
                    self.survey.accounts.number(account).into()
                }
                Some(form) => match form.value().filter(|value| fits(function, kind, form, value)) {
                    Some(value) => value,
                    None => {
                        let (expected, found) = (kind.name(), brief(form));
                        return Err(HistoryError::WrongType { line, function: name, field, expected, found });
                    }
                },
                None if function.counts() => 1.into(),
                None if whole.is_none() => {
                    let reason = format!(
                        "nobody says which `{field}` this `{name}` has, neither the call nor an answer; give its \
                         `:value`"
                    );
                    return Err(HistoryError::Log { line, reason });
                }
                None => return Err(HistoryError::MissingField { line, function: name, field }),
            });
        }
        Ok(Op::new(function, arguments).expect("all arguments are there, of the right kinds"))
    }

    /// An operation that says nothing but that it took place has the output that says so.
    fn output(&self, function: Function, ended: &Event, value: &Edn) -> Result<Output, HistoryError> {
        let wrong = |expected| HistoryError::WrongOutput {
            line: ended.line,
            function: function.name(),
            expected,
            found: brief(value),
        };
        match (function, value) {
            (Function::Read, Edn::Map(_) | Edn::Vector(_)) if !self.survey.accounts.is_empty() => {
                let balances = self.survey.accounts.balances(value);
                balances
                    .map(Output::Array)
                    .ok_or_else(|| wrong("the balance of each account, a whole number"))
            }
            (Function::Read, Edn::Vector(elements)) if !self.survey.is_register() => {
                let values = elements.iter().map(Edn::value).collect::<Option<_>>();
                values.map(Output::Array).ok_or_else(|| wrong("an array of values, none of them nil"))
            }
            (_, Edn::Bool(answer)) if function.admits(&Output::Bool(*answer)).is_ok() => {
                Ok(Output::Bool(*answer))
            }
            (Function::Acquire, value) => {
                // A lock without fences may answer with a number below 1.
                let fence = value.get("fence").unwrap_or(value);
                Ok(match fence {
                    Edn::Scalar(Value::Number(fence @ 1..)) => Output::Value((*fence).into()),
                    _ => Output::Bool(true),
                })
            }
            (Function::Cas | Function::Release, _) => Ok(Output::Bool(true)),
            (Function::Contains, _) => Err(wrong("true or false")),
            _ if !function.arguments().is_empty() || function == Function::Delete => Ok(Output::Null),
            _ => Ok(Output::from(value.value())),
        }
    }
}

/// The sum that an increment was answered with. Where it is the same as the argument, it may be a repetition of that. An addition may be
/// answered with another number than it added: with a sum, or of a set with how many elements are new.
fn sum(function: Function, asked: &Edn, answer: &Edn) -> Option<i64> {
    let &Edn::Scalar(Value::Number(sum)) = answer else { return None };
    let adds_up = function.counts()
        || function == Function::Add && matches!(asked, Edn::Scalar(Value::Number(amount)) if *amount != sum);
    adds_up.then_some(sum)
}

/// Whether an answer says no more than that what was asked for took place.
fn says_done(asked: &Edn, answer: &Edn) -> bool {
    match answer {
        Edn::Nil => true,
        _ if *asked == Edn::Nil => false,
        Edn::Bool(_) => !matches!(asked, Edn::Bool(_)),
        answer => answer != asked && answer.word().is_some_and(|word| is_answered(&word.to_lowercase())),
    }
}

/// What a map has as this argument, under its name here or another usual one: a swap may have `:old` and `:new`, or `:expected` and
/// `:value`.
fn member<'a>(map: &'a Edn, name: &str) -> Option<&'a Edn> {
    let Edn::Map(entries) = map else { return None };
    let under = |column: Option<Column>| {
        let is_it = |form: &Edn| form.word().is_some_and(|word| Column::named(word) == column);
        entries.iter().find(|(name, _)| is_it(name)).map(|(_, value)| value)
    };
    let value = || under(Some(Column::Value)).filter(|_| name == "to");
    map.get(name).or_else(|| under(Column::named(name))).or_else(value)
}

/// Whether an argument is of the right kind. Priorities are compared, and as texts fractions would be in the wrong order.
fn fits(function: Function, kind: Kind, form: &Edn, value: &Value) -> bool {
    kind.admits(value) && (function != Function::Insert || matches!(form, Edn::Scalar(_)))
}

impl Event {
    fn name(&self) -> &str {
        self.function.as_deref().unwrap_or("nil")
    }
}

impl Survey {
    /// What objects hold at first, as far as the history says it or leaves it open.
    fn start(&self, builder: HistoryBuilder, format: Format) -> Result<HistoryBuilder, HistoryError> {
        if !self.accounts.is_empty() {
            return accounts::start(&self.accounts, builder);
        }
        Ok(match format {
            // Nobody wrote anything: so whatever is read has been there from the start.
            _ if !self.has_changes && !builder.has_initial() => builder.open_start(),
            Format::PorcupineKv if !self.reads_nil => builder.absent(Value::from("")),
            _ => builder,
        })
    }
}
