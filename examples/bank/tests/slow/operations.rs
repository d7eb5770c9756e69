//! The subcommands of an operator work for a user's state machine.
use bank::{Bank, Cluster, Command, Receipt};
use synod::machine::{Chain, CommandError, MultiPaxos, Raft, Replica, Replication};

use crate::cluster::Folder;

async fn is_backed_up_and_restored<A: Replication<Node: Replica<Machine = Bank>>>() {
    let test = format!("backup-{}", A::NAME);
    let old = Folder::new(&test, "old", 3);
    // An earlier run has left the backup of a namesake, which `admin backup` would not replace.
    let _ = std::fs::remove_file(old.path.join("../monday.backup"));
    let nodes = old.start_all(A::NAME);
    let deposit = Command::Deposit { account: 7, amount: 100 };
    assert_eq!(old.client::<A>().await.call(deposit.clone()).await, Ok(Receipt::Balance(100)));
    old.eventually_prints("admin status");
    assert!(old.prints(r#"call {"Balance":7} --timeout 60s"#).contains(r#"{"Balance":100}"#));
    old.prints("admin backup ../monday.backup --timeout 60s");
    drop(nodes);

    let new = Folder::new(&test, "new", 3);
    new.prints("admin restore ../monday.backup");
    for balance in [200, 300] {
        let _nodes = new.start_all(A::NAME);
        assert_eq!(new.client::<A>().await.call(deposit.clone()).await, Ok(Receipt::Balance(balance)));
        assert!(
            new.eventually_prints("admin status").contains(" 1000000"),
            "the terms are far above the old ones"
        );
    }
}

#[tokio::test]
async fn each_algorithm_is_healthy_and_is_backed_up_and_restored() {
    is_backed_up_and_restored::<Raft<Bank>>().await;
    is_backed_up_and_restored::<MultiPaxos<Bank>>().await;
    is_backed_up_and_restored::<Chain<Bank>>().await;
}

#[tokio::test]
async fn a_member_is_added_and_the_first_one_is_removed() {
    let folder = Folder::new("members", "bank", 1);
    let first = folder.start("bank-raft", "1");
    folder.prints(r#"call {"Deposit":{"account":7,"amount":100}} --timeout 60s"#);
    folder.add_node(2);
    let _second = folder.start("bank-raft", "2 --join");
    folder.prints(&format!("admin members add 2 127.0.0.1:{} --timeout 60s", folder.port + 1));
    folder.eventually_prints("admin members remove 1 --timeout 60s");
    drop(first);
    assert_eq!(folder.client::<Cluster>().await.call(Command::Balance(7)).await, Ok(Receipt::Balance(100)));
}

#[tokio::test]
async fn the_error_says_whether_a_command_may_have_taken_effect() {
    let folder = Folder::new("errors", "bank", 3);
    let client = folder.client::<Cluster>().await.with_timeout(std::time::Duration::from_secs(2));
    let deposit = || client.call(Command::Deposit { account: 7, amount: 1 });
    assert!(matches!(deposit().await, Err(CommandError::NotExecuted(_))), "no node is up");

    drop(folder.start_all("bank-raft"));
    let _minority = folder.start("bank-raft", "1");
    assert!(matches!(deposit().await, Err(CommandError::OutcomeUnknown(_))), "a node has seen it");
    assert!(matches!(client.call(Command::Balance(7)).await, Err(CommandError::NotExecuted(_))));
}

#[test]
fn each_algorithm_is_simulated_and_model_checked_by_the_program() {
    let folder = Folder::new("simulated", "bank", 1);
    for algorithm in ["bank-raft", "bank-paxos", "bank-chain"] {
        let run = folder.prints(&format!("run {algorithm} --seed 1 --sim-time 3s"));
        assert!(run.contains("commands explains every output"), "{run}");
        let check = folder.prints(&format!("check {algorithm} --budget crashes=0"));
        assert!(check.contains("holds in every state"), "{check}");
    }
}
