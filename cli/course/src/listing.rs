//! Cuts functions and TLA+ definitions out of source files. It relies on the layout of rustfmt, and on
//! definitions that begin their line.
use std::{ops::Range, path::Path};

/// Returns the lines of each item of a name.
type Find = fn(&[&str], &str) -> Vec<Range<usize>>;

/// Returns a block of Markdown with these items of a file. It has no link to the file, whose other items may
/// solve a lab.
pub(crate) fn listing(root: &Path, path: &str, names: &[&str]) -> Result<String, String> {
    let text = synod_cli_encoding::read(root.join(path))
        .map_err(|error| format!("{path}: {error}; give the path from the top of the repository"))?;
    let lines: Vec<&str> = text.lines().collect();
    let (language, find): (_, Find) = match path.rsplit('.').next() {
        Some("rs") => ("rust", rust_items),
        Some("tla") => ("tla", tla_definitions),
        _ => return Err(format!("{path}: a listing comes from a .rs or a .tla file")),
    };
    let item = |name: &&str| match &find(&lines, name)[..] {
        [range] => Ok(unindented(&lines[range.clone()])),
        [] => Err(format!("{path} does not define `{name}`")),
        _ => Err(format!("{path} defines `{name}` more than once; write `Type::{name}`")),
    };
    let code = names.iter().map(item).collect::<Result<Vec<_>, _>>()?.join("\n");
    Ok(format!("```{language}\n{code}```\n\nFrom `{path}`.\n"))
}

/// Finds the functions and types of this name, each with its comments. `Type::name` looks only within an
/// `impl` that names the type.
fn rust_items(lines: &[&str], name: &str) -> Vec<Range<usize>> {
    let (owner, name) = name.split_once("::").map_or((None, name), |(owner, name)| (Some(owner), name));
    let declares = |line: &str| {
        let mut words = words(line).skip_while(|it| ["pub", "crate", "super", "const", "async"].contains(it));
        !line.trim_start().starts_with("//")
            && words.next().is_some_and(|word| ["fn", "struct", "enum", "trait"].contains(&word))
            && words.next() == Some(name)
    };
    let is_owned = |at: usize| {
        let block = lines[..at].iter().rfind(|line| line.starts_with("impl") || **line == "}");
        owner.is_none_or(|owner| block.is_some_and(|line| words(line).any(|word| word == owner)))
    };
    let item = |at: usize| {
        let ends = |line: &&str| indent(line) == indent(lines[at]) && line.ends_with(['}', ';']);
        let is_attached = |line: &&&str| ["//", "#["].iter().any(|it| line.trim_start().starts_with(it));
        let first = at - lines[..at].iter().rev().take_while(is_attached).count();
        Some(first..at + lines[at..].iter().position(ends)? + 1)
    };
    (0..lines.len()).filter(|at| declares(lines[*at]) && is_owned(*at)).filter_map(item).collect()
}

/// Finds the definitions of this name, each with the comments right above it. `VARIABLES` and `CONSTANTS`
/// name their declarations.
fn tla_definitions(lines: &[&str], name: &str) -> Vec<Range<usize>> {
    let defines = |line: &str| {
        line.starts_with(name)
            && words(line).next() == Some(name)
            && (line.contains("==") || name.starts_with("VARIABLE") || name.starts_with("CONSTANT"))
    };
    let definition = |at: usize| {
        let mut first = at - lines[..at].iter().rev().take_while(|line| line.starts_with("\\*")).count();
        while first > 0 && lines[first - 1].ends_with("*)") {
            match lines[..first].iter().rposition(|line| line.contains("(*")) {
                Some(opening) if lines[opening].starts_with("(*") => first = opening,
                _ => break,
            }
        }
        let body = lines[at + 1..].iter().take_while(|line| line.is_empty() || indent(line) > 0).count();
        let blank = lines[at..=at + body].iter().rev().take_while(|line| line.trim().is_empty()).count();
        first..at + 1 + body - blank
    };
    (0..lines.len()).filter(|at| defines(lines[*at])).map(definition).collect()
}

fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split(|it: char| !it.is_alphanumeric() && it != '_').filter(|word| !word.is_empty())
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

fn unindented(lines: &[&str]) -> String {
    let width = indent(lines[0]);
    lines.iter().map(|line| format!("{}\n", &line[indent(line).min(width)..])).collect()
}
