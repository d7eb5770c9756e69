//! W3C's trace context, as it comes with a client's request and travels between nodes.
//!
//! A `traceparent` has four hexadecimal fields, with dashes between them. The parser and the writer use their
//! byte ranges:
//!
//! ```text
//! version 0..2    trace id 3..35 (two halves of 64 bits)    span id 36..52    flags 53..55
//! ```
use std::{
    collections::BTreeMap,
    fmt, mem,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// The length of a `traceparent` of version 00.
const TRACEPARENT_LENGTH: usize = 55;

/// A span in another process. As text it is W3C's `traceparent`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Context {
    /// The `trace-id`, which is never 0 in a valid header.
    pub trace: u128,
    /// The `parent-id`, which is never 0 in a valid header.
    pub span: u64,
    /// The lowest bit of `trace-flags`. The other bits are dropped.
    pub is_sampled: bool,
}

/// The headers that accompany a [`Context`]. None of them has a line break, and an empty one is absent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Headers {
    /// The entries of tracing vendors. Repeated headers are joined by commas.
    pub tracestate: Arc<str>,
    /// The application's own keys and values, joined likewise.
    pub baggage: Arc<str>,
    /// The sender's tracer writes this for the receiver's tracer. A client cannot set it.
    pub note: Arc<str>,
}

impl Context {
    /// Parses a `traceparent`. As W3C requires, an invalid header gives `None`, and the extra fields of later
    /// versions are ignored.
    pub fn parse(traceparent: &str) -> Option<Context> {
        let (fields, rest) =
            traceparent.trim_matches([' ', '\t']).as_bytes().split_at_checked(TRACEPARENT_LENGTH)?;
        let hex = |from: usize, to: usize| {
            let digit = |byte: &u8| match byte {
                b'0'..=b'9' => Some(byte - b'0'),
                b'a'..=b'f' => Some(byte - b'a' + 10),
                _ => None,
            };
            fields[from..to]
                .iter()
                .try_fold(0_u64, |number, byte| Some(number << 4 | u64::from(digit(byte)?)))
        };
        let version = hex(0, 2)?;
        let span = hex(36, 52)?;
        let flags = hex(53, 55)?;
        let trace = u128::from(hex(3, 19)?) << 64 | u128::from(hex(19, 35)?);
        let has_dashes = [2, 35, 52].iter().all(|at| fields[*at] == b'-');
        let has_valid_suffix = rest.is_empty() || version != 0 && rest[0] == b'-';
        let is_valid = has_dashes && has_valid_suffix && version != 0xff && trace != 0 && span != 0;
        is_valid.then_some(Context { trace, span, is_sampled: flags & 1 == 1 })
    }

    /// Reads `traceparent`, `tracestate` and `baggage`. `values` returns all values that the request has for
    /// a name.
    pub fn from_request<'a, I: Iterator<Item = &'a str>>(
        values: impl Fn(&'static str) -> I,
    ) -> Option<Context> {
        let mut parents = values("traceparent");
        let parent = parents.next()?;
        if parents.next().is_some() {
            return None;
        }

        let context = Context::parse(parent)?;
        let joined = |name| values(name).collect::<Vec<_>>().join(",").into();
        context.set_headers(Headers {
            tracestate: joined("tracestate"),
            baggage: joined("baggage"),
            note: Arc::default(),
        });
        Some(context)
    }

    /// Reads the text of [`to_envelope`](Context::to_envelope).
    pub fn from_envelope(text: &str) -> Option<Context> {
        let (traceparent, rest) = text.split_at_checked(TRACEPARENT_LENGTH)?;
        let context = Context::parse(traceparent)?;
        if let Some(lines) = rest.strip_prefix('-') {
            let mut lines = lines.split('\n');
            let mut line = || lines.next().unwrap_or_default().into();
            context.set_headers(Headers { tracestate: line(), baggage: line(), note: line() });
        }
        Some(context)
    }

    /// Writes the `traceparent` for a peer. The headers follow after a dash, where a reader of plain
    /// `traceparent`s stops.
    pub fn to_envelope(self) -> String {
        let traceparent = self.traceparent();
        match self.headers() {
            Some(Headers { tracestate, baggage, note }) => {
                format!("{traceparent}-{tracestate}\n{baggage}\n{note}")
            }
            None => traceparent,
        }
    }

    /// Formats the `traceparent`. Each traced message needs one, and padded formatting takes several times as
    /// long as this loop.
    fn traceparent(self) -> String {
        let mut text = vec![b'-'; TRACEPARENT_LENGTH];
        let high = (self.trace >> 64) as u64;
        let low = self.trace as u64;
        let flags = self.is_sampled.into();
        for (digits, mut number) in
            [(0..2, 0), (3..19, high), (19..35, low), (36..52, self.span), (53..55, flags)]
        {
            for digit in text[digits].iter_mut().rev() {
                *digit = b"0123456789abcdef"[number as usize & 0xf];
                number >>= 4;
            }
        }
        String::from_utf8(text).unwrap_or_default()
    }

    /// Returns the headers that were set for this span. The process forgets them after some thousand later
    /// ones.
    pub fn headers(self) -> Option<Headers> {
        let cache = header_cache();
        let key = (self.trace, self.span);
        cache.current.get(&key).or_else(|| cache.previous.get(&key)).cloned()
    }

    /// Replaces the headers that this process keeps for the span. Headers of more than 32 KiB in all are
    /// dropped.
    pub fn set_headers(self, headers: Headers) {
        let mut cache = header_cache();
        let key = (self.trace, self.span);
        let bytes = headers.tracestate.len() + headers.baggage.len() + headers.note.len();
        // A client may send the same `traceparent` again, with other headers or with none.
        cache.previous.remove(&key);
        cache.current.remove(&key);
        if (1..=MAX_HEADER_BYTES).contains(&bytes) {
            if cache.current.len() >= GENERATION_ENTRIES || cache.bytes >= GENERATION_BYTES {
                cache.previous = mem::take(&mut cache.current);
                cache.bytes = 0;
            }
            cache.bytes += bytes;
            cache.current.insert(key, headers);
        }
    }
}

impl fmt::Display for Context {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.traceparent())
    }
}

/// Longer headers are dropped. W3C asks for 512 bytes of `tracestate` and 8,192 of `baggage`.
const MAX_HEADER_BYTES: usize = 32 << 10;
/// A generation ends at this many entries or bytes. An entry has to last only while its message waits in a
/// queue of the node.
const GENERATION_ENTRIES: usize = 4_096;
const GENERATION_BYTES: usize = 8 << 20;

/// A [`Context`] is `Copy`, so its headers are kept here, under the ids of its span. Two generations bound
/// the memory: when `current` is full, it replaces `previous`.
struct HeaderCache {
    current: BTreeMap<(u128, u64), Headers>,
    previous: BTreeMap<(u128, u64), Headers>,
    /// The bytes that were added to `current`.
    bytes: usize,
}

fn header_cache() -> MutexGuard<'static, HeaderCache> {
    static CACHE: Mutex<HeaderCache> =
        Mutex::new(HeaderCache { current: BTreeMap::new(), previous: BTreeMap::new(), bytes: 0 });
    CACHE.lock().unwrap_or_else(PoisonError::into_inner)
}
