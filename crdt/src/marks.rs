//! Puts the fields of a struct between two marks in binary formats.
//!
//! A format such as postcard has neither names nor lengths of structs. A program with fewer fields would drop
//! a newer one, or read it as the next value. With the marks, it fails to find [`END`]. Data of 0.1.3 and
//! earlier has no marks, and begins with the length of a list where [`BEGIN`] now stands.
use core::fmt;

use serde::{
    Deserializer, Serialize, Serializer,
    de::{Error, MapAccess, SeqAccess, Visitor},
    ser::SerializeStruct,
};

mod unmarked;
use unmarked::Unmarked;

type Name = &'static str;

/// No list is this long, so earlier releases refuse marked data.
const BEGIN: u64 = u32::MAX as u64;
const END: u32 = 0xc4d7_e2b9;

/// A format with names has the marks as these fields, which a reader skips.
pub(crate) const NAMES: [Name; 2] = ["synod.begin", "synod.end"];

/// Wraps the serializer of a struct, and then that of its fields.
#[derive(Debug)]
pub struct Marking<S> {
    inner: S,
    is_binary: bool,
}

impl<S: Serializer> Marking<S> {
    /// Leaves a human-readable format as it is.
    pub fn new(inner: S) -> Self {
        Marking { is_binary: !inner.is_human_readable(), inner }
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

    fn serialize_struct(self, name: Name, len: usize) -> Result<Self::SerializeStruct, S::Error> {
        let Marking { inner, is_binary } = self;
        let mut inner = inner.serialize_struct(name, if is_binary { len + NAMES.len() } else { len })?;
        if is_binary {
            inner.serialize_field(NAMES[0], &BEGIN)?;
        }
        Ok(Marking { inner, is_binary })
    }

    fn is_human_readable(&self) -> bool {
        !self.is_binary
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
        SerializeTupleStruct = serialize_tuple_struct(name: Name, len: usize)
        SerializeTupleVariant = serialize_tuple_variant(name: Name, index: u32, variant: Name, len: usize)
        SerializeStructVariant = serialize_struct_variant(name: Name, index: u32, variant: Name, len: usize)
    }
}

impl<S: SerializeStruct> SerializeStruct for Marking<S> {
    type Ok = S::Ok;
    type Error = S::Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: Name, value: &T) -> Result<(), S::Error> {
        self.inner.serialize_field(name, value)
    }

    fn end(mut self) -> Result<S::Ok, S::Error> {
        if self.is_binary {
            self.inner.serialize_field(NAMES[1], &END)?;
        }
        self.inner.end()
    }
}

/// Wraps the deserializer of a struct that has this many fields, and then its visitor.
pub(crate) struct Unmarking<T> {
    inner: T,
    fields: usize,
    is_binary: bool,
}

impl<'de, D: Deserializer<'de>> Unmarking<D> {
    pub(crate) fn new(inner: D, fields: usize) -> Self {
        Unmarking { is_binary: !inner.is_human_readable(), inner, fields }
    }
}

macro_rules! forward_reading {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, D::Error> {
            self.inner.$method($($argument,)* visitor)
        }
    )*};
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Unmarking<D> {
    type Error = D::Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: Name,
        names: &'static [Name],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let Unmarking { inner, fields, is_binary } = self;
        // A binary format looks only at the number of names, and reads no more fields than that.
        let names = if is_binary { &[""; 1_000] } else { names };
        inner.deserialize_struct(name, names, Unmarking { inner: visitor, fields, is_binary })
    }

    fn is_human_readable(&self) -> bool {
        !self.is_binary
    }

    forward_reading! {
        deserialize_any() deserialize_seq() deserialize_map() deserialize_option() deserialize_u64()
        deserialize_newtype_struct(name: Name) deserialize_tuple_struct(name: Name, len: usize)
    }
    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 f32 f64 char str string bytes byte_buf unit unit_struct tuple enum
        identifier ignored_any
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Unmarking<V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<V::Value, A::Error> {
        self.inner.visit_map(fields)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<V::Value, A::Error> {
        // A format that stores the number of fields reports it. The others report that of the names, or none.
        let may_be_marked = fields.size_hint().map_or(self.is_binary, |count| count > self.fields);
        if !may_be_marked {
            return self.inner.visit_seq(fields);
        }

        let differs = || Error::custom("the data has other fields than this version of the program");
        let first = fields.next_element()?.ok_or_else(differs)?;
        if first != BEGIN {
            return fields
                .next_element_seed(Unmarked { length: first, visitor: self.inner })?
                .ok_or_else(differs);
        }
        let value = self.inner.visit_seq(&mut fields)?;
        if fields.next_element()? != Some(END) {
            return Err(differs());
        }
        Ok(value)
    }
}
