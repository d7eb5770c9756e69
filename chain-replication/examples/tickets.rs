//! Issues ticket numbers from a chain, without a gap or a repeat, while its tail crashes and joins again:
//! `cargo run -p synod-chain-replication --example tickets`.
//!
//! The disks are values, the network is a queue and the clock is a counter, so every run is the same.
//!
//! No disk is lost here. A harness that may boot a server on a new, empty disk must say so with
//! `Effects::set_disk`. It must also drop the timers of a crashed node, which here expire while it is down.
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_chain_replication::{
    Answer, Caller, Chain, ClientId, Config, Durable, Effect, Effects, Input, NodeId, Persistent,
    StateMachine, Time, Timer,
};

const SERVERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const MASTER: NodeId = NodeId(4);

fn main() {
    let [head, middle, tail] = SERVERS;
    let mut cluster = Cluster::default();
    for id in [head, middle, tail, MASTER] {
        cluster.boot(id);
    }
    cluster.take_ticket(1);

    // The next call has no answer until the master misses the tail's heartbeats, and shortens the chain.
    println!("{tail} crashes");
    cluster.nodes.remove(&tail);
    cluster.take_ticket(2);
    assert_eq!(cluster.nodes[&MASTER].configuration().chain, [head, middle]);

    // The master has excluded the old tail, so it gets the state from the new one before it counts again.
    println!("{tail} restarts");
    cluster.boot(tail);
    cluster.take_ticket(3);

    assert_eq!(cluster.tickets, BTreeMap::from([(1, 101), (2, 102), (3, 103)]));
    assert_eq!(cluster.nodes[&MASTER].configuration().chain, SERVERS);
    for id in SERVERS {
        assert_eq!(cluster.nodes[&id].state_machine().issued, 3, "{id} must have each update once");
    }
}

#[derive(Default)]
struct Cluster {
    nodes: BTreeMap<NodeId, Chain<Dispenser>>,
    disks: BTreeMap<NodeId, Persistent<Dispenser>>,
    inputs: VecDeque<(NodeId, Input<Chain<Dispenser>>)>,
    deadlines: BTreeMap<(NodeId, Timer), Time>,
    now: Time,
    /// The ticket that the client got for each call number.
    tickets: BTreeMap<u64, u64>,
}

impl Cluster {
    fn boot(&mut self, id: NodeId) {
        let disk = self.disks.entry(id).or_default().clone();
        let mut out = Effects::default();
        self.nodes.insert(id, out.boot(self.now, id, &Config::new(SERVERS, MASTER), disk));
        self.perform(id, out);
    }

    /// Repeats one call for a second. The chain knows a retry by its `number`, and issues only one ticket.
    fn take_ticket(&mut self, number: u64) {
        let caller = Caller { client: ClientId(1), number, via: SERVERS[0] };
        for _ in 0..100 {
            self.inputs.push_back((caller.via, Input::Request(caller, ())));
            self.pass(Duration::from_millis(10));
        }

        let length = self.nodes[&MASTER].configuration().chain.len();
        println!("call {number} got ticket {}, and the chain has {length} servers", self.tickets[&number]);
    }

    /// Handles all messages and due timers, one at a time, because a step may cancel a timer.
    fn pass(&mut self, time: Duration) {
        self.now = self.now.after(time);
        while let Some((id, input)) = self.inputs.pop_front().or_else(|| self.take_due_timer()) {
            if let Some(node) = self.nodes.get_mut(&id) {
                let mut out = Effects::default();
                out.step(self.now, node, &input);
                self.perform(id, out);
            }
        }
    }

    fn take_due_timer(&mut self) -> Option<(NodeId, Input<Chain<Dispenser>>)> {
        let ((id, timer), _) = self.deadlines.extract_if(.., |_, due| *due <= self.now).next()?;
        Some((id, Input::Timer(timer)))
    }

    /// Keeps the order of the effects, so that a record is on the disk before a message relies on it.
    fn perform(&mut self, id: NodeId, mut out: Effects<Chain<Dispenser>>) {
        for effect in out.drain() {
            match effect {
                Effect::Persist(record) => self.disks.entry(id).or_default().apply(&record),
                Effect::Send(to, message) => self.inputs.push_back((to, Input::Message(id, message))),
                Effect::Reply(call, Answer::Done(ticket)) => _ = self.tickets.insert(call.number, ticket),
                Effect::SetTimer(timer, delay) => {
                    self.deadlines.insert((id, timer), self.now.after(delay.start));
                }
                Effect::CancelTimer(timer) => _ = self.deadlines.remove(&(id, timer)),
                Effect::Reply(..) | Effect::Event(_) => {}
            }
        }
    }
}

/// The replicated application: each command takes the next ticket, from 101 on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Dispenser {
    issued: u64,
}

impl StateMachine for Dispenser {
    type Command = ();
    type Output = u64;
    type Snapshot = u64;

    fn apply(&mut self, (): &()) -> u64 {
        self.issued += 1;
        self.query(&())
    }
    fn is_read_only((): &()) -> bool {
        false
    }
    fn query(&self, (): &()) -> u64 {
        100 + self.issued
    }
    fn snapshot(&self) -> u64 {
        self.issued
    }
    fn restore(issued: &u64) -> Dispenser {
        Dispenser { issued: *issued }
    }
}

#[test]
fn each_call_gets_one_ticket() {
    main();
}
