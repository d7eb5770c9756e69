//! The last check of a torture test for replicas without a leader, such as CRDTs: when the writes have
//! stopped, all come to one state.
use std::collections::BTreeMap;

use tokio::time::{Instant, sleep};

use super::mistakes::POLL_INTERVAL;
use crate::{Config, Error, Operation, Outcome, client::Connections, proto::Session};

/// No client of the workload has this number.
const READER_CLIENT_ID: u32 = (u32::MAX >> 1) - 2;

/// The result of comparing the replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Convergence {
    /// All nodes gave the same answer.
    Equal,
    /// The nodes of each group agree with each other, and with no other group.
    Diverged(Vec<String>),
    /// This node gave no answer, so nothing is known.
    Unread(String),
}

/// Reads at every node until all have the same view and the same answer, or until the deadline.
pub(super) async fn check(config: &Config, read: &str, deadline: Instant) -> Result<Convergence, Error> {
    let all = Connections::new(config)?;
    let pinned = config.nodes.iter().map(|node| Ok((node.id, Connections::to(config, Some(node.id))?)));
    let mut nodes = pinned.collect::<Result<Vec<_>, Error>>()?;
    let read = Operation::Call(read.into());
    let mut session = Session { client: READER_CLIENT_ID, number: 0 };

    loop {
        let mut groups = BTreeMap::<_, Vec<String>>::new();
        let mut unread = None;
        for ((id, connection), status) in nodes.iter_mut().zip(all.statuses().await) {
            session.number += 1;
            match (status, connection.call(session, &read, Instant::now() + 40 * POLL_INTERVAL).await) {
                (Ok(status), Ok(Outcome::Json(answer))) => {
                    groups.entry((status.view, answer)).or_default().push(id.to_string())
                }
                _ => unread = Some(id.to_string()),
            }
        }

        if unread.is_none() && groups.len() == 1 {
            return Ok(Convergence::Equal);
        }
        if Instant::now() > deadline {
            let groups = groups.values().map(|group| group.join(" ")).collect();
            return Ok(unread.map_or(Convergence::Diverged(groups), Convergence::Unread));
        }
        sleep(POLL_INTERVAL).await;
    }
}
