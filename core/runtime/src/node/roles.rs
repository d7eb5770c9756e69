//! A connection's certificate decides whether it may only use the cluster, or also administer it.
use hyper::http::Extensions;
use synod_protocol::NodeId;
use tonic::Status;

use super::listener::Remote;
use crate::{Config, config::MAX_NODES, error_reason::Reason, tls};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// May make the algorithm's ordinary calls, and ask for the status and the members.
    Client,
    /// May also change the cluster and take backups. A node is an operator, because it forwards their calls,
    /// and without TLS everyone is.
    Operator,
}

impl Role {
    pub(super) fn of_connection(remote: &Remote, config: &Config) -> Role {
        let Some(certificate) = &remote.certificate else { return Role::Operator };
        // A new node may not be in this node's config yet, so every possible id is tried.
        let nodes = (1..=MAX_NODES).map(|id| config.certified_name(NodeId(id)));
        let mut names = nodes.chain([config.operator_name()]);
        if names.any(|name| tls::is_valid_for(certificate, &name)) { Role::Operator } else { Role::Client }
    }

    /// The router marks each call of a client. Calls without a mark include the node's own.
    pub(super) fn of_call(extensions: &Extensions) -> Role {
        extensions.get().copied().unwrap_or(Role::Operator)
    }

    pub(super) fn require_operator(extensions: &Extensions) -> Result<(), Status> {
        if Role::of_call(extensions) == Role::Operator { Ok(()) } else { Err(Role::refusal()) }
    }

    pub(super) fn refusal() -> Status {
        let why = "this needs an operator's certificate; copy admin.pem and admin.key, which `synod certs` \
                   makes, into the folder `certs`";
        Reason::NotAnOperator.status(why, [])
    }
}
