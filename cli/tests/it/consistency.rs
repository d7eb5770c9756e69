//! Models weaker than linearizability, tested end to end.
use std::path::{Path, PathBuf};

use insta::assert_snapshot;
use serde_json::json;

use crate::{folder, json_of, prints, report, stderr_of, synod, write_file};

/// Writes a history with a line for each client, call time, operation and output.
fn write(dir: &Path, name: &str, operations: &[(u32, u32, &str, &str)]) {
    let line = |(client, call, op, output): &(u32, u32, &str, &str)| {
        let end = call + 5;
        format!(
            "{{\"client\":{client},\"call\":{call},\"return\":{end},\"op\":{{{op}}},\"output\":{output}}}\n"
        )
    };
    write_file(dir, name, operations.iter().map(line).collect::<String>());
}

const PUT_X: &str = r#""f":"put","key":"x","value":1"#;
const PUT_Y: &str = r#""f":"put","key":"y","value":2"#;
const GET_X: &str = r#""f":"get","key":"x""#;
const GET_Y: &str = r#""f":"get","key":"y""#;

/// Writes four histories that are not linearizable, and returns their folder. In `stale`, a read misses
/// another client's finished write. In `buffers`, two clients miss each other's writes. In `forgetful` and
/// `queue`, a client misses its own write or enqueue.
fn some_histories(test: &str) -> PathBuf {
    let dir = folder(test);
    write(&dir, "stale", &[(1, 0, PUT_X, "null"), (2, 10, GET_X, "null"), (2, 20, GET_X, "1")]);
    let buffers =
        [(1, 0, PUT_X, "null"), (2, 1, PUT_Y, "null"), (1, 10, GET_Y, "null"), (2, 11, GET_X, "null")];
    write(&dir, "buffers", &buffers);
    write(&dir, "forgetful", &[(1, 0, PUT_X, "null"), (1, 10, GET_X, "null")]);
    write(&dir, "queue", &[(1, 0, r#""f":"enq","value":1"#, "null"), (1, 10, r#""f":"deq""#, "null")]);
    dir
}

#[test]
fn what_is_not_linearizable_keeps_something_weaker() {
    let dir = some_histories("weaker");
    let text = prints(&dir, "lin stale buffers forgetful queue", 1);
    // The output has one verdict for each file. Indented below it are the operations involved and the weaker
    // models that fail too.
    let (operations, lines): (Vec<&str>, Vec<&str>) =
        text.lines().filter(|line| !line.contains(" calls: ")).partition(|line| line.starts_with("  line "));
    let (weaker, lines): (Vec<&str>, Vec<&str>) = lines.into_iter().partition(|line| line.starts_with("  "));
    assert!(lines.len() == 4 && operations.len() == 8, "{text}");
    assert!(lines.iter().all(|line| line.contains("✗ not linearizable: ")), "{text}");
    assert_snapshot!(lines[0], @r#"stale: 3 operations on kv: ✗ not linearizable: line 2: client 2 [10, 15]: get of "x" returned null, but every valid order of these 2 operations gives 1; still sequential"#);
    assert_snapshot!(lines[1], @r#"buffers: 4 operations on kv: ✗ not linearizable: line 3: client 1 [10, 15]: get of "y" returned null, but every valid order of these 2 operations gives 2; still causal"#);
    assert_snapshot!(lines[2], @r#"forgetful: 2 operations on kv: ✗ not linearizable: line 2: client 1 [10, 15]: get of "x" returned null, but every valid order of these 2 operations gives 1; still monotonic-reads, monotonic-writes, writes-follow-reads"#);
    // The weakest models that are violated have a line of their own, and so has the reason.
    assert_snapshot!(weaker.join("\n"), @r#"
    not sequential:
      no order explains the reads, such as line 3: client 1: get of "y" → null [10, 15]: line 3 comes before line 2: it read what line 2 overwrites in every order; line 2 comes before line 4 in the order of client 2; line 4 comes before line 1: it read what line 1 overwrites in every order; line 1 comes before line 3 in the order of client 1
    not read-your-writes:
      line 2: client 1: get of "x" → null [10, 15] missed the write of line 1 (one client called line 1 and then line 2) and found the initial value
    not even sequential:
      no order of these 2 operations, consistent with each client's order, explains the results
    "#);
    assert!(!lines[3].contains("causal"), "a model that does not apply to a queue is not named: {text}");
    let document = json_of(&synod(&dir, "lin --json stale buffers"));
    let weaker = |file: usize| &document["files"][file]["weaker"];
    assert_eq!(weaker(0)["sequential"], json!({ "verdict": "holds" }));
    assert_eq!(weaker(1)["sequential"]["verdict"], "violated");
    assert_eq!(weaker(1)["sequential"]["counterexample"], json!([0, 1, 2, 3]));
    assert_eq!(weaker(1)["causal"], json!({ "verdict": "holds" }));
}

#[test]
fn one_model_is_judged_alone() {
    let dir = some_histories("consistency");
    let cases = [
        ("linearizable", "stale", 1, "✗ not linearizable: "),
        ("sequential", "stale", 0, "✓ sequential"),
        ("sequential", "buffers", 1, "✗ not sequential: no order explains"),
        ("causal", "buffers", 0, "✓ causal"),
        ("causal", "forgetful", 1, "✗ not causal: line 2: "),
        ("read-your-writes", "forgetful", 1, "✗ not read-your-writes: line 2: "),
        ("monotonic-reads", "forgetful", 0, "✓ monotonic-reads"),
        ("writes-follow-reads", "queue", 3, "? writes-follow-reads: not decidable: "),
    ];
    for (model, file, exit, expected) in cases {
        let text = prints(&dir, &format!("lin --consistency {model} {file}"), exit);
        assert!(text.contains(&format!(": {expected}")), "{model} of {file}: {text}");
        assert!(!text.contains("; still"), "{text}");
    }
    let document = report(&dir, "lin --consistency causal forgetful buffers");
    assert_eq!(document["files"][0]["consistency"], "causal");
    assert_eq!(document["files"][0]["violated"]["counterexample"], json!([0, 1]));
    assert_eq!(document["files"][1]["verdict"], "holds");
    assert!(document["files"][1]["holds"]["order"].is_array());
}

#[test]
fn a_model_that_does_not_exist_is_refused() {
    let dir = some_histories("consistency-nonsense");
    assert_snapshot!(stderr_of(&dir, "lin --consistency strong stale", 2), @"
    error: invalid value 'strong' for '--consistency <C>': unknown consistency model `strong`; choose one of linearizable, sequential, causal, read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads; and for transactions read-uncommitted, strong-session-read-uncommitted, strong-read-uncommitted, read-committed, strong-session-read-committed, strong-read-committed, snapshot-isolation, strong-session-snapshot-isolation, strong-snapshot-isolation, serializable, strong-session-serializable, strict-serializable

    For more information, try '--help'.
    ");
    assert_snapshot!(stderr_of(&dir, "lin --consistency causal stale --html page.html", 2), @"error: --html shows linearizability; leave out --consistency, or leave out --html");
    assert!(!dir.join("page.html").exists());
}
