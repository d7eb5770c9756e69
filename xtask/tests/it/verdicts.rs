//! Runs the command on a workspace that compiles in an instant. Its `synod` prints the reports of sweeps for
//! the function `fails`.
//!
//! The command is `cargo x mutants`. It plants each bug (mutant) by a text replacement, and expects a test or
//! a sweep of seeds to catch it. Without a mutant, only seed 9000 fails.
use std::{fs, path::Path};

use synod_xtask::mutants;

const WORKSPACE: [(&str, &str); 8] = [
    (
        "Cargo.toml",
        "[workspace]\nmembers = ['cli', 'core/lab']\nresolver = '3'\n\
         [profile.release]\nopt-level = 0\n[profile.quick]\ninherits = 'release'\n",
    ),
    (
        "Cargo.lock",
        "version = 4\n[[package]]\nname = 'synod-cli'\nversion = '0.0.0'\ndependencies = ['synod-lab']\n\
         [[package]]\nname = 'synod-lab'\nversion = '0.0.0'\n",
    ),
    ("core/lab/Cargo.toml", "[package]\nname = 'synod-lab'\nedition = '2024'\n[features]\nfamily = []\n"),
    (
        "cli/Cargo.toml",
        "[package]\nname = 'synod-cli'\nedition = '2024'\n[dependencies]\nsynod-lab.path = '../core/lab'\n",
    ),
    (
        "core/lab/src/lib.rs",
        "/*\nlist! {\n\"family\" \"sum\";\n}\n*/\n\
         pub fn fails(seed: u64) -> bool { seed == 9000 }\npub fn sum(a: u8, b: u8) -> u8 { a + b }\n",
    ),
    (
        "core/lab/tests/it.rs",
        "#[test] fn adds() { assert_eq!(synod_lab::sum(2, 2), 4) }\n#[test] fn broken() { panic!() }\n",
    ),
    (
        "cli/src/main.rs",
        r##"fn main() {
            let Some(seeds) = std::env::args().nth(4) else { return };
            let (from, to) = seeds.split_once("..").unwrap();
            let seed = (from.parse().unwrap()..to.parse().unwrap()).find(|seed| synod_lab::fails(*seed));
            let counterexample = |seed| format!(r#"{{"seed":{seed},"property":"P","actions":3,"needs_timing":false}}"#);
            println!(r#"{{"stories":[{}]}}"#, seed.map(counterexample).unwrap_or_default());
        }"##,
    ),
    ("README.md", "No mutant changes this file.\n"),
];

/// Each has a name, the test that is to catch it (or else a sweep is), a fragment, its replacement, and the
/// expected result.
const MUTANTS: [[&str; 5]; 8] = [
    ["late-seed", "", "== 9000", "== 7000", "caught: seed 7000, 3 → 3 actions, P"],
    ["not-its-fault", "", "== 9000", ">= 9000", "ERROR: seed 9000 fails without the mutant, too"],
    ["minus", "adds", "a + b", "a - b", "caught: adds fails"],
    ["times", "adds", "a + b", "a * b", "MISSED: adds passes"],
    ["no-rust", "adds", "a + b", "a +", "ERROR: the mutant does not compile:"],
    ["stale", "adds", "b + a", "b", "ERROR: core/lab/src/lib.rs has this fragment 0 times"],
    ["red-before", "broken", "a + b", "a", "ERROR: without a mutant, synod-lab has no test broken"],
    ["renamed", "gone", "a + b", "a", "ERROR: without a mutant, synod-lab has no test gone"],
];

#[test]
#[ignore = "slow"]
fn only_a_failure_that_the_mutant_causes_is_a_catch() {
    let root = Path::new(env!("CARGO_TARGET_TMPDIR")).join("mutants");
    let _ = fs::remove_dir_all(&root);
    let catalog = MUTANTS.map(|[name, test, replace, by, _]| {
        let detector = if test.is_empty() { "sweep" } else { "test" };
        format!(
            "[[mutant]]\nname = '{name}'\nwhat = ''\ncaught_by = ['{detector}']\ntest = 'synod-lab {test}'\n\
             edit = [{{ file = 'core/lab/src/lib.rs', replace = '{replace}', by = '{by}' }}]\n"
        )
    });
    for (file, text) in WORKSPACE.into_iter().chain([("core/lab/mutants/sum.toml", &*catalog.concat())]) {
        fs::create_dir_all(root.join(file).parent().unwrap()).unwrap();
        fs::write(root.join(file), text).unwrap();
    }
    let run = |names: &[String]| {
        let mut out = Vec::new();
        let result = mutants::run(&root, &root.join("target"), names, &mut out);
        (result.map_err(|error| error.to_string()), String::from_utf8(out).unwrap())
    };

    let (result, out) = run(&[]);
    for [name, .., expected] in MUTANTS {
        assert!(out.lines().any(|row| row.starts_with(name) && row.contains(expected)), "{name}:\n{out}");
    }
    assert_eq!(result.unwrap_err(), "not caught: not-its-fault, times, no-rust, stale, red-before, renamed");

    // A later run starts from the real source again, and leaves the files alone that have not changed.
    let copy = root.join("target/mutants/source");
    let modified = || fs::metadata(copy.join("cli/src/main.rs")).unwrap().modified().unwrap();
    let before = modified();
    fs::write(copy.join("core/lab/src/lib.rs"), "a mutant that was left behind").unwrap();
    fs::remove_file(root.join("README.md")).unwrap();
    assert_eq!(run(&["minus".into()]).0, Ok(()));
    assert!(modified() == before && !copy.join("README.md").exists());
    assert_eq!(fs::read_to_string(root.join("core/lab/src/lib.rs")).unwrap(), WORKSPACE[4].1);
}
