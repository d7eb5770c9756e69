//! `synod completions` and `synod man`.
use insta::assert_snapshot;
use synod_tests_child::Program;

use crate::{exits, folder, has_all, prints, read_file, stderr, stderr_of, stdout, synod, write_file};

#[test]
fn every_shell_gets_a_script_that_knows_verbs_flags_and_algorithms() {
    let dir = folder("completions");
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = exits(&dir, &format!("completions {shell}"), 0);
        for word in ["sweep", "keep-going", "multipaxos"] {
            // The scripts for elvish and PowerShell do not complete values.
            let is_value = word == "multipaxos" && ["elvish", "powershell"].contains(&shell);
            assert!(is_value || stdout(&script).contains(word), "{shell}: {word}");
        }
    }
    assert_snapshot!(stderr_of(&dir, "completions tcsh", 2), @"
    error: invalid value 'tcsh' for '<SHELL>'
      [possible values: bash, elvish, fish, powershell, zsh]

      tip: a similar value exists: 'zsh'

    For more information, try '--help'.
    ");
}

/// Checks the completions of `synod sw` and `synod run mul`.
#[test]
#[cfg(unix)]
#[ignore = "slow"]
fn bash_completes_with_it() {
    let dir = folder("bash");
    write_file(&dir, "script", synod(&dir, "completions bash").stdout);
    let ask = |words: &str, last: usize| {
        let ask = format!(
            "source ./script; COMP_WORDS=({words}); COMP_CWORD={last}; \
             _synod synod \"${{COMP_WORDS[{last}]}}\" \"\"; echo \"${{COMPREPLY[@]}}\""
        );
        let output = Program::new("bash").args(["--norc", "-c", &ask]).current_dir(&dir).output();
        assert_eq!(stderr(&output), "");
        stdout(&output).trim().to_owned()
    };
    assert_eq!(ask("synod sw", 1), "sweep");
    assert_eq!(ask("synod run mul", 2), "multipaxos");
    assert_eq!(ask("synod run raft --sce", 3), "--scenario");
}

#[test]
fn there_is_a_page_for_the_program_and_one_for_each_verb() {
    let dir = folder("man");
    has_all(&stdout(&synod(&dir, "man")), &[".TH synod 1", "synod\\-sweep(1)"]);
    has_all(&stdout(&synod(&dir, "man run")), &[".TH synod-run 1", "\\-\\-scenario"]);
    // Only Unix has `cluster` and `torture`.
    if cfg!(unix) {
        assert_snapshot!(stderr_of(&dir, "man walk", 2), @"error: there is no command walk; there are: new, run, lin, sweep, measure, replay, play, shrink, trace, doctor, check, compare, mapreduce, maelstrom, net, pi, learn, lab, cluster, node, kv, call, admin, torture, certs, merge, spec, conform, completions, man");
    }

    let written = prints(&dir, "man --out pages", 0);
    let names: Vec<_> = written.lines().collect();
    assert!(names.contains(&"pages/synod.1") && names.contains(&"pages/synod-check.1"), "{names:?}");
    assert!(names.iter().all(|name| read_file(&dir, name).contains(".TH synod")));
}
