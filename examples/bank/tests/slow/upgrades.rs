//! A later version of a program reads the data of an earlier one with the same meaning, or refuses to start.
use std::{
    env,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
};

use bank::{Bank, Command, Receipt};
use synod::{
    machine::{Chain, Client, CommandError, EmbeddedNode, MultiPaxos, Raft, Replica, Replication, Workload},
    prelude::*,
};
use synod_tests_child::{Child, Program};

use crate::cluster::Folder;

/// The bank before it had transfers. Its variants and fields have another order.
#[data(Default)]
#[serde(transparent)]
struct OldBank(Bank);

#[data]
enum OldCommand {
    Balance(u32),
    Deposit { amount: u64, account: u32 },
}

impl OldCommand {
    fn today(&self) -> Command {
        match *self {
            OldCommand::Balance(account) => Command::Balance(account),
            OldCommand::Deposit { amount, account } => Command::Deposit { account, amount },
        }
    }
}

impl StateMachine for OldBank {
    type Command = OldCommand;
    type Output = Receipt;
    type Snapshot = Bank;

    fn apply(&mut self, command: &OldCommand) -> Receipt {
        self.0.apply(&command.today())
    }

    fn is_read_only(command: &OldCommand) -> bool {
        Bank::is_read_only(&command.today())
    }

    fn query(&self, command: &OldCommand) -> Receipt {
        self.0.query(&command.today())
    }

    fn snapshot(&self) -> Bank {
        self.0.clone()
    }

    fn restore(snapshot: &Bank) -> OldBank {
        OldBank(snapshot.clone())
    }
}

impl Workload for OldBank {
    const NAME: &'static str = Bank::NAME;

    fn draw(_: &mut Draws) -> OldCommand {
        OldCommand::Balance(0)
    }
}

/// Names the algorithm and the id of an old server. Its config is in the working folder.
const OLD_SERVER: &str = "BANK_OLD_SERVER";

/// The other tests run this one as a process of the old version.
#[tokio::test]
async fn old_server() {
    let Ok(server) = env::var(OLD_SERVER) else { return };
    let (algorithm, id) = server.split_once(' ').expect("it has two words");
    let id = id.parse().expect("it is a number");
    let started = match algorithm {
        "bank-raft" => EmbeddedNode::<Raft<OldBank>>::new("cluster.toml", id).start().await,
        "bank-paxos" => EmbeddedNode::<MultiPaxos<OldBank>>::new("cluster.toml", id).start().await,
        _ => EmbeddedNode::<Chain<OldBank>>::new("cluster.toml", id).start().await,
    };
    eprintln!("started: {}", started.as_ref().map_or_else(ToString::to_string, |_| "ok".into()));
    if let Ok(mut node) = started {
        node.ended().await.expect("it runs until it is killed");
    }
}

fn start_old(folder: &Folder, algorithm: &str, id: usize) -> Child {
    let mut program = Program::test("upgrades::old_server");
    let mut node = program.env(OLD_SERVER, format!("{algorithm} {id}")).current_dir(&folder.path).start();
    assert!(node.says("started: "), "{}", node.log());
    node
}

const TELLERS: u32 = 4;

#[derive(Default)]
struct Progress {
    deposits: AtomicU64,
    is_over: AtomicBool,
}

/// Each receipt must show exactly the deposits so far. Returns their number.
async fn deposit<A: Replication<Node: Replica<Machine = Bank>>>(
    client: Client<A>,
    account: u32,
    progress: Arc<Progress>,
) -> u64 {
    let mut balance = 0;
    while !progress.is_over.load(Relaxed) {
        match client.call(Command::Deposit { account, amount: 1 }).await {
            Err(CommandError::NotExecuted(_)) => continue,
            receipt => assert_eq!(receipt, Ok(Receipt::Balance(balance + 1))),
        }
        balance += 1;
        progress.deposits.fetch_add(1, Relaxed);
    }
    balance
}

async fn is_upgraded_under_load<A: Replication<Node: Replica<Machine = Bank>>>() {
    let folder = Folder::new("rolling", A::NAME, 3);
    let mut nodes = [1, 2, 3].map(|id| Some(start_old(&folder, A::NAME, id)));
    let client = folder.client::<A>().await;
    let transfer = || client.call(Command::Transfer { from: 0, to: 9, amount: 1 });
    assert!(
        matches!(transfer().await, Err(CommandError::NotExecuted(why)) if why.contains("unknown variant `Transfer`"))
    );

    let progress = Arc::new(Progress::default());
    let tellers = Vec::from_iter(
        (0..TELLERS).map(|it| tokio::spawn(deposit::<A>(client.clone(), it, progress.clone()))),
    );
    let more_deposits = async || {
        let goal = progress.deposits.load(Relaxed) + 40;
        while progress.deposits.load(Relaxed) < goal && !tellers.iter().any(|teller| teller.is_finished()) {
            let _ = client.call(Command::Balance(0)).await;
        }
    };
    // Each node is killed twice while calls are open: for its upgrade, and then again.
    for (index, id) in [1, 2, 3, 1, 2, 3].map(|id| (id - 1, id.to_string())) {
        more_deposits().await;
        nodes[index] = None;
        nodes[index] = Some(folder.start(A::NAME, &id));
    }
    more_deposits().await;
    progress.is_over.store(true, Relaxed);
    let mut balances = Vec::new();
    for teller in tellers {
        balances.push(teller.await.expect("each receipt is right"));
    }
    balances[0] -= 1;
    assert_eq!(transfer().await, Ok(Receipt::Balance(balances[0])));

    // One of the first two nodes has the transfer in its log, and so cannot go back.
    drop(nodes);
    let refused = [1, 2].into_iter().filter(|id| {
        let before = folder.files(*id);
        let log = start_old(&folder, A::NAME, *id as usize).log();
        log.contains("unknown variant `Transfer`") && folder.files(*id) == before
    });
    assert!(refused.count() > 0);

    let _nodes = folder.start_all(A::NAME);
    for (account, balance) in (0..).zip(balances) {
        assert_eq!(client.call(Command::Balance(account)).await, Ok(Receipt::Balance(balance)));
    }
}

#[tokio::test]
async fn raft_loses_nothing_in_a_rolling_upgrade_by_kill_9() {
    is_upgraded_under_load::<Raft<Bank>>().await;
}

#[tokio::test]
async fn multi_paxos_loses_nothing_in_a_rolling_upgrade_by_kill_9() {
    is_upgraded_under_load::<MultiPaxos<Bank>>().await;
}

#[tokio::test]
async fn a_chain_loses_nothing_in_a_rolling_upgrade_by_kill_9() {
    is_upgraded_under_load::<Chain<Bank>>().await;
}
