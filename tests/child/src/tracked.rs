//! Tells the repository's files from a user's own.
use std::path::Path;

use crate::Program;

/// Returns the paths that Git tracks in the clone at `root`, or `None` without Git or a clone.
pub fn tracked_paths(root: &Path) -> Option<Vec<String>> {
    if !root.join(".git").exists() {
        return None;
    }
    let git = Program::new("git").args(["ls-files", "-z"]).current_dir(root).try_start().ok()?.output();
    if !git.status.success() {
        return None;
    }

    // A file may be deleted and not committed yet.
    let listing = String::from_utf8_lossy(&git.stdout);
    Some(listing.split_terminator('\0').filter(|path| root.join(path).exists()).map(str::to_owned).collect())
}
