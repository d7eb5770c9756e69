//! Why a node fails a client's call. Each `Reason` has a gRPC status code, and a name that travels in
//! `google.rpc.ErrorInfo`.
use std::collections::HashMap;

use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt};

/// The machine-readable cause in a status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    /// The node knows a leader, and the client is to go there.
    NotLeader,
    /// The node knows no leader, or cannot reach it.
    NoLeader,
    /// The call has timed out.
    NoAnswer,
    /// The client has already used a higher call number.
    SessionOutdated,
    /// Raft has dropped the client's session.
    SessionExpired,
    RequestTooLong,
    /// The replicated store has refused a write for its own size limit.
    StoreFull,
    ValueTooLong,
    /// Another key has the same hash.
    KeyCollides,
    /// The node has not passed this attempt to its algorithm.
    Overloaded,
    /// The leader has refused a forwarded call. The node that forwarded it may have led when it took the
    /// call.
    LeaderOverloaded,
    /// After this change of members, no majority of the voters would be reachable.
    NoLiveMajority,
    /// The node has refused this try for `store_limit`. Unlike `StoreFull`, that says nothing about earlier
    /// tries.
    StoreLimit,
    /// The algorithm cannot parse the request.
    UnknownRequest,
    /// The state machine's `query` has panicked on this read.
    QueryPanicked,
    /// The call changes the cluster or takes a backup, and its certificate is only a client's.
    NotAnOperator,
}

const NAMES_AND_CODES: [(Reason, &str, Code); 16] = [
    (Reason::NotLeader, "NOT_LEADER", Code::FailedPrecondition),
    (Reason::NoLeader, "NOT_LEADER", Code::Unavailable),
    (Reason::NoAnswer, "NO_ANSWER", Code::DeadlineExceeded),
    (Reason::SessionOutdated, "SESSION_OUTDATED", Code::FailedPrecondition),
    (Reason::SessionExpired, "SESSION_EXPIRED", Code::Aborted),
    (Reason::RequestTooLong, "REQUEST_TOO_LONG", Code::ResourceExhausted),
    (Reason::StoreFull, "STORE_FULL", Code::ResourceExhausted),
    (Reason::ValueTooLong, "VALUE_TOO_LONG", Code::ResourceExhausted),
    (Reason::KeyCollides, "KEY_COLLIDES", Code::AlreadyExists),
    (Reason::Overloaded, "OVERLOADED", Code::ResourceExhausted),
    (Reason::LeaderOverloaded, "LEADER_OVERLOADED", Code::ResourceExhausted),
    (Reason::NoLiveMajority, "NO_LIVE_MAJORITY", Code::FailedPrecondition),
    (Reason::StoreLimit, "STORE_LIMIT", Code::ResourceExhausted),
    (Reason::UnknownRequest, "UNKNOWN_REQUEST", Code::InvalidArgument),
    (Reason::QueryPanicked, "QUERY_PANICKED", Code::Aborted),
    (Reason::NotAnOperator, "NOT_AN_OPERATOR", Code::PermissionDenied),
];

/// Returns the name of a status code in gRPC's specification.
pub(crate) fn code_name(code: Code) -> &'static str {
    const NAMES: [&str; 17] = [
        "OK",
        "CANCELLED",
        "UNKNOWN",
        "INVALID_ARGUMENT",
        "DEADLINE_EXCEEDED",
        "NOT_FOUND",
        "ALREADY_EXISTS",
        "PERMISSION_DENIED",
        "RESOURCE_EXHAUSTED",
        "FAILED_PRECONDITION",
        "ABORTED",
        "OUT_OF_RANGE",
        "UNIMPLEMENTED",
        "INTERNAL",
        "UNAVAILABLE",
        "DATA_LOSS",
        "UNAUTHENTICATED",
    ];
    NAMES[code as usize]
}

impl Reason {
    pub(crate) fn status(
        self,
        why: impl Into<String>,
        metadata: impl IntoIterator<Item = (&'static str, String)>,
    ) -> Status {
        let (_, name, code) =
            NAMES_AND_CODES.into_iter().find(|(reason, ..)| *reason == self).expect("all are listed");
        let metadata: HashMap<_, _> =
            metadata.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
        Status::with_error_details(code, why, ErrorDetails::with_error_info(name, "synod", metadata))
    }

    pub(crate) fn of(status: &Status) -> Option<Reason> {
        let info = status.get_details_error_info()?;
        let found = NAMES_AND_CODES
            .into_iter()
            .find(|(_, name, code)| *name == info.reason && *code == status.code());
        found.map(|(reason, ..)| reason)
    }
}
