//! The resource attributes of a real node: its own, and those that OpenTelemetry's environment variables
//! give.
//!
//! One node exports under several services: its own, the algorithm's (changes of leader), the clients', and a
//! peer's, for the span that a candidate writes about that peer's vote.
use std::collections::BTreeMap;

use super::encode::Service;
use crate::{attribute::key, otlp::INSTANCE, resource::VERSION, variables::Variables};

/// Identifies the source of spans and metrics.
#[derive(Clone, Debug)]
pub struct Resource {
    /// The start of the service's name: `raft` gives `raft-n1`.
    pub algorithm: String,
    /// The cluster's name, which becomes `service.namespace`.
    pub cluster: String,
    /// The node's name: `n1`.
    pub node: String,
    /// Jaeger assumes that one host has one clock. Across hosts, it warns about each step that begins after
    /// its message has left.
    pub host: String,
}

pub(super) struct Resources {
    own: Resource,
    attributes: BTreeMap<String, String>,
}

impl Resources {
    pub(super) fn new(own: &Resource, variables: &mut Variables<'_>) -> Resources {
        let default = [
            (key::NAMESPACE, &*own.cluster),
            (INSTANCE, &own.node),
            (key::SERVICE_VERSION, VERSION),
            (key::ALGORITHM, &own.algorithm),
            (key::HOST, &own.host),
            (key::ADDRESS, &own.host),
        ];
        let mut attributes = BTreeMap::from(default.map(|(key, value)| (key.to_owned(), value.to_owned())));
        attributes.extend(variables.resource_attributes());
        Resources { own: own.clone(), attributes }
    }

    /// Returns a service's attributes. A `service.name` from the environment applies to all services.
    pub(super) fn of(&self, service: Service) -> Vec<(String, String)> {
        let Resource { algorithm, node, .. } = &self.own;
        let mut attributes = self.attributes.clone();
        if let Service::Peer(peer) = service
            && !attributes.contains_key(key::SERVICE)
        {
            // If the environment names the instances, this node does not know its peer's name.
            let is_default = attributes.remove(INSTANCE).as_ref() == Some(node);
            if is_default {
                attributes.insert(INSTANCE.to_owned(), peer.to_string());
            }
        }
        attributes.entry(key::SERVICE.to_owned()).or_insert_with(|| match service {
            Service::Node => format!("{algorithm}-{node}"),
            Service::Peer(peer) => format!("{algorithm}-{peer}"),
            Service::Algorithm => algorithm.clone(),
            Service::Clients => "clients".to_owned(),
        });
        attributes.into_iter().collect()
    }
}
