//! Decides at which address a node reaches each peer. There are three sources, and each can be outdated:
//!
//! 1. The config file is all that a new node has. Nobody may have edited it since the peer joined or moved.
//! 2. The replicated members are outdated on a node whose log lags.
//! 3. A peer announces its own address when it connects. So a lagging node can answer a leader that joined
//!    while it was down.
//!
//! The node therefore tries them in turn. A wrong address does no harm, because a node refuses a stream that
//! is meant for another. But a node that is being added is *pinned* to the address that the operator gave, or
//! another process could catch up in its place.
//!
//! A `routes` entry in the config overrides all three sources.
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Weak},
    time::{Duration, Instant},
};

use synod_protocol::{NodeId, deployment::Report};

use crate::Config;

/// A connected peer repeats its address every ten seconds, so one that is silent for this long has gone.
const ANNOUNCEMENT_LASTS: Duration = Duration::from_secs(30);

#[derive(Clone)]
pub(super) struct Addresses {
    file: Config,
    /// The members' addresses according to the replicated log.
    pub(super) replicated: Vec<(NodeId, String)>,
    /// The addresses that peers have announced, each with the time of its latest announcement. If two
    /// processes announce one id, the earlier one comes first, so that the later one does not displace it.
    announced: Vec<(NodeId, String, Instant)>,
    /// The fixed addresses of nodes that are being added. A pin lasts while an operator's request to add the
    /// node holds the `Arc` behind this `Weak`, or while that membership change is pending.
    pinned: BTreeMap<NodeId, (String, Weak<()>)>,
    /// The address that is in use for a peer, if the node has had to try more than one.
    chosen: BTreeMap<NodeId, String>,
}

impl Addresses {
    pub(super) fn new(file: Config) -> Addresses {
        Addresses {
            file,
            replicated: Vec::new(),
            announced: Vec::new(),
            pinned: BTreeMap::new(),
            chosen: BTreeMap::new(),
        }
    }

    pub(super) fn file(&self) -> &Config {
        &self.file
    }

    /// An address that the operator has just edited is tried first.
    pub(super) fn set_file(&mut self, file: Config) {
        self.chosen.retain(|peer, _| file.member(*peer) == self.file.member(*peer));
        self.file = file;
    }

    pub(super) fn announce(&mut self, peer: NodeId, address: &str, now: Instant) {
        match self.announced.iter_mut().find(|(node, known, _)| *node == peer && known == address) {
            Some((_, _, at)) => *at = now,
            None => self.announced.push((peer, address.to_owned(), now)),
        }
    }

    pub(super) fn pin_of(&self, peer: NodeId) -> Option<&String> {
        self.pinned.get(&peer).map(|(address, _)| address)
    }

    pub(super) fn has_pins(&self) -> bool {
        !self.pinned.is_empty()
    }

    /// Makes this the only address to try for the peer. Returns the token that keeps the pin alive, which all
    /// callers for this peer share.
    pub(super) fn pin(&mut self, peer: NodeId, address: &str) -> Arc<()> {
        let token = self.pinned.get(&peer).and_then(|(_, token)| token.upgrade()).unwrap_or_default();
        self.pinned.insert(peer, (address.to_owned(), Arc::downgrade(&token)));
        self.chosen.insert(peer, address.to_owned());
        token
    }

    /// Removes each pin whose token was dropped, unless the algorithm reports an unfinished membership change
    /// with that address.
    pub(super) fn unpin_unless_pending(&mut self, report: &Report) {
        let is_pending = |peer: &NodeId, address: &String| {
            report.pending.is_some() && report.addresses.contains(&(*peer, address.clone()))
        };
        self.pinned.retain(|peer, (address, token)| token.strong_count() > 0 || is_pending(peer, address));
    }

    pub(super) fn expire(&mut self, now: Instant) {
        self.announced.retain(|(_, _, at)| now < *at + ANNOUNCEMENT_LASTS);
    }

    /// Moves on to the peer's next address, after a connection to this one has failed.
    pub(super) fn note_failure(&mut self, peer: NodeId, failed: &str) {
        let candidates = self.candidates(peer);
        if let Some(at) = candidates.iter().position(|it| *it == failed) {
            self.chosen.insert(peer, candidates[(at + 1) % candidates.len()].clone());
        }
    }

    fn candidates(&self, peer: NodeId) -> Vec<&String> {
        if let Some(address) = self.pin_of(peer) {
            return vec![address];
        }
        let in_file = self.file.member(peer).map(|node| &node.address);
        let replicated = self.replicated.iter().filter(|(node, _)| *node == peer).map(|(_, address)| address);
        let announced =
            self.announced.iter().filter(|(node, ..)| *node == peer).map(|(_, address, _)| address);
        let mut seen = BTreeSet::new();
        in_file.into_iter().chain(replicated).chain(announced).filter(|it| seen.insert(*it)).collect()
    }

    /// Returns the config with every node that a source names, each at the address to use now.
    pub(super) fn merged(&self) -> Config {
        let mut config = self.file.clone();
        let announced = self.announced.iter().map(|(node, ..)| node);
        for peer in self.replicated.iter().map(|(node, _)| node).chain(announced).chain(self.pinned.keys()) {
            let candidates = self.candidates(*peer);
            let chosen = self.chosen.get(peer).filter(|chosen| candidates.contains(chosen));
            config.set_address(*peer, chosen.unwrap_or(candidates[0]).clone());
        }
        config
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(address: &str) -> Config {
        let text = format!("name = 'a'\n[[node]]\nid = 2\naddress = '{address}'");
        Config::parse(&text, "cluster.toml".as_ref()).expect("it is a config")
    }

    #[test]
    fn the_sources_are_tried_in_turn_and_an_edited_file_first() {
        let peer = NodeId(2);
        let mut addresses = Addresses::new(file("localhost:1"));
        addresses.replicated = vec![(peer, "localhost:2".into()), (peer, "localhost:2".into())];
        addresses.announce(peer, "localhost:3", Instant::now());
        for expected in ["localhost:1", "localhost:2", "localhost:3", "localhost:1"] {
            assert_eq!(addresses.merged().nodes[0].address, expected);
            addresses.note_failure(peer, expected);
        }
        addresses.set_file(file("localhost:4"));
        assert_eq!(addresses.merged().nodes[0].address, "localhost:4");
    }

    #[test]
    fn a_silent_node_is_forgotten_unless_it_is_a_member() {
        let now = Instant::now();
        let mut addresses = Addresses::new(file("localhost:2"));
        addresses.replicated = vec![(NodeId(1), "localhost:1".into())];
        addresses.announce(NodeId(7), "localhost:7", now);
        assert_eq!(addresses.merged().last_id(), 7);
        addresses.expire(now + ANNOUNCEMENT_LASTS);
        assert_eq!(Vec::from_iter(addresses.merged().nodes.iter().map(|node| node.id.0)), [1, 2]);
    }
}
