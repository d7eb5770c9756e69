//! Serializes requests and responses.
//!
//! In a readable format a command or an output stands alone, so that the traces of [`Raft`](crate::Raft) and
//! of [`Server`](crate::Server) have the same form. `#[serde(untagged)]` would write the same, but it reads
//! back neither a map whose keys are numbers nor anything in a binary format.
use alloc::{boxed::Box, vec::Vec};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use serde_json::Value;
use synod_protocol::{Data, NodeId};

use super::{Denial, Request, Response};
use crate::{Index, MembersEdit};

#[derive(Serialize, Deserialize)]
#[serde(remote = "Request", bound = "C: Data", rename_all = "snake_case")]
enum TaggedRequest<C> {
    ChangeMembers { voters: Vec<NodeId>, learners: Vec<NodeId> },
    TransferLeadership(NodeId),
    Command(C),
    EditMembers(Box<MembersEdit>),
    CancelMembersChange,
    CompactLog(Index),
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Response", bound = "O: Data", rename_all = "snake_case")]
enum TaggedResponse<O> {
    MembersChanged,
    LeadershipTransferred,
    #[serde(rename = "denied_by_raft")]
    Denied(Denial),
    Output(O),
    MembersChangeCancelled,
    LogCompacted,
}

/// Implements serde's traits for `$name`, whose variant `$bare` goes without its tag in readable formats.
macro_rules! bare_if_readable {
    ($name:ident :: $bare:ident, $tagged:ident) => {
        impl<T: Data> Serialize for $name<T> {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                match self {
                    $name::$bare(value) if serializer.is_human_readable() => value.serialize(serializer),
                    _ => $tagged::serialize(self, serializer),
                }
            }
        }

        impl<'de, T: Data> Deserialize<'de> for $name<T> {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                if !deserializer.is_human_readable() {
                    return $tagged::deserialize(deserializer);
                }
                let value = Value::deserialize(deserializer)?;
                match $tagged::deserialize(&value) {
                    Ok($name::$bare(_)) | Err(_) => {
                        T::deserialize(&value).map($name::$bare).map_err(Error::custom)
                    }
                    Ok(other) => Ok(other),
                }
            }
        }
    };
}

bare_if_readable!(Request::Command, TaggedRequest);
bare_if_readable!(Response::Output, TaggedResponse);
