//! Tries each fault at each file operation of a workload, and shrinks a workload that fails.
//!
//! After a power failure, the tester tries several losses of the unsynced changes. The systematic ones keep
//! everything, nothing, only one change, or all but one change or sector.
use std::{fmt, ops::Range};

use synod_protocol_harness::removal::remove_chunks;

use crate::{
    Fault, Rng, SimFolder, Subject,
    disk::Kept,
    run::{Event, Run, Trace},
};

/// A shorter workload draws other losses, so shrinking gives it several tries to fail: about as many as make
/// up this many operations.
const SHRINK_OPS: usize = 40;

const NO_SEEDS: &str = "the range of seeds is empty, so nothing would be tested: give one such as 0..10";

/// The settings of a crash test.
///
/// During the recovery from a power failure, the power fails again at every change. During that from another
/// fault, it fails at one random change. After an I/O error, the store is reopened if it keeps refusing.
/// After each fault, the recovered store also finishes the workload, and the power fails once more.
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

/// A [`Tester`] with further settings. Its failures come with the disk's image.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct CrashTest {
    /// The workloads, and the kinds of faults to try in them.
    pub tester: Tester,
    /// At each place, the tester tries at most this number of losses of whole changes, and as many of one
    /// sector. The default is 32.
    pub losses: usize,
    /// Whether to try a disk that stays full. By default it comes with [`Fault::IoError`].
    pub full_disk: bool,
    /// Whether a lost append may leave garbage instead of zeros. The default is false, because many file
    /// systems rule that out.
    pub garbage: bool,
}

impl From<Tester> for CrashTest {
    fn from(tester: Tester) -> CrashTest {
        CrashTest { losses: 32, full_disk: tester.faults.contains(&Fault::IoError), garbage: false, tester }
    }
}

/// The places at which a store has survived a fault. A place counts once, however many losses were tried
/// there, and full disks do not count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The places with a [`Fault::PowerFailure`], other than those in a recovery.
    pub power_failures: u64,
    /// The places with a [`Fault::Kill`].
    pub kills: u64,
    /// The places with a [`Fault::IoError`].
    pub io_errors: u64,
    /// The power failures during the recovery from one of the faults above.
    pub in_recovery: u64,
}

/// A violated guarantee. `Debug` prints the same text as `Display`, so that `unwrap` shows it well.
#[derive(Clone, PartialEq, Eq)]
pub struct Failure<Op> {
    /// The seed of the workload before it was shrunk.
    pub seed: u64,
    /// The shrunk workload.
    pub ops: Vec<Op>,
    /// The faults, and the losses of the disk, in their order.
    pub story: Vec<String>,
    /// What the store did wrong after those faults.
    pub problem: String,
}

/// A [`Failure`], and the files with which it happens.
#[derive(Clone)]
#[non_exhaustive]
pub struct Counterexample<Op> {
    /// The same report that a plain [`Tester`] gives.
    pub failure: Box<Failure<Op>>,
    /// The folder as the failing process found it. [`SimFolder::save`] writes it to real files.
    pub image: SimFolder,
}

impl Tester {
    /// Generates a workload for each seed and tests it.
    ///
    /// # Errors
    /// Fails if the store violates a guarantee, or there is no seed. The same seed gives the same failure.
    pub fn check<S: Subject>(&self, subject: &S, seeds: Range<u64>) -> Result<Report, Failure<S::Op>> {
        CrashTest::from(self.clone()).check(subject, seeds).map_err(|found| *found.failure)
    }

    /// Tests one given workload, with other losses for each seed. This keeps a [`Failure`] as a regression
    /// test.
    ///
    /// # Errors
    /// Fails if the store violates a guarantee.
    pub fn check_ops<S: Subject>(
        &self,
        subject: &S,
        ops: &[S::Op],
        seeds: Range<u64>,
    ) -> Result<Report, Failure<S::Op>> {
        CrashTest::from(self.clone()).check_ops(subject, ops, seeds).map_err(|found| *found.failure)
    }
}

impl CrashTest {
    /// Does what [`Tester::check`] does, with these settings.
    ///
    /// # Errors
    /// Fails if the store violates a guarantee.
    pub fn check<S: Subject>(&self, subject: &S, seeds: Range<u64>) -> Result<Report, Counterexample<S::Op>> {
        let mut report = Report::default();
        for seed in not_empty(seeds)? {
            let mut rng = Rng::new(seed);
            let ops: Vec<_> = (0..self.tester.ops).map(|_| subject.generate(&mut rng)).collect();
            self.explore(subject, &ops, seed, &mut rng, &mut report)
                .map_err(|it| self.shrink(subject, it))?;
        }
        Ok(report)
    }

    /// Does what [`Tester::check_ops`] does, with these settings.
    ///
    /// # Errors
    /// Fails if the store violates a guarantee.
    pub fn check_ops<S: Subject>(
        &self,
        subject: &S,
        ops: &[S::Op],
        seeds: Range<u64>,
    ) -> Result<Report, Counterexample<S::Op>> {
        let mut report = Report::default();
        not_empty(seeds)?
            .try_for_each(|seed| self.explore(subject, ops, seed, &mut Rng::new(seed), &mut report))?;
        Ok(report)
    }

    fn explore<S: Subject>(
        &self,
        subject: &S,
        ops: &[S::Op],
        seed: u64,
        rng: &mut Rng,
        report: &mut Report,
    ) -> Result<(), Counterexample<S::Op>> {
        let start = |run: &mut Run<'_, S>, event, rng: &mut Rng| {
            let found = run.disk.clone();
            run.process(event, rng).map_err(|problem| {
                let story = run.crashes.iter().map(|line| String::from(&**line)).collect();
                let failure = Box::new(Failure { seed, ops: ops.to_vec(), story, problem });
                Counterexample { failure, image: SimFolder::with(found) }
            })
        };
        // Runs a process with the fault `event`, if any. After a power failure with `tries_all`, each
        // systematic loss is recovered in a fork. The run itself goes on with one drawn loss.
        let crash = |run: &mut Run<'_, S>, event, tries_all: bool, rng: &mut Rng| {
            let trace: Trace = start(run, event, rng)?;
            if trace.has_lost_power {
                let is_random = rng.below(3) > 0;
                let losses =
                    if tries_all || !is_random { run.disk.losses(self.losses, rng) } else { Vec::new() };
                for &kept in losses.iter().filter(|_| tries_all) {
                    let mut other = run.fork();
                    other.end_workload();
                    other.lose_power(kept, self.garbage && rng.below(2) == 0, rng);
                    start(&mut other, None, rng)?;
                }
                let kept =
                    losses.get(rng.below(losses.len())).filter(|_| !is_random).unwrap_or(&Kept::Random);
                run.lose_power(*kept, self.garbage && rng.below(2) == 0, rng);
            }
            Ok(trace)
        };
        let process = |run: &mut Run<'_, S>, event, rng: &mut Rng| crash(run, event, false, rng);
        // A run without an injected fault lists the file operations, which are the places to try.
        let mut clean = Run::new(subject, ops);
        let trace = crash(&mut clean, None, true, rng)?;
        process(&mut clean, None, rng)?;
        for &fault in &self.tester.faults {
            // A crash before a read leaves the same disk as a crash before the next change.
            for at in (0..trace.changes.len()).filter(|&at| trace.changes[at] || fault == Fault::IoError) {
                let mut crashed = Run::new(subject, ops);
                crash(&mut crashed, Some(Event::Fault(fault, at)), fault == Fault::PowerFailure, rng)?;
                *match fault {
                    Fault::PowerFailure => &mut report.power_failures,
                    Fault::Kill => &mut report.kills,
                    Fault::IoError => &mut report.io_errors,
                } += 1;

                // The recovered store finishes the workload, and then survives another power failure.
                let mut resumed = crashed.fork();
                let second = process(&mut resumed, None, rng)?;
                process(&mut resumed, None, rng)?;

                // Recovery from a power failure is cut at each change, and recovery from another fault at a
                // random one.
                let mut cuts: Vec<_> = (0..second.recovery).filter(|&at| second.changes[at]).collect();
                if fault != Fault::PowerFailure && !cuts.is_empty() {
                    cuts = vec![cuts[rng.below(cuts.len())]];
                }
                crashed.end_workload();
                for cut in cuts {
                    let mut again = crashed.fork();
                    process(&mut again, Some(Event::Fault(Fault::PowerFailure, cut)), rng)?;
                    process(&mut again, None, rng)?;
                    report.in_recovery += 1;
                }
            }
        }
        // The disk fills up at each operation that makes a file longer.
        for &at in trace.growths.iter().filter(|_| self.full_disk) {
            // The second process finds the disk still full, and may refuse to start. The third one must
            // recover.
            let mut run = Run::new(subject, ops);
            process(&mut run, Some(Event::FullDisk(at)), rng)?;
            process(&mut run, None, rng)?;
            run.disk.capacity = None;
            run.crashes.push("the disk has space again".into());
            process(&mut run, None, rng)?;
            process(&mut run, None, rng)?;
        }
        Ok(())
    }

    /// Removes ever smaller runs of operations, until no single operation can go.
    fn shrink<S: Subject>(&self, subject: &S, mut found: Counterexample<S::Op>) -> Counterexample<S::Op> {
        let seed = found.failure.seed;
        let all = found.failure.ops.clone();
        let mut rng = Rng::new(seed);
        remove_chunks((0..all.len() as u32).collect(), &mut |kept: &[u32]| {
            let ops = Vec::from_iter(kept.iter().map(|index| all[*index as usize].clone()));
            let fails = |_| self.explore(subject, &ops, seed, &mut rng, &mut Report::default()).err();
            found = (0..1 + SHRINK_OPS / (ops.len() + 1)).find_map(fails)?;
            Some(kept.to_vec())
        });
        found
    }
}

fn not_empty<Op>(seeds: Range<u64>) -> Result<Range<u64>, Counterexample<Op>> {
    let failure =
        Box::new(Failure { seed: seeds.start, ops: vec![], story: vec![], problem: NO_SEEDS.into() });
    if seeds.is_empty() { Err(Counterexample { failure, image: SimFolder::default() }) } else { Ok(seeds) }
}

impl<Op: fmt::Debug> fmt::Display for Failure<Op> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.problem != NO_SEEDS {
            writeln!(out, "seed {} fails with {} operation(s)", self.seed, self.ops.len())?;
        }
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

impl<Op: fmt::Debug> fmt::Debug for Counterexample<Op> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.failure.fmt(out)
    }
}

impl<Op: fmt::Debug> fmt::Display for Counterexample<Op> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.failure.fmt(out)
    }
}

impl<Op: fmt::Debug> std::error::Error for Counterexample<Op> {}
