//! The serializer: writes a value, or adds up its length as JSON.
//!
//! Each value is a tag byte and its content. Numbers and lengths are LEB128, except that a small number is
//! the single byte `SMALL + number`. An *open* list or map has no length, and ends with `END`. One serializer
//! does both jobs, because serde compiles each serializer again for every type.
use alloc::{format, vec::Vec};

use serde::ser::{self, Serialize};

use super::{
    BYTES, CodecError, END, FALSE, FLOAT, LIST, MAP, NEGATIVE, NONE, NUMBER, OPEN_LIST, OPEN_MAP, SMALL,
    SOME, TEXT, TRUE, UNIT, VARIANT,
};

/// The output mode of a [`Writer`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// Fields are identified by position, so none may be skipped.
    Compact,
    /// Lists and maps are open, and fields have names.
    Open,
    /// Variants have names too. Types such as addresses have a second representation for formats that are not
    /// human-readable.
    Named { is_human_readable: bool },
    /// Writes nothing, and adds up the length of the value as JSON.
    JsonLength,
}

pub(super) struct Writer<'a> {
    bytes: &'a mut Vec<u8>,
    form: Form,
    /// The length of the value as JSON so far. It is valid only for [`Form::JsonLength`]: other forms add to
    /// it, too, where a check would cost more.
    json_length: usize,
    /// Whether the last value was a string. Any other value needs quotes as a map key.
    is_text: bool,
    pub(super) counts_escapes: bool,
    /// A list ends with an error when `json_length` has passed this.
    pub(super) enough: usize,
}

type Written = Result<(), CodecError>;

impl<'a> Writer<'a> {
    pub(super) fn new(bytes: &'a mut Vec<u8>, form: Form) -> Self {
        Writer { bytes, form, json_length: 0, is_text: false, counts_escapes: true, enough: usize::MAX }
    }

    pub(super) fn json_length(&self) -> u64 {
        self.json_length as u64
    }

    #[inline]
    fn is_open(&self) -> bool {
        matches!(self.form, Form::Open | Form::Named { .. })
    }

    fn tagged(&mut self, tag: u8, number: u64) {
        self.bytes.push(tag);
        self.leb(number);
    }

    pub(super) fn leb(&mut self, mut number: u64) {
        while number >= 0x80 {
            self.bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.bytes.push(number as u8);
    }

    /// Writes a tag and a number of more than 64 bits.
    fn tagged_wide(&mut self, tag: u8, mut number: u128) {
        self.bytes.push(tag);
        while number >= 0x80 {
            self.bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.bytes.push(number as u8);
    }

    /// Writes the beginning of a tuple variant or a struct variant. Most of what a node stores has this form,
    /// so it has a fast path.
    fn write_open_variant(&mut self, index: u32, name: &str, length: usize, open_tag: u8) {
        if self.form == Form::Compact && index < 0x80 && length < 0x80 {
            return self.bytes.extend_from_slice(&[VARIANT, index as u8, LIST, length as u8]);
        }
        self.write_variant(index, name);
        self.write_open(length, open_tag);
    }

    /// This is separate from [`serialize_u64`](ser::Serializer::serialize_u64), which then needs no registers
    /// of its own for JSON.
    #[inline(never)]
    fn number(&mut self, number: u64) -> Written {
        // The tags from `SMALL` upwards encode a small number in the tag byte itself.
        if number < 0x100 - u64::from(SMALL) {
            self.bytes.push(SMALL + number as u8);
        } else {
            self.tagged(NUMBER, number);
        }
        Ok(())
    }

    /// Writes `bytes` for a value whose JSON is the keyword or number `json`.
    fn plain(&mut self, json: &str, bytes: &[u8]) -> Written {
        match self.form {
            Form::JsonLength => self.json_length += json.len(),
            _ => self.bytes.extend_from_slice(bytes),
        }
        Ok(())
    }

    /// Begins a tuple or a struct. As JSON, it has two brackets, and commas between its parts.
    #[inline]
    fn open(&mut self, length: usize, open_tag: u8) {
        self.json_length += "[]".len() + length.saturating_sub(1);
        if self.form != Form::JsonLength {
            self.write_open(length, open_tag);
        }
    }

    fn write_open(&mut self, length: usize, open_tag: u8) {
        if self.form == Form::Compact {
            self.tagged(LIST, length as u64);
        } else {
            self.bytes.push(open_tag);
        }
    }

    #[inline]
    fn close(&mut self) {
        if self.is_open() {
            self.bytes.push(END);
        }
    }

    /// Begins a variant that holds something. As JSON, it is `{"Name":…}`.
    #[inline]
    fn variant(&mut self, index: u32, name: &'static str) {
        self.json_length += name.len() + "{\"\":}".len();
        if self.form != Form::JsonLength {
            self.write_variant(index, name);
        }
    }

    #[inline]
    fn open_variant(&mut self, index: u32, name: &'static str, length: usize, open_tag: u8) {
        self.json_length += name.len() + "{\"\":[]}".len() + length.saturating_sub(1);
        if self.form != Form::JsonLength {
            self.write_open_variant(index, name, length, open_tag);
        }
    }

    fn write_variant(&mut self, index: u32, name: &str) {
        if let Form::Named { .. } = self.form {
            self.tagged(MAP, 1);
            self.text(name);
        } else {
            self.tagged(VARIANT, index.into());
        }
    }

    fn text(&mut self, text: &str) {
        self.tagged(TEXT, text.len() as u64);
        self.bytes.extend_from_slice(text.as_bytes());
    }

    fn json_text(&mut self, text: &str) {
        let escapes: usize = if self.counts_escapes { text.bytes().map(escape).sum() } else { 0 };
        self.json_length += text.len() + escapes + "\"\"".len();
        self.is_text = true;
    }
}

#[inline]
fn digits(number: u64) -> usize {
    // 1233 / 4096 is slightly less than log10(2), so the guess is right or one too low.
    let bits = u64::BITS - (number | 1).leading_zeros();
    let guess = ((bits * 1233) >> 12) as usize;
    guess + usize::from(number >= POWERS_OF_TEN[guess])
}

/// The entry for 10^0 is 0 instead of 1, so that the number 0 also counts as one digit.
static POWERS_OF_TEN: [u64; 20] = {
    let mut powers = [0; 20];
    let mut power = 1;
    let mut at = 1;
    while at < powers.len() {
        power *= 10;
        powers[at] = power;
        at += 1;
    }
    powers
};

fn digits_of_wide(number: u128) -> usize {
    u64::try_from(number).map_or_else(|_| number.ilog10() as usize + 1, digits)
}

/// Returns how many extra bytes JSON needs to escape this byte.
fn escape(byte: u8) -> usize {
    match byte {
        b'"' | b'\\' | 0x08 | b'\t' | b'\n' | 0x0c | b'\r' => 1,
        0x00..0x20 => 5,
        _ => 0,
    }
}

/// The elements of a list or a map, whose number may not be known beforehand.
pub(super) struct Elements<'w, 'a> {
    writer: &'w mut Writer<'a>,
    count: usize,
}

impl<'w, 'a> Elements<'w, 'a> {
    fn begin(
        writer: &'w mut Writer<'a>,
        length: Option<usize>,
        [tag, open_tag]: [u8; 2],
    ) -> Result<Self, CodecError> {
        match (writer.form, length) {
            (Form::Compact, Some(length)) => writer.tagged(tag, length as u64),
            (Form::Compact, None) => return Err(CodecError::new("its length is not known beforehand")),
            (Form::JsonLength, _) => {}
            _ => writer.bytes.push(open_tag),
        }
        Ok(Elements { writer, count: 0 })
    }

    fn finish(self) -> Written {
        self.writer.json_length += "[]".len() + self.count.saturating_sub(1);
        self.writer.close();
        Ok(())
    }
}

impl<'w, 'a> ser::Serializer for &'w mut Writer<'a> {
    type Ok = ();
    type Error = CodecError;
    type SerializeSeq = Elements<'w, 'a>;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Elements<'w, 'a>;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    fn is_human_readable(&self) -> bool {
        self.form != Form::Named { is_human_readable: false }
    }

    fn serialize_bool(self, value: bool) -> Written {
        if value { self.plain("true", &[TRUE]) } else { self.plain("false", &[FALSE]) }
    }
    fn serialize_i8(self, value: i8) -> Written {
        self.serialize_i64(value.into())
    }
    fn serialize_i16(self, value: i16) -> Written {
        self.serialize_i64(value.into())
    }
    fn serialize_i32(self, value: i32) -> Written {
        self.serialize_i64(value.into())
    }
    fn serialize_i64(self, value: i64) -> Written {
        if value >= 0 {
            return self.serialize_u64(value as u64);
        }
        match self.form {
            Form::JsonLength => self.json_length += "-".len() + digits(value.unsigned_abs()),
            // The bitwise complement maps -1 to 0, so that small magnitudes stay short.
            _ => self.tagged(NEGATIVE, !value as u64),
        }
        Ok(())
    }
    fn serialize_i128(self, value: i128) -> Written {
        if value >= 0 {
            return self.serialize_u128(value as u128);
        }
        match self.form {
            Form::JsonLength => self.json_length += "-".len() + digits_of_wide(value.unsigned_abs()),
            _ => self.tagged_wide(NEGATIVE, !value as u128),
        }
        Ok(())
    }
    #[inline]
    fn serialize_u8(self, value: u8) -> Written {
        self.serialize_u64(value.into())
    }
    #[inline]
    fn serialize_u16(self, value: u16) -> Written {
        self.serialize_u64(value.into())
    }
    #[inline]
    fn serialize_u32(self, value: u32) -> Written {
        self.serialize_u64(value.into())
    }
    fn serialize_u64(self, value: u64) -> Written {
        if self.form != Form::JsonLength {
            return self.number(value);
        }
        self.json_length += digits(value);
        Ok(())
    }
    fn serialize_u128(self, value: u128) -> Written {
        match self.form {
            Form::JsonLength => self.json_length += digits_of_wide(value),
            _ => self.tagged_wide(NUMBER, value),
        }
        Ok(())
    }
    fn serialize_f32(self, value: f32) -> Written {
        match self.form {
            // An `f32` prints with fewer digits than the same number as an `f64`, so it must not be widened
            // first.
            Form::JsonLength => self.plain(&serde_json::to_string(&value).unwrap_or_default(), &[]),
            _ => self.serialize_f64(value.into()),
        }
    }
    fn serialize_f64(self, value: f64) -> Written {
        if self.form == Form::JsonLength {
            return self.plain(&serde_json::to_string(&value).unwrap_or_default(), &[]);
        }
        self.bytes.push(FLOAT);
        self.bytes.extend(value.to_bits().to_le_bytes());
        Ok(())
    }
    fn serialize_char(self, value: char) -> Written {
        self.serialize_str(value.encode_utf8(&mut [0; 4]))
    }
    fn serialize_str(self, value: &str) -> Written {
        match self.form {
            Form::JsonLength => self.json_text(value),
            _ => self.text(value),
        }
        Ok(())
    }
    fn serialize_bytes(self, value: &[u8]) -> Written {
        if self.form == Form::JsonLength {
            // JSON has no bytes, only lists of numbers.
            return self.collect_seq(value);
        }
        self.tagged(BYTES, value.len() as u64);
        self.bytes.extend_from_slice(value);
        Ok(())
    }
    fn serialize_none(self) -> Written {
        self.plain("null", &[NONE])
    }
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Written {
        // As JSON, it is the value alone.
        self.plain("", &[SOME])?;
        value.serialize(self)
    }
    fn serialize_unit(self) -> Written {
        self.plain("null", &[UNIT])
    }
    fn serialize_unit_struct(self, _: &'static str) -> Written {
        self.serialize_unit()
    }
    fn serialize_unit_variant(self, _: &'static str, index: u32, name: &'static str) -> Written {
        if self.form == Form::JsonLength {
            self.json_length += name.len() + "\"\"".len();
            self.is_text = true;
            return Ok(());
        }
        if let Form::Named { .. } = self.form {
            return self.serialize_str(name);
        }
        self.variant(index, name);
        self.serialize_unit()
    }
    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Written {
        value.serialize(self)
    }
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        index: u32,
        name: &'static str,
        value: &T,
    ) -> Written {
        self.variant(index, name);
        value.serialize(self)
    }
    fn serialize_seq(self, length: Option<usize>) -> Result<Elements<'w, 'a>, CodecError> {
        Elements::begin(self, length, [LIST, OPEN_LIST])
    }
    #[inline]
    fn serialize_tuple(self, length: usize) -> Result<Self, CodecError> {
        self.open(length, OPEN_LIST);
        Ok(self)
    }
    #[inline]
    fn serialize_tuple_struct(self, _: &'static str, length: usize) -> Result<Self, CodecError> {
        self.open(length, OPEN_LIST);
        Ok(self)
    }
    #[inline]
    fn serialize_tuple_variant(
        self,
        _: &'static str,
        index: u32,
        name: &'static str,
        length: usize,
    ) -> Result<Self, CodecError> {
        self.open_variant(index, name, length, OPEN_LIST);
        Ok(self)
    }
    fn serialize_map(self, length: Option<usize>) -> Result<Elements<'w, 'a>, CodecError> {
        Elements::begin(self, length, [MAP, OPEN_MAP])
    }
    #[inline]
    fn serialize_struct(self, _: &'static str, length: usize) -> Result<Self, CodecError> {
        self.open(length, OPEN_MAP);
        Ok(self)
    }
    #[inline]
    fn serialize_struct_variant(
        self,
        _: &'static str,
        index: u32,
        name: &'static str,
        length: usize,
    ) -> Result<Self, CodecError> {
        self.open_variant(index, name, length, OPEN_MAP);
        Ok(self)
    }
}

macro_rules! tuples {
    ($($of:ident: $add:ident;)*) => {$(
        impl ser::$of for &mut Writer<'_> {
            type Ok = ();
            type Error = CodecError;
            #[inline]
            fn $add<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
                value.serialize(&mut **self)
            }
            #[inline]
            fn end(self) -> Written {
                self.close();
                Ok(())
            }
        }
    )*};
}

tuples! {
    SerializeTuple: serialize_element;
    SerializeTupleStruct: serialize_field;
    SerializeTupleVariant: serialize_field;
}

macro_rules! structs {
    ($($of:ident)*) => {$(
        impl ser::$of for &mut Writer<'_> {
            type Ok = ();
            type Error = CodecError;
            #[inline]
            fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Written {
                self.json_length += name.len() + "\"\":".len();
                if self.is_open() {
                    self.text(name);
                }
                value.serialize(&mut **self)
            }
            fn skip_field(&mut self, name: &'static str) -> Written {
                match self.form {
                    // Skipping a field would shift the positions of the later ones. `write_compact` then
                    // falls back to the open form.
                    Form::Compact => Err(CodecError::new(format!("the field {name} is left out"))),
                    _ => Ok(()),
                }
            }
            #[inline]
            fn end(self) -> Written {
                self.close();
                Ok(())
            }
        }
    )*};
}

structs! { SerializeStruct SerializeStructVariant }

impl ser::SerializeSeq for Elements<'_, '_> {
    type Ok = ();
    type Error = CodecError;
    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        if self.writer.json_length > self.writer.enough {
            return Err(CodecError::new("it is long enough"));
        }
        self.count += 1;
        value.serialize(&mut *self.writer)
    }
    fn end(self) -> Written {
        self.finish()
    }
}

impl ser::SerializeMap for Elements<'_, '_> {
    type Ok = ();
    type Error = CodecError;
    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Written {
        self.count += 1;
        self.writer.is_text = false;
        key.serialize(&mut *self.writer)?;
        let quotes = if self.writer.is_text { 0 } else { "\"\"".len() };
        self.writer.json_length += quotes + ":".len();
        Ok(())
    }
    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        value.serialize(&mut *self.writer)
    }
    fn end(self) -> Written {
        self.finish()
    }
}
