//! `synod lab`: the course labs. The crate `synod-teaching` does the work.
use std::io;

use clap::Args;

use crate::{
    exit::{self, Exit},
    failure::Failure,
};

const EXAMPLES: &str = "\
Examples:
  # List the labs in course order
  synod lab list

  # Create a project with a handout and three functions to write
  synod lab start ping ../ping

  # In a project, get a hint for the part that failed last
  synod lab hint --level 2

  # In a project, open the debugger with your code
  synod lab play

  # Create a template repository for a class
  synod lab export ping swim -o week1

  # Grade a class
  synod lab grade class/* --format csv

  # Grade an export of Canvas or Moodle, and write the gradebook's import
  synod lab gradebook submissions.zip --lab ping --out ping-grades";

#[derive(Debug, Args)]
// clap names a group after each struct, and the flattened one has the same name.
#[group(skip)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct LabArgs {
    #[command(flatten)]
    args: synod_teaching::LabArgs,
}

/// A part that loses its points counts as a violated property.
///
/// # Errors
/// The arguments are invalid, a lab does not match the reference, or the environment fails.
pub(crate) fn lab(LabArgs { args }: &LabArgs) -> Result<Exit, Failure> {
    match args.run(&mut io::stdout(), Some(synod_teaching_open_judge::judge)) {
        Ok(true) => Ok(Exit::Holds),
        Ok(false) => Ok(Exit::Violated),
        Err(error) if error.is_of_the_machine() => Err(Failure::environment(error)),
        Err(error) => Err(Failure::usage(error)),
    }
}
