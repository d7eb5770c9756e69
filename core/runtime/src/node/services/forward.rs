//! Forwards a client's call from a follower to the leader, over a separate connection.
//!
//! The forwarded call says `synod-forward: never`, so it makes one hop at most. It has the session that the
//! follower saw or gave out, so it takes effect once.
use std::{collections::HashMap, error::Error as _, sync::Mutex, time::Duration};

use prost::Message;
use synod_protocol::NodeId;
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout},
};
use tonic::{
    Request, Response, Status, client::Grpc, codegen::http::uri::PathAndQuery, metadata::MetadataValue,
    transport::Channel,
};
use tonic_prost::ProstCodec;

use super::codes::Deadline;
use crate::{
    client::{CLUSTER, FORCE, FORWARD, NEVER, READ_INDEX, TYPED_CLIENT, WAITED_MS},
    error::reason,
    node::{
        calls::{CALL_TIMEOUT, MAX_CALLS, overloaded},
        reload::CurrentConfig,
    },
    tls::{self, Revoked},
};

/// The leader gets this much longer than the call has, so that the follower's own timer ends the call.
const GRACE: Duration = Duration::from_millis(100);
/// The leader gets the trace context, and the flags that say what the call asks for.
const FORWARDED_METADATA: [&str; 7] =
    ["traceparent", "tracestate", "baggage", WAITED_MS, FORCE, TYPED_CLIENT, READ_INDEX];

pub(super) struct Forwarder {
    id: NodeId,
    /// The channels, by their addresses, each with the certificates that it refuses.
    channels: Mutex<HashMap<String, (Channel, Option<Revoked>)>>,
    permits: Semaphore,
}

pub(super) fn is_allowed<T>(request: &Request<T>) -> bool {
    request.metadata().get(FORWARD).is_none_or(|value| value != NEVER)
}

impl Forwarder {
    pub(super) fn new(id: NodeId) -> Forwarder {
        Forwarder { id, channels: Mutex::default(), permits: Semaphore::new(MAX_CALLS) }
    }

    /// Returns the leader's answer, or why there is none.
    pub(super) async fn forward<In: Message + 'static, Out: Message + Default + 'static>(
        &self,
        current: &CurrentConfig,
        leader: NodeId,
        path: &'static str,
        request: Request<In>,
    ) -> Result<Result<Response<Out>, Status>, String> {
        let Ok(_permit) = self.permits.try_acquire() else {
            return Ok(Err(overloaded(leader, "too many forwarded calls wait", None)));
        };

        let config = &current.config;
        // This node's config may override the leader's address, for example with that of a proxy.
        let route = config.member(self.id).and_then(|own| own.routes.get(&leader));
        let address = route.or(config.member(leader).map(|it| &it.address)).ok_or("it has no address")?;
        let mut grpc =
            Grpc::new(self.channel(current, leader, address)?).max_decoding_message_size(usize::MAX);

        let request = forwarded_request(request, &config.name);
        let path = PathAndQuery::from_static(path);
        let call = async {
            grpc.ready().await.map_err(|error| Status::from_error(error.into()))?;
            grpc.unary(request, path, ProstCodec::default()).await
        };

        // The leader's own headers describe another HTTP response, so only the content is passed on.
        let why = match timeout(CALL_TIMEOUT + 10 * GRACE, call).await {
            Ok(Ok(response)) => return Ok(Ok(Response::new(response.into_inner()))),
            // A status without a source error is the leader's answer, and not a failure of the transport.
            Ok(Err(status)) if status.source().is_none() => {
                return Ok(Err(Status::with_details(
                    status.code(),
                    status.message(),
                    status.details().to_vec().into(),
                )));
            }
            Ok(Err(status)) => reason(&status),
            Err(_) => "it does not answer".to_owned(),
        };

        self.channels.lock().expect("one thread has the lock").remove(address);
        Err(why)
    }

    /// A channel that has failed is reopened, with the certificates that the node has then.
    fn channel(&self, current: &CurrentConfig, leader: NodeId, address: &str) -> Result<Channel, String> {
        let mut channels = self.channels.lock().expect("one thread has the lock");
        if channels.get(address).is_none_or(|(_, revoked)| *revoked != current.revoked()) {
            let endpoint = tls::endpoint(&current.config, current.tls.as_ref(), leader, address)
                .map_err(|error| error.to_string())?;
            channels.insert(address.to_owned(), (endpoint.connect_lazy(), current.revoked()));
        }
        Ok(channels[address].0.clone())
    }
}

fn forwarded_request<T>(request: Request<T>, cluster: &str) -> Request<T> {
    let (theirs, extensions, message) = request.into_parts();
    let mut request = Request::new(message);
    if let Some(Deadline(deadline)) = extensions.get() {
        request.set_timeout(deadline.saturating_duration_since(Instant::now()).min(CALL_TIMEOUT) + GRACE);
    }
    let ours = request.metadata_mut();
    ours.insert(FORWARD, MetadataValue::from_static(NEVER));
    if let Ok(cluster) = cluster.parse() {
        ours.insert(CLUSTER, cluster);
    }
    for name in FORWARDED_METADATA {
        for value in theirs.get_all(name).iter() {
            ours.append(name, value.clone());
        }
    }
    request
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::services::codes::TIMEOUT;

    #[test]
    fn a_forwarded_call_keeps_its_trace_and_deadline_and_goes_no_further() {
        let mut request = Request::new(());
        for name in ["traceparent", "tracestate", "baggage", "baggage", "authorization"] {
            request.metadata_mut().append(name, MetadataValue::from_static("x"));
        }
        request.extensions_mut().insert(Deadline(Instant::now()));
        assert!(is_allowed(&request));
        let request = forwarded_request(request, "demo");
        assert!(!is_allowed(&request));
        let count = |name| request.metadata().get_all(name).iter().count();
        assert_eq!(
            ["traceparent", "tracestate", "baggage", "authorization", CLUSTER].map(count),
            [1, 1, 2, 0, 1]
        );
        assert_eq!(request.metadata().get(TIMEOUT).expect("it has one"), "100000u");
    }
}
