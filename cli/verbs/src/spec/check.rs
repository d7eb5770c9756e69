//! Checks the models in parallel, one per core, and compares the results with the expected ones.
use std::{
    ops::ControlFlow,
    path::Path,
    sync::atomic::AtomicBool,
    thread,
    time::{Duration, Instant},
};

use anyhow::anyhow;
use serde_json::json;
use synod_lab_core::commands::shell_quote;
use synod_tla::{
    Engine, Limit, Model, NoVerdict, Options, Outcome, Partial, Report, SpecDir, TlaError, TraceState,
    Verdict, When,
};

use super::{
    SpecArgs,
    actions::{self, Label},
    film::TimelineWriter,
    listing::Listing,
    mutate, verdicts,
};
use synod_lab_core::sweep::hunt::run_in_parallel;

use crate::{algorithms, exit::Exit, failure::Failure};

const PROGRESS_AFTER: Duration = Duration::from_secs(5);

/// The name of the model that a main spec's default cfg repeats. It catches the usual mistakes.
const LECTURE_MODEL: &str = "small_lecture";

pub(super) fn check(args: &SpecArgs) -> Result<Exit, Failure> {
    let specs = match open_specs(args) {
        Ok(specs) => specs,
        Err(error @ TlaError::BadExpectations { .. }) if args.specs.is_some() => {
            return Err(Failure::usage(anyhow!(
                "{error}\n--specs takes a folder like tla/, with an expected.toml in each of its folders; `synod spec My.tla` needs none"
            )));
        }
        Err(error) => return Ok(complain(&error)),
    };
    let engine = engine(args).unwrap_or(Engine::TlaChecker);
    let mut models = choose(&specs, args, engine).map_err(|why| Failure::usage(anyhow!(why)))?;
    if args.mutate {
        return Ok(mutate::of_spec_dir(args, &specs, &models));
    }
    let is_edited = !args.json && models.iter().any(|model| !specs.is_built_in(&model.cfg));
    if is_edited {
        models.sort_by_key(|model| model.name() != LECTURE_MODEL);
    }

    let mut timeline = TimelineWriter::new(args)?;
    let mut worst = Exit::Holds;
    let mut documents = Vec::new();
    let mut listing = Listing::new(args, &specs, &models, is_edited);
    // The models share the threads of `--jobs`. Without it, a large model uses the cores that the small ones
    // leave.
    let options = options(args).threads(args.jobs.map_or(0, |it| (usize::from(it) / models.len()).max(1)));
    let run = |index: u64| {
        let model = models[index as usize];
        let began = Instant::now();
        (Checked::of(&specs, model, &options), began.elapsed())
    };
    let mut on_result = |_, (checked, took)| {
        let checked: Checked<'_> = checked;
        worst = match (worst, checked.exit()) {
            // A violation stands, whatever another model leaves open.
            (Exit::Violated, Exit::Inconclusive) | (Exit::Inconclusive, Exit::Violated) => Exit::Violated,
            (one, other) => one.max(other),
        };
        if let Ok(report) = &checked.report {
            timeline.consider(checked.model, report, checked.exit() != Exit::Holds);
        }
        if args.json {
            documents.push(checked.json());
            return ControlFlow::Continue(());
        }

        // If this machine lacks something for one model, it lacks it for the next one, too.
        let is_hopeless = checked.exit() == Exit::Environment;
        listing.add(checked, took);
        if is_hopeless { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };
    run_in_parallel(0..models.len() as u64, jobs(args), &AtomicBool::new(false), &run, &mut on_result);
    listing.finish();

    if args.json {
        println!("{:#}", json!({ "engine": engine.name(), "exit": worst as u8, "models": documents }));
    } else if models.iter().any(|model| !specs.checks_deadlock(model)) {
        eprintln!(
            "note: deadlocks are checked only with CHECK_DEADLOCK TRUE in a model's cfg, or by `synod spec My.tla`"
        );
    }
    timeline.write(&specs).map(|()| worst)
}

/// Returns the engine that the command line names.
fn engine(args: &SpecArgs) -> Option<Engine> {
    Engine::ALL.into_iter().find(|engine| args.engine.as_deref() == Some(engine.name()))
}

/// Returns the checker's options. The default memory limit is 1 GiB, or less on a small machine.
pub(super) fn options(args: &SpecArgs) -> Options {
    let options = Options::default()
        .engine(engine(args))
        .timeout(args.timeout.unwrap_or(Duration::MAX))
        .memory(args.memory.unwrap_or_else(|| synod_lab_core::memory::default_limit(1)))
        .threads(jobs(args))
        .progress(PROGRESS_AFTER, print_progress);
    if args.no_deadlock { options.without_deadlock_check() } else { options }
}

pub(super) fn jobs(args: &SpecArgs) -> usize {
    args.jobs.map_or_else(|| thread::available_parallelism().map_or(1, usize::from), usize::from)
}

fn print_progress(line: &str) {
    eprintln!("progress: {line}");
}

/// In a checkout its own specs count, since the user may have edited them after the build.
fn open_specs(args: &SpecArgs) -> Result<SpecDir, TlaError> {
    let is_checkout = Path::new("tla/raft/expected.toml").is_file();
    args.specs
        .as_deref()
        .or(is_checkout.then_some(Path::new("tla")))
        .map_or_else(SpecDir::unpack, SpecDir::open)
}

/// Returns the models that the arguments select.
fn choose<'a>(specs: &'a SpecDir, args: &SpecArgs, engine: Engine) -> Result<Vec<&'a Model>, String> {
    let models = specs.models();
    let up_to = match args.up_to.as_deref() {
        Some("ci") => When::Ci,
        Some("asked") => When::Asked,
        _ => When::Test,
    };

    let mut algorithms: Vec<_> = models.iter().map(Model::algorithm).collect();
    algorithms.dedup();
    let module = args.algorithm.as_deref().and_then(module_of);
    if let Some(algorithm) = &args.algorithm
        && !algorithms.contains(&&**algorithm)
        && module.is_none()
    {
        let path = Path::new(algorithm);
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let tla = path.with_file_name(format!("{}.tla", name.split('.').next().unwrap_or_default()));
        if tla.is_file() {
            let cfg = if name.ends_with(".cfg") {
                format!(" --cfg {}", shell_quote(algorithm))
            } else {
                String::new()
            };
            return Err(format!(
                "there is no spec of {algorithm}; did you mean `synod spec {}{cfg}`?",
                shell_quote(&tla.to_string_lossy())
            ));
        }
        let with_specs = algorithms::all().iter().filter(|it| it.spec.is_some());
        algorithms.extend(with_specs.map(|it| -> &str { it.name() }));
        algorithms.sort();
        algorithms.dedup();
        return Err(format!(
            "there is no spec of {algorithm}; there are: {}. A module of your own is named by its file: My.tla",
            algorithms.join(", ")
        ));
    }

    // The copy of the library that `synod new` puts into a project may have no specs.
    if models.is_empty() && args.specs.is_none() {
        return Err("this program was built without Synod's specs; name a module by its file: My.tla".into());
    }

    // The user names a folder of specs, or an algorithm.
    let is_of = |model: &&Model| match &args.algorithm {
        Some(algorithm) if algorithms.contains(&&**algorithm) => model.algorithm() == algorithm,
        Some(_) => {
            module.is_some_and(|(folder, spec)| model.algorithm() == folder && uses(specs, model, spec))
        }
        None => true,
    };
    let is_named = |model: &&Model| args.cfg.iter().any(|name| name == model.name());
    // A model that was asked for by name is checked, however long it takes.
    let is_selected =
        |model: &&Model| if args.cfg.is_empty() { model.when <= up_to } else { is_named(model) };
    let of_algorithm: Vec<_> = models.iter().filter(is_of).collect();
    let selected: Vec<_> = of_algorithm
        .iter()
        .copied()
        .filter(is_selected)
        .filter(|model| model.engines.contains(&engine))
        .collect();

    if selected.is_empty() {
        if let Some(model) = of_algorithm.iter().copied().find(|model| args.cfg.is_empty() || is_named(model))
        {
            let cfg = &model.cfg;
            let other = model.engines.first().unwrap_or(&engine);
            return Err(format!(
                "{engine} has no model to check within --up-to {}; for {cfg}, pass --engine {other} --cfg {}",
                args.up_to.as_deref().unwrap_or("test"),
                model.name()
            ));
        }
        let mut names: Vec<_> = of_algorithm.iter().map(|model| model.name()).collect();
        names.sort_unstable();
        names.dedup();
        return Err(format!("no model of that name; there are: {}", names.join(", ")));
    }

    if let Some(name) = args.cfg.iter().find(|name| selected.iter().all(|model| model.name() != *name)) {
        return Err(format!("--cfg {name}: {engine} has no such model to check"));
    }
    let larger = of_algorithm.iter().filter(|model| model.when > up_to).count();
    if args.cfg.is_empty() && !args.json && larger > 0 {
        eprintln!(
            "note: {larger} of {} models take longer, and are left out; --up-to asked checks them too",
            of_algorithm.len()
        );
    }
    Ok(selected)
}

/// Returns whether a model extends or instantiates an algorithm's spec. One that cannot be read counts, so
/// that its error is reported.
fn uses(specs: &SpecDir, model: &Model, spec: &str) -> bool {
    // The textbook's two-phase commit is a second spec of `2pc`, which the one with crashes does not refer
    // to.
    let is_of_algorithm =
        |module: &String| module == spec || (spec, &**module) == ("PresumedAbort", "TwoPhase");
    specs.modules(model).map_or(true, |modules| modules.keys().any(is_of_algorithm))
}

/// Returns the folder and the module of an algorithm's spec, such as `paxos` and `MultiPaxos` for
/// `multipaxos`.
fn module_of(algorithm: &str) -> Option<(&'static str, &'static str)> {
    algorithms::find(algorithm)?.spec?.name.split_once('/')
}

pub(super) struct Checked<'a> {
    pub(super) model: &'a Model,
    pub(super) report: Result<Report, TlaError>,
    /// The verdicts, warnings and notes of a check that ended without a report.
    pub(super) known: Partial,
}

impl<'a> Checked<'a> {
    fn of(specs: &SpecDir, model: &'a Model, options: &Options) -> Self {
        let NoVerdict { error, known, .. } = match specs.check_or_explain(model, options) {
            Ok(report) => return Checked { model, report: Ok(report), known: Partial::default() },
            Err(no_verdict) => *no_verdict,
        };
        let error = match error {
            TlaError::BadSpec { why, .. } if !specs.is_built_in(&model.cfg) => {
                TlaError::BadModule { path: specs.module(model).tla, why }
            }
            error => error,
        };
        Checked { model, report: Err(error), known }
    }

    pub(super) fn line(&self, outcome: &Outcome) -> String {
        match (self.model.compare(outcome), &self.model.breaks) {
            (Ok(()), None) => format!("holds: {outcome}"),
            (Ok(()), Some(property)) => format!("violates {property}, as expected: {outcome}"),
            (Err(difference), _) => format!("NOT AS EXPECTED: {difference}"),
        }
    }

    pub(super) fn exit(&self) -> Exit {
        match &self.report {
            Ok(report) if self.model.compare(&report.outcome).is_ok() => Exit::Holds,
            Ok(_) => Exit::Violated,
            Err(error) => exit(error),
        }
    }

    fn json(&self) -> serde_json::Value {
        let cfg = &self.model.cfg;
        match &self.report {
            Ok(report @ Report { outcome, .. }) => json!({
                "cfg": cfg,
                "as_expected": self.model.compare(outcome).is_ok(),
                "holds": outcome.verdict == Verdict::Holds,
                "distinct": outcome.distinct,
                "depth": outcome.depth,
                "difference": self.model.compare(outcome).err(),
                "counterexample": report.counterexample_json(),
                "checks_deadlock": report.checks_deadlock,
                "left_to_tlc": report.refusal.as_ref().map(ToString::to_string),
                "properties": verdicts::json(&report.verdicts),
                "never_fired": report.never_fired,
                "warnings": report.warnings,
                "notes": report.notes,
            }),
            Err(error) => json!({
                "cfg": cfg,
                "as_expected": false,
                "error": error.to_string(),
                "properties": verdicts::json(&self.known.verdicts),
                "warnings": self.known.warnings,
                "notes": self.known.notes,
            }),
        }
    }
}

/// Prints the error, and what is known in spite of it.
pub(super) fn explain(error: &TlaError, known: &Partial) {
    verdicts::print_output(&known.printed);
    let exit = complain(error);

    if let Some(expression) = &known.expression {
        eprintln!("  in the expression {expression}");
        for (name, value) in &known.values {
            eprintln!("        {name} = {value}");
        }
    }
    if !known.path.states.is_empty() {
        let labels = actions::of_path(&known.path.states, &known.path.arguments);
        eprint!("  at the end of this path:\n{}", format_counterexample(&known.path.states, &labels, None));
    }

    verdicts::print_notes(&known.notes, &known.warnings);
    if exit == Exit::Inconclusive {
        verdicts::print(&known.verdicts);
    }
}

/// Prints the error with a remedy, and returns its exit code.
pub(crate) fn complain(error: &TlaError) -> Exit {
    eprintln!("error: {error}");
    let remedy = "  try a larger --memory, smaller constants, or --engine tlc";
    match error {
        TlaError::LimitReached { limit: Limit::Memory, .. } => {
            eprintln!("{remedy}. If a variable can grow without end, bound it with a CONSTRAINT");
        }
        TlaError::LimitReached { limit: Limit::LivenessMemory, .. } => eprintln!("{remedy}"),
        TlaError::LimitReached { limit: Limit::Time, .. } => {
            eprintln!("  try a longer --timeout, or smaller constants");
        }
        _ => {}
    }
    exit(error)
}

pub(crate) fn exit(error: &TlaError) -> Exit {
    match error {
        TlaError::NoSuchModel { .. } | TlaError::Refused { .. } | TlaError::BadModule { .. } => Exit::Usage,
        TlaError::LimitReached { .. } | TlaError::Inconclusive { .. } => Exit::Inconclusive,
        TlaError::Files { .. } | TlaError::NoTlc { .. } => Exit::Environment,
        TlaError::BadExpectations { .. } | TlaError::BadSpec { .. } => Exit::Internal,
    }
}

/// Returns the first state in full, and then what each action changed, and how a loop closes.
pub(super) fn format_counterexample(
    states: &[TraceState],
    labels: &[Label],
    repeats_from: Option<usize>,
) -> String {
    let mut text = String::new();
    let mut before: &[(String, String)] = &[];
    for (trace_state, number) in states.iter().zip(1..) {
        let action = match number {
            1 => "initial state".to_owned(),
            _ => labels[number - 1].to_string(),
        };
        text += &format!("  {number:>3} {action}\n");
        for (variable, value) in &trace_state.state {
            if !before.iter().any(|(name, old)| name == variable && old == value) {
                text += &format!("        {variable} = {value}\n");
            }
        }
        before = &trace_state.state;
    }

    match repeats_from {
        Some(from) if from >= states.len() => text += "  and then nothing happens, for ever\n",
        Some(from) => {
            let action = labels.get(states.len()).map_or("an action".into(), Label::to_string);
            text +=
                &format!("      {action} leads back to state {from}\n  repeats forever from state {from}\n");
        }
        None => {}
    }
    text
}
