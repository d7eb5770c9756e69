//! Finds the folder with Synod's sources.
use std::{
    env,
    path::{Path, PathBuf},
};

/// A checkout of Synod, or the copy of one that a release has.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Tree {
    pub root: PathBuf,
    /// The tree was installed with this program, so it may be read-only, and the machine may have no Cargo.
    pub is_installed: bool,
}

impl Tree {
    /// Says why [`Tree::find`] has found nothing without a folder.
    pub const MISSING: &str = "this program has no sources of Synod: there is no share/synod beside its own folder, and the \
                               checkout that this program was built from is gone";

    /// Returns the tree in this folder. Without a folder, it returns the one that was installed with this
    /// program, or else the one that the program was built from. Only a tree that has the path `needed`
    /// counts.
    pub fn find(folder: Option<&Path>, needed: &str) -> Option<Tree> {
        match folder {
            Some(folder) => Tree::at(folder, needed, false),
            None => Tree::of_program(&env::current_exe().unwrap_or_default(), built_from(), needed),
        }
    }

    fn of_program(program: &Path, built_from: &Path, needed: &str) -> Option<Tree> {
        // pipx and uv put a link to the program on the path.
        let program = dunce::canonicalize(program).unwrap_or_default();
        // The program is in PREFIX/bin, or in PREFIX/Python3N/Scripts after `pip install --user` on Windows.
        let mut prefixes = program.ancestors().skip(2).take(if cfg!(windows) { 2 } else { 1 });
        let installed =
            prefixes.find_map(|prefix| Tree::at(&prefix.join("share").join("synod"), needed, true));
        installed.or_else(|| Tree::at(built_from, needed, false))
    }

    fn at(folder: &Path, needed: &str, is_installed: bool) -> Option<Tree> {
        let root = dunce::canonicalize(folder).ok().filter(|root| root.join(needed).exists())?;
        Some(Tree { root, is_installed })
    }
}

/// Returns the root of the checkout that this program was built from, which may be gone.
pub(crate) fn built_from() -> &'static Path {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    own.ancestors().nth(2).unwrap_or(own)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_installed_tree_comes_before_the_checkout_and_then_there_is_none() {
        let temporary = tempfile::tempdir().unwrap();
        let dir = dunce::canonicalize(temporary.path()).unwrap();
        for folder in ["bin", "share/synod/needed", "checkout/needed"] {
            fs::create_dir_all(dir.join(folder)).unwrap();
        }
        fs::write(dir.join("bin/synod"), "").unwrap();
        let found = || Tree::of_program(&dir.join("bin/synod"), &dir.join("checkout"), "needed");
        for (folder, is_installed) in [("share/synod", true), ("checkout", false)] {
            assert_eq!(found(), Some(Tree { root: dir.join(folder), is_installed }));
            fs::remove_dir(dir.join(folder).join("needed")).unwrap();
        }
        assert_eq!(found(), None);
    }
}
