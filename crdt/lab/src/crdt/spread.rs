//! The trace of each update on its way to all replicas.
//!
//! One message carries many updates, so a trace of messages does not show how one update spreads. This module
//! derives that from the replicas' version vectors.
use std::collections::{BTreeMap, BTreeSet};

use synod_crdt::{
    Dot, ProcessId,
    replica::{CrdtEvent, View},
};
use synod_protocol::{Caller, Effect, Input, NodeId, Place, Step, StepKind, Time};
use synod_telemetry::Summary;

use super::CrdtNode;

#[derive(Debug, Default)]
pub(super) struct Updates {
    updates: Vec<Update>,
    /// The indexes of the updates that each replica lacks.
    missing: BTreeMap<NodeId, BTreeSet<usize>>,
}

#[derive(Debug)]
struct Update {
    call: Caller,
    author: NodeId,
    dot: Dot,
    made_at: Time,
    /// When each other replica got the update, and from whom.
    arrivals: BTreeMap<NodeId, (Time, NodeId)>,
    /// When the author restarted without the update, which then had not left it.
    lost_at: Option<Time>,
}

impl Updates {
    /// Follows a step. An update gets a trace only if the step that makes it has a span, so that a shortened
    /// file stays short.
    pub(super) fn record(&mut self, step: &Step<'_, CrdtNode>, has_span: bool) {
        let Place::Node(node) = step.place else { return };
        match &step.what {
            StepKind::Booted { view, .. } => self.on_boot(node, view, step.at),
            StepKind::Handled { input, effects, view, .. } => {
                for effect in effects.iter() {
                    match (effect, &**input) {
                        (Effect::Event(CrdtEvent::Changed { .. }), Input::Request(call, _)) if has_span => {
                            self.on_change(node, *call, view, step.at);
                        }
                        (Effect::Event(_), Input::Message(from, _)) => {
                            self.on_news(node, *from, view, step.at)
                        }
                        _ => {}
                    }
                }
            }
            _ => {}
        }
    }

    fn on_change(&mut self, author: NodeId, call: Caller, view: &View, now: Time) {
        for (replica, missing) in &mut self.missing {
            if *replica != author {
                missing.insert(self.updates.len());
            }
        }

        let dot = view.updates.latest(ProcessId(author.0.into()));
        self.updates.push(Update {
            call,
            author,
            dot,
            made_at: now,
            arrivals: BTreeMap::new(),
            lost_at: None,
        });
    }

    fn on_news(&mut self, node: NodeId, from: NodeId, view: &View, now: Time) {
        self.missing.entry(node).or_default().retain(|&index| {
            let update = &mut self.updates[index];
            // An author reuses the dot of an update that it lost in a crash, so seeing that dot does not mean
            // that the lost update has arrived.
            let has_arrived = update.lost_at.is_none() && view.updates.contains(update.dot);
            if has_arrived {
                update.arrivals.insert(node, (now, from));
            }
            !has_arrived && update.lost_at.is_none()
        });
    }

    /// Marks the updates that this replica lost in a crash as missing again, or as lost if it is their
    /// author.
    fn on_boot(&mut self, node: NodeId, view: &View, now: Time) {
        let missing = self.missing.entry(node).or_default();
        for (index, update) in self.updates.iter_mut().enumerate() {
            if view.updates.contains(update.dot) {
                continue;
            }
            update.arrivals.remove(&node);
            missing.insert(index);
            if update.author == node {
                update.lost_at.get_or_insert(now);
            }
        }
    }

    pub(super) fn traces(&self, end_of_run: Time) -> Vec<Summary> {
        let trace = |update: &Update| {
            self.trace(update, end_of_run).about(format!("{}#{}", update.call.client, update.call.number))
        };
        self.updates.iter().map(trace).collect()
    }

    fn trace(&self, update: &Update, end_of_run: Time) -> Summary {
        let Update { author, made_at, ref arrivals, lost_at, .. } = *update;
        let mut spans = vec![Summary::of(author, "makes the update", made_at, made_at)];
        if let Some(lost_at) = lost_at {
            return Summary::root(format!("update of {author}: lost in a crash"), made_at, lost_at, spans)
                .failed();
        }

        let mut others: Vec<NodeId> = self.missing.keys().copied().filter(|node| *node != author).collect();
        others.sort_by_key(|node| arrivals.get(node).map_or(end_of_run, |(at, _)| *at));
        let mut end = made_at;
        for node in others {
            if let Some(&(at, from)) = arrivals.get(&node) {
                end = at;
                spans.push(Summary::of(node, format!("gets it from {from}"), made_at, end));
            } else {
                end = end_of_run;
                spans.push(Summary::of(node, "lacks it when the run ends", made_at, end).failed());
            }
        }

        let title =
            format!("update of {author}: at {} of {} replicas", 1 + arrivals.len(), self.missing.len());
        Summary::root(title, made_at, end, spans)
    }
}
