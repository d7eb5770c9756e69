//! A site: its state, the writes of its clients, and the dispatch of everything else.
use alloc::collections::BTreeMap;

use synod_protocol::{Caller, Effects, Node, NodeId, Stable};

use super::{
    Config, Database, Item, Key, Request, RumourEvent, RumourMessage, Timer, Update, Version, View,
    mongering::Interest,
};

/// One site of the replicated database.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Rumour {
    id: NodeId,
    pub(super) config: Config,
    pub(super) database: Stable<Database>,
    /// The keys whose items this site spreads as rumours.
    pub(super) hot: BTreeMap<Key, Interest>,
}

impl Rumour {
    /// Writes a value, or for `None` a tombstone (a death certificate). The record is durable before any
    /// message carries it, so no version is used twice.
    ///
    /// Spec: Rumour!Write
    fn write(&mut self, key: Key, value: Option<i64>, out: &mut Effects<Self>) {
        let number = self.database.get(key).map_or(0, |item| item.version.number).saturating_add(1);
        let update = Update { key, item: Item { version: Version { number, site: self.id }, value } };
        // The update is newer than the stored item, unless the version number has saturated. Only a forged
        // message can cause that.
        if self.database.lacks(&update) {
            out.note(RumourEvent::Wrote { update });
            self.database.write(update, out);
            self.hot.insert(key, Interest::FRESH);
        }
    }

    /// Picks one of the other sites, each with the same probability.
    pub(super) fn partner(&self, out: &mut Effects<Self>) -> Option<NodeId> {
        let others = self.config.sites.checked_sub(1).filter(|others| *others > 0)?;
        let pick = out.choose(others) + 1;
        Some(NodeId(if pick < self.id.0 { pick } else { pick + 1 }))
    }

    fn arm(&self, timer: Timer, out: &mut Effects<Self>) {
        let cycle = self.config.cycle;
        let every = self.config.anti_entropy_every;
        match timer {
            Timer::Cycle => out.set_timer(timer, cycle..cycle),
            Timer::AntiEntropy if every > 0 => out.set_timer(timer, cycle * every..cycle * every + cycle),
            Timer::AntiEntropy => {}
        }
    }

    /// Returns the settings that this node booted with.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns this site's replica, which may lag behind others.
    pub fn database(&self) -> &Database {
        &self.database
    }

    /// Returns whether the site spreads its item of this key.
    pub fn is_hot(&self, key: Key) -> bool {
        self.hot.contains_key(&key)
    }
}

impl Node for Rumour {
    type Config = Config;
    type Message = RumourMessage;
    type Timer = Timer;
    type Request = Request;
    type Response = Option<i64>;
    type Event = RumourEvent;
    type Record = Update;
    type Durable = Database;
    type View = View;

    /// Spec: Rumour!Restart
    fn boot(id: NodeId, config: &Config, database: Database, out: &mut Effects<Self>) -> Self {
        let database = Stable::recovered(database);
        let site = Rumour { id, config: config.clone(), database, hot: BTreeMap::new() };
        site.arm(Timer::Cycle, out);
        site.arm(Timer::AntiEntropy, out);
        site
    }

    fn on_message(&mut self, from: NodeId, message: &RumourMessage, out: &mut Effects<Self>) {
        if !(1..=self.config.sites).contains(&from.0) {
            return out.note(RumourEvent::Ignored { from });
        }
        match message {
            RumourMessage::Pull => self.tell(from, out),
            RumourMessage::Rumours(rumours) => self.on_rumours(from, rumours, out),
            RumourMessage::Feedback(feedback) => self.on_feedback(feedback),
            RumourMessage::Checksum(checksum) => self.on_checksum(from, *checksum, out),
            RumourMessage::Versions(versions) => self.on_versions(from, versions, out),
            RumourMessage::Missing { updates, wanted } => self.on_missing(from, updates, wanted, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Cycle => self.on_cycle(out),
            Timer::AntiEntropy => self.begin_anti_entropy(out),
        }
        self.arm(timer, out);
    }

    fn on_request(&mut self, from: Caller, request: &Request, out: &mut Effects<Self>) {
        let (Request::Write { key, .. } | Request::Delete { key } | Request::Read { key }) = *request;
        match *request {
            Request::Write { value, .. } => self.write(key, Some(value), out),
            Request::Delete { .. } => self.write(key, None, out),
            Request::Read { .. } => {}
        }
        out.reply(from, self.database.get(key).and_then(|item| item.value));
    }

    fn view(&self) -> View {
        View { items: self.database.items.len() as u64, hot: self.hot.len() as u64 }
    }
}
