//! A serde `Deserializer` for TLA+ values, by which a test driver reads arguments and variables into its own
//! Rust types.
//!
//! A detour through JSON would lose maps: a function on `1..n` or on no keys is also a sequence, and a key
//! may be a tuple. Here the target Rust type decides whether such a value is a map or a sequence. A model
//! value of the cfg (`View::Model`) is read as its name.
use serde::{
    Deserializer,
    de::{
        DeserializeOwned, IntoDeserializer, Visitor,
        value::{Error, MapAccessDeserializer, MapDeserializer, SeqDeserializer},
    },
    forward_to_deserialize_any,
};

use super::read::is_null;
use crate::value::{Value, View};

pub(crate) fn from_value<T: DeserializeOwned>(value: &Value) -> Result<T, Error> {
    T::deserialize(ValueDeserializer(value.clone()))
}

struct ValueDeserializer(Value);

impl ValueDeserializer {
    fn entries<'de>(
        &self,
    ) -> MapDeserializer<'de, impl Iterator<Item = (ValueDeserializer, ValueDeserializer)>, Error> {
        MapDeserializer::new(
            self.0.pairs().map(|(key, it)| (ValueDeserializer(key), ValueDeserializer(it.clone()))),
        )
    }
}

impl IntoDeserializer<'_> for ValueDeserializer {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> Deserializer<'de> for ValueDeserializer {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0.view() {
            View::Bool(truth) => visitor.visit_bool(truth),
            View::Int(number) => visitor.visit_i64(number),
            View::Str(text) | View::Model(text) => visitor.visit_str(text),
            View::Set(items) | View::Tuple(items) => {
                SeqDeserializer::new(items.iter().cloned().map(ValueDeserializer)).deserialize_any(visitor)
            }
            View::Function(..) => self.entries().deserialize_any(visitor),
        }
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.0.is_function() {
            self.entries().deserialize_any(visitor)
        } else {
            self.deserialize_any(visitor)
        }
    }

    /// `serde_json::Value` asks for each key of a map as a `str`, whatever its type in the spec.
    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_string(super::key_text(&self.0))
    }

    /// TLA+ has no null, so a string or model value named `null`, `nil` or `none`, in any letter case, stands
    /// for `None`.
    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0.view() {
            View::Str(name) | View::Model(name) if is_null(name) => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    /// A function on `0..n` is read as a sequence, because an array in a state may stand for one.
    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0.view() {
            View::Function(keys, items)
                if (0..).zip(keys.items()).all(|(at, key)| key.as_int() == Some(at)) =>
            {
                ValueDeserializer(Value::tuple(items.to_vec())).deserialize_any(visitor)
            }
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    /// A name is a unit variant, and a record with one field is a variant with data.
    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        match self.0.view() {
            View::Str(text) | View::Model(text) => visitor.visit_enum(text.into_deserializer()),
            View::Function(_, [_]) => visitor.visit_enum(MapAccessDeserializer::new(self.entries())),
            _ => self.deserialize_any(visitor),
        }
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char string bytes byte_buf unit unit_struct
        tuple_struct struct identifier ignored_any
    }
}
