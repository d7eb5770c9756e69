//! The further operations of a node that replicates a user's state machine, without its types.
use std::any::Any;

use synod_protocol::host::{CallId, Progress};

use crate::hosted::AnyRequest;

/// A request that the node has not seen yet.
pub struct DecodedRequest {
    pub(crate) request: AnyRequest,
    /// Whether it leaves the state and the sessions as they are.
    pub is_read: bool,
    /// Whether it asks for a read index, and its command is only a placeholder.
    pub(crate) asks_for_read_index: bool,
}

/// A running replica.
pub trait ReplicaMachine {
    /// Returns the node's progress, and its state machine.
    fn state(&self) -> (Progress, &dyn Any);

    /// Parses a client's request.
    ///
    /// # Errors
    /// The JSON is not a request of this algorithm, or the user's code panics on it.
    fn decode(&self, json: &str) -> Result<DecodedRequest, String>;

    /// Makes a request for a read index.
    ///
    /// # Errors
    /// The user's workload panics.
    fn read_index_request(&mut self) -> Result<DecodedRequest, String>;

    /// Lists the latest call of each session, in ascending order.
    fn sessions(&self) -> Vec<CallId>;
    /// Drops the outputs of these calls.
    fn expire_outputs(&mut self, calls: Vec<CallId>);
}
