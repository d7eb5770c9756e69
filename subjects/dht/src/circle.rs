//! The identifier space: a circle of 2⁶⁴ points.
use alloc::{vec, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::mix64;

use crate::Key;

/// The identifier of a node or of a key.
pub type Point = u64;

/// Hashes a key. The hash is a bijection, so two keys never share a point.
pub fn point_of(key: Key) -> Point {
    mix64(key)
}

/// Returns whether `x` lies clockwise after `from` and before `to`. Equal ends stand for the whole circle but
/// that point.
pub(crate) fn between(from: Point, x: Point, to: Point) -> bool {
    if from < to { from < x && x < to } else { from < x || x < to }
}

/// An arc that does not pass zero. Both ends belong to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Span {
    /// The lowest point of the arc.
    pub first: Point,
    /// The highest point, which must not be below `first`.
    pub last: Point,
}

impl Span {
    /// Returns whether the point lies in `first..=last`.
    pub fn contains(self, point: Point) -> bool {
        self.first <= point && point <= self.last
    }

    fn common(self, other: Span) -> Option<Span> {
        let first = self.first.max(other.first);
        let last = self.last.min(other.last);
        (first <= last).then_some(Span { first, last })
    }
}

/// A set of points. Its spans are sorted and do not touch, so equal sets compare as equal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Spans(Vec<Span>);

impl Spans {
    /// Returns the points after `from`, up to and including `to`. Equal ends stand for the whole circle.
    pub(crate) fn arc(from: Point, to: Point) -> Spans {
        let first = from.wrapping_add(1);
        if first <= to {
            return Spans(vec![Span { first, last: to }]);
        }
        let mut arc = Spans(vec![Span { first: 0, last: to }]);
        arc.insert(Span { first, last: Point::MAX });
        arc
    }

    /// Returns the spans in ascending order. An arc that passes zero appears as two.
    pub fn iter(&self) -> impl Iterator<Item = Span> {
        self.0.iter().copied()
    }

    /// Returns whether the set has no point at all.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether one of the spans has the point, counting both ends.
    pub fn contains(&self, point: Point) -> bool {
        self.iter().any(|span| span.contains(point))
    }

    /// Returns the first span that is in both sets.
    pub(crate) fn first_common(&self, other: &Spans) -> Option<Span> {
        self.iter().find_map(|mine| other.iter().find_map(|theirs| mine.common(theirs)))
    }

    pub(crate) fn insert(&mut self, span: Span) {
        self.0.push(span);
        self.0.sort_unstable();
        self.0.dedup_by(|later, earlier| {
            let touches = later.first <= earlier.last.saturating_add(1);
            if touches {
                earlier.last = earlier.last.max(later.last);
            }
            touches
        });
    }

    pub(crate) fn remove(&mut self, span: Span) {
        let below = span.first.checked_sub(1).map(|last| Span { first: 0, last });
        let above = span.last.checked_add(1).map(|first| Span { first, last: Point::MAX });
        let rest = |mine: Span| [below, above].into_iter().filter_map(move |side| mine.common(side?));
        self.0 = self.iter().flat_map(rest).collect();
    }
}
