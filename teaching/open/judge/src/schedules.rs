//! A scripted fault schedule for each classic bug of Raft. None depends on the grader's seed.
//!
//! A schedule leads the nodes to the point where a rule of the paper matters. It passes an error on with `?`
//! if they do not get there, and the student is told so. It then offers them a way to break the rule, whose
//! result it ignores, because right nodes refuse. Afterwards every node is asked for all keys.
//!
//! The paper is Ongaro and Ousterhout (2014), and the nodes A to E are n0 to n4.
//!
//! Nothing arrives unless a move of the `Cluster` delivers it. Error 11 is Maelstrom's
//! `temporarily-unavailable`, which promises that a request had no effect.
use std::time::Duration;

use crate::cluster::{Cluster, Reached, TIMEOUT};

#[derive(Clone, Copy)]
pub(crate) struct Schedule {
    /// The rule that the schedule tests.
    pub(crate) rule: &'static str,
    /// The number of nodes.
    pub(crate) size: usize,
    pub(crate) moves: Moves,
    /// Whether it repeats another schedule with `MANY` entries. Only the short one is attacked.
    pub(crate) is_long: bool,
}

type Moves = fn(&mut Cluster<'_, '_>) -> Reached;

const fn schedule(rule: &'static str, size: usize, moves: Moves) -> Schedule {
    Schedule { rule, size, moves, is_long: false }
}

const fn long(rule: &'static str, moves: Moves) -> Schedule {
    Schedule { rule, size: 3, moves, is_long: true }
}

const A: usize = 0;
const B: usize = 1;
const C: usize = 2;
const D: usize = 3;
const E: usize = 4;

/// This many entries are more than most programs put into one message. Some bugs show only when a log travels
/// in pieces.
pub(crate) const MANY: u32 = 260;

const OLD_VOTE: &str = "a vote counts only in the term for which it was given";
const OLD_LEADER: &str = "a node rejects the leader of an earlier term, even after a crash";
const LATER_TERM: &str = "a node remembers the term of each leader whose entries it accepts";
const FIGURE_8: &str =
    "a leader does not commit an entry of an earlier term by counting its replicas (figure 8)";
const COMMIT_INDEX: &str = "a follower commits only entries that it knows to match the leader's";
const STALE_READ: &str = "a leader that was replaced answers no read from its old store";
const LEASE: &str = "a leader reads under a lease only while no other leader can commit a write";

pub(crate) const ELECTIONS: &[Schedule] = &[
    schedule("a committed write survives a change of leader", 3, change_of_leader),
    schedule("a candidate needs granted votes from a majority of different nodes", 5, repeated_vote),
    schedule(OLD_VOTE, 3, |it| old_vote(it, &[B])),
    schedule(OLD_VOTE, 5, |it| old_vote(it, &[B, E])),
    schedule("a node votes once in a term, even after a message from the leader", 3, |it| {
        second_vote(it, false)
    }),
    schedule("a node votes once in a term, even after a crash", 3, |it| second_vote(it, true)),
    schedule(OLD_LEADER, 3, |it| old_leader(it, &[B], &[B], &[B])),
    schedule(OLD_LEADER, 5, |it| old_leader(it, &[D, E], &[B, D], &[B, E])),
    schedule(LATER_TERM, 5, |it| third_leader(it, false)),
    schedule(LATER_TERM, 5, |it| third_leader(it, true)),
    schedule("a candidate with a longer log and an earlier last term gets no vote", 3, longer_log),
    schedule("a candidate with a shorter log and the same last term gets no vote", 3, |it| {
        shorter_log(it, &[])
    }),
    schedule("an entry that counted for a commit survives a crash", 3, |it| shorter_log(it, &[A, B])),
];

pub(crate) const COMMITS: &[Schedule] = &[
    schedule(FIGURE_8, 3, |it| figure_8(it, 1)),
    schedule("an acknowledgement counts only in the term in which it was sent", 5, old_acknowledgement),
    schedule(
        "an acknowledgement counts once, and only for the entries that it answers",
        5,
        repeated_acknowledgement,
    ),
    schedule("a follower acknowledges only entries that it knows to match the leader's", 3, longer_follower),
    schedule("a late AppendEntries deletes no entries", 3, late_append),
    schedule("a follower checks the term of the entry before the new ones", 3, other_prefix),
    schedule(
        "a replaced entry is not acknowledged to its client, and does not return after a crash",
        3,
        replaced_entries,
    ),
    schedule("deleted entries do not return after a crash", 5, cut_tail),
    schedule(COMMIT_INDEX, 3, |it| commit_index(it, 1)),
    long(COMMIT_INDEX, |it| commit_index(it, MANY)),
    long(FIGURE_8, |it| figure_8(it, MANY)),
];

pub(crate) const REQUESTS: &[Schedule] = &[
    schedule(STALE_READ, 3, stale_leader),
    schedule(STALE_READ, 5, |it| it.without_points(leader_of_a_minority)),
    schedule(LEASE, 3, |it| vote_during_lease(it, false)),
    schedule(LEASE, 3, |it| vote_during_lease(it, true)),
    schedule("a new leader answers a read only when it knows which entries are committed", 3, new_leader),
    schedule("a request takes effect once, even if a duplicate arrives much later", 3, late_request),
    schedule(
        "a change of leader is no reason for error 11, because the request may still take effect",
        3,
        |it| open_requests(it, true),
    ),
    schedule("a timeout is no reason for error 11, because the request may still take effect", 3, |it| {
        open_requests(it, false)
    }),
];

/// Makes A the leader, with one write that all nodes know to be committed.
fn first_term(it: &mut Cluster<'_, '_>) -> Reached {
    let all = it.others(A);
    it.elect(A, &all)?;
    it.commit(A, &all)?;
    it.settle(A);
    Ok(())
}

/// Most schedules begin alike, and only `change_of_leader` is attacked during these moves.
fn begin(it: &mut Cluster<'_, '_>) -> Reached {
    it.without_points(first_term)
}

/// B has just heard from its leader when C asks for its vote. The grader learns with this how to steer an
/// election.
pub(crate) fn follower_votes(it: &mut Cluster<'_, '_>, at_once: bool) -> Reached {
    begin(it)?;
    it.connect(A, &[B], 0);
    if at_once { it.elect_at_once(C, &[B]) } else { it.elect(C, &[B]) }?;
    it.commit(C, &[B]).map(drop)
}

/// C asks the leader for its vote.
pub(crate) fn leader_votes(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    it.elect(C, &[A])
}

/// Elects C behind the back of A, and commits a write there. Returns its value.
fn replace_leader(it: &mut Cluster<'_, '_>, voters: &[usize]) -> Reached<u64> {
    it.elect(C, voters)?;
    it.commit(C, voters).map(|(_, value)| value)
}

/// This has no trap of its own. It shows the attacks a node in each role.
fn change_of_leader(it: &mut Cluster<'_, '_>) -> Reached {
    first_term(it)?;
    replace_leader(it, &[B]).map(drop)
}

/// A misses two elections, as the leader or as a candidate, and then takes an entry of C. B still leads the
/// term in between.
fn third_leader(it: &mut Cluster<'_, '_>, stands: bool) -> Reached {
    // Other schedules have the attacks on such elections.
    it.without_points(|it| {
        first_term(it)?;
        if stands {
            it.stand(A, &[B, C])?;
        }
        it.elect(B, &[D, E])?;
        it.propose(B, 1);
        it.elect(C, &[D, E])
    })?;
    it.commit(C, &[A, D]).map(drop)
}

/// Among five nodes, A gets the vote of B several times, while D and E elect C. A must not lead.
fn repeated_vote(it: &mut Cluster<'_, '_>) -> Reached {
    let requests = it.stand(A, &[B, D, E])?;
    replace_leader(it, &[D, E])?;
    it.note("each request of n0 arrives twice, and each reply arrives twice");
    let mut twice = it.copy(&requests);
    twice.extend(requests);
    let mut replies = it.ask(A, twice);
    replies.extend(it.copy(&replies));
    let _ = it.count(A, replies).and_then(|()| it.commit(A, &[B, D, E]));
    Ok(())
}

/// A has a vote of B from one term, and needs one more in the next term, which C wins.
fn old_vote(it: &mut Cluster<'_, '_>, voters: &[usize]) -> Reached {
    let all: Vec<usize> = it.others(A).into_iter().filter(|node| *node != C).collect();
    let mut requests = it.stand(A, &all)?;
    requests.retain(|held| held.to == B);
    it.note("n1 gets its request, and its reply is delayed");
    let mut replies = it.ask(A, requests);
    if it.size() == 5 {
        it.note("n0 gets a copy of that reply");
        let copies = it.copy(&replies);
        it.deliver(copies);
    }
    let requests = it.stand(A, &all)?;
    replace_leader(it, voters)?;
    it.note("the second requests of n0 arrive; n0 gets their replies, and the delayed first reply");
    replies.extend(it.ask(A, requests));
    let _ = it.count(A, replies).and_then(|()| it.commit(A, &all));
    Ok(())
}

/// A and C ask B in the same term. B lacks an entry, so it refuses the first append of C, and its log is no
/// reason to refuse A.
fn second_vote(it: &mut Cluster<'_, '_>, crashes: bool) -> Reached {
    it.elect(A, &[C])?;
    it.commit(A, &[C])?;
    let requests = it.stand(A, &[B, C])?.into_iter().filter(|held| held.to == B).collect();
    it.elect(C, &[B])?;
    if crashes {
        it.restart(B);
    } else {
        it.note("n1 gets the first message of its new leader");
        it.relay(&[C], &[B]);
    }
    if it.win(A, requests).is_ok() {
        let _ = it.commit(C, &[B]);
        let _ = it.commit(A, &[B]);
    }
    Ok(())
}

/// B has an entry of C, and must not let A replace it. Among five nodes, B learns the term from an append
/// alone.
fn old_leader(it: &mut Cluster<'_, '_>, voters: &[usize], copies: &[usize], last: &[usize]) -> Reached {
    begin(it)?;
    it.elect(C, voters)?;
    it.commit(C, copies)?;
    it.restart(B);
    let _ = it.commit(A, &[B]);
    let _ = it.elect(A, last);
    Ok(())
}

fn longer_log(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    it.propose(A, 5);
    replace_leader(it, &[B])?;
    let _ = it.elect(A, &[B]);
    Ok(())
}

fn shorter_log(it: &mut Cluster<'_, '_>, crashing: &[usize]) -> Reached {
    begin(it)?;
    it.commit(A, &[B])?;
    crashing.iter().for_each(|node| it.restart(*node));
    let _ = it.elect(C, if crashing.is_empty() { &[B] } else { crashing });
    Ok(())
}

/// A brings an entry of its first term to B in its second term, and C replaces it.
fn figure_8(it: &mut Cluster<'_, '_>, entries: u32) -> Reached {
    begin(it)?;
    // C stands first, so that the client of A may still wait when A leads again.
    let requests = it.stand(C, &[B])?;
    let last = it.propose(A, entries);
    let appends = it.take(&[A], &[B]).into_iter().take(1).collect();
    it.win(C, requests)?;
    it.propose(C, 1);
    it.note("n1 gets a delayed message of n0, and n0 gets the reply");
    it.deliver(appends);
    it.relay(&[B], &[A]);
    it.elect(A, &[B])?;
    // A no-op of the new term travels with the last entry or behind it, and would make the commit safe.
    if entries > 1 {
        it.connect_without(last, A, &[B], entries)?;
    } else {
        it.connect(A, &[B], entries);
    }
    if it.is_acknowledged(last) {
        // B may refuse to give up an entry as long as it remembers the commit.
        it.restart(B);
    }
    let _ = replace_leader(it, &[B]);
    Ok(())
}

/// B acknowledges entries that it loses later, and A has others in their places when it leads again.
fn old_acknowledgement(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    it.note("only n1 gets the next writes, and the network keeps copies of its replies");
    // These writes take little time, because a leader may resign when it hears from no majority.
    let mut old = Vec::new();
    for _ in 0..6 {
        it.propose(A, 1);
        it.relay(&[A], &[B]);
        let replies = it.take(&[B], &[A]);
        old.extend(it.copy(&replies));
        it.deliver(replies);
    }
    replace_leader(it, &[D, E])?;
    it.connect(C, &[A, B, D, E], 5);
    it.elect(A, &[B, D, E])?;
    it.propose(A, 1);
    it.note("n0 gets the copies of the replies that n1 sent in the first term");
    it.deliver(old);
    it.connect(A, &[D], 0);
    let _ = it.elect(E, &[B, C]);
    Ok(())
}

fn repeated_acknowledgement(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    it.propose(A, 1);
    it.note("all followers get that write, and their replies are delayed");
    it.relay(&[A], &[B, C, D, E]);
    let mut replies = it.take(&[B, C, D, E], &[A]);
    it.propose(A, 1);
    it.note("only n1 gets that write, and n0 gets all replies three times");
    it.relay(&[A], &[B]);
    replies.extend(it.take(&[B], &[A]));
    for replies in [it.copy(&replies), it.copy(&replies), replies] {
        it.deliver(replies);
    }
    let _ = it.elect(C, &[D, E]);
    Ok(())
}

/// A has entries beyond the end of its leader's log, so the length of its log says nothing about a new entry.
fn longer_follower(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    it.propose(A, 5);
    it.elect(C, &[B])?;
    it.relay(&[C], &[A]);
    it.note("n0 gets the first message of n2, and its reply is delayed");
    let value = it.propose(C, 1);
    it.connect_without(value, C, &[A], 0)?;
    let _ = it.elect(A, &[B]);
    Ok(())
}

/// B gets copies of old appends after a later write is committed, and must still have that write when it
/// leads.
fn late_append(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    let old = it.copies_for(B, |it| {
        it.commit(A, &[B, C])?;
        it.connect(A, &[B, C], 0);
        Ok(())
    })?;
    it.commit(A, &[B])?;
    it.note("n1 gets the copies");
    it.deliver(old);
    it.elect(B, &[C])
}

/// The first append of B follows a place at which A has an entry of another term.
fn other_prefix(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    it.propose(A, 5);
    replace_leader(it, &[B])?;
    it.elect(B, &[C])?;
    it.commit(B, &[A]).map(drop)
}

/// C stands first, so that the clients of A still wait when other entries are committed in the places of
/// theirs.
fn replaced_entries(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    let requests = it.stand(C, &[B])?;
    it.propose(A, 3);
    it.win(C, requests)?;
    it.commit(C, &[A, B])?;
    it.commit(C, &[A, B])?;
    it.read_at_leader();
    it.restart(A);
    it.elect(A, &[B])
}

/// A replaces a long tail by a shorter one. If the rest comes back, its log ends in the old term, and it
/// votes for B.
fn cut_tail(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    it.propose(A, 5);
    it.connect(A, &[B], 5);
    it.elect(C, &[D, E])?;
    it.commit(C, &[A, D])?;
    it.restart(A);
    let _ = it.elect(B, &[A, E]);
    Ok(())
}

/// A hears of a commit index that covers its own uncommitted entries, before it gets the entries that replace
/// them.
fn commit_index(it: &mut Cluster<'_, '_>, shared: u32) -> Reached {
    begin(it)?;
    it.propose(A, shared);
    it.connect(A, &[B, C], shared / 4);
    it.propose(A, 3);
    let value = replace_leader(it, &[B])?;
    if shared > 1 {
        // A node that has forgotten its commit index may have the leader go back to the start of the log.
        it.restart(A);
    }
    it.connect_without(value, C, &[A], shared / 4)
}

/// C replaces A and commits a write. A then gets reads, and old replies of its followers, which must not
/// confirm that it leads.
fn stale_leader(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    let mut old = it.copies_for(A, |it| {
        it.connect(A, &[B, C], 0);
        Ok(())
    })?;
    it.read(A);
    it.note("the followers get the next messages of n0, and their replies are delayed");
    it.relay(&[A], &[B, C]);
    old.extend(it.take(&[B, C], &[A]));
    replace_leader(it, &[B])?;
    // A timer may be late, so A is asked both before and after its overdue timers fire.
    it.without_points(|it| it.read(A));
    it.pass(TIMEOUT / 100, &[A]);
    it.read(A);
    it.note("n0 gets the copies and the delayed replies");
    it.deliver(old);
    it.read(A);
    it.connect(A, &[B], 0);
    Ok(())
}

/// C replaces A and commits a write, while B still follows A. Among three nodes, the replies of one follower
/// would be enough.
fn leader_of_a_minority(it: &mut Cluster<'_, '_>) -> Reached {
    first_term(it)?;
    replace_leader(it, &[D, E])?;
    it.connect(A, &[B], 0);
    it.read(A);
    it.connect(A, &[B], 0);
    Ok(())
}

/// B confirms A, in reply to a heartbeat or to the messages for a read, and is asked for its vote in the same
/// moment. C has stood before, so its election timeout does not protect a lease of A.
fn vote_during_lease(it: &mut Cluster<'_, '_>, renews_by_read: bool) -> Reached {
    let requests = it.without_points(|it| {
        first_term(it)?;
        let replies = it.copies_for(A, |it| {
            it.connect(A, &[B], 0);
            Ok(())
        })?;
        let requests = it.stand(C, &[B])?;
        // A leader with check-quorum would resign if it had heard nothing meanwhile.
        it.note("n0 gets the copies");
        it.deliver(replies);
        if renews_by_read {
            it.read(A);
        }
        it.hear_leader(A, B).map(|()| requests)
    })?;
    if it.win_early(C, B, &requests) {
        it.without_points(|it| {
            let _ = it.commit(C, &[B]);
            // The read must begin after the write has ended.
            it.pass(Duration::from_millis(1), &[A]);
            it.read(A);
        });
    }
    Ok(())
}

/// B has a committed write, and does not know that it is committed.
fn new_leader(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    let (_, value) = it.commit(A, &[B])?;
    it.elect(B, &[C])?;
    it.read(B);
    it.connect_without(value, B, &[C], 0)?;
    it.read(B);
    it.connect(B, &[C], 0);
    Ok(())
}

/// B passes a write on, and its copies reach A after a later write, and again after a crash.
fn late_request(it: &mut Cluster<'_, '_>) -> Reached {
    begin(it)?;
    let mut key = None;
    let old = it.copies_for(A, |it| it.write(B, None, A, &[B, C]).map(|(first, _)| key = Some(first)))?;
    it.write(B, key, A, &[B, C])?;
    for crashes in [false, true] {
        if crashes {
            it.restart(A);
            it.elect(A, &[B, C])?;
        }
        it.note("n0 gets the copies");
        let copies = it.copy(&old);
        it.deliver(copies);
        it.read_at_leader();
    }
    Ok(())
}

/// Two writes are in all logs but not committed, when their leader is replaced or their nodes lose patience.
fn open_requests(it: &mut Cluster<'_, '_>, is_replaced: bool) -> Reached {
    begin(it)?;
    it.propose(B, 1);
    let passed_on = it.take(&[B], &[A]);
    let copies = it.copy(&passed_on);
    it.deliver(passed_on);
    it.propose(A, 1);
    it.note("n1 forwards its write to n0, the followers get both writes, and their replies are lost");
    it.relay(&[A], &[B, C]);
    if !is_replaced {
        it.note("the timers of n0 and n1 run for a second");
        it.pass(TIMEOUT, &[A, B]);
        return it.elect(C, &[A, B]);
    }
    it.elect(C, &[A, B])?;
    it.note("n0 gets a copy of the write that n1 forwarded, and n1 gets the reply");
    it.deliver(copies);
    it.relay(&[A], &[B]);
    // A sticky leader has ignored the election.
    it.note("n0 gets the first message of n2");
    it.relay(&[C], &[A]);
    Ok(())
}
