//! Brings the responses of a set into one form.
use std::sync::Arc;

use super::{Answer, HistoryBuilder};
use crate::{Value, function::Function, hash::FastMap, symbol::Symbol};

impl HistoryBuilder {
    /// Sorts the elements of each set that was read, so that equal sets are the same array. Converts an
    /// addition's count of new elements to whether its own was new.
    ///
    /// A file may list an element once for each time that it was added, as the rows of a table do. A further
    /// copy shows that an addition was applied twice. That copy is replaced by an element that no operation
    /// added, so that every search rejects the read.
    pub(super) fn read_sets(&mut self) {
        let mut additions = FastMap::<(Symbol, Symbol), usize>::default();
        if self.is_from_file {
            for operation in &self.history.operations {
                if let Some(element) = operation.class.put() {
                    *additions.entry((operation.key, element)).or_default() += 1;
                }
            }
        }

        let interner = Arc::make_mut(&mut self.history.interner);
        for operation in &mut self.history.operations {
            self.history.is_read_whole |= operation.class.function == Function::Read;
            match (operation.class.function, operation.class.answer) {
                // The numbers 0 and 1 are their own symbols.
                (Function::Add, Answer::Value(Symbol(new @ (0 | 1)))) => {
                    operation.class.answer = Answer::Bool(new == 1);
                }
                (Function::Read, Answer::Array(node)) => {
                    let values = interner.array_values(node);
                    if !values.is_sorted_by(|one, next| one < next) {
                        let added =
                            |value: &Value| additions.get(&(operation.key, interner.known(value)?)).copied();
                        let elements = elements(values, added);
                        operation.class.answer = Answer::Array(interner.array(&elements));
                    }
                }
                _ => {}
            }
        }
    }
}

/// Returns the sorted elements of a read. `added` says how often a value was added, if that is known.
fn elements(mut values: Vec<Value>, added: impl Fn(&Value) -> Option<usize>) -> Vec<Value> {
    values.sort_unstable();
    let mut repeated = values.chunk_by(Value::eq).filter(|copies| copies.len() > 1);
    if let Some(copies) = repeated.find(|copies| added(&copies[0]).is_some_and(|times| times < copies.len()))
    {
        values.push(format!("a duplicate of {}", copies[0].characters()).into());
        values.sort_unstable();
    }
    values.dedup();
    values
}
