//! The JSON into which a node translates the calls of the gRPC services `Kv` and `Admin`, and the JSON of the
//! algorithm's responses.
//!
//! The runtime depends on no algorithm, so `Request` and `Response` mirror the types of the key-value store
//! `synod-kv`, and Raft's requests to change members and leader. An algorithm may take the store's commands
//! bare, or wrapped in `{"Command":…}`.
//!
//! A request addresses a key by its text, its *name*, or *by number*. The store maps each name to a number.
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use synod_runtime_log::codec;
use tonic::Status;

use crate::error_reason::Reason;

/// A request to the algorithm. `Named` and `List` address keys by name, and `Get` to `Cas` by number. The
/// others are Raft's: `CompactLog` has the last index to discard, and `TransferLeadership` a node's id.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Request<'a> {
    Named { name: &'a str, op: Op<'a> },
    List { prefix: &'a str, after: Option<&'a str>, limit: u32 },
    Get { key: u64 },
    Put { key: u64, value: &'a str },
    Append { key: u64, text: &'a str },
    Delete { key: u64 },
    Cas { key: u64, from: &'a str, to: &'a str },
    CancelMembersChange,
    CompactLog(u64),
    TransferLeadership(u32),
}

/// An operation on a named key. A compare-and-set without `from` expects the key to be absent.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Op<'a> {
    Get,
    Put(&'a str),
    Append(&'a str),
    Delete,
    Cas { from: Option<&'a str>, to: &'a str },
}

impl<'a> Request<'a> {
    pub(crate) fn to_json(self, is_wrapped: bool) -> String {
        #[derive(Serialize)]
        enum Wrapped<'a> {
            Command(Request<'a>),
        }

        let json = if is_wrapped {
            serde_json::to_string(&Wrapped::Command(self))
        } else {
            serde_json::to_string(&self)
        };
        json.expect("it has numbers and texts")
    }

    /// Returns the same command for an algorithm that knows only numeric keys, if it has such a form. It
    /// finds the same value, and stores no name.
    pub(crate) fn by_number(self) -> Option<Request<'a>> {
        let Request::Named { name, op } = self else { return None };
        let key = key_number(name);
        Some(match op {
            Op::Get => Request::Get { key },
            Op::Put(value) => Request::Put { key, value },
            Op::Append(text) => Request::Append { key, text },
            Op::Delete => Request::Delete { key },
            Op::Cas { from, to } => Request::Cas { key, from: from?, to },
        })
    }
}

/// The writes by number that can grow the store.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum WriteByNumber {
    Put {
        key: u64,
        value: Json,
    },
    Append {
        key: u64,
        text: Json,
    },
    Cas {
        key: u64,
        from: Json,
        to: Json,
    },
    /// The store uses this command for an entry of a snapshot. From a client, it is a put.
    Load {
        key: u64,
        value: Json,
        #[serde(rename = "name")]
        _name: Option<String>,
    },
    #[serde(rename = "Command")]
    Wrapped(Box<WriteByNumber>),
}

impl WriteByNumber {
    fn into_named(self) -> Option<Json> {
        let (key, op) = match self {
            WriteByNumber::Wrapped(write) => {
                return write.into_named().map(|named| json!({ "Command": named }));
            }
            WriteByNumber::Put { key, value } | WriteByNumber::Load { key, value, .. } => {
                (key, json!({ "put": value }))
            }
            WriteByNumber::Append { key, text } => (key, json!({ "append": text })),
            WriteByNumber::Cas { from: Json::Null, .. } => return None,
            WriteByNumber::Cas { key, from, to } => (key, json!({ "cas": { "from": from, "to": to } })),
        };
        (key < 1 << 63).then(|| json!({ "named": { "name": key.to_string(), "op": op } }))
    }
}

/// Turns a write by number into the same write by name, to which the store's size limits always apply. The
/// store cannot always enforce them on writes by number, because old logs must replay unchanged. A key from
/// 2⁶³ on is a hash, and has no such form.
pub(crate) fn rewrite_by_name(json: &str) -> Option<String> {
    // A write with an unknown field stays as it is, and the node refuses it.
    let write: WriteByNumber = codec::from_text_strictly(json).ok()?;
    write.into_named().map(|named| named.to_string())
}

/// Says whether a request is a write that may grow the store, however it is wrapped.
pub(crate) fn may_grow(request: &Json) -> bool {
    let grows = |(name, inner): (&String, &Json)| {
        ["put", "append", "cas", "load"].contains(&&**name) || may_grow(inner)
    };
    request.as_object().is_some_and(|it| it.iter().any(grows))
        || request.as_array().is_some_and(|it| it.iter().any(may_grow))
}

/// Says whether this is the store's answer to a read.
pub(crate) fn answers_a_read(json: &str) -> bool {
    let json = json.strip_prefix(r#"{"Output":"#).unwrap_or(json);
    json.starts_with(r#"{"value":"#) || json.starts_with(r#"{"page":"#)
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Response {
    #[serde(alias = "members_changed", alias = "leadership_transferred")]
    #[serde(alias = "members_change_cancelled", alias = "log_compacted")]
    Done,
    /// The result of a read, which is null for an absent key.
    Value(Json),
    /// Whether a compare-and-set has found the expected value, and has written.
    #[serde(rename = "set")]
    WasSet(bool),
    /// One page of a listing.
    Page {
        names: Vec<String>,
        more: bool,
        /// How many keys no listing shows, because the first release stored only their numbers.
        unnamed: u64,
    },
    Refused(Refusal),
    #[serde(alias = "Denied")]
    DeniedByRaft(Json),
    /// The response of an algorithm that wraps its commands in `{"Command":…}`.
    #[serde(rename = "Output")]
    Wrapped(Box<Response>),
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Refusal {
    StoreFull { limit: u64 },
    ValueTooLong { limit: u64 },
    NameCollides,
}

impl Response {
    /// Parses a response. A denial or a refusal becomes an error.
    pub(crate) fn read(json: &str) -> Result<Response, Status> {
        let foreign = "this algorithm does not answer as the key-value store does; use synod.v1.Calls";
        serde_json::from_str::<Response>(json).map_err(|_| Status::unimplemented(foreign))?.into_result()
    }

    fn into_result(self) -> Result<Response, Status> {
        let (reason, why) = match self {
            Response::Wrapped(response) => return response.into_result(),
            Response::Refused(Refusal::StoreFull { limit }) => (
                Reason::StoreFull,
                format!("the store would grow past its limit of {limit} bytes; delete keys"),
            ),
            Response::Refused(Refusal::ValueTooLong { limit }) => (
                Reason::ValueTooLong,
                format!("the value would grow past {limit} bytes; go on under another key"),
            ),
            Response::Refused(Refusal::NameCollides) => {
                (Reason::KeyCollides, "another key has the same hash as this one; choose another key".into())
            }
            Response::DeniedByRaft(why) => {
                let Some(up_to) = why.pointer("/SessionExpired/up_to") else {
                    return Err(Status::aborted(format!("denied: {}", describe_denial(&why))));
                };
                let why = format!(
                    "denied: the sessions of the clients up to {up_to} have expired; take a session from synod.v1.Calls/Open, or a \
                     higher client number that is still unused"
                );
                return Err(Reason::SessionExpired.status(why, [("up_to", up_to.to_string())]));
            }
            response => return Ok(response),
        };
        Err(reason.status(why, []))
    }
}

/// Returns the error for a response of the wrong kind. A repeated session gets the answer of its first call,
/// whatever it asks now.
pub(crate) fn reused_session_error() -> Status {
    Status::invalid_argument(
        "this session and number were used for another kind of call; give each new call a higher number",
    )
}

/// Turns `{"NotAVoter":4}` into `not a voter: 4`, and adds the remedy if there is one.
fn describe_denial(why: &Json) -> String {
    let variant = why.as_object().and_then(|variant| variant.iter().next());
    let name = variant.map_or(why.as_str().unwrap_or_default(), |(name, _)| name);
    let remedy = match (name, variant) {
        ("NotAMember", Some((_, node))) => return format!("n{node} is not a member, so nothing was changed"),
        ("Stranger", _) => {
            ". The leader has no address for it; give one with `synod admin members add ID ADDRESS`"
        }
        ("ChangeUnderWay", _) => ". `synod admin status` shows it; wait, or run `synod admin members cancel`",
        ("NotCaughtUp", _) => ". Check that the node runs at its address, or add it as a learner first",
        ("NothingToCancel", _) => ". A change can be cancelled only while it waits for its new voters",
        _ => "",
    };
    let words: String = name
        .chars()
        .flat_map(|c| c.is_uppercase().then_some(' ').into_iter().chain(c.to_lowercase()))
        .collect();
    words.trim().to_owned() + &variant.map_or(String::new(), |(_, about)| format!(": {about}")) + remedy
}

/// Returns a stored value as text. Calls in JSON can store numbers too.
pub(crate) fn value_as_text(value: Json) -> Option<String> {
    match value {
        Json::Null => None,
        Json::String(text) => Some(text),
        other => Some(other.to_string()),
    }
}

/// Returns the number that a name stands for, as in `synod_kv::Name`.
fn key_number(name: &str) -> u64 {
    match name.parse::<u64>() {
        Ok(number) if number < 1 << 63 && number.to_string() == name => number,
        _ => {
            let digest = ring::digest::digest(&ring::digest::SHA256, name.as_bytes());
            1 << 63 | digest.as_ref().first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Data folders hold these numbers, so they must never change.
    #[test]
    fn a_name_always_stands_for_the_same_key() {
        assert_eq!(key_number("7"), 7);
        assert_eq!(key_number("abc"), 0xba78_16bf_8f01_cfea);
        assert!(key_number("07") >= 1 << 63 && key_number("+7") >= 1 << 63);
    }

    #[test]
    fn a_write_by_number_becomes_the_same_write_by_name() {
        let read =
            |call: &str| rewrite_by_name(call).and_then(|text| serde_json::from_str::<Json>(&text).ok());
        for (call, op) in [
            (r#"{"put":{"key":17,"value":1}}"#, json!({ "put": 1 })),
            (r#"{"put":[17,"a"]}"#, json!({ "put": "a" })),
            (r#"{"load":{"key":17,"value":1}}"#, json!({ "put": 1 })),
            (r#"{"append":{"key":17,"text":"a"}}"#, json!({ "append": "a" })),
            (r#"{"cas":{"key":17,"from":1,"to":2}}"#, json!({ "cas": { "from": 1, "to": 2 } })),
        ] {
            let named = json!({ "named": { "name": "17", "op": op } });
            assert_eq!(read(&format!(r#"{{"Command":{call}}}"#)), Some(json!({ "Command": named })));
            assert_eq!(read(call), Some(named));
        }
        for call in [
            r#"{"get":{"key":17}}"#,
            r#"{"cas":{"key":17,"from":null,"to":2}}"#,
            r#"{"put":{"key":9223372036854775808,"value":1}}"#,
        ] {
            assert_eq!(rewrite_by_name(call), None, "{call}");
        }
    }

    #[test]
    fn refusals_of_the_store_and_of_raft_have_their_reasons() {
        for (json, reason) in [
            (r#"{"refused":{"store_full":{"limit":9}}}"#, Reason::StoreFull),
            (r#"{"Output":{"refused":"name_collides"}}"#, Reason::KeyCollides),
            (r#"{"denied_by_raft":{"SessionExpired":{"up_to":9}}}"#, Reason::SessionExpired),
        ] {
            assert_eq!(Reason::of(&Response::read(json).expect_err("it is refused")), Some(reason));
        }
    }
}
