//! Gives a copy of a leader the messages of its earlier term again, after each of its steps.
//!
//! An acknowledgement of an earlier term does harm only if the server has lost entries in between, leads
//! again, and gets it at the right moment. Random runs reach the first two conditions, and hardly ever all
//! three. The network may delay a duplicate for any time, so the grader tries every moment.
use std::collections::{BTreeMap, VecDeque};

use raft_project::{Index, Term, View, prelude::Time};
use synod_lab::{Effects, Input, Node, NodeId, Violation};
use synod_teaching_judge::{TriedStep, with_tried_steps};

use crate::{
    log::COMMITMENT,
    shared::{checks::Checked, erased::Packet, hosted::Hosted, tried},
};

/// The grader keeps this many of the last messages of a term.
const KEPT: usize = 200;

#[derive(Clone, Default)]
pub(crate) struct LateCopies {
    latest: BTreeMap<NodeId, Leadership>,
    /// The latest term of each server whose last entry was overwritten afterwards.
    overwritten: BTreeMap<NodeId, Leadership>,
}

/// One term in which a server has led.
#[derive(Clone, Default)]
struct Leadership {
    term: Term,
    last_index: Index,
    last_term: Term,
    received: VecDeque<(NodeId, Packet)>,
}

impl LateCopies {
    /// Checks a server after it has handled this input.
    pub(crate) fn check(&mut self, id: NodeId, input: &Input<Hosted>, server: &Hosted) -> Checked {
        if !server.is_leader() {
            return Ok(());
        }
        let view = server.view;
        let latest = self.latest.entry(id).or_default();
        if latest.term != view.current_term {
            let earlier =
                std::mem::replace(latest, Leadership { term: view.current_term, ..Leadership::default() });
            if !server.has(earlier.last_index, earlier.last_term) {
                self.overwritten.insert(id, earlier);
            }
        }
        (latest.last_index, latest.last_term) = (view.last_log_index, view.last_log_term);
        if let Input::Message(from, packet) = input {
            if latest.received.len() == KEPT {
                latest.received.pop_front();
            }
            latest.received.push_back((*from, packet.clone()));
        }
        // No old message speaks of a later index than the old log had.
        let has_open_entries =
            |earlier: &&Leadership| view.commit_index < earlier.last_index.min(view.last_log_index);
        self.overwritten
            .get(&id)
            .filter(has_open_entries)
            .map_or(Ok(()), |earlier| earlier.deliver_again(id, server))
    }
}

impl Leadership {
    fn deliver_again(&self, id: NodeId, server: &Hosted) -> Checked {
        let mut copy = server.clone();
        for (nth, (from, packet)) in self.received.iter().enumerate() {
            copy.on_message(*from, packet, &mut Effects::default());
            if copy.view.commit_index > server.view.commit_index {
                let View { commit_index, current_term, .. } = copy.view;
                let message = format!(
                    "{id} commits entry {commit_index} in term {current_term}, because of a late duplicate of a \
                     message that it got in term {}. Some of its entries were overwritten in between",
                    self.term
                );
                let rows = self.rows(id, server, nth);
                return Err(with_tried_steps(Violation::new(COMMITMENT, message), rows));
            }
        }
        Ok(())
    }

    /// Draws the messages up to this one that change the server.
    fn rows(&self, id: NodeId, server: &Hosted, last: usize) -> Vec<TriedStep> {
        let mut copy = server.clone();
        let mut rows = Vec::new();
        for (from, packet) in self.received.range(..=last) {
            let before = copy.clone();
            let row = tried::row(id, &mut copy, Time::ZERO, &Input::Message(*from, packet.clone()));
            if copy != before {
                rows.push(row);
            }
        }
        rows
    }
}
