//! Follows `docs/tutorial.md` as it is printed: each block of the page is a command, a file or an edit.
use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use synod_tests_child::Program;

use crate::{
    exits, own,
    pages::{compare, examples},
    read_file, write_file,
};

/// This builds a project twice, so CI runs it only once a week.
mod weekly {
    use super::{Reader, Step, steps};
    use crate::{folder, otlp, pages::read};

    #[test]
    #[ignore = "slow"]
    fn the_tutorial_works_as_printed() {
        let (address, received) = otlp::collector();
        let page =
            read("docs/tutorial.md").replace("http://127.0.0.1:4317", &format!("http://{address}/v1/traces"));
        let mut reader = Reader { dir: folder("tutorial") };
        for step in steps(&page) {
            match step {
                Step::Run { command, shown } => reader.run(&command, &shown),
                Step::Change { comment, code } => reader.change(comment, code),
            }
        }

        let exports: Vec<_> = received.try_iter().collect();
        for name in ["clients", "answered (Query)", "lost: partitioned (Query)"] {
            assert!(page.contains(&format!("`{name}`")), "the page no longer names {name:?}");
            assert!(exports.iter().any(|(_, body)| otlp::contains(body, name)), "{name:?} was not exported");
        }
    }
}

enum Step<'a> {
    Run { command: String, shown: String },
    Change { comment: &'a str, code: &'a str },
}

/// Returns the steps of all blocks. A block that is no `console` follows a comment, which says what to do
/// with it.
fn steps(page: &str) -> Vec<Step<'_>> {
    let parts: Vec<&str> = page.split("```").collect();
    let mut steps = Vec::new();
    for [prose, block] in parts.as_chunks::<2>().0 {
        let (language, code) = block.split_once('\n').expect("a block has lines");
        if language == "console" {
            let commands = examples(&format!("```{block}```"));
            steps.extend(commands.into_iter().map(|(command, shown)| Step::Run { command, shown }));
        } else {
            let line_above = prose.lines().last().unwrap_or_default();
            let comment = line_above.trim_start_matches("<!-- ").trim_end_matches(" -->");
            steps.push(Step::Change { comment, code });
        }
    }
    steps
}

struct Reader {
    /// The current folder of the reader's shell.
    dir: PathBuf,
}

impl Reader {
    /// Runs a command. It must print what is shown, and fail only if that has a ✗.
    fn run(&mut self, command: &str, shown: &str) {
        if let Some(project) = command.strip_prefix("cd ") {
            self.dir.push(project);
            // With the checkout's versions, Cargo needs no network.
            fs::copy(own("../Cargo.lock"), self.dir.join("Cargo.lock")).expect("the project was written");
        } else if let Some(name) = command.strip_prefix("synod new ") {
            // A pinned revision would not be the sources under test.
            exits(&self.dir, &format!("new {name} --copy"), 0);
        } else {
            let builds = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("tutorial");
            let mut shell = Program::shell(command);
            shell.env("CARGO_BUILD_BUILD_DIR", builds).env("CARGO_TARGET_DIR", "target");
            let output = shell.current_dir(&self.dir).limit(Duration::from_secs(1_800)).output();
            let code =
                compare(command, &output, &format!("…\n{shown}…")).unwrap_or_else(|why| panic!("{why}"));
            assert_eq!(code == Some(0), !shown.contains('✗'), "`{command}` ends with {code:?}");
        }
    }

    fn change(&self, comment: &str, code: &str) {
        let (verb, file) = comment.rsplit_once(' ').unwrap_or_default();
        let text = match verb {
            "writes" => code.to_owned(),
            "appends to" => format!("{}\n{code}", read_file(&self.dir, file)),
            "edits" => patched(&read_file(&self.dir, file), code),
            _ => panic!("no comment says what to do with this block:\n{code}"),
        };
        write_file(&self.dir, file, text);
    }
}

/// Applies a diff of one hunk.
fn patched(text: &str, diff: &str) -> String {
    let without = |sign: char| -> String {
        diff.lines().filter(|line| !line.starts_with(sign)).flat_map(|line| [&line[1..], "\n"]).collect()
    };
    let (old, new) = (without('+'), without('-'));
    assert_eq!(text.matches(&old).count(), 1, "the file must have these lines once:\n{old}");
    text.replace(&old, &new)
}
