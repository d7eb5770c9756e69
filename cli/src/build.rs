//! Sets `SYNOD_VERSION`, which `synod --version` prints: the version, with the commit if that is known.
use std::{env, path::Path, process::Command};

/// `git archive` replaces this placeholder by the commit, as `.gitattributes` asks.
const ARCHIVED_COMMIT: &str = "$Format:%H$";

const SHORT_HASH_LENGTH: usize = 10;

fn main() {
    // Without this line, every edit in the package would run the script again.
    println!("cargo::rerun-if-changed=src/build.rs");

    let commit = if ARCHIVED_COMMIT.starts_with('$') {
        checked_out_commit()
    } else {
        Some(ARCHIVED_COMMIT.to_owned())
    };

    let version = env!("CARGO_PKG_VERSION");
    match commit.as_deref().and_then(|commit| commit.get(..SHORT_HASH_LENGTH)) {
        Some(commit) => println!("cargo::rustc-env=SYNOD_VERSION={version} ({commit})"),
        None => println!("cargo::rustc-env=SYNOD_VERSION={version}"),
    }
}

/// Returns the commit of Synod's own checkout, and asks Cargo to run this script again when it changes.
fn checked_out_commit() -> Option<String> {
    let package = env::var_os("CARGO_MANIFEST_DIR")?;
    let root = Path::new(&package).parent()?;
    // A copy of Synod may lie within a user's repository, whose commit says nothing about it.
    if !root.join(".git").exists() {
        return None;
    }
    let commit = git(root, &["rev-parse", "HEAD"])?;

    // Which of these files exist depends on the repository. Cargo would take a missing one as always changed.
    let branch = git(root, &["rev-parse", "--symbolic-full-name", "HEAD"])?;
    for name in ["HEAD", "logs/HEAD", "reftable", &branch] {
        let path = root.join(git(root, &["rev-parse", "--git-path", name])?);
        if path.exists() {
            println!("cargo::rerun-if-changed={}", path.display());
        }
    }

    Some(commit)
}

/// Returns the output of a command that succeeds.
fn git(root: &Path, arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").arg("--git-dir=.git").args(arguments).current_dir(root).output().ok()?;
    if !output.status.success() {
        return None;
    }
    Some(String::from_utf8(output.stdout).ok()?.trim().to_owned())
}
