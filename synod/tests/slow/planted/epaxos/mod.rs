//! Egalitarian Paxos with recovery by validation (after Ryabinin, Gotsman and Sutra 2025), over a key–value
//! store.
//!
//! Commands on one key conflict, and each key has its own instances. A dependency set is a vector: entry `r`
//! covers the instances 1 to `deps[r]` of the owner `r + 1`. A call is answered only when it is executed, so
//! there are no sequence numbers. A recovery that waits for too long starts again with a new quorum, which
//! replaces the paper's announcements of waiting.
//!
//! `bug` plants one of the bugs that `bench/detection/epaxos.toml` lists.
use synod::{
    prelude::*,
    properties::{DataType, Operation},
};

mod types;
mod replica;
mod acceptor;
mod coordinator;
mod recovery;
mod execution;
mod invariants;

#[cfg(test)]
mod scripts;

use invariants::Decisions;
use replica::Replica;
use types::{Ask, Config, Id, Report};

use super::variant;

pub(crate) struct EPaxos;

impl Algorithm for EPaxos {
    type Node = Replica;
    const NAME: &'static str = "epaxos";

    fn config(nodes: u32) -> Config {
        Config { nodes, bug: variant::bug() }
    }
}

impl Simulated for EPaxos {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        let key = u8::from(draws.chance(0.25));
        if draws.chance(0.5) {
            Ask::Get(key)
        } else {
            Ask::Put(key, i64::from(client.0) * 10_000 + nth as i64)
        }
    }

    fn promise() -> Promise<Replica> {
        Promise::objects(DataType::KeyValue, |call| {
            let op = match call.request {
                Ask::Get(_) => Op::Get,
                Ask::Put(_, value) => Op::Put(value.into()),
            };
            let operation =
                Operation::called(call.client.0.into(), call.called.0, op).on(i64::from(call.request.key()));
            Some(match call.returned {
                Some((at, read)) => operation.returned(at.0, read.map(Into::into).into()),
                None => operation,
            })
        })
    }

    fn invariants() -> Box<dyn Invariants<Replica>> {
        Box::new(Decisions::default())
    }

    fn properties(_: &Config) -> &'static [&'static str] {
        &["Agreement", "Visibility"]
    }

    fn pending_work(replica: &Replica) -> Option<String> {
        let open = replica.watched.keys().next().map(|id| format!("has not committed {id}"));
        open.or_else(|| {
            let is_due = |id: &&Id| {
                id.n > replica.keys.get(&id.key).map_or(0, |key| key.executed[id.owner as usize - 1])
            };
            let has_call = |id: &&Id| replica.decision(**id).is_some_and(|value| value.call.is_some());
            replica.slots.keys().filter(is_due).find(has_call).map(|id| format!("has not executed {id}"))
        })
    }

    fn describe(event: &Report) -> Note {
        match event {
            Report::Proposes { id, value } => note!("proposes {id}: {value}"),
            Report::Recovers { id, ballot } => note!("recovers {id} in ballot {ballot}").detail(),
            Report::Waits { id, rivals } => {
                note!("{id} waits for {} rivals, first {}", rivals.len(), rivals[0]).detail()
            }
            Report::Commits { id, value } => note!("COMMITS {id}: {value}"),
            Report::Executes { id } => note!("executes {id}"),
            Report::Stores => Note::silent(),
        }
    }
}
