//! Guesses the names of messages, roles and terms from the JSON of an algorithm's values, so that algorithms
//! need no code for drawing.
//!
//! The rules hold for plain types with derived `Serialize`; where they fail, the page shows the value itself.
use serde_json::Value;

use crate::interpreter::Rank;

/// Fields that may hold a node's role, the most likely first.
const ROLES: [&str; 6] = ["role", "phase", "state", "status", "mode", "kind"];

/// Fields that count terms, ballots or epochs, the best first.
const EPOCHS: [&str; 8] =
    ["current_term", "term", "epoch", "ballot", "promised", "view", "view_number", "round"];

/// Roles that one node at a time is meant to have. When one moves, the step is notable.
const LEADERS: [&str; 6] = ["leader", "primary", "master", "coordinator", "head", "sequencer"];

/// Parts of the names of roles that lead to another one.
const ON_THE_WAY: [&str; 6] = ["candidate", "prepar", "propos", "elect", "recover", "joining"];

/// Returns the name of a message, timer, request or event: its `type`, or the first name of a variant in it,
/// which begins with a capital. A message whose variants are renamed has them in its `body`, or is nothing
/// but the variant.
pub fn kind(value: &Value) -> Option<&str> {
    value["type"].as_str().or_else(|| variant_name(value)).or_else(|| match value {
        Value::String(name) => Some(name.as_str()),
        Value::Array(ops) => ops.first().and_then(kind),
        Value::Object(fields) => {
            let inner = ["body", "kind", "type", "op"].iter().find_map(|name| fields.get(*name));
            match inner {
                Some(inner) => kind(inner),
                None if fields.len() == 1 => fields.keys().next().map(String::as_str),
                None => None,
            }
        }
        _ => None,
    })
}

/// Returns the first capitalised string or key, which is how serde writes the name of a variant.
fn variant_name(value: &Value) -> Option<&str> {
    let is_variant = |name: &str| name.starts_with(|first: char| first.is_ascii_uppercase());
    match value {
        Value::String(name) => is_variant(name).then_some(name),
        Value::Object(fields) => fields.iter().find_map(|(name, value)| match is_variant(name) {
            true => Some(name.as_str()),
            false => variant_name(value),
        }),
        _ => None,
    }
}

/// Returns whether the timeline finds a role in this view of a node.
pub fn shows_role(view: &Value) -> bool {
    role_and_epoch(view).0.is_some()
}

/// Returns the role and the epoch that a node's state shows: `leader`, `term 3`.
pub(crate) fn role_and_epoch(view: &Value) -> (Option<String>, Option<String>) {
    let role = ROLES.iter().find_map(|name| find(view, name, &role_in)).or_else(|| match view {
        // If the whole state is one variant, its name is the role.
        Value::String(name) => Some(name.clone()),
        Value::Object(fields) if fields.len() == 1 => variant_name(view).map(str::to_owned),
        _ => None,
    });
    let epoch = EPOCHS.iter().find_map(|name| {
        let word = name.trim_start_matches("current_").trim_end_matches("_number");
        find(view, name, &epoch_in).map(|epoch| format!("{word} {epoch}"))
    });
    (role, epoch)
}

/// Returns the role and the epoch of a node, from the variables of a specification. Its authors name these as
/// they like: `rmState`, `currentTerm`.
pub(crate) fn role_and_epoch_of_spec(state: &Value) -> (Option<String>, Option<String>) {
    let fields =
        state.as_object().into_iter().flatten().filter(|(_, value)| value.is_string() || value.is_number());
    let plain: serde_json::Map<String, Value> =
        fields.map(|(name, value)| (snake_case(name), value.clone())).collect();
    let named = |end: &str| plain.iter().find(|(name, _)| name.ends_with(end)).map(|(_, value)| value);
    let role = named("_state").and_then(Value::as_str).map(str::to_owned);
    let ballot = named("max_bal").and_then(Value::as_u64).map(|ballot| format!("ballot {ballot}"));
    let (own_role, epoch) = role_and_epoch(&Value::Object(plain.clone()));
    (own_role.or(role), epoch.or(ballot))
}

/// `currentTerm` → `current_term`.
fn snake_case(name: &str) -> String {
    let letters = name.chars().flat_map(|letter| {
        let lower = letter.to_ascii_lowercase();
        letter.is_ascii_uppercase().then_some('_').into_iter().chain([lower])
    });
    letters.collect()
}

fn role_in(value: &Value) -> Option<String> {
    match value {
        Value::String(name) => Some(name.clone()),
        Value::Object(_) => variant_name(value).map(str::to_owned),
        _ => None,
    }
}

/// Formats a number, or a ballot such as `{"round":2,"proposer":1}`, which reads `2.1`.
fn epoch_in(value: &Value) -> Option<String> {
    match value {
        Value::Number(number) => Some(number.to_string()),
        Value::Object(fields) => {
            let mut numbers: Vec<(&String, &Value)> = fields.iter().collect();
            // The round comes first, although it may come later in the alphabet, because it decides which
            // ballot is higher.
            numbers.sort_by_key(|(name, _)| !["round", "number", "counter", "term"].contains(&name.as_str()));
            let numbers: Option<Vec<String>> =
                numbers.into_iter().map(|(_, value)| value.as_u64().map(|it| it.to_string())).collect();
            numbers.filter(|numbers| (1..=3).contains(&numbers.len())).map(|numbers| numbers.join("."))
        }
        _ => None,
    }
}

/// Looks for a field by its name, the outer ones first.
fn find(value: &Value, name: &str, read: &dyn Fn(&Value) -> Option<String>) -> Option<String> {
    let within: Vec<&Value> = match value {
        Value::Object(fields) => match fields.get(name).and_then(read) {
            Some(found) => return Some(found),
            None => fields.values().collect(),
        },
        Value::Array(items) => items.iter().collect(),
        _ => return None,
    };
    within.into_iter().find_map(|inner| find(inner, name, read))
}

/// Returns whether only one node at a time should have this role.
pub(crate) fn leads(role: &str) -> bool {
    LEADERS.contains(&role.to_ascii_lowercase().as_str())
}

/// Returns the rank of a role, guessed from its name.
pub(crate) fn rank(role: &str) -> Rank {
    let name = role.to_ascii_lowercase();
    match leads(role) {
        true => Rank::Leads,
        false if ON_THE_WAY.iter().any(|part| name.contains(part)) => Rank::Tries,
        false => Rank::Plain,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn messages_have_the_names_of_their_variants() {
        let named = [
            (json!({ "term": 1, "body": { "RequestVote": { "index": 0 } } }), "RequestVote"),
            (json!({ "txn": { "client": 1 }, "body": { "prepare": { "ops": [] } } }), "prepare"),
            (json!("Heartbeat"), "Heartbeat"),
            (json!({ "put": { "key": 1 } }), "put"),
            (json!([{ "append": { "key": 1 } }, { "read": {} }]), "append"),
        ];
        for (message, name) in named {
            assert_eq!(kind(&message), Some(name), "{message}");
        }
        assert_eq!(kind(&json!({ "a": 1, "b": 2 })), None);
    }

    #[test]
    fn a_view_shows_role_and_epoch() {
        let seen = |view| {
            let (role, epoch) = role_and_epoch(&view);
            [role.unwrap_or_default(), epoch.unwrap_or_default()]
        };
        assert_eq!(
            seen(json!({ "role": "leader", "current_term": 3, "last_log_term": 2 })),
            ["leader", "term 3"]
        );
        assert_eq!(
            seen(json!({ "phase": "idle", "promised": { "proposer": 4, "round": 1 } })),
            ["idle", "promised 1.4"]
        );
        assert_eq!(
            seen(json!({ "Master": [{ "role": "follower", "current_term": 1 }, 1] })),
            ["follower", "term 1"]
        );
        assert_eq!(seen(json!({ "value": 3 })), ["", ""]);
    }
}
