//! A scripted cluster: nothing happens unless the test says so, and the invariants are checked after each
//! step. Node 1 is the coordinator.
use std::ops::{Deref, DerefMut};

use synod_mapreduce::{
    Config, Finished, Job, MapReduce, MapReduceEvent, Message, Phase, Response, Timer, Watch, invariants,
    sequential,
    text::{Program, TextJob},
};
use synod_protocol::{Answer, Caller, Event as _, NodeId, by_hand};

pub(crate) type Server = MapReduce<TextJob>;
pub(crate) type Wire = Message<TextJob>;
pub(crate) type Output = <TextJob as Job>::Output;

pub(crate) struct Cluster(by_hand::Cluster<Server, Watch<TextJob>>);

impl Deref for Cluster {
    type Target = by_hand::Cluster<Server, Watch<TextJob>>;
    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for Cluster {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        assert!(std::thread::panicking() || !self.clock_was_read(), "no clock is needed");
    }
}

/// Returns the settings for this many workers, numbered from node 2.
pub(crate) fn config(workers: u32) -> Config {
    Config::new(NodeId(1), (2..=workers + 1).map(NodeId))
}

/// Returns a word count job. In `text`, `|` separates splits and `/` lines.
pub(crate) fn count(partitions: u32, text: &str) -> TextJob {
    let lines = |split: &str| split.split('/').map(|line| line.trim().to_owned()).collect();
    TextJob { program: Program::WordCount, splits: text.split('|').map(lines).collect(), partitions }
}

impl Cluster {
    /// Starts a cluster in which every worker has a lease.
    pub(crate) fn new(workers: u32) -> Cluster {
        Cluster::with(config(workers))
    }

    pub(crate) fn with(config: Config) -> Cluster {
        let nodes = config.workers.len() as u32 + 1;
        let mut cluster = Cluster(by_hand::Cluster::with(config, nodes, invariants::check));
        cluster.deliver();
        // Leave the setup out of the transcript.
        cluster.told.clear();
        cluster
    }

    pub(crate) fn workers(&self) -> impl Iterator<Item = u32> + use<> {
        self.ids().skip(1)
    }

    /// Completes this worker's task, and delivers all resulting messages.
    pub(crate) fn work(&mut self, worker: u32) {
        self.fire(worker, Timer::Work);
        self.deliver();
    }

    /// Completes the task of each worker that has one, in the order of the workers.
    pub(crate) fn work_on_all(&mut self) {
        for worker in self.workers() {
            if self.is_working(worker) {
                self.work(worker);
            }
        }
    }

    pub(crate) fn is_working(&self, worker: u32) -> bool {
        self.is_up(worker) && self.is_armed(worker, Timer::Work)
    }

    /// Delivers a heartbeat of each of these workers.
    pub(crate) fn beat(&mut self, workers: &[u32]) {
        for &worker in workers {
            self.fire(worker, Timer::Heartbeat);
        }
        self.deliver();
    }

    /// Lets this worker's lease expire at the coordinator.
    pub(crate) fn expire(&mut self, worker: u32) {
        self.fire(1, Timer::Lease(NodeId(worker)));
    }

    /// Runs all workers until all jobs are over. Returns how many rounds that took.
    pub(crate) fn finish(&mut self) -> usize {
        (0..200)
            .find(|_| {
                let up: Vec<u32> = self.workers().filter(|worker| self.is_up(*worker)).collect();
                self.beat(&up);
                self.work_on_all();
                self.jobs() == 0
            })
            .expect("the jobs come to an end")
    }

    /// Submits the job as the first call of client 1, and delivers all messages.
    pub(crate) fn submit(&mut self, job: TextJob) -> (Caller, TextJob) {
        let caller = self.call(1, 1, 1, job.clone());
        self.deliver();
        (caller, job)
    }

    /// Runs all jobs to their end, and compares the result of this one with a sequential run.
    pub(crate) fn finish_and_check(&mut self, (caller, job): &(Caller, TextJob)) {
        self.finish();
        self.finished(*caller, job);
    }

    /// Runs the job as this call of client 1, and returns its result, which must be that of a sequential run.
    pub(crate) fn run(&mut self, number: u64, job: TextJob) -> Finished<Output> {
        let caller = self.call(1, 1, number, job.clone());
        self.finish();
        self.finished(caller, &job)
    }

    pub(crate) fn jobs(&self) -> usize {
        self.node(1).coordinator().expect("node 1 coordinates").ledger().jobs().count()
    }

    /// Returns the worker, phase and task number of each attempt in progress.
    pub(crate) fn in_progress(&self) -> Vec<(u32, Phase, u32)> {
        let ledger = self.node(1).coordinator().expect("node 1 coordinates").ledger();
        let summarize = |it: synod_mapreduce::Assignment| (it.worker.node.0, it.task.phase, it.task.number);
        ledger.in_progress().map(|(_, it)| summarize(it)).collect()
    }

    /// Returns the result of this call, and asserts that it equals that of a sequential run.
    pub(crate) fn finished(&self, caller: Caller, job: &TextJob) -> Finished<Output> {
        let answers = self.answers_to(caller);
        let Some(Answer::Done(Response::Finished(finished))) = answers.first() else {
            panic!("{caller:?} was told {answers:?}")
        };
        assert_eq!(**finished, sequential(job));
        (**finished).clone()
    }

    /// Returns how many attempts of this phase were assigned.
    pub(crate) fn assigned(&self, phase: Phase) -> usize {
        let is_of_phase =
            |event: &_| matches!(event, MapReduceEvent::Assigned { task, .. } if task.phase == phase);
        self.events().iter().filter(|(_, event)| is_of_phase(event)).count()
    }

    /// Counts the events with this name.
    pub(crate) fn times(&self, name: &str) -> usize {
        self.events().iter().filter(|(_, event)| event.name() == name).count()
    }
}
