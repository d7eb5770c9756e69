//! Writes the paths of a model-based test as files in the Informal Trace Format (ITF) of Apalache's ADR-015.
//!
//! `TraceWriter` stands in for the code under test, the `SystemUnderTest`, and records each planned edge of the model's state graph.
use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{self, Read},
    iter,
    path::{Path, PathBuf},
};

use serde_json::{Value as Json, json};
use tempfile::TempDir;

use super::{
    SpecTest, TestError,
    graph::Graph,
    walk::{AllowedEdges, Halt, MatchingEdges, SystemUnderTest},
};
use crate::{TlaError, json::to_itf};

/// The action and its arguments are variables, as in Quint's traces, since readers of ITF decode only variables.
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
    /// The states of the current path, as JSON.
    states: Vec<String>,
    files_written: usize,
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
            states: Vec::new(),
            files_written: 0,
        })
    }

    /// Replaces the old traces with the new ones. The new ones come first, so that an old one that cannot be deleted costs none of them.
    pub(super) fn publish(mut self) -> Result<(), TestError> {
        for number in 1..=self.files_written {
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

    fn file_name(&self, number: usize) -> String {
        format!("{}{number:06}{EXTENSION}", self.prefix)
    }
}

impl SystemUnderTest for TraceWriter<'_> {
    /// Appends the target state of the planned edge to the current path. Unlike real code, the writer always takes exactly that edge.
    fn take(
        &mut self,
        graph: &mut Graph<'_>,
        planned_edge: usize,
        _: &AllowedEdges,
    ) -> Result<MatchingEdges, Halt> {
        let step = graph.step(planned_edge);
        let arguments = match &step.arguments {
            Some(all) => all.iter().map(to_itf).collect(),
            None => json!({"#unserializable": "an operator or an infinite set"}),
        };
        let mut state = json!({"#meta": {"index": self.states.len()}, ACTION: step.action()});
        state[ARGUMENTS] = arguments;
        iter::zip(&step.vars, &step.state).for_each(|(name, value)| state[&**name] = to_itf(value));
        self.states.push(state.to_string());
        // The result lists the edges that the system may have taken, and says whether it has looked at the planned edge's target state.
        Ok(MatchingEdges { edges: vec![planned_edge], has_read_target: true })
    }

    fn end_path(&mut self) -> Result<(), Halt> {
        self.files_written += 1;
        let text = format!("{}\n{}\n]}}\n", self.json_header, self.states.join(",\n"));
        self.states.clear();
        Ok(fs::write(self.staging.path().join(self.file_name(self.files_written)), text)
            .map_err(file_error(self.folder))?)
    }
}

/// Lists the traces that an earlier export of this model left in the folder. Fails if another file has the name of such a trace.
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
