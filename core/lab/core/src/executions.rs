//! Records when a cluster executes each call, which spares the linearizability checker its search.
//!
//! Clients abandon most calls of an asynchronous run, and any subset of those may have taken effect in any
//! order. The replicas' session tables show which did, when, and with what output. That is only a hint: it
//! narrows the history, and an order of the narrowed history is also one of the original.
use std::collections::BTreeMap;

use synod_protocol::{
    ClientCall, ClientId, Node, NodeId, Nodes, Observer, Place, Step, Time, Violation, host::HostedReplica,
};

/// Adds the calls that a node has executed at this time.
pub(crate) type Record<N> = fn(&mut Executions<N>, NodeId, &N, Time);

#[derive(Clone)]
pub(crate) struct Executions<N: Node> {
    /// This is `None` unless the nodes replicate a user's state machine.
    record: Option<Record<N>>,
    /// The position of the log at which each node's sessions were last read.
    positions: BTreeMap<NodeId, u64>,
    /// The time and the response of the first execution of each call.
    first: BTreeMap<(ClientId, u64), (Time, N::Response)>,
}

impl<N: Node> Executions<N> {
    pub(crate) fn new(record: Option<Record<N>>) -> Self {
        Executions { record, positions: BTreeMap::new(), first: BTreeMap::new() }
    }

    /// Returns the history in which each call begins with its first execution, and abandoned calls without one
    /// are left out.
    pub(crate) fn narrow(&self, calls: &[ClientCall<N>], abandoned: Abandoned) -> Option<Vec<ClientCall<N>>> {
        self.record?;
        let mut narrowed = Vec::new();
        for mut call in calls.iter().cloned() {
            match (self.first.get(&(call.client, call.number)), &call.returned) {
                (None, None) => continue,
                (None, Some(_)) => {}
                (Some((at, _)), Some((returned, _))) => call.called = call.called.max(*at).min(*returned),
                (Some((at, response)), None) => {
                    call.called = call.called.max(*at);
                    if abandoned == Abandoned::EndAtOnce {
                        call.returned = Some((call.called, response.clone()));
                    }
                }
            }
            narrowed.push(call);
        }
        Some(narrowed)
    }
}

/// A narrowed history treats a call that was executed, and abandoned by its client, in one of these ways.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Abandoned {
    /// The call returns the output of its first execution, which leaves the least to search.
    EndAtOnce,
    /// The call need not take effect, because a crash may undo an execution that was not yet durable.
    StayOpen,
}

impl<N: HostedReplica> Executions<N> {
    pub(crate) fn record(&mut self, id: NodeId, node: &N, at: Time) {
        let Some(position) = node.progress().position else { return };
        if self.positions.insert(id, position) == Some(position) {
            return;
        }
        for (client, number, output) in node.replicated().sessions_after(None) {
            self.first.entry((client, number)).or_insert_with(|| (at, N::response_for(output.clone())));
        }
    }
}

impl<N: Node> Observer<N> for Executions<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        if let (Some(record), Place::Node(id)) = (self.record, step.place)
            && let Some(node) = nodes.get(id)
        {
            record(self, id, node, step.at);
        }
        Ok(())
    }

    fn handles_old_disks(&self) -> bool {
        true
    }
}
