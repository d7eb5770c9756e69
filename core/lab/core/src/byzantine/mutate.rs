//! Mutates a message in its JSON form, so that no algorithm needs code for it.
//!
//! The sender is a Byzantine node. A `Mutation` is its rule: the kind of change,
//! and a seed that picks the part to change. `Change::Earlier` substitutes a value from one of the `earlier`
//! messages. An algorithm may also supply a function, `A::COMPOSE`, that builds a new message from the signed
//! parts of earlier ones.
use std::{
    any::Any,
    hash::{Hash, Hasher},
};

use serde_json::Value as Json;
use synod_protocol::{
    Digest, Effects, Node,
    liars::{Change, Mutation},
};
use synod_simulator::{Draws, Site, from_json};

use crate::simulated::{Parts, Simulated, to_json};

/// The number of parts to try, because a change may not fit the message's type, as -1 does not fit an
/// unsigned number.
const TRIES: u64 = 4;

/// `Change::Earlier` takes its values from at most this many of the latest messages.
const MAX_EARLIER: usize = 512;

/// Returns the mutated message, or `None` if the rule cannot change it. This is an algorithm's
/// [`Mutate`](synod_protocol::liars::Mutate) function: `message` has its message type, and `earlier` is a
/// `Vec` of that type.
pub(super) fn mutated<A: Simulated>(
    rule: &Mutation,
    message: &dyn Any,
    earlier: &dyn Any,
) -> Option<Box<dyn Any>> {
    let message: &<A::Node as Node>::Message = message.downcast_ref()?;
    // This `Effects` serves only to sign in the Byzantine node's name.
    let mut liar = Effects::<A::Node>::default();
    liar.set_place(rule.liar);
    let sign = &|statement: &[u8]| liar.sign(statement);

    // `Change::COMPOSE` is the `Change::Earlier` that keeps every message. Without `A::COMPOSE`, it acts like
    // any other `Earlier`.
    let asks_for_new_message = rule.change == Change::COMPOSE;
    if asks_for_new_message && let Some(compose) = A::COMPOSE {
        let mut content = Digest::new(0);
        message.hash(&mut content);
        // The `strategy` stream is the same for all messages under this rule, whereas `draws` also depends on
        // the message.
        let [strategy, draws] = [0, content.finish()].map(|key| random_stream(rule, key));
        let seen = earlier.downcast_ref::<Vec<_>>()?;
        return Some(Box::new(compose(Parts {
            liar: rule.liar,
            original: message,
            seen,
            sign,
            strategy,
            draws,
        })?));
    }

    let mut others = Vec::new();
    if let Change::Earlier { .. } = rule.change {
        let earlier = earlier.downcast_ref::<Vec<<A::Node as Node>::Message>>()?;
        // An algorithm that cannot compose may still be given a Byzantine node that keeps every message.
        for other in &earlier[earlier.len().saturating_sub(MAX_EARLIER)..] {
            others.push(to_json(other).ok()?);
        }
    }

    let json = to_json(message).ok()?;
    for nth in 0..TRIES {
        let Ok(mut mutated) = from_json(&changed(&json, rule, nth, &others)?) else { continue };
        // One rule in four leaves the old signatures, which receivers must then refuse.
        if !rule.seed.is_multiple_of(4) {
            A::re_sign(&mut mutated, rule.liar, sign);
        }
        return Some(Box::new(mutated));
    }
    None
}

/// Returns a random number generator that depends only on the rule's seed and on `key`.
fn random_stream(rule: &Mutation, key: u64) -> Draws {
    // A site only salts the seed. Any would do here, but stored replays depend on this one.
    let salt = Site::Swarm;
    Draws::new(rule.seed, salt, key, 0)
}

/// Changes one part of a message; `None` if no part can take the change.
fn changed(message: &Json, rule: &Mutation, nth: u64, earlier: &[Json]) -> Option<Json> {
    let mut fields = Vec::new();
    for other in earlier.iter().rev() {
        collect_fields(other, &mut fields);
    }

    let mut message = message.clone();
    let draws = &mut random_stream(rule, nth);
    change_within("", &mut message, rule.change, &fields, draws).then_some(message)
}

fn collect_fields<'a>(value: &'a Json, fields: &mut Vec<(&'a str, &'a Json)>) {
    for (name, field) in value.as_object().into_iter().flatten() {
        fields.push((name, field));
        collect_fields(field, fields);
    }
    for element in value.as_array().into_iter().flatten() {
        collect_fields(element, fields);
    }
}

/// Walks down the tree at random, and changes the first part that can take the change. A choice among all
/// leaves would nearly always hit a byte of a hash, and hardly ever a view number.
fn change_within(
    name: &str,
    value: &mut Json,
    change: Change,
    earlier: &[(&str, &Json)],
    draws: &mut Draws,
) -> bool {
    let tries_whole_first = draws.chance(0.3);
    if tries_whole_first && change_here(name, value, change, earlier, draws) {
        return true;
    }

    let mut parts: Vec<(&str, &mut Json)> = match value {
        Json::Array(elements) => elements.iter_mut().map(|element| ("", element)).collect(),
        Json::Object(fields) => fields.iter_mut().map(|(name, field)| (name.as_str(), field)).collect(),
        _ => Vec::new(),
    };
    draws.shuffle(&mut parts);
    // If no part can take the change, the whole value is the last resort.
    parts.into_iter().any(|(name, part)| change_within(name, part, change, earlier, draws))
        || (!tries_whole_first && change_here(name, value, change, earlier, draws))
}

/// Applies the change to this value itself, and returns whether that was possible. `earlier` has the named
/// fields of earlier messages. Strings are only ever replaced as a whole, so no mutation forges a signature.
fn change_here(
    name: &str,
    value: &mut Json,
    change: Change,
    earlier: &[(&str, &Json)],
    draws: &mut Draws,
) -> bool {
    match (change, value) {
        (Change::Increment | Change::Decrement, Json::Number(number)) => {
            let by = if change == Change::Increment { 1 } else { -1 };
            let Some(other) = number.as_i128().and_then(|old| serde_json::Number::from_i128(old + by)) else {
                return false;
            };
            *number = other;
        }
        (Change::Flip, Json::Bool(flag)) => *flag = !*flag,
        (Change::Drop, Json::Array(elements)) if !elements.is_empty() => {
            elements.remove(draws.below(elements.len() as u64) as usize);
        }
        // An object whose keys are numbers is a map, such as one from signers to signatures. Other objects
        // are structs.
        (Change::Drop, Json::Object(entries)) if entries.keys().any(|key| key.parse::<i64>().is_ok()) => {
            let key = entries.keys().nth(draws.below(entries.len() as u64) as usize).cloned();
            entries.remove(&key.unwrap_or_default());
        }
        (Change::Repeat, Json::Array(elements)) if !elements.is_empty() => {
            let from = draws.below(elements.len() as u64);
            let to = draws.below(elements.len() as u64);
            let copy = elements[from as usize].clone();
            if from == to { elements.insert(to as usize, copy) } else { elements[to as usize] = copy }
        }
        (Change::Earlier { .. }, value) => {
            let others: Vec<_> =
                earlier.iter().filter(|(other, old)| *other == name && *old != value).collect();
            let Some((_, old)) = draws.pick(&others) else { return false };
            *value = (*old).clone();
        }
        _ => return false,
    }
    true
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::json;
    use synod_protocol::NodeId;

    use super::*;

    /// Returns everything that rules with this change make of the message.
    fn results(change: Change, message: &Json, earlier: &[Json]) -> BTreeSet<String> {
        let rule = |seed| Mutation { liar: NodeId(1), kind: None, to: Vec::new(), one_in: 1, change, seed };
        (0..200)
            .filter_map(|seed| changed(message, &rule(seed), 0, earlier))
            .map(|json| json.to_string())
            .collect()
    }

    fn set<const N: usize>(messages: [Json; N]) -> BTreeSet<String> {
        messages.iter().map(Json::to_string).collect()
    }

    #[test]
    fn a_mutation_changes_exactly_one_part_and_reaches_every_part() {
        let vote = |view: i64, by: Json, last: bool| json!({"Vote": {"view": view, "by": by, "last": last, "sig": "ab"}});
        let message = vote(3, json!(["x", "y"]), true);
        assert_eq!(results(Change::Increment, &message, &[]), set([vote(4, json!(["x", "y"]), true)]));
        assert_eq!(results(Change::Decrement, &message, &[]), set([vote(2, json!(["x", "y"]), true)]));
        assert_eq!(results(Change::Flip, &message, &[]), set([vote(3, json!(["x", "y"]), false)]));
        assert_eq!(
            results(Change::Drop, &message, &[]),
            set([json!(["x"]), json!(["y"])].map(|by| vote(3, by, true)))
        );
        let repeated = [json!(["x", "x"]), json!(["y", "y"]), json!(["x", "x", "y"]), json!(["x", "y", "y"])];
        assert_eq!(results(Change::Repeat, &message, &[]), set(repeated.map(|by| vote(3, by, true))));
        let earlier = [json!({"Ask": {"view": 9, "other": 1}})];
        let change = Change::Earlier { remembers: 1 };
        assert_eq!(results(change, &message, &earlier), set([vote(9, json!(["x", "y"]), true)]));
    }

    #[test]
    fn a_map_loses_an_entry_and_a_struct_keeps_its_fields() {
        let message = json!({"by": {"1": "x", "2": "y"}});
        assert_eq!(
            results(Change::Drop, &message, &[]),
            set([json!({"by": {"1": "x"}}), json!({"by": {"2": "y"}})])
        );
        assert_eq!(results(Change::Increment, &message, &[]), set([]));
    }
}
