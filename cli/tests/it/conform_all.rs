//! Trace validation of every algorithm that has a spec. A new algorithm is tested here as soon as it is in
//! the list.
use serde_json::Value;
use synod_lab::ALGORITHMS;

use crate::{folder, prints, read_file, write_file};

/// The run has the algorithm's usual faults. In the corrupted copy, messages arrive that no node has sent.
#[test]
#[ignore = "slow"]
fn a_run_of_each_algorithm_is_accepted_and_a_corrupted_copy_is_rejected() {
    for entry in ALGORITHMS.iter().filter(|entry| entry.spec.is_some()) {
        let name = entry.name();
        let dir = folder(&format!("conform-all-{name}"));
        let check = |line: &str, code: i32, expected: &str| {
            let text = prints(&dir, line, code);
            assert!(text.starts_with(expected), "{name}: `synod {line}` in {}:\n{text}", dir.display());
        };
        check(&format!("run {name} --seed 1 --ops 24 --sim-time 3s --files trace --whole --out ."), 0, "");
        check("conform trace.jsonl --steps 1000", 0, "accepted: ");

        let trace = read_file(&dir, "trace.jsonl");
        let corrupted: String = trace.lines().take(1_000).map(|line| without_sends(line) + "\n").collect();
        write_file(&dir, "corrupted.jsonl", corrupted);
        check("conform corrupted.jsonl", 1, "REJECTED at step ");
    }
}

fn without_sends(line: &str) -> String {
    let mut step: Value = serde_json::from_str(line).expect("a trace has JSON on each line");
    let Some(Value::Array(effects)) = step.pointer_mut("/what/handled/effects") else {
        return line.to_owned();
    };
    effects.retain(|effect| effect.get("Send").is_none());
    step.to_string()
}
