//! Synod's servers with `Settings::new`: sessions, early sends, limits and snapshots are on.
//!
//! Each outstanding call needs a client with a session. With thousands of them, searching the sessions and
//! writing them into each snapshot take much of the time; raft-rs leaves that work to its user.
//!
//! An early send leaves without waiting for the sender's fsync. Time stands still here: a timer fires only if
//! its delay is zero, or if the benchmark fires it.
use std::{collections::VecDeque, hint::black_box};

use synod_protocol::{Caller, ClientId, Durable, Effect, Effects, Input, NodeId, Time};
use synod_raft::{Persistent, Server, Settings, Timer};

use super::{Cluster, Put, Table};

pub struct Servers {
    /// Each server with its storage, which holds a second copy of the log.
    servers: [(Server<Table>, Persistent<Put>); 3],
    queue: VecDeque<(NodeId, Input<Server<Table>>)>,
    out: Effects<Server<Table>>,
}

const LEADER: NodeId = NodeId(1);

impl Servers {
    fn step(&mut self, id: NodeId, input: &Input<Server<Table>>) {
        let (server, storage) = &mut self.servers[id.0 as usize - 1];
        self.out.step(Time::ZERO, server, input);
        for effect in self.out.drain() {
            match effect {
                Effect::Send(to, message) => self.queue.push_back((to, Input::Message(id, message))),
                Effect::Persist(record) => storage.apply(&record),
                Effect::Reply(_, answer) => _ = black_box(answer),
                Effect::SetTimer(timer, after) if after.end.is_zero() => {
                    self.queue.push_back((id, Input::Timer(timer)));
                }
                Effect::SetTimer(..) | Effect::CancelTimer(_) | Effect::Event(_) => {}
            }
        }
    }
}

impl Cluster for Servers {
    const NAME: &'static str = "synod";

    fn new(compacts: bool) -> Self {
        let ids = [1, 2, 3].map(NodeId);
        let mut settings = Settings::new(ids);
        settings.snapshot_after_bytes.take_if(|_| !compacts);
        let mut out = Effects::default();
        let servers =
            ids.map(|id| (out.boot(Time::ZERO, id, &settings, Persistent::default()), Persistent::default()));
        let mut cluster = Servers { servers, queue: VecDeque::new(), out };
        cluster.step(LEADER, &Input::Timer(Timer::Election));
        cluster.deliver(3);
        cluster
    }

    fn propose(&mut self, client: u32, number: u64, put: Put) {
        self.step(
            LEADER,
            &Input::Request(Caller { client: ClientId(client), number, via: LEADER }, put.into()),
        );
    }

    /// Delivers inputs until none is left. Only the first `up` servers receive theirs.
    fn deliver(&mut self, up: usize) {
        while let Some((to, input)) = self.queue.pop_front() {
            if to.0 as usize <= up {
                self.step(to, &input);
            }
        }
    }

    fn heartbeat(&mut self) {
        self.step(LEADER, &Input::Timer(Timer::Heartbeat));
    }

    fn table(&self, server: usize) -> &Table {
        self.servers[server].0.state_machine()
    }
}
