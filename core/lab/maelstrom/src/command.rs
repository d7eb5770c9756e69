//! `synod maelstrom`: the command line, which is Maelstrom's with a few more options.
mod options;
mod check;

use std::{
    ffi::OsString,
    fs,
    io::{IsTerminal, Write, stderr, stdout},
    path::{Path, PathBuf},
};

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};

use self::options::{ProgramArgs, TestArgs};
use crate::{Plan, Test, Timing, Verdict, files};
use synod_cli_shell::terminal::Escaping;

/// Test nodes in any language by Maelstrom's protocol
#[derive(Debug, Parser)]
pub struct MaelstromArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a workload against a program, with fault injection, and check the history
    Test(Box<TestArgs>),
    /// Model-check a program of the stepped mode: try every order of its messages, timers and faults
    Check(check::CheckArgs),
}

/// Why a command has no verdict.
#[derive(Debug)]
enum Error {
    /// The command line is invalid.
    Usage(String),
    /// A file cannot be written, or the mode does not work here.
    Environment(String),
}

/// The exit codes that differ from the other subcommands' are Maelstrom's, so that scripts written for it
/// keep working.
const EXIT_USAGE: u8 = 254;
const EXIT_FAILED: u8 = 255;

/// Runs the command with the arguments that follow `program`, such as `synod maelstrom`, and returns the exit
/// code.
pub fn main(program: &str, mut words: Vec<OsString>) -> u8 {
    if let Some(note) = replace_long_dashes(&mut words) {
        eprintln!("note: {note}");
    }
    let command = MaelstromArgs::command()
        .bin_name(program)
        .no_binary_name(true)
        .max_term_width(synod_cli_shell::help_width());
    let checked_words = match without_misplaced_options(&command, &words) {
        Ok(words) => words,
        Err(why) => {
            eprintln!("error: {why}");
            return EXIT_USAGE;
        }
    };
    let parsed =
        command.try_get_matches_from(checked_words).and_then(|it| MaelstromArgs::from_arg_matches(&it));
    let result = match parsed.map(|args| args.command) {
        Ok(Command::Test(args)) => run_tests(&args, &|overrides| rerun_command(program, &words, overrides)),
        Ok(Command::Check(args)) => check::run(args),
        Err(error) => {
            let _ = error.print();
            return if error.use_stderr() { EXIT_USAGE } else { 0 };
        }
    };
    let (why, code) = match result {
        Ok(Verdict::Valid) => return 0,
        Ok(Verdict::Invalid) => return 1,
        Ok(Verdict::Unknown) => return 2,
        Ok(Verdict::Broken) => return EXIT_FAILED,
        Err(Error::Usage(why)) => (why, EXIT_USAGE),
        Err(Error::Environment(why)) => (why, EXIT_FAILED),
    };
    eprintln!("error: {why}");
    code
}

/// Refuses an option of Synod after `--`, because the node would get it and the test would run without it. A
/// second `--` in a row allows such words, and is removed.
fn without_misplaced_options(command: &clap::Command, words: &[OsString]) -> Result<Vec<OsString>, String> {
    let Some(dashes) = words.iter().position(|word| word == "--") else { return Ok(words.to_vec()) };
    let arguments = &words[dashes + 1..];
    if arguments.first().is_some_and(|word| word == "--") {
        return Ok([&words[..dashes], arguments].concat());
    }

    let mut names = Vec::new();
    for option in command.find_subcommand(&words[0]).into_iter().flat_map(clap::Command::get_arguments) {
        names.extend(option.get_long());
        names.extend(option.get_all_aliases().unwrap_or_default());
    }
    for option in arguments.iter().filter_map(|word| word.to_str()?.strip_prefix("--")) {
        let name = option.split_once('=').map_or(option, |(name, _)| name);
        if names.contains(&name) {
            return Err(format!(
                "--{name} follows `--`, so it would go to the node; move it before `--`, or write `-- --` if the node takes it"
            ));
        }
    }
    Ok(words.to_vec())
}

/// Returns the command line for one test, with these options in place of its own.
fn rerun_command(program: &str, words: &[OsString], overrides: &[&str]) -> String {
    let words: Vec<_> = words.iter().map(|word| word.to_string_lossy()).collect();
    let (options, arguments) =
        words.split_at(words.iter().position(|word| word == "--").unwrap_or(words.len()));
    let mut kept = Vec::new();
    let mut options = options.iter().map(AsRef::<str>::as_ref);
    while let Some(option) = options.next() {
        let (name, has_value) = option.split_once('=').map_or((option, false), |(name, _)| (name, true));
        if name != "--test-count" && !(name.starts_with("--") && overrides.contains(&name)) {
            kept.push(option);
        } else if !has_value {
            options.next();
        }
    }
    kept.extend(overrides.iter().copied().chain(arguments.iter().map(AsRef::as_ref)));

    let quoted: Vec<_> = kept.into_iter().map(synod_cli_shell::quote).collect();
    format!("{program} {}", quoted.join(" "))
}

/// Replaces the long dashes that web pages put into options. Returns a note if there were any.
fn replace_long_dashes(words: &mut [OsString]) -> Option<String> {
    let mut note = None;
    for word in words.iter_mut().take_while(|word| *word != "--") {
        if let Some(given_option) =
            word.to_str().filter(|it| it.trim_start_matches('-').starts_with(['–', '—']))
        {
            let intended = format!("--{}", given_option.trim_start_matches(['-', '–', '—']));
            note = Some(format!(
                "`{given_option}` has a long dash, and was read as `{intended}`; Maelstrom would ignore it"
            ));
            *word = intended.into();
        }
    }
    note
}

/// Runs `--test-count` tests with consecutive seeds, prints their reports, and returns the worst verdict.
fn run_tests(args: &TestArgs, rerun_command: &dyn Fn(&[&str]) -> String) -> Result<Verdict, Error> {
    let mut test = args.test().map_err(Error::Usage)?;
    // A progress line would garble the log of sent or received messages, which also goes to stderr.
    let (logs_sent, logs_received) = test.logs_network;
    let shows_progress = stderr().is_terminal() && !logs_sent && !logs_received;
    let progress = |what: &str| {
        if shows_progress {
            let _ = write!(stderr(), "\r\x1b[K{what}");
        } else if what.ends_with('\n') {
            let _ = write!(stderr(), "{what}");
        }
    };
    let mut worst = Verdict::Valid;
    let mut unknown_seeds = Vec::new();
    for nth in 0..args.test_count {
        test.seed = args.seed.wrapping_add(nth);
        let plan = match &args.replay {
            Some(path) => read_plan(path, args.timing, &mut test)?,
            None => Plan::draw(&test),
        };
        let folder = output_folder(args, &test);
        test.scratch = Some(folder.clone());
        let report = test.investigate(&plan, Some(&folder), &progress);
        progress("");
        let report = report.map_err(|error| Error::Environment(error.to_string()))?;
        if report.first.verdict != Verdict::Valid {
            worst = report.first.verdict;
        }
        let mut json = report.json(&test);
        json["verdict_so_far"] = worst.name().into();
        files::create(&folder, files::RESULTS, &|out| writeln!(out, "{json:#}"))
            .map_err(|error| Error::Environment(error.to_string()))?;
        if args.log_stderr {
            print_logs(&test, &folder);
        }
        // A closed pipe, as after `| head`, must not change the exit code.
        let _ = match args.json {
            true => writeln!(Escaping(stdout()), "{json}"),
            false => {
                write!(
                    Escaping(stdout()),
                    "{}{}",
                    if nth > 0 { "\n" } else { "" },
                    report.text(&test, rerun_command)
                )
            }
        };
        // A plan file of the format `synod.plan/1` implies `Timing::Fixed`: nodes start together, with equal
        // clocks.
        if report.first.verdict == Verdict::Invalid && test.timing == Timing::Fixed && args.timing.is_none() {
            eprintln!("note: a synod.plan/1 runs in lockstep, as no real network does; try --timing seeded");
        }
        // An inconclusive run lets the remaining seeds go on, unless a node could not be tested. Any failure
        // ends the series.
        match report.first.verdict {
            Verdict::Valid => {}
            Verdict::Unknown if report.first.run.broken.is_none() => {
                unknown_seeds.push(test.seed.to_string());
            }
            _ => return Ok(worst),
        }
    }

    // The last test may be valid although the series is not.
    if worst == Verdict::Unknown && args.test_count > 1 && !args.json {
        let _ = writeln!(stdout(), "\n? unknown: these seeds have no verdict: {}", unknown_seeds.join(", "));
    }
    Ok(worst)
}

/// Reads a saved plan, and gives `test` the timing and start-up mode of that file. An explicit `timing`
/// overrides the file's.
fn read_plan(path: &Path, timing: Option<Timing>, test: &mut Test) -> Result<Plan, Error> {
    let text = synod_cli_encoding::read(path).map_err(|error| error.to_string());
    let plan = text.and_then(|text| {
        test.timing = timing.unwrap_or_else(|| Plan::timing(&text));
        test.waits_for_init = Plan::waits_for_init(&text);
        Plan::read(&text, test)
    });
    plan.map_err(|why| Error::Usage(format!("--replay {}: {why}", path.display())))
}

/// A replay gets a folder of its own, so that it does not remove the plan that it was given.
fn output_folder(args: &TestArgs, test: &Test) -> PathBuf {
    let name = format!("maelstrom-{}-seed-{}", test.workload.name(), test.seed);
    let folder = match &args.out {
        Some(out) if args.test_count == 1 => out.clone(),
        Some(out) => out.join(name),
        None => Path::new("synod-out").join(name),
    };
    if args.replay.is_some() { folder.join("replay") } else { folder }
}

fn print_logs(test: &Test, folder: &Path) {
    for node in &test.nodes {
        let log = fs::read(folder.join(files::LOGS).join(format!("{node}.log"))).unwrap_or_default();
        for line in String::from_utf8_lossy(&log).lines() {
            let _ = writeln!(Escaping(stderr()), "{node}: {line}");
        }
    }
}
