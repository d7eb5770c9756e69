//! Finds the operations of a file that is one JSON object, such as `{"seed": 4, "operations": […]}`.
use std::ops::Range;

use serde_json::{Deserializer, Value as Json};
use synod_linearizability::outcomes::flag;

use super::refusal::Refusal;
use crate::args::LinArgs;

/// Returns the text of the object's array of operations, whose lines keep their numbers. Returns `None` for
/// any other file.
///
/// # Errors
/// The user has not said that the other members make no difference. One of them may be the initial state.
pub(super) fn operations(text: &str, args: &LinArgs) -> Result<Option<String>, Refusal> {
    let mut members = members(text).unwrap_or_default();
    members.retain(|(name, _)| {
        !args.column.iter().any(|declared| declared.eq_ignore_ascii_case(&format!("{name}=ignore")))
    });
    let is_array_of_objects = |value: &str| {
        value.trim_start().strip_prefix('[').is_some_and(|items| items.trim_start().starts_with('{'))
    };
    let arrays = members.iter().filter(|(_, place)| is_array_of_objects(&text[place.clone()]));
    let Some((name, place)) = arrays.max_by_key(|(_, place)| place.len()) else { return Ok(None) };

    let others = members.iter().filter(|(_, other)| other != place);
    let flags: Vec<_> = others.map(|(other, _)| flag("column", other, "ignore")).collect();
    if !flags.is_empty() {
        return Err(Refusal::Ambiguous(format!(
            "the file is one object; if `{name}` has the operations, and the other members make no difference, pass {}",
            flags.join(" ")
        )));
    }
    Ok(Some("\n".repeat(text[..place.start].matches('\n').count()) + &text[place.clone()]))
}

/// Returns the name of each member, and the place of its value.
fn members(text: &str) -> Option<Vec<(String, Range<usize>)>> {
    let mut members = Vec::new();
    let mut rest = text;
    while rest.trim() != "}" {
        let (name, after_name) =
            split_value(rest.trim_start().strip_prefix(if members.is_empty() { '{' } else { ',' })?)?;
        let value = after_name.trim_start().strip_prefix(':')?;
        (_, rest) = split_value(value)?;
        members.push((name.as_str()?.to_owned(), text.len() - value.len()..text.len() - rest.len()));
    }
    Some(members)
}

fn split_value(text: &str) -> Option<(Json, &str)> {
    let mut values = Deserializer::from_str(text).into_iter();
    Some((values.next()?.ok()?, &text[values.byte_offset()..]))
}
