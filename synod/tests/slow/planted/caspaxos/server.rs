//! A node of CASPaxos. Its proposer reaches its own acceptor by messages, like any other.
use synod::prelude::*;

use super::types::{
    Ask, Ballot, Body, Config, Msg, Phase, Record, Register, Reply, Report, State, Timer, View,
};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Server {
    id: NodeId,
    config: Config,
    disk: u64,
    state: State,
    pub(crate) rejoined: bool,
    /// The highest round that this node has used or heard of. Its next ballot exceeds it.
    highest_round: u64,
    phase: Phase,
    ballot: Ballot,
    /// The number of rounds begun since the last commit, which lengthens the timeouts.
    attempts: u32,
    waiting: BTreeMap<ClientId, Call>,
    promises: BTreeMap<NodeId, (Ballot, Register)>,
    proposal: Register,
    accepts: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Call {
    caller: Caller,
    ask: Ask,
    /// Whether an acceptor has refused a proposal with this call. Only the bug `refused-call-repeated` sets
    /// it.
    is_refused: bool,
}

type Out = Effects<Server>;
const MS: Duration = Duration::from_millis(1);

impl Server {
    // The proposer.

    fn begin(&mut self, out: &mut Out) {
        self.highest_round += 1;
        let round = self.highest_round;
        // A ballot must never carry two proposals, so the round reaches the disk before any message leaves.
        if !self.bug("ballot-reused") {
            self.write(Record::Round(round), out);
        }
        out.note(Report::Began { round });
        self.ballot = Ballot { round, node: self.id.0, disk: self.disk };
        self.phase = Phase::Preparing;
        self.promises.clear();
        self.accepts.clear();
        self.broadcast(&Body::Prepare, out);
        let timeout = 100 * MS * (1 << self.attempts.min(3));
        out.set_timer(Timer::Retry, timeout..2 * timeout);
        self.attempts += 1;
    }

    fn propose(&mut self, out: &mut Out) {
        let newest = self.promises.values().max_by_key(|(accepted, _)| *accepted);
        self.proposal = newest.expect("a majority has promised").1.clone();
        for call in self.waiting.values() {
            // Another proposer may have adopted a refused proposal, so only the register knows whether a call
            // took effect.
            let is_repeated = call.is_refused && self.proposal.reply_to(call.caller).is_some();
            if !self.proposal.has_seen(call.caller) || is_repeated {
                self.proposal.execute(call.caller, call.ask);
            }
        }
        // Even a read needs the second phase, because the newest register may be on a minority only.
        let only_reads = !self.is_recovering() && self.waiting.values().all(|call| call.ask == Ask::Get);
        if only_reads && self.bug("read-skips-accept") {
            return self.commit(out);
        }
        self.phase = Phase::Accepting;
        self.broadcast(&Body::Accept { register: self.proposal.clone() }, out);
    }

    fn commit(&mut self, out: &mut Out) {
        out.note(Report::Committed { round: self.ballot.round });
        if self.is_recovering() {
            self.recover(out);
        }
        self.waiting.retain(|_, call| {
            if let Some(reply) = self.proposal.reply_to(call.caller) {
                out.reply(call.caller, reply);
            }
            !self.proposal.has_seen(call.caller)
        });
        self.attempts = 0;
        self.phase = Phase::Idle;
        out.cancel_timer(Timer::Retry);
        if !self.waiting.is_empty() {
            self.begin(out);
        }
    }

    /// Waits for a random time, so that rival proposers stop interrupting each other.
    fn back_off(&mut self, out: &mut Out) {
        out.note(Report::Refused { round: self.ballot.round });
        if self.phase == Phase::Accepting && self.bug("refused-call-repeated") {
            for call in self.waiting.values_mut() {
                call.is_refused = self.proposal.has_seen(call.caller);
            }
        }
        self.phase = Phase::BackingOff;
        out.set_timer(Timer::Retry, 5 * MS..20 * MS * (1 << self.attempts.min(5)));
    }

    // The acceptor.

    fn on_prepare(&mut self, ballot: Ballot, out: &mut Out) -> Body {
        let State { promised, mut accepted, .. } = self.state;
        if self.bug("one-ballot") && accepted != Ballot::default() {
            accepted = promised;
        }
        if ballot > promised {
            self.write(Record::Promise(ballot), out);
        }
        Body::Promise { accepted, register: self.state.register.clone() }
    }

    fn on_accept(&mut self, ballot: Ballot, register: Register, out: &mut Out) -> Body {
        // This acceptor may have missed the prepare. Without a promise, an older proposal could replace this
        // one.
        if ballot > self.state.promised && !self.bug("accept-without-promise") {
            self.write(Record::Promise(ballot), out);
        }
        self.write(Record::Accept(ballot, register), out);
        Body::Accepted
    }

    // Recovery from a lost disk.

    fn is_recovering(&self) -> bool {
        self.disk > 0 && !self.state.recovered
    }

    /// Adopts the round that a majority of the other nodes has just completed. Each of them has recorded the
    /// new disk. So a majority that includes a vote of the old disk either voted before this round, or has a
    /// member that reveals the loss.
    fn recover(&mut self, out: &mut Out) {
        out.note(Report::Recovered { round: self.ballot.round });
        self.write(Record::Promise(self.ballot), out);
        self.write(Record::Accept(self.ballot, self.proposal.clone()), out);
        self.write(Record::Recovered, out);
        self.send(self.id, self.ballot, Body::Stored, out);
    }

    /// Merges crash vectors, and discards the votes of lost disks.
    fn merge(&mut self, crash_vector: &BTreeMap<NodeId, u64>, out: &mut Out) {
        for (node, disk) in crash_vector {
            if self.state.crash_vector.get(node) < Some(disk) {
                self.write(Record::Disk(*node, *disk), out);
                self.promises.remove(node);
                self.accepts.remove(node);
            }
        }
    }

    // Helpers.

    fn bug(&self, name: &str) -> bool {
        self.config.bug == name
    }

    fn quorum(&self) -> usize {
        majority(self.config.nodes as usize)
    }

    fn write(&mut self, record: Record, out: &mut Out) {
        self.state.apply(&record);
        out.persist(record);
    }

    fn send(&self, to: NodeId, ballot: Ballot, body: Body, out: &mut Out) {
        out.send(to, Msg { ballot, crash_vector: self.state.crash_vector.clone(), body });
    }

    fn broadcast(&self, body: &Body, out: &mut Out) {
        for to in (1..=self.config.nodes).map(NodeId) {
            self.send(to, self.ballot, body.clone(), out);
        }
    }
}

impl Node for Server {
    type Config = Config;
    type Message = Msg;
    type Timer = Timer;
    type Request = Ask;
    type Response = Reply;
    type Event = Report;
    type Record = Record;
    type Durable = State;
    type View = View;

    fn boot(id: NodeId, config: &Config, mut state: State, out: &mut Out) -> Self {
        let disk = out.disk();
        // This bug keeps only the accepted proposal across a restart.
        if config.bug == "promise-forgotten" {
            state.promised = state.accepted;
        }
        let mut me = Server {
            id,
            config: config.clone(),
            disk,
            rejoined: disk == 0 || state.recovered,
            highest_round: state.round,
            state,
            phase: Phase::Idle,
            ballot: Ballot::default(),
            attempts: 0,
            waiting: BTreeMap::new(),
            promises: BTreeMap::new(),
            proposal: Register::default(),
            accepts: BTreeSet::new(),
        };
        if me.is_recovering() {
            if !me.bug("lost-disk-vote-counted") {
                me.write(Record::Disk(id, disk), out);
            }
            me.begin(out);
        }
        me
    }

    fn on_request(&mut self, caller: Caller, ask: &Ask, out: &mut Out) {
        let call = Call { caller, ask: *ask, is_refused: false };
        match self.waiting.get(&caller.client) {
            Some(known) if known.caller.number >= caller.number => {}
            _ => drop(self.waiting.insert(caller.client, call)),
        }
        if self.phase == Phase::Idle {
            self.begin(out);
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Out) {
        let Msg { ballot, ref crash_vector, ref body } = *message;
        self.merge(crash_vector, out);
        // The sender has lost its disk since it sent this.
        if crash_vector.get(&from) < self.state.crash_vector.get(&from) {
            return;
        }
        self.highest_round = self.highest_round.max(ballot.round);
        let is_current = ballot == self.ballot;
        match body {
            Body::Prepare | Body::Accept { .. } if self.is_recovering() => {}
            Body::Prepare | Body::Accept { .. } if ballot < self.state.promised => {
                self.send(from, ballot, Body::Conflict { promised: self.state.promised }, out);
            }
            Body::Prepare => {
                let reply = self.on_prepare(ballot, out);
                self.send(from, ballot, reply, out);
            }
            Body::Accept { register } => {
                let reply = self.on_accept(ballot, register.clone(), out);
                self.send(from, ballot, reply, out);
            }
            Body::Promise { accepted, register }
                if self.phase == Phase::Preparing && (is_current || self.bug("old-promise-counted")) =>
            {
                self.promises.insert(from, (*accepted, register.clone()));
                if self.promises.len() >= self.quorum() {
                    self.propose(out);
                }
            }
            Body::Accepted if self.phase == Phase::Accepting && is_current => {
                self.accepts.insert(from);
                if self.accepts.len() >= self.quorum() {
                    self.commit(out);
                }
            }
            Body::Conflict { promised } => {
                self.highest_round = self.highest_round.max(promised.round);
                if is_current && matches!(self.phase, Phase::Preparing | Phase::Accepting) {
                    self.back_off(out);
                }
            }
            Body::Stored => self.rejoined |= ballot.disk == self.disk,
            Body::Promise { .. } | Body::Accepted => {}
        }
    }

    fn on_timer(&mut self, Timer::Retry: Timer, out: &mut Out) {
        self.begin(out);
    }

    fn view(&self) -> View {
        View {
            phase: self.phase,
            recovering: self.is_recovering(),
            round: self.ballot.round,
            promised: self.state.promised.round,
            accepted: self.state.accepted.round,
        }
    }
}
