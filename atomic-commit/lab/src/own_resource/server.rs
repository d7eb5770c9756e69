//! A manager and its resource as one simulated node.
//!
//! Each call of the resource becomes a record, ahead of the manager's records of the same step. A crash can
//! therefore keep the call and lose the manager's record of it, as with two real disks.
use std::{collections::BTreeMap, fmt, time::Duration};

use serde::{Deserialize, Serialize};
use synod_atomic_commit::{
    CommitEvent, Config, Decision, TxnId, View,
    resource::{
        self, Effect, Manager, MessageOf, OutcomeOf, PersistentOf, RecordOf, Resource, ResourceProtocol,
        VoteOf,
    },
};
use synod_protocol::{Caller, Durable, Effects, Node, NodeId, macros::Event};

use super::{Workload, checked::Checked};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server<P, R: Workload>(Manager<P, Faulty<R>>);

/// Crashes of the resource are timers, so that every harness can schedule and shrink them. Each timer fires
/// once after a boot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer<T> {
    Manager(resource::Timer<T>),
    Crash(Crash),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Crash {
    /// The resource restarts between two calls, and is recovered at once.
    AndRecover,
    BeforeNextCall,
    AfterNextCall,
}

impl<T> Timer<T> {
    pub(super) fn is_crash(&self) -> bool {
        matches!(self, Timer::Crash(_))
    }
}

/// Diagrams print timers with `Debug`, so the wrappers are left out.
impl<T: fmt::Debug> fmt::Debug for Timer<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Timer::Manager(resource::Timer::Protocol(timer)) => timer.fmt(f),
            Timer::Manager(timer) => timer.fmt(f),
            Timer::Crash(crash) => write!(f, "Crash{crash:?}"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
#[non_exhaustive]
pub enum ServerEvent {
    Protocol(CommitEvent),
    /// The text shows a call of the resource in diagrams.
    Resource(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
#[non_exhaustive]
pub enum Record<P: ResourceProtocol, R: Workload> {
    Manager(RecordOf<P, R>),
    CreateResource(NodeId),
    Resource(Call<R::Work>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Call<W> {
    Prepare(TxnId, W),
    Finish(TxnId, Decision),
    InDoubt,
    Crash,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Disks<P: ResourceProtocol, R: Workload> {
    manager: PersistentOf<P, R>,
    resource: Option<Checked<R>>,
}

impl<P: ResourceProtocol, R: Workload> Default for Disks<P, R> {
    fn default() -> Self {
        Disks { manager: Default::default(), resource: None }
    }
}

impl<P: ResourceProtocol, R: Workload> Durable for Disks<P, R> {
    type Record = Record<P, R>;

    fn apply(&mut self, record: &Record<P, R>) {
        match (record, &mut self.resource) {
            (Record::Manager(record), _) => self.manager.apply(record),
            (Record::CreateResource(node), resource) => *resource = Some(Checked::new(*node)),
            (Record::Resource(call), Some(checked)) => match call {
                Call::Prepare(txn, work) => drop(checked.prepare(*txn, work)),
                Call::Finish(txn, decision) => checked.finish(*txn, *decision),
                Call::InDoubt => drop(checked.in_doubt()),
                Call::Crash => checked.resource.crash(),
            },
            (Record::Resource(_), None) => {}
        }
    }
}

/// A resource that crashes when it is told to, and notes its calls.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Faulty<R: Workload> {
    checked: Checked<R>,
    next_crash: Option<Crash>,
    /// The calls of the current step.
    calls: Vec<Call<R::Work>>,
}

impl<R: Workload> Faulty<R> {
    fn call<T>(&mut self, call: Call<R::Work>, run: impl FnOnce(&mut Checked<R>) -> T) -> Result<T, ()> {
        let crash = self.next_crash.take();
        if crash != Some(Crash::BeforeNextCall) {
            self.calls.push(call);
            let result = run(&mut self.checked);
            if crash.is_none() {
                return Ok(result);
            }
        }
        self.crash();
        Err(())
    }

    fn crash(&mut self) {
        self.calls.push(Call::Crash);
        self.checked.resource.crash();
    }
}

impl<R: Workload> Resource for Faulty<R> {
    type Work = R::Work;
    type Output = R::Output;
    type Refusal = R::Refusal;
    type Error = ();

    fn prepare(&mut self, txn: TxnId, work: &R::Work) -> Result<VoteOf<R>, ()> {
        self.call(Call::Prepare(txn, work.clone()), |checked| checked.prepare(txn, work))?.ok_or(())
    }

    fn commit(&mut self, txn: TxnId) -> Result<(), ()> {
        self.call(Call::Finish(txn, Decision::Commit), |checked| checked.finish(txn, Decision::Commit))
    }

    fn abort(&mut self, txn: TxnId) -> Result<(), ()> {
        self.call(Call::Finish(txn, Decision::Abort), |checked| checked.finish(txn, Decision::Abort))
    }

    fn in_doubt(&mut self) -> Result<Vec<TxnId>, ()> {
        self.call(Call::InDoubt, Checked::in_doubt)
    }
}

impl<P: ResourceProtocol, R: Workload> Node for Server<P, R> {
    type Config = Config;
    type Message = MessageOf<P, R>;
    type Timer = Timer<P::Timer>;
    type Request = BTreeMap<NodeId, R::Work>;
    type Response = OutcomeOf<R>;
    type Event = ServerEvent;
    type Record = Record<P, R>;
    type Durable = Disks<P, R>;
    type View = View;

    fn boot(id: NodeId, config: &Config, disks: Disks<P, R>, out: &mut Effects<Self>) -> Self {
        // The resource outlives its node: the first boot creates it, and each later boot makes it crash.
        let is_restart = disks.resource.is_some();
        let checked = disks.resource.unwrap_or_else(|| Checked::new(id));
        let mut resource = Faulty { checked, next_crash: None, calls: Vec::new() };
        if is_restart {
            resource.crash();
        } else {
            out.persist(Record::CreateResource(id));
        }

        // A resource can also crash while its node stays up. Each kind of crash has a timer.
        if id.0 <= R::RESOURCES {
            for crash in [Crash::AndRecover, Crash::BeforeNextCall, Crash::AfterNextCall] {
                out.set_timer(Timer::Crash(crash), Duration::from_millis(10)..Duration::from_secs(2));
            }
        }

        let mut effects = Vec::new();
        let mut server = Server(Manager::boot(id, config, disks.manager, resource, &mut effects));
        server.perform(effects, out);
        server
    }

    fn on_message(&mut self, from: NodeId, message: &Self::Message, out: &mut Effects<Self>) {
        let mut effects = Vec::new();
        self.0.on_message(from, message, &mut effects);
        self.perform(effects, out);
    }

    fn on_timer(&mut self, timer: Self::Timer, out: &mut Effects<Self>) {
        let mut effects = Vec::new();
        match timer {
            Timer::Manager(timer) => self.0.on_timer(timer, &mut effects),
            Timer::Crash(Crash::AndRecover) if self.0.resource().next_crash.is_none() => {
                self.0.resource_mut().crash();
                self.0.resource_mut().in_doubt().expect("no further crash is due");
            }
            Timer::Crash(Crash::AndRecover) => {}
            Timer::Crash(crash) => self.0.resource_mut().next_crash = Some(crash),
        }
        self.perform(effects, out);
    }

    fn on_request(&mut self, from: Caller, work: &Self::Request, out: &mut Effects<Self>) {
        let mut effects = Vec::new();
        self.0.on_request(from, work, &mut effects);
        self.perform(effects, out);
    }

    fn view(&self) -> View {
        self.0.node().view()
    }
}

impl<P: ResourceProtocol, R: Workload> Server<P, R> {
    pub(super) fn checked(&self) -> &Checked<R> {
        &self.0.resource().checked
    }

    /// Returns the resource if it has recovered, and has no prepared transaction.
    pub(super) fn idle_resource(&self) -> Option<&R> {
        self.0.is_settled().then_some(&self.checked().resource)
    }

    fn perform(&mut self, effects: Vec<Effect<P, Faulty<R>>>, out: &mut Effects<Self>) {
        for call in self.0.resource_mut().calls.drain(..) {
            out.note(ServerEvent::Resource(match &call {
                Call::Prepare(txn, _) => format!("prepare({txn})"),
                Call::Finish(txn, decision) => format!("{decision}({txn})"),
                Call::InDoubt => "in_doubt()".to_owned(),
                Call::Crash => "CRASH".to_owned(),
            }));
            out.persist(Record::Resource(call));
        }

        for effect in effects {
            match effect {
                Effect::Persist(record) => out.persist(Record::Manager(record)),
                Effect::Send(to, message) => out.send(to, message),
                Effect::Reply(to, answer) => out.push_reply(Some((to, answer))),
                Effect::SetTimer(timer, after) => out.set_timer(Timer::Manager(timer), after),
                Effect::CancelTimer(timer) => out.cancel_timer(Timer::Manager(timer)),
                Effect::Event(event) => out.note(ServerEvent::Protocol(event)),
                _ => {}
            }
        }
    }
}
