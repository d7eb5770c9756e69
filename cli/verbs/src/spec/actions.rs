//! Recovers the action and the arguments of each step of a counterexample.
//!
//! An engine names at most the definition directly under `Next`, and not the action that this one leads to. So the model is run once
//! more, with definitions that allow only the states of the counterexample. A history variable is added, in which each action notes its
//! name and its arguments.
//!
//! A definition whose name ends in `Next`, or which is nothing but a choice of others, chooses among actions. So does one like `MCRestart`,
//! with which a model puts bounds around an action. A definition that it calls is an action if it says something of the next state. Those
//! with which a model only counts its steps (`Spend`) are no actions: they call nothing of the algorithm.
//!
//! A violation's `story` is its counterexample, a list of `Moment`s: each has an action's name and the variables after it. The added
//! names begin with `filmed`: `filmedStory` holds those states, and `filmedAt` the position in them.
use std::{collections::BTreeMap, fmt::Write, fs, ops::Range, path::PathBuf};

use synod_tla::{Engine, Model, Moment, SpecDir, Verdict};

use super::value::Value;

/// The history variable. Its prefix keeps it from colliding with a name of the spec.
const ACTION: &str = "filmedAction";

/// TLA+ definitions that are added to a model, so that it follows the counterexample state by state.
struct Definitions {
    text: String,
    /// The names of values that the model gives, such as `s1`.
    names: Vec<String>,
}

/// Returns the action and arguments of each state after the first, or `None` if the model lacks the expected structure.
pub(super) fn recover_labels(
    specs: &SpecDir,
    engine: Engine,
    model: &Model,
    states: &[Moment],
) -> Option<Vec<(String, Vec<Value>)>> {
    let specs = specs.copy(model.algorithm()).ok()?;
    let modules = modules(&specs, model)?;
    let cfg = fs::read_to_string(specs.module(model).cfg).ok()?;
    let definitions = Definitions::new(states);
    for (name, text) in with_history(&modules, model.module(), &cfg, &definitions)? {
        specs.write(&format!("{}/{name}.tla", model.algorithm()), &text).ok()?;
    }
    specs.write(&format!("{}.cfg", model.cfg), &replay_cfg(&cfg, &definitions.names)).ok()?;
    // The added invariant fails at the last state, so the engine's counterexample is the original one with the history variable.
    let Verdict::Violated(followed) = engine.run(&specs, model).ok()?.verdict else { return None };
    let action = |moment: &Moment| {
        let (_, value) = moment.state.iter().find(|(name, _)| name == ACTION)?;
        let Value::Sequence(mut parts) = Value::read(value) else { return None };
        let arguments = parts.split_off(1.min(parts.len()));
        // Readers need only the last part of a name such as `Chain!Restart`.
        let name = parts.first()?.to_string();
        Some((name.rsplit('!').next().unwrap_or(&name).to_owned(), arguments))
    };
    followed.story.iter().skip(1).map(action).collect()
}

/// Returns the definition of a property in the spec, on one line.
pub(super) fn definition(specs: &SpecDir, model: &Model, name: &str) -> Option<String> {
    let modules = modules(specs, model)?;
    let own = modules.get(model.module()).into_iter().chain(modules.values());
    let body = |module: &'_ Module| {
        let range = module.definitions.get(name)?;
        let length = module.masked[range.clone()].trim_end().len();
        Some(module.text[range.start..range.start + length].to_owned())
    };
    let text = own.filter_map(body).next()?;
    let lines = text.lines().map(|line| line.split("\\*").next().unwrap_or_default());
    Some(lines.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" "))
}

/// Returns the modules beside the model's, by name.
fn modules(specs: &SpecDir, model: &Model) -> Option<BTreeMap<String, Module>> {
    let files = fs::read_dir(specs.folder().join(model.algorithm())).ok()?;
    let paths = files.flatten().map(|file| file.path());
    let module = |path: PathBuf| {
        let name = path.file_name()?.to_str()?.strip_suffix(".tla")?.to_owned();
        Some((name, Module::new(fs::read_to_string(path).ok()?)))
    };
    Some(paths.filter_map(module).collect())
}

impl Definitions {
    fn new(behaviour: &[Moment]) -> Definitions {
        let mut names = Vec::new();
        let mut states = Vec::new();
        for moment in behaviour {
            let field =
                |(variable, value): &(String, String)| format!("{variable} |-> {}", own(value, &mut names));
            states.push(format!("[{}]", moment.state.iter().map(field).collect::<Vec<_>>().join(", ")));
        }
        let variables = behaviour.first().into_iter().flat_map(|first| &first.state).map(|(name, _)| name);
        let mut first = "filmedAt = 1".to_owned();
        let mut next = "filmedAt' = filmedAt + 1".to_owned();
        for variable in variables {
            let _ = write!(first, " /\\ {variable} = filmedStory[1].{variable}");
            let _ = write!(next, " /\\ {variable}' = filmedStory[filmedAt + 1].{variable}");
        }
        let text = format!(
            "filmedStory == <<{}>>\nFilmedFirst == {ACTION} = <<>> /\\ {first}\nFilmedGoesOn == filmedAt < {}\n\
             FilmedStep == FilmedGoesOn /\\ {next}\n",
            states.join(", "),
            behaviour.len()
        );
        Definitions { text, names }
    }
}

/// Rewrites a value: the model's values (`s1`) become constants that we add (`filmed_s1`), since a module need not declare the former.
fn own(value: &str, names: &mut Vec<String>) -> String {
    let masked = masked(value);
    let mut text = String::new();
    let mut copied = 0;
    while let Some(start) = masked[copied..].find(is_name_char).map(|start| copied + start) {
        let end = masked[start..].find(|letter| !is_name_char(letter)).map_or(value.len(), |end| start + end);
        let word = &value[start..end];
        text += &value[copied..start];
        let is_field = masked[end..].trim_start().starts_with("|->");
        let is_truth = ["TRUE", "FALSE"].contains(&&*word.to_ascii_uppercase());
        if !is_field && !is_truth && !word.starts_with(|it: char| it.is_ascii_digit()) {
            text += "filmed_";
            if !names.iter().any(|name| name == word) {
                names.push(word.to_owned());
            }
        }
        text += &if is_truth { word.to_ascii_uppercase() } else { word.to_owned() };
        copied = end;
    }
    text + &value[copied..]
}

/// Returns the specification and the constants of the model's cfg, with one invariant: it breaks at the end of the counterexample.
fn replay_cfg(cfg: &str, names: &[String]) -> String {
    let mut text = String::new();
    let mut is_kept = true;
    for line in cfg.lines() {
        if line.starts_with(|letter: char| letter.is_ascii_uppercase()) {
            is_kept = line.starts_with("SPECIFICATION") || line.starts_with("CONSTANT");
        }
        if is_kept {
            text += &format!("{line}\n");
        }
    }
    let constants = names.iter().map(|name| format!("    filmed_{name} = {name}\n"));
    format!("{text}CONSTANTS\n{}INVARIANT FilmedGoesOn\n", constants.collect::<String>())
}

/// Adds the history variable to the model's module and to those that it extends.
fn with_history(
    modules: &BTreeMap<String, Module>,
    model: &str,
    cfg: &str,
    added: &Definitions,
) -> Option<Vec<(String, String)>> {
    let mut chain = vec![model];
    let mut to_read = vec![model];
    while let Some(module) = to_read.pop() {
        for next in modules.get(module)?.extends().filter(|name| modules.contains_key(*name)) {
            // A module that several others extend appears once, after all of them.
            chain.retain(|name| *name != next);
            chain.push(next);
            to_read.push(next);
        }
    }
    // Returns the module and the body of a definition.
    let find = |name: &str| {
        let name = name.rsplit('!').next().unwrap_or(name);
        let extended = chain.iter().map(|module| (*module, &modules[*module]));
        let others = modules.iter().map(|(name, module)| (&**name, module));
        extended.chain(others).find_map(|(of, it)| Some((of, &it.masked[it.definitions.get(name)?.clone()])))
    };
    let is_action = |name: &str| {
        let is_of_model = |of: &str| of.starts_with("MC");
        let is_bookkeeping = find(name)
            .is_some_and(|(of, body)| is_of_model(of) && !reaches(body, &find, &|of, _| !is_of_model(of), 0));
        !is_bookkeeping && reaches(name, &find, &|_, body| is_about_next(body), 0)
    };
    let chooses = |name: &str| find(name).is_some_and(|(_, body)| is_choice(name, body));
    // Find the definition of the form `Init /\ [][Next]_vars`. The cfg may name another one that is built on it.
    let mut spec = cfg.lines().find_map(|line| line.strip_prefix("SPECIFICATION "))?.trim();
    while !find(spec)?.1.contains("[][") {
        spec = calls(find(spec)?.1).map(|call| call.name).find(|name| name.ends_with("Spec"))?;
    }
    let mut edited = Vec::new();
    for (index, name) in chain.iter().enumerate() {
        let module = &modules[*name];
        let mut edits = Vec::new();
        for (definition, range) in &module.definitions {
            let start = range.start;
            let body = &module.masked[range.clone()];
            // `Init /\ [][Next]_vars` becomes `Init /\ FilmedFirst /\ [][(Next) /\ FilmedStep]_<<vars, filmedAction, filmedAt>>`.
            if definition == spec {
                let line = module.masked[..start].rfind('\n')? + 1;
                edits.push((line, added.text.clone()));
                let next = body.find("[][")?;
                edits.push((start + next, "FilmedFirst /\\ ".to_owned()));
                let close = next + body[next..].find("]_")?;
                let subscript = next + body[next..].find("]_")? + 2;
                edits.push((start + next + "[][".len(), "(".to_owned()));
                edits.push((start + close, ") /\\ FilmedStep".to_owned()));
                // The added variables belong in the subscript, too: TLC warns of variables that may change in a stuttering step.
                let end = body[subscript..]
                    .find(|letter| !is_name_char(letter))
                    .map_or(body.len(), |end| subscript + end);
                edits.push((start + subscript, "<<".to_owned()));
                edits.push((start + end, format!(", {ACTION}, filmedAt>>")));
            } else if is_choice(definition, body) {
                // Each call `Act(x)` becomes `(Act(x) /\ filmedAction' = <<"Act", x>>)`.
                for call in calls(body).filter(|call| is_action(call.name) && !chooses(call.name)) {
                    let arguments = &module.text[start + call.arguments.0..start + call.arguments.1];
                    let comma = if arguments.is_empty() { "" } else { ", " };
                    edits.push((start + call.start, "(".to_owned()));
                    let message = format!(" /\\ {ACTION}' = <<\"{}\"{comma}{arguments}>>)", call.name);
                    edits.push((start + call.end, message));
                }
            }
        }
        if index == chain.len() - 1 {
            // The variables are declared after the line with `EXTENDS`, and before all definitions that may use them.
            let head = module.masked.find("\nEXTENDS").map_or(0, |at| at + 1);
            let after = head + module.masked[head..].find('\n')?;
            let extends = match (head, module.extends().any(|name| name == "TLC")) {
                (0, _) => "\nEXTENDS Naturals, Sequences, TLC",
                (_, false) => ", Naturals, Sequences, TLC",
                _ => "",
            };
            let constants = added.names.iter().map(|name| format!("\nCONSTANT filmed_{name}"));
            let constants: String = constants.collect();
            edits.push((after, format!("{extends}{constants}\nVARIABLES {ACTION}, filmedAt")));
        }
        // Insert from the end, so that earlier offsets stay valid.
        edits.sort_by_key(|(index, _)| std::cmp::Reverse(*index));
        let mut text = module.text.clone();
        for (index, addition) in edits {
            text.insert_str(index, &addition);
        }
        edited.push(((*name).to_owned(), text));
    }
    Some(edited)
}

struct Module {
    text: String,
    /// The text with blanks for comments and the contents of strings. Its offsets equal those in `text`.
    masked: String,
    /// The byte range of each definition's body.
    definitions: BTreeMap<String, Range<usize>>,
}

impl Module {
    fn new(text: String) -> Module {
        let masked = masked(&text);
        let mut definitions: BTreeMap<_, Range<usize>> = BTreeMap::new();
        let mut open: Option<String> = None;
        let mut at = 0;
        for line in masked.split_inclusive('\n') {
            if line.starts_with(|letter: char| !letter.is_whitespace()) {
                if let Some(range) = open.take().and_then(|name| definitions.get_mut(&name)) {
                    range.end = at;
                }
                if let Some((head, _)) = line.split_once("==") {
                    let name = head.split('(').next().unwrap_or_default().trim();
                    if !name.is_empty() && name.chars().all(is_name_char) {
                        let start = at + head.len() + 2;
                        definitions.insert(name.to_owned(), start..masked.len());
                        open = Some(name.to_owned());
                    }
                }
            }
            at += line.len();
        }
        Module { text, masked, definitions }
    }

    fn extends(&self) -> impl Iterator<Item = &str> {
        let line = self.masked.lines().find_map(|line| line.strip_prefix("EXTENDS")).unwrap_or_default();
        line.split(',').map(str::trim)
    }
}

/// Replaces comments and the contents of strings with spaces, keeping all offsets.
fn masked(text: &str) -> String {
    let mut masked = String::with_capacity(text.len());
    let mut depth = 0;
    let mut is_line = false;
    let mut is_string = false;
    let mut rest = text;
    while let Some(letter) = rest.chars().next() {
        let two = rest.get(..2).unwrap_or_default();
        let mut width = letter.len_utf8();
        let was_out = depth == 0 && !is_line && !is_string;
        match (two, letter) {
            (_, '\n') => is_line = false,
            ("(*", _) if !is_line && !is_string => (depth, width) = (depth + 1, 2),
            ("*)", _) if depth > 0 => (depth, width) = (depth - 1, 2),
            ("\\*", _) if was_out => is_line = true,
            (_, '"') if depth == 0 && !is_line => is_string = !is_string,
            _ => {}
        }
        let is_out = depth == 0 && !is_line && !is_string;
        match letter {
            '\n' => masked.push('\n'),
            '"' if depth == 0 && !is_line => masked.push('"'),
            _ if was_out && is_out => masked.push_str(&rest[..width]),
            _ => masked.extend(std::iter::repeat_n(' ', width)),
        }
        rest = &rest[width..];
    }
    masked
}

/// A name with its arguments and its position.
struct Call<'a> {
    name: &'a str,
    start: usize,
    end: usize,
    arguments: (usize, usize),
}

const fn is_name_char(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// Returns all names of a text that may be definitions, the outer ones first. What stands within the arguments of a call is left out.
fn calls(text: &str) -> impl Iterator<Item = Call<'_>> {
    let mut at = 0;
    std::iter::from_fn(move || {
        loop {
            let start = at + text[at..].find(is_name_char)?;
            let is_in_name = |letter: char| is_name_char(letter) || letter == '!';
            let end = text[start..].find(|letter| !is_in_name(letter)).map_or(text.len(), |end| start + end);
            at = end;
            // Fields of records, and operators such as `\in`.
            if text[..start].ends_with(['.', '\\']) {
                continue;
            }
            let mut call = Call { name: &text[start..end], start, end, arguments: (end, end) };
            if text[end..].starts_with('(') {
                let mut depth = 0;
                let closes = |letter: char| {
                    depth += i32::from(letter == '(') - i32::from(letter == ')');
                    depth == 0
                };
                let close = end + text[end..].find(closes)?;
                call = Call { end: close + 1, arguments: (end + 1, close), ..call };
                at = close + 1;
            }
            return Some(call);
        }
    })
}

fn is_about_next(body: &str) -> bool {
    body.contains('\'') || body.contains("UNCHANGED")
}

/// Returns whether this definition only chooses among actions, and is none itself.
fn is_choice(name: &str, body: &str) -> bool {
    // The arms of a `CASE` are set apart by the sign for "always".
    let is_always = body.contains("[]") && !body.contains("CASE");
    let is_formula =
        is_always || ["<>", "WF_", "SF_"].iter().any(|sign| body.replace("<<>>", "").contains(sign));
    name.ends_with("Next")
        || !is_formula && name.starts_with("MC")
        || !is_formula && !is_about_next(body) && !body.contains("/\\") && body.contains("\\/")
}

/// Returns whether `is` holds for a definition that the text names, or for one that such a definition leads to.
fn reaches<'a>(
    text: &str,
    find: &dyn Fn(&str) -> Option<(&'a str, &'a str)>,
    is: &dyn Fn(&str, &str) -> bool,
    depth: usize,
) -> bool {
    // The limit ends the search in recursive definitions.
    depth < 6
        && calls(text).any(|call| {
            find(call.name).is_some_and(|(of, body)| is(of, body) || reaches(body, find, is, depth + 1))
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Covers each folder and each style of model: a choice in the model or in the algorithm, an instance, and a liveness property.
    #[test]
    #[ignore = "slow"]
    fn each_step_of_a_story_has_its_action() {
        let specs = SpecDir::unpack().expect("a folder for it");
        for (cfg, last) in [
            ("atomic-commit/MCTwoPhase.wit_blocking", "RMPrepare r3"),
            ("atomic-commit/MCPaxosCommit.wit_commits", "LearnCommit r1"),
            ("broadcast/MCBroadcast.wit_two_orders", "Deliver s2 [clock |-> (s1 :> 1), from |-> s1]"),
            ("chain-replication/MCCraq.wit_dirty_old", "TellVersion s2 s1"),
            ("paxos/MCMultiPaxos.wit_overruled", "Choose s2 1"),
            ("crdt/MCDeltaSet.bug_comes_back", "Change r2 {} {e}"),
            ("raft/MCRaftLeases.wit_successor", "FullBecomeLeader s3"),
            ("raft/MCRaft.wit_two_leaders", "BecomeLeader s2"),
            ("raft/MCRaftSnapshots.wit_snapshot_installed", "FullAdvanceCommitIndex s1 2 {}"),
        ] {
            let model = specs.model(cfg).expect("there is one");
            let outcome = Engine::TlaChecker.run(&specs, model).expect("a verdict");
            let Verdict::Violated(violation) = outcome.verdict else { panic!("{cfg} holds") };
            let mut states = violation.story;
            states.dedup_by(|next, before| next.state == before.state);
            let labels = recover_labels(&specs, Engine::TlaChecker, model, &states)
                .unwrap_or_else(|| panic!("{cfg} is not told"));
            assert_eq!(labels.len(), states.len() - 1, "{cfg}");
            let (name, arguments) = labels.last().expect("it has steps");
            let words = arguments.iter().fold(name.clone(), |all, argument| format!("{all} {argument}"));
            assert_eq!(words, last, "{cfg}");
        }
    }
}
