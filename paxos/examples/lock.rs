//! Replicates a lock with Multi-Paxos, and shows that it keeps its holder when the leader crashes:
//! `cargo run -p synod-paxos --example lock`.
//!
//! The network is a queue, and `main` fires the timers, so every run is the same.
//!
//! A real lock also needs an expiry, or a client that crashes holds it for ever. It then needs fencing tokens
//! too, because a holder may act after its lock has expired.
use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};
use synod_paxos::multi::{Config, MultiPaxos, Response, Timer};
use synod_paxos::{Answer, Caller, ClientId, Effect, Effects, Input, NodeId, StateMachine, Time};

const ANNA: ClientId = ClientId(1);
const BEN: ClientId = ClientId(2);

fn main() {
    let [n1, n2, n3] = [1, 2, 3].map(NodeId);
    let config = Config::new([n1, n2, n3]);
    let mut cluster = Cluster::default();
    for id in [n1, n2, n3] {
        cluster.servers.insert(id, Effects::default().boot(Time::ZERO, id, &config, Default::default()));
    }

    cluster.run(n1, Input::Timer(Timer::Election));
    assert_eq!(cluster.call(n1, ANNA, 1, Command::Acquire(ANNA)), Some(ANNA));

    // A server that still hears its leader promises no one else, so both must time out before n2 can win.
    println!("{n1} crashes");
    cluster.servers.remove(&n1);
    cluster.run(n2, Input::Timer(Timer::LeaderContact));
    cluster.run(n3, Input::Timer(Timer::LeaderContact));
    cluster.run(n2, Input::Timer(Timer::Election));

    // The promises have told n2 of the votes for Anna's command, so Ben must wait for her.
    assert_eq!(cluster.call(n2, BEN, 1, Command::Acquire(BEN)), Some(ANNA));
    assert_eq!(cluster.call(n2, ANNA, 2, Command::Release(ANNA)), None);
    assert_eq!(cluster.call(n2, BEN, 2, Command::Acquire(BEN)), Some(BEN));

    // A follower executes a slot when the leader's next message says that it is chosen.
    cluster.run(n2, Input::Timer(Timer::Heartbeat));
    for (id, server) in &cluster.servers {
        assert_eq!(server.state_machine().holder, Some(BEN), "{id} must know the holder");
    }
}

#[derive(Default)]
struct Cluster {
    servers: BTreeMap<NodeId, MultiPaxos<Lock>>,
    responses: BTreeMap<Caller, Response<Holder>>,
}

impl Cluster {
    /// Returns who holds the lock after the command. A client numbers its calls, so a retry counts once.
    fn call(&mut self, via: NodeId, client: ClientId, number: u64, command: Command) -> Holder {
        let caller = Caller { client, number, via };
        self.run(via, Input::Request(caller, command.into()));

        let Some(Response::Output(holder)) = self.responses.remove(&caller) else {
            panic!("{via} must lead a quorum");
        };
        println!("{via} executes {command:?}, and the holder is {holder:?}");
        holder
    }

    /// Gives one input to a server, and then delivers messages until none is left.
    fn run(&mut self, first: NodeId, input: Input<MultiPaxos<Lock>>) {
        let mut network = VecDeque::from([(first, input)]);
        let mut effects = Effects::default();
        while let Some((id, input)) = network.pop_front() {
            // A message to a crashed server is lost.
            let Some(server) = self.servers.get_mut(&id) else { continue };
            effects.step(Time::ZERO, server, &input);

            for effect in effects.drain() {
                match effect {
                    Effect::Send(to, message) => network.push_back((to, Input::Message(id, message))),
                    Effect::Reply(to, Answer::Done(response)) => _ = self.responses.insert(to, response),
                    // No server restarts here. One that may restart must sync each record before it sends.
                    _ => {}
                }
            }
        }
    }
}

/// The replicated application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Lock {
    holder: Holder,
}

type Holder = Option<ClientId>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Command {
    Acquire(ClientId),
    Release(ClientId),
}

impl StateMachine for Lock {
    type Command = Command;
    type Output = Holder;
    type Snapshot = Holder;

    fn apply(&mut self, command: &Command) -> Holder {
        match *command {
            Command::Acquire(client) if self.holder.is_none() => self.holder = Some(client),
            Command::Release(client) if self.holder == Some(client) => self.holder = None,
            _ => {}
        }
        self.holder
    }
    fn is_read_only(_: &Command) -> bool {
        false
    }
    fn query(&self, _: &Command) -> Holder {
        self.holder
    }
    fn snapshot(&self) -> Holder {
        self.holder
    }
    fn restore(holder: &Holder) -> Lock {
        Lock { holder: *holder }
    }
}

#[test]
fn the_lock_keeps_its_holder() {
    main();
}
