//! Finds the Cargo feature of an algorithm in the `list!` of `core/lab/src/lib.rs`, without compiling anything.
use std::{fs, path::Path, process::Command};

use anyhow::{Context, Result, ensure};

use crate::command::{Usage, cargo_run};

const LIST: &str = "core/lab/src/lib.rs";

/// The name of each algorithm, with its feature.
pub struct Algorithms(Vec<(String, String)>);

impl Algorithms {
    pub fn read(root: &Path) -> Result<Algorithms> {
        let text = fs::read_to_string(root.join(LIST)).with_context(|| format!("cannot read {LIST}"))?;
        Algorithms::parse(&text).context(LIST)
    }

    /// Each entry ends with a semicolon. Its first string is the feature, and its other strings are names.
    fn parse(text: &str) -> Result<Algorithms> {
        let lines = text.lines().skip_while(|line| !line.starts_with("list! {")).skip(1);
        let lines = lines.take_while(|line| !line.starts_with('}'));
        let list = lines.filter_map(|line| line.split("//").next()).collect::<String>();
        let mut algorithms = Vec::new();
        for entry in list.split(';').map(str::trim).filter(|entry| !entry.is_empty()) {
            let strings = entry.split('"').skip(1).step_by(2).collect::<Vec<_>>();
            ensure!(strings.len() > 1, "`{entry}` needs a feature and a name, both in quotes");
            algorithms.extend(strings[1..].iter().map(|name| ((*name).to_owned(), strings[0].to_owned())));
        }
        ensure!(!algorithms.is_empty(), "no algorithm follows a line that begins with `list! {{`");
        Ok(Algorithms(algorithms))
    }

    pub fn feature(&self, name: &str) -> Result<&str, Usage> {
        let found = self.0.iter().find(|(known, _)| known == name);
        found.map(|(_, feature)| feature.as_str()).ok_or_else(|| {
            let known = self.0.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
            Usage(match name.is_empty() || name.starts_with('-') {
                true => format!("name the algorithm first; there are {known}"),
                false => format!("there is no algorithm `{name}`; there are {known}"),
            })
        })
    }

    /// Prepares `synod VERB NAME ARGUMENTS`. A single run takes less time than optimising it would; a sweep
    /// or a model check does not. A run that exports spans uses the whole program, which `cargo test` builds
    /// anyway.
    pub fn synod(&self, verb: &str, name: &str, arguments: &[String]) -> Result<Command, Usage> {
        let feature = self.feature(name)?;
        let exports = arguments.iter().any(|word| word == "--otlp" || word.starts_with("--otlp="));
        let mut command = cargo_run(&match verb {
            "run" if exports => "--profile dev --bin synod".to_owned(),
            "run" => format!("--profile quick {}", program_with(feature)),
            _ => format!("--profile release {},otlp,stateright", program_with(feature)),
        });
        command.args([verb, name]).args(arguments);
        Ok(command)
    }
}

/// Cargo's options for a `synod` that has one family of algorithms, no exporter of spans and no stateright.
pub fn program_with(feature: &str) -> String {
    format!("--package synod-cli --no-default-features --features synod-lab/{feature}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::root;

    #[test]
    fn the_real_list_has_the_features_of_the_lab() {
        let algorithms = Algorithms::read(root()).unwrap();
        for (name, feature) in [("raft", "raft"), ("3pc", "atomic-commit"), ("stream", "snapshot")] {
            assert_eq!(algorithms.feature(name).unwrap(), feature);
        }
        let manifest = fs::read_to_string(root().join("core/lab/Cargo.toml")).unwrap();
        let manifest: toml::Table = toml::from_str(&manifest).unwrap();
        let all = manifest["features"]["algorithms"].as_array().unwrap();
        let mut declared = all.iter().filter_map(toml::Value::as_str).collect::<Vec<_>>();
        let mut listed = algorithms.0.iter().map(|(_, feature)| feature.as_str()).collect::<Vec<_>>();
        declared.sort_unstable();
        listed.sort_unstable();
        listed.dedup();
        assert_eq!(listed, declared);
    }

    #[test]
    fn a_verb_gets_its_profile_and_one_feature() {
        let list = "list! {\n    // \"old\" a [a] \"b\" B;\n    \"f\" a [a, b] \"one\" A,\n \"two\" B;\n}\n";
        let algorithms = Algorithms::parse(list).unwrap();
        let whole = "--package synod-cli --no-default-features --features synod-lab/f,otlp,stateright";
        let quick = "--package synod-cli --no-default-features --features synod-lab/f";
        for (verb, argument, profile, options) in [
            ("run", "--otlp-detail=all", "quick", quick),
            ("run", "--otlp", "dev", "--bin synod"),
            ("run", "--otlp=http://127.0.0.1:4317", "dev", "--bin synod"),
            ("sweep", "--json", "release", whole),
            ("check", "--json", "release", whole),
        ] {
            let command = algorithms.synod(verb, "two", &[argument.to_owned()]).unwrap();
            let line = command.get_args().map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ");
            assert!(line.starts_with(&format!("run --profile {profile} {options} ")), "{line}");
            assert!(line.ends_with(&format!(" -- {verb} two {argument}")), "{line}");
        }
        assert_eq!(algorithms.feature("b").unwrap_err().0, "there is no algorithm `b`; there are one, two");
    }

    #[test]
    fn a_list_that_is_not_understood_is_refused() {
        for text in ["", "list! {\n}\n", "list! {\n \"f\" a [a] \"one\" A;\n \"g\" b [b];\n}\n"] {
            assert!(Algorithms::parse(text).is_err(), "{text}");
        }
    }
}
