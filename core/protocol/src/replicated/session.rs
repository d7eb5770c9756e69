//! One client's entry in the session table.
//!
//! Snapshots and traces depend on how a session is serialised, hashed and printed. So these implementations
//! treat a present output as a plain field, without the `Option` around it.
use core::{
    fmt,
    hash::{Hash, Hasher},
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, ser::SerializeStruct};

/// A client's latest call that took effect. Earlier ones need not be stored, because a client has only one
/// call open.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Session<O> {
    pub(super) number: u64,
    /// This is `None` once the output has expired.
    pub(super) output: Option<O>,
}

impl<O: Serialize> Serialize for Session<O> {
    fn serialize<W: Serializer>(&self, writer: W) -> Result<W::Ok, W::Error> {
        let field_count = if self.output.is_some() { 2 } else { 1 };
        let mut fields = writer.serialize_struct("Session", field_count)?;
        if let Some(output) = &self.output {
            fields.serialize_field("number", &self.number)?;
            fields.serialize_field("output", output)?;
        } else {
            // Without `number`, an earlier release refuses the session. It might otherwise read the missing
            // output as `None`.
            fields.serialize_field("expired_number", &self.number)?;
            fields.skip_field("output")?;
        }
        fields.end()
    }
}

impl<'de, O: Deserialize<'de>> Deserialize<'de> for Session<O> {
    fn deserialize<D: Deserializer<'de>>(reader: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(rename = "Session", bound = "O: Deserialize<'de>")]
        struct Stored<O> {
            #[serde(alias = "expired_number")]
            number: u64,
            #[serde(default, deserialize_with = "present")]
            output: Option<O>,
        }

        let Stored { number, output } = Stored::deserialize(reader)?;
        Ok(Session { number, output })
    }
}

fn present<'de, D: Deserializer<'de>, O: Deserialize<'de>>(reader: D) -> Result<Option<O>, D::Error> {
    O::deserialize(reader).map(Some)
}

impl<O: Hash> Hash for Session<O> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.number.hash(hasher);
        if let Some(output) = &self.output {
            output.hash(hasher);
        }
    }
}

impl<O: fmt::Debug> fmt::Debug for Session<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = f.debug_struct("Session");
        fields.field("number", &self.number);
        if let Some(output) = &self.output {
            fields.field("output", output);
        }
        fields.finish()
    }
}
