//! The parts of the lab `two-phase-commit`.
//!
//! In the scripts, n2 coordinates the transaction of c1, whose participants are n1 and n3. n3 coordinates
//! that of c2.
//!
//! Each public function checks one graded part of the student's code.
use std::{fmt::Display, marker::PhantomData, time::Duration};

use synod_atomic_commit::{
    CommitEvent, Config, Decision, Key, MicroOp, Past, Protocol, Response, Run, Transaction, TxnId, Watch,
    two_phase::{Record, Timer, TwoPhase},
};
use synod_model_check::{Budget, Scope};
use synod_teaching_judge::{Done, Script, Trial, Verdict, counted, explore_up_to_limit, library::*, script};

// `borrows` in lab.toml brings these four files.
#[rustfmt::skip]
#[allow(dead_code, reason = "the grader needs only the usual requests")]
mod clients;
#[rustfmt::skip]
mod captions;
#[rustfmt::skip]
mod roles;
#[rustfmt::skip]
mod state_view;
mod states;

type Cluster<'a> = Script<'a, TwoPhase>;

/// The first transaction of c1.
const TXN: TxnId = TxnId { client: ClientId(1), number: 1, run: Run::in_life(1) };

pub fn a_participant_votes(_: &Trial) -> Verdict {
    begun(|cluster| {
        cluster.deliver(2, 1, "Prepare")?;
        cluster
            .expect(has_sent(cluster, 1, 2, "VoteYes"), "no key is locked at n1, so n1 should vote yes")?;
        cluster.expect(is_in_doubt(cluster, 1), "n1 should record its yes vote")?;
        cluster.call(2, 3, appends(&[0], 20))?;
        cluster.deliver(3, 1, "Prepare")?;
        cluster.expect(
            has_sent(cluster, 1, 3, "VoteNo"),
            "c1.1 needs the lock on k0 until it is decided, so n1 should vote no on c2.1",
        )?;
        let past = cluster.node(1).branches().past(TxnId { client: ClientId(2), ..TXN });
        cluster.expect(past != Past::Never, "n1 should record its no vote")
    })
}

pub fn all_yes_commits(_: &Trial) -> Verdict {
    begun(|cluster| {
        cluster.deliver(2, 1, "Prepare")?;
        cluster.deliver_a_copy(1, 2, "VoteYes")?;
        cluster.settle_among(&[1, 2])?;
        cluster.expect(cluster.answer(1).is_none(), "n3 has not voted, so n2 should not decide yet")?;
        cluster.settle()?;
        let is_told = matches!(cluster.answer(1), Some(Response::Committed { .. }));
        cluster.expect(is_told, "n1 and n3 have voted yes, so n2 should commit and answer c1")?;
        cluster.expect(
            cluster.node(2).voting.is_empty(),
            "c1.1 is decided, so n2 should remove it from `voting`",
        )?;
        has_learned(cluster, 1, 2, Decision::Commit)?;
        has_learned(cluster, 3, 2, Decision::Commit)
    })
}

pub fn a_no_or_silence_aborts(_: &Trial) -> Verdict {
    begun(|cluster| {
        cluster.call(2, 3, appends(&[0], 20))?;
        cluster.deliver(3, 1, "Prepare")?;
        cluster.settle_among(&[2, 3])?;
        cluster.deliver_a_copy(2, 1, "Prepare")?;
        cluster.deliver(1, 2, "VoteNo")?;
        is_told_of_the_abort(cluster)?;
        // The transaction of c2 ends and frees its lock, and only then the copy of the `Prepare` arrives.
        cluster.settle_if(|from, to| (from, to) != (2, 1))?;
        learns_of_the_abort(cluster, 3)?;
        cluster.deliver(2, 1, "Prepare")?;
        cluster.expect(!is_in_doubt(cluster, 1), "n1 has voted no on c1.1, so it must not vote yes now")
    })?;
    begun(|cluster| {
        cluster.lose_all(2, 3, "Prepare")?;
        cluster.deliver_a_copy(2, 1, "Prepare")?;
        cluster.deliver(2, 1, "Prepare")?;
        cluster.expect(
            !has_sent(cluster, 1, 2, "VoteNo"),
            "n1 has voted yes on c1.1, so it must not vote no now",
        )?;
        cluster.settle()?;
        cluster.fire(2, Timer::Votes(TXN))?;
        is_told_of_the_abort(cluster)?;
        cluster.settle()?;
        learns_of_the_abort(cluster, 1)
    })?;
    // n1 also refuses the next transaction of c1, and then knows only `Past::Forgotten` of the first.
    begun(|cluster| {
        cluster.call(2, 3, appends(&[0], 20))?;
        cluster.deliver(3, 1, "Prepare")?;
        cluster.deliver_a_copy(2, 1, "Prepare")?;
        cluster.deliver(1, 2, "VoteNo")?;
        is_told_of_the_abort(cluster)?;
        cluster.call(1, 2, appends(&[0], 30))?;
        cluster.deliver_newest(2, 1, "Prepare")?;
        cluster.settle_among(&[1, 3])?;

        cluster.deliver(2, 1, "Prepare")?;
        let claim =
            "n1 has voted no on c1.1, so it must not vote yes now, when `past` gives `Past::Forgotten`";
        cluster.expect(!is_in_doubt(cluster, 1), claim)
    })
}

pub fn what_was_said_survives_a_crash(_: &Trial) -> Verdict {
    votes_and_acks_survive()?;
    decisions_survive()?;
    // This part comes before those about `Inquire`, so their functions may still be `todo!`.
    match a_no_after_an_inquire_survives() {
        Err(feedback) if feedback.text.contains("not yet implemented") => Ok(()),
        verdict => verdict,
    }
}

fn votes_and_acks_survive() -> Verdict {
    begun(|cluster| {
        vote(cluster, 1)?;
        crash(cluster, 1)?;
        cluster
            .expect(is_in_doubt(cluster, 1), "n2 received the yes vote of n1, but n1 lost it in a crash")?;
        vote(cluster, 3)?;
        cluster.deliver(2, 1, "Commit")?;
        cluster.deliver(1, 2, "Ack")?;
        crash(cluster, 1)?;
        cluster.expect(
            !is_in_doubt(cluster, 1),
            "n2 received the `Ack` of n1, but n1 lost the commit in a crash",
        )
    })?;
    begun(|cluster| {
        vote_no(cluster)?;
        crash(cluster, 1)?;
        let remembers = cluster.node(1).branches().past(TXN) != Past::Never;
        cluster.expect(remembers, "n2 received the no vote of n1, but n1 lost it in a crash")
    })
}

/// Lets only one output of the coordinator arrive before it crashes, because a later output would make a late
/// record durable.
fn decisions_survive() -> Verdict {
    let remembers = |cluster: &Cluster<'_>| cluster.node(2).persistent.committed.contains_key(&TXN);
    for participant in [1, 3] {
        begun(|cluster| {
            cluster.hold_answers();
            vote(cluster, 1)?;
            vote(cluster, 3)?;
            cluster.deliver(2, participant, "Commit")?;
            crash(cluster, 2)?;
            let claim =
                format!("n{participant} received the `Commit` of n2, but n2 lost its decision in a crash");
            cluster.expect(remembers(cluster), &claim)
        })?;
    }
    begun(|cluster| {
        vote(cluster, 1)?;
        vote(cluster, 3)?;
        let (is_told, decided) = (cluster.answer(1).is_some(), cluster.effects(2));
        crash(cluster, 2)?;
        let claim = "c1 received the answer `committed`, but n2 lost its decision in a crash";
        cluster.expect(remembers(cluster) || !is_told, claim)?;
        // A second answer after the record would have made the record durable.
        let is_in_order = writes_before_it_answers(&decided, |it| matches!(it, Record::Committed { .. }));
        cluster.expect(is_in_order, "n2 must write `Committed` before it answers c1")
    })?;

    for times_out in [true, false] {
        begun(|cluster| {
            if times_out {
                cluster.fire(2, Timer::Votes(TXN))?;
            } else {
                vote_no(cluster)?;
            }
            is_told_of_the_abort(cluster)?;
            let is_in_order =
                writes_before_it_answers(&cluster.effects(2), |it| matches!(it, Record::Aborted { .. }));
            let claim = "n2 must write `Aborted` before it answers c1. Otherwise a late copy of the call can \
                         commit after a crash";
            cluster.expect(is_in_order, claim)
        })?;
    }
    Ok(())
}

/// Says whether such a record precedes the first answer to a client, if these effects have an answer.
fn writes_before_it_answers(effects: &[Effect<TwoPhase>], is_needed: fn(&Record) -> bool) -> bool {
    let Some(answer) = effects.iter().position(|it| matches!(it, Effect::Reply(..))) else { return true };
    effects[..answer].iter().any(|it| matches!(it, Effect::Persist(record) if is_needed(record)))
}

/// n3 is asked before the `Prepare` reaches it. Other parts check that n1 asks and that n3 answers.
fn a_no_after_an_inquire_survives() -> Verdict {
    for (receiver, kind) in [(1, "Abort"), (2, "VoteNo")] {
        begun(|cluster| {
            vote(cluster, 1)?;
            // A timer that is not set costs another part.
            if cluster.fire(1, Timer::Doubt(TXN)).is_err() {
                return Ok(());
            }
            cluster.deliver_any(1, 3, "Inquire")?;
            if !has_sent(cluster, 3, receiver, kind) {
                return Ok(());
            }

            cluster.deliver(3, receiver, kind)?;
            crash(cluster, 3)?;
            let claim = format!(
                "n{receiver} received the `{kind}` of n3, but after a crash n3 has no record of its no vote"
            );
            cluster.expect(cluster.node(3).branches().past(TXN) != Past::Never, &claim)
        })?;
    }
    Ok(())
}

pub fn the_coordinator_is_asked(_: &Trial) -> Verdict {
    // The coordinator crashes before it decides.
    begun(|cluster| {
        vote(cluster, 1)?;
        cluster.restart(2)?;
        cluster.fire(1, Timer::Doubt(TXN))?;
        cluster.lose_all(1, 2, "Inquire")?;
        ask(cluster, 1, 2)?;
        has_learned(cluster, 1, 2, Decision::Abort)
    })?;
    // A participant asks too early. The coordinator may wait for the other vote, or abort.
    begun(|cluster| {
        vote(cluster, 1)?;
        ask(cluster, 1, 2)?;
        vote(cluster, 3)?;
        cluster.settle_among(&[1, 2])?;
        cluster.settle_among(&[2, 3])?;
        let is_aborted = matches!(cluster.answer(1), Some(Response::Aborted { .. }));
        has_learned(cluster, 1, 2, if is_aborted { Decision::Abort } else { Decision::Commit })
    })?;
    // A participant misses the decision.
    begun(|cluster| {
        vote(cluster, 1)?;
        vote(cluster, 3)?;
        cluster.lose_all(2, 1, "Commit")?;
        cluster.settle_among(&[2, 3])?;
        ask(cluster, 1, 2)?;
        has_learned(cluster, 1, 2, Decision::Commit)
    })?;
    begun(|cluster| {
        vote(cluster, 1)?;
        vote(cluster, 3)?;
        cluster.lose_all(2, 3, "Commit")?;
        cluster.deliver_all(2, 1, "Commit")?;
        cluster.lose_all(1, 2, "Ack")?;
        cluster.fire(2, Timer::Resend(TXN))?;
        for participant in [1, 3] {
            let claim = format!(
                "n2 has no `Ack` of n{participant}, so it should send `Commit` to n{participant} again"
            );
            cluster.expect(has_sent(cluster, 2, participant, "Commit"), &claim)?;
            cluster.deliver_all(2, participant, "Commit")?;
            let claim =
                format!("n{participant} should answer each `Commit` with an `Ack`, even a repeated one");
            cluster.expect(has_sent(cluster, participant, 2, "Ack"), &claim)?;
        }
        cluster.settle()?;
        has_learned(cluster, 3, 2, Decision::Commit)?;
        let waits = cluster.node(2).unacknowledged.values().any(|waiting| !waiting.is_empty());
        let claim = "n2 has received the `Ack` of both participants, so it should remove both from \
                     `unacknowledged`. Otherwise it sends `Commit` forever";
        cluster.expect(!waits, claim)
    })?;
    // The coordinator is also the only participant, and crashes before it decides.
    script::<Lab>(3, Lab::config(3), |cluster| {
        cluster.call(1, 2, appends(&[1], 10))?;
        cluster.deliver(2, 2, "Prepare")?;
        cluster.lose_all(2, 2, "VoteYes")?;
        cluster.restart(2)?;
        // A solution may also look up the decision without a message, so only the outcome counts.
        for _ in 0..3 {
            if is_in_doubt(cluster, 2) {
                cluster.fire(2, Timer::Doubt(TXN))?;
                cluster.settle()?;
            }
        }
        let claim = "n2 should ask the coordinator, which is n2 itself, and learn that c1.1 is aborted";
        cluster.expect(!is_in_doubt(cluster, 2), claim)
    })
}

pub fn participants_help_each_other(_: &Trial) -> Verdict {
    // Both participants are in doubt, until the `Commit` that was in flight reaches one of them.
    begun(|cluster| {
        vote(cluster, 1)?;
        vote(cluster, 3)?;
        cluster.crash(2, 0)?;
        cluster.fire(3, Timer::Doubt(TXN))?;
        cluster.settle_among(&[1, 3])?;
        let both_wait = is_in_doubt(cluster, 1) && is_in_doubt(cluster, 3);
        cluster.expect(both_wait, "neither n1 nor n3 can know the decision, so both must wait")?;
        cluster.deliver(2, 1, "Commit")?;
        has_learned(cluster, 1, 2, Decision::Commit)?;
        ask(cluster, 3, 1)?;
        has_learned(cluster, 3, 1, Decision::Commit)
    })?;
    // n3 is asked before the `Prepare` reaches it. The part about crashes checks when it writes its record.
    begun(|cluster| {
        vote(cluster, 1)?;
        cluster.crash(2, 0)?;
        ask(cluster, 1, 3)?;
        has_learned(cluster, 1, 3, Decision::Abort)?;
        cluster.restart(3)?;
        cluster.deliver(2, 3, "Prepare")?;
        cluster.expect(!is_in_doubt(cluster, 3), "n3 has told n1 to abort, so it must not vote yes now")
    })?;
    // n3 misses the commit, and asks only after n1 has finished the next transaction of c1.
    begun(|cluster| {
        vote(cluster, 1)?;
        vote(cluster, 3)?;
        cluster.settle_among(&[1, 2])?;
        cluster.call(1, 2, appends(&[0], 20))?;
        cluster.settle_among(&[1, 2])?;
        cluster.lose_all(2, 3, "Commit")?;
        cluster.crash(2, 0)?;

        cluster.fire(3, Timer::Doubt(TXN))?;
        cluster.deliver_any(3, 1, "Inquire")?;
        let has_forgotten = cluster.node(1).branches().past(TXN) == Past::Forgotten;
        let has_answered = has_sent(cluster, 1, 3, "Commit") || has_sent(cluster, 1, 3, "Abort");
        let claim = "n1 does not know the decision on c1.1 (`Past::Forgotten`), so it must send no decision";
        cluster.expect(!(has_forgotten && has_answered), claim)
    })
}

pub fn generated_states_follow_the_rules(_: &Trial) -> Verdict {
    states::RECORDED.rules()
}

pub fn generated_states_match_in_detail(_: &Trial) -> Verdict {
    states::RECORDED.details()
}

pub fn it_holds_in_every_order(_: &Trial) -> Verdict {
    makes_progress()?;
    let budget = Budget { requests: 1, crashes: 1, timers: 1, ..Budget::default() };
    let scripts = vec![vec![appends(&[0, 1], 10)]];
    explore_up_to_limit::<Lab>(Scope {
        scripts,
        ..Scope::new("one transaction", "", 2, Lab::config(2), budget)
    })
}

pub fn it_survives_faults(trial: &Trial) -> Verdict {
    makes_progress()?;
    trial.sweep::<Lab>(60).run()
}

/// Code that does nothing breaks no invariant, so the parts that search for a violation first ask for this.
fn makes_progress() -> Verdict {
    begun(|cluster| {
        let has_committed =
            |cluster: &Cluster<'_>| matches!(cluster.answer(1), Some(Response::Committed { .. }));
        cluster.run_until(has_committed, "nothing fails in this run, so c1.1 should commit")
    })
}

/// Scripts three nodes, of which n2 has just sent its `Prepare` messages for [`TXN`].
fn begun(direct: impl FnOnce(&mut Cluster<'_>) -> Done) -> Verdict {
    script::<Lab>(3, Lab::config(3), |cluster| {
        cluster.call(1, 2, appends(&[0, 2], 10))?;
        direct(cluster)
    })
}

/// Appends another value to each of these keys. n1 holds k0, n2 holds k1, and n3 holds k2.
fn appends(keys: &[u64], first: i64) -> Transaction {
    Transaction(
        keys.iter().zip(first..).map(|(key, value)| MicroOp::Append { key: Key(*key), value }).collect(),
    )
}

fn vote(cluster: &mut Cluster<'_>, participant: u32) -> Done {
    cluster.deliver(2, participant, "Prepare")?;
    cluster.deliver(participant, 2, "VoteYes")
}

/// Lets c2 lock k0 at n1 first, and delivers the no vote of n1 on [`TXN`].
fn vote_no(cluster: &mut Cluster<'_>) -> Done {
    cluster.call(2, 3, appends(&[0], 20))?;
    cluster.deliver(3, 1, "Prepare")?;
    cluster.deliver(2, 1, "Prepare")?;
    cluster.deliver(1, 2, "VoteNo")
}

/// Lets a participant in doubt time out, and delivers all messages between it and the node `asked`.
fn ask(cluster: &mut Cluster<'_>, participant: u32, asked: u32) -> Done {
    cluster.fire(participant, Timer::Doubt(TXN))?;
    let claim = format!("n{participant} is in doubt, so it should send `Inquire` to n{asked}");
    cluster.expect(has_sent(cluster, participant, asked, "Inquire"), &claim)?;
    cluster.settle_among(&[participant, asked])
}

/// Crashes and restarts a node. It loses every record that no delivered message has waited for.
fn crash(cluster: &mut Cluster<'_>, node: u32) -> Done {
    cluster.crash(node, 9)?;
    cluster.boot(node)
}

fn has_sent(cluster: &Cluster<'_>, from: u32, to: u32, kind: &str) -> bool {
    cluster.on_the_way(from, to).iter().any(|message| message.kind() == kind)
}

fn is_in_doubt(cluster: &Cluster<'_>, participant: u32) -> bool {
    cluster.node(participant).branches().branch(TXN).is_some()
}

/// Checks that a participant has applied the decision, which `sender` had to send to it.
fn has_learned(cluster: &Cluster<'_>, participant: u32, sender: u32, decision: Decision) -> Done {
    let commits = decision == Decision::Commit;
    let kind = if commits { "Commit" } else { "Abort" };
    let is_told = cluster.received(participant).iter().any(|it| it.txn == TXN && it.kind() == kind);
    let claim = format!("n{sender} should have sent `{kind}` for c1.1 to n{participant}");
    cluster.expect(is_told || !is_in_doubt(cluster, participant), &claim)?;

    let node = cluster.node(participant);
    let has_appended = node.branches().lists().any(|(_, list)| !list.is_empty());
    let has_ended = !is_in_doubt(cluster, participant) && has_appended == commits;
    cluster.expect(has_ended, &format!("n{participant} should have {} c1.1 by now", decision.in_past()))?;
    cluster.expect(node.locks().is_empty(), &format!("n{participant} should have released its locks"))
}

/// A participant that is not told of an abort asks for it, which costs only the part about details.
fn learns_of_the_abort(cluster: &mut Cluster<'_>, participant: u32) -> Done {
    let is_told = cluster.received(participant).iter().any(|it| it.txn == TXN && it.kind() == "Abort");
    if is_in_doubt(cluster, participant) && !is_told {
        ask(cluster, participant, 2)?;
    }
    has_learned(cluster, participant, 2, Decision::Abort)
}

fn is_told_of_the_abort(cluster: &Cluster<'_>) -> Done {
    let is_told = matches!(cluster.answer(1), Some(Response::Aborted { .. }));
    cluster.expect(is_told, "n2 should abort c1.1, and answer c1")
}

/// The borrowed files serve three protocols, so they need this trait and a generic [`Commit`].
trait CommitProtocol: Protocol<Message: Display> {}

impl CommitProtocol for TwoPhase {}

struct Commit<P>(PhantomData<P>);

type Lab = Commit<TwoPhase>;

impl<P: CommitProtocol> Algorithm for Commit<P> {
    type Node = P;
    const NAME: &'static str = P::NAME;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }
}

/// Connects the lab to the simulator. `counted` also fails a run at the given number of messages.
impl<P: CommitProtocol> Simulated for Commit<P> {
    forward! {
        request: clients::request,
        renumber: clients::renumber,
        parse_request: state_view::parse_request,
        promise: clients::promise(),
        properties: synod_atomic_commit::invariants::PROPERTIES,
        label: ToString::to_string,
        describe: CommitEvent::describe,
        format_request: ToString::to_string,
        format_response: ToString::to_string,
        roles: roles::CommitRoles::default(),
        state_renderer: state_view::Votes::default(),
    }

    fn invariants() -> Box<dyn Invariants<P>> {
        counted::<Self>(200_000, Watch::<P>::default())
    }

    /// A cluster that aborts every transaction makes no progress.
    fn takes_effect(response: &Response) -> bool {
        matches!(response, Response::Committed { .. })
    }

    /// Many transactions abort because of a lock, so it takes long until enough have committed.
    const SERVES_WITHIN: Duration = Duration::from_secs(60);

    fn pending_work(node: &P) -> Option<String> {
        let (txn, _) = node.branches().prepared().next()?;
        Some(format!("has voted yes on {txn} and does not know the decision"))
    }

    /// Each node holds keys that no other node has.
    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    fn is_fault_target(node: &P) -> bool {
        let view = node.view();
        view.open > 0 || view.unacknowledged > 0
    }

    fn captions() -> Option<Box<dyn film::Captions<P>>> {
        Some(Box::new(captions::CommitCaptions::default()))
    }

    /// The lab asks for progress within a deadline, and not for an answer to each call.
    fn liveness() -> synod_lab::LivenessPromise {
        synod_lab::LivenessPromise::UnderLoad
    }
}
