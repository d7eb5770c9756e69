//! Deterministic trace and span ids ([`Ids`]): the same seed gives the same ids. A live export, which sends
//! spans to a collector instead of a file, gets its own.
#[cfg(feature = "grpc")]
use std::fmt;
use std::hash::Hasher;

use fnv::FnvHasher;
use synod_protocol::PacketId;

use crate::{
    span::{SpanId, TraceId},
    trace_file::Header,
};

/// Numbers the traces and spans of one run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ids {
    run: u64,
}

/// The kind of a span, so that the root of trace 3, packet 3 and step 3 differ.
#[derive(Clone, Copy, Debug)]
enum Role {
    Root,
    Packet,
    Step,
    Summary,
}

impl Ids {
    /// Derives the ids from the run's header, so that the same seed with other faults does not land in the
    /// same traces of a backend.
    pub(crate) fn of_run(header: &Header) -> Ids {
        let run = format!("{} {} {} {}", header.algorithm, header.seed, header.nodes, header.config);
        Ids { run: mix(hash(0, &run)) }
    }

    pub(crate) fn trace(self, trace_key: &str) -> TraceId {
        let half = |which| u128::from(mix(hash(self.run ^ which, trace_key)));
        TraceId((half(1) << 64 | half(2)).max(1))
    }

    /// Returns the root id of the run's `nth` trace.
    pub(crate) fn root(self, nth: usize) -> SpanId {
        self.span(nth as u64, Role::Root)
    }

    pub(crate) fn packet(self, packet: PacketId) -> SpanId {
        self.span(packet.0, Role::Packet)
    }

    pub(crate) fn step(self, number: u64) -> SpanId {
        self.span(number, Role::Step)
    }

    /// Returns the id of a span in a summary trace, the short form of an election or a call. These spans are
    /// numbered within the run.
    pub(crate) fn summary_span(self, number: usize) -> SpanId {
        self.span(number as u64, Role::Summary)
    }

    /// Returns a nonzero id. It is certain to be unique within the run, because `mix` is a bijection.
    fn span(self, number: u64, role: Role) -> SpanId {
        SpanId(mix(self.run.wrapping_add(number << 2 | role as u64)).max(1))
    }
}

/// The ids of one live export, which are the run's ids under one random mapping. Otherwise a collector would
/// mix a second export of a run with the first.
#[cfg(feature = "grpc")]
#[derive(Clone, Copy, Debug)]
pub(crate) struct ExportIds {
    trace: u128,
    span: u64,
}

#[cfg(feature = "grpc")]
impl ExportIds {
    /// Draws random ids, which differ from export to export.
    pub(crate) fn new() -> ExportIds {
        ExportIds { trace: rand::random(), span: rand::random() }
    }

    /// Different ids stay different. (Zero is not an id.)
    pub(crate) fn trace(self, id: TraceId) -> TraceId {
        TraceId((id.0 ^ self.trace).max(1))
    }

    pub(crate) fn span(self, id: SpanId) -> SpanId {
        SpanId((id.0 ^ self.span).max(1))
    }
}

/// The text is short enough to type into a search.
#[cfg(feature = "grpc")]
impl fmt::Display for ExportIds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:010x}", mix(self.span) >> 24)
    }
}

/// Hashes a text with FNV-1a, because the standard library's hashes may change with its version.
pub(crate) fn hash(key: u64, text: &str) -> u64 {
    let offset_basis = FnvHasher::default().finish();
    let mut hasher = FnvHasher::with_key(offset_basis ^ key);
    hasher.write(text.as_bytes());
    hasher.finish()
}

/// Scrambles a number with the finaliser of SplitMix64, which is a bijection.
pub(crate) fn mix(mut bits: u64) -> u64 {
    bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ bits >> 31
}

#[cfg(test)]
mod tests {
    use super::hash;

    /// The ids in files and the ids that real nodes of different releases agree on follow from these values.
    #[test]
    fn the_hash_of_a_text_never_changes() {
        assert_eq!(hash(0, "foobar"), 0x8594_4171_f739_67e8, "a test vector of FNV-1a");
        assert_eq!(hash(7, "raft"), 0xf41b_cee4_45ad_10b1);
    }
}
