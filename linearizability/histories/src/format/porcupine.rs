//! Porcupine's `Operation`s and `Event`s as Go writes them in JSON, for registers and stores:
//!
//! ```text
//! {"ClientId":0,"Input":{"Op":"put","Key":"x","Value":"1"},"Call":0,"Output":{},"Return":10}
//!
//! {"ClientId":0,"Kind":false,"Value":{"Op":"put","Key":"x","Value":"1"},"Id":7}
//! {"ClientId":0,"Kind":true,"Value":{},"Id":7}
//! ```
//!
//! Input and output are types of the program that recorded them. Read are those that name the operation; what is absent is read
//! as the empty string, or as nothing. An operation that returns at the end of time, or never, got no answer.
use super::{
    edn::{Edn, Reader, brief},
    json::{Objects, first_object},
    recorder::Clients,
};
use crate::{
    History, HistoryBuilder, HistoryError, Op, Operation, Output, Value,
    function::{Arguments, Function},
    hash::FastMap,
};

pub(super) fn is_recognised(text: &str) -> bool {
    let object = first_object(text);
    let has = |name: &str| object.contains(&format!("\"{name}\""));
    has("ClientId") && (has("Input") || has("Kind")) || has("clientId") && (has("input") || has("kind"))
}

pub(super) fn read(builder: HistoryBuilder, text: &str) -> Result<History, HistoryError> {
    let mut recorder = Recorder {
        builder,
        clients: Clients::default(),
        first_client: None,
        has_clients: false,
        open: FastMap::default(),
        now: 0,
    };
    for (line, object) in Objects::new(text) {
        let form = Reader::json(object).moved_to(object, line).next_form()?.unwrap_or(Edn::Nil);
        match any(&form, KIND) {
            Some(kind) => recorder.event(line, &form, kind)?,
            None => recorder.operation(line, &form)?,
        }
    }
    recorder.finish()
}

const KIND: &[&str] = &["Kind", "kind"];

struct Recorder {
    builder: HistoryBuilder,
    clients: Clients,
    first_client: Option<Edn>,
    /// Whether the file names several clients. Porcupine does not need them.
    has_clients: bool,
    /// The events that are calls and did not return yet, by their `Id`s.
    open: FastMap<String, Call>,
    /// How many events there were: the time of the last one.
    now: u64,
}

struct Call {
    line: usize,
    client: Edn,
    input: Edn,
    at: u64,
}

impl Recorder {
    fn operation(&mut self, line: usize, form: &Edn) -> Result<(), HistoryError> {
        let time = |form: &Edn| match form {
            Edn::Scalar(Value::Number(time @ 0..)) => Ok(*time as u64),
            other => {
                let reason = format!("a time must be a whole number from 0 on, not {}", brief(other));
                Err(HistoryError::Log { line, reason })
            }
        };
        let client = needed(line, form, &["ClientId", "clientId"])?.clone();
        let input = needed(line, form, &["Input", "input"])?.clone();
        let call = Call { line, client, input, at: time(needed(line, form, &["Call", "call"])?)? };
        let returned = any(form, &["Return", "return"]).map(time).transpose()?;
        let output = any(form, &["Output", "output"]).unwrap_or(&Edn::Nil);
        let end = returned.filter(|&returned| returned < i64::MAX as u64).map(|returned| (returned, output));
        self.push(&call, end)
    }

    fn event(&mut self, line: usize, form: &Edn, kind: &Edn) -> Result<(), HistoryError> {
        self.now += 1;
        let id = needed(line, form, &["Id", "id"])?.to_string();
        let value = any(form, &["Value", "value"]).unwrap_or(&Edn::Nil);
        if matches!(kind, Edn::Bool(true) | Edn::Scalar(Value::Number(1))) {
            let Some(call) = self.open.remove(&id) else {
                let reason =
                    format!("the operation with the `Id` {} returns, but was not called", brief(&id));
                return Err(HistoryError::Log { line, reason });
            };
            return self.push(&call, Some((self.now, value)));
        }
        let client = needed(line, form, &["ClientId", "clientId"])?.clone();
        match self.open.insert(id, Call { line, client, input: value.clone(), at: self.now }) {
            None => Ok(()),
            Some(Call { line: other, .. }) => {
                let reason =
                    format!("this call has the `Id` of the one in line {other}, which has not returned");
                Err(HistoryError::Log { line, reason })
            }
        }
    }

    fn push(&mut self, call: &Call, end: Option<(u64, &Edn)>) -> Result<(), HistoryError> {
        self.has_clients |= *self.first_client.get_or_insert_with(|| call.client.clone()) != call.client;
        let (function, op) =
            op(&call.input).map_err(|reason| HistoryError::Log { line: call.line, reason })?;
        let key = any(&call.input, &["Key", "key"]).and_then(Edn::value);
        let operation = match end {
            Some((returned, output)) => Operation::called(self.clients.of(&call.client), call.at, op)
                .returned(returned, answer(function, output)),
            None => Operation::called(self.clients.of_unanswered(&call.client), call.at, op),
        };
        self.builder.push_of(call.line, Operation { key, ..operation }, &self.clients)
    }

    fn finish(mut self) -> Result<History, HistoryError> {
        let mut open = std::mem::take(&mut self.open).into_values().collect::<Vec<_>>();
        open.sort_unstable_by_key(|call| call.at);
        open.iter().try_for_each(|call| self.push(call, None))?;
        if self.now > 0 {
            self.builder.sort_by_call();
        }
        self.builder.name_clients(&self.clients);
        if !self.has_clients {
            self.builder.part_clients();
        }
        self.builder.absent(Value::from("")).finish()
    }
}

fn needed<'a>(line: usize, form: &'a Edn, names: &[&str]) -> Result<&'a Edn, HistoryError> {
    any(form, names).ok_or_else(|| {
        let reason = format!("an operation of Porcupine needs the field `{}`", names[0]);
        HistoryError::Log { line, reason }
    })
}

fn any<'a>(form: &'a Edn, names: &[&str]) -> Option<&'a Edn> {
    names.iter().find_map(|name| form.get(name)).filter(|form| **form != Edn::Nil)
}

fn op(input: &Edn) -> Result<(Function, Op), String> {
    let name = any(input, &["Op", "op", "F", "f", "Kind", "kind", "Type", "type"]);
    let Some(word) = name.and_then(Edn::word) else {
        return Err(format!(
            "the input {} does not name its operation, and only the program that wrote it knows which one it is; write \
             `Op` as a word, such as \"put\"",
            brief(input)
        ));
    };
    let function = Function::named(word).ok_or_else(|| {
        format!("unknown operation `{}`; known are {}", brief(word), crate::function::names())
    })?;
    let mut arguments: Arguments = [None, None, None];
    for (place, (field, kind)) in function.arguments().iter().enumerate() {
        let capital = field[..1].to_uppercase() + &field[1..];
        // What Go leaves out is the empty string.
        let absent = || Some(if function.counts() { 1.into() } else { "".into() });
        let value = any(input, &[field, &capital]).map_or_else(absent, Edn::value);
        let value = value.filter(|value| kind.admits(value));
        arguments[place] = Some(value.ok_or_else(|| {
            format!("`{capital}` of `{}` must be {}, not {}", function.name(), kind.name(), brief(input))
        })?);
    }
    let op = Op::new(function, arguments).expect("all arguments are there, of the right kinds");
    Ok((function, op))
}

fn answer(function: Function, output: &Edn) -> Output {
    let value = match output {
        Edn::Map(_) => any(output, &["Value", "value", "Ok", "ok", "Output", "output"]).unwrap_or(&Edn::Nil),
        other => other,
    };
    match value {
        Edn::Bool(answer) if function.admits(&Output::Bool(*answer)).is_ok() => Output::Bool(*answer),
        Edn::Scalar(Value::Number(sum)) if function.counts() => Output::Value((*sum).into()),
        _ if !function.arguments().is_empty() => Output::Null,
        // A set and a log are read as a whole, and a counter has a number.
        Edn::Vector(found) => Output::Array(found.iter().filter_map(Edn::value).collect()),
        value if function.is_read() => Output::Value(value.value().unwrap_or_else(|| "".into())),
        value => Output::from(value.value()),
    }
}
