//! Compiles the operators on sets, functions, records and sequences.
//!
//! `Code` is a compiled expression: a closure over the `Machine` (`m`), which keeps each variable and bound name in a numbered slot. The
//! translation is the earlier pass from TLA+ source to `Expr`. `afford` and `hold` charge bytes against the memory limit. `comparable`
//! fails where TLC may refuse to compare values of different types, and `inexact` marks code that TLC may evaluate in another order or
//! not at all. A `mistake` is an error in the spec, while `undefined` leaves the verdict to TLC.
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use tla_checker::ast::{Expr, Value};

use super::{
    compile::Compiler,
    machine::{Code, EvalResult, Machine, mismatch, mistake, undefined},
    store::own_bytes,
    values::{self, Set, apply, sequence, set},
};

/// The estimated size in bytes of one element of a set or function that is being built.
const ELEMENT_BYTES: usize = 128;

fn all<T>(codes: &[Code<T>], machine: &mut Machine) -> EvalResult<Vec<T>> {
    codes.iter().map(|code| code(machine)).collect()
}

/// Accounts for a set of `rows` tuples, functions or sets with `width` entries each. The smallest B-tree is as large as one of six entries.
fn afford_rows(rows: usize, width: usize, machine: &mut Machine) -> EvalResult<()> {
    machine.afford(rows.saturating_mul(ELEMENT_BYTES + 3 * width.max(6) * size_of::<Value>()))
}

fn product(sets: &[Set], make: &dyn Fn(Vec<Value>) -> Value, machine: &mut Machine) -> EvalResult<Value> {
    afford_rows(sets.iter().fold(1, |rows, set| set.len().saturating_mul(rows)), sets.len(), machine)?;
    Ok(values::product(sets, make))
}

fn empty_sequence_error<T>(operator: &str) -> EvalResult<T> {
    mistake(format!("{operator} is applied to <<>>; guard it with `… # <<>>`"))
}

impl Compiler {
    pub(super) fn set(&mut self, expr: &Expr) -> Code<Set> {
        let code = self.value(expr);
        Box::new(move |m| set(code(m)?))
    }

    fn unary(&mut self, a: &Expr, of: fn(Value) -> EvalResult<Value>) -> Code {
        let a = self.value(a);
        Box::new(move |m| of(a(m)?))
    }

    fn binary(&mut self, a: &Expr, b: &Expr, of: fn(Value, Value) -> EvalResult<Value>) -> Code {
        let a = self.value(a);
        let b = self.value(b);
        Box::new(move |m| of(a(m)?, b(m)?))
    }

    fn of_sets(&mut self, a: &Expr, b: &Expr, of: fn(Set, Set) -> Set) -> Code {
        let a = self.set(a);
        let b = self.set(b);
        Box::new(move |m| {
            let a = a(m)?;
            let b = b(m)?;
            m.comparable(a.iter().chain(b.iter()))?;
            Ok(Value::Set(of(a, b)))
        })
    }

    fn each(&mut self, exprs: &[Expr]) -> Vec<Code> {
        exprs.iter().map(|it| self.value(it)).collect()
    }

    /// Compiles `name \in set : body`. Returns the code of the set, the slot of the name, and the code of the body.
    fn over(&mut self, name: &str, set: &Expr, body: &Expr) -> (Code<Set>, usize, Code) {
        let set = self.set(set);
        let (slot, body) = self.binding(name, |it| it.inexact(|it| it.value(body)));
        (set, slot, body)
    }

    /// Compiles `element \in whole`. For a structured set such as `[S -> T]` or `SUBSET S`, this tests only the shape of the element,
    /// because the translation has made separate tests of its parts.
    pub(super) fn membership(&mut self, element: &Expr, whole: &Expr) -> Code<bool> {
        let shape: Box<dyn Fn(&Value) -> bool> = match (element, whole) {
            // The translation uses these two forms for disjunctions and quantifiers that must not short-circuit, because TLC may evaluate
            // all their parts: `TRUE \in <<a, b>>`, and `TRUE \in {P(x) : x \in S}` or the same with `FALSE`.
            (Expr::Lit(Value::Bool(true)), Expr::TupleLit(items)) => {
                let items: Vec<_> = items.iter().map(|it| self.test(it)).collect();
                return Box::new(move |m| {
                    items
                        .iter()
                        .try_fold(false, |any, item| Ok(any && m.has_assigned_all() || any | item(m)?))
                });
            }
            (Expr::Lit(sought), Expr::SetMap(name, set, body)) => {
                let sought = sought.clone();
                let (set, slot, body) = self.over(name, set, body);
                return Box::new(move |m| {
                    let set = set(m)?;
                    // TLC short-circuits only once all variables have a value, and it stops at the same element only if it has the same
                    // order.
                    let may_stop = values::is_ordered(&set) && m.has_assigned_all();
                    set.iter().try_fold(false, |any, it| {
                        Ok(any && may_stop || any | (m.with(slot, it.clone(), &body)? == sought))
                    })
                });
            }
            (_, Expr::Domain(function)) if !matches!(**function, Expr::FnDef(..)) => {
                let key = self.value(element);
                let function = self.value(function);
                return Box::new(move |m| match (key(m)?, function(m)?) {
                    (key, function) if m.mixes_kinds => m.contains(&values::domain(&function)?, &key),
                    (key, function) => values::has_key(&key, &function),
                });
            }
            (_, Expr::FunctionSet(keys, _)) => {
                let element = self.value(element);
                let keys = self.set(keys);
                return Box::new(move |m| {
                    let element = element(m)?;
                    let Some(domain) = element.function_domain() else {
                        return m.has_other_kind(&element, "a function").map(|()| false);
                    };
                    let keys = Value::Set(keys(m)?);
                    m.equal(&Value::set(domain), &keys)
                });
            }
            (_, Expr::Any) => Box::new(|_| true),
            (_, Expr::Powerset(_)) => Box::new(|it| matches!(it, Value::Set(_))),
            (_, Expr::SeqSet(_)) => Box::new(|it| matches!(it, Value::Tuple(_))),
            (_, Expr::Cartesian(sets)) => {
                let element = self.value(element);
                let length = sets.len();
                return Box::new(move |m| match element(m)? {
                    Value::Tuple(items) => Ok(items.len() == length),
                    other => m.has_other_kind(&other, "a tuple").map(|()| false),
                });
            }
            (_, Expr::RecordSet(fields)) => {
                let names: BTreeSet<_> = fields.iter().map(|(name, _)| name.clone()).collect();
                Box::new(move |it| matches!(it, Value::Record(fields) if fields.keys().eq(&names)))
            }
            _ => {
                let element = self.value(element);
                let whole = self.value(whole);
                return Box::new(move |m| {
                    let element = element(m)?;
                    let whole = whole(m)?;
                    m.contains(&whole, &element)
                });
            }
        };
        let element = self.value(element);
        Box::new(move |m| Ok(shape(&element(m)?)))
    }

    pub(super) fn collection(&mut self, expr: &Expr) -> Code {
        match expr {
            Expr::SetEnum(items) => {
                let items = self.each(items);
                Box::new(move |m| {
                    let mut elements = BTreeSet::new();
                    for item in &items {
                        elements.insert(item(m)?);
                    }
                    m.comparable(&elements)?;
                    Ok(Value::set(elements))
                })
            }
            Expr::SetRange(low, high) => {
                let low = self.number(low);
                let high = self.number(high);
                Box::new(move |m| {
                    let range = low(m)?..=high(m)?;
                    m.afford(range.size_hint().0.saturating_mul(2 * size_of::<Value>()))?;
                    Ok(Value::set(range.map(Value::Int).collect()))
                })
            }
            Expr::SetFilter(name, base, test) => {
                let (base, slot, test) = self.over(name, base, test);
                Box::new(move |m| {
                    Ok(Value::set(kept(base(m)?.iter(), slot, &test, m)?.into_iter().collect()))
                })
            }
            Expr::BigUnion(sets) => self.big_union(sets),
            Expr::Union(a, b) => self.of_sets(a, b, values::union),
            Expr::Intersect(a, b) => self.of_sets(a, b, |a, b| (&*a & &*b).into()),
            Expr::SetMinus(a, b) => self.of_sets(a, b, |a, b| (&*a - &*b).into()),
            Expr::Powerset(base) => {
                let base = self.set(base);
                Box::new(move |m| {
                    let base = base(m)?;
                    afford_rows(2_usize.saturating_pow(base.len() as u32), base.len() / 2, m)?;
                    Ok(values::subsets(&base))
                })
            }
            Expr::FunctionSet(keys, range) => {
                let keys = self.set(keys);
                let range = self.set(range);
                Box::new(move |m| {
                    let keys = keys(m)?;
                    let range = range(m)?;
                    let function = |row: Vec<Value>| Value::func(keys.iter().cloned().zip(row).collect());
                    product(&vec![range; keys.len()], &function, m)
                })
            }
            Expr::Cartesian(sets) => {
                let sets: Vec<_> = sets.iter().map(|it| self.set(it)).collect();
                Box::new(move |m| product(&all(&sets, m)?, &Value::tuple, m))
            }
            Expr::RecordSet(fields) => {
                let (names, sets): (Vec<_>, Vec<_>) =
                    fields.iter().map(|(name, it)| (name.clone(), self.set(it))).unzip();
                let record = move |row: Vec<Value>| Value::record(names.iter().cloned().zip(row).collect());
                Box::new(move |m| product(&all(&sets, m)?, &record, m))
            }
            Expr::Cardinality(a) => self.unary(a, |it| Ok(Value::Int(set(it)?.len() as i64))),
            Expr::IsFiniteSet(a) => self.unary(a, |it| set(it).map(|_| Value::Bool(true))),
            // The translation has already filtered the candidates. In place of the condition, it has put the error to raise if `least`
            // cannot tell which one TLC would choose.
            Expr::Choose(_, candidates, refusal) => {
                let candidates = self.set(candidates);
                let refusal = self.value(refusal);
                Box::new(move |m| {
                    let candidates = candidates(m)?;
                    m.least(&candidates).map_or_else(|| refusal(m), Ok)
                })
            }
            _ => self.function(expr),
        }
    }

    /// Nested comprehensions can outgrow the memory in one formula, so the union is measured while it grows.
    fn big_union(&mut self, sets: &Expr) -> Code {
        let part: Arc<str> = "$part".into();
        let (base, slot, body) = match sets {
            Expr::SetMap(name, base, body) => self.over(name, base, body),
            _ => self.over(&part, sets, &Expr::Var(part.clone())),
        };
        Box::new(move |m| {
            m.building(|m| {
                let mut union = Set::default();
                for element in base(m)?.iter() {
                    let part = set(m.with(slot, element.clone(), &body)?)?;
                    let before = union.len();
                    // A set with no other owner was just computed, so its elements may take new memory.
                    let new =
                        if Arc::strong_count(&part) == 1 { part.iter().map(own_bytes).sum() } else { 0 };
                    let each = ELEMENT_BYTES + new / part.len().max(1);
                    union = values::union(union, part);
                    m.hold((union.len() - before) * each)?;
                }
                m.comparable(union.iter())?;
                Ok(Value::Set(union))
            })
        })
    }

    fn function(&mut self, expr: &Expr) -> Code {
        match expr {
            Expr::FnDef(name, keys, body) => {
                let (keys, slot, body) = self.over(name, keys, body);
                Box::new(move |m| {
                    m.building(|m| {
                        let mut pairs = BTreeMap::new();
                        for key in keys(m)?.iter() {
                            let value = m.with(slot, key.clone(), &body)?;
                            m.hold(ELEMENT_BYTES + own_bytes(&value))?;
                            pairs.insert(key.clone(), value);
                        }
                        Ok(Value::func(pairs))
                    })
                })
            }
            Expr::FnApp(function, key) => match &**function {
                // As in TLC, only the value for this key is computed.
                Expr::FnDef(name, keys, body) => {
                    let key = self.value(key);
                    let (keys, slot, body) = self.over(name, keys, body);
                    Box::new(move |m| match (key(m)?, keys(m)?) {
                        (key, keys) if keys.contains(&key) => m.with(slot, key, &body),
                        (key, _) => values::no_key(&key, "the function", false),
                    })
                }
                _ => self.binary(function, key, |function, key| apply(&function, &key).cloned()),
            },
            Expr::RecordAccess(record, field) => {
                let record = self.value(record);
                let field = Value::Str(field.clone());
                Box::new(move |m| apply(&record(m)?, &field).cloned())
            }
            Expr::Domain(function) => match &**function {
                Expr::FnDef(_, keys, _) => self.value(keys),
                _ => self.unary(function, |it| values::domain(&it)),
            },
            Expr::Except(function, updates) => {
                let function = self.value(function);
                let mut update = |(path, new): &(Vec<Expr>, Expr)| {
                    (self.each(path), self.binding("@", |it| it.inexact(|it| it.value(new))))
                };
                let updates: Vec<_> = updates.iter().map(&mut update).collect();
                Box::new(move |m| {
                    let mut whole = function(m)?;
                    for (path, (slot, new)) in &updates {
                        let part =
                            path.iter().try_fold(&mut whole, |part, key| values::part_mut(part, &key(m)?))?;
                        *part = m.with(*slot, part.clone(), new)?;
                    }
                    Ok(whole)
                })
            }
            Expr::RecordLit(fields) => {
                let fields: Vec<_> = fields.iter().map(|(name, it)| (name.clone(), self.value(it))).collect();
                Box::new(move |m| {
                    let mut record = BTreeMap::new();
                    for (name, value) in &fields {
                        record.insert(name.clone(), value(m)?);
                    }
                    Ok(Value::record(record))
                })
            }
            Expr::SingleFn(key, value) => {
                self.binary(key, value, |key, value| Ok(Value::func([(key, value)].into())))
            }
            Expr::FnMerge(a, b) => {
                let merged = self.binary(a, b, values::merge);
                Box::new(move |m| {
                    let merged = merged(m)?;
                    if let Value::Fn(pairs) = &merged {
                        m.comparable(pairs.keys())?;
                    }
                    Ok(merged)
                })
            }
            _ => self.sequence(expr),
        }
    }

    fn sequence(&mut self, expr: &Expr) -> Code {
        match expr {
            Expr::TupleLit(items) => {
                let items = self.each(items);
                Box::new(move |m| all(&items, m).map(Value::tuple))
            }
            Expr::Len(a) => self.unary(a, |it| Ok(Value::Int(sequence(it)?.len() as i64))),
            Expr::Head(a) => self.unary(a, |it| {
                sequence(it)?.first().cloned().map_or_else(|| empty_sequence_error("Head"), Ok)
            }),
            Expr::Tail(a) => self.unary(a, |it| match sequence(it)?.get(1..) {
                Some(tail) => Ok(Value::tuple(tail.to_vec())),
                None => empty_sequence_error("Tail"),
            }),
            Expr::Append(a, b) => {
                self.binary(a, b, |a, b| Ok(Value::tuple([&sequence(a)?[..], &[b]].concat())))
            }
            Expr::Concat(a, b) => {
                let a = self.value(a);
                let b = self.value(b);
                Box::new(move |m| {
                    let whole = values::concatenate(a(m)?, b(m)?)?;
                    // A recursion can double a sequence in each call.
                    m.afford(2 * own_bytes(&whole)).map(|()| whole)
                })
            }
            Expr::SubSeq(items, first, last) => {
                let items = self.value(items);
                let first = self.number(first);
                let last = self.number(last);
                Box::new(move |m| values::subsequence(&sequence(items(m)?)?, first(m)?, last(m)?))
            }
            Expr::SelectSeq(items, test) => {
                let Expr::Lambda(names, test) = &**test else {
                    unreachable!("the translation makes a LAMBDA")
                };
                let items = self.value(items);
                let (slot, test) = self.binding(&names[0], |it| it.value(test));
                Box::new(move |m| kept(sequence(items(m)?)?.iter(), slot, &test, m).map(Value::tuple))
            }
            _ => Box::new(|_| {
                undefined("a temporal formula or an infinite set in the place of a value".into())
            }),
        }
    }
}

/// Returns the values for which the test is true.
fn kept<'a>(
    values: impl Iterator<Item = &'a Value>,
    slot: usize,
    test: &Code,
    machine: &mut Machine,
) -> EvalResult<Vec<Value>> {
    let mut kept = Vec::new();
    for value in values {
        match machine.with(slot, value.clone(), test)? {
            Value::Bool(true) => kept.push(value.clone()),
            Value::Bool(false) => {}
            other => return mismatch("a Boolean", &other),
        }
    }
    Ok(kept)
}
