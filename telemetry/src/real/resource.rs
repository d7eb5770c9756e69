//! The resource attributes of a real node: its own, and those that OpenTelemetry's environment variables give.
//!
//! One node exports under several services: its own, the algorithm's (changes of leader), the clients', and a peer's, for the span that a
//! candidate writes about that peer's vote.
use std::collections::BTreeMap;

use super::{encode::Service, variables::Variables};
use crate::{
    attribute::key,
    live::unescaped as percent_decoded,
    resource::{SCOPE as CRATE_NAME, VERSION},
};

const INSTANCE: &str = "service.instance.id";

/// Identifies the source of spans and metrics.
#[derive(Clone, Debug)]
pub struct Resource {
    /// The start of the service's name: `raft` gives `raft-n1`.
    pub algorithm: String,
    /// The cluster's name, which becomes `service.namespace`.
    pub cluster: String,
    /// The node's name: `n1`.
    pub node: String,
    /// Jaeger assumes that one host has one clock. Across hosts, it warns about each step that begins after its message has left.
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
            ("telemetry.sdk.name", CRATE_NAME),
            ("telemetry.sdk.language", "rust"),
            ("telemetry.sdk.version", VERSION),
        ];
        let mut attributes = BTreeMap::from(default.map(|(key, value)| (key.to_owned(), value.to_owned())));
        let problem = "not a list of percent-encoded key=value pairs";
        attributes.extend(variables.parsed("OTEL_RESOURCE_ATTRIBUTES", problem, pairs).unwrap_or_default());
        attributes.extend(variables.text("OTEL_SERVICE_NAME").map(|name| (key::SERVICE.to_owned(), name)));
        Resources { own: own.clone(), attributes }
    }

    /// Returns a service's attributes. A `service.name` from the environment applies to all services.
    pub(super) fn of(&self, service: Service) -> Vec<(String, String)> {
        let Resource { algorithm, node, .. } = &self.own;
        let mut attributes = self.attributes.clone();
        if let (Service::Peer(peer), false) = (service, attributes.contains_key(key::SERVICE)) {
            // If the environment names the instances, this node does not know its peer's name.
            let is_usual = attributes.remove(INSTANCE).as_ref() == Some(node);
            attributes.extend(is_usual.then(|| (INSTANCE.to_owned(), peer.to_string())));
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

/// One invalid pair makes the whole list invalid, as the specification asks.
fn pairs(list: &str) -> Option<Vec<(String, String)>> {
    let decoded = |text: &str| String::from_utf8(percent_decoded(text.trim())?).ok();
    let pair = |pair: &str| {
        let (key, value) = pair.split_once('=')?;
        Some((decoded(key).filter(|key| !key.is_empty())?, decoded(value)?))
    };
    list.split(',').filter(|pair| !pair.trim().is_empty()).map(pair).collect()
}
