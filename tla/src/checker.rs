//! Checks a model with the built-in engine, and falls back to TLC if that gives no verdict.
//!
//! The built-in engine is this crate's own parser (`translate`) and `search`. It ends as `Unfinished` at a
//! limit, at a mistake in the spec, or at a construct that it does not support.
use std::{thread, time::Instant};

use crate::{
    Engine, Model, Module, NoVerdict, Options, Report, SpecDir, TlaError,
    eval::{Limit, Limits},
    module::texts_from,
    search::{Unfinished, search},
    tlc,
    translate::{Purpose, TranslatedModel, does_io, lexemes, translate, with_a_deep_stack},
};

/// TLC checks liveness during the search, so it may need far fewer states for a violation. If it is
/// installed, it takes a model with such a property over at this size. Any other model goes to it only at the
/// memory limit.
const STATES_BEFORE_TLC: usize = 1_000_000;

/// Checks a model from a spec directory.
pub(crate) fn check_in_spec_dir(
    specs: &SpecDir,
    model: &Model,
    options: &Options,
) -> Result<Report, Box<NoVerdict>> {
    let checks_deadlock = options.checks_deadlock && specs.checks_deadlock(model);
    let deadline = Instant::now().checked_add(options.timeout);
    let run_tlc = || Ok(tlc::run(specs, model, tlc::Settings { checks_deadlock, deadline })?);
    if options.engine == Some(Engine::Tlc) {
        return run_tlc();
    }
    check_with_built_in_engine(&specs.module(model), checks_deadlock, options)
        .or_else(|why| fall_back_to_tlc(why, &specs.module(model), &model.cfg, options, run_tlc))
}

/// Checks any module.
pub(crate) fn check_module(
    module: &Module,
    checks_deadlock: bool,
    options: &Options,
) -> Result<Report, Box<NoVerdict>> {
    let deadline = Instant::now().checked_add(options.timeout);
    let run_tlc = || tlc::check(module, tlc::Settings { checks_deadlock, deadline });
    if options.engine == Some(Engine::Tlc) {
        return run_tlc();
    }
    check_with_built_in_engine(module, checks_deadlock, options)
        .or_else(|why| fall_back_to_tlc(why, module, &module.cfg.display().to_string(), options, run_tlc))
}

fn check_with_built_in_engine(
    module: &Module,
    checks_deadlock: bool,
    options: &Options,
) -> Result<Report, Unfinished> {
    let has_tlc = options.engine.is_none() && tlc::is_installed();
    let progress = options.progress.map(|(after, on_progress)| {
        (after, on_progress, module.cfg.file_name().unwrap_or_default().to_string_lossy().into())
    });
    let threads = options.threads.or(thread::available_parallelism().ok()).map_or(1, usize::from);
    with_a_deep_stack(&module.tla, || {
        let model = translate(&module.tla, &module.cfg, Purpose::Model)?;
        let suits_tlc = !model.spec.liveness.is_empty() && model.reductions().is_none();
        let states = if has_tlc && suits_tlc { STATES_BEFORE_TLC } else { usize::MAX };
        let limits =
            Limits { states, time: options.timeout, threads, progress, ..Limits::of_memory(options.memory) };
        let mut report = search(&model, checks_deadlock, limits)?;
        report.warnings.extend(warnings(&model));
        report.notes.extend(model.notes);
        // The count of evaluation steps (`work`) depends on how threads are scheduled. Clearing it keeps
        // reports reproducible.
        Ok(Report { work: 0, ..report })
    })
}

/// Returns the warnings that the built-in engine finds before it searches.
pub(crate) fn warnings(model: &TranslatedModel) -> Vec<String> {
    let mut warnings = [&model.warnings[..], &model.own_warnings].concat();
    if !model.spec.liveness.is_empty() && model.has_constraints() {
        warnings.push("liveness is checked only in the behaviours that stay within the constraints".into());
    }
    warnings
}

/// Runs TLC after the built-in engine has given up. If TLC is unwanted or missing, the built-in engine's
/// reason becomes the error.
fn fall_back_to_tlc(
    why: Unfinished,
    module: &Module,
    cfg: &str,
    options: &Options,
    run_tlc: impl FnOnce() -> Result<Report, Box<NoVerdict>>,
) -> Result<Report, Box<NoVerdict>> {
    // A size limit is no reason to let TLC check liveness with a SYMMETRY or a VIEW.
    let is_unsound_in_tlc = matches!(why, Unfinished::Limit(..))
        && translate(&module.tla, &module.cfg, Purpose::Model)
            .is_ok_and(|model| model.reductions().is_some() && !model.spec.liveness.is_empty());
    let is_out_of_time = matches!(why, Unfinished::Limit(Limit::Time, ..));
    if options.engine.is_some() || is_out_of_time || is_unsound_in_tlc || may_do_io(module) {
        return Err(why.into_no_verdict(cfg, None));
    }

    let of_tlc = match run_tlc() {
        Ok(report) => {
            // A refusal says what the built-in engine does not support, and so why TLC took over.
            let cause = match why {
                Unfinished::SpecError(spec_error, _) => spec_error,
                Unfinished::Limit(_, states, at) => {
                    at.unsupported(format!("a model this large: it stopped after {states} states"))
                }
            };
            return Ok(Report { refusal: Some(cause.refusal()), ..report });
        }
        Err(no_verdict) => no_verdict,
    };

    match (&of_tlc.error, why) {
        (TlaError::NoTlc { why: missing }, why) => Err(why.into_no_verdict(cfg, Some(missing.clone()))),
        // Both engines reject the module, and the built-in one may have a suggestion.
        (error, Unfinished::SpecError(mut mistake, known)) if mistake.is_invalid => {
            if known.expression.is_none() {
                mistake.what = format!("{}\n{error}", mistake.what);
            }
            Err(Unfinished::SpecError(mistake, known).into_no_verdict(cfg, None))
        }
        _ => Err(of_tlc),
    }
}

/// TLC would run a spec's commands and write its files, so it gets such a spec only if the user asks for it.
pub(crate) fn may_do_io(module: &Module) -> bool {
    let (files, mut texts): (Vec<_>, Vec<_>) = texts_from(&module.tla).into_iter().unzip();
    // TLC reads other bytes than UTF-8 in its own way, so they could hide a command from this search.
    let is_opaque = |file| std::fs::read(file).is_ok_and(|bytes| str::from_utf8(&bytes).is_err());
    if files.iter().chain([&module.cfg]).any(is_opaque) {
        return true;
    }

    let imports_tools = files.iter().any(|file| {
        ["IOUtils", "CSV", "Json", "SVG", "TLCExt"].iter().any(|name| file.ends_with(format!("{name}.tla")))
    });

    // A cfg can call an operator too, with `<-`.
    texts.extend(module.cfg_text());
    imports_tools
        && texts.iter().flat_map(|text| lexemes(text)).any(|word| word.is_name && does_io(&word.text))
}

impl Unfinished {
    /// `no_tlc` says why the fallback to TLC failed, if it was tried.
    pub(crate) fn into_no_verdict(self, cfg: &str, no_tlc: Option<String>) -> Box<NoVerdict> {
        match self {
            Unfinished::SpecError(spec_error, known) => {
                NoVerdict { error: spec_error.error(no_tlc), known: *known }.into()
            }
            Unfinished::Limit(limit, distinct, _) => {
                TlaError::LimitReached { engine: Engine::TlaChecker, cfg: cfg.into(), limit, distinct }.into()
            }
        }
    }
}
