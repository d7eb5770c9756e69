//! `cargo x api`: does a program that was written for the last release still compile?
//!
//! No single tool sees every break, so there are three checks:
//!
//! 1. The manifests keep every published crate, its folder and its features. Rustdoc's JSON has none of
//!    these.
//! 2. cargo-semver-checks compares the JSON of each crate. It sees no types, so `signatures` compares those.
//! 3. The release's tests and examples, and an import of each of its public paths, are type-checked against
//!    today's crates.
use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Command, ExitCode, Stdio},
};

use anyhow::{Context, Result, bail, ensure};
use synod_xtask::command::{self, Missing, cargo};

mod manifests;
mod paths;
mod programs;
mod signatures;
mod build_dir;

use build_dir::Build;
use manifests::Workspace;

/// The commit of the last release.
const RELEASE: &str = "c4c185c";

fn main() -> ExitCode {
    command::exit(run().map(|()| ExitCode::SUCCESS))
}

fn run() -> Result<()> {
    ensure!(
        output(&mut cargo("semver-checks --version")).is_ok(),
        Missing("cargo-semver-checks; `cargo install --locked cargo-semver-checks@0.51.0`")
    );
    let folder = command::target()?.join("api");
    fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    // Two runs would overwrite each other's copy of the source.
    let lock = File::create(folder.join("lock")).and_then(|file| file.lock().map(|()| file));
    let _lock = lock.with_context(|| format!("cannot lock {}", folder.display()))?;
    eprintln!("{}", check(command::root(), RELEASE, &folder, semver_checks)?);
    Ok(())
}

/// Checks the files of `root` against `commit`, and says what was checked. All that it writes goes to
/// `folder`.
///
/// `compare` takes the released and the current JSON of one crate, and tells whether they are compatible.
fn check(
    root: &Path,
    commit: &str,
    folder: &Path,
    compare: impl Fn(&Path, &Path) -> Result<bool>,
) -> Result<String> {
    let released = Workspace::read(&export(root, commit, folder)?)?;
    let current = Workspace::read(root)?;
    let crates = released.published().count();
    ensure!(crates > 0, "{commit} has no published library, so there is nothing to compare");
    let failure =
        |breaks: &[String]| format!("programs written for {commit} may break:\n  {}", breaks.join("\n  "));

    eprintln!("[1/3] the folders and features of {crates} crates");
    let mut breaks = manifests::breaks(&released, &current);
    let has_all = released.published().all(|old| current.find(&old.name).is_some());
    ensure!(has_all, "{}\nThe other checks need every crate, and did not run.", failure(&breaks));
    breaks.iter().for_each(|it| eprintln!("{it}"));

    eprintln!("[2/3] cargo-semver-checks on {crates} crates");
    let baseline = baseline(&released, commit, folder)?;
    let imports = paths::imports(&released.json_files(&baseline)?)?;
    let build = Build::prepare(folder, &current, &released, &imports)?;
    let docs = build.document()?;
    breaks.extend(signatures::changed(&released.json_files(&baseline)?, &released.json_files(&docs)?)?);
    for package in released.published() {
        let compatible = compare(&package.json(&baseline)?, &package.json(&docs)?);
        if !compatible.with_context(|| format!("cannot compare {}", package.name))? {
            breaks.push(format!("{}: cargo-semver-checks found the breaks above", package.name));
        }
    }

    let programs = format!(
        "{} test programs, {} examples and {} public paths",
        programs::count(&released, "test"),
        programs::count(&released, "example"),
        imports.lines().count()
    );
    eprintln!("[3/3] the release's {programs}");
    if !build.type_check()? {
        breaks.push(
            "the release's tests, examples or public paths do not compile: see the errors above".into(),
        );
    }
    ensure!(breaks.is_empty(), failure(&breaks));
    let new = current.published().count() - crates;
    Ok(format!(
        "no break since {commit}: {crates} crates compared ({new} more are new), {programs} type-checked"
    ))
}

fn semver_checks(released: &Path, current: &Path) -> Result<bool> {
    // The release type is forced, because the tool would let a new major version excuse every break.
    let mut tool = cargo("semver-checks --release-type minor --baseline-rustdoc");
    tool.arg(released).arg("--current-rustdoc").arg(current);
    let output = tool.output().with_context(|| format!("cannot start {tool:?}"))?;
    // Only failures and warnings go to stdout.
    if !output.stdout.is_empty() {
        eprintln!("{}:{}", current.display(), String::from_utf8_lossy(&output.stdout));
    }
    match output.status.code() {
        Some(0) => Ok(true),
        Some(100) => Ok(false),
        _ => bail!("{tool:?} ended with {}:\n{}", output.status, String::from_utf8_lossy(&output.stderr)),
    }
}

/// Writes the files of the commit to a folder of their own, unless they are there already.
fn export(root: &Path, commit: &str, folder: &Path) -> Result<PathBuf> {
    ensure!(output(&mut git(root, "--version")).is_ok(), Missing("git; install it"));
    output(&mut git(root, &format!("cat-file -e {commit}^{{commit}}"))).with_context(|| {
        format!(
            "the released commit {commit} is not in {}; in a shallow clone, run `git fetch --unshallow`",
            root.display()
        )
    })?;
    let files = folder.join(format!("release-{commit}"));
    let partial = folder.join("partial");
    if !files.exists() {
        remove(&partial)?;
        fs::create_dir_all(&partial)?;
        // A separate index leaves the user's staged changes alone.
        for line in [&format!("read-tree {commit}"), "checkout-index --all"] {
            let mut git = git(root, line);
            output(git.env("GIT_INDEX_FILE", folder.join("index")).env("GIT_WORK_TREE", &partial))?;
        }
        fs::rename(&partial, &files)?;
    }
    Ok(files)
}

/// Returns the folder with the release's JSON. It is made once for each toolchain, because the format changes
/// with rustdoc.
fn baseline(released: &Workspace, commit: &str, folder: &Path) -> Result<PathBuf> {
    let version = output(&mut cargo("--version"))?;
    let baseline =
        folder.join(format!("baseline-{commit}-{}", version.split(' ').nth(1).unwrap_or_default()));
    if !baseline.exists() {
        eprintln!("documenting {commit}; later runs reuse {}", baseline.display());
        let docs = Build::prepare(folder, released, released, "")?.document()?;
        // The folder gets its name last, so that an interrupted run leaves no half of a baseline.
        fs::rename(docs, &baseline)?;
    }
    Ok(baseline)
}

fn git(root: &Path, line: &str) -> Command {
    let mut git = Command::new("git");
    git.args(line.split(' ')).current_dir(root);
    // In a hook, these variables would override the folder.
    git.env_remove("GIT_DIR").env_remove("GIT_INDEX_FILE").env_remove("GIT_WORK_TREE");
    git
}

/// Returns what the program prints. If it fails, the error has its stderr.
fn output(command: &mut Command) -> Result<String> {
    let output =
        command.stdin(Stdio::null()).output().with_context(|| format!("cannot start {command:?}"))?;
    ensure!(
        output.status.success(),
        "{command:?} failed: {}",
        String::from_utf8_lossy(&output.stderr).trim()
    );
    Ok(String::from_utf8(output.stdout)?)
}

fn read(file: &Path) -> Result<String> {
    fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))
}

fn remove(folder: &Path) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder).with_context(|| format!("cannot remove {}", folder.display()))?;
    }
    Ok(())
}

// These need Git, which Windows may lack.
#[cfg(all(test, unix))]
mod tests;
