//! The marks of a CRDT that is written as a list of pairs.
use alloc::vec::Vec;
use core::{fmt, marker::PhantomData};

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{Error, SeqAccess, Visitor, value::SeqAccessDeserializer},
};

use super::{BEFORE_LIST, Digest, differs};

/// In a binary format, a list with elements is the tuple of [`BEFORE_LIST`], the list and its digest.
pub(crate) struct MarkedList<K, V>(pub(crate) Vec<(K, V)>);

impl<K: Serialize, V: Serialize> Serialize for MarkedList<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let MarkedList(pairs) = self;
        if serializer.is_human_readable() || pairs.is_empty() {
            return pairs.serialize(serializer);
        }
        (BEFORE_LIST, pairs, Digest::of(pairs)).serialize(serializer)
    }
}

impl<'de, K, V> Deserialize<'de> for MarkedList<K, V>
where
    K: Serialize + Deserialize<'de>,
    V: Serialize + Deserialize<'de>,
{
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let is_binary = !deserializer.is_human_readable();
        let visitor = ListVisitor { is_binary, pair: PhantomData };
        let pairs = if is_binary {
            // A positional format then hands over the length of an unmarked list as the first element.
            deserializer.deserialize_tuple(usize::MAX, visitor)?
        } else {
            deserializer.deserialize_seq(visitor)?
        };
        Ok(MarkedList(pairs))
    }
}

struct ListVisitor<T> {
    is_binary: bool,
    pair: PhantomData<T>,
}

impl<'de, T: Serialize + Deserialize<'de>> Visitor<'de> for ListVisitor<T> {
    type Value = Vec<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<Vec<T>, A::Error> {
        if self.is_binary && parts.size_hint().is_none_or(|count| count == usize::MAX) {
            return read_by_position(parts);
        }

        let mut pairs = Vec::new();
        if parts.size_hint() == Some(3) {
            match next(&mut parts)? {
                MarkOrPair(Some(pair)) => pairs.push(pair),
                MarkOrPair(None) => {
                    let pairs = next(&mut parts)?;
                    let _digest: u32 = next(&mut parts)?;
                    return Ok(pairs);
                }
            }
        }
        while let Some(pair) = parts.next_element()? {
            pairs.push(pair);
        }
        Ok(pairs)
    }
}

fn read_by_position<'de, T, A>(mut parts: A) -> Result<Vec<T>, A::Error>
where
    T: Serialize + Deserialize<'de>,
    A: SeqAccess<'de>,
{
    let length: u64 = next(&mut parts)?;
    if length != BEFORE_LIST {
        return (0..length).map(|_| next(&mut parts)).collect();
    }

    let pairs = next(&mut parts)?;
    if parts.next_element()? != Some(Digest::of(&pairs)) {
        return Err(differs());
    }
    Ok(pairs)
}

fn next<'de, T: Deserialize<'de>, A: SeqAccess<'de>>(parts: &mut A) -> Result<T, A::Error> {
    parts.next_element()?.ok_or_else(differs)
}

/// The first of three elements, in a format that says of which kind each value is. `None` is the mark.
struct MarkOrPair<T>(Option<T>);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for MarkOrPair<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(MarkOrPair(None))
    }
}

impl<'de, T: Deserialize<'de>> Visitor<'de> for MarkOrPair<T> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a pair")
    }
    fn visit_u64<E: Error>(self, mark: u64) -> Result<Self, E> {
        if mark == BEFORE_LIST { Ok(self) } else { Err(differs()) }
    }
    fn visit_seq<A: SeqAccess<'de>>(self, halves: A) -> Result<Self, A::Error> {
        Ok(MarkOrPair(Some(T::deserialize(SeqAccessDeserializer::new(halves))?)))
    }
}
