//! A sweep as a test: what failed before is tried first, then the seeds. It is green only if something could have failed.
use std::{
    io::{self, Write},
    ops::Range,
    time::Duration,
};

use synod_protocol::NodeId;
use synod_simulator::Fault;

use super::{
    hung::{self, A_LOOK},
    kept::{Kept, Test, keep},
    repeated,
    report::report,
    steps::{self, Tell},
    subject,
};
use crate::{
    Subject,
    counterexample::{Counterexample, replay::Until, search},
    draw::draw,
    simulated::Simulated,
    step_log,
    sweep::{Options, Swept, plan::Seeds, tally::Violated},
    verdict::{DETERMINISM, can_spare_disk},
};

/// What `synod::sweep` does, with the name of the test and its folder as values.
#[derive(Clone, Debug)]
pub struct Sweep {
    subject: &'static Subject,
    tell: Tell,
    test: Test,
    look: Duration,
}

impl Sweep {
    pub fn of<A: Simulated>(test: Test) -> Sweep {
        Sweep { subject: subject::<A>(), tell: steps::tell::<A>, test, look: A_LOOK }
    }

    /// Looks so often whether the runs go on: it takes sixty looks to see that one does not.
    #[must_use]
    pub fn looking_every(self, look: Duration) -> Sweep {
        Sweep { look, ..self }
    }

    /// Tries what was kept, and then the seeds.
    ///
    /// # Errors
    /// What fails, and how to see it again.
    pub fn run(&self, seeds: Range<u64>) -> Result<(), String> {
        // An algorithm that is not deterministic fails in another way each time, so this comes first.
        self.is_repeatable(seeds.start)?;
        for kept in self.test.kept() {
            self.try_kept(&kept)?;
        }
        self.seeds(seeds)
    }

    /// Runs these seeds, up to the first violation.
    ///
    /// # Errors
    /// As of [`run`](Sweep::run).
    pub fn seeds(&self, seeds: Range<u64>) -> Result<(), String> {
        let Range { start, end } = seeds;
        if start >= end {
            return Err(format!(
                "there is no seed from {start} up to, and without, {end}: nothing would be tested"
            ));
        }
        let subject = self.subject;
        let options = Options::new(subject, Seeds { from: start, to: end });
        let Swept { tally, refused } = match hung::sweep(subject, options.clone(), self.look) {
            Ok(swept) => swept,
            Err(seed) => return Err(self.hangs(seed, &options)),
        };
        if let Some((seed, error)) = refused {
            return Err(format!("seed {seed} makes no run: {error}"));
        }
        if let Some(Violated { seed, .. }) = tally.violated.first() {
            return Err(self.failure(*seed, &options));
        }
        let undecided = tally.undecided.len() as u64;
        if undecided == tally.runs {
            return Err(format!(
                "none of the {undecided} seeds could be checked. Either so many nodes were gone for good that nobody could ask the \
                 others to serve (`Simulated::tolerance` says how many are needed), or what the clients saw is too hard to check"
            ));
        }
        if undecided > 0 {
            println!("{undecided} of {} seeds could not be checked", tally.runs);
        }
        let can_spare = |nodes: u32| {
            let tolerance = (subject.tolerance)(&Default::default(), nodes);
            (1..=nodes).any(|node| can_spare_disk(&tolerance, nodes, NodeId(node)))
        };
        if subject.faults.contains(&Fault::Wipe) && !can_spare(subject.least_nodes.max(5)) {
            // The test harness hides what `eprintln!` prints in a test that passes.
            let _ = writeln!(
                io::stderr(),
                "warning: {} has `Fault::Wipe` among its faults, but its `tolerance` needs every disk, so none was replaced",
                subject.name
            );
        }
        let unreached: Vec<_> = tally.sometimes.unreached().collect();
        if !unreached.is_empty() {
            println!("untested: no seed reached {}", unreached.join(", "));
        }
        Ok(())
    }

    /// Shrinks the failure of this seed, keeps it, and tells it.
    fn failure(&self, seed: u64, options: &Options) -> String {
        let _muted = step_log::mute();
        let subject = self.subject;
        if let Err(report) = self.is_repeatable(seed) {
            return report;
        }
        let config = draw(subject, seed, &options.faults, &options.overrides);
        let found = search::investigate(subject, &config, &(subject.drawn_node)(&config))
            .or_else(|| (subject.shrink_moves)(&config));
        let Some(search::Found { counterexample, before, .. }) = found else {
            return repeated::story(seed, None);
        };
        let path = self.test.file(seed);
        let kept = keep(subject, &counterexample, &path);
        report(subject, &counterexample, before, &self.test, Some((&path, kept)))
    }

    fn hangs(&self, seed: u64, options: &Options) -> String {
        let config = draw(self.subject, seed, &options.faults, &options.overrides);
        hung::story(seed, &self.test, hung::last_step(self.tell, config, self.look))
    }

    /// Makes the run of a seed twice, as a sweep does with its first one.
    fn is_repeatable(&self, seed: u64) -> Result<(), String> {
        let _muted = step_log::mute();
        let options = Options::new(self.subject, Seeds { from: seed, to: u64::saturating_add(seed, 1) });
        let Ok(Swept { tally, .. }) = hung::sweep(self.subject, options.clone(), self.look) else {
            return Err(self.hangs(seed, &options));
        };
        if tally.violated.first().is_none_or(|violated| violated.property != DETERMINISM) {
            return Ok(());
        }
        let config = draw(self.subject, seed, &options.faults, &options.overrides);
        Err(repeated::story(seed, repeated::difference(self.tell, &config)))
    }

    /// Plays what failed before. The algorithm may do something else than then, so that the steps that were kept do not happen any more
    /// and show nothing: then the seed that they were found with is run again.
    fn try_kept(&self, kept: &Kept) -> Result<(), String> {
        let run_again = || kept.seed.map_or(Ok(()), |seed| self.seeds(seed..u64::saturating_add(seed, 1)));
        let found = match kept.read(self.subject) {
            Ok(found) => found,
            Err(why) => {
                run_again()?;
                return Err(kept.unreadable(&why));
            }
        };
        let replay = || (self.subject.replay)(&found, Until::default());
        let replayed = step_log::logged(found.seed, "replay", replay).map_err(|error| error.to_string())?;
        if let Some(violation) = replayed.violation {
            let _muted = step_log::mute();
            let found = Counterexample { violation, ..found };
            return Err(report(self.subject, &found, None, &self.test, Some((&kept.path, Ok(())))));
        }
        if replayed.skipped.is_some() { run_again() } else { Ok(()) }
    }
}
