//! CI's two builds of tests together leave out no test.
use std::fs;

use synod_xtask::{
    command::{FEATURE_TESTS, root},
    mutants::scratch,
};

#[test]
fn every_test_that_plain_cargo_test_leaves_out_is_in_a_package_of_the_second_build() {
    let manifest: toml::Table = fs::read_to_string(root().join("Cargo.toml")).unwrap().parse().unwrap();
    let folders =
        |key: &str| manifest["workspace"][key].as_array().unwrap().iter().filter_map(|it| it.as_str());
    let mut needed = Vec::new();
    for file in scratch::files(root()).unwrap() {
        let path = file.to_string_lossy().replace('\\', "/");
        let folder = [path.split_once("/src/"), path.split_once("/tests/")].into_iter().flatten().min();
        let Some((folder, _)) = folder.filter(|_| path.ends_with(".rs")) else { continue };
        let text = fs::read_to_string(root().join(&file)).unwrap();
        let has_line = |start: &str| text.lines().any(|line| line.trim().starts_with(start));
        let is_left_out =
            folders("members").any(|it| it == folder) && folders("default-members").all(|it| it != folder);
        let is_gated =
            ["nodes", "spec"].iter().any(|name| has_line(&format!("#[cfg(feature = \"{name}\")]")));
        if (is_left_out && has_line("#[test]")) || (is_gated && path.contains("/tests/")) {
            needed.push(if folder == "synod" {
                folder.to_owned()
            } else {
                format!("synod-{}", folder.replace('/', "-"))
            });
        }
    }
    assert!(["synod-tla", "synod-cli"].iter().all(|it| needed.iter().any(|found| found == it)), "{needed:?}");
    needed.retain(|package| !FEATURE_TESTS.split(' ').any(|word| word == package));
    assert_eq!(needed, [] as [&str; 0], "add these packages to FEATURE_TESTS in xtask/src/command.rs");
}
