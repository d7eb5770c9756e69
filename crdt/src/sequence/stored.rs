//! The serialized form of a sequence, which is the list of its elements.
//!
//! An element is its place and an optional value, which is `None` in a tombstone. JSON, CBOR and MessagePack
//! write `Some(value)` as the bare value, so a value that is itself written as `null` would read back as a
//! tombstone. Only such an element gets a third field:
//!
//! ```text
//! {"place":…,"value":7}                    the value 7
//! {"place":…,"value":null}                 a tombstone
//! {"place":…,"value":null,"present":[]}    a value such as `None` or `()`
//! ```
//!
//! The field is an empty tuple, because that takes no bytes in formats such as postcard. Those formats cannot
//! have an optional field, and need none, since they write each `Some`.
use alloc::vec::Vec;

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{Error, Visitor},
    ser::SerializeStruct,
};

use super::{Element, ElementId, Place, Rule, Sequence, null};
use crate::{deserialize_strictly, loaded::Loaded, marks::MarkedList};

impl<V: Serialize, R> Serialize for Sequence<V, R> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        MarkedList(Vec::from_iter(&self.elements)).serialize(serializer)
    }
}

impl<'de, V: Serialize + Deserialize<'de>, R: Rule> Deserialize<'de> for Sequence<V, R> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let MarkedList::<ElementId, Element<V>>(elements) = deserialize_strictly(deserializer)?;
        let sequence = Sequence::from(elements);
        Ok(Sequence { loaded: Loaded::of(&sequence.latest), ..sequence })
    }
}

type Marker = [(); 0];

impl<V: Serialize> Serialize for Element<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let is_null = |value| null::is_null(value, serializer.is_human_readable());
        let needs_marker = self.value.as_ref().is_some_and(is_null);

        let field_count = if needs_marker { 3 } else { 2 };
        let mut fields = serializer.serialize_struct("Element", field_count)?;
        fields.serialize_field("place", &self.place)?;
        fields.serialize_field("value", &self.value)?;
        if needs_marker {
            fields.serialize_field("present", &Marker::default())?;
        }
        fields.end()
    }
}

#[derive(Deserialize)]
#[serde(rename = "Element", expecting = "struct Element")]
struct Stored<V> {
    place: Place,
    value: Option<V>,
    #[serde(default, deserialize_with = "read_marker")]
    present: bool,
}

fn read_marker<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    Marker::deserialize(deserializer).map(|_| true)
}

impl<'de, V: Deserialize<'de>> Deserialize<'de> for Element<V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Stored { place, mut value, present } = Stored::deserialize(OptionalMarker(deserializer))?;

        // The marker says that this `null` is a live value, not a tombstone.
        if present && value.is_none() {
            let explain = |why| {
                D::Error::custom(format_args!(
                    "a list element was written as null, which its type cannot read ({why}): \
                     JSON has no NaN or infinity, so send those in a binary format"
                ))
            };
            value = Some(V::deserialize(null::Null).map_err(explain)?);
        }
        Ok(Element { place, value })
    }
}

/// Announces only two fields to a binary format. Postcard reads as many fields as are announced, and would
/// find an empty marker after every tombstone. A format that stores the number of fields still delivers the
/// third.
struct OptionalMarker<D>(D);

impl<'de, D: Deserializer<'de>> Deserializer<'de> for OptionalMarker<D> {
    type Error = D::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let fields: &[&str] =
            if self.0.is_human_readable() { &["place", "value", "present"] } else { &["place", "value"] };
        self.0.deserialize_struct("Element", fields, visitor)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map struct enum identifier ignored_any
    }
}
