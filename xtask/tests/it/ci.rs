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
        let Some((folder, _)) = folder.filter(|_| path.ends_with(".rs") && !path.contains("/template"))
        else {
            continue;
        };
        let text = fs::read_to_string(root().join(&file)).unwrap();
        let has_line = |start: &str| text.lines().any(|line| line.trim().starts_with(start));
        let is_left_out =
            folders("members").any(|it| it == folder) && folders("default-members").all(|it| it != folder);
        let gates = text.lines().filter(|line| line.contains("cfg"));
        let is_gated = gates
            .flat_map(|line| line.split("feature = \"").skip(1))
            .any(|rest| rest.starts_with("nodes\"") || rest.starts_with("spec\""));
        let has_tests = has_line("#[test]") || has_line("//! ```") || has_line("/// ```");
        if (is_left_out && has_tests) || (is_gated && (has_tests || path.contains("/tests/"))) {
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
