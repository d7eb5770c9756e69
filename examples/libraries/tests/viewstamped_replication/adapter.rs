//! Runs the crate viewstamped-replication in Synod's simulator.
//!
//! The library numbers its replicas from 0. It stores nothing, and the sweeps crash no node, so its recovery
//! is not tested.
use serde::{Serialize, de::DeserializeOwned};
use synod::library::{Boot, Io, Library, Log};
use viewstamped_replication::{Configuration, Replica, Request};

use crate::replica::{History, Mailbox, Message, handle};

/// A backup is idle after this many ticks without a message of its primary. A primary is idle in each tick.
const VIEW_TIMEOUT_TICKS: u64 = 4;

/// The library hands back messages that it wants to see again. The adapter keeps this many, and loses the
/// rest as a network may.
const MAX_REQUEUED: usize = 2;

pub struct Node {
    replica: Replica<History>,
    mailbox: Mailbox,
    peers: Vec<u64>,
    silent_ticks: u64,
    /// The latest view that this replica has started as its primary. The library does not show whether a view
    /// change is complete.
    started_view: u64,
    /// Whether the adapter withholds requests during a view change.
    waits_for_view: bool,
}

pub fn boot(boot: &Boot) -> Node {
    assert_eq!(boot.life, 0, "the adapter cannot restart a replica");
    let replica =
        Replica::new(Configuration::from(boot.nodes as usize), boot.id as usize - 1, History::default());
    Node {
        replica,
        mailbox: Mailbox::default(),
        peers: boot.peers(),
        silent_ticks: 0,
        started_view: 0,
        waits_for_view: boot.is_on("wait_for_view"),
    }
}

impl Library for Node {
    fn receive(&mut self, from: u64, bytes: &[u8], _: &mut Io) {
        let view = self.replica.view();
        let requeued: Vec<_> = self.mailbox.drain_inbound().rev().take(MAX_REQUEUED).rev().collect();
        for message in [decode(bytes)].into_iter().chain(requeued) {
            handle(&mut self.replica, message, &mut self.mailbox);
        }
        if view != self.replica.view() || from as usize - 1 == self.replica.configuration() % view {
            self.silent_ticks = 0;
        }
    }

    fn tick(&mut self, _: &mut Io) {
        self.silent_ticks += 1;
        if self.replica.is_primary() || self.silent_ticks >= VIEW_TIMEOUT_TICKS {
            self.silent_ticks = 0;
            self.replica.idle(&mut self.mailbox);
        } else {
            // A backup does not answer a repeated `Prepare`, so only this makes up for a lost `PrepareOk`.
            self.replica.resend_pending(&mut self.mailbox);
        }
    }

    fn flush(&mut self, io: &mut Io) {
        for message in self.mailbox.drain_broadcast() {
            if let Message::StartView(it) = &message {
                self.started_view = convert::<u128>(it.view) as u64;
            }
            let (kind, bytes) = encode(&message);
            self.peers.iter().for_each(|to| io.send(*to, kind, &bytes));
        }
        for envelope in self.mailbox.drain_send() {
            let to = match envelope.payload {
                // The library draws this peer from the system's generator, so the adapter draws it again.
                Message::GetState(_) => self.peers[io.random() as usize % self.peers.len()],
                _ => envelope.destination as u64 + 1,
            };
            let (kind, bytes) = encode(&envelope.payload);
            io.send(to, kind, bytes);
        }
        // Synod answers a client when its entry is applied.
        self.mailbox.drain_replies().for_each(drop);
        for entry in &self.replica.checkpoint().state[io.applied() as usize..] {
            io.apply(io.applied() + 1, entry.as_bytes());
        }
    }
}

impl Log for Node {
    /// Synod's store recognises repeated calls, so each proposal is the first request of a new client. A
    /// retry keeps its client only while the replica has made no progress, so that the log of a stuck replica
    /// does not grow.
    fn propose(&mut self, entry: Vec<u8>, io: &mut Io) {
        if self.replica.is_backup() || (self.waits_for_view && self.term() != Some(self.started_view)) {
            return io.redirect(io.call(), None);
        }
        let parts = [io.call().client.into(), io.call().number, self.term().unwrap(), io.applied()];
        let client = convert(parts.into_iter().fold(0, |all, part| all << 32 | u128::from(part)));
        let id = convert(1_u128);
        let request = Request { payload: String::from_utf8(entry).unwrap(), client, id };
        self.replica.handle_request(request, &mut self.mailbox);
    }

    fn leads(&self) -> bool {
        self.replica.is_primary()
    }

    fn term(&self) -> Option<u64> {
        Some(convert::<u128>(self.replica.view()) as u64)
    }
}

/// Converts between a number and one of the library's wrappers around it, whose fields are private.
fn convert<T: DeserializeOwned>(value: impl Serialize) -> T {
    postcard::from_bytes(&postcard::to_vec(&value).unwrap()).unwrap()
}

/// Each kind of message is serialisable, but their enum is not. A message travels as the name of its kind and
/// its fields.
macro_rules! codec {
    ($($kind:ident),*) => {
        fn encode(message: &Message) -> (&'static str, Vec<u8>) {
            match message {
                $(Message::$kind(it) => (stringify!($kind), postcard::to_vec(&(stringify!($kind), it)).unwrap()),)*
            }
        }

        pub fn decode(bytes: &[u8]) -> Message {
            match postcard::take_from_bytes::<&str>(bytes).unwrap() {
                $((stringify!($kind), fields) => Message::$kind(postcard::from_bytes(fields).unwrap()),)*
                (kind, _) => unreachable!("no node sends {kind}"),
            }
        }
    };
}

codec!(
    Prepare,
    PrepareOk,
    Commit,
    GetState,
    NewState,
    StartViewChange,
    DoViewChange,
    StartView,
    Recovery,
    RecoveryResponse
);
