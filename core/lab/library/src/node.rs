//! Wraps a third-party library, such as raft-rs, as a [`Node`], so that the simulator can test it.
//!
//! The user writes an adapter for the library, which is a replicated log, a service, a membership protocol or
//! a replicated data type. `Hosted` calls the adapter through `dyn`, so the harnesses are compiled once for
//! all libraries. Each step has three parts:
//!
//! 1. The adapter gets the input: a message, a request, a tick, or a periodic action of an operator
//!    (`chore`).
//! 2. The node flushes the library, which hands its queued writes and messages to `Io`. They become the
//!    step's effects. With `batch_inputs`, the flush may wait for a timer.
//! 3. The node copies the library's role, members or value into `Observed`, where the invariants read them.
use std::{
    collections::BTreeMap,
    fmt,
    hash::{Hash, Hasher},
    mem,
    ops::Range,
    sync::{Arc, Mutex, PoisonError, atomic::AtomicBool},
    time::Duration,
};

use synod_lab_core::protocol::{Caller, Effects, Node, NodeId};

use crate::{
    Boot, Cluster, Disk, Io,
    checks::{DECIDED_NEVER_FALLS, EDITS_CHANGE_VALUE},
    cluster::cluster_under_test,
    data::{Event, Message, Record, Records, Request, Response, Role, Timer, View, digest, node_names},
    edits::{self, Acknowledged},
    library::AnyAdapter,
    settings::{BATCH_INPUTS, NODES, SEED, Settings, TCP},
};

/// A running library, and what the checks know of it.
///
/// `Node` asks for `Clone`, `Eq` and `Hash`, which only the model checker needs. They cover the observed part
/// alone, and a clone cannot take a step.
pub(crate) struct Hosted {
    /// What the library last reported about itself.
    pub(crate) observed: Observed,
    /// The check of membership sets this from the heal until it has finished, because a node cannot see the
    /// heal. Only the end of the run depends on the flag.
    pub(crate) awaits_check: AtomicBool,
    /// The check of a data type keeps the acknowledged edits of all nodes here. No step depends on them.
    pub(crate) acknowledged: Mutex<Acknowledged>,
    /// The mutex makes the node `Sync`. Only a test's own invariants lock it.
    pub(crate) running: Option<Mutex<Running>>,
}

/// The state of a library that the checks read. Each step updates it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Observed {
    pub(crate) nodes: u64,
    pub(crate) voters: Vec<u64>,
    /// The term that the node leads, if it can tell.
    led_term: Option<u64>,
    pub(crate) view: View,
    /// The [version](crate::DataType::version) of a data type.
    pub(crate) version: BTreeMap<u64, u64>,
    /// The latest decided (or commit) index that a log reported.
    decided: u64,
    /// Whether the latest step answered a read that a majority must have confirmed.
    pub(crate) answered_as_leader: bool,
    /// The time that has passed since the boot or the latest call, by the node's ticks.
    pub(crate) idle: Duration,
}

/// The live library with its I/O, which cannot be cloned.
pub(crate) struct Running {
    pub(crate) adapter: AnyAdapter,
    io: Io,
    /// The user's description of the test, which all nodes share: how to boot an adapter, the tick interval,
    /// and the chores.
    cluster: Arc<Cluster>,
    batches_inputs: bool,
    /// Whether `Timer::Flush` is armed.
    is_flush_due: bool,
    /// How many edits in a row have left the value as it was.
    ineffective_edits: u32,
}

/// A replica that ignores this many edits would converge without being tested.
const MAX_INEFFECTIVE_EDITS: u32 = 100;

/// How long a node that batches its inputs waits for more of them.
const FLUSH_DELAY: Range<Duration> = Duration::from_millis(1)..Duration::from_millis(5);

impl Node for Hosted {
    type Config = Settings;
    type Message = Message;
    type Timer = Timer;
    type Request = Request;
    type Response = Response;
    type Event = Event;
    type Record = Record;
    type Durable = Records;
    type View = View;

    fn boot(id: NodeId, settings: &Settings, records: Records, out: &mut Effects<Self>) -> Self {
        let cluster = cluster_under_test();
        let id = id.0.into();
        let nodes = settings.get(NODES);
        let incarnation = records.boots;
        // A library persists either bytes, which are in `records`, or clones of a Rust value, which
        // `settings.clones` keeps.
        let disk = Disk::recovered(id, records, &settings.clones);
        let seed = digest(&(settings.get(SEED), id, incarnation));
        let boot = Boot { id, nodes, life: incarnation, seed, disk, values: settings.values.clone() };
        let mut io = Io::new(&boot, cluster.tick, mem::take(out));
        let mut adapter = (cluster.boot)(&boot);
        arm_tick(&mut io);
        for (index, name) in cluster.chores.iter().enumerate() {
            if settings.get(name) != 0 {
                io.out.set_timer(Timer::Chore(index), chore_delay(&cluster));
            }
        }
        adapter.library().flush(&mut io);
        io.persist();
        let view = view(&adapter, &io);
        let led_term = report_led_term(None, &adapter, &mut io);
        *out = mem::take(&mut io.out);
        let batches_inputs = settings.get(BATCH_INPUTS) != 0;
        Hosted {
            observed: Observed {
                nodes,
                voters: cluster
                    .voters
                    .as_ref()
                    .map_or_else(|| (1..=nodes).collect(), |voters_of| voters_of(adapter.as_any())),
                led_term,
                view,
                version: version(&adapter),
                decided: 0,
                answered_as_leader: false,
                idle: Duration::ZERO,
            },
            awaits_check: AtomicBool::new(false),
            acknowledged: Mutex::default(),
            running: Some(Mutex::new(Running {
                adapter,
                io,
                cluster,
                batches_inputs,
                is_flush_due: false,
                ineffective_edits: 0,
            })),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Message, out: &mut Effects<Self>) {
        self.step(out, &mut |Running { adapter, io, .. }, _| {
            match message {
                Message::Library { bytes, .. } => adapter.library().receive(from.0.into(), &bytes.0, io),
                Message::Reconnected => adapter.library().reconnected(from.0.into(), io),
                // The node has sent this message to itself. Messages wait for earlier writes, so its `nth`
                // fsync is now complete.
                Message::Synced { life: incarnation, nth } => {
                    // The library learns of each completed sync once and in order, even if this message is
                    // late or repeated.
                    while let Some(library_sync_id) = io.next_synced(*incarnation, *nth) {
                        adapter.library().synced(library_sync_id, io);
                    }
                }
            }
            Flush::Soon
        });
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        self.step(out, &mut |Running { adapter, io, cluster, is_flush_due, .. }, observed| {
            match timer {
                Timer::Flush => {
                    *is_flush_due = false;
                    return Flush::Now;
                }
                Timer::Tick => {
                    observed.idle += io.tick;
                    io.count_tick();
                    arm_tick(io);
                    adapter.library().tick(io);
                }
                Timer::Chore(index) => {
                    io.out.set_timer(timer, chore_delay(cluster));
                    adapter.library().chore(cluster.chores[index], io);
                }
            }
            Flush::Soon
        });
    }

    fn on_request(&mut self, from: Caller, request: &Request, out: &mut Effects<Self>) {
        self.step(out, &mut |Running { adapter, io, ineffective_edits, .. }, observed| {
            observed.idle = Duration::ZERO;
            // `Io` remembers the caller, because the answer may come in a later step.
            io.note_call(from);
            match (adapter, request, &observed.view) {
                (AnyAdapter::Log(log), Request::Store(command), _) => {
                    // A key-value store runs on the log. A read uses the library's own reads if it can. All
                    // else is proposed as an entry.
                    io.read_or_propose(&mut **log, from, command)
                }
                (AnyAdapter::Service(service), Request::Own(request_json), _) => {
                    service.call_with(request_json, io)
                }
                (_, Request::Members, View::Membership { members }) => {
                    io.answer(from, Response::Shows(node_names(members)));
                }
                (
                    AnyAdapter::DataType(replica),
                    Request::Edit(edit_seed),
                    View::DataType { value: before },
                ) => {
                    replica.edit(*edit_seed, io);
                    let value = replica.value();
                    *ineffective_edits = if *value == **before { *ineffective_edits + 1 } else { 0 };
                    if *ineffective_edits == MAX_INEFFECTIVE_EDITS {
                        io.violate(
                            EDITS_CHANGE_VALUE,
                            format_args!("has the same value after {MAX_INEFFECTIVE_EDITS} edits"),
                        );
                    }
                    // These are the version counters that the edit increased. A later check uses them to
                    // detect that the edit was lost.
                    let raised = edits::raised_counters(&observed.version, replica.version());
                    let response = if *ineffective_edits > 0 {
                        Response::Unchanged
                    } else if raised.is_empty() {
                        Response::Shows(value)
                    } else {
                        Response::Edited { value, node: io.id, raised }
                    };
                    io.answer(from, response);
                }
                // Only an edited replay file asks a library for what it does not offer.
                _ => {}
            }
            Flush::Soon
        });
    }

    fn view(&self) -> View {
        self.observed.view.clone()
    }

    /// Asks the simulator for TCP-like links, by returning the message with which it reports a new
    /// connection.
    fn reconnected(settings: &Settings) -> Option<Message> {
        (settings.get(TCP) != 0).then_some(Message::Reconnected)
    }
}

/// When the library is flushed after an input.
#[derive(PartialEq, Eq)]
enum Flush {
    Now,
    /// A node that batches its inputs waits for [`Timer::Flush`].
    Soon,
}

impl Hosted {
    /// Passes an input to the library, flushes it, and checks the result.
    fn step(&mut self, out: &mut Effects<Self>, input: &mut dyn FnMut(&mut Running, &mut Observed) -> Flush) {
        let running =
            self.running.as_mut().expect("a library cannot be cloned, so no model checker can run it");
        let running = running.get_mut().unwrap_or_else(PoisonError::into_inner);
        // The library emits its effects through `Io`, so `Io` holds the step's list until the swap at the
        // end.
        mem::swap(out, &mut running.io.out);
        let flush = input(running, &mut self.observed);
        let Running { adapter, io, cluster, batches_inputs, is_flush_due, .. } = running;
        if flush == Flush::Now || !*batches_inputs {
            adapter.library().flush(io);
        } else if !mem::replace(is_flush_due, true) {
            io.out.set_timer(Timer::Flush, FLUSH_DELAY);
        }
        // The writes whose sync the library has begun become effects of this step.
        io.persist();
        if let Some(voters) = cluster.voters.as_ref().map(|voters_of| voters_of(adapter.as_any()))
            && voters != self.observed.voters
        {
            // It is unknown which set of voters confirms the pending reads, so they are exempted from that
            // check.
            io.note_new_voters();
            self.observed.voters = voters;
        }
        self.observed.update(adapter, io);
        mem::swap(out, &mut io.out);
    }
}

impl Observed {
    pub(crate) fn leads(&self) -> bool {
        matches!(self.view, View::Log { role: Role::Leader, .. })
    }

    /// Reads the library's state after a step, emits events for what changed, and checks that the decided
    /// index has not fallen.
    fn update(&mut self, adapter: &AnyAdapter, io: &mut Io) {
        let was_leader = self.leads();
        let before = mem::replace(&mut self.view, view(adapter, io));
        self.version = version(adapter);
        self.led_term = report_led_term(self.led_term, adapter, io);
        match &self.view {
            View::Log { .. } if was_leader != self.leads() && self.led_term.is_none() => {
                io.note(if was_leader { Event::Resigns } else { Event::Leads })
            }
            View::Membership { members } if before != self.view => io.note(Event::Shows(node_names(members))),
            View::DataType { value } if before != self.view => io.note(Event::Shows(value.to_string())),
            _ => {}
        }
        if let AnyAdapter::Log(log) = adapter {
            self.answered_as_leader = io.answer_reads() && self.leads() && was_leader;
            let before = self.decided;
            let now = log.decided().unwrap_or(self.decided);
            if now < before {
                io.violate(
                    DECIDED_NEVER_FALLS,
                    format_args!("had decided {before} entries, and now says {now}"),
                );
            }
            self.decided = now;
        }
    }
}

/// Returns the term that the node leads, and reports it if it is new.
fn report_led_term(before: Option<u64>, adapter: &AnyAdapter, io: &mut Io) -> Option<u64> {
    let (is_leader, term) = adapter.leadership();
    let term = term.filter(|_| is_leader)?;
    if before != Some(term) {
        io.note(Event::LeadsTerm(term));
    }
    Some(term)
}

fn role(adapter: &AnyAdapter) -> Role {
    let (is_leader, _term) = adapter.leadership();
    if is_leader { Role::Leader } else { Role::Follower }
}

/// Returns the part of the library's state that traces and invariants see.
fn view(adapter: &AnyAdapter, io: &Io) -> View {
    match adapter {
        AnyAdapter::Log(_) | AnyAdapter::Service(_) => {
            View::Log { role: role(adapter), applied: io.applied() }
        }
        AnyAdapter::Membership(membership) => {
            let mut members = membership.members();
            members.push(io.id);
            members.sort_unstable();
            members.dedup();
            View::Membership { members }
        }
        AnyAdapter::DataType(replica) => View::DataType { value: replica.value().into() },
    }
}

fn version(adapter: &AnyAdapter) -> BTreeMap<u64, u64> {
    match adapter {
        AnyAdapter::DataType(replica) => replica.version(),
        _ => BTreeMap::new(),
    }
}

fn chore_delay(cluster: &Cluster) -> Range<Duration> {
    cluster.chores_every / 20..cluster.chores_every * 2
}

/// Ticks come a third early or late, so that nodes do not tick in step.
fn arm_tick(io: &mut Io) {
    io.out.set_timer(Timer::Tick, io.tick * 2 / 3..io.tick * 4 / 3);
}

impl Clone for Hosted {
    fn clone(&self) -> Hosted {
        Hosted {
            observed: self.observed.clone(),
            awaits_check: AtomicBool::new(false),
            acknowledged: Mutex::default(),
            running: None,
        }
    }
}

impl PartialEq for Hosted {
    fn eq(&self, other: &Hosted) -> bool {
        self.observed == other.observed
    }
}

impl Eq for Hosted {}

impl Hash for Hosted {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.observed.hash(state);
    }
}

impl fmt::Debug for Hosted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.observed.view.fmt(f)
    }
}
