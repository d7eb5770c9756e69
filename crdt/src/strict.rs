//! Refuses input from a newer program if reading it would drop data.
//!
//! Serde skips a field that a struct does not have. The causal context would still have the field's dots,
//! which means "removed", so the reader would erase the field at every replica. The wrapper here passes each
//! call on to the format, except the call that skips a value. It keeps track of its [`Position`], because an
//! empty list is no data in a CRDT, but may be data in a value that the CRDT stores.
//! Where serde drops data without that call, `tally.rs` finds it.
use alloc::{string::String, vec::Vec};
use core::fmt;

use serde::{
    Serialize,
    de::{
        Deserialize, DeserializeSeed, Deserializer, EnumAccess, Error, IgnoredAny, MapAccess, SeqAccess,
        VariantAccess, Visitor,
    },
};

use crate::marks;

mod single;
use single::Single;

mod tally;
use tally::Tally;

/// Deserializes a CRDT, and refuses it if a field that its type does not know holds data, or if an `f32` would
/// round a number.
///
/// | an unknown field of | passes if it is |
/// |---|---|
/// | a struct of CRDTs | a CRDT before its first update: `null`, an empty list, or a struct of these |
/// | a stored value, such as a key, an element or the value of a register | `null` |
///
/// All that is inside an `Option`, a tuple or a collection counts as a stored value, except the values of an
/// [`ObservedRemoveMap`](crate::ObservedRemoveMap).
///
/// Every type of this crate is read in this way, and so are a `saved` [`lattice!`](crate::lattice!) and the
/// document of a [`Replica`](crate::replica::Replica). For a hand-written [`Lattice`](crate::Lattice) or a
/// `BTreeSet`, name this function in `#[serde(deserialize_with = "…")]`.
///
/// # Limits
///
/// * A positional format, such as postcard, has no field names. The types of this crate and a `saved`
///   `lattice!` compare a digest there instead, which this function cannot add to a type of yours.
/// * A `null` is dropped, so a new `Option` must have the default `None`.
/// * A hand-written `Lattice` is taken for a struct of CRDTs, so an unknown empty list passes.
/// * A new field that is a tuple struct is refused even while it is empty.
/// * A flattened, untagged or internally tagged type must write again all that it reads. So it refuses data
///   that it takes through an `alias`, or would leave out by `skip_serializing_if`.
///
/// # Errors
/// The format's errors, and one that names the unknown field or variant, or the number.
pub fn deserialize_strictly<'de, T: Serialize + Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<T, D::Error> {
    let mut tally = Tally::default();
    tally.is_text = deserializer.is_human_readable();
    let value = T::deserialize(Strict::new(deserializer, &mut tally))?;
    tally.check_output(&value)?;
    Ok(value)
}

fn would_lose<E: Error>(name: &str) -> E {
    E::custom(format_args!("unknown field `{name}` holds data that this version of the program would lose"))
}

/// A value that is read by [`deserialize_strictly`].
#[derive(Serialize, serde::Deserialize)]
#[serde(transparent, bound(deserialize = "T: Serialize + Deserialize<'de>"))]
pub(crate) struct Checked<T>(#[serde(deserialize_with = "deserialize_strictly")] pub(crate) T);

/// Deserializes a list of CRDTs, each as [`deserialize_strictly`] does.
pub(crate) fn deserialize_each_strictly<'de, T: Serialize + Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<T>, D::Error> {
    let list = Vec::<Checked<T>>::deserialize(deserializer)?;
    Ok(list.into_iter().map(|Checked(crdt)| crdt).collect())
}

/// The part of a document that is being read. A CRDT keeps its values in lists and options, so these begin a
/// stored value. Only the list of a map leads to further CRDTs.
#[derive(Clone, Copy, PartialEq)]
enum Position {
    Crdt,
    /// The list of the entries of an `ObservedRemoveMap`.
    Entries,
    /// A pair in that list.
    Entry,
    /// The first half of that pair. The second half is a CRDT.
    Key,
    Value,
}

impl Position {
    fn in_struct(self) -> Position {
        if self == Position::Crdt { Position::Crdt } else { Position::Value }
    }

    fn in_newtype(self, name: Name) -> Position {
        if self == Position::Crdt && name == "ObservedRemoveMap" {
            Position::Entries
        } else {
            self.in_struct()
        }
    }

    fn in_list(self) -> Position {
        if self == Position::Entries { Position::Entry } else { Position::Value }
    }

    fn in_tuple(self) -> Position {
        if self == Position::Entry { Position::Key } else { Position::Value }
    }

    fn in_other(self) -> Position {
        Position::Value
    }
}

type Name = &'static str;

/// A request says how much the type knows about the value that it asks for.
#[derive(Clone, Copy, PartialEq)]
enum Request {
    /// The type knows these fields or variants, and skips any other field openly.
    Typed(&'static [Name]),
    /// The type takes any key, as a struct with a flattened field does.
    Map,
    /// Serde buffers the value, and later drops from it what it likes.
    Any,
}

/// Wraps a deserializer, or any object that serde hands on while it reads.
struct Strict<'a, T> {
    inner: T,
    position: Position,
    request: Request,
    tally: &'a mut Tally,
}

impl<'a, T> Strict<'a, T> {
    fn new(inner: T, tally: &'a mut Tally) -> Self {
        Strict { inner, position: Position::Crdt, request: Request::Typed(&[]), tally }
    }
}

/// Wraps another object, at the position of a wrapper.
macro_rules! around {
    ($inner:expr, $at:ident) => {
        Strict { inner: $inner, position: $at.position, request: $at.request, tally: $at.tally }
    };
}

/// Defines methods that pass the call on. `$inside` gives the position of what they read.
macro_rules! forward_to_deserializer {
    ($inside:path, $request:expr => $($method:ident($($argument:ident: $type:ty),*))*) => {$(
        fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, D::Error> {
            let position = $inside(self.position);
            let visitor = Strict { inner: visitor, position, request: $request, tally: self.tally };
            self.inner.$method($($argument,)* visitor)
        }
    )*};
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Strict<'_, D> {
    type Error = D::Error;

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        if self.tally.is_of_output {
            return self.deserialize_any(visitor);
        }
        if marks::NAMES.contains(&self.tally.last_text.as_str()) {
            return self.inner.deserialize_ignored_any(visitor);
        }

        let is_empty = if self.position == Position::Crdt {
            EmptyCrdt.deserialize(self.inner).is_ok()
        } else {
            matches!(Option::<IgnoredAny>::deserialize(self.inner), Ok(None))
        };
        if !is_empty {
            return Err(would_lose(&self.tally.last_text));
        }
        visitor.visit_unit()
    }

    fn is_human_readable(&self) -> bool {
        self.inner.is_human_readable()
    }

    fn deserialize_f32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.tally.note_value();
        let visitor = Single { inner: visitor, is_text: self.tally.is_text };
        // A parser that is asked for an `f32` may round the digits itself.
        if visitor.is_text {
            self.inner.deserialize_f64(visitor)
        } else {
            self.inner.deserialize_f32(visitor)
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        mut self,
        name: Name,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.position = self.position.in_newtype(name);
        self.inner.deserialize_newtype_struct(name, around!(visitor, self))
    }

    forward_to_deserializer! { Position::in_list, Request::Typed(&[]) => deserialize_seq() }
    forward_to_deserializer! { Position::in_tuple, Request::Typed(&[]) => deserialize_tuple(len: usize) }
    forward_to_deserializer! { Position::in_struct, Request::Map => deserialize_map() }
    forward_to_deserializer! { Position::in_struct, Request::Any => deserialize_any() deserialize_identifier() }
    forward_to_deserializer! { Position::in_struct, Request::Typed(&[]) =>
        deserialize_tuple_struct(name: Name, len: usize)
    }
    forward_to_deserializer! { Position::in_struct, Request::Typed(names) =>
        deserialize_struct(name: Name, names: &'static [Name])
        deserialize_enum(name: Name, names: &'static [Name])
    }
    forward_to_deserializer! { Position::in_other, Request::Typed(&[]) =>
        deserialize_bool() deserialize_char() deserialize_f64()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128()
        deserialize_str() deserialize_string() deserialize_bytes() deserialize_byte_buf()
        deserialize_option() deserialize_unit() deserialize_unit_struct(name: Name)
    }
}

macro_rules! forward_values {
    ($($method:ident($type:ty))*) => {$(
        fn $method<E: Error>(self, value: $type) -> Result<V::Value, E> {
            self.tally.note_value();
            self.inner.$method(value)
        }
    )*};
}

macro_rules! forward_texts {
    ($($method:ident($type:ty))*) => {$(
        fn $method<E: Error>(self, text: $type) -> Result<V::Value, E> {
            self.tally.note_text(&text, self.request);
            self.inner.$method(text)
        }
    )*};
}

macro_rules! forward_readers {
    ($($method:ident($reader:ident))*) => {$(
        fn $method<R: $reader<'de>>(self, reader: R) -> Result<V::Value, R::Error> {
            if self.position == Position::Value {
                self.tally.note_value();
            }
            self.inner.$method(around!(reader, self))
        }
    )*};
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Strict<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    fn visit_none<E: Error>(self) -> Result<V::Value, E> {
        self.inner.visit_none()
    }
    fn visit_unit<E: Error>(self) -> Result<V::Value, E> {
        self.inner.visit_unit()
    }
    fn visit_f64<E: Error>(self, number: f64) -> Result<V::Value, E> {
        self.tally.note_float(number, self.request);
        self.inner.visit_f64(number)
    }

    forward_values! {
        visit_bool(bool) visit_char(char) visit_f32(f32)
        visit_i8(i8) visit_i16(i16) visit_i32(i32) visit_i64(i64) visit_i128(i128)
        visit_u8(u8) visit_u16(u16) visit_u32(u32) visit_u64(u64) visit_u128(u128)
        visit_bytes(&[u8]) visit_borrowed_bytes(&'de [u8]) visit_byte_buf(Vec<u8>)
    }
    forward_texts! { visit_str(&str) visit_borrowed_str(&'de str) visit_string(String) }
    forward_readers! {
        visit_some(Deserializer) visit_newtype_struct(Deserializer)
        visit_map(MapAccess) visit_enum(EnumAccess)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, elements: A) -> Result<V::Value, A::Error> {
        if self.position == Position::Value {
            self.tally.note_value();
        }
        self.tally.note_list(self.request);
        let mut elements = around!(elements, self);
        let value = self.inner.visit_seq(&mut elements)?;

        // CBOR's reader lets a tuple end early. Far more are left where the marks have announced too many.
        if elements.size_hint().is_some_and(|left| (1..marks::ANNOUNCED_FIELDS / 2).contains(&left)) {
            return Err(A::Error::custom("a tuple has elements that this version of the program would lose"));
        }
        Ok(value)
    }
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Strict<'_, S> {
    type Value = S::Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<S::Value, D::Error> {
        self.inner.deserialize(around!(deserializer, self))
    }
}

impl<'de, A: SeqAccess<'de>> SeqAccess<'de> for Strict<'_, A> {
    type Error = A::Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        let mut seed = around!(seed, self);
        if self.position == Position::Key {
            (seed.position, self.position) = (Position::Value, Position::Crdt);
        }
        self.inner.next_element_seed(seed)
    }
    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Strict<'_, A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        self.tally.begin_name();
        let key = self.inner.next_key_seed(around!(seed, self));
        self.tally.is_in_name = false;
        key
    }
    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        let field = self.tally.begin_field(self.request);
        let value = self.inner.next_value_seed(around!(seed, self))?;
        self.tally.end_field(field, self.request);
        Ok(value)
    }
    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'a, 'de, A: EnumAccess<'de>> EnumAccess<'de> for Strict<'a, A> {
    type Error = A::Error;
    type Variant = Strict<'a, A::Variant>;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self::Variant), A::Error> {
        self.tally.begin_name();
        let (name, content) = self.inner.variant_seed(around!(seed, self))?;
        self.tally.end_variant(self.request);
        Ok((name, around!(content, self)))
    }
}

impl<'de, A: VariantAccess<'de>> VariantAccess<'de> for Strict<'_, A> {
    type Error = A::Error;

    fn unit_variant(self) -> Result<(), A::Error> {
        self.inner.unit_variant()
    }
    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, A::Error> {
        self.inner.newtype_variant_seed(around!(seed, self))
    }
    fn tuple_variant<V: Visitor<'de>>(mut self, len: usize, visitor: V) -> Result<V::Value, A::Error> {
        self.request = Request::Typed(&[]);
        self.inner.tuple_variant(len, around!(visitor, self))
    }
    fn struct_variant<V: Visitor<'de>>(
        mut self,
        fields: &'static [Name],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        self.request = Request::Typed(fields);
        self.inner.struct_variant(fields, around!(visitor, self))
    }
}

/// Reads `null`, an empty list, or a struct of these. Even an empty element of a list is data, as in a
/// `BTreeSet<Vec<u8>>`.
struct EmptyCrdt;

impl<'de> DeserializeSeed<'de> for EmptyCrdt {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for EmptyCrdt {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an empty value")
    }
    fn visit_unit<E: Error>(self) -> Result<(), E> {
        Ok(())
    }
    fn visit_none<E: Error>(self) -> Result<(), E> {
        Ok(())
    }
    fn visit_newtype_struct<D: Deserializer<'de>>(self, content: D) -> Result<(), D::Error> {
        self.deserialize(content)
    }
    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<(), A::Error> {
        if elements.next_element::<IgnoredAny>()?.is_some() {
            return Err(A::Error::custom("the list has an element"));
        }
        Ok(())
    }
    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<(), A::Error> {
        while fields.next_key_seed(AnyName)?.is_some() {
            fields.next_value_seed(EmptyCrdt)?;
        }
        Ok(())
    }
}

/// Reads the name of a field. It does not ask to skip the name, because a second [`Strict`] further out would
/// take that for lost data.
struct AnyName;

impl<'de> DeserializeSeed<'de> for AnyName {
    type Value = IgnoredAny;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<IgnoredAny, D::Error> {
        deserializer.deserialize_any(IgnoredAny)
    }
}
