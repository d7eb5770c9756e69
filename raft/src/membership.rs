//! Changing the members by joint consensus (§6, dissertation §4.2, §4.3).
//!
//! ```text
//!   asked ──▶ new voters catch up ──▶ C_old,new in the log ──▶ C_new in the log ──▶ answered; a leader that
//!             as learners             (then committed)         (then committed)     was removed steps down
//!                  └── too late, or cancelled ──▶ denied
//! ```
//!
//! A server uses the latest members in its log, committed or not. Two leaders of one term are still
//! impossible:
//!
//! 1. each quorum of C_old,new intersects each quorum of C_old, and each one of C_new;
//! 2. C_new is appended only when C_old,new is committed, and then no server that knows only C_old can win;
//! 3. a change begins only when the one before it is committed.
use alloc::{collections::BTreeSet, sync::Arc};

use synod_protocol::{Caller, Effects, Names, NodeId, Renamed, StateMachine};

use crate::{Denial, Index, Members, MembersEdit, Payload, RaftEvent, Response, Server, Timer, node::Role};

/// The change that a leader is making.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Change {
    /// The new voters get the log first, or nothing could be committed until they have it (dissertation
    /// §4.2.1). They have caught up when they store `target`, which is at least what was committed an
    /// election timeout ago, and have answered since the last check of the quorum.
    CatchingUp { caller: Caller, wanted: Arc<Members>, target: Index },
    /// If an earlier leader began the change, it has no caller until its client retries.
    InLog { caller: Option<Caller> },
}

/// All servers.
impl<S: StateMachine> Server<S> {
    /// Adopts the latest members in the log. After a truncation, these may be earlier ones again.
    pub(crate) fn adopt_members(&mut self) {
        let latest = self.members_at(self.log().last_index());
        if *latest != self.members {
            self.members = latest.clone();
        }
    }

    pub(crate) fn members_at(&self, index: Index) -> &Arc<Members> {
        self.log().members_at(index).unwrap_or(&self.first_members)
    }

    /// Returns the members for the server's view, unless they are the first ones. An admission is no change
    /// of the members.
    pub(crate) fn changed_members(&self) -> Option<Arc<Members>> {
        if self.members.disks().is_empty() {
            return (self.members != self.first_members).then(|| self.members.clone());
        }
        // Every step has a view, so the members are copied only if they have changed.
        let has_changed = !self.members.equal_but_for_disks(&self.first_members);
        has_changed.then(|| Arc::new(self.members.without_disks()))
    }

    /// Returns whether this server may campaign. Voters may, and so may a removed server until its removal is
    /// committed: it may be the only one with the latest log (dissertation §4.2.2). Its own vote does not
    /// count.
    pub(crate) fn may_campaign(&self) -> bool {
        let changed_at = self.log().last_change();
        // The latest change is uncommitted, and this server was a voter before it.
        let is_leaving =
            changed_at > self.commit_index && self.members_at(changed_at.previous()).votes(self.id);
        (self.members.votes(self.id) || is_leaving) && self.has_joined() && !self.is_replaced()
    }

    /// Returns the members that an unfinished change leads to. Until the new voters have caught up, only the
    /// leader knows of it.
    pub fn pending_members(&self) -> Option<&Members> {
        if let Role::Leader(leadership) = &self.role
            && let Some(Change::CatchingUp { wanted, .. }) = &leadership.change
        {
            return Some(wanted);
        }
        self.unfinished_change().is_some().then_some(&*self.members)
    }

    /// Returns the change that a new leader finds in its log, and has to finish.
    pub(crate) fn unfinished_change(&self) -> Option<Change> {
        let is_open = self.members.is_joint() || self.log().last_change() > self.commit_index;
        is_open.then_some(Change::InLog { caller: None })
    }
}

/// The leader.
impl<S: StateMachine> Server<S> {
    pub(crate) fn on_change_members(&mut self, from: Caller, edit: &MembersEdit, out: &mut Effects<Self>) {
        if let Some(denial) = self.flaw_of(edit) {
            return self.deny(from, denial, out);
        }

        let knows_all = self.has_committed_in_its_term();
        let Role::Leader(leadership) = &mut self.role else { return out.redirect(from, self.leader()) };
        // Until it has committed in its term, a leader cannot tell whether an earlier leader's change is
        // still under way.
        if !knows_all {
            return out.redirect(from, None);
        }

        match &mut leadership.change {
            // The first three arms handle a retried call: its change is being committed, is complete, or
            // still waits for new voters.
            Some(Change::InLog { caller }) if self.members.stem_from(from) => *caller = Some(from),
            _ if self.members.includes_call(from) => out.reply(from, Response::MembersChanged),
            Some(Change::CatchingUp { caller, .. }) if *caller == from => {}
            // A retry of a cancelled call must not begin the change again.
            _ if self.cancelled == Some((from.client, from.number)) => {
                self.deny(from, Denial::Cancelled, out)
            }
            None if leadership.transfer.is_none() => match edit.applied_to(&self.members) {
                Ok(wanted) => self.begin_change(from, Arc::new(wanted), out),
                Err(denial) => self.deny(from, denial, out),
            },
            _ => self.deny(from, Denial::ChangeUnderWay, out),
        }
    }

    /// An edit that lists exactly the present members also cancels a change that still waits for its new
    /// voters.
    pub(crate) fn on_edit_members(&mut self, from: Caller, edit: &MembersEdit, out: &mut Effects<Self>) {
        if edit.restates(&self.members) && !self.members.includes_call(from) {
            self.cancel_catch_up(out);
        }
        self.on_change_members(from, edit, out);
    }

    fn begin_change(&mut self, from: Caller, wanted: Arc<Members>, out: &mut Effects<Self>) {
        let (term, last_index) = (self.current_term(), self.log().last_index());
        let Role::Leader(leadership) = &mut self.role else { return };
        out.note(RaftEvent::BeganChange { term, wanted: wanted.clone() });

        let may_have_replied = |voter: &NodeId| {
            !self.members.votes(*voter)
                && (leadership.has_dropped_followers || leadership.followers.get(*voter).is_some())
        };
        let needs_new_entry = wanted.voters().iter().any(may_have_replied);

        let newcomers = leadership.followers.add(wanted.all(), self.id, last_index);
        self.arm_catch_up_timeout(out);
        for newcomer in newcomers {
            self.heartbeat_to(newcomer, out);
        }

        // A server that this leader has replicated to may have the whole log and be down, and its replies may
        // still be in flight. So it has to store a new entry, which repeats the present members. No earlier
        // reply acknowledges that.
        let target = if needs_new_entry {
            self.append_members(Members::clone(&self.members), None, out);
            last_index.next()
        } else {
            self.commit_index
        };

        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.change = Some(Change::CatchingUp { caller: from, wanted, target });
        self.continue_change(out);
    }

    /// A change that is in the log cannot be cancelled, because other servers may already go by it.
    pub(crate) fn on_cancel_change(&mut self, from: Caller, out: &mut Effects<Self>) {
        if !self.is_leader() {
            out.redirect(from, self.leader());
        } else if self.cancel_catch_up(out) {
            out.reply(from, Response::MembersChangeCancelled);
        } else {
            self.deny(from, Denial::NothingToCancel, out);
        }
    }

    /// Ends the change that waits for its new voters, and returns whether there was one.
    fn cancel_catch_up(&mut self, out: &mut Effects<Self>) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        let Some(Change::CatchingUp { caller, .. }) = leadership.change else { return false };
        self.cancelled = Some((caller.client, caller.number));
        out.cancel_timer(Timer::CatchUp);
        self.deny(caller, Denial::Cancelled, out);
        self.end_change();
        true
    }

    /// Returns the reason why this edit is invalid whatever the members are, if it is.
    fn flaw_of(&self, edit: &MembersEdit) -> Option<Denial> {
        let mut listed = BTreeSet::new();
        for node in edit.named() {
            if !self.settings.knows(node) {
                return Some(Denial::Stranger(node));
            }
            if !listed.insert(node) {
                return Some(Denial::ListedTwice(node));
            }
        }
        (edit.remove_others && edit.voters.is_empty()).then_some(Denial::NoVoters)
    }

    /// Advances the change as far as the stored and committed entries allow.
    pub(crate) fn continue_change(&mut self, out: &mut Effects<Self>) {
        // Each step waits until the previous configuration is committed.
        while let Role::Leader(leadership) = &self.role
            && let Some(change) = &leadership.change
            && self.log().last_change() <= self.commit_index
        {
            match change.clone() {
                Change::CatchingUp { .. } if self.laggard().is_some() => return,
                // The new voters have caught up, so the change enters the log: as C_old,new if the voters
                // differ.
                Change::CatchingUp { caller, wanted, .. } => {
                    out.cancel_timer(Timer::CatchUp);
                    self.append_members(self.members.towards(&wanted, caller), Some(caller), out);
                }
                // C_old,new is committed, so C_new follows.
                Change::InLog { caller } if self.members.is_joint() => {
                    self.append_members(self.members.without_outgoing(), caller, out);
                }
                // C_new is committed.
                Change::InLog { caller } => self.finish_change(caller, out),
            }
        }
    }

    /// Returns a new voter that has not caught up.
    fn laggard(&self) -> Option<NodeId> {
        let Role::Leader(leadership) = &self.role else { return None };
        let Some(Change::CatchingUp { wanted, target, .. }) = &leadership.change else { return None };
        let is_ready = |voter| {
            leadership
                .followers
                .get(voter)
                .is_some_and(|progress| progress.heard && progress.match_index >= *target)
        };
        wanted.voters().iter().copied().find(|&voter| !self.members.votes(voter) && !is_ready(voter))
    }

    /// Spec: RaftMembers!AppendMembers · §6
    pub(crate) fn append_members(
        &mut self,
        members: Members,
        caller: Option<Caller>,
        out: &mut Effects<Self>,
    ) {
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.change = Some(Change::InLog { caller });

        let (term, index, members) = (self.current_term(), self.log().last_index().next(), Arc::new(members));
        out.note(RaftEvent::AppendedMembers { term, index, members: members.clone() });
        let batch = self.append(Payload::Members(members), out);
        self.adopt_members();
        self.replicate(batch, out);
    }

    /// C_new is committed. A leader that is not in it has led until now without counting itself, and steps
    /// down (§6).
    ///
    /// Spec: RaftPreVote!StepDown · §6
    fn finish_change(&mut self, caller: Option<Caller>, out: &mut Effects<Self>) {
        let term = self.current_term();
        out.note(RaftEvent::CommittedMembers {
            term,
            index: self.log().last_change(),
            members: self.members.clone(),
        });
        if let Some(caller) = caller {
            out.reply(caller, Response::MembersChanged);
        }

        // Removed servers get no further message after this one. It tells them that their removal is
        // committed, so that they do not campaign.
        self.announce_commit(out);
        self.end_change();

        if !self.members.votes(self.id) {
            // Tell a remaining voter to campaign at once, so that the cluster need not wait for an election
            // timeout.
            self.name_successor(out);
            out.note(RaftEvent::WasRemoved { term });
            self.become_follower(None, out);
        }
    }

    /// Raises the target after each election timeout, because a server that stays equally far behind has not
    /// caught up.
    pub(crate) fn move_catch_up_target(&mut self) {
        if let Role::Leader(leadership) = &mut self.role
            && let Some(Change::CatchingUp { target, .. }) = &mut leadership.change
        {
            *target = self.commit_index.max(*target);
        }
    }

    fn arm_catch_up_timeout(&self, out: &mut Effects<Self>) {
        if let Some(timeout) = self.settings.catch_up_timeout {
            out.set_timer(Timer::CatchUp, timeout..timeout);
        }
    }

    pub(crate) fn on_catch_up_timeout(&mut self, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        let Some(Change::CatchingUp { caller, .. }) = leadership.change else { return };
        // If all new voters have caught up, the change only waits for a commit. One of them may still fail
        // before that, so the timeout restarts.
        let Some(laggard) = self.laggard() else { return self.arm_catch_up_timeout(out) };
        self.deny(caller, Denial::NotCaughtUp(laggard), out);
        self.end_change();
    }

    /// A denied change may leave an entry with members behind, which has to be committed before the next
    /// change begins.
    fn end_change(&mut self) {
        let unfinished = self.unfinished_change();
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.change = unfinished;
        let before = leadership.followers.len();
        leadership.followers.keep_only(&self.members.all());
        leadership.has_dropped_followers |= leadership.followers.len() < before;
    }
}

impl Change {
    /// Drops the change when the leader steps down. The next leader finishes it, or restarts it when the
    /// client retries.
    pub(crate) fn abandon<S: StateMachine>(self, out: &mut Effects<Server<S>>) {
        out.cancel_timer(Timer::CatchUp);
        if let Change::CatchingUp { caller, .. } | Change::InLog { caller: Some(caller) } = self {
            out.redirect(caller, None);
        }
    }
}

impl Renamed for Change {
    fn renamed(&self, names: &Names) -> Self {
        match self {
            Change::CatchingUp { caller, wanted, target } => Change::CatchingUp {
                caller: caller.renamed(names),
                wanted: Arc::new(wanted.renamed(names)),
                target: *target,
            },
            Change::InLog { caller } => Change::InLog { caller: caller.renamed(names) },
        }
    }
}
