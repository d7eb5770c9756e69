//! Lets a server rejoin after it lost its disk.
//!
//! Such a server has forgotten its votes and the entries that it acknowledged. If it simply went on, it could
//! vote twice in a term, or for a candidate that lacks a committed entry. So a server whose disk was replaced
//! ([`Effects::disk`]) is *blank*: it sends only `Join`. The leader appends an entry, commits it without that
//! server, and admits it. From then on the server votes as if that entry, its *floor*, were in its log. The
//! floor makes up for the lost state:
//!
//! 1. The floor was committed after the disk was lost, so everything that the old disk helped to commit
//!    precedes it. A candidate that lacks any of it is less up-to-date than the floor, and gets no vote.
//! 2. A candidate that got a vote of the old disk lacks the floor. By Leader Completeness it cannot win a
//!    later term than the floor's, so that a second vote in such a term makes no second leader. In the
//!    floor's own term, no candidate has the floor.
//! 3. The server may itself have been that candidate. It is then admitted in an earlier term, gets the floor,
//!    and may campaign in the same term again. Votes for its old log must not help the new one, or 2. would
//!    be false. So its requests name its disk, and it counts only votes that echo this disk.
//! 4. The server never *leads* a term twice. Had it won a term with the old disk, no leader of an earlier
//!    term could commit the floor. So the term is enough to tie a reply to a leadership.
//!
//! The floor also names the new disk, so that the old one is fenced off if it boots again (`fencing.rs`).
//!
//! Deviation: the dissertation (§3.8) has such a server come back under a new name, by a change of members.
//! That works here too.
use synod_protocol::{DiskId, Effects, NodeId, StateMachine, Time};

use crate::{
    Body, Index, LastLog, RaftEvent, Record, Server, Term,
    followers::Progress,
    node::Role,
    rpc::{Candidacy, Rpc},
};

/// The leader's state for a server that asked to join.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Admission {
    disk: DiskId,
    pub(crate) floor: Index,
}

/// The server with the new disk.
impl<S: StateMachine> Server<S> {
    /// Returns whether this server's disk was replaced, and no leader has admitted the new one yet.
    pub(crate) fn is_blank(&self) -> bool {
        self.disk.number > 0 && self.log().floor().is_none()
    }

    /// Returns whether the server is on its first disk, or has been admitted and its log has reached the
    /// floor. Until then it may lack entries that a lost disk acknowledged, and does not campaign.
    pub fn has_joined(&self) -> bool {
        !self.is_blank() && self.log().floor() <= Some(self.log().last())
    }

    /// Returns this server's extra RequestVote arguments for an ordinary election, without a transfer.
    pub(crate) fn candidacy(&self) -> Candidacy {
        Candidacy { disk: self.disk.number, is_successor: false }
    }

    /// A server that lost its disk may campaign twice in one term, so a vote counts only for the disk that
    /// asked.
    pub(crate) fn on_request_vote_reply(
        &mut self,
        from: NodeId,
        term: Term,
        disk: u64,
        granted: bool,
        out: &mut Effects<Self>,
    ) {
        if matches!(self.role, Role::Candidate { .. }) && disk == self.disk.number {
            self.on_vote(from, term, granted, out);
        }
    }

    /// Spec: RaftRejoin!HandleAdmit
    pub(crate) fn on_message_while_blank(
        &mut self,
        from: NodeId,
        term: Term,
        rpc: &Rpc<'_, S::Command>,
        out: &mut Effects<Self>,
    ) {
        match *rpc {
            Rpc::AppendEntries { .. }
            | Rpc::Heartbeat { .. }
            | Rpc::InstallSnapshot(_)
            | Rpc::InstallPiece(_) => self.ask_to_join(from, out),
            // An admission of an earlier disk has a floor from before this loss.
            Rpc::Admit { disk, floor } if disk.matches(self.disk) && term >= self.current_term() => {
                if term > self.current_term() {
                    self.update_term(term, out);
                }
                out.note(RaftEvent::WasAdmitted { term, leader: from, floor });
                let floor = LastLog { last_log_term: term, last_log_index: floor };
                self.persistent.write(Record::Admitted { floor }, out);
            }
            _ => {}
        }
    }

    /// A server that an earlier release has admitted answers heartbeats with `Join` too, until the log names
    /// its disk.
    pub(crate) fn ask_to_be_named(&self, from: NodeId, rpc: &Rpc<'_, S::Command>, out: &mut Effects<Self>) {
        let is_heartbeat = match rpc {
            Rpc::AppendEntries { append, .. } => append.entries.is_empty(),
            rpc => matches!(rpc, Rpc::Heartbeat { .. }),
        };
        if is_heartbeat && self.is_unnamed(self.id, self.disk) && self.has_joined() {
            self.ask_to_join(from, out);
        }
    }

    /// Spec: RaftRejoin!AskToJoin
    fn ask_to_join(&self, leader: NodeId, out: &mut Effects<Self>) {
        out.note(RaftEvent::AskedToJoin { leader, disk: self.disk.number });
        self.send(leader, Body::join(self.disk), out);
    }
}

/// The leader.
impl<S: StateMachine> Server<S> {
    /// A leader sends no `Join`, so it puts its own disk into the log if an earlier release has admitted that
    /// disk.
    pub(crate) fn name_own_disk(&mut self, out: &mut Effects<Self>) {
        if self.is_leader() && self.is_unnamed(self.id, self.disk) {
            self.append_admission(self.id, self.disk, out);
        }
    }

    fn append_admission(&mut self, server: NodeId, disk: DiskId, out: &mut Effects<Self>) {
        let batch = self.append(self.entry_naming(server, disk), out);
        self.adopt_members();
        self.replicate(batch, out);
    }

    /// The blank server answers each heartbeat with `Join`. The first one begins its admission, and a later
    /// one ends it.
    ///
    /// Spec: RaftRejoin!HandleJoin, RaftRejoin!SendAdmit
    pub(crate) fn on_join(&mut self, from: NodeId, its_term: Term, disk: DiskId, out: &mut Effects<Self>) {
        // A blank server is in term 0 until it is admitted. Recording its disk fences off the old one, so the
        // leader does that only if it can commit the entry without this server. A `Join` from a superseded
        // disk is ignored.
        let would_fence = its_term == Term(0) && self.is_unnamed(from, disk);
        if self.members.disk(from).supersedes(disk) || would_fence && !self.can_commit_without(from) {
            return;
        }

        let term = self.current_term();
        let last_index = self.log().last_index();
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(progress) = leadership.followers.get_mut(from) else { return };
        match leadership.admissions.get(&from) {
            // The admission of this disk is in the log already, and is confirmed once it is committed.
            Some(&Admission { disk: known, floor }) if known == disk => {
                if floor <= self.commit_index {
                    out.note(RaftEvent::Admitted { term, server: from, floor });
                    self.send(from, Body::admit(disk, floor), out);
                }
            }
            _ => {
                // This leader has not begun to admit the disk yet. The old disk's progress is void, so
                // probing starts over.
                let floor = last_index.next();
                out.note(RaftEvent::BeganAdmission { term, server: from, floor });
                progress.match_index = Index::ZERO;
                progress.probe_from(floor);

                // The server has forgotten its pledge. A grant of the lost disk may still be in flight, so
                // only later rounds count.
                progress.granted_until = Time::ZERO;
                leadership.lease.grants_from = None;

                leadership.admissions.insert(from, Admission { disk, floor });
                self.append_admission(from, disk, out);
            }
        }
    }
}

impl Progress {
    /// Resets a matchIndex that a conflict at `prev_log_index` disproves. Below the floor, a late
    /// acknowledgement of the follower's lost disk may have raised it.
    pub(crate) fn forget_lost_entries(&mut self, admission: Option<&Admission>, prev_log_index: Index) {
        if admission.is_some_and(|admission| (prev_log_index..admission.floor).contains(&self.match_index)) {
            self.match_index = Index::ZERO;
        }
    }
}
