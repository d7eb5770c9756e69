//! A lab in which the student writes a TLA+ module, and then repairs the given functions with its help.
//!
//! The lab's folder `spec/` has the module that the student starts from, `solution.tla`, and `model.cfg`. The
//! judge reads the student's module when it runs, so a change to the module compiles nothing.
//!
//! `check` turns each `== TODO` of `starter.tla` into `== TRUE` for its empty solution, and `mutate` changes
//! only the functions. The checker runs in the project's folder, and can also use `synod-tla` and `tempfile`.
//! Students can read it, so keep the solution's formulas out of it.
use serde::Deserialize;

use crate::{Bodies, Checkout, Lab, Mistake, Result, checkout::COURSES, source::edited};

/// The table `[spec]` of `lab.toml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct SpecTask {
    module: String,
    /// The student starts from our functions with this mistake in them.
    pub(crate) bug: Mistake,
}

impl SpecTask {
    /// Returns the path of the module in a project.
    pub(crate) fn path(&self) -> String {
        format!("src/{}.tla", self.module)
    }
}

/// The files of the lab's folder `spec/`.
#[derive(Clone, Debug)]
pub(crate) struct Spec {
    /// The path of the module in a project.
    pub(crate) path: String,
    pub(crate) starter: String,
    pub(crate) solution: String,
    cfg: String,
}

impl Spec {
    pub(crate) fn read(checkout: &Checkout, lab: &Lab, task: &SpecTask) -> Result<Spec> {
        let read = |name| checkout.read(&format!("{COURSES}/{}/spec/{name}", lab.name));
        let spec = Spec {
            path: task.path(),
            starter: read("starter.tla")?,
            solution: read("solution.tla")?,
            cfg: read("model.cfg")?,
        };
        for Mistake { name, replace, by, .. } in lab.mistakes.iter().filter(|it| spec.is_edited_by(it)) {
            edited(&spec.solution, replace, by).map_err(|why| {
                lab.wrong(format!("the mistake {name:?} edits spec/solution.tla, and {why}"))
            })?;
        }
        Ok(spec)
    }

    /// A mistake edits the module if that has its text, and otherwise the functions.
    pub(crate) fn is_edited_by(&self, mistake: &Mistake) -> bool {
        self.solution.contains(&mistake.replace)
    }

    /// Returns the text of the student's module.
    pub(crate) fn written(&self, bodies: Bodies<'_>) -> String {
        match bodies {
            Bodies::Todo => self.starter.clone(),
            Bodies::Empty => self.starter.replace("== TODO", "== TRUE"),
            Bodies::Reference => self.solution.clone(),
            Bodies::Mistaken(mistake) => self.solution.replace(&mistake.replace, &mistake.by),
        }
    }

    /// Returns the files that a new project gets, with their paths.
    pub(crate) fn files(&self) -> [(String, String); 2] {
        [(self.path.clone(), self.starter.clone()), (self.path.replace(".tla", ".cfg"), self.cfg.clone())]
    }

    /// Returns how many lines of our solution the student does not start with.
    pub(crate) fn lines(&self) -> usize {
        self.solution.lines().filter(|line| self.starter.lines().all(|given| given != *line)).count()
    }
}
