//! One test per claim: safety (§5.4), and the five checks of Figure 3 seen to fail.
use synod_kv::{Command, Store};
use synod_protocol::{Durable, Effects, Input, Node, NodeId, Time};
use synod_raft::{Body, Config, Index, Persistent, Raft, RaftMessage, Record, Term, Timer, invariants};

use crate::cluster::{Cluster, Server, append_entries, last, n, no_ops, put};

/// If the logs have last entries with different terms, the later term is more up-to-date; with the same
/// term, the longer log is. §5.4.1
#[test]
fn up_to_date_compares_terms_first() {
    assert!(last(2, 1) > last(1, 9), "the later term wins, however short the log");
    assert!(last(2, 3) > last(2, 2), "in the same term the longer log wins");
    assert!(last(1, 1) > last(0, 0));
}

/// The voter denies its vote if its own log is more up-to-date than that of the candidate. §5.4.1
#[test]
fn a_candidate_that_lacks_entries_gets_no_vote() {
    let mut cluster = Cluster::with_leader(3);
    cluster.isolate(3);
    cluster.submit(1, 1, 1, put(0, 1));
    cluster.crash(1);
    cluster.heal();

    let stale = cluster.node(3).log().last();
    cluster.fire(2, Timer::LeaderContact);
    cluster.hand(3, 2, 1, Body::PreVote(stale));
    assert!(matches!(cluster.on_the_way(2, 3)[..], [.., Body::PreVoteReply { granted: false }]));
    cluster.hand(3, 2, 2, Body::RequestVote(stale));
    assert!(matches!(cluster.on_the_way(2, 3)[..], [.., Body::RequestVoteReply { granted: false }]));

    // The one that has the entry wins instead, and the answered write is not lost.
    cluster.drop_if(|_| true);
    cluster.elect(2);
    assert_eq!(cluster.leader(), Some(2));
    cluster.settle(2);
    assert_eq!(cluster.node(3).state_machine().get(0), Some(&synod_kv::Value::Number(1)));
}

/// Figure 8, up to (c).
///
/// ```text
///         (a)    (b)    (c)    (d)     (e)
///   S1  1 2    1 2    1 2 4  1 3     1 2 4     S1 leads term 2, and term 4 from (c) on
///   S2  1 2    1 2    1 2    1 3     1 2 4
///   S3  1      1      1 2    1 3     1 2 4     in (c), entry 2 is on a majority
///   S4  1      1      1      1 3     1
///   S5  1      1 3    1 3    1 3     1 3       S5 leads term 3, and term 5 in (d)
/// ```
fn figure_8_c() -> Cluster {
    // (a) S1 is leader and partially replicates the log entry at index 2.
    let mut cluster = Cluster::with_leader(5);
    cluster.reboot(1);
    cluster.elect_without_replicating(1);
    cluster.fire(1, Timer::Heartbeat);
    cluster.deliver_link(1, 2);
    cluster.drop_if(|_| true);
    assert_eq!((cluster.terms(1), cluster.terms(2), cluster.terms(3)), (vec![1, 2], vec![1, 2], vec![1]));

    // (b) S1 crashes; S5 is elected leader for term 3 with votes from S3, S4, and itself, and accepts a
    // different entry at log index 2.
    cluster.crash(1);
    cluster.isolate(2);
    cluster.elect_without_replicating(5);
    assert_eq!(cluster.terms(5), [1, 3]);

    // (c) S5 crashes; S1 restarts, is elected leader, and continues replication.
    cluster.crash(5);
    cluster.heal();
    cluster.restart(1);
    cluster.elect_without_replicating(1);
    assert_eq!((cluster.node(1).current_term(), cluster.terms(1)), (Term(4), vec![1, 2, 4]));

    for follower in [2, 3] {
        cluster.hand(1, follower, 4, append_entries(1, 1, no_ops(&[2]), 0));
        cluster.deliver_if(|envelope| matches!(envelope.message.body, Body::AppendEntriesReply { .. }));
        cluster.drop_if(|_| true);
        assert_eq!(cluster.terms(follower), [1, 2]);
    }
    cluster
}

/// In (c), the entry of term 2 is stored on a majority, but it is not committed. §5.4.2
#[test]
fn figure_8_an_entry_of_an_earlier_term_is_not_committed_by_counting() {
    let cluster = figure_8_c();
    assert_eq!(cluster.node(1).commit_index(), Index(0));
}

/// If S1 crashes as in (d), S5 could be elected leader (with votes from S2, S3, and S4) and overwrite the
/// entry with its own entry from term 3. §5.4.2
#[test]
fn figure_8_d_the_later_term_overwrites_the_majority() {
    let mut cluster = figure_8_c();
    cluster.crash(1);
    cluster.restart(5);
    cluster.elect_without_replicating(5);
    cluster.settle(5);
    for id in 2..=5 {
        assert_eq!(cluster.terms(id), [1, 3, 5]);
    }
}

/// However, if S1 replicates an entry from its current term on a majority before crashing, as in (e), then
/// this entry is committed (S5 cannot win an election), and all preceding entries as well. §5.4.2
#[test]
fn figure_8_e_an_entry_of_the_current_term_commits_all_before_it() {
    let mut cluster = figure_8_c();
    cluster.isolate(4);
    cluster.settle(1);
    assert_eq!(cluster.node(1).commit_index(), Index(3));
    cluster.crash(1);
    cluster.restart(5);
    cluster.heal();
    for _ in 0..3 {
        cluster.elect(5);
    }
    assert!(!cluster.node(5).is_leader());
}

impl Cluster {
    /// The node is elected; what it then sends as leader is lost.
    fn elect_without_replicating(&mut self, id: u32) {
        while !self.node(id).is_leader() {
            self.campaign(id);
            self.deliver_if(|envelope| !matches!(envelope.message.body, Body::AppendEntries(_)));
        }
        self.drop_if(|_| true);
    }
}

/// Boots a server whose log has a no-op of each of these terms.
fn server(id: u32, current_term: u64, voted_for: Option<u32>, terms: &[u64]) -> Server {
    let mut durable = Persistent::default();
    durable.apply(&Record::Append { after: Index::ZERO, entries: no_ops(terms) });
    durable.apply(&Record::Vote { current_term: Term(current_term), voted_for: voted_for.map(NodeId) });
    Raft::<Store>::boot(n(id), &Config::new((1..=3).map(NodeId)), durable, &mut Effects::default())
}

/// Boots a server with no-ops of these `terms`, and elects it in the term after `current_term`.
fn leader(id: u32, current_term: u64, terms: &[u64]) -> Server {
    let mut node = server(id, current_term, None, terms);
    Effects::default().step(Time::ZERO, &mut node, &Input::Timer(Timer::Election));
    hand(&mut node, current_term, Body::PreVoteReply { granted: true });
    hand(&mut node, current_term + 1, Body::RequestVoteReply { granted: true });
    assert!(node.is_leader());
    node
}

/// Boots a follower with no-ops of these `terms`, and lets it commit up to the index `commit`.
fn committed(id: u32, terms: &[u64], commit: u64) -> Server {
    let term = terms.last().copied().unwrap_or(1);
    let mut node = server(id, term, None, terms);
    hand(&mut node, term, append_entries(terms.len() as u64, term, no_ops(&[]), commit));
    assert_eq!(node.commit_index(), Index(commit));
    node
}

/// Hands the server a message of another one.
fn hand(node: &mut Server, term: u64, body: Body<Command>) {
    let from = n(if node.id() == n(1) { 2 } else { 1 });
    Effects::default().step(Time::ZERO, node, &Input::Message(from, RaftMessage { term: Term(term), body }));
}

fn fails_as(name: &str, checked: invariants::Checked) {
    assert_eq!(checked.expect_err("the check must fail").property, name);
}

/// Each check of Figure 3 fails on states that break it, and holds on states that do not.
#[test]
fn the_invariants_can_fail() {
    fails_as("Election Safety", invariants::election_safety(&leader(1, 1, &[1]), &leader(2, 1, &[1])));
    invariants::election_safety(&leader(1, 1, &[1]), &leader(2, 2, &[1])).expect("of different terms");

    fails_as(
        "Leader Append-Only",
        invariants::leader_append_only(&leader(1, 3, &[1, 2]), &leader(1, 3, &[1])),
    );
    invariants::leader_append_only(&leader(1, 1, &[1, 1]), &leader(1, 2, &[1])).expect("of another term");

    fails_as(
        "Log Matching",
        invariants::log_matching(&server(1, 3, None, &[1, 3]), &server(2, 3, None, &[2, 3])),
    );
    invariants::log_matching(&server(1, 3, None, &[1, 3]), &server(2, 3, None, &[1, 2]))
        .expect("they part after 1");

    fails_as(
        "Leader Completeness",
        invariants::leader_completeness(&leader(1, 3, &[1]), &committed(2, &[1, 2], 2)),
    );
    invariants::leader_completeness(&leader(1, 1, &[1]), &committed(2, &[1, 3], 2))
        .expect("a leader of the past");

    fails_as(
        "State Machine Safety",
        invariants::state_machine_safety(&committed(1, &[1, 2], 2), &committed(2, &[1, 1], 2)),
    );
    invariants::state_machine_safety(&committed(1, &[1, 2], 1), &committed(2, &[1, 1], 1))
        .expect("as far as both are");
}

/// The server stands for the term after its own, and wins with a vote that n2 never gave.
fn win_by_a_false_vote(cluster: &mut Cluster, id: u32) {
    if cluster.is_armed(id, Timer::LeaderContact) {
        cluster.fire(id, Timer::LeaderContact);
    }
    let term = cluster.node(id).current_term().0;
    cluster.fire(id, Timer::Election);
    cluster.hand(2, id, term, Body::PreVoteReply { granted: true });
    cluster.hand(2, id, term + 1, Body::RequestVoteReply { granted: true });
}

/// "A log entry is committed once the leader that created the entry has replicated it on a majority". §5.3
#[test]
#[should_panic(expected = "n3 was elected in term 2 without entry 2, which a quorum stored in term 1")]
fn the_watch_misses_no_committed_entry_that_no_server_knows_of() {
    let mut cluster = Cluster::with_leader(3);
    cluster.call(1, 1, 1, put(0, 1));
    cluster.deliver_link(1, 2);
    win_by_a_false_vote(&mut cluster, 3);
}

/// Leader Completeness speaks of all higher-numbered terms, also of one whose leader has come and gone. §5.4
#[test]
#[should_panic(expected = "n3 was elected in term 2 without entry 2, which a quorum stored in term 1")]
fn the_watch_compares_a_committed_entry_with_leaders_that_were_elected_before() {
    let mut cluster = Cluster::with_leader(3);
    win_by_a_false_vote(&mut cluster, 3);
    cluster.crash(3);
    cluster.call(1, 1, 1, put(0, 1));
    cluster.deliver_link(1, 2);
}

/// A second leadership in one term could create other entries, so it counts as a second leader. §5.2
#[test]
#[should_panic(expected = "n3 was elected twice in term 2")]
fn the_watch_lets_no_server_win_a_term_twice() {
    let mut cluster = Cluster::with_leader(3);
    cluster.slow_disk(3);
    win_by_a_false_vote(&mut cluster, 3);
    cluster.reboot(3);
    win_by_a_false_vote(&mut cluster, 3);
}

/// An entry that a crash takes back was never committed, so a server that lacks it may win. §5.3
#[test]
fn the_watch_forgets_a_copy_that_never_became_durable() {
    let mut cluster = Cluster::with_leader(3);
    cluster.slow_disk(2);
    cluster.call(1, 1, 1, put(0, 1));
    cluster.deliver_link(1, 2);
    cluster.reboot(2);
    win_by_a_false_vote(&mut cluster, 3);
    assert_eq!(cluster.terms(3), [1, 2]);
}
