//! Measures the branch coverage of the TLA+ specs in one folder. Its `unreached.toml` must list each
//! uncovered part, with the reason.
//!
//! The parts are the actions, and the disjuncts and `IF` branches within them or within the definitions that
//! they use. In a copy of the specs, each part gets a probe: a formula that is true, and prints its number
//! when TLC first evaluates it. TLC then explores the models that must hold, without their properties.
//!
//! An action counts as taken if all its conjuncts were true once. A disjunct or a branch is taken if it was
//! true once when TLC came to it, which is after the conjuncts before it.
use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use crate::{Engine, Model, SpecDir, TlaError, When, cfg, tlc};

mod module;
mod probes;

use module::Module;
use probes::Probes;

/// Larger models take minutes. A part that only they cover needs a small model that starts near it.
const MAX_STATES: u64 = 10_000;

/// The parts of the specs that the models of one folder take.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reach {
    /// How many parts the specs have.
    pub parts: usize,
    /// The parts that no model takes, as `Raft!Restart`, or `Raft!IsUpToDate: m.lastTerm > LastTerm(s)`.
    /// Parts within them are left out.
    pub unreached: BTreeSet<String>,
    /// The parts that `unreached.toml` has. Without that file there are none.
    pub excused: BTreeSet<String>,
}

/// The contents of `unreached.toml`.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    unreached: Vec<Row>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Row {
    part: String,
    why: String,
}

impl Reach {
    /// Returns the models to explore, the smallest first: those that must hold, that CI checks, and that have
    /// at most 10,000 states.
    pub fn models<'a>(specs: &'a SpecDir, folder: &str) -> Vec<&'a Model> {
        // Only a model that must hold has an expected number of states.
        let is_eligible = |model: &&Model| {
            let runs_only_on_request = model.when == When::Asked;
            model.algorithm() == folder
                && !runs_only_on_request
                && model.engines.contains(&Engine::Tlc)
                && model.distinct.is_some_and(|states| states <= MAX_STATES)
        };
        let mut models: Vec<_> = specs.models().iter().filter(is_eligible).collect();
        models.sort_by_key(|model| model.distinct);
        models
    }

    /// Explores the models of a folder with TLC.
    ///
    /// # Errors
    /// A file cannot be read, a row of the table has no reason, or TLC has no verdict.
    pub fn measure(specs: &SpecDir, folder: &str) -> Result<Reach, TlaError> {
        let excused = read_excused_parts(specs, folder)?;
        let mut modules = BTreeMap::new();
        let mut cfgs = Vec::new();
        for model in specs.models().iter().filter(|model| model.algorithm() == folder) {
            modules.extend(specs.modules(model)?.into_iter().map(|(name, text)| (name, Module::read(text))));
            cfgs.push((model.module(), specs.read(&format!("{}.cfg", model.cfg))?));
        }
        let copy = specs.copy(folder)?;
        let mut probes = Probes::default();
        for (name, to_probe) in definitions_to_probe(&modules, &cfgs) {
            copy.write(&format!("{folder}/{name}.tla"), &probes.put_into(name, &modules[name], &to_probe))?;
        }
        copy.write(&format!("{folder}/{}.tla", probes::MODULE), &probes.module())?;

        let mut taken = BTreeSet::new();
        for model in Reach::models(specs, folder) {
            let used_modules = specs.modules(model)?;
            // Skip a model whose modules have no part left to cover.
            if probes.missed(&taken).all(|probe| !used_modules.contains_key(&probe.module)) {
                continue;
            }
            let cfg_file = format!("{}.cfg", model.cfg);
            copy.write(&cfg_file, &cfg::without_properties(&specs.read(&cfg_file)?))?;
            let settings = tlc::Settings { checks_deadlock: copy.checks_deadlock(model), deadline: None };
            let (crate::Report { outcome, .. }, printed) = tlc::run_with_output(&copy, model, settings)?;
            // The same number of states shows that the probes have left the spec as it was.
            model.compare(&outcome).map_err(|difference| TlaError::BadSpec {
                engine: Engine::Tlc,
                cfg: model.cfg.clone(),
                why: format!("with probes in its spec: {difference}"),
            })?;
            taken.extend(probes::taken_in(&printed));
        }
        let unreached = probes.missed(&taken).map(|probe| probe.name.clone()).collect();
        Ok(Reach { parts: probes.count(), unreached, excused })
    }

    /// # Errors
    /// The table omits an uncovered part, or lists one that is covered or gone. The error includes the rows
    /// to add.
    pub fn compare(&self) -> Result<(), String> {
        let missing = self.unreached.difference(&self.excused).map(|part| {
            format!("no model takes this; add one that does, or this row:\n[[unreached]]\npart = '''{part}'''\nwhy = \"\"\n")
        });
        let stale = self.excused.difference(&self.unreached);
        let stale =
            stale.map(|part| format!("a model takes this, or the spec lacks it; remove its row: {part}\n"));
        let complaints: String = missing.chain(stale).collect();
        if complaints.is_empty() { Ok(()) } else { Err(complaints) }
    }
}

fn read_excused_parts(specs: &SpecDir, folder: &str) -> Result<BTreeSet<String>, TlaError> {
    let file = format!("{folder}/unreached.toml");
    let rows = specs.read_toml::<Table>(&file)?.unreached;
    if let Some(row) = rows.iter().find(|row| row.why.trim().is_empty()) {
        let why = format!("`why` must explain why no model takes {}", row.part);
        return Err(TlaError::BadExpectations { path: specs.folder().join(file), why });
    }
    Ok(rows.into_iter().map(|row| row.part).collect())
}

/// Returns the definitions that get probes, by module, each with whether it is an action. `cfgs` has the
/// module and the cfg of each model.
///
/// The specs are the modules that a model extends, except the `MC…` wrappers that set up model checking. A
/// spec that is only the target of a refinement gets no probes, because it takes no steps of its own.
fn definitions_to_probe<'a>(
    modules: &'a BTreeMap<String, Module>,
    cfgs: &'a [(&str, String)],
) -> BTreeMap<&'a str, BTreeMap<&'a str, bool>> {
    let mut to_probe = BTreeMap::<_, BTreeMap<_, _>>::new();
    for (root_module, cfg) in cfgs {
        let specs = module::extended(modules, root_module).into_iter().filter(|name| !name.starts_with("MC"));
        let definitions = specs.flat_map(|name| modules[name].definitions.iter().map(move |it| (name, it)));
        let scope: BTreeMap<&str, _> = definitions.map(|(name, it)| (&*it.name, (name, it))).collect();
        let definitions_used_by = |name: &str| {
            let (_, definition) = scope[name];
            definition.token_texts().filter(|word| scope.contains_key(word))
        };

        // Find the actions as a fixed point: a definition that is not temporal is one if it has primes or
        // uses an action.
        let mut actions = BTreeSet::new();
        loop {
            let is_action = |name: &&str| {
                let (_, definition) = scope[name];
                !definition.is_temporal()
                    && (definition.has_primes()
                        || definition.token_texts_outside_enabled().any(|it| actions.contains(it)))
            };
            let found: BTreeSet<_> = scope.keys().copied().filter(is_action).collect();
            if found == actions {
                break;
            }
            actions = found;
        }
        // `Next`, `ElectionNext` and so on only list actions, and models have lists of their own.
        let is_action_list = |name: &str| name.ends_with("Next") && actions.contains(name);
        let cfg_overrides = cfg::replacements(cfg).filter(|name| scope.contains_key(name));
        let mut to_visit: Vec<_> = actions.iter().copied().chain(cfg_overrides).collect();
        let mut seen = BTreeSet::new();
        while let Some(name) = to_visit.pop() {
            if seen.insert(name) {
                to_visit.extend(definitions_used_by(name));
                if !is_action_list(name) {
                    let (module_name, _) = scope[name];
                    to_probe.entry(module_name).or_default().insert(name, actions.contains(name));
                }
            }
        }
    }
    to_probe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invariant_about_enabled_is_no_action() {
        let text = "---- MODULE M ----\nVARIABLE x\nGet == x' = x\nRead == Get\nInv == ENABLED Get\n====\n";
        let modules = BTreeMap::from([("M".into(), Module::read(text.into()))]);
        let cfgs = [("M", String::new())];
        assert_eq!(
            definitions_to_probe(&modules, &cfgs)["M"],
            BTreeMap::from([("Get", true), ("Read", true)])
        );
    }

    #[test]
    fn actions_and_what_they_use_get_probes_and_properties_do_not() {
        let spec = "---- MODULE A ----\nIsLow == x < 2\nOther == x < 3\nSet(v) == x' = v\nUp == IsLow /\\ Set(x + 1)\n\
                    Next == Up\nSpec == [][Next]_x\nSmall == x < 9\n====";
        let model = "---- MODULE MCA ----\nEXTENDS A\nMCUp == Up\n====";
        let modules =
            [("A", spec), ("MCA", model)].map(|(name, text)| (name.into(), Module::read(text.into())));
        let modules = modules.into();
        let cfgs = [("MCA", "CONSTANT IsLow <- Other".to_owned())];
        let expected = [("IsLow", false), ("Other", false), ("Set", true), ("Up", true)];
        assert_eq!(definitions_to_probe(&modules, &cfgs), [("A", expected.into())].into());
    }

    #[test]
    fn the_table_must_have_what_no_model_takes_and_nothing_else() {
        let compare = |unreached: &str, excused: &str| {
            Reach { parts: 2, unreached: [unreached.into()].into(), excused: [excused.into()].into() }
                .compare()
        };
        assert_eq!(compare("A!Up", "A!Up"), Ok(()));
        let complaints = compare("A!Up", "A!Down").unwrap_err();
        insta::assert_snapshot!(complaints, @r#"
        no model takes this; add one that does, or this row:
        [[unreached]]
        part = '''A!Up'''
        why = ""
        a model takes this, or the spec lacks it; remove its row: A!Down
        "#);
    }
}
