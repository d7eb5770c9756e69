//! A lock that its owner may take twice: clients whose calls make sense only in their order, and a timer that
//! must not fire early.
use std::{borrow::Cow, collections::BTreeMap, time::Duration};

use insta::assert_snapshot;
use serde::{Deserialize, Serialize};
use synod::properties::fault::{Fault, FaultEvent, InjectedFault};
use synod::{Promise, Simulated, protocol::*, simulator::ClientCall};
use synod_lab::{DataType, Draws, Op, Operation, Output, Subject, Tolerance, diagram::Diagram};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Ask {
    Acquire,
    Release,
}

/// Returns a client's request: it takes the lock twice, and releases it twice.
fn nth_ask(nth: u64) -> Ask {
    if nth % 4 == 1 || nth % 4 == 2 { Ask::Acquire } else { Ask::Release }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Request(ClientId, u64, Ask);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Lock {
    /// The owner, and how often it has taken the lock.
    holder: Option<(ClientId, u32)>,
    /// The number and result of each client's latest call.
    answers: BTreeMap<ClientId, (u64, bool)>,
    /// Any client can release the lock.
    is_loose: bool,
}

impl Durable for Lock {
    type Record = Request;

    fn apply(&mut self, Request(client, number, ask): &Request) {
        let is_mine = self.holder.is_none_or(|(holder, _)| holder == *client);
        let times = self.holder.map_or(0, |(_, times)| times);
        let answer = match ask {
            Ask::Acquire if is_mine => {
                self.holder = Some((*client, times + 1));
                true
            }
            Ask::Release if times > 0 && (is_mine || self.is_loose) => {
                self.holder = (times > 1).then_some((*client, times - 1));
                true
            }
            _ => false,
        };
        self.answers.insert(*client, (*number, answer));
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Settings {
    is_loose: bool,
    has_timer: bool,
}

/// Only the first node answers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Server {
    id: NodeId,
    settings: Settings,
    lock: Stable<Lock>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct InDays;

impl Node for Server {
    type Config = Settings;
    type Message = Never;
    type Timer = InDays;
    type Request = Ask;
    type Response = bool;
    type Event = Never;
    type Record = Request;
    type Durable = Lock;
    type View = ();

    fn boot(id: NodeId, settings: &Settings, lock: Lock, out: &mut Effects<Self>) -> Self {
        if settings.has_timer {
            out.set_timer(InDays, Duration::from_secs(1_000_000)..Duration::from_secs(2_000_000));
        }
        let lock = Lock { is_loose: settings.is_loose, ..lock };
        Server { id, settings: *settings, lock: Stable::recovered(lock) }
    }

    fn on_request(&mut self, from: Caller, ask: &Ask, out: &mut Effects<Self>) {
        if self.id != NodeId(1) {
            return out.redirect(from, Some(NodeId(1)));
        }
        // This checks the harness: each client must make its calls in the workload's order.
        assert!(
            self.settings.is_loose || *ask == nth_ask(from.number),
            "nobody asks {ask:?} as call {}",
            from.number
        );
        match self.lock.answers.get(&from.client) {
            Some((number, _)) if *number > from.number => return,
            Some((number, answer)) if *number == from.number => return out.reply(from, *answer),
            _ => self.lock.write(Request(from.client, from.number, *ask), out),
        }
        out.reply(from, self.lock.answers[&from.client].1);
    }

    fn on_message(&mut self, _: NodeId, message: &Never, _: &mut Effects<Self>) {
        match *message {}
    }

    fn on_timer(&mut self, InDays: InDays, _: &mut Effects<Self>) {
        panic!("no run takes so long");
    }

    fn view(&self) {}
}

/// The lock. `LOOSE` plants the bug that any client can release it, and `TIMER` adds a timer that panics if
/// it ever fires.
struct Locks<const LOOSE: bool, const TIMER: bool>;

impl<const LOOSE: bool, const TIMER: bool> Algorithm for Locks<LOOSE, TIMER> {
    type Node = Server;
    const NAME: &'static str = "lock";

    fn config(_: u32) -> Settings {
        Settings { is_loose: LOOSE, has_timer: TIMER }
    }
}

impl<const LOOSE: bool, const TIMER: bool> Simulated for Locks<LOOSE, TIMER> {
    const ASKS_IN_ORDER: bool = true;
    const TRUSTS_TIMERS: bool = TIMER;

    fn request(_: ClientId, nth: u64, _: &mut Draws) -> Ask {
        nth_ask(nth)
    }

    fn promise() -> Promise<Server> {
        Promise::objects(DataType::ReentrantLock, |call: &ClientCall<Server>| {
            let owner = i64::from(call.client.0).into();
            let op = match call.request {
                Ask::Acquire => Op::Acquire { owner },
                Ask::Release => Op::Release { owner },
            };
            let operation = Operation::called(call.client.0.into(), call.called.0, op);
            Some(match call.returned {
                Some((at, answer)) => operation.returned(at.0, Output::Bool(answer)),
                None => operation,
            })
        })
    }

    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }
}

/// The history is checked as a reentrant lock, and every client begins with its first call.
#[test]
fn a_lock_for_which_the_order_of_calls_matters_holds() {
    synod::sweep::<Locks<false, false>>(0..40);
}

#[test]
fn timers_that_are_trusted_take_as_long_as_they_say() {
    synod::sweep::<Locks<false, true>>(0..40);
}

#[test]
fn a_shrunk_failure_leaves_out_only_the_last_calls_of_clients() {
    let subject = Subject::of::<Locks<true, false>>();
    let found = crate::agreement::first_failure(&subject, 40);

    let mut asked: BTreeMap<u64, Vec<Ask>> = BTreeMap::new();
    for line in found.counterexample.text(&subject).lines() {
        let line: serde_json::Value = serde_json::from_str(line).expect("a replay file is JSON");
        if let Some(call) = line.get("request") {
            let ask = serde_json::from_value(call["request"].clone()).expect("it was written so");
            asked.entry(call["client"].as_u64().expect("a number")).or_default().push(ask);
        }
    }
    assert!(asked.values().any(|asks| asks.contains(&Ask::Release)), "{asked:?}");
    for (client, asks) in asked {
        let possible: Vec<_> = (1..=asks.len() as u64).map(nth_ask).collect();
        assert_eq!(asks, possible, "client {client}");
    }
}

#[test]
fn who_asks_again_in_vain_is_counted_and_not_drawn() {
    let mut diagram = Diagram::<Locks<false, false>>::new(1);
    let caller = |client| Caller { client: ClientId(client), number: 1, via: NodeId(1) };
    for (number, client) in (0..).zip([1, 1, 1, 1, 2]) {
        let input = Cow::Owned(Input::Request(caller(client), Ask::Acquire));
        let what = StepKind::Handled {
            clock: Time::ZERO,
            packet: None,
            input,
            effects: Cow::Borrowed(&[]),
            view: (),
        };
        let step = Step { number, at: Time::ZERO, place: Place::Node(NodeId(1)), what };
        diagram.observe(&step, Nodes::new(&[])).expect("a diagram judges nothing");
    }
    let lines = diagram.rows.significant_lines(10).join("\n");
    assert!(lines.contains("c1 asks: Acquire") && lines.contains("c2 asks: Acquire"), "{lines}");
    assert!(!lines.contains("again"), "{lines}");
    assert_snapshot!(lines.split(['…', '\u{1b}']).find(|text| text.starts_with(" 3 ")).expect("three are counted").trim(), @"3 steps of routine traffic");
}

#[test]
fn faults_have_a_row_of_their_own() {
    let mut diagram = Diagram::<Locks<false, false>>::new(2);
    let what = StepKind::fault(FaultEvent::Began(InjectedFault::new(Fault::ClockJump, &[NodeId(2)])));
    let step = Step { number: 0, at: Time::ZERO, place: Place::Network, what };
    diagram.observe(&step, Nodes::new(&[])).expect("a diagram judges nothing");
    let event = step.fault_event(Nodes::new(&[])).expect("it is a fault");
    let lines = diagram.rows.significant_lines(10);
    assert_eq!(lines.len(), 2, "{lines:?}");
    assert!(lines[1].contains("·           ·") && lines[1].contains(&event.to_string()), "{lines:?}");
}

#[test]
fn clients_that_ask_in_order_refuse_an_open_loop() {
    let mut config = synod::simulator::Config::new(1);
    config.set_knob("client.rate", "10").expect("it is a rate");
    let subject = Subject::of::<Locks<false, false>>();
    let error = (subject.simulate)(&config, &(subject.default_node_settings)(&config))
        .expect_err("it is refused")
        .to_string();
    assert_snapshot!(error, @"the settings of the nodes are invalid: its clients ask in order (ASKS_IN_ORDER), and an open loop may drop a client after any call; leave client.rate out");
}
