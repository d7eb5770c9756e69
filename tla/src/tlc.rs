//! Runs TLC, the standard model checker of TLA+, as a Java process from a `tla2tools.jar`, and parses its
//! output into a `Report`.
//!
//! `run` checks one of Synod's own models, and `check` a module of the user's. Both pass a counterexample
//! through `with_calls`, which repeats its steps in the built-in engine to find the action and the arguments
//! of each.
use std::{
    env,
    ffi::OsString,
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Instant,
};

use crate::{
    Engine, Limit, Model, Module, NoVerdict, Partial, Report, SpecDir, TlaError, Verdict, cfg,
    module::folder_of,
    report::ONE_DRAW,
    search::without_symmetry,
    spec_dir::temporary_folder,
    translate::{Purpose, translate},
};

mod process;
use process::output_until;
mod output;
use output::read;
mod doubts;
mod property;
mod state;
mod value;
pub(crate) use value::{parse_state, parse_value};
mod calls;
use calls::with_calls;

/// The environment variable that says where the jar is.
const JAR_VARIABLE: &str = "TLA2TOOLS_JAR";

/// The settings of a run that are not in the cfg.
#[derive(Clone, Copy)]
pub(crate) struct Settings {
    pub(crate) checks_deadlock: bool,
    /// TLC is killed at this time.
    pub(crate) deadline: Option<Instant>,
}

pub(crate) fn run(specs: &SpecDir, model: &Model, settings: Settings) -> Result<Report, TlaError> {
    let (report, _) = run_with_output(specs, model, settings)?;
    let Report { outcome, repeats_from, gap, printed, .. } = report;
    let report = Report { repeats_from, gap, printed, ..Report::new(Engine::Tlc, outcome) };
    Ok(with_calls(&specs.module(model), report))
}

/// Returns the report, and all that TLC printed.
///
/// TLC is retried once if it rejects the spec, because it has failed spuriously to read a module, without
/// naming a location in it. A real mistake fails the second time, too.
pub(crate) fn run_with_output(
    specs: &SpecDir,
    model: &Model,
    settings: Settings,
) -> Result<(Report, String), TlaError> {
    let module = specs.module(model);
    let cfg = module.cfg_text()?;
    let attempt = || run_once(&module, &cfg, None, settings, model.name().starts_with("large"));
    let to_error = |why| TlaError::BadSpec { engine: Engine::Tlc, cfg: model.cfg.clone(), why };
    let (report, printed) = match attempt()? {
        (Err(_), _) => attempt()?,
        found => found,
    };
    let mut report = report.map_err(to_error)?;
    // A model may be expected to violate the property `breaks`. One counterexample may violate several
    // temporal properties, and the expected one need not be the first.
    if let Verdict::Violated(violation) = &mut report.outcome.verdict
        && report.verdicts.iter().any(|it| Some(&it.property) == model.breaks.as_ref())
    {
        violation.property.clone_from(&model.breaks);
    }
    // A spec of Synod's must get none of the warnings that the report keeps.
    match report.warnings.first() {
        Some(warning) => Err(to_error(format!("{warning}; so its verdict does not count"))),
        None => Ok((report, printed)),
    }
}

/// Checks a module of the user's.
pub(crate) fn check(module: &Module, settings: Settings) -> Result<Report, Box<NoVerdict>> {
    let to_error = |why: String| {
        let is_missing = why.contains("Cannot find source file");
        let remedy = if is_missing {
            "\nPut the module beside the spec, or its jar or folder into CLASSPATH"
        } else {
            ""
        };
        TlaError::BadModule { path: module.tla.clone(), why: format!("TLC has no verdict: {why}{remedy}") }
    };
    let run = |cfg: &str| {
        // The size of a user's model is unknown, so it gets the JVM options for a large one.
        let is_large = true;
        let (report, output) = run_once(module, cfg, None, settings, is_large)?;
        let report = report.map_err(|why| {
            let known = Partial { printed: output::printed(&output), ..Partial::default() };
            NoVerdict { error: to_error(why), known }
        })?;
        Ok::<_, Box<NoVerdict>>((report, output::checks_liveness(&output)))
    };

    let model = translate(&module.tla, &module.cfg, Purpose::Model);
    let mut cfg = module.cfg_text()?;
    // The translation drops a useless view.
    if model.as_ref().is_ok_and(|model| model.view.is_none()) {
        cfg = cfg::without_section(&cfg, "VIEW");
    }
    let (mut report, checks_liveness) = run(&cfg)?;
    if report.outcome.verdict == Verdict::Holds
        && let Ok(model) = &model
        && let Some(why) = doubts::asymmetry(module, model, settings)
    {
        (report, _) = run(&cfg::without_section(&cfg, "SYMMETRY"))?;
        report.warnings.push(without_symmetry(&why));
    }
    if report.outcome.verdict == Verdict::Holds && checks_liveness && report.gap.is_none() {
        report.gap = doubts::vacuity(module, &cfg, report.outcome.distinct, settings)?;
    }

    // TLC says nothing of a random draw. If the built-in engine cannot read the spec, its words must do.
    let draws = match &model {
        Ok(model) => model.draws_at.is_some(),
        Err(_) => module.mentions(&["RandomElement", "RandomSubset", "RandomSetOfSubsets"]),
    };
    if draws {
        report.gap = Some(ONE_DRAW.into());
    }
    if let Ok(model) = model {
        report.warnings.extend(model.warnings);
    }
    Ok(with_calls(module, report))
}

/// Returns whether the environment names an existing jar, and has a Java to run it.
pub(crate) fn is_installed() -> bool {
    let path = env::var_os("PATH").unwrap_or_default();
    let java = format!("java{}", env::consts::EXE_SUFFIX);
    jar().is_ok() && env::split_paths(&path).any(|folder| folder.join(&java).is_file())
}

/// Returns the report with all that TLC printed. The inner error is TLC's own message, and the outer one
/// means that TLC could not run, or that its result does not count.
///
/// With `extension`, TLC checks a module that adds these definitions to the user's.
fn run_once(
    module: &Module,
    cfg: &str,
    extension: Option<&str>,
    Settings { checks_deadlock, deadline }: Settings,
    is_large: bool,
) -> Result<(Result<Report, String>, String), TlaError> {
    let class_path = class_path()?;
    let folder = folder_of(&module.tla);
    let temporary = temporary_folder("synod-tlc-")?;
    let scratch = temporary.path();
    let cfg_copy = scratch.join(module.cfg.file_name().unwrap_or_default()).with_extension("cfg");
    let write = |file: &Path, text: String| {
        fs::write(file, text).map_err(|source| TlaError::Files { path: scratch.to_owned(), source })
    };
    write(&cfg_copy, cfg::without_deadlock_setting(cfg))?;

    let mut command = Command::new("java");
    let mut root = module.tla.file_name().unwrap_or_default();
    command.current_dir(folder);
    if let Some(definitions) = extension {
        let name = module.tla.file_stem().unwrap_or_default().to_string_lossy();
        root = "SynodExtension.tla".as_ref();
        write(
            &scratch.join(root),
            format!("---- MODULE SynodExtension ----\nEXTENDS {name}\n{definitions}\n====\n"),
        )?;
        let library = std::path::absolute(folder).unwrap_or(folder.into());
        command.arg(path_option("-DTLA-Library=", &library)).current_dir(scratch);
    }
    command
        .args(jvm_options(is_large))
        // TLC unpacks the standard modules into its temporary folder, and deletes them at its end. In a
        // shared folder, another TLC may still be reading them.
        .arg(path_option("-Djava.io.tmpdir=", scratch))
        .arg("-cp")
        .arg(class_path)
        // One worker searches strictly breadth first, so that counterexamples are shortest. With `-tool`, TLC
        // writes no `_TTrace` files beside the spec.
        .args(["tlc2.TLC", "-tool", "-workers", "1", "-checkpoint", "0"])
        // `-deadlock` turns the deadlock check off.
        .args((!checks_deadlock).then_some("-deadlock"))
        .arg("-metadir")
        .arg(scratch)
        .arg("-config")
        .arg(&cfg_copy)
        .arg(root);
    let (output, is_finished) = output_until(command, deadline, scratch)
        .map_err(|error| TlaError::NoTlc { why: format!("java: {error}") })?;

    let text = String::from_utf8_lossy(&output.stdout)
        .replace(&*cfg_copy.to_string_lossy(), &module.cfg.to_string_lossy());
    if !is_finished {
        return Err(TlaError::LimitReached {
            engine: Engine::Tlc,
            cfg: module.cfg.display().to_string(),
            limit: Limit::Time,
            distinct: reported_states(&text).unwrap_or(0),
        });
    }

    // TLC describes a violated property, but the report needs its name in the cfg.
    let report = read(&text, &|reported| property::name_of(reported, cfg, folder));
    match &report {
        // TLC printed no message at all, so Java could not start it.
        Err(why) if why.is_empty() => {
            let stderr = String::from_utf8_lossy(&output.stderr);
            Err(TlaError::NoTlc { why: format!("java ended with {}: {}", output.status, stderr.trim()) })
        }
        // Only a violation of safety is certain under a reduction.
        Ok(Report { outcome, repeats_from, .. })
            if (outcome.verdict == Verdict::Holds || repeats_from.is_some())
                && output::checks_liveness(&text)
                && cfg::has_section(cfg, &["SYMMETRY", "VIEW"]) =>
        {
            let why = "TLC uses a SYMMETRY or a VIEW for liveness too, which can hide or invent a violation; \
                check liveness with a cfg that has neither";
            Err(TlaError::Inconclusive { path: module.cfg.clone(), why: why.into() })
        }
        _ => Ok((report, text)),
    }
}

/// Returns the text of a module after the PlusCal translator of TLC's jar has run on a copy of it.
pub(crate) fn translate_pluscal(file: &Path, text: &str) -> Option<String> {
    let temporary = temporary_folder("synod-tlc-").ok()?;
    let copy = temporary.path().join(file.file_name()?);
    fs::write(&copy, text).ok()?;

    let mut command = Command::new("java");
    command.arg("-cp").arg(jar().ok()?).args(["pcal.trans", "-nocfg", "-label"]).arg(&copy);
    let (output, _) = output_until(command, None, temporary.path()).ok()?;
    if !output.status.success() {
        return None;
    }
    cfg::read_text(&copy).ok()
}

/// Returns the number of distinct states in TLC's latest progress line, which it prints once a minute. A TLC
/// that is killed leaves the number in no other form.
fn reported_states(output: &str) -> Option<u64> {
    let line = output.lines().rfind(|line| line.starts_with("Progress("))?;
    let number = line.split_once("states generated")?.1.split_once(", ")?.1.split(' ').next()?;
    number.replace(|letter: char| !letter.is_ascii_digit(), "").parse().ok()
}

/// Returns the jar of TLC, and then `CLASSPATH`, which may have the community modules.
fn class_path() -> Result<OsString, TlaError> {
    let user_paths = env::var_os("CLASSPATH").unwrap_or_default();
    let user_paths = env::split_paths(&user_paths).filter_map(|path| std::path::absolute(path).ok());
    env::join_paths([jar()?].into_iter().chain(user_paths))
        .map_err(|error| TlaError::NoTlc { why: format!("{JAR_VARIABLE}: {error}") })
}

fn path_option(name: &str, folder: &Path) -> OsString {
    let mut option = OsString::from(name);
    option.push(folder);
    option
}

/// Returns the JVM options. Most models spend much of their time in JIT compilation, and the quick compiler
/// saves up to half. Large models run long enough for the optimising one. Several JVMs may run at once, so
/// each keeps to one core.
fn jvm_options(is_large: bool) -> &'static [&'static str] {
    if is_large {
        &["-XX:+UseParallelGC", "-XX:ParallelGCThreads=1"]
    } else {
        &["-XX:+UseParallelGC", "-XX:ParallelGCThreads=1", "-XX:TieredStopAtLevel=1"]
    }
}

pub(crate) fn jar() -> Result<PathBuf, TlaError> {
    let jar: OsString = env::var_os(JAR_VARIABLE)
        .filter(|jar| !jar.is_empty())
        .ok_or_else(|| TlaError::NoTlc { why: format!("{JAR_VARIABLE} is not set") })?;
    let jar = PathBuf::from(jar);
    if jar.is_file() {
        // TLC runs in the folder of the spec.
        Ok(std::path::absolute(&jar).unwrap_or(jar))
    } else {
        Err(TlaError::NoTlc { why: format!("{JAR_VARIABLE} names {}, which is not a file", jar.display()) })
    }
}
