//! Puts a CRDT between two marks in binary formats, of which the second is a digest of its data.
//!
//! A format such as postcard has neither names nor lengths of structs. A program with fewer fields or variants
//! would drop a newer one, or read it as the next value. With the marks, what it has read gives another digest.
//! A format with lengths refuses a surplus field itself, and may fill in a missing one, so there the digest is
//! not compared. Data of 0.1.3 and earlier has no marks, and begins with a list or an option.
use core::fmt;

use serde::{
    Deserializer, Serialize, Serializer,
    de::{Error, MapAccess, SeqAccess, Visitor},
    ser::{SerializeStruct, SerializeTupleStruct},
};

mod digest;
pub(crate) use digest::Digest;

mod list;
pub(crate) use list::MarkedList;

mod named;
use named::WithoutMarks;

mod unmarked;
use unmarked::Unmarked;

type Name = &'static str;

/// No list is this long, so earlier releases refuse marked data.
const BEFORE_LIST: u64 = u32::MAX as u64;
/// No option has this tag.
const BEFORE_OPTION: u8 = u8::MAX;

/// A positional format is asked for this many fields, since their number depends on whether there are marks.
pub(crate) const ANNOUNCED_FIELDS: usize = 1_000;

/// The first value of a struct. The first mark takes its place, and so needs the same width.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum First {
    List,
    Option,
}

impl First {
    /// Looks at the empty state of a struct, which `write` serializes without marks.
    pub(crate) fn of(write: impl FnOnce(&mut Digest) -> fmt::Result) -> First {
        let mut digest = Digest::new();
        // A value that cannot be serialized fails again in the real format, which reports it.
        let _ = write(&mut digest);
        digest.first.unwrap_or(First::List)
    }
}

enum Mark {
    Begin(First),
    End(u32),
}

/// A mark is a newtype, which formats write as its number. [`Digest`] knows it by its name, and leaves it out.
impl Serialize for Mark {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Mark::Begin(First::List) => serializer.serialize_newtype_struct(NAMES[0], &BEFORE_LIST),
            Mark::Begin(First::Option) => serializer.serialize_newtype_struct(NAMES[0], &BEFORE_OPTION),
            Mark::End(digest) => serializer.serialize_newtype_struct(NAMES[1], digest),
        }
    }
}

/// A format with names has the marks as these fields, which a reader skips.
pub(crate) const NAMES: [Name; 2] = ["synod.begin", "synod.end"];

/// Wraps the serializer of a struct, and then that of its fields.
#[derive(Debug)]
pub(crate) struct Marking<S> {
    inner: S,
    is_marked: bool,
    first: First,
    fields: usize,
    digest: Digest,
}

impl<S: Serializer> Marking<S> {
    /// Leaves a human-readable format as it is.
    pub(crate) fn new(inner: S, first: First, fields: usize) -> Self {
        Marking { is_marked: !inner.is_human_readable(), inner, first, fields, digest: Digest::new() }
    }
}

macro_rules! forward_writing {
    ($output:ty: $($method:ident $(<$value:ident>)? ($($argument:ident: $type:ty),*))*) => {$(
        fn $method $(<$value: Serialize + ?Sized>)? (self, $($argument: $type),*) -> Result<$output, S::Error> {
            self.inner.$method($($argument),*)
        }
    )*};
    ($($output:ident = $method:ident($($argument:ident: $type:ty),*))*) => {$(
        type $output = S::$output;
        forward_writing! { S::$output: $method($($argument: $type),*) }
    )*};
}

impl<S: Serializer> Serializer for Marking<S> {
    type Ok = S::Ok;
    type Error = S::Error;
    type SerializeStruct = Marking<S::SerializeStruct>;
    type SerializeTupleStruct = Marking<S::SerializeTupleStruct>;

    fn serialize_struct(self, name: Name, len: usize) -> Result<Self::SerializeStruct, S::Error> {
        let Marking { inner, is_marked, first, fields, digest } = self;
        // Only a format with lengths can leave a field out. Its reader would take the second mark for that field.
        let is_marked = is_marked && len == fields;
        let mut inner = inner.serialize_struct(name, if is_marked { len + NAMES.len() } else { len })?;
        if is_marked {
            inner.serialize_field(NAMES[0], &Mark::Begin(first))?;
        }
        Ok(Marking { inner, is_marked, first, fields, digest })
    }

    fn serialize_tuple_struct(self, name: Name, len: usize) -> Result<Self::SerializeTupleStruct, S::Error> {
        let Marking { inner, is_marked, first, fields, digest } = self;
        let is_marked = is_marked && len == fields;
        let mut inner =
            inner.serialize_tuple_struct(name, if is_marked { len + NAMES.len() } else { len })?;
        if is_marked {
            inner.serialize_field(&Mark::Begin(first))?;
        }
        Ok(Marking { inner, is_marked, first, fields, digest })
    }

    fn is_human_readable(&self) -> bool {
        self.inner.is_human_readable()
    }

    forward_writing! { S::Ok:
        serialize_i8(v: i8) serialize_i16(v: i16) serialize_i32(v: i32) serialize_i64(v: i64)
        serialize_u8(v: u8) serialize_u16(v: u16) serialize_u32(v: u32) serialize_u64(v: u64)
        serialize_f32(v: f32) serialize_f64(v: f64) serialize_bool(v: bool) serialize_char(v: char)
        serialize_str(v: &str) serialize_bytes(v: &[u8]) serialize_none() serialize_some<T>(v: &T)
        serialize_unit() serialize_unit_struct(name: Name) serialize_newtype_struct<T>(name: Name, v: &T)
        serialize_unit_variant(name: Name, index: u32, variant: Name)
        serialize_newtype_variant<T>(name: Name, index: u32, variant: Name, v: &T)
    }
    forward_writing! {
        SerializeSeq = serialize_seq(len: Option<usize>)
        SerializeMap = serialize_map(len: Option<usize>)
        SerializeTuple = serialize_tuple(len: usize)
        SerializeTupleVariant = serialize_tuple_variant(name: Name, index: u32, variant: Name, len: usize)
        SerializeStructVariant = serialize_struct_variant(name: Name, index: u32, variant: Name, len: usize)
    }
}

impl<S: SerializeStruct> SerializeStruct for Marking<S> {
    type Ok = S::Ok;
    type Error = S::Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: Name, value: &T) -> Result<(), S::Error> {
        if self.is_marked {
            self.digest.add(value);
        }
        self.inner.serialize_field(name, value)
    }

    fn end(mut self) -> Result<S::Ok, S::Error> {
        if self.is_marked {
            self.inner.serialize_field(NAMES[1], &Mark::End(self.digest.finish()))?;
        }
        self.inner.end()
    }
}

impl<S: SerializeTupleStruct> SerializeTupleStruct for Marking<S> {
    type Ok = S::Ok;
    type Error = S::Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), S::Error> {
        if self.is_marked {
            self.digest.add(value);
        }
        self.inner.serialize_field(value)
    }

    fn end(mut self) -> Result<S::Ok, S::Error> {
        if self.is_marked {
            self.inner.serialize_field(&Mark::End(self.digest.finish()))?;
        }
        self.inner.end()
    }
}

/// Reads a struct that has this many fields with `read`, and compares its digest.
pub(crate) fn read_marked<'de, T: Serialize, D: Deserializer<'de>>(
    inner: D,
    first: First,
    fields: usize,
    read: impl FnOnce(Unmarking<'_, D>) -> Result<T, D::Error>,
) -> Result<T, D::Error> {
    let mut marks = Marks { first, fields, is_binary: !inner.is_human_readable(), digest: None };
    let value = read(Unmarking { inner, marks: &mut marks })?;
    if marks.digest.is_some_and(|written| written != Digest::of(&value)) {
        return Err(differs());
    }
    Ok(value)
}

fn differs<E: Error>() -> E {
    E::custom("the data has other fields or variants than this version of the program")
}

struct Marks {
    first: First,
    fields: usize,
    is_binary: bool,
    /// The second mark, once it has been read from a format without lengths.
    digest: Option<u32>,
}

/// Wraps the deserializer of a struct, and then its visitor.
pub(crate) struct Unmarking<'a, T> {
    inner: T,
    marks: &'a mut Marks,
}

macro_rules! forward_reading {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, D::Error> {
            self.inner.$method($($argument,)* visitor)
        }
    )*};
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Unmarking<'_, D> {
    type Error = D::Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: Name,
        names: &'static [Name],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let Unmarking { inner, marks } = self;
        // A binary format looks only at the number of names, and reads no more fields than that.
        let names = if marks.is_binary { &[""; ANNOUNCED_FIELDS] } else { names };
        inner.deserialize_struct(name, names, Unmarking { inner: visitor, marks })
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: Name,
        len: usize,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let Unmarking { inner, marks } = self;
        let len = if marks.is_binary { usize::MAX } else { len };
        inner.deserialize_tuple_struct(name, len, Unmarking { inner: visitor, marks })
    }

    fn is_human_readable(&self) -> bool {
        !self.marks.is_binary
    }

    forward_reading! {
        deserialize_any() deserialize_seq() deserialize_map() deserialize_option() deserialize_u64()
        deserialize_newtype_struct(name: Name)
    }
    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 f32 f64 char str string bytes byte_buf unit unit_struct tuple enum
        identifier ignored_any
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Unmarking<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<V::Value, A::Error> {
        self.inner.visit_map(WithoutMarks(fields))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<V::Value, A::Error> {
        // A format that stores the number of fields reports it. The others report that of the names, or none.
        let Unmarking { inner: visitor, marks } = self;
        let count = fields.size_hint();
        let may_be_marked = count.map_or(marks.is_binary, |count| count > marks.fields);
        if !may_be_marked {
            return visitor.visit_seq(fields);
        }

        let (first, mark) = match marks.first {
            First::List => (fields.next_element::<u64>()?, BEFORE_LIST),
            First::Option => (fields.next_element::<u8>()?.map(u64::from), BEFORE_OPTION.into()),
        };
        let length = first.ok_or_else(differs)?;
        if length != mark {
            return fields.next_element_seed(Unmarked { length, visitor })?.ok_or_else(differs);
        }

        let value = visitor.visit_seq(&mut fields)?;
        let digest = fields.next_element()?.ok_or_else(differs)?;
        if count != Some(marks.fields + NAMES.len()) {
            marks.digest = Some(digest);
        }
        Ok(value)
    }
}
