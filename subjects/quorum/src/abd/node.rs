//! One server: its state, and dispatch.
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, Data, Effects, Node, NodeId, Quorum, Stable};

use super::{AbdEvent, AbdMessage, Config, Disk, Record, Request, Running, View};

/// A server that keeps registers of `V`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Abd<V: Data> {
    pub(super) id: NodeId,
    pub(super) config: Config,
    pub(super) read_quorum: Quorum,
    pub(super) write_quorum: Quorum,
    pub(super) disk: Stable<Disk<V>>,
    /// A client has one call open, so its next call takes the place of this one.
    pub(super) running: BTreeMap<ClientId, Running<V>>,
}

/// A server has one timer for each running call, set to [`Config::retry`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// The call of this client still lacks answers.
    Again(ClientId),
}

impl<V: Data> Node for Abd<V> {
    type Config = Config;
    type Message = AbdMessage<V>;
    type Timer = Timer;
    type Request = Request<V>;
    /// The value that was read or written.
    type Response = Option<V>;
    type Event = AbdEvent;
    type Record = Record<V>;
    type Durable = Disk<V>;
    type View = View;

    /// A crash ends the calls that the server ran. Their clients try again.
    ///
    /// Spec: Abd!Restart
    fn boot(id: NodeId, config: &Config, disk: Disk<V>, _: &mut Effects<Self>) -> Self {
        let (read_quorum, write_quorum) = config.quorums().unwrap_or_else(|error| panic!("{error}"));
        assert!(read_quorum.has(id), "{id} must be a member of its own cluster");
        let config = config.clone();
        let disk = Stable::recovered(disk);
        Abd { id, config, read_quorum, write_quorum, disk, running: BTreeMap::new() }
    }

    fn on_message(&mut self, from: NodeId, message: &AbdMessage<V>, out: &mut Effects<Self>) {
        if from == self.id || !self.read_quorum.has(from) {
            return out.note(AbdEvent::IgnoredNonsense { from });
        }
        match message {
            AbdMessage::Query { call, key } => self.on_query(from, *call, *key, out),
            AbdMessage::Value { call, key, copy } => self.on_value(from, *call, *key, copy, out),
            AbdMessage::Store { call, key, copy } => self.on_store(from, *call, *key, copy, out),
            AbdMessage::Stored { call, key, tag } => self.on_stored(from, *call, *key, *tag, out),
        }
    }

    fn on_timer(&mut self, Timer::Again(client): Timer, out: &mut Effects<Self>) {
        self.ask(client, out);
    }

    fn on_request(&mut self, from: Caller, request: &Request<V>, out: &mut Effects<Self>) {
        self.begin(from, request, out);
    }

    fn view(&self) -> View {
        View { registers: self.disk.copies.len(), running: self.running.len() }
    }
}

/// The server's state, as tests and checkers read it.
impl<V: Data> Abd<V> {
    /// Returns the state that the server's records add up to.
    pub fn disk(&self) -> &Disk<V> {
        &self.disk
    }

    /// Returns the unanswered calls that this server runs, at most one for each client.
    pub fn running(&self) -> impl Iterator<Item = &Running<V>> {
        self.running.values()
    }

    /// Returns the quorum that ends the first phase of a call.
    pub fn read_quorum(&self) -> &Quorum {
        &self.read_quorum
    }
}
