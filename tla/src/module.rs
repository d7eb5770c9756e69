//! Checks a user's module with its cfg, as TLC would.
use std::{
    fs,
    num::NonZeroUsize,
    path::{Path, PathBuf},
    time::Duration,
};

use crate::{
    Engine, NoVerdict, Partial, Report, Status, TlaError, Verdict, Violation, cfg, checker,
    eval::Limit,
    pluscal, report, toolbox,
    translate::{Purpose, imports, lexemes, translate},
};

const CFG_IN_MODULE: &str =
    "a cfg inside a module is not supported, so move the lines below `---- CONFIG` into a .cfg file";

/// A TLA+ module and the cfg to check it with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Module {
    /// The root module. The user's other modules are looked for in its folder.
    pub tla: PathBuf,
    /// The constants and properties, in TLC's format.
    pub cfg: PathBuf,
}

/// How a model is checked.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// Without an engine, the built-in one checks the model. TLC takes over if that has no verdict, or if the
    /// model proves large.
    pub engine: Option<Engine>,
    /// The built-in engine stops when it estimates that its states take more bytes than this. The default is
    /// 1 GiB.
    pub memory: usize,
    pub(crate) timeout: Duration,
    pub(crate) checks_deadlock: bool,
    pub(crate) threads: Option<NonZeroUsize>,
    pub(crate) progress: Option<(Duration, Progress)>,
}

pub(crate) type Progress = fn(&str);

impl Default for Options {
    fn default() -> Self {
        Options {
            engine: None,
            memory: 1 << 30,
            timeout: Duration::MAX,
            checks_deadlock: true,
            threads: None,
            progress: None,
        }
    }
}

impl Options {
    /// Insists on one engine. With `None`, TLC may take over from the built-in one.
    #[must_use]
    pub fn engine(self, engine: Option<Engine>) -> Self {
        Options { engine, ..self }
    }

    /// Limits the estimated size of the built-in engine's states. The default is 1 GiB.
    #[must_use]
    pub fn memory(self, bytes: usize) -> Self {
        Options { memory: bytes, ..self }
    }

    /// Limits the time of a check, by either engine. At the limit, there is no verdict.
    #[must_use]
    pub fn timeout(self, timeout: Duration) -> Self {
        Options { timeout, ..self }
    }

    /// Looks for no deadlock, whatever the cfg says, as with TLC's `-deadlock`.
    #[must_use]
    pub fn without_deadlock_check(self) -> Self {
        Options { checks_deadlock: false, ..self }
    }

    /// Sets the number of threads of the built-in engine, which changes no result. The default, also for 0,
    /// is the number of cores.
    #[must_use]
    pub fn threads(self, count: usize) -> Self {
        Options { threads: NonZeroUsize::new(count), ..self }
    }

    /// The built-in engine calls `on_progress` with a progress line after this time, and then at growing
    /// intervals of up to a minute.
    #[must_use]
    pub fn progress(self, after: Duration, on_progress: fn(&str)) -> Self {
        Options { progress: Some((after, on_progress)), ..self }
    }
}

impl Module {
    /// Finds the cfg of a module. `cfg` is a file, or the `small` of `Queue.small.cfg`. Without it, the cfg
    /// is `Queue.cfg`, or else the only one of the form `Queue.….cfg`. A cfg may also be in the subfolder
    /// `models`.
    ///
    /// # Errors
    /// The module or the cfg does not exist.
    pub fn find(tla: &Path, cfg: Option<&str>) -> Result<Module, TlaError> {
        let bad = |why: String| TlaError::BadModule { path: tla.to_owned(), why };
        if !tla.is_file() {
            return Err(bad("there is no such file".into()));
        }
        if cfg.is_some_and(|cfg| cfg.ends_with(".tla")) {
            return Err(bad(CFG_IN_MODULE.into()));
        }
        if toolbox::is_launch_file(tla) || cfg.is_some_and(|cfg| toolbox::is_launch_file(cfg.as_ref())) {
            return Err(bad(toolbox::NEEDS_FOLDER.into()));
        }

        let folder = folder_of(tla);
        let name = tla.file_stem().unwrap_or_default().to_string_lossy();
        let mut cfgs = cfgs_in(folder);
        // The cfg of a trace spec fits no other module.
        cfgs.retain(|file| !file.ends_with(".follow.cfg") || file.starts_with(&format!("{name}.")));
        let is_its_own = |file: &String| file.starts_with(&format!("{name}."));
        let mut its_own: Vec<_> = cfgs.iter().filter(|file| is_its_own(file)).cloned().collect();
        if its_own.is_empty() || cfg.is_some() {
            its_own.extend(cfgs_in(&folder.join(MODELS)).into_iter().filter(is_its_own));
        }

        let beside = |file: &str| tla.with_file_name(file);
        let candidates = match (cfg, &its_own[..]) {
            (Some(cfg), _) => vec![
                cfg.into(),
                beside(cfg),
                beside(&format!("{name}.{cfg}.cfg")),
                beside(&format!("{cfg}.cfg")),
            ],
            (None, [only]) => vec![beside(only)],
            (None, _) => vec![tla.with_extension("cfg")],
        };

        let missing = cfg.map_or(format!("{name}.cfg"), |cfg| format!("cfg {cfg}"));
        let remedy = if !its_own.is_empty() {
            format!("name one with --cfg: {}", its_own.join(", "))
        } else if beside(&format!("MC{name}.tla")).is_file() {
            format!("check its model, {}", beside(&format!("MC{name}.tla")).display())
        } else if cfg::read_text(tla).is_ok_and(|text| text.contains("-- CONFIG ")) {
            CFG_IN_MODULE.to_owned()
        } else if tla.with_extension("toolbox").is_dir() {
            toolbox::NEEDS_FOLDER.to_owned()
        } else if cfgs.is_empty() {
            "write one with lines such as `SPECIFICATION Spec` and `INVARIANT TypeOK`".to_owned()
        } else {
            format!("name one with --cfg: {}", cfgs.join(", "))
        };

        let cfg = candidates
            .iter()
            .cloned()
            .chain(candidates.iter().cloned().map(resolve_cfg_path))
            .find(|path| path.is_file());
        Ok(Module {
            tla: tla.to_owned(),
            cfg: cfg.ok_or_else(|| bad(format!("there is no {missing}; {remedy}")))?,
        })
    }

    /// Checks the assumptions, invariants and properties, and looks for deadlocks unless the cfg has
    /// `CHECK_DEADLOCK FALSE`.
    ///
    /// Without an engine, the built-in one checks the module if it supports it, and TLC otherwise.
    ///
    /// # Errors
    /// The module has a mistake. Or the built-in engine refuses it or reaches its memory limit, and TLC is
    /// missing or not selected. Or the check is [inconclusive](TlaError::Inconclusive).
    pub fn check(&self, engine: Option<Engine>) -> Result<Report, TlaError> {
        self.check_with(&Options::default().engine(engine))
    }

    /// Works like [`check`](Self::check), with options such as the memory limit.
    ///
    /// # Errors
    /// This fails in the same cases as [`check`](Self::check).
    pub fn check_with(&self, options: &Options) -> Result<Report, TlaError> {
        self.check_or_explain(options).map_err(|no_verdict| no_verdict.error)
    }

    /// Works like [`check_with`](Self::check_with), but an error comes with what is known, such as the path
    /// to the state in which it arose.
    ///
    /// # Errors
    /// This fails in the same cases as [`check`](Self::check).
    pub fn check_or_explain(&self, options: &Options) -> Result<Report, Box<NoVerdict>> {
        let checks_deadlock = options.checks_deadlock && self.deadlock_setting().unwrap_or(true);
        self.run_and_complete_report(checks_deadlock, || {
            let mut report = checker::check_module(self, checks_deadlock, options)?;
            // A model of a spec directory needs no property, since its number of states is compared.
            report.gap = report.gap.or(self.why_nothing_is_checked(checks_deadlock, report.outcome.distinct));
            Ok(report)
        })
    }

    /// Returns the reason if nothing could have failed in a search of this many states.
    fn why_nothing_is_checked(&self, checks_deadlock: bool, states: u64) -> Option<String> {
        let cfg = self.cfg_text().ok()?;
        if cfg::checked_properties(&cfg).next().is_some() || cfg::has_section(&cfg, &cfg::OTHER_CHECKS) {
            return None;
        }

        // The Toolbox evaluates assumptions in a model whose initial predicate is false.
        let has_behaviours =
            cfg::has_section(&cfg, &["INIT", "SPECIFICATION"]) && !toolbox::is_saved(&self.cfg);
        let why = match states {
            0 if has_behaviours => {
                "no state satisfies the initial predicate and the constraints; correct them"
            }
            0 if self.mentions(&["ASSUME", "ASSUMPTION"]) => return None,
            1.. if checks_deadlock || self.mentions(&["Assert"]) => return None,
            _ => "nothing was checked; add an INVARIANT or a PROPERTY to the cfg",
        };
        Some(why.into())
    }

    /// Returns whether this module, or one that it imports, has one of these words outside a comment.
    pub(crate) fn mentions(&self, words: &[&str]) -> bool {
        let mut all = texts_from(&self.tla).into_iter().flat_map(|(_, text)| lexemes(&text));
        all.any(|lexeme| words.contains(&&*lexeme.text))
    }

    /// Makes sure that the TLA+ to check is the spec that the user edits, and returns the warnings about it.
    pub(crate) fn check_sources(&self) -> Result<Vec<String>, TlaError> {
        toolbox::check_copies(&self.tla)?;
        pluscal::warnings(&self.tla)
    }

    /// An error has no room for what the translation found, so the module is translated again.
    pub(crate) fn partial_results(&self, checks_deadlock: bool, error: &TlaError) -> Partial {
        let cfg = self.cfg_text().unwrap_or_default();
        let all_unchecked = |reason: &str| report::not_checked(report::properties(&cfg), reason);
        let TlaError::LimitReached { limit, distinct, .. } = error else {
            let is_inconclusive = matches!(error, TlaError::Inconclusive { .. });
            let reason =
                if is_inconclusive { "the check is inconclusive" } else { "the check ended with an error" };
            return Partial { verdicts: all_unchecked(reason), ..Partial::default() };
        };

        let mut verdicts =
            all_unchecked(&format!("the search reached its {} limit after {distinct} states", limit.name()));
        let Ok(model) = translate(&self.tla, &self.cfg, Purpose::Model) else {
            return Partial { verdicts, ..Partial::default() };
        };

        // Liveness is checked only after all states have proved safe. So if that check ran out of memory, the
        // safety properties hold.
        if *limit == Limit::LivenessMemory {
            let why = format!(
                "all {distinct} states were searched, and only the check of liveness ran out of memory"
            );
            for verdict in &mut verdicts {
                verdict.status = match &*verdict.property {
                    name if model.spec.liveness.iter().any(|(it, _)| **it == *name) => {
                        Status::NotChecked(why.clone())
                    }
                    Violation::DEADLOCK if !checks_deadlock => {
                        Status::NotChecked(report::DEADLOCK_IS_OFF.into())
                    }
                    _ => Status::Holds,
                };
            }
        }

        let warnings = [checker::warnings(&model), pluscal::warnings(&self.tla).unwrap_or_default()].concat();
        let mut notes = model.notes.clone();
        if let Some(reductions) = model.reductions()
            && *limit == Limit::LivenessMemory
        {
            notes
                .push(format!("liveness needs all states without {reductions}, which would make it unsound"));
        }
        Partial { verdicts, notes, warnings, ..Partial::default() }
    }

    /// Runs an engine, and adds to its report what does not depend on the engine.
    pub(crate) fn run_and_complete_report(
        &self,
        checks_deadlock: bool,
        run: impl FnOnce() -> Result<Report, Box<NoVerdict>>,
    ) -> Result<Report, Box<NoVerdict>> {
        self.complete_report(checks_deadlock, run).map_err(|mut no_verdict| {
            let Partial { verdicts, notes, warnings, .. } =
                self.partial_results(checks_deadlock, &no_verdict.error);
            no_verdict.known.verdicts = verdicts;
            no_verdict.known.notes = notes;
            no_verdict.known.warnings.extend(warnings);
            no_verdict
        })
    }

    fn complete_report(
        &self,
        checks_deadlock: bool,
        run: impl FnOnce() -> Result<Report, Box<NoVerdict>>,
    ) -> Result<Report, Box<NoVerdict>> {
        let cfg = self.cfg_text()?;
        let warnings = self.check_sources()?;
        let mut report = Report { checks_deadlock, ..run()? };

        // TLC passes a model without states. The built-in engine has already refused it.
        if report.outcome.distinct == 0
            && report.outcome.verdict == Verdict::Holds
            && cfg::checked_properties(&cfg).next().is_some()
        {
            let why =
                "no state satisfies the initial predicate and the constraints, so no property can be checked"
                    .into();
            return Err(TlaError::BadModule { path: self.tla.clone(), why }.into());
        }

        report.assign_verdicts(&cfg::without_unknown_keywords(&cfg, |name| self.mentions(&[name])));
        report.warnings.extend(warnings);
        report.decide(&self.cfg)
    }

    /// Returns whether to look for deadlocks, if the cfg or the Toolbox's settings say so.
    pub(crate) fn deadlock_setting(&self) -> Option<bool> {
        cfg::checks_deadlock(&self.cfg_text().ok()?).or_else(|| toolbox::checks_deadlock(&self.cfg))
    }

    pub(crate) fn cfg_text(&self) -> Result<String, TlaError> {
        let bad = |error| TlaError::BadModule {
            path: self.cfg.clone(),
            why: format!("it cannot be read: {error}"),
        };
        cfg::read_text(&self.cfg).map_err(bad)
    }
}

/// The subfolder for the cfgs of a spec's test models.
pub(crate) const MODELS: &str = "models";

/// Returns the path of a cfg in the subfolder [`MODELS`] if it is only there, and any other path as it is.
pub(crate) fn resolve_cfg_path(path: PathBuf) -> PathBuf {
    let below = path.with_file_name(MODELS).join(path.file_name().unwrap_or_default());
    if path.extension().is_some_and(|end| end == "cfg") && !path.exists() && below.is_file() {
        below
    } else {
        path
    }
}

/// Returns the path and text of a module and of all that it imports, without parsing any. A module without a
/// file has an empty text.
pub(crate) fn texts_from(root: &Path) -> Vec<(PathBuf, String)> {
    let mut files = vec![root.to_owned()];
    let mut texts = Vec::new();
    while let Some(file) = files.get(texts.len()).cloned() {
        let text = cfg::read_text(&file).unwrap_or_default();
        for other in imports(&text).iter().map(|name| root.with_file_name(format!("{name}.tla"))) {
            if !files.contains(&other) {
                files.push(other);
            }
        }
        texts.push((file, text));
    }
    texts
}

fn cfgs_in(folder: &Path) -> Vec<String> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut cfgs: Vec<String> = files.map(|file| file.file_name().to_string_lossy().into_owned()).collect();
    cfgs.retain(|file| file.ends_with(".cfg"));
    cfgs.sort();
    cfgs
}

/// Returns the folder that a file is in. A bare file name has an empty parent.
pub(crate) fn folder_of(file: &Path) -> &Path {
    file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
