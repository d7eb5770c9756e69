//! Small histories in the formats that users bring, each with its expected verdict. The files explain their
//! names.
//!
//! `synod lin` exits with 0 if the history is consistent, 1 if it is not, 2 if the input is invalid or
//! ambiguous, and 3 without a verdict, as when no response could have been wrong.
use std::{fs, io::Write, path::Path};

use flate2::{Compression, write::GzEncoder};
use insta::assert_snapshot;

use crate::{exits, folder, names_in, read_file, stderr, stdout, synod, write_file};

/// Each case has a file of `tests/histories` with flags, and the exit code.
const CASES: [(&str, i32); 96] = [
    // The initial balances of a bank are inferred, or given by a flag.
    ("bank-first-account-has-all.edn", 0),
    ("bank-first-account-has-all.edn --initial {0,100,1,0}", 0),
    ("bank-first-account-has-all.edn --initial {0,50,1,50}", 1),
    ("bank-first-account-has-all.edn --initial {0,50}", 2),
    ("bank-first-account-has-all.edn --initial lots", 2),
    ("bank-accounts-from-1.edn", 3),
    ("bank-account-opened-later.edn", 0),
    ("bank-fail-has-a-value.edn", 3),
    ("kv-nil-for-absent.edn", 0),
    ("processes-by-name.edn", 1),
    ("processes-by-string.edn", 1),
    // A recorder that failed must not pass for a good store.
    ("empty.edn", 3),
    ("only-nemesis.edn", 3),
    ("blank.jsonl", 3),
    ("only-timeouts.edn", 3),
    // The order of the events.
    ("merged-hides.edn", 1),
    ("merged-by-time.edn", 1),
    ("in-doubt.edn", 2),
    ("value-at-completion.edn", 0),
    ("value-changed-at-completion.edn", 0),
    ("goes-on-after-info.edn", 0),
    // Transactions.
    ("elle-d5.edn --consistency read-uncommitted", 0),
    ("elle-d5.edn", 1),
    ("elle-d5-fail.edn --consistency read-uncommitted", 0),
    ("jepsen-append-doc.edn", 1),
    ("elle-cli-30.edn", 1),
    ("elle-cli-30.edn --consistency snapshot-isolation", 0),
    ("txn-in-a-list.edn", 3),
    ("registers.edn", 0),
    ("registers-write-skew.edn", 1),
    ("registers-write-skew.edn --consistency snapshot-isolation", 0),
    ("registers.jsonl", 0),
    ("multi-register.edn", 0),
    ("multi-register-torn.edn", 1),
    // Inference of the data type and of the objects.
    ("reads-only.edn", 1),
    ("reads-only.jsonl", 2),
    ("reads-only.jsonl --model counter", 1),
    ("starts-at-0.edn", 1),
    ("starts-at-0.edn --initial 0", 0),
    ("independent-keyword-keys.edn", 0),
    ("independent-reads-only.edn", 3),
    ("etcd-versioned.edn", 0),
    ("error-mentions-txn.edn", 0),
    ("set-add-read.edn", 0),
    ("set-lost.edn", 1),
    ("counter.edn", 0),
    ("counter-lost.edn", 1),
    ("lock-holds.edn", 0),
    ("lock-held-twice.edn", 1),
    ("lock-reentrant.edn", 1),
    ("lock-reentrant.edn --model reentrant-lock", 0),
    ("lock-reentrant-stolen.edn --model reentrant-lock", 1),
    ("lock-fenced.edn", 0),
    ("lock-fence-goes-back.edn", 1),
    ("locks.jsonl", 0),
    // The results of increments, and the initial values of counters.
    ("incr-answers.csv", 1),
    ("incr-answers.edn", 1),
    ("incr-answers.csv --initial 7", 1),
    // Which answer is wrong, and why.
    ("first-violation.csv", 1),
    ("blames-the-append.jsonl", 1),
    ("read-of-a-failed-write.edn", 1),
    ("set-lost-element-3000.edn.gz --memory 100MB", 1),
    ("unwritten-value-3000.jsonl.gz", 1),
    // One thing in several spellings.
    ("nothing-words.csv", 0),
    ("nothing-words.csv --initial (nil)", 0),
    ("number-written-text-read.edn", 2),
    ("number-written-text-read.edn --loose-types true", 0),
    ("cas-key-old-new.edn", 0),
    // Fields that change the verdict.
    ("porcupine-refused-put-is-read.json", 1),
    ("porcupine-refused-put.json", 0),
    ("put-answers-old-value.csv", 1),
    ("put-answers-timeout.csv", 0),
    ("enq-answers-false.csv", 0),
    ("etcd-operations.json", 0),
    ("starts-with-0-written-later.txt", 1),
    ("starts-with-0-written-later.txt --initial 0", 0),
    // File formats.
    ("error-of-several-lines.txt", 0),
    ("csv-with-index.csv", 0),
    ("csv-with-trailing-comma.csv", 0),
    ("events-with-client.json", 3),
    ("info-crash.edn", 0),
    ("info-without-invoke.edn", 3),
    ("keyword-values.edn", 0),
    ("unicode-escape.edn", 3),
    ("floats.edn", 3),
    ("history.txt", 1),
    ("jepsen.log", 3),
    ("jepsen-2021.log", 3),
    ("etcd-with-nemesis.log", 0),
    ("json-array.json", 1),
    ("spread.json", 0),
    ("jepsen.json", 1),
    ("names.jsonl", 3),
    ("porcupine-operations.jsonl", 0),
    ("float-times.jsonl", 2),
    ("big-int.jsonl", 2),
];

const HISTORIES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/histories");

/// Words that only a programmer in Rust would understand.
const RUST_JARGON: [&str; 8] = ["u64", "i64", "struct ", "Scalar(", "Keyword(", "Vector(", "Some(", "Err("];

#[test]
#[ignore = "slow"]
fn each_history_gets_its_answer() {
    let outputs = CASES.map(|(line, code)| {
        let output = exits(Path::new(HISTORIES), &format!("lin {line}"), code);
        let (text, errors) = (stdout(&output), stderr(&output));
        let has_jargon = RUST_JARGON.iter().any(|word| text.contains(word) || errors.contains(word));
        assert!(!has_jargon, "{line}:\n{text}{errors}");
        // One history has a read of 3000 elements, which is too long for the snapshot.
        let lines = if code == 2 { &errors } else { &text }.split_inclusive('\n');
        crate::transcript(line, &lines.filter(|line| line.len() < 2_000).collect::<String>())
    });
    assert_snapshot!(outputs.concat());
}

/// Every file has a case; the same file gzipped, with a byte order mark, in UTF-16 or with the line ends of
/// Windows gets the same answer.
#[test]
#[ignore = "slow"]
fn however_a_file_was_saved_it_gets_the_same_answer() {
    let dir = folder("lin-saved");
    let histories = Path::new(HISTORIES);
    let names = names_in(histories);
    assert!(!names.is_empty());
    for name in names {
        assert!(
            CASES.iter().any(|(line, ..)| line.split(' ').next() == Some(&name)) || name == "bom.edn",
            "{name}"
        );
    }
    let output_for = |output: &std::process::Output| (output.status.code(), stdout(output), stderr(output));
    for name in [
        "json-array.json",
        "merged-hides.edn",
        "names.jsonl",
        "history.txt",
        "jepsen.log",
        "registers.edn",
        "csv-with-index.csv",
    ] {
        let text = read_file(histories, name);
        write_file(&dir, "it", &text);
        let expected = output_for(&synod(&dir, "lin it"));
        let windows = text.replace('\n', "\r\n");
        let mut gzipped = GzEncoder::new(Vec::new(), Compression::fast());
        gzipped.write_all(text.as_bytes()).expect("a vector takes every write");
        let utf16 = |text: &str| {
            "\u{feff}".encode_utf16().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect()
        };
        let forms: [(&str, Vec<u8>); 6] = [
            ("an old Macintosh", text.replace('\n', "\r").into_bytes()),
            ("Windows", windows.clone().into_bytes()),
            ("a mark", ["\u{feff}", &text].concat().into_bytes()),
            ("UTF-16", utf16(&windows)),
            ("gzip", gzipped.finish().expect("a vector takes every write")),
            ("blank lines", text.replace('\n', "\n\n").into_bytes()),
        ];
        for (form, bytes) in forms {
            write_file(&dir, "it", bytes);
            let (code, text, errors) = output_for(&synod(&dir, "lin it"));
            assert_eq!((code, &errors), (expected.0, &expected.2), "{name} with {form}");
            // Blank lines shift the line numbers in the output, so that form cannot print the same text.
            assert!(form == "blank lines" || text == expected.1, "{name} with {form}: {text}");
        }
    }
    write_file(&dir, "latin", b"{:process 0, :type :invoke, :f :write, :value 1}\n\xe9");
    let (code, _, errors) = output_for(&synod(&dir, "lin latin"));
    assert_eq!(
        (code, &errors[..]),
        (Some(2), "error: latin: line 2: invalid UTF-8; save the file as UTF-8\n")
    );
    let expected = output_for(&synod(histories, "lin bom.edn"));
    let text = fs::read(histories.join("bom.edn")).expect("a history");
    // The first three bytes are the byte order mark.
    write_file(&dir, "bom.edn", &text[3..]);
    assert_eq!(output_for(&synod(&dir, "lin bom.edn")), expected);
}

/// A read of a value that nobody wrote gets a hint: the recording began late, or the initial value differs.
#[test]
fn a_history_that_begins_in_the_middle_is_recognised() {
    let dir = folder("lin-middle");
    let mut messages = Vec::new();
    for value in ["7", "0"] {
        let table = format!("client,op,key,value,start,end\na,get,x,{value},1,2\nb,put,x,1,3,4\n");
        write_file(&dir, "a.csv", table);
        messages.push(stdout(&synod(&dir, "lin a.csv")));
    }
    assert_snapshot!(messages.concat(), @r#"
    a.csv: 2 operations on kv: ✗ not linearizable: line 2: client a [1, 2]: get of "x" returned 7, but no operation called by then explains that result; no operation wrote that value: does the history begin in the middle? If it is the initial value, pass --initial 7; if it stands for no value, pass --value 7=absent
      not even read-your-writes or monotonic-reads or monotonic-writes or writes-follow-reads:
        line 2: client a: get of "x" → 7 [1, 2] read a value that was never written
      2 calls: 2 succeeded (with a response), 0 failed, 0 unknown
    a.csv: 2 operations on kv: ✗ not linearizable: line 2: client a [1, 2]: get of "x" returned 0, but no operation called by then explains that result; no operation wrote 0: if that is the initial value, pass --initial 0
      not even read-your-writes or monotonic-reads or monotonic-writes or writes-follow-reads:
        line 2: client a: get of "x" → 0 [1, 2] read a value that was never written
      2 calls: 2 succeeded (with a response), 0 failed, 0 unknown
    "#);
}

/// A message stays short, however long the value is.
#[test]
#[ignore = "slow"]
fn a_long_value_is_not_repeated() {
    let dir = folder("lin-long-value");
    let long = "x".repeat(1_000_000);
    let event = |kind: &str, function: &str, value: &str| {
        format!("{{:process 0, :type :{kind}, :f :{function}, :value {value}}}\n")
    };
    let text = format!("\"{long}\"");
    let cases = [
        event("invoke", "write", "1")
            + &event("ok", "write", "1")
            + &event("invoke", "read", "nil")
            + &event("ok", "read", &text),
        event("invoke", &long, "1"),
        event("invoke", "transfer", &format!("[0 1 {text}]")) + &event("ok", "transfer", "nil"),
        event(&long, "read", "1"),
        format!("{{\"client\":1,\"call\":{text}}}"),
        format!("{{\"client\":1,\"call\":1,\"return\":2,\"op\":{{\"f\":{text}}},\"output\":null}}"),
        format!(
            "{{\"client\":1,\"call\":1,\"return\":2,\"op\":{{\"f\":\"read\"}},\"output\":null,{text}:1}}"
        ),
        event("invoke", "txn", &format!("[[:r {text} 1 2]]")),
    ];
    for history in cases {
        write_file(&dir, "it", &history);
        let output = synod(&dir, "lin it");
        let printed = stdout(&output) + &stderr(&output);
        assert!([Some(1), Some(2)].contains(&output.status.code()), "{}", &printed[..printed.len().min(500)]);
        assert!(
            printed.len() < 3_000,
            "{} bytes: {}",
            printed.len(),
            printed.chars().take(500).collect::<String>()
        );
    }
}
