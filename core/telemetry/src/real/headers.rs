//! W3C's `tracestate` and `baggage`: which parts of a client's headers a node passes on.
use std::sync::Arc;

use super::Rules;

/// W3C asks that a `tracestate` of this length is passed on whole.
const MAX_TRACESTATE_BYTES: usize = 512;
/// A `tracestate` with more entries is invalid, as is one with a longer key or value.
const MAX_TRACESTATE_ENTRIES: usize = 32;
const MAX_KEY_OR_VALUE_BYTES: usize = 256;
/// Longer entries of a `tracestate` are dropped first.
const LONG_ENTRY_BYTES: usize = 128;
/// W3C asks that `baggage` with this many members and bytes is passed on whole.
const MAX_BAGGAGE_MEMBERS: usize = 64;
const MAX_BAGGAGE_BYTES: usize = 8_192;

/// The headers that travel in a packet beside its [`Context`](super::Context), which names the parent span.
/// An empty string means that the header is absent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Headers {
    /// Every span that follows from the packet has this.
    pub tracestate: Arc<str>,
    /// Baggage is passed on to peers and never exported, because it may hold secrets.
    pub baggage: Arc<str>,
    /// Synod's own data about an election, such as the id of a vote request. The receiving node reads it, and
    /// does not propagate it.
    pub note: Arc<str>,
}

impl Headers {
    /// Keeps the parts of a client's headers that are valid, and that the node's tracing settings in `rules`
    /// accept.
    pub(super) fn sanitized(&self, rules: &Rules) -> Headers {
        let tracestate = if rules.takes_trace_context { tracestate(&self.tracestate) } else { String::new() };
        let baggage = if rules.takes_baggage { baggage(&self.baggage) } else { String::new() };
        Headers { tracestate: tracestate.into(), baggage: baggage.into(), note: Arc::default() }
    }
}

/// One invalid or repeated entry makes the whole header invalid. The SDK's parser repairs some, and so
/// passes on values that their vendor never wrote.
fn tracestate(header: &str) -> String {
    let mut entries = Vec::new();
    let mut keys = Vec::new();
    for entry in header.split(',').map(|entry| entry.trim_matches([' ', '\t'])) {
        if entry.is_empty() {
            continue;
        }
        let Some((key, value)) = entry.split_once('=') else { return String::new() };
        if !is_valid_entry(key, value) || keys.contains(&key) || keys.len() == MAX_TRACESTATE_ENTRIES {
            return String::new();
        }
        keys.push(key);
        entries.push(entry);
    }

    while length(&entries) > MAX_TRACESTATE_BYTES {
        let long = entries.iter().rposition(|entry| entry.len() > LONG_ENTRY_BYTES);
        entries.remove(long.unwrap_or(entries.len() - 1));
    }
    entries.join(",")
}

/// Follows the grammar of Trace Context Level 2, §3.3.2.
fn is_valid_entry(key: &str, value: &str) -> bool {
    let may_begin_key = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    let is_key =
        key.starts_with(may_begin_key) && key.chars().all(|c| may_begin_key(c) || "_-*/@".contains(c));
    let is_value = !value.is_empty() && value.chars().all(|c| (' '..='~').contains(&c) && c != '=');
    is_key && is_value && key.len().max(value.len()) <= MAX_KEY_OR_VALUE_BYTES
}

/// Valid members keep their bytes. The SDK's propagator decodes them and encodes them again, which turns
/// `%25` into `%`.
fn baggage(header: &str) -> String {
    let is_token = |byte: u8| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte);
    let is_octet = |byte: u8| byte.is_ascii_graphic() && !b"\"\\".contains(&byte);
    let is_valid = |member: &&str| {
        member.split(';').enumerate().all(|(index, part)| {
            // Only a property may lack a value.
            let Some((key, value)) = part.split_once('=').or((index > 0).then_some((part, ""))) else {
                return false;
            };
            !key.trim().is_empty() && key.trim().bytes().all(is_token) && value.trim().bytes().all(is_octet)
        })
    };
    let mut members: Vec<&str> =
        header.split(',').map(str::trim).filter(is_valid).take(MAX_BAGGAGE_MEMBERS).collect();
    while length(&members) > MAX_BAGGAGE_BYTES {
        members.pop();
    }
    members.join(",")
}

/// The length of a list with its commas.
fn length(list: &[&str]) -> usize {
    list.iter().map(|item| item.len() + 1).sum::<usize>().saturating_sub(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tracestate_is_dropped_if_invalid_and_cut_at_whole_entries() {
        assert_eq!(tracestate("a=1 ,, b@c=2"), "a=1,b@c=2");
        assert_eq!(tracestate("a= 1 x\t"), "a= 1 x");
        let many = |count| Vec::from_iter((0..count).map(|key| format!("k{key}=v"))).join(",");
        assert_eq!(tracestate(&many(32)), many(32));
        let too_long = format!("a={}", "x".repeat(257));
        for invalid in
            ["Capital=2", "b=", "c==x", "c=x=y", "=x", "b", "b =2", "a=2", "b=\t2", &many(32), &too_long]
        {
            assert_eq!(tracestate(&format!("a=1,{invalid}")), "", "{invalid}");
        }
        let entry = |key: &str, length| format!("{key}={}", "x".repeat(length));
        let [a, long, b, c, d, e] = [("a", 120), ("l", 200), ("b", 120), ("c", 120), ("d", 120), ("e", 120)]
            .map(|(key, length)| entry(key, length));
        assert_eq!(tracestate(&format!("{a},{long},{b},{c},{d},{e}")), format!("{a},{b},{c},{d}"));
    }

    #[test]
    fn baggage_keeps_its_valid_members_within_the_limits() {
        assert_eq!(baggage("a=100%25;p;q=1 , no value, b = ,c=\"d\",=e"), "a=100%25;p;q=1,b =");
        assert_eq!(baggage(&["k=v"; 70].join(",")), ["k=v"; 64].join(","));
        let full = format!("a={}", "x".repeat(8_190));
        assert_eq!(baggage(&format!("{full},b=1")), full);
    }
}
