//! Type inference by unification, which shows that a model never compares values of different types. These types are called kinds.
//!
//! TLC stops with an error at `1 = "one"` or `{1, {2}}`, and the engine would go on. A model value may be compared with anything, so
//! its kind stays unknown. Where the inference fails, the search checks each comparison instead, which is slower.
use std::{collections::BTreeMap, mem};

use super::{SpecError, lower::Lowering};
use crate::expr::Literal;

/// A type variable: an index into the union-find table `Kinds`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Kind(usize);

impl Kind {
    pub(super) const BOOLEAN: Kind = Kind(0);
    pub(super) const NUMBER: Kind = Kind(1);
    pub(super) const TEXT: Kind = Kind(2);
}

/// The facts that are known about a type variable so far.
#[derive(Clone)]
enum Shape {
    Unknown,
    UnifiedWith(Kind),
    Scalar,
    Set(Kind),
    /// A function, record or tuple. While all keys are literals, each of the `fields` has its own kind. Once a computed key is used, all
    /// fields share the kind `value`.
    Function {
        key: Kind,
        value: Option<Kind>,
        fields: BTreeMap<Literal, Kind>,
    },
}

pub(super) struct Kinds {
    shapes: Vec<Shape>,
}

impl Kinds {
    pub(super) fn new() -> Kinds {
        // The first three entries are `Kind::BOOLEAN`, `Kind::NUMBER` and `Kind::TEXT`.
        Kinds { shapes: vec![Shape::Scalar; 3] }
    }

    pub(super) fn unknown(&mut self) -> Kind {
        self.add(Shape::Unknown)
    }

    pub(super) fn set(&mut self, element: Kind) -> Kind {
        self.add(Shape::Set(element))
    }

    pub(super) fn function(&mut self, key: Kind, value: Kind) -> Kind {
        self.add(Shape::Function { key, value: Some(value), fields: BTreeMap::new() })
    }

    pub(super) fn fields(&mut self, key: Kind, fields: impl IntoIterator<Item = (Literal, Kind)>) -> Kind {
        self.add(Shape::Function { key, value: None, fields: fields.into_iter().collect() })
    }

    pub(super) fn tuple(&mut self, items: &[Kind]) -> Kind {
        // `<<>>` is also the empty function of any domain.
        let key = if items.is_empty() { self.unknown() } else { Kind::NUMBER };
        self.fields(key, (1..).map(Literal::Int).zip(items.iter().copied()))
    }

    /// Unifies two kinds. Returns false if they conflict.
    pub(super) fn unify(&mut self, one: Kind, other: Kind) -> bool {
        let mut pairs = vec![(one, other)];
        while let Some((one, other)) = pairs.pop() {
            let one = self.root(one);
            let other = self.root(other);
            match (&self.shapes[one.0], &self.shapes[other.0]) {
                _ if one == other => continue,
                (Shape::Unknown, _) => {}
                (_, Shape::Unknown) => {
                    self.shapes[other.0] = Shape::UnifiedWith(one);
                    continue;
                }
                (Shape::Set(a), Shape::Set(b)) => pairs.push((*a, *b)),
                (Shape::Function { .. }, Shape::Function { .. }) => {}
                _ => return false,
            }
            let merged = mem::replace(&mut self.shapes[one.0], Shape::UnifiedWith(other));
            if let (
                Shape::Function { key: merged_key, value: merged_value, fields: merged_fields },
                Shape::Function { key, value, fields },
            ) = (merged, &mut self.shapes[other.0])
            {
                pairs.push((merged_key, *key));
                pairs.extend(merged_value.map(|kind| (kind, *value.get_or_insert(kind))));
                pairs.extend(
                    merged_fields.into_iter().map(|(name, kind)| (kind, *fields.entry(name).or_insert(kind))),
                );
                // A computed key may select any field, so all fields must have the same kind.
                if let Some(value) = *value {
                    pairs.extend(mem::take(fields).into_values().map(|field| (field, value)));
                }
            }
        }
        true
    }

    pub(super) fn is(&self, kind: Kind, scalar: Kind) -> bool {
        self.root(kind) == scalar
    }

    fn root(&self, mut kind: Kind) -> Kind {
        while let Shape::UnifiedWith(other) = self.shapes[kind.0] {
            kind = other;
        }
        kind
    }

    fn add(&mut self, shape: Shape) -> Kind {
        self.shapes.push(shape);
        Kind(self.shapes.len() - 1)
    }
}

impl Lowering<'_> {
    /// Returns the kind of a value in the cfg.
    pub(super) fn kind_of(&mut self, value: &Literal) -> Result<Kind, SpecError> {
        Ok(match value {
            Literal::Bool(_) => Kind::BOOLEAN,
            Literal::Int(_) => Kind::NUMBER,
            Literal::Str(_) => Kind::TEXT,
            Literal::Set(elements) => {
                let element_kind = self.kinds.unknown();
                for element in elements.iter() {
                    let kind = self.kind_of(element)?;
                    if !self.kinds.unify(kind, element_kind) && self.purpose.is_model_check() {
                        return Err(self.at.unsupported("a set in the cfg with values of different kinds"));
                    }
                }
                self.kinds.set(element_kind)
            }
            _ => self.kinds.unknown(),
        })
    }

    /// Unifies two kinds, and turns the run-time checks on if they conflict. Trace validation needs none, nor does a line of the bundled
    /// specs, which TLC is known to accept.
    pub(super) fn unify(&mut self, one: Kind, other: Kind) {
        if !self.kinds.unify(one, other) && self.purpose.is_model_check() && !self.mixes_kinds {
            self.mixes_kinds = !self.is_bundled_line();
        }
    }
}
