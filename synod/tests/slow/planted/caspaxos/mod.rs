//! CASPaxos (Rystsov 2018): one register without a leader or a log. Every node is a proposer and an acceptor.
//!
//! A round reads the register from a majority, applies the waiting calls, and writes the result to a
//! majority. The register holds the last call of each client, so a retried call takes effect once.
//!
//! The paper has no lost disks. Here a node with a new disk does not vote until it has completed a round, as
//! in Paxos Made Live, and crash vectors cancel the votes of its old disk. The one-round-trip optimisation
//! and membership changes are left out.
//!
//! `bug` plants one of the bugs that `bench/detection/caspaxos.toml` lists.
use synod::prelude::*;

mod types;
mod server;

#[cfg(test)]
mod scripts;

use server::Server;
use types::{Ask, Config, Reply, Report};

use super::variant;

pub(crate) struct CasPaxos;

impl Algorithm for CasPaxos {
    type Node = Server;
    const NAME: &'static str = "caspaxos";

    fn config(nodes: u32) -> Config {
        Config { nodes, bug: variant::bug() }
    }
}

impl Simulated for CasPaxos {
    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    fn deployment() -> synod::harness::Deployment<Self::Node> {
        synod::harness::Deployment::new().old_disks_never_return()
    }

    /// There are only five values, so that a compare-and-set often succeeds.
    fn request(_: ClientId, _: u64, draws: &mut Draws) -> Ask {
        match draws.below(3) {
            0 => Ask::Get,
            1 => Ask::Put(draws.below(5) as i64),
            _ => Ask::Cas { from: draws.below(5) as i64, to: draws.below(5) as i64 },
        }
    }

    fn promise() -> Promise<Server> {
        Promise::<Server>::linearizable(|ask, reply| {
            let op = match *ask {
                Ask::Get => Op::Read,
                Ask::Put(value) => Op::Write(value.into()),
                Ask::Cas { from, to } => Op::Cas { from: from.into(), to: to.into() },
            };
            let output = reply.map(|reply| match *reply {
                Reply::Value(value) => value.map(Into::into).into(),
                Reply::Written => Output::Null,
                Reply::Swapped(swapped) => Output::Bool(swapped),
            });
            (op, output)
        })
    }

    fn has_rejoined(server: &Server) -> bool {
        server.rejoined
    }

    fn describe(report: &Report) -> Note {
        match report {
            Report::Began { round } => note!("begins round {round}").detail(),
            Report::Refused { round } => note!("gives up round {round}").detail(),
            Report::Committed { round } => note!("commits round {round}"),
            Report::Recovered { round } => note!("recovers in round {round}").major(),
        }
    }
}
