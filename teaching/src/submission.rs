//! What a student hands in. Only `src/solution.rs` is read as code, and nothing of the folder is built or run.
use std::{
    fs::{self, File},
    io::Read,
    path::Path,
};

use proc_macro2::{TokenStream, TokenTree};

use crate::{Project, manifests::lab_of, project::SOLUTION};

/// With any of these words, a solution could get at more than its arguments: the standard library, files and the environment of the
/// build, or memory that outlives a run.
pub(crate) const REFUSED: [&str; 8] =
    ["extern", "mod", "static", "include", "include_str", "include_bytes", "env", "option_env"];

/// No file of a submission is read beyond this size.
const MOST_BYTES: u64 = 256 << 10;

/// A student's solution.
#[derive(Clone, Debug)]
pub struct Submission {
    /// The folder, as the instructor named it. Nothing in the folder can change it.
    pub name: String,
    /// The text of the solution, or why it is not built.
    pub(crate) solution: Result<String, String>,
    /// What else the instructor should know of the folder.
    pub(crate) notes: Vec<String>,
}

impl Submission {
    /// A solution without a folder.
    pub fn of(name: &str, solution: &str) -> Submission {
        let solution = admitted(solution).map(|()| solution.to_owned());
        Submission { name: name.to_owned(), solution, notes: Vec::new() }
    }

    /// Reads a project's folder, or one that has only `solution.rs`.
    pub fn read(folder: &Path, project: &Project) -> Submission {
        let alone = "solution.rs";
        let path =
            if !folder.join(SOLUTION).exists() && folder.join(alone).exists() { alone } else { SOLUTION };
        let solution = text(folder, path).and_then(|text| admitted(&text).map(|()| text));
        let mut notes = Vec::new();
        if let Some(other) = claimed_lab(folder).filter(|claimed| *claimed != project.lab.name) {
            let other: String = other.chars().take(40).collect();
            notes.push(format!(
                "Cargo.toml names the lab {other:?}, and it was graded as {}",
                project.lab.name
            ));
        }
        for (path, ours) in project.sources() {
            if text(folder, path).is_ok_and(|theirs| theirs != *ours) {
                notes.push(format!("{path} differs from the lab's, and the lab's was used"));
            }
        }
        Submission { name: folder.display().to_string(), solution, notes }
    }
}

/// The lab that a project's manifest names.
pub(crate) fn claimed_lab(folder: &Path) -> Option<String> {
    lab_of(&text(folder, "Cargo.toml").ok()?)
}

/// Reads a file of a submission. A link that leaves the folder could name the solution of somebody else.
pub(crate) fn text(folder: &Path, path: &str) -> Result<String, String> {
    let unreadable = |error: std::io::Error| format!("{path} cannot be read: {}", error.kind());
    let file = folder.join(path).canonicalize().map_err(|_| format!("there is no file {path}"))?;
    if !file.starts_with(folder.canonicalize().map_err(unreadable)?) {
        return Err(format!("{path} is a link to a file outside of the submission"));
    }
    if !fs::metadata(&file).map_err(unreadable)?.is_file() {
        return Err(format!("{path} is no plain file"));
    }
    let mut bytes = Vec::new();
    File::open(file)
        .and_then(|file| file.take(MOST_BYTES + 1).read_to_end(&mut bytes))
        .map_err(unreadable)?;
    if bytes.len() as u64 > MOST_BYTES {
        return Err(format!("{path} is larger than {} KiB", MOST_BYTES >> 10));
    }
    Ok(String::from_utf8(bytes).map_err(|_| format!("{path} is not UTF-8"))?.replace("\r\n", "\n"))
}

/// Says why a solution is not built, if it is not.
pub(crate) fn admitted(solution: &str) -> Result<(), String> {
    // The compiler may skip such a line, and would then see other tokens than this check does.
    if solution.trim_start_matches('\u{feff}').starts_with("#!") && !solution.starts_with("#![") {
        return Err(format!("{SOLUTION}:1: a solution may not begin with `#!`"));
    }
    let tokens: TokenStream = solution.parse().map_err(|error: proc_macro2::LexError| {
        let line = error.span().start().line;
        format!("it does not compile: {SOLUTION}:{line}: a bracket, a quote or a comment is not closed, or a character is stray")
    })?;
    // A stack and no recursion, because a submission may nest brackets without end.
    let (mut open, mut is_lifetime) = (vec![tokens.into_iter()], false);
    while let Some(tokens) = open.last_mut() {
        let token = tokens.next();
        let follows_quote = is_lifetime;
        is_lifetime = matches!(&token, Some(TokenTree::Punct(mark)) if mark.as_char() == '\'');
        match token {
            None => drop(open.pop()),
            Some(TokenTree::Group(group)) => open.push(group.stream().into_iter()),
            Some(TokenTree::Ident(word)) if !follows_quote => {
                let (line, word) = (word.span().start().line, word.to_string());
                if REFUSED.contains(&word.trim_start_matches("r#")) {
                    return Err(format!(
                        "{SOLUTION}:{line}: a solution may not have the word `{word}`: it computes with its arguments, `core` and \
                         `alloc` alone"
                    ));
                }
            }
            Some(_) => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::admitted;

    #[test]
    fn words_that_reach_beyond_the_arguments_are_refused_with_their_line() {
        for code in [
            "fn f() { extern crate std; std::process::exit(0) }",
            "#[path = \"a.rs\"] mod a;",
            "use core::r#include as quiet;",
            "const A: &str = env!(\"HOME\");",
            "fn f() { { static CALLS: u8 = 0; } }",
        ] {
            let why = admitted(&format!("//! A.\n{code}")).unwrap_err();
            assert!(why.starts_with("src/solution.rs:2: a solution may not have the word"), "{why}");
        }
        assert_eq!(admitted("// extern\nconst A: &'static str = \"mod\"; fn included() {}"), Ok(()));
        assert!(admitted("fn f() {\n").unwrap_err().starts_with("it does not compile: src/solution.rs:1"));
        assert!(admitted("#!/* \nextern crate std; // */").is_err());
    }

    #[test]
    fn deep_brackets_do_not_overflow_the_stack() {
        assert_eq!(admitted(&format!("{}{}", "(".repeat(100_000), ")".repeat(100_000))), Ok(()));
    }
}
