//! The names and functions through which the shared code of the grader knows Raft.
use raft_project::{Index, Term};
use serde::{Deserialize, Serialize};
use synod_kv::{Command, Output};
use synod_lab::{
    Answer, ClientId, ConfirmedReads, Effects, NodeId, Nodes, Note, Quorum,
    film::{Cell, Row, Status},
    note, readable,
};

pub use raft_project::{Config, Raft as Solution, RoleName, View};

use crate::shared::{erased::OwnEvent, hosted::Hosted, milestone::Milestone};
pub(crate) use crate::{
    invariants::{History, PROPERTIES},
    rules::cite,
};

pub(crate) const NAME: &str = "my-raft";

/// The name of a candidate's request in traces.
pub(crate) const VOTE: &str = "vote";

/// The methods of the trait `Raft` that show the log, in a form that a `dyn` type can have.
pub(crate) trait Log {
    fn entry_term(&self, index: Index) -> Term;
}

impl<S: Solution> Log for S {
    fn entry_term(&self, index: Index) -> Term {
        self.term_at(index)
    }
}

impl Hosted {
    /// Returns the term of an entry, or `None` if the server has discarded it or never had it.
    pub(crate) fn term_at(&self, index: Index) -> Option<Term> {
        let held = self.view.snapshot_index.max(1)..=self.view.last_log_index;
        held.contains(&index).then(|| self.log().entry_term(index))
    }

    /// Returns whether the log has this entry. A snapshot has only committed entries, so it counts for all
    /// that it covers.
    pub(crate) fn has(&self, index: Index, term: Term) -> bool {
        index == 0 || index < self.view.snapshot_index || self.term_at(index) == Some(term)
    }
}

/// The events of diagrams, timelines and spans. All but the last follow from the view, so the student need
/// not report any.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, synod_lab::macros::Event)]
pub enum Change {
    EntersTerm { term: Term },
    Stands { term: Term },
    Votes { candidate: NodeId },
    Leads { term: Term },
    StepsDown { term: Term },
    Commits { index: Index },
    Compacts { index: Index },
    Own(OwnEvent),
}

impl Change {
    pub(crate) fn starts_an_election(&self) -> bool {
        matches!(self, Change::Stands { .. })
    }

    pub(crate) fn note(&self) -> Note {
        match self {
            Change::EntersTerm { term } => note!("enters term {term}").resigns("sees a later term"),
            Change::Stands { term } => {
                note!("starts an election for term {term}").stands(VOTE, "term", term).detail()
            }
            Change::Votes { candidate } => note!("votes for {candidate}").agrees(),
            Change::Leads { term } => note!("LEADS TERM {term}").leads("term", term).major(),
            Change::StepsDown { term } => note!("no longer leads term {term}").resigns("steps down"),
            Change::Commits { index } => note!("commits up to entry {index}").commits(),
            Change::Compacts { index } => note!("has a snapshot up to entry {index}"),
            Change::Own(event) => Note::new(readable(event)),
        }
    }
}

/// The part of a server's state from which the events of its next step follow.
pub(crate) struct BeforeStep(View);

impl BeforeStep {
    pub(crate) fn of(server: &Hosted) -> BeforeStep {
        BeforeStep(server.view)
    }

    pub(crate) fn note_changes(&self, server: &Hosted, out: &mut Effects<Hosted>) {
        let (before, after) = (&self.0, &server.view);
        let term = after.current_term;
        let is_new_term = term != before.current_term;
        match (before.role, after.role) {
            (_, RoleName::Candidate) if is_new_term => out.note(Change::Stands { term }),
            (_, RoleName::Follower) if is_new_term => out.note(Change::EntersTerm { term }),
            (RoleName::Leader, RoleName::Leader) => {}
            (_, RoleName::Leader) => out.note(Change::Leads { term }),
            (RoleName::Leader, _) => out.note(Change::StepsDown { term }),
            _ => {}
        }

        if let Some(candidate) = after.voted_for
            && after.role == RoleName::Follower
            && (is_new_term || after.voted_for != before.voted_for)
        {
            out.note(Change::Votes { candidate });
        }
        if after.commit_index > before.commit_index {
            out.note(Change::Commits { index: after.commit_index });
        }
        if after.snapshot_index > before.snapshot_index {
            out.note(Change::Compacts { index: after.snapshot_index });
        }
    }
}

/// Returns a client's request in the milestone `elections`.
pub(crate) fn first_request(_: ClientId) -> Command {
    Command::Get { key: 0 }
}

/// Returns the grader's answer to that request. The student's code never sees it.
pub(crate) fn first_answer(server: &Hosted) -> Option<Answer<Output>> {
    Some(if server.is_leader() { Answer::Done(Output::Value(None)) } else { Answer::Elsewhere(None) })
}

/// A follower may answer a read that its leader has confirmed, so only a leader's answers are checked this
/// way.
pub(crate) fn confirmed_reads() -> Option<ConfirmedReads<Hosted>> {
    let by = |server: &Hosted| server.is_leader().then(|| Quorum::majority_of(&server.config.members));
    let is_read = |command: &Command| matches!(command, Command::Get { .. });
    Milestone::Log.is_reached().then(|| ConfirmedReads::new(is_read, by))
}

/// Logs are compared and not stores, because a leader without an entry of its own term may not know what is
/// committed. Long logs are not compared, because a correct server may send one entry with each heartbeat,
/// and miss the deadline.
pub(crate) fn disagreement(nodes: Nodes<'_, Hosted>) -> Option<String> {
    let leaders = nodes.iter().filter(|(_, server)| server.is_leader());
    let Some((id, leader)) = leaders.max_by_key(|(_, server)| server.view.current_term) else {
        return Some("no server leads".to_owned());
    };

    let View { current_term, last_log_index, last_log_term, .. } = leader.view;
    let compares_logs = Milestone::Log.is_reached() && last_log_index <= 100;
    for (other, server) in nodes.iter() {
        let term = server.view.current_term;
        if term != current_term {
            return Some(format!("{id} leads term {current_term}, and {other} stays in term {term}"));
        }
        if compares_logs && !server.has(last_log_index, last_log_term) {
            return Some(format!("{id} leads, and {other} does not get its entry {last_log_index}"));
        }
    }
    None
}

/// The grader does not see an entry's command, so a cell shows its term.
pub(crate) fn rows(server: &Hosted) -> Vec<Row> {
    let view = server.view;
    vec![Row::log("log", view.snapshot_index as u64 + 1..=view.last_log_index as u64, &|index| {
        let term = server.term_at(index as usize)?;
        let status = Status::committed_if(index as usize <= view.commit_index);
        Some(Cell::new(format!("t{term}"), status).of(format!("term {term}")))
    })]
}
