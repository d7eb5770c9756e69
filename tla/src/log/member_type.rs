//! Decodes a JSON value from a program's log as a member of a TLA+ set that may be infinite.
//!
//! The `MemberType` of the set says whether an array is a set or a sequence, and whether a string is a model
//! value. If it allows both, the JSON has several decodings.
//!
//! ```text
//! [1, 2] as a member of SUBSET Nat                   {1, 2}
//! [1, 2] as a member of Seq(Nat)                     <<1, 2>>
//! [1, 2] as a member of Seq(Nat) \cup SUBSET Nat     both
//! ```
use std::iter;

use serde_json::{Map, Value as Json};

use super::line::{Comparison, LogLine};
use crate::{
    eval::{Code, EvalResult, Machine, undefined},
    expr::{Expr, ImplicitSet, Shape},
    json::read::{Form, entries, member},
    value::{Value, View},
};

/// Each ambiguous part of a value multiplies the number of its decodings.
const MAX_DECODINGS: usize = 10_000;
/// In a larger set, a quick test rules out most records before they are compared.
const MAX_UNFILTERED: usize = 8;

/// The structure of a set without its ranges and filters. The type may have more values, so a test of
/// membership must follow.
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
    /// Derives the type from the expression of a set. Subexpressions that have to be evaluated are appended
    /// to `explicit_sets`.
    pub(super) fn of(set: &Expr, explicit_sets: &mut Vec<Expr>) -> MemberType {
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
}

pub(super) struct Decoder<'a> {
    line: &'a LogLine,
    /// The compiled expressions that [`MemberType::of`] collected.
    explicit_sets: &'a [Code],
    machine: &'a mut Machine,
    /// Whether an object has left out keys.
    is_incomplete: bool,
}

impl<'a> Decoder<'a> {
    /// Returns the members that JSON of a line may stand for. `sets` has the explicit sets of the type, and
    /// last the whole set.
    pub(super) fn members(
        member_type: &MemberType,
        json: &Json,
        line: &'a LogLine,
        sets: &'a [Code],
        machine: &'a mut Machine,
    ) -> EvalResult<Vec<Value>> {
        let mut decoder = Decoder { line, explicit_sets: sets, machine, is_incomplete: false };
        let members = decoder.decode(member_type, json)?;
        if decoder.is_incomplete { decoder.matching_elements(json, sets.len() - 1) } else { Ok(members) }
    }

    fn decode(&mut self, member_type: &MemberType, json: &Json) -> EvalResult<Vec<Value>> {
        let sequence_domain = |count: usize| Value::sorted_set((1..=count as i64).map(Value::int).collect());
        // Besides plain JSON, `Form` recognises the tagged objects `#set`, `#tup` and `#map` of the Informal
        // Trace Format.
        match (member_type, Form::of(json)) {
            (MemberType::Explicit(index), _) => self.matching_elements(json, *index),
            (MemberType::Numbers, Form::Int(number)) => Ok(vec![Value::int(number)]),
            (MemberType::Strings, Form::Text(text)) => Ok(vec![Value::string(text)]),
            (MemberType::Union(both), _) => {
                let decodings = [self.decode(&both[0], json)?, self.decode(&both[1], json)?];
                Ok(Value::set(decodings.concat()).items().to_vec())
            }
            (_, Form::Text(text))
                if self.is_diagnostic()
                    && let Ok(inner) = serde_json::from_str(text) =>
            {
                self.decode(member_type, &inner)
            }
            (_, Form::Null) if !self.line.is_strict() => self.decode(member_type, &Json::Array(Vec::new())),
            (MemberType::Subsets(base), Form::Array(items) | Form::Set(items)) => {
                Ok(self.combinations(iter::repeat(&**base).zip(items))?.into_iter().map(Value::set).collect())
            }
            (MemberType::Sequences(base), Form::Array(items) | Form::Tuple(items) | Form::Map(items)) => {
                self.functions(json, &sequence_domain(items.len()), &mut iter::repeat(&**base))
            }
            (MemberType::Sequences(base), Form::Object(items)) => {
                self.functions(json, &sequence_domain(items.len()), &mut iter::repeat(&**base))
            }
            (MemberType::Functions(keys, range), _) => {
                let keys = self.finite_set(*keys)?;
                self.functions(json, &keys, &mut iter::repeat(&**range))
            }
            (MemberType::Fields(keys, ranges), _) => self.functions(json, keys, &mut ranges.iter()),
            _ => Ok(Vec::new()),
        }
    }

    fn is_diagnostic(&self) -> bool {
        matches!(self.line.comparison, Comparison::Diagnostic(_))
    }

    /// Decodes a function with these keys, each of which has a type in `ranges`.
    fn functions(
        &mut self,
        json: &Json,
        keys: &Value,
        ranges: &mut dyn Iterator<Item = &MemberType>,
    ) -> EvalResult<Vec<Value>> {
        let parts: Vec<_> = match (entries(json, keys.items()), Form::of(json)) {
            (Some(json_by_key), _) => ranges.zip(json_by_key).collect(),
            (None, Form::Object(members)) if !self.line.is_strict() => {
                let logged =
                    ranges.zip(keys.items()).filter_map(|(range, key)| Some((range, member(members, key)?)));
                let logged: Vec<_> = logged.collect();
                if logged.len() < members.len() && !self.is_diagnostic() {
                    return Ok(Vec::new());
                }
                logged
            }
            // A diagnosis must see the members themselves, to recognise one entry of a function.
            _ if self.is_diagnostic() => Vec::new(),
            _ => return Ok(Vec::new()),
        };

        let rows = self.combinations(parts.iter().copied())?;
        if parts.len() < keys.items().len() {
            self.is_incomplete |= !rows.is_empty();
            return Ok(Vec::new());
        }
        Ok(rows.into_iter().map(|row| Value::function(keys, row)).collect())
    }

    /// Evaluates an explicit set, and returns an evaluation error unless the result is a set.
    fn finite_set(&mut self, index: usize) -> EvalResult<Value> {
        let set = self.explicit_sets[index].run(self.machine)?;
        if matches!(set.view(), View::Set(_)) { Ok(set) } else { undefined(format!("{set} is not a set")) }
    }

    fn matching_elements(&mut self, json: &Json, set: usize) -> EvalResult<Vec<Value>> {
        let set = self.finite_set(set)?;
        let elements = set.items();
        let atoms = match Form::of(json) {
            Form::Int(number) if !self.is_diagnostic() => vec![Value::int(number)],
            Form::Object(members) if !self.is_diagnostic() && elements.len() > MAX_UNFILTERED => {
                let candidates = elements.iter().filter(may_have_fields(members));
                return Ok(candidates
                    .filter(|element| self.line.fits(json, element, None))
                    .cloned()
                    .collect());
            }
            Form::Text(text) if !self.is_diagnostic() => vec![Value::string(text), Value::model(text)],
            _ => {
                return Ok(elements
                    .iter()
                    .filter(|element| self.line.fits(json, element, None))
                    .cloned()
                    .collect());
            }
        };
        Ok(atoms.iter().filter_map(|atom| Some(elements[atom.position_in(elements)?].clone())).collect())
    }

    /// Returns each combination of one decoding for each part.
    fn combinations<'t, 'j>(
        &mut self,
        parts: impl Iterator<Item = (&'t MemberType, &'j Json)>,
    ) -> EvalResult<Vec<Vec<Value>>> {
        let mut rows = vec![Vec::new()];
        for (member_type, json) in parts {
            match &self.decode(member_type, json)?[..] {
                [only] => {
                    for row in &mut rows {
                        row.push(only.clone());
                    }
                }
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
}

/// Returns a test that fails for a record in which one of the object's numbers or strings differs. It
/// compares only digests.
fn may_have_fields(members: &Map<String, Json>) -> impl Fn(&&Value) -> bool {
    let mut fields = Vec::new();
    for (name, json) in members {
        let key = Value::string(name).digest();
        match Form::of(json) {
            // A number usually tells more messages apart, so it is tested first.
            Form::Int(number) => fields.insert(0, (key, [Value::int(number).digest(); 2])),
            Form::Text(text) => {
                fields.push((key, [Value::string(text).digest(), Value::model(text).digest()]))
            }
            _ => {}
        }
    }

    move |element| {
        let View::Function(keys, values) = element.view() else { return true };
        fields.iter().all(|(key, allowed)| {
            let index = keys.items().iter().position(|known| known.digest() == *key);
            index.is_none_or(|index| allowed.contains(&values[index].digest()))
        })
    }
}
