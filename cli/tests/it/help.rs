//! The help of every command fits a terminal of 80 columns.
use std::{collections::BTreeSet, path::Path};

use crate::{folder, program, stderr_of, stdout};

#[test]
fn every_command_has_a_heading() {
    let dir = folder("help-layout");
    let front = help(&dir, "--help", None);
    let lists = lists_of_commands(&front);
    assert!(lists.len() >= 4 && lists.iter().all(|names| !names.is_empty()), "{front}");

    // `synod man` takes its names from clap, and so knows a command that no heading has.
    let refusal = stderr_of(&dir, "man unknown", 2);
    let (_, known) = refusal.trim_end().split_once("there are: ").unwrap();
    let is_offered = |name: &&str| cfg!(feature = "spec") || !["spec", "conform"].contains(name);
    let mut known: Vec<_> = known.split(", ").filter(is_offered).chain(["help"]).collect();
    let mut listed = lists.concat();
    known.sort_unstable();
    listed.sort_unstable();
    assert_eq!(listed, known, "each command belongs to one group of cli/verbs/src/help.rs");
}

#[test]
#[ignore = "slow"]
fn every_help_fits_80_columns() {
    check_with_subcommands(&folder("help-width"), "");
}

fn check_with_subcommands(dir: &Path, command: &str) {
    let mut subcommands = BTreeSet::new();
    for flag in ["-h", "--help"] {
        let line = format!("{command} {flag}");
        let piped = help(dir, &line, None);
        assert_eq!(piped, help(dir, &line, Some("80")), "`synod{line}` differs in a pipe");
        for text in piped.lines() {
            assert!(text.chars().count() <= 80, "`synod{line}` has a long line:\n{text}");
        }

        // Without a limit, clap prints the text as the source has it.
        let source = help(dir, &line, Some("9999"));
        assert_eq!(examples(&piped), examples(&source), "clap wraps an example of `synod{line}`");
        for example in examples(&source) {
            assert!(is_comment_above_commands(example), "`synod{line}` has this example:\n{example}");
        }
        assert_eq!(wrapped_twice(&source), None, "`synod{line}` has a line break in a long paragraph");

        subcommands.extend(lists_of_commands(&piped).concat().into_iter().map(String::from));
    }

    subcommands.remove("help");
    for name in subcommands {
        check_with_subcommands(dir, &format!("{command} {name}"));
    }
}

fn help(dir: &Path, line: &str, columns: Option<&str>) -> String {
    // An empty value hides the one that the tests were started with.
    let output = program(dir, line).env("COLUMNS", columns.unwrap_or("")).output();
    assert!(output.status.success(), "{line}: {output:?}");
    stdout(&output)
}

/// Returns the names under each heading above the options.
fn lists_of_commands(help: &str) -> Vec<Vec<&str>> {
    let is_above_options = |block: &&str| !block.starts_with("Arguments:") && !block.starts_with("Options:");
    let mut lists = Vec::new();
    for block in help.split("\n\n").take_while(is_above_options) {
        if block.lines().next().is_some_and(|heading| heading.ends_with(':')) {
            let names = block.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
            lists.push(names.filter(|name| !name.is_empty()).collect());
        }
    }
    lists
}

fn examples(help: &str) -> Vec<&str> {
    let Some((_, rest)) = help.split_once("\nExamples:\n") else { return Vec::new() };
    rest.trim_end().split("\n\n").take_while(|block| block.starts_with(' ')).collect()
}

/// Two spaces within a command would begin a second column.
fn is_comment_above_commands(example: &str) -> bool {
    let joined = example.replace(" \\\n    ", " ");
    let commands: Vec<_> = joined.lines().skip_while(|line| line.starts_with("  # ")).collect();
    let is_command = |line: &&str| line.strip_prefix("  synod ").is_some_and(|words| !words.contains("  "));
    example.starts_with("  # ") && !commands.is_empty() && commands.iter().all(is_command)
}

/// Finds a line below the options that clap must wrap, although the source has wrapped it or made it a row.
fn wrapped_twice(source: &str) -> Option<&str> {
    let (_, rest) = source.split_once("\nOptions:\n")?;
    let is_prose = |line: &str| !line.is_empty() && !line.starts_with(' ');
    // An option begins with a hyphen, or is indented further than a row.
    let is_row = |line: &str| line.strip_prefix("  ").is_some_and(|text| !text.starts_with([' ', '-']));

    for (line, next) in rest.lines().zip(rest.lines().skip(1).chain([""])) {
        if line.chars().count() > 80 && (is_row(line) || is_prose(line) && is_prose(next)) {
            return Some(line);
        }
    }
    None
}
