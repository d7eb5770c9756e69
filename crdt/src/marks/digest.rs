//! A digest of a value as a positional format sees it. Stored data holds the result, so it must never change.
//!
//! Names, the widths of integers and the nesting of structs do not count, because a program may change them and
//! still read its data. Nor does the order within a list, because a `HashSet` has another after each reading.
use core::{fmt, hash::Hasher};

use serde::{Serialize, Serializer, ser};
use synod_protocol::mix64;

use super::{First, NAMES, Name};

/// This bit keeps a float apart from the integer that has its bits.
const FLOAT: i128 = 1 << 100;

#[derive(Debug)]
pub(crate) struct Digest {
    hasher: synod_protocol::Digest,
    /// The sum of the digests of the elements so far, while a list is open.
    elements: u64,
    /// The order within a list counts, which it does only in a version.
    is_ordered: bool,
    /// The digest of the key whose value comes next, while a map is open.
    key: Option<synod_protocol::Digest>,
    /// The kind of the first value, once there is one.
    pub(super) first: Option<First>,
}

impl Digest {
    pub(super) fn new() -> Digest {
        Digest {
            hasher: synod_protocol::Digest::new(0),
            elements: 0,
            is_ordered: false,
            key: None,
            first: None,
        }
    }

    pub(super) fn of(value: &(impl Serialize + ?Sized)) -> u32 {
        let mut digest = Digest::new();
        digest.add(value);
        digest.finish()
    }

    /// Returns a digest that also tells lists with the same elements apart.
    pub(crate) fn ordered(value: &impl Serialize) -> u32 {
        let mut digest = Digest { is_ordered: true, ..Digest::new() };
        digest.add(value);
        digest.finish()
    }

    pub(super) fn add(&mut self, value: &(impl Serialize + ?Sized)) {
        // A value that cannot be serialized fails again in the real format, which reports it.
        let _ = value.serialize(self);
    }

    pub(super) fn finish(&self) -> u32 {
        self.hasher.finish() as u32
    }

    fn number(&mut self, number: i128) -> fmt::Result {
        self.first.get_or_insert(First::List);
        self.hasher.write_i128(number);
        Ok(())
    }

    fn add_element(&mut self, mut element: Digest, value: &(impl Serialize + ?Sized)) -> fmt::Result {
        element.is_ordered = self.is_ordered;
        value.serialize(&mut element)?;
        self.elements = self.elements.wrapping_add(element.hasher.finish());
        Ok(())
    }

    fn end_list(&mut self) -> fmt::Result {
        self.first.get_or_insert(First::List);
        self.hasher.write_u64(core::mem::take(&mut self.elements));
        Ok(())
    }
}

macro_rules! numbers {
    ($($method:ident($type:ty))*) => {$(
        fn $method(self, number: $type) -> fmt::Result {
            self.number(number as i128)
        }
    )*};
}

/// Defines the methods that begin a compound value. A variant adds its index.
macro_rules! compounds {
    ($($output:ident = $method:ident($($argument:tt: $type:ty),*) $(adds $index:ident)?;)*) => {$(
        type $output = Self;

        fn $method(self, $($argument: $type),*) -> Result<Self, fmt::Error> {
            $(self.number($index.into())?;)?
            Ok(self)
        }
    )*};
}

impl Serializer for &mut Digest {
    type Ok = ();
    type Error = fmt::Error;

    fn is_human_readable(&self) -> bool {
        false
    }

    numbers! {
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64) serialize_i128(i128)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64) serialize_u128(u128)
        serialize_bool(bool)
    }
    compounds! {
        SerializeSeq = serialize_seq(_: Option<usize>);
        SerializeMap = serialize_map(_: Option<usize>);
        SerializeTuple = serialize_tuple(_: usize);
        SerializeStruct = serialize_struct(_: Name, _: usize);
        SerializeTupleStruct = serialize_tuple_struct(_: Name, _: usize);
        SerializeTupleVariant = serialize_tuple_variant(_: Name, index: u32, _: Name, _: usize) adds index;
        SerializeStructVariant = serialize_struct_variant(_: Name, index: u32, _: Name, _: usize) adds index;
    }

    fn serialize_f32(self, number: f32) -> fmt::Result {
        self.number(FLOAT | i128::from(number.to_bits()))
    }
    fn serialize_f64(self, number: f64) -> fmt::Result {
        self.number(FLOAT | i128::from(number.to_bits()))
    }
    fn serialize_char(self, letter: char) -> fmt::Result {
        self.serialize_str(letter.encode_utf8(&mut [0; 4]))
    }
    fn serialize_str(self, text: &str) -> fmt::Result {
        self.hasher.write(text.as_bytes());
        self.number(text.len() as i128)
    }
    fn serialize_bytes(self, bytes: &[u8]) -> fmt::Result {
        self.collect_seq(bytes)
    }
    fn serialize_none(self) -> fmt::Result {
        self.first.get_or_insert(First::Option);
        self.number(0)
    }
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> fmt::Result {
        self.serialize_newtype_variant("", 1, "", value)
    }
    fn serialize_unit(self) -> fmt::Result {
        Ok(())
    }
    fn serialize_unit_struct(self, _: Name) -> fmt::Result {
        Ok(())
    }
    fn serialize_unit_variant(self, _: Name, index: u32, _: Name) -> fmt::Result {
        self.number(index.into())
    }
    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: Name, value: &T) -> fmt::Result {
        if NAMES.contains(&name) {
            return Ok(());
        }
        value.serialize(self)
    }
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Name,
        index: u32,
        _: Name,
        value: &T,
    ) -> fmt::Result {
        self.number(index.into())?;
        value.serialize(self)
    }
}

/// Implements the traits of the compound values whose parts count in their order.
macro_rules! in_order {
    ($($trait:ident::$method:ident($($name:ty)?))*) => {$(
        impl ser::$trait for &mut Digest {
            type Ok = ();
            type Error = fmt::Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $(_: $name,)? value: &T) -> fmt::Result {
                value.serialize(&mut **self)
            }
            fn end(self) -> fmt::Result {
                Ok(())
            }
        }
    )*};
}

in_order! {
    SerializeTuple::serialize_element() SerializeTupleStruct::serialize_field()
    SerializeTupleVariant::serialize_field() SerializeStruct::serialize_field(Name)
    SerializeStructVariant::serialize_field(Name)
}

impl ser::SerializeSeq for &mut Digest {
    type Ok = ();
    type Error = fmt::Error;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> fmt::Result {
        if self.is_ordered {
            self.elements = mix64(self.elements);
        }
        self.add_element(Digest::new(), value)
    }
    fn end(self) -> fmt::Result {
        self.end_list()
    }
}

impl ser::SerializeMap for &mut Digest {
    type Ok = ();
    type Error = fmt::Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> fmt::Result {
        let mut entry = Digest::new();
        key.serialize(&mut entry)?;
        self.key = Some(entry.hasher);
        Ok(())
    }
    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> fmt::Result {
        let hasher = self.key.take().ok_or(fmt::Error)?;
        self.add_element(Digest { hasher, ..Digest::new() }, value)
    }
    fn end(self) -> fmt::Result {
        self.end_list()
    }
}
