//! Quoting and wildcards for the user's shell: a POSIX shell on Unix, and both `cmd` and PowerShell on
//! Windows. The width of the help and the escaping of output are here too, because several programs share them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! A program cannot tell which shell of Windows has started it, so a printed command uses only the syntax
//! that both have.
#![doc(hidden)]

use std::{
    borrow::Cow,
    env,
    io::{self, IsTerminal},
    path::{Path, PathBuf},
};

pub mod terminal;

/// The examples and tables in the help are written for a terminal of this width.
pub const HELP_COLUMNS: usize = 80;

/// Returns the most columns that the help may use, for clap's `max_term_width`. Without it, clap would
/// wrap the output for a pipe at 100 columns, and ignore `COLUMNS` in a terminal.
pub fn help_width() -> usize {
    let default = if io::stdout().is_terminal() { usize::MAX } else { HELP_COLUMNS };
    env::var("COLUMNS").ok().and_then(|columns| columns.parse().ok()).unwrap_or(default)
}

/// Quotes an argument of a printed command, if the shell would split or change it.
pub fn quote(text: &str) -> Cow<'_, str> {
    if cfg!(windows) { quote_for_windows(text) } else { quote_for_unix(text) }
}

/// Quotes the first word of a printed command.
pub fn quote_program(path: &str) -> String {
    if cfg!(windows) { quote_program_for_windows(path) } else { quote_for_unix(path).into_owned() }
}

/// Returns a Cargo command with environment variables that hold only for that command. The command must not
/// have `--`.
pub fn cargo_with_variables(command: &str, variables: &[(&str, u64)]) -> String {
    let mut before = String::new();
    let mut after = String::new();
    for (name, value) in variables {
        if cfg!(windows) {
            // The two shells set a variable in different ways, and both would keep it for later commands.
            after += &format!(" --config \"env.{name}='{value}'\"");
        } else {
            before += &format!("{name}={value} ");
        }
    }
    format!("{before}{command}{after}")
}

/// Returns the argument as it is, because the shell has expanded its wildcards.
#[cfg(not(windows))]
pub fn expand_wildcards(argument: &Path) -> Vec<PathBuf> {
    vec![argument.to_owned()]
}

/// Returns the sorted paths that match an argument with `*` or `?`. As in a POSIX shell, an argument that
/// matches nothing stays as it is.
#[cfg(windows)]
pub fn expand_wildcards(argument: &Path) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    if let Some(pattern) = argument.to_str().filter(|text| text.contains(['*', '?'])) {
        // On Windows, a bracket is an ordinary letter of a name, and `*.*` also matches a name without a dot.
        let mut pattern = pattern.replace('[', "[[]");
        if pattern.ends_with("*.*") {
            pattern.truncate(pattern.len() - ".*".len());
        }

        let options = glob::MatchOptions {
            case_sensitive: false,
            require_literal_separator: true,
            require_literal_leading_dot: true,
        };
        for found in glob::glob_with(&pattern, options).into_iter().flatten() {
            // A folder that cannot be listed is passed on, so that the command reports it and does not
            // silently check fewer files.
            paths.push(found.unwrap_or_else(|error| error.path().to_owned()));
        }
    }

    if paths.is_empty() {
        paths.push(argument.to_owned());
    }
    paths
}

fn is_plain(letter: char) -> bool {
    letter.is_alphanumeric() || "/._-:=,%+@".contains(letter)
}

fn quote_for_unix(text: &str) -> Cow<'_, str> {
    // Zsh expands a word that begins with `=`.
    if !text.is_empty() && !text.starts_with('=') && text.chars().all(is_plain) {
        return text.into();
    }
    format!("'{}'", text.replace('\'', r"'\''")).into()
}

fn quote_for_windows(text: &str) -> Cow<'_, str> {
    // PowerShell reads commas as a list and `@name` as a variable, splits `-x.y` at its dot, and swallows
    // `--%`.
    let is_syntax = text.split(',').any(|item| item.is_empty() || item.starts_with('@'))
        || text.starts_with('-') && text.contains(['.', '%']);
    if !is_syntax && text.chars().all(|letter| is_plain(letter) || letter == '\\') {
        return text.into();
    }
    // PowerShell interprets these between double quotes, and `cmd` has no other quotes. PowerShell wins, as
    // the default shell.
    if text.contains(['$', '`', '“', '”', '„']) {
        return format!("'{}'", text.replace('\'', "''")).into();
    }

    // Both shells take a doubled quote for one. A backslash at the end would escape the closing quote, so it
    // is doubled too.
    let trailing_backslashes = &text[text.trim_end_matches('\\').len()..];
    format!("\"{}{trailing_backslashes}\"", text.replace('"', "\"\"")).into()
}

/// PowerShell takes a line that begins with a quote for a string, so the quote opens after the first
/// backslash.
fn quote_program_for_windows(path: &str) -> String {
    if quote_for_windows(path) == path {
        return path.to_owned();
    }
    match path.split_once('\\') {
        Some((start, rest)) if start.chars().all(is_plain) => format!(r"{start}\{}", quote_for_windows(rest)),
        _ => format!(r".\{}", quote_for_windows(path)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(unix)]
    fn a_shell_takes_a_word_for_what_it_is() {
        for text in
            ["nodes=3", "a b", "", "it's", "$HOME;`ls`", "network.delay=exponential 1ms..2s mean 20ms", "ü"]
        {
            let echo = synod_tests_child::Program::shell(&format!("printf %s {}", quote(text))).output();
            assert_eq!(String::from_utf8_lossy(&echo.stdout), text);
        }
        assert_eq!(quote("disk.checksums=false"), "disk.checksums=false");
    }

    #[test]
    fn windows_gets_the_quotes_that_both_its_shells_have() {
        for (text, quoted) in [
            (r"out\é.jsonl", r"out\é.jsonl"),
            ("", r#""""#),
            ("it's a&b", r#""it's a&b""#),
            ("crash,loss", "crash,loss"),
            ("a,,b", r#""a,,b""#),
            ("-x.y", r#""-x.y""#),
            ("@home", r#""@home""#),
            (r"my runs\", r#""my runs\\""#),
            (r#"{"Put":7}"#, r#""{""Put"":7}""#),
            ("it's $5", "'it''s $5'"),
        ] {
            assert_eq!(quote_for_windows(text), quoted);
        }
    }

    #[test]
    #[cfg(windows)]
    fn star_dot_star_also_matches_a_name_without_a_dot() {
        let names = expand_wildcards(Path::new("*.*"));
        assert!(names.contains(&"Cargo.toml".into()) && names.contains(&"src".into()), "{names:?}");
    }

    #[test]
    fn a_command_for_windows_never_begins_with_a_quote() {
        assert_eq!(quote_program_for_windows("bank"), "bank");
        assert_eq!(quote_program_for_windows(r"C:\My Code\bank.exe"), r#"C:\"My Code\bank.exe""#);
        assert_eq!(quote_program_for_windows(r"My Code\bank.exe"), r#".\"My Code\bank.exe""#);
    }
}
