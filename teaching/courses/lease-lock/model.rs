//! Puts the student's module into a module of the grader, and runs the model checker on that.
//!
//! The grader's module knows the student's as the instance `Yours`, so that their names cannot collide.
use std::{collections::BTreeSet, fs, io};

use synod_tla::{Engine, Module, Options, TlaError, TraceState, Verdict};
use tempfile::TempDir;

use crate::protocol::{Graph, NAMES, Size, State, VARIABLES, list};

/// Cargo and the grader both start the grader in the project's folder.
const YOURS: &str = "src/Lease.tla";

/// Fails if the module still has the placeholder for this definition.
pub fn is_written(name: &str) -> Result<(), String> {
    let text = fs::read(YOURS).map_err(|error| format!("{YOURS} cannot be read: {error}"))?;
    let is_open = |line: &str| line.trim_end().replace("(c)", "") == format!("{name} == TODO");
    match String::from_utf8_lossy(&text).lines().any(is_open) {
        true => Err(format!("not yet implemented: write `{name}` in {YOURS}")),
        false => Ok(()),
    }
}

/// Both modules and a cfg, in a temporary folder.
pub struct Model {
    folder: TempDir,
    pub module: Module,
}

/// A behaviour that violates a formula of the cfg.
pub struct Counterexample {
    pub formula: String,
    pub states: Vec<TraceState>,
    pub repeats_from: Option<usize>,
}

impl Model {
    pub fn new(size: Size, definitions: &str, cfg: &str) -> Result<Model, String> {
        let variables = list(VARIABLES);
        let clients = list(NAMES[..size.clients].iter().map(|name| format!("{name:?}")));
        let max_token = size.max_token;
        let text = format!(
            "---- MODULE Judge ----
Clients == {{{clients}}}
MaxToken == {max_token}
VARIABLES {variables}
Yours == INSTANCE Lease
{definitions}
====
"
        );
        let write = || -> io::Result<Model> {
            // The grader clears the environment, without which Windows has no temporary folder.
            fs::create_dir_all("target")?;
            let folder = tempfile::tempdir_in("target")?;
            let module =
                Module { tla: folder.path().join("Judge.tla"), cfg: folder.path().join("Judge.cfg") };
            fs::copy(YOURS, folder.path().join("Lease.tla"))?;
            fs::write(&module.tla, text)?;
            fs::write(&module.cfg, format!("{cfg}\nCHECK_DEADLOCK FALSE\n"))?;
            Ok(Model { folder, module })
        };
        write().map_err(|error| format!("{YOURS} cannot be copied to target/: {error}"))
    }

    /// Adds the states of a graph. `Is(n)` says that the variables are as in the state with that index, and
    /// `Becomes(n)` that they will be.
    pub fn with_states(graph: &Graph, definitions: &str, cfg: &str) -> Result<Model, String> {
        // Parsing takes most of a check's time, so each value is spelled once, and a state is a number with a
        // digit for each variable.
        let rows: Vec<_> = graph.states.iter().map(State::values).collect();
        let mut codes = vec![0; rows.len()];
        let mut fields = Vec::new();
        let mut unit = 1;
        for (column, name) in VARIABLES.iter().enumerate() {
            let values: BTreeSet<_> = rows.iter().map(|row| &row[column]).collect();
            for (code, row) in codes.iter_mut().zip(&rows) {
                *code += unit * values.iter().take_while(|it| ***it != row[column]).count();
            }
            let base = values.len();
            fields
                .push(format!(r"{name} |-> <<{}>>[((Codes[n + 1] \div {unit}) % {base}) + 1]", list(values)));
            unit *= base;
        }
        let all = |prime| VARIABLES.map(|name| format!("{name}{prime} = States[n].{name}")).join(r" /\ ");
        let text = format!(
            r"INSTANCE Naturals
Codes == <<{codes}>>
States == [n \in 0..{last} |-> [{fields}]]
Is(n) == {is}
Becomes(n) == {becomes}
{definitions}",
            codes = list(codes),
            last = rows.len() - 1,
            fields = list(fields),
            is = all(""),
            becomes = all("'"),
        );
        Model::new(graph.size, &text, cfg)
    }

    /// Returns a counterexample to one of these formulas, if there is one. A failed `Assert` is an error, so
    /// that it catches no variant.
    pub fn check(&self, formulas: &[&str]) -> Result<Option<Counterexample>, String> {
        let options = Options::default().engine(Some(Engine::TlaChecker)).threads(1).memory(64 << 20);
        let report = self.module.check_with(&options).map_err(|error| match error {
            // A place in the grader's module or cfg would not help the student, who never sees them.
            TlaError::BadModule { path, why } if path.file_stem() == self.module.tla.file_stem() => {
                self.shown(why)
            }
            TlaError::Inconclusive { why, .. } => self.shown(why),
            TlaError::Refused { refusal, .. } if self.module.tla == *refusal.file => {
                self.shown(refusal.construct)
            }
            // The whole message would recommend TLC, which the grader never starts.
            TlaError::Refused { refusal, .. } => self.shown(refusal),
            error => self.shown(error),
        })?;
        let Verdict::Violated(violation) = report.outcome.verdict else { return Ok(None) };
        let formula = violation.to_string();
        if !formulas.contains(&formula.as_str()) {
            return Err(self.shown(format!("{formula} fails")));
        }
        Ok(Some(Counterexample { formula, states: violation.story, repeats_from: report.repeats_from }))
    }

    /// Makes a message name the student's file, and not the temporary copy.
    pub fn shown(&self, message: impl ToString) -> String {
        let path = |name| self.folder.path().join(name).display().to_string();
        message.to_string().replace(&path("Lease.tla"), YOURS).replace(&path(""), "")
    }
}

/// Returns the value of a variable in TLA+ syntax.
pub fn value(state: &TraceState, variable: &str) -> String {
    state.state.iter().find(|(name, _)| name == variable).expect("the judge declares it").1.clone()
}

/// Returns the value of one of the grader's own variables.
pub fn index(state: &TraceState, variable: &str) -> usize {
    value(state, variable).parse().expect("the judge assigns only numbers to it")
}
