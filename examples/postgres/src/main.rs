//! Moves money between two PostgreSQL servers. `scripts/postgres-e2e` runs this program while it kills it and
//! the servers.
use std::{path::PathBuf, time::Duration};

use anyhow::{Context, Result};
use clap::Parser;
use synod_atomic_commit_coordinator::Coordinator;

mod bank;
use bank::{Bank, Change};
mod session;
mod stepped;
use stepped::Stepped;

/// Finishes what a crash has left prepared, and then moves each amount from east to west
#[derive(Parser)]
#[command(
    after_help = "Example:\n  postgres-bank --log bank-log --east postgres://me@localhost:5432 --west postgres://me@localhost:5433 30 -10"
)]
struct Arguments {
    /// The folder of the coordinator's log. Only this log can finish the transfers that it has begun
    #[arg(long)]
    log: PathBuf,
    /// The URL of a database with the tables of schema.sql
    #[arg(long)]
    east: tokio_postgres::Config,
    /// The URL of another such database
    #[arg(long)]
    west: tokio_postgres::Config,
    /// The account at both servers
    #[arg(long, default_value = "ann")]
    account: String,
    /// How long to wait for each answer of a server
    #[arg(long, value_name = "SECONDS", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=3600))]
    timeout: u64,
    /// Go on with a server that has lost a commit, after you have repaired its data
    #[arg(long, value_name = "SERVER", value_parser = ["east", "west"])]
    accept_loss: Vec<String>,
    /// Wait for Enter before and after each call of a server
    #[arg(long)]
    step: bool,
    /// A negative amount moves from west to east
    #[arg(allow_negative_numbers = true)]
    amounts: Vec<i32>,
}

fn main() -> Result<()> {
    let Arguments { log, east, west, account, timeout, accept_loss, step, amounts } = Arguments::parse();
    let timeout = Duration::from_secs(timeout);
    let bank =
        |name, config| (name, Stepped { name, pauses: step, resource: Bank::new(name, config, timeout) });
    let mut coordinator = Coordinator::open(log, [bank("east", east), bank("west", west)])?;
    if let Some((number, outcome)) = coordinator.latest() {
        println!("transfer {number}: {outcome:?} (from the log)");
    }
    for name in accept_loss {
        coordinator.accept_loss(&name)?;
    }

    let change = |amount| Change { account: account.clone(), amount };
    for amount in amounts.into_iter().map(i64::from) {
        let number = coordinator.next_number();
        let outcome = coordinator.execute([("east", change(-amount)), ("west", change(amount))])?;
        println!("transfer {number}: {outcome:?}");
    }
    coordinator
        .recover()
        .context("recovery is not complete; remove the cause, and run this again without an amount")
}
