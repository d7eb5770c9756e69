//! Converts the JSON of a recorded run's events and of a spec's constants to TLA+ values, for trace
//! validation.
use std::collections::HashMap;

use serde_json::Value as Json;

use crate::value::Value;

/// Converts JSON to values. Equal strings, and the keys of records with equal fields, share one allocation.
#[derive(Default)]
pub(super) struct Reader<'a> {
    strings: HashMap<&'a str, Value>,
    /// In TLA+, a record is a function whose domain is the set of its field names.
    record_domains: HashMap<Vec<&'a str>, Value>,
}

impl<'a> Reader<'a> {
    /// Converts a constant, whose arrays are sets.
    pub(super) fn constant(&mut self, json: &'a Json) -> Option<Value> {
        match json {
            Json::Array(all) => all.iter().map(|it| self.constant(it)).collect::<Option<_>>().map(Value::set),
            _ => self.value(json),
        }
    }

    /// Arrays become sequences, objects records, and `{"$set": […]}` a set. A null, a float or too large an
    /// integer gives `None`.
    pub(super) fn value(&mut self, json: &'a Json) -> Option<Value> {
        Some(match json {
            Json::Null => return None,
            Json::Bool(truth) => Value::bool(*truth),
            Json::Number(number) => Value::checked_int(number.as_i64()?)?,
            Json::String(text) => self.strings.entry(text).or_insert_with(|| Value::string(text)).clone(),
            Json::Object(fields) if fields.len() == 1 && fields.contains_key("$set") => {
                Value::set(self.values(fields["$set"].as_array()?)?)
            }
            Json::Array(items) => Value::tuple(self.values(items)?),
            Json::Object(fields) => {
                let mut fields: Vec<_> = fields.iter().collect();
                fields.sort_by_key(|(name, _)| *name);
                let values = self.values(fields.iter().map(|(_, it)| *it))?;
                let domain =
                    self.record_domains.entry(fields.iter().map(|(name, _)| name.as_str()).collect());
                let new_domain =
                    |names: &Vec<&str>| Value::sorted_set(names.iter().copied().map(Value::string).collect());
                Value::function(domain.or_insert_with_key(new_domain), values)
            }
        })
    }

    pub(super) fn values(&mut self, all: impl IntoIterator<Item = &'a Json>) -> Option<Vec<Value>> {
        all.into_iter().map(|it| self.value(it)).collect()
    }
}

pub(super) fn value(json: &Json) -> Option<Value> {
    Reader::default().value(json)
}
