//! The model checker's scopes for chain replication and CRAQ, and the invariants that it checks at each step.
//!
//! The last node is the master, and the others are the chain: three servers in the scope `middle`, and two in
//! the other scopes.
use synod_chain_replication::{ChainEvent, Config, Reads, Timer, invariants};
use synod_kv::{Command, Value};
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{Algorithm as _, NodeId, Violation};

use super::{Answered, ChainNode, ChainReplication};
use crate::explore::Explored;

impl<R: Answered> Explored for ChainReplication<R> {
    type Memory = Memory;

    const CRASHES_SPARED_NODES: bool = true;

    fn scopes() -> Vec<Scope<ChainNode>> {
        let none = Budget::default();
        let master = Self::config(3).master;
        let heartbeat = |id| Opening::Fire(NodeId(id), Timer::Heartbeat);
        // The master has received one heartbeat from every server. From now on, it suspects any server that
        // stays silent.
        let opening = || vec![Opening::Settle, Opening::Fire(master, Timer::Detect)];

        // The master hears only n1 at first, and suspects n2. Then it hears both, and lets n2 join.
        let joins = [
            opening(),
            vec![heartbeat(1)],
            opening(),
            vec![Opening::Settle, heartbeat(1), heartbeat(2)],
            opening(),
        ]
        .concat();

        // The tail n2 has asked the master to confirm a read, and the response is in flight. Then n2 is
        // declared dead, and only n1 learns that.
        let confirmed_late = vec![
            Opening::Settle,
            Opening::Fire(master, Timer::Detect),
            Opening::Settle,
            Opening::Call(0, NodeId(2)),
            Opening::Deliver("Confirm", master),
            heartbeat(1),
            Opening::Deliver("Heartbeat", master),
            Opening::Fire(master, Timer::Detect),
            Opening::Deliver("Configured", NodeId(1)),
        ];

        vec![
            middle(Self::config(4)),
            Scope {
                opening: opening(),
                scripts: vec![vec![put(1)], vec![get()]],
                ..Scope::new(
                    "small",
                    "a write and a read by two servers, one of which may be declared dead",
                    3,
                    Self::config(3),
                    Budget { requests: 2, timers: 2, ..none },
                )
            },
            Scope {
                opening: opening(),
                scripts: vec![vec![put(1), put(2)]],
                fires: |timer| *timer == Timer::Resend,
                ..Scope::new(
                    "crash",
                    "two writes, a crash that may lose unsynced records and unsent messages, and a lost message",
                    3,
                    Self::config(3),
                    Budget { requests: 2, crashes: 1, drops: 1, timers: 1, ..none },
                )
            },
            Scope {
                opening: joins,
                scripts: vec![vec![put(1)], vec![get()]],
                fires: |timer| *timer == Timer::Resend,
                ..Scope::new(
                    "join",
                    "a write or a read while a server joins, and a message that is lost",
                    3,
                    Self::config(3),
                    Budget { requests: 1, drops: 1, timers: 1, ..none },
                )
            },
            Scope {
                opening: confirmed_late,
                scripts: vec![vec![get()], vec![put(1), get()]],
                ..Scope::new(
                    "former-life",
                    "a write and a read, while an excluded tail restarts and its read confirmation is delayed",
                    3,
                    Self::config(3),
                    Budget { requests: 2, crashes: 1, ..none },
                )
            },
        ]
    }

    /// Openings name the master and the tail of three servers. In a cluster of another size, those are other
    /// nodes.
    fn resized_opening(part: &mut Opening<ChainNode>, config: &Config) {
        if let Opening::Fire(node, Timer::Detect) | Opening::Deliver("Confirm" | "Heartbeat", node) = part {
            *node = config.master;
        }
        if let Opening::Fire(node @ NodeId(3), Timer::Heartbeat) = part
            && let Some(tail) = config.servers.last()
        {
            *node = *tail;
        }
    }
}

/// The middle server n2 has a write that the tail lacks, and sends no more heartbeats. Once the master has
/// excluded it, the head must send the write again (van Renesse & Schneider §3). A client reads meanwhile,
/// and may ask the excluded server.
///
/// The opening does not name the master, so that it also fits a cluster of three nodes.
fn middle(config: Config) -> Scope<ChainNode> {
    let about = "a chain of three loses its middle server during a write and a read";
    // The master's first check only starts to count heartbeats, and its second excludes the silent servers.
    let budget = Budget { requests: 1, timers: 2, ..Budget::default() };
    // Resends together with heartbeats would more than double the states of CRAQ.
    let fires: fn(&Timer) -> bool = match config.reads {
        Reads::Tail => |timer| *timer != Timer::Heartbeat,
        Reads::Apportioned | Reads::Eventual => |timer| *timer != Timer::Resend,
    };
    Scope {
        opening: vec![
            Opening::Settle,
            Opening::Call(0, NodeId(1)),
            Opening::Deliver("Update", NodeId(2)),
            Opening::Lose(NodeId(3)),
            Opening::Fire(NodeId(1), Timer::Heartbeat),
            Opening::Fire(NodeId(3), Timer::Heartbeat),
        ],
        scripts: vec![vec![put(1)], vec![get()]],
        fires,
        ..Scope::new("middle", about, 4, config, budget)
    }
}

fn put(value: i64) -> Command {
    Command::Put { key: 1, value: Value::Number(value) }
}

fn get() -> Command {
    Command::Get { key: 1 }
}

/// This memory is empty, because the invariants compare only the nodes' current states. The history checker
/// covers the responses to clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory;

const COMMITTED: &str = "an update is answered";
const EXCLUDED: &str = "a server is taken for dead";
const JOINED: &str = "a server joins again";
const OLD_TAIL: &str = "two servers believe to be the tail";
const READ: &str = "a read is answered";
const DIRTY: &str = "a read of a dirty object waits for the tail";
const BYPASSED: &str = "an update bypasses a lost middle server";

impl Watch<ChainNode> for Memory {
    const ALWAYS: &'static [&'static str] =
        &["One Configuration per Epoch", "Update Propagation", "No Reply before All Have It", "Same State"];
    const SOMETIMES: &'static [&'static str] =
        &[COMMITTED, EXCLUDED, JOINED, OLD_TAIL, READ, DIRTY, BYPASSED];

    fn watch(&mut self, moment: &Moment<'_, ChainNode>, seen: &mut Seen) -> Result<(), Violation> {
        for (_, other) in moment.others() {
            invariants::compare(moment.after, other)?;
            if moment.after.is_tail_of_serving() && other.is_tail_of_serving() {
                seen.see(OLD_TAIL);
            }
        }
        for event in moment.events() {
            match event {
                ChainEvent::Committed { .. } => seen.see(COMMITTED),
                ChainEvent::Excluded { .. } => seen.see(EXCLUDED),
                ChainEvent::Promoted { .. } => seen.see(JOINED),
                ChainEvent::AnsweredReads { .. } => seen.see(READ),
                ChainEvent::AskedTail { .. } => seen.see(DIRTY),
                ChainEvent::Updated { .. } if follows_a_gap(moment.after) => seen.see(BYPASSED),
                _ => {}
            }
        }
        Ok(())
    }
}

/// Returns whether a server is missing between this one and its predecessor. The first chain has all servers
/// in the order of their ids.
fn follows_a_gap(server: &ChainNode) -> bool {
    let predecessor = server.configuration().predecessor(server.id());
    predecessor.is_some_and(|predecessor| predecessor.0 + 1 < server.id().0)
}
