//! Collects the scalar fields of any value through `Serialize`, so that message types need not know about
//! spans.
use std::fmt::{self, Write};

use serde::ser::{self, Serialize};

use super::{Attribute, Value, key};

/// Longer strings are truncated. Spans are for viewing, and the trace file has the full value.
const MAX_TEXT: usize = 200;
/// Longer tuples count as arrays, and give only their length, like lists.
const MAX_TUPLE: usize = 4;

pub(super) fn collect(path: &str, value: &impl Serialize) -> Vec<Attribute> {
    let mut fields = Fields { path: path.to_owned(), found: Vec::new() };
    // This fails only if the `Serialize` of the value does. The fields before the error are kept.
    let _ = value.serialize(&mut fields);
    fields.found
}

struct Fields {
    /// The key of the next value: `synod`, or `synod.entry.term`.
    path: String,
    found: Vec<Attribute>,
}

impl Fields {
    fn add(&mut self, value: impl Into<Value>) -> fmt::Result {
        let mut name = match self.path.as_str() {
            "synod" => "synod.value".to_owned(),
            // A field must not take the key of one of Synod's own attributes.
            path if key::OURS.contains(&path) => path.replacen("synod", "synod.field", 1),
            path => path.to_owned(),
        };
        // If a variant wraps a scalar, the key is taken already: its value is the name of the variant.
        while self.found.iter().any(|attribute| attribute.key == name) {
            name.push_str(".value");
        }
        self.found.push(Attribute::new(name, value));
        Ok(())
    }

    fn within<T: Serialize + ?Sized>(&mut self, name: impl fmt::Display, value: &T) -> fmt::Result {
        let outside = self.path.len();
        write!(self.path, ".{name}")?;
        let result = value.serialize(&mut *self);
        self.path.truncate(outside);
        result
    }

    /// A message's variant is in the name of its span already; any other is worth an attribute.
    fn variant(&mut self, variant: &'static str) -> fmt::Result {
        if self.path == "synod" { Ok(()) } else { self.add(variant) }
    }
}

/// A tuple whose elements are numbered, or anything whose elements are counted.
struct Elements<'a> {
    fields: &'a mut Fields,
    count: u64,
    emits_each: bool,
}

impl Elements<'_> {
    fn element<T: Serialize + ?Sized>(&mut self, value: &T) -> fmt::Result {
        let number = self.count;
        self.count += 1;
        if self.emits_each { self.fields.within(number, value) } else { Ok(()) }
    }

    fn finish(self) -> fmt::Result {
        if self.emits_each { Ok(()) } else { self.fields.within("count", &self.count) }
    }
}

impl<'a> ser::Serializer for &'a mut Fields {
    type Ok = ();
    type Error = fmt::Error;
    type SerializeSeq = Elements<'a>;
    type SerializeTuple = Elements<'a>;
    type SerializeTupleStruct = Elements<'a>;
    type SerializeTupleVariant = Elements<'a>;
    type SerializeMap = Elements<'a>;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    fn serialize_bool(self, v: bool) -> fmt::Result {
        self.add(v)
    }
    fn serialize_i8(self, v: i8) -> fmt::Result {
        self.serialize_i64(v.into())
    }
    fn serialize_i16(self, v: i16) -> fmt::Result {
        self.serialize_i64(v.into())
    }
    fn serialize_i32(self, v: i32) -> fmt::Result {
        self.serialize_i64(v.into())
    }
    fn serialize_i64(self, v: i64) -> fmt::Result {
        self.add(Value::Number(v))
    }
    fn serialize_u8(self, v: u8) -> fmt::Result {
        self.add(u64::from(v))
    }
    fn serialize_u16(self, v: u16) -> fmt::Result {
        self.add(u64::from(v))
    }
    fn serialize_u32(self, v: u32) -> fmt::Result {
        self.add(u64::from(v))
    }
    fn serialize_u64(self, v: u64) -> fmt::Result {
        self.add(v)
    }
    fn serialize_i128(self, v: i128) -> fmt::Result {
        self.add(v.to_string())
    }
    fn serialize_u128(self, v: u128) -> fmt::Result {
        self.add(v.to_string())
    }
    fn serialize_f32(self, v: f32) -> fmt::Result {
        self.serialize_f64(v.into())
    }
    fn serialize_f64(self, v: f64) -> fmt::Result {
        self.add(Value::Decimal(v))
    }
    fn serialize_char(self, v: char) -> fmt::Result {
        self.add(v.to_string())
    }
    fn serialize_str(self, v: &str) -> fmt::Result {
        match v.char_indices().nth(MAX_TEXT) {
            Some((cut, _)) => self.add(format!("{}…", &v[..cut])),
            None => self.add(v.to_owned()),
        }
    }
    fn serialize_bytes(self, v: &[u8]) -> fmt::Result {
        self.within("count", &v.len())
    }
    fn serialize_none(self) -> fmt::Result {
        Ok(())
    }
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> fmt::Result {
        value.serialize(self)
    }
    fn serialize_unit(self) -> fmt::Result {
        Ok(())
    }
    fn serialize_unit_struct(self, _: &'static str) -> fmt::Result {
        Ok(())
    }
    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> fmt::Result {
        self.variant(variant)
    }
    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> fmt::Result {
        value.serialize(self)
    }
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> fmt::Result {
        self.variant(variant)?;
        value.serialize(self)
    }
    fn serialize_seq(self, _: Option<usize>) -> Result<Elements<'a>, fmt::Error> {
        Ok(Elements { fields: self, count: 0, emits_each: false })
    }
    fn serialize_tuple(self, len: usize) -> Result<Elements<'a>, fmt::Error> {
        Ok(Elements { fields: self, count: 0, emits_each: len <= MAX_TUPLE })
    }
    fn serialize_tuple_struct(self, _: &'static str, len: usize) -> Result<Elements<'a>, fmt::Error> {
        self.serialize_tuple(len)
    }
    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        len: usize,
    ) -> Result<Elements<'a>, fmt::Error> {
        self.variant(variant)?;
        self.serialize_tuple(len)
    }
    fn serialize_map(self, _: Option<usize>) -> Result<Elements<'a>, fmt::Error> {
        self.serialize_seq(None)
    }
    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Self, fmt::Error> {
        Ok(self)
    }
    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Self, fmt::Error> {
        self.variant(variant)?;
        Ok(self)
    }
}

macro_rules! elements {
    ($($interface:ident $method:ident),*) => {$(
        impl ser::$interface for Elements<'_> {
            type Ok = ();
            type Error = fmt::Error;
            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> fmt::Result {
                self.element(value)
            }
            fn end(self) -> fmt::Result {
                self.finish()
            }
        }
    )*};
}
elements!(
    SerializeSeq serialize_element,
    SerializeTuple serialize_element,
    SerializeTupleStruct serialize_field,
    SerializeTupleVariant serialize_field
);

impl ser::SerializeMap for Elements<'_> {
    type Ok = ();
    type Error = fmt::Error;
    fn serialize_key<T: Serialize + ?Sized>(&mut self, _: &T) -> fmt::Result {
        Ok(())
    }
    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> fmt::Result {
        self.element(value)
    }
    fn end(self) -> fmt::Result {
        self.finish()
    }
}

macro_rules! named_fields {
    ($($interface:ident),*) => {$(
        impl ser::$interface for &mut Fields {
            type Ok = ();
            type Error = fmt::Error;
            fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> fmt::Result {
                self.within(name, value)
            }
            fn end(self) -> fmt::Result {
                Ok(())
            }
        }
    )*};
}
named_fields!(SerializeStruct, SerializeStructVariant);

#[cfg(test)]
mod tests {
    use serde::Serialize;

    use super::super::Attribute;

    #[derive(Serialize)]
    enum Message {
        Append { term: u64, leader: Option<u32>, entries: Vec<u8>, packet: u64, command: Command },
        Vote(Vote),
        Nothing,
    }

    #[derive(Serialize)]
    struct Vote {
        granted: bool,
        voter: (u32, String),
        proof: [u8; 32],
    }

    #[derive(Serialize)]
    enum Command {
        Put { key: &'static str },
        Add(u8),
    }

    fn formatted(attributes: Vec<Attribute>) -> String {
        let each = attributes.iter().map(|attribute| format!("{}={}", attribute.key, attribute.value));
        each.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn scalar_fields_are_listed_by_name_and_lists_by_length() {
        let append = Message::Append {
            term: 3,
            leader: None,
            entries: vec![1, 2],
            packet: 9,
            command: Command::Put { key: "k" },
        };
        assert_eq!(
            formatted(Attribute::fields_of(&append)),
            "synod.term=3 synod.entries.count=2 synod.field.packet=9 synod.command=Put synod.command.key=k"
        );
    }

    #[test]
    fn variants_that_wrap_are_seen_through() {
        let vote = Message::Vote(Vote { granted: true, voter: (2, "ü".repeat(201)), proof: [0; 32] });
        let cut = "ü".repeat(200);
        assert_eq!(
            formatted(Attribute::fields_of(&vote)),
            format!("synod.granted=true synod.voter.0=2 synod.voter.1={cut}… synod.proof.count=32")
        );
        assert_eq!(formatted(Attribute::fields_of(&Message::Nothing)), "");
    }

    #[test]
    fn a_named_value_tells_its_variant() {
        assert_eq!(
            formatted(Attribute::fields_under("request", &Command::Put { key: "k" })),
            "synod.request=Put synod.request.key=k"
        );
        assert_eq!(
            formatted(Attribute::fields_under("request", &Command::Add(4))),
            "synod.request=Add synod.request.value=4"
        );
        assert_eq!(formatted(Attribute::fields_of(&u64::MAX)), "synod.value=18446744073709551615");
    }
}
