//! Finds a public repository that has the sources, from what Cargo and Git have recorded. No host is
//! contacted.
use std::{
    env, fs,
    path::Path,
    process::{Command, Stdio},
};

use crate::{tree::built_from, without_credentials, workspace::table};

/// These top-level domains are reserved, or are in common use within private networks.
const LOCAL_DOMAINS: &str = "alt arpa corp example home internal intranet invalid lan local localdomain localhost onion private svc test";

/// A commit of Synod that other machines can fetch.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Revision {
    pub url: String,
    /// The whole hash.
    pub commit: String,
}

impl Revision {
    /// Returns what `cargo install --git` built this program from, even if Cargo has deleted its checkout
    /// since.
    pub fn installed() -> Option<Revision> {
        Revision::of_program(&env::current_exe().ok()?.canonicalize().ok()?, built_from())
    }

    /// The remote of Cargo's checkout is a local cache, so the URL comes from its list of installed packages.
    fn of_program(program: &Path, built_from: &Path) -> Option<Revision> {
        // The checkout is CARGO_HOME/git/checkouts/REPOSITORY/SHORT-HASH.
        let checkouts = built_from.ancestors().nth(2).filter(|it| it.ends_with("git/checkouts"))?;
        let short = built_from.file_name()?.to_str()?;
        // The list lies beside `bin`. A program that was copied from there may still be listed in CARGO_HOME.
        [program, checkouts].into_iter().find_map(|below| {
            let list = fs::read_to_string(below.ancestors().nth(2)?.join(".crates.toml")).ok()?;
            table(&list.parse().ok()?, "v1").keys().find_map(|package| {
                let (source, commit) = package.split_once(" (git+")?.1.strip_suffix(')')?.rsplit_once('#')?;
                // The query names a branch or a tag.
                Revision::public(source.split('?').next()?, commit).filter(|_| commit.starts_with(short))
            })
        })
    }

    /// Returns the commit of a clone once for each public remote that has it in a remote-tracking branch,
    /// with `origin` first. The list is empty if a tracked file has changed, or if Git cannot tell.
    pub fn of_clone(root: &Path) -> Vec<Revision> {
        // Untracked files do not count, because earlier projects and traces often lie in the clone.
        let is_clean = |_: &String| {
            git(root, &["status", "--porcelain", "--untracked-files=no"]).is_some_and(|it| it.is_empty())
        };
        let Some(commit) = git(root, &["rev-parse", "HEAD"]).filter(is_clean) else { return Vec::new() };
        let remotes = git(root, &["remote"]).unwrap_or_default();
        let mut remotes: Vec<&str> = remotes.lines().collect();
        remotes.sort_by_key(|name| *name != "origin");
        let at = |remote: &str| {
            // `git remote get-url` would apply this machine's `insteadOf`. Git fetches from the first URL.
            let urls = git(root, &["config", "--get-all", &format!("remote.{remote}.url")])?;
            let revision = Revision::public(urls.lines().next()?, &commit)?;
            let branches = format!("refs/remotes/{remote}/");
            let having = git(root, &["for-each-ref", "--count=1", "--contains", &commit, &branches])?;
            (!having.is_empty()).then_some(revision)
        };
        remotes.into_iter().filter_map(at).collect()
    }

    /// Returns whether this URL names the same repository.
    pub fn is_at(&self, url: &str) -> bool {
        let [ours, theirs] = [&self.url, url].map(|it| it.trim_end_matches('/').trim_end_matches(".git"));
        ours == theirs
    }

    /// A URL counts as public if it has `https`, no credentials, and a domain name that is not reserved for
    /// local networks.
    fn public(url: &str, commit: &str) -> Option<Revision> {
        let host = url.strip_prefix("https://")?.split(['/', ':']).next()?.to_ascii_lowercase();
        let (_, top) = host.rsplit_once('.')?;
        let is_public = top.starts_with(|c: char| c.is_ascii_alphabetic())
            && !LOCAL_DOMAINS.split(' ').any(|local| local == top)
            && without_credentials(url) == url;
        is_public.then(|| Revision { url: url.to_owned(), commit: commit.to_owned() })
    }
}

/// Returns the output of a command that succeeds.
fn git(root: &Path, args: &[&str]) -> Option<String> {
    // A release may lie within somebody else's repository. On macOS, starting a missing Git also opens a
    // dialog.
    if !root.join(".git").exists() {
        return None;
    }
    let mut git = Command::new("git");
    // In a hook, these name another repository.
    for name in ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR", "GIT_OBJECT_DIRECTORY"] {
        git.env_remove(name);
    }
    // A partial clone would fetch the objects that it lacks.
    git.env("GIT_ALLOW_PROTOCOL", "").arg("--no-optional-locks");
    let output = git.args(args).current_dir(root).stdin(Stdio::null()).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const URL: &str = "https://example.org/a/synod.git";

    #[test]
    fn only_https_without_credentials_at_a_public_name_is_public() {
        for url in [URL, "https://example.org:8443/@a/synod"] {
            assert!(Revision::public(url, "").is_some(), "{url}");
        }
        for url in [
            "../synod",
            "file:///srv/synod",
            "git@example.org:a/synod",
            "ssh://git@example.org/synod",
            "http://example.org/synod",
            "https://token@example.org/synod",
            "https://ann.lee:secret@example.org/synod",
            "https://example.org/synod?token=secret",
            "https://localhost:3000/synod.git",
            "https://git.Internal/synod",
            "https://git.test/synod",
            "https://example.org/synod#secret",
            "https://192.0.2.1/synod",
            "https://[::1]/synod",
        ] {
            assert_eq!(Revision::public(url, ""), None, "{url}");
        }
    }

    #[test]
    fn an_installed_program_has_the_revision_that_cargo_lists_for_its_checkout() {
        let dir = tempfile::tempdir().unwrap();
        let list = format!("[v1]\n\"synod-cli 0.1.1 (git+{URL}?tag=v1#abc1234ff)\" = [\"synod\"]\n");
        fs::write(dir.path().join(".crates.toml"), list).unwrap();
        for (program, built_from, is_found) in [
            ("bin/synod", "cargo/git/checkouts/synod-1/abc1234", true),
            ("copied/bin/synod", "git/checkouts/synod-1/abc1234", true),
            ("bin/synod", "git/checkouts/synod-1/def5678", false),
            ("bin/synod", "clones/abc", false),
        ] {
            let found = Revision::of_program(&dir.path().join(program), &dir.path().join(built_from));
            let expected = Revision { url: URL.into(), commit: "abc1234ff".into() };
            assert_eq!(found, is_found.then_some(expected), "{program} from {built_from}");
        }
    }

    /// This needs Git, which Windows may lack.
    #[test]
    #[cfg(unix)]
    #[ignore = "slow"]
    fn a_clone_has_a_revision_while_it_is_clean_and_a_public_remote_has_its_commit() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path();
        let run = |line: &str| {
            let line = format!("-c user.name=a -c user.email=a@example.org -c commit.gpgsign=false {line}");
            git(root, &line.split(' ').collect::<Vec<_>>()).expect(&line)
        };
        for folder in [".git", "release"] {
            fs::create_dir(root.join(folder)).unwrap();
        }
        fs::write(root.join("file"), "").unwrap();
        for (line, urls) in [
            ("init", &[][..]),
            ("commit --allow-empty -m first", &[]),
            (&format!("remote add origin {URL}"), &[]),
            ("remote add near ../synod", &[]),
            ("update-ref refs/remotes/near/main HEAD", &[]),
            ("update-ref refs/remotes/origin/main HEAD", &[URL]),
            ("remote set-url near https://example.org/fork", &[URL, "https://example.org/fork"]),
            ("add file", &[]),
            ("commit -m second", &[]),
            ("update-ref refs/remotes/origin/main HEAD", &[URL]),
            ("remote remove near", &[URL]),
            ("checkout HEAD~", &[URL]),
        ] {
            run(line);
            let found = Revision::of_clone(root);
            assert_eq!(found.iter().map(|it| &it.url).collect::<Vec<_>>(), urls, "after {line}");
        }
        assert_eq!(Revision::of_clone(root)[0].commit, run("rev-parse origin/main~"));
        assert_eq!(Revision::of_clone(&root.join("release")), []);
    }
}
