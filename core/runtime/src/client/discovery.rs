//! Asks a cluster for its members, because a config file may lack those that have joined or moved since it
//! was written.
use synod_protocol::NodeId;
use tokio::{task::JoinSet, time::timeout};
use tonic::{Code, Response, Status};

use super::{ATTEMPT_TIMEOUT, Connections, NO_ANSWER, NOT_BEGUN};
use crate::{
    Config, Error,
    error::reason,
    proto::{MemberList, StatusRequest, admin_client::AdminClient},
    tls::Tls,
};

/// The first round finds the members that the config lacks, and the second asks them too, because one of them
/// may lead.
const ROUNDS: usize = 2;

/// The cluster's members, as the nodes of a config report them.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Discovery {
    /// The config with all members that have an address.
    pub config: Config,
    /// The latest list that a node gave.
    pub members: Option<MemberList>,
    /// Whether a node that is up has no such list, because it runs an earlier release or an algorithm with
    /// fixed members.
    pub is_unsupported: bool,
    /// Why each other node gave no list.
    pub failures: Vec<(NodeId, String)>,
    /// How many of those nodes are empty, and wait for the others to begin a new cluster.
    #[doc(hidden)]
    pub not_begun: usize,
}

impl Discovery {
    /// Asks with the client's certificate.
    ///
    /// # Errors
    /// The cluster has certificates, and that one cannot be used.
    pub fn by_client(config: &Config) -> Result<Discovery, Error> {
        Discovery::run(config, Tls::of_client(config)?)
    }

    /// Asks with this node's certificate.
    ///
    /// # Errors
    /// The config has no such node, or its certificate cannot be used.
    pub fn by_node(config: &Config, id: NodeId) -> Result<Discovery, Error> {
        Discovery::run(config, Tls::of_node(config, config.require(id)?.id)?)
    }

    fn run(config: &Config, tls: Option<Tls>) -> Result<Discovery, Error> {
        let mut found = Discovery {
            config: config.clone(),
            members: None,
            is_unsupported: false,
            failures: Vec::new(),
            not_begun: 0,
        };
        crate::block_on::BlockingRuntime::new()?.block_on(async {
            for _ in 0..ROUNDS {
                let asked = found.config.clone();
                let only_node = None;
                found.merge_answers(
                    Connections::with_tls(&asked, only_node, tls.clone())?.member_lists().await,
                );
                // The search ends if no address is new, or the list comes from the leader.
                if found.config == asked || found.members.as_ref().is_some_and(|list| list.leads) {
                    break;
                }
            }
            Ok(found)
        })
    }

    /// Keeps the list with the highest term, preferring a leader's. That list supplies the address of each
    /// unknown or failed node.
    fn merge_answers(&mut self, answers: Vec<(NodeId, Result<MemberList, Status>)>) {
        self.failures.clear();
        self.not_begun = 0;
        for (id, answer) in answers {
            match answer {
                Ok(list) => {
                    // Another node may have taken over the address.
                    if list.id != id.0 {
                        self.failures.push((id, format!("n{} answers at its address", list.id)));
                    }
                    self.members =
                        self.members.take().into_iter().chain([list]).max_by_key(|it| (it.term, it.leads))
                }
                Err(status) if status.code() == Code::Unimplemented => self.is_unsupported = true,
                Err(status) => {
                    self.not_begun += usize::from(status.metadata().contains_key(NOT_BEGUN));
                    self.failures.push((id, reason(&status)));
                }
            }
        }
        self.failures.sort();

        for (id, address) in self.members.iter().flat_map(|list| &list.addresses) {
            let id = NodeId(*id);
            if self.config.member(id).is_none() || self.failures.iter().any(|(failed, _)| *failed == id) {
                self.config.set_address(id, address.clone());
            }
        }
    }
}

impl Connections {
    /// Asks all nodes for their lists concurrently.
    pub(crate) async fn member_lists(&self) -> Vec<(NodeId, Result<MemberList, Status>)> {
        let mut calls = JoinSet::new();
        for (index, id) in self.channels.iter().map(|target| target.id).enumerate() {
            let mut admin = AdminClient::new(self.channel(index));
            calls.spawn(async move {
                let answer = timeout(ATTEMPT_TIMEOUT, admin.list_members(StatusRequest {})).await;
                let answer = answer.unwrap_or_else(|_| Err(Status::unavailable(NO_ANSWER)));
                (id, answer.map(Response::into_inner))
            });
        }
        calls.join_all().await
    }
}
