//! The ABD register (Attiya, Bar-Noy, Dolev 1995; many writers: Lynch, Shvartsman 1997).
//!
//! Every node holds a value and its tag. A write asks a majority for their tags and stores the value under a
//! greater one; a read asks a majority for the greatest tag and stores what it found at a majority before it
//! answers.
//!
//! Model-checking tests use it as their subject.
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use synod::node::Message;
use synod::{Promise, Simulated, protocol::*};
use synod_lab::{Draws, Op, Output};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Ask {
    Read,
    Write(i64),
}

/// Orders the writes. The writer's id breaks a tie.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Tag {
    seq: u64,
    writer: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Call(ClientId, u64);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Disk {
    tag: Tag,
    value: Option<i64>,
    /// The tag of each client's latest write: when it is asked again, it must not become a second write.
    chosen: BTreeMap<ClientId, (u64, Tag)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Record {
    Hold(Tag, Option<i64>),
    Chose(Call, Tag),
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Hold(tag, value) => (self.tag, self.value) = (*tag, *value),
            Record::Chose(Call(client, number), tag) => {
                self.chosen.insert(*client, (*number, *tag));
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub(crate) enum Msg {
    Query { call: Call },
    Holds { call: Call, tag: Tag, value: Option<i64> },
    Store { call: Call, tag: Tag, value: Option<i64> },
    Stored { call: Call, tag: Tag },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Resend;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Config {
    nodes: u32,
    /// The planted bug: a node forgets its value when it restarts.
    forgets: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Phase {
    Querying { heard: BTreeSet<NodeId>, tag: Tag, value: Option<i64> },
    Storing { heard: BTreeSet<NodeId>, tag: Tag, value: Option<i64> },
}

/// A call that this node carries out for a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Running {
    caller: Caller,
    ask: Ask,
    phase: Phase,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Server {
    id: NodeId,
    config: Config,
    disk: Stable<Disk>,
    running: BTreeMap<ClientId, Running>,
}

impl Server {
    fn everybody(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.config.nodes).map(NodeId)
    }

    /// Each client has one node that carries out its writes, so that a call that is tried again is not
    /// carried out by two.
    fn home(&self, client: ClientId) -> NodeId {
        NodeId(client.0 % self.config.nodes + 1)
    }

    /// Asks those who have not answered yet.
    fn send(&self, running: &Running, out: &mut Effects<Self>) {
        let call = Call(running.caller.client, running.caller.number);
        let (heard, message) = match &running.phase {
            Phase::Querying { heard, .. } => (heard, Msg::Query { call }),
            Phase::Storing { heard, tag, value } => (heard, Msg::Store { call, tag: *tag, value: *value }),
        };
        for node in self.everybody().filter(|node| !heard.contains(node)) {
            out.send(node, message.clone());
        }
        out.set_timer(Resend, Duration::from_millis(30)..Duration::from_millis(60));
    }

    fn start(&mut self, running: Running, out: &mut Effects<Self>) {
        self.send(&running, out);
        self.running.insert(running.caller.client, running);
    }

    fn store(&mut self, running: Running, tag: Tag, value: Option<i64>, out: &mut Effects<Self>) {
        self.start(Running { phase: Phase::Storing { heard: BTreeSet::new(), tag, value }, ..running }, out);
    }

    /// Continues a call after a majority has reported its tags.
    fn finish_query(&mut self, running: Running, newest: Tag, value: Option<i64>, out: &mut Effects<Self>) {
        match running.ask {
            Ask::Read => self.store(running, newest, value, out),
            Ask::Write(new) => {
                let tag = Tag { seq: newest.seq + 1, writer: running.caller.client.0 };
                self.disk.write(Record::Chose(Call(running.caller.client, running.caller.number), tag), out);
                self.store(running, tag, Some(new), out);
            }
        }
    }
}

impl Node for Server {
    type Config = Config;
    type Message = Msg;
    type Timer = Resend;
    type Request = Ask;
    type Response = Option<i64>;
    type Event = Never;
    type Record = Record;
    type Durable = Disk;
    type View = (Tag, Option<i64>);

    fn boot(id: NodeId, config: &Config, disk: Disk, _: &mut Effects<Self>) -> Self {
        let disk = if config.forgets { Disk { tag: Tag::default(), value: None, ..disk } } else { disk };
        Server { id, config: config.clone(), disk: Stable::recovered(disk), running: BTreeMap::new() }
    }

    fn on_request(&mut self, caller: Caller, ask: &Ask, out: &mut Effects<Self>) {
        let home = self.home(caller.client);
        if home != self.id {
            return out.redirect(caller, Some(home));
        }
        if let Some(running) = self.running.get_mut(&caller.client)
            && running.caller.number >= caller.number
        {
            return; // It is under way, and will be answered.
        }
        let phase = Phase::Querying { heard: BTreeSet::new(), tag: Tag::default(), value: None };
        let running = Running { caller, ask: ask.clone(), phase };
        match (ask, self.disk.chosen.get(&caller.client).copied()) {
            (Ask::Write(value), Some((number, tag))) if number == caller.number => {
                self.store(running, tag, Some(*value), out);
            }
            (Ask::Write(_), Some((number, _))) if number > caller.number => {}
            _ => self.start(running, out),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Effects<Self>) {
        let majority = majority(self.config.nodes as usize);
        match message {
            Msg::Query { call } => {
                out.send(from, Msg::Holds { call: *call, tag: self.disk.tag, value: self.disk.value });
            }
            Msg::Store { call, tag, value } => {
                if *tag > self.disk.tag {
                    self.disk.write(Record::Hold(*tag, *value), out);
                }
                out.send(from, Msg::Stored { call: *call, tag: *tag });
            }
            Msg::Holds { call: Call(client, number), tag, value } => {
                let Some(running) = self.running.get_mut(client).filter(|it| it.caller.number == *number)
                else {
                    return;
                };
                let Phase::Querying { heard, tag: newest, value: found } = &mut running.phase else { return };
                heard.insert(from);
                if tag > newest {
                    *newest = *tag;
                    *found = *value;
                }
                if heard.len() >= majority {
                    let newest = *newest;
                    let found = *found;
                    let running = self.running.remove(client).expect("it was there");
                    self.finish_query(running, newest, found, out);
                }
            }
            Msg::Stored { call: Call(client, number), tag } => {
                let Some(running) = self.running.get_mut(client).filter(|it| it.caller.number == *number)
                else {
                    return;
                };
                let Phase::Storing { heard, tag: stored, value } = &mut running.phase else { return };
                if tag != stored {
                    return;
                }
                heard.insert(from);
                if heard.len() >= majority {
                    out.reply(running.caller, *value);
                    self.running.remove(client);
                }
            }
        }
    }

    fn on_timer(&mut self, Resend: Resend, out: &mut Effects<Self>) {
        for running in self.running.values() {
            self.send(running, out);
        }
    }

    fn view(&self) -> (Tag, Option<i64>) {
        (self.disk.tag, self.disk.value)
    }
}

/// The register, with or without its bug.
pub(crate) struct Abd<const FORGETS: bool = false>;

impl<const FORGETS: bool> Algorithm for Abd<FORGETS> {
    type Node = Server;
    const NAME: &'static str = if FORGETS { "abd-forgets" } else { "abd" };

    fn config(nodes: u32) -> Config {
        Config { nodes, forgets: FORGETS }
    }
}

impl<const FORGETS: bool> Simulated for Abd<FORGETS> {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        if draws.chance(0.5) { Ask::Read } else { Ask::Write(i64::from(client.0) * 1_000 + nth as i64) }
    }

    fn promise() -> Promise<Server> {
        Promise::<Server>::linearizable(|ask, answer| match ask {
            Ask::Write(value) => (Op::Write((*value).into()), answer.map(|_| Output::Null)),
            Ask::Read => (Op::Read, answer.map(|value| value.map(Into::into).into())),
        })
    }

    /// No other node can take the place of a client's home.
    fn must_restart(_: NodeId) -> bool {
        true
    }

    fn pending_work(node: &Server) -> Option<String> {
        node.running.keys().next().map(|client| format!("the call of {client}"))
    }
}
