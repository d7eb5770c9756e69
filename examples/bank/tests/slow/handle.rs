//! A program reads its own replica, waits for it, and follows its leadership, on each algorithm.
use std::{fs, sync::mpsc, thread};

use synod::{
    machine::{
        Chain, Config, EmbeddedNode, HandleError, Leadership, MultiPaxos, Raft, Replica, ReplicaHandle,
        Replication,
    },
    prelude::*,
};
use synod_runtime::torture::Proxies;

use crate::{
    cluster::{Folder, eventually, in_time},
    journal::{Entry, Journal},
};

fn length(journal: &Journal) -> usize {
    journal.0.len()
}

async fn leader_other_than(former: Option<NodeId>, handle: &ReplicaHandle<Journal>) -> Leadership {
    let mut known = None;
    loop {
        known = handle.leadership_changed(known).await.expect("the node runs");
        if let Some(leadership) = known
            && Some(leadership.leader) != former
        {
            return leadership;
        }
    }
}

/// Cuts off the leader, and then each other replica. The settings make a node that returns need a snapshot.
async fn reads_are_linearizable_in_partitions<A: Replication<Node: Replica<Machine = Journal>>>(
    nodes: u32,
    settings: &str,
) {
    let folder = Folder::new("partitions", A::NAME, nodes as u16);
    let mut config = Config::read(&folder.config()).expect("it is valid");
    let proxies = Proxies::bind(&mut config).expect("there are ports");
    let close_links = thread::spawn(|| proxies.forward()).join().expect("it returns").expect("they start");
    fs::write(folder.config(), format!("{}[settings]\n{settings}", config.to_toml())).expect("it is written");
    let (_nodes, handles) = folder.embed::<A>(nodes).await;
    let client = folder.client::<A>().await;
    if let Some(master) = handles.get(3) {
        assert_eq!(master.read_local(length).await, Err(HandleError::NoState));
    }

    let first = leader_other_than(None, &handles[0]).await;
    for turn in 0..3 {
        let index = (first.leader.0 as usize - 1 + turn) % 3;
        let (isolated, connected) = (&handles[index], &handles[(index + 1) % 3]);
        let id = NodeId(index as u32 + 1);
        close_links(&(1..=nodes).flat_map(|other| [(id, NodeId(other)), (NodeId(other), id)]).collect());

        let current = leader_other_than(Some(id), connected).await;
        assert!(turn > 0 || current.term > first.term, "{current:?} follows {first:?}");
        let mut written = 0;
        for _ in 0..12 {
            written = length(&client.call(Entry::Wide(1)).await.expect("the others serve"));
            assert_eq!(connected.read(length).await, Ok(written));
        }

        assert!(isolated.read_local(length).await.expect("it needs no peer") < written);
        let stale = isolated.clone().with_timeout(Duration::from_millis(300)).read(length).await;
        assert!(matches!(stale, Err(HandleError::Unavailable(_))), "{stale:?}");

        close_links(&BTreeSet::new());
        assert_eq!(isolated.read(length).await, Ok(written));
        if turn == 0 {
            isolated.deposed(first.term).await;
        }
        eventually(|| folder.operator().statuses().iter().flatten().all(|status| status.ready));
    }
}

#[tokio::test]
async fn raft_reads_are_linearizable_in_partitions() {
    in_time(reads_are_linearizable_in_partitions::<Raft<Journal>>(3, "snapshot_after_bytes = 1")).await;
}

#[tokio::test]
async fn multi_paxos_reads_are_linearizable_in_partitions() {
    let settings = "snapshot_every = 2\nkept_behind_snapshot = 1";
    in_time(reads_are_linearizable_in_partitions::<MultiPaxos<Journal>>(3, settings)).await;
}

#[tokio::test]
async fn chain_reads_are_linearizable_in_partitions() {
    in_time(reads_are_linearizable_in_partitions::<Chain<Journal>>(4, "")).await;
}

#[tokio::test]
async fn a_closure_that_blocks_or_panics_holds_up_nobody_else() {
    let folder = Folder::new("handle", "closures", 1);
    let (node, handle) =
        EmbeddedNode::<Raft<Journal>>::new(folder.config(), 1).start_with_handle().await.expect("it starts");
    let client = folder.client::<Raft<Journal>>().await;
    let term = in_time(handle.elected()).await.expect("it is alone");
    assert_eq!(handle.wait_until(|_| panic!("oops")).await, Err(HandleError::Panicked("oops".into())));

    // The closure meets this thread once when it begins, and once before it ends.
    let (meet, meetings) = mpsc::sync_channel(0);
    let (reader, runtime) = (handle.clone(), tokio::runtime::Handle::current());
    let blocked = thread::spawn(move || {
        runtime.block_on(reader.read_local(|journal| {
            meet.send(()).and_then(|()| meet.send(())).expect("the test goes on");
            length(journal)
        }))
    });
    meetings.recv().expect("the closure begins");

    let (woken, written) =
        tokio::join!(in_time(handle.wait_until(|journal| length(journal) == 1)), client.call(Entry::Wide(1)));
    assert_eq!(woken, Ok(()));
    assert_eq!(handle.read(Journal::clone).await, Ok(written.expect("the node serves")));
    meetings.recv().expect("the closure ends");
    assert_eq!(blocked.join().expect("it returns"), Ok(0));

    let (never, (), stopped) =
        tokio::join!(in_time(handle.wait_until(|_| false)), in_time(handle.deposed(term)), node.stop());
    stopped.expect("it stops");
    assert_eq!((never, handle.leadership()), (Err(HandleError::Stopped), None));
}
