//! Refuses input from a newer program if reading it would drop data.
//!
//! Serde skips a field that a struct does not have. The causal context would still have the field's dots,
//! which means "removed", so the reader would erase the field at every replica. The wrapper here passes each
//! call on to the format, except the call that skips a value. It keeps track of its [`Position`], because an
//! empty list is no data in a CRDT, but may be data in a value that the CRDT stores.
use alloc::{string::String, vec::Vec};
use core::fmt;

use serde::de::{
    Deserialize, DeserializeSeed, Deserializer, EnumAccess, Error, IgnoredAny, MapAccess, SeqAccess,
    VariantAccess, Visitor,
};

/// Deserializes a CRDT, and refuses it if a field that its type does not know holds data.
///
/// | an unknown field of | passes if it is |
/// |---|---|
/// | a struct of CRDTs | a CRDT before its first update: `null`, an empty list, or a struct of these |
/// | a stored value, such as a key, an element or the value of a register | `null` |
///
/// All that is inside an `Option`, a tuple or a collection counts as a stored value, except the values of an
/// [`ObservedRemoveMap`](crate::ObservedRemoveMap).
///
/// A [`Causal`](crate::Causal) and the messages of a [`Replica`](crate::replica::Replica) are read in this
/// way. Call this function for any other type, such as a struct made with [`lattice!`](crate::lattice!), or
/// name it in `#[serde(deserialize_with = "…")]`.
///
/// ```
/// use synod_crdt::{GCounter, deserialize_strictly};
///
/// #[derive(Debug, serde::Deserialize)]
/// struct Post {
///     likes: GCounter,
/// }
/// let read = |json| deserialize_strictly::<Post, _>(&mut serde_json::Deserializer::from_str(json));
///
/// assert!(read(r#"{"likes": {"counts": []}, "views": {"counts": []}}"#).is_ok());
/// assert!(read(r#"{"likes": {"counts": []}, "views": {"counts": [[1, 7]]}}"#).is_err());
/// ```
///
/// # Limits
///
/// * A positional format, such as postcard, has no field names. Begin each message with a version there.
/// * Serde hides the unknown fields of a struct that has a `#[serde(flatten)]` field, and those inside an
///   untagged or internally tagged enum. Give such a type `#[serde(deny_unknown_fields)]`. A `Causal` inside
///   such an enum is still checked. A unit variant of an internally tagged enum must never get a field.
/// * `#[serde(other)]` reads a new variant as another one. Leave it out of stored values.
/// * A `null` is dropped, so a new `Option` must have the default `None`.
/// * A hand-written [`Lattice`](crate::Lattice) is taken for a struct of CRDTs, so give it
///   `#[serde(deny_unknown_fields)]`. As a new field, it passes if it is a map with only empty values.
/// * A new field that is a tuple struct is refused even while it is empty.
///
/// # Errors
/// The format's errors, and one that names the unknown field.
pub fn deserialize_strictly<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<T, D::Error> {
    T::deserialize(Strict { inner: deserializer, position: Position::Crdt, last_text: &mut String::new() })
}

/// Deserializes a list of CRDTs, each as [`deserialize_strictly`] does.
pub(crate) fn deserialize_each_strictly<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<T>, D::Error> {
    #[derive(serde::Deserialize)]
    #[serde(transparent, bound = "T: Deserialize<'de>")]
    struct Checked<T>(#[serde(deserialize_with = "deserialize_strictly")] T);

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

/// Wraps a deserializer, or any object that serde hands on while it reads.
struct Strict<'a, T> {
    inner: T,
    position: Position,
    /// The latest string in the input. When a value is skipped, that is the name of its field.
    last_text: &'a mut String,
}

/// Defines methods that pass the call on. `$inside` gives the position of what they read.
macro_rules! forward_to_deserializer {
    ($inside:path: $($method:ident($($argument:ident: $type:ty),*))*) => {$(
        fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, D::Error> {
            let position = $inside(self.position);
            self.inner.$method($($argument,)* Strict { inner: visitor, position, last_text: self.last_text })
        }
    )*};
}

type Name = &'static str;

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Strict<'_, D> {
    type Error = D::Error;

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let is_empty = if self.position == Position::Crdt {
            EmptyCrdt.deserialize(self.inner).is_ok()
        } else {
            matches!(Option::<IgnoredAny>::deserialize(self.inner), Ok(None))
        };
        if !is_empty {
            return Err(D::Error::custom(format_args!(
                "unknown field `{}` holds data that this version of the program would lose",
                self.last_text
            )));
        }
        visitor.visit_unit()
    }

    fn is_human_readable(&self) -> bool {
        self.inner.is_human_readable()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: Name,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let position = self.position.in_newtype(name);
        self.inner
            .deserialize_newtype_struct(name, Strict { inner: visitor, position, last_text: self.last_text })
    }

    forward_to_deserializer! { Position::in_list: deserialize_seq() }
    forward_to_deserializer! { Position::in_tuple: deserialize_tuple(len: usize) }
    forward_to_deserializer! { Position::in_struct:
        deserialize_struct(name: Name, fields: &'static [Name])
        deserialize_tuple_struct(name: Name, len: usize)
        deserialize_enum(name: Name, variants: &'static [Name])
    }
    forward_to_deserializer! { Position::in_other:
        deserialize_any() deserialize_bool() deserialize_char() deserialize_f32() deserialize_f64()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128()
        deserialize_str() deserialize_string() deserialize_bytes() deserialize_byte_buf()
        deserialize_option() deserialize_unit() deserialize_map() deserialize_identifier()
        deserialize_unit_struct(name: Name)
    }
}

macro_rules! forward_values {
    ($($method:ident($($value:ident: $type:ty)?))*) => {$(
        fn $method<E: Error>(self $(, $value: $type)?) -> Result<V::Value, E> {
            self.inner.$method($($value)?)
        }
    )*};
}

macro_rules! forward_texts {
    ($($method:ident($type:ty))*) => {$(
        fn $method<E: Error>(self, text: $type) -> Result<V::Value, E> {
            self.last_text.clear();
            self.last_text.push_str(&text);
            self.inner.$method(text)
        }
    )*};
}

macro_rules! forward_readers {
    ($($method:ident($reader:ident))*) => {$(
        fn $method<R: $reader<'de>>(self, reader: R) -> Result<V::Value, R::Error> {
            self.inner.$method(Strict { inner: reader, position: self.position, last_text: self.last_text })
        }
    )*};
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Strict<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    forward_values! {
        visit_none() visit_unit() visit_bool(v: bool) visit_char(v: char) visit_f32(v: f32) visit_f64(v: f64)
        visit_i8(v: i8) visit_i16(v: i16) visit_i32(v: i32) visit_i64(v: i64) visit_i128(v: i128)
        visit_u8(v: u8) visit_u16(v: u16) visit_u32(v: u32) visit_u64(v: u64) visit_u128(v: u128)
        visit_bytes(v: &[u8]) visit_borrowed_bytes(v: &'de [u8]) visit_byte_buf(v: Vec<u8>)
    }
    forward_texts! { visit_str(&str) visit_borrowed_str(&'de str) visit_string(String) }
    forward_readers! {
        visit_some(Deserializer) visit_newtype_struct(Deserializer)
        visit_seq(SeqAccess) visit_map(MapAccess) visit_enum(EnumAccess)
    }
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Strict<'_, S> {
    type Value = S::Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<S::Value, D::Error> {
        self.inner.deserialize(Strict {
            inner: deserializer,
            position: self.position,
            last_text: self.last_text,
        })
    }
}

impl<'de, A: SeqAccess<'de>> SeqAccess<'de> for Strict<'_, A> {
    type Error = A::Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        let mut position = self.position;
        if position == Position::Key {
            (position, self.position) = (Position::Value, Position::Crdt);
        }
        self.inner.next_element_seed(Strict { inner: seed, position, last_text: self.last_text })
    }
    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Strict<'_, A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        // A format may number its fields, and an earlier string must then not pass for the name.
        self.last_text.clear();
        self.inner.next_key_seed(Strict { inner: seed, position: self.position, last_text: self.last_text })
    }
    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.inner.next_value_seed(Strict { inner: seed, position: self.position, last_text: self.last_text })
    }
    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'a, 'de, A: EnumAccess<'de>> EnumAccess<'de> for Strict<'a, A> {
    type Error = A::Error;
    type Variant = Strict<'a, A::Variant>;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self::Variant), A::Error> {
        let (name, content) = self.inner.variant_seed(seed)?;
        Ok((name, Strict { inner: content, position: self.position, last_text: self.last_text }))
    }
}

impl<'de, A: VariantAccess<'de>> VariantAccess<'de> for Strict<'_, A> {
    type Error = A::Error;

    fn unit_variant(self) -> Result<(), A::Error> {
        self.inner.unit_variant()
    }
    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, A::Error> {
        self.inner.newtype_variant_seed(Strict {
            inner: seed,
            position: self.position,
            last_text: self.last_text,
        })
    }
    fn tuple_variant<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value, A::Error> {
        self.inner
            .tuple_variant(len, Strict { inner: visitor, position: self.position, last_text: self.last_text })
    }
    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [Name],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        self.inner.struct_variant(
            fields,
            Strict { inner: visitor, position: self.position, last_text: self.last_text },
        )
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
