//! Tries each fault at each file operation of a workload, and shrinks a workload that fails.
use std::{fmt, ops::Range};

use crate::{Fault, Rng, Subject, run::Run};

/// A shorter workload draws other losses, so shrinking gives it several tries to fail: about as many as make up this many operations.
const SHRINK_OPS: usize = 40;

/// The settings of a crash test.
#[derive(Clone, Debug)]
pub struct Tester {
    /// The length of each generated workload. The time of a seed grows with its square.
    pub ops: usize,
    /// The faults to try at each file operation. Without any, the power fails only after the workload.
    pub faults: Vec<Fault>,
}

impl Default for Tester {
    fn default() -> Tester {
        Tester { ops: 12, faults: vec![Fault::PowerFailure, Fault::Kill, Fault::IoError] }
    }
}

/// The faults that a store has survived.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Report {
    pub power_failures: u64,
    pub kills: u64,
    pub io_errors: u64,
    /// The power failures during the recovery from one of the faults above.
    pub in_recovery: u64,
}

/// A broken promise. `Debug` prints the same text as `Display`, so that `unwrap` shows it well.
#[derive(Clone, PartialEq, Eq)]
pub struct Failure<Op> {
    pub seed: u64,
    /// The shrunk workload.
    pub ops: Vec<Op>,
    /// The faults, and the losses of the disk, in their order.
    pub story: Vec<String>,
    pub problem: String,
}

impl Tester {
    /// Generates a workload for each seed and tests it.
    ///
    /// # Errors
    /// The store has broken a promise. The same seed gives the same failure.
    pub fn check<S: Subject>(&self, subject: &S, seeds: Range<u64>) -> Result<Report, Failure<S::Op>> {
        let mut report = Report::default();
        for seed in seeds {
            let mut rng = Rng::new(seed);
            let ops: Vec<_> = (0..self.ops).map(|_| subject.generate(&mut rng)).collect();
            self.explore(subject, &ops, seed, &mut rng, &mut report)
                .map_err(|it| self.shrink(subject, it))?;
        }
        Ok(report)
    }

    /// Tests one given workload, with other losses for each seed. This keeps a [`Failure`] as a regression test.
    ///
    /// # Errors
    /// The store has broken a promise.
    pub fn check_ops<S: Subject>(
        &self,
        subject: &S,
        ops: &[S::Op],
        seeds: Range<u64>,
    ) -> Result<Report, Failure<S::Op>> {
        let mut report = Report::default();
        for seed in seeds {
            self.explore(subject, ops, seed, &mut Rng::new(seed), &mut report)?;
        }
        Ok(report)
    }

    fn explore<S: Subject>(
        &self,
        subject: &S,
        ops: &[S::Op],
        seed: u64,
        rng: &mut Rng,
        report: &mut Report,
    ) -> Result<(), Failure<S::Op>> {
        let process = |run: &mut Run<'_, S>, fault, rng: &mut Rng| {
            run.process(fault, rng).map_err(|problem| {
                let story = run.story.iter().map(|line| String::from(&**line)).collect();
                Failure { seed, ops: ops.to_vec(), story, problem }
            })
        };
        let mut clean = Run::new(subject, ops);
        let trace = process(&mut clean, None, rng)?;
        process(&mut clean, None, rng)?;
        for &fault in &self.faults {
            // A crash before a read leaves the same disk as a crash before the next change.
            for at in (0..trace.changes.len()).filter(|&at| trace.changes[at] || fault == Fault::IoError) {
                let mut crashed = Run::new(subject, ops);
                process(&mut crashed, Some((fault, at)), rng)?;
                *match fault {
                    Fault::PowerFailure => &mut report.power_failures,
                    Fault::Kill => &mut report.kills,
                    Fault::IoError => &mut report.io_errors,
                } += 1;

                // The recovered store finishes the workload, and then survives another power failure.
                let mut resumed = crashed.fork();
                let second = process(&mut resumed, None, rng)?;
                process(&mut resumed, None, rng)?;

                // Recovery from a power failure is cut at each change, and recovery from another fault at a random one.
                let mut cuts: Vec<_> = (0..second.recovery).filter(|&at| second.changes[at]).collect();
                if fault != Fault::PowerFailure && !cuts.is_empty() {
                    cuts = vec![cuts[rng.below(cuts.len())]];
                }
                crashed.end_workload();
                for cut in cuts {
                    let mut again = crashed.fork();
                    process(&mut again, Some((Fault::PowerFailure, cut)), rng)?;
                    process(&mut again, None, rng)?;
                    report.in_recovery += 1;
                }
            }
        }
        Ok(())
    }

    /// Removes ever smaller runs of operations, until no single operation can go.
    fn shrink<S: Subject>(&self, subject: &S, mut failure: Failure<S::Op>) -> Failure<S::Op> {
        let mut rng = Rng::new(failure.seed);
        let mut size = failure.ops.len();
        while size > 0 {
            let (length, mut start) = (failure.ops.len(), 0);
            while start < failure.ops.len() {
                let mut ops = failure.ops.clone();
                ops.drain(start..ops.len().min(start + size));
                let fails =
                    |_| self.explore(subject, &ops, failure.seed, &mut rng, &mut Report::default()).err();
                match (0..1 + SHRINK_OPS / (ops.len() + 1)).find_map(fails) {
                    Some(shorter) => failure = shorter,
                    None => start += size,
                }
            }
            if size > 1 || failure.ops.len() == length {
                size /= 2;
            }
        }
        failure
    }
}

impl<Op: fmt::Debug> fmt::Display for Failure<Op> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "seed {} fails with {} operation(s)", self.seed, self.ops.len())?;
        (1..).zip(&self.ops).try_for_each(|(number, op)| writeln!(out, "  {number}. {op:?}"))?;
        self.story.iter().try_for_each(|line| writeln!(out, "{line}"))?;
        write!(out, "{}", self.problem)
    }
}

impl<Op: fmt::Debug> fmt::Debug for Failure<Op> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, out)
    }
}

impl<Op: fmt::Debug> std::error::Error for Failure<Op> {}
