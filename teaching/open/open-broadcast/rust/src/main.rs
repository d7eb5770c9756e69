//! Broadcast through a hub, as in the solution for Python.
#[rustfmt::skip]
mod synod;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use synod::{Input, Io, Message};

const TICK_MS: u64 = 100;
/// A round trip takes up to this many ticks.
const RETRY_TICKS: u64 = 4;

/// The tick at which each value is to be sent next.
type Pending = BTreeMap<u64, u64>;

#[derive(Default)]
struct Node {
    seen: BTreeSet<u64>,
    relayed: BTreeSet<u64>,
    for_hub: Pending,
    owed: BTreeMap<String, Pending>,
    ticks: u64,
    hub: usize,
}

impl Node {
    fn init(&mut self, io: &Io, records: &[Value]) {
        self.owed =
            io.node_ids.iter().filter(|it| **it != io.id).map(|it| (it.clone(), Pending::new())).collect();
        // A node that crashed does not know who has its values, so it sends them all again.
        for (value, record) in records.iter().filter_map(|record| Some((record[0].as_u64()?, record))) {
            self.seen.insert(value);
            if record[1] == true {
                self.relay(value);
            }
        }
        io.set_timer("tick", TICK_MS, TICK_MS);
    }

    fn receive(&mut self, io: &Io, message: &Message) {
        let values = message.body["values"].as_array().into_iter().flatten().filter_map(Value::as_u64);
        match &*message.kind {
            "topology" => io.reply(message, json!({})),
            "read" => io.reply(message, json!({"messages": self.seen})),
            "broadcast" => {
                let value = message.body["message"].as_u64().expect("values are numbers");
                self.learn(io, value, true);
                self.for_hub.insert(value, self.ticks);
                send_due(io, &io.node_ids[self.hub], "relay", &mut self.for_hub, self.ticks);
                io.reply(message, json!({}));
            }
            kind @ ("relay" | "gossip") => {
                for value in values {
                    self.learn(io, value, kind == "relay");
                    if kind == "relay" {
                        self.relay(value);
                    }
                }
                io.reply(message, json!({"values": message.body["values"]}));
            }
            kind => {
                let pending = if kind == "relay_ok" {
                    Some(&mut self.for_hub)
                } else {
                    self.owed.get_mut(&message.src)
                };
                let pending = pending.expect("only peers acknowledge");
                for value in values {
                    pending.remove(&value);
                }
            }
        }
    }

    fn tick(&mut self, io: &Io) {
        self.ticks += 1;
        if self.for_hub.values().any(|due| *due <= self.ticks) {
            self.hub = (self.hub + 1) % io.node_ids.len();
            self.for_hub.values_mut().for_each(|due| *due = self.ticks);
            send_due(io, &io.node_ids[self.hub], "relay", &mut self.for_hub, self.ticks);
        }
        for (peer, owed) in &mut self.owed {
            send_due(io, peer, "gossip", owed, self.ticks);
        }
        io.set_timer("tick", TICK_MS, TICK_MS);
    }

    fn learn(&mut self, io: &Io, value: u64, is_responsible: bool) {
        if self.seen.insert(value) || is_responsible {
            io.record(json!([value, is_responsible]));
        }
    }

    fn relay(&mut self, value: u64) {
        if self.relayed.insert(value) {
            for owed in self.owed.values_mut() {
                owed.insert(value, self.ticks);
            }
        }
    }
}

fn send_due(io: &Io, peer: &str, kind: &str, pending: &mut Pending, ticks: u64) {
    let values: Vec<u64> =
        pending.iter().filter(|(_, due)| **due <= ticks).map(|(value, _)| *value).collect();
    if !values.is_empty() {
        io.send(peer, json!({"type": kind, "values": values}));
        pending.extend(values.iter().map(|value| (*value, ticks + RETRY_TICKS)));
    }
}

fn main() {
    let mut node = Node::default();
    synod::run(|io, input| match input {
        Input::Init(records) => node.init(io, &records),
        Input::Message(message) => node.receive(io, &message),
        Input::Timer(_) => node.tick(io),
    });
}
