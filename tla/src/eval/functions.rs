//! Compiles the TLA+ operators on functions, records and sequences into `Code`, the closures that run on the
//! evaluator's `Machine`.
use super::{
    collections::Elements,
    compile::{Code, Compiler, run_all},
    machine::{EvalResult, Machine, invalid, mismatch, undefined},
    values::{self, apply, sequence},
};
use crate::{
    expr::{Expr, Update},
    value::{Value, View},
};

impl Compiler {
    /// Compiles an operator on functions or records, and leaves all others to `compile_sequence`.
    pub(super) fn function(&mut self, expr: &Expr) -> Code {
        match expr {
            // This is `[name \in keys |-> body]`. The body runs once for each key, which it reads from
            // `slot`.
            Expr::FnDef(name, keys, body) => {
                let (keys, slot, body) = self.compile_binder(name, keys, body);
                Code::new(move |m| {
                    let keys = keys.run(m)?;
                    let values = keys.mapped(slot, &body, m)?;
                    Ok(match keys {
                        // In TLA+, a function with the domain `1..n` is a tuple.
                        Elements::Range(1, _) => Value::tuple(values),
                        _ => Value::function(&keys.into_set(), values),
                    })
                })
            }
            Expr::FnApp(function, key) => self.compile_application(function, key),
            // The domain of a function literal needs none of its values.
            Expr::Domain(function) => match function.unshared() {
                Expr::FnDef(_, keys, _) => self.compile_value(keys),
                _ => self.unary(function, values::domain),
            },
            Expr::Except(function, updates) => {
                let function = self.compile_value(function);
                let compile_update = |Update { path, old: old_value_name, new: new_value }: &Update| {
                    let path = self.compile_all(path);
                    // The new value may use the old one, as `@`. TLC may evaluate it in another order, or not
                    // at all.
                    let (slot, new_value) = self.with_bound_name(old_value_name, |compiler| {
                        compiler.in_uncertain_order(|compiler| compiler.compile_value(new_value))
                    });
                    (path, slot, new_value)
                };
                let updates: Vec<_> = updates.iter().map(compile_update).collect();
                Code::new(move |m| {
                    let mut whole = function.run(m)?;
                    for (path, slot, new_value) in &updates {
                        whole = updated(&whole, path, *slot, new_value, m)?;
                    }
                    Ok(whole)
                })
            }
            Expr::RecordLit(fields) => {
                // A record is a function on the set of its field names. The compiled values come in the order
                // of that set.
                let (keys, values) = self.fields(fields);
                Code::new(move |m| Ok(Value::function(&keys, run_all(&values, m)?)))
            }
            // The next two arms compile `key :> value` and `f @@ g`.
            Expr::SingleFn(key, value) => self.binary(key, value, |key, value, _| {
                Ok(Value::function(&Value::sorted_set(vec![key]), vec![value]))
            }),
            Expr::FnMerge(a, b) => self.binary(a, b, |a, b, m| {
                let merged = values::merge(&a, &b)?;
                if let View::Function(keys, _) = merged.view() {
                    // The merge fails if the keys of the two functions cannot be compared.
                    m.order.comparable(keys.items())?;
                }
                Ok(merged)
            }),
            _ => self.compile_sequence(expr),
        }
    }

    /// Compiles `function[key]`.
    fn compile_application(&mut self, function: &Expr, key: &Expr) -> Code {
        if let Expr::Shared(id, inner) = function
            && matches!(inner.unshared(), Expr::FnDef(..))
        {
            return self.shared_application(*id, inner, key);
        }

        let key = self.compile_value(key);
        // As in TLC, only the value for this key is computed.
        if let Expr::FnDef(name, keys, body) = function {
            let (keys, slot, body) = self.compile_binder(name, keys, body);
            return Code::new(move |m| match (key.run(m)?, keys.run(m)?) {
                (key, keys) if keys.contains(&key) => m.with_binding(slot, key, |m| body.run(m)),
                (key, _) => {
                    let hint_at_one_based_index = false;
                    values::missing_key_error(&key, "the function", hint_at_one_based_index)
                }
            });
        }
        let function = self.compile_value(function);
        // An operand that need not be computed is borrowed by `read`, which saves a clone.
        match (function.is_computed(), key.is_computed()) {
            (false, false) => Code::new(move |m| apply(function.read(m)?, key.read(m)?).cloned()),
            (true, false) => Code::new(move |m| apply(&function.run(m)?, key.read(m)?).cloned()),
            _ => Code::new(move |m| apply(&function.run(m)?, &key.run(m)?).cloned()),
        }
    }

    fn compile_sequence(&mut self, expr: &Expr) -> Code {
        match expr {
            Expr::TupleLit(items) => {
                let items = self.compile_all(items);
                Code::new(move |m| run_all(&items, m).map(Value::tuple))
            }
            Expr::Len(a) => self.unary(a, |it| Ok(Value::int(values::length(it)?))),
            Expr::Head(a) => self.unary(a, |it| {
                sequence(it)?.first().cloned().map_or_else(|| empty_sequence_error("Head"), Ok)
            }),
            Expr::Tail(a) => self.unary(a, |it| match values::length(it)? {
                0 => empty_sequence_error("Tail"),
                length => values::subsequence(it, 2, length),
            }),
            Expr::Append(a, b) => {
                self.binary(a, b, |a, b, _| Ok(Value::tuple([sequence(&a)?, &[b]].concat())))
            }
            Expr::Concat(a, b) => self.binary(a, b, |a, b, m| {
                // A recursion can double a sequence in each call, so the memory limit is checked first.
                m.check_allocation(2 * (a.node_bytes() + b.node_bytes()))?;
                values::concatenate(&a, &b)
            }),
            Expr::SubSeq(items, first, last) => {
                let [items, first, last] = [items, first, last].map(|it| self.compile_value(it));
                Code::new(move |m| values::subsequence(&items.run(m)?, first.number(m)?, last.number(m)?))
            }
            Expr::SelectSeq(name, items, predicate) => {
                let items = self.compile_value(items);
                let (slot, predicate) =
                    self.with_bound_name(name, |compiler| compiler.compile_predicate(predicate));
                Code::new(move |m| {
                    let items = items.run(m)?;
                    sequence(&items)?;
                    Elements::Explicit(items).filtered(slot, &predicate, m).map(Value::tuple)
                })
            }
            Expr::Fold(fold) => self.fold(fold),
            Expr::Primitive(primitive, at, operands) => self.primitive(primitive, at.clone(), operands),
            _ => Code::new(|_| undefined("a temporal formula in the place of a value".into())),
        }
    }
}

fn empty_sequence_error<T>(operator: &str) -> EvalResult<T> {
    invalid(format!("{operator} is applied to <<>>; guard it with `… # <<>>`"))
}

/// Returns `whole` with a new value at the end of the path. The old value is in `slot` while the new one is
/// computed.
fn updated(whole: &Value, path: &[Code], slot: usize, new: &Code, m: &mut Machine) -> EvalResult<Value> {
    let [key, rest @ ..] = path else { return m.with_binding(slot, whole.clone(), |m| new.run(m)) };
    let key = key.run(m)?;
    let Some(index) = whole.index_of(&key) else {
        if !whole.is_function() {
            return mismatch(values::ANY_FUNCTION, whole);
        }
        // TLC only warns about this, so it is not reported as a mistake.
        return undefined(format!("an EXCEPT of the key {key}, which is not in the domain"));
    };
    Ok(whole.with_item(index, updated(&whole.items()[index], rest, slot, new, m)?))
}
