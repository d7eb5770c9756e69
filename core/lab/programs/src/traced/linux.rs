//! The state of a traced program, and its steps. The modules below add the methods for one job each.
//!
//! The driver runs an unchanged program in virtual time: it intercepts system calls with ptrace and seccomp,
//! and runs one thread at a time. A thread that would block is parked. A step delivers at most one line of
//! input, and ends when all threads are parked.
use std::{
    collections::{BTreeMap, VecDeque},
    io,
    time::Duration,
};

use nix::{errno::Errno, unistd::Pid};

use crate::{Launch, Output, Program, Stopped, program::Random};

// Starting and ending a program.
mod launcher;
mod group;
mod exec;
// Running its threads.
mod scheduler;
mod processes;
mod call;
mod memory;
mod pin;
// Answering its system calls.
mod dispatch;
mod time;
mod files;
mod polls;
mod streams;
mod timerfd;
mod signals;

pub(super) use launcher::launch_if_asked;

struct TracedProgram {
    /// The process group of the program, with the watchdog that limits the real time of a step.
    group: group::Group,
    /// The driver's ends of the program's stdin, stdout and stderr.
    streams: streams::Streams,
    processes: Vec<processes::Process>,
    /// Nothing may depend on the order of this map, because the ids differ from run to run.
    threads: BTreeMap<Pid, processes::Thread>,
    /// New threads whose first stop arrived before the news of their creation.
    unclaimed_threads: Vec<Pid>,
    /// The id that `getpid` gives to the next process.
    next_virtual_pid: i32,
    /// Each live thread is running, in `ready` or in `parked`.
    ready: VecDeque<Pid>,
    parked: Vec<scheduler::Parked>,
    /// Whether a parked thread may have a signal to handle.
    signals_sent: bool,
    timers: Vec<timerfd::Timer>,
    /// The program's clock, in nanoseconds since 1970. Reading the clock advances it, so it can be slightly
    /// ahead of the test's.
    now: u64,
    random: Random,
    /// Keeps the tracer on one core during a step, which makes switches to the traced thread faster.
    pin: Option<pin::Pin>,
    /// How the first process ended, which ends the program.
    exit_reason: Option<String>,
}

/// The reason why the driver could not finish what it was doing for a thread.
enum TraceError {
    /// `EFAULT` means that the program passed a bad pointer, and `ESRCH` that the thread was killed.
    Os(Errno),
    Stop(Stopped),
}

impl From<Errno> for TraceError {
    fn from(errno: Errno) -> TraceError {
        TraceError::Os(errno)
    }
}

impl From<io::Error> for TraceError {
    fn from(error: io::Error) -> TraceError {
        TraceError::Os(error.raw_os_error().map_or(Errno::EIO, Errno::from_raw))
    }
}

impl From<TraceError> for Stopped {
    fn from(error: TraceError) -> Stopped {
        match error {
            TraceError::Os(errno) => {
                Stopped::Unsupported(format!("something that tracing fails on ({errno})"))
            }
            TraceError::Stop(stopped) => stopped,
        }
    }
}

type TraceResult<T> = Result<T, TraceError>;

fn unsupported<T>(what: &str) -> TraceResult<T> {
    Err(TraceError::Stop(Stopped::Unsupported(what.into())))
}

/// Traces a probe that prints its clock, and checks that it sees the virtual time.
pub(super) fn available() -> Result<(), String> {
    let launch = Launch {
        command: launcher::probe(),
        folder: None,
        environment: Vec::new(),
        seed: 0,
        stderr: None,
        records: Vec::new(),
        step_timeout: Duration::from_secs(60),
    };
    match start(&launch).and_then(|mut probe| probe.step(Duration::ZERO, None)) {
        Ok(output) if output.lines == [(time::EPOCH / time::SECOND).to_string()] => Ok(()),
        Ok(_) => Err("a traced program still sees the real clock here".into()),
        Err(Stopped::NotStarted(reason)) => Err(reason.to_string()),
        Err(stopped) => Err(format!("a traced test program {stopped}")),
    }
}

pub(super) fn start(launch: &Launch) -> Result<Box<dyn Program>, Stopped> {
    let (streams, child_ends) =
        streams::Streams::new(launch.stderr.as_deref()).map_err(Stopped::NotStarted)?;
    let group = launcher::spawn(launch, child_ends).map_err(Stopped::NotStarted)?;
    let first = group.leader;
    let mut random = Random(launch.seed);
    let mut traced = TracedProgram {
        group,
        streams,
        processes: Vec::new(),
        threads: BTreeMap::new(),
        unclaimed_threads: Vec::new(),
        next_virtual_pid: processes::first_virtual_pid(&mut random),
        ready: VecDeque::new(),
        parked: Vec::new(),
        signals_sent: false,
        timers: Vec::new(),
        now: time::EPOCH,
        random,
        pin: None,
        exit_reason: None,
    };
    // The process gets a virtual clock and virtual initial random bytes.
    let memory = exec::prepare(first, &mut traced.random)?;
    traced.add_process(first, memory);
    // The first thread of a process has the id of that process.
    traced.add_thread(first, first);
    Ok(Box::new(traced))
}

impl Program for TracedProgram {
    fn step(&mut self, now: Duration, line: Option<&str>) -> Result<Output, Stopped> {
        if let Some(how) = &self.exit_reason {
            return Err(Stopped::Exited(how.clone()));
        }
        // The test counts time from its own start, at which the program's clock reads `time::EPOCH`.
        self.now = self.now.max(time::from_test(now));
        if let Some(line) = line {
            self.streams.queue(line);
        }
        self.group.begin_step();
        self.pin = pin::Pin::to_current_cpu();
        let result = self.run_until_idle();
        self.pin = None;
        // If the watchdog killed the program, that reason takes precedence over the tracing error that
        // followed.
        let result = self.group.end_step().and(result.map_err(Stopped::from));
        if result.is_err() || self.exit_reason.is_some() {
            self.group.kill();
            self.streams.finish_log();
        }
        if let Err(stopped) = result {
            self.exit_reason = Some(stopped.to_string());
            return Err(stopped);
        }
        let lines = self.streams.take_lines();
        let wake = match &self.exit_reason {
            Some(how) if lines.is_empty() => return Err(Stopped::Exited(how.clone())),
            // The last lines still count. The next step follows at once, and reports the end.
            Some(_) => Some(now),
            None => self.earliest_deadline().map(|deadline| time::to_test(deadline).max(now)),
        };
        // A traced program has no durable records.
        Ok(Output { lines, wake, records: Vec::new() })
    }
}
