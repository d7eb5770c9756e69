//! Which part of the interval a process owns (`i` in the paper).
//!
//! Names in parentheses are those of Almeida, Baquero and Fonte (2008).
use alloc::{boxed::Box, vec::Vec};

use crate::{DecodeError, encoding::Reader};

/// Owns nothing, all of the interval, or a separate id in each half. In normal form, the halves are never
/// both `None` or both `All`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum Id {
    #[default]
    None,
    All,
    Halves(Box<(Id, Id)>),
}

impl Id {
    fn halves(left: Id, right: Id) -> Id {
        match (left, right) {
            (Id::None, Id::None) => Id::None,
            (Id::All, Id::All) => Id::All,
            (left, right) => Id::Halves(Box::new((left, right))),
        }
    }

    /// Splits this id into two disjoint ones (`split` in the paper).
    pub(super) fn split(self) -> (Id, Id) {
        match self {
            Id::None => (Id::None, Id::None),
            Id::All => (Id::halves(Id::All, Id::None), Id::halves(Id::None, Id::All)),
            Id::Halves(halves) => match *halves {
                (Id::None, right) => {
                    let (kept, given) = right.split();
                    (Id::halves(Id::None, kept), Id::halves(Id::None, given))
                }
                (left, Id::None) => {
                    let (kept, given) = left.split();
                    (Id::halves(kept, Id::None), Id::halves(given, Id::None))
                }
                (left, right) => (Id::halves(left, Id::None), Id::halves(Id::None, right)),
            },
        }
    }

    /// Returns the union of two ids, or `None` if they overlap (`sum`).
    pub(super) fn sum(self, other: Id) -> Option<Id> {
        match (self, other) {
            (Id::None, id) | (id, Id::None) => Some(id),
            (Id::All, _) | (_, Id::All) => None,
            (Id::Halves(ours), Id::Halves(theirs)) => {
                Some(Id::halves(ours.0.sum(theirs.0)?, ours.1.sum(theirs.1)?))
            }
        }
    }

    pub(super) fn depth(&self) -> usize {
        match self {
            Id::None | Id::All => 0,
            Id::Halves(halves) => 1 + halves.0.depth().max(halves.1.depth()),
        }
    }

    pub(super) fn write(&self, out: &mut Vec<u8>) {
        match self {
            Id::None => out.push(0),
            Id::All => out.push(1),
            Id::Halves(halves) => {
                out.push(2);
                halves.0.write(out);
                halves.1.write(out);
            }
        }
    }

    /// Decodes an id of at most `depth` levels.
    pub(super) fn read(input: &mut Reader<'_>, depth: usize) -> Result<Id, DecodeError> {
        match input.byte()? {
            0 => Ok(Id::None),
            1 => Ok(Id::All),
            2 => {
                let depth = depth.checked_sub(1).ok_or(DecodeError::Malformed("a tree is too deep"))?;
                match Id::halves(Id::read(input, depth)?, Id::read(input, depth)?) {
                    halves @ Id::Halves(_) => Ok(halves),
                    _ => Err(DecodeError::Malformed("a tree is not in normal form")),
                }
            }
            _ => Err(DecodeError::Malformed("an id must be 0, 1 or two halves")),
        }
    }
}
