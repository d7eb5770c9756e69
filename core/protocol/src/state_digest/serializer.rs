//! The serializer that computes a state's digests. The digest of a collection is the sum of those of its
//! parts, so their order counts only where a part's index is mixed in.
use alloc::collections::BTreeSet;
use core::{any::type_name, fmt::Error, hash::Hasher};

use serde::{Serialize, Serializer, ser};

use crate::{Digest, mix64};

/// The collections whose order is not part of their value. Serde writes both sets and lists as sequences, so
/// only the type name tells them apart.
const SETS: [&str; 3] = ["::HashSet", "::BTreeSet", "::BinaryHeap"];

#[derive(Default)]
pub(super) struct Summary {
    /// Each path of fields and variants, combined with the kind of value there.
    pub(super) shape: BTreeSet<u64>,
    pub(super) bytes: u64,
}

/// The digests of one value. The default is that of `None`.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct Content {
    pub(super) unordered: u64,
    pub(super) ordered: u64,
}

impl Content {
    fn of(word: u64) -> Content {
        Content { unordered: word, ordered: word }
    }

    fn under(self, key: Content) -> Content {
        Content { unordered: pair(key.unordered, self.unordered), ordered: pair(key.ordered, self.ordered) }
    }
}

fn pair(first: u64, second: u64) -> u64 {
    mix64(mix64(first) ^ second)
}

fn digest_of(kind: Kind, bytes: &[u8]) -> u64 {
    let mut digest = Digest::new(kind as u64);
    digest.word(bytes.len() as u64);
    digest.write(bytes);
    digest.finish()
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Unit,
    Bool,
    Integer,
    Float,
    Text,
    Bytes,
    List,
    Set,
    Tuple,
    Map,
    Struct,
}

pub(super) struct Digester<'a> {
    summary: &'a mut Summary,
    /// The digest of the names of the fields and variants around the value.
    path: u64,
}

type Digested = Result<Content, Error>;

impl<'a> Digester<'a> {
    pub(super) fn new(summary: &'a mut Summary) -> Self {
        Digester { summary, path: 0 }
    }

    fn leaf(self, kind: Kind, bytes: &[u8]) -> Digested {
        self.summary.shape.insert(pair(self.path, kind as u64));
        self.summary.bytes += bytes.len() as u64;
        Ok(Content::of(digest_of(kind, bytes)))
    }

    /// Begins a compound value. `variant` is empty outside an enum.
    fn begin(self, kind: Kind, variant: &str) -> Result<Parts<'a>, Error> {
        let name = digest_of(Kind::Text, variant.as_bytes());
        let path = pair(pair(self.path, name), kind as u64);
        self.summary.shape.insert(path);
        Ok(Parts {
            summary: self.summary,
            path,
            kind,
            sum: Content::of(name),
            count: 0,
            key: Content::default(),
        })
    }
}

/// A compound value whose parts are being added up.
pub(super) struct Parts<'a> {
    summary: &'a mut Summary,
    path: u64,
    kind: Kind,
    sum: Content,
    count: u64,
    /// The key of the next value of a map or a struct.
    key: Content,
}

impl Parts<'_> {
    fn add<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        // Mixing in a key makes the sum depend on each part's position or name. A list's index goes only into
        // the ordered digest, and the parts of a set all have the same key.
        let key = match self.kind {
            Kind::Tuple => Content::of(self.count),
            Kind::List => Content { unordered: 0, ordered: self.count },
            _ => self.key,
        };
        let is_field = matches!(self.kind, Kind::Struct | Kind::Tuple);
        let path = if is_field { pair(self.path, key.unordered) } else { self.path };
        self.count += 1;

        let content = value.serialize(Digester { summary: self.summary, path })?;

        // A field that is `None` counts as absent, so that an upgrade may add one.
        if self.kind != Kind::Struct || content != Content::default() {
            let part = content.under(key);
            self.sum.unordered = self.sum.unordered.wrapping_add(part.unordered);
            self.sum.ordered = self.sum.ordered.wrapping_add(part.ordered);
        }
        Ok(())
    }
}

/// A number has the same digest at each width, because an upgrade may widen it.
macro_rules! numbers {
    ($kind:ident as $widest:ty: $($method:ident($number:ty))*) => {$(
        fn $method(self, number: $number) -> Digested {
            let bytes = (number as $widest).to_le_bytes();
            let length = bytes.iter().rposition(|byte| *byte != 0).unwrap_or(0) + 1;
            self.leaf(Kind::$kind, &bytes[..length])
        }
    )*};
}

impl<'a> Serializer for Digester<'a> {
    type Ok = Content;
    type Error = Error;
    type SerializeSeq = Parts<'a>;
    type SerializeTuple = Parts<'a>;
    type SerializeTupleStruct = Parts<'a>;
    type SerializeTupleVariant = Parts<'a>;
    type SerializeMap = Parts<'a>;
    type SerializeStruct = Parts<'a>;
    type SerializeStructVariant = Parts<'a>;

    numbers!(Bool as u8: serialize_bool(bool));
    numbers!(Integer as i128: serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64) serialize_i128(i128));
    numbers!(Integer as u128: serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64) serialize_u128(u128));

    /// The same JSON decodes to different numbers as an `f32` and as an `f64`, so the width is part of the
    /// shape.
    fn serialize_f32(self, number: f32) -> Digested {
        Digester { path: pair(self.path, 32), ..self }.serialize_f64(number.into())
    }

    /// All NaNs count as one value, because their bits differ between processors.
    fn serialize_f64(self, number: f64) -> Digested {
        let bits = if number.is_nan() { u64::MAX } else { number.to_bits() };
        self.leaf(Kind::Float, &bits.to_le_bytes())
    }

    fn serialize_char(self, letter: char) -> Digested {
        self.serialize_str(letter.encode_utf8(&mut [0; 4]))
    }

    fn serialize_str(self, text: &str) -> Digested {
        self.leaf(Kind::Text, text.as_bytes())
    }

    fn serialize_bytes(self, bytes: &[u8]) -> Digested {
        self.leaf(Kind::Bytes, bytes)
    }

    fn serialize_none(self) -> Digested {
        Ok(Content::default())
    }

    /// `Some(x)` has the digest of `x`, because an upgrade may make a field optional. The exception is
    /// `Some(None)`, which must differ from `None`.
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Digested {
        let content = value.serialize(self)?;
        Ok(if content == Content::default() { Content::of(1) } else { content })
    }

    fn serialize_unit(self) -> Digested {
        self.leaf(Kind::Unit, &[])
    }

    fn serialize_unit_struct(self, _: &str) -> Digested {
        self.serialize_unit()
    }

    fn serialize_unit_variant(self, _: &str, _: u32, variant: &str) -> Digested {
        Ok(self.begin(Kind::Unit, variant)?.sum)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &str, value: &T) -> Digested {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &str,
        _: u32,
        variant: &str,
        value: &T,
    ) -> Digested {
        let mut parts = self.begin(Kind::Tuple, variant)?;
        parts.add(value)?;
        Ok(parts.sum)
    }

    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, items: I) -> Digested {
        let name = type_name::<I>().split('<').next().unwrap_or_default();
        let is_set = SETS.iter().any(|set| name.ends_with(set));

        let mut parts = self.begin(if is_set { Kind::Set } else { Kind::List }, "")?;
        for item in items {
            parts.add(&item)?;
        }
        Ok(parts.sum)
    }

    /// A sequence of an unknown type counts as a list, so the state's `Hash` decides whether its order
    /// matters.
    fn serialize_seq(self, _: Option<usize>) -> Result<Parts<'a>, Error> {
        self.begin(Kind::List, "")
    }

    fn serialize_tuple(self, _: usize) -> Result<Parts<'a>, Error> {
        self.begin(Kind::Tuple, "")
    }

    fn serialize_tuple_struct(self, _: &str, _: usize) -> Result<Parts<'a>, Error> {
        self.begin(Kind::Tuple, "")
    }

    fn serialize_tuple_variant(self, _: &str, _: u32, variant: &str, _: usize) -> Result<Parts<'a>, Error> {
        self.begin(Kind::Tuple, variant)
    }

    /// Serde writes a struct with a flattened field as a map of unknown length.
    fn serialize_map(self, length: Option<usize>) -> Result<Parts<'a>, Error> {
        self.begin(if length.is_some() { Kind::Map } else { Kind::Struct }, "")
    }

    fn serialize_struct(self, _: &str, _: usize) -> Result<Parts<'a>, Error> {
        self.begin(Kind::Struct, "")
    }

    fn serialize_struct_variant(self, _: &str, _: u32, variant: &str, _: usize) -> Result<Parts<'a>, Error> {
        self.begin(Kind::Struct, variant)
    }
}

macro_rules! compounds {
    ($($of:ident: $method:ident($($name:ident)?);)*) => {$(
        impl ser::$of for Parts<'_> {
            type Ok = Content;
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &'static str,)? value: &T) -> Result<(), Error> {
                $(self.key = Content::of(digest_of(Kind::Text, $name.as_bytes()));)?
                self.add(value)
            }

            fn end(self) -> Digested {
                Ok(self.sum)
            }
        }
    )*};
}

compounds! {
    SerializeSeq: serialize_element();
    SerializeTuple: serialize_element();
    SerializeTupleStruct: serialize_field();
    SerializeTupleVariant: serialize_field();
    SerializeStruct: serialize_field(name);
    SerializeStructVariant: serialize_field(name);
}

impl ser::SerializeMap for Parts<'_> {
    type Ok = Content;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        self.key = key.serialize(Digester { summary: self.summary, path: !self.path })?;
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.add(value)
    }

    fn end(self) -> Digested {
        Ok(self.sum)
    }
}
