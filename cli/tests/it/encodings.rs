//! Every command reads a user's text file in the same encodings, and refuses other bytes in the same words.
use std::{fs::File, path::Path};

use crate::{folder, has_all, own, program, read_file, stderr, stdout, write_file};

const SPEC: &str = "---- MODULE M ----\nVARIABLE x\nInit == x = 0\nOn == x' = 1\nNext == On\n====\n";
const LOG: &str = "{\"action\": \"On\", \"text\": \"é🔒\"}\n{\"action\": \"On\"}\n";
const CLUSTER: &str = "name = 'É'\n[[node]]\nid = 1\naddress = '127.0.0.1:1'\n";
const PLAN: &str =
    "{\"schema\": \"synod.plan/2\",\n\"workload\": \"broadcast\", \"end\": 100, \"items\": []}\n";

/// Writes the files that the commands read, in UTF-8.
fn write_files(dir: &Path) {
    for (name, source) in [
        ("replay", "tests/stored/3pc-seed-2.replay.jsonl"),
        ("trace", "tests/stored/2pc.trace.jsonl"),
        ("history", "tests/stored/raft.history.jsonl"),
        ("report", "tests/stored/3pc.sweep.json"),
        ("lesson.toml", "tests/stored/0.1.3/lesson.toml"),
        ("net.pnml", "../subjects/concurrency/nets/models/mutex.pnml"),
    ] {
        write_file(dir, name, read_file(&own(""), source));
    }
    for (name, text) in [
        ("scenario.toml", "name = \"é🔒\"\n[config]\nsafety = \"1s\"\n"),
        ("clocks", "zoë {\"zoë\":1}\nstarts\n"),
        ("M.tla", SPEC),
        ("M.cfg", "INIT Init\nNEXT Next\n"),
        ("log", LOG),
        ("model.pi", "agent A = 'a<b>.0\n\n"),
        ("cluster.toml", CLUSTER),
        ("plan", PLAN),
        ("names", "a\na\n"),
    ] {
        write_file(dir, name, text);
    }
}

/// Each case has a command, the file that is saved in each encoding and is also the standard input, the exit
/// code, and a part of the output that shows that the contents were understood.
const CASES: &[(&str, &str, i32, &str)] = &[
    ("run 2pc --seed 1 --ops 5 --files none --scenario scenario.toml", "scenario.toml", 0, "é🔒"),
    ("replay replay", "replay", 1, "AC1 Agreement violated"),
    ("shrink replay", "replay", 1, "AC1 Agreement violated"),
    ("play replay --step 999", "replay", 2, "the last step of this run is 14"),
    ("shrink trace", "trace", 0, "nothing is violated"),
    ("trace trace", "trace", 0, "boots"),
    ("trace -", "trace", 0, "boots"),
    ("trace clocks", "clocks", 0, "zoë"),
    ("trace -", "clocks", 0, "zoë"),
    ("conform trace", "trace", 0, "accepted"),
    ("net --replay trace", "trace", 0, "every event fires"),
    ("lin history", "history", 0, "22 operations"),
    ("lin -", "history", 0, "22 operations"),
    ("sweep --merge report", "report", 1, "3 of 300"),
    ("learn --check lesson.toml", "lesson.toml", 0, "✓ lesson"),
    ("spec M.tla", "M.tla", 0, "2 distinct states"),
    ("spec M.tla", "M.cfg", 0, "2 distinct states"),
    ("conform --spec M.tla log", "M.tla", 0, "with 2 steps"),
    ("conform --spec M.tla log", "M.cfg", 0, "with 2 steps"),
    ("conform --spec M.tla log", "log", 0, "with 2 steps"),
    ("conform --spec M.tla -", "log", 0, "with 2 steps"),
    ("net net.pnml", "net.pnml", 0, "8 markings"),
    ("pi model.pi", "model.pi", 0, "2 states, 1 transition"),
    ("certs --config cluster.toml", "cluster.toml", 2, "the name is part of certificates"),
    ("maelstrom test -w echo --bin sh --replay plan", "plan", 254, "broadcast"),
    ("maelstrom test -w echo --bin sh --nodes-file names", "names", 254, "`a` cannot name a node"),
];

#[test]
#[ignore = "slow"]
fn a_mark_selects_utf_8_or_utf_16_and_invalid_bytes_are_refused() {
    let dir = folder("encodings");
    write_files(&dir);
    for &(line, file, code, expected) in CASES {
        let run = |bytes: &[u8], encoding: &str, code: i32, parts: &[&str]| {
            write_file(&dir, file, bytes);
            let output = program(&dir, line).stdin(File::open(dir.join(file)).expect("it is there")).output();
            let text = stdout(&output) + &stderr(&output);
            assert_eq!(output.status.code(), Some(code), "{line}, with {file} in {encoding}\n{text}");
            has_all(&text, parts);
        };
        let text = read_file(&dir, file);
        let marked = format!("\u{feff}{text}");
        let utf16 = |unit: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(unit).collect::<Vec<_>>();

        run(marked.as_bytes(), "UTF-8 with a mark", code, &[expected]);
        run(&utf16(u16::to_le_bytes), "UTF-16LE", code, &[expected]);
        run(&utf16(u16::to_be_bytes), "UTF-16BE", code, &[expected]);

        // A stream has begun when it comes to the second line.
        let (first, rest) = text.split_once('\n').expect("it has lines");
        let latin_1 = [first.as_bytes(), b"\n\xE9", rest.as_bytes()].concat();
        let name = if line.ends_with(" -") { "" } else { file };
        let usage_error = if line.starts_with("maelstrom") { 254 } else { 2 };
        run(&latin_1, "Latin-1", usage_error, &[name, "invalid UTF-8; save the file as UTF-8"]);

        run(text.as_bytes(), "UTF-8", code, &[expected]);
    }
}
