//! Code and specs name each other: every action of a spec has its handlers, and every handler its actions.
//!
//! The handlers say which spec their code follows (`Spec: Raft!HandleAppendEntriesRequest`), the list of
//! algorithms says which specs there are, and `tla/x/exceptions.toml` has the exceptions. So a new algorithm
//! needs no edit here.
//!
//! A handler notes an event by calling `out.note(…)`, and an event may name the TLA+ action that it starts.
//! The test scans the source text, and compares three sets: the spec's actions, those in `Spec:` lines, and
//! those of events.
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use serde::Deserialize;
use synod_lab::ALGORITHMS;

use crate::{
    architecture::{is_pure, outermost_crate},
    files::{File, files, root},
};

/// The keys of `tla/x/exceptions.toml` that this test reads.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Exceptions {
    /// Specs that are put together from modules, which count as one spec. Their actions `CoreX` and `FullX`
    /// are the `X` of the first module, with what the others add.
    composed: Vec<String>,
    /// For each module: the actions that no event stands for, each with the reason.
    without_event: BTreeMap<String, BTreeMap<String, String>>,
}

impl Exceptions {
    fn of_all_folders() -> Exceptions {
        let mut all = Exceptions::default();
        for path in in_each_folder_of_specs("exceptions.toml") {
            let Exceptions { composed, without_event } =
                toml::from_str(&read(&path)).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
            all.composed.extend(composed);
            all.without_event.extend(without_event);
        }
        all
    }
}

#[test]
fn code_and_specs_name_each_other() {
    let Some(files) = files() else { return };
    let code = Code::of(files);
    let exceptions = Exceptions::of_all_folders();
    let links = code.links(&exceptions.composed);
    for Link { folder, modules } in &links {
        let spec: String = modules.iter().map(|module| read(&file_of(module))).collect();
        let actions = actions(&spec);
        let functions = code.functions(folder);
        let handled: BTreeSet<_> = functions.iter().flat_map(|function| function.actions.clone()).collect();
        assert_eq!(actions, handled, "left: the specs {modules:?}, right: `Spec: …` in {folder}");

        let events = code.events(folder, &functions);
        let opened: BTreeSet<_> = events.values().cloned().collect();
        let without = modules.iter().filter_map(|module| exceptions.without_event.get(module));
        let without: BTreeSet<_> = without.flat_map(BTreeMap::keys).cloned().collect();
        assert!(
            opened.is_disjoint(&without),
            "{folder}: an action of `without_event` in exceptions.toml has an event"
        );
        let all = opened.union(&without).cloned().collect();
        assert_eq!(
            actions, all,
            "left: the specs {modules:?}, right: the events of {folder}, and `without_event` in exceptions.toml beside the specs"
        );
        who_notes_an_event_names_its_action(folder, &events, &functions);
    }
    let linked: BTreeSet<&str> = links.iter().flat_map(|link| &link.modules).map(String::as_str).collect();
    for module in exceptions.without_event.keys() {
        assert!(linked.contains(module.as_str()), "exceptions.toml names {module}, and no handler does");
    }
    for spec in ALGORITHMS.iter().filter_map(|entry| entry.spec) {
        let module = spec.name.rsplit('/').next().unwrap_or_default();
        assert!(linked.contains(module), "no handler says `Spec: {module}!…`");
    }
}

fn who_notes_an_event_names_its_action(
    folder: &str,
    events: &BTreeMap<String, String>,
    functions: &[Function],
) {
    let mut notes = 0;
    for Function { name, actions, notes: noted } in functions {
        for (event, action) in noted.iter().filter_map(|event| events.get_key_value(event)) {
            notes += 1;
            assert!(
                actions.contains(action),
                "{folder}: {name} notes {event} and does not say `Spec: …!{action}`"
            );
        }
    }
    assert!(notes >= events.len(), "{folder}: only {notes} notes were found for {} events", events.len());
}

/// A folder of code, and the specs that it implements. Their actions are compared as one set.
struct Link {
    /// `atomic-commit/src/two_phase`, with the file of that name beside it.
    folder: String,
    modules: BTreeSet<String>,
}

struct Function {
    name: String,
    /// `Spec: Raft!…` in its doc.
    actions: Vec<String>,
    /// Events that it notes.
    notes: Vec<String>,
}

/// The source of the algorithms, by path: `raft/src/log`, without its ending. Lab crates and courses are no
/// part of it.
struct Code(BTreeMap<String, String>);

impl Code {
    fn of(files: &[File]) -> Code {
        let source = |File { path, text }| {
            let (folder, _) = path.split_once("/src/")?;
            let name = path.strip_suffix(".rs")?.to_owned();
            // Algorithms are among the top-level crates that must be `no_std`, which `is_pure` tells.
            (folder == outermost_crate(folder) && is_pure(folder)).then_some((name, text))
        };
        Code(files.iter().cloned().filter_map(source).collect())
    }

    /// Pairs each spec with the smallest folder that contains all handlers which name it.
    fn links(&self, composed: &[String]) -> Vec<Link> {
        let composed: Vec<_> = composed.iter().map(|spec| with_extended(spec)).collect();
        let mut folders = BTreeMap::<BTreeSet<String>, String>::new();
        for (path, text) in &self.0 {
            for (module, action) in text.lines().flat_map(named) {
                let whole = composed.iter().find(|modules| modules.contains(&module));
                let defines =
                    || definitions(&read(&file_of(&module))).iter().any(|(name, _)| *name == action);
                assert!(whole.is_none() || defines(), "{path}: {module} does not define {action}");
                let modules = whole.cloned().unwrap_or_else(|| BTreeSet::from([module]));
                let folder = folders.entry(modules).or_insert_with(|| path.clone());
                *folder = common(folder, path);
            }
        }
        let mut links = BTreeMap::<String, BTreeSet<String>>::new();
        for (modules, folder) in folders {
            links.entry(folder).or_default().extend(modules);
        }
        links.into_iter().map(|(folder, modules)| Link { folder, modules }).collect()
    }

    /// All functions of a folder.
    fn functions(&self, folder: &str) -> Vec<Function> {
        let mut functions = Vec::new();
        for (_, text) in self.0.iter().filter(|(path, _)| is_in(folder, path)) {
            let mut actions = Vec::new();
            for line in text.lines().map(str::trim) {
                actions.extend(named(line).map(|(_, action)| action));
                if let Some(function) = line.split("fn ").nth(1).filter(|_| !line.starts_with("//")) {
                    let actions = std::mem::take(&mut actions);
                    functions.push(Function { name: identifier(function), actions, notes: Vec::new() });
                }
                let noted = line.split("note(").nth(1).and_then(|event| event.split("Event::").nth(1));
                if let (Some(event), Some(function)) = (noted, functions.last_mut()) {
                    function.notes.push(identifier(event));
                }
            }
        }
        functions
    }

    /// Finds each event's action, in `#[event(action = "…")]` or in a match arm with `=> Some("…")`. Several
    /// specs may share the events of a crate; then only those count that this folder notes.
    fn events(&self, folder: &str, functions: &[Function]) -> BTreeMap<String, String> {
        let package = outermost_crate(folder);
        let says = |(path, text): &(&String, &String)| {
            is_in(package, path) && (text.contains("fn action(&self)") || text.contains("#[event("))
        };
        let files: Vec<_> = self.0.iter().filter(says).collect();
        let own = files.iter().find(|(path, _)| is_in(folder, path));
        let (_, text) =
            own.or(files.first()).unwrap_or_else(|| panic!("{package} has no events with actions"));
        let mut actions = BTreeMap::new();
        for (names, action) in text.lines().filter_map(|line| line.split_once(" => Some(\"")) {
            actions.extend(names.split("Event::").skip(1).map(|name| (identifier(name), identifier(action))));
        }
        for (attribute, variant) in
            text.lines().zip(text.lines().skip(1)).filter(|it| it.0.contains("#[event("))
        {
            actions.extend(
                attribute
                    .split_once("action = \"")
                    .map(|(_, it)| (identifier(variant.trim()), identifier(it))),
            );
        }
        if own.is_none() {
            let noted: BTreeSet<_> = functions.iter().flat_map(|function| &function.notes).collect();
            actions.retain(|event, _| noted.contains(event));
        }
        actions
    }
}

/// The actions that a line of a doc names, with their modules: `/// Spec: Raft!Restart`.
fn named(line: &str) -> impl Iterator<Item = (String, String)> {
    let spec = line.trim().strip_prefix("/// Spec: ").unwrap_or_default();
    let words = spec.split([' ', '`', ',']).filter_map(|it| it.split_once('!'));
    words.map(|(module, action)| (module.to_owned(), identifier(action)))
}

fn is_in(folder: &str, path: &str) -> bool {
    path.strip_prefix(folder).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// The folder that two paths have in common.
fn common(one: &str, other: &str) -> String {
    let parts = one.split('/').zip(other.split('/')).take_while(|(one, other)| one == other);
    parts.map(|(part, _)| part).collect::<Vec<_>>().join("/")
}

/// The module, and all of this repository that it extends.
fn with_extended(module: &str) -> BTreeSet<String> {
    let file = file_of(module);
    let text = read(&file);
    let extended = text.lines().filter_map(|line| line.strip_prefix("EXTENDS ")).flat_map(words);
    let ours = extended.filter(|other| file.with_file_name(format!("{other}.tla")).is_file());
    ours.flat_map(with_extended).chain([module.to_owned()]).collect()
}

/// `tla/raft/Raft.tla`, of `Raft`.
fn file_of(module: &str) -> PathBuf {
    let file = in_each_folder_of_specs(&format!("{module}.tla")).pop();
    file.unwrap_or_else(|| panic!("there is no spec {module}"))
}

/// The files of this name in the folders of `tla/`.
fn in_each_folder_of_specs(name: &str) -> Vec<PathBuf> {
    let folders = fs::read_dir(root().join("tla")).expect("the specs are there");
    folders.map(|it| it.expect("it can be listed").path().join(name)).filter(|file| file.is_file()).collect()
}

/// Returns the actions of a spec: the definitions that `Next`, `ElectionNext` and so on refer to, and that
/// prime a variable or use `UNCHANGED`, directly or through other definitions.
fn actions(spec: &str) -> BTreeSet<String> {
    let definitions = definitions(spec);
    let mut changing: BTreeSet<&str> = BTreeSet::new();
    loop {
        let changes = |body: &str| {
            body.contains('\'')
                || body.contains("UNCHANGED")
                || words(body).any(|identifier| changing.contains(identifier))
        };
        let found: BTreeSet<&str> =
            definitions.iter().filter(|(_, body)| changes(body)).map(|(name, _)| *name).collect();
        if found == changing {
            break;
        }
        changing = found;
    }
    let is_next = |name: &str| name.ends_with("Next");
    let named = definitions.iter().filter(|(name, _)| is_next(name)).flat_map(|(_, body)| words(body));
    let actions: BTreeSet<_> =
        named.filter(|identifier| changing.contains(identifier) && !is_next(identifier)).collect();
    assert!(!actions.is_empty(), "the spec has its actions in Next, or in ElectionNext and so on");
    let plain = |action: &str| action.trim_start_matches("Full").trim_start_matches("Core").to_owned();
    actions.into_iter().map(plain).collect()
}

/// The words outside of strings: the type of a message may have the name of an action.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split('"').step_by(2).flat_map(|code| code.split(|c: char| !(c.is_alphanumeric() || c == '_')))
}

/// Name and body of each definition that begins at the edge of a line; comments do not count.
fn definitions(spec: &str) -> Vec<(&str, String)> {
    let mut definitions: Vec<(&str, String)> = Vec::new();
    for line in spec.lines().filter(|line| !line.starts_with("(*")) {
        let line = line.split("\\*").next().unwrap_or_default();
        if let Some((head, body)) = line.split_once("==")
            && line.starts_with(char::is_alphabetic)
        {
            let name = head.split(['(', ' ']).next().unwrap_or_default();
            definitions.push((name, body.to_owned()));
        } else if let Some((_, body)) = definitions.last_mut() {
            *body += line;
            *body += " ";
        }
    }
    definitions
}

fn identifier(text: &str) -> String {
    text.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect()
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}
