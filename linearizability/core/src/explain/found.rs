//! Explains a wrong result by a value that it lacks, or that it should not have.
use crate::{
    DataType, History, Value,
    fast::bank::WrongTotal,
    function::Function,
    hash::FastSet,
    history::{Answer, Packed, put},
    symbol::Symbol,
};

/// Says what is wrong with the response of an operation, if that shows without an order of the others.
/// `object` has the numbers of all operations on the same object.
pub(crate) fn mistake(history: &History, object: &[usize], number: usize) -> Option<String> {
    if history.data_type() == DataType::Bank {
        let wrong =
            WrongTotal::first(history, object.iter().copied()).filter(|wrong| wrong.read == number)?;
        return Some(format!("it {}", wrong.in_words(history)));
    }

    let blamed_op = &history.packed()[number];
    let class = blamed_op.class;
    let (found, reads_whole_object) = match class.answer {
        _ if class.function == Function::Etcd => return None,
        Answer::Array(node) if class.function == Function::GetVersioned => {
            (history.interner().arrays().symbols(node)[..1].to_vec(), false)
        }
        Answer::Array(node) => (history.interner().arrays().symbols(node), true),
        Answer::Value(found) if class.function.finds_values() && found != Symbol::NONE => {
            (vec![found], false)
        }
        Answer::Bool(true) if class.function == Function::Cas => (vec![class.arguments[0]], false),
        _ => return None,
    };

    let object =
        Object { history, operations: object.iter().map(|&number| &history.packed()[number]).collect() };
    if object.combines_values() {
        return None;
    }
    if reads_whole_object && let Some(lost) = object.lost(blamed_op, &found) {
        return Some(lost);
    }

    let called = object.puts().filter(|(operation, _)| operation.call <= blamed_op.returned);
    let called = called.map(|(_, value)| value).collect::<FastSet<Symbol>>();
    let is_unwritten = |value: &Symbol| !called.contains(value) && *value != history.initial_symbol();
    let unwritten = found.into_iter().find(is_unwritten)?;
    match object.origin(blamed_op.key, unwritten, if reads_whole_object { "" } else { " it" }) {
        Some(origin) if reads_whole_object => {
            Some(format!("it has {}, which {origin}", object.format_value(unwritten)))
        }
        None if reads_whole_object => Some(format!(
            "it has {}, which no operation had {}",
            object.format_value(unwritten),
            object.verb()
        )),
        origin => origin,
    }
}

/// The maximum number of lines that one sentence lists.
const LINES: usize = 4;

struct Object<'a> {
    history: &'a History,
    operations: Vec<&'a Packed>,
}

impl Object<'_> {
    /// Returns each operation that stores a value, with that value.
    fn puts(&self) -> impl Iterator<Item = (&Packed, Symbol)> {
        self.operations.iter().filter_map(|operation| Some((*operation, operation.class.put()?)))
    }

    /// Returns whether a result may combine several operations, as a sum or a concatenation does.
    fn combines_values(&self) -> bool {
        let is_text = self.history.data_type().is_register();
        let mut functions = self.operations.iter().map(|operation| operation.class.function);
        functions.any(|function| function.counts() || is_text && function == Function::Append)
    }

    /// Describes a value that a read of the whole object lacks, although it was stored earlier. Returns
    /// `None` if it may have been removed.
    fn lost(&self, reader: &Packed, found: &[Symbol]) -> Option<String> {
        if self.operations.iter().any(|operation| operation.class.function == Function::Remove) {
            return None;
        }
        let found = found.iter().copied().collect::<FastSet<Symbol>>();
        let mut before = self.puts().filter(|(operation, _)| operation.returned < reader.call);
        let (operation, value) = before.find(|(_, value)| !found.contains(value))?;
        let value = self.format_value(value);
        let verb = self.verb();
        Some(format!("it lacks {value}, which line {} had {verb}", operation.line))
    }

    /// Describes the possible origin of a value that no operation had stored by then. The sentence refers to
    /// the value by `pronoun`.
    fn origin(&self, key: Symbol, value: Symbol, pronoun: &str) -> Option<String> {
        let verb = self.verb();
        let tried = self
            .operations
            .iter()
            .filter(|write| put(write.class.function, write.class.arguments) == Some(value));
        let (refused, later): (Vec<&Packed>, Vec<_>) = tried.partition(|write| write.class.put().is_none());
        let failed = self.history.failed_writes(key, value).chain(refused.iter().map(|write| write.line));
        let failed = failed.collect::<Vec<_>>();
        let later = later.iter().map(|write| write.line).collect::<Vec<_>>();

        let fate = match (&failed[..], &later[..]) {
            ([], []) => None,
            (_, []) => Some("failed"),
            ([], _) => Some("was called later"),
            _ => Some("failed or was called later"),
        };
        if let Some(fate) = fate {
            let mut lines = [failed, later].concat();
            lines.sort_unstable();
            return Some(match &lines[..] {
                [line] => format!("only line {line} {verb}{pronoun}, and that {fate}"),
                [first @ .., last] if first.len() < LINES => {
                    let first = first.iter().map(u32::to_string).collect::<Vec<_>>().join(", ");
                    format!("only lines {first} and {last} {verb}{pronoun}, and each of them {fate}")
                }
                _ => format!(
                    "{} operations {verb}{pronoun}, from line {} on, and each of them {fate}",
                    lines.len(),
                    lines[0]
                ),
            });
        }

        // No operation tried to store this value, but one may have stored it in another spelling.
        let found = self.history.interner().value(value)?;
        let is_alike =
            |put: &Symbol| self.history.interner().value(*put).is_some_and(|put| bare(&put) == bare(&found));
        let (operation, put) = self.puts().find(|(_, put)| is_alike(put))?;
        Some(format!(
            "line {} {verb} {}, and this is {}; if they are the same value, write both the same way",
            operation.line,
            with_kind(&self.history.interner().value(put)?),
            with_kind(&found)
        ))
    }

    fn format_value(&self, value: Symbol) -> String {
        self.history.interner().value(value).map_or_else(String::new, |value| value.to_string())
    }

    /// Returns the verb for storing a value in this data type.
    fn verb(&self) -> &'static str {
        match self.history.data_type() {
            DataType::Set => "added",
            DataType::AppendLog => "appended",
            DataType::Queue => "enqueued",
            DataType::Stack => "pushed",
            DataType::PriorityQueue => "inserted",
            _ => "wrote",
        }
    }
}

/// Normalizes a value, so that a number equals its string, and a keyword its name.
fn bare(value: &Value) -> String {
    value.characters().trim().trim_start_matches(':').to_lowercase()
}

/// Formats a value with its type. EDN keywords are strings that begin with a colon.
fn with_kind(value: &Value) -> String {
    match value {
        Value::Number(number) => format!("the number {number}"),
        Value::Text(text) if text.starts_with(':') => format!("the keyword {text}"),
        text => format!("the text {text}"),
    }
}
