//! Serializes [`Members`]. Without addresses they have exactly the four fields that the oldest logs hold.
//!
//! A format such as postcard stores neither the names of fields nor their number. So in binary formats, a
//! sentinel entry at the end of `calls` marks that `addresses` follows. In every format, the disks are
//! encoded as entries of a reserved client at the start of `calls`.
use alloc::vec::Vec;
use core::fmt;

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{Error, MapAccess, SeqAccess, Visitor, value::MapAccessDeserializer},
    ser::SerializeStruct,
};
use synod_protocol::{ClientId, DiskId, NodeId};

use super::disk::{pack, unpack};
use crate::members::{Addresses, Disks, Members};

/// No real call equals this sentinel, because calls are numbered from 1.
const ADDRESSES_FOLLOW: (ClientId, u64) = (ClientId(0xadd7_e55e), 0);
/// Each disk takes three calls of this client. Their numbers are the server, the disk, and 0.
const DISK: ClientId = ClientId(0xd15c_d15c);
const DISK_PRECEDES: (ClientId, u64) = (DISK, 0);

impl Serialize for Members {
    fn serialize<W: Serializer>(&self, serializer: W) -> Result<W::Ok, W::Error> {
        let has_addresses = !self.addresses().is_empty();
        let mut calls = disks_as_calls(&self.disks);
        calls.extend(&self.calls);
        if has_addresses && !serializer.is_human_readable() {
            calls.push(ADDRESSES_FOLLOW);
        }

        let field_count = if has_addresses { 5 } else { 4 };
        let mut fields = serializer.serialize_struct("Members", field_count)?;
        fields.serialize_field("voters", &self.voters)?;
        fields.serialize_field("outgoing", &self.outgoing)?;
        fields.serialize_field("learners", &self.learners)?;
        fields.serialize_field("calls", &calls)?;
        if has_addresses {
            fields.serialize_field("addresses", &self.addresses)?;
        }
        fields.end()
    }
}

fn disks_as_calls(disks: &Disks) -> Vec<(ClientId, u64)> {
    let calls = |(node, disk): &(NodeId, DiskId)| [(DISK, node.0.into()), (DISK, pack(*disk)), DISK_PRECEDES];
    disks.0.iter().flat_map(calls).collect()
}

/// In a log of an earlier release, the first disk may be incomplete, because its leader dropped the oldest
/// calls. The server with that disk then sends `Join` again, until the log records the disk.
fn take_disks(calls: &mut Vec<(ClientId, u64)>) -> Vec<(NodeId, DiskId)> {
    let end = calls.iter().rposition(|call| *call == DISK_PRECEDES).map_or(0, |last| last + 1);
    let encoded: Vec<_> = calls.drain(..end).collect();
    let decode = |triple: &[(ClientId, u64)]| {
        let ((_, node), (_, disk)) = (triple[0], triple[1]);
        (NodeId(node as u32), unpack(disk))
    };
    // Grouping from the end skips an incomplete first disk.
    encoded.rchunks_exact(3).rev().map(decode).collect()
}

impl<'de> Deserialize<'de> for Members {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let names = &["voters", "outgoing", "learners", "calls", "addresses"];
        let mut members = deserializer.deserialize_struct("Members", names, MembersVisitor)?;
        members.calls.pop_if(|last| *last == ADDRESSES_FOLLOW);
        members.disks.0.extend(take_disks(&mut members.calls));
        Ok(members)
    }
}

#[derive(Deserialize)]
#[serde(remote = "Members")]
struct NamedFields {
    voters: Vec<NodeId>,
    outgoing: Vec<NodeId>,
    learners: Vec<NodeId>,
    calls: Vec<(ClientId, u64)>,
    #[serde(default)]
    addresses: Addresses,
    #[serde(skip)]
    disks: Disks,
}

struct MembersVisitor;

impl<'de> Visitor<'de> for MembersVisitor {
    type Value = Members;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the members of a cluster")
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<Members, A::Error> {
        NamedFields::deserialize(MapAccessDeserializer::new(fields))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<Members, A::Error> {
        let mut members = Members {
            voters: next(&mut fields)?,
            outgoing: next(&mut fields)?,
            learners: next(&mut fields)?,
            calls: next(&mut fields)?,
            addresses: Addresses::default(),
            disks: Disks::default(),
        };
        if members.calls.last() == Some(&ADDRESSES_FOLLOW) {
            members.addresses = next(&mut fields)?;
        }
        Ok(members)
    }
}

fn next<'de, T: Deserialize<'de>, A: SeqAccess<'de>>(fields: &mut A) -> Result<T, A::Error> {
    fields.next_element()?.ok_or_else(|| Error::custom("the members lack a field"))
}
