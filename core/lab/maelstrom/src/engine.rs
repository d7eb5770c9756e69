//! The event loop, which is the same in real time and in virtual time.
//!
//! A run starts the nodes, waits for their replies to `init`, plays the plan, heals all faults, and makes the
//! final reads.
//!
//! Other messages to a node wait until it has answered `init`, unless it writes to a service or a peer first.
mod clients;
mod faults;
mod routing;
pub(crate) mod scripted;

use std::{
    collections::BTreeMap,
    hash::Hasher,
    path::{Path, PathBuf},
    time::Duration,
};

use synod_lab_programs::Stopped;
use synod_protocol::{Digest, NodeId, Place, StepKind};
use tempfile::TempDir;

use self::{clients::Client, routing::Packet};
use crate::{
    Action, Call, Fault, Plan, Planned, Services, Start, Test, Timing,
    host::{Host, host},
    network::Network,
    trace::{ExternalNode, Trace},
};

/// The least time between the end of the plan and the final reads.
const RECOVERY: Duration = Duration::from_secs(10);

/// All that happened in a run.
#[derive(Debug, Default)]
pub struct Run {
    /// The calls of the workload, in the order of their requests.
    pub calls: Vec<Call>,
    /// Why the run ended early, if it did.
    pub broken: Option<Broken>,
    /// The counts of messages.
    pub traffic: Traffic,
    /// A hash of all that the nodes printed, with its times.
    pub digest: u64,
    /// The time that the run took on the test's clock.
    pub length: Duration,
    /// The items of the plan that were carried out, with the clients that made the requests.
    pub played: Vec<Planned>,
    /// For each played request, its index in `played` and the index of its first call.
    pub(crate) first_call_of_request: Vec<(usize, usize)>,
    /// The faults and their ends, as text.
    pub faults: Vec<(Duration, String)>,
    /// The first reply that no client was waiting for, and how many there were.
    pub(crate) stray_replies: Option<(String, u64)>,
    /// The first reply that breaks the protocol, and that Maelstrom's clients would only ignore.
    pub(crate) ignored_reply: Option<String>,
    /// The first two replies to one request that cannot both be true.
    pub(crate) contradiction: Option<String>,
    /// Whether a request of the workload has reached a node after its restart.
    pub(crate) has_asked_restarted_node: bool,
    /// Why Maelstrom would refuse a message that belongs to no call of the workload, or the envelope of a
    /// reply.
    pub(crate) schema_violation: Option<String>,
    /// The time at which the plan began.
    pub(crate) origin: Duration,
    pub(crate) is_real_time: bool,
    /// Whether the program asked for the stepped mode.
    pub(crate) asked_for_stepped_mode: bool,
    pub(crate) trace: Trace,
}

/// Counts of messages.
#[derive(Clone, Debug, Default)]
pub struct Traffic {
    /// The messages between nodes, and between nodes and services.
    pub servers: u64,
    /// The bytes in the bodies of these.
    pub server_bytes: u64,
    /// The messages from and to services.
    pub services: u64,
    /// The requests and replies of clients.
    pub clients: u64,
    /// The messages that each node sent to each node.
    pub links: Vec<Vec<u64>>,
    /// The messages that the fault `loss` struck.
    pub lost: u64,
    /// The messages that the fault `duplicate` struck.
    pub duplicated: u64,
    /// The times that a node was woken by a timer, in virtual time.
    pub wakes: u64,
}

/// A node that cannot be tested any further.
#[derive(Debug)]
pub struct Broken {
    /// The index of the node.
    pub node: usize,
    /// The way in which the node failed.
    pub why: Stopped,
    /// The last line that the node received.
    pub input: Option<String>,
}

enum Event<'a> {
    Plan(&'a Planned),
    FaultEnds(&'a Fault),
    PlanEnds,
    FinalReads,
    /// Clients repeat the final reads that were incomplete. The field is the time after which they stop
    /// trying.
    Retries(Duration),
    /// A node has started up.
    Starts(usize),
    /// A node takes the messages of its peers from now on, if it is still in this incarnation.
    Listens {
        node: usize,
        incarnation: u64,
    },
    Arrives(Box<Packet>),
    /// A timer of this node is due, unless the node has asked for another time since.
    Wake(usize, Duration),
    /// A client's request with this `msg_id` times out.
    Timeout(usize, u64),
}

#[derive(Default)]
struct Process {
    /// How many faults keep the node down, and how many keep it paused.
    active_kills: u32,
    /// The number of faults that keep the node paused.
    pauses: u32,
    /// How often the node has been started. The count identifies its current incarnation.
    boot_count: u64,
    /// Whether the node has answered `init` and the workload's setup in this incarnation.
    is_ready: bool,
    /// The senders whose messages wait, because the node is still handling `init`.
    held_senders: Senders,
    /// The messages that arrived during a pause, or during `init`.
    held: Vec<Packet>,
    /// The node's clock is ahead of the test's by this much.
    clock_offset: Duration,
    /// The time of the node's next timer, on its own clock.
    wake: Option<Duration>,
    /// The program's durable writes, which it gets back after a restart.
    records: Vec<String>,
    last_input: Option<String>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Senders {
    #[default]
    None,
    Peers,
    PeersAndServices,
}

pub(crate) struct Engine<'a> {
    test: &'a Test,
    plan: &'a Plan,
    logs: Option<PathBuf>,
    host: Box<dyn Host + 'a>,
    /// The nodes' files outlast a kill, but not the run. This field follows `host`, so the programs end first.
    working_folder: Option<TempDir>,
    /// Whether a hello ends the run, so that the caller can start again in the stepped mode.
    stops_at_hello: bool,
    now: Duration,
    queue: BTreeMap<(Duration, u64), Event<'a>>,
    /// Events at equal times keep the order in which they were scheduled.
    scheduled: u64,
    /// The id of the latest packet.
    packets: u64,
    network: Network<'a>,
    services: Services,
    processes: Vec<Process>,
    /// The first clients set up one node each, and the others run the workload.
    clients: Vec<Client>,
    /// Whether the plan has been scheduled, which happens once all nodes are ready.
    has_plan_begun: bool,
    /// Whether the plan will begin no other call.
    has_plan_ended: bool,
    /// Whether [`Event::Retries`] is yet to come.
    will_retry: bool,
    /// The source of start delays, clock offsets and jitter. It is `Fixed` in real time, where the machine
    /// provides these.
    timing: Timing,
    /// The departure time of the latest message of each node, service and client.
    last_departure: Vec<Duration>,
    /// The time of the latest request or reply.
    latest_timestamp: Duration,
    /// The messages and timers of the current second, which reveal floods and busy waits.
    activity: routing::ActivityInSecond,
    /// The size of the messages that are in flight, or wait for a paused node, or are replies in the history.
    stored_message_bytes: u64,
    digest: Digest,
    run: Run,
}

impl Test {
    /// Plays a plan. `start` starts programs in virtual time, and without it they run in real time. The
    /// stderr of each node is appended to a file in `logs`. `progress` gets each new second of the test's
    /// clock.
    pub fn run(
        &self,
        plan: &Plan,
        start: Option<Start<'_>>,
        logs: Option<&Path>,
        progress: &dyn Fn(u64),
    ) -> Run {
        self.engine(plan, start, logs, Trace::default()).run_to_end(progress)
    }

    pub(crate) fn engine<'a>(
        &'a self,
        plan: &'a Plan,
        start: Option<Start<'a>>,
        logs: Option<&Path>,
        trace: Trace,
    ) -> Engine<'a> {
        let nodes = self.nodes.len();
        let timing = if start.is_some() { self.timing } else { Timing::Fixed };
        let mut engine = Engine {
            test: self,
            plan,
            logs: logs.map(Path::to_owned),
            host: host(nodes, start),
            working_folder: None,
            // Unless the user has chosen a mode, the program may choose the stepped one.
            stops_at_hello: self.mode.is_none(),
            now: Duration::ZERO,
            queue: BTreeMap::new(),
            scheduled: 0,
            packets: 0,
            network: Network::new(self),
            services: Services::new(self.seed, nodes),
            processes: (0..nodes)
                .map(|node| Process { clock_offset: timing.offset(self.seed, node), ..Process::default() })
                .collect(),
            clients: (0..nodes + self.clients).map(|index| Client::new(index, self)).collect(),
            has_plan_begun: false,
            has_plan_ended: false,
            will_retry: false,
            timing,
            // Each node counts twice, because it has a client of its own for its setup.
            last_departure: vec![Duration::ZERO; Services::NAMES.len() + 2 * nodes + self.clients],
            latest_timestamp: Duration::ZERO,
            activity: routing::ActivityInSecond::default(),
            stored_message_bytes: 0,
            digest: Digest::new(0),
            run: Run { trace, is_real_time: start.is_none(), ..Run::default() },
        };
        engine.run.trace.names.clone_from(&self.nodes);
        engine.run.traffic.links = vec![vec![0; nodes]; nodes];
        engine
    }
}

impl<'a> Engine<'a> {
    pub(crate) fn run_to_end(mut self, progress: &dyn Fn(u64)) -> Run {
        let broken = self.play(progress).err();
        self.finish(broken)
    }

    fn finish(self, broken: Option<Broken>) -> Run {
        Run { broken, digest: self.digest.finish(), length: self.now, ..self.run }
    }

    fn play(&mut self, progress: &dyn Fn(u64)) -> Result<(), Broken> {
        self.working_folder =
            self.test.working_folder().map_err(|error| self.broken(0, Stopped::NotStarted(error)))?;
        (0..self.test.nodes.len()).try_for_each(|node| self.boot(node))?;
        while let Some(&(due, _)) = self.queue.keys().next() {
            let is_done = self.has_plan_ended && !self.will_retry && self.clients.iter().all(Client::is_free);
            if is_done || self.run.asked_for_stepped_mode && self.stops_at_hello {
                break;
            }
            // In virtual time this jumps to `due`. In real time it returns earlier if a node prints a line,
            // which then belongs to no known input.
            let (now, printed) = self.host.wait(due);
            if now.as_secs() > self.now.as_secs() {
                progress(now.as_secs());
            }
            self.now = self.now.max(now);
            match printed {
                Some((node, Ok(line))) => self.on_output(node, None, &[line])?,
                Some((node, Err(why))) => return Err(self.broken(node, why)),
                None => self.handle_next()?,
            }
        }
        Ok(())
    }

    fn handle_next(&mut self) -> Result<(), Broken> {
        let Some((_, event)) = self.queue.pop_first() else { return Ok(()) };
        match event {
            Event::Plan(item) => match &item.action {
                Action::Request(client, operation) => self.request(item.at, *client, operation),
                Action::Fault(fault, _) => {
                    self.run.played.push(item.clone());
                    self.begin_fault(fault);
                }
            },
            Event::FaultEnds(fault) => self.end_fault(fault)?,
            Event::PlanEnds if self.test.workload.has_final_reads() => {
                // A value may have to pass through all nodes, with a round trip for each.
                let to_spread = self.test.latency * 2 * self.test.nodes.len() as u32;
                let recovery = RECOVERY.max(to_spread).max(self.test.workload.timeout(self.test));
                self.schedule(self.now + recovery, Event::FinalReads);
            }
            Event::PlanEnds => self.has_plan_ended = true,
            Event::FinalReads => self.final_reads(),
            Event::Retries(until) => self.retry_final_reads(until),
            // A node's start-up delay is modelled as a pause, which ends here.
            Event::Starts(node) => self.end_pause(node)?,
            Event::Listens { node, incarnation } if self.processes[node].boot_count == incarnation => {
                self.release_held_messages(node)?
            }
            Event::Listens { .. } => {}
            Event::Arrives(packet) => self.on_arrival(*packet)?,
            Event::Wake(node, wake) => self.wake(node, wake)?,
            Event::Timeout(client, id) => self.on_timeout(client, id)?,
        }
        Ok(())
    }

    /// Schedules the plan, once all nodes are ready for the first time.
    fn begin_plan(&mut self) {
        let origin = self.now;
        let plan = self.plan;
        self.run.origin = origin;
        self.has_plan_begun = true;
        let at = |time: u64| origin + Duration::from_micros(time.min(plan.end));
        for item in &plan.items {
            self.schedule(at(item.at), Event::Plan(item));
            if let Action::Fault(fault, until) = &item.action {
                self.schedule(at(item.at.max(*until)), Event::FaultEnds(fault));
            }
        }
        self.schedule(at(plan.end), Event::PlanEnds);
    }

    fn schedule(&mut self, at: Duration, event: Event<'a>) {
        self.scheduled += 1;
        self.queue.insert((at, self.scheduled), event);
    }

    /// Adds a step to the trace, at the present time.
    fn trace(&mut self, place: Place, what: StepKind<'static, ExternalNode>) {
        self.run.trace.push(self.now, place, what);
    }

    fn broken(&mut self, node: usize, why: Stopped) -> Broken {
        Broken { node, why, input: self.processes[node].last_input.take() }
    }
}

fn node_id(node: usize) -> NodeId {
    NodeId(node as u32 + 1)
}
