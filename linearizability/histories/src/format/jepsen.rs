//! Reads Jepsen's histories, the console logs of an etcd register that come with Porcupine, and its logs of a
//! store, which differ in having a `:key`. [`events`](super::events) parses their syntax.
//!
//! The value in the completion overrides that in the call, even for a write: a client may choose it after the
//! call.
//!
//! A process that goes on after `:info` is a new client. Values other than integers and strings are compared
//! as text. Pairs of a version and a value are a `versioned-kv`, unless the model is `cas-register`.
//!
//! # Workloads
//!
//! - The order within a queue's `drain` is checked by the times of the enqueues if other events lie within
//!   it. A repeated value or a concurrent enqueue may then leave it undecided. Unlike in `total-queue`, a
//!   dequeue of unknown outcome excuses one missing value.
//! - A read of a set may list an element only as often as it was added. A read of nil from a set or a counter
//!   counts as an unfamiliar word.
//! - An extra account of a bank passes if it is empty.
//! - Anybody may release a `lock`, and only its owner a `fenced-lock`. If a pass depends on that, the user
//!   must name the model.
//!
//! Accounts start with whatever explains the reads, so a total that is wrong in every read is found only with
//! `--initial`.
use std::ops::ControlFlow;

use super::{
    accounts,
    answers::NO_VALUE,
    columns::Column,
    drain,
    edn::Edn,
    events::{Event, Events, Kind as EventKind, lacks_member},
    fields::{Unread, is_acknowledgement, is_failure, is_no},
    http::Outcome,
    legend::flag,
    outcomes::Evidence,
    quotes::Quotes,
    recorder::{End, Recorder},
    row::Row,
    survey::{Shape, Survey},
    truncate::brief,
};
use crate::{
    DataType, Format, History, HistoryBuilder, HistoryError, Op, Output, Value,
    function::{Arguments, Function, Kind},
};

pub(super) fn read(
    builder: HistoryBuilder,
    text: &str,
    format: Format,
    mut quotes: Quotes,
) -> Result<History, HistoryError> {
    let survey = Survey::of(text, builder.chosen)?;
    let mut builder = survey.start(builder, format)?;
    let is_versioned = survey.shape == Shape::Versioned;
    let checks_versions = is_versioned && !builder.chosen.is_some_and(DataType::is_register);
    if is_versioned && !checks_versions {
        builder.remark("versions are not checked, because the data type that was named has none".to_owned());
    }
    let reader = Reader {
        survey,
        format,
        checks_versions,
        ignores_write_results: builder.legend.ignore_write_results,
    };

    let mut events = Events::new(text)?;
    events.unread = Unread::new(builder.declared());
    let mut recorder = Recorder::new(builder);
    // Set at the first write that ends with another value than it was called with. Only that one is checked,
    // by a pass over the text.
    let mut is_choice_known = false;
    // The output of reading an empty collection, computed when it is first needed.
    let mut empty = None;

    while let Some(mut event) = events.next_event()? {
        quotes.apply(&mut event)?;
        if event.kind == EventKind::Invoke {
            reader.function(&event)?;
            recorder.call(event)?;
        } else if let Some(called) = recorder.called(&event) {
            let mut end = reader.end(&called.event, Some(&event))?;
            if let End::Answered { key, op, output } = &mut end {
                if let Some((name, reported)) = event.write_response.as_deref() {
                    recorder.builder.answers_in(name);
                    *output = Output::from(reported.value());
                } else if !is_choice_known && reader.is_changed(&called.event, op) {
                    reader.refuse_old_value(text, &event, key.as_ref(), op)?;
                    is_choice_known = true;
                }
            }

            let mut evidence = Evidence::Word(event.kind.keyword());
            // A `nil` from a collection may mean "empty" or "no result". It counts as unknown, unless the
            // user has defined the word.
            if let End::ReadNil { key } = end {
                let outcome;
                (outcome, evidence) = recorder.builder.glossary.unfamiliar("nil", Function::Read);
                end = match outcome {
                    Outcome::Unknown => End::ReadNil { key },
                    Outcome::NoEffect => End::DidNotTakePlace { key, op: None },
                    _ => {
                        let output =
                            empty.get_or_insert_with(|| reader.survey.empty(text, recorder.builder.chosen));
                        End::Answered { key, op: Op::Read, output: output.clone() }
                    }
                };
            }

            reader.pass_unread(&called.event, Some(&event), &mut recorder.builder);
            recorder.end(called, end, evidence)?;
        } else if event.kind != EventKind::Info {
            let error = |client| HistoryError::ReturnWithoutCall { line: event.line, client };
            return Err(HistoryError::of_client(brief(&event.process), error));
        }
        // A process without a pending call reports something else, such as a crash.
    }

    if let names @ [_, ..] = &events.unread.names()[..] {
        recorder.builder.remark(format!("these members of events were ignored: {}", brief(names.join(", "))));
    }

    for called in recorder.still_open() {
        let end = reader.end(&called.event, None)?;
        reader.pass_unread(&called.event, None, &mut recorder.builder);
        recorder.end(called, end, Evidence::Response)?;
    }
    recorder.finish()
}

/// Visits the events of clients.
pub(super) fn for_each_event(
    text: &str,
    mut visit: impl FnMut(Event) -> Result<ControlFlow<()>, HistoryError>,
) -> Result<(), HistoryError> {
    let mut events = Events::new(text)?;
    events.unread = Unread::lenient();
    while let Some(event) = events.next_event()? {
        if visit(event)?.is_break() {
            break;
        }
    }
    Ok(())
}

/// Returns the unread members of the first event that has some.
pub(super) fn unread_members(text: &str) -> Vec<String> {
    let mut names = Vec::new();
    // A text that has no events has no such members.
    let _ = for_each_event(text, |event| {
        names.extend(event.others.into_iter().map(|(name, _)| name));
        Ok(if names.is_empty() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    });
    names
}

/// Interprets the events of one history.
struct Reader {
    survey: Survey,
    format: Format,
    checks_versions: bool,
    ignores_write_results: bool,
}

impl Reader {
    fn function(&self, event: &Event) -> Result<Function, HistoryError> {
        let line = event.line;
        let Some(name) = &event.function else {
            return Err(lacks_member(line, "f", "op"));
        };
        Function::named(name).ok_or_else(|| HistoryError::UnknownFunction { line, function: brief(name) })
    }

    /// Passes on the members of an operation that may name its object. Those of the call count if both events
    /// have them.
    fn pass_unread(&self, called: &Event, ended: Option<&Event>, builder: &mut HistoryBuilder) {
        let Some(columns) = builder.columns() else { return };
        columns.begin_row();
        called.pass_unread(columns);
        if let Some(ended) = ended {
            ended.pass_unread(columns);
        }

        // A lock takes no value but its client, so any other value may be its name.
        if matches!(self.function(called), Ok(Function::Acquire | Function::Release)) {
            match self.key_and_value(called).1 {
                Edn::Nil => {}
                Edn::Map(entries) => {
                    for (name, member) in &entries {
                        columns.cell(&name.text(), &member.text());
                    }
                }
                other => columns.cell("value", &other.text()),
            }
        }
    }

    /// Returns the outcome of a call, given its completion. `ended` is `None` if the history has none.
    fn end(&self, called: &Event, ended: Option<&Event>) -> Result<End, HistoryError> {
        let function = self.function(called)?;
        if drain::is_drain(called.name()) {
            return self.drained(called, ended);
        }

        let (key, argument_value) = self.key_and_value(called);
        let Some(ended) = ended.filter(|ended| ended.kind != EventKind::Info) else {
            return Ok(End::Unknown { key, op: self.op(function, called, &argument_value)? });
        };
        if self.function(ended)? != function {
            let reason = format!(
                "`{}` ends the `{}` that its process called",
                brief(ended.name()),
                brief(called.name())
            );
            return Err(HistoryError::Log { line: ended.line, reason });
        }

        if ended.kind == EventKind::Fail {
            // The operation did nothing, so it does not matter if its arguments cannot be read. A client may
            // have chosen them after the call.
            let failed = || self.op(function, called, &self.key_and_value(ended).1);
            let op = self.op(function, called, &argument_value).or_else(|_| failed()).ok();
            // The logs of etcd say this of a swap that found something else.
            return Ok(match op {
                Some(op) if self.format == Format::Etcd && function == Function::Cas => {
                    End::Answered { key, op, output: Output::Bool(false) }
                }
                op => End::DidNotTakePlace { key, op },
            });
        }

        let (own_key, answer) = self.key_and_value(ended);
        if let (Some(key), Some(other)) = (&key, &own_key)
            && key != other
        {
            let reason = format!(
                "this answer has the key {}, and its call {}; write the same in both",
                brief(other),
                brief(key)
            );
            return Err(HistoryError::NoOperation { line: ended.line, reason });
        }
        self.answered(function, called, ended, key.or(own_key), &argument_value, answer)
    }

    /// Returns the outcome of a call that ended with `:ok` and this answer.
    fn answered(
        &self,
        function: Function,
        called: &Event,
        ended: &Event,
        key: Option<Value>,
        argument_value: &Edn,
        answer: Edn,
    ) -> Result<End, HistoryError> {
        let is_delete = function == Function::Delete;
        let is_ignored =
            self.ignores_write_results && function.is_silent() && (is_delete || *argument_value != Edn::Nil);
        let answer = if is_ignored { Edn::Nil } else { answer };
        if is_delete && *argument_value == Edn::Nil && matches!(answer, Edn::Scalar(Value::Number(0 | 1))) {
            return Ok(End::Answered { key, op: Op::Delete, output: answer.value().into() });
        }

        // The completion's value may be a boolean result, a sum, a bare acknowledgement, or a payload: what
        // was read or written.
        let is_answer = matches!(answer, Edn::Bool(_)) && function.admits(&Output::Bool(true)).is_ok();
        if let Some(sum) = sum(function, argument_value, &answer) {
            let op = self.op(function, called, argument_value)?;
            return Ok(End::Counted { key, op, sum, is_repeated: *argument_value == answer });
        }
        let has_payload = !is_answer && !is_bare_ack(argument_value, &answer);

        let differs_from_call = has_payload
            && answer != *argument_value
            && !Row::is_lookup(function)
            && function != Function::GetAndSet;
        let is_no_value =
            *argument_value != Edn::Nil && (is_no(&answer.text()) || is_failure(&answer.text()));
        let takes_none = function.counts() || is_delete;
        // Refuse an `:ok` whose value reads like a failure, and a payload for an operation that cannot have
        // one.
        if differs_from_call
            && (is_no_value && !matches!(argument_value, Edn::Bool(_))
                || takes_none && !is_acknowledgement(&answer.text()))
        {
            return Err(HistoryError::unclear_response(ended.line, function, "value", &answer.text()));
        }

        // A client may choose its arguments after the call, so those of the completion are preferred.
        let chooses = has_payload && !function.counts() && function != Function::GetAndSet;
        let chosen = chooses.then(|| self.op(function, called, &answer));
        let op = match (chosen, self.op(function, called, argument_value)) {
            // A swap may be answered with what it wrote, or with what it found.
            (Some(Err(_)), Ok(op)) if op.arguments().contains(&answer.value()) => op,
            (Some(Err(_)), Ok(_)) => {
                let flag = answer.entries().iter().find(|(_, member)| matches!(member, Edn::Bool(_)));
                return Err(match flag {
                    Some((name, member)) => {
                        let field = format!("value.{}", name.text());
                        HistoryError::unsupported_field(ended.line, &field, member, ended.name())
                    }
                    None => HistoryError::unclear_response(ended.line, function, "value", &answer.text()),
                });
            }
            (chosen, as_called) => chosen.unwrap_or(as_called)?,
        };

        if function == Function::Read && answer == Edn::Nil && self.survey.is_collection() {
            return Ok(End::ReadNil { key });
        }
        let output = self.output(function, ended, &answer)?;
        let (op, output) = self.with_version(ended, op, output)?;
        Ok(End::Answered { key, op, output })
    }

    /// Turns an operation into its versioned form, if its completion has a version that is checked.
    fn with_version(&self, ended: &Event, op: Op, output: Output) -> Result<(Op, Output), HistoryError> {
        let unsupported =
            |found: &Edn| HistoryError::unsupported_field(ended.line, "version", found, ended.name());
        let version = match self.version(ended) {
            None => return Ok((op, output)),
            Some(&Edn::Scalar(Value::Number(version @ 0..))) => version,
            Some(other) => return Err(unsupported(other)),
        };

        Ok(match (op, output) {
            (Op::Read, Output::Value(value)) => {
                (Op::GetVersioned, Output::Array(vec![value, version.into()]))
            }
            (Op::Read, Output::Null) if version == 0 => (Op::GetVersioned, Output::Null),
            // A write returns the version that it made.
            (Op::Write(value), _) => (Op::PutIfVersion { value, version: version - 1 }, Output::Bool(true)),
            (Op::Cas { from, to }, output) => (Op::CasIfVersion { from, to, version: version - 1 }, output),
            _ => return Err(unsupported(&ended.value)),
        })
    }

    /// Returns the version in a value such as `[key [version value]]`, if it has one that is checked.
    fn version<'a>(&self, event: &'a Event) -> Option<&'a Edn> {
        if !self.checks_versions {
            return None;
        }
        let [_, pair] = event.value.elements()? else { return None };
        let [version, _] = pair.elements()? else { return None };
        Some(version).filter(|version| **version != Edn::Nil)
    }

    /// Returns whether a write ended with another value than it was called with.
    fn is_changed(&self, called: &Event, op: &Op) -> bool {
        let (Op::Write(written) | Op::Put(written)) = op else { return false };
        self.key_and_value(called).1.value().is_some_and(|argument_value| argument_value != *written)
    }

    /// Refuses a write that completes with the value that another write was called with. A client may choose
    /// its value after the call, but such a completion may just as well report the old value.
    fn refuse_old_value(
        &self,
        text: &str,
        ended: &Event,
        key: Option<&Value>,
        op: &Op,
    ) -> Result<(), HistoryError> {
        for_each_event(text, |other| {
            let (other_key, argument_value) = self.key_and_value(&other);
            let is_same = self
                .function(&other)
                .and_then(|function| self.op(function, &other, &argument_value))
                .is_ok_and(|other| other == *op);
            if other.kind != EventKind::Invoke || other_key.as_ref() != key || !is_same {
                return Ok(ControlFlow::Continue(()));
            }

            let reason = format!(
                "the `value` of this `{}` is {}, which line {} writes, and not what it was called with; if that is the value that \
                 was there before, pass {}; if it makes no difference, pass --ignore-write-results",
                brief(ended.name()),
                brief(argument_value),
                other.line,
                flag("operation", ended.name(), "get-and-set")
            );
            Err(HistoryError::NeedsOption { line: ended.line, reason })
        })
    }

    /// Returns the outcome of a queue's `drain`. Its response lists the values that it took.
    fn drained(&self, called: &Event, ended: Option<&Event>) -> Result<End, HistoryError> {
        let ended = ended
            .filter(|ended| ended.kind != EventKind::Info)
            .ok_or_else(|| drain::unfinished(called.line))?;
        if ended.kind == EventKind::Fail {
            let is_value = |form: &Edn| matches!(form, Edn::Scalar(_));
            if self.key_and_value(ended).1.elements().and_then(<[_]>::first).is_some_and(is_value) {
                return Err(drain::unfinished(called.line));
            }
            return Ok(End::DidNotTakePlace { key: None, op: Some(Op::Deq) });
        }

        let (key, taken) = self.key_and_value(ended);
        Ok(End::Drained {
            key: self.key_and_value(called).0.or(key),
            taken: drain::values_of_response(ended.line, &taken)?,
        })
    }

    /// Returns the key and the value proper.
    fn key_and_value(&self, event: &Event) -> (Option<Value>, Edn) {
        let key = event.key.as_ref().and_then(Edn::value);
        let second = |pair: &Edn| pair.elements().filter(|pair| pair.len() == 2).map(|pair| pair[1].clone());
        match (self.survey.shape, event.value.elements()) {
            (Shape::Plain, _) | (_, None) => (key, event.value.clone()),
            // A compare-and-set may be written flat, as `[key from to]`.
            (_, Some([own_key, from, to]))
                if self.function(event).is_ok_and(|function| function == Function::Cas) =>
            {
                (key.or_else(|| own_key.value()), Edn::Vector(vec![from.clone(), to.clone()]))
            }
            // The value is `[key value]`, or `[key [version value]]` in a versioned history.
            (shape, Some([own_key, value])) => {
                let unversioned = if shape == Shape::Versioned { second(value) } else { None };
                (key.or_else(|| own_key.value()), unversioned.unwrap_or_else(|| value.clone()))
            }
            _ => (key, event.value.clone()),
        }
    }

    fn op(&self, function: Function, called: &Event, value: &Edn) -> Result<Op, HistoryError> {
        let line = called.line;
        let name = function.name();
        let wanted = function.arguments();
        let whole: Option<&Edn> = Some(value).filter(|value| **value != Edn::Nil);

        // A value holds one argument, or several in a vector or a map.
        let given: Vec<Option<&Edn>> = match (value, wanted) {
            (_, []) => Vec::new(),
            // The client that the lock belongs to, unless it is the process itself.
            (value, [("owner", _)]) => vec![value.get("client").or(Some(&called.process))],
            (_, [_]) => vec![whole],
            _ if Function::expects_no_value(called.name()) => vec![Some(&Edn::Nil), whole],
            (Edn::Vector(values), _) if function == Function::Cas && values.len() != 2 => {
                let reason = format!(
                    "`{name}` has the value {}, and a swap has two: the expected value and the new one; write [1 2], or \
                     with a key [\"k\" [1 2]] here and [\"k\" nil] for a read",
                    brief(value)
                );
                return Err(HistoryError::NoOperation { line, reason });
            }
            (Edn::Vector(values), _) => values.iter().map(Some).collect(),
            (map, names) => {
                let given = names.iter().map(|(name, _)| member(map, name)).collect::<Vec<_>>();
                let is_read = |entry: &Edn| given.iter().flatten().any(|read| std::ptr::eq(*read, entry));
                for (field, entry) in map.entries().iter().filter(|(_, entry)| !is_read(entry)) {
                    Unread::default().check(
                        line,
                        [name, ""],
                        &format!("value.{}", field.text()),
                        &entry.text(),
                    )?;
                }
                given
            }
        };

        let mut arguments: Arguments = [None, None, None];
        for (index, &(field, kind)) in wanted.iter().enumerate() {
            let argument = given.get(index).copied().flatten();
            arguments[index] = Some(match argument {
                Some(account) if function == Function::Transfer && field != "amount" => {
                    self.survey.accounts.number(account).into()
                }
                Some(Edn::Nil) if function == Function::Cas && field == "from" => NO_VALUE.into(),
                Some(form) => match form.value().filter(|value| fits(function, kind, form, value)) {
                    Some(value) => value,
                    None => {
                        let expected = kind.name();
                        let found = brief(form);
                        return Err(HistoryError::WrongType { line, function: name, field, expected, found });
                    }
                },
                None if function.counts() => 1.into(),
                None if whole.is_none() => {
                    let reason = format!(
                        "this `{name}` has no `{field}` in its call or its response; if another member has it, pass --column NAME={field}; \
                         if it is another operation, pass {}",
                        flag("operation", called.name(), "OPERATION")
                    );
                    return Err(HistoryError::NeedsOption { line, reason });
                }
                None => return Err(HistoryError::MissingField { line, function: name, field }),
            });
        }
        Ok(Op::new(function, arguments).expect("all arguments are there, of the right kinds"))
    }

    /// Converts a response to an output. A bare acknowledgement becomes the operation's output for success.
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
                let balances =
                    balances.ok_or_else(|| wrong("the balance of each account, a whole number"))?;
                Ok(Output::Array(balances.into_iter().map(Value::Number).collect()))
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
            (Function::Cas | Function::Release | Function::PutIfVersion | Function::CasIfVersion, _) => {
                Ok(Output::Bool(true))
            }
            (Function::GetVersioned, Edn::Vector(pair)) => {
                Ok(Output::Array(pair.iter().filter_map(Edn::value).collect()))
            }
            (Function::GetAndSet, _) => Ok(Output::from(value.value())),
            (Function::Contains, _) => Err(wrong("true or false")),
            _ if !function.arguments().is_empty() || function == Function::Delete => Ok(Output::Null),
            _ => Ok(Output::from(value.value())),
        }
    }
}

/// Returns the sum in the response of an increment. If it equals the argument, it may be only an echo of
/// that. An `add` counts too if its response differs from its argument: that number is the sum of a counter,
/// or how many elements of a set are new.
fn sum(function: Function, argument_value: &Edn, answer: &Edn) -> Option<i64> {
    let &Edn::Scalar(Value::Number(sum)) = answer else { return None };
    let adds_up = function.counts()
        || function == Function::Add
            && matches!(argument_value, Edn::Scalar(Value::Number(amount)) if *amount != sum);
    adds_up.then_some(sum)
}

/// Returns whether a response is a bare acknowledgement.
fn is_bare_ack(argument_value: &Edn, answer: &Edn) -> bool {
    match answer {
        Edn::Nil => true,
        _ if *argument_value == Edn::Nil => false,
        Edn::Bool(is_true) => *is_true && !matches!(argument_value, Edn::Bool(_)),
        answer => {
            answer != argument_value
                && answer.word().is_some_and(|word| !word.is_empty() && is_acknowledgement(word))
        }
    }
}

/// Looks up an argument in a map, under its name here or another usual one: a swap may have `:old` and
/// `:new`, or `:expected` and `:value`.
pub(super) fn member<'a>(map: &'a Edn, name: &str) -> Option<&'a Edn> {
    let Edn::Map(entries) = map else { return None };
    let under = |column: Option<Column>| {
        let names_column = |form: &Edn| form.word().is_some_and(|word| Column::named(word) == column);
        entries.iter().find(|(name, _)| names_column(name)).map(|(_, value)| value)
    };
    let value = || if name == "to" { under(Some(Column::Value)) } else { None };
    map.get(name).or_else(|| under(Column::named(name))).or_else(value)
}

/// Returns whether an argument is of the right kind. Priorities are compared, and as texts fractions would be
/// in the wrong order.
fn fits(function: Function, kind: Kind, form: &Edn, value: &Value) -> bool {
    kind.admits(value) && (function != Function::Insert || matches!(form, Edn::Scalar(_)))
}

impl Survey {
    /// Sets the initial state, as far as the history gives it or leaves it open.
    fn start(&self, builder: HistoryBuilder, format: Format) -> Result<HistoryBuilder, HistoryError> {
        if !self.accounts.is_empty() {
            return accounts::start(&self.accounts, builder);
        }
        Ok(match format {
            // Nothing was written, so every value that was read is an initial value.
            _ if !self.has_changes && !builder.has_initial() => builder.open_start(),
            Format::PorcupineKv if !self.reads_nil => builder.absent(Value::from("")),
            _ => builder,
        })
    }
}
