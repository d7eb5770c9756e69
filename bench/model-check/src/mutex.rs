//! Mutual exclusion after Ricart and Agrawala (1981). Each rival asks once. No message is ever ignored, so
//! neither checker can skip a delivery.
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::{Handlers, Sender, Size};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Msg {
    /// A node tells itself to ask for the lock, so that it may do so at any time.
    Want,
    Request(u32),
    Reply,
    /// A node tells itself to release the lock.
    Leave,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Mutex {
    me: u32,
    nodes: u32,
    clock: u32,
    /// The timestamp of this node's open request.
    asked_at: Option<u32>,
    replies: BTreeSet<u32>,
    deferred: BTreeSet<u32>,
}

impl Mutex {
    fn holds_lock(&self) -> bool {
        self.replies.len() as u32 == self.nodes - 1
    }
}

impl Handlers for Mutex {
    type Message = Msg;

    fn start(me: u32, size: Size, send: Sender<'_, Msg>) -> Mutex {
        if me <= size.rivals {
            send(me, Msg::Want);
        }
        Mutex { me, nodes: size.nodes, ..Mutex::default() }
    }

    fn ignores(&self, _: &Msg) -> bool {
        false
    }

    fn handle(&mut self, from: u32, message: &Msg, send: Sender<'_, Msg>) {
        match *message {
            Msg::Want => {
                self.clock += 1;
                self.asked_at = Some(self.clock);
                for to in (1..=self.nodes).filter(|to| *to != self.me) {
                    send(to, Msg::Request(self.clock));
                }
            }
            Msg::Request(time) => {
                self.clock = self.clock.max(time);
                if self.asked_at.is_some_and(|own| (own, self.me) < (time, from)) {
                    self.deferred.insert(from);
                } else {
                    send(from, Msg::Reply);
                }
            }
            Msg::Reply => {
                self.replies.insert(from);
                if self.holds_lock() {
                    send(self.me, Msg::Leave);
                }
            }
            Msg::Leave => {
                self.asked_at = None;
                self.replies.clear();
                for to in std::mem::take(&mut self.deferred) {
                    send(to, Msg::Reply);
                }
            }
        }
    }

    fn is_safe<'a>(nodes: impl Iterator<Item = &'a Mutex>) -> bool {
        nodes.filter(|node| node.holds_lock()).count() <= 1
    }
}
