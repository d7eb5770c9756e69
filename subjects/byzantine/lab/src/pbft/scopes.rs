//! The model checker's scopes for PBFT. Both have four replicas, of which the first primary, n1, has a twin.
//!
//! The twin runs with n1's identity, so the pair can equivocate.
use synod_byzantine::pbft::{Config, Event, Facts, PROPERTIES, Timer};
use synod_kv::{Command, Value};
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{
    ClientId, Effect, NodeId, Violation,
    liars::{Change, Liars, Mutation},
};

use super::{Pbft, PbftNode};
use crate::explore::Explored;

const GATEWAY: NodeId = NodeId(5);
const TWIN: NodeId = NodeId(6);

impl Explored for Pbft {
    type Memory = Written;

    const CRASHES_SPARED_NODES: bool = true;

    fn scopes() -> Vec<Scope<PbftNode>> {
        vec![equivocation(), view_change()]
    }
}

fn put(value: i64) -> Vec<Command> {
    vec![Command::Put { key: 0, value: Value::Number(value) }]
}

/// n1 talks to n2, and its twin to n3 and n4. Neither copy replies to the gateway, which would only add
/// states.
fn scope(name: &'static str, about: &'static str) -> Scope<PbftNode> {
    let liar = NodeId(1);
    let kind = Some("Reply".to_owned());
    let to = vec![GATEWAY];
    let silence = Mutation { liar, kind, to, one_in: 1, change: Change::Silence, seed: 0 };
    let twinned = Liars::with_twins(5, &[liar]).split(&[NodeId(3), NodeId(4)]);
    Scope {
        // The gateway's messages reach both n1 and its twin.
        liars: Liars { both: vec![GATEWAY], mutations: vec![silence], ..twinned },
        ..Scope::new(name, about, 5, Config { in_flight: 1, ..Config::new(4) }, Budget::default())
    }
}

fn deliver(kind: &'static str, to: &[u32]) -> Vec<Opening<PbftNode>> {
    to.iter().map(|node| Opening::Deliver(kind, NodeId(*node))).collect()
}

/// Drops all packets in flight to these nodes.
fn lose(to: &[u32]) -> Vec<Opening<PbftNode>> {
    to.iter().map(|node| Opening::Lose(NodeId(*node))).collect()
}

/// n1 has proposed one request to n2, and its twin another one to n3 and n4, for the same number.
fn equivocation() -> Scope<PbftNode> {
    let call = |client| vec![Opening::Call(client, GATEWAY)];
    let opening = [
        call(0),
        deliver("Submit", &[1]),
        lose(&[TWIN.0]),
        call(1),
        deliver("Submit", &[TWIN.0]),
        lose(&[1]),
    ];
    Scope {
        opening: opening.concat(),
        scripts: vec![put(1), put(2)],
        ..scope("small", "the primary proposes two batches for one sequence number")
    }
}

/// n3 has committed a batch on the votes of n4 and the twin. n2, the next primary, never saw the batch. n2
/// and n4 have just timed out.
fn view_change() -> Scope<PbftNode> {
    let fire = |node, timer| vec![Opening::Fire(NodeId(node), timer)];
    let opening = [
        vec![Opening::Call(0, GATEWAY)],
        deliver("Submit", &[TWIN.0]),
        deliver("PrePrepare", &[3, 4]),
        deliver("Prepare", &[3, 4, TWIN.0]),
        deliver("Commit", &[3]),
        // The gateway resends the request to all replicas, which starts the view timers of n2 and n4.
        fire(5, Timer::Retry(ClientId(1))),
        deliver("Submit", &[2, 4]),
        lose(&[2, 3, 4]),
        fire(2, Timer::View),
        fire(4, Timer::View),
        lose(&[1, 5, TWIN.0]),
    ];
    let about = "a view change after a commit that the next primary missed";
    Scope { opening: opening.concat(), scripts: vec![put(1)], ..scope("view-change", about) }
}

const COMMITTED: &str = "a replica commits";
const CARRIED: &str = "a new view carries a batch over";

/// The records of the correct replicas. No replica crashes in these scopes, so a record counts at once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Written(Facts);

impl Watch<PbftNode> for Written {
    /// The first four properties are those that `Facts` checks from records alone.
    const ALWAYS: &'static [&'static str] = PROPERTIES.split_at(4).0;
    const SOMETIMES: &'static [&'static str] = &[COMMITTED, CARRIED];

    fn watch(&mut self, moment: &Moment<'_, PbftNode>, seen: &mut Seen) -> Result<(), Violation> {
        for effect in moment.effects {
            match effect {
                Effect::Event(Event::Committed { .. }) => seen.see(COMMITTED),
                Effect::Event(Event::Entered { carried: 1.., .. }) => seen.see(CARRIED),
                Effect::Persist(record) => self.0.add(moment.node, record)?,
                _ => {}
            }
        }
        Ok(())
    }
}
