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
    // The package `synod-a-b` is in the folder `a-b` or `a/b`.
    let mut sources = BTreeMap::<String, String>::new();
    for file in scratch::files(root()).unwrap() {
        let parts = file.iter().filter_map(|part| part.to_str()).collect::<Vec<_>>();
        let depth = parts.iter().skip(1).position(|part| ["src", "tests"].contains(part));
        if let Some(depth) = depth.filter(|_| file.extension().is_some_and(|ending| ending == "rs")) {
            let source = sources.entry(format!("synod-{}", parts[..=depth].join("-"))).or_default();
            source.push_str(&fs::read_to_string(root().join(&file)).unwrap());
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
