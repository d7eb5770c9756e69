//! `Greeting`: the handshake, in gRPC metadata, with which a node opens a stream to a peer. A *probe* sends
//! it only to ask whether the peer would admit the node.
use std::time::Duration;

use prost::Message;
use synod_protocol::NodeId;
use tokio::{task::JoinSet, time::timeout};
use tonic::{Request, metadata::MetadataValue, transport::Endpoint};

use crate::{
    Config, Error,
    node::{
        inbound::{ADDRESS, HELLO, ORIGIN, SIGNS_OF_LIFE},
        members::FIXED_SETTINGS,
        peer_table::PeerTable,
        start::GreetingReply,
    },
    proto::{Envelope, Hello, Origin, peer_client::PeerClient},
    tls::{self, Tls},
};

/// A node of 0.1.3 waits for a peer's reports only if the peer sets this key.
const SENDS_REPORTS: &str = "synod-reports";
/// A node of 0.1.3 sends the names of fields and variants only to a peer that sets this key.
const READS_FIELD_NAMES: &str = "synod-names";

/// The handshake that a node sends when it connects to a peer.
#[derive(Clone)]
pub(crate) struct Greeting {
    /// The ids of sender and receiver, the cluster, and the identity of the data folder.
    pub(crate) hello: Hello,
    /// The cluster's first members and initial data, and the folder's recent boots.
    pub(crate) origin: Origin,
    /// The settings that must be equal on all nodes, as JSON.
    pub(crate) fixed: Vec<u8>,
    /// The node's own address, if its algorithm replicates the members.
    pub(crate) address: Option<String>,
    /// Whether the node encodes the names of fields and variants, and wants messages with them.
    pub(crate) encodes_field_names: bool,
    /// The table has the part of the handshake that changes while the node runs.
    pub(crate) peer_table: PeerTable,
}

impl Greeting {
    /// Wraps a message in a request whose metadata carries the greeting. The constants are the metadata keys.
    pub(crate) fn request<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        for (name, bytes) in [
            (HELLO, self.hello.encode_to_vec()),
            (ORIGIN, self.origin.encode_to_vec()),
            (FIXED_SETTINGS, self.fixed.clone()),
        ] {
            request.metadata_mut().insert_bin(name, MetadataValue::from_bytes(&bytes));
        }
        request.metadata_mut().insert(SENDS_REPORTS, MetadataValue::from_static("1"));
        request.metadata_mut().insert(SIGNS_OF_LIFE, MetadataValue::from_static("1"));
        // The profile describes the present state of this node's data folder, such as whether it has records.
        self.peer_table.profile_for(self.hello.to).write(request.metadata_mut());
        if self.encodes_field_names {
            request.metadata_mut().insert(READS_FIELD_NAMES, MetadataValue::from_static("1"));
        }
        if let Some(address) = self.address.as_ref().and_then(|it| it.parse().ok()) {
            request.metadata_mut().insert(ADDRESS, address);
        }
        request
    }

    /// Asks the peer whether it would admit this node. `None`: nothing listens there.
    pub(super) async fn probe(mut self, endpoint: Endpoint) -> Option<GreetingReply> {
        self.origin.is_probe = true;
        let mut client = PeerClient::new(endpoint.connect().await.ok()?);
        // A probe leaves the stream of messages empty.
        let answer = client.deliver(self.request(tokio_stream::empty::<Envelope>())).await;
        let peer = self.hello.to;
        // The check fails if that peer's release is too old, or if a newer disk has replaced it.
        Some((NodeId(peer), answer.and_then(|answer| self.peer_table.check_answer(peer, answer.metadata()))))
    }

    /// Returns the greeting and the endpoint for a peer, or `None` for this node itself.
    pub(crate) fn for_peer(
        &self,
        peer: NodeId,
        config: &Config,
        tls: Option<&Tls>,
    ) -> Option<Result<(Greeting, Endpoint), Error>> {
        let own = config.member(NodeId(self.hello.from)).filter(|own| own.id != peer)?;
        // The config may route this node's traffic to the peer through another address, such as a proxy's.
        let address = own.routes.get(&peer).unwrap_or(&config.member(peer)?.address);
        let mut greeting = self.clone();
        greeting.hello.to = peer.0;
        Some(tls::endpoint(config, tls, peer, address).map(|endpoint| (greeting, endpoint)))
    }
}

/// Opens an empty stream to each peer, and returns the answers that come in time.
pub(crate) async fn greet(
    config: &Config,
    tls: Option<&Tls>,
    greeting: &Greeting,
    timeout: Duration,
) -> Result<Vec<GreetingReply>, Error> {
    probe(config, tls, greeting, &Vec::from_iter(config.nodes.iter().map(|peer| peer.id)), timeout).await
}

/// Greets only these peers.
pub(crate) async fn probe(
    config: &Config,
    tls: Option<&Tls>,
    greeting: &Greeting,
    peers: &[NodeId],
    time_limit: Duration,
) -> Result<Vec<GreetingReply>, Error> {
    let mut calls = JoinSet::new();
    for peer in peers.iter().filter_map(|peer| greeting.for_peer(*peer, config, tls)) {
        let (greeting, endpoint) = peer?;
        calls.spawn(timeout(time_limit, greeting.probe(endpoint)));
    }
    // Peers that time out or do not listen are left out.
    Ok(calls.join_all().await.into_iter().flatten().flatten().collect())
}
