//! Code and specs name each other: every action of a spec has its handlers, and every handler its actions.
//!
//! Which code a spec is about is said by the handlers themselves (`Spec: Raft!HandleAppendEntriesRequest`), and by the registry
//! which specs there are. So a new algorithm is held to its spec without an edit here, unless it needs a line in
//! [`WITHOUT_EVENT`].
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use synod_lab::ALGORITHMS;

/// Actions that no event opens, by their module, and why they need none.
const WITHOUT_EVENT: &[(&str, &str, &str)] = &[
    ("Raft", "Restart", "a boot is a step of the harness, which every trace has"),
    ("Raft", "SendAppendEntries", "each message is in the effects of its step"),
    ("RaftPreVote", "HandlePreVoteReply", "a HandleVoteReply whose input is the reply to a pre-vote"),
    ("RaftReads", "AskRead", "each read is the input of its step"),
    ("RaftDisk", "Sync", "a sync is a step of the harness"),
    ("RaftRejoin", "Wipe", "the loss of a disk is a step of the harness"),
    ("RaftEarly", "SendStored", "each message is in the effects of its step"),
    ("RaftEarly", "SendBareHeartbeat", "each message is in the effects of its step"),
    ("RaftSnapshots", "SendSnapshot", "each message is in the effects of its step"),
    ("RaftFollowerReads", "ForwardRead", "each message is in the effects of its step"),
    ("RaftFollowerReads", "HandleReadIndex", "each message is the input of its step"),
    ("RaftFollowerReads", "HandleReadIndexReply", "each message is the input of its step"),
    ("RaftTransfer", "HandleTimeoutNow", "a StartElection whose input is TimeoutNow"),
    ("RaftLeases", "RefuseForLease", "a vote or pre-vote whose event names the lease"),
    ("MultiPaxos", "Restart", "a boot is a step of the harness, which every trace has"),
    ("MultiPaxos", "SendAccept", "each message is in the effects of its step"),
    ("MultiPaxos", "SendInstall", "each message is in the effects of its step"),
    ("MultiPaxos", "HandleAccepted", "each message is the input of its step"),
    ("MultiPaxos", "AskRead", "each read is the input of its step"),
    ("ThreePhase", "Crash", "a crash is a step of the harness"),
    ("ThreePhase", "SpreadPreCommit", "a StartPreCommit of one who took over"),
    ("PaxosCommit", "GoOn", "a part of the Promise, Accept or Forget of a later call"),
    ("PaxosCommit", "SayOutdated", "it changes nothing"),
    ("PaxosCommit", "Vouch", "it changes nothing"),
    ("PaxosCommit", "TakeUp", "a Promise of one who has nothing"),
    ("PaxosCommit", "TakeUpAndLead", "a StartBallot of one who has nothing"),
    ("ChainReplication", "SendUpdate", "each message is in the effects of its step"),
    ("ChainReplication", "SendAck", "each message is in the effects of its step"),
    ("ChainReplication", "SendJoined", "each message is in the effects of its step"),
    ("ChainReplication", "LearnHas", "each message is the input of its step"),
    ("DeltaSet", "Restart", "a boot is a step of the harness, which every trace has"),
    ("DeltaSet", "SendInterval", "each message is in the effects of its step"),
    ("DeltaSet", "Probe", "each message is in the effects of its step"),
    ("DeltaSet", "HandleJoined", "each message is the input of its step"),
    ("Abd", "Restart", "a boot is a step of the harness, which every trace has"),
    ("Dynamo", "Restart", "a boot is a step of the harness, which every trace has"),
    ("Dynamo", "Wipe", "the loss of a disk is a step of the harness"),
    ("Dynamo", "Send", "each message is in the effects of its step"),
];

/// Specs that are put together from modules, which count as one spec. Their actions `CoreX` and `FullX` are the `X` of the first
/// module, with what the others add.
const COMPOSED: &[&str] = &["FullRaft"];

#[test]
fn code_and_specs_name_each_other() {
    let code = Code::read();
    let links = code.links();
    for Link { folder, modules } in &links {
        let spec: String = modules.iter().map(|module| read(&file_of(module))).collect();
        let (actions, functions) = (actions(&spec), code.functions(folder));
        let handled: BTreeSet<_> = functions.iter().flat_map(|function| function.actions.clone()).collect();
        assert_eq!(actions, handled, "left: the specs {modules:?}, right: `Spec: …` in {folder}");

        let events = code.events(folder, &functions);
        let opened: BTreeSet<_> = events.values().cloned().collect();
        let without = WITHOUT_EVENT.iter().filter(|(module, ..)| modules.contains(*module));
        let without: BTreeSet<_> = without.map(|(_, action, _)| (*action).to_owned()).collect();
        assert!(opened.is_disjoint(&without), "{folder}: an action of WITHOUT_EVENT has an event");
        let all = opened.union(&without).cloned().collect();
        assert_eq!(actions, all, "left: the specs {modules:?}, right: events of {folder}, and WITHOUT_EVENT");
        who_notes_an_event_names_its_action(folder, &events, &functions);
    }
    let linked: BTreeSet<&str> = links.iter().flat_map(|link| &link.modules).map(String::as_str).collect();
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

/// A folder of code, and the specs that it does what they say: those of one folder have their actions in common.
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

/// The source of every crate, by path: `raft/src/log`, without its ending.
struct Code(BTreeMap<String, String>);

impl Code {
    fn read() -> Code {
        let crates = fs::read_dir(root()).expect("the repository can be read");
        let folders = crates.map(|folder| folder.expect("it can be listed").path().join("src"));
        let files = folders.filter(|folder| folder.is_dir()).flat_map(|folder| sources(&folder));
        let name = |path: &Path| {
            let path = path.strip_prefix(root()).expect("it lies below").with_extension("");
            path.to_string_lossy().replace('\\', "/")
        };
        Code(
            files
                .map(|path| (name(&path), fs::read_to_string(&path).expect("its files can be read")))
                .collect(),
        )
    }

    fn links(&self) -> Vec<Link> {
        let composed: Vec<_> = COMPOSED.iter().map(|spec| with_extended(spec)).collect();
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
                    functions.push(Function { name: word(function), actions, notes: Vec::new() });
                }
                let noted = line.split("note(").nth(1).and_then(|event| event.split("Event::").nth(1));
                if let (Some(event), Some(function)) = (noted, functions.last_mut()) {
                    function.notes.push(word(event));
                }
            }
        }
        functions
    }

    /// `RaftEvent::X { .. } => Some("Action")`, with several before one arrow, too. Several specs may share the events of a
    /// crate; then only those count that this folder notes.
    fn events(&self, folder: &str, functions: &[Function]) -> BTreeMap<String, String> {
        let package = folder.split('/').next().unwrap_or_default();
        let says =
            |(path, text): &(&String, &String)| is_in(package, path) && text.contains("fn action(&self)");
        let files: Vec<_> = self.0.iter().filter(says).collect();
        let own = files.iter().find(|(path, _)| is_in(folder, path));
        let (_, text) =
            own.or(files.first()).unwrap_or_else(|| panic!("{package} has no events with actions"));
        let mut actions = BTreeMap::new();
        for (names, action) in text.lines().filter_map(|line| line.split_once(" => Some(\"")) {
            actions.extend(names.split("Event::").skip(1).map(|name| (word(name), word(action))));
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
    words.map(|(module, action)| (module.to_owned(), word(action)))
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
    let folders = fs::read_dir(root().join("tla")).expect("the specs are there");
    let mut files = folders.map(|it| it.expect("it can be listed").path().join(format!("{module}.tla")));
    files.find(|file| file.is_file()).unwrap_or_else(|| panic!("there is no spec {module}"))
}

/// The definitions that `Next`, `ElectionNext` and so on are made of, as far as they say what becomes of variables:
/// themselves, or by what they are made of.
fn actions(spec: &str) -> BTreeSet<String> {
    let definitions = definitions(spec);
    let mut changing: BTreeSet<&str> = BTreeSet::new();
    loop {
        let changes = |body: &str| {
            body.contains('\'')
                || body.contains("UNCHANGED")
                || words(body).any(|word| changing.contains(word))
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
    let actions: BTreeSet<_> = named.filter(|word| changing.contains(word) && !is_next(word)).collect();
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

fn sources(folder: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut sources = Vec::new();
    for path in files.map(|file| file.expect("its files can be listed").path()) {
        if path.is_dir() {
            sources.extend(self::sources(&path));
        } else if path.extension().is_some_and(|end| end == "rs") {
            sources.push(path);
        }
    }
    sources.sort();
    sources
}

fn word(text: &str) -> String {
    text.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect()
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the crate lies in the repository")
}
