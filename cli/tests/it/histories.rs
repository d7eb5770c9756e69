//! Small histories in the formats that users bring, each with its expected verdict. The files explain their names.
//!
//! `synod lin` exits with 0 if the history is consistent, 1 if it is not, 2 if the input is invalid or ambiguous, and 3 without a
//! verdict, as when no response could have been wrong.
use std::{fs, io::Write, path::Path};

use flate2::{Compression, write::GzEncoder};
use insta::assert_snapshot;

use crate::{folder, names_in, read_file, stderr, stdout, synod, write_file};

/// Each case has a file of `tests/histories` with flags, the exit code, and the expected output.
const CASES: [(&str, i32, &str); 95] = [
    // The initial balances of a bank are inferred, or given by a flag.
    ("bank-first-account-has-all.edn", 0, "3 operations on bank"),
    ("bank-first-account-has-all.edn --initial {0,100,1,0}", 0, "✓ linearizable"),
    ("bank-first-account-has-all.edn --initial {0,50,1,50}", 1, "✗ not linearizable"),
    ("bank-first-account-has-all.edn --initial {0,50}", 2, "give a balance for each"),
    ("bank-first-account-has-all.edn --initial lots", 2, "a bank cannot start with lots"),
    ("bank-accounts-from-1.edn", 3, "on bank"),
    ("bank-account-opened-later.edn", 0, "3 operations on bank"),
    ("bank-fail-has-a-value.edn", 3, "1 operation on bank"),
    ("kv-nil-for-absent.edn", 0, "on kv"),
    ("processes-by-name.edn", 1, "read → 2"),
    ("processes-by-string.edn", 1, "read → 2"),
    // A recorder that failed must not pass for a good store.
    ("empty.edn", 3, "? not checked: no operation was recorded"),
    ("only-nemesis.edn", 3, "? not checked: no operation was recorded"),
    ("blank.jsonl", 3, "? not checked: no operation was recorded"),
    ("only-timeouts.edn", 3, "? not checked: no operation was ever answered"),
    // The order of the events.
    ("merged-hides.edn", 1, "read → null"),
    ("merged-by-time.edn", 1, "read → null"),
    ("in-doubt.edn", 2, "line 1: the order of the events is in doubt"),
    ("value-at-completion.edn", 0, ""),
    ("value-changed-at-completion.edn", 0, ""),
    ("goes-on-after-info.edn", 0, "3 operations on register"),
    // Transactions.
    ("elle-d5.edn --consistency read-uncommitted", 0, "✓ read-uncommitted"),
    ("elle-d5.edn", 1, "✗ not serializable"),
    ("elle-d5-fail.edn --consistency read-uncommitted", 0, "✓ read-uncommitted"),
    ("jepsen-append-doc.edn", 1, "T0 read 1 from 3, which no transaction appended"),
    ("elle-cli-30.edn", 1, "✗ not serializable: G2"),
    ("elle-cli-30.edn --consistency snapshot-isolation", 0, ""),
    ("txn-in-a-list.edn", 3, "1 call: 1 succeeded"),
    ("registers.edn", 0, "2 transactions on 2 registers: ✓ serializable; and strict-serializable"),
    ("registers-write-skew.edn", 1, "T0 read y as null before T1 wrote 1"),
    ("registers-write-skew.edn --consistency snapshot-isolation", 0, "✓ snapshot-isolation"),
    ("registers.jsonl", 0, "✓ serializable; and strict-serializable"),
    ("multi-register.edn", 0, "✓ serializable; and strict-serializable"),
    ("multi-register-torn.edn", 1, "✗ not serializable"),
    // Inference of the data type and of the objects.
    ("reads-only.edn", 1, "1 operation on register: ✗"),
    ("reads-only.jsonl", 2, "register, cas-register, kv, counter; name the one that is meant with --model"),
    ("reads-only.jsonl --model counter", 1, "1 operation on counter"),
    ("starts-at-0.edn", 1, "if that is the initial value, pass --initial 0"),
    ("starts-at-0.edn --initial 0", 0, ""),
    ("independent-keyword-keys.edn", 0, ""),
    ("independent-reads-only.edn", 3, ""),
    ("etcd-versioned.edn", 0, ""),
    ("error-mentions-txn.edn", 0, "on register"),
    ("set-add-read.edn", 0, "2 operations on set"),
    ("set-lost.edn", 1, "it lacks 1, which line 1 had added"),
    ("counter.edn", 0, "4 operations on counter"),
    ("counter-lost.edn", 1, "operations gives 2; still sequential\n"),
    ("lock-holds.edn", 0, "3 operations on lock"),
    ("lock-held-twice.edn", 1, "operations gives a lock that is held"),
    ("lock-reentrant.edn", 1, "pass --model reentrant-lock"),
    ("lock-reentrant.edn --model reentrant-lock", 0, "on reentrant-lock"),
    ("lock-reentrant-stolen.edn --model reentrant-lock", 1, "operations gives a lock that 0 holds"),
    ("lock-fenced.edn", 0, "3 operations on fenced-lock"),
    ("lock-fence-goes-back.edn", 1, "after fence 5"),
    ("locks.jsonl", 0, "3 operations on lock"),
    // The results of increments, and the initial values of counters.
    (
        "incr-answers.csv",
        1,
        "it also fails if it starts at 7: line 3: client web-2 [30, 40]: inc(1) of \"hits\" returned 8, but",
    ),
    ("incr-answers.edn", 1, "line 1: client 0 [1, 2]: inc(1) returned 8, but no operation"),
    ("incr-answers.csv --initial 7", 1, "✗ not linearizable: line 3: client web-2"),
    // Which answer is wrong, and why.
    ("first-violation.csv", 1, "line 4: client 2 [50, 60]: get of \"x\" returned 1, but"),
    ("blames-the-append.jsonl", 1, "152, 154], but it lacks 110, which line 1 had appended"),
    ("read-of-a-failed-write.edn", 1, ", but only line 3 wrote it, and that failed\n  not even"),
    ("set-lost-element-3000.edn.gz --memory 100MB", 1, ", but it lacks"),
    ("unwritten-value-3000.jsonl.gz", 1, "no operation wrote that value"),
    // One thing in several spellings.
    ("nothing-words.csv", 0, "1 operation on kv"),
    ("nothing-words.csv --initial (nil)", 0, "1 operation on kv"),
    ("number-written-text-read.edn", 0, "2 operations on register"),
    ("cas-key-old-new.edn", 0, "3 operations on cas-register"),
    // Fields that change the verdict.
    ("porcupine-refused-put-is-read.json", 1, "only line 2 wrote it, and that failed"),
    ("porcupine-refused-put.json", 0, "3 operations on versioned-kv"),
    ("put-answers-old-value.csv", 1, "line 4: client 1: get of 3 → 40"),
    ("put-answers-timeout.csv", 0, "3 operations on kv"),
    ("enq-answers-false.csv", 2, "line 3: `output` of this `enq` is \"false\", which may change the verdict"),
    ("etcd-operations.json", 0, "2 operations on etcd"),
    (
        "starts-with-0-written-later.txt",
        1,
        "only lines 3, 7 and 9 wrote it, and each of them failed or was called later; if 0 is the initial value, pass --initial 0",
    ),
    ("starts-with-0-written-later.txt --initial 0", 0, ""),
    // File formats.
    ("error-of-several-lines.txt", 0, "3 operations on cas-register"),
    ("csv-with-index.csv", 0, "2 operations on kv"),
    ("csv-with-trailing-comma.csv", 0, "2 operations on kv"),
    ("events-with-client.json", 3, "1 operation on register"),
    ("info-crash.edn", 0, ""),
    ("info-without-invoke.edn", 3, ""),
    ("keyword-values.edn", 0, ""),
    ("unicode-escape.edn", 3, ""),
    ("floats.edn", 3, ""),
    ("history.txt", 1, "read → 2"),
    ("jepsen.log", 3, "1 operation"),
    ("jepsen-2021.log", 3, "1 operation"),
    ("etcd-with-nemesis.log", 0, "2 operations"),
    ("json-array.json", 1, "read → null"),
    ("spread.json", 0, "2 operations"),
    ("jepsen.json", 1, "read → 2"),
    ("names.jsonl", 3, "1 operation"),
    ("porcupine-operations.jsonl", 0, "2 operations on kv"),
    (
        "float-times.jsonl",
        2,
        "line 1, column 22: invalid type: floating point `0.5`, expected a non-negative integer",
    ),
    ("big-int.jsonl", 2, "the number 18446744073709551615 does not fit a signed 64-bit integer"),
];

const HISTORIES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/histories");

/// Words that only a programmer in Rust would understand.
const RUST_JARGON: [&str; 8] = ["u64", "i64", "struct ", "Scalar(", "Keyword(", "Vector(", "Some(", "Err("];

#[test]
#[ignore = "slow"]
fn each_history_gets_its_answer() {
    let mut wrong = Vec::new();
    for (line, code, expected) in CASES {
        let output = synod(Path::new(HISTORIES), &format!("lin {line}"));
        let text = stdout(&output);
        let errors = stderr(&output);
        let message = if code == 2 { &errors } else { &text };
        let has_jargon = RUST_JARGON.iter().any(|word| text.contains(word) || errors.contains(word));
        if output.status.code() != Some(code) || !message.contains(expected) || has_jargon {
            wrong.push(format!(
                "{line}: {code} {expected:?}, not {:?}:\n{text}{errors}",
                output.status.code()
            ));
        }
    }
    assert!(wrong.is_empty(), "{} of {} are wrong:\n{}", wrong.len(), CASES.len(), wrong.join("\n"));
}

/// Every file has a case; the same file gzipped, with a byte order mark, in UTF-16 or with the line ends of Windows gets the same answer.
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
    a.csv: 2 operations on kv: ✗ not linearizable: line 2: client a [1, 2]: get of "x" returned 7, but no operation called by then explains that result; no operation wrote that value: does the history begin in the middle, or is a client's file missing?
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
