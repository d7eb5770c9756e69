//! The settings: the members, and the quorum size of each phase.
use alloc::{format, string::String, vec::Vec};
use core::{ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, Quorum, majority};

use crate::call::check_pause;

/// The settings of a cluster, equal at all its servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The servers, each of which keeps every register. Their order decides [`Config::server_of`].
    pub members: Vec<NodeId>,
    /// The number of servers that report their copies in the first phase of a call.
    pub read_quorum: usize,
    /// The number of servers that store in the second phase.
    pub write_quorum: usize,
    /// After this time, a server resends its request to those that have not answered.
    pub retry: Range<Duration>,
}

impl Config {
    /// Returns settings in which both quorums are majorities.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Config {
        let members: Vec<_> = members.into_iter().collect();
        let quorum = majority(members.len());
        let retry = Duration::from_millis(50)..Duration::from_millis(100);
        Config { members, read_quorum: quorum, write_quorum: quorum, retry }
    }

    /// # Errors
    /// Names the invalid setting, or reports that the quorums need not intersect.
    pub fn validate(&self) -> Result<(), String> {
        self.quorums().map(drop)
    }

    /// Returns the read and the write quorum. Two write quorums need not intersect, because a write queries a
    /// read quorum first.
    pub(super) fn quorums(&self) -> Result<(Quorum, Quorum), String> {
        check_pause("retry", &self.retry)?;
        let servers = self.members.len();
        if servers == 0 || Quorum::majority_of(&self.members).members().len() < servers {
            return Err("members must name at least one server, and each once".into());
        }
        let quorum = |name, size| {
            Quorum::of_size(size, &self.members)
                .ok_or_else(|| format!("{name} is {size}: use 1 to {servers}"))
        };
        let read = quorum("read_quorum", self.read_quorum)?;
        let write = quorum("write_quorum", self.write_quorum)?;
        if !read.intersects(&write) {
            return Err(format!(
                "a read quorum of {} and a write quorum of {} need not intersect: together they must be more than {servers}",
                read.size(),
                write.size()
            ));
        }
        Ok((read, write))
    }

    /// Returns the server that runs the writes of this client: the first member for client 1, the second for
    /// client 2, and so on in a circle. Any server runs reads.
    ///
    /// # Panics
    /// If there are no members.
    pub fn server_of(&self, client: ClientId) -> NodeId {
        self.members[client.0.wrapping_sub(1) as usize % self.members.len()]
    }
}
