//! Clients get, put and delete (`--set load.deletes=50`). A put or delete carries the context of an earlier
//! get of its key.
use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use synod_kv::{Command, Value};
use synod_protocol::{ClientId, NodeId};
use synod_quorum::{
    CallId,
    dynamo::{Context, Request, Response, Sibling, Writer},
};
use synod_simulator::{ClientCall, Draws, KnobError};
use synod_vector_clock::VersionVector;

use super::DynamoNode;
use crate::{
    abd::clients::{keys, percent, unique},
    key_value::short,
    load::WorkloadParams,
    promise::{Judged, Promise},
};

/// The workload of the clients.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mix {
    keys: u64,
    /// The percentage of calls that are gets.
    reads: u64,
    /// The percentage of the other calls that are deletes.
    deletes: u64,
}

impl Mix {
    pub(super) const DEFAULT: Mix = Mix { keys: 3, reads: 50, deletes: 30 };

    pub(super) fn read(words: &WorkloadParams) -> Result<Mix, KnobError> {
        let mut mix = Mix::DEFAULT;
        for (name, value) in words {
            match name.as_str() {
                "keys" => mix.keys = keys(value)?,
                "reads" => mix.reads = percent(name, value)?,
                "deletes" => mix.deletes = percent(name, value)?,
                _ => return Err(KnobError::Load { name: name.clone(), known: "keys, reads and deletes" }),
            }
        }
        Ok(mix)
    }

    pub(super) fn request(self, client: ClientId, nth: u64, draws: &mut Draws) -> Request<i64> {
        let key = draws.below(self.keys);
        if draws.below(100) < self.reads {
            return Request::Get { key };
        }
        Request::Put {
            key,
            value: (draws.below(100) >= self.deletes).then(|| unique(client, nth)),
            context: None,
        }
    }
}

/// Puts the context that an earlier get returned into a put of the same key.
pub(super) fn with_context(request: &Request<i64>, earlier: &ClientCall<DynamoNode>) -> Option<Request<i64>> {
    match (request, &earlier.returned) {
        (Request::Put { key, value, .. }, Some((_, Response::Found { context, .. })))
            if context.key == *key =>
        {
            Some(Request::Put { key: *key, value: *value, context: Some(context.clone()) })
        }
        _ => None,
    }
}

/// A history alone shows little, because any get may be stale. The invariants see the disks, and check the
/// rest.
pub(super) fn promise() -> Promise<DynamoNode> {
    Promise::own("values", "Only What Was Put Is Read", check_history, history_line)
}

fn history_line(call: &ClientCall<DynamoNode>) -> Json {
    json!({ "client": call.client, "call": call.called, "asks": call.request, "returned": call.returned })
}

/// Checks that each sibling in a response appears once, and that the call which it names had put it into that
/// key.
fn check_history(calls: &[&ClientCall<DynamoNode>]) -> Judged {
    let id = |call: &ClientCall<DynamoNode>| CallId { client: call.client, number: call.number };
    let by_id: BTreeMap<_, _> = calls.iter().map(|call| (id(call), *call)).collect();
    let mut read = 0;
    for get in calls {
        let (Request::Get { key }, Some((at, Response::Found { siblings, .. }))) =
            (&get.request, &get.returned)
        else {
            continue;
        };
        for (index, Sibling { by, value }) in siblings.iter().enumerate() {
            let is_put = by_id.get(by).is_some_and(|put| {
                put.called <= *at && matches!(put.request, Request::Put { key: into, value: Some(it), .. } if (into, it) == (*key, *value))
            });
            if !is_put {
                return Judged::Broken(format!(
                    "{} read {value} in key {key}, but {by} had not put it there",
                    id(get)
                ));
            }
            if siblings[..index].iter().any(|before| before.by == *by) {
                return Judged::Broken(format!("{} read the one put {by} as two siblings", id(get)));
            }
            read += 1;
        }
    }
    Judged::Kept(format!("each of {read} values that were read had been put"))
}

/// Formats a request in the syntax of [`parse_request`]: `x=7 after n1.0.1:2`.
pub(super) fn written(request: &Request<i64>) -> String {
    match request {
        Request::Get { key } => format!("get {}", short::name(*key)),
        Request::Put { key, value, context } => {
            let name = short::name(*key);
            let put = value.map_or(format!("delete {name}"), |value| format!("{name}={value}"));
            put + &context.as_ref().map_or(String::new(), |context| format_context(" after", context))
        }
    }
}

/// Formats a response, with `|` between siblings.
pub(super) fn response_text(response: &Response<i64>) -> String {
    match response {
        Response::Found { siblings, context } => {
            let values: Vec<_> = siblings.iter().map(|sibling| sibling.value.to_string()).collect();
            let values = if values.is_empty() { "nothing".to_owned() } else { values.join(" | ") };
            values + &format_context(", context", context)
        }
        Response::Written => "written".to_owned(),
        Response::Refused(refusal) => format!("refused: {refusal}"),
    }
}

/// Formats `word`, and then each writer's latest write as `server.disk.epoch:counter`. For an empty context,
/// the word is omitted.
fn format_context(word: &str, context: &Context) -> String {
    let dots = context.seen.iter().map(|(writer, counter)| {
        let Writer { server, disk, epoch } = writer.into();
        format!(" {server}.{disk}.{epoch}:{counter}")
    });
    let dots: String = dots.collect();
    if dots.is_empty() { dots } else { format!("{word}{dots}") }
}

/// Parses a request from the debugger or a scenario. The error lists valid examples.
pub(super) fn parse_request(text: &str) -> Result<Request<i64>, String> {
    request(text).ok_or_else(|| "x=1, get x, x=2 after n1.0.1:1, delete x after n1.0.1:1".to_owned())
}

fn request(text: &str) -> Option<Request<i64>> {
    let (command, dots) = text.split_once(" after ").unwrap_or((text, ""));
    let dot = |dot: &str| {
        let [server, disk, epoch, counter] = dot.strip_prefix('n')?.split(['.', ':']).collect::<Vec<_>>()[..]
        else {
            return None;
        };
        let server = NodeId(server.parse::<u16>().ok()?.into());
        Some((
            Writer { server, disk: disk.parse().ok()?, epoch: epoch.parse().ok()? }.into(),
            counter.parse().ok()?,
        ))
    };
    let seen = VersionVector::of(dots.split_whitespace().map(dot).collect::<Option<Vec<_>>>()?).ok()?;
    let (key, value) = match short::parse_request(command).ok()? {
        Command::Get { key } if dots.is_empty() => return Some(Request::Get { key }),
        Command::Put { key, value: Value::Number(value) } => (key, Some(value)),
        Command::Delete { key } => (key, None),
        _ => return None,
    };
    Some(Request::Put { key, value, context: (!dots.is_empty()).then_some(Context { key, seen }) })
}
