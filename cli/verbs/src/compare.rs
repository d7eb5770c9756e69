//! `synod compare`: the algorithms that replicate the key–value store, side by side.
//!
//! All algorithms get the same load, links, disks and crash, so that only the algorithms make a difference.
//! The page has nothing but virtual times and counts. So it is the same on every machine, and a test compares
//! it with the one in docs/.
use std::{ops::ControlFlow, path::PathBuf, sync::atomic::AtomicBool, thread};

use clap::Args;

use synod_lab_core::comparison::{Contestant, Load, Measured};
use synod_lab_core::sweep::hunt::run_in_parallel;

use crate::{
    exit::{self, Exit},
    failure::Failure,
};

mod figures;
mod page;
mod decision;
mod plots;

pub use figures::{Figures, Side, busy};
pub use page::Page;

const EXAMPLES: &str = "\
Examples:
  # Print the tables
  synod compare

  # Write docs/comparison.md and its plots, as `cargo x comparison` does
  synod compare --page docs";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct CompareArgs {
    /// Write comparison.md and its plots to this directory
    #[arg(long, value_name = "DIR")]
    pub page: Option<PathBuf>,
}

/// Measures, and prints or writes the page.
pub(crate) fn compare(args: &CompareArgs) -> Result<Exit, Failure> {
    let all: Vec<_> = crate::algorithms::built_in().iter().filter_map(|it| it.contestant).collect();
    let in_all_tables: Vec<_> = all.iter().copied().filter(Contestant::is_in_all_tables).collect();
    let page = Page::of(&Figures::measure(&in_all_tables)).with_decisions(&all);
    match &args.page {
        None => print!("{}", page.text),
        Some(folder) => {
            for file in page.write(folder).map_err(Failure::environment)? {
                eprintln!("wrote {}", file.display());
            }
        }
    }
    Ok(Exit::Holds)
}

/// Runs each algorithm (`Contestant`) under its load.
fn on_all_cores(jobs: &[(Contestant, Load)]) -> Vec<Measured> {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let mut all = Vec::new();
    let measure = |job: u64| {
        let (one, load) = &jobs[job as usize];
        (one.measure)(load)
    };
    run_in_parallel(0..jobs.len() as u64, cores, &AtomicBool::new(false), &measure, &mut |_, measured| {
        all.push(measured);
        ControlFlow::Continue(())
    });
    all
}
