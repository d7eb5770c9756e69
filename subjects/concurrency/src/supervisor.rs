//! The supervisor: which children it restarts, how it starts and stops them, and when it gives up.
use core::{ops::Range, time::Duration};

use synod_protocol::{Effects, NodeId};

use crate::{
    Packet, Phase, Process, ProcessEvent, Reason, Restart, Signal, Spec, Strategy, Timer, process::Mail,
    signal::Channel,
};

/// A child as its supervisor knows it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Child {
    /// The node at which each life of this child runs.
    pub place: NodeId,
    /// The exits after which the supervisor starts this process again.
    pub restart: Restart,
    shutdown: Option<Duration>,
    /// This lags behind the child's own phase while a signal is on its way.
    pub state: ChildState,
    pub(crate) channel: Channel,
}

/// Whether a child runs, as far as its supervisor has learned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ChildState {
    /// The child has not reported its start, or the supervisor has handled its exit.
    Down,
    /// The child with this life has started, and the supervisor has not yet handled its exit.
    Up(u32),
    /// The child failed to start, and the supervisor will try again.
    Restarting,
}

/// One step of a supervisor's plan, with the index of the child.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Job {
    Stop(usize),
    Start(usize),
}

impl Child {
    pub(crate) fn new(place: NodeId, &Spec { restart, shutdown, .. }: &Spec) -> Child {
        Child { place, restart, shutdown, state: ChildState::Down, channel: Channel::default() }
    }

    pub(crate) fn is_up(&self) -> bool {
        matches!(self.state, ChildState::Up(_))
    }
}

/// The decisions.
impl Process {
    /// Handles the exit of a child that the supervisor did not stop itself.
    ///
    /// Spec: Supervisor!LetGo
    pub(crate) fn on_exit(
        &mut self,
        index: usize,
        incarnation: u32,
        reason: Reason,
        out: &mut Effects<Self>,
    ) {
        let child = &mut self.children[index];
        // The restart of a sibling may have replaced the child while this exit waited in the mailbox.
        if child.state != ChildState::Up(incarnation) {
            return;
        }
        child.state = ChildState::Down;
        let needs_restart = match child.restart {
            Restart::Permanent => true,
            Restart::Transient => !matches!(reason, Reason::Normal | Reason::Shutdown),
            Restart::Temporary => false,
        };
        if needs_restart {
            self.restart(index, out);
        } else {
            out.note(ProcessEvent::LetsGo { child: child.place });
        }
    }

    /// Tries a failed start again, unless the restart of a sibling has done that since. The new try counts as
    /// another restart.
    pub(crate) fn retry(&mut self, index: usize, out: &mut Effects<Self>) {
        if self.children[index].state == ChildState::Restarting {
            self.restart(index, out);
        }
    }

    /// Restarts a child with the siblings that the strategy names. That counts once, however many children it
    /// involves.
    ///
    /// Spec: Supervisor!RestartChild, Supervisor!GiveUp
    fn restart(&mut self, index: usize, out: &mut Effects<Self>) {
        let child = self.children[index].place;
        if self.restarts.len() >= self.spec.intensity as usize {
            out.note(ProcessEvent::GivesUp { child });
            return self.shut_down(Reason::Shutdown);
        }
        out.note(ProcessEvent::Restarts { child, strategy: self.spec.strategy });
        // Deviation: OTP compares whole seconds of its clock. A timer lets the model checker end a period at
        // any moment.
        let restart = self.restarts.last().map_or(0, |last| last + 1);
        self.restarts.push(restart);
        out.set_timer(Timer::Expire(restart), self.spec.period..self.spec.period);

        let group = match self.spec.strategy {
            Strategy::OneForOne => index..index + 1,
            Strategy::OneForAll => 0..self.children.len(),
            Strategy::RestForOne => index..self.children.len(),
        };
        self.plan_stops(group.clone());
        let returning = group.filter(|index| self.children[*index].restart != Restart::Temporary);
        self.plan.extend(returning.map(Job::Start));
    }

    /// Spec: Supervisor!Expire
    pub(crate) fn expire(&mut self, restart: u32, out: &mut Effects<Self>) {
        out.note(ProcessEvent::Expired);
        self.restarts.retain(|other| *other != restart);
    }

    /// Plans to stop all children, and then to exit.
    pub(crate) fn shut_down(&mut self, reason: Reason) {
        self.phase = Phase::Stopping(reason);
        self.plan_stops(0..self.children.len());
    }

    /// Later children may depend on earlier ones, so the last one stops first.
    fn plan_stops(&mut self, group: Range<usize>) {
        for index in group.rev() {
            match self.children[index].state {
                ChildState::Up(_) => self.plan.push_back(Job::Stop(index)),
                _ => self.children[index].state = ChildState::Down,
            }
        }
    }
}

/// The starts and stops.
impl Process {
    /// Spec: Supervisor!StartChild
    pub(crate) fn start_child(&mut self, index: usize, out: &mut Effects<Self>) {
        out.note(ProcessEvent::Starts { child: self.children[index].place });
        self.tell_child(index, Signal::Start, out);
        self.waits = true;
    }

    /// Spec: Supervisor!StopChild
    pub(crate) fn stop_child(&mut self, index: usize, out: &mut Effects<Self>) {
        let Child { place, state, shutdown, .. } = self.children[index];
        let is_its_exit = |mail: &Mail| {
            matches!(*mail, Mail::FromChild(of, incarnation, _)
                if of == index && state == ChildState::Up(incarnation))
        };
        if self.mailbox.iter().any(is_its_exit) {
            return self.stopped(index, out);
        }
        out.note(ProcessEvent::Stops { child: place });
        self.waits = true;
        if shutdown == Some(Duration::ZERO) {
            return self.tell_child(index, Signal::Kill, out);
        }
        self.tell_child(index, Signal::Exit(self.pid.life, Reason::Shutdown), out);
        if let Some(limit) = shutdown {
            out.set_timer(Timer::Limit, limit..limit);
        }
    }

    /// Kills the child that has reached its time limit. If that child is a supervisor, no process waits for
    /// its children any more.
    ///
    /// Spec: Supervisor!KillChild
    pub(crate) fn kill_child(&mut self, out: &mut Effects<Self>) {
        if let Some(&Job::Stop(index)) = self.plan.front() {
            out.note(ProcessEvent::Kills { child: self.children[index].place });
            self.tell_child(index, Signal::Kill, out);
        }
    }

    /// Handles a signal from a child's place. Only the answer for which the supervisor waits passes the
    /// mailbox.
    ///
    /// Spec: Supervisor!ChildStarted
    pub(crate) fn on_child(&mut self, index: usize, packet: Packet, out: &mut Effects<Self>) {
        // An orphan's signals are addressed to an earlier life of this supervisor.
        if self.phase == Phase::Dead || packet.link != self.pid.life {
            return;
        }
        let awaits = |job| self.plan.front() == Some(&job);
        match packet.signal {
            Signal::Started(incarnation) if awaits(Job::Start(index)) => {
                self.children[index].state = ChildState::Up(incarnation);
                self.job_done();
                let child = self.children[index].place;
                let is_last = self.plan.is_empty();
                out.note(ProcessEvent::ChildStarted { child, is_last });
            }
            Signal::AlreadyStarted | Signal::Exit(..) if awaits(Job::Start(index)) => {
                self.start_failed(index, out)
            }
            Signal::Exit(..) if awaits(Job::Stop(index)) => self.stopped(index, out),
            Signal::Exit(incarnation, reason) => {
                self.mailbox.push_back(Mail::FromChild(index, incarnation, reason))
            }
            _ => {}
        }
    }

    /// A failed start ends a supervisor that is itself starting. During a restart, the later children stay
    /// down until the next try.
    ///
    /// Spec: Supervisor!StartFailed
    fn start_failed(&mut self, index: usize, out: &mut Effects<Self>) {
        out.note(ProcessEvent::StartFailed { child: self.children[index].place });
        self.job_done();
        self.plan.clear();
        if self.phase == Phase::Starting {
            self.shut_down(Reason::Shutdown);
        } else {
            self.children[index].state = ChildState::Restarting;
            self.mailbox.push_back(Mail::Retry(index));
        }
    }

    /// Spec: Supervisor!ChildStopped
    fn stopped(&mut self, index: usize, out: &mut Effects<Self>) {
        out.note(ProcessEvent::ChildStopped { child: self.children[index].place });
        self.children[index].state = ChildState::Down;
        out.cancel_timer(Timer::Limit);
        self.job_done();
    }

    fn job_done(&mut self) {
        self.plan.pop_front();
        self.waits = false;
    }

    pub(crate) fn tell_child(&mut self, index: usize, signal: Signal, out: &mut Effects<Self>) {
        let child = &mut self.children[index];
        out.send(child.place, child.channel.numbered(self.pid.life, signal));
    }
}
