//! The facts that a real node's server reports to its tracer about each RPC of a client.
//!
//! The algorithm's steps do not show when a client gives up, or that the server forwards or refuses a call.
//! So the server measures the RPC, and the tracer takes the span's length and status from here. Times are on
//! the node's clock.
use core::time::Duration;

use crate::{NodeId, Time};

/// One RPC, which is one attempt of a client's call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rpc {
    /// The server numbers its RPCs from 0.
    pub id: u64,
    /// The full name of the gRPC method, such as `synod.v1.Kv/Put`.
    pub method: &'static str,
    pub began: Time,
    /// How long the call had lasted before this attempt, if its client says so.
    pub waited: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RpcEvent {
    /// The algorithm's next request comes from this RPC.
    Delivered(Rpc),
    /// The server forwards the RPC to this node.
    Forwarded(Rpc, NodeId),
    /// The RPC has ended at this time, with the gRPC status code of this name, such as `OK`.
    Ended(Rpc, Time, &'static str),
}
