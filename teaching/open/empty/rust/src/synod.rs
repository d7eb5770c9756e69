//! The protocol of Synod's stepped mode. Log to stderr, and use ordered maps, so that runs repeat.
#![allow(dead_code, reason = "a node need not use everything")]
use std::io::stdin;

use serde_json::{Value, json};

pub enum Input {
    /// The node starts, with the records that it wrote before.
    Init(Vec<Value>),
    Message(Message),
    /// The timer of this name expired.
    Timer(String),
}

pub struct Message {
    pub src: String,
    /// The `type` of the body.
    pub kind: String,
    pub body: Value,
}

#[derive(Default)]
pub struct Io {
    pub id: String,
    pub node_ids: Vec<String>,
    /// The virtual time, in milliseconds.
    pub now_ms: u64,
}

impl Io {
    pub fn send(&self, dest: &str, body: Value) {
        println!("{}", json!({"src": self.id, "dest": dest, "body": body}));
    }

    /// Answers a message. The reply's type is the request's with `_ok`, unless the body has a type.
    pub fn reply(&self, request: &Message, mut body: Value) {
        if body["type"].is_null() {
            body["type"] = format!("{}_ok", request.kind).into();
        }
        body["in_reply_to"] = request.body["msg_id"].clone();
        self.send(&request.src, body);
    }

    pub fn reply_error(&self, request: &Message, code: u32, text: &str) {
        self.reply(request, json!({"type": "error", "code": code, "text": text}));
    }

    /// Starts a timer that expires once, after a random delay in the range. This replaces a timer of the same
    /// name.
    pub fn set_timer(&self, name: &str, min_ms: u64, max_ms: u64) {
        self.send("synod", json!({"type": "set_timer", "name": name, "min_ms": min_ms, "max_ms": max_ms}));
    }

    pub fn cancel_timer(&self, name: &str) {
        self.send("synod", json!({"type": "cancel_timer", "name": name}));
    }

    /// Appends a value to the node's records. The value is durable before any message of this step leaves.
    pub fn record(&self, value: Value) {
        self.send("synod", json!({"type": "record", "value": value}));
    }

    /// Replaces all of the node's records by this one, atomically.
    pub fn snapshot(&self, value: Value) {
        self.send("synod", json!({"type": "snapshot", "value": value}));
    }
}

/// Handles inputs until stdin ends.
pub fn run(mut handle: impl FnMut(&Io, Input)) {
    let mut io = Io::default();
    println!("{}", json!({"dest": "synod", "body": {"type": "hello"}}));
    for line in stdin().lines().map_while(Result::ok) {
        let line: Value = serde_json::from_str(&line).expect("Synod sends JSON");
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
        let body = &line["body"];
        let message = Message { src: text(&line["src"]), kind: text(&body["type"]), body: body.clone() };
        io.now_ms = line["synod"]["now"].as_u64().expect("this node runs only in stepped mode") / 1_000_000;
        if message.src == "synod" {
            handle(&io, Input::Timer(text(&body["name"])));
        } else if message.kind == "init" {
            (io.id, io.node_ids) =
                (text(&body["node_id"]), list(&body["node_ids"]).iter().map(text).collect());
            handle(&io, Input::Init(list(&line["synod"]["records"])));
            io.reply(&message, json!({}));
        } else {
            handle(&io, Input::Message(message));
        }
        io.send("synod", json!({"type": "done"}));
    }
}
