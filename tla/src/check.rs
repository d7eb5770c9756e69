//! The three kinds of check that `scripts/tlc` runs with TLC.
use synod_tla::{Edit, Engine, Model, Reach, SpecDir, TlaError};

#[derive(Clone, Copy)]
pub(crate) enum Check<'a> {
    /// The model's result matches `expected.toml`.
    Model(&'a Model),
    /// The model catches the planted bug.
    Edit(&'a Model, &'a Edit),
    /// The models of this folder cover every part of its specs, except those in `unreached.toml`.
    Reach(&'a str),
}

impl Check<'_> {
    pub(crate) fn folder(&self) -> &str {
        match self {
            Check::Model(model) | Check::Edit(model, _) => model.algorithm(),
            Check::Reach(folder) => folder,
        }
    }

    pub(crate) fn name(&self) -> String {
        match self {
            Check::Model(model) => model.cfg.clone(),
            Check::Edit(model, edit) => format!("{}, if {}", model.cfg, edit.what),
            Check::Reach(folder) => format!("{folder}/unreached.toml"),
        }
    }

    /// Runs the check, and describes the result or how it differs from the expected one.
    pub(crate) fn run(&self, shelf: &SpecDir) -> Result<Result<String, String>, TlaError> {
        Ok(match self {
            Check::Model(model) => {
                let outcome = Engine::Tlc.run(shelf, model)?;
                model.compare(&outcome).map(|()| outcome.to_string())
            }
            Check::Edit(_, edit) => match &edit.unnoticed_by(shelf, Engine::Tlc)?[..] {
                [] => Ok(format!("it breaks {}", edit.properties().collect::<Vec<_>>().join(", "))),
                holding => Err(format!("it does not break {}", holding.join(", "))),
            },
            Check::Reach(folder) => {
                let reach = Reach::measure(shelf, folder)?;
                reach
                    .compare()
                    .map(|()| format!("{} parts, {} in the table", reach.parts, reach.excused.len()))
            }
        })
    }
}
