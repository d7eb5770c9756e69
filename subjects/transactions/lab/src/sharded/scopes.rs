//! The model checker's scopes. Each group is one server, and the only shard begins at n2.
//!
//! n1 is the controller, and n2 and n3 are the groups 1 and 2.
use synod_kv::Command;
use synod_model_check::{Budget, Opening, Scope};
use synod_protocol::NodeId;
use synod_raft as raft;
use synod_transactions::sharded::{Change, GroupId, Request};

use super::{Config, Sharded, ShardedNode, Timer, Watch};
use crate::explore::Explored;

const ELECTION: Timer = Timer::Raft(raft::Timer::Election);

impl Explored for Sharded {
    type Memory = Watch;

    fn scopes() -> Vec<Scope<ShardedNode>> {
        let none = Budget::default();
        vec![
            scope(
                "small",
                "a shard moves while a client appends, tries again, and reads",
                Budget { requests: 2, retries: 1, duplicates: 1, ..none },
                &[2],
            ),
            scope(
                "restart",
                "a server restarts while a shard moves",
                Budget { crashes: 1, timers: 2, ..none },
                &[2],
            ),
            scope(
                "back",
                "a shard moves there and back, and an order or a report comes twice",
                Budget { requests: 2, duplicates: 1, ..none },
                &[2, 1],
            ),
        ]
    }
}

/// `moves` lists the groups to which the first client moves the shard; it has asked for the first move. The
/// second client appends, and then reads.
fn scope(name: &'static str, about: &'static str, budget: Budget, moves: &[u32]) -> Scope<ShardedNode> {
    let moves = moves.iter().map(|to| Request::Change(Change::Move { shard: 0, to: GroupId(*to) }));
    let calls = [Command::Append { key: 0, text: "a".into() }, Command::Get { key: 0 }];
    let elections = (1..=3).map(|node| Opening::Fire(NodeId(node), ELECTION));
    Scope {
        opening: elections.chain([Opening::Call(0, NodeId(1))]).collect(),
        scripts: vec![moves.collect(), calls.map(Request::Command).into()],
        // The routes only guide clients, and the checker lets a client ask any node.
        fires: |timer| matches!(*timer, ELECTION | Timer::Retry),
        ..Scope::new(name, about, 3, Config { shards: 1, ..Config::new(3) }, budget)
    }
}
