//! The kinds of check that `scripts/tlc` runs with TLC.
use synod_tla::{Edit, Engine, Model, Module, Reach, SpecDir, TlaError, Verdict};

#[derive(Clone, Copy)]
pub(crate) enum Check<'a> {
    /// The model's result matches `expected.toml`.
    Model(&'a Model),
    /// The model catches the planted bug.
    Edit(&'a Model, &'a Edit),
    /// The models of this folder cover every part of its specs, except those in `unreached.toml`.
    Reach(&'a str),
    /// The README's first model of this folder holds with TLC's defaults, which search for deadlocks too.
    Readme(&'a str),
    /// This module of `tests/specs`, which states how TLC compares values, holds under TLC itself.
    Fixture(&'a str),
}

impl Check<'_> {
    pub(crate) fn folder(&self) -> &str {
        match self {
            Check::Model(model) | Check::Edit(model, _) => model.algorithm(),
            Check::Reach(folder) | Check::Readme(folder) => folder,
            Check::Fixture(_) => "tests",
        }
    }

    pub(crate) fn name(&self) -> String {
        match self {
            Check::Model(model) => model.cfg.clone(),
            Check::Edit(model, edit) => format!("{}, if {}", model.cfg, edit.what),
            Check::Reach(folder) => format!("{folder}/unreached.toml"),
            Check::Readme(folder) => format!("README.md, the model of {folder}"),
            Check::Fixture(module) => format!("tests/specs/{module}.tla"),
        }
    }

    /// Runs the check. The inner `Ok` describes the expected result, and the inner `Err` how the result
    /// differs. The outer error means that there is no verdict.
    pub(crate) fn run(&self, specs: &SpecDir) -> Result<Result<String, String>, TlaError> {
        Ok(match self {
            Check::Model(model) => {
                let outcome = Engine::Tlc.run(specs, model)?;
                model.compare(&outcome).map(|()| outcome.to_string())
            }
            Check::Edit(_, edit) => match &edit.unnoticed_by(specs, Engine::Tlc)?[..] {
                [] => Ok(format!("it breaks {}", edit.properties().collect::<Vec<_>>().join(", "))),
                holding => Err(format!("it does not break {}", holding.join(", "))),
            },
            Check::Readme(folder) => {
                let readme = specs.read("README.md")?;
                let row = format!("| `{folder}` | `");
                let Some(module) = readme.lines().find_map(|line| line.strip_prefix(&row)?.split('`').next())
                else {
                    return Ok(Err(format!("no row begins with {row}MODULE`")));
                };
                check_with_default_cfg(specs, &format!("{folder}/{module}.tla"))?
            }
            Check::Fixture(_) => check_with_default_cfg(specs, &self.name())?,
            Check::Reach(folder) => {
                let reach = Reach::measure(specs, folder)?;
                reach
                    .compare()
                    .map(|()| format!("{} parts, {} in the table", reach.parts, reach.excused.len()))
            }
        })
    }
}

/// Checks a module with the cfg that TLC takes by default.
fn check_with_default_cfg(specs: &SpecDir, file: &str) -> Result<Result<String, String>, TlaError> {
    let tla = specs.folder().join(file);
    let outcome = Module { cfg: tla.with_extension("cfg"), tla }.check(Some(Engine::Tlc))?.outcome;
    Ok(match &outcome.verdict {
        Verdict::Holds => Ok(outcome.to_string()),
        Verdict::Violated(violation) => Err(format!("{file} violates {violation}")),
    })
}
