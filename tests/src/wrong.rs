//! Variants of Raft with something wrong in what surrounds it: its clients, its settings, or the properties
//! that it is held to.
//!
//! Tests of failure reports need them, because the real Raft never fails.
use std::{
    process,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use synod_kv::{Command, Output, Value};
use synod_lab::{
    Algorithm, DataType, Invariants, Operation, Promise, Simulated,
    explore::Explored,
    raft::{Memory, Raft, RaftNode},
    summary::Summary,
};
use synod_model_check::{Moment, Scope, Seen, Symmetry, Watch};
use synod_protocol::{ClientId, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_raft::{Config, RaftEvent, RaftMessage, Timer};
use synod_simulator::{ClientCall, Draws};

/// Defines an algorithm that is Raft except for the functions that are given.
macro_rules! like_raft {
    (
        $(#[$doc:meta])*
        $name:ident, $called:literal, config: $config:expr, request: $request:expr, promise: $promise:expr,
        invariants: $invariants:expr
    ) => {
        $(#[$doc])*
        #[derive(Debug)]
        pub struct $name;

        impl Algorithm for $name {
            type Node = RaftNode;
            const NAME: &'static str = $called;

            fn config(nodes: u32) -> Config {
                $config(nodes)
            }
            fn validate(config: &Config, nodes: u32) -> Result<(), String> {
                Raft::validate(config, nodes)
            }
        }

        impl Simulated for $name {
            fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Command {
                $request(client, nth, draws)
            }
            fn promise() -> Promise<RaftNode> {
                $promise
            }
            fn invariants() -> Box<dyn Invariants<RaftNode>> {
                $invariants
            }
            fn is_fault_target(node: &RaftNode) -> bool {
                Raft::is_fault_target(node)
            }
            fn label(message: &RaftMessage<Command>) -> String {
                Raft::label(message)
            }
            fn caption(event: &RaftEvent) -> Option<String> {
                Raft::caption(event)
            }
            fn format_request(command: &Command) -> String {
                Raft::format_request(command)
            }
            fn summary() -> Box<dyn Summary<RaftNode>> {
                Raft::summary()
            }
        }
    };
}

like_raft!(
    /// Must keep a property that no cluster keeps under faults: no server ever leads a third term.
    Doomed, "doomed", config: Raft::config, request: Raft::request, promise: Raft::promise(),
    invariants: Box::new(TwoTerms)
);
like_raft!(
    /// A client's second call, if it reads, sees a value that was never written.
    Forgetful, "forgetful", config: Raft::config, request: Raft::request,
    promise: Promise::objects(DataType::KeyValue, corrupted_operation), invariants: Raft::invariants()
);
like_raft!(
    /// No server ever starts an election.
    Lazy, "lazy", config: lazy, request: Raft::request, promise: Raft::promise(), invariants: Raft::invariants()
);
like_raft!(
    /// Must keep a property that wrong clocks break: a leader's clock is ahead by a thirtieth and half a
    /// second at most.
    Punctual, "punctual", config: Raft::config, request: Raft::request, promise: Raft::promise(),
    invariants: Box::new(RightClocks)
);
like_raft!(
    /// One call of its clients depends on how many calls there were in all runs of this process.
    Leaky, "leaky", config: Raft::config, request: leak, promise: Raft::promise(), invariants: Raft::invariants()
);
like_raft!(
    /// The first call of each client depends on the ID of this process.
    Restless, "restless", config: Raft::config, request: number_of_process, promise: Raft::promise(),
    invariants: Raft::invariants()
);

#[derive(Clone, Copy, Debug)]
struct TwoTerms;

impl Observer<RaftNode> for TwoTerms {
    fn observe(&mut self, _: &Step<'_, RaftNode>, nodes: Nodes<'_, RaftNode>) -> Result<(), Violation> {
        let third = nodes.iter().find(|(_, node)| node.is_leader() && node.current_term().0 >= 3);
        third.map_or(Ok(()), |(id, _)| Err(Violation::new("Two terms", format!("{id} leads a third one"))))
    }
}

#[derive(Clone, Copy, Debug)]
struct RightClocks;

impl Observer<RaftNode> for RightClocks {
    fn observe(&mut self, step: &Step<'_, RaftNode>, nodes: Nodes<'_, RaftNode>) -> Result<(), Violation> {
        let leads = matches!(step.place, Place::Node(id) if nodes.get(id).is_some_and(RaftNode::is_leader));
        match step.what {
            StepKind::Handled { clock, .. } if leads && clock.0 > 500_000_000 + step.at.0 / 30 * 31 => {
                Err(Violation::new("Right clocks", format!("it is {}, and {clock} for a leader", step.at)))
            }
            _ => Ok(()),
        }
    }
}

fn corrupted_operation(call: &ClientCall<RaftNode>) -> Option<Operation> {
    let nonsense = Output::Value(Some(Value::Number(-1)));
    let returned = call.returned.as_ref().map(|(at, output)| match (&call.request, call.number) {
        (Command::Get { .. }, 2) => (*at, &nonsense),
        _ => (*at, output),
    });
    Some(synod_kv::operation(call.client, &call.request, call.called, returned))
}

fn lazy(nodes: u32) -> Config {
    let week = Duration::from_secs(7 * 24 * 3600);
    Config { election_timeout: week..2 * week, ..Raft::config(nodes) }
}

fn leak(client: ClientId, nth: u64, draws: &mut Draws) -> Command {
    static ASKED: AtomicU64 = AtomicU64::new(0);
    match ASKED.fetch_add(1, Ordering::Relaxed) {
        7 => Command::Get { key: 777 },
        _ => Raft::request(client, nth, draws),
    }
}

fn number_of_process(client: ClientId, nth: u64, draws: &mut Draws) -> Command {
    match nth {
        1 => Command::Get { key: process::id().into() },
        _ => Raft::request(client, nth, draws),
    }
}

/// The property of `TwoTerms`, for the model checker: no server leads a third term.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct NoThird;

impl Watch<RaftNode> for NoThird {
    const ALWAYS: &'static [&'static str] = &["Two terms"];
    const SOMETIMES: &'static [&'static str] = &[];

    fn watch(&mut self, moment: &Moment<'_, RaftNode>, _: &mut Seen) -> Result<(), Violation> {
        let leads = |node: &RaftNode| node.is_leader() && node.current_term().0 >= 3;
        match leads(moment.after) {
            true => Err(Violation::new("Two terms", format!("{} leads a third one", moment.node))),
            false => Ok(()),
        }
    }
}

impl Explored for Doomed {
    type Memory = NoThird;
    fn scopes() -> Vec<Scope<RaftNode>> {
        let budget = "timers=3,crashes=2".parse().expect("a budget");
        let mut scope = Scope::new("one", "one server", 1, Raft::config(1), budget);
        scope.fires = |timer| *timer == Timer::Election;
        vec![scope]
    }
}

impl Explored for Forgetful {
    type Memory = Memory;
    const SYMMETRY: Option<Symmetry<RaftNode, Memory>> = Some(Symmetry::new());
    fn scopes() -> Vec<Scope<RaftNode>> {
        let mut scopes = Raft::scopes();
        scopes.retain(|scope| scope.name == "sessions");
        // Keep only the first two scripted steps, and allow two requests, because only a client's second call
        // is corrupted.
        scopes[0].opening.truncate(2);
        scopes[0].budget = "requests=2".parse().expect("a budget");
        scopes
    }
}
