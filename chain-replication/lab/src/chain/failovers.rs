//! The trace of each exclusion of servers, from the master's last contact with them to the first commit of
//! the shorter chain.
use std::collections::{BTreeMap, BTreeSet};

use synod_chain_replication::{Body, ChainEvent, DEAF, Epoch, RoleName};
use synod_protocol::{Effect, Input, NodeId, Place, Step, StepKind, Time};
use synod_telemetry::Summary;

use super::ChainNode;

#[derive(Debug, Default)]
pub(super) struct Failovers {
    /// The servers of the master's latest configuration, from the head to the tail.
    chain: Vec<NodeId>,
    /// When each receiver last heard each sender.
    contacts: BTreeMap<(NodeId, NodeId), Time>,
    /// These servers report that their heartbeats get no answer, so the master does not count them as heard.
    deaf: BTreeSet<NodeId>,
    /// When each node last went down, and when it came back.
    downtimes: BTreeMap<NodeId, (Time, Option<Time>)>,
    failovers: Vec<Failover>,
}

#[derive(Debug)]
struct Failover {
    title: String,
    epoch: Epoch,
    start: Time,
    decided_at: Time,
    end: Time,
    has_committed: bool,
    spans: Vec<Summary>,
}

impl Failovers {
    pub(super) fn record(&mut self, step: &Step<'_, ChainNode>) {
        let Place::Node(node) = step.place else { return };
        match &step.what {
            StepKind::Crashed { .. } | StepKind::Ended { .. } => {
                self.downtimes.insert(node, (step.at, None));
            }
            StepKind::Booted { .. } if let Some((_, until)) = self.downtimes.get_mut(&node) => {
                *until = Some(step.at)
            }
            // If the servers take the first configuration from their settings, no event reports it. So it is
            // rebuilt from their roles at boot.
            StepKind::Booted { view, .. } if view.role != RoleName::Outside => {
                self.chain.insert(if view.role == RoleName::Head { 0 } else { self.chain.len() }, node);
            }
            StepKind::Handled { input, .. } if let Input::Message(from, message) = &**input => {
                if let Body::Heartbeat { unanswered } = message.body {
                    if unanswered >= DEAF {
                        self.deaf.insert(*from);
                    } else {
                        self.deaf.remove(from);
                    }
                }
                if !self.deaf.contains(from) {
                    self.contacts.insert((node, *from), step.at);
                }
            }
            _ => {}
        }

        for effect in step.what.effects() {
            if let Effect::Event(event) = effect {
                self.on_event(node, event, step.at);
            }
        }
    }

    fn on_event(&mut self, node: NodeId, event: &ChainEvent, now: Time) {
        let open = self.failovers.last_mut().filter(|failover| !failover.has_committed);
        match (event, open) {
            (ChainEvent::Excluded { epoch, chain, serves, .. }, _) => {
                self.on_excluded(node, *epoch, chain, *serves, now);
                self.chain = chain.clone();
            }
            (ChainEvent::Promoted { chain, .. }, _) => self.chain = chain.clone(),
            (ChainEvent::Named { server, was_known: true, .. }, _) => {
                self.chain.retain(|other| other != server)
            }
            (ChainEvent::Configured { epoch, role, .. }, Some(open))
                if *epoch == open.epoch && self.chain.contains(&node) =>
            {
                open.spans.push(Summary::of(node, format!("learns it is {role}"), open.decided_at, now));
                open.end = now;
            }
            (ChainEvent::Committed { epoch, .. }, Some(open)) if *epoch == open.epoch => {
                open.spans.push(Summary::of(node, "first commit", open.end, now));
                open.end = now;
                open.has_committed = true;
            }
            _ => {}
        }
    }

    fn on_excluded(&mut self, master: NodeId, epoch: Epoch, chain: &[NodeId], serves: bool, now: Time) {
        let lost: Vec<NodeId> = self.chain.iter().copied().filter(|server| !chain.contains(server)).collect();
        let title = match (&lost[..], chain.first().zip(chain.last())) {
            ([], _) => return,
            ([old], Some((_, tail))) if self.chain.last() == Some(old) => {
                format!("{tail} replaces the tail {old}")
            }
            ([old], Some((head, _))) if self.chain.first() == Some(old) => {
                format!("{head} replaces the head {old}")
            }
            _ => format!("the chain loses {}", names(&lost, " ")),
        };

        // The failover starts when the master last heard from the first of the lost servers to fall silent.
        let mut start = now;
        let mut spans = Vec::new();
        for server in lost {
            let contact = self.contacts.get(&(master, server)).copied();
            let silent_since = contact.unwrap_or(Time::ZERO);
            start = start.min(silent_since);
            if self.deaf.contains(&server) {
                spans.push(Summary::of(
                    server,
                    format!("reports that it cannot hear {master}"),
                    silent_since,
                    now,
                ));
                continue;
            }

            if let Some(at) = contact {
                spans.push(Summary::of(server, format!("last contact with {master}"), at, at));
            }
            spans.push(Summary::of(master, format!("hears nothing from {server}"), silent_since, now));
            // A crash is shown only if the downtime overlaps the silence.
            if let Some(&(from, until)) = self.downtimes.get(&server)
                && until.is_none_or(|until| until > silent_since)
            {
                spans.push(Summary::of(server, "fault: down", from, until.unwrap_or(now)).failed());
            }
        }

        spans.push(Summary::of(master, format!("new chain: {}", names(chain, "→")), now, now));
        if !serves {
            spans.push(Summary::of(master, "it is too short to answer", now, now).failed());
        }
        let title = format!("epoch {:02}: {title}", epoch.0);
        self.failovers.push(Failover {
            title,
            epoch,
            start,
            decided_at: now,
            end: now,
            has_committed: false,
            spans,
        });
    }

    pub(super) fn traces(&mut self) -> Vec<Summary> {
        let trace = |Failover { title, start, end, spans, .. }| Summary::root(title, start, end, spans);
        self.failovers.drain(..).map(trace).collect()
    }
}

fn names(nodes: &[NodeId], separator: &str) -> String {
    nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(separator)
}
