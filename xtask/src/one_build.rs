//! Checks that `cargo run` and `cargo test` share one build: after either, the other compiles no library again.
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

struct Artifact<'a> {
    name: &'a str,
    /// The name of each file has a hash of the features, the profile and the dependencies.
    files: &'a str,
    is_fresh: bool,
}

/// Reads Cargo's messages without a JSON parser, which every `cargo x` would have to compile first.
fn artifacts(messages: &str) -> impl Iterator<Item = Artifact<'_>> {
    messages.lines().filter_map(|line| {
        let (name, _) = line.split_once(r#""name":""#)?.1.split_once('"')?;
        let (files, _) = line.split_once(r#""filenames":["#)?.1.split_once(r#""]"#)?;
        Some(Artifact { name, files, is_fresh: line.contains(r#""fresh":true"#) })
    })
}

#[cfg(test)]
mod tests {
    use super::unshared;

    #[test]
    fn a_library_is_shared_only_if_the_same_file_is_still_fresh() {
        let nix = |hash: &str, fresh: bool| {
            format!(r#"{{"target":{{"name":"nix"}},"filenames":["libnix-{hash}.rmeta"],"fresh":{fresh}}}"#)
        };
        let first = nix("a1", false);
        assert_eq!(unshared(&first, &nix("a1", true)), [""; 0]);
        assert_eq!(unshared(&first, &nix("a1", false)), ["nix"], "it was compiled over the first");
        assert_eq!(unshared(&first, &nix("b2", true)), ["nix"], "an earlier run has compiled it");
    }
}
