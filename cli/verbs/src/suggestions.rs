//! Suggests the right command when the subcommand is missing, or gets the arguments of another one.
use std::{
    fs::{self, File},
    io::{BufRead, BufReader, Read},
    path::{Path, PathBuf},
};

use clap::{
    Command, CommandFactory,
    error::{ContextKind, ContextValue, ErrorKind},
};
use serde_json::Value;
use synod_lab_core::{
    Entry,
    commands::{program, shell_quote},
};

use crate::{algorithms, args::Cli};

/// A program has these subcommands only with the feature `nodes`.
const VERBS_OF_NODES: [&str; 8] = ["node", "cluster", "kv", "call", "admin", "torture", "certs", "merge"];

/// Explains what is wrong with these arguments and what to type instead, where clap would only report an
/// unknown argument.
pub(crate) fn instead(words: &[String]) -> Option<String> {
    if cfg!(not(unix)) && words.first().is_some_and(|word| word == "torture") {
        return Some("`torture` needs the signals of Unix; run it in WSL".to_owned());
    }

    let (verb, rest) = words.split_first()?;
    if verb.starts_with('-') || verb == "help" {
        return None;
    }
    if Cli::command().find_subcommand(verb).is_none() {
        if VERBS_OF_NODES.contains(&verb.as_str()) {
            return Some(format!(
                "`{verb}` needs a build with real nodes: in a checkout, `cargo run -- {verb} …`; in a project of your own, \
                 `cargo run --features program,synod/nodes -- {verb} …`"
            ));
        }
        if algorithms::find(verb).is_some() {
            let meant = command("run", words);
            return Some(format!("{verb} is an algorithm, not a command; did you mean `{meant}`?"));
        }
        if let Some(meant) = with_file(verb) {
            return Some(format!("{verb} is a file, not a command; did you mean `{meant}`?"));
        }
        let algorithm = misspelt_algorithm(verb)?;
        let meant = format!("{} run {algorithm}", program());
        return Some(format!("there is no command {verb}; did you mean `{meant}`?"));
    }

    if verb == "check" {
        match value_of("--engine", rest) {
            Some("stateright") => return Some("stateright's checker is `--engine dfs`".into()),
            Some("tlc") => {
                let meant = format!("{} spec NAME --engine tlc", program());
                return Some(format!(
                    "`check` explores the Rust code, and TLC checks a TLA+ spec: `{meant}`"
                ));
            }
            _ => {}
        }
    }

    let Some(operand) = rest.first().filter(|word| !word.starts_with('-')) else {
        let takes_algorithm = ["run", "sweep", "check", "measure"].contains(&verb.as_str());
        return if rest.is_empty() && takes_algorithm { without_algorithm(verb, rest) } else { None };
    };
    let path = Path::new(operand);
    match verb.as_str() {
        "run" | "sweep" | "check" | "measure" | "cluster" | "node" | "torture"
            if algorithms::is_left_out(operand) =>
        {
            Some(format!(
                "this build leaves {operand} out; `cargo run -- {verb} {operand}` builds every algorithm"
            ))
        }
        "replay" | "shrink" | "lin" if algorithms::find(operand).is_some() && !path.exists() => {
            let meant = command("run", rest);
            let does = if meant.contains("--seed") { "runs a seed again" } else { "simulates a run" };
            Some(format!("`{verb}` takes a file, and {operand} is an algorithm; `{meant}` {does}"))
        }
        "spec" if rest.get(1).is_some_and(|word| word.ends_with(".cfg") && !word.starts_with('-')) => {
            let mut meant = rest.to_vec();
            meant.insert(1, "--cfg".into());
            Some(format!("a cfg needs its option; did you mean `{}`?", command(verb, &meant)))
        }
        // In a checkout, `raft` is both an algorithm and a folder.
        "conform" if algorithms::find(operand).is_some() => None,
        "replay" | "shrink" | "lin" | "conform" | "trace" if path.is_dir() => Some(in_folder(verb, path)),
        "lin" if kind(path) == Some(Kind::Trace) => Some(history_of(path)),
        "run" | "sweep" | "check" if algorithms::find(operand).is_none() && path.is_file() => {
            let what = format!("`{verb}` takes an algorithm, and {operand} is a file");
            Some(match with_file(operand) {
                Some(meant) => format!("{what}; did you mean `{meant}`?"),
                None => format!("{what}; if it is a history, use `{}`", command("lin", &rest[..1])),
            })
        }
        "run" | "sweep" | "check" if algorithms::find(operand).is_none() && is_in_this_project(operand) => {
            Some(format!(
                "{operand} is in your project, and not in this program: `cargo run --features program -- {verb} {operand}`"
            ))
        }
        _ => None,
    }
}

/// Says whether the current folder is a project of `synod new` with this name, which its algorithm has too.
fn is_in_this_project(name: &str) -> bool {
    let manifest = fs::read_to_string("Cargo.toml").unwrap_or_default();
    manifest.contains(&format!("\nname = {name:?}")) && manifest.contains("\nprogram = ")
}

/// Returns the algorithm that this word resembles, unless it is closer to a subcommand.
fn misspelt_algorithm(word: &str) -> Option<&'static str> {
    let cli = Cli::command();
    let algorithms = algorithms::all().iter().map(|entry| entry.name());
    let verbs = cli.get_subcommands().map(Command::get_name);
    let meant = nearest(word, algorithms.chain(verbs))?;
    algorithms::find(meant).map(Entry::name)
}

/// Formats a command line.
fn command(verb: &str, words: &[String]) -> String {
    let words: Vec<_> = words.iter().map(|text| shell_quote(text)).collect();
    format!("{} {verb} {}", program(), words.join(" "))
}

/// Asks for an algorithm of those that the subcommand takes.
fn without_algorithm(verb: &str, flags: &[String]) -> Option<String> {
    let cli = Cli::command();
    let mut arguments = cli.find_subcommand(verb)?.get_positionals();
    let algorithm = arguments.find(|argument| argument.get_id() == "algorithm")?;
    let names = algorithm.get_possible_values();
    let names: Vec<&str> = names.iter().map(|name| name.get_name()).collect();
    let words: Vec<String> =
        [(*names.first()?).to_owned()].into_iter().chain(flags.iter().cloned()).collect();
    Some(format!("which algorithm? `{}`, or another: {}", command(verb, &words), names.join(", ")))
}

/// Replaces an error of clap about a missing algorithm with a question that lists the algorithms.
pub(crate) fn instead_of(error: &clap::Error, words: &[String]) -> Option<String> {
    let (verb, flags) = words.split_first()?;
    let Some(ContextValue::Strings(missing)) = error.get(ContextKind::InvalidArg) else { return None };
    let lacks_algorithm = error.kind() == ErrorKind::MissingRequiredArgument && missing == &["<ALGORITHM>"];
    lacks_algorithm.then(|| without_algorithm(verb, flags)).flatten()
}

/// Pairs flags of other tools with the flags that stand for them here. Of several, the first one that the
/// subcommand has is suggested.
const OTHER_NAMES: [(&[&str], &[&str]); 7] = [
    (&["--duration", "--time", "--timeout", "--length"], &["--sim-time", "--timeout"]),
    (&["--runs", "--count", "--iterations"], &["--seeds"]),
    (&["--operations", "--calls", "--requests"], &["--ops"]),
    (&["--servers", "--replicas", "--size"], &["--nodes"]),
    (&["--threads", "--jobs", "--cores", "--parallel"], &["--jobs", "--threads"]),
    (&["--output", "--dir", "--folder"], &["--out"]),
    (&["--config", "--knob", "--option"], &["--set"]),
];

/// Improves clap's suggestion for an unknown flag.
pub(crate) fn name_the_flag(error: &mut clap::Error, words: &[String]) {
    let (ErrorKind::UnknownArgument, Some(ContextValue::String(flag))) =
        (error.kind(), error.get(ContextKind::InvalidArg).cloned())
    else {
        return;
    };

    // Clap advises to pass the unknown flag as a value, behind `--`. No subcommand takes such a value, so
    // this advice is removed.
    if let Some(ContextValue::StyledStrs(mut tips)) = error.remove(ContextKind::Suggested) {
        tips.retain(|tip| !tip.to_string().contains("as a value"));
        if !tips.is_empty() {
            error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips));
        }
    }

    // Another name of a flag is a better guess than a flag that is spelt like it.
    let near = match (
        words.first().and_then(|verb| by_another_name(verb, &flag)),
        error.get(ContextKind::SuggestedArg),
    ) {
        (None, Some(ContextValue::String(near))) => Some(near.clone()),
        (meant, _) => meant,
    };
    let meant = match near.as_deref() {
        // Ranges end before their second number, and a single number is how many seeds there are.
        Some("--seeds") if flag == "--seed" => value_of(&flag, words)
            .and_then(|seed| seed.parse::<u64>().ok())
            .and_then(|seed| Some(format!("--seeds {seed}..{}", seed.checked_add(1)?)))
            .or(near),
        _ => near,
    };
    if let Some(meant) = meant {
        error.insert(ContextKind::SuggestedArg, ContextValue::String(meant));
    }
}

fn by_another_name(verb: &str, flag: &str) -> Option<String> {
    let cli = Cli::command();
    let known: Vec<String> = cli
        .find_subcommand(verb)?
        .get_arguments()
        .filter_map(|argument| Some(format!("--{}", argument.get_long()?)))
        .collect();
    let (_, meant) = OTHER_NAMES.iter().find(|(names, _)| names.contains(&flag))?;
    meant.iter().find(|name| known.iter().any(|known| known == *name)).map(|name| (*name).to_owned())
}

/// Returns the value that follows a flag: `--seed 7` or `--seed=7`.
fn value_of<'a>(flag: &str, words: &'a [String]) -> Option<&'a str> {
    let mut words = words.iter().skip_while(|word| word.split('=').next() != Some(flag));
    match words.next()?.split_once('=') {
        Some((_, value)) => Some(value),
        None => words.next().map(String::as_str),
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Trace,
    Counterexample,
    History,
    Scenario,
    Spec,
}

/// Recognises a file of this program by its first line.
fn kind(path: &Path) -> Option<Kind> {
    /// No file of this program has a first line as long as this.
    const MAX_LINE_BYTES: u64 = 1 << 20;
    if path.extension().is_some_and(|ending| ending == "toml") {
        return path.is_file().then_some(Kind::Scenario);
    }
    if path.extension().is_some_and(|ending| ending == "tla") {
        return path.is_file().then_some(Kind::Spec);
    }
    // A pipe can be read only once, and the subcommand still has to read it.
    if !path.is_file() {
        return None;
    }
    let mut first = Vec::new();
    let start = BufReader::new(File::open(path).ok()?.take(MAX_LINE_BYTES));
    synod_cli_encoding::Reader::new(start).read_until(b'\n', &mut first).ok()?;
    let first: Value = serde_json::from_slice(&first).ok()?;
    match first["schema"].as_str() {
        Some(schema) if schema.starts_with("synod.trace/") => Some(Kind::Trace),
        Some(schema) if schema.starts_with("synod.replay/") => Some(Kind::Counterexample),
        Some(_) => None,
        None => first.get("call").map(|_| Kind::History),
    }
}

/// Returns the command that does something with this file.
fn with_file(file: &str) -> Option<String> {
    let verb = match kind(Path::new(file))? {
        Kind::Trace => "shrink",
        Kind::Counterexample => "replay",
        Kind::History => "lin",
        Kind::Spec => "spec",
        Kind::Scenario => {
            let algorithm = algorithms::all().first()?.name();
            return Some(format!("{} run {algorithm} --scenario {}", program(), shell_quote(file)));
        }
    };
    Some(command(verb, &[file.to_owned()]))
}

/// A trace lies beside the history of the same run.
fn history_of(trace: &Path) -> String {
    let history = trace.with_file_name("history.jsonl");
    let what = format!("{} is a trace, with every step of a run", trace.display());
    if history.is_file() {
        format!("{what}; the client history is next to it: `{}`", command("lin", &[text(&history)]))
    } else {
        format!("{what}; `lin` takes a client history, the history.jsonl of the same run")
    }
}

/// Suggests a file when the user named its folder.
pub(crate) fn in_folder(verb: &str, folder: &Path) -> String {
    let what = format!("{} is a folder", folder.display());
    let fits = |path: &Path| {
        matches!(
            (verb, kind(path)),
            ("replay", Some(Kind::Counterexample))
                | ("shrink", Some(Kind::Counterexample | Kind::Trace))
                | ("lin", Some(Kind::History))
                | ("conform" | "trace", Some(Kind::Trace))
        )
    };

    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut files: Vec<PathBuf> = files.map(|file| file.path()).collect();
    files.sort();
    if let Some(file) = files.iter().find(|file| fits(file)) {
        return format!("{what}; did you mean a file in it? `{}`", command(verb, &[text(file)]));
    }
    // A run that failed can be replayed when it has been shrunk.
    match files.iter().find(|file| verb == "replay" && kind(file) == Some(Kind::Trace)) {
        Some(trace) => format!(
            "{what} with a recorded run; `{}` writes what `replay` reads, if the run failed",
            command("shrink", &[text(trace)])
        ),
        // These two also read other programs' files, which `kind` does not recognise.
        None if ["trace", "lin"].contains(&verb) && !files.is_empty() => {
            let contents = if verb == "lin" { "histories" } else { "a program's logs" };
            format!(
                "{what}; if it has {contents}, name them: `{}/*`",
                command(verb, &[text(folder.components().as_path())])
            )
        }
        None => format!("{what}, and no file in it is one that `{verb}` reads"),
    }
}

fn text(path: &Path) -> String {
    path.display().to_string()
}

/// Finds the name that is most like a misspelt word, if one is like it at all.
pub(crate) fn nearest<'a>(word: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let near = names.into_iter().map(|name| (strsim::levenshtein(word, name), name));
    let (distance, name) = near.min()?;
    (distance <= 1 + word.len() / 4).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelt_word_is_like_one_that_there_is() {
        let parts = ["crashes", "drops", "duplicates", "timers"];
        for (word, meant) in
            [("crash", Some("crashes")), ("drop", Some("drops")), ("timer", Some("timers")), ("x", None)]
        {
            assert_eq!(nearest(word, parts), meant, "{word}");
        }
    }
}
