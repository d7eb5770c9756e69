//! The deserializer. Although values are self-describing, each method accepts only what its caller can use,
//! because every other case would be compiled for every type.
//!
//! Each value is a tag byte and its content. Numbers and lengths are LEB128, except that a tag from `SMALL`
//! on is itself the number `tag - SMALL`. An *open* list or map has no length, and ends with `END`.
use alloc::{
    collections::BTreeSet,
    format,
    string::{String, ToString},
};

use serde::de::{Deserialize, DeserializeOwned, Deserializer, Error, Visitor};

use super::{
    BYTES, COMPACT, CodecError, FALSE, FLOAT, LIST, MAP, NAMED, NAMED_UNREADABLE, NEGATIVE, NONE, NUMBER,
    OPEN_LIST, OPEN_MAP, SMALL, SOME, TEXT, TRUE, UNIT, VARIANT,
};

mod access;
use access::{Choice, Elements, Variant};

/// Returns the record, and the names of the fields that its type has ignored.
///
/// # Errors
/// The bytes are not such a record, or have trailing data.
pub(super) fn record<R: DeserializeOwned>(bytes: &[u8]) -> Result<(R, BTreeSet<&str>), String> {
    let mut reader = Reader::of_record(bytes).map_err(|error| error.to_string())?;
    match reader.whole() {
        Ok(record) => Ok((record, reader.ignored)),
        Err(error) => Err(reader.explain(&error)),
    }
}

/// Reads JSON that was written in the compact form.
///
/// # Errors
/// It is not such a value.
pub(super) fn json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    Reader::new(bytes, Source::Json).whole()
}

/// The nesting limit. Deeper data is corrupt, and would overflow the stack.
const MAX_DEPTH: u32 = 128;
/// The nesting limit of the named forms. It has room for the deepest value that `serde_json` reads, with its
/// options and newtypes, inside a record.
const MAX_NAMED_DEPTH: u32 = 512;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Compact,
    /// Variants are texts or maps of one entry. An option also takes a plain value, so that a field may
    /// become optional.
    Named {
        is_human_readable: bool,
    },
    /// The value was JSON. It is read like a named form, and its keys are texts.
    Json,
}

struct Reader<'de> {
    bytes: &'de [u8],
    source: Source,
    depth: u32,
    /// The next value is a key in JSON.
    is_key: bool,
    /// The name of the latest field or variant, and those of the fields whose values the type has ignored.
    latest: Option<&'de str>,
    ignored: BTreeSet<&'de str>,
}

fn cut_short<T>() -> Result<T, CodecError> {
    Err(CodecError::new("it is cut short"))
}

fn unexpected<T>(tag: u8) -> Result<T, CodecError> {
    let what = match tag {
        UNIT | NONE => "nothing",
        FALSE | TRUE => "a truth value",
        NUMBER | NEGATIVE | SMALL.. => "a number",
        FLOAT => "a number with a fraction",
        TEXT => "a text",
        LIST | OPEN_LIST => "a list",
        MAP | OPEN_MAP => "a map",
        _ => return Err(CodecError::new(format!("the tag {tag:02x} is not expected here"))),
    };
    Err(CodecError::new(format!("{what} is not expected here")))
}

enum Number {
    Positive(u64),
    Negative(i64),
    Wide(u128),
    WideNegative(i128),
    Float(f64),
}

/// The name of a field or of a variant, or its index.
enum Name<'de> {
    Index(u64),
    Text(&'de str),
    Bytes(&'de [u8]),
}

impl<'de> Reader<'de> {
    fn new(bytes: &'de [u8], source: Source) -> Self {
        Reader { bytes, source, depth: 0, is_key: false, latest: None, ignored: BTreeSet::new() }
    }

    fn of_record(bytes: &'de [u8]) -> Result<Self, CodecError> {
        let mut reader = Reader::new(bytes, Source::Compact);
        match reader.byte()? {
            COMPACT => {}
            form @ (NAMED | NAMED_UNREADABLE) => {
                reader.source = Source::Named { is_human_readable: form == NAMED }
            }
            _ => return Err(CodecError::new("no record begins so")),
        }
        Ok(reader)
    }

    fn explain(&self, error: &CodecError) -> String {
        self.latest.map_or_else(|| error.to_string(), |name| format!("{error}, at `{name}`"))
    }

    /// Reads a value, and rejects trailing data.
    fn whole<T: Deserialize<'de>>(&mut self) -> Result<T, CodecError> {
        let value = T::deserialize(&mut *self)?;
        if self.bytes.is_empty() { Ok(value) } else { Err(CodecError::new("something follows it")) }
    }

    fn byte(&mut self) -> Result<u8, CodecError> {
        let Some((&byte, rest)) = self.bytes.split_first() else { return cut_short() };
        self.bytes = rest;
        Ok(byte)
    }

    fn leb(&mut self) -> Result<u128, CodecError> {
        let mut number = 0;
        let mut shift = 0;
        loop {
            let byte = self.byte()?;
            // Each byte has 7 bits of the number, lowest first. After 18 bytes, only 2 of the 128 bits are
            // left.
            if shift > 126 || (shift == 126 && byte > 0x03) {
                return Err(CodecError::new("a number has more than 128 bits"));
            }
            number |= u128::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(number);
            }
            shift += 7;
        }
    }

    fn length(&mut self) -> Result<usize, CodecError> {
        usize::try_from(self.leb()?).or_else(|_| cut_short())
    }

    fn length_prefixed_bytes(&mut self) -> Result<&'de [u8], CodecError> {
        let length = self.length()?;
        let Some((bytes, rest)) = self.bytes.split_at_checked(length) else { return cut_short() };
        self.bytes = rest;
        Ok(bytes)
    }

    fn text(&mut self) -> Result<&'de str, CodecError> {
        core::str::from_utf8(self.length_prefixed_bytes()?).map_err(CodecError::custom)
    }

    fn number(&mut self, tag: u8) -> Result<Number, CodecError> {
        Ok(match tag {
            SMALL.. => Number::Positive((tag - SMALL).into()),
            NUMBER => {
                let number = self.leb()?;
                u64::try_from(number).map_or(Number::Wide(number), Number::Positive)
            }
            NEGATIVE => {
                // A negative number is stored as its bitwise complement, so that -1 is 0, and small
                // magnitudes stay short.
                let number = !self.leb()? as i128;
                i64::try_from(number).map_or(Number::WideNegative(number), Number::Negative)
            }
            FLOAT => {
                let Some((bytes, rest)) = self.bytes.split_first_chunk() else { return cut_short() };
                self.bytes = rest;
                Number::Float(f64::from_bits(u64::from_le_bytes(*bytes)))
            }
            // JSON writes the numeric keys of a map as strings.
            TEXT if self.is_key => {
                let text = self.text()?;
                match (text.parse(), text.parse()) {
                    (Ok(number), _) => Number::Positive(number),
                    (_, Ok(number)) => Number::Negative(number),
                    _ => return Err(CodecError::new(format!("{text:?} is no number"))),
                }
            }
            _ => return unexpected(tag),
        })
    }

    fn name(&mut self) -> Result<Name<'de>, CodecError> {
        match self.byte()? {
            TEXT => {
                let name = self.text()?;
                self.latest = Some(name);
                Ok(Name::Text(name))
            }
            BYTES => self.length_prefixed_bytes().map(Name::Bytes),
            tag => match self.number(tag)? {
                Number::Positive(index) => Ok(Name::Index(index)),
                _ => unexpected(tag),
            },
        }
    }

    fn deeper(&mut self) -> Result<(), CodecError> {
        let max_depth = if let Source::Named { .. } = self.source { MAX_NAMED_DEPTH } else { MAX_DEPTH };
        if self.depth == max_depth {
            return Err(CodecError::new("values are nested too deep"));
        }
        self.depth += 1;
        Ok(())
    }

    /// Returns the elements of a list or map whose tag was just read.
    fn elements(&mut self, tag: u8) -> Result<Elements<'_, 'de>, CodecError> {
        let left = match tag {
            OPEN_LIST | OPEN_MAP => None,
            _ => {
                let count = self.length()?;
                // Each element takes at least a byte, so a larger count is corrupt. Visitors allocate by this
                // count.
                if count > self.bytes.len() {
                    return cut_short();
                }
                Some(count)
            }
        };
        self.deeper()?;
        Ok(Elements { reader: self, left, fields: None })
    }

    /// Returns a struct's fields, which are encoded as a list or a map. The visitor always sees a map,
    /// because reading each struct both ways would make up a fifth of the compiled decoding code.
    fn fields(&mut self, count: usize) -> Result<Elements<'_, 'de>, CodecError> {
        let tag = self.byte()?;
        let fields = match tag {
            LIST | OPEN_LIST => Some(0..count as u64),
            MAP | OPEN_MAP => None,
            _ => return unexpected(tag),
        };
        Ok(Elements { fields, ..self.elements(tag)? })
    }

    fn visit_list<V: Visitor<'de>>(&mut self, tag: u8, visitor: V) -> Result<V::Value, CodecError> {
        let mut elements = self.elements(tag)?;
        let value = visitor.visit_seq(&mut elements)?;
        elements.finish()?;
        Ok(value)
    }

    fn visit_map<V: Visitor<'de>>(&mut self, tag: u8, visitor: V) -> Result<V::Value, CodecError> {
        let mut elements = self.elements(tag)?;
        let value = visitor.visit_map(&mut elements)?;
        elements.finish()?;
        Ok(value)
    }
}

/// Deserializes numbers. Each type accepts those that fit into it.
macro_rules! numbers {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
            let tag = self.byte()?;
            match self.number(tag)? {
                Number::Positive(number) => visitor.visit_u64(number),
                Number::Negative(number) => visitor.visit_i64(number),
                _ => unexpected(tag),
            }
        }
    )*};
}

/// Deserializes numbers of any size, including floats.
macro_rules! any_numbers {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
            let tag = self.byte()?;
            self.visit_number(tag, visitor)
        }
    )*};
}

impl<'de> Reader<'de> {
    fn visit_number<V: Visitor<'de>>(&mut self, tag: u8, visitor: V) -> Result<V::Value, CodecError> {
        match self.number(tag)? {
            Number::Positive(number) => visitor.visit_u64(number),
            Number::Negative(number) => visitor.visit_i64(number),
            Number::Wide(number) => visitor.visit_u128(number),
            Number::WideNegative(number) => visitor.visit_i128(number),
            Number::Float(number) => visitor.visit_f64(number),
        }
    }
}

impl<'de> Deserializer<'de> for &mut Reader<'de> {
    type Error = CodecError;

    /// Serves types that inspect a value before they know its type, such as untagged enums.
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        match self.byte()? {
            UNIT => visitor.visit_unit(),
            NONE => visitor.visit_none(),
            SOME => {
                self.deeper()?;
                let value = visitor.visit_some(&mut *self)?;
                self.depth -= 1;
                Ok(value)
            }
            FALSE => visitor.visit_bool(false),
            TRUE => visitor.visit_bool(true),
            TEXT => visitor.visit_borrowed_str(self.text()?),
            BYTES => visitor.visit_borrowed_bytes(self.length_prefixed_bytes()?),
            tag @ (LIST | OPEN_LIST) => self.visit_list(tag, visitor),
            tag @ (MAP | OPEN_MAP) => self.visit_map(tag, visitor),
            // serde keeps an enum that it does not know yet as a map with one key.
            VARIANT => {
                self.deeper()?;
                let value = visitor.visit_map(Variant { reader: self, is_unread: true })?;
                self.depth -= 1;
                Ok(value)
            }
            tag => self.visit_number(tag, visitor),
        }
    }

    numbers! {
        deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64
    }
    any_numbers! { deserialize_i128 deserialize_u128 deserialize_f64 }

    /// A binary form holds an `f32` exactly, so another number was an `f64` to its writer. JSON has only digits.
    fn deserialize_f32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        let tag = self.byte()?;
        if tag == FLOAT && self.source != Source::Json {
            let number = self.bytes.first_chunk().map_or(0.0, |bytes| f64::from_le_bytes(*bytes));
            if f64::from(number as f32) != number && !number.is_nan() {
                return Err(CodecError::new(format!("an f32 would round {number}")));
            }
        }
        self.visit_number(tag, visitor)
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        match self.byte()? {
            FALSE => visitor.visit_bool(false),
            TRUE => visitor.visit_bool(true),
            tag => unexpected(tag),
        }
    }

    fn deserialize_char<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        self.deserialize_str(visitor)
    }
    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        match self.byte()? {
            TEXT => visitor.visit_borrowed_str(self.text()?),
            BYTES => visitor.visit_borrowed_bytes(self.length_prefixed_bytes()?),
            tag => unexpected(tag),
        }
    }
    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        self.deserialize_str(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        let before = self.bytes;
        match self.byte()? {
            NONE => visitor.visit_none(),
            UNIT => visitor.visit_unit(),
            SOME => {
                self.deeper()?;
                let value = visitor.visit_some(&mut *self)?;
                self.depth -= 1;
                Ok(value)
            }
            tag if self.source == Source::Compact => unexpected(tag),
            // Outside the compact form, a plain value counts as `Some`, so that a field may become optional.
            // Put its tag back, and read it again.
            _ => {
                self.bytes = before;
                visitor.visit_some(self)
            }
        }
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        match self.byte()? {
            UNIT => visitor.visit_unit(),
            tag => unexpected(tag),
        }
    }
    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        self.deserialize_unit(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        self.deeper()?;
        let value = visitor.visit_newtype_struct(&mut *self)?;
        self.depth -= 1;
        Ok(value)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        match self.byte()? {
            tag @ (LIST | OPEN_LIST) => self.visit_list(tag, visitor),
            tag => unexpected(tag),
        }
    }
    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, CodecError> {
        self.deserialize_seq(visitor)
    }
    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: usize,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        match self.byte()? {
            tag @ (MAP | OPEN_MAP) => self.visit_map(tag, visitor),
            tag => unexpected(tag),
        }
    }
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        names: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        // serde reads these structs of the standard library from a list, but knows no field by its number.
        let is_standard =
            matches!(name, "Duration" | "SystemTime" | "Range" | "RangeInclusive" | "RangeFrom" | "RangeTo");
        if is_standard && self.bytes.first() == Some(&LIST) {
            return self.deserialize_seq(visitor);
        }

        let mut elements = self.fields(names.len())?;
        let value = visitor.visit_map(&mut elements)?;
        elements.finish()?;
        Ok(value)
    }

    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        self.name()?.deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        let (name, has_content) = match self.byte()? {
            VARIANT => (Name::Index(self.length()? as u64), true),
            // A type that writes its variants as texts.
            TEXT => (Name::Text(self.text()?), false),
            MAP if self.source != Source::Compact => match self.length()? {
                1 => (self.name()?, true),
                _ => return Err(CodecError::new("a variant is one name, and what it holds")),
            },
            tag => return unexpected(tag),
        };

        self.deeper()?;
        let value = visitor.visit_enum(Choice { name, content: has_content.then_some(&mut *self) })?;
        self.depth -= 1;
        Ok(value)
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        // Record the field for `read_strictly`, unless it is `None`, which loses nothing when it is ignored.
        if self.bytes.first() != Some(&NONE) {
            self.ignored.extend(self.latest);
        }
        self.deserialize_any(visitor)
    }

    fn is_human_readable(&self) -> bool {
        self.source != Source::Named { is_human_readable: false }
    }

    serde::forward_to_deserialize_any! { bytes byte_buf }
}
