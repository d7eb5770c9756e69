//! Repeats lost messages. Deviation: the paper assumes links that lose nothing.
//!
//! Each node periodically sends `Has`, with the number up to which it has delivered all broadcasts of each
//! sender. It accepts the next `config.window` numbers of that sender, and ignores broadcasts beyond them.
use alloc::collections::BTreeMap;

use synod_protocol::{Data, Effects, NodeId};

use super::{Bracha, BrachaMessage, Name, Timer};

impl<V: Data> Bracha<V> {
    pub(super) fn set_timer(&self, out: &mut Effects<Self>) {
        let interval = self.config.resend_interval;
        out.set_timer(Timer::Resend, interval..interval.saturating_mul(2));
    }

    /// Repeats this node's messages for the broadcasts in the other node's windows. Delivered broadcasts
    /// count too, because the other node may still need the vote.
    pub(super) fn on_has(&mut self, from: NodeId, done: &BTreeMap<NodeId, u64>, out: &mut Effects<Self>) {
        for sender in (1..=self.config.nodes).map(NodeId) {
            let done = done.get(&sender).copied().unwrap_or(0);
            self.hear_of(Name { sender, number: done });
            let is_open = |(name, _): &(Name, &V)| name.number - done <= self.config.window;
            for (name, value) in self.log.echoed.after(sender, done).take_while(is_open) {
                if sender == self.id {
                    out.send(from, BrachaMessage::Send { number: name.number, value: value.clone() });
                }
                out.send(from, BrachaMessage::Echo { name, value: value.clone() });
            }
            for (name, value) in self.log.ready.after(sender, done).take_while(is_open) {
                out.send(from, BrachaMessage::Ready { name, value: value.clone() });
            }
        }
    }

    /// Remembers that another node has come as far as this broadcast.
    pub(super) fn hear_of(&mut self, name: Name) {
        if self.config.has(name.sender) {
            let claimed = self.claimed.entry(name.sender).or_default();
            *claimed = name.number.max(*claimed);
        }
    }

    /// Asks for the next window at once, if a delivery has ended one and another node is ahead. A node that
    /// waited for its timer would get one window in each interval, and could stay behind for ever.
    pub(super) fn catch_up(&self, sender: NodeId, done_before: u64, out: &mut Effects<Self>) {
        let done = self.done(sender);
        let window = self.config.window;
        if done / window > done_before / window
            && self.claimed.get(&sender).is_some_and(|claimed| *claimed > done)
        {
            self.tell_others(&BrachaMessage::Has(self.log.done.clone()), out);
        }
    }

    pub(super) fn done(&self, sender: NodeId) -> u64 {
        self.log.done.get(&sender).copied().unwrap_or(0)
    }

    /// Returns whether this node takes part in a broadcast yet. A message that comes too early is repeated
    /// later.
    pub(super) fn is_in_window(&self, name: Name) -> bool {
        (1..=self.done(name.sender).saturating_add(self.config.window)).contains(&name.number)
    }
}
