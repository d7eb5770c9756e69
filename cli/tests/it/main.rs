//! The binary from outside: what it prints, writes and returns, and what it says of nonsense.
mod run;
mod terminal;
mod mapreduce;
mod new;
#[cfg(feature = "algorithms")]
mod nonsense;
mod sweep;
mod typed;
mod said;
mod lin;
mod histories;
mod consistency;
mod transactions;
mod check;
#[cfg(feature = "spec")]
mod conform;
mod films;
#[cfg(feature = "spec")]
mod spec;
mod large_dynamo;
mod lecture;
mod lecture_films;
mod chain;
mod raft;
mod stories;
mod compat;
mod otlp;
mod man;
mod trace;
#[cfg(all(feature = "nodes", unix))]
mod nodes;

use std::{
    fs,
    io::{BufRead, BufReader, Read},
    path::PathBuf,
    process::{Command, Output, Stdio},
};

/// An empty folder of this test's own.
fn folder(test: &str) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(test);
    let _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).expect("a folder can be made");
    path
}

/// Runs `synod` with these words, in that folder.
fn synod(folder: &PathBuf, line: &str) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_synod"));
    command.args(line.split_whitespace()).current_dir(folder).env_remove("NO_COLOR");
    command.output().expect("synod starts")
}

/// Runs it until it says this, and ends it as `timeout` does: by two signals, one right after the other.
fn interrupted(folder: &PathBuf, line: &str, said: &str) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_synod"));
    command.args(line.split_whitespace()).current_dir(folder);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("synod starts");
    let mut chatter = BufReader::new(child.stderr.take().expect("a pipe"));
    let mut text = String::new();
    while !text.contains(said) {
        assert!(chatter.read_line(&mut text).expect("text") > 0, "{said:?} is not in\n{text}");
    }
    let signals = format!("kill -TERM {0}; kill -INT {0}", child.id());
    Command::new("sh").args(["-c", &signals]).status().expect("there is a shell");
    chatter.read_to_string(&mut text).expect("text");
    Output { stderr: text.into_bytes(), ..child.wait_with_output().expect("it ends") }
}

fn stdout(output: &Output) -> String {
    String::from_utf8(output.stdout.clone()).expect("it prints text")
}

fn stderr(output: &Output) -> String {
    String::from_utf8(output.stderr.clone()).expect("it prints text")
}

/// The command that makes a run again, as it was printed, without its first word.
fn again(text: &str) -> &str {
    let command = text.lines().find_map(|line| line.strip_prefix("again        synod "));
    command.unwrap_or_else(|| panic!("no command is printed:\n{text}"))
}

/// A run that is over soon.
const SHORT: &str = "run raft --seed 7 --ops 150 --sim-time 4s";
