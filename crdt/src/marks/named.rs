//! Hides the marks from a struct that is read by names, because it may deny unknown fields.
use core::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, IntoDeserializer, MapAccess, Visitor};

use super::NAMES;

pub(super) struct WithoutMarks<A>(pub(super) A);

impl<'de, A: MapAccess<'de>> MapAccess<'de> for WithoutMarks<A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, mut seed: S) -> Result<Option<S::Value>, A::Error> {
        loop {
            match self.0.next_key_seed(NameSeed(seed))? {
                None => return Ok(None),
                Some(Key::Field(name)) => return Ok(Some(name)),
                Some(Key::Mark(unused)) => seed = unused,
            }
            self.0.next_value::<IgnoredAny>()?;
        }
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.0.next_value_seed(seed)
    }
}

enum Key<Name, Seed> {
    Field(Name),
    Mark(Seed),
}

struct NameSeed<S>(S);

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for NameSeed<S> {
    type Value = Key<S::Value, S>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl<'de, S: DeserializeSeed<'de>> Visitor<'de> for NameSeed<S> {
    type Value = Key<S::Value, S>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the name of a field")
    }
    fn visit_str<E: Error>(self, name: &str) -> Result<Self::Value, E> {
        if NAMES.contains(&name) {
            return Ok(Key::Mark(self.0));
        }
        self.0.deserialize(name.into_deserializer()).map(Key::Field)
    }
    fn visit_bytes<E: Error>(self, name: &[u8]) -> Result<Self::Value, E> {
        self.0.deserialize(name.into_deserializer()).map(Key::Field)
    }
    fn visit_u64<E: Error>(self, index: u64) -> Result<Self::Value, E> {
        self.0.deserialize(index.into_deserializer()).map(Key::Field)
    }
}
