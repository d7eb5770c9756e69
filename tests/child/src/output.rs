//! Prepares output for a snapshot, which must be short and the same on every machine.
use std::{
    env, io,
    path::{self, Path},
};

/// Returns the lines whose first word is `label`, such as `error:` or `✗`, without their indentation.
pub fn lines_labelled(text: &str, label: &str) -> String {
    let lines = text.lines().filter(|line| line.split_whitespace().next() == Some(label));
    lines.map(str::trim).collect::<Vec<_>>().join("\n")
}

/// Returns output as a program on Unix would print it. On Unix, the text stays as it is.
pub fn portable(text: &str) -> String {
    const SYSTEM_ERRORS: [(i32, &str); 3] = [
        (2, "No such file or directory (os error 2)"),
        (3, "No such file or directory (os error 2)"),
        (10061, "Connection refused (os error 111)"),
    ];
    if cfg!(unix) {
        return text.to_owned();
    }
    let mut text: String = text.split_inclusive('\n').map(with_slashes).collect();
    for (code, on_unix) in SYSTEM_ERRORS {
        text = text.replace(&io::Error::from_raw_os_error(code).to_string(), on_unix);
    }
    text.replace("synod.exe", "synod").replace("synod-wrong.exe", "synod-wrong")
}

/// Replaces the backslashes that separate the parts of a path. Those of JSON's escapes, TLA+ and man pages
/// stay.
fn with_slashes(line: &str) -> String {
    let is_json = line.trim_start().starts_with(['{', '[', '"']);
    let separator = if is_json { r"\\" } else { r"\" };
    let is_of_a_name = |letter: char| letter.is_alphanumeric() || ":._".contains(letter);
    let mut parts = line.split(separator);
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |before, after| {
        let is_in_a_path = before.ends_with(is_of_a_name) && after.starts_with(is_of_a_name);
        before + if is_in_a_path { "/" } else { separator } + after
    })
}

/// Replaces the directory of each absolute path by `[dir]`, and each line number in a Rust file by `[line]`.
pub fn redacted(text: &str) -> String {
    // The checkout and the temporary directory may have separators in their names, so they are replaced
    // first.
    let checkout = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this is tests/child");
    let mut text = portable(text);
    for folder in [checkout, &env::temp_dir()] {
        let folder = portable(folder.to_string_lossy().trim_end_matches(path::is_separator));
        text = text.replace(&(folder + "/"), "/dir/");
    }
    // Under Wine, the checkout is named as on Linux, and a canonical path has this drive before it.
    text = text.replace("Z:/dir/", "/dir/");

    let is_separator = |letter: char| letter.is_whitespace() || "\"`()".contains(letter);
    let mut redacted = String::new();
    for piece in text.split_inclusive(is_separator) {
        let (mut word, separator) = piece.split_at(piece.trim_end_matches(is_separator).len());
        if let Some((_, file)) = word.strip_prefix('/').and_then(|path| path.rsplit_once('/')) {
            redacted += "[dir]/";
            word = file;
        }
        match word.split_once(".rs:") {
            Some((stem, _)) => redacted.extend([stem, ".rs:[line]"]),
            None => redacted += word,
        }
        redacted += separator;
    }
    redacted
}
