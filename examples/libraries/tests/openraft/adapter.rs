//! The adapter of openraft. Each input becomes a task, and a flush runs all tasks until they wait.
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};

use futures::channel::oneshot;
use openraft::{
    AsyncRuntime, Config, EmptyNode, Raft, RaftNetwork, RaftNetworkFactory, Snapshot, SnapshotPolicy, Vote,
    error::{Fatal, NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError},
    network::RPCOption,
    raft::{AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use synod::library::{Boot, Io, Library, Log};

use crate::{
    executor::{Executor, Runtime},
    storage::{Entries, Meta, Storage, Types},
};

#[derive(Serialize, Deserialize)]
enum Message {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<u64>),
    Snapshot(Vote<u64>, Meta, Entries),
    Answer(Vec<u8>),
}

/// The output of tasks, which waits for the next flush.
#[derive(Default)]
struct Outbox {
    /// Each message has its receiver and the id of its call.
    messages: Vec<(u64, u64, Message)>,
    /// The confirmed reads: the simulator's ticket that identifies each, and the index that must be applied
    /// before it is answered.
    reads: Vec<(Vec<u8>, u64)>,
    last_call: u64,
    /// The tasks that wait for an answer, by the id of their call.
    calls: BTreeMap<u64, oneshot::Sender<Vec<u8>>>,
}

pub struct Node {
    raft: Raft<Types>,
    executor: Executor,
    storage: Storage,
    outbox: Arc<Mutex<Outbox>>,
}

pub fn boot(boot: &Boot) -> Node {
    let config = Config {
        heartbeat_interval: 90,
        election_timeout_min: 200,
        election_timeout_max: 400,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(boot.setting("snapshot_every")),
        max_in_snapshot_log_to_keep: 2,
        max_payload_entries: boot.setting("max_payload_entries"),
        ..Config::default()
    };
    // The ids of calls differ between restarts (`life`), so that no old answer fits a new call.
    let outbox = Arc::new(Mutex::new(Outbox { last_call: boot.life << 32, ..Outbox::default() }));
    // This `Peer` only serves as the factory of connections, so its receiver 0 is never used.
    let (storage, network) = (Storage::recovered(&boot.disk), Peer(0, outbox.clone()));
    let raft = Raft::new(boot.id, Arc::new(config), network, storage.clone(), storage.clone());
    let (mut executor, (started, mut start)) = (Executor::new(boot.seed), oneshot::channel());
    let members: BTreeSet<u64> = (1..=boot.nodes).collect();
    executor.spawn(async move {
        let raft = raft.await.unwrap();
        let _ = started.send(raft.clone());
        // A node that has voted or has a log refuses this.
        let _ = raft.initialize(members).await;
    });
    executor.run(Duration::ZERO);
    Node { raft: start.try_recv().unwrap().expect("the start waits for nothing"), executor, storage, outbox }
}

impl Library for Node {
    fn receive(&mut self, from: u64, message: &[u8], _: &mut Io) {
        let (raft, outbox) = (self.raft.clone(), self.outbox.clone());
        let (call, message): (u64, Message) = postcard::from_bytes(message).unwrap();
        self.executor.spawn(async move {
            let answer = match message {
                Message::Append(request) => {
                    postcard::to_vec(&raft.append_entries(request).await.unwrap())
                }
                Message::Vote(request) => postcard::to_vec(&raft.vote(request).await.unwrap()),
                Message::Snapshot(vote, meta, entries) => {
                    let snapshot = Snapshot { meta, snapshot: Box::new(entries) };
                    postcard::to_vec(&raft.install_full_snapshot(vote, snapshot).await.unwrap())
                }
                Message::Answer(answer) => {
                    let caller = outbox.lock().unwrap().calls.remove(&call);
                    return drop(caller.map(|caller| caller.send(answer)));
                }
            };
            outbox.lock().unwrap().messages.push((from, call, Message::Answer(answer.unwrap())));
        });
    }

    /// The executor reads the time in the flush that follows.
    fn tick(&mut self, _: &mut Io) {}

    fn flush(&mut self, io: &mut Io) {
        self.executor.run(io.elapsed());
        let outbox = &mut *self.outbox.lock().unwrap();
        for (to, call, message) in outbox.messages.drain(..) {
            let kind = match message {
                Message::Append(_) => "Append",
                Message::Vote(_) => "Vote",
                Message::Snapshot(..) => "Snapshot",
                Message::Answer(_) => "Answer",
            };
            io.send(to, kind, postcard::to_vec(&(call, message)).unwrap());
        }
        outbox.reads.drain(..).for_each(|(ticket, index)| io.may_read(&ticket, index));
        for entry in &self.storage.state().applied[io.applied() as usize..] {
            io.apply(io.applied() + 1, entry);
        }
    }
}

impl Log for Node {
    fn propose(&mut self, entry: Vec<u8>, _: &mut Io) {
        let raft = self.raft.clone();
        self.executor.spawn(async move { drop(raft.client_write(entry.into()).await) });
    }

    fn read(&mut self, ticket: &[u8], _: &mut Io) -> bool {
        let (raft, outbox, ticket) = (self.raft.clone(), self.outbox.clone(), ticket.to_vec());
        self.executor.spawn(async move {
            if let Ok((Some(id), _)) = raft.get_read_log_id().await {
                // openraft counts entries from 0.
                outbox.lock().unwrap().reads.push((ticket, id.index + 1));
            }
        });
        true
    }

    fn leads(&self) -> bool {
        self.raft.metrics().borrow().state.is_leader()
    }
}

/// A connection: the id of the receiving node, and the sender's outbox.
struct Peer(u64, Arc<Mutex<Outbox>>);

impl Peer {
    /// Waits for ever if the request or its answer is lost. openraft has its own timeouts for all calls but
    /// snapshots.
    async fn call<A: DeserializeOwned>(&self, request: Message) -> A {
        let (answered, answer) = oneshot::channel();
        {
            let Outbox { messages, last_call, calls, .. } = &mut *self.1.lock().unwrap();
            *last_call += 1;
            calls.retain(|_, caller| !caller.is_canceled());
            calls.insert(*last_call, answered);
            messages.push((self.0, *last_call, request));
        }
        postcard::from_bytes(&answer.await.unwrap()).unwrap()
    }
}

impl RaftNetworkFactory<Types> for Peer {
    type Network = Peer;
    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Peer {
        Peer(target, self.1.clone())
    }
}

type Answer<T> = Result<T, RPCError<u64, EmptyNode, RaftError<u64>>>;

/// No call reports `Unreachable`: openraft's backoff then uses a `tokio::select!` that draws from a generator
/// which cannot be seeded.
impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Answer<AppendEntriesResponse<u64>> {
        Ok(self.call(Message::Append(request)).await)
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Answer<VoteResponse<u64>> {
        Ok(self.call(Message::Vote(request)).await)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote<u64>,
        snapshot: Snapshot<Types>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<u64>, StreamingError<Types, Fatal<u64>>> {
        let call = self.call(Message::Snapshot(vote, snapshot.meta, *snapshot.snapshot));
        let answer = Runtime::timeout(option.hard_ttl(), call).await;
        answer.map_err(|late| NetworkError::new(&std::io::Error::other(late)).into())
    }
}
