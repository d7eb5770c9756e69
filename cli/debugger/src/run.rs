//! A cluster under the debugger's clock, which turns commands into actions.
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use synod_film::FilmBuilder;
use synod_lab_core::{
    Counterexample, Subject,
    counterexample::actions::{Line, time_of},
    stage::{live, typed_request},
};
use synod_protocol::{ClientId, NodeId, Place};
use synod_simulator::{Draws, Fault, Site, untimed::Address};

use crate::{
    MAX_ACTIONS,
    clock::{Clock, Event, Packet},
    command::Command,
};

/// `step` and `round` stop after this many events, because an idle cluster sends heartbeats forever.
const MAX_AT_ONCE: usize = 400;

/// The microseconds between the calls of the workload.
const CALL_PERIOD: u64 = 150_000;
/// The workload pauses while its last call is unanswered, but for at most this many periods.
const MAX_PAUSED_PERIODS: u64 = 6;

/// A call follows this many redirects, because nodes may point at each other forever.
const MAX_REDIRECTS: u32 = 20;

/// A page's clock cannot count further than this many microseconds.
const MAX_TIME: u64 = 1 << 52;

/// The property that is violated when the calls of clients make no history that a checker can check. That is
/// no fault of the algorithm.
pub(crate) const NO_HISTORY: &str = "Clients call in order";

const NOT_NOW: &str = "this cannot happen now";

pub(crate) struct Run {
    pub subject: &'static Subject,
    pub nodes: u32,
    pub cluster: Box<dyn live::Cluster>,
    pub film_builder: FilmBuilder,
    pub clock: Clock,
    pub actions: Vec<Line>,
    /// The links that are cut, each with the smaller id first.
    pub cuts: BTreeSet<(NodeId, NodeId)>,
    /// The steps after which the set of fully partitioned nodes changed, each with the new set.
    pub cut_off: Vec<(u64, Vec<NodeId>)>,
    /// The steps that dropped a message on a cut link.
    pub dropped_at_cuts: Vec<u64>,
    /// The faults so far that no step shows, and the nodes that have crashed.
    pub faults: BTreeSet<Fault>,
    pub crashed: BTreeSet<NodeId>,
    /// How many redirects each client's latest call has followed.
    pub clients: BTreeMap<ClientId, u32>,
    /// The client and the time of the workload's last call.
    last_call: Option<(ClientId, u64)>,
    /// The number of steps so far, and that number after each event of the clock.
    pub steps: u64,
    pub events: Vec<u64>,
    /// The number of answers that were delivered to clients.
    answers: usize,
}

impl Run {
    pub(crate) fn boot(subject: &'static Subject, opened: &Counterexample) -> Run {
        let mut run = Run {
            subject,
            nodes: opened.places(),
            cluster: live::boot(subject, opened),
            film_builder: FilmBuilder::interpreted(subject.interpreter),
            clock: Clock { seed: opened.seed.unwrap_or(1), ..Clock::default() },
            actions: Vec::new(),
            cuts: BTreeSet::new(),
            cut_off: Vec::new(),
            dropped_at_cuts: Vec::new(),
            faults: BTreeSet::new(),
            crashed: BTreeSet::new(),
            clients: BTreeMap::new(),
            last_call: None,
            steps: 0,
            events: Vec::new(),
            answers: 0,
        };
        run.follow();
        run
    }

    /// Says why nothing more can happen, if that is so.
    pub(crate) fn has_ended(&self) -> Option<&'static str> {
        if let Some(violation) = self.cluster.violation() {
            if violation.property == NO_HISTORY {
                return Some(
                    "a value was written twice, so the history cannot be checked: undo, or start again",
                );
            }
            return Some("the run has ended in a violation: undo, or start again");
        }
        let is_full = self.actions.len() >= MAX_ACTIONS;
        is_full.then_some("the run has reached its limit of actions: save it, undo, or start again")
    }

    /// Executes a command. A command that fails has changed nothing.
    pub(crate) fn execute(&mut self, command: Command<'_>) -> Result<(), String> {
        if let Some(why) = self.has_ended()
            && !matches!(command, Command::Until(_) | Command::Act(_))
        {
            return Err(why.to_owned());
        }

        let notable = self.notable();
        let actions = self.actions.len();
        match command {
            Command::Until(time) => {
                let time = time.min(MAX_TIME);
                while self.clock.next().is_some_and(|(due, _)| due <= time) && self.tick() {}
                if self.has_ended().is_none() {
                    self.clock.now = self.clock.now.max(time);
                }
                Ok(())
            }
            Command::Next(count) => self.ticks(count, &|_| false),
            Command::Step => self.ticks(MAX_AT_ONCE, &|run| run.notable() > notable),
            // A round ends when more has happened than a timer firing, and no packet is left in flight.
            Command::Round => self.ticks(MAX_AT_ONCE, &|run| {
                let has_delivered = run.actions[actions..].iter().any(|it| !it.json.starts_with("{\"fire\""));
                (has_delivered || run.notable() > notable) && run.clock.in_flight().next().is_none()
            }),
            Command::Power { node, is_on: true } => self.act(&json!({ "boot": { "node": node } })),
            Command::Power { node, is_on: false } => self.act(&json!({ "crash": { "node": node } })),
            Command::Link { node, peer, is_cut } => {
                self.set_links(node, peer, is_cut);
                Ok(())
            }
            Command::Ask(via, text) => self.ask(via, text),
            Command::Retry(client, via) if self.cluster.is_up(via) => {
                self.act(&json!({ "retry": { "client": client, "via": via, "arrives": true } }))
            }
            Command::Retry(..) => Err(NOT_NOW.to_owned()),
            Command::Deliver(address) => {
                let is_redirect =
                    |packet: &Packet| packet.address == address && packet.content.redirect.is_some();
                match self
                    .clock
                    .packets
                    .iter()
                    .find(|(_, packet)| packet.due.is_some() && is_redirect(packet))
                {
                    Some((&number, _)) => self.arrive(number),
                    None => self.act(&json!({ "deliver": address }))?,
                }
                Ok(())
            }
            Command::Drop(address) => self.act(&json!({ "drop": address })),
            Command::Fire(node, name) => {
                let armed =
                    self.clock.timers.values().find(|it| it.timer.node == node && it.timer.name == name);
                let timer = armed.ok_or_else(|| self.no_such_timer(node, name))?.timer.value.clone();
                self.act(&json!({ "fire": { "node": node, "timer": timer } }))?;
                // To its node, a timer that fires early makes all messages in flight late.
                self.faults.insert(Fault::Delay);
                Ok(())
            }
            Command::Clients(is_on) => {
                self.clock.next_call = is_on.then_some(self.clock.now + CALL_PERIOD / 10);
                Ok(())
            }
            Command::Act(_) if actions >= MAX_ACTIONS => Err(NOT_NOW.to_owned()),
            Command::Act(line) => self.replay(line),
        }
    }

    fn no_such_timer(&self, node: NodeId, name: &str) -> String {
        let timers = self.clock.timers.values().filter(|it| it.timer.node == node);
        let names = Vec::from_iter(timers.map(|it| &*it.timer.name)).join(", ");
        format!("{node} has no timer {name} now; it has {}", if names.is_empty() { "none" } else { &names })
    }

    /// Counts the events that have a caption.
    pub(crate) fn notable(&self) -> usize {
        self.film_builder.captions() + self.answers
    }

    /// Executes a line of a replay file at the time that it has, unless that is over.
    fn replay(&mut self, line: &str) -> Result<(), String> {
        let invalid = |why| format!("invalid action: {why}");
        let action = serde_json::from_str(line).map_err(invalid)?;
        match time_of(&action).map_err(invalid)? {
            Some(time) if time > self.clock.time() => self.act_at(&action, Some(time)),
            // The actions of a counterexample have no times, and must happen as they do in its replay.
            None if self.clock.now == 0 => self.act_at(&action, None),
            _ => self.act(&action),
        }
    }

    /// Executes and records one action now. In a request or retry, `arrives` means that it is delivered at
    /// once.
    fn act(&mut self, action: &Json) -> Result<(), String> {
        self.act_at(action, Some(self.clock.time()))
    }

    fn act_at(&mut self, action: &Json, time: Option<u64>) -> Result<(), String> {
        self.actions.push(self.cluster.act(&action.to_string(), time).ok_or(NOT_NOW)?);
        if let Some(time) = time {
            self.clock.now = (time - self.clock.skipped).min(MAX_TIME);
        }
        if let Some(client) = action["request"]["client"].as_u64() {
            self.clients.insert(ClientId(client as u32), 0);
        }
        self.answers += usize::from(action["deliver"]["kind"] == Address::ANSWER);
        self.follow();
        self.note_faults(action);
        Ok(())
    }

    /// Records what the steps of the last action do not say about its fault.
    fn note_faults(&mut self, action: &Json) {
        let node = |value: &Json| Some(NodeId(value["node"].as_u64()? as u32));
        if let (Some(from), Some(to)) = (node(&action["drop"]["from"]), node(&action["drop"]["to"]))
            && self.is_cut(from, to)
        {
            self.dropped_at_cuts.push(self.steps - 1);
        }
        self.crashed.extend(node(&action["crash"]));
    }

    /// Brings the timeline and the clock up to date with the cluster.
    fn follow(&mut self) {
        self.steps = self.cluster.record(&mut self.film_builder);
        self.clock.follow(&*self.cluster);
    }

    /// Executes events until `is_done` holds: at least one, and at most `max`. Fails if no event is left.
    fn ticks(&mut self, max: usize, is_done: &dyn Fn(&Run) -> bool) -> Result<(), String> {
        let count = (0..max).take_while(|nth| (*nth == 0 || !is_done(self)) && self.tick()).count();
        if count == 0 { Err("nothing is left to happen: send a request".to_owned()) } else { Ok(()) }
    }

    /// Advances the clock to the next event, and executes it. Returns whether there was one.
    fn tick(&mut self) -> bool {
        if self.has_ended().is_some() {
            return false;
        }
        let Some((due, event)) = self.clock.next() else { return false };
        self.clock.now = self.clock.now.max(due);
        match event {
            Event::Packet(number) => self.arrive(number),
            Event::Timer(set_by) => {
                let timer = &self.clock.timers[&set_by].timer;
                if self.act(&json!({ "fire": { "node": timer.node, "timer": timer.value } })).is_err() {
                    return false;
                }
            }
            Event::Call => self.call(),
        }
        self.events.push(self.steps);
        true
    }

    /// Delivers a packet, or drops it if its link is cut or its receiver is down. A redirect makes its client
    /// retry.
    fn arrive(&mut self, number: u64) {
        let Some(packet) = self.clock.packets.get_mut(&number) else { return };
        packet.due = None;
        let address = packet.address.clone();
        match (address.from, address.to) {
            (Place::Node(via), Place::Client(client)) => {
                let redirect = self.cluster.content(&address).and_then(|content| content.redirect);
                let followed = self.clients.entry(client).or_default();
                *followed += u32::from(redirect.is_some());
                let action = match redirect {
                    Some(hint) if *followed <= MAX_REDIRECTS => {
                        let via = hint.unwrap_or(NodeId(via.0 % self.nodes + 1));
                        json!({ "retry": { "client": client, "via": via, "arrives": false } })
                    }
                    _ => json!({ "deliver": address }),
                };
                // The client may have stopped waiting for this answer.
                let _ = self.act(&action);
            }
            (from, to) => {
                let is_cut = matches!((from, to), (Place::Node(a), Place::Node(b)) if self.is_cut(a, b));
                if is_cut || self.act(&json!({ "deliver": address })).is_err() {
                    let _ = self.act(&json!({ "drop": address }));
                }
            }
        }
    }

    /// Sends the next request of the workload to a random node that is up.
    fn call(&mut self) {
        let now = self.clock.now;
        self.clock.next_call = Some(now + CALL_PERIOD);
        let waits = |(client, since)| {
            self.cluster.asked_last(client).is_some() && now < since + MAX_PAUSED_PERIODS * CALL_PERIOD
        };
        if self.last_call.is_some_and(waits) {
            return;
        }
        let client = self.free_client();
        let seed = self.clock.seed;
        let up: Vec<_> = (1..=self.nodes).map(NodeId).filter(|node| self.cluster.is_up(*node)).collect();
        let via = *Draws::new(seed, Site::Client, now, 0).pick(&up).unwrap_or(&NodeId(1));
        let request = self.cluster.request(client, seed);
        let _ = self.act(
            &json!({ "request": { "client": client, "via": via, "request": request, "arrives": false } }),
        );
        self.last_call = Some((client, now));
    }

    /// Returns the first client that has no unanswered call.
    fn free_client(&self) -> ClientId {
        (1..).map(ClientId).find(|client| self.cluster.asked_last(*client).is_none()).unwrap_or(ClientId(1))
    }

    /// Sends the request that the user typed to `via`, or a request of the workload if `text` is empty.
    fn ask(&mut self, via: NodeId, text: &str) -> Result<(), String> {
        let client = self.free_client();
        if !self.cluster.is_up(via) {
            return Err(format!("{via} is down: ask a node that is up"));
        }
        if text.is_empty() {
            let request = self.cluster.request(client, self.clock.seed);
            return self.act(
                &json!({ "request": { "client": client, "via": via, "request": request, "arrives": true } }),
            );
        }
        let lines = typed_request(self.subject, client, via, text).map_err(|_| {
            let examples = self.examples().join("” or “");
            format!("“{text}” is not a request of {}; write one such as “{examples}”", self.subject.name)
        })?;
        for line in &lines {
            self.act(&serde_json::from_str(&line.json).unwrap_or_default())?;
        }
        Ok(())
    }

    /// Returns examples of requests, which the algorithm lists when it refuses one.
    pub(crate) fn examples(&self) -> Vec<String> {
        let listed = typed_request(self.subject, ClientId(1), NodeId(1), "").err();
        listed.iter().flat_map(|listed| listed.split(", ")).map(str::to_owned).collect()
    }

    fn is_cut(&self, one: NodeId, other: NodeId) -> bool {
        self.cuts.contains(&(one.min(other), one.max(other)))
    }

    /// Cuts or heals the link between `node` and `peer`, or all links of `node` if there is no `peer`.
    fn set_links(&mut self, node: NodeId, peer: Option<NodeId>, is_cut: bool) {
        let all = || (1..=self.nodes).map(NodeId);
        for other in all().filter(|other| *other != node && peer.is_none_or(|peer| peer == *other)) {
            let link = (node.min(other), node.max(other));
            if is_cut {
                self.cuts.insert(link);
            } else {
                self.cuts.remove(&link);
            }
        }
        if is_cut {
            self.faults.insert(Fault::Partition);
        }

        let alone: Vec<_> =
            all().filter(|one| all().all(|other| other == *one || self.is_cut(*one, other))).collect();
        let step = self.steps.saturating_sub(1);
        // A cut during which nothing happened is not drawn.
        self.cut_off.pop_if(|(after, _)| *after == step);
        if self.cut_off.last().map_or(!alone.is_empty(), |(_, nodes)| *nodes != alone) {
            self.cut_off.push((step, alone));
        }
    }
}
