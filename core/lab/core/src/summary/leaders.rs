//! Tracks the candidates and leaders of a run, to add context to the lines of its summary and the captions of
//! its timeline.
//!
//! An algorithm describes each event with a `Note`: a text, a reason, and perhaps a `RoleChange`. One note
//! knows nothing of earlier ones. `Leaders` remembers them, and so can extend "leads term 2" to "leads term
//! 2, elected by n1 n3".
use std::collections::BTreeMap;

use serde_json::{Value, json};
use synod_film::{Rank, Role};
use synod_protocol::{
    Node, NodeId, Note, Place, Step, StepKind, Time,
    note::{Importance, RoleChange, Shown, Term},
};

use super::Line;

/// Follows the candidates and the leaders of a run, and adds what it knows of them to lines and captions.
#[derive(Debug, Default)]
pub struct Leaders {
    roles: BTreeMap<NodeId, ElectionRole>,
    candidacies: u64,
    elected: Vec<Elected>,
}

/// An election that was won.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Elected {
    /// When the node began to lead.
    pub at: Time,
    /// The new leader.
    pub node: NodeId,
    /// The term or ballot that it leads.
    pub term: Term,
}

#[derive(Debug)]
enum ElectionRole {
    Candidate { term: Term, since: Time, voters: Vec<NodeId> },
    Leader(Term),
}

impl Leaders {
    /// Observes each step before its events. A node that restarts is neither a candidate nor a leader.
    pub fn watch<N: Node>(&mut self, step: &Step<'_, N>) {
        if let (Place::Node(node), StepKind::Booted { .. }) = (step.place, &step.what) {
            self.roles.remove(&node);
        }
    }

    /// Updates the node's role from the note of an event. If the role changes, this returns the previous one.
    fn update_role(&mut self, at: Time, node: NodeId, note: &Note) -> Option<ElectionRole> {
        match note.role.as_ref()? {
            // The node asks for votes in a term, and so becomes a candidate.
            RoleChange::Asks { term: Some(term), .. } => {
                self.candidacies += 1;
                let candidate = ElectionRole::Candidate { term: term.clone(), since: at, voters: Vec::new() };
                self.roles.insert(node, candidate)
            }
            RoleChange::GetsVote { voter, number } => {
                if let Some(ElectionRole::Candidate { term, voters, .. }) = self.roles.get_mut(&node)
                    && term.number == *number
                    && !voters.contains(voter)
                {
                    voters.push(*voter);
                }
                None
            }
            RoleChange::Leads(term) => {
                self.elected.push(Elected { at, node, term: term.clone() });
                self.roles.insert(node, ElectionRole::Leader(term.clone()))
            }
            // A request without a term is a pre-vote, which is not yet a candidacy.
            RoleChange::Asks { term: None, .. } | RoleChange::Resigns { .. } => self.roles.remove(&node),
            _ => None,
        }
    }

    /// Takes the note of an event, and returns its line in the summary. The line says who elected a leader,
    /// and why a leader resigns.
    pub fn line(&mut self, at: Time, node: NodeId, mut note: Note) -> Option<Line> {
        let previous_role = self.update_role(at, node, &note);
        if note.importance == Importance::Minor {
            return None;
        }
        let text = note.text.as_deref()?;

        let extended_text = match (&note.role, previous_role) {
            (Some(RoleChange::Leads(_)), Some(ElectionRole::Candidate { since, voters, .. })) => {
                let voters: Vec<String> = voters.iter().map(NodeId::to_string).collect();
                if voters.is_empty() {
                    // A candidate that won at once, and without votes, needed no other node.
                    (since == at).then(|| format!("{text}, alone"))
                } else {
                    Some(format!("{text}, elected by {}", voters.join(" ")))
                }
            }
            (Some(RoleChange::Resigns { why }), Some(ElectionRole::Leader(term))) => {
                if *why == text {
                    Some(format!("{why} and gives up {term}"))
                } else {
                    lacks_reason(&note).then(|| format!("{why} and {text}"))
                }
            }
            _ => None,
        };

        if let Some(extended_text) = extended_text {
            note.text = Some(extended_text.into());
        }
        Line::of(node, note)
    }

    /// Takes the note of an event, and returns its caption in the timeline. A leader that resigns always has
    /// a caption.
    pub fn caption(&mut self, at: Time, node: NodeId, note: Note) -> Option<String> {
        let previous_role = self.update_role(at, node, &note);
        let (Some(RoleChange::Resigns { why }), Some(ElectionRole::Leader(_))) = (&note.role, previous_role)
        else {
            // Other events get their text and reason as a caption only if the note asks for one.
            return if note.shown == Shown::Everywhere { note.text_with_reason() } else { None };
        };

        let text = note.text_with_reason().unwrap_or_else(|| (*why).to_owned());
        // A text with a reason has the form `what: reason`.
        Some(match text.split_once(": ") {
            Some((what, reason)) => format!("{what} and STOPS LEADING: {reason}"),
            None if *why != text && lacks_reason(&note) => format!("{text} and STOPS LEADING: it {why}"),
            None => format!("{text} and STOPS LEADING"),
        })
    }

    /// Returns the role of a node that is a candidate or a leader. The `Rank` selects its band in the
    /// timeline: hatched or full.
    pub(crate) fn role(&self, node: NodeId) -> Option<Role> {
        Some(match self.roles.get(&node)? {
            ElectionRole::Candidate { term, .. } => Role::new("candidate", Rank::Tries).of(term),
            ElectionRole::Leader(term) => Role::new("leader", Rank::Leads).of(term),
        })
    }

    /// Returns how often a node became a candidate.
    pub fn candidacies(&self) -> u64 {
        self.candidacies
    }

    /// Returns the elections that were won, in their order.
    pub fn elected(&self) -> &[Elected] {
        &self.elected
    }

    /// Lists these elections for `--json`, each as `{"at": 178000000, "term": 1, "leader": "n1"}`.
    pub fn to_json(&self) -> Value {
        let entry = |Elected { at, node, term }: &Elected| {
            let number = term.number.parse::<u64>().map_or_else(|_| json!(term.number), Value::from);
            // The key is the algorithm's word for a term, such as `ballot`.
            json!({ "at": at, (term.unit): number, "leader": node.to_string() })
        };
        self.elected.iter().map(entry).collect()
    }
}

/// Returns whether the text of a resignation fails to say why. A note that is shown nowhere needs no reason,
/// because its text, such as `learns of term 2`, already names the cause.
fn lacks_reason(note: &Note) -> bool {
    note.shown != Shown::Nowhere && !has_reason(note)
}

/// Returns whether a note gives a reason. An algorithm may write one after a colon in the text, and leave
/// `Note::reason` empty.
fn has_reason(note: &Note) -> bool {
    note.reason.is_some() || note.text.as_ref().is_some_and(|text| text.contains(':'))
}
