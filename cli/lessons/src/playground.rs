//! Answers the playground's page with native code.
//!
//! The page gets a catalog of algorithms and lessons, and each browser tab a session of its own.
use std::{
    fs, mem,
    path::{Path, PathBuf},
};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value as Json, json};
use synod_cli_debugger::{Answer, Session, Tabs};
use synod_lab_core::Entry;

use crate::{FOLDER, Lesson, Link, RECORDINGS, names_in};

const NOT_IN_VALUES: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'=');

pub struct Playground {
    entries: &'static [Entry],
    /// The source tree, which has the course's lessons.
    root: Option<PathBuf>,
    /// A lesson file of the user's.
    own: Option<PathBuf>,
    pub tabs: Tabs,
    /// Whether the manual is served in the folder above the page.
    pub has_manual: bool,
}

impl Playground {
    pub fn new(entries: &'static [Entry], root: Option<PathBuf>) -> Playground {
        Playground { entries, root, own: None, tabs: Tabs::default(), has_manual: false }
    }

    /// Offers a lesson file, and returns the fragment of the address that opens it.
    ///
    /// # Errors
    /// The file is invalid, or its cluster cannot start.
    pub fn add(&mut self, file: &Path) -> Result<String, String> {
        let lesson = Lesson::read(file)?;
        lesson.open(self.entries, None).map_err(|why| format!("{}: {why}", file.display()))?;
        if lesson.mutant.is_some() && self.recording(&format!("{}.json.gz", lesson.name)).is_none() {
            return Err(format!("{}: a `mutant` needs a recording in {RECORDINGS}", file.display()));
        }
        self.own = Some(file.to_owned());
        Ok(format!("#lesson={}", utf8_percent_encode(&lesson.name, NOT_IN_VALUES)))
    }

    /// Returns the fragment of the address that opens a new cluster, paused before its first step.
    ///
    /// # Errors
    /// The cluster cannot start.
    pub fn new_cluster(
        &self,
        algorithm: &str,
        nodes: u32,
        seed: u64,
        set: &[String],
    ) -> Result<String, String> {
        let encoded = |text: &str| utf8_percent_encode(text, NOT_IN_VALUES).to_string();
        let mut fragment = format!("algorithm={}&nodes={nodes}&seed={seed}", encoded(algorithm));
        if !set.is_empty() {
            fragment += &format!("&set={}", Vec::from_iter(set.iter().map(|it| encoded(it))).join(","));
        }
        self.accept(&Link(&format!("{fragment}&do=until+0")))
    }

    /// Returns the fragment of the address that opens a link.
    ///
    /// # Errors
    /// The link names no lesson or cluster that can start.
    pub fn accept(&self, link: &Link<'_>) -> Result<String, String> {
        let fragment = link.fragment()?;
        if let Some(name) = link.word("lesson").or_else(|| link.word("guide")) {
            let files = self.lesson_files();
            let file = files.iter().find(|file| file.file_stem().is_some_and(|stem| *stem == *name));
            let file = file.ok_or(format!("there is no lesson “{name}” in {FOLDER} of Synod's sources"))?;
            return Lesson::read(file)?.open(self.entries, None).map(|_| fragment);
        }
        let algorithms = self.algorithms();
        let name = link.word("algorithm");
        let listed = algorithms.iter().find(|it| name.as_ref().is_none_or(|name| it["name"] == *name));
        let listed = listed.unwrap_or(&Json::Null);
        let setup = [
            name.unwrap_or_else(|| listed["name"].as_str().unwrap_or_default().to_owned()),
            link.word("nodes").unwrap_or_else(|| listed["nodes"].to_string()),
            link.word("seed").unwrap_or_else(|| "1".to_owned()),
            link.list("set").join("\n"),
        ];
        self.open(&setup.join("\n")).map(|_| fragment)
    }

    /// Answers a request for a path below the page. Only a POST has a body.
    pub fn answer(&mut self, path: &str, body: Option<&str>) -> Answer {
        if let Some(bytes) = path.strip_prefix("recordings/").and_then(|name| self.recording(name)) {
            return Answer::of("application/gzip", bytes);
        }

        // The tabs call back into the playground.
        let mut tabs = mem::take(&mut self.tabs);
        let answer = tabs.answer(path, body, &|| self.catalog(), &|setup| self.open(setup));
        self.tabs = tabs;
        answer
    }

    fn open(&self, setup: &str) -> Result<Session, String> {
        synod_cli_debugger::open(setup, |name| Some(&self.entry(name)?.subject))
    }

    fn entry(&self, name: &str) -> Option<&'static Entry> {
        self.entries.iter().find(|entry| entry.name() == name)
    }

    fn recording(&self, name: &str) -> Option<Vec<u8>> {
        let folder = self.root.as_ref()?.join(RECORDINGS);
        fs::read(folder.join(names_in(&folder).iter().find(|it| *it == name)?)).ok()
    }

    /// The user's file comes first, so that it hides a lesson of the same name.
    fn lesson_files(&self) -> Vec<PathBuf> {
        let folder = self.root.iter().map(|root| root.join(FOLDER));
        let files = folder.flat_map(|folder| names_in(&folder).into_iter().map(move |it| folder.join(it)));
        self.own.iter().cloned().chain(files.filter(|file| Lesson::is_file(file))).collect()
    }

    /// Reads the lessons anew, so that a reload shows an edit. `scripts/playground` writes the same for the
    /// static page.
    fn catalog(&self) -> Json {
        let lessons = self.lesson_files().into_iter().filter_map(|file| match Lesson::read(&file) {
            Ok(lesson) if self.own.as_ref() == Some(&file) => Some(json!(lesson)),
            Ok(lesson) => self.entry(lesson.algorithm.as_ref()?).map(|_| json!(lesson)),
            Err(error) => Some(json!({ "name": file.file_stem()?.to_string_lossy(), "error": error })),
        });
        let mut chapters = self.root.as_ref().map(|it| names_in(&it.join("docs/course"))).unwrap_or_default();
        chapters.retain(|name| name.starts_with(|it: char| it.is_ascii_digit()));
        json!({
            "algorithm": self.algorithms(),
            "lesson": lessons.collect::<Vec<_>>(),
            "manual": self.has_manual.then(|| json!({ "extension": "md", "chapters": chapters })),
        })
    }

    /// Returns this program's algorithms: those that the catalog has, and then the user's own.
    fn algorithms(&self) -> Vec<Json> {
        let catalog: Json = toml::from_str(include_str!("../catalog.toml")).expect("the catalog is TOML");
        let mut listed = catalog["algorithm"].as_array().cloned().unwrap_or_default();
        listed.retain(|it| self.entries.iter().any(|entry| it["name"] == entry.name()));
        for entry in self.entries {
            if listed.iter().all(|it| it["name"] != entry.name()) {
                let nodes = entry.subject.min_nodes.max(3);
                listed.push(json!({ "name": entry.name(), "title": entry.about, "nodes": nodes }));
            }
        }
        listed
    }
}
