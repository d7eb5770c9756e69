//! Zab, the atomic broadcast of ZooKeeper (Junqueira, Reed and Serafini 2011), replicating one register.
//!
//! 1. **Election.** Looking servers exchange their ranks, and each picks the best of a quorum. Safety does
//!    not depend on the result.
//! 2. **Discovery.** A quorum accepts a new epoch, and the leader checks that none of them has a newer
//!    history than its own.
//! 3. **Synchronisation.** The leader copies its history to its followers. The history is committed when a
//!    quorum has stored it.
//! 4. **Broadcast.** The leader proposes each call, reads included, and commits it when a quorum has stored
//!    it.
//!
//! Links are like TCP. Logs are never compacted, so a snapshot is a whole history. `bug` plants a bug.
use synod::prelude::*;

mod types;
mod server;
mod election;
mod leader;
mod follower;

#[cfg(test)]
mod scripts;

use server::Server;
use types::{Ask, Config, Report, Role};

use super::variant;

pub(crate) struct Zab;

impl Algorithm for Zab {
    type Node = Server;
    const NAME: &'static str = "zab";

    fn config(nodes: u32) -> Config {
        Config { nodes, bug: variant::bug() }
    }
}

impl Simulated for Zab {
    const FAULTS: &'static [Fault] = &Fault::WITH_DISCONNECT;

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        if draws.chance(0.5) { Ask::Get } else { Ask::Put(i64::from(client.0) * 1_000 + nth as i64) }
    }

    fn promise() -> Promise<Server> {
        Promise::<Server>::linearizable(|ask, answer| match ask {
            Ask::Put(value) => (Op::Write((*value).into()), answer.map(|_| Output::Null)),
            Ask::Get => (Op::Read, answer.map(|value| value.map(Into::into).into())),
        })
    }

    fn invariants() -> Box<dyn Invariants<Server>> {
        invariant::<Server>("Agreement", |nodes| {
            let Some((first, furthest)) = nodes.iter().max_by_key(|(_, it)| it.delivered) else {
                return Ok(());
            };
            match nodes
                .iter()
                .find(|(id, it)| *id != first && !furthest.committed().starts_with(it.committed()))
            {
                Some((other, _)) => Err(format!("{first} and {other} committed different transactions")),
                None => Ok(()),
            }
        })
    }

    fn is_fault_target(server: &Server) -> bool {
        server.role == Role::Leading
    }

    fn describe(report: &Report) -> Note {
        match report {
            Report::Looks => note!("looks for a leader").detail(),
            Report::Follows { leader, epoch } => note!("follows {leader} in epoch {epoch}"),
            Report::Stands { epoch } => {
                note!("proposes epoch {epoch}").stands("election", "epoch", epoch).detail()
            }
            Report::Leads { epoch } => note!("LEADS EPOCH {epoch}").leads("epoch", epoch).major(),
            Report::Committed { zxid } => note!("commits {}.{}", zxid.epoch, zxid.counter),
        }
    }
}
