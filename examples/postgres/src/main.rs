//! Moves money between two PostgreSQL servers. `scripts/postgres-e2e` runs this program while it kills it and the servers.
use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Parser;
use synod_atomic_commit_coordinator::Coordinator;

mod bank;
use bank::{Bank, Change};
mod stepped;
use stepped::Stepped;

/// Finishes what a crash has left prepared, and then moves each amount from east to west
#[derive(Parser)]
#[command(
    after_help = "Example:\n  postgres-bank --log bank-log --east postgres://me@localhost:5432 --west postgres://me@localhost:5433 30 -10"
)]
struct Arguments {
    /// The folder of the coordinator's log. Always use the same one: a second log would abort what the first has prepared
    #[arg(long)]
    log: PathBuf,
    /// The URL of a database with the table of schema.sql
    #[arg(long)]
    east: postgres::Config,
    /// The URL of another such database
    #[arg(long)]
    west: postgres::Config,
    /// The account at both servers
    #[arg(long, default_value = "ann")]
    account: String,
    /// Wait for Enter before and after each call of a server
    #[arg(long)]
    step: bool,
    /// A negative amount moves from west to east
    #[arg(allow_negative_numbers = true)]
    amounts: Vec<i32>,
}

fn main() -> Result<()> {
    let Arguments { log, east, west, account, step, amounts } = Arguments::parse();
    let bank = |name, config| (name, Stepped { name, pauses: step, resource: Bank::new(name, config) });
    let mut coordinator = Coordinator::open(log, [bank("east", east), bank("west", west)])?;
    if let Some((number, outcome)) = coordinator.latest() {
        println!("transfer {number}: {outcome:?} (from the log)");
    }
    let change = |amount| Change { account: account.clone(), amount };
    for amount in amounts.into_iter().map(i64::from) {
        let number = coordinator.next_number();
        let outcome = coordinator.execute([("east", change(-amount)), ("west", change(amount))])?;
        println!("transfer {number}: {outcome:?}");
    }
    coordinator.recover().context("a transaction may still be prepared; run this again without an amount")
}
