//! One server: its state (Figure 2), the rule for all servers (§5.1), and dispatch. Nothing else.
use alloc::{boxed::Box, collections::BTreeSet, sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, ClientId, DiskId, Effects, Node, NodeId, Replicated, Shared, Stable, StateMachine,
};

use crate::{
    Chunk, Evidence, Index, Log, Members, MembersEdit, RaftEvent, Request, Response, RoleName, Settings,
    SnapshotPiece, SnapshotRefusal, Status, Term,
    compaction::Compaction,
    follower_read::FollowerRead,
    large_state::LargeState,
    leadership::Leadership,
    lease::VotePledge,
    message::{Body, RaftMessage},
    record::{Persistent, Record},
    rpc::Rpc,
    sessions::Expiry,
};

/// A server of a cluster that replicates `S`.
///
/// Your own harness must keep the contract of `Node`. Four parts of it matter only for this type:
///
/// - The harness delivers a server's messages to itself, after the earlier records are durable. The leader
///   counts its own copy of an entry only then.
/// - It fires timers of length zero. They apply the next entries, and take snapshots.
/// - Before it boots a server whose disk was ever replaced, it passes the number of replacements to
///   `Effects::set_disk`. A server cannot tell an empty disk from its first boot, and one that votes again
///   after forgetting its votes can lose committed writes. Admissions and votes identify the disk by this
///   number, so it must increase with each new disk.
/// - If a replaced disk could boot again, it sends each server's disk with its messages, and drops those for
///   which the receiver's `Node::fences` returns true. `fencing.rs` has the argument.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server<S: StateMachine> {
    pub(crate) id: NodeId,
    pub(crate) settings: Shared<Settings>,
    /// Term, vote and log. Changed only by writing a record.
    pub(crate) persistent: Stable<Persistent<S::Command>>,
    pub(crate) role: Role<S::Command>,
    /// "Index of highest log entry known to be committed." Volatile: a server that restarts learns it again.
    pub(crate) commit_index: Index,
    /// "Index of highest log entry applied to state machine."
    pub(crate) last_applied: Index,
    /// The state machine and the sessions, after the entries up to `last_applied`.
    pub(crate) replicated: Replicated<S>,

    // The other fields go beyond Figure 2.
    /// How many campaigns this server has begun in its current term: how often it asked for pre-votes.
    pub(crate) campaigns: u64,
    /// How often the timeout of the next election is doubled.
    pub(crate) backoffs: u8,
    /// The latest members in the log, or else the initial ones.
    pub(crate) members: Arc<Members>,
    /// The members that the settings name.
    pub(crate) first_members: Arc<Members>,
    /// The disk that this server has booted from.
    pub(crate) disk: DiskId,
    /// The weight of the entries that were applied since the last snapshot.
    pub(crate) applied_bytes: usize,
    /// The replicated state that decides which client sessions expire.
    pub(crate) expiry: Expiry,
    /// The pledge not to vote, on which a leader's lease may depend.
    pub(crate) pledge: VotePledge,
    pub(crate) follower_reads: Vec<FollowerRead<S::Command>>,
    /// The work in progress on snapshots of a large state.
    pub(crate) large: LargeState<S>,
    pub(crate) compaction: Option<Compaction>,
    /// The call whose change of members this server cancelled last. A retry of that call must not begin the
    /// change again.
    pub(crate) cancelled: Option<(ClientId, u64)>,
}

/// "At any given time each server is in one of three states" (§5.1); pre-vote adds one.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Role<C> {
    /// `leader` is the current term's leader, if it was heard from within the shortest election timeout.
    Follower {
        leader: Option<NodeId>,
    },
    PreCandidate {
        granted: BTreeSet<NodeId>,
    },
    Candidate {
        granted: BTreeSet<NodeId>,
    },
    Leader(Box<Leadership<C>>),
}

/// A server's timers. Which of the first four are armed follows from its role:
///
/// | role | armed |
/// |---|---|
/// | follower that hears a leader | `LeaderContact` |
/// | any other follower, pre-candidate, candidate | `Election` |
/// | leader | `Heartbeat`, `CheckQuorum` |
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// Runs for the shortest election timeout after each message from the leader. While it runs, the server
    /// does not help to depose that leader (dissertation §4.2.3, §9.6).
    LeaderContact,
    /// The randomised election timeout (§5.2). When it fires, the server begins a campaign.
    Election,
    /// The leader's next heartbeat is due.
    Heartbeat,
    /// The leader checks that a quorum still answers, and steps down otherwise.
    CheckQuorum,
    /// Fires at once, to apply the next batch of committed entries.
    Apply,
    /// Fires at once when a snapshot is due, and again for each step of a snapshot in pieces.
    Snapshot,
    /// The deadline for new voters to catch up.
    CatchUp,
    /// The deadline for a successor to take over.
    Transfer,
    /// Runs on every server. On the leader, it lets idle sessions expire.
    Sessions,
    /// Resends the vote or pre-vote requests.
    AskAgain,
}

impl<S: StateMachine> Node for Server<S> {
    type Config = Settings;
    type Message = RaftMessage<S::Command>;
    type Timer = Timer;
    type Request = Request<S::Command>;
    type Response = Response<S::Output>;
    type Event = RaftEvent;
    type Record = Record<S::Command>;
    type Durable = Persistent<S::Command>;
    type View = Status;

    /// Small values for the byte limit of one apply step and for `snapshot_after_bytes`, which some simulated
    /// runs use to reach them.
    const THRESHOLDS: &'static [(&'static str, usize)] = &[("apply_bytes", 100), ("snapshot_bytes", 100)];

    /// "When servers start up, they begin as followers" (§5.2).
    ///
    /// Spec: Raft!Restart, RaftRejoin!Wipe, RaftRejoin!RunOtherDisk · §5.2
    fn boot(id: NodeId, settings: &Settings, durable: Self::Durable, out: &mut Effects<Self>) -> Self {
        settings.validate().unwrap_or_else(|error| panic!("invalid settings: {error}"));
        assert!(settings.knows(id), "{id} must be a member of its own cluster, or a spare");
        out.set_timer(Timer::Election, settings.election_timeout.clone());

        let members = Arc::new(Members::new(&settings.members, &[]));
        let large = LargeState::at_boot(&durable.log);
        let mut settings = settings.clone();
        settings.snapshot_after_bytes =
            settings.snapshot_after_bytes.map(|bytes| out.threshold("snapshot_bytes", bytes));
        let mut server = Server {
            id,
            settings: Shared::new(settings),
            persistent: Stable::recovered(durable),
            role: Role::Follower { leader: None },
            commit_index: Index::ZERO,
            last_applied: Index::ZERO,
            replicated: Replicated::default(),
            campaigns: 0,
            backoffs: 0,
            members: members.clone(),
            first_members: members,
            disk: out.disk_id(),
            applied_bytes: 0,
            expiry: Expiry::default(),
            pledge: VotePledge::default(),
            follower_reads: Vec::new(),
            large,
            compaction: None,
            cancelled: None,
        };

        if server.log().snapshot().is_some() {
            let state = server.log().read_snapshot();
            server.restore(state.expect("State Machine Safety: a server can read its own snapshot"));
        }
        server.adopt_members();
        // The server has forgotten whether a leader's lease depends on it, so it assumes that one does.
        server.resume_pledge(out);
        server.arm_session_timeout(out);
        server
    }

    fn default_deployment() -> synod_protocol::deployment::Deployment<Self> {
        crate::deployment::deployment()
    }

    fn shortened(record: &Self::Record) -> Option<Self::Record> {
        crate::pieces::shortened(record)
    }

    fn expanded(durable: &Self::Durable, record: Self::Record) -> Self::Record {
        crate::pieces::expanded::<S>(&durable.log, &record).unwrap_or(record)
    }

    /// "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower"
    /// (§5.1). Then dispatches the message. Each handler deals with stale terms itself.
    fn on_message(&mut self, from: NodeId, message: &Self::Message, out: &mut Effects<Self>) {
        let (term, rpc) = (message.term, message.decode());
        if let Some(ignored) = self.reason_to_ignore(from, term, &rpc) {
            return out.note(ignored);
        }
        // A server with a replaced disk neither votes nor stores entries until it is admitted (`rejoin.rs`).
        if self.is_blank() {
            return self.on_message_while_blank(from, term, &rpc, out);
        }

        self.store_pledge(out);
        if term > self.current_term() {
            self.update_term(term, out);
        }

        match rpc {
            Rpc::RequestVote { last_log, candidacy } => {
                self.on_request_vote(from, term, last_log, candidacy, out);
            }
            Rpc::RequestVoteReply { disk, granted } => {
                self.on_request_vote_reply(from, term, disk, granted, out);
            }
            Rpc::AppendEntries { append, round } => self.on_append_entries(from, term, append, round, out),
            Rpc::AppendEntriesReply { round, outcome } => {
                self.count_grant(from, term, round);
                self.on_append_entries_reply(from, term, round.number, outcome, out);
            }

            // The other messages go beyond Figure 2.
            Rpc::PreVote { campaign, last_log } => self.on_pre_vote(from, term, campaign, last_log, out),
            Rpc::PreVoteReply { campaign, granted } => {
                self.on_pre_vote_reply(from, term, campaign, granted, out);
            }
            Rpc::Heartbeat { committed, round } => self.on_heartbeat(from, term, committed, round, out),
            Rpc::HeartbeatReply { round } => {
                self.count_grant(from, term, round);
                self.on_heartbeat_reply(from, term, round.number, out);
            }
            Rpc::LogStored { index } => self.on_stored(term, index, out),
            Rpc::PledgeStored(pledge) => self.on_pledge_stored(pledge),
            Rpc::InstallSnapshot(chunk) => self.on_install_snapshot(from, term, chunk, out),
            Rpc::InstallPiece(piece) => self.on_install_piece(from, term, piece, out),
            Rpc::InstallSnapshotReply { index, end, received } => {
                self.on_install_snapshot_reply(from, term, index, end, received, out);
            }
            Rpc::TimeoutNow => self.on_timeout_now(term, out),
            Rpc::ReadIndex { caller, command } => self.on_read_index(from, caller, command, out),
            Rpc::ReadIndexReply { caller, command, committed } => {
                self.on_read_index_reply(from, term, caller, command, committed, out);
            }
            Rpc::Join { disk } => self.on_join(from, term, disk, out),
            // This server is not blank, so it was admitted before.
            Rpc::Admit { .. } => {}
        }

        self.ask_to_be_named(from, &rpc, out);
    }

    fn fences(&self, from: NodeId, disk: DiskId, message: &Self::Message) -> bool {
        self.is_fenced(from, disk, message)
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::LeaderContact => self.forget_leader(out),
            Timer::Election => self.start_pre_vote(out),
            Timer::Heartbeat => {
                self.name_own_disk(out);
                self.send_heartbeats(out);
            }
            Timer::CheckQuorum => self.check_quorum(out),
            Timer::Apply => {
                self.apply(out);
                self.answer_reads(out);
            }
            Timer::Snapshot => {
                if !self.snapshot_in_background(out) {
                    self.take_snapshot(out);
                }
                self.answer_compaction(out);
            }
            Timer::CatchUp => self.on_catch_up_timeout(out),
            Timer::Transfer => self.on_transfer_timeout(out),
            Timer::Sessions => self.on_session_timeout(out),
            Timer::AskAgain => self.ask_again(out),
        }
    }

    fn on_request(&mut self, from: Caller, request: &Self::Request, out: &mut Effects<Self>) {
        match request {
            Request::Command(command) => self.on_client_request(from, command, out),
            Request::ChangeMembers { voters, learners } => {
                self.on_change_members(from, &MembersEdit::exactly(voters, learners), out);
            }
            Request::EditMembers(edit) => self.on_edit_members(from, edit, out),
            Request::CancelMembersChange => self.on_cancel_change(from, out),
            Request::CompactLog(up_to) => self.on_compact_log(from, *up_to, out),
            Request::TransferLeadership(to) => self.on_transfer_leadership(from, *to, out),
        }
    }

    fn view(&self) -> Status {
        let last = self.log().last();
        Status {
            role: self.role_name(),
            current_term: self.current_term(),
            voted_for: self.voted_for(),
            leader: self.leader(),
            last_log_index: last.last_log_index,
            last_log_term: last.last_log_term,
            commit_index: self.commit_index,
            snapshot_index: self.log().snapshot().map(|snapshot| snapshot.index()),
            members: self.changed_members(),
        }
    }
}

/// The node's state, as tests and checkers read it.
impl<S: StateMachine> Server<S> {
    /// Returns the id that this node was booted with.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the configuration whose quorums this server needs to be elected, to commit and to answer a
    /// read.
    pub fn members(&self) -> &Members {
        &self.members
    }

    /// Returns the settings that the server was booted with. The members may have changed since.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Returns the latest term that this server has seen (Figure 2).
    pub fn current_term(&self) -> Term {
        self.persistent.current_term
    }

    /// Returns the candidate that got this server's vote in the current term, if any.
    pub fn voted_for(&self) -> Option<NodeId> {
        self.persistent.voted_for
    }

    /// Returns the log, including entries that are not committed yet.
    pub fn log(&self) -> &Log<S::Command> {
        &self.persistent.log
    }

    /// Returns the highest index known to be committed. It is volatile, so a restart may lower it.
    pub fn commit_index(&self) -> Index {
        self.commit_index
    }

    /// Returns the highest index applied to the state machine. It never exceeds the commit index.
    pub fn last_applied(&self) -> Index {
        self.last_applied
    }

    /// Returns the state machine, after the entries that were applied.
    pub fn state_machine(&self) -> &S {
        self.replicated.state_machine()
    }

    /// Returns the state machine and the clients' sessions: all that the log replicates.
    pub fn replicated(&self) -> &Replicated<S> {
        &self.replicated
    }

    /// Returns whether the server follows, campaigns or leads.
    pub fn role_name(&self) -> RoleName {
        match &self.role {
            Role::Follower { .. } => RoleName::Follower,
            Role::PreCandidate { .. } => RoleName::PreCandidate,
            Role::Candidate { .. } => RoleName::Candidate,
            Role::Leader(_) => RoleName::Leader,
        }
    }

    /// Returns whether this server considers itself the leader. It may have been replaced without knowing it
    /// yet.
    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Returns the leader of the current term, as far as this server knows.
    pub fn leader(&self) -> Option<NodeId> {
        match &self.role {
            Role::Follower { leader } => *leader,
            Role::Leader(_) => Some(self.id),
            Role::PreCandidate { .. } | Role::Candidate { .. } => None,
        }
    }
}

/// Helpers for all handlers.
impl<S: StateMachine> Server<S> {
    pub(crate) fn other_voters(&self) -> impl Iterator<Item = NodeId> {
        self.members.all().into_iter().filter(|&member| member != self.id && self.members.votes(member))
    }

    pub(crate) fn is_only_voter(&self) -> bool {
        self.members.voters() == [self.id] && !self.members.is_joint()
    }

    pub(crate) fn is_only_server(&self) -> bool {
        self.settings.members.len() + self.settings.spares.len() == 1
    }

    /// Returns why a message is ignored: it is from an unknown node or from another cluster, or it
    /// contradicts Figure 3. Its term is then ignored too. Membership does not matter, because this server's
    /// log may lack the change that added the sender (dissertation §4.1).
    fn reason_to_ignore(&self, from: NodeId, term: Term, rpc: &Rpc<'_, S::Command>) -> Option<RaftEvent> {
        // A server sends only these messages to itself, and never sends them to another.
        let is_to_itself = matches!(rpc, Rpc::LogStored { .. } | Rpc::PledgeStored(_));
        match rpc {
            _ if !self.settings.knows(from) || is_to_itself != (from == self.id) => {
                Some(RaftEvent::IgnoredNonsense { from })
            }
            Rpc::InstallSnapshot(Chunk { head, .. }) | Rpc::InstallPiece(SnapshotPiece { head, .. })
                if head.cluster != self.settings.cluster =>
            {
                let (index, why) = (head.last.last_log_index, SnapshotRefusal::OtherCluster);
                Some(RaftEvent::IgnoredSnapshot { from, index, why })
            }
            _ if self.is_from_rival_leader(term, rpc) => {
                Some(RaftEvent::SawViolation { from, evidence: Evidence::SecondLeader(term) })
            }
            Rpc::AppendEntries { append, .. } if self.would_cut_committed(term, append) => {
                Some(RaftEvent::SawViolation { from, evidence: Evidence::ReplacesCommitted(term) })
            }
            _ => None,
        }
    }

    pub(crate) fn send(&self, to: NodeId, body: Body<S::Command>, out: &mut Effects<Self>) {
        out.send(to, RaftMessage { term: self.current_term(), body });
    }

    /// Spec: Raft!UpdateTerm · §5.1
    pub(crate) fn update_term(&mut self, term: Term, out: &mut Effects<Self>) {
        out.note(RaftEvent::TermAdvanced { term });
        self.persistent.write(Record::Vote { current_term: term, voted_for: None }, out);
        self.campaigns = 0;
        self.become_follower(None, out);
    }
}
