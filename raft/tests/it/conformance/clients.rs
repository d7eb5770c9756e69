//! Clients that try each call until it is answered, and the history of what they saw.
use std::collections::VecDeque;

use synod_kv::{Command, Output, Value, operation};
use synod_linearizability::{History, Options, Verdict, check};
use synod_protocol::{Answer, Caller, ClientId, Time};
use synod_raft::Response;

use super::world::{EventKey, Scheduled, World};
use crate::{
    cluster::{get, n},
    extensions::servers::{ClientAnswer, put_text},
};

const RETRY_MS: u64 = 100;

#[derive(Default)]
pub(super) struct Client {
    /// The client reaches only the servers of this side. With `None` it reaches all.
    pub(super) side: Option<u32>,
    /// The pause between an answer and the next call.
    pub(super) pause_ms: u64,
    pub(super) script: VecDeque<Command>,
    /// After its script, the client makes random calls on this many keys.
    keys: Option<u64>,
    pub(super) calls: Vec<Call>,
    /// The server that answered last gets the first try of the next call.
    server: Option<u32>,
    /// The key of this client's next attempt in the event queue.
    alarm: EventKey,
}

pub(super) struct Call {
    command: Command,
    called: u64,
    pub(super) returned: Option<(u64, Output)>,
}

impl Client {
    fn is_waiting(&self) -> bool {
        self.calls.last().is_some_and(|call| call.returned.is_none())
    }

    pub(super) fn is_done(&self) -> bool {
        !self.is_waiting() && self.script.is_empty()
    }
}

/// An append of a text that no other call has.
pub(super) fn append(key: u64, client: usize, number: usize) -> Command {
    Command::Append { key, text: format!("{client}.{number} ") }
}

/// What scripts do with clients.
impl World {
    /// Adds a client that reaches one side of a partition, or all servers with `None`.
    pub(super) fn add_client(&mut self, side: Option<u32>, script: Vec<Command>) -> usize {
        self.clients.push(Client { side, script: script.into(), ..Client::default() });
        let client = self.clients.len() - 1;
        self.wake(client, 0);
        client
    }

    /// Adds clients that get, put and append until `finish` is called.
    pub(super) fn add_busy_clients(&mut self, clients: usize, keys: u64, pause_ms: u64) {
        for _ in 0..clients {
            let client = self.add_client(None, Vec::new());
            self.clients[client].keys = Some(keys);
            self.clients[client].pause_ms = pause_ms;
        }
    }

    /// Waits until all scripts are through and no call is open.
    #[track_caller]
    pub(super) fn finish(&mut self, within_ms: u64) {
        for client in &mut self.clients {
            client.keys = None;
        }
        assert!(
            self.run_until(within_ms, &|world| world.clients.iter().all(Client::is_done)),
            "a client still waits"
        );
    }

    /// Lets a new client on side 0 make one call.
    #[track_caller]
    pub(super) fn call(&mut self, command: Command) -> Output {
        let client = self.add_client(Some(0), vec![command]);
        assert!(self.run_until(5000, &|world| world.clients[client].is_done()), "the call is not answered");
        self.output(client).clone()
    }

    pub(super) fn output(&self, client: usize) -> &Output {
        &self.clients[client].calls.last().and_then(|call| call.returned.as_ref()).expect("it was answered").1
    }

    /// Lets this many clients make this many appends each, to key 1.
    pub(super) fn add_appenders(&mut self, clients: usize, appends: usize) {
        for client in self.clients.len()..self.clients.len() + clients {
            self.add_client(None, (0..appends).map(|number| append(1, client, number)).collect());
        }
    }

    /// Waits for all clients, and checks that key 1 holds this many appends. The linearizability checker
    /// verifies their order.
    #[track_caller]
    pub(super) fn check_appends(&mut self, appends: usize) {
        self.finish(30_000);
        let Output::Value(Some(Value::Text(text))) = self.call(get(1)) else { panic!("key 1 holds no text") };
        assert_eq!(text.split_whitespace().count(), appends);
    }

    /// How long each answered call took.
    pub(super) fn waits(&self) -> impl Iterator<Item = u64> {
        self.clients
            .iter()
            .flat_map(|client| &client.calls)
            .filter_map(|call| Some(call.returned.as_ref()?.0 - call.called))
    }

    pub(super) fn check_history(&self) {
        let mut operations = Vec::new();
        for (client, id) in self.clients.iter().zip(0..) {
            for call in &client.calls {
                // Times are doubled, so that a call sorts after the responses of the same millisecond. Its
                // request cannot arrive before them.
                let returned = call.returned.as_ref().map(|(at, output)| (Time(2 * at), output));
                operations.push(operation(ClientId(id), &call.command, Time(2 * call.called + 1), returned));
            }
        }
        check_linearizable(operations);
    }
}

pub(super) fn check_linearizable(operations: Vec<synod_linearizability::Operation>) {
    let verdict = check(&History::new(operations).expect("a client has one call open"), &Options::default());
    assert!(matches!(verdict, Verdict::Linearizable { .. }), "{verdict:?}");
}

/// What clients do by themselves.
impl World {
    /// Schedules the client's next attempt, in place of the one that was planned.
    pub(super) fn wake(&mut self, client: usize, after_ms: u64) {
        self.event_queue.remove(&self.clients[client].alarm);
        self.clients[client].alarm = self.plan(after_ms, Scheduled::Client(client));
    }

    /// Sends the open call, or else the next one. Without an answer, the client asks all servers.
    pub(super) fn try_call(&mut self, id: usize) {
        if !self.clients[id].is_waiting() {
            let Some(command) = self.clients[id].script.pop_front().or_else(|| self.random_command(id))
            else {
                return;
            };
            self.clients[id].calls.push(Call { command, called: self.now, returned: None });
        }

        let client = &mut self.clients[id];
        let number = client.calls.len() as u64;
        let command = client.calls[client.calls.len() - 1].command.clone();
        for via in client.server.take().map_or(self.all(), |server| vec![server]) {
            let caller = Caller { client: ClientId(id as u32), number, via: n(via) };
            let is_reply = false;
            self.transmit(is_reply, Scheduled::Request(caller, command.clone()));
        }
        self.wake(id, RETRY_MS);
    }

    fn random_command(&mut self, id: usize) -> Option<Command> {
        let key = 1 + self.rng.below(self.clients[id].keys?);
        let number = self.clients[id].calls.len();
        Some(match self.rng.below(5) {
            0 => put_text(key, format!("{id}.{number} ")),
            1 | 2 => append(key, id, number),
            _ => get(key),
        })
    }

    fn is_linked(&self, caller: Caller) -> bool {
        let client = self.clients.get(caller.client.0 as usize);
        client.is_some_and(|client| client.side.is_none_or(|side| side == self.sides[&caller.via.0]))
    }

    pub(super) fn on_request(&mut self, caller: Caller, command: Command) {
        if self.is_linked(caller) && self.servers.is_up(caller.via.0) {
            self.servers.call(caller.via.0, caller.client.0, caller.number, command.into());
        }
    }

    pub(super) fn on_answer(&mut self, caller: Caller, response: ClientAnswer) {
        let id = caller.client.0 as usize;
        if !self.is_linked(caller) || self.clients[id].calls[caller.number as usize - 1].returned.is_some() {
            return;
        }

        let client = &mut self.clients[id];
        match response {
            Answer::Done(Response::Output(output)) => {
                client.calls[caller.number as usize - 1].returned = Some((self.now, output));
                client.server = Some(caller.via.0);
                self.wake(id, self.clients[id].pause_ms);
            }
            Answer::Done(other) => panic!("a command was answered with: {other}"),
            Answer::Elsewhere(_) => {}
        }
    }
}
