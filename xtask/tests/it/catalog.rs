//! The mutants keep up with the source. These tests notice a stale mutant at once, and build nothing.
use std::{collections::BTreeMap, fs};

use synod_xtask::{
    command::root,
    mutants::{
        catalog::{self, Detector},
        scratch,
    },
};

#[test]
fn every_mutant_can_be_planted() {
    let mutants = catalog::read(root()).unwrap();
    assert!(mutants.len() > 100, "only {} mutants were found", mutants.len());
    let misfits = mutants.iter().filter_map(|mutant| {
        let error = mutant.apply(|file| Ok(fs::read_to_string(root().join(file))?)).err()?;
        Some(format!("{}: {error:#}", mutant.name))
    });
    let misfits = misfits.collect::<Vec<_>>();
    assert!(misfits.is_empty(), "{}", misfits.join("\n"));
}

#[test]
fn every_named_test_is_in_its_package() {
    let manifest: toml::Table = fs::read_to_string(root().join("Cargo.toml")).unwrap().parse().unwrap();
    let mut sources = BTreeMap::<String, String>::new();
    for member in manifest["workspace"]["members"].as_array().unwrap().iter().filter_map(|it| it.as_str()) {
        let below_group = member.trim_start_matches("core/").trim_start_matches("subjects/");
        let source = sources.entry(format!("synod-{}", below_group.replace('/', "-"))).or_default();
        // A detector builds the library's unit tests or the program `it`.
        for folder in ["src", "it", "tests/it"].map(|folder| root().join(member).join(folder)) {
            for file in scratch::files(&folder).unwrap_or_default() {
                source.push_str(&fs::read_to_string(folder.join(file)).unwrap_or_default());
            }
        }
    }

    for mutant in catalog::read(root()).unwrap() {
        for detector in &mutant.detectors {
            let Detector::Test { package, name } = detector else { continue };
            let function = name.rsplit("::").next().unwrap();
            let exists = sources.get(package).is_some_and(|source| source.contains(function));
            assert!(exists, "{}: {package} has no test {function}", mutant.name);
        }
    }
}
