//! Implements [`ReplicaMachine`] by the functions that the algorithm's deployment has.
use std::{
    any::Any,
    panic::{AssertUnwindSafe, catch_unwind},
};

use synod_protocol::{
    Node,
    host::{CallId, Progress, ReplicaFunctions, typed},
};

use super::{AnyRequest, Hosted, TypedNode};
use crate::{DecodedRequest, ReplicaMachine, encoding::Encoding};

impl<N: Node, E> TypedNode<N, E> {
    pub(super) fn functions(&self) -> &ReplicaFunctions<N> {
        self.deployment.replica.as_ref().expect("only a replica is used as one")
    }
}

impl<N: Node, E: Encoding> ReplicaMachine for TypedNode<N, E> {
    fn state(&self) -> (Progress, &dyn Any) {
        (self.functions().state)(&self.node)
    }

    fn decode(&self, json: &str) -> Result<DecodedRequest, String> {
        let decode = || {
            let request = self.decode_request(json)?;
            let is_read = (self.functions().is_read)(typed(&*request.0));
            Ok(DecodedRequest { request, is_read, asks_for_read_index: false })
        };
        catch_unwind(AssertUnwindSafe(decode)).map_err(|_| "decoding it, or `is_read_only`, panics")?
    }

    fn read_index_request(&mut self) -> Result<DecodedRequest, String> {
        if self.placeholder.is_none() {
            self.placeholder = catch_unwind(self.functions().placeholder).ok();
        }

        let placeholder =
            self.placeholder.clone().ok_or("`Workload::draw` panics; let it return any command")?;
        Ok(DecodedRequest {
            request: AnyRequest(Box::new(placeholder)),
            is_read: true,
            asks_for_read_index: true,
        })
    }

    fn sessions(&self) -> Vec<CallId> {
        (self.functions().sessions)(&self.node)
    }

    fn expire_outputs(&mut self, calls: Vec<CallId>) {
        let ReplicaFunctions { expire_outputs, expire_stored_outputs, .. } = *self.functions();
        expire_outputs(&mut self.node, &calls);
        self.snapshot_worker.after_batch(move |durable| expire_stored_outputs(durable, &calls));
    }
}
