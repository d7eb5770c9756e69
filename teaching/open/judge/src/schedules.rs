//! A scripted fault schedule for each classic bug of Raft. None depends on the grader's seed.
//!
//! A schedule leads the nodes to the point where a rule of the paper matters, and ends early if they do not follow. Then every node is
//! asked for all keys.
//!
//! The paper is Ongaro and Ousterhout (2014), and the nodes A to E are n0 to n4. Nothing arrives unless one of these moves delivers it:
//!
//! * `elect(node, voters)` runs an election. Its stages are `stand` (returns the vote requests), `ask` (delivers them, and returns the
//!   replies) and `count` (delivers those). `win` does the last two.
//! * `propose(node, n)` submits n writes and replicates none. `commit(leader, peers)` replicates one until it is acknowledged.
//! * `connect(leader, peers, backlog)` lets nodes talk, but loses the messages with the value `withheld`.
//! * `relay(from, to)` delivers the pending messages of these links, and `take` removes them for later.
//!
//! Error 11 is Maelstrom's `temporarily-unavailable`, which promises that a request had no effect.
use std::path::Path;

use synod_lab_maelstrom::{CheckedRun, Scripted, Verdict};

use crate::{
    cluster::{Cluster, Profile, RECOVERY_SECONDS, TIMEOUT},
    late_timers,
    store::Store,
    trial::{Result, Trial, files_in},
};

/// The rule that a schedule tests, its number of nodes, and its moves.
pub(crate) type Schedule = (&'static str, usize, fn(&mut Cluster<'_, '_>) -> Option<()>);

const A: usize = 0;
const B: usize = 1;
const C: usize = 2;
const D: usize = 3;
const E: usize = 4;

/// This many entries are more than most programs put into one message. Some bugs show only when a log travels in pieces.
const MANY: u32 = 260;

const OLD_VOTE: &str = "a vote counts only in the term for which it was given";
const OLD_LEADER: &str = "a node refuses the leader of an earlier term, even after a crash";
const FIGURE_8: &str =
    "a leader does not commit an entry of an earlier term by counting its copies (figure 8)";
const COMMIT_INDEX: &str = "a follower commits only entries that it knows to match the leader's";

const UNTESTED: &str = "the schedules cannot test these nodes, because the judge cannot elect their leader and replace it.
Give a leader's messages other types than a candidate's, and reply to another node in the step that gets its message.
The judge takes the first message of a node for a request for votes, so a greeting may mislead it too.";

pub(crate) const ELECTIONS: &[Schedule] = &[
    ("a candidate needs granted votes from a majority of different nodes", 5, repeated_vote),
    (OLD_VOTE, 3, |it| old_vote(it, &[B])),
    (OLD_VOTE, 5, |it| old_vote(it, &[B, E])),
    ("a node votes once in a term, even after it has heard from the leader", 3, |it| second_vote(it, false)),
    ("a node votes once in a term, even after a crash", 3, |it| second_vote(it, true)),
    (OLD_LEADER, 3, |it| old_leader(it, &[B], &[B], &[B])),
    (OLD_LEADER, 5, |it| old_leader(it, &[D, E], &[B, D], &[B, E])),
    ("a longer log with an earlier last term gets no vote", 3, longer_log),
    ("a shorter log with the same last term gets no vote", 3, |it| shorter_log(it, &[])),
    ("an entry that counted for a commit survives a crash", 3, |it| shorter_log(it, &[A, B])),
];

pub(crate) const COMMITS: &[Schedule] = &[
    (FIGURE_8, 3, |it| figure_8(it, 1)),
    ("an acknowledgement counts only in the term in which it was sent", 5, old_acknowledgement),
    ("an acknowledgement counts once, and only for the entries that it answers", 5, repeated_acknowledgement),
    ("a follower acknowledges only entries that it knows to match the leader's", 3, longer_follower),
    ("a late append removes no entries", 3, late_append),
    ("a follower checks the term of the entry before the new ones", 3, other_prefix),
    ("a replaced entry is gone, for its client and after a crash", 3, replaced_entries),
    ("entries that were cut off do not come back after a crash", 5, cut_tail),
    (COMMIT_INDEX, 3, |it| commit_index(it, 1)),
    (COMMIT_INDEX, 3, |it| commit_index(it, MANY)),
    (FIGURE_8, 3, |it| figure_8(it, MANY)),
];

pub(crate) const REQUESTS: &[Schedule] = &[
    ("a leader answers a read only if a majority has followed it since the read arrived", 3, stale_leader),
    ("a new leader answers a read only when it knows what is committed", 3, new_leader),
    ("a request takes effect once, however late a copy of it arrives", 3, late_request),
    ("a change of leader is no reason for error 11, because the request may still take effect", 3, |it| {
        open_requests(it, true)
    }),
    ("a timeout is no reason for error 11, because the request may still take effect", 3, |it| {
        open_requests(it, false)
    }),
];

/// Plays the schedules. If the lab's nodes form groups of three, `nodes` is the number of all, and only the first group is up.
pub(crate) fn play(trial: &Trial, schedules: &[Schedule], nodes: Option<usize>) -> Result {
    // A secret seed would only repeat the same runs.
    if trial.first_seed != 0 {
        return Ok(());
    }
    // The moves return whether the nodes still serve in the end.
    let run = |size,
               profile: &Profile,
               folder: Option<&Path>,
               moves: &mut dyn FnMut(&mut Cluster<'_, '_>) -> bool| {
        // The test generates no load of its own (0 seconds at the rate 0), because the moves make all requests.
        let mut test = trial.test(Store::with(1, 0), nodes.unwrap_or(size), 0, 0.0, 0);
        let mut serves = true;
        test.clients = test.nodes.len() * (MANY as usize + 20);
        let script = &mut |run: &mut Scripted<'_>| serves = moves(&mut Cluster::new(run, profile, size));
        let mut result =
            test.play_script(&late_timers::start, size, folder, script).map_err(|it| it.to_string())?;
        // The notes are about late replies, which every schedule causes.
        result.findings.notes.clear();
        let why = match result.verdict == Verdict::Invalid || result.run.broken.is_some() {
            true => Some(result.explain(&test)),
            false => (!serves).then(|| {
                let question = "Has one of them committed an entry that their leader lacks?";
                format!("✗ none of these nodes serves a read within {RECOVERY_SECONDS} s. {question}\n")
            }),
        };
        Ok::<_, String>(why.map(|why| list_moves(&result) + &why))
    };
    // A first run without faults learns the program's message types and its election timeout.
    let mut profile = None;
    let mut follows = false;
    let broken = run(3, &Profile::default(), None, &mut |cluster| {
        profile = cluster.learn();
        true
    })?;
    let profile = profile.ok_or_else(|| broken.unwrap_or_else(|| UNTESTED.into()))?;
    // Nodes that do not follow the two simplest moves would end every schedule early, and pass it untested.
    let broken = run(3, &profile, None, &mut |cluster| {
        follows = begin(cluster).and_then(|()| replace_leader(cluster, &[B])).is_some();
        true
    })?;
    if !follows {
        return Err(broken.unwrap_or_else(|| UNTESTED.into()));
    }
    for (rule, size, schedule) in schedules.iter().filter(|(_, size, _)| nodes.is_none() || *size == 3) {
        let moves = &mut |cluster: &mut Cluster<'_, '_>| {
            schedule(cluster);
            cluster.read_everywhere()
        };
        let Some(mut feedback) = run(*size, &profile, None, moves)? else { continue };
        if let Some(folder) = &trial.folder {
            feedback = run(*size, &profile, Some(folder), moves)?.unwrap_or(feedback) + &files_in(folder);
        }
        let caveat = "(Another bug can fail a schedule too, so follow its steps.)";
        return Err(format!(
            "the nodes fail the schedule for this rule: {rule}\n{caveat}\n{}",
            feedback.trim_end()
        ));
    }
    Ok(())
}

/// Lists the moves up to the last call that shows the violation.
fn list_moves(result: &CheckedRun) -> String {
    let calls = result.findings.violations.iter().flat_map(|finding| &finding.calls);
    let end = calls.map(|call| result.run.calls[*call].ended).max().unwrap_or(result.run.length);
    let moves = result.run.faults.iter().filter(|(at, _)| *at <= end);
    moves.map(|(at, what)| format!("  {:7.3} s  {what}\n", at.as_secs_f64())).collect()
}

/// Makes A the leader, with one write that all nodes know to be committed.
fn begin(it: &mut Cluster<'_, '_>) -> Option<()> {
    let all = it.others(A);
    it.elect(A, &all)?;
    it.commit(A, &all)?;
    it.connect(A, &all, 0);
    Some(())
}

/// Elects C behind the back of A, and commits a write there. Returns its value.
fn replace_leader(it: &mut Cluster<'_, '_>, voters: &[usize]) -> Option<u64> {
    it.elect(C, voters)?;
    it.commit(C, voters).map(|(_, value)| value)
}

/// Among five nodes, A gets the vote of B several times, while D and E elect C. A must not lead.
fn repeated_vote(it: &mut Cluster<'_, '_>) -> Option<()> {
    let requests = it.stand(A, &[B, D, E]);
    replace_leader(it, &[D, E])?;
    it.note("the requests of n0 arrive twice, and so does each reply");
    let mut twice = it.copy(&requests);
    twice.extend(requests);
    let mut replies = it.ask(A, twice);
    replies.extend(it.copy(&replies));
    it.count(A, replies)?;
    it.commit(A, &[B, D, E]).map(drop)
}

/// A has a vote of B from one term, and needs one more in the next term, which C wins.
fn old_vote(it: &mut Cluster<'_, '_>, voters: &[usize]) -> Option<()> {
    let all: Vec<usize> = it.others(A).into_iter().filter(|node| *node != C).collect();
    let mut requests = it.stand(A, &all);
    requests.retain(|held| held.to == B);
    it.note("n1 gets its request, and its reply is delayed");
    let mut replies = it.ask(A, requests);
    if it.size == 5 {
        it.note("n0 gets a copy of that reply");
        let copies = it.copy(&replies);
        it.deliver(copies);
    }
    let requests = it.stand(A, &all);
    replace_leader(it, voters)?;
    it.note("the second requests of n0 arrive, and n0 gets the replies, and the delayed reply to its first request");
    replies.extend(it.ask(A, requests));
    it.count(A, replies)?;
    it.commit(A, &all).map(drop)
}

/// A and C ask B in the same term. B lacks an entry, so it refuses the first append of C, and its log is no reason to refuse A.
fn second_vote(it: &mut Cluster<'_, '_>, crashes: bool) -> Option<()> {
    it.elect(A, &[C])?;
    it.commit(A, &[C])?;
    let requests = it.stand(A, &[B, C]).into_iter().filter(|held| held.to == B).collect();
    it.elect(C, &[B])?;
    if crashes {
        it.restart(B);
    } else {
        it.note("n1 gets the first message of its new leader");
        it.relay(&[C], &[B]);
    }
    it.forget_leader(&[B]);
    it.win(A, requests)?;
    it.commit(C, &[B]);
    it.commit(A, &[B]).map(drop)
}

/// B has an entry of C, and must not let A replace it. Among five nodes, B learns the term from an append alone.
fn old_leader(it: &mut Cluster<'_, '_>, voters: &[usize], copies: &[usize], last: &[usize]) -> Option<()> {
    begin(it)?;
    it.elect(C, voters)?;
    it.commit(C, copies)?;
    it.restart(B);
    it.commit(A, &[B]);
    it.elect(A, last)
}

fn longer_log(it: &mut Cluster<'_, '_>) -> Option<()> {
    begin(it)?;
    it.propose(A, 5);
    replace_leader(it, &[B])?;
    it.elect(A, &[B])
}

fn shorter_log(it: &mut Cluster<'_, '_>, crashing: &[usize]) -> Option<()> {
    begin(it)?;
    it.commit(A, &[B])?;
    crashing.iter().for_each(|node| it.restart(*node));
    it.elect(C, if crashing.is_empty() { &[B] } else { crashing })
}

/// A brings an entry of its first term to B in its second term, and C replaces it.
fn figure_8(it: &mut Cluster<'_, '_>, entries: u32) -> Option<()> {
    begin(it)?;
    // C stands first, so that the client of A may still wait when A leads again.
    let requests = it.stand(C, &[B]);
    let last = it.propose(A, entries);
    let appends = it.take(&[A], &[B]).into_iter().take(1).collect();
    it.win(C, requests)?;
    it.propose(C, 1);
    it.note("n1 gets a delayed message of n0, and n0 gets the reply");
    it.deliver(appends);
    it.relay(&[B], &[A]);
    it.elect(A, &[B])?;
    // A no-op of the new term travels with the last entry or behind it, and would make the commit safe.
    it.withheld = (entries > 1).then_some(last);
    it.connect(A, &[B], entries);
    it.withheld = None;
    if it.is_acknowledged(last) {
        // B may refuse to give up an entry as long as it remembers the commit.
        it.restart(B);
    }
    replace_leader(it, &[B]).map(drop)
}

/// B acknowledges entries that it loses later, and A has others in their places when it leads again.
fn old_acknowledgement(it: &mut Cluster<'_, '_>) -> Option<()> {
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
    it.note("n0 gets the copies of what n1 sent in the first term");
    it.deliver(old);
    it.connect(A, &[D], 0);
    it.elect(E, &[B, C])
}

fn repeated_acknowledgement(it: &mut Cluster<'_, '_>) -> Option<()> {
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
    it.elect(C, &[D, E])
}

/// A has entries beyond the end of its leader's log, so the length of its log says nothing about a new entry.
fn longer_follower(it: &mut Cluster<'_, '_>) -> Option<()> {
    begin(it)?;
    it.propose(A, 5);
    it.elect(C, &[B])?;
    it.relay(&[C], &[A]);
    it.note("n0 gets the first message of n2, and its reply is delayed");
    it.withheld = Some(it.propose(C, 1));
    it.connect(C, &[A], 0);
    it.elect(A, &[B])
}

/// B gets copies of old appends after a later write is committed, and must still have that write when it leads.
fn late_append(it: &mut Cluster<'_, '_>) -> Option<()> {
    begin(it)?;
    let old = it.copies_for(B, |it| {
        it.commit(A, &[B, C]);
        it.connect(A, &[B, C], 0);
    });
    it.commit(A, &[B])?;
    it.note("n1 gets the copies");
    it.deliver(old);
    it.elect(B, &[C])
}

/// The first append of B follows a place at which A has an entry of another term.
fn other_prefix(it: &mut Cluster<'_, '_>) -> Option<()> {
    begin(it)?;
    it.propose(A, 5);
    replace_leader(it, &[B])?;
    it.elect(B, &[C])?;
    it.commit(B, &[A]).map(drop)
}

/// C stands first, so that the clients of A still wait when other entries are committed in the places of theirs.
fn replaced_entries(it: &mut Cluster<'_, '_>) -> Option<()> {
    begin(it)?;
    let requests = it.stand(C, &[B]);
    it.propose(A, 3);
    it.win(C, requests)?;
    it.commit(C, &[A, B])?;
    it.commit(C, &[A, B])?;
    it.read_at_leader();
    it.restart(A);
    it.elect(A, &[B])
}

/// A replaces a long tail by a shorter one. If the rest comes back, its log ends in the old term, and it votes for B.
fn cut_tail(it: &mut Cluster<'_, '_>) -> Option<()> {
    begin(it)?;
    it.propose(A, 5);
    it.connect(A, &[B], 5);
    it.elect(C, &[D, E])?;
    it.commit(C, &[A, D])?;
    it.restart(A);
    it.elect(B, &[A, E])
}

/// A hears of a commit index that covers its own uncommitted entries, before it gets the entries that replace them.
fn commit_index(it: &mut Cluster<'_, '_>, shared: u32) -> Option<()> {
    begin(it)?;
    it.propose(A, shared);
    it.connect(A, &[B, C], shared / 4);
    it.propose(A, 3);
    let value = replace_leader(it, &[B])?;
    if shared > 1 {
        // A node that has forgotten its commit index may have the leader go back to the start of the log.
        it.restart(A);
    }
    it.withheld = Some(value);
    it.connect(C, &[A], shared / 4);
    Some(())
}

/// C replaces A and commits a write. A then gets reads, and old replies of its followers, which must not confirm that it leads.
fn stale_leader(it: &mut Cluster<'_, '_>) -> Option<()> {
    begin(it)?;
    let mut old = it.copies_for(A, |it| it.connect(A, &[B, C], 0));
    it.read(A);
    it.note("the followers get what n0 sends now, and their replies are delayed");
    it.relay(&[A], &[B, C]);
    old.extend(it.take(&[B, C], &[A]));
    replace_leader(it, &[B])?;
    // The overdue timers fire first, as after a pause, so a lease that a timer ends is treated like one that reads the clock.
    it.pass(TIMEOUT / 100, &[A]);
    it.read(A);
    it.note("n0 gets the copies and the delayed replies");
    it.deliver(old);
    it.read(A);
    it.connect(A, &[B], 0);
    Some(())
}

/// B has a committed write, and does not know that it is committed.
fn new_leader(it: &mut Cluster<'_, '_>) -> Option<()> {
    begin(it)?;
    let (_, value) = it.commit(A, &[B])?;
    it.elect(B, &[C])?;
    it.read(B);
    it.withheld = Some(value);
    it.connect(B, &[C], 0);
    it.withheld = None;
    it.read(B);
    it.connect(B, &[C], 0);
    Some(())
}

/// B passes a write on, and its copies reach A after a later write, and again after a crash.
fn late_request(it: &mut Cluster<'_, '_>) -> Option<()> {
    begin(it)?;
    let mut first = None;
    let old = it.copies_for(A, |it| first = it.write(B, None, A, &[B, C]));
    it.write(B, Some(first?.0), A, &[B, C])?;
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
    Some(())
}

/// Two writes are in all logs but not committed, when their leader is replaced or their nodes lose patience.
fn open_requests(it: &mut Cluster<'_, '_>, is_replaced: bool) -> Option<()> {
    begin(it)?;
    it.propose(B, 1);
    let passed_on = it.take(&[B], &[A]);
    let copies = it.copy(&passed_on);
    it.deliver(passed_on);
    it.propose(A, 1);
    it.note("n0 gets what n1 passes on, the followers get both writes, and their replies are lost");
    it.relay(&[A], &[B, C]);
    if !is_replaced {
        it.note("the timers of n0 and n1 run for a second");
        it.pass(TIMEOUT, &[A, B]);
        return it.elect(C, &[A, B]);
    }
    it.elect(C, &[A, B])?;
    it.note("n0 gets a copy of what n1 passed on, and n1 gets the reply");
    it.deliver(copies);
    it.relay(&[A], &[B]);
    Some(())
}
