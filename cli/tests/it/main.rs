//! End-to-end tests of the binary: its output, files, exit codes and errors.
#![cfg_attr(not(target_os = "linux"), allow(unused_imports, reason = "some tests need Unix or Linux"))]
mod run;
mod faults;
mod terminal;
mod mapreduce;
#[cfg(all(feature = "algorithms", unix))]
mod maelstrom;
mod new;
#[cfg(feature = "algorithms")]
mod bad_input;
mod sweep;
mod verdicts;
#[cfg(feature = "algorithms")]
mod liveness;
#[cfg(feature = "algorithms")]
mod outages;
#[cfg(feature = "algorithms")]
mod large_values;
mod settings;
mod recordings;
mod measure;
mod printed_commands;
mod options;
mod lin;
mod lin_keys;
mod lin_logs;
mod lin_outcomes;
mod lin_jepsen;
mod histories;
mod consistency;
mod transactions;
mod check;
#[cfg(feature = "spec")]
mod conform;
#[cfg(feature = "spec")]
mod conform_all;
mod films;
#[cfg(feature = "algorithms")]
mod formal;
#[cfg(all(feature = "algorithms", unix))]
mod pages;
#[cfg(feature = "spec")]
mod spec;
#[cfg(feature = "spec")]
mod spec_verdicts;
#[cfg(feature = "spec")]
mod spec_mutate;
mod large_dynamo;
#[cfg(feature = "algorithms")]
mod learn;
mod lecture;
mod lecture_films;
mod chain;
mod raft;
mod default_runs;
mod stored;
#[cfg(all(feature = "algorithms", feature = "spec", feature = "nodes", unix))]
mod encodings;
mod otlp;
mod help;
mod man;
mod trace;
mod trace_logs;
#[cfg(windows)]
mod windows;
#[cfg(all(feature = "nodes", unix))]
mod nodes;
#[cfg(all(feature = "algorithms", feature = "spec", feature = "nodes", unix))]
mod readme;
#[cfg(all(feature = "algorithms", unix))]
mod tutorial;
#[cfg(all(feature = "algorithms", feature = "spec", unix))]
mod crate_pages;

use std::{
    fs,
    path::{Path, PathBuf},
    process::Output,
};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use synod_tests_child::{Program, portable};

/// Returns an empty folder of this test's own.
fn folder(test: &str) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(test);
    let _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).expect("a folder can be made");
    path
}

/// Prepares `synod` with these arguments in this folder. The line is split at spaces, except those in the
/// path of this crate.
fn program(folder: &Path, line: &str) -> Program {
    const CRATE: &str = env!("CARGO_MANIFEST_DIR");

    let mut program = Program::new(env!("CARGO_BIN_EXE_synod"));
    for word in line.replace(CRATE, "<crate>").split_whitespace() {
        program.arg(word.replace("<crate>", CRATE));
    }
    program.current_dir(folder);
    program
}

/// Runs `synod` with these arguments in this folder.
fn synod(folder: &Path, line: &str) -> Output {
    program(folder, line).output()
}

/// Runs `synod` until it says this, and ends it as `timeout` does: by two signals, one right after the other.
#[cfg(unix)]
fn interrupted(folder: &Path, line: &str, expected: &str) -> Output {
    let mut child = program(folder, line).start();
    assert!(child.says(expected), "{expected:?} is not in\n{}", child.log());
    child.signal(&["TERM", "INT"]);
    child.output()
}

/// Runs `synod`, and asserts its exit code.
#[track_caller]
fn exits(folder: &Path, line: &str, code: i32) -> Output {
    let output = synod(folder, line);
    assert_eq!(output.status.code(), Some(code), "{line}\n{}{}", stdout(&output), stderr(&output));
    output
}

/// Runs `synod`, asserts its exit code, and returns its stdout.
#[track_caller]
fn prints(folder: &Path, line: &str, code: i32) -> String {
    stdout(&exits(folder, line, code))
}

/// Runs `synod` with `--json`, and returns the document.
fn report(folder: &Path, line: &str) -> serde_json::Value {
    json_of(&synod(folder, &format!("{line} --json")))
}

/// Runs `synod`, asserts its exit code, and returns its stdout followed by its stderr.
#[track_caller]
fn output_of(folder: &Path, line: &str, code: i32) -> String {
    let output = exits(folder, line, code);
    stdout(&output) + &stderr(&output)
}

/// Runs `synod`, asserts its exit code, and returns its stderr.
#[track_caller]
fn stderr_of(folder: &Path, line: &str, code: i32) -> String {
    stderr(&exits(folder, line, code))
}

/// Runs `synod`, asserts that it reports a usage error and no result, and returns its stderr.
#[track_caller]
fn usage_error(folder: &Path, line: &str) -> String {
    let output = exits(folder, line, 2);
    assert!(output.stdout.is_empty(), "{line}: {output:?}");
    stderr(&output)
}

/// Runs each line, asserts that it is a usage error with no result, and returns a [`transcript`].
#[track_caller]
fn usage_errors(folder: &Path, lines: &[&str]) -> String {
    lines.iter().map(|line| transcript(line, &usage_error(folder, line))).collect()
}

/// Returns a command line and its output for a snapshot. It leaves out empty lines, and the reminders that
/// clap adds to each error.
fn transcript(line: &str, output: &str) -> String {
    let is_reminder = |line: &str| line.starts_with("Usage: ") || line.starts_with("For more information");
    let output = output.lines().filter(|line| !line.is_empty() && !is_reminder(line));
    output.fold(format!("$ {line}\n"), |text, line| text + line + "\n")
}

/// Replaces each number by `#`. Use it for counts and offsets that change with the simulator or the machine.
fn without_numbers(text: &str) -> String {
    let is_digit = |letter: char| letter.is_ascii_digit();
    let masked = text.split(' ').map(|word| match (word.find(is_digit), word.rfind(is_digit)) {
        (Some(first), Some(last)) if ["", "("].contains(&&word[..first]) => {
            format!("{}#{}", &word[..first], &word[last + 1..])
        }
        _ => word.to_owned(),
    });
    masked.collect::<Vec<_>>().join(" ")
}

/// Asserts a part of [`output_of`]. Use this and the next one only where the output varies, and a snapshot
/// elsewhere.
#[track_caller]
fn says(folder: &Path, line: &str, code: i32, expected: &str) {
    has(&output_of(folder, line, code), expected);
}

/// Asserts a part of [`stderr_of`].
#[track_caller]
fn fails(folder: &Path, line: &str, code: i32, expected: &str) {
    has(&stderr_of(folder, line, code), expected);
}

#[track_caller]
fn has(text: &str, expected: &str) {
    assert!(text.contains(expected), "{expected:?} is not in\n{text}");
}

#[track_caller]
fn has_all(text: &str, expected: &[&str]) {
    for part in expected {
        has(text, part);
    }
}

fn write_file(folder: &Path, name: impl AsRef<Path>, contents: impl AsRef<[u8]>) {
    fs::write(folder.join(name), contents).expect("a file can be written");
}

#[track_caller]
fn read_file(folder: &Path, name: impl AsRef<Path>) -> String {
    fs::read_to_string(folder.join(name)).expect("the file is there")
}

/// Returns the names of a folder's files, sorted. A folder that does not exist has none.
fn names_in(folder: &Path) -> Vec<String> {
    let files = fs::read_dir(folder).into_iter().flatten().map(|file| file.expect("it can be listed"));
    let mut names: Vec<_> = files.map(|file| file.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    names
}

/// Returns a path relative to this crate.
fn own(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("it is made");
    for entry in fs::read_dir(from).expect("it is there").flatten() {
        match entry.path().is_dir() {
            // A running node may rename such a file at any moment.
            _ if entry.path().extension().is_some_and(|it| it == "new") => {}
            true => copy(&entry.path(), &to.join(entry.file_name())),
            false => drop(fs::copy(entry.path(), to.join(entry.file_name())).expect("it is copied")),
        }
    }
}

fn gunzipped(file: &Path) -> Vec<u8> {
    let mut bytes = Vec::new();
    let file = fs::File::open(file).expect("it is there");
    std::io::copy(&mut flate2::read::GzDecoder::new(file), &mut bytes).expect("it is gzip");
    bytes
}

/// Returns the data of a timeline, as `core/film/src/document.rs` describes it. The page has it as gzip in Base64.
fn film_data(page: &str) -> String {
    let data = page.split_once("id=\"data\">").and_then(|(_, rest)| rest.split_once('<'));
    let bytes = BASE64_STANDARD.decode(data.expect("the page has data").0).expect("it is Base64");
    std::io::read_to_string(flate2::read::GzDecoder::new(&bytes[..])).expect("it is gzip")
}

/// Parses stdout as one JSON document.
fn json_of(output: &Output) -> serde_json::Value {
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

fn stdout(output: &Output) -> String {
    portable(str::from_utf8(&output.stdout).expect("it prints text"))
}

fn stderr(output: &Output) -> String {
    portable(str::from_utf8(&output.stderr).expect("it prints text"))
}

/// Returns the command that makes a run again, as it was printed, without its first word.
fn again(text: &str) -> &str {
    let command = text.lines().find_map(|line| line.strip_prefix("again        synod "));
    command.unwrap_or_else(|| panic!("no command is printed:\n{text}"))
}

/// A run that is over soon.
const SHORT: &str = "run raft --seed 7 --ops 150 --sim-time 4s";
