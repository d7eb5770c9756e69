//! `synod lin` on histories whose key has an unusual name, and on columns that only look like keys.
use std::path::Path;

use insta::assert_snapshot;

use crate::{folder, has, has_all, output_of, write_file};

/// An operation, the cell of the column in question, and the value that was written or read.
type Row<'a> = (&'a str, &'a str, &'a str);

/// The read of `/a` finds what was written to `/b`.
const WRONG: [Row<'_>; 3] = [("write", "/a", "1"), ("write", "/b", "2"), ("read", "/a", "2")];
/// The read of `/a` finds what was written to `/a`. If the column is ignored, all rows share one register and
/// this read is stale.
const RIGHT: [Row<'_>; 3] = [("write", "/a", "1"), ("write", "/b", "2"), ("read", "/a", "1")];

/// One client's operations in every format that can have further columns. By index: 0 CSV operations, 1 CSV
/// events, 2 JSON operations, 3 Porcupine's JSON, 4 JSON events, 5 Jepsen's EDN, 6 EDN transactions.
fn formats(column: &str, rows: &[Row<'_>]) -> [String; 7] {
    let mut texts = [const { String::new() }; 7];
    texts[0] = format!("client,op,{column},value,start,end\n");
    texts[1] = format!("process,type,f,{column},value\n");
    for (&(op, cell, value), start) in rows.iter().zip((0..).step_by(2)) {
        let end = start + 1;
        let member = format!(r#""{column}":"{cell}""#);
        let (asked, kind) = if op == "read" { ("null", "r") } else { (value, "w") };
        texts[0] += &format!("1,{op},{cell},{value},{start},{end}\n");
        texts[2] +=
            &format!(r#"{{"client":1,"op":"{op}",{member},"value":{value},"start":{start},"end":{end}}}"#);
        texts[3] += &format!(
            r#"{{"ClientId":1,"Input":{{"Op":"{op}","Value":{asked}}},{member},"Call":{start},"Output":{{"Value":{value}}},"Return":{end}}}"#
        );
        for (event, value) in [("invoke", asked), ("ok", value)] {
            let edn = format!(":process 1 :type :{event} :{column} \"{cell}\"");
            let nil = value.replace("null", "nil");
            texts[1] += &format!("1,{event},{op},{cell},{value}\n");
            texts[4] += &format!(r#"{{"process":1,"type":"{event}","f":"{op}",{member},"value":{value}}}"#);
            texts[5] += &format!("{{{edn} :f :{op} :value {nil}}}\n");
            texts[6] += &format!("{{{edn} :f :txn :value [[:{kind} :x {nil}]]}}\n");
        }
        texts[2..5].iter_mut().for_each(|text| text.push('\n'));
    }
    texts
}

/// Runs `synod lin` with `flags` on `text`. Asserts the exit code (0 valid, 1 violated, 2 refused as
/// ambiguous), and returns the output.
#[track_caller]
fn check(dir: &Path, text: &str, flags: &str, code: i32) -> String {
    write_file(dir, "h", text);
    output_of(dir, &format!("lin h {flags}"), code)
}

#[test]
#[ignore = "slow"]
fn a_column_that_changes_the_verdict_is_refused_in_every_format() {
    let dir = folder("lin-keys");
    assert_snapshot!(check(&dir, &formats("path", &WRONG)[0], "", 2), @"
    error: h: the verdict depends on `path`, which is not read: the history is linearizable without it, and not linearizable with it in the key; pass --key path if it names the object of an operation, or --not-key path if it does not
      if it has outcomes or results, pass --column path=status or --column path=output instead
    ");
    assert_snapshot!(check(&dir, &formats("path", &WRONG)[0], "--key pth", 2), @"
    error: h: line 1: no operation has a `pth` to take as its key; unused columns: path
    note: h: these columns were ignored: path; if one matters, pass --key NAME or --column NAME=ROLE
    ");
    // The numbers are the exit codes with and without `path` as the key.
    for (rows, with, without) in [(WRONG, 1, 0), (RIGHT, 0, 1)] {
        for text in formats("path", &rows) {
            let error = check(&dir, &text, "", 2);
            has_all(&error, &["`path`", "--key path", "--not-key path"]);
            check(&dir, &text, "--key :Path", with);
            check(&dir, &text, "--not-key path", without);
            has(&check(&dir, &text, "--key pth", 2), "`pth`");
        }
        for column in ["account", "owner", "id", "name", "bucket"] {
            has(&check(&dir, &formats(column, &rows)[0], "", 2), &format!("--not-key {column}"));
        }
        has(&check(&dir, &formats("", &rows)[0], "", 2), "--key column-3");
        check(&dir, &formats("", &rows)[0], "--key column-3", with);
    }
}

#[test]
fn every_mode_refuses_such_a_column() {
    let dir = folder("lin-keys-modes");
    let text = &formats("path", &RIGHT)[0];
    for flags in [
        "--consistency sequential",
        "--consistency read-your-writes",
        "--model kv",
        "--json",
        "--html h.html",
    ] {
        has_all(&check(&dir, text, flags, 2), &["--key path", "--not-key path"]);
    }
    assert!(!dir.join("h.html").exists());
    assert_snapshot!(check(&dir, text, "--key path --not-key path", 2), @"error: --key and --not-key both name `path`; leave one of them out");
}

#[test]
#[ignore = "slow"]
fn a_column_without_effect_is_ignored() {
    let dir = folder("lin-keys-harmless");
    let apart = [("write", "/a", "1"), ("read", "/a", "1"), ("write", "/b", "2"), ("read", "/b", "2")];
    let stale = [("write", "/b", "3"), ("write", "/a", "1"), ("write", "/a", "2"), ("read", "/a", "1")];
    for (rows, code) in [(apart, 0), (stale, 1)] {
        for text in formats("path", &rows).iter().chain(&formats("table", &rows)) {
            check(&dir, text, "", code);
        }
    }
}

#[test]
#[ignore = "slow"]
fn labels_and_serial_numbers_keep_the_verdict() {
    let dir = folder("lin-keys-labels");
    for column in ["node", "leaderNodeId", "request_id", "latency"] {
        for (wrong, right) in formats(column, &WRONG).iter().zip(&formats(column, &RIGHT)) {
            check(&dir, wrong, "", 0);
            has(&check(&dir, right, "", 1), &format!("--key {column}"));
        }
    }
    let numbers: Vec<String> = (0..20).map(|number| number.to_string()).collect();
    // This history has a write and then reads that miss it, and every row has another number in the column.
    // Two such numbers could be keys, but twenty without a repeat are taken for serial numbers.
    let lost = |length: usize| -> Vec<Row<'_>> {
        let read = numbers[1..length].iter().map(|cell| ("read", &**cell, "null"));
        [("write", "0", "1")].into_iter().chain(read).collect()
    };
    check(&dir, &formats("index", &lost(2))[0], "", 1);
    has(&check(&dir, &formats("ticket", &lost(2))[0], "", 2), "`ticket`");
    check(&dir, &formats("ticket", &lost(20))[0], "", 1);
    let mut retried: Vec<Row<'_>> = lost(20).into_iter().map(|(op, cell, _)| (op, cell, "1")).collect();
    retried.push(("read", "19", "1"));
    has(&check(&dir, &formats("ticket", &retried)[0], "", 2), "`ticket`");
    let put = "client,op,path,value,start,end\n1,put,a,1,0,1\n";
    assert_snapshot!(check(&dir, put, "--key pth", 2), @"error: h: --key pth: the file has no such column; check its spelling");
    let loads = [("write", "0.5", "1"), ("write", "2", "2"), ("read", "0.5", "2")];
    check(&dir, &formats("load", &loads)[0], "", 0);
    let last = "{:process 1 :type :invoke :f :add :value 1}\n{:process 1 :type :ok :f :add :value 1}\n\
        {:process 1 :type :invoke :f :read :final? true}\n{:process 1 :type :ok :f :read :value #{} :final? true}";
    has(&check(&dir, last, "", 1), "✗");
}

#[test]
fn a_key_may_have_several_columns() {
    let dir = folder("lin-keys-several");
    let rows = "1,write,a,x,1,0,1\n1,write,a,y,2,2,3\n1,write,b,x,3,4,5\n1,read,a,x,1,6,7\n";
    let text = format!("client,op,dir,file,value,start,end\n{rows}");
    has(&check(&dir, &text, "", 2), "--key dir,file");
    has(&check(&dir, &text, "--key dir", 2), "--key file");
    check(&dir, &text, "--key dir,file", 0);
    has(&check(&dir, &text.replace("file", "key"), "", 2), "--key dir");
    check(&dir, &text.replace("file", "key"), "--key dir,key", 0);
    let joined = "client,op,dir,file,value,start,end\n1,write,a|b,c,1,0,1\n1,read,a,b|c,1,2,3\n";
    check(&dir, joined, "--key dir,file", 1);
    has(&check(&dir, &text.replace("write", "put"), "", 2), "--column file=key");
}

#[test]
fn keys_are_found_in_other_places_too() {
    let dir = folder("lin-keys-places");
    // Move `Path` from the top level of each operation into Porcupine's `Input`.
    let input =
        formats("Path", &WRONG)[3].replace("},\"Path\"", ",\"Path\"").replace(",\"Call\"", "},\"Call\"");
    assert_snapshot!(check(&dir, &input, "", 2), @r#"error: h: line 1: `Path` of this `write` is "/a", which may change the verdict; pass --key Path if it is a part of the key, or --column Path=output if it is the result; if it makes no difference, pass --column Path=ignore"#);
    check(&dir, &input, "--key Path", 1);
    assert_snapshot!(check(&dir, &input.replace("Path", "Id"), "", 2), @"
    error: h: the verdict depends on `Id`, which is not read: the history is linearizable without it, and not linearizable with it in the key; pass --key Id if it names the object of an operation, or --not-key Id if it does not
      if it has outcomes or results, pass --column Id=status or --column Id=output instead
    ");
    // The answers come in another order than the calls.
    let locks = "{:process 1 :type :invoke :f :acquire :value :a}\n{:process 2 :type :invoke :f :acquire :value :b}\n\
        {:process 2 :type :ok :f :acquire}\n{:process 1 :type :ok :f :acquire}\n\
        {:process 1 :type :invoke :f :release :value :a}\n{:process 1 :type :ok :f :release}\n\
        {:process 1 :type :invoke :f :acquire :value :a}\n{:process 1 :type :ok :f :acquire}\n";
    has(&check(&dir, locks, "", 2), "--key value");
    check(&dir, locks, "--key value", 0);
    let late = "{:process 1 :type :invoke :f :write :value 1 :path :a}\n{:process 2 :type :invoke :f :write :value 2 :path :b}\n\
        {:process 2 :type :ok :f :write :value 2}\n{:process 1 :type :ok :f :write :value 1}\n\
        {:process 1 :type :invoke :f :read :path :a}\n{:process 1 :type :ok :f :read :value 2}\n";
    assert_snapshot!(check(&dir, late, "", 2), @"
    error: h: the verdict depends on `path`, which is not read: the history is linearizable without it, and not linearizable with it in the key; pass --key path if it names the object of an operation, or --not-key path if it does not
      if it has outcomes or results, pass --column path=status or --column path=output instead
    ");
}
