//! Checks on where a new project is written, and on the repository that it names.
use std::{
    fs,
    path::{Path, PathBuf},
};

/// Returns whether a folder is empty, apart from the `.git` of a new repository.
pub fn is_vacant(folder: &Path) -> bool {
    fs::read_dir(folder)
        .is_ok_and(|mut entries| entries.all(|it| it.is_ok_and(|it| it.file_name() == ".git")))
}

/// Accepts the URL of a repository if Cargo does.
///
/// # Errors
/// The URL has no scheme. The error suggests a form that Cargo accepts.
pub fn git_url(text: &str) -> Result<String, String> {
    if text.contains("://") {
        return Ok(text.to_owned());
    }
    Err(match text.split_once(':').filter(|(host, _)| host.contains('@')) {
        Some((host, path)) => format!("Cargo needs a URL with a scheme: write ssh://{host}/{path}"),
        None => "Cargo needs a URL that begins with https://, ssh:// or file://; for a folder, use --path"
            .to_owned(),
    })
}

/// Returns a URL without the parts that may hold a secret: the user, the password, and what follows the path.
/// SSH keeps the user, which it needs.
pub fn without_credentials(url: &str) -> String {
    let Some((scheme, rest)) = url.split_once("://") else { return url.to_owned() };
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let plain = match authority.rsplit_once('@') {
        Some((user, host)) if scheme.contains("ssh") => {
            format!("{}@{host}{path}", user.split(':').next().unwrap_or_default())
        }
        Some((_, host)) => format!("{host}{path}"),
        None => rest.to_owned(),
    };
    format!("{scheme}://{}", plain.split(['?', '#']).next().unwrap_or_default())
}

/// A project is a workspace of its own, and Cargo refuses an outer workspace whose `members` match it.
/// Returns advice if one is around it.
pub fn workspace_note(project: &Path) -> Option<String> {
    let project = dunce::canonicalize(project).ok()?;
    let is_root = |folder: &&Path| {
        let manifest = fs::read_to_string(folder.join("Cargo.toml")).unwrap_or_default();
        manifest.parse::<toml::Table>().is_ok_and(|manifest| manifest.contains_key("workspace"))
    };
    let root = project.ancestors().skip(1).find(is_root)?;
    let inside: PathBuf = project.strip_prefix(root).ok()?.into();
    Some(format!(
        "note: this project is a workspace of its own. If `members` in {} matches it, add `exclude = [{:?}]` there.",
        root.join("Cargo.toml").display(),
        inside.to_string_lossy().replace('\\', "/"),
    ))
}
