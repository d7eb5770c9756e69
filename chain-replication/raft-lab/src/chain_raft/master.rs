//! One of the masters: a server of Raft, whose replicated state is the configuration of the chain. The master
//! that leads listens to the servers of the chain, and proposes changes.
//!
//! A change takes effect when Raft has committed it. A server that asks whether its epoch is the latest is
//! answered by a read of the replicated state. Raft answers a read only after a majority has confirmed its
//! leader, so a master that was replaced confirms nothing.
//!
//! Chain servers send each message to every master, and the leader acts on it. To look for the leader, a
//! server would have to wait for a response that a deposed leader never sends. A new leader has not monitored
//! the servers before, so it waits a whole detection interval before it declares any dead.
//!
//! A server with an empty disk sends `Unnamed` to get a new disk number, by which the masters detect lost
//! data. That also needs a Raft read, so that no number is used twice.
use std::collections::BTreeMap;

use synod_chain_replication::{
    self as chain, Ask, Body, ChainEvent, ChainMessage, Change, Configuration, Configurations, Detector,
    Epoch, Master as _, Round,
};
use synod_kv::{Command, Store};
use synod_protocol::{Answer, Caller, ClientId, Effect, Effects, Node, NodeId, StateMachine as _, Time};
use synod_raft::{self as raft, Raft, RaftMessage};

use super::node::{ChainRaftNode, Config, Event, Message, Record, Timer};

/// A master, and what it remembers while it leads.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Master {
    id: NodeId,
    config: Config,
    raft: Raft<Configurations>,
    detector: Detector,
    /// How often this master has read the replicated state since it came up.
    reads: u64,
    /// The servers that have asked whether their epoch is the latest, each with the number of the read that
    /// will answer it, and its query.
    asked: BTreeMap<NodeId, (u64, Epoch, Round)>,
    /// Servers that ask for a name for their disk, with the number of the read that will return the previous
    /// name, and the reading of the server's clock.
    unnamed: BTreeMap<NodeId, (u64, Time)>,
    /// The last change that this master proposed, with the number of its call, and the configuration that it
    /// leads to unless another change is decided before.
    proposed: Option<(u64, Change, Configuration)>,
}

type RaftEffects = Effects<Raft<Configurations>>;

/// The client id under which a master reads the replicated state. Reads change nothing, so the state keeps no
/// call number for it.
const READER: ClientId = ClientId(0);

impl Master {
    pub(super) fn boot(
        id: NodeId,
        config: &Config,
        disk: raft::Persistent<Ask>,
        out: &mut Effects<ChainRaftNode>,
    ) -> Master {
        let raft = out.nest(
            |inner| Raft::boot(id, &config.masters, disk, inner),
            |effect, out| {
                forward_raft_effect(effect, out);
            },
        );
        out.set_timer(Timer::Chain(chain::Timer::Detect), config.detection());
        let config = config.clone();
        let detector = Detector::default();
        let asked = BTreeMap::new();
        let unnamed = BTreeMap::new();
        Master { id, config, raft, detector, reads: 0, asked, unnamed, proposed: None }
    }

    pub(super) fn raft(&self) -> &Raft<Configurations> {
        &self.raft
    }

    /// Returns the latest configuration that this master knows to be decided.
    pub(super) fn latest(&self) -> Configuration {
        self.decided().current.clone()
    }

    pub(super) fn is_alone(&self) -> bool {
        self.config.masters.members.len() == 1
    }

    pub(super) fn epoch(&self) -> Epoch {
        self.decided().current.epoch
    }

    /// Returns the server that a client should ask instead of a master.
    pub(super) fn whom_to_ask(&self, command: &Command) -> Option<NodeId> {
        let current = &self.decided().current;
        if !current.serves {
            return None;
        }
        if Store::is_read_only(command) { current.tail() } else { current.head() }
    }

    pub(super) fn on_raft(
        &mut self,
        from: NodeId,
        message: &RaftMessage<Ask>,
        out: &mut Effects<ChainRaftNode>,
    ) {
        self.run(out, |raft, out| raft.on_message(from, message, out));
    }

    pub(super) fn on_raft_timer(&mut self, timer: raft::Timer, out: &mut Effects<ChainRaftNode>) {
        self.run(out, |raft, out| raft.on_timer(timer, out));
    }

    pub(super) fn on_chain(
        &mut self,
        from: NodeId,
        ChainMessage { epoch, body }: &ChainMessage<Store>,
        out: &mut Effects<ChainRaftNode>,
    ) {
        let is_server = self.config.chain.servers.contains(&from);
        match body {
            Body::Heartbeat { unanswered } if is_server => self.on_heartbeat(from, *epoch, *unanswered, out),
            Body::Unnamed { clock } if is_server => self.on_unnamed(from, *clock, out),
            Body::Hello { disk } if is_server => self.on_hello(from, *disk, out),
            Body::Confirm { round } if is_server => self.confirm(from, *epoch, *round, out),
            Body::Joined if is_server => self.on_joined(*epoch, out),
            Body::Received { .. } if is_server => self.on_join_progress(*epoch),
            _ => out.note(Event::Chain(ChainEvent::IgnoredNonsense { from })),
        }
    }

    pub(super) fn on_detect(&mut self, out: &mut Effects<ChainRaftNode>) {
        out.set_timer(Timer::Chain(chain::Timer::Detect), self.config.detection());
        if self.epoch() == Epoch(0) {
            // The first decision is the chain that all nodes were configured with.
            let chain::Config { servers, least, .. } = self.config.chain.clone();
            return self.decide(Change::Begin { servers, least }, out);
        }
        self.look_for_failures(out);
    }

    /// Makes a call to the replicated state, of which this master is a client.
    fn ask(&mut self, client: ClientId, number: u64, ask: &Ask, out: &mut Effects<ChainRaftNode>) {
        let caller = Caller { client, number, via: self.id };
        self.run(out, |raft, out| raft.on_request(caller, ask, out));
    }

    /// Returns the number of the next read. A crash drops all pending reads, so their numbers may be reused.
    fn next_read(&mut self) -> u64 {
        self.reads += 1;
        self.reads
    }

    /// Returns the number of the next change, which is its log index. At most one entry is ever committed
    /// there. So no two changes take effect under one number, and later changes have larger numbers, even if
    /// a crash or another leader has truncated the log.
    fn next_change(&self) -> u64 {
        self.raft.log().last_index().next().0
    }

    /// Runs one step of the embedded Raft server, passes its effects on, and handles its responses to this
    /// master's own calls.
    fn run(
        &mut self,
        out: &mut Effects<ChainRaftNode>,
        step: impl FnOnce(&mut Raft<Configurations>, &mut RaftEffects),
    ) {
        let mut answers = Vec::new();
        let raft = &mut self.raft;
        out.nest(|inner| step(raft, inner), |effect, out| answers.extend(forward_raft_effect(effect, out)));

        for (caller, answer) in answers {
            match caller.client {
                READER => self.on_read(caller.number, answer, out),
                _ => self.on_change(caller.number, answer, out),
            }
        }

        if !self.raft.is_leader() {
            // Drop the leader's state. The servers repeat their requests, and a later leader collects its own
            // heartbeats.
            self.asked.clear();
            self.unnamed.clear();
            self.proposed = None;
            self.detector = Detector::default();
        }
    }

    /// Handles Raft's response to a read. If the read was not executed, this master no longer leads, and the
    /// servers will retry.
    fn on_read(&mut self, number: u64, answer: Answer<Configuration>, out: &mut Effects<ChainRaftNode>) {
        let asked = self.asked.iter().find(|(_, (read, ..))| *read == number).map(|(server, _)| *server);
        let question = asked.and_then(|server| Some((server, self.asked.remove(&server)?)));
        let unnamed = self.unnamed.extract_if(.., |_, (read, _)| *read == number).next();

        let Answer::Done(latest) = answer else { return };
        if let Some((server, (_, clock))) = unnamed {
            // The read has shown that this master's state is current, so it can send the server its next disk
            // number.
            self.name(server, clock, out);
        }
        if let Some((server, (_, epoch, round))) = question {
            if epoch != latest.epoch {
                return self.tell_latest(server, out);
            }
            out.note(Event::Chain(ChainEvent::Confirmed { epoch, server }));
            self.tell(server, ChainMessage { epoch, body: Body::Confirmed { round } }, out);
        }
    }

    /// Handles Raft's response to a change. Either it is decided, or this master no longer leads and will
    /// learn the outcome later.
    fn on_change(&mut self, number: u64, answer: Answer<Configuration>, out: &mut Effects<ChainRaftNode>) {
        // Announce the change only if it led to the expected configuration, because another change may have
        // been decided first.
        let change = self.proposed.take_if(|(call, ..)| *call == number);
        if let Some((_, change, next)) = change
            && let Answer::Done(latest) = answer
            && next == latest
        {
            change.announce(&latest, |event| out.note(Event::Chain(event)));
            for server in self.config.chain.servers.clone() {
                self.tell_latest(server, out);
            }
        }
    }
}

impl chain::Master<Store> for Master {
    type Out = Effects<ChainRaftNode>;

    fn decided(&self) -> &Configurations {
        self.raft.state_machine()
    }

    fn detector(&mut self) -> Option<&mut Detector> {
        self.raft.is_leader().then_some(&mut self.detector)
    }

    fn decide(&mut self, change: Change, out: &mut Effects<ChainRaftNode>) {
        if !self.raft.is_leader() {
            return;
        }
        let Some(next) = self.decided().after(&change) else { return };

        let number = self.next_change();
        self.proposed = Some((number, change.clone(), next));
        self.ask(ClientId(self.id.0), number, &Ask::Decide(change), out);
    }

    fn confirm(&mut self, server: NodeId, epoch: Epoch, round: Round, out: &mut Effects<ChainRaftNode>) {
        // A retransmitted request whose read is still pending starts no second read.
        let waits = self.asked.get(&server).is_some_and(|(_, _, of)| *of == round);
        if self.raft.is_leader() && !waits {
            let number = self.next_read();
            self.asked.insert(server, (number, epoch, round));
            self.ask(READER, number, &Ask::Latest, out);
        }
    }

    fn on_unnamed(&mut self, server: NodeId, clock: Time, out: &mut Effects<ChainRaftNode>) {
        let waits = self.unnamed.get(&server).is_some_and(|(_, asked_at)| *asked_at == clock);
        if self.raft.is_leader() && !waits {
            let number = self.next_read();
            self.unnamed.insert(server, (number, clock));
            self.ask(READER, number, &Ask::Latest, out);
        }
    }

    fn tell(&mut self, server: NodeId, message: ChainMessage<Store>, out: &mut Effects<ChainRaftNode>) {
        out.send(server, Message::Chain(message));
    }
}

/// Translates an effect of Raft. A reply is for the master itself, so it is returned with its call.
fn forward_raft_effect(
    effect: Effect<Raft<Configurations>>,
    out: &mut Effects<ChainRaftNode>,
) -> Option<(Caller, Answer<Configuration>)> {
    out.push_mapped(effect, Message::Raft, Timer::Raft, Record::Raft, Event::Raft)
}
