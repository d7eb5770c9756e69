//! Answers the playground's page with native code.
//!
//! The page gets a catalog of algorithms and lessons. Each browser tab makes up an id, and has its session
//! below `tabs/ID/`.
use std::{
    collections::VecDeque,
    fs,
    path::{Path, PathBuf},
};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value as Json, json};
use synod_cli_debugger::{Answer, Session};
use synod_lab_core::Entry;

use crate::{FOLDER, Lesson, Link, RECORDINGS, names_in};

/// The session that was used least recently makes room for one more. Its page opens it again when it needs
/// it.
const MAX_TABS: usize = 16;

const NOT_IN_NAMES: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');

pub struct Playground {
    entries: &'static [Entry],
    /// The source tree, which has the course's lessons.
    root: Option<PathBuf>,
    /// A lesson file of the user's.
    own: Option<PathBuf>,
    /// The sessions of the tabs by their ids, with the most recently used one last.
    tabs: VecDeque<(String, Session)>,
    /// The session that the page shows if its address has no fragment.
    pub session: Option<Session>,
    /// Whether the manual is served in the folder above the page.
    pub has_manual: bool,
}

impl Playground {
    pub fn new(entries: &'static [Entry], root: Option<PathBuf>) -> Playground {
        Playground { entries, root, own: None, tabs: VecDeque::new(), session: None, has_manual: false }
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
        Ok(format!("#lesson={}", utf8_percent_encode(&lesson.name, NOT_IN_NAMES)))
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
        if let Some((id, path)) = path.strip_prefix("tabs/").and_then(|rest| rest.split_once('/')) {
            return self.answer_tab(id, path, body);
        }
        if let Some(bytes) = path.strip_prefix("recordings/").and_then(|name| self.recording(name)) {
            return Answer::of("application/gzip", bytes);
        }
        match (path, body) {
            ("", None) => synod_cli_debugger::page_with(&self.catalog()),
            ("alive", None) => Answer::of("text/plain; charset=utf-8", "yes"),
            _ => match &mut self.session {
                Some(session) => session.answer(path, body),
                None => Answer::refused(404, "there is no such page"),
            },
        }
    }

    fn answer_tab(&mut self, id: &str, path: &str, body: Option<&str>) -> Answer {
        let place = self.tabs.iter().position(|(it, _)| it == id);
        if let ("open", Some(setup)) = (path, body) {
            let mut session = match self.open(setup) {
                Ok(session) => session,
                Err(why) => return Answer::refused(400, &why),
            };
            if let Some(place) = place.or((self.tabs.len() >= MAX_TABS).then_some(0)) {
                self.tabs.remove(place);
            }
            let state = session.get("state");
            self.tabs.push_back((id.to_owned(), session));
            return state;
        }
        let Some((id, mut session)) = place.and_then(|place| self.tabs.remove(place)) else {
            return Answer::refused(410, "this tab has no session; reload the page");
        };
        let answer = session.answer(path, body);
        self.tabs.push_back((id, session));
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
            "has_session": self.session.is_some(),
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
