//! Handles responses whose values were never written in that spelling, and the values of failed writes.
//!
//! For example, a read of `"5"` counts as the number 5 if only the number was written, and `(nil)` counts as no value. The function
//! `meant` proposes such an interpretation. A `Symbol` is an interned value, and `Symbol::NONE` is null. A pair of symbols is (key,
//! value).
use std::sync::Arc;

use super::{Answer, HistoryBuilder, Packed, put};
use crate::{
    DataType, History, Op, Value,
    format::answers::{self, Meant, meant},
    function::Function,
    hash::{FastMap, FastSet},
    symbol::{Interner, Symbol},
};

/// An operation that would have put a value into an object, but did not take effect.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Failed {
    key: Symbol,
    value: Symbol,
    line: u32,
}

impl History {
    /// Returns the lines of the operations that would have put this value into the object with this key, but failed.
    #[doc(hidden)]
    pub fn failed_writes(&self, key: Symbol, value: Symbol) -> impl Iterator<Item = u32> {
        let found = self.failed.iter().filter(move |failed| failed.key == key && failed.value == value);
        found.map(|failed| failed.line)
    }

    /// Returns remarks on reinterpreted responses, for example that `(nil)` was read as no value.
    pub fn remarks_on_answers(&self) -> &[String] {
        &self.remarks
    }
}

impl HistoryBuilder {
    /// Records an operation that had no effect. It still constrains the data type, unless that is in doubt.
    pub(crate) fn fail(&mut self, line: usize, key: Option<&Value>, op: &Op) {
        let types = self.types.intersection(op.types(None));
        if !types.is_empty() {
            self.types = types;
        }
        let key = self.whole_key(key.cloned());
        let interner = Arc::make_mut(&mut self.history.interner);
        let mut symbol = |value: Option<&Value>| value.map_or(Symbol::NONE, |value| interner.symbol(value));
        let arguments = op.arguments();
        let arguments = [0, 1, 2].map(|index| symbol(arguments[index].as_ref()));
        if let Some(value) = put(op.function(), arguments) {
            let failed = Failed { key: symbol(key.as_ref()), value, line: line as u32 };
            Arc::make_mut(&mut self.history.failed).push(failed);
        }
    }

    /// Reinterprets the responses whose values were never written in that spelling.
    pub(super) fn interpret_answers(&mut self) {
        let interner = &self.history.interner;
        if !self.is_from_file || !interner.texts().any(answers::is_doubtful) {
            return;
        }
        let functions = || self.history.operations.iter().map(|operation| operation.class.function);
        let kind = match self.history.data_type {
            DataType::Counter | DataType::Bank => Kind::Numbers,
            _ if functions().any(Function::counts) => Kind::Numbers,
            DataType::KeyValue if functions().any(|function| function == Function::Append) => Kind::Texts,
            _ => Kind::Any,
        };
        let written = self
            .history
            .operations
            .iter()
            .filter_map(|operation| Some((operation.key, operation.class.put()?)));
        let failed = self.history.failed.iter().map(|failed| (failed.key, failed.value));
        let put = written.chain(failed).collect::<FastSet<(Symbol, Symbol)>>();
        let initial = self.history.initial.as_ref().and_then(|initial| interner.known(initial));
        // Where an absent key is read as the empty text, a word for nothing means that.
        let absent = self.absent.as_ref().filter(|absent| self.history.initial.as_ref() == Some(absent));
        let nothing = absent.and(initial).unwrap_or(Symbol::NONE);
        let known = FastMap::default();
        let mut answers = Answers { put, initial, nothing, kind, known, remarks: Vec::new() };
        let interner = Arc::make_mut(&mut self.history.interner);
        for operation in &mut self.history.operations {
            if operation.class.function.finds_values() {
                answers.reinterpret(interner, operation);
            }
        }
        answers.remarks.into_iter().for_each(|remark| self.remark(remark));
    }
}

/// The kind of values that the objects hold.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    Any,
    /// Sums, which no operation wrote.
    Numbers,
    /// Texts that several operations wrote together.
    Texts,
}

/// The context for interpreting the values that were read.
struct Answers {
    /// The values that were written to each object.
    put: FastSet<(Symbol, Symbol)>,
    /// The initial value.
    initial: Option<Symbol>,
    /// The value that a read of an absent key finds.
    nothing: Symbol,
    kind: Kind,
    /// The interpretation of each value that was never written to its object.
    known: FastMap<(Symbol, Symbol), Symbol>,
    remarks: Vec<String>,
}

impl Answers {
    fn reinterpret(&mut self, interner: &mut Interner, operation: &mut Packed) {
        let Packed { key, line, .. } = *operation;
        match operation.class.answer {
            Answer::Value(found) if found != Symbol::NONE => {
                operation.class.answer = Answer::Value(self.meant(interner, (key, found), line, true));
            }
            Answer::Array(node) => {
                let found = interner.arrays().symbols(node);
                // A list element is never null.
                let meant = found.iter().map(|&found| self.meant(interner, (key, found), line, false));
                let meant = meant.collect::<Vec<_>>();
                if meant != found {
                    operation.class.answer = Answer::Array(interner.array_of(&meant));
                }
            }
            _ => {}
        }
    }

    /// Returns the value that `found` stands for, and remarks on a reinterpretation. It can become "no value" only if `may_be_nothing`.
    fn meant(
        &mut self,
        interner: &mut Interner,
        (key, found): (Symbol, Symbol),
        line: u32,
        may_be_nothing: bool,
    ) -> Symbol {
        if self.was_written(key, found) {
            return found;
        }
        if let Some(&known) = self.known.get(&(key, found)) {
            return known;
        }
        let value = interner.value(found).expect("it is a value");
        let was_written = |value: &Value| {
            let is_known = interner.known(value).is_some_and(|symbol| self.was_written(key, symbol));
            is_known && self.kind != Kind::Texts
        };
        let kind = |value: &Value| if matches!(value, Value::Number(_)) { "number" } else { "text" };
        let (symbol, meaning) = match meant(&value, self.kind == Kind::Numbers, was_written) {
            Some(Meant::Nothing) if may_be_nothing => {
                let is_usual = matches!(&value, Value::Text(text) if answers::is_usual(text));
                (self.nothing, (!is_usual).then(|| "no value".to_owned()))
            }
            None | Some(Meant::Nothing) => (found, None),
            Some(Meant::Value(meant)) => {
                (interner.symbol(&meant), Some(format!("the {} {meant}", kind(&meant))))
            }
        };
        if let Some(meaning) = meaning.filter(|_| self.remarks.len() < REMARKS) {
            let kind = kind(&value);
            self.remarks.push(format!(
                "line {line}: {value} counts as {meaning}, because no operation wrote that {kind}"
            ));
        }
        self.known.insert((key, found), symbol);
        symbol
    }

    fn was_written(&self, key: Symbol, value: Symbol) -> bool {
        self.initial == Some(value) || self.put.contains(&(key, value))
    }
}

/// More remarks of this kind say nothing new.
const REMARKS: usize = 3;
