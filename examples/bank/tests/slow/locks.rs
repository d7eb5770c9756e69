//! The lock service of docs/service.md. Its locks expire by a time that the leader proposes, and it survives
//! `kill -9` of each node.
//!
//! To renew a lease, clear its end and give it a new serial number, so that only a later tick sets the end
//! again. Holders cannot renew during an election, so restart each lease at the first tick of a new term.
//!
//! Each release wakes all waiters, so the commands grow with the square of their number, and the order is
//! unfair. For many waiters, keep a queue in the state. After an unknown outcome, a lock may be held until it
//! expires, unless `Acquire` names its owner and a repeat returns the same token.
use std::{env, error::Error, time::UNIX_EPOCH};

use synod::{
    machine::{Client, EmbeddedNode, HandleError, Invariant, Raft, ReplicaHandle, Workload},
    prelude::*,
};
use synod_tests_child::{Child, Program};
use tokio::time::timeout;

use crate::cluster::{Folder, in_time};

#[data(Default)]
struct Locks {
    /// The latest time that a leader has proposed, and that leader's term.
    now_ms: u64,
    term: u64,
    last_token: u64,
    held: BTreeMap<String, Lease>,
}

#[data]
struct Lease {
    token: u64,
    ttl_ms: u64,
    /// The first tick after the grant sets this, because `now_ms` may be old.
    ends_ms: Option<u64>,
}

#[data]
enum Command {
    Acquire {
        name: String,
        ttl_ms: u64,
    },
    Release {
        token: u64,
    },
    /// The leader has read its clock after the grants up to `last_token`.
    Tick {
        term: u64,
        now_ms: u64,
        last_token: u64,
    },
}

impl StateMachine for Locks {
    type Command = Command;
    /// The token of a granted lock.
    type Output = Option<u64>;
    type Snapshot = Locks;

    fn apply(&mut self, command: &Command) -> Option<u64> {
        match *command {
            Command::Acquire { ref name, ttl_ms } if !self.held.contains_key(name) => {
                self.last_token += 1;
                self.held.insert(name.clone(), Lease { token: self.last_token, ttl_ms, ends_ms: None });
                return Some(self.last_token);
            }
            Command::Release { token } => self.held.retain(|_, lease| lease.token != token),
            Command::Tick { term, now_ms, last_token } if term >= self.term => {
                self.term = term;
                self.now_ms = self.now_ms.max(now_ms);
                for lease in self.held.values_mut().filter(|lease| lease.token <= last_token) {
                    lease.ends_ms.get_or_insert(self.now_ms.saturating_add(lease.ttl_ms));
                }
                self.held.retain(|_, lease| lease.ends_ms.is_none_or(|end| end > self.now_ms));
            }
            Command::Acquire { .. } | Command::Tick { .. } => {}
        }
        None
    }

    fn is_read_only(_: &Command) -> bool {
        false
    }

    fn query(&self, _: &Command) -> Option<u64> {
        None
    }

    fn snapshot(&self) -> Locks {
        self.clone()
    }

    fn restore(snapshot: &Locks) -> Locks {
        snapshot.clone()
    }
}

impl Workload for Locks {
    const NAME: &'static str = "locks";

    const INVARIANTS: &'static [Invariant<Locks>] = &[("No lease outlives its end", |locks| {
        locks.held.values().all(|lease| lease.ends_ms.is_none_or(|end| end > locks.now_ms))
    })];

    fn draw(draws: &mut Draws) -> Command {
        let token = draws.below(20);
        match draws.below(3) {
            0 => Command::Acquire { name: draws.below(2).to_string(), ttl_ms: draws.below(50) },
            1 => Command::Release { token },
            _ => Command::Tick { term: draws.below(3), now_ms: draws.below(500), last_token: token },
        }
    }
}

type Cluster = Raft<Locks>;

async fn serve(id: u32) -> Result<(), Box<dyn Error>> {
    let (_node, replica) = EmbeddedNode::<Cluster>::new("cluster.toml", id).start_with_handle().await?;
    let client = Client::<Cluster>::connect("cluster.toml").await?;
    loop {
        let term = replica.elected().await?;
        tokio::select! {
            () = replica.deposed(term) => {}
            failure = expire_leases(&replica, &client, term) => failure?,
        }
    }
}

/// Returns when the next tick is needed. A lease without an end needs one at once.
fn next_tick_ms(locks: &Locks) -> Option<u64> {
    locks.held.values().map(|lease| lease.ends_ms.unwrap_or(0)).min()
}

async fn expire_leases(
    replica: &ReplicaHandle<Locks>,
    client: &Client<Cluster>,
    term: u64,
) -> Result<(), HandleError> {
    loop {
        let (due_ms, last_token) =
            replica.wait_for(|locks| Some((next_tick_ms(locks)?, locks.last_token))).await?;
        let now_ms = UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64;
        if now_ms < due_ms {
            let plan_changes = replica.wait_until(|locks| next_tick_ms(locks) != Some(due_ms));
            let _ = timeout(Duration::from_millis(due_ms - now_ms), plan_changes).await;
        } else if client.call(Command::Tick { term, now_ms, last_token }).await.is_ok() {
            // The answer may come before the handle has the tick. A failed tick is simply repeated.
            replica.wait_until(|locks| locks.now_ms >= now_ms).await?;
        }
    }
}

async fn acquire(
    replica: &ReplicaHandle<Locks>,
    client: &Client<Cluster>,
    name: &str,
) -> Result<u64, Box<dyn Error>> {
    loop {
        if let Some(token) = client.call(Command::Acquire { name: name.into(), ttl_ms: 500 }).await? {
            return Ok(token);
        }
        // The linearizable read brings the replica up to the grant that was in the way.
        replica.read(|_| ()).await?;
        replica.wait_until(|locks| !locks.held.contains_key(name)).await?;
    }
}

const SERVER_ID: &str = "LOCK_SERVER_ID";

/// The other test runs this one as a process.
#[tokio::test]
async fn server() {
    let Ok(id) = env::var(SERVER_ID) else { return };
    serve(id.parse().expect("it is a number")).await.expect("it runs until it is killed");
}

fn start(folder: &Folder, id: usize) -> Child {
    Program::test("locks::server").env(SERVER_ID, id.to_string()).current_dir(&folder.path).start()
}

/// The test's own node is a learner, so one of the three processes always leads.
#[tokio::test]
async fn a_lock_expires_although_each_node_is_killed() {
    let folder = Folder::new("locks", "locks", 3);
    let mut servers = [1, 2, 3].map(|id| Some(start(&folder, id)));
    let client = folder.client::<Cluster>().await;
    let lasting = || client.call(Command::Acquire { name: "lasting".into(), ttl_ms: u64::MAX });
    assert_eq!(lasting().await, Ok(Some(1)));

    folder.eventually_prints("admin status");
    folder.add_node(4);
    let learner = EmbeddedNode::<Cluster>::new(folder.config(), 4).join();
    let (_node, replica) = learner.start_with_handle().await.expect("it starts");
    let replica = replica.with_timeout(Duration::from_secs(60));
    folder.eventually_prints(&format!("admin members add 4 127.0.0.1:{} --learner", folder.port + 3));

    let door = async || in_time(acquire(&replica, &client, "door")).await.expect("it is granted");
    assert_eq!(door().await, 2);
    for (server, id) in servers.iter_mut().zip(1..) {
        *server = None;
        assert_eq!(door().await, 2 + id as u64);
        assert_eq!(lasting().await, Ok(None));
        *server = Some(start(&folder, id));
    }
}

#[test]
fn the_locks_keep_their_invariant_under_faults() {
    Sweep::new::<Cluster>().check(0..3);
}
