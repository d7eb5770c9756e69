//! The life of a process, whether worker or supervisor: its start, its links, its mailbox and its end.
use alloc::{collections::VecDeque, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effects, Never, Node, NodeId};

use crate::{
    Child, ChildState, Config, Packet, Pid, ProcessEvent, Reason, Signal, Spec, signal::Channel,
    supervisor::Job,
};

/// One place of the tree, and the process that runs there. The end of a process is a state of this node, and
/// not a crash of it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Process {
    /// The current or last process of this place. Its life is 0 before the first start.
    pub(crate) pid: Pid,
    pub(crate) spec: Spec,
    /// The size of the tree.
    places: u32,
    pub(crate) phase: Phase,
    /// The life of the supervisor that started this process.
    pub(crate) link: u32,
    to_parent: Channel,
    /// The children in the order of their starts. A worker has none.
    pub(crate) children: Vec<Child>,
    /// The stops and starts that a supervisor has still to make.
    pub(crate) plan: VecDeque<Job>,
    /// Whether a supervisor waits for the first job of its plan, or a worker for its cleanup.
    pub(crate) waits: bool,
    pub(crate) mailbox: VecDeque<Mail>,
    /// The numbers of the [`Timer::Expire`] of each restart within the last period, in ascending order.
    pub(crate) restarts: Vec<u32>,
}

/// How far the process at a place is between its start and its exit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// No process runs here: none has started yet, or the last one has ended.
    Dead,
    /// A new supervisor starts its children.
    Starting,
    /// The process has started. Only in this phase does it read its mailbox.
    Running,
    /// The process stops its children or cleans up, and will then exit with this reason.
    Stopping(Reason),
}

/// Every process traps exits, so an exit signal becomes a message that waits until the process is idle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Mail {
    FromParent(Reason),
    /// The index of the child, its life, and the reason of its exit.
    FromChild(usize, u32, Reason),
    /// The supervisor reminds itself of a child that failed to start.
    Retry(usize),
}

/// The timers of a process, whose lengths come from its own [`Spec`] or its child's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// A worker has cleaned up.
    Cleanup,
    /// A child has reached its time limit for stopping.
    Limit,
    /// A restart is one period old.
    Expire(u32),
}

/// A client's request. A retried call is executed again. The answer is the process that ran at the place when
/// the request came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Request {
    /// The action to take on the target's process.
    pub command: Command,
    /// The target. `None` means the place that gets the request.
    pub place: Option<NodeId>,
}

/// The ways in which a client can end, start or look up a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Command {
    /// A worker exits with an error, or a supervisor is killed.
    Crash,
    /// A worker exits normally. A supervisor ignores this.
    Finish,
    /// The root starts again if it has ended. Other places ignore this.
    Start,
    /// Nothing happens.
    Whereis,
}

/// The part of a place's state that is shown in traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// How many processes have been started at this place.
    pub life: u32,
    /// The phase of the latest of them.
    pub phase: Phase,
    /// Whether the place has children in the tree.
    pub is_supervisor: bool,
    /// How many restarts count towards the intensity.
    pub restarts: u32,
}

impl Process {
    /// Handles a signal from the supervisor's place.
    ///
    /// Spec: Supervisor!Refuse, Supervisor!Die
    fn on_parent(&mut self, Packet { link, signal, .. }: Packet, out: &mut Effects<Self>) {
        match signal {
            Signal::Start if self.phase == Phase::Dead => self.spawn(link, out),
            Signal::Start => {
                out.note(ProcessEvent::Refused { orphan: self.pid, link });
                self.tell_parent(link, Signal::AlreadyStarted, out);
            }
            Signal::Exit(_, reason) if self.is_linked_to(link) => {
                self.mailbox.push_back(Mail::FromParent(reason))
            }
            Signal::Kill if self.is_linked_to(link) => {
                out.note(ProcessEvent::Killed);
                self.end(Reason::Killed, out);
            }
            _ => {}
        }
    }

    /// Spec: Supervisor!Spawn
    fn spawn(&mut self, link: u32, out: &mut Effects<Self>) {
        self.pid.life += 1;
        self.phase = Phase::Starting;
        self.link = link;
        out.note(ProcessEvent::Spawned { pid: self.pid, link });
        self.plan.extend((0..self.children.len()).map(Job::Start));
    }

    /// Runs the process until it has to wait. The plan comes before the mailbox, because OTP's starts and
    /// stops are blocking calls.
    ///
    /// Spec: Supervisor!Ack, Supervisor!Exit
    fn run(&mut self, out: &mut Effects<Self>) {
        while !self.waits {
            match (self.plan.front().copied(), self.phase) {
                (_, Phase::Dead) => return,
                (Some(Job::Stop(index)), _) => self.stop_child(index, out),
                (Some(Job::Start(index)), _) => self.start_child(index, out),
                (None, Phase::Starting) => {
                    out.note(ProcessEvent::Ready { pid: self.pid });
                    self.phase = Phase::Running;
                    self.tell_parent(self.link, Signal::Started(self.pid.life), out);
                }
                (None, Phase::Stopping(reason)) => {
                    out.note(ProcessEvent::Exited { reason });
                    self.end(reason, out);
                }
                (None, Phase::Running) => match self.mailbox.pop_front() {
                    Some(Mail::FromParent(reason)) => self.terminate(reason, out),
                    Some(Mail::FromChild(index, incarnation, reason)) => {
                        self.on_exit(index, incarnation, reason, out)
                    }
                    Some(Mail::Retry(index)) => self.retry(index, out),
                    None => return,
                },
            }
        }
    }

    /// Begins to stop, because the supervisor asks for that or has ended.
    ///
    /// Spec: Supervisor!Terminate
    fn terminate(&mut self, reason: Reason, out: &mut Effects<Self>) {
        out.note(ProcessEvent::Terminates { reason });
        self.shut_down(reason);
        if self.children.is_empty() && !self.spec.cleanup.is_zero() {
            self.waits = true;
            out.set_timer(Timer::Cleanup, self.spec.cleanup..self.spec.cleanup);
        }
    }

    /// Spec: Supervisor!Crash
    fn crash(&mut self, reason: Reason, out: &mut Effects<Self>) {
        out.note(ProcessEvent::Crashed { reason });
        self.end(reason, out);
    }

    /// Ends the process, and sends an exit signal over each of its links. Only a supervisor that is killed
    /// still has children.
    fn end(&mut self, reason: Reason, out: &mut Effects<Self>) {
        let exit = Signal::Exit(self.pid.life, reason);
        for index in 0..self.children.len() {
            let is_starting = self.waits && self.plan.front() == Some(&Job::Start(index));
            if is_starting || self.children[index].is_up() {
                self.tell_child(index, exit, out);
            }
            self.children[index].state = ChildState::Down;
        }
        self.tell_parent(self.link, exit, out);
        if self.waits {
            out.cancel_timer(if self.children.is_empty() { Timer::Cleanup } else { Timer::Limit });
        }
        self.restarts.drain(..).for_each(|restart| out.cancel_timer(Timer::Expire(restart)));
        self.phase = Phase::Dead;
        self.waits = false;
        self.plan.clear();
        self.mailbox.clear();
    }

    fn tell_parent(&mut self, link: u32, signal: Signal, out: &mut Effects<Self>) {
        if let Some(parent) = self.spec.parent {
            out.send(parent, self.to_parent.numbered(link, signal));
        }
    }

    /// Returns whether a process runs here that this life of the supervisor has started.
    pub(crate) fn is_linked_to(&self, incarnation: u32) -> bool {
        self.phase != Phase::Dead && self.link == incarnation
    }

    /// Returns what this supervisor knows of its children, in starting order. A worker has none.
    pub fn children(&self) -> &[Child] {
        &self.children
    }

    /// Returns the process that runs here, as `whereis` does.
    pub fn whereis(&self) -> Option<Pid> {
        (self.phase != Phase::Dead).then_some(self.pid)
    }
}

impl Node for Process {
    type Config = Config;
    type Message = Packet;
    type Timer = Timer;
    type Request = Request;
    type Response = Option<Pid>;
    type Event = ProcessEvent;
    type Record = Never;
    type Durable = ();
    type View = View;

    fn boot(id: NodeId, config: &Config, (): (), out: &mut Effects<Self>) -> Self {
        let children = config.tree.iter().filter(|(_, spec)| spec.parent == Some(id));
        let mut process = Process {
            pid: Pid { place: id, life: 0 },
            spec: config.tree.get(&id).copied().unwrap_or_default(),
            places: config.tree.len() as u32,
            phase: Phase::Dead,
            link: 0,
            to_parent: Channel::default(),
            children: children.map(|(id, spec)| Child::new(*id, spec)).collect(),
            plan: VecDeque::new(),
            waits: false,
            mailbox: VecDeque::new(),
            restarts: Vec::new(),
        };
        if process.spec.parent.is_none() {
            process.spawn(0, out);
            process.run(out);
        }
        process
    }

    fn on_message(&mut self, from: NodeId, packet: &Packet, out: &mut Effects<Self>) {
        if self.spec.parent == Some(from) {
            self.to_parent.arrive(*packet);
            while let Some(packet) = self.to_parent.take() {
                self.on_parent(packet, out);
                self.run(out);
            }
        } else if let Some(index) = self.children.iter().position(|child| child.place == from) {
            self.children[index].channel.arrive(*packet);
            while let Some(packet) = self.children[index].channel.take() {
                self.on_child(index, packet, out);
                self.run(out);
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Cleanup => self.waits = false,
            Timer::Limit => self.kill_child(out),
            Timer::Expire(restart) => self.expire(restart, out),
        }
        self.run(out);
    }

    fn on_request(&mut self, from: Caller, request: &Request, out: &mut Effects<Self>) {
        match request.place {
            Some(place) if !(1..=self.places).contains(&place.0) => return out.reply(from, None),
            Some(place) if place != self.pid.place => return out.redirect(from, Some(place)),
            _ => {}
        }
        let found = self.whereis();
        let is_worker = self.children.is_empty();
        match (request.command, found) {
            (Command::Crash, Some(_)) => {
                self.crash(if is_worker { Reason::Error } else { Reason::Killed }, out)
            }
            (Command::Finish, Some(_)) if is_worker => self.crash(Reason::Normal, out),
            (Command::Start, None) if self.spec.parent.is_none() => self.spawn(0, out),
            _ => {}
        }
        self.run(out);
        out.reply(from, found);
    }

    fn view(&self) -> View {
        let is_supervisor = !self.children.is_empty();
        let restarts = self.restarts.len() as u32;
        View { life: self.pid.life, phase: self.phase, is_supervisor, restarts }
    }
}
