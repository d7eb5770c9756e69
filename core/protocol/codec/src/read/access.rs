//! Hands the parts of a list, a map or a variant to serde's visitors.
use core::ops::Range;

use serde::de::{
    Deserialize, DeserializeSeed, Deserializer, EnumAccess, MapAccess, SeqAccess, VariantAccess, Visitor,
};

use super::{Name, Reader, Source};
use crate::{CodecError, END};

/// The remaining elements of a list or a map.
pub(super) struct Elements<'a, 'de> {
    pub(super) reader: &'a mut Reader<'de>,
    /// `None`: up to the next [`END`].
    pub(super) left: Option<usize>,
    /// The indices of the remaining fields, if this is a struct that is encoded without names.
    pub(super) fields: Option<Range<u64>>,
}

impl Elements<'_, '_> {
    /// Returns whether no element is left. Otherwise it counts the next one as read.
    fn is_over(&mut self) -> Result<bool, CodecError> {
        match &mut self.left {
            Some(0) => return Ok(true),
            Some(left) => *left -= 1,
            None if self.reader.bytes.first() == Some(&END) => {
                self.reader.byte()?;
                self.left = Some(0);
                return Ok(true);
            }
            None => {}
        }
        Ok(false)
    }

    /// All elements must have been read.
    pub(super) fn finish(mut self) -> Result<(), CodecError> {
        self.reader.depth -= 1;
        if self.is_over()? { Ok(()) } else { Err(CodecError::new("a list is longer than expected")) }
    }
}

impl<'de> SeqAccess<'de> for &mut Elements<'_, 'de> {
    type Error = CodecError;
    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, CodecError> {
        if self.is_over()? { Ok(None) } else { seed.deserialize(&mut *self.reader).map(Some) }
    }
    fn size_hint(&self) -> Option<usize> {
        self.left
    }
}

impl<'de> MapAccess<'de> for &mut Elements<'_, 'de> {
    type Error = CodecError;
    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, CodecError> {
        if let Some(fields) = &mut self.fields {
            return match fields.next() {
                Some(index) if !self.is_over()? => seed.deserialize(Name::Index(index)).map(Some),
                _ => Ok(None),
            };
        }
        self.reader.is_key = self.reader.source == Source::Json;
        let key = self.next_element_seed(seed);
        self.reader.is_key = false;
        key
    }
    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, CodecError> {
        seed.deserialize(&mut *self.reader)
    }
    fn size_hint(&self) -> Option<usize> {
        self.left
    }
}

impl<'de> Deserializer<'de> for Name<'de> {
    type Error = CodecError;
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        match self {
            Name::Index(index) => visitor.visit_u64(index),
            Name::Text(text) => visitor.visit_borrowed_str(text),
            Name::Bytes(bytes) => visitor.visit_borrowed_bytes(bytes),
        }
    }
    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map struct enum identifier ignored_any
    }
}

/// A variant of an enum, and what it holds, if anything can follow its name.
pub(super) struct Choice<'a, 'de> {
    pub(super) name: Name<'de>,
    pub(super) content: Option<&'a mut Reader<'de>>,
}

pub(super) struct Content<'a, 'de>(Option<&'a mut Reader<'de>>);

impl<'a, 'de> EnumAccess<'de> for Choice<'a, 'de> {
    type Error = CodecError;
    type Variant = Content<'a, 'de>;
    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self::Variant), CodecError> {
        Ok((seed.deserialize(self.name)?, Content(self.content)))
    }
}

impl<'a, 'de> Content<'a, 'de> {
    fn reader(self) -> Result<&'a mut Reader<'de>, CodecError> {
        self.0.ok_or_else(|| CodecError::new("a variant holds nothing"))
    }
}

impl<'de> VariantAccess<'de> for Content<'_, 'de> {
    type Error = CodecError;
    fn unit_variant(self) -> Result<(), CodecError> {
        self.0.map_or(Ok(()), <()>::deserialize)
    }
    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, CodecError> {
        seed.deserialize(self.reader()?)
    }
    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, CodecError> {
        self.reader()?.deserialize_seq(visitor)
    }
    fn struct_variant<V: Visitor<'de>>(
        self,
        name: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        self.reader()?.deserialize_struct("", name, visitor)
    }
}

/// A variant as a map: its number is the key, and what it holds is the value.
pub(super) struct Variant<'a, 'de> {
    pub(super) reader: &'a mut Reader<'de>,
    pub(super) is_unread: bool,
}

impl<'de> MapAccess<'de> for Variant<'_, 'de> {
    type Error = CodecError;
    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, CodecError> {
        if !core::mem::take(&mut self.is_unread) {
            return Ok(None);
        }
        let index = Name::Index(self.reader.length()? as u64);
        seed.deserialize(index).map(Some)
    }
    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, CodecError> {
        seed.deserialize(&mut *self.reader)
    }
}
