//! Writes the paths of a model-based test as files in the Informal Trace Format (ITF) of Apalache's ADR-015.
//!
//! `TraceWriter` stands in for the code under test, the `SystemUnderTest`, and records each planned edge of
//! the model's state graph.
use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::{self, Read},
    iter, mem,
    path::{Path, PathBuf},
};

use serde_json::{Value as Json, json};
use tempfile::TempDir;

use super::{
    SpecTest, Step, TestError,
    graph::Graph,
    walk::{AllowedEdges, Halt, MatchingEdges, SystemUnderTest},
};
use crate::{TlaError, Verdict, json::itf::Layout};

/// The action and its arguments are variables, as in Quint's traces, since readers of ITF decode only
/// variables.
const ACTION: &str = "mbt::actionTaken";
const ARGUMENTS: &str = "mbt::args";

/// Each trace begins with this text. A file without it is never replaced.
const FILE_SIGNATURE: &str = r##"{"#meta":{"format":"ITF","description":"Created by Synod","##;
const EXTENSION: &str = ".itf.json";

pub(super) struct TraceWriter<'a> {
    folder: &'a Path,
    /// New files wait here, so that an error in the model leaves the old ones as they are.
    staging: TempDir,
    old_files: BTreeSet<PathBuf>,
    /// The start of each file's name, before its number.
    prefix: String,
    json_header: String,
    /// The step of each edge that was taken. The files are written at the end, when the form of each variable
    /// is known.
    steps: BTreeMap<usize, Step>,
    /// The edges of the finished paths, and of the current one.
    paths: Vec<Vec<usize>>,
    path: Vec<usize>,
    /// The number of steps in the loop of a liveness counterexample.
    loop_length: Option<usize>,
}

impl<'a> TraceWriter<'a> {
    pub(super) fn new(folder: &'a Path, graph: &Graph<'_>, test: &SpecTest) -> Result<Self, TestError> {
        let follows_counterexample = test.replay.is_some();
        let kind = if follows_counterexample { ".counterexample" } else { "" };
        let prefix = format!("{}{kind}-", graph.cfg.trim_end_matches(".cfg"));
        fs::create_dir_all(folder).map_err(file_error(folder))?;
        let old_files = BTreeSet::from_iter(old_traces(folder, &prefix)?);
        let staging = TempDir::new_in(folder).map_err(file_error(folder))?;
        let source = json!(test.tla.file_name().unwrap_or_default().to_string_lossy());
        let vars: Json = graph.model.spec.vars.iter().map(|it| &**it).chain([ACTION, ARGUMENTS]).collect();
        let json_header = format!(r#"{FILE_SIGNATURE}"source":{source}}},"vars":{vars},"states":["#);
        Ok(TraceWriter {
            folder,
            staging,
            old_files,
            prefix,
            json_header,
            steps: BTreeMap::new(),
            paths: Vec::new(),
            path: Vec::new(),
            loop_length: loop_length(test),
        })
    }

    /// Replaces the old traces with the new ones. The new ones come first, so that an old one that cannot be
    /// deleted costs none of them.
    pub(super) fn publish(mut self) -> Result<(), TestError> {
        self.write_files()?;
        for number in 1..=self.paths.len() {
            let name = self.file_name(number);
            let path = self.folder.join(&name);
            fs::rename(self.staging.path().join(name), &path).map_err(file_error(&path))?;
            self.old_files.remove(&path);
        }

        // A stale trace would be taken for a test case of this model, so the user must hear of it.
        for path in &self.old_files {
            fs::remove_file(path).map_err(file_error(path))?;
        }
        Ok(())
    }

    fn write_files(&self) -> Result<(), TestError> {
        let mut variables = BTreeMap::<_, Vec<_>>::new();
        let mut arguments = BTreeMap::<_, Vec<_>>::new();
        for step in self.steps.values() {
            for (name, value) in iter::zip(&step.vars, &step.state) {
                variables.entry(name).or_default().push(value);
            }
            for (index, value) in step.arguments.iter().flatten().enumerate() {
                arguments.entry((step.action(), index)).or_default().push(value);
            }
        }
        let variables: BTreeMap<_, _> =
            variables.into_iter().map(|(name, values)| (name, Layout::of(values))).collect();
        let arguments: BTreeMap<_, _> =
            arguments.into_iter().map(|(place, values)| (place, Layout::of(values))).collect();

        let state_text = |(index, edge): (usize, &usize)| {
            let step = &self.steps[edge];
            let mut state = json!({"#meta": {"index": index}, ACTION: step.action()});
            state[ARGUMENTS] = match &step.arguments {
                Some(all) => all
                    .iter()
                    .enumerate()
                    .map(|(index, value)| arguments[&(step.action(), index)].write(value))
                    .collect(),
                None => json!({"#unserializable": "an operator or an infinite set"}),
            };
            for (name, value) in iter::zip(&step.vars, &step.state) {
                state[&**name] = variables[name].write(value);
            }
            state.to_string()
        };

        for (number, path) in iter::zip(1.., &self.paths) {
            let states: Vec<_> = path.iter().enumerate().map(state_text).collect();
            let lasso = self.loop_start(path).map(|index| format!(r#","loop":{index}"#)).unwrap_or_default();
            let text = format!("{}\n{}\n]{lasso}}}\n", self.json_header, states.join(",\n"));
            fs::write(self.staging.path().join(self.file_name(number)), text)
                .map_err(file_error(self.folder))?;
        }
        Ok(())
    }

    /// Returns the index of the state at which a lasso's loop starts. The last state of the path repeats that
    /// one.
    fn loop_start(&self, path: &[usize]) -> Option<usize> {
        let state = |index: usize| &self.steps[&path[index]].state;
        let last = path.len() - 1;
        let changes = (0..last).rev().filter(|index| state(*index) != state(index + 1));
        iter::once(last).chain(changes).nth(self.loop_length?)
    }

    fn file_name(&self, number: usize) -> String {
        format!("{}{number:06}{EXTENSION}", self.prefix)
    }
}

impl SystemUnderTest for TraceWriter<'_> {
    /// Appends the target state of the planned edge to the current path. Unlike real code, the writer always
    /// takes exactly that edge.
    fn take(
        &mut self,
        graph: &mut Graph<'_>,
        planned_edge: usize,
        _: &AllowedEdges,
    ) -> Result<MatchingEdges, Halt> {
        self.steps.entry(planned_edge).or_insert_with(|| graph.step(planned_edge));
        self.path.push(planned_edge);
        // The result lists the edges that the system may have taken, and says whether it has looked at the
        // planned edge's target state.
        Ok(MatchingEdges { edges: vec![planned_edge], has_read_target: true })
    }

    fn end_path(&mut self) -> Result<(), Halt> {
        self.paths.push(mem::take(&mut self.path));
        Ok(())
    }
}

/// Counts the steps that change the state in the loop of the replayed counterexample, if it has a loop.
fn loop_length(test: &SpecTest) -> Option<usize> {
    let report = test.replay.as_ref()?;
    let Verdict::Violated(violation) = &report.outcome.verdict else { return None };
    let states = violation.story.get(report.repeats_from?.checked_sub(1)?..)?;
    Some(iter::zip(states, states.iter().cycle().skip(1)).filter(|(from, to)| from.state != to.state).count())
}

/// Lists the traces that an earlier export of this model left in the folder. Fails if another file has the
/// name of such a trace.
fn old_traces(folder: &Path, prefix: &str) -> Result<Vec<PathBuf>, TestError> {
    let mut old_files = Vec::new();
    for entry in fs::read_dir(folder).map_err(file_error(folder))? {
        let path = entry.map_err(file_error(folder))?.path();
        let number =
            path.file_name().and_then(|it| it.to_str()?.strip_prefix(prefix)?.strip_suffix(EXTENSION));
        if !number.is_some_and(|it| it.len() >= 6 && it.bytes().all(|it| it.is_ascii_digit())) {
            continue;
        }
        let mut start = [0; FILE_SIGNATURE.len()];
        let is_read =
            path.is_file() && File::open(&path).and_then(|mut it| it.read_exact(&mut start)).is_ok();
        if !is_read || start != FILE_SIGNATURE.as_bytes() {
            let why = "this file is not a trace as Synod wrote it; move it, or name another folder".into();
            return Err(TlaError::BadModule { path, why }.into());
        }
        old_files.push(path);
    }
    Ok(old_files)
}

fn file_error(path: &Path) -> impl Fn(io::Error) -> TestError {
    move |source| TlaError::Files { path: path.into(), source }.into()
}
