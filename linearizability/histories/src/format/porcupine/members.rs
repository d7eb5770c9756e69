//! Interprets the members of an operation's input and output. The recording program's model may have depended
//! on any of them, so each is either checked or refused.
//!
//! Go writes every member of a struct, so one that is zero, empty or false says nothing by itself. It may
//! also leave such a member out.
//!
//! The labs of MIT 6.5840 number their operations, and give each put a `Version`. An `Err` of `ErrMaybe` says
//! that the put was tried, and took effect if the version was right.
use super::{Call, first_member};
use crate::{
    HistoryBuilder, HistoryError, Op, Output, Value,
    format::{
        columns::{Column, letters},
        edn::Edn,
        fields::{is_acknowledgement, is_blank, is_error, is_lack, is_not_found},
        http::Outcome,
        jepsen::member,
        outcomes::{Ending, Evidence, Glossary, is_bare_failure, is_indefinite, question},
        truncate::brief,
    },
    function::{Arguments, Function},
    hash::FastSet,
};

pub(super) const NAME: &[&str] = &["Op", "op", "F", "f", "Kind", "kind", "Type", "type"];
const VALUE: &[&str] = &["Value", "value", "Val", "val", "Output", "output", "Result", "result"];
const VERSION: &[&str] = &["Version", "version"];
const ERROR: &[&str] = &["Err", "err", "Error", "error"];
const STATUS: &[&str] = &["Status", "status", "Outcome", "outcome"];
const OK: &[&str] = &["Ok", "ok", "OK", "Success", "success", "Swapped", "swapped"];
const FOUND: &[&str] = &["Found", "found", "Exists", "exists"];
const LAB_ERRORS: [&str; 3] = ["ErrVersion", "ErrNoKey", "ErrMaybe"];
/// Members that only identify the request or the server, and can be ignored.
const LABELS: [&str; 10] =
    ["id", "opid", "requestid", "reqid", "seq", "seqnum", "node", "nodeid", "server", "serverid"];

/// The meaning of the members in this file, as all of its operations show.
#[derive(Default)]
pub(super) struct Conventions {
    has_versions: bool,
    has_errors: bool,
    /// Whether some output has no error. Otherwise one of the error texts may stand for no error.
    has_clean_output: bool,
    /// The flags that are true for some operation of a function. Only for these is false meaningful, and not
    /// just Go's zero value.
    flags: FastSet<(Function, &'static str)>,
}

impl Conventions {
    /// Returns whether the text may have a set flag, a version or an error. If not, the pass that calls
    /// `learn` is skipped.
    pub(super) fn may_be_in(text: &str) -> bool {
        ["true", "ersion\"", "\"Err", "\"err"].iter().any(|word| text.contains(word))
    }

    pub(super) fn learn(&mut self, Call { input, output, .. }: &Call) {
        self.has_versions |= first_member(input, VERSION).is_some();
        self.has_errors |= first_member(output, ERROR).is_some();
        self.has_clean_output |= first_member(output, ERROR).is_none_or(|error| !is_error(&error.text()));

        let Some(function) = first_member(input, NAME).and_then(Edn::word).and_then(Function::named) else {
            return;
        };
        let is_set = |names: &&[&str]| first_member(output, names) == Some(&Edn::Bool(true));
        self.flags.extend([OK, FOUND].into_iter().filter(is_set).map(|names| (function, names[0])));
    }

    /// Returns the key, the request, and the outcome, which includes any response.
    pub(super) fn operation(
        &self,
        call: &Call,
        builder: &mut HistoryBuilder,
    ) -> Result<(Option<Value>, Op, Outcome), HistoryError> {
        let is_mit_lab = self.has_versions && self.has_errors;
        let mut input =
            Members { form: &call.input, read: Vec::new(), line: call.line, function: Function::Read };
        let (key, op) = input.op(is_mit_lab)?;
        input.refuse_others(builder)?;
        if let Some(columns) = builder.columns() {
            // The caller later tests whether one of the unused members is really a key.
            for (name, member) in input.others() {
                columns.cell(&name.text(), &member.text());
            }
        }

        if call.returned.is_none() {
            builder.count(call.line, Ending::Unknown, Evidence::Response);
            return Ok((key, op, Outcome::Unknown));
        }

        // Find the word that says how the operation ended.
        let mut output = Members { form: &call.output, read: Vec::new(), ..input };
        let error = output.read_member(ERROR).or_else(|| output.read_member(STATUS));
        let is_status = |value: &&Edn| {
            op.function().is_silent() && builder.glossary.scoped(op.function(), &value.text()).is_some()
        };
        let error = error.or_else(|| output.mark(first_member(&call.output, VALUE).filter(is_status)));
        let word = error.map(Edn::text).unwrap_or_default();
        let is_defined = builder.glossary.of(op.function(), &word).is_some();
        let is_lab_error = is_mit_lab && !is_defined && LAB_ERRORS.contains(&&*word);
        if !is_lab_error && !is_defined && letters(&word) == "errversion" {
            let reason = format!("the error is `{word}`, but no input has a `Version`; {}", question(&word));
            return Err(HistoryError::NeedsOption { line: call.line, reason });
        }

        // An `Ok` of false may say that the key is missing, or that the call failed.
        let is_denied = first_member(&call.output, OK) == Some(&Edn::Bool(false))
            && self.flags.contains(&(op.function(), OK[0]))
            && op.function().admits(&Output::Bool(false)).is_err();
        // A status may be `error` or `false` for a missing key, with the details in a member that is not
        // read.
        let is_bare_status =
            first_member(&call.output, ERROR).is_none() && is_bare_failure(&word) && word != "0";
        // Go writes most errors as `{}`.
        let has_error = matches!(error, Some(Edn::Map(_)))
            || is_error(&word)
            || is_bare_status
            || is_lack(&word) && output.function.is_silent();
        let (outcome, mut evidence) = if (has_error || is_defined) && !is_lab_error {
            if is_bare_status {
                builder.glossary.unfamiliar(&word, op.function())
            } else {
                of_error(&word, op.function(), &builder.glossary)
            }
        } else if is_denied {
            match builder.glossary.of(op.function(), "false") {
                Some(meaning) => (meaning.outcome(op.function()), Evidence::Word("false")),
                None => (Outcome::Unknown, Evidence::Unclear(op.function(), "false")),
            }
        } else {
            (Outcome::Answered, Evidence::Word(&word))
        };
        if matches!(evidence, Evidence::Unfamiliar(_))
            && first_member(&call.output, ERROR).is_some()
            && self.has_clean_output
        {
            evidence = Evidence::Error(&word);
        }

        // Only an operation that was answered has a response to read.
        let (op, outcome) = match outcome {
            Outcome::Answered if is_mit_lab => {
                let (op, answer) = output.lab_response(op, if is_lab_error { &word } else { "OK" })?;
                (op, answer.map_or(Outcome::Unknown, Outcome::AnsweredWith))
            }
            Outcome::Answered if output.read_member(&["Unknown", "unknown"]) == Some(&Edn::Bool(true)) => {
                evidence = Evidence::Word("Unknown");
                (op, Outcome::Unknown)
            }
            Outcome::Answered => (op, Outcome::AnsweredWith(output.answer(self, builder, false)?)),
            Outcome::AnsweredWith(Output::Null) => {
                (op, Outcome::AnsweredWith(output.answer(self, builder, true)?))
            }
            other => (op, other),
        };

        if outcome.ending() == Ending::Succeeded {
            output.refuse_others(builder)?;
        }
        let ending = if is_lab_error && word == "ErrMaybe" { Ending::Unknown } else { outcome.ending() };
        builder.count(call.line, ending, evidence);
        Ok((key, op, outcome))
    }
}

fn of_error<'a>(error: &'a str, function: Function, glossary: &Glossary) -> (Outcome, Evidence<'a>) {
    let outcome = match glossary.of(function, error) {
        Some(meaning) => meaning.outcome(function),
        None if is_not_found(error) && function.finds_values() => Outcome::AnsweredWith(Output::Null),
        None if is_indefinite(error) || is_bare_failure(error) => Outcome::Unknown,
        None => return glossary.unfamiliar(error, function),
    };
    (outcome, Evidence::Word(error))
}

/// An input or an output, and which of its members were read.
struct Members<'a> {
    form: &'a Edn,
    read: Vec<&'a Edn>,
    line: usize,
    function: Function,
}

impl<'a> Members<'a> {
    /// Notes that a member was read, so that `refuse_others` accepts it. Returns it unless it is null.
    fn mark(&mut self, member: Option<&'a Edn>) -> Option<&'a Edn> {
        self.read.extend(member);
        member.filter(|member| **member != Edn::Nil)
    }

    /// Looks up a member by any of these names, and marks it as read.
    fn read_member(&mut self, names: &[&str]) -> Option<&'a Edn> {
        self.mark(first_member(self.form, names))
    }

    fn name(&self, member: &Edn) -> &'a str {
        let found = self.form.entries().iter().find(|(_, entry)| std::ptr::eq(entry, member));
        found.and_then(|(name, _)| name.word()).unwrap_or("Output")
    }

    fn unsupported_field(&self, member: &Edn) -> HistoryError {
        HistoryError::unsupported_field(self.line, self.name(member), member, self.function.name())
    }

    /// Returns the members that were not read.
    fn others(&self) -> impl Iterator<Item = &'a (Edn, Edn)> {
        let is_read = |member: &Edn| self.read.iter().any(|read| std::ptr::eq(*read, member));
        self.form.entries().iter().filter(move |(_, member)| !is_read(member))
    }

    /// Fails if a member that was not read may carry a meaning.
    fn refuse_others(&self, builder: &HistoryBuilder) -> Result<(), HistoryError> {
        let is_harmless = |(name, member): &(Edn, Edn)| {
            let name = name.text();
            let text = member.text();
            builder.declared().is_some_and(|declared| declared.declares(&name))
                || is_blank(&text)
                || LABELS.contains(&&*letters(&name))
                || Column::named(&name).is_some_and(|column| {
                    column == Column::Client || member.word().is_some_and(is_acknowledgement)
                })
        };

        match self.others().find(|entry| !is_harmless(entry)) {
            Some((_, member)) => Err(self.unsupported_field(member)),
            None => Ok(()),
        }
    }

    fn op(&mut self, is_mit_lab: bool) -> Result<(Option<Value>, Op), HistoryError> {
        let line = self.line;
        let input = self.form;
        let bad = |reason| HistoryError::Log { line, reason };

        let word = match self.read_member(NAME) {
            Some(Edn::Scalar(Value::Number(0))) | None if is_mit_lab => Some("get"),
            Some(Edn::Scalar(Value::Number(1))) if is_mit_lab => Some("put"),
            Some(Edn::Scalar(Value::Number(number))) => {
                return Err(HistoryError::UnknownFunction { line, function: number.to_string() });
            }
            name => name.and_then(Edn::word),
        };
        let word = word.ok_or_else(|| {
            let reason =
                format!("the input {} does not name its operation; pass --column NAME=op", brief(input));
            HistoryError::NeedsOption { line, reason }
        })?;
        let unknown = || HistoryError::UnknownFunction { line, function: brief(word) };
        self.function = Function::named(word).ok_or_else(unknown)?;
        let function = match self.function {
            Function::Put | Function::Write if is_mit_lab => Function::PutIfVersion,
            function => function,
        };

        let mut arguments: Arguments = [None, None, None];
        for (index, (field, kind)) in function.arguments().iter().enumerate() {
            let mut given = self.mark(member(input, field));
            if function.counts() && given.is_none() {
                let value = self.mark(member(input, "value"));
                given = value.filter(|value| value.text().parse::<i64>().is_ok_and(|amount| amount != 0));
            }
            let default = || match *field {
                "version" => Some(0.into()),
                _ => Some(if function.counts() { 1.into() } else { "".into() }),
            };
            let value = given.map_or_else(default, Edn::value).filter(|value| kind.admits(value));
            arguments[index] = Some(value.ok_or_else(|| {
                let capital = field[..1].to_uppercase() + &field[1..];
                bad(format!(
                    "`{capital}` of `{}` must be {}, not {}",
                    self.function.name(),
                    kind.name(),
                    brief(input)
                ))
            })?);
        }

        if function.arguments().is_empty() && function != Function::Delete {
            // Workload generators fill in a value even for operations that take none, so it is ignored.
            self.mark(member(input, "value"));
        }
        let key = self.mark(member(input, "key")).and_then(Edn::value);
        Ok((key, Op::new(function, arguments).expect("all arguments are there, of the right kinds")))
    }

    /// Returns the response. `is_absent` says that the operation's error is one for a missing key.
    fn answer(
        &mut self,
        conventions: &Conventions,
        builder: &mut HistoryBuilder,
        is_absent: bool,
    ) -> Result<Output, HistoryError> {
        let function = self.function;
        let [mut ok, found] = [OK, FOUND].map(|names| self.read_member(names));
        let value = match self.form {
            Edn::Map(_) => self.read_member(VALUE).or_else(|| ok.take_if(|ok| !matches!(ok, Edn::Bool(_)))),
            other => Some(other),
        };
        if let Some(other) = [ok, found].into_iter().flatten().find(|flag| !matches!(flag, Edn::Bool(_))) {
            return Err(self.unsupported_field(other));
        }

        let word = value.filter(|value| !is_blank(&value.text()));
        // Go writes `false` for an unused flag, so `false` counts only if the flag is true for another call
        // of this function.
        let is_denied = |flag: &&Edn, names: &[&'static str]| {
            **flag == Edn::Bool(false) && conventions.flags.contains(&(function, names[0]))
        };
        let denied = ok.filter(|flag| is_denied(flag, OK)).or(found.filter(|flag| is_denied(flag, FOUND)));

        if function.admits(&Output::Bool(true)).is_ok() {
            // Where null is a response, a flag that is never true may belong to other operations.
            let is_meant = |flag: &&Edn| {
                **flag == Edn::Bool(true) || denied.is_some() || function.admits(&Output::Null).is_err()
            };
            let flag = if function == Function::Contains { found.or(ok) } else { ok.or(found) };
            let flag = flag.filter(is_meant);
            let has_succeeded = flag.map(|flag| *flag == Edn::Bool(true));
            let has_number = matches!(function, Function::Acquire | Function::Add);
            return Ok(match (value, word, has_succeeded) {
                (Some(Edn::Bool(succeeded)), ..) if found.is_none() => {
                    Output::Bool(*succeeded && has_succeeded != Some(false))
                }
                (_, Some(Edn::Scalar(number @ Value::Number(_))), None | Some(true)) if has_number => {
                    Output::Value(number.clone())
                }
                (_, Some(other), _) if !is_acknowledgement(&other.text()) => {
                    return Err(self.unsupported_field(other));
                }
                (.., has_succeeded) => has_succeeded.map_or(Output::Null, Output::Bool),
            });
        }

        if let Some(flag) = denied
            && (!function.finds_values() || word.is_some())
        {
            return Err(self.unsupported_field(flag));
        }
        if let Some(flag) = ok.filter(|flag| function.is_silent() && **flag == Edn::Bool(false)) {
            let flag = self.name(flag);
            let function = function.name();
            builder.remark(format!(
                "`{flag}` is true for no `{function}`, so false does not count as a failure"
            ));
        }

        let is_status =
            |value: &&Edn| function.is_silent() && builder.glossary.scoped(function, &value.text()).is_some();
        let value = value.filter(|value| !is_absent && denied.is_none() && !is_status(value));
        if function == Function::GetVersioned {
            let version = self.read_member(VERSION).filter(|version| !is_blank(&version.text()));
            let found = [value, version].into_iter().map(|member| member?.value()).collect::<Option<_>>();
            return Ok(found.map_or(Output::Null, Output::Array));
        }

        if let Some(value) = value {
            builder.answers_in(self.name(value));
        }
        Ok(match value.unwrap_or(&Edn::Nil) {
            Edn::Scalar(Value::Number(sum)) if function.counts() => Output::Value((*sum).into()),
            // A set and a log are read as a whole, and a counter has a number.
            Edn::Vector(found) if function.arguments().is_empty() => {
                Output::Array(found.iter().filter_map(Edn::value).collect())
            }
            value if function.is_read() || function == Function::GetAndSet => {
                Output::Value(value.value().unwrap_or_else(|| "".into()))
            }
            value if function.finds_values() || matches!(function, Function::Put | Function::Write) => {
                Output::from(value.value())
            }
            Edn::Bool(false) => Output::Bool(false),
            _ => Output::from(word.and_then(Edn::value)),
        })
    }

    /// Returns a get or put of the labs with its response, which is `None` if unknown. `word` is `OK` or one
    /// of `LAB_ERRORS`.
    fn lab_response(&mut self, op: Op, word: &str) -> Result<(Op, Option<Output>), HistoryError> {
        let version = first_member(self.form, VERSION);
        let output = match op {
            Op::PutIfVersion { version: asked, .. } => match word {
                "ErrVersion" => Output::Bool(false),
                // The output is the version that the put found, which is 0 for a missing key.
                "ErrNoKey" => Output::Value(0.into()),
                "ErrMaybe" => Output::Null,
                _ => {
                    let next_version = asked.checked_add(1).map(Value::from);
                    self.mark(version.filter(|reported| reported.value() == next_version));
                    Output::Bool(true)
                }
            },
            Op::Get | Op::Read if word == "ErrNoKey" => return Ok((Op::GetVersioned, Some(Output::Null))),
            Op::Get | Op::Read if word == "OK" => {
                let value = self.read_member(VALUE).and_then(Edn::value).unwrap_or_else(|| "".into());
                let version = self.mark(version).and_then(Edn::value);
                return Ok(match version {
                    None | Some(Value::Number(0)) if value == "".into() => {
                        (Op::GetVersioned, Some(Output::Null))
                    }
                    None => (op, Some(Output::Value(value))),
                    Some(version) => (Op::GetVersioned, Some(Output::Array(vec![value, version]))),
                });
            }
            Op::Get | Op::Read => return Ok((op, None)),
            _ => {
                let reason = format!(
                    "a store with `Version` and `Err` has `get` and `put`, and no `{}`; remove `Version`, or this operation",
                    op.name()
                );
                return Err(HistoryError::NoOperation { line: self.line, reason });
            }
        };

        Ok((op, Some(output)))
    }
}
