//! The loop that hands the node its inputs, and its records to the disk.
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use synod_protocol::{Answer, Caller, Loss, NodeId, Time};
use synod_runtime_driver::{Machine, Parcel, Wire};
use tokio::{
    sync::{mpsc, oneshot, watch},
    time::{self, sleep},
};
use tonic::Status;

use super::{
    Facts,
    calls::{Ask, Calls},
    disk::{self, Disk},
    gate::Burst,
    hand_over::HandOver,
    inbound::Arrival,
    known::Known,
    meta::Meta,
    outbound::Peers,
    readiness::Readiness,
};
use crate::{Error, error::printable, metrics::Metric, proto, warn};

/// The loop wakes at least so often, to send spans and to end calls that took too long.
const PULSE: Duration = Duration::from_millis(100);
/// The node takes so many inputs of each queue before its outputs leave.
const BATCH: usize = 256;
/// A node takes no input while so many outputs, or so many bytes, wait for its disk.
const MOST_WAITING: (usize, u64) = (1 << 16, 64 << 20);
/// A node that is asked to stop gives the calls that it has taken this long.
const DRAIN: Duration = Duration::from_secs(1);

pub(super) enum Control {
    Disk(disk::Report),
    Status(oneshot::Sender<proto::StatusResponse>),
    Metrics(oneshot::Sender<Vec<Metric>>),
    /// Asks for a new session, and for the leader that the node knows.
    Open(oneshot::Sender<(proto::Session, Option<u64>)>),
    Snapshot(disk::Waiter),
    Stop,
    /// A peer refuses the data folder of this node.
    Refused(String),
}

pub(super) struct Inputs {
    pub(super) peers: mpsc::Receiver<Arrival>,
    pub(super) clients: mpsc::Receiver<Ask>,
    pub(super) controls: mpsc::UnboundedReceiver<Control>,
}

pub(super) struct Outputs {
    pub(super) peers: Peers,
    pub(super) calls: Calls,
    pub(super) burst: Burst,
}

/// Both only fill queues. Other tasks of this thread empty them, and so nothing leaves before the loop awaits something.
impl Wire for Outputs {
    fn send(&mut self, to: NodeId, parcel: Parcel) -> Result<(), Loss> {
        self.peers.send(to, parcel)
    }

    fn answer(&mut self, caller: Caller, answer: Answer<String>) -> bool {
        if let Answer::Done(json) = &answer
            && let Err(refusal) = self.burst.admit(json.len())
        {
            self.calls.fail(caller, refusal, Instant::now());
            return false;
        }
        self.calls.answer(caller, answer, Instant::now())
    }
}

pub(super) struct EventLoop {
    pub(super) facts: Arc<Facts>,
    booted: Instant,
    pub(super) machine: Box<dyn Machine>,
    pub(super) outputs: Outputs,
    pub(super) disk: Disk,
    known: Known,
    meta: Meta,
    pub(super) received: u64,
    pub(super) refused: u64,
    /// How many inputs of peers and of clients waited when the loop last looked.
    pub(super) queued: (usize, usize),
    stops_at: Option<Instant>,
    /// The leader in the algorithm's view, at the last pulse.
    leader: Option<u64>,
    pub(super) readiness: Readiness,
    pub(super) hand_over: Option<HandOver>,
}

impl EventLoop {
    pub(super) fn new(
        facts: Arc<Facts>,
        booted: Instant,
        machine: Box<dyn Machine>,
        outputs: Outputs,
        disk: Disk,
        known: Known,
        meta: Meta,
    ) -> EventLoop {
        EventLoop {
            readiness: Readiness::new(facts.id, &facts.node_config),
            hand_over: None,
            facts,
            booted,
            machine,
            outputs,
            disk,
            known,
            meta,
            received: 0,
            refused: 0,
            queued: (0, 0),
            stops_at: None,
            leader: None,
        }
    }

    pub(super) async fn run(mut self, mut inputs: Inputs, health: watch::Sender<bool>) -> Result<(), Error> {
        let (mut pulse, mut has_led) = (time::interval(PULSE), false);
        pulse.set_missed_tick_behavior(time::MissedTickBehavior::Delay);
        let mut timer = std::pin::pin!(sleep(Duration::ZERO));
        self.judge_readiness();
        while self.is_handing_over()
            || self.stops_at.is_none_or(|at| Instant::now() < at && !self.outputs.calls.is_empty())
        {
            let now = self.now();
            let due = self.machine.tick(now, &mut self.outputs);
            self.flush()?;
            let is_busy = due.is_some_and(|due| due <= now);
            if let Some(due) = due.filter(|_| !is_busy) {
                let deadline = time::Instant::from_std(self.booted) + Duration::from_nanos(due.0);
                // Most steps move a timer to a later time. To wake early now and then is cheaper than to tell tokio each time.
                if timer.is_elapsed() || deadline < timer.deadline() {
                    timer.as_mut().reset(deadline);
                }
            }
            let has_room = self.has_room();
            tokio::select! {
                Some(control) = inputs.controls.recv() => {
                    let was_stopping = self.stops_at.is_some();
                    self.control(control)?;
                    if self.stops_at.is_some() && !was_stopping {
                        self.readiness.is_stopping = true;
                        self.judge_readiness();
                        self.begin_hand_over();
                        self.flush()?;
                    }
                }
                Some(arrival) = inputs.peers.recv(), if has_room => self.arrive(arrival),
                Some(ask) = inputs.clients.recv(), if has_room => self.ask(ask),
                () = &mut timer, if due.is_some() && !is_busy => {}
                () = tokio::task::yield_now(), if is_busy => {}
                _ = pulse.tick() => {
                    self.outputs.calls.expire(Instant::now());
                    let leads = self.machine.status().leads;
                    if std::mem::replace(&mut has_led, leads) != leads {
                        tracing::info!("{} {}", self.facts.id, if leads { "leads" } else { "leads no more" });
                    }
                    self.judge_readiness();
                }
            }
            if *health.borrow() != self.readiness.why_not.is_none() {
                health.send_replace(self.readiness.why_not.is_none());
            }
            self.queued = (inputs.peers.len(), inputs.clients.len());
            if has_room {
                std::iter::from_fn(|| inputs.peers.try_recv().ok())
                    .take(BATCH)
                    .for_each(|it| self.arrive(it));
                std::iter::from_fn(|| inputs.clients.try_recv().ok()).take(BATCH).for_each(|it| self.ask(it));
            }
        }
        self.flush()?;
        // The last answers have to get through their sockets.
        sleep(PULSE / 2).await;
        self.disk.close()?;
        self.known.save();
        tracing::info!("{} has shut down", self.facts.id);
        Ok(())
    }

    fn judge_readiness(&mut self) {
        let (status, peers) = (self.machine.status(), self.outputs.peers.reached());
        self.leader = status.view["leader"].as_u64();
        for line in self.readiness.judge(&status, &peers, Instant::now()) {
            tracing::info!("{line}");
        }
        self.outputs.peers.note_standing(self.readiness.standing);
    }

    pub(super) fn now(&self) -> Time {
        Time::ZERO.after(self.booted.elapsed())
    }

    fn has_room(&self) -> bool {
        self.machine.waiting() < MOST_WAITING.0 && self.disk.unsynced_bytes < MOST_WAITING.1
    }

    fn flush(&mut self) -> Result<(), Error> {
        let unrecorded = |error| Error::Machine(format!("the recording cannot be written: {error}"));
        let (frames, records) = self.machine.flush(self.now()).map_err(unrecorded)?;
        self.disk.write(frames, records);
        if self.disk.wants_snapshot() {
            self.disk.snapshot(self.machine.snapshot_in_parts());
        }
        if self.outputs.calls.needs_numbers() {
            self.outputs.calls.numbers = self.meta.reserve_numbers()?;
        }
        Ok(())
    }

    fn control(&mut self, control: Control) -> Result<(), Error> {
        match control {
            Control::Disk(report) => {
                if let Some(records) = self.disk.take(report)? {
                    self.outputs.peers.note_synced(records);
                    self.machine.synced(self.now(), records, &mut self.outputs);
                }
            }
            Control::Status(answer) => {
                self.judge_readiness();
                drop(answer.send(self.status()));
            }
            Control::Metrics(answer) => drop(answer.send(self.metrics())),
            Control::Open(answer) => drop(answer.send((self.outputs.calls.open(), self.leader))),
            Control::Snapshot(waiter) => self.disk.ask_for_snapshot(waiter),
            Control::Stop => drop(self.stops_at.get_or_insert(Instant::now() + DRAIN)),
            Control::Refused(why) => return Err(self.meta.refuse(why)),
        }
        Ok(())
    }

    fn arrive(&mut self, Arrival { stream, parcel, room: _room }: Arrival) {
        let from = NodeId(stream.hello.from);
        if self.known.has_seen(from, &parcel) {
            self.refused += 1;
            return warn(&format!("{from} repeats old envelopes, which are dropped"));
        }
        match self.machine.deliver(self.now(), from, &parcel, &mut self.outputs) {
            Ok(()) => {
                self.received += 1;
                self.known.note(from, &parcel);
            }
            Err(why) => {
                self.refused += 1;
                let algorithm = &self.facts.algorithm;
                // The reason may quote the payload, so only its sender hears it.
                warn(&format!("{from} sends what is no message of {algorithm}; is it of another version?"));
                stream.refuse(Status::invalid_argument(format!(
                    "this is no message of {algorithm}: {}",
                    printable(&why)
                )));
            }
        }
    }

    fn ask(&mut self, Ask { session, method, request, parent, deadline, reply }: Ask) {
        if self.stops_at.is_some() {
            return drop(reply.send(Err(Status::unavailable("this node is shutting down; ask another one"))));
        }
        let Some(caller) = self.outputs.calls.take(session, deadline, reply, Instant::now()) else { return };
        self.machine.set_method(method);
        if let Err(why) = self.machine.request(self.now(), caller, &request, parent, &mut self.outputs) {
            let why = format!("this is no request of {}: {}", self.facts.algorithm, printable(&why));
            self.outputs.calls.fail(caller, Status::invalid_argument(why), Instant::now());
        }
    }
}
