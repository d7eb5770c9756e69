//! The model checker's scopes. Each plays an opening that leads to the brink of a classic bug, and then tries
//! every continuation.
use synod::{
    explore::Explored,
    prelude::{Opening::*, *},
};
use synod_kv::Command;

use crate::{
    BasicRaft, KvServer,
    invariants::History,
    raft::{Config, Timer},
};

type Steps = Vec<Opening<KvServer>>;

impl Explored for BasicRaft {
    type Memory = History;

    fn scopes() -> Vec<Scope<KvServer>> {
        let [n1, n2, n3, n4, n5] = [1, 2, 3, 4, 5].map(NodeId);
        let none = Budget::default();
        let timeout = |node| Fire(node, Timer::Election);
        let append = |node| Deliver("AppendEntries", node);
        let n1_leads = || vec![timeout(n1), Settle];
        // Only n1 has entry 2 of term 1, and only n2 has entry 2 of term 2.
        let diverged = || {
            [n1_leads(), vec![Call(0, n1), Lose(n2), Lose(n3)], elect(n2, &[n1, n3]), vec![Lose(n1)]].concat()
        };

        vec![
            scope(
                ("election", "two candidates compete for one term, and a server restarts"),
                (3, Budget { crashes: 1, ..none }),
                &[vec![timeout(n1), timeout(n2), Lose(n1), Lose(n2)]],
            ),
            scope(
                ("late-vote", "a vote from term 1 arrives during the election for term 2"),
                (3, none),
                &[
                    vec![timeout(n1), Deliver("RequestVote", n3), Deliver("RequestVote", n2)],
                    vec![timeout(n1), timeout(n2)],
                ],
            ),
            scope(
                (
                    "repeated-vote",
                    "two candidates each have one of the other two votes, and messages are duplicated",
                ),
                (4, Budget { duplicates: 2, ..none }),
                &[
                    vec![timeout(n1), Deliver("RequestVote", n3), Lose(n2), Lose(n4)],
                    vec![timeout(n2), Deliver("RequestVote", n4), Lose(n3)],
                ],
            ),
            scope(
                ("replication", "the leader replicates two commands, whose messages may overtake each other"),
                (3, none),
                &[n1_leads(), vec![Call(0, n1), Call(1, n1)]],
            ),
            scope(
                ("takeover", "a follower times out while the leader replicates a command"),
                (3, Budget { timers: 1, ..none }),
                &[n1_leads(), vec![Call(0, n1)]],
            ),
            scope(
                ("deposed", "n2 has replaced n1, which does not know that and still takes requests"),
                (3, Budget { requests: 1, ..none }),
                &[n1_leads(), elect(n2, &[n3]), vec![Call(0, n2), Lose(n1)]],
            ),
            scope(
                ("conflict", "a new leader repairs a log that has an entry of a deposed leader"),
                (3, Budget { timers: 1, ..none }),
                &[diverged(), vec![append(n3), Deliver("AppendEntriesReply", n2)], elect(n3, &[n2])],
            ),
            Scope {
                config: Config { max_entries: 1, ..BasicRaft::config(3) },
                ..scope(
                    (
                        "figure-8",
                        "an entry of an earlier term reaches a majority, and can still be overwritten (§5.4.2)",
                    ),
                    (3, Budget { timers: 1, ..none }),
                    &[diverged(), vec![Lose(n3)], elect(n1, &[n2, n3]), vec![Lose(n2)]],
                )
            },
            scope(
                (
                    "late-reply",
                    "n1 leads again, and receives an acknowledgement of entries that it has since replaced",
                ),
                (5, none),
                &[
                    n1_leads(),
                    vec![Call(0, n1), Call(1, n1), append(n2), Lose(n3), Lose(n4), Lose(n5)],
                    elect(n3, &[n4, n5]),
                    vec![append(n1), append(n4)],
                    elect(n1, &[n4, n5]),
                    vec![Lose(n2), Lose(n3)],
                ],
            ),
            scope(
                ("retry", "a client retries a command, and another client reads its effect"),
                (2, Budget { requests: 1, retries: 1, ..none }),
                &[n1_leads(), vec![Call(0, n1)]],
            ),
        ]
    }
}

/// Lets a candidate time out and hear from these voters.
fn elect(candidate: NodeId, voters: &[NodeId]) -> Steps {
    let mut steps = vec![Fire(candidate, Timer::Election)];
    steps.extend(voters.iter().map(|voter| Deliver("RequestVote", *voter)));
    steps.push(Deliver("RequestVoteReply", candidate));
    steps
}

fn scope(
    (name, about): (&'static str, &'static str),
    (nodes, budget): (u32, Budget),
    opening: &[Steps],
) -> Scope<KvServer> {
    let opening = opening.concat();
    let has_clients = opening.iter().any(|step| matches!(step, Call(..)));
    // The read shows whether the append was lost, or took effect twice.
    let scripts = vec![vec![Command::Append { key: 1, text: "a".into() }], vec![Command::Get { key: 1 }]];
    Scope {
        opening,
        scripts: if has_clients { scripts } else { Vec::new() },
        // Heartbeats would multiply the states, so only sweeps cover them.
        fires: |timer| *timer == Timer::Election,
        ..Scope::new(name, about, nodes, BasicRaft::config(nodes), budget)
    }
}
