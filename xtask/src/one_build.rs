//! Checks that `cargo run` and `cargo test` share one build: after either, the other compiles no library
//! again.
use std::{collections::BTreeSet, process::Stdio};

use anyhow::{Context, Result, ensure};

use crate::command::cargo;

pub(crate) fn run() -> Result<()> {
    let tests = messages("test --locked --quiet --message-format=json --no-run")?;
    let program = messages("run --locked --quiet --message-format=json -- --version")?;
    let count = artifacts(&program).count();
    ensure!(count > 100, "Cargo named only {count} artifacts; has the format of its messages changed?");
    let unshared = unshared(&tests, &program);
    ensure!(
        unshared.is_empty(),
        "`cargo run` does not use the build of `cargo test` for {}.\nUsually a dev-dependency turns on a feature of the first one: \
         `cargo tree -e features -i NAME` shows which. Turn it on under [dependencies] in tests/Cargo.toml, too",
        unshared.join(", ")
    );
    let twice = compiled_twice(&tests, &program);
    ensure!(
        twice.is_empty(),
        "`cargo test` compiles a second variant of {}.\nLook for a setting of [profile.dev] that tests ignore, such as `panic`",
        twice.join(", ")
    );
    eprintln!("`cargo run` takes all its {count} artifacts from the build of `cargo test`");
    Ok(())
}

fn messages(line: &str) -> Result<String> {
    let output = cargo(line).stderr(Stdio::inherit()).output().context("cannot start cargo")?;
    ensure!(output.status.success(), "`cargo {line}` ended with {}", output.status);
    Ok(String::from_utf8(output.stdout)?)
}

/// Names what the second build compiled, or took from an earlier build that the first did not use.
fn unshared<'a>(first: &str, second: &'a str) -> Vec<&'a str> {
    let built: BTreeSet<_> = artifacts(first).map(|artifact| artifact.files).collect();
    let is_shared = |artifact: &Artifact<'_>| artifact.is_fresh && built.contains(artifact.files);
    artifacts(second).filter(|artifact| !is_shared(artifact)).map(|artifact| artifact.name).collect()
}

/// Names the program's libraries of which the tests need another variant as well.
fn compiled_twice<'a>(tests: &'a str, program: &str) -> Vec<&'a str> {
    let used: Vec<_> = artifacts(program).collect();
    let is_variant = |library: &Artifact<'_>| {
        used.iter().any(|it| it.source == library.source) && used.iter().all(|it| it.files != library.files)
    };
    artifacts(tests).filter(|it| it.files.contains(".rlib")).filter(is_variant).map(|it| it.name).collect()
}

struct Artifact<'a> {
    name: &'a str,
    /// The path of the crate's root file tells two versions of a crate apart.
    source: &'a str,
    /// The name of each file has a hash of the features, the profile and the dependencies.
    files: &'a str,
    is_fresh: bool,
}

/// Reads Cargo's messages without a JSON parser, which every `cargo x` would have to compile first.
fn artifacts(messages: &str) -> impl Iterator<Item = Artifact<'_>> {
    messages.lines().filter_map(|line| {
        let (name, _) = line.split_once(r#""name":""#)?.1.split_once('"')?;
        let (source, _) = line.split_once(r#""src_path":""#)?.1.split_once('"')?;
        let (files, _) = line.split_once(r#""filenames":["#)?.1.split_once(r#""]"#)?;
        Some(Artifact { name, source, files, is_fresh: line.contains(r#""fresh":true"#) })
    })
}

#[cfg(test)]
mod tests {
    use super::{compiled_twice, unshared};

    fn nix(hash: &str, fresh: bool) -> String {
        let target = r#"{"name":"nix","src_path":"nix-1/src/lib.rs"}"#;
        format!(r#"{{"target":{target},"filenames":["libnix-{hash}.rlib"],"fresh":{fresh}}}"#)
    }

    #[test]
    fn the_tests_may_add_libraries_but_no_variant_of_the_programs() {
        let program = nix("a1", true);
        let with = |other: String| format!("{program}\n{other}");
        assert_eq!(compiled_twice(&with(nix("b2", true)), &program), ["nix"]);
        assert_eq!(compiled_twice(&with(nix("b2", true).replace("nix-1", "nix-2")), &program), [""; 0]);
    }

    #[test]
    fn a_library_is_shared_only_if_the_same_file_is_still_fresh() {
        let first = nix("a1", false);
        assert_eq!(unshared(&first, &nix("a1", true)), [""; 0]);
        assert_eq!(unshared(&first, &nix("a1", false)), ["nix"], "it was compiled over the first");
        assert_eq!(unshared(&first, &nix("b2", true)), ["nix"], "an earlier run has compiled it");
    }
}
