//! `Host` starts, steps and kills the node programs of a Maelstrom test. It gives the event loop one
//! interface to real and virtual time.
//!
//! Virtual time has two drivers: `traced` intercepts the system calls of an unchanged program, and `stepped`
//! runs a cooperating program that says when a step is done.
use std::{
    sync::mpsc::{self, Receiver, SyncSender},
    time::{Duration, Instant},
};

use clap::ValueEnum;
use synod_lab_programs::{
    Launch, Output, Program, Stopped,
    real::{Printed, Process},
    stepped, traced,
};

/// How the programs are run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Mode {
    /// Unchanged programs in virtual time, on Linux x86-64
    Virtual,
    /// Programs that use a library of the stepped mode, in virtual time
    Stepped,
    /// Unchanged programs in real time
    Real,
}

/// Starts a program that runs in virtual time.
pub type Start<'a> = &'a dyn Fn(&Launch) -> Result<Box<dyn Program>, Stopped>;

impl Mode {
    /// Returns the driver of a mode in virtual time, or `None` for real time.
    pub fn driver(self) -> Option<Start<'static>> {
        match self {
            Mode::Virtual => Some(&traced::start),
            Mode::Stepped => Some(&stepped::start),
            Mode::Real => None,
        }
    }
}

/// A line that a node printed by itself, or the reason why the node ended.
type NodeOutput = (usize, Result<String, Stopped>);

pub(crate) trait Host {
    /// Starts the node's program with the command line and environment in `launch`.
    fn start(&mut self, node: usize, launch: &Launch) -> Result<(), Stopped>;
    fn kill(&mut self, node: usize);
    fn pause(&mut self, node: usize, is_paused: bool);
    /// Gives the node a line of input, or with `None` only the time. In real time, the output comes later,
    /// from `wait`.
    fn step(&mut self, node: usize, clock: Duration, line: Option<&str>) -> Result<Output, Stopped>;
    /// Waits until this time. Returns earlier, with the time and the node, if a program prints a line or ends
    /// by itself.
    fn wait(&mut self, until: Duration) -> (Duration, Option<NodeOutput>);
}

pub(crate) fn host<'a>(nodes: usize, start: Option<Start<'a>>) -> Box<dyn Host + 'a> {
    if let Some(start) = start {
        return Box::new(Virtual { start, programs: (0..nodes).map(|_| None).collect() });
    }
    // The bound holds back a program that floods.
    let (sender, printed) = mpsc::sync_channel(64);
    let processes = (0..nodes).map(|_| None).collect();
    Box::new(Real { printed, sender, processes, incarnations: vec![0; nodes], began: Instant::now() })
}

struct Virtual<'a> {
    start: Start<'a>,
    programs: Vec<Option<Box<dyn Program>>>,
}

impl Host for Virtual<'_> {
    fn start(&mut self, node: usize, launch: &Launch) -> Result<(), Stopped> {
        self.programs[node] = Some((self.start)(launch)?);
        Ok(())
    }

    fn kill(&mut self, node: usize) {
        self.programs[node] = None;
    }

    fn pause(&mut self, _: usize, _: bool) {}

    fn step(&mut self, node: usize, clock: Duration, line: Option<&str>) -> Result<Output, Stopped> {
        self.programs[node].as_mut().map_or_else(|| Ok(Output::default()), |it| it.step(clock, line))
    }

    fn wait(&mut self, until: Duration) -> (Duration, Option<NodeOutput>) {
        (until, None)
    }
}

struct Real {
    /// Lines come with the node and its incarnation, so that those of a killed process are ignored.
    /// This field is dropped first, which frees the threads that wait to send.
    printed: Receiver<(usize, u32, Printed)>,
    sender: SyncSender<(usize, u32, Printed)>,
    processes: Vec<Option<Process>>,
    incarnations: Vec<u32>,
    began: Instant,
}

impl Host for Real {
    fn start(&mut self, node: usize, launch: &Launch) -> Result<(), Stopped> {
        let sender = self.sender.clone();
        let incarnation = self.incarnations[node];
        let printed = Box::new(move |printed| sender.send((node, incarnation, printed)).is_ok());
        self.processes[node] = Some(Process::start(launch, printed)?);
        Ok(())
    }

    fn kill(&mut self, node: usize) {
        self.incarnations[node] += 1;
        self.processes[node] = None;
    }

    fn pause(&mut self, node: usize, is_paused: bool) {
        self.processes[node].iter().for_each(|process| process.pause(is_paused));
    }

    fn step(&mut self, node: usize, _: Duration, line: Option<&str>) -> Result<Output, Stopped> {
        if let (Some(process), Some(line)) = (&self.processes[node], line) {
            process.send(line);
        }
        Ok(Output::default())
    }

    fn wait(&mut self, until: Duration) -> (Duration, Option<NodeOutput>) {
        // Events that are due come before output, so that a flood cannot keep the test from ending.
        while let Some(left) = until.checked_sub(self.began.elapsed()) {
            let Ok((node, incarnation, printed)) = self.printed.recv_timeout(left) else { continue };
            let Some(process) =
                self.processes[node].as_mut().filter(|_| incarnation == self.incarnations[node])
            else {
                continue;
            };
            let line = match printed {
                Printed::Line(line) => Ok(line),
                // The program has exceeded the size limit without ending its line.
                Printed::Flood => Err(Stopped::Floods),
                // The program has closed stdout.
                Printed::End => Err(process.ending()),
            };
            return (self.began.elapsed(), Some((node, line)));
        }
        (self.began.elapsed(), None)
    }
}
