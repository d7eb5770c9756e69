//! The program of an exported repository or an autograder: a `synod` that can only test and grade the labs
//! that came with it.
use std::{env, io, path::PathBuf, process::ExitCode};

use clap::{Command, CommandFactory, FromArgMatches, Parser};

use super::{Judge, LabArgs, LabCommand};
use crate::{Checkout, Error, Result, export::LABS};

/// The other subcommands need the labs' solutions.
const SUBCOMMANDS: [&str; 3] = ["status", "hint", "grade"];

const EXAMPLES: &str = "\
Examples:
  # Test all parts of the lab in the current directory
  synod lab status

  # Test only the parts that have this word in their names
  synod lab status --part WORD

  # Get a hint that says where to look
  synod lab hint --level 2";

/// Tests the open labs of a course. This is not the whole of Synod
#[derive(Parser)]
#[command(name = "synod", version, max_term_width = synod_cli_shell::help_width())]
enum Cli {
    /// Test a lab, or get a hint
    #[command(after_help = EXAMPLES)]
    Lab(LabArgs),
}

/// Runs that program. It needs a judge for open labs only.
pub fn standalone(judge: Option<Judge>) -> ExitCode {
    let hide_others = |it: Command| {
        let is_offered = SUBCOMMANDS.contains(&it.get_name());
        it.hide(!is_offered)
    };
    let matches = Cli::command().mut_subcommand("lab", |lab| lab.mut_subcommands(hide_others)).get_matches();
    let Cli::Lab(args) = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let root = match args.verb {
        LabCommand::Status { .. } | LabCommand::Hint { .. } | LabCommand::Grade(_) => {
            args.path.clone().map_or_else(labs_around, Ok)
        }
        // The grader runs in the build directory, and reads no lab.
        LabCommand::Judge { .. } => Ok(PathBuf::new()),
        _ => Err(Error::Usage(format!("this program has only the subcommands {}", SUBCOMMANDS.join(", ")))),
    };
    exit_code(root.and_then(|root| args.run_in(&Checkout::exported(root), &mut io::stdout(), judge)))
}

/// Finds the descriptions of the labs in the repository that has the current directory in it.
fn labs_around() -> Result<PathBuf> {
    let here = env::current_dir().map_err(Error::at("."))?;
    here.ancestors().map(|folder| folder.join(LABS)).find(|labs| labs.is_dir()).ok_or_else(|| {
        Error::Usage(format!("go to a lab in your course's repository: no folder around this one has {LABS}"))
    })
}

/// Prints an error, and returns the exit code that `synod` has for this result.
pub fn exit_code(result: Result<bool>) -> ExitCode {
    match result {
        Ok(holds) => ExitCode::from(u8::from(!holds)),
        Err(error) => {
            eprintln!("error: {}", synod_cli_shell::terminal::escape(&error.to_string()));
            ExitCode::from(if error.is_of_the_machine() { 10 } else { 2 })
        }
    }
}
