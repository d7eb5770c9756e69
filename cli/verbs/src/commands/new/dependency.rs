//! How a new project gets Synod. No registry has it, and the path of a checkout would hold on this machine
//! only.
//!
//! So the project either depends on a Git revision or gets a vendored copy.
use anyhow::anyhow;
use serde_json::Value;
use synod_lab_core::commands::shell_quote;
use synod_teaching_sources::{Library, Origin, Revision, Tree, Workspace, without_credentials};

use super::{COPY, NewArgs};
use crate::failure::Failure;

pub(super) struct Dependency {
    /// The line of the manifest.
    pub line: String,
    /// A project that names a repository has none.
    pub copy: Option<Library>,
    /// Tells the user what was chosen.
    pub note: String,
}

impl Dependency {
    /// Follows the arguments. Where they leave the choice, a public revision comes before a copy.
    pub(super) fn choose(args: &NewArgs) -> Result<Dependency, Failure> {
        let tree = Tree::find(args.path.as_deref(), "synod/Cargo.toml");
        // The copy in another project has that file too, and no workspace.
        let tree = tree.filter(|tree| tree.root.join("Cargo.toml").is_file());
        let of_clone = tree.iter().flat_map(|tree| Revision::of_clone(&tree.root));
        let mut revisions = Revision::installed().into_iter().chain(of_clone);

        if let Some(given) = &args.git {
            let url = without_credentials(given);
            // Another repository may not have this program's commit.
            let commit = args.rev.clone().or_else(|| Some(revisions.find(|it| it.is_at(&url))?.commit));
            let mut dependency = Dependency::git(given, commit.as_deref());
            if url != *given {
                dependency.note += "\nwarning: Cargo.toml has the URL's credentials; before you commit it, move them to Git's credential helper";
            }
            return Ok(dependency);
        }

        if !args.copy
            && args.path.is_none()
            && let Some(revision) = revisions.next()
        {
            let mut dependency = Dependency::git(&revision.url, Some(&revision.commit));
            dependency.note += "; --copy writes a project that needs no access to it";
            return Ok(dependency);
        }

        let tree = tree.as_ref().ok_or_else(|| {
            Failure::usage(match &args.path {
                Some(path) => anyhow!(
                    "--path {}: there is no checkout of Synod; name a clone, or share/synod of a release",
                    path.display()
                ),
                None => anyhow!("{}; say where the library is: --path DIR or --git URL", Tree::MISSING),
            })
        })?;
        Dependency::copied(tree, args).map_err(Failure::environment)
    }

    fn git(url: &str, commit: Option<&str>) -> Dependency {
        // JSON and TOML quote alike.
        let rev = commit.map(|it| format!(", rev = {}", Value::from(it))).unwrap_or_default();
        let commit = commit.unwrap_or("the commit that the first build records in Cargo.lock");
        Dependency {
            line: format!("synod = {{ git = {}{rev} }}", Value::from(url)),
            copy: None,
            note: format!("Synod comes from {} at {commit}", without_credentials(url)),
        }
    }

    fn copied(tree: &Tree, args: &NewArgs) -> synod_teaching_sources::Result<Dependency> {
        let workspace = Workspace::read(&tree.root)?;
        let synod = workspace.inherited("synod")?;
        let line = synod.line(Origin::Copy(&format!("{COPY}/"))).trim_end().to_owned();
        // The project may turn on a feature later. Few projects need the algorithms, which are half of the
        // crates.
        let mut features = workspace.features(&synod)?;
        features.retain(|feature| {
            args.algorithms || !["algorithms", "raft", "paxos", "chain"].contains(&&**feature)
        });
        let copy = Library::of(&workspace, &[synod.with_features(features)])?.refusing_edits();
        let note = format!(
            "{}: a copy of Synod's library; commit it with the project. With --git URL, a project needs none",
            shell_quote(&args.folder.join(COPY).display().to_string())
        );
        Ok(Dependency { line, copy: Some(copy), note })
    }
}
