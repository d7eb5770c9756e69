//! Requests that a person types on the stage, such as `x=1`.
use serde::{Deserialize, Serialize, de::Error as _};
use serde_json::Value as Json;
use synod_protocol::{ClientId, Data, NodeId};
use synod_simulator::{from_json, untimed::Action};

use crate::{
    counterexample::actions::{self, Line},
    simulated::Simulated,
    subject::Subject,
};

/// An action whose request is still the text that a person typed. [`Subject::actions`] reads it as it reads any other action.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Typed {
    Typed { client: ClientId, via: NodeId, text: String },
}

/// The action in which a client asks a node for what a person typed.
///
/// # Errors
/// The text is no request of this algorithm. The error has examples of requests: `x=1, get x`.
pub fn typed_request(
    subject: &Subject,
    client: ClientId,
    via: NodeId,
    text: &str,
) -> Result<Vec<Line>, String> {
    let line = serde_json::to_string(&Typed::Typed { client, via, text: text.to_owned() });
    (subject.actions)(&[&line.map_err(|error| error.to_string())?]).map_err(|(_, error)| error.to_string())
}

/// Reads the lines of a replay file, or a single action that [`typed_request`] made.
pub(crate) fn read<A: Simulated>(lines: &[&str]) -> Result<Vec<Line>, (usize, serde_json::Error)> {
    let Some(Typed::Typed { client, via, text }) = only_typed(lines) else {
        return actions::read::<A>(lines);
    };
    match A::typed(client, text.trim()) {
        Ok(request) => {
            Ok(actions::written::<A::Node>(&[Action::Request { client, via, request, arrives: true }]))
        }
        Err(examples) => Err((0, serde_json::Error::custom(examples))),
    }
}

fn only_typed(lines: &[&str]) -> Option<Typed> {
    let [line] = lines else { return None };
    serde_json::from_slice(line.as_bytes()).ok()
}

/// Reads a request as replay files have it. A variant without fields needs no quotation marks.
pub(crate) fn as_json<R: Data>(text: &str, example: &R) -> Result<R, String> {
    let value = serde_json::from_slice(text.as_bytes()).unwrap_or_else(|_| Json::from(text));
    let request = from_json(&value).ok().filter(|_| !text.is_empty());
    request.ok_or_else(|| serde_json::to_string(example).unwrap_or_default())
}
