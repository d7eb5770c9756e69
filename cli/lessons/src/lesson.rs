//! The format of a lesson file, which docs/lessons.md describes.
//!
//! The fields that are serialised are those that a student's page gets. Answers and expected facts are not
//! among them.
use std::{
    collections::BTreeMap,
    fmt, io,
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use synod_cli_debugger::Session;
use synod_lab_core::Entry;

/// A paragraph. The line breaks that it has in the file are spaces here.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(try_from = "String")]
pub struct Text(String);

impl TryFrom<String> for Text {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Text, Self::Error> {
        let words: Vec<&str> = text.split_whitespace().collect();
        if words.is_empty() { Err("this text is empty; write a sentence") } else { Ok(Text(words.join(" "))) }
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Lesson {
    #[serde(skip)]
    pub file: PathBuf,
    /// The name of the file without its extension.
    #[serde(skip_deserializing)]
    pub name: String,
    pub title: Text,
    pub question: Option<Text>,
    pub about: Option<Text>,
    /// An experiment at the command line has no algorithm.
    pub algorithm: Option<String>,
    pub nodes: Option<u32>,
    pub seed: Option<u64>,
    #[serde(default)]
    pub set: Vec<String>,
    /// The bug that is planted in the algorithm's code.
    pub mutant: Option<String>,
    /// The week that the page links to, if the name does not begin with it.
    pub chapter: Option<u32>,
    /// This replaces `about` if the student runs the code without the bug.
    pub correct: Option<Text>,
    /// The files that an experiment at the command line needs, by their names.
    #[serde(default, skip_serializing)]
    pub files: BTreeMap<String, String>,
    #[serde(default, rename = "step")]
    pub steps: Vec<Step>,
    #[serde(default, rename = "outcome")]
    pub outcomes: Vec<Outcome>,
    #[serde(default, rename = "figure", skip_serializing)]
    pub figures: Vec<Figure>,
}

/// An opening step, which the page plays at one click.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    #[serde(default, rename = "do")]
    pub commands: Vec<String>,
    pub say: Text,
    /// This replaces `say` if the student runs the code without the bug.
    pub correct: Option<Text>,
    #[serde(default, skip_serializing)]
    pub captions: Vec<String>,
    #[serde(skip_serializing)]
    pub violates: Option<String>,
}

/// One thing that the question asks to try, and what comes of it.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Outcome {
    #[serde(rename = "try")]
    pub task: Text,
    #[serde(default)]
    pub set: Vec<String>,
    #[serde(default, rename = "do", skip_serializing)]
    pub commands: Vec<String>,
    #[serde(skip_serializing)]
    pub answer: Text,
    #[serde(skip_serializing)]
    pub violates: Option<String>,
    #[serde(default, skip_serializing)]
    pub roles: BTreeMap<String, String>,
    #[serde(default, skip_serializing)]
    pub data: BTreeMap<String, String>,
    #[serde(default, skip_serializing)]
    pub captions: Vec<String>,
    #[serde(default, skip_serializing)]
    pub never: Vec<String>,
    #[serde(default, skip_serializing)]
    pub replies: Vec<String>,
    #[serde(skip_serializing)]
    pub waiting: Option<Vec<String>>,
    /// Command lines, one on each line.
    #[serde(skip_serializing)]
    pub run: Option<String>,
    #[serde(default, skip_serializing)]
    pub prints: Vec<String>,
    #[serde(skip_serializing)]
    pub exit: Option<i32>,
}

/// A space-time diagram. Steps and outcomes count from 1.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Figure {
    /// In the course, the name begins with the number of the week.
    pub file: String,
    /// The first step to draw.
    pub from: Option<usize>,
    /// The last step to draw.
    pub to: Option<usize>,
    /// An outcome, which is drawn as one more step.
    pub outcome: Option<usize>,
    /// The labels of the messages that are left out. `heartbeats` stands for acknowledgements and repetitions
    /// that change nothing.
    #[serde(default)]
    pub without: Vec<String>,
    /// The labels of the arrows, by message name. Each label names fields, as in `term {term}`.
    /// A client sends a `request`, and gets an `answer`.
    #[serde(default)]
    pub labels: BTreeMap<String, String>,
    /// The names of the nodes' rows that are drawn before and after, such as `log`.
    #[serde(default)]
    pub state: Vec<String>,
    /// Whether the figure shows these rows after each step, and no messages.
    #[serde(default)]
    pub stages: bool,
}

impl Lesson {
    pub fn is_file(path: &Path) -> bool {
        path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"))
    }

    /// # Errors
    /// The file is unreadable or no lesson. The message names it.
    pub fn read(file: &Path) -> Result<Lesson, String> {
        let lesson: Lesson = read_toml(file)?;
        lesson.validate().map_err(|why| format!("{}: {why}", file.display()))?;
        let name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Lesson { file: file.to_owned(), name, ..lesson })
    }

    /// Boots the lesson's cluster, with the settings of an outcome after its own.
    ///
    /// # Errors
    /// The lesson has no cluster, or its algorithm, size or settings are invalid.
    pub fn open(&self, entries: &'static [Entry], outcome: Option<&Outcome>) -> Result<Session, String> {
        let name = self
            .algorithm
            .as_deref()
            .ok_or("this experiment has no cluster to show; `synod learn FILE --check` runs its commands")?;
        let entry = entries.iter().find(|entry| entry.name() == name).ok_or_else(|| {
            let names: Vec<_> = entries.iter().map(Entry::name).collect();
            format!("there is no algorithm “{name}”; the algorithms are {}", names.join(", "))
        })?;
        let set = self.set.iter().chain(outcome.into_iter().flat_map(|outcome| &outcome.set));
        let set: Vec<&str> = set.map(String::as_str).collect();
        Session::new(&entry.subject, self.nodes.unwrap_or_default(), self.seed.unwrap_or(1), &set)
    }

    fn validate(&self) -> Result<(), String> {
        ensure(
            self.question.is_some() != self.about.is_some(),
            "write either a `question`, or for a tour or a figure an `about`",
        )?;
        ensure(
            self.question.is_none() || !self.outcomes.is_empty(),
            "a question needs an [[outcome]], with what to `try` and the `answer`",
        )?;

        if self.algorithm.is_some() {
            ensure(self.nodes.is_some(), "say how large the cluster is, as in `nodes = 3`")?;
            ensure(self.files.is_empty(), "`files` belong to a lesson without an `algorithm`")?;
            ensure(self.steps.len() + self.outcomes.len() > 0, "there is nothing to play; add a [[step]]")?;
        } else {
            let has_cluster = self.nodes.is_some() || self.seed.is_some() || self.mutant.is_some();
            ensure(
                !has_cluster && self.set.is_empty() && self.steps.is_empty() && self.figures.is_empty(),
                "name the cluster's `algorithm`, as in `algorithm = \"raft\"`",
            )?;
            ensure(!self.outcomes.is_empty(), "name an `algorithm`, or add an [[outcome]] with a `run`")?;
        }

        ensure(
            self.mutant.is_none() || (self.outcomes.is_empty() && self.figures.is_empty()),
            "a lesson with a `mutant` is a recording, so it can have no [[outcome]] and no [[figure]]",
        )?;
        if let Some(name) = self.files.keys().find(|name| !is_plain_name(name)) {
            return Err(format!("files: “{name}” must be a name without a folder"));
        }

        for (number, outcome) in (1..).zip(&self.outcomes) {
            outcome.validate(self.algorithm.is_some()).map_err(|why| format!("outcome {number}: {why}"))?;
        }
        for (number, figure) in (1..).zip(&self.figures) {
            figure.validate(self).map_err(|why| format!("figure {number}: {why}"))?;
        }
        Ok(())
    }
}

impl Outcome {
    pub fn command_lines(&self) -> impl Iterator<Item = &str> {
        self.run.iter().flat_map(|run| run.lines()).map(str::trim).filter(|line| !line.is_empty())
    }

    fn validate(&self, has_cluster: bool) -> Result<(), String> {
        let lists = [&self.captions, &self.never, &self.replies, &self.prints];
        let mut parts = lists.into_iter().flatten().chain(self.data.values());
        ensure(parts.all(|part| !part.is_empty()), "an empty text matches any run; write what to look for")?;
        let has_facts = self.violates.is_some()
            || self.waiting.is_some()
            || !(self.roles.is_empty() && self.data.is_empty())
            || !(self.captions.is_empty() && self.never.is_empty() && self.replies.is_empty());
        if has_cluster {
            return ensure(
                self.run.is_none() && self.prints.is_empty() && self.exit.is_none(),
                "`run`, `prints` and `exit` belong to a lesson without an `algorithm`",
            );
        }
        ensure(
            !has_facts && self.commands.is_empty() && self.set.is_empty(),
            "without an `algorithm`, an outcome has only `try`, `run`, `answer`, `prints` and `exit`",
        )?;
        ensure(
            self.command_lines().count() > 0 && self.command_lines().all(|line| line.starts_with("synod ")),
            "`run` needs lines that each begin with `synod`",
        )
    }
}

impl Figure {
    fn validate(&self, lesson: &Lesson) -> Result<(), String> {
        ensure(
            is_plain_name(&self.file) && self.file.ends_with(".svg"),
            "`file` must be a name like \"2pc-blocked.svg\", without a folder",
        )?;
        ensure(
            self.to.is_none() || self.outcome.is_none(),
            "it ends either at a step (`to`) or an `outcome`",
        )?;
        let outcomes = lesson.outcomes.len();
        ensure(
            self.outcome.is_none_or(|outcome| (1..=outcomes).contains(&outcome)),
            &format!("`outcome` counts from 1, and the lesson has {outcomes}"),
        )?;
        let steps = lesson.steps.len();
        // The outcome counts as the step after the opening ones.
        let last = self.to.unwrap_or(steps + usize::from(self.outcome.is_some()));
        ensure(
            self.to.is_none_or(|to| to <= steps) && (1..=last).contains(&self.from.unwrap_or(1)),
            &format!("`from` and `to` count the steps from 1, in this order, and the lesson has {steps}"),
        )
    }
}

fn read_toml<T: DeserializeOwned>(file: &Path) -> Result<T, String> {
    let wrong = |why: &str| format!("{}: {}", file.display(), why.trim_end());
    let text = synod_cli_encoding::read(file).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => wrong("there is no such file"),
        _ => wrong(&error.to_string()),
    })?;
    let text = text.replace("\r\n", "\n");
    toml::from_str(&text).map_err(|error| {
        wrong(&format!("{}\ndocs/lessons.md describes the format", error.to_string().trim_end()))
    })
}

fn is_plain_name(name: &str) -> bool {
    name.starts_with(char::is_alphanumeric)
        && name.chars().all(|it| it.is_alphanumeric() || "-_.".contains(it))
}

fn ensure(condition: bool, otherwise: &str) -> Result<(), String> {
    if condition { Ok(()) } else { Err(otherwise.to_owned()) }
}
