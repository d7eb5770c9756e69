//! The tests of `synod-teaching`. Those in `grading` build submissions, and are slow.
use std::{
    fs,
    io::{Cursor, Write},
    path::{Path, PathBuf},
    process::Output,
    time::Duration,
};

use synod_tests_child::{Program, portable};

mod labs;
mod open_labs;
mod rules;
mod commands;
mod moved;
mod export;
mod formats;
mod hand_ins;
mod gradebook;
#[cfg(target_os = "linux")]
mod grading;

/// Returns an empty folder for one test.
fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("teaching").join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).expect("the target folder can be written");
    folder
}

type Files<'a> = &'a [(&'a str, &'a [u8])];

fn zip(files: Files<'_>) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        archive.start_file(name, zip::write::SimpleFileOptions::DEFAULT).unwrap();
        archive.write_all(content).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

/// Prepares `cargo lab` with these arguments in this folder.
fn command(dir: &Path, line: &str) -> Program {
    let mut command = Program::new(env!("CARGO_BIN_EXE_cargo-lab"));
    command.args(line.split(' ')).current_dir(dir);
    command
}

/// Returns the exit code, stdout and stderr of a command, which may compile a lab from cold.
fn run_to_end(command: &mut Program) -> (Option<i32>, String, String) {
    let Output { status, stdout, stderr } = command.limit(Duration::from_secs(1_800)).output();
    let text = |bytes| portable(&String::from_utf8(bytes).expect("it prints text"));
    (status.code(), text(stdout), text(stderr))
}

/// Runs `cargo lab`, and returns its exit code, stdout and stderr.
fn lab(dir: &Path, line: &str) -> (Option<i32>, String, String) {
    run_to_end(&mut command(dir, line))
}
