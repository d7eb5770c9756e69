//! Builds a mutant, and runs one detector on it.
//!
//! Most mutants are caught in less time than optimising them would take. A detector therefore starts with an
//! unoptimised build, and a sweep or a model check goes on with a release build only if it has found nothing
//! within a small budget.
//!
//! A catch counts only if the same detector passes without the mutant.
use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    mem,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use serde::{Deserialize, de::DeserializeOwned};

use super::{
    catalog::{Detector, Mutant},
    options::Options,
    process::{self, Ended},
    scratch::Scratch,
    selection::Chosen,
};
use crate::command::cargo;

/// The budgets of the unoptimised build. They are meant to cost no more than optimising a family does.
const QUICK_SEEDS: u64 = 2_000;
const QUICK_STATES: &str = "50000";
/// The search without reductions is compared only if it ends within this many states.
const UNREDUCED_STATES: u64 = 200_000;
/// A sweep skips up to this many failing seeds whose counterexample depends on timing, to find one that is a
/// plain list of actions.
const TIMED_SEEDS: u32 = 2;
/// The longest counterexample of a model check, unless the mutant has `most_actions`.
const MAX_ACTIONS: u64 = 15;
const BUILD_LIMIT: Duration = Duration::from_secs(3_600);

pub(super) enum Verdict {
    Caught { how: String, shrunk_to: Option<u64> },
    Missed(String),
}

/// The copy of the source, with its builds.
pub(super) struct Bench<'a> {
    options: &'a Options,
    folder: PathBuf,
    /// The copy of the source, to which `plant` applies one mutant's edits, or none.
    scratch: Scratch,
    /// The unmutated `synod` of each feature.
    unmutated: BTreeMap<&'a str, PathBuf>,
    /// The packages and names of the tests that pass without a mutant.
    passing: BTreeSet<(&'a str, &'a str)>,
    build_seconds: f64,
    detect_seconds: f64,
    _lock: File,
}

/// The message in which Cargo names an executable.
#[derive(Deserialize)]
struct Built {
    executable: PathBuf,
    manifest_path: PathBuf,
    profile: Profile,
}

#[derive(Deserialize)]
struct Profile {
    test: bool,
}

#[derive(Deserialize)]
struct SweepReport {
    #[serde(rename = "stories")]
    counterexamples: Vec<Counterexample>,
}

/// A shrunk counterexample in the report of `synod sweep --json`. It is a list of actions or, if it
/// `needs_timing`, of a timed run's deviations from a fault-free one.
#[derive(Deserialize)]
struct Counterexample {
    seed: u64,
    property: String,
    actions: u64,
    actions_before: Option<u64>,
    needs_timing: bool,
    deviations: Option<u64>,
}

#[derive(Deserialize)]
struct CheckReport {
    states: u64,
    exhausted: bool,
    sometimes: Vec<Goal>,
    violation: Option<Violation>,
    files: Vec<PathBuf>,
}

/// A coverage goal, with the length of the shortest path to it.
#[derive(Debug, PartialEq, Deserialize)]
struct Goal {
    name: String,
    depth: Option<u64>,
}

#[derive(Deserialize)]
struct Violation {
    property: String,
    depth: u64,
    actions: u64,
    replayable: bool,
}

impl<'a> Bench<'a> {
    pub(super) fn open(root: &Path, folder: &Path, options: &'a Options) -> Result<Bench<'a>> {
        fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))?;
        let lock = File::create(folder.join("lock"))?;
        lock.try_lock().with_context(|| format!("another run uses {}", folder.display()))?;
        Ok(Bench {
            options,
            folder: folder.into(),
            scratch: Scratch::copy(root, folder.join("source"))?,
            unmutated: BTreeMap::new(),
            passing: BTreeSet::new(),
            build_seconds: 0.0,
            detect_seconds: 0.0,
            _lock: lock,
        })
    }

    /// Returns the CPU time of builds and of detectors since the last call.
    pub(super) fn take_seconds(&mut self) -> (f64, f64) {
        (mem::take(&mut self.build_seconds), mem::take(&mut self.detect_seconds))
    }

    /// Runs one detector on a mutant. `all` has every mutant of this run, so that their tests share one
    /// unmutated build. An error means that the mutant could not be tried, which is never a catch.
    pub(super) fn detect(
        &mut self,
        mutant: &Mutant,
        detector: &'a Detector,
        all: &[Chosen<'a>],
    ) -> Result<Verdict> {
        match detector {
            Detector::Sweep { feature } => {
                let unmutated = self.unmutated(detector, feature)?;
                self.sweep(mutant, detector, &unmutated)
            }
            Detector::Check { feature, scope } => {
                let unmutated = self.unmutated(detector, feature)?;
                self.check(mutant, detector, scope, &unmutated)
            }
            Detector::Test { package, name } => {
                if !self.passing.contains(&(package, name)) {
                    self.run_unmutated_tests(detector, all)?;
                }
                let is_passing = self.passing.contains(&(package, name));
                ensure!(is_passing, "without a mutant, {package} has no test {name} that passes");
                let built = self.build(Some(mutant), detector, "quick")?;
                Ok(match self.test(&built, name)?.status.success() {
                    true => Verdict::Missed(format!("{name} passes")),
                    false => Verdict::Caught { how: format!("{name} fails"), shrunk_to: None },
                })
            }
        }
    }

    /// Runs all chosen tests of one executable, so that it is built without a mutant only once.
    fn run_unmutated_tests(&mut self, detector: &Detector, all: &[Chosen<'a>]) -> Result<()> {
        let built = self.build(None, detector, "quick")?;
        for other in all.iter().flat_map(|it| &it.detectors).filter(|it| it.build() == detector.build()) {
            if let Detector::Test { package, name } = *other
                && !self.passing.contains(&(package, name))
                // A name that matches no test ends with success, too.
                && self.test(&built, name).is_ok_and(|ended| ended.stdout.contains("ok. 1 passed;"))
            {
                self.passing.insert((package, name));
            }
        }
        Ok(())
    }

    /// Starts the executable without Cargo, so that the time limit ends the test itself.
    fn test(&mut self, built: &Built, name: &str) -> Result<Ended> {
        let package = built.manifest_path.parent().context("a manifest lies in a folder")?;
        let mut test = Command::new(&built.executable);
        test.args(["--exact", name, "--include-ignored", "--color", "never"])
            .current_dir(package)
            .env("CARGO_MANIFEST_DIR", package);
        // Property tests get the same cases in each run, and neither keep nor shrink the one that fails.
        test.env("PROPTEST_RNG_SEED", "1").env("PROPTEST_DISABLE_FAILURE_PERSISTENCE", "1");
        self.run(test.env("PROPTEST_MAX_SHRINK_ITERS", "0"))
    }

    fn sweep(&mut self, mutant: &Mutant, detector: &Detector, unmutated: &Path) -> Result<Verdict> {
        let seeds = self.options.seeds.clone();
        let out = self.empty_folder(&mutant.name)?;
        let settings = String::from_iter(mutant.set.iter().flat_map(|setting| [" --set ", setting]));
        let line = |from: u64, to: u64| format!("sweep {} --seeds {from}..{to}{settings}", mutant.algorithm);
        let mut from = seeds.start;
        let mut timed_seeds = 0;
        let quick_end = seeds.end.min(from.saturating_add(QUICK_SEEDS));
        while from < seeds.end && timed_seeds <= TIMED_SEEDS {
            let (profile, to) = if from < quick_end { ("quick", quick_end) } else { ("release", seeds.end) };
            let synod = self.build(Some(mutant), detector, profile)?.executable;
            let Some(counterexample) =
                self.synod::<SweepReport>(&synod, &line(from, to), &out)?.counterexamples.pop()
            else {
                from = to;
                continue;
            };
            let Counterexample { seed, property, .. } = &counterexample;
            from = seed + 1;
            if counterexample.needs_timing && !mutant.timed {
                timed_seeds += 1;
                continue;
            }
            let control: SweepReport =
                self.synod(unmutated, &line(*seed, from), &self.empty_folder("_unmutated")?)?;
            ensure!(control.counterexamples.is_empty(), "seed {seed} fails without the mutant, too");

            let file = |ending: &str| out.join(format!("{}-seed-{seed}.{ending}", mutant.algorithm));
            self.save_diagram(&synod, &file("replay.jsonl"), &out)?;
            if let Some(folder) = &self.options.tests_folder {
                let test = folder.join(format!("{}_{}.rs", mutant.algorithm, mutant.name).replace('-', "_"));
                let copied = fs::create_dir_all(folder).and_then(|()| fs::copy(file("rs"), &test));
                copied.with_context(|| format!("cannot write {}", test.display()))?;
            }
            let (length, text) = match (
                counterexample.needs_timing,
                counterexample.deviations.unwrap_or(0),
                counterexample.actions,
            ) {
                (true, deviations, _) => (deviations, format!("{deviations} deviations")),
                (false, _, after) => {
                    (after, format!("{} → {after} actions", counterexample.actions_before.unwrap_or(after)))
                }
            };
            return Ok(Verdict::Caught {
                how: format!("seed {seed}, {text}, {property}"),
                shrunk_to: Some(length),
            });
        }
        Ok(Verdict::Missed(match timed_seeds {
            0 => format!("seeds {seeds:?} violate nothing"),
            _ => "each counterexample needs its timing; if the bug does, add `timed = true`".into(),
        }))
    }

    fn check(
        &mut self,
        mutant: &Mutant,
        detector: &Detector,
        scope: &str,
        unmutated: &Path,
    ) -> Result<Verdict> {
        let out = self.empty_folder(&format!("{}-checked", mutant.name))?;
        let line = format!("check {} --scope {scope}", mutant.algorithm);
        let mut synod = self.build(Some(mutant), detector, "quick")?.executable;
        let mut checked: CheckReport =
            self.synod(&synod, &format!("{line} --max-states {QUICK_STATES}"), &out)?;
        let quick_states = checked.states;
        if checked.violation.is_none() && !checked.exhausted {
            synod = self.build(Some(mutant), detector, "release")?.executable;
            checked = self.synod(&synod, &line, &out)?;
        }
        let Some(Violation { property, depth, actions, replayable }) = checked.violation else {
            return Ok(Verdict::Missed(format!("{} states of {scope} violate nothing", checked.states)));
        };
        // The whole scope may take minutes, so the unmutated program explores only as far as the quick search
        // did.
        let bounded = format!("{line} --max-states {}", quick_states.max(1));
        let control: CheckReport = self.synod(unmutated, &bounded, &self.empty_folder("_unmutated")?)?;
        ensure!(control.violation.is_none(), "{scope} fails without the mutant, too");

        // The reductions must change neither the length of the counterexample nor the goals before it.
        let unreduced = format!("{line} --unreduced --max-states {UNREDUCED_STATES}");
        let all: CheckReport = self.synod(&synod, &unreduced, &self.empty_folder("_unreduced")?)?;
        let depth_of_all = all.violation.map(|violation| violation.depth);
        let is_cut_off = depth_of_all.is_none() && !all.exhausted;
        ensure!(
            is_cut_off || (depth_of_all, &all.sometimes) == (Some(depth), &checked.sometimes),
            "with --unreduced, the depth is {depth_of_all:?} and not {depth}, or the goals differ: {:?}",
            all.sometimes
        );

        if let Some(file) = checked.files.first() {
            self.save_diagram(&synod, file, &out)?;
        }
        let how = format!("{scope}, {} states, {depth} → {actions} actions, {property}", checked.states);
        let max = mutant.most_actions.unwrap_or(MAX_ACTIONS);
        ensure!(actions <= max, "{how}, but `most_actions` is {max}");
        ensure!(replayable || mutant.replays == Some(false), "{how}, but that cannot be replayed");
        Ok(Verdict::Caught { how, shrunk_to: None })
    }

    /// Keeps the diagram of a counterexample, for docs/bug-stories.md.
    fn save_diagram(&mut self, synod: &Path, replay: &Path, out: &Path) -> Result<()> {
        let diagram = self.run(Command::new(synod).arg("replay").arg(replay).current_dir(out))?.stdout;
        Ok(fs::write(out.join("story.txt"), diagram)?)
    }

    fn unmutated(&mut self, detector: &Detector, feature: &'a str) -> Result<PathBuf> {
        if !self.unmutated.contains_key(feature) {
            let built = self.build(None, detector, "quick")?.executable;
            let kept = self.folder.join(format!("unmutated-{feature}{}", std::env::consts::EXE_SUFFIX));
            fs::copy(built, &kept).with_context(|| format!("cannot write {}", kept.display()))?;
            self.unmutated.insert(feature, kept);
        }
        Ok(self.unmutated[feature].clone())
    }

    fn build(&mut self, mutant: Option<&Mutant>, detector: &Detector, profile: &str) -> Result<Built> {
        self.scratch.plant(mutant)?;
        let line = detector.build();
        let what = mutant.map_or("the unmutated source", |_| "the mutant");
        eprintln!("    building {what}: cargo {line} --profile {profile}");
        let mut build =
            cargo(&format!("{line} --profile {profile} --locked --message-format json-render-diagnostics"));
        // Cargo gives the crates of the copy the same file names as those of the repository. In a shared
        // target folder, it would later take a mutant for a fresh build of the real source.
        let target = self.folder.join("target");
        build
            .current_dir(&self.scratch.folder)
            .env("CARGO_TARGET_DIR", &target)
            .env("CARGO_BUILD_BUILD_DIR", &target);
        let before = process::cpu_seconds();
        let ended = process::run(build.env("CARGO_INCREMENTAL", "1"), BUILD_LIMIT, &self.folder);
        self.build_seconds += process::cpu_seconds() - before;
        let Ended { status, stdout, stderr } = ended?;
        if !status.success() {
            bail!(
                "{what} does not compile:\n{}",
                stderr[stderr.find("\nerror").map_or(0, |at| at + 1)..].trim_end()
            );
        }
        let mut built = stdout.lines().filter_map(|line| serde_json::from_str::<Built>(line).ok());
        let is_test = matches!(detector, Detector::Test { .. });
        built
            .find(|it| it.profile.test == is_test)
            .with_context(|| format!("`cargo {line}` made no executable"))
    }

    /// Exit code 1 says that a property is violated, and 3 that the search was cut short. Both come with a
    /// report.
    fn synod<Report: DeserializeOwned>(&mut self, synod: &Path, line: &str, out: &Path) -> Result<Report> {
        let ended = self.run(Command::new(synod).args(line.split(' ')).args(["--json", "--out"]).arg(out))?;
        let Ended { status, stdout, stderr } = ended;
        ensure!(matches!(status.code(), Some(0 | 1 | 3)), "`synod {line}` ended with {status}:\n{stderr}");
        serde_json::from_str(&stdout).with_context(|| format!("`synod {line}` printed no report"))
    }

    fn run(&mut self, command: &mut Command) -> Result<Ended> {
        let before = process::cpu_seconds();
        let ended = process::run(command, self.options.time_limit, &self.folder);
        self.detect_seconds += process::cpu_seconds() - before;
        ended
    }

    fn empty_folder(&self, name: &str) -> Result<PathBuf> {
        let folder = self.folder.join("stories").join(name);
        if folder.exists() {
            fs::remove_dir_all(&folder)?;
        }
        fs::create_dir_all(&folder)?;
        Ok(folder)
    }
}
