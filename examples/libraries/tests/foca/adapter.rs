//! The adapter of Foca, which implements SWIM.
//!
//! Synod's simulator calls `receive` and `tick` with inputs, and then `flush` to collect the outputs.
use std::{num::NonZero, time::Duration};

use foca::{AccumulatingRuntime, Config, Foca, Identity, NoCustomBroadcast, PostcardCodec, Timer};
use rand::{SeedableRng, rngs::SmallRng};
use synod::library::{Boot, Io, Library, Membership};

/// The node's number, its incarnation (`Boot::life`, which changes at each restart), and how often this
/// incarnation was declared down.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, serde::Serialize, serde::Deserialize)]
struct Id(u64, u64, u64);

impl Identity for Id {
    type Addr = u64;
    fn renew(&self) -> Option<Id> {
        Some(Id(self.0, self.1, self.2 + 1))
    }
    fn addr(&self) -> u64 {
        self.0
    }
    fn win_addr_conflict(&self, other: &Id) -> bool {
        self > other
    }
}

pub struct Node {
    foca: Foca<Id, PostcardCodec, SmallRng, NoCustomBroadcast>,
    runtime: AccumulatingRuntime<Id>,
    timers: Vec<(Duration, Timer<Id>)>,
    peers: Vec<u64>,
}

pub fn boot(boot: &Boot) -> Node {
    let config = Config::new_lan(NonZero::new(boot.nodes as u32).unwrap());
    let foca =
        Foca::new(Id(boot.id, boot.life, 0), config, SmallRng::seed_from_u64(boot.seed), PostcardCodec);
    Node { foca, runtime: AccumulatingRuntime::new(), timers: Vec::new(), peers: boot.peers() }
}

impl Library for Node {
    fn receive(&mut self, _: u64, message: &[u8], _: &mut Io) {
        let _ = self.foca.handle_data(message, &mut self.runtime);
    }
    fn tick(&mut self, io: &mut Io) {
        for (_, timer) in self.timers.extract_if(.., |(deadline, _)| *deadline <= io.elapsed()) {
            let _ = self.foca.handle_timer(timer, &mut self.runtime);
        }
        // Foca leaves it to its user to find unknown nodes. This tries a random address in every fourth tick.
        let peer = self.peers.get(io.random() as usize % (4 * self.peers.len()));
        if let Some(&peer) = peer.filter(|peer| !self.members().contains(peer)) {
            self.foca.announce(Id(peer, 0, 0), &mut self.runtime).unwrap();
        }
    }
    fn flush(&mut self, io: &mut Io) {
        while let Some((to, message)) = self.runtime.to_send() {
            io.send(to.0, "Swim", message);
        }
        while let Some((after, timer)) = self.runtime.to_schedule() {
            self.timers.push((io.elapsed() + after, timer));
        }
        while self.runtime.to_notify().is_some() {}
    }
}

impl Membership for Node {
    fn members(&self) -> Vec<u64> {
        self.foca.iter_members().map(|member| member.id().0).collect()
    }
}
