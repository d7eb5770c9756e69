//! A project needs nothing of the machine on which it was started. `grading` builds one that was moved.
use std::{fs, path::Path};

use synod_teaching::Checkout;
use synod_tests_child::Program;

use crate::{folder, lab, run_to_end};

fn has_text(path: &Path, text: &str) -> bool {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().any(|entry| has_text(&entry.path(), text)),
        Err(_) => String::from_utf8_lossy(&fs::read(path).unwrap()).contains(text),
    }
}

#[test]
#[ignore = "slow"]
fn no_file_names_the_checkout_or_the_projects_folder() {
    let dir = folder("no-paths");
    let checkout = Checkout::open(None).unwrap();
    for name in ["raft-election", "open-raft"] {
        assert_eq!(lab(&dir, &format!("start {name}")).0, Some(0));
    }
    for path in [checkout.root(), &dir] {
        assert!(!has_text(&dir, &format!("{}/", path.display())), "a file names {}", path.display());
    }
    assert!(dir.join("raft-election/given/synod/core/simulator/src/lib.rs").is_file());
    assert!(!dir.join("raft-election/given/synod/raft").exists(), "the solution is not given");
}

#[test]
fn with_a_repository_nothing_is_copied() {
    let dir = folder("git");
    assert_eq!(lab(&dir, "start ping --git https://example.org/synod.git").0, Some(0));
    for manifest in ["Cargo.toml", "given/judge/Cargo.toml", "given/ping/Cargo.toml"] {
        let text = fs::read_to_string(dir.join("ping").join(manifest)).unwrap();
        assert!(text.contains("\nsynod-protocol = { git = \"https://example.org/synod.git\""), "{text}");
    }
    assert!(!dir.join("ping/given/synod").exists());
}

#[test]
#[ignore = "slow"]
fn a_moved_project_gives_the_same_hints_by_itself() {
    let dir = folder("own-hints");
    assert_eq!(lab(&dir, "start ping").0, Some(0));
    let project = dir.join("moved on");
    fs::rename(dir.join("ping"), &project).unwrap();
    fs::create_dir(project.join("synod-failures")).unwrap();
    fs::write(project.join("synod-failures/last"), "lost_pings_are_sent_again").unwrap();
    let own = |line: &str| {
        let mut cargo = Program::new(env!("CARGO"));
        cargo.arg("lab").args(line.split(' ')).current_dir(project.join("src"));
        // In a target folder that the user has set, the project's `cargo-lab` would replace ours.
        cargo.env("CARGO_TARGET_DIR", project.join("target"));
        run_to_end(cargo.env("CARGO_NET_OFFLINE", "true").env("CARGO_BUILD_BUILD_DIR", dir.join("build")))
    };
    for line in ["hint", "hint --level=3", "hint it_survives_faults --level 2"] {
        assert_eq!(own(line), lab(&project, line), "{line}");
    }
    for (line, why) in [
        ("hint --level 4", "the levels are 1, 2 and 3"),
        ("hint nothing", "its parts are a_ping"),
        ("status --part nothing", "the parts are a_ping"),
    ] {
        let (code, _, error) = own(line);
        assert!(code == Some(2) && error.contains(why), "{line}: {error}");
    }
}
