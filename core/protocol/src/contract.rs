//! Checks that a harness keeps the contract of [`Node`].
//!
//! The [`Checker`] re-executes a run from its steps, and compares it with a shadow copy of each node, disk,
//! timer and packet. This also proves that the stream of steps is complete enough to reproduce the run. It
//! costs about as much as the run itself, and the tests of every harness use it.
//!
//! The simulator, the model checker and the runtime are such harnesses. The module `rule` lists the rules.
use alloc::{collections::BTreeMap, format, string::String};

use crate::{Input, Node, NodeId, Nodes, Observer, Place, Step, StepKind, Time, Violation};

mod calls;
mod connections;
mod packets;
mod server;

/// Watches a run and reports the first breach, with the number of the rule.
#[derive(Debug)]
pub struct Checker<N: Node> {
    config: N::Config,
    next_step: u64,
    at: Time,
    servers: BTreeMap<NodeId, server::Server<N>>,
    packets: packets::Packets<N>,
    calls: calls::Calls<N>,
    /// Present if the nodes ask for links like TCP: the notice, which is the message that tells a node of a
    /// new connection, and the order of messages.
    connections: Option<(N::Message, connections::Connections)>,
}

impl<N: Node> Checker<N> {
    /// Creates a checker for a run whose nodes have this configuration.
    pub fn new(config: N::Config) -> Self {
        Checker {
            connections: N::reconnected(&config).map(|notice| (notice, Default::default())),
            config,
            next_step: 0,
            at: Time::ZERO,
            servers: BTreeMap::new(),
            packets: packets::Packets::default(),
            calls: calls::Calls::default(),
        }
    }
}

impl<N: Node> Observer<N> for Checker<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Checked {
        if step.number != self.next_step || step.at < self.at {
            let next = self.next_step;
            let at = self.at;
            return breach(
                rule::STREAM,
                format!("got step {} at {}, expected step {next} at {at} or later", step.number, step.at),
            );
        }
        self.next_step = step.number + 1;
        self.at = step.at;

        if let Some((_, connections)) = &mut self.connections {
            connections.observe(step)?;
        }

        match &step.what {
            StepKind::Booted { .. }
            | StepKind::Handled { .. }
            | StepKind::Sent { .. }
            | StepKind::Synced { .. }
            | StepKind::Crashed { .. }
            | StepKind::Ended { .. }
            | StepKind::Chose { .. }
            | StepKind::Wiped => self.check_node_step(step, nodes),
            StepKind::Dropped { packet, .. } => {
                expect_place(step, Place::Network)?;
                self.packets.drop(*packet)
            }
            StepKind::Duplicated { packet, twin } => {
                expect_place(step, Place::Network)?;
                self.packets.duplicate(*packet, *twin)
            }
            StepKind::Called { packet, caller, request } => {
                expect_place(step, Place::Client(caller.client))?;
                self.calls.called(*caller, request)?;
                self.packets.add_request(*packet, *caller, request)
            }
            StepKind::Returned { packet, caller, answer } => {
                expect_place(step, Place::Client(caller.client))?;
                self.packets.take_answer(*packet, *caller, answer)?;
                self.calls.returned(*caller, answer)
            }
            StepKind::GaveUp { caller } => {
                expect_place(step, Place::Client(caller.client))?;
                self.calls.gave_up(*caller)
            }
            StepKind::Fault { .. } => Ok(()),
        }
    }
}

impl<N: Node> Checker<N> {
    /// Checks that a node's step is allowed, repeats it on the node's shadow, and compares the results.
    fn check_node_step(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Checked {
        let Place::Node(id) = step.place else {
            return breach(
                rule::STREAM,
                format!("step {} must happen at a node, not at {}", step.number, step.place.name()),
            );
        };

        let server = self.servers.entry(id).or_insert_with(|| server::Server::new(id));
        match &step.what {
            StepKind::Booted { clock, records, durable, .. } => {
                server.may_boot(*records, *durable)?;
                let effects = server.boot(step.number, *clock, &self.config);
                server.compare(step, &effects, nodes)
            }
            StepKind::Handled { clock, packet, input, .. } => {
                server.may_handle(*clock, input)?;
                // A notice has no packet. Any other message or request must match a packet in flight.
                match (&**input, packet, &self.connections) {
                    (Input::Message(from, message), None, Some((notice, _)))
                        if *from != id && message == notice => {}
                    _ => self.packets.take_input(*packet, id, input)?,
                }
                let effects = server.handle(step.number, *clock, input);
                server.compare(step, &effects, nodes)
            }
            StepKind::Chose { choices } => server.chose(choices),
            StepKind::Sent { packet, to, cause, effect } => {
                let content = server.release_output(*cause, *effect, *to)?;
                self.packets.add(*packet, *to, content)
            }
            StepKind::Synced { records } => server.synced(*records),
            StepKind::Crashed { records } => {
                server.crash(*records)?;
                expect_down(id, nodes)
            }
            StepKind::Ended { .. } => {
                server.end()?;
                expect_down(id, nodes)
            }
            StepKind::Wiped => {
                server.wipe()?;
                expect_down(id, nodes)
            }
            _ => Ok(()),
        }
    }
}

type Checked<T = ()> = Result<T, Violation>;

fn breach<T>(rule: &'static str, message: String) -> Checked<T> {
    Err(Violation::new(rule, message))
}

/// Checks that a step is at the place where observers expect it.
fn expect_place<N: Node>(step: &Step<'_, N>, place: Place) -> Checked {
    if step.place != place {
        return breach(
            rule::STREAM,
            format!("step {} happened at {}, expected {}", step.number, step.place.name(), place.name()),
        );
    }
    Ok(())
}

fn expect_down<N: Node>(id: NodeId, nodes: Nodes<'_, N>) -> Checked {
    match nodes.get(id) {
        Some(_) => {
            breach(rule::CRASH_KEEPS_PREFIX, format!("{id} crashed, but the harness still shows it as up"))
        }
        None => Ok(()),
    }
}

/// The property names of the rules.
mod rule {
    pub(super) const STREAM: &str = "Contract: the stream of steps is complete";
    pub(super) const OUTPUTS_WAIT: &str = "Contract rule 1: outputs wait for records";
    pub(super) const CRASH_KEEPS_PREFIX: &str = "Contract rule 2: a crash keeps a prefix of the records";
    pub(super) const RECOVERY: &str = "Contract rule 3: a node never boots from less than it was promised";
    pub(super) const TIMERS: &str = "Contract rule 4: timers fire once per setting, and in time";
    pub(super) const LINKS: &str = "Contract rule 5: links lose, repeat, delay and reorder, and no more";
    pub(super) const CONNECTIONS: &str = "Contract rule 5: a connection keeps the order until it breaks";
    pub(super) const CALLS: &str = "Contract rule 6: a call is tried again with its number";
    pub(super) const DETERMINISTIC: &str = "Contract rule 7: steps are deterministic";
    pub(super) const CUT_CLEAN: &str = "Contract rule 8: an action writes one record, before its outputs";
}
