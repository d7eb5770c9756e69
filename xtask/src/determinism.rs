//! The same seed gives the same bytes: in another process, and built another way.
use std::{fs, path::Path, process::Command};

use anyhow::{Context, Result, bail, ensure};

use crate::command::{built_for_tests, cargo, optimised, root, run_checked, target};

/// These options give a run of Raft that has every kind of fault in it.
const OPTIONS: &str = "--seed 7 --faults all";

/// `cargo raft` has no optimisation, no debug assertions and the fewest features.
pub(crate) fn with_cargo_raft() -> Result<()> {
    compare_with("quick", cargo(&format!("raft {OPTIONS}")))
}

pub(crate) fn with_release() -> Result<()> {
    compare_with("release", optimised(&format!("run raft {OPTIONS}")))
}

fn compare_with(profile: &str, mut other: Command) -> Result<()> {
    let out = target()?.join("determinism");
    let mut debug = Command::new(built_for_tests("synod")?);
    debug.args(["run", "raft"]).args(OPTIONS.split(' ')).current_dir(root());
    let debug = trace(&mut debug, &out.join("debug"))?;
    let other = trace(&mut other, &out.join(profile))?;
    match first_difference(&debug, &other) {
        None => Ok(()),
        Some(line) => bail!(
            "`synod run raft {OPTIONS}` differs between debug and {profile} from line {line} of trace.jsonl; both are in {}",
            out.display()
        ),
    }
}

fn trace(run: &mut Command, out: &Path) -> Result<Vec<u8>> {
    // What an earlier run left must not be taken for the trace of this one.
    if out.exists() {
        fs::remove_dir_all(out).with_context(|| format!("cannot empty {}", out.display()))?;
    }
    fs::create_dir_all(out).with_context(|| format!("cannot make {}", out.display()))?;
    run_checked(run.arg("--out").arg(out))?;
    let file = out.join("trace.jsonl");
    let bytes = fs::read(&file).with_context(|| format!("{run:?} left no {}", file.display()))?;
    ensure!(!bytes.is_empty(), "{run:?} left an empty {}", file.display());
    Ok(bytes)
}

/// Returns the number of the first line that differs.
fn first_difference(ours: &[u8], theirs: &[u8]) -> Option<usize> {
    if ours == theirs {
        return None;
    }
    let same = ours.iter().zip(theirs).take_while(|(a, b)| a == b).count();
    Some(1 + ours[..same].iter().filter(|byte| **byte == b'\n').count())
}

#[cfg(test)]
mod tests {
    use super::first_difference;

    #[test]
    fn the_first_line_that_differs_is_named() {
        assert_eq!(first_difference(b"a\nb\n", b"a\nb\n"), None);
        assert_eq!(first_difference(b"a\nb\n", b"x\nb\n"), Some(1));
        assert_eq!(first_difference(b"a\nb\n", b"a\nx\n"), Some(2));
        assert_eq!(first_difference(b"a\nb\n", b"a\nb\nc\n"), Some(3), "one goes on");
        assert_eq!(first_difference(b"", b"a\n"), Some(1));
    }
}
