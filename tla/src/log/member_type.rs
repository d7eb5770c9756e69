//! Decodes a JSON value from a program's log as a member of a TLA+ set that may be infinite.
//!
//! The `MemberType` of the set says whether an array is a set or a sequence, and whether a string is a model value. If it allows both, the
//! JSON has several decodings.
//!
//! ```text
//! [1, 2] as a member of SUBSET Nat                   {1, 2}
//! [1, 2] as a member of Seq(Nat)                     <<1, 2>>
//! [1, 2] as a member of Seq(Nat) \cup SUBSET Nat     both
//! ```
use std::iter;

use serde_json::Value as Json;

use crate::{
    eval::{Code, EvalResult, Machine, undefined},
    expr::{Expr, ImplicitSet, Shape},
    json::{
        json_matches,
        read::{Form, entries},
    },
    value::{Value, View},
};

/// Each ambiguous part of a value multiplies the number of its decodings.
const MAX_DECODINGS: usize = 10_000;

/// The structure of a set without its ranges and filters. The type may have more values, so a test of membership must follow.
pub(super) enum MemberType {
    /// A finite set that has to be evaluated, given by its index in `explicit_sets`.
    Explicit(usize),
    Numbers,
    Strings,
    Union(Box<[MemberType; 2]>),
    Subsets(Box<MemberType>),
    Sequences(Box<MemberType>),
    /// The index of the domain in `explicit_sets`, and the type of the range.
    Functions(usize, Box<MemberType>),
    /// Records or tuples: the set of keys, and a type for each key.
    Fields(Value, Vec<MemberType>),
}

impl MemberType {
    /// Derives the type from the expression of a set. Subexpressions that have to be evaluated are appended to `explicit_sets`.
    pub(super) fn of(set: &Expr, explicit_sets: &mut Vec<Expr>) -> MemberType {
        // `unshared` strips the wrappers that mark an expression for caching. An implicit set is given by a rule, as `Nat` or `a..b` is.
        match set.unshared() {
            Expr::Union(one, other) => {
                MemberType::Union([one, other].map(|it| MemberType::of(it, explicit_sets)).into())
            }
            Expr::SetFilter(_, base, _) | Expr::SetMinus(base, _) | Expr::Intersect(base, _) => {
                MemberType::of(base, explicit_sets)
            }
            Expr::Implicit(_, implicit) => match &**implicit {
                ImplicitSet::All(Shape::String) => MemberType::Strings,
                ImplicitSet::All(_) | ImplicitSet::Range(..) => MemberType::Numbers,
                ImplicitSet::Subsets(base) => MemberType::Subsets(MemberType::of(base, explicit_sets).into()),
                ImplicitSet::Sequences(base) => {
                    MemberType::Sequences(MemberType::of(base, explicit_sets).into())
                }
                ImplicitSet::Functions(keys, range) => {
                    explicit_sets.push(keys.clone());
                    MemberType::Functions(
                        explicit_sets.len() - 1,
                        MemberType::of(range, explicit_sets).into(),
                    )
                }
                ImplicitSet::Tuples(sets) => {
                    MemberType::of_fields((1..).map(Value::int).zip(sets).collect(), explicit_sets)
                }
                ImplicitSet::Records(fields) => MemberType::of_fields(
                    fields.iter().map(|(name, it)| (Value::string(name), it)).collect(),
                    explicit_sets,
                ),
            },
            _ => {
                explicit_sets.push(set.clone());
                MemberType::Explicit(explicit_sets.len() - 1)
            }
        }
    }

    fn of_fields(mut fields: Vec<(Value, &Expr)>, explicit_sets: &mut Vec<Expr>) -> MemberType {
        fields.sort_by(|one, other| one.0.cmp(&other.0));
        let (keys, member_types) =
            fields.into_iter().map(|(key, it)| (key, MemberType::of(it, explicit_sets))).unzip();
        MemberType::Fields(Value::sorted_set(keys), member_types)
    }

    /// Returns the members that the JSON may stand for. `explicit_sets` has the compiled code of the expressions that `of` collected, and
    /// `machine` evaluates it.
    pub(super) fn decode(
        &self,
        json: &Json,
        explicit_sets: &[Code],
        machine: &mut Machine,
    ) -> EvalResult<Vec<Value>> {
        let decode_functions =
            |keys: &Value, ranges: &mut dyn Iterator<Item = &MemberType>, machine: &mut Machine| {
                // There is no decoding unless the JSON is a function with exactly these keys.
                let Some(json_by_key) = entries(json, keys.items()) else { return Ok(Vec::new()) };
                Ok(combinations(ranges.zip(json_by_key), explicit_sets, machine)?
                    .into_iter()
                    .map(|row| Value::function(keys, row))
                    .collect())
            };
        let sequence_domain = |count: usize| Value::sorted_set((1..=count as i64).map(Value::int).collect());
        // Besides plain JSON, `Form` recognises the tagged objects `#set`, `#tup` and `#map` of the Informal Trace Format.
        match (self, Form::of(json)) {
            (MemberType::Explicit(index), _) => {
                Ok(matching_elements(json, finite_set(&explicit_sets[*index], machine)?.items()))
            }
            (MemberType::Numbers, Form::Int(number)) => Ok(vec![Value::int(number)]),
            (MemberType::Strings, Form::Text(text)) => Ok(vec![Value::string(text)]),
            (MemberType::Union(both), _) => {
                let decodings = [
                    both[0].decode(json, explicit_sets, machine)?,
                    both[1].decode(json, explicit_sets, machine)?,
                ];
                Ok(Value::set(decodings.concat()).items().to_vec())
            }
            (MemberType::Subsets(base), Form::Array(items) | Form::Set(items)) => {
                Ok(combinations(iter::repeat(&**base).zip(items), explicit_sets, machine)?
                    .into_iter()
                    .map(Value::set)
                    .collect())
            }
            (MemberType::Sequences(base), Form::Array(items) | Form::Tuple(items) | Form::Map(items)) => {
                decode_functions(&sequence_domain(items.len()), &mut iter::repeat(&**base), machine)
            }
            (MemberType::Sequences(base), Form::Object(items)) => {
                decode_functions(&sequence_domain(items.len()), &mut iter::repeat(&**base), machine)
            }
            (MemberType::Functions(keys, range), _) => decode_functions(
                &finite_set(&explicit_sets[*keys], machine)?,
                &mut iter::repeat(&**range),
                machine,
            ),
            (MemberType::Fields(keys, ranges), _) => decode_functions(keys, &mut ranges.iter(), machine),
            _ => Ok(Vec::new()),
        }
    }
}

/// Evaluates the code, and returns an evaluation error unless the result is a set.
fn finite_set(code: &Code, machine: &mut Machine) -> EvalResult<Value> {
    let set = code.run(machine)?;
    if matches!(set.view(), View::Set(_)) { Ok(set) } else { undefined(format!("{set} is not a set")) }
}

fn matching_elements(json: &Json, elements: &[Value]) -> Vec<Value> {
    let atoms = match Form::of(json) {
        Form::Int(number) => vec![Value::int(number)],
        Form::Text(text) => vec![Value::string(text), Value::model(text)],
        _ => return elements.iter().filter(|it| json_matches(json, it)).cloned().collect(),
    };
    atoms.iter().filter_map(|it| Some(elements[it.position_in(elements)?].clone())).collect()
}

/// Returns each combination of one decoding for each part.
fn combinations<'a, 'j>(
    parts: impl Iterator<Item = (&'a MemberType, &'j Json)>,
    explicit_sets: &[Code],
    machine: &mut Machine,
) -> EvalResult<Vec<Vec<Value>>> {
    let mut rows = vec![Vec::new()];
    for (member_type, json) in parts {
        match &member_type.decode(json, explicit_sets, machine)?[..] {
            [only] => rows.iter_mut().for_each(|row| row.push(only.clone())),
            decodings if decodings.len() * rows.len() > MAX_DECODINGS => {
                return undefined(
                    "a logged value has too many readings; write it with `#set` and `#tup`".into(),
                );
            }
            decodings => {
                rows = rows
                    .iter()
                    .flat_map(|row| decodings.chunks(1).map(|last| [&row[..], last].concat()))
                    .collect()
            }
        }
    }
    Ok(rows)
}
