//! Checks a module of one's own with its cfg, as TLC would.
use std::{
    fs,
    path::{Path, PathBuf},
};

use crate::{Engine, Outcome, Refusal, TlaError, Verdict, cfg, checker, tlc};

/// A TLA+ module and the cfg to check it with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Module {
    pub tla: PathBuf,
    pub cfg: PathBuf,
}

/// A verdict, and how it was reached.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    pub outcome: Outcome,
    pub engine: Engine,
    /// Why the built-in engine left the module to TLC.
    pub refusal: Option<Refusal>,
    pub checks_deadlock: bool,
    /// If a liveness property is violated, the counterexample repeats for ever from the state with this number. The first has 1.
    pub repeats_from: Option<usize>,
    /// Warnings about the model, such as TLC's.
    pub warnings: Vec<String>,
}

impl Report {
    pub(crate) fn new(engine: Engine, outcome: Outcome) -> Report {
        Report {
            outcome,
            engine,
            refusal: None,
            checks_deadlock: false,
            repeats_from: None,
            warnings: Vec::new(),
        }
    }
}

impl Module {
    /// Finds the cfg of a module. `cfg` is a file, or the `small` of `Queue.small.cfg`. Without it, the cfg is `Queue.cfg`, or else the
    /// only one of the form `Queue.….cfg`.
    ///
    /// # Errors
    /// The module or the cfg is not there.
    pub fn find(tla: &Path, cfg: Option<&str>) -> Result<Module, TlaError> {
        let bad = |why: String| TlaError::BadModule { path: tla.to_owned(), why };
        if !tla.is_file() {
            return Err(bad("there is no such file".into()));
        }
        let (folder, name) = (folder_of(tla), tla.file_stem().unwrap_or_default().to_string_lossy());
        let files = fs::read_dir(folder).into_iter().flatten().flatten();
        let mut cfgs: Vec<String> =
            files.map(|file| file.file_name().to_string_lossy().into_owned()).collect();
        cfgs.retain(|file| file.ends_with(".cfg"));
        cfgs.sort();
        let its_own: Vec<_> = cfgs.iter().filter(|file| file.starts_with(&format!("{name}."))).collect();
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
        let remedy = match cfgs.is_empty() {
            true => "write one with lines such as `SPECIFICATION Spec` and `INVARIANT TypeOK`".to_owned(),
            false => format!("name one with --cfg: {}", cfgs.join(", ")),
        };
        let cfg = candidates.into_iter().find(|path| path.is_file());
        Ok(Module {
            tla: tla.to_owned(),
            cfg: cfg.ok_or_else(|| bad(format!("there is no {missing}; {remedy}")))?,
        })
    }

    /// Checks the assumptions, invariants and properties, and looks for deadlocks unless the cfg has `CHECK_DEADLOCK FALSE`.
    ///
    /// Without an engine, the built-in one checks the module if it can be trusted with it, and TLC otherwise.
    ///
    /// # Errors
    /// The built-in engine refuses the module and TLC is not there or not asked for, or TLC finds a mistake in the module.
    pub fn check(&self, engine: Option<Engine>) -> Result<Report, TlaError> {
        let checks_deadlock = cfg::checks_deadlock(&self.cfg_text()?).unwrap_or(true);
        let warning = self.pluscal_warning()?;
        let by_tlc = || tlc::check(self, checks_deadlock);
        let mut report = match engine {
            Some(Engine::Tlc) => by_tlc()?,
            _ => match checker::check(self, checks_deadlock, engine.is_none() && tlc::is_named()) {
                Ok(report) => report,
                Err(refusal) if engine.is_some() => return Err(TlaError::Refused { refusal, no_tlc: None }),
                Err(refusal) => match by_tlc() {
                    Err(TlaError::NoTlc { why }) => {
                        return Err(TlaError::Refused { refusal, no_tlc: Some(why) });
                    }
                    other => Report { refusal: Some(refusal), ..other? },
                },
            },
        };
        // The built-in engine has the first state of a loop twice in a row.
        if let (Verdict::Violated(violation), Some(from), Engine::TlaChecker) =
            (&mut report.outcome.verdict, report.repeats_from, report.engine)
        {
            if violation
                .story
                .get(from)
                .is_some_and(|next| from > 0 && next.state == violation.story[from - 1].state)
            {
                violation.story.remove(from);
            }
            report.outcome.depth = violation.story.len() as u64;
        }
        report.warnings.extend(warning);
        Ok(Report { checks_deadlock, ..report })
    }

    /// Both engines read only the translation of a PlusCal algorithm, so a verdict says nothing about later edits of the algorithm.
    fn pluscal_warning(&self) -> Result<Option<String>, TlaError> {
        let text = fs::read(&self.tla).map(|bytes| cfg::plain(&bytes)).unwrap_or_default();
        if !["--algorithm", "--fair algorithm"].iter().any(|start| text.contains(start)) {
            return Ok(None);
        }
        let translate = format!("`java -cp tla2tools.jar pcal.trans -nocfg {}`", self.tla.display());
        // A module may keep an algorithm as a comment on a spec that was written by hand.
        if !["BEGIN TRANSLATION", "VARIABLE", "INSTANCE"].iter().any(|word| text.contains(word)) {
            let why = format!("its PlusCal algorithm has no translation; run {translate}");
            return Err(TlaError::BadModule { path: self.tla.clone(), why });
        }
        Ok(Some(format!(
            "the TLA+ was checked, and not the PlusCal algorithm; after each edit of that, run {translate}"
        )))
    }

    pub(crate) fn cfg_text(&self) -> Result<String, TlaError> {
        let bad = |error| TlaError::BadModule {
            path: self.cfg.clone(),
            why: format!("it cannot be read: {error}"),
        };
        fs::read(&self.cfg).map(|bytes| cfg::plain(&bytes)).map_err(bad)
    }
}

/// The folder that a file is in. A bare file name has an empty parent.
pub(crate) fn folder_of(file: &Path) -> &Path {
    file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
