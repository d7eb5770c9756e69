//! The flag `--faults`. Its names and its help come from the table of fault kinds.
use synod_cli_shell::HELP_COLUMNS;
use synod_simulator::{Fault, parse_faults};

use crate::help;

/// The faults that a user has listed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Faults(pub Vec<Fault>);

impl Faults {
    pub(super) fn parse(list: &str) -> Result<Faults, String> {
        parse_faults(list).map(Faults)
    }

    /// Returns the text for `-h`, which only names the kinds.
    pub(super) fn help() -> String {
        format!("{INTRODUCTION}: {}. {}", names(|_| true), shorthands())
    }

    /// Returns the text for `--help`, which explains each kind.
    pub(super) fn long_help() -> String {
        let row = |kind: &Fault| {
            help::row(&format!("{kind:<14} "), kind.description(), HELP_COLUMNS - OPTION_INDENT)
        };
        let rows: String = Fault::ALL.iter().map(row).collect();
        format!("{INTRODUCTION}:\n\n{rows}\n{}", shorthands())
    }
}

/// clap indents the text of an option by this much in `--help`.
const OPTION_INDENT: usize = 10;
const INTRODUCTION: &str = "Fault classes to inject, separated by commas";

fn shorthands() -> String {
    let not_in_all = names(|kind| !Fault::DEFAULT.contains(&kind));
    format!(
        "Or `none`, or `all`: every class, tolerated or not, except {not_in_all} [default: all that the algorithm tolerates, or those \
         of --scenario; some algorithms have a default scenario]"
    )
}

fn names(is_listed: fn(Fault) -> bool) -> String {
    let kinds = Fault::ALL.iter().filter(|kind| is_listed(**kind));
    kinds.map(|kind| kind.name()).collect::<Vec<_>>().join(", ")
}
