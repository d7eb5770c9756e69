//! The coordinator of `synod-mapreduce` with real processes, pipes and clocks.
//!
//! `Coordinator` does no I/O. The engine feeds it the workers' messages and the timers that are due, and
//! executes the effects that it returns.
use std::{
    collections::BTreeMap,
    env,
    sync::{
        atomic::Ordering,
        mpsc::{self, Receiver, Sender},
    },
    time::{Duration, Instant},
};

use synod_mapreduce::{
    Attempt, Config, Coordinator, Finished, MapReduceEvent, Phase, Response, TaskId, Timer,
};
use synod_protocol::{Answer, Caller, ClientId, Effect, Effects, Input, NodeId, Time};

use crate::{
    error::Error,
    formats::not_text,
    job::{Options, Progress, Runner},
    plan::{Part, Tasks},
    process::{Process, WorkerEvent, WorkerOutput, describe_exit},
    skipped::Panics,
    worker::WorkerLine,
};

const COORDINATOR: NodeId = NodeId(1);
const HEARTBEAT: Duration = Duration::from_millis(50);
/// How long a worker may be silent before it is replaced. This detects a stopped process; an exit is noticed
/// at once.
const LEASE: Duration = Duration::from_secs(10);
/// If the engine has not run for this long, it was paused itself, and its workers may have been too.
const PAUSE: Duration = Duration::from_secs(1);
/// Once no task is waiting, one that has run for this many heartbeats (three seconds) gets a backup attempt.
const BACKUP_AFTER: u32 = 60;
/// When one task has crashed this many processes, the job fails.
const MAX_DEATHS: u32 = 4;

pub(crate) struct Engine<'a> {
    options: &'a Options,
    allows_binary: bool,
    progress: &'a mut dyn FnMut(Progress),
    config: Config,
    tasks: &'a Tasks,
    timers: BTreeMap<Timer, Instant>,
    /// When the engine last looked for a message.
    last_poll: Instant,
    processes: BTreeMap<NodeId, Process>,
    /// How many processes were started for each worker since its last message.
    unheard_starts: BTreeMap<NodeId, u32>,
    /// The channel on which the reader threads deliver the output of all workers.
    received: (Sender<WorkerEvent>, Receiver<WorkerEvent>),
    messages_received: u64,
    /// How many of the kills in `Options::kill_at` were carried out.
    killed: usize,
    /// How many task attempts were assigned.
    pub(crate) attempts: u64,
    pub(crate) lost_workers: u64,
    /// How many processes have died during each task without being killed by the engine.
    deaths: BTreeMap<TaskId, u32>,
    pub(crate) panics: Panics,
    committed: BTreeMap<Phase, u32>,
    /// The committed attempt for each part of the output.
    pub(crate) parts: BTreeMap<u32, Attempt>,
    finished: Option<Finished<Part>>,
}

impl<'a> Engine<'a> {
    pub(crate) fn new(
        tasks: &'a Tasks,
        has_backups: bool,
        runner: &'a Runner,
        progress: &'a mut dyn FnMut(Progress),
    ) -> Self {
        let options = &runner.options;
        // Streaming jobs get no backup tasks. A program that is slow to start is slow because the machine is
        // busy, and a second one would make it busier. One that hangs is ended by its timeout.
        let config = Config {
            heartbeat_interval: HEARTBEAT,
            lease: LEASE,
            backup_after: has_backups.then_some(BACKUP_AFTER),
            // The output of map tasks is in files, so it outlives its worker.
            regions_survive: true,
            ..Config::new(COORDINATOR, (2..=options.workers + 1).map(NodeId))
        };

        Engine {
            options,
            allows_binary: runner.allows_binary,
            progress,
            config,
            tasks,
            timers: BTreeMap::new(),
            last_poll: Instant::now(),
            processes: BTreeMap::new(),
            unheard_starts: BTreeMap::new(),
            received: mpsc::channel(),
            messages_received: 0,
            killed: 0,
            attempts: 0,
            lost_workers: 0,
            deaths: BTreeMap::new(),
            panics: Panics::new(runner.max_skipped),
            committed: BTreeMap::new(),
            parts: BTreeMap::new(),
            finished: None,
        }
    }

    pub(crate) fn run(&mut self) -> Result<Finished<Part>, Error> {
        let mut out = Effects::default();
        let mut coordinator: Coordinator<Tasks> =
            out.boot(Time::ZERO, COORDINATOR, &self.config, Default::default());
        for node in self.config.workers.clone() {
            self.start(node, 1)?;
        }

        let caller = Caller { client: ClientId(1), number: 1, via: COORDINATOR };
        let mut input = Some(Input::Request(caller, self.tasks.clone()));
        loop {
            if let Some(input) = input.take() {
                // The time does not matter: the coordinator reads no clock, and its timers are here.
                out.step(Time::ZERO, &mut coordinator, &input);
                for effect in out.drain() {
                    self.apply_effect(effect)?;
                }
            }

            if let Some(finished) = self.finished.take() {
                return Ok(finished);
            }
            if self.options.stop.load(Ordering::Relaxed) {
                return Err(Error::Interrupted);
            }
            input = self.next(&coordinator)?;
        }
    }

    /// Waits for a worker or a timer, but returns often enough for the job to be interrupted.
    fn next(&mut self, coordinator: &Coordinator<Tasks>) -> Result<Option<Input<Coordinator<Tasks>>>, Error> {
        // A pause of the whole job or machine does not count against the leases.
        let away = std::mem::replace(&mut self.last_poll, Instant::now()).elapsed();
        if away > PAUSE {
            for at in self.timers.values_mut() {
                *at += away;
            }
        }

        // Messages come before timers, because they renew leases.
        let received = self.received.1.try_recv().or_else(|_| {
            let now = Instant::now();
            let due = self.timers.iter().min_by_key(|(_, at)| **at).map(|(timer, at)| (*timer, *at));
            match due {
                Some((timer, at)) if at <= now => Err(Some(timer)),
                _ => {
                    let wait = due.map_or(HEARTBEAT, |(_, at)| HEARTBEAT.min(at - now));
                    self.received.1.recv_timeout(wait).map_err(|_| None)
                }
            }
        });
        let (node, incarnation, received) = match received {
            Ok(received) => received,
            Err(None) => return Ok(None),
            Err(Some(timer)) => {
                self.timers.remove(&timer);
                if let Timer::Lease(node) = timer {
                    self.replace_silent(node, coordinator)?;
                }
                return Ok(Some(Input::Timer(timer)));
            }
        };
        // A replaced process may have left output in its pipe, which says nothing about its successor.
        if self.processes.get(&node).is_none_or(|process| process.incarnation != incarnation) {
            return Ok(None);
        }

        match received {
            WorkerOutput::WorkerLine(WorkerLine::Message(message)) => {
                self.unheard_starts.remove(&node);
                self.messages_received += 1;
                let kills_due = self.options.kill_at.range(..=self.messages_received).count();
                // The sender of this message may have been killed already. Then the next living process to
                // send one is killed.
                if self.killed < kills_due
                    && let Some(process) = self.processes.get_mut(&node)
                    && !process.was_killed
                {
                    process.kill();
                    self.killed += 1;
                }
                Ok(Some(Input::Message(node, message)))
            }
            WorkerOutput::WorkerLine(WorkerLine::Panicked(task, panic)) => {
                self.panics.add(task, panic);
                Ok(None)
            }
            WorkerOutput::WorkerLine(WorkerLine::Nul(..)) if self.allows_binary => Ok(None),
            WorkerOutput::WorkerLine(WorkerLine::Nul(path, offset)) => {
                Err(not_text(&path, &format!("byte {offset} is NUL, so it seems to have binary data")))
            }
            WorkerOutput::WorkerLine(WorkerLine::Failed(why)) => Err(Error::Worker(why)),
            WorkerOutput::End => self.replace(node, incarnation, coordinator).map(|()| None),
        }
    }

    /// Replaces a worker process that has ended. The first message of the new one tells the coordinator about
    /// it.
    fn replace(
        &mut self,
        node: NodeId,
        incarnation: u64,
        coordinator: &Coordinator<Tasks>,
    ) -> Result<(), Error> {
        let Some(mut process) = self.processes.remove(&node) else { return Ok(()) };
        self.lost_workers += 1;
        let task = task_of(node, coordinator);

        if !process.was_killed {
            // A process that ends without a task counts as well: then something is wrong with the program
            // itself.
            let task = task.unwrap_or(TaskId { job: Default::default(), phase: Phase::Map, number: 0 });
            let deaths = self.deaths.entry(task).or_default();
            *deaths += 1;
            if *deaths >= MAX_DEATHS {
                let task = task.to_string();
                let times = *deaths;
                return Err(match process.ended() {
                    Some(status) => Error::Worker(format!(
                        "{task} has crashed {times} workers, the last one with {}",
                        describe_exit(status)
                    )),
                    None => Error::KillsWorkers { task, times },
                });
            }
        }

        self.start(node, incarnation + 1)
    }

    /// Kills and replaces a worker whose lease has expired. A stopped process would otherwise keep its place
    /// for ever, and a job without another worker would never end.
    fn replace_silent(&mut self, node: NodeId, coordinator: &Coordinator<Tasks>) -> Result<(), Error> {
        // Dropping the process kills it.
        let Some(incarnation) = self.processes.remove(&node).map(|process| process.incarnation) else {
            return Ok(());
        };
        self.lost_workers += 1;

        if self.unheard_starts.get(&node).is_some_and(|starts| *starts >= MAX_DEATHS) {
            return Err(Error::Worker(format!(
                "{MAX_DEATHS} workers in a row were started and never reported: the program has to call \
                 `work_if_asked` at the beginning of `main`"
            )));
        }
        if let Some(task) = task_of(node, coordinator) {
            let deaths = self.deaths.entry(task).or_default();
            *deaths += 1;
            if *deaths >= MAX_DEATHS {
                return Err(Error::Worker(format!(
                    "{task} has lost {deaths} workers, and the last one was silent for {LEASE:?}: a signal \
                     has stopped it, as when a program reads the terminal, or the machine is overloaded"
                )));
            }
        }

        eprintln!("warning: a worker was silent for {LEASE:?}, so another process replaces it");
        self.start(node, incarnation + 1)
    }

    fn start(&mut self, node: NodeId, incarnation: u64) -> Result<(), Error> {
        let program = match &self.options.program {
            Some(program) => program.clone(),
            None => env::current_exe()?,
        };
        let process = Process::start(&program, node, incarnation, HEARTBEAT, self.received.0.clone())?;
        self.processes.insert(node, process);

        // The coordinator grants a lease only at the first message. Each further process gets more time to
        // send it, because the program may just be slow to start.
        let starts = self.unheard_starts.entry(node).or_default();
        *starts += 1;
        self.timers.insert(Timer::Lease(node), Instant::now() + LEASE * *starts);
        Ok(())
    }

    fn apply_effect(&mut self, effect: Effect<Coordinator<Tasks>>) -> Result<(), Error> {
        match effect {
            // A message to a process that has ended is dropped, because `WorkerOutput::End` will follow.
            Effect::Send(to, message) => {
                if let Some(process) = self.processes.get_mut(&to) {
                    process.send(&message);
                }
            }
            Effect::Reply(_, Answer::Done(Response::Finished(finished))) => {
                self.finished = Some((*finished).clone());
            }
            Effect::Reply(_, Answer::Done(Response::TooManyTasks { most })) => {
                return Err(Error::Usage(format!("the job was refused: it has more than {most} tasks")));
            }
            Effect::Reply(..) => return Err(Error::Usage("the job was refused".into())),
            Effect::SetTimer(timer, range) => drop(self.timers.insert(timer, Instant::now() + range.start)),
            Effect::CancelTimer(timer) => drop(self.timers.remove(&timer)),
            Effect::Event(MapReduceEvent::Killed { task, record, .. }) => {
                self.panics.count_kill(task, record)?
            }
            Effect::Event(event) => self.track_progress(&event),
            // Records are not written to disk, because the job ends with this process anyway.
            Effect::Persist(_) => {}
        }
        Ok(())
    }

    fn track_progress(&mut self, event: &MapReduceEvent) {
        match event {
            MapReduceEvent::Assigned { .. } => self.attempts += 1,
            MapReduceEvent::Committed { task, attempt } => {
                if task.phase == Phase::Reduce {
                    self.parts.insert(task.number, *attempt);
                }
                let completed = self.committed.entry(task.phase).or_default();
                *completed += 1;
                let of = if task.phase == Phase::Map { self.tasks.maps } else { self.tasks.reduces };
                // A map-only job runs its mappers in the tasks that write the output.
                let phase = if self.tasks.maps == 0 { Phase::Map } else { task.phase };
                (self.progress)(Progress { phase, completed: *completed, of });
            }
            _ => {}
        }
    }
}

/// Returns the task that this worker is busy with.
fn task_of(node: NodeId, coordinator: &Coordinator<Tasks>) -> Option<TaskId> {
    coordinator.ledger().in_progress().find(|(_, it)| it.worker.node == node).map(|(_, it)| it.task)
}
