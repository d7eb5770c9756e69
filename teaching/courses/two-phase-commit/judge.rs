//! The parts of the lab `two-phase-commit`.
//!
//! In the scripts, n2 coordinates the transaction of c1, whose participants are n1 and n3. n3 coordinates
//! that of c2.
//!
//! Each public function checks one graded part of the student's code.
use std::{fmt::Display, marker::PhantomData, time::Duration};

use synod_atomic_commit::{
    CommitEvent, Config, Key, MicroOp, Past, Protocol, Response, Run, Transaction, TxnId, Watch,
    two_phase::{Record, Timer, TwoPhase},
};
use synod_model_check::{Budget, Scope};
use synod_teaching_judge::{Done, Script, Trial, Verdict, counted, explore_up_to_limit, library::*, script};

// `borrows` in lab.toml brings these four files.
#[rustfmt::skip]
#[allow(dead_code, reason = "the judge needs only the usual requests")]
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
            .expect(has_sent(cluster, 1, 2, "VoteYes"), "no lock is taken at n1, so it should vote yes")?;
        cluster.expect(is_in_doubt(cluster, 1), "n1 should record its yes")?;
        cluster.call(2, 3, appends(&[0], 20))?;
        cluster.deliver(3, 1, "Prepare")?;
        cluster.expect(
            has_sent(cluster, 1, 3, "VoteNo"),
            "c1.1 needs k0 until it is decided, so n1 should vote no",
        )?;
        let past = cluster.node(1).branches().past(TxnId { client: ClientId(2), ..TXN });
        cluster.expect(past != Past::Never, "n1 should record its no")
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
        cluster.expect(is_told, "both have voted yes, and c1 should be told of the commit")?;
        cluster
            .expect(cluster.node(2).voting.is_empty(), "c1.1 is decided, and should have left `voting`")?;
        has_committed(cluster, 1)?;
        has_committed(cluster, 3)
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
        cluster.expect(!is_in_doubt(cluster, 1), "n1 has voted no on c1.1, and must not vote yes now")
    })?;
    begun(|cluster| {
        cluster.lose_all(2, 3, "Prepare")?;
        cluster.deliver_a_copy(2, 1, "Prepare")?;
        cluster.deliver(2, 1, "Prepare")?;
        cluster.expect(
            !has_sent(cluster, 1, 2, "VoteNo"),
            "n1 has voted yes on c1.1, and must not vote no now",
        )?;
        cluster.settle()?;
        cluster.fire(2, Timer::Votes(TXN))?;
        is_told_of_the_abort(cluster)?;
        cluster.settle()?;
        learns_of_the_abort(cluster, 1)
    })
}

pub fn what_was_said_survives_a_crash(_: &Trial) -> Verdict {
    // A crash loses every record that no message has waited for.
    let crash = |cluster: &mut Cluster<'_>, node| cluster.crash(node, 9).and_then(|()| cluster.boot(node));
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
        vote(cluster, 1)?;
        vote(cluster, 3)?;
        cluster.deliver(2, 1, "Commit")?;
        crash(cluster, 2)?;
        let remembers = cluster.node(2).persistent.committed.contains_key(&TXN);
        cluster.expect(remembers, "n1 has committed, but n2 lost its decision in a crash")
    })?;
    begun(|cluster| {
        vote(cluster, 1)?;
        vote(cluster, 3)?;
        let is_told = cluster.answer(1).is_some();
        crash(cluster, 2)?;
        let remembers = cluster.node(2).persistent.committed.contains_key(&TXN);
        cluster.expect(remembers || !is_told, "c1 learned of the commit, but n2 lost its decision in a crash")
    })?;
    begun(|cluster| {
        cluster.fire(2, Timer::Votes(TXN))?;
        is_told_of_the_abort(cluster)?;
        let aborted = cluster.effects(2);
        let is_record = |it: &Effect<TwoPhase>| matches!(it, Effect::Persist(Record::Aborted { .. }));
        let mut before_the_answer = aborted.iter().take_while(|it| !matches!(it, Effect::Reply(..)));
        let claim = "n2 must write `Aborted` before it tells c1: after a crash, a late copy of the call could still commit";
        cluster.expect(before_the_answer.any(is_record), claim)
    })?;
    begun(|cluster| {
        cluster.call(2, 3, appends(&[0], 20))?;
        cluster.deliver(3, 1, "Prepare")?;
        cluster.deliver(2, 1, "Prepare")?;
        cluster.deliver(1, 2, "VoteNo")?;
        crash(cluster, 1)?;
        let remembers = cluster.node(1).branches().past(TXN) != Past::Never;
        cluster.expect(remembers, "n2 received the no vote of n1, but n1 lost it in a crash")
    })
}

pub fn the_coordinator_is_asked(_: &Trial) -> Verdict {
    // The coordinator crashes before it decides.
    begun(|cluster| {
        vote(cluster, 1)?;
        cluster.restart(2)?;
        cluster.fire(1, Timer::Doubt(TXN))?;
        cluster.lose_all(1, 2, "Inquire")?;
        cluster.fire(1, Timer::Doubt(TXN))?;
        cluster.settle_among(&[1, 2])?;
        has_aborted(cluster, 1)
    })?;
    // A participant asks too early. The coordinator may wait for the other vote, or abort.
    begun(|cluster| {
        vote(cluster, 1)?;
        cluster.fire(1, Timer::Doubt(TXN))?;
        cluster.settle_among(&[1, 2])?;
        vote(cluster, 3)?;
        cluster.settle_among(&[1, 2])?;
        cluster.settle_among(&[2, 3])?;
        let commits = !matches!(cluster.answer(1), Some(Response::Aborted { .. }));
        has_ended(cluster, 1, commits)
    })?;
    // A participant misses the decision.
    begun(|cluster| {
        vote(cluster, 1)?;
        vote(cluster, 3)?;
        cluster.lose_all(2, 1, "Commit")?;
        cluster.settle_among(&[2, 3])?;
        cluster.fire(1, Timer::Doubt(TXN))?;
        cluster.settle_among(&[1, 2])?;
        has_committed(cluster, 1)
    })?;
    begun(|cluster| {
        vote(cluster, 1)?;
        vote(cluster, 3)?;
        cluster.lose_all(2, 3, "Commit")?;
        cluster.deliver_all(2, 1, "Commit")?;
        cluster.lose_all(1, 2, "Ack")?;
        cluster.fire(2, Timer::Resend(TXN))?;
        cluster.settle()?;
        has_committed(cluster, 3)?;
        let waits = cluster.node(2).unacknowledged.values().any(|waiting| !waiting.is_empty());
        cluster.expect(
            !waits,
            "n2 should have an `Ack` of both participants by now, or it sends `Commit` for ever",
        )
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
        cluster.expect(both_wait, "neither n1 nor n3 can know the decision, so both have to wait")?;
        cluster.deliver(2, 1, "Commit")?;
        cluster.fire(3, Timer::Doubt(TXN))?;
        cluster.settle_among(&[1, 3])?;
        has_committed(cluster, 3)
    })?;
    // n3 is asked before the `Prepare` reaches it.
    begun(|cluster| {
        vote(cluster, 1)?;
        cluster.crash(2, 0)?;
        cluster.fire(1, Timer::Doubt(TXN))?;
        cluster.settle_among(&[1, 3])?;
        has_aborted(cluster, 1)?;
        cluster.crash(3, 9)?;
        cluster.boot(3)?;
        cluster.deliver(2, 3, "Prepare")?;
        cluster.expect(!is_in_doubt(cluster, 3), "n3 has told n1 to abort, and must not vote yes now")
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

fn has_sent(cluster: &Cluster<'_>, from: u32, to: u32, kind: &str) -> bool {
    cluster.on_the_way(from, to).iter().any(|message| message.kind() == kind)
}

fn is_in_doubt(cluster: &Cluster<'_>, participant: u32) -> bool {
    cluster.node(participant).branches().branch(TXN).is_some()
}

fn has_committed(cluster: &Cluster<'_>, participant: u32) -> Done {
    has_ended(cluster, participant, true)
}

fn has_aborted(cluster: &Cluster<'_>, participant: u32) -> Done {
    has_ended(cluster, participant, false)
}

fn has_ended(cluster: &Cluster<'_>, participant: u32, commits: bool) -> Done {
    let node = cluster.node(participant);
    let has_appended = node.branches().lists().any(|(_, list)| !list.is_empty());
    let ended = if commits { "committed" } else { "aborted" };
    let has_ended = !is_in_doubt(cluster, participant) && has_appended == commits;
    cluster.expect(has_ended, &format!("n{participant} should have {ended} c1.1 by now"))?;
    cluster.expect(node.locks().is_empty(), &format!("n{participant} should have released its locks"))
}

/// A participant that is not told of an abort asks for it, which costs only the part about details.
fn learns_of_the_abort(cluster: &mut Cluster<'_>, participant: u32) -> Done {
    if is_in_doubt(cluster, participant) {
        cluster.fire(participant, Timer::Doubt(TXN))?;
        cluster.settle_among(&[participant, 2])?;
    }
    has_aborted(cluster, participant)
}

fn is_told_of_the_abort(cluster: &Cluster<'_>) -> Done {
    let is_told = matches!(cluster.answer(1), Some(Response::Aborted { .. }));
    cluster.expect(is_told, "n2 should abort c1.1, and tell c1")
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
        Some(format!("has voted yes on {txn} and does not know how it ended"))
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
