//! On Windows, the program expands wildcards itself, and `cmd` runs the commands that it prints.
use std::{fs, path::Path};

use synod_tests_child::Program;

use crate::{SHORT, exits, fails, folder, has_all, own, prints, program, read_file, write_file};

#[test]
fn wildcards_are_expanded_in_file_arguments() {
    let dir = folder("wildcards");
    for out in ["run[1]", "run[2]"] {
        exits(&dir, &format!("{SHORT} --out {out}"), 0);
    }

    has_all(&prints(&dir, r"lin RUN*\history.json?", 0), &["run[1]", "run[2]"]);
    exits(&dir, r"trace run[1]\t?ace.jsonl", 0);
    fails(&dir, "lin none*.jsonl", 2, "no file matches none*.jsonl");
}

#[test]
#[cfg(feature = "algorithms")]
fn other_arguments_keep_their_wildcards() {
    let dir = folder("wildcards-kept");
    write_file(&dir, "a.txt", "a.txt\n*.txt here\n");
    write_file(&dir, "b.txt", "*.txt there\n");

    exits(&dir, "mapreduce grep --pattern *.txt *.txt --out out", 0);
    assert_eq!(read_file(&dir, "out/part-00000"), "*.txt here\n*.txt there\n");
}

#[test]
fn cmd_repeats_a_run_from_its_printed_command() {
    let dir = folder("cmd");
    let scenario = "Ann's hunt & chase (1).toml";
    fs::copy(own("../scenarios/leader-hunt.toml"), dir.join(scenario)).expect("the scenario is there");
    let first = program(&dir, SHORT).args(["--out", "first", "--scenario", scenario]).output();
    let printed = String::from_utf8_lossy(&first.stdout);

    write_file(&dir, "again.cmd", format!("synod {} --out second\r\n", crate::again(&printed)));
    let programs = Path::new(env!("CARGO_BIN_EXE_synod")).parent().expect("the program is in a folder");
    let path = format!("{};{}", programs.display(), std::env::var("PATH").unwrap_or_default());
    let second = Program::new("cmd").args(["/c", "again.cmd"]).env("PATH", path).current_dir(&dir).output();

    assert!(dir.join("second").exists(), "{second:?}");
    assert!(read_file(&dir, "first/trace.jsonl") == read_file(&dir, "second/trace.jsonl"));
}
