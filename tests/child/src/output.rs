//! Prepares output for a snapshot, which must be short and the same on every machine.

/// Returns the lines whose first word is `label`, such as `error:` or `✗`, without their indentation.
pub fn labelled(text: &str, label: &str) -> String {
    let lines = text.lines().filter(|line| line.split_whitespace().next() == Some(label));
    lines.map(str::trim).collect::<Vec<_>>().join("\n")
}

/// Replaces the directory of each absolute path by `[dir]`, and each line number in a Rust file by `[line]`.
pub fn redacted(text: &str) -> String {
    // The checkout and the temporary directory may have separators in their names, so they are replaced first.
    let checkout = env!("CARGO_MANIFEST_DIR").trim_end_matches("tests/child");
    let temporary = std::env::temp_dir().join("");
    let text = text.replace(checkout, "/dir/").replace(&*temporary.to_string_lossy(), "/dir/");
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
