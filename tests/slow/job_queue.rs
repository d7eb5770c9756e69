//! A state machine of one's own on `synod_raft::Server`, swept under all faults. Raft's README sends its
//! readers here.
//!
//! The sweep checks Raft's invariants, and the clients' history against a queue.
use std::{collections::VecDeque, time::Duration};

use serde::{Deserialize, Serialize};
use synod_lab::{
    ClientCall, DataType, Draws, Invariants, Op, Operation, Promise, Simulated, Tolerance,
    protocol::{Algorithm, ClientId, NodeId, StateMachine},
};
use synod_raft::{Denial, Request, Response, Server, Settings, Watch};

/// A queue of jobs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Jobs(VecDeque<i64>);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Command {
    Add(i64),
    Take,
}

impl StateMachine for Jobs {
    type Command = Command;
    type Output = Option<i64>;
    type Snapshot = VecDeque<i64>;

    fn apply(&mut self, command: &Command) -> Option<i64> {
        match command {
            Command::Add(job) => {
                self.0.push_back(*job);
                None
            }
            Command::Take => self.0.pop_front(),
        }
    }

    fn is_read_only(_: &Command) -> bool {
        false
    }

    fn query(&self, _: &Command) -> Option<i64> {
        unreachable!("no command is read-only")
    }

    fn snapshot(&self) -> VecDeque<i64> {
        self.0.clone()
    }

    fn restore(snapshot: &VecDeque<i64>) -> Self {
        Jobs(snapshot.clone())
    }
}

struct JobQueue;

impl Algorithm for JobQueue {
    type Node = Server<Jobs>;
    const NAME: &'static str = "jobs";

    /// A run has about a hundred calls. With the usual sizes and times it would take no snapshot, and no
    /// session would expire.
    fn config(nodes: u32) -> Settings {
        let mut settings = Settings::new((1..=nodes).map(NodeId));
        settings.snapshot_after_bytes = Some(100);
        settings.max_bytes_per_message = Some(100);
        settings.catch_up_timeout = Some(Duration::from_secs(1));
        settings.session_timeout = Some(Duration::from_secs(2));
        settings
    }
}

impl Simulated for JobQueue {
    /// A majority of the servers may lack a majority of the voters, so all are healed before calls have to
    /// succeed.
    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request<Command> {
        let mut servers = [1, 2, 3].map(NodeId).to_vec();
        draws.shuffle(&mut servers);
        match draws.below(20) {
            0 => Request::TransferLeadership(servers[0]),
            1 => Request::ChangeMembers { learners: servers.split_off(2), voters: servers },
            2..12 => Command::Add(i64::from(client.0) * 100_000 + nth as i64).into(),
            _ => Command::Take.into(),
        }
    }

    fn invariants() -> Box<dyn Invariants<Self::Node>> {
        Box::new(Watch::<Jobs>::default())
    }

    fn promise() -> Promise<Self::Node> {
        Promise::objects(DataType::Queue, operation)
    }

    fn takes_effect(response: &Response<Option<i64>>) -> bool {
        matches!(response, Response::Output(_))
    }

    fn ends_session(response: &Response<Option<i64>>) -> bool {
        matches!(response, Response::Denied(Denial::SessionExpired { .. }))
    }
}

/// A call that was denied stays without an answer, because an earlier try of it may have taken effect.
fn operation(call: &ClientCall<Server<Jobs>>) -> Option<Operation> {
    let op = match &call.request {
        Request::Command(Command::Add(job)) => Op::Enq((*job).into()),
        Request::Command(Command::Take) => Op::Deq,
        _ => return None,
    };
    let operation = Operation::called(call.client.0.into(), call.called.0, op);
    Some(match &call.returned {
        Some((at, Response::Output(job))) => operation.returned(at.0, job.map(Into::into).into()),
        _ => operation,
    })
}

#[test]
fn the_queue_survives_faults() {
    synod::sweep::<JobQueue>(0..60);
}
