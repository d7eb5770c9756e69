//! Records when a cluster executes each call, which spares the linearizability checker its search.
//!
//! Clients abandon most calls of an untimed run, and any subset of those may have taken effect in any order.
//! The replicas' session tables show which did, when, and with what output. That is only a hint: it narrows
//! the history, and an order of the narrowed history is also one of the original.
use std::collections::BTreeMap;

use synod_protocol::{
    ClientCall, ClientId, Node, Nodes, Observer, Place, Step, Time, Violation, host::HostedReplica,
};

/// Adds the calls that a node has executed at this time.
pub(crate) type Record<N> = fn(&mut Executions<N>, &N, Time);

#[derive(Clone)]
pub(crate) struct Executions<N: Node> {
    /// This is `None` unless the nodes replicate a user's state machine.
    record: Option<Record<N>>,
    /// The furthest position of the log that a node has executed.
    position: u64,
    /// The time and the response of the first execution of each call.
    first: BTreeMap<(ClientId, u64), (Time, N::Response)>,
}

impl<N: Node> Executions<N> {
    pub(crate) fn new(record: Option<Record<N>>) -> Self {
        Executions { record, position: 0, first: BTreeMap::new() }
    }

    /// Returns the history in which each call begins with its execution, and an abandoned one also ends
    /// there. Abandoned calls that were never executed are left out.
    pub(crate) fn narrow(&self, calls: &[ClientCall<N>]) -> Option<Vec<ClientCall<N>>> {
        self.record?;
        let mut narrowed = Vec::new();
        for call in calls {
            let mut call = call.clone();
            if let Some((at, response)) = self.first.get(&(call.client, call.number)) {
                let at = call.called.max(*at);
                let (returned_at, _) = call.returned.get_or_insert_with(|| (at, response.clone()));
                call.called = at.min(*returned_at);
            }
            if call.returned.is_some() {
                narrowed.push(call);
            }
        }
        Some(narrowed)
    }
}

impl<N: HostedReplica> Executions<N> {
    pub(crate) fn record(&mut self, node: &N, at: Time) {
        match node.progress().position {
            Some(position) if position > self.position => self.position = position,
            _ => return,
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
            record(self, node, step.at);
        }
        Ok(())
    }

    fn handles_old_disks(&self) -> bool {
        true
    }
}
