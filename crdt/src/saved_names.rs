//! Finds the names under which serde saves the fields of a struct.
//!
//! Two programs agree on these names, while a Rust name may pass from one field to another. A macro cannot
//! see serde's attributes. But a derived `Serialize` hands over each field by reference, together with its
//! name, so the field is recognised by its address. Nothing is written, and no field is visited.
use alloc::{format, string::String, vec::Vec};
use core::{fmt, ops::Deref, ptr};

use serde::{
    Serialize, Serializer,
    ser::{Impossible, SerializeStruct},
};

/// Offers `saved_names` for any struct. If the struct is not `Serialize`, the call goes to [`NotSaved`].
#[doc(hidden)]
#[derive(Debug)]
pub struct Struct<'a, T>(pub &'a T);

impl<T: Serialize> Struct<'_, T> {
    /// Returns the names of the fields, or none if the struct is saved in another form.
    pub fn saved_names(&self) -> SavedNames {
        self.0.serialize(SavedNames::default()).unwrap_or_default()
    }
}

impl<T> Deref for Struct<'_, T> {
    type Target = NotSaved;

    fn deref(&self) -> &NotSaved {
        &NotSaved
    }
}

/// Stands for a struct that is not `Serialize`.
#[derive(Debug)]
#[non_exhaustive]
pub struct NotSaved;

impl NotSaved {
    /// Returns no names.
    pub fn saved_names(&self) -> SavedNames {
        SavedNames::default()
    }
}

/// The saved name of each field, by its address and size.
#[derive(Debug, Default)]
pub struct SavedNames(Vec<((usize, usize), Name)>);

impl SavedNames {
    /// Returns the saved name of a field. Without one it returns the Rust name, with a prefix that keeps the
    /// two kinds apart.
    pub fn of<F>(&self, field: &F, rust_name: &str) -> String {
        match self.0.iter().find(|(place, _)| *place == place_of(field)) {
            Some((_, name)) => String::from(*name),
            None => format!("self.{rust_name}"),
        }
    }
}

fn place_of<F: ?Sized>(field: &F) -> (usize, usize) {
    (ptr::from_ref(field).addr(), size_of_val(field))
}

impl SerializeStruct for SavedNames {
    type Ok = SavedNames;
    type Error = fmt::Error;

    fn serialize_field<F: Serialize + ?Sized>(&mut self, name: Name, field: &F) -> fmt::Result {
        self.0.push((place_of(field), name));
        Ok(())
    }
    fn end(self) -> Result<SavedNames, fmt::Error> {
        Ok(self)
    }
}

type Name = &'static str;
type Never = Impossible<SavedNames, fmt::Error>;

/// Defines methods of `Serializer` that reject their value.
macro_rules! rejects {
    ($output:ty: $($method:ident $(<$value:ident>)? ($($argument:ty),*))*) => {$(
        fn $method $(<$value: Serialize + ?Sized>)? (self, $(_: $argument),*) -> Result<$output, fmt::Error> {
            Err(fmt::Error)
        }
    )*};
}
pub(crate) use rejects;

impl Serializer for SavedNames {
    type Ok = SavedNames;
    type Error = fmt::Error;
    type SerializeSeq = Never;
    type SerializeTuple = Never;
    type SerializeTupleStruct = Never;
    type SerializeTupleVariant = Never;
    type SerializeMap = Never;
    type SerializeStruct = SavedNames;
    type SerializeStructVariant = Never;

    fn serialize_struct(self, _: Name, _: usize) -> Result<SavedNames, fmt::Error> {
        Ok(self)
    }

    rejects! { SavedNames:
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64)
        serialize_f32(f32) serialize_f64(f64) serialize_bool(bool) serialize_char(char)
        serialize_str(&str) serialize_bytes(&[u8]) serialize_none() serialize_some<T>(&T)
        serialize_unit() serialize_unit_struct(Name) serialize_unit_variant(Name, u32, Name)
        serialize_newtype_struct<T>(Name, &T) serialize_newtype_variant<T>(Name, u32, Name, &T)
    }
    rejects! { Never:
        serialize_seq(Option<usize>) serialize_map(Option<usize>) serialize_tuple(usize)
        serialize_tuple_struct(Name, usize) serialize_tuple_variant(Name, u32, Name, usize)
        serialize_struct_variant(Name, u32, Name, usize)
    }
}
