//! The coordinator's durable state: "for each map task and reduce task, it stores the state (idle,
//! in-progress, or completed)" (§3.2).
//!
//! The paper's master keeps this in memory, and a job dies with it. Here it is a fold of records, so a
//! coordinator that restarts goes on where it was.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, Durable, Shared};

use crate::{
    Attempt, BadRecord, Counters, Finished, Job, JobId, Phase, TaskId, WorkerId,
    job::add,
    message::{Order, Source},
};

/// A record that killed this many attempts is skipped (§4.6: "more than one failure on a particular record").
pub const KILLS: u32 = 2;

/// One change of a node's durable state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Record<J: Job> {
    /// A worker started a new incarnation. It is the only record that workers write.
    Booted,
    /// The coordinator opened a job. All its tasks are idle.
    Accepted {
        /// The call to answer when the job finishes.
        caller: Caller,
        /// The input and the program, as the client submitted them.
        job: Shared<J>,
    },
    /// A task is in progress at a worker, under a new attempt number.
    Assigned {
        /// Identifies this execution of the task.
        attempt: Attempt,
        /// The task that the attempt executes.
        task: TaskId,
        /// The incarnation of the worker that was given the attempt.
        worker: WorkerId,
    },
    /// The task is done, by this attempt and no other. If it was the last one of its job, the job is over.
    Committed {
        /// Identifies this execution of the task.
        attempt: Attempt,
        /// The result of a reduce task. A map task has none.
        output: Option<J::Output>,
        /// What the attempt counted (§4.9). Only committed attempts add to the job's totals.
        counters: Counters,
    },
    /// A record killed the attempt.
    Killed {
        /// Identifies this execution of the task.
        attempt: Attempt,
        /// The input on which the user's function failed.
        record: BadRecord,
    },
    /// The attempt is cancelled.
    Revoked {
        /// Identifies this execution of the task.
        attempt: Attempt,
    },
    /// The job is abandoned before it started.
    GivenUp {
        /// The number that the coordinator gave the job.
        job: JobId,
    },
    /// The worker is declared dead, and its attempts are aborted. With `regions`, the output of its map tasks
    /// is lost as well.
    Lost {
        /// The incarnation that is considered dead.
        worker: WorkerId,
        /// Whether its completed map tasks must run again.
        regions: bool,
    },
}

/// The durable state of a node. A worker uses it only to count its incarnations.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Ledger<J: Job> {
    pub(crate) life: u64,
    jobs: BTreeMap<JobId, OpenJob<J>>,
    last_job: JobId,
    last_attempt: Attempt,
    /// The attempts in progress. No other one can commit its task.
    in_progress: BTreeMap<Attempt, Assignment>,
    /// The latest finished job of each client, with the number of its call.
    answered: BTreeMap<ClientId, (u64, Outcome<J>)>,
}

/// The result of a job. The ledger and the response share it without a copy.
pub type Outcome<J> = Shared<Finished<<J as Job>::Output>>;

/// An unfinished job.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct OpenJob<J: Job> {
    /// The call to answer when the job finishes.
    pub caller: Caller,
    /// The input and the program, as the client submitted them.
    pub job: Shared<J>,
    maps: Vec<Task<J>>,
    reduces: Vec<Task<J>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
struct Task<J: Job> {
    /// The attempt that committed it, and the worker that keeps a map task's output.
    committed: Option<(Attempt, WorkerId)>,
    output: Option<J::Output>,
    /// The counters of the attempt that committed the task. If a map task has to run again, they are
    /// replaced, so it counts once.
    counters: Counters,
    /// How many attempts each record has killed.
    kills: BTreeMap<u64, u32>,
}

/// A task and the worker that runs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Assignment {
    /// The task that the attempt executes.
    pub task: TaskId,
    /// The incarnation of the worker that was given the attempt.
    pub worker: WorkerId,
}

/// A derived `Default` would require `J: Default`.
impl<J: Job> Default for Ledger<J> {
    fn default() -> Self {
        Ledger {
            life: 0,
            jobs: BTreeMap::new(),
            last_job: JobId(0),
            last_attempt: Attempt(0),
            in_progress: BTreeMap::new(),
            answered: BTreeMap::new(),
        }
    }
}

impl<J: Job> Default for Task<J> {
    fn default() -> Self {
        Task { committed: None, output: None, counters: Counters::new(), kills: BTreeMap::new() }
    }
}

impl<J: Job> Durable for Ledger<J> {
    type Record = Record<J>;

    fn apply(&mut self, record: &Record<J>) {
        match record {
            Record::Booted => self.life = self.life.saturating_add(1),
            Record::Accepted { caller, job } => {
                self.last_job = self.next_job();
                let tasks = |count: u32| (0..count).map(|_| Task::default()).collect();
                let (maps, reduces) = (tasks(job.maps()), tasks(job.reduces()));
                self.jobs.insert(self.last_job, OpenJob { caller: *caller, job: job.clone(), maps, reduces });
                self.end_if_over(self.last_job);
            }
            Record::Assigned { attempt, task, worker } => {
                self.last_attempt = self.last_attempt.max(*attempt);
                self.in_progress.insert(*attempt, Assignment { task: *task, worker: *worker });
            }
            Record::Committed { attempt, output, counters } => {
                let Some(Assignment { task: id, worker }) = self.in_progress.get(attempt).copied() else {
                    return;
                };
                // Backup attempts of the same task end with it.
                self.in_progress.retain(|_, other| other.task != id);
                let Some(task) = self.task_mut(id) else { return };
                task.committed = Some((*attempt, worker));
                task.output = output.clone();
                task.counters = counters.clone();
                self.end_if_over(id.job);
            }
            Record::Killed { attempt, record } => {
                let Some(Assignment { task, .. }) = self.in_progress.remove(attempt) else { return };
                let Some(task) = self.task_mut(task) else { return };
                let kills = task.kills.entry(record.0).or_default();
                *kills = kills.saturating_add(1);
            }
            Record::Revoked { attempt } => drop(self.in_progress.remove(attempt)),
            Record::GivenUp { job } => drop(self.jobs.remove(job)),
            Record::Lost { worker, regions } => {
                self.in_progress.retain(|_, assignment| assignment.worker != *worker);
                if !regions {
                    return;
                }
                // "Completed map tasks are re-executed on a failure because their output is stored on the
                // local disk(s) of the failed machine" (§3.3). The output of a reduce task is elsewhere.
                for task in self.jobs.values_mut().flat_map(|job| &mut job.maps) {
                    task.committed = task.committed.filter(|(_, by)| by != worker);
                }
            }
        }
    }
}

impl<J: Job> Ledger<J> {
    /// Finishes a job when its last reduce task is committed, even if map output has been lost by then. A job
    /// without reduce tasks finishes with its last map task.
    fn end_if_over(&mut self, id: JobId) {
        let is_over = |job: &OpenJob<J>| job.open(Phase::last(job.reduces.len() as u32)).next().is_none();
        if !self.jobs.get(&id).is_some_and(is_over) {
            return;
        }
        let Some(job) = self.jobs.remove(&id) else { return };
        self.in_progress.retain(|_, assignment| assignment.task.job != id);
        let Caller { client, number, .. } = job.caller;
        self.answered.insert(client, (number, Shared::new(job.finished())));
    }

    fn task_mut(&mut self, id: TaskId) -> Option<&mut Task<J>> {
        let job = self.jobs.get_mut(&id.job)?;
        let tasks = match id.phase {
            Phase::Map => &mut job.maps,
            Phase::Reduce => &mut job.reduces,
        };
        tasks.get_mut(id.number as usize)
    }
}

/// The coordinator's queries.
impl<J: Job> Ledger<J> {
    /// Returns the unfinished jobs, oldest first.
    pub fn jobs(&self) -> impl Iterator<Item = (JobId, &OpenJob<J>)> {
        self.jobs.iter().map(|(id, job)| (*id, job))
    }

    /// Returns a job, or `None` if it is over or unknown.
    pub fn job(&self, id: JobId) -> Option<&OpenJob<J>> {
        self.jobs.get(&id)
    }

    /// Returns the number of the job that is accepted next.
    pub(crate) fn next_job(&self) -> JobId {
        JobId(self.last_job.0.saturating_add(1))
    }

    pub(crate) fn last_job(&self) -> JobId {
        self.last_job
    }

    pub(crate) fn last_attempt(&self) -> Attempt {
        self.last_attempt
    }

    /// Returns the next attempt number, or `None` if the numbers are exhausted.
    pub(crate) fn next_attempt(&self) -> Option<Attempt> {
        self.last_attempt.0.checked_add(1).map(Attempt)
    }

    /// Returns the job before which all jobs are finished.
    pub(crate) fn first_open(&self) -> JobId {
        self.jobs.keys().next().copied().unwrap_or(self.next_job())
    }

    /// Returns whether a task of this job is committed, or in progress.
    pub(crate) fn is_begun(&self, id: JobId) -> bool {
        let tasks = self.jobs.get(&id).into_iter().flat_map(|job| job.maps.iter().chain(&job.reduces));
        let mut committed = tasks.filter(|task| task.committed.is_some());
        self.in_progress.values().any(|it| it.task.job == id) || committed.next().is_some()
    }

    /// Returns the attempts in progress, oldest first.
    pub fn in_progress(&self) -> impl Iterator<Item = (Attempt, Assignment)> {
        self.in_progress.iter().map(|(attempt, assignment)| (*attempt, *assignment))
    }

    /// Returns the task and the worker of an attempt, or `None` if it is not in progress.
    pub fn assignment(&self, attempt: Attempt) -> Option<Assignment> {
        self.in_progress.get(&attempt).copied()
    }

    /// Returns the latest call of this client that was answered, and its result.
    pub(crate) fn answered(&self, client: ClientId) -> Option<(u64, &Outcome<J>)> {
        self.answered.get(&client).map(|(number, finished)| (*number, finished))
    }

    /// Returns whether this record has crashed enough attempts to be skipped.
    pub fn skips(&self, task: TaskId, record: BadRecord) -> bool {
        let tasks = self.jobs.get(&task.job).map(|job| job.tasks(task.phase)).unwrap_or_default();
        tasks.get(task.number as usize).is_some_and(|task| task.skipped().any(|skipped| skipped == record.0))
    }

    /// Returns every worker that has an attempt in progress, or keeps the regions of a map task.
    pub(crate) fn workers(&self) -> BTreeSet<WorkerId> {
        let kept = self.jobs.values().flat_map(|job| &job.maps).filter_map(|task| task.committed);
        let busy = self.in_progress.values().map(|assignment| assignment.worker);
        kept.map(|(_, worker)| worker).chain(busy).collect()
    }

    /// Returns the assignment to send for this attempt, or `None` if it needs regions that are lost.
    pub(crate) fn order(&self, attempt: Attempt) -> Option<Order<J>> {
        let task = self.assignment(attempt)?.task;
        let job = self.jobs.get(&task.job)?;
        let sources = match task.phase {
            Phase::Map => Vec::new(),
            // A region of each map task is required. With fewer, the output would silently be incomplete.
            Phase::Reduce if job.has_all_regions() => job.sources().collect(),
            Phase::Reduce => return None,
        };
        let skipped = job.tasks(task.phase).get(task.number as usize)?.skipped().collect();
        Some(Order { attempt, task, job: job.job.clone(), skipped, sources })
    }
}

impl<J: Job> OpenJob<J> {
    fn tasks(&self, phase: Phase) -> &[Task<J>] {
        match phase {
            Phase::Map => &self.maps,
            Phase::Reduce => &self.reduces,
        }
    }

    /// Returns the committed and the total number of tasks in this phase.
    pub fn progress(&self, phase: Phase) -> (usize, usize) {
        let tasks = self.tasks(phase);
        (tasks.iter().filter(|task| task.committed.is_some()).count(), tasks.len())
    }

    /// Returns the numbers of the tasks of this kind that are not committed.
    pub(crate) fn open(&self, phase: Phase) -> impl Iterator<Item = u32> {
        (0..).zip(self.tasks(phase)).filter(|(_, task)| task.committed.is_none()).map(|(number, _)| number)
    }

    /// Returns whether every map task's regions exist, which reduce tasks require.
    pub fn has_all_regions(&self) -> bool {
        self.maps.iter().all(|task| task.committed.is_some())
    }

    /// Returns the committed tasks of this job, each with its worker.
    #[doc(hidden)]
    pub fn committed(&self, job: JobId) -> impl Iterator<Item = (TaskId, WorkerId)> {
        [Phase::Map, Phase::Reduce].into_iter().flat_map(move |phase| {
            let tasks = (0..).zip(self.tasks(phase));
            tasks.filter_map(move |(number, task)| Some((TaskId { job, phase, number }, task.committed?.1)))
        })
    }

    /// Returns the locations of the committed map tasks' regions.
    pub fn sources(&self) -> impl Iterator<Item = Source> {
        let committed = self.maps.iter().filter_map(|task| task.committed);
        committed.map(|(attempt, worker)| Source { attempt, node: worker.node })
    }

    /// Returns the committed map attempts, and the workers that keep their output.
    pub fn kept(&self) -> impl Iterator<Item = (Attempt, WorkerId)> {
        self.maps.iter().filter_map(|task| task.committed)
    }

    fn finished(self) -> Finished<J::Output> {
        let mut finished =
            Finished { outputs: Vec::new(), counters: Counters::new(), skipped: BTreeSet::new() };
        for (phase, tasks) in [(Phase::Map, self.maps), (Phase::Reduce, self.reduces)] {
            for (number, task) in (0..).zip(tasks) {
                add(&mut finished.counters, &task.counters);
                finished.skipped.extend(task.skipped().map(|record| (phase, number, BadRecord(record))));
                finished.outputs.extend(task.output);
            }
        }
        finished
    }
}

impl<J: Job> Task<J> {
    fn skipped(&self) -> impl Iterator<Item = u64> {
        self.kills.iter().filter(|(_, kills)| **kills >= KILLS).map(|(record, _)| *record)
    }
}
