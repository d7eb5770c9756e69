//! The fixtures of these tests: the toy algorithm [`Ledger`], its invariant [`MajorityHoldsAcked`], and
//! helpers that run it and read its trace.
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Answer, Caller, ClientId, Durable, Effects, Input, Never, Node, NodeId, Nodes, Observer, Place,
    Recording, Stable, Step, StepKind, Time, Violation, macros::Message, majority,
};
use synod_simulator::{Client, ClientCall, Config, Draws, Outcome, Simulation, Workload, untimed::Judge};

pub(crate) const MS: fn(u64) -> Duration = Duration::from_millis;

/// A grow-only set. Any node stores a value on a majority, itself included, and then answers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Ledger {
    id: NodeId,
    node_config: LedgerConfig,
    /// The durable set. `Stable::write` applies a record to the set, and also writes that record to the disk.
    pub(crate) values: Stable<Values>,
    pending: BTreeMap<u64, Pending>,
}

/// The configuration of a ledger, with the bug that it may have.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct LedgerConfig {
    pub(crate) nodes: u32,
    /// The last two nodes send clients elsewhere: one knows where to, the other does not.
    pub(crate) redirects: bool,
    pub(crate) bug: Option<Bug>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Bug {
    /// The ledger acknowledges a value and then writes it.
    AcknowledgesFirst,
    /// The ledger asserts that there is no value 13.
    PanicsOn13,
    /// The ledger sets a timer of no length for ever.
    ZeroTimerLoop,
    /// The ledger never answers a client.
    Silent,
    /// The ledger ignores the third call of each client, and serves all others.
    IgnoresThirdCall,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Values(pub(crate) BTreeSet<u64>);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Added(pub(crate) u64);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pending {
    caller: Caller,
    stored_by: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub(crate) enum LedgerMessage {
    Store(u64),
    Stored(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum LedgerTimer {
    Resend,
    /// The zero-length timer of `Bug::ZeroTimerLoop`.
    Hurry,
}

impl Durable for Values {
    type Record = Added;
    fn apply(&mut self, record: &Added) {
        self.0.insert(record.0);
    }
}

impl Ledger {
    pub(crate) fn id(&self) -> NodeId {
        self.id
    }

    /// Returns whether a client waits for a value.
    pub(crate) fn is_pending(&self) -> bool {
        !self.pending.is_empty()
    }

    fn store(&mut self, value: u64, out: &mut Effects<Self>) {
        assert!(
            value != 13 || self.node_config.bug != Some(Bug::PanicsOn13),
            "No 13: there is no value {value}"
        );
        if !self.values.0.contains(&value) {
            self.values.write(Added(value), out);
        }
    }

    fn replicate(&self, value: u64, out: &mut Effects<Self>) {
        let Some(pending) = self.pending.get(&value) else { return };
        for to in (1..=self.node_config.nodes).map(NodeId).filter(|to| !pending.stored_by.contains(to)) {
            out.send(to, LedgerMessage::Store(value));
        }
        out.set_timer(LedgerTimer::Resend, Duration::from_millis(20)..Duration::from_millis(40));
    }

    /// Answers the client if a majority has stored the value.
    fn answer_if_stored(&mut self, value: u64, out: &mut Effects<Self>) {
        let quorum = majority(self.node_config.nodes as usize);
        let Some(&Pending { caller, ref stored_by }) = self.pending.get(&value) else { return };
        if stored_by.len() >= quorum {
            self.pending.remove(&value);
            if self.node_config.bug != Some(Bug::Silent) {
                out.reply(caller, self.values.0.len() as u64);
            }
        }
    }
}

impl Node for Ledger {
    type Config = LedgerConfig;
    type Message = LedgerMessage;
    type Timer = LedgerTimer;
    type Request = u64;
    type Response = u64;
    type Event = Never;
    type Record = Added;
    type Durable = Values;
    type View = u64;

    fn boot(id: NodeId, node_config: &LedgerConfig, values: Values, out: &mut Effects<Self>) -> Self {
        if node_config.bug == Some(Bug::ZeroTimerLoop) {
            out.set_timer(LedgerTimer::Hurry, Duration::ZERO..Duration::ZERO);
        }
        Ledger {
            id,
            node_config: node_config.clone(),
            values: Stable::recovered(values),
            pending: BTreeMap::new(),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &LedgerMessage, out: &mut Effects<Self>) {
        match *message {
            LedgerMessage::Store(value) if self.node_config.bug == Some(Bug::AcknowledgesFirst) => {
                out.send(from, LedgerMessage::Stored(value));
                self.store(value, out);
            }
            LedgerMessage::Store(value) => {
                self.store(value, out);
                out.send(from, LedgerMessage::Stored(value));
            }
            LedgerMessage::Stored(value) => {
                let Some(pending) = self.pending.get_mut(&value) else { return };
                pending.stored_by.insert(from);
                self.answer_if_stored(value, out);
            }
        }
    }

    fn on_timer(&mut self, timer: LedgerTimer, out: &mut Effects<Self>) {
        match timer {
            LedgerTimer::Resend => {
                let values: Vec<u64> = self.pending.keys().copied().collect();
                for value in values {
                    self.replicate(value, out);
                }
            }
            LedgerTimer::Hurry => out.set_timer(LedgerTimer::Hurry, Duration::ZERO..Duration::ZERO),
        }
    }

    fn on_request(&mut self, from: Caller, value: &u64, out: &mut Effects<Self>) {
        if self.node_config.redirects && self.id.0 == self.node_config.nodes {
            return out.redirect(from, Some(NodeId(1)));
        }
        if self.node_config.redirects && self.id.0 == self.node_config.nodes - 1 {
            return out.redirect(from, None);
        }
        if self.node_config.bug == Some(Bug::IgnoresThirdCall) && from.number == 3 {
            return;
        }
        self.store(*value, out);
        self.pending.insert(*value, Pending { caller: from, stored_by: BTreeSet::from([self.id]) });
        self.replicate(*value, out);
        self.answer_if_stored(*value, out);
    }

    fn view(&self) -> u64 {
        self.values.0.len() as u64
    }
}

impl LedgerConfig {
    pub(crate) fn correct(config: &Config) -> LedgerConfig {
        LedgerConfig { nodes: config.nodes, redirects: config.nodes > 3, bug: None }
    }

    pub(crate) fn with_bug(config: &Config, bug: Bug) -> LedgerConfig {
        LedgerConfig { bug: Some(bug), ..LedgerConfig::correct(config) }
    }
}

/// A durable number for the smaller toys. Each record replaces it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub(crate) struct Count(pub(crate) u64);

impl Durable for Count {
    type Record = u64;
    fn apply(&mut self, count: &u64) {
        self.0 = *count;
    }
}

/// Returns a new value for every call.
pub(crate) fn unique_values(client: ClientId, nth: u64, _: &mut Draws) -> u64 {
    u64::from(client.0) * 1_000_000 + nth
}

/// Returns the numbers from 1, one after the other.
pub(crate) fn consecutive_values() -> impl FnMut(ClientId, u64, &mut Draws) -> u64 {
    let mut last = 0;
    move |_, _, _| {
        last += 1;
        last
    }
}

/// A majority holds every acknowledged value. Nodes that are down count with what they held.
#[derive(Debug, Default)]
pub(crate) struct MajorityHoldsAcked {
    requests: BTreeMap<(ClientId, u64), u64>,
    acknowledged: BTreeSet<u64>,
}

impl Observer<Ledger> for MajorityHoldsAcked {
    fn observe(&mut self, step: &Step<'_, Ledger>, nodes: Nodes<'_, Ledger>) -> Result<(), Violation> {
        match &step.what {
            StepKind::Called { caller, request, .. } => {
                self.requests.insert((caller.client, caller.number), **request);
            }
            StepKind::Returned { caller, answer, .. } if matches!(**answer, Answer::Done(_)) => {
                self.acknowledged.insert(self.requests[&(caller.client, caller.number)]);
            }
            StepKind::Booted { .. } => {
                for value in &self.acknowledged {
                    let without = nodes.iter().filter(|(_, node)| !node.values.0.contains(value)).count();
                    let all = nodes.iter().next().map_or(0, |(_, node)| node.node_config.nodes) as usize;
                    if all - without < majority(all) {
                        let message =
                            format!("{value} was acknowledged, and {without} of {all} do not know it");
                        return Err(Violation::new("Survival", message));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}

/// Describes an algorithm to the shrinker: its smallest cluster, its configuration for a number of nodes, and
/// a function that creates the observer which does all checks.
pub(crate) struct ObserverJudge<C, W> {
    pub(crate) min_nodes: u32,
    pub(crate) config: C,
    pub(crate) watch: W,
}

impl<N: Node, O: Observer<N>, C: Fn(u32) -> N::Config, W: Fn() -> O> Judge<N> for ObserverJudge<C, W> {
    type Watch = O;
    fn min_nodes(&self) -> u32 {
        self.min_nodes
    }
    fn config(&self, nodes: u32) -> N::Config {
        (self.config)(nodes)
    }
    fn watch(&self) -> O {
        (self.watch)()
    }
    fn verdict(&self, _: &[ClientCall<N>]) -> Option<Violation> {
        None
    }
}

/// Configures five nodes for 100 calls or 20 s, without faults.
pub(crate) fn short_config(seed: u64) -> Config {
    let config = Config::new(seed);
    let client = Client { think: Duration::ZERO..Duration::from_millis(1_300), ..config.client };
    Config { operations: 100, safety: Duration::from_secs(20), client, ..config }
}

/// Configures a run of twenty seconds in which clients never stop, and think for at most this many
/// milliseconds.
pub(crate) fn busy_config(seed: u64, think_ms: u64) -> Config {
    let client = Client { think: MS(0)..MS(think_ms), ..short_config(seed).client };
    Config { operations: u64::MAX, client, ..short_config(seed) }
}

/// Prepares a run of a ledger without bugs, in which faults prefer no node.
pub(crate) fn simulation<O: Observer<Ledger>>(
    config: Config,
    observer: O,
) -> Simulation<Ledger, impl Workload<Ledger> + Clone, O> {
    let node_config = LedgerConfig::correct(&config);
    Simulation::new(config, node_config, unique_values, observer).expect("valid config")
}

/// Runs a ledger without bugs, which an observer watches.
pub(crate) fn run<O: Observer<Ledger>>(config: Config, observer: O) -> Outcome<Ledger> {
    let node_config = LedgerConfig::correct(&config);
    run_with(config, node_config, observer)
}

/// Hides an observer's type. Each further type of observer would compile the whole simulator again.
pub(crate) fn as_dyn_observer<N: Node>(observer: &mut impl Observer<N>) -> &mut dyn Observer<N> {
    observer
}

/// Runs a ledger with this configuration. Faults prefer n1 as their target.
pub(crate) fn run_with<O: Observer<Ledger>>(
    config: Config,
    node_config: LedgerConfig,
    mut observer: O,
) -> Outcome<Ledger> {
    let simulation = Simulation::new(config, node_config, unique_values, as_dyn_observer(&mut observer))
        .expect("valid config");
    simulation.fault_targets(|node: &Ledger| node.id == NodeId(1)).run()
}

/// Runs a ledger without bugs, asserts that nothing is violated, and returns the steps and the outcome.
pub(crate) fn trace_and_outcome(config: Config) -> (Vec<Step<'static, Ledger>>, Outcome<Ledger>) {
    let mut recording = Recording::default();
    let outcome = run(config, &mut recording);
    assert_eq!(outcome.violation, None);
    (recording.into_steps(), outcome)
}

pub(crate) fn trace_of(config: Config) -> Vec<Step<'static, Ledger>> {
    trace_and_outcome(config).0
}

/// Returns each message that a node handled, after its time, its sender and its receiver.
pub(crate) fn handled_messages<N: Node>(
    steps: &[Step<'static, N>],
) -> Vec<(Time, NodeId, NodeId, N::Message)> {
    let message = |step: &Step<'static, N>| {
        let (StepKind::Handled { input, .. }, Place::Node(to)) = (&step.what, step.place) else {
            return None;
        };
        let Input::Message(from, message) = &**input else { return None };
        Some((step.at, *from, to, message.clone()))
    };
    steps.iter().filter_map(message).collect()
}

/// Returns the time of each step of a node, and how many nanoseconds its clock was ahead then.
pub(crate) fn clock_errors(steps: &[Step<'static, Ledger>], node: Place) -> Vec<(Time, i64)> {
    let read = |step: &Step<'static, Ledger>| match step.what {
        StepKind::Handled { clock, .. } | StepKind::Booted { clock, .. } if step.place == node => {
            Some((step.at, clock.0 as i64 - step.at.0 as i64))
        }
        _ => None,
    };
    steps.iter().filter_map(read).collect()
}

/// Returns the text of a step that announces a fault or its end.
pub(crate) fn fault_text<'a>(step: &'a Step<'_, Ledger>) -> Option<&'a str> {
    if let StepKind::Fault { what, .. } = &step.what { Some(what) } else { None }
}

/// Returns all fault announcements before the liveness phase, with their times.
pub(crate) fn announcements(steps: &[Step<'static, Ledger>]) -> Vec<(Time, String)> {
    let fault = |step: &Step<'static, Ledger>| Some((step.at, fault_text(step)?.to_owned()));
    steps.iter().filter_map(fault).take_while(|(_, what)| !what.starts_with("liveness")).collect()
}

/// Returns the beginning and the end of each announced fault of this kind, with the announcement.
pub(crate) fn fault_spans(steps: &[Step<'static, Ledger>], begins_with: &str) -> Vec<(Time, Time, String)> {
    let mut open = BTreeMap::new();
    let mut spans = Vec::new();
    for step in steps {
        let StepKind::Fault { what, .. } = &step.what else { continue };
        if what.starts_with(begins_with) {
            open.insert(what.to_string(), step.at);
        } else if let Some(what) = what.strip_prefix("healed: ") {
            spans.extend(open.remove(what).map(|from| (from, step.at, what.to_owned())));
        }
    }
    spans
}

/// Returns the node with which an announcement ends.
pub(crate) fn last_node(text: &str) -> NodeId {
    let name = text.rsplit(' ').next().and_then(|name| name.strip_prefix('n'));
    NodeId(name.and_then(|number| number.parse().ok()).expect("a node"))
}
