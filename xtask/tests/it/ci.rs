//! Plain `cargo test` leaves out no crate.
use std::fs;

use synod_xtask::command::root;

#[test]
fn every_member_but_the_quick_program_is_a_default_member() {
    let manifest: toml::Table = fs::read_to_string(root().join("Cargo.toml")).unwrap().parse().unwrap();
    let folders =
        |key: &str| manifest["workspace"][key].as_array().unwrap().iter().filter_map(|it| it.as_str());
    let left_out = folders("members").filter(|member| folders("default-members").all(|it| it != *member));
    assert_eq!(Vec::from_iter(left_out), ["cli/quick"]);
}
