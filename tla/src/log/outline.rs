//! Reads JSON as a member of a set that may be infinite. The structure of the set says whether an array is a set or a sequence, and
//! whether a string is a model value.
use std::iter;

use serde_json::Value as Json;

use crate::{
    eval::{Code, EvalResult, Machine, undefined},
    expr::{Expr, ImplicitSet, Shape},
    json::{
        read::{Form, entries},
        stands_for,
    },
    value::{Value, View},
};

/// Each ambiguous part of a value multiplies the number of its readings.
const MAX_READINGS: usize = 10_000;

/// The structure of a set without its ranges and filters. The outline may have more members, so a test of membership must follow.
pub(super) enum Outline {
    /// The index of a set that has to be computed.
    Listed(usize),
    Numbers,
    Strings,
    Union(Box<[Outline; 2]>),
    Subsets(Box<Outline>),
    Sequences(Box<Outline>),
    /// The index of the domain, and the outline of the range.
    Functions(usize, Box<Outline>),
    /// Records or tuples: the set of keys, and an outline for each key.
    Fields(Value, Vec<Outline>),
}

impl Outline {
    /// Adds the sets that have to be computed to `listed`.
    pub(super) fn of(set: &Expr, listed: &mut Vec<Expr>) -> Outline {
        match set.unshared() {
            Expr::Union(one, other) => Outline::Union([one, other].map(|it| Outline::of(it, listed)).into()),
            Expr::SetFilter(_, base, _) | Expr::SetMinus(base, _) | Expr::Intersect(base, _) => {
                Outline::of(base, listed)
            }
            Expr::Implicit(_, implicit) => match &**implicit {
                ImplicitSet::All(Shape::String) => Outline::Strings,
                ImplicitSet::All(_) | ImplicitSet::Range(..) => Outline::Numbers,
                ImplicitSet::Subsets(base) => Outline::Subsets(Outline::of(base, listed).into()),
                ImplicitSet::Sequences(base) => Outline::Sequences(Outline::of(base, listed).into()),
                ImplicitSet::Functions(keys, range) => {
                    listed.push(keys.clone());
                    Outline::Functions(listed.len() - 1, Outline::of(range, listed).into())
                }
                ImplicitSet::Tuples(sets) => {
                    Outline::of_fields((1..).map(Value::int).zip(sets).collect(), listed)
                }
                ImplicitSet::Records(fields) => Outline::of_fields(
                    fields.iter().map(|(name, it)| (Value::string(name), it)).collect(),
                    listed,
                ),
            },
            _ => {
                listed.push(set.clone());
                Outline::Listed(listed.len() - 1)
            }
        }
    }

    fn of_fields(mut fields: Vec<(Value, &Expr)>, listed: &mut Vec<Expr>) -> Outline {
        fields.sort_by(|one, other| one.0.cmp(&other.0));
        let (keys, outlines) = fields.into_iter().map(|(key, it)| (key, Outline::of(it, listed))).unzip();
        Outline::Fields(Value::sorted_set(keys), outlines)
    }

    /// Returns the members that the JSON may stand for.
    pub(super) fn readings(&self, json: &Json, listed: &[Code], m: &mut Machine) -> EvalResult<Vec<Value>> {
        let functions = |keys: &Value, ranges: &mut dyn Iterator<Item = &Outline>, m: &mut Machine| {
            let Some(all) = entries(json, keys.items()) else { return Ok(Vec::new()) };
            Ok(rows(ranges.zip(all), listed, m)?.into_iter().map(|row| Value::function(keys, row)).collect())
        };
        let indices = |count: usize| Value::sorted_set((1..=count as i64).map(Value::int).collect());
        match (self, Form::of(json)) {
            (Outline::Listed(index), _) => Ok(members(json, finite_set(&listed[*index], m)?.items())),
            (Outline::Numbers, Form::Int(number)) => Ok(vec![Value::int(number)]),
            (Outline::Strings, Form::Text(text)) => Ok(vec![Value::string(text)]),
            (Outline::Union(both), _) => {
                let all = [both[0].readings(json, listed, m)?, both[1].readings(json, listed, m)?];
                Ok(Value::set(all.concat()).items().to_vec())
            }
            (Outline::Subsets(base), Form::Array(all) | Form::Set(all)) => {
                Ok(rows(iter::repeat(&**base).zip(all), listed, m)?.into_iter().map(Value::set).collect())
            }
            (Outline::Sequences(base), Form::Array(all) | Form::Tuple(all) | Form::Map(all)) => {
                functions(&indices(all.len()), &mut iter::repeat(&**base), m)
            }
            (Outline::Sequences(base), Form::Object(all)) => {
                functions(&indices(all.len()), &mut iter::repeat(&**base), m)
            }
            (Outline::Functions(keys, range), _) => {
                functions(&finite_set(&listed[*keys], m)?, &mut iter::repeat(&**range), m)
            }
            (Outline::Fields(keys, ranges), _) => functions(keys, &mut ranges.iter(), m),
            _ => Ok(Vec::new()),
        }
    }
}

fn finite_set(code: &Code, m: &mut Machine) -> EvalResult<Value> {
    let set = code.run(m)?;
    if matches!(set.view(), View::Set(_)) { Ok(set) } else { undefined(format!("{set} is not a set")) }
}

fn members(json: &Json, elements: &[Value]) -> Vec<Value> {
    let atoms = match Form::of(json) {
        Form::Int(number) => vec![Value::int(number)],
        Form::Text(text) => vec![Value::string(text), Value::model(text)],
        _ => return elements.iter().filter(|it| stands_for(json, it)).cloned().collect(),
    };
    atoms.iter().filter_map(|it| Some(elements[it.position_in(elements)?].clone())).collect()
}

/// Returns each combination of one reading for each part.
fn rows<'a, 'j>(
    parts: impl Iterator<Item = (&'a Outline, &'j Json)>,
    listed: &[Code],
    m: &mut Machine,
) -> EvalResult<Vec<Vec<Value>>> {
    let mut rows = vec![Vec::new()];
    for (outline, json) in parts {
        match &outline.readings(json, listed, m)?[..] {
            [only] => rows.iter_mut().for_each(|row| row.push(only.clone())),
            all if all.len() * rows.len() > MAX_READINGS => {
                return undefined(
                    "a logged value has too many readings; write it with `#set` and `#tup`".into(),
                );
            }
            all => {
                rows =
                    rows.iter().flat_map(|row| all.chunks(1).map(|last| [&row[..], last].concat())).collect()
            }
        }
    }
    Ok(rows)
}
