//! Viewstamped Replication Revisited (Liskov and Cowling 2012), replicating one register.
//!
//! `bug` plants a bug. `diskless` keeps only a count of boots on disk, so that each restart runs the recovery
//! protocol. The prefix `diskless-` before a bug's name selects that. Otherwise the log is on disk, and only
//! a lost disk needs recovery. Crash vectors make recovery safe; the bug `paper` leaves them out.
use synod::prelude::*;

mod replica;
mod types;

pub(crate) use replica::Replica;
pub(crate) use types::{Ask, Config, View};
use types::{Report, Status};

use super::variant;

pub(crate) struct Vr;

impl Algorithm for Vr {
    type Node = Replica;
    const NAME: &'static str = "vr";

    fn config(nodes: u32) -> Config {
        let name = variant::bug();
        let (diskless, bug) = name.strip_prefix("diskless-").map_or((false, &*name), |bug| (true, bug));
        Config { nodes, diskless, bug: bug.into() }
    }
}

impl Simulated for Vr {
    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    fn deployment() -> synod::harness::Deployment<Self::Node> {
        synod::harness::Deployment::new().old_disks_never_return()
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        if draws.chance(0.5) { Ask::Get } else { Ask::Put(i64::from(client.0) * 1_000 + nth as i64) }
    }

    fn promise() -> Promise<Replica> {
        Promise::<Replica>::linearizable(|ask, answer| match ask {
            Ask::Put(value) => (Op::Write((*value).into()), answer.map(|_| Output::Null)),
            Ask::Get => (Op::Read, answer.map(|value| value.map(Into::into).into())),
        })
    }

    fn invariants() -> Box<dyn Invariants<Replica>> {
        invariant::<Replica>("Agreement", |nodes| {
            let Some((first, furthest)) = nodes.iter().max_by_key(|(_, it)| it.commit) else { return Ok(()) };
            match nodes.iter().find(|(_, it)| {
                it.commit > 0 && it.state.log[it.commit - 1] != furthest.state.log[it.commit - 1]
            }) {
                Some((other, it)) => {
                    Err(format!("{first} and {other} committed different operations at {}", it.commit))
                }
                None => Ok(()),
            }
        })
    }

    /// Without a disk, only a majority of running replicas remembers the log.
    fn max_down(config: &Config) -> Option<u32> {
        config.diskless.then(|| (config.nodes - 1) / 2)
    }

    fn is_fault_target(replica: &Replica) -> bool {
        replica.status() == Status::Primary
    }

    fn has_rejoined(replica: &Replica) -> bool {
        replica.rejoined
    }

    fn describe(report: &Report) -> Note {
        match report {
            Report::Left { view } => {
                note!("moves to view {view}").stands("view change", "view", view).detail()
            }
            Report::Leads { view } => note!("LEADS VIEW {view}").leads("view", view).major(),
            Report::Recovered { view } => note!("recovers in view {view}").major(),
            Report::Committed { op } => note!("commits {op}"),
        }
    }
}
