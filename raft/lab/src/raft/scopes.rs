//! The model checker's scopes for Raft.
//!
//! A scope is a small cluster with a scripted opening, the calls that clients make after it, and a budget of
//! faults. The checker explores everything that can happen within the budget. The opening leads to the state
//! of interest. Without it, the budget would have to be so large that the search would not finish.
use synod_kv::{Command, Value};
use synod_model_check::{Budget, Opening, Scope, Symmetry};
use synod_protocol::{Algorithm as _, NodeId};
use synod_raft::{Config, Timer};

use super::{EitherNode, FullNode, FullRaft, Memory, MemoryOf, Raft, RaftNode};
use crate::explore::Explored;

mod extensions;

impl Explored for FullRaft {
    type Memory = MemoryOf<FullNode>;
    const SYMMETRY: Option<Symmetry<FullNode, Self::Memory>> = Some(Symmetry::new());

    fn scopes() -> Vec<Scope<FullNode>> {
        let mut scopes = of_figure_2();
        // The small scopes come before the larger ones.
        let small = scopes.iter().take_while(|scope| scope.name != "medium").count();
        scopes.splice(small..small, extensions::scopes());
        scopes
    }
}

impl Explored for Raft {
    type Memory = Memory;
    const SYMMETRY: Option<Symmetry<RaftNode, Memory>> = Some(Symmetry::new());

    fn scopes() -> Vec<Scope<RaftNode>> {
        of_figure_2()
    }
}

/// Returns the scopes that need only the features of a [`Config`].
fn of_figure_2<N: EitherNode>() -> Vec<Scope<N>> {
    let none = Budget::default();
    let each = Budget { crashes: 1, drops: 1, duplicates: 1, ..none };
    vec![
        inherited("inherited", Budget { crashes: 1, timers: 1, ..none }),
        votes("small", Budget { crashes: 1, ..none }),
        boot("boot", Budget { crashes: 1, timers: 1, ..none }),
        replication("replication", Budget { requests: 2, ..each }),
        sessions("sessions", answered_late(), Budget { requests: 1, retries: 1, ..none }),
        reads("reads", [leader(), n2_replaces_n1()].concat(), Budget { requests: 2, ..none }),
        late_refusal("late-refusal", Budget { requests: 1, ..none }),
        takeover("takeover", Budget { timers: 1, requests: 1, ..none }),
        conflict("conflict", Budget { crashes: 1, requests: 1, ..none }),
        conflict("led-again", Budget { timers: 1, ..none }),
        figure_8("figure-8", Budget { timers: 1, ..none }),
        repeated("repeated", Budget { duplicates: 1, ..none }),
        takeover("medium", Budget { crashes: 1, timers: 1, requests: 2, ..none }),
        votes("medium-votes", each),
        sessions("medium-sessions", doubted(), Budget { timers: 1, requests: 2, retries: 1, ..none }),
        reads("medium-reads", doubted(), Budget { timers: 1, requests: 2, ..none }),
        // A message may stay in flight forever, which is equivalent to a loss and costs no budget.
        takeover("large", Budget { drops: 0, timers: 1, requests: 2, ..each }),
    ]
}

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);

fn scope<N: EitherNode>(
    name: &'static str,
    about: &'static str,
    budget: Budget,
    opening: Vec<Opening<N>>,
    scripts: Vec<Vec<Command>>,
) -> Scope<N> {
    // The other timers change nothing in an election. A silent leader needs no timer either, because the
    // checker can delay its messages.
    let fires = |timer: &Timer| *timer == Timer::Election;
    let scripts = scripts.into_iter().map(|script| script.into_iter().map(Into::into).collect()).collect();
    Scope { opening, scripts, fires, ..Scope::new(name, about, 3, Raft::config(3).into(), budget) }
}

/// n1 has copied a command to n2, and its copy for n3 is in flight. Either of them may time out. n1 may
/// commit the command at any moment, so n3 must not win n2's vote without it (§5.4.1). If n2 wins first, it
/// commits the command together with an entry of its own term (§5.4.2).
fn inherited<N: EitherNode>(name: &'static str, budget: Budget) -> Scope<N> {
    let mut opening = leader();
    opening.extend([Opening::Call(0, N1), Opening::Deliver("AppendEntries", N2)]);
    opening.extend(leader_contact_expires());
    let about = "a command is committed across a change of leader, with crash and restart";
    scope(name, about, budget, opening, vec![vec![put(1)]])
}

/// Explores pre-votes, votes and crashes from the first boot.
fn boot<N: EitherNode>(name: &'static str, budget: Budget) -> Scope<N> {
    scope(name, "an election with crash and restart, from the first boot", budget, vec![], vec![])
}

/// Two servers are candidates in the same term. The opening delivers the pre-votes: safety depends only on
/// the votes after them.
fn votes<N: EitherNode>(name: &'static str, budget: Budget) -> Scope<N> {
    let mut opening = vec![Opening::Fire(N1, Timer::Election), Opening::Fire(N2, Timer::Election)];
    opening.extend([N1, N2, N3].map(|node| Opening::Deliver("PreVote", node)));
    let about = "two candidates in one term, either of which can win; crash and restart";
    scope(name, about, budget, opening, vec![])
}

/// n1 is elected, and all servers know it.
fn leader<N: EitherNode>() -> Vec<Opening<N>> {
    vec![Opening::Fire(N1, Timer::Election), Opening::Settle]
}

/// n1 leads, and the others would vote for another server: the next election timeout makes a candidate.
fn doubted<N: EitherNode>() -> Vec<Opening<N>> {
    [leader(), leader_contact_expires().into()].concat()
}

/// n2 and n3 have not heard their leader for an election timeout.
fn leader_contact_expires<N: EitherNode>() -> [Opening<N>; 2] {
    [N2, N3].map(|node| Opening::Fire(node, Timer::LeaderContact))
}

/// The candidate times out. Its pre-vote reaches the `pre_voters`, and its request for votes reaches the
/// `voters`. It hears all replies.
fn election<N: EitherNode>(candidate: NodeId, pre_voters: &[NodeId], voters: &[NodeId]) -> Vec<Opening<N>> {
    let mut opening = vec![Opening::Fire(candidate, Timer::Election)];
    opening.extend(pre_voters.iter().map(|voter| Opening::Deliver("PreVote", *voter)));
    opening.push(Opening::Deliver("PreVoteReply", candidate));
    opening.extend(voters.iter().map(|voter| Opening::Deliver("RequestVote", *voter)));
    opening.push(Opening::Deliver("RequestVoteReply", candidate));
    opening
}

/// The leader's entries reach this follower, and the leader hears the reply.
fn round_trip<N: EitherNode>(leader: NodeId, follower: NodeId) -> [Opening<N>; 2] {
    [Opening::Deliver("AppendEntries", follower), Opening::Deliver("AppendEntriesReply", leader)]
}

/// n2 is elected by n3. n1 has not heard of it, and believes that it still leads.
fn n2_replaces_n1<N: EitherNode>() -> Vec<Opening<N>> {
    let mut opening = Vec::from(leader_contact_expires());
    opening.extend(election(N2, &[N1, N3], &[N3]));
    opening.extend(round_trip(N2, N3));
    opening
}

fn replication<N: EitherNode>(name: &'static str, budget: Budget) -> Scope<N> {
    let about = "two calls of a client under one leader";
    scope(name, about, budget, leader(), vec![vec![put(1), put(2)]])
}

/// n1 appended an entry, and n2 was elected before any server received it.
fn replaced<N: EitherNode>() -> Vec<Opening<N>> {
    let mut opening = leader();
    opening.push(Opening::Call(0, N1));
    opening.extend(leader_contact_expires());
    opening.extend(election(N2, &[N1, N3], &[N1, N3]));
    opening
}

/// The logs of n1 and n2 differ after their first entry, and one of them has to be truncated.
fn conflict<N: EitherNode>(name: &'static str, budget: Budget) -> Scope<N> {
    let about = match budget.crashes {
        0 => "a deposed leader has an unreplicated entry, and may lead again; one log is truncated",
        _ => "a deposed leader has an unreplicated entry; one log is truncated",
    };
    scope(name, about, budget, replaced(), vec![vec![put(1)], vec![put(2)]])
}

/// Figure 8 (c): n1 leads again, and sends n3 its entry of the first term, alone. n2 has one of the second.
fn figure_8<N: EitherNode>(name: &'static str, budget: Budget) -> Scope<N> {
    let mut opening = replaced();
    opening.push(Opening::Deliver("AppendEntries", N2));
    opening.extend(election(N1, &[N2, N3], &[N2, N3]));
    opening.extend(round_trip(N1, N3));
    opening.push(Opening::Fire(N3, Timer::LeaderContact));
    let about = "an entry of an earlier term reaches a majority, and may still be overwritten (§5.4.2)";
    let mut scope = scope(name, about, budget, opening, vec![vec![put(1)]]);
    scope.config = Config { max_entries_per_append: 1, ..Raft::config(3) }.into();
    scope
}

/// Two entries are in flight to n2, in messages of their own. n3 has the first, and asks for votes.
fn repeated<N: EitherNode>(name: &'static str, budget: Budget) -> Scope<N> {
    let mut opening = leader();
    opening.extend([Opening::Call(0, N1), Opening::Deliver("AppendEntries", N3), Opening::Call(1, N1)]);
    opening.extend(leader_contact_expires());
    opening.extend([
        Opening::Deliver("AppendEntriesReply", N1),
        Opening::Fire(N3, Timer::Election),
        Opening::Deliver("PreVote", N1),
        Opening::Deliver("PreVote", N2),
        Opening::Deliver("PreVoteReply", N3),
    ]);
    let about = "a duplicate arrives after later entries were acknowledged, before an election";
    scope(name, about, budget, opening, vec![vec![put(1)], vec![put(2)]])
}

fn takeover<N: EitherNode>(name: &'static str, budget: Budget) -> Scope<N> {
    let about = match budget.requests {
        1 => "a call while another leader takes over",
        _ => "two calls of a client while another leader takes over",
    };
    scope(name, about, budget, doubted(), vec![vec![put(1), put(2)]])
}

/// n1 committed a call, and n2 is elected before the client is answered.
fn answered_late<N: EitherNode>() -> Vec<Opening<N>> {
    let call = vec![
        Opening::Call(0, N1),
        Opening::Deliver("AppendEntries", N2),
        Opening::Deliver("AppendEntries", N3),
        Opening::Deliver("AppendEntriesReply", N1),
    ];
    [leader(), call, n2_replaces_n1()].concat()
}

/// The call appends to a text: if it took effect twice, a read would show it.
fn sessions<N: EitherNode>(name: &'static str, opening: Vec<Opening<N>>, budget: Budget) -> Scope<N> {
    let append = Command::Append { key: 1, text: ".".into() };
    let scripts = vec![vec![append, Command::Get { key: 1 }]];
    let about = "a call is retried at the next leader, and its effect is read";
    scope(name, about, budget, opening, scripts)
}

/// A leader that was replaced and does not know it must not answer.
fn reads<N: EitherNode>(name: &'static str, opening: Vec<Opening<N>>, budget: Budget) -> Scope<N> {
    let scripts = vec![vec![put(1)], vec![Command::Get { key: 1 }]];
    scope(name, "a write and a read while another leader takes over", budget, opening, scripts)
}

/// n1 leads for the second time, and n3 has replaced it and executed a write. n2's rejection of a request
/// from n1's first term is still in flight when n1 receives a read.
fn late_refusal<N: EitherNode>(name: &'static str, budget: Budget) -> Scope<N> {
    let mut opening = leader();
    // For a read, n1 asks whether it still leads. The request to n2 is delayed.
    opening.push(Opening::Call(1, N1));
    opening.extend(round_trip(N1, N3));

    // n1 steps down only at the second quorum check, because the first still counts earlier replies.
    opening.push(Opening::Fire(N1, Timer::CheckQuorum));
    opening.push(Opening::Fire(N1, Timer::CheckQuorum));
    opening.extend(leader_contact_expires());
    opening.extend(election(N1, &[N2, N3], &[N2, N3]));
    opening.extend(round_trip(N1, N3));
    opening.push(Opening::Deliver("AppendEntries", N2));

    opening.extend(leader_contact_expires());
    opening.extend(election(N3, &[N2], &[N2]));
    opening.push(Opening::Call(0, N3));
    opening.extend(round_trip(N3, N2));
    opening.extend(round_trip(N3, N2));

    let get = Command::Get { key: 1 };
    let about = "a read at a leader that was replaced, and a refusal from its earlier leadership";
    scope(name, about, budget, opening, vec![vec![put(1)], vec![get.clone(), get]])
}

fn put(value: i64) -> Command {
    Command::Put { key: 1, value: Value::Number(value) }
}
