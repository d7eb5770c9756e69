//! The parts of the lab `clocks`. The grader keeps the past of each event as a set, and needs no clock for
//! that.
use std::{cmp::Ordering, collections::BTreeSet, fmt::Display};

use synod_broadcast::{BroadcastEvent, BroadcastMessage, Config, Guarantee, View, Watch};
use synod_lab::{Disagreement, Draws, Invariants, Simulated, Tolerance, differing, film, protocol::*};
use synod_teaching_judge::{Trial, Verdict, check_claim, counted, script};
use synod_vector_clock::{CausalBuffer, CausalMessage, Dot, LamportClock, ProcessId, VectorClock};

const PROCESSES: usize = 3;

fn process(place: usize) -> ProcessId {
    ProcessId(place as u64 + 1)
}

pub fn lamport_times_follow_causes(trial: &Trial) -> Verdict {
    for_runs(trial, |events| {
        let mut clocks: Vec<_> = (0..PROCESSES).map(|at| LamportClock::new(process(at))).collect();
        let mut stamps = Vec::new();
        for event in events {
            let clock = &mut clocks[event.at];
            let stamp =
                if let Some(sent) = event.receives { clock.receive(stamps[sent]) } else { clock.tick() };
            stamps.push(stamp.map_err(|error| error.to_string())?);
        }
        let times: Vec<u64> = stamps.iter().map(|stamp| stamp.time).collect();
        for (b, event) in events.iter().enumerate() {
            if let Some(a) = event.past.iter().find(|a| **a != b && times[**a] >= times[b]) {
                return told(
                    &format!("e{a} happened before e{b}, and should have a lower time"),
                    events,
                    "your clock",
                    &times,
                );
            }
        }
        Ok(())
    })
}

pub fn vector_clocks_count_the_past(trial: &Trial) -> Verdict {
    for_runs(trial, |events| {
        let stamps = vector_stamps(events)?;
        for (number, event) in events.iter().enumerate() {
            for at in 0..PROCESSES {
                let count = event.count_past(at, events);
                if stamps[number].get(process(at)) != count {
                    let claim =
                        format!("the clock of e{number} should have the counter {count} for {}", process(at));
                    return told(&claim, events, "your clock", &stamps);
                }
            }
        }
        Ok(())
    })
}

/// The grader makes these clocks itself, so that the feedback does not blame `compare` for a wrong `join`.
pub fn vector_clocks_tell_concurrency(trial: &Trial) -> Verdict {
    for_runs(trial, |events| {
        let stamps = right_stamps(events)?;
        for (a, b) in (0..events.len()).flat_map(|a| (0..events.len()).map(move |b| (a, b))) {
            let (expected, fact) = match (events[b].past.contains(&a), events[a].past.contains(&b)) {
                (true, true) => (Some(Ordering::Equal), "is the same event as"),
                (true, false) => (Some(Ordering::Less), "happened before"),
                (false, true) => (Some(Ordering::Greater), "happened after"),
                (false, false) => (None, "is concurrent with"),
            };
            let found = stamps[a].partial_cmp(&stamps[b]);
            if found != expected {
                let claim = format!(
                    "e{a} {fact} e{b}, so `compare` should return {expected:?}, but it returns {found:?}"
                );
                return told(&claim, events, "clock", &stamps);
            }
        }
        Ok(())
    })
}

struct Happening {
    at: usize,
    /// The earlier event whose message this one receives.
    receives: Option<usize>,
    /// The events that happened before this one, and this one.
    past: BTreeSet<usize>,
}

impl Happening {
    /// Counts the events of the process `at` in this event's past.
    fn count_past(&self, at: usize, events: &[Happening]) -> u64 {
        self.past.iter().filter(|earlier| events[**earlier].at == at).count() as u64
    }
}

/// A run in which messages come from ahead, from behind, and by way of a third process. Each event is its
/// process, and the event whose message it receives.
const EXAMPLE: [(usize, Option<usize>); 11] = [
    (0, None),
    (0, None),
    (1, None),
    (0, None),
    (1, Some(3)),
    (2, None),
    (1, Some(0)),
    (2, Some(6)),
    (0, None),
    (0, Some(7)),
    (1, Some(5)),
];

/// Checks each prefix of the example, and then 300 drawn runs. Runs grow, so the first one that fails is
/// short.
fn for_runs(trial: &Trial, judge: impl Fn(&[Happening]) -> Result<(), String>) -> Verdict {
    let mut events = Vec::new();
    for (at, receives) in EXAMPLE {
        add(&mut events, at, receives);
        check_claim(|| judge(&events))?;
    }
    trial.cases(300, |nth, draws| {
        let mut events: Vec<Happening> = Vec::new();
        for number in 0..2 + nth as usize / 20 {
            let at = draws.below(PROCESSES as u64) as usize;
            let elsewhere: Vec<usize> = (0..number).filter(|earlier| events[*earlier].at != at).collect();
            let receives = draws.pick(&elsewhere).copied().filter(|_| draws.chance(0.6));
            add(&mut events, at, receives);
        }
        judge(&events)
    })
}

fn add(events: &mut Vec<Happening>, at: usize, receives: Option<usize>) {
    let causes = events.iter().rposition(|event| event.at == at).into_iter().chain(receives);
    let past = causes.flat_map(|cause| events[cause].past.clone()).chain([events.len()]).collect();
    events.push(Happening { at, receives, past });
}

fn vector_stamps(events: &[Happening]) -> Result<Vec<VectorClock>, String> {
    let (mut clocks, mut stamps) = (vec![VectorClock::new(); PROCESSES], Vec::new());
    for event in events {
        let (clock, own) = (&mut clocks[event.at], process(event.at));
        let done =
            if let Some(sent) = event.receives { clock.receive(own, &stamps[sent]) } else { clock.tick(own) };
        done.map_err(|error| error.to_string())?;
        stamps.push(clock.clone());
    }
    Ok(stamps)
}

/// Returns the vector clock of each event, without calling the student's code.
fn right_stamps(events: &[Happening]) -> Result<Vec<VectorClock>, String> {
    let stamp = |event: &Happening| {
        let counters = (0..PROCESSES).map(|at| (process(at), event.count_past(at, events)));
        VectorClock::of(counters).map_err(|error| error.to_string())
    };
    events.iter().map(stamp).collect()
}

/// Fails with the claim, and a line for each event.
fn told(claim: &str, events: &[Happening], label: &str, stamps: &[impl Display]) -> Result<(), String> {
    let mut story = format!("{claim}\n");
    for (number, (event, stamp)) in events.iter().zip(stamps).enumerate() {
        let receipt = event.receives.map(|sent| format!("receives from e{sent}")).unwrap_or_default();
        story += &format!("\n  e{number:<2} at {}  {receipt:<18} {label}: {stamp}", process(event.at));
    }
    Err(story)
}

pub fn one_sender_keeps_its_order(trial: &Trial) -> Verdict {
    let overtaken = [Arrive(1, 2), Arrive(1, 2), Arrive(1, 1), Arrive(1, 0), Arrive(1, 0), Arrive(1, 2)];
    check_claim(|| Group::scripted(&[&[Post(0); 3][..], &overtaken].concat()))?;
    trial.cases(300, |nth, draws| Group::run(1, 2 + nth / 15, draws))
}

pub fn an_answer_waits_for_its_question(_: &Trial) -> Verdict {
    script::<Broadcast>(3, Broadcast::config(3), |cluster| {
        cluster.call(1, 1, 1)?;
        cluster.deliver(1, 2, "Messages")?;
        cluster.call(2, 2, 2)?;
        cluster.deliver(2, 3, "Messages")?;
        cluster.deliver(1, 3, "Messages")?;
        cluster.expect(
            cluster.node(3).log().messages.len() == 2,
            "n3 has both messages, and should deliver them",
        )
    })
}

pub fn causes_are_delivered_first(trial: &Trial) -> Verdict {
    // p3 gets an answer and a later message before the first one. Its own next message then has causes from
    // all three.
    let to_p3 = [Post(0), Arrive(1, 0), Post(1), Post(2), Arrive(2, 1), Post(0), Arrive(2, 3), Arrive(2, 0)];
    let from_p3 =
        [Post(2), Arrive(0, 4), Arrive(0, 2), Arrive(0, 1), Arrive(1, 3), Arrive(1, 4), Arrive(1, 2)];
    check_claim(|| Group::scripted(&[&to_p3[..], &from_p3].concat()))?;
    trial.cases(1000, |nth, draws| Group::run(PROCESSES, 4 + nth / 45, draws))
}

pub fn it_survives_faults(trial: &Trial) -> Verdict {
    trial.sweep::<Broadcast>(60).run()
}

/// Processes that broadcast to each other. The number of a message is its place in `sent`.
#[derive(Default)]
struct Group {
    sent: Vec<Sent>,
    arrived: [BTreeSet<usize>; PROCESSES],
    delivered: [BTreeSet<usize>; PROCESSES],
    story: String,
}

struct Sent {
    message: CausalMessage<u64>,
    name: Dot,
    /// The messages that the sender had delivered before it sent this one.
    causes: BTreeSet<usize>,
}

/// A step of a scripted [`Group`]. Processes and messages are numbered from 0.
#[derive(Clone, Copy)]
enum Move {
    Post(usize),
    /// At this process, this message arrives.
    Arrive(usize, usize),
}
use Move::{Arrive, Post};

impl Group {
    fn scripted(moves: &[Move]) -> Result<(), String> {
        let (mut group, mut buffers) = (Group::default(), vec![CausalBuffer::new(100); PROCESSES]);
        for step in moves {
            let done = match *step {
                Post(at) => group.send(at, &mut buffers[at]),
                Arrive(at, number) => group.arrive(at, number, &mut buffers[at]),
            };
            done.map_err(|claim| format!("{claim}\n{}", group.story))?;
        }
        Ok(())
    }

    /// In each step, one of the first `senders` processes broadcasts, or any message of another process
    /// arrives somewhere.
    fn run(senders: usize, steps: u64, draws: &mut Draws) -> Result<(), String> {
        let (mut group, mut buffers) = (Group::default(), vec![CausalBuffer::new(100); PROCESSES]);
        for _ in 0..steps {
            let at = draws.below(PROCESSES as u64) as usize;
            let is_foreign = |number: &usize| group.sent[*number].name.process != process(at);
            let foreign: Vec<usize> = (0..group.sent.len()).filter(is_foreign).collect();
            let done = match draws.pick(&foreign) {
                Some(number) if at >= senders || draws.chance(0.65) => {
                    group.arrive(at, *number, &mut buffers[at])
                }
                _ => group.send(at % senders, &mut buffers[at % senders]),
            };
            done.map_err(|claim| format!("{claim}\n{}", group.story))?;
        }
        Ok(())
    }

    fn send(&mut self, at: usize, buffer: &mut CausalBuffer<u64>) -> Result<(), String> {
        let (own, number) = (process(at), self.sent.len());
        let earlier = self.sent.iter().filter(|sent| sent.name.process == own).count();
        let name = Dot { process: own, counter: earlier as u64 + 1 };
        // Bodies repeat, so that a solution cannot use them to recognise a duplicate.
        let body = [7, 7, 8][number % 3];
        let message = buffer.send(own, body).map_err(|error| error.to_string())?;
        self.story += &format!("\n  {own} sends {name} with the body {body} and the clock {}", message.clock);
        if message.dot() != name || message.body != body {
            return Err(format!(
                "`send` should return a message whose `dot()` is {name} and whose body is {body}"
            ));
        }
        self.sent.push(Sent { message, name, causes: self.delivered[at].clone() });
        self.delivered[at].insert(number);
        Ok(())
    }

    fn arrive(&mut self, at: usize, number: usize, buffer: &mut CausalBuffer<u64>) -> Result<(), String> {
        let (own, delivered) = (process(at), &mut self.delivered[at]);
        self.story += &format!("\n  {own} receives {}", self.sent[number].name);
        self.arrived[at].insert(number);
        buffer.receive(self.sent[number].message.clone()).map_err(|error| error.to_string())?;
        while let Some(message) = buffer.deliver() {
            let is_same = |sent: &Sent| sent.name == message.dot() && sent.message.body == message.body;
            let Some(place) = self.sent.iter().position(is_same) else {
                return Err(format!("{own} delivers a message that no process has sent"));
            };
            let Sent { name, causes, .. } = &self.sent[place];
            self.story += &format!(", delivers {name}");
            if let Some(cause) = causes.difference(delivered).next() {
                return Err(format!("{own} should deliver {} before {name}", self.sent[*cause].name));
            }
            if !delivered.insert(place) {
                return Err(format!("{own} should deliver {name} only once"));
            }
        }
        let waiting: Vec<&Sent> = self.arrived[at].difference(delivered).map(|it| &self.sent[*it]).collect();
        if let Some(due) = waiting.iter().find(|sent| sent.causes.is_subset(delivered)) {
            return Err(format!(
                "{own} has received {} and delivered all its causes, so it should deliver it",
                due.name
            ));
        }
        if buffer.waiting() != waiting.len() {
            return Err(format!(
                "the length of `buffer.waiting` at {own} should be {}, but it is {}",
                waiting.len(),
                buffer.waiting()
            ));
        }
        Ok(())
    }
}

type Server = synod_broadcast::Broadcast<u64>;

struct Broadcast;

impl Algorithm for Broadcast {
    type Node = Server;
    const NAME: &'static str = "broadcast";

    fn config(nodes: u32) -> Config {
        Config { guarantee: Guarantee::Causal, ..Config::new((1..=nodes).map(NodeId)) }
    }
}

/// Connects the lab to the simulator.
impl Simulated for Broadcast {
    fn request(client: ClientId, nth: u64, _: &mut Draws) -> u64 {
        u64::from(client.0) << 32 | nth
    }

    fn renumber(request: &mut u64, number: &mut dyn FnMut(i64) -> i64) {
        *request = number(request.cast_signed()).cast_unsigned();
    }

    fn invariants() -> Box<dyn Invariants<Server>> {
        counted::<Self>(200_000, Watch::<u64>::default())
    }

    fn properties(config: &Config) -> &'static [&'static str] {
        config.guarantee.properties()
    }

    fn disagreement() -> Option<Disagreement<Server>> {
        Some(|nodes| differing(nodes, |node| &node.log().names))
    }

    /// Each server can broadcast alone.
    fn tolerance(_: u32) -> Tolerance {
        Tolerance { needed: Some(1), ..Tolerance::default() }
    }

    fn label(message: &BroadcastMessage<u64>) -> String {
        match message {
            BroadcastMessage::Messages(messages) => {
                let stamped: Vec<_> =
                    messages.iter().map(|it| format!("{} {}", it.dot(), it.clock)).collect();
                stamped.join(", ")
            }
            BroadcastMessage::Has(names) => format!("Has delivered {}", names.up_to()),
        }
    }

    fn describe(event: &BroadcastEvent) -> Note {
        let note = Note::new(event.caption());
        if matches!(event, BroadcastEvent::Waits { .. }) { note } else { note.detail() }
    }

    fn roles() -> Option<Box<dyn film::Roles<Server>>> {
        Some(Box::new(|_: NodeId, view: &View| match view.waiting {
            0 => film::Role::new(format!("{} delivered", view.delivered), film::Rank::Plain),
            waiting => film::Role::new(
                format!("{} delivered, holds back {waiting}", view.delivered),
                film::Rank::Tries,
            ),
        }))
    }

    fn state_renderer() -> Option<Box<dyn film::StateRenderer<Server>>> {
        Some(Box::new(|node: &Server| {
            let messages = &node.log().messages;
            let last = &messages[messages.len().saturating_sub(film::MAX_CELLS)..];
            vec![
                film::Row::list("delivered", last.iter().map(|message| message.dot())).out_of(messages.len()),
            ]
        }))
    }

    fn format_request(_: &u64) -> String {
        "broadcast".into()
    }

    fn format_response(name: &Dot) -> String {
        format!("sent as {name}")
    }

    /// The lab asks for progress within a deadline, and not for an answer to each call.
    fn liveness() -> synod_lab::LivenessPromise {
        synod_lab::LivenessPromise::UnderLoad
    }
}
