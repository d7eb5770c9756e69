//! The subcommands of `synod`, for any set of algorithms: the command line, and what is printed.
//! `synod-lab-core` does the work.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! This crate depends on no algorithm's lab crate, so an edit to an algorithm does not compile it again.
//!
//! `suggestions` replaces clap's errors for common mistakes, and `mapreduce::hadoop_options` translates
//! Hadoop's one-dash options before clap sees them.
use std::{
    any::Any,
    env,
    ffi::OsString,
    io::{self, Write},
    panic,
    path::Path,
    process::ExitCode,
};

use clap::{Command, CommandFactory, FromArgMatches, builder::Styles};
use synod_lab_core::{
    Entry,
    commands::{program, started_as},
};

#[macro_use]
mod printing;

mod algorithms;
mod args;
#[cfg(feature = "algorithms")]
pub mod compare;
mod conform;
mod examples;
mod exit;
mod failure;
mod files;
mod film;
mod help;
mod lin;
mod memory;
mod suggestions;
#[cfg(feature = "nodes")]
mod nodes;
#[cfg(feature = "charts")]
mod plot;
mod signals;
mod spec;
mod wildcards;
mod commands;

pub use algorithms::Repository;
use args::{Cli, CliCommand};
use exit::Exit;
use failure::Failure;
#[cfg(feature = "nodes")]
pub use nodes::EmbeddedNode;

/// Parses the command line, and runs it with these algorithms. Exits as `synod` does: `synod --help` has the
/// codes. The program supplies the text of `--version`, so that a new commit does not compile this crate again.
pub fn main(entries: &[Entry], repository: Repository, version: &'static str) -> ExitCode {
    // `synod maelstrom` starts each traced node through this program.
    #[cfg(feature = "algorithms")]
    synod_lab_maelstrom::programs::traced::launch_if_asked();
    // `synod mapreduce` has workers that are processes of this program.
    #[cfg(feature = "algorithms")]
    synod_mapreduce_files::work_if_asked(synod_mapreduce_files::JOBS);

    algorithms::register(entries, repository);
    // `synod` knows only the algorithms of this repository, so another program prints commands that start
    // itself.
    if let Some(path) =
        env::args().next().filter(|path| Path::new(path).file_stem() != Some("synod".as_ref()))
    {
        started_as(&path);
    }

    let default_hook = panic::take_hook();
    panic::set_hook(Box::new(move |panic| match println_error(panic.payload()) {
        // A failure to print an error cannot be reported.
        Some(why) => drop(writeln!(io::stderr(), "error: the result cannot be printed: {why}")),
        None => default_hook(panic),
    }));
    panic::catch_unwind(|| exit_code(version)).unwrap_or_else(|payload| match println_error(&*payload) {
        Some(_) => Exit::Environment.into(),
        // This is a bug in Synod. The panic message has been printed.
        None => Exit::Internal.into(),
    })
}

fn exit_code(version: &'static str) -> ExitCode {
    let arguments = match wildcards::expanded_arguments() {
        Ok(arguments) => arguments,
        Err(what) => {
            eprintln!("error: {what}");
            return Exit::Usage.into();
        }
    };

    // This subcommand has Maelstrom's exit codes, also for usage errors, so it reads its own options.
    #[cfg(feature = "algorithms")]
    if arguments.get(1).is_some_and(|word| word == "maelstrom") {
        let words = arguments[2..].to_vec();
        return synod_lab_maelstrom::command::main(&format!("{} maelstrom", program()), words).into();
    }
    execute(arguments, version).into()
}

/// Returns the cause if the panic came from a failed `println!`, for instance on a full disk. Such a panic is
/// not a bug.
fn println_error(payload: &(dyn Any + Send)) -> Option<&str> {
    payload.downcast_ref::<String>()?.strip_prefix("failed printing to ")
}

fn execute(arguments: Vec<OsString>, version: &'static str) -> Exit {
    let arguments = spec::translate_options(arguments);
    let words: Vec<String> =
        arguments.iter().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    if let Some(what) = suggestions::instead(&words) {
        eprintln!("error: {what}");
        return Exit::Usage;
    }
    #[cfg(feature = "algorithms")]
    let arguments = match commands::mapreduce::translate_options(arguments.into_iter()) {
        Ok(translated) => translated,
        Err(what) => {
            eprintln!("error: {what}");
            return Exit::Usage;
        }
    };

    let mut command = command().version(version);
    if has_control_argument() {
        command = command.styles(Styles::plain());
    }
    let parsed = command.try_get_matches_from_mut(arguments);
    let cli = match parsed.and_then(|matches| Cli::from_arg_matches(&matches)) {
        Ok(cli) => cli,
        Err(mut parse_error) => {
            if let Some(what) = suggestions::instead_of(&parse_error, &words) {
                eprintln!("error: {what}");
                return Exit::Usage;
            }
            suggestions::name_the_flag(&mut parse_error, &words);
            return print_clap_message(&parse_error);
        }
    };
    let Some(verb) = cli.verb else {
        print!("{}", welcome());
        return Exit::Holds;
    };

    let result = match verb {
        CliCommand::New(args) => commands::new::new(&args),
        CliCommand::Run(args) => commands::run::run(args),
        CliCommand::Lin(args) => lin::lin(&args),
        CliCommand::Sweep(args) => commands::sweep::sweep(args),
        CliCommand::Measure(args) => commands::measure::measure(&args),
        CliCommand::Replay(args) => commands::replay::replay(args),
        CliCommand::Play(args) => commands::play::play(&args),
        CliCommand::Shrink(args) => commands::shrink::shrink(args),
        CliCommand::Trace(args) => commands::trace::trace(&args),
        CliCommand::Doctor(args) => commands::doctor::doctor(args),
        CliCommand::Check(args) => commands::check::check(args),
        #[cfg(feature = "algorithms")]
        CliCommand::Compare(args) => compare::compare(&args),
        #[cfg(feature = "algorithms")]
        CliCommand::MapReduce(args) => commands::mapreduce::mapreduce(&args),
        #[cfg(feature = "formal")]
        CliCommand::Net(args) => commands::formal::net::net(&args),
        #[cfg(feature = "formal")]
        CliCommand::Pi(args) => commands::formal::pi::pi(&args),
        #[cfg(feature = "algorithms")]
        CliCommand::Maelstrom(_) => {
            Err(Failure::usage(anyhow::anyhow!("`maelstrom` must be the first argument")))
        }
        #[cfg(feature = "algorithms")]
        CliCommand::Learn(args) => commands::learn::learn(&args),
        #[cfg(feature = "algorithms")]
        CliCommand::Lab(args) => commands::lab::lab(&args),
        #[cfg(feature = "nodes")]
        CliCommand::Nodes(verb) => nodes::execute(verb),
        CliCommand::Spec(args) => spec::spec(&args),
        CliCommand::Conform(args) => conform::conform(&args),
        CliCommand::Completions(args) => commands::man::completions(&args),
        CliCommand::Man(args) => commands::man::man(&args),
    };
    result.unwrap_or_else(|Failure { exit, error }| {
        eprintln!("error: {}", failure::error_chain(&error));
        exit
    })
}

/// Returns the command line, with its commands in groups and examples for an algorithm that this program has.
fn command() -> Command {
    let command = help::with_groups(Cli::command());

    // The examples are written for Raft, so they are rewritten only in a program without it.
    let all = algorithms::all();
    let Some(first) = all.first() else { return command };
    if all.iter().any(|entry| entry.name() == "raft") {
        return command;
    }

    // The examples show only the file name, as the `Usage` line does, because a long path would fill their
    // lines.
    let program =
        Path::new(program().trim_end_matches(['"', '\''])).file_name().unwrap_or_default().to_string_lossy();
    command.mut_subcommands(|verb| {
        let help = verb.get_after_help().map(ToString::to_string).unwrap_or_default();
        verb.after_help(examples::with(&help, &program, first.name()))
    })
}

/// A usage error quotes the argument, and clap escapes nothing. Such an error is escaped whole, and so must have
/// no styles.
fn has_control_argument() -> bool {
    env::args_os().any(|word| word.to_string_lossy().contains(synod_cli_shell::terminal::is_control))
}

/// Prints the requested help, or the usage error.
fn print_clap_message(parse_error: &clap::Error) -> Exit {
    if has_control_argument() && parse_error.use_stderr() {
        eprint!("{}", parse_error.render().ansi());
        return Exit::Usage;
    }

    match parse_error.print() {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            let _ = writeln!(io::stderr(), "error: the output cannot be printed: {error}");
            Exit::Environment
        }
        _ if parse_error.use_stderr() => Exit::Usage,
        _ => Exit::Holds,
    }
}

fn welcome() -> String {
    let name = algorithms::all().first().map_or("raft", Entry::name);
    let next = [
        (format!("run {name}"), "simulate one cluster with fault injection"),
        (format!("sweep {name}"), "simulate a thousand seeds, and shrink the first failure"),
        (format!("check {name}"), "model-check every behaviour of a small cluster"),
        ("lin FILE…".to_owned(), "check client histories for linearizability"),
        ("new my-algorithm".to_owned(), "create a project for your own algorithm"),
        #[cfg(feature = "algorithms")]
        ("learn".to_owned(), "open the course in a browser"),
        ("help".to_owned(), "list all commands; `help run` explains one"),
    ];
    let lines = next.map(|(words, does)| format!("  {} {words:<20} {does}\n", program()));
    format!(
        "synod: deterministic simulation testing and model checking for distributed algorithms.\n\n{}",
        lines.concat()
    )
}
