//! A scripted cluster of full servers, with `Settings::new` unless a test changes them.
use std::time::Duration;

use synod_kv::{Command, Output, Store, Value};
use synod_protocol::{Answer, Caller, Message, NodeId, by_hand};
use synod_raft::{
    Body, Chunk, Denial, LastLog, MembersEdit, RaftEvent, Request, Response, Server, Settings, Timer,
    invariants,
};

pub(crate) use crate::cluster::last;
use crate::cluster::{Cluster, get, holds, n, put};

pub(crate) type Servers = Cluster<Server<Store>>;
pub(crate) type ClientAnswer = Answer<Response<Output>>;

pub(crate) const DONE: ClientAnswer = Answer::Done(Response::Output(Output::Done));
pub(crate) const CHANGED: ClientAnswer = Answer::Done(Response::MembersChanged);
pub(crate) const TRY_AGAIN: ClientAnswer = Answer::Elsewhere(None);

pub(crate) const TIMERS: &[Timer] = &[
    Timer::LeaderContact,
    Timer::Election,
    Timer::Heartbeat,
    Timer::CheckQuorum,
    Timer::Apply,
    Timer::Snapshot,
    Timer::CatchUp,
    Timer::Transfer,
    Timer::Sessions,
    Timer::AskAgain,
];

pub(crate) fn value(number: i64) -> ClientAnswer {
    Answer::Done(Response::Output(holds(number)))
}

pub(crate) fn denied(why: Denial) -> ClientAnswer {
    Answer::Done(Response::Denied(why))
}

pub(crate) fn nodes(ids: &[u32]) -> Vec<NodeId> {
    ids.iter().copied().map(n).collect()
}

/// Returns a request to change the members.
pub(crate) fn members(voters: &[u32], learners: &[u32]) -> Request<Command> {
    Request::ChangeMembers { voters: nodes(voters), learners: nodes(learners) }
}

pub(crate) fn edit(change: impl FnOnce(&mut MembersEdit)) -> Request<Command> {
    let mut edit = MembersEdit::default();
    change(&mut edit);
    Request::EditMembers(Box::new(edit))
}

pub(crate) fn put_text(key: u64, text: String) -> Command {
    Command::Put { key, value: Value::Text(text) }
}

/// Leaves the settings as `Settings::new` makes them.
pub(crate) fn defaults(_: &mut Settings) {}

/// A snapshot is due after a few writes, and travels in several chunks.
pub(crate) fn small_snapshots(settings: &mut Settings) {
    settings.snapshot_after_bytes = Some(100);
    settings.max_bytes_per_message = Some(64);
}

/// The settings of this many voters. The next two servers are spares.
pub(crate) fn settings(voters: u32, change: fn(&mut Settings)) -> Settings {
    let mut settings = Settings::new((1..=voters).map(n));
    settings.spares = nodes(&[voters + 1, voters + 2]);
    change(&mut settings);
    settings
}

pub(crate) fn booted(voters: u32, change: fn(&mut Settings)) -> Servers {
    let settings = settings(voters, change);
    let servers = voters + settings.spares.len() as u32;
    Cluster(by_hand::Cluster::with(settings, servers, invariants::check))
}

/// n1 leads term 1 and has committed its first entry, as all voters know.
pub(crate) fn with_leader(voters: u32, change: fn(&mut Settings)) -> Servers {
    let mut cluster = booted(voters, change);
    // With leases, a server does not vote right after it boots.
    cluster.pass_ms(150);
    cluster.elect(1);
    cluster.settle(1);
    cluster
}

impl Servers {
    pub(crate) fn pass_ms(&mut self, ms: u64) {
        self.now = self.now.after(Duration::from_millis(ms));
    }

    /// Makes a new call of client 1. The count of steps gives it a higher number than any before.
    pub(crate) fn ask(&mut self, via: u32, request: impl Into<Request<Command>>) -> Caller {
        let number = self.steps.len() as u64;
        self.call(via, 1, number, request.into())
    }

    /// Makes a call, delivers all messages, and checks the answer.
    #[track_caller]
    pub(crate) fn check(&mut self, via: u32, request: impl Into<Request<Command>>, expected: ClientAnswer) {
        let call = self.ask(via, request);
        self.deliver();
        self.assert_responses(call, &[expected]);
    }

    #[track_caller]
    pub(crate) fn assert_responses(&self, call: Caller, expected: &[ClientAnswer]) {
        assert_eq!(self.answers_to(call), Vec::from_iter(expected));
    }

    /// Commits a put to key 0.
    #[track_caller]
    pub(crate) fn write(&mut self, leader: u32, number: i64) {
        self.check(leader, put(0, number), DONE);
    }

    /// Lets client 2 ask for key 0, and delivers nothing.
    pub(crate) fn read(&mut self, via: u32) -> Caller {
        let number = self.steps.len() as u64;
        self.call(via, 2, number, get(0).into())
    }

    /// Writes until the leader's snapshot is due, and lets it take that.
    pub(crate) fn compact(&mut self, leader: u32) {
        for _ in 0..100 {
            if !self.is_armed(leader, Timer::Snapshot) {
                self.write(leader, 7);
            }
        }
        self.fire(leader, Timer::Snapshot);
    }

    /// The server's whole snapshot as one chunk.
    pub(crate) fn snapshot_of(&self, id: u32) -> Chunk {
        let snapshot = self.node(id).log().snapshot().expect("it has taken one").clone();
        Chunk { head: snapshot.head, offset: 0, data: snapshot.state }
    }

    pub(crate) fn replace_disk(&mut self, id: u32) {
        self.crash(id);
        self.wipe(id);
        self.restart(id);
    }

    /// Delivers the oldest messages until the condition holds.
    pub(crate) fn deliver_until(&mut self, holds: fn(&Servers) -> bool) {
        while !holds(self) {
            self.deliver_one(|_| true);
        }
    }

    pub(crate) fn deliver_but(&mut self, kind: &str) {
        self.deliver_if(|envelope| envelope.message.kind() != kind);
    }

    /// Delivers a RequestVote to the voter, and returns whether the candidate got the vote.
    pub(crate) fn votes_for(&mut self, voter: u32, candidate: u32, term: u64, log: LastLog) -> bool {
        self.network.clear();
        self.hand(candidate, voter, term, Body::RequestVote(log));
        self.on_the_way(voter, candidate) == [&Body::RequestVoteReply { granted: true }]
    }

    pub(crate) fn last_event(&self) -> RaftEvent {
        self.events().pop().expect("something has happened").1
    }

    /// Sends heartbeats, and checks that the follower then has all that the leader has.
    #[track_caller]
    pub(crate) fn check_catches_up(&mut self, follower: u32, leader: u32) {
        self.settle(leader);
        self.check_caught_up(follower, leader);
    }

    #[track_caller]
    pub(crate) fn check_caught_up(&self, follower: u32, leader: u32) {
        let follower = self.node(follower);
        let leader = self.node(leader);
        assert_eq!(follower.last_applied(), leader.log().last_index());
        assert_eq!((follower.replicated(), follower.members()), (leader.replicated(), leader.members()));
    }
}
