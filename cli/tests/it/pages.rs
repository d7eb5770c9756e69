//! Runs the commands on the pages of the “Start” part of `docs/SUMMARY.md` and on `docs/measure.md`, and
//! compares their output with the pages.
//!
//! A `console` block is run, and must show real output. `…` stands for any lines if it is alone on its line,
//! and otherwise for any text within the line, such as a wall-clock time. A command that cannot run in a test
//! belongs in an `sh` block.
use std::{fs, path::Path, process::Output, time::Duration};

use synod_tests_child::Program;

use crate::{folder, stderr, stdout, synod};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

#[test]
#[ignore = "slow"]
fn the_first_pages_show_what_their_commands_print() {
    let summary = read("docs/SUMMARY.md");
    let start = summary.split("\n# ").find(|part| part.starts_with("Start\n")).expect("a part Start");
    let chapters = start.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    // The tutorial builds a project, and has a test of its own.
    let chapters = chapters.filter(|page| *page != "tutorial.md");
    let pages: Vec<_> = chapters.chain(["measure.md"]).map(|page| format!("docs/{page}")).collect();
    assert!(pages.len() > 2, "there is nothing to run");
    let mistakes = |page: &str| mistakes(&folder("page"), page);
    let check = |page: &String| mistakes(&read(page)).into_iter().map(|it| format!("{page}: {it}")).collect();
    let all = pages.iter().map(check).collect::<Vec<Vec<_>>>().concat();
    assert!(all.is_empty(), "\n{}", all.join("\n\n"));

    // The rest tests the comparison itself: it accepts a correct block, and finds one mistake in each wrong
    // one.
    let run = "synod run raft --seed 7 --ops 20 --sim-time 1s --faults none";
    assert_eq!(mistakes(&format!("```console\n$ {run}\nraft, seed 7: …\n…\n✓ invariants …\n```")), [""; 0]);
    for wrong in [
        &format!("console\n$ {run}\nraft, seed 7"),
        &format!("console\n$ {run}\n✓ invariants …\n…\nraft, seed 7: …"),
        &format!("console\n$ {run}\nraft, seed 7: …\n✓ invariants …"),
        &format!("console\n$ {run} --set liveness.within=1ms --set liveness.promise=under-load"),
        "console\n$ synod replay nowhere",
        "console\n$ true",
        "console\nsynod run raft",
        "sh\nsynod rnu raft",
        "sh\nsynod lab strat ping",
        "sh\nsynod run raft \\\n  --see 7",
    ] {
        assert_eq!(mistakes(&format!("```{wrong}\n```")).len(), 1, "{wrong}");
    }
}

/// Runs the commands of a page in their order, and returns what is wrong with them.
pub(crate) fn mistakes(dir: &Path, page: &str) -> Vec<String> {
    // These are copies, because a command may write beside its input.
    let copy = "mkdir tests && cp -R \"$0/docs\" \"$0/scenarios\" . && cp -R \"$0/tests/stories\" tests";
    assert!(Program::shell(copy).arg(ROOT).current_dir(dir).output().status.success());
    let mistake = |(command, documented): &(String, String)| {
        if !command.starts_with("synod ") {
            return Some(format!(
                "`{command}` is no `$ synod …`, so it belongs in an `sh` block\n{documented}"
            ));
        }
        // A page may leave out the beginning and the end of the output.
        match run(dir, command, &format!("…\n{documented}…")) {
            Ok(Some(0)) => None,
            Ok(Some(1)) if documented.contains('✗') => None,
            Ok(code) => Some(format!("`{command}` ends with {code:?}; only 0 passes, or 1 below a shown ✗")),
            Err(why) => Some(why),
        }
    };
    let unknown = blocks(page, "sh").into_iter().flatten().filter_map(|line| unknown_word(dir, &line));
    examples(page).iter().filter_map(mistake).chain(unknown).collect()
}

pub(crate) fn read(page: &str) -> String {
    fs::read_to_string(Path::new(ROOT).join(page)).unwrap_or_else(|error| panic!("{page}: {error}"))
}

/// Returns the lines of each block in this language, without the indentation of its fence. Continued lines
/// are joined.
fn blocks(page: &str, language: &str) -> Vec<Vec<String>> {
    let parts = page.replace("\\\n", " ");
    let blocks = parts.split("```").skip(1).step_by(2).filter_map(|it| it.strip_prefix(language));
    let blocks = blocks.filter_map(|block| block.strip_prefix('\n')?.rsplit_once('\n'));
    let unindented = |(text, indent): (&str, &str)| {
        text.lines().map(|line| line.strip_prefix(indent).unwrap_or(line).to_owned()).collect()
    };
    blocks.map(unindented).collect()
}

/// Returns the commands of the `console` blocks, each with the output that the page shows. Output before any
/// `$` has an empty command.
pub(crate) fn examples(page: &str) -> Vec<(String, String)> {
    let texts = blocks(page, "console").into_iter().map(|lines| format!("\n{}", lines.join("\n")));
    let example = |text: &str| {
        let (command, documented) = text.split_once('\n').unwrap_or((text, ""));
        (command.to_owned(), documented.trim_end().lines().map(|line| format!("{line}\n")).collect())
    };
    texts
        .flat_map(|text| text.split("\n$ ").filter(|it| !it.is_empty()).map(example).collect::<Vec<_>>())
        .collect()
}

/// Runs a command line in a shell, and returns its exit code if `documented` is its stdout followed by its
/// stderr.
pub(crate) fn run(dir: &Path, command: &str, documented: &str) -> Result<Option<i32>, String> {
    let mut shell = Program::shell(&format!("synod() {{ \"$SYNOD\" \"$@\"; }}; {command}"));
    shell.env("SYNOD", env!("CARGO_BIN_EXE_synod")).current_dir(dir).limit(Duration::from_secs(300));
    compare(command, &shell.output(), documented)
}

/// Returns the exit code if the output is as shown.
pub(crate) fn compare(command: &str, output: &Output, documented: &str) -> Result<Option<i32>, String> {
    let printed = stdout(output) + &stderr(output);
    let [wanted, lines] =
        [documented, &printed].map(|text| text.lines().map(str::trim_end).collect::<Vec<_>>());
    let absent = wanted.iter().find(|it| it.trim() != "…" && !lines.iter().any(|line| fits(it, line)));
    let why =
        absent.map_or("these lines in this order, with `…` for each gap".into(), |it| format!("{it:?}"));
    let code = lines_fit(&wanted, &lines).then(|| output.status.code());
    code.ok_or_else(|| format!("`{command}` does not print {why}. It prints:\n{printed}"))
}

fn lines_fit(documented: &[&str], printed: &[&str]) -> bool {
    match (documented, printed) {
        ([gap, rest @ ..], _) if gap.trim() == "…" => {
            (0..=printed.len()).any(|at| lines_fit(rest, &printed[at..]))
        }
        ([line, rest @ ..], [first, others @ ..]) => fits(line, first) && lines_fit(rest, others),
        _ => documented.is_empty() && printed.is_empty(),
    }
}

/// Returns whether a printed line matches a documented one, in which `…` stands for any text.
fn fits(documented: &str, printed: &str) -> bool {
    let Some((head, tail)) = documented.split_once('…') else { return documented == printed };
    let rest = printed.strip_prefix(head);
    rest.is_some_and(|rest| (0..=rest.len()).any(|at| rest.get(at..).is_some_and(|rest| fits(tail, rest))))
}

/// Names a subcommand or flag of a line `synod …` that `--help` does not know.
fn unknown_word(dir: &Path, line: &str) -> Option<String> {
    let words = line.trim_start_matches("$ ").strip_prefix("synod ")?.split_whitespace();
    let mut path = String::new();
    let mut help = stdout(&synod(dir, "--help"));
    for word in words.take_while(|word| !["--", "#", "|", "&&"].contains(word)) {
        let is_known = if word.starts_with('-') && word.contains(char::is_alphabetic) {
            let mut known = help.split(|c: char| !c.is_alphanumeric() && c != '-');
            known.any(|flag| Some(flag) == word.split('=').next())
        } else if help.contains("COMMAND>\n") || path.is_empty() {
            path = format!("{path} {word}");
            let output = synod(dir, &format!("{path} --help"));
            // Only a build without the default features lacks these subcommands.
            if stderr(&output).contains("needs a build with real nodes") {
                return None;
            }
            help = stdout(&output);
            output.status.success()
        } else {
            true
        };
        if !is_known {
            return Some(format!("`{line}`: the program does not know `{word}`"));
        }
    }
    None
}
