//! Checks the mutants of a spec with its models. Only a violated property catches a mutant.
use std::{
    collections::BTreeMap,
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};

use serde::Deserialize;

use crate::{
    Module, Mutant, Options, Report, SpecDir, TlaError, Verdict, cfg,
    eval::{Limit, Limits},
    module::folder_of,
    search::{Unfinished, search},
    translate::{ParsedModules, SpecError, TranslatedModel, with_a_deep_stack},
};

/// A mutant may make a model infinite. So each model first gets this multiple of its usual work, before any
/// gets the rest of the time.
const FIRST_ROUND_WORK_FACTOR: u64 = 4;
const UNLIMITED_WORK: u64 = u64::MAX;
/// An error can say why the fallback to TLC failed, but mutants have no such fallback.
const TLC_NOT_TRIED: Option<String> = None;

/// The result of checking a mutant. Each variant has a sentence with the details.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Fate {
    /// A model has a different verdict for the mutant than for the spec.
    Caught(String),
    /// No model has noticed the edit: it is harmless, or the properties or bounds are too weak.
    Survived(String),
    /// No property broke, and a model could not be evaluated.
    Error(String),
    /// No property broke before a model reached the limit of time or memory.
    Limit(String),
}

/// The mutants of the specs of one folder, and the models that check them.
#[non_exhaustive]
pub struct Mutation {
    /// The list includes those that are declared `harmless`.
    pub mutants: Vec<Mutant>,
    /// The reasons in the files `….harmless.toml`, by the file of the module and the name of the mutant.
    pub harmless: BTreeMap<(Arc<str>, String), String>,
    /// The syntax trees of the unmutated modules.
    parsed: ParsedModules,
    /// The models in ascending order of work, except that those with `is_witness` come last.
    models: Vec<Baseline>,
    memory: usize,
}

/// A model, with its translation and result before any mutation.
struct Baseline {
    module: Module,
    checks_deadlock: bool,
    /// A model `wit_…` shows that a state is reachable by violating an invariant. It catches a mutant under
    /// which that invariant holds.
    is_witness: bool,
    translated: TranslatedModel,
    report: Report,
}

impl Baseline {
    /// Takes the steps and their fairness from the mutant, and keeps the properties, since an edit of a
    /// shared definition must not weaken them. A property that uses an action follows the mutant. Otherwise
    /// `[][Next]_vars` would catch every new step.
    fn with_steps_of(&self, mut mutant: TranslatedModel) -> TranslatedModel {
        let spec = &mut mutant.spec;
        let original = &self.translated;
        let keeps_original = |(name, _): &(Arc<str>, _)| !original.properties_using_actions.contains(name);
        spec.init.clone_from(&original.spec.init);
        restore(&mut spec.invariants, &original.spec.invariants, keeps_original);
        restore(&mut spec.initial_properties, &original.spec.initial_properties, keeps_original);
        restore(&mut spec.action_properties, &original.spec.action_properties, keeps_original);
        restore(&mut spec.liveness, &original.spec.liveness, keeps_original);
        mutant.constraints.clone_from(&original.constraints);
        mutant.action_constraints.clone_from(&original.action_constraints);
        mutant.symmetry.clone_from(&original.symmetry);
        mutant.view.clone_from(&original.view);
        mutant.assumptions.clear();
        // `CHOOSE` orders strings by their first occurrence (`ranks`). An edit that removes one must not
        // change that order.
        mutant.ranks = original.ranks.clone();
        mutant
    }
}

/// Replaces the items for which `keeps_original` is true with their unmutated versions.
fn restore<T: Clone>(mutated: &mut Vec<T>, original: &[T], keeps_original: impl Fn(&T) -> bool) {
    mutated.retain(|it| !keeps_original(it));
    mutated.splice(..0, original.iter().filter(|it| keeps_original(it)).cloned());
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct HarmlessFile {
    #[serde(default)]
    harmless: Vec<Harmless>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Harmless {
    why: String,
    mutants: Vec<String>,
}

impl Mutation {
    /// Checks the models as they are, and finds the mutants. `deadlocks` is the default for `CHECK_DEADLOCK`.
    ///
    /// # Errors
    /// A model has no property, or does not hold, or the built-in engine has no verdict on it. Or a list of
    /// harmless mutants is wrong.
    pub fn of(modules: &[Module], deadlocks: bool, options: &Options) -> Result<Mutation, TlaError> {
        let mut parsed = ParsedModules::default();
        let mut models = Vec::new();
        let memory = options.memory;
        for module in modules {
            module.check_sources()?;
            let text = module.cfg_text()?;
            let name = module.cfg.display().to_string();
            let refuse = |why: String| TlaError::BadModule { path: module.cfg.clone(), why };
            if cfg::checked_properties(&text).next().is_none() {
                return Err(refuse("it names no INVARIANT or PROPERTY that could catch a mutant".into()));
            }

            let checks_deadlock = options.checks_deadlock && module.deadlock_setting().unwrap_or(deadlocks);
            let progress = options.progress.map(|(after, on_progress)| (after, on_progress, name));
            let limits = Limits { progress, ..Limits::of_memory(memory) };
            let checked = with_a_deep_stack(&module.tla, || {
                let translated = parsed.read(module).and_then(|()| parsed.translate(module))?;
                search(&translated, checks_deadlock, limits).map(|report| (translated, report))
            });
            let (translated, report) = checked.map_err(|why| match why {
                Unfinished::SpecError(it, _) if it.is_invalid => it.error(TLC_NOT_TRIED),
                Unfinished::SpecError(it, _) => {
                    refuse(format!("only the built-in engine checks mutants. {}", it.refusal()))
                }
                Unfinished::Limit(limit, ..) => {
                    refuse(format!("it reaches the limit of {}; mutants need a smaller model", limit.name()))
                }
            })?;

            let report = report.decide(&module.cfg).map_err(|no_verdict| no_verdict.error)?;
            let is_witness = module.cfg.file_stem().is_some_and(|it| it.to_string_lossy().contains(".wit_"));
            match (&report.outcome.verdict, is_witness) {
                (Verdict::Violated(it), false) => {
                    return Err(refuse(format!("{it} is violated without any mutation; fix that first")));
                }
                (Verdict::Holds, true) => return Err(refuse("a witness must have a counterexample".into())),
                _ => {}
            }
            models.push(Baseline { module: module.clone(), checks_deadlock, is_witness, translated, report });
        }
        models.sort_by_key(|model| (model.is_witness, model.report.work));

        let mut mutants = Vec::new();
        let mut harmless = BTreeMap::new();
        for (file, found) in parsed.mutants().map_err(|spec_error| spec_error.error(TLC_NOT_TRIED))? {
            let path = Path::new(&*file).with_extension("harmless.toml");
            let list = SpecDir::at(folder_of(&path))
                .read_toml(&path.file_name().unwrap_or_default().to_string_lossy());
            let bad = |why| TlaError::BadModule { path: path.clone(), why };
            let list: HarmlessFile = list.map_err(|error| match error {
                TlaError::BadExpectations { why, .. } => bad(why),
                other => other,
            })?;

            for Harmless { why, mutants } in list.harmless {
                if why.trim().is_empty() {
                    return Err(bad("a `why` is empty; say why those mutants are harmless".into()));
                }
                for name in mutants {
                    harmless.insert((file.clone(), name.trim().into()), why.clone());
                }
            }

            for mutant in found {
                // A mutant is kept only if some model's actions use the definition that it edits.
                if models.iter().any(|model| model.translated.used.contains(&mutant.definition)) {
                    mutants.push(mutant);
                } else {
                    // Other models may use it, so its entry in the file of harmless mutants is not stale.
                    harmless.remove(&(mutant.file, mutant.name));
                }
            }
        }

        Ok(Mutation { mutants, harmless, parsed, models, memory })
    }

    /// Checks a mutant until a property breaks. Returns `None` if no model's actions use the mutated
    /// definition.
    pub fn check(&self, mutant: &Mutant, time: Duration) -> Option<Fate> {
        let fate = with_a_deep_stack(Path::new(&*mutant.file), || self.fate(mutant, time));
        fate.unwrap_or_else(|spec_error| Some(Fate::Error(spec_error.what)))
    }

    fn fate(&self, mutant: &Mutant, time: Duration) -> Result<Option<Fate>, SpecError> {
        let began = Instant::now();
        let mutated_modules = self.parsed.with(mutant)?;
        let affected_models = self.models.iter().filter(|it| it.translated.used.contains(&mutant.definition));
        let mut queue: Vec<_> =
            affected_models.map(|it| (it, FIRST_ROUND_WORK_FACTOR * it.report.work)).collect();
        let mut error = None;
        let mut limit = None;
        let mut size_changes = Vec::new();
        let mut witness_is_reachable = false;

        while !queue.is_empty() {
            let (model, work) = queue.remove(0);
            let name = model.module.cfg.file_stem().unwrap_or_default().to_string_lossy();
            // A model that ran out of work in the first round is queued again without that limit. Those
            // models share the remaining time equally.
            let models_sharing_time = if work == UNLIMITED_WORK { queue.len() as u32 + 1 } else { 1 };
            let time = time.saturating_sub(began.elapsed()) / models_sharing_time;
            let limits = Limits { work, time, ..Limits::of_memory(self.memory) };

            let report = match mutated_modules.translate(&model.module) {
                // The edit does not change this model's next-state relation.
                Ok(it) if it.spec.next == model.translated.spec.next => continue,
                Ok(it) => search(&model.with_steps_of(it), model.checks_deadlock, limits),
                Err(spec_error) => Err(spec_error.into()),
            };

            match report {
                Ok(Report { gap: Some(why), outcome, .. }) if outcome.verdict == Verdict::Holds => {
                    limit = limit.or(Some(format!("in {name}, {why}")));
                }
                Ok(Report { outcome, steps, .. }) => match outcome.verdict {
                    Verdict::Violated(_) if model.is_witness => witness_is_reachable = true,
                    Verdict::Holds if model.is_witness => {
                        return Ok(Some(Fate::Caught(format!("the witness {name} is no longer reachable"))));
                    }
                    Verdict::Violated(it) => return Ok(Some(Fate::Caught(format!("{it} breaks in {name}")))),
                    Verdict::Holds => {
                        let before = (model.report.outcome.distinct, model.report.steps);
                        size_changes.push((outcome.distinct, steps).cmp(&before));
                    }
                },
                Err(Unfinished::Limit(Limit::Work, ..)) => queue.push((model, UNLIMITED_WORK)),
                Err(Unfinished::Limit(it, ..)) => {
                    limit = limit.or(Some(format!("{name} reached the limit of {}", it.name())))
                }
                Err(Unfinished::SpecError(it, _)) => error = error.or(Some(format!("{name}: {}", it.what))),
            }
        }

        let hint = match size_changes.iter().filter(|it| it.is_ne()).max() {
            Some(it) if it.is_gt() => "a model has more states or steps",
            Some(_) => "a model has fewer states or steps",
            None if size_changes.is_empty() => "only witnesses use it, and they are still reachable",
            None => "all models have as many states and steps as before",
        };
        let survived =
            (witness_is_reachable || !size_changes.is_empty()).then(|| Fate::Survived(hint.into()));
        Ok(error.map(Fate::Error).or(limit.map(Fate::Limit)).or(survived))
    }
}
