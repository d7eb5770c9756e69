//! Checks that the projects of `synod new` compile after a move. Their copy of Synod is cut from the sources,
//! so only a compiler can tell that nothing is missing.
use std::{fs, process::Command};

use anyhow::{Context, Result};

use crate::command::{built_for_tests, cargo, root, run_checked, target};

/// The options of `synod new`, each with all features that such a project may turn on.
const PROJECTS: [(&str, &str); 3] = [
    ("--copy", "program,spec,stateright,synod/nodes,synod/library"),
    ("--copy --library", "program,synod/spec,synod/nodes"),
    ("--copy --algorithms", "program,spec,synod/nodes,synod/library,synod/algorithms"),
];

pub(crate) fn run() -> Result<()> {
    let synod = built_for_tests("synod")?;
    let folder = target()?.join("projects");
    let written = folder.join("written");
    let moved = folder.join("moved");
    for (options, features) in PROJECTS {
        for old in [&written, &moved].into_iter().filter(|old| old.exists()) {
            fs::remove_dir_all(old).with_context(|| format!("cannot remove {}", old.display()))?;
        }
        run_checked(Command::new(&synod).arg("new").arg(&written).args(options.split(' ')))?;
        fs::rename(&written, &moved).context("cannot move the project")?;
        fs::copy(root().join("Cargo.lock"), moved.join("Cargo.lock")).context("cannot copy Cargo.lock")?;
        let mut check = cargo(&format!("check --all-targets --features {features} --target-dir"));
        check.env("CARGO_BUILD_BUILD_DIR", folder.join("target"));
        run_checked(check.arg(folder.join("target")).current_dir(&moved))?;
    }
    Ok(())
}
