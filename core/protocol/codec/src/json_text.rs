//! Converts JSON text to the compact form, without building a `serde_json::Value`.
use alloc::vec::Vec;
use core::fmt;

use serde::{
    Deserializer, Serialize,
    de::{DeserializeSeed, Error, MapAccess, SeqAccess, Visitor},
};

use super::{Form, LIST, MAP, Writer};

pub(super) fn to_compact(text: &[u8]) -> serde_json::Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(text.len());
    // Checking the whole text at once is faster than checking each string in it.
    let mut json = serde_json::Deserializer::from_str(str::from_utf8(text).map_err(Error::custom)?);
    Appender(&mut bytes).deserialize(&mut json)?;
    json.end()?;
    Ok(bytes)
}

/// Appends the value that it visits.
struct Appender<'a>(&'a mut Vec<u8>);

impl Appender<'_> {
    fn append<E: Error>(self, value: impl Serialize) -> Result<(), E> {
        value.serialize(&mut Writer::new(self.0, Form::Compact)).map_err(E::custom)
    }

    /// Begins a list or a map, and returns the place of its length, which JSON reveals only at the end.
    fn begin(&mut self, tag: u8) -> usize {
        self.0.extend([tag, 0]);
        self.0.len() - 1
    }

    fn set_length(self, place: usize, length: u64) {
        if length < 0x80 {
            self.0[place] = length as u8;
            return;
        }
        let mut digits = Vec::new();
        Writer::new(&mut digits, Form::Compact).leb(length);
        self.0.splice(place..=place, digits);
    }
}

impl<'de> DeserializeSeed<'de> for Appender<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        json.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Appender<'_> {
    type Value = ();

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("any JSON")
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        self.append(())
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<(), E> {
        self.append(value)
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<(), E> {
        self.append(value)
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        self.append(value)
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<(), E> {
        self.append(value)
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<(), E> {
        self.append(value)
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<(), A::Error> {
        let place = self.begin(LIST);
        let mut length = 0;
        while list.next_element_seed(Appender(self.0))?.is_some() {
            length += 1;
        }
        self.set_length(place, length);
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<(), A::Error> {
        let place = self.begin(MAP);
        let mut length = 0;
        while map.next_key_seed(Appender(self.0))?.is_some() {
            map.next_value_seed(Appender(self.0))?;
            length += 1;
        }
        self.set_length(place, length);
        Ok(())
    }
}
