//! Expands wildcards in file arguments, which the shells of Windows leave to the program.
//!
//! Other arguments stay as they are, such as the pattern in `--skip WARN*`. Quotes cannot tell the two kinds
//! apart, because PowerShell removes them before it starts a program.
use std::{
    env,
    ffi::{OsStr, OsString},
    path::Path,
};

use clap::{ArgMatches, Command, ValueHint};

/// Returns the command line, with the program's name first.
///
/// # Errors
/// A pattern matches nothing. Windows would call it an invalid name.
pub(crate) fn expanded_arguments() -> Result<Vec<OsString>, String> {
    let arguments: Vec<OsString> = env::args_os().collect();
    if !cfg!(windows) {
        return Ok(arguments);
    }

    let mut expanded = Vec::new();
    for (index, argument) in arguments.iter().enumerate() {
        let text = argument.to_string_lossy();
        if !is_pattern(&text) || !is_file_argument(crate::command(), &arguments, index) {
            expanded.push(argument.clone());
            continue;
        }

        let paths = synod_cli_shell::expand_wildcards(Path::new(argument));
        if paths == [Path::new(argument)] {
            return Err(format!("no file matches {text}"));
        }
        expanded.extend(paths.into_iter().map(OsString::from));
    }
    Ok(expanded)
}

/// Neither a link to the playground nor the prefix of a verbatim path has wildcards.
fn is_pattern(text: &str) -> bool {
    let is_link = text.contains("://") || text.contains("algorithm=") || text.starts_with('#');
    !is_link && text.trim_start_matches(r"\\?\").contains(['*', '?'])
}

fn is_file_argument(command: Command, arguments: &[OsString], index: usize) -> bool {
    // No real argument has a NUL, so this one differs from all others.
    let mut marked = arguments.to_vec();
    marked[index].push("\0");

    let mut command = command.ignore_errors(true);
    let matches = command.try_get_matches_from_mut(&marked);
    matches.is_ok_and(|matches| has_file_argument(&command, &matches, &marked[index]))
}

fn has_file_argument(command: &Command, matches: &ArgMatches, value: &OsStr) -> bool {
    for argument in command.get_arguments() {
        // clap gives this hint to every `PathBuf`.
        if argument.get_value_hint() == ValueHint::AnyPath
            && let Some(mut values) = matches.get_raw(argument.get_id().as_str())
            && values.any(|it| it == value)
        {
            return true;
        }
    }

    let Some((name, matches)) = matches.subcommand() else { return false };
    command.find_subcommand(name).is_some_and(|command| has_file_argument(command, matches, value))
}
