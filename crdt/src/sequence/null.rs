//! Finds out whether a value is written as `null`, and reads a value from `null`, without knowing the format.
//!
//! A tombstone is an element whose value is `None`, which JSON writes as `null`. A live value such as `()` is
//! written as `null` too, and would read back as deleted. So `stored.rs` marks such an element when
//! [`is_null`] detects it, and rebuilds its value from [`Null`].
use core::fmt;

use serde::{
    Deserializer, Serialize, Serializer,
    de::{Visitor, value},
    ser::Impossible,
};

use crate::saved_names::rejects;

/// Returns whether a format such as JSON writes this value as `null`. The parts of a collection or a struct
/// are not visited.
pub(super) fn is_null(value: &impl Serialize, is_human_readable: bool) -> bool {
    value.serialize(OnlyNull { is_human_readable }).is_ok()
}

/// A serializer that writes nothing, and fails for every value but `null`.
struct OnlyNull {
    is_human_readable: bool,
}

/// The serializer for the parts of a compound value. It is never created, since no such value is `null`.
type Never = Impossible<(), fmt::Error>;
type Name = &'static str;

impl Serializer for OnlyNull {
    type Ok = ();
    type Error = fmt::Error;
    type SerializeSeq = Never;
    type SerializeTuple = Never;
    type SerializeTupleStruct = Never;
    type SerializeTupleVariant = Never;
    type SerializeMap = Never;
    type SerializeStruct = Never;
    type SerializeStructVariant = Never;

    fn is_human_readable(&self) -> bool {
        self.is_human_readable
    }

    fn serialize_none(self) -> fmt::Result {
        Ok(())
    }
    fn serialize_unit(self) -> fmt::Result {
        Ok(())
    }
    fn serialize_unit_struct(self, _: Name) -> fmt::Result {
        Ok(())
    }
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> fmt::Result {
        value.serialize(self)
    }
    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: Name, value: &T) -> fmt::Result {
        value.serialize(self)
    }
    fn serialize_f32(self, number: f32) -> fmt::Result {
        self.serialize_f64(number.into())
    }
    fn serialize_f64(self, number: f64) -> fmt::Result {
        // JSON has no NaN or infinity, and writes them as `null`.
        if number.is_finite() { Err(fmt::Error) } else { Ok(()) }
    }

    rejects! { ():
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64)
        serialize_bool(bool) serialize_char(char) serialize_str(&str) serialize_bytes(&[u8])
        serialize_unit_variant(Name, u32, Name) serialize_newtype_variant<T>(Name, u32, Name, &T)
    }
    rejects! { Never:
        serialize_seq(Option<usize>) serialize_map(Option<usize>) serialize_tuple(usize)
        serialize_tuple_struct(Name, usize) serialize_tuple_variant(Name, u32, Name, usize)
        serialize_struct(Name, usize) serialize_struct_variant(Name, u32, Name, usize)
    }
}

/// A deserializer whose input is `null`. Unlike serde's `UnitDeserializer`, it also reads newtypes.
pub(super) struct Null;

impl<'de> Deserializer<'de> for Null {
    type Error = value::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Self::Error> {
        visitor.visit_unit()
    }
    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Self::Error> {
        visitor.visit_none()
    }
    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: Name,
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        visitor.visit_newtype_struct(self)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf unit unit_struct
        seq tuple tuple_struct map struct enum identifier ignored_any
    }
}
