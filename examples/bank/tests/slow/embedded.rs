//! Nodes inside a tokio program carry each of serde's representations through the wire, the log, a snapshot
//! and a restart.
use synod::{
    machine::{Chain, Client, CommandError, Config, EmbeddedNode, MultiPaxos, Raft, Replica, Replication},
    prelude::*,
};
use synod_runtime::{CallError, Operation};

use crate::{
    cluster::Folder,
    journal::{Booking, Entry, Journal, Reason},
};

async fn carries_all_values<A: Replication<Node: Replica<Machine = Journal>>>(settings: &str) {
    let folder = Folder::new("embedded", A::NAME, 3);
    let nodes = std::fs::read_to_string(folder.config()).expect("it is there");
    let config = format!("algorithm = '{}'\n{nodes}[settings]\n{settings}\n", A::NAME);
    std::fs::write(folder.config(), config).expect("it is written");
    let stranger =
        Client::<bank::Cluster>::connect(folder.config()).await.expect_err("it is another algorithm");
    assert!(stranger.to_string().contains("this client is for bank-raft"), "{stranger}");
    let client = folder.client::<A>().await;
    let mut expected = Journal::default();
    // The second life replays the log, and the third begins from a snapshot of the data folder.
    for life in 1..=3 {
        let mut nodes = Vec::new();
        for id in 1..=3 {
            nodes.push(EmbeddedNode::<A>::new(folder.config(), id).start().await.expect("it starts"));
        }
        assert_eq!(client.call(Entry::Read).await.as_ref(), Ok(&expected), "life {life}");
        for entry in [
            Entry::Booking(Booking::Debit { debit: 30 }),
            Entry::Close(Reason::Moved { to: 2 }),
            Entry::Wide(u128::MAX),
            Entry::Edit(Some(Some(1))),
            Entry::CancelMembersChange,
            Entry::ChangeMembers(1),
            Entry::Put { key: 1, value: 2 },
        ] {
            assert_eq!(client.call(entry.clone()).await, Ok(expected.apply(&entry)));
        }
        let refused = client.call(Entry::Edit(Some(None))).await;
        assert!(
            matches!(&refused, Err(CommandError::NotExecuted(why)) if why.contains("Some(None)")),
            "{refused:?}"
        );
        // The blocking client works inside tokio too.
        let mut blocking = synod_runtime::Client::new(&Config::read(&folder.config()).expect("it is valid"))
            .expect("it is made");
        for id in (1..=3).filter(|_| life == 2) {
            blocking.snapshot(NodeId(id)).expect("it is written");
        }
        if A::NAME.ends_with("chain") {
            assert!(
                folder.fails(r#"call "read" --timeout 60s"#).contains("JSON cannot express its response")
            );
            let call = Operation::Call(r#"{"put":{"key":1,"value":2,"fee":3}}"#.into());
            let refused = blocking.call(&call, Duration::from_secs(60));
            assert!(
                matches!(&refused, Err(CallError::Refused(why)) if why.contains("unknown field `fee`")),
                "{refused:?}"
            );
        }
        for node in nodes {
            node.stop().await.expect("it stops");
        }
    }
}

#[tokio::test]
async fn raft_carries_all_values() {
    carries_all_values::<Raft<Journal>>("snapshot_after_bytes = 100").await;
}

#[tokio::test]
async fn multi_paxos_carries_all_values() {
    carries_all_values::<MultiPaxos<Journal>>("snapshot_every = 3").await;
}

#[tokio::test]
async fn a_chain_carries_all_values() {
    carries_all_values::<Chain<Journal>>("").await;
}

#[tokio::test]
async fn a_node_that_cannot_start_says_why_and_a_dropped_one_frees_its_folder() {
    let folder = Folder::new("embedded", "twice", 1);
    let start = |id| EmbeddedNode::<Raft<Journal>>::new(folder.config(), id).start();
    let absent = start(2).await.expect_err("the config has no n2");
    assert!(absent.is_usage() && absent.to_string().contains("no node 2"), "{absent}");
    let node = start(1).await.expect("it starts");
    assert!(!start(1).await.expect_err("its port is in use").is_usage());
    drop(node);
    for _ in 0..100_000 {
        if let Ok(node) = start(1).await {
            return node.stop().await.expect("it stops");
        }
    }
    panic!("the dropped node goes on");
}
