//! The parts of the lab `commit-wait`.
//!
//! n1 holds x, and n2 holds y. In scripts and in the model checker, the clock of n1 is ahead by ε, and that
//! of n2 is behind by ε.
//!
//! The algorithm is Spanner's (Corbett et al., 2012). ε is the uncertainty of a clock, `earliest` is its
//! reading minus ε, and timestamps count microseconds.
//!
//! A server's *floor* is the greatest timestamp that it has assigned, applied, or used for a read.
use std::{ops::Range, time::Duration};

use synod_model_check::{Budget, Scope};
use synod_teaching_judge::{
    Trial, Verdict, check_claim, counted, explore_up_to_limit,
    library::{
        film::{Captions, Described, StateRenderer},
        *,
    },
    script,
};
use synod_transactions::spanner::{
    CallId, Config, Group, Key, Part, Record, Request, Response, Snapshot, Spanner, Spanner as SpannerNode,
    SpannerEvent, SpannerMessage, Timer, Timestamp, TxnId, Value, Watch,
};

// `borrows` in lab.toml brings these two files.
#[rustfmt::skip]
#[allow(dead_code, reason = "the grader needs only the usual requests")]
mod clients;
#[rustfmt::skip]
mod state_view;
mod states;

const X: Key = 0;
const Y: Key = 1;

/// The ε of the parts that call a function directly.
const EPSILON: Duration = Duration::from_millis(7);

/// The first attempt at the first call of c1, at n1.
const TXN: TxnId =
    TxnId { call: CallId { client: ClientId(1), number: 1 }, driver: NodeId(1), life: 1, serial: 1 };

pub fn a_write_is_answered(_: &Trial) -> Verdict {
    let answered = |reboots, timers| {
        script::<Wait>(2, slow_clocks(), |cluster| {
            cluster.call(1, 1, txn(&[], &[(X, 1)]))?;
            cluster.settle()?;
            if reboots {
                cluster.restart(1)?;
                cluster.retry(1, 1)?;
            }
            for _ in 0..timers {
                if cluster.node(1).has_committed(TXN) {
                    cluster.fire(1, Timer::CommitWait(TXN))?;
                }
                cluster.settle()?;
            }
            let Some(Response::Done { at, .. }) = cluster.answer(1) else {
                return Err(
                    "n1 should have released the transaction by now, so that c1 gets its answer".into()
                );
            };
            cluster
                .expect(at.0 > 2_000_000, &format!("the commit timestamp {at} must not be less than `start`"))
        })
    };
    // A solution that reads the clock every millisecond needs many timers. The feedback shows the short run.
    [false, true].into_iter().try_for_each(|reboots| {
        answered(reboots, 3).or_else(|feedback| answered(reboots, 2_500).map_err(|_| feedback))
    })
}

pub fn the_wait_is_long_enough(_: &Trial) -> Verdict {
    check_claim(|| {
        a_late_vote_needs_no_wait()?;
        let at = Timestamp(100_000);
        for earliest in [86_000, 99_999, 100_000].map(Timestamp) {
            let mut node = node(EPSILON, &[prepared(at, 0)]);
            let timer = wait_out(&mut node, TXN, earliest);
            let flaw = match (node.has_committed(TXN), timer) {
                (false, _) => "it is too early to release the transaction",
                (true, None) => "your code should set the timer",
                (true, Some(_)) => continue,
            };
            return Err(format!("the timestamp is {at}, and `earliest` is {earliest}: {flaw}"));
        }
        Ok(())
    })
}

/// The timestamp has passed when the vote arrives, so one step commits and releases.
fn a_late_vote_needs_no_wait() -> Result<(), String> {
    let (mut node, mut out) = (node(EPSILON, &[]), Effects::default());
    let part = Part { participants: vec![1], ..part(0) };
    out.step(Time::ZERO, &mut node, &Input::Message(NodeId(1), SpannerMessage::Commit { txn: TXN, part }));
    let vote = SpannerMessage::Prepared { txn: TXN, at: Timestamp(1) };
    out.step(Time(1_000_000_000), &mut node, &Input::Message(NodeId(2), vote));
    if node.has_committed(TXN) {
        return Err(
            "the last vote arrives one second late, when the commit timestamp has already passed, so \
                    your code should release the transaction immediately"
                .into(),
        );
    }

    let first = out.as_slice().iter().find(|it| it.is_output() || matches!(it, Effect::Persist(_)));
    if !matches!(first, Some(Effect::Persist(_))) {
        return Err("the coordinator must write the commit before it sends a message or an answer".into());
    }
    Ok(())
}

pub fn the_timestamp_undercuts_nothing(_: &Trial) -> Verdict {
    check_claim(|| {
        for (start, last_prepare, floor, least) in
            [(9, None, 3, 9), (9, Some(5), 3, 9), (5, Some(9), 3, 9), (5, Some(3), 9, 10), (9, None, 9, 10)]
        {
            let at = node(EPSILON, &[Record::Floor(Timestamp(floor))])
                .commit_timestamp(Timestamp(start), last_prepare.map(Timestamp))
                .0;
            if at < least {
                let last_prepare = last_prepare.map_or("`None`".to_owned(), |at| at.to_string());
                return Err(format!(
                    "`start` is {start}, `last_prepare` is {last_prepare} and the floor is {floor}, so the \
                     commit timestamp must be at least {least}, but your function returns {at}"
                ));
            }
        }
        Ok(())
    })
}

pub fn a_read_is_served_when_it_is_safe(_: &Trial) -> Verdict {
    check_claim(|| {
        let (writer, floor) = (prepared(Timestamp(5), 1), Record::Floor(Timestamp(9)));
        let busy =
            (node(EPSILON, &[writer, floor.clone()]), "a transaction that writes key 0 is prepared at 5");
        let idle = (node(EPSILON, &[floor]), "no transaction is prepared");
        for ((node, state), at, is_safe) in
            [(&busy, 5, false), (&busy, 9, false), (&idle, 8, true), (&idle, 9, true), (&idle, 10, false)]
        {
            if node.is_safe(&Snapshot { keys: vec![X], at: Timestamp(at), limit: Timestamp(at) }) != is_safe {
                let should = if is_safe { "should be served" } else { "must wait" };
                return Err(format!("the floor is 9, and {state}: a read of key 0 at {at} {should}"));
            }
        }
        Ok(())
    })
}

pub fn generated_states_follow_the_rules(_: &Trial) -> Verdict {
    states::RECORDED.rules()
}

pub fn it_holds_in_every_order(_: &Trial) -> Verdict {
    makes_progress()?;
    let budget = Budget { requests: 3, timers: 4, ..Budget::default() };
    explore_up_to_limit::<Wait<false>>(Scope {
        scripts: vec![vec![txn(&[], &[(X, 1)]), txn(&[], &[(Y, 2)])], vec![txn(&[X, Y], &[])]],
        fires: |timer| matches!(timer, Timer::CommitWait(_)),
        ..Scope::new("two writes and a reader", "", 2, slow_clocks(), budget)
    })
}

pub fn it_survives_faults(trial: &Trial) -> Verdict {
    makes_progress()?;
    trial.sweep::<Wait>(30).run()
}

/// Code that does nothing breaks no invariant, so the parts that search for a violation first ask for this.
fn makes_progress() -> Verdict {
    script::<Wait>(2, <Wait>::config(2), |cluster| {
        cluster.call(1, 1, txn(&[], &[(X, 1)]))?;
        cluster.await_answer(1)
    })
}

pub fn the_wait_is_exact(_: &Trial) -> Verdict {
    states::RECORDED.details()?;
    states::NEEDLESS_CALLS.details()
}

/// The steps of a script take less time than a commit wait on these clocks.
fn slow_clocks() -> Config {
    Config { uncertainty: Duration::from_secs(1), ..Config::new(2) }
}

fn txn(reads: &[Key], appends: &[(Key, Value)]) -> Request {
    Request::Transaction { reads: reads.to_vec(), appends: appends.to_vec() }
}

/// Returns the part of [`TXN`] at n1, which is group 0. It appends to x.
fn part(coordinator: u32) -> Part {
    Part { age: Timestamp(0), coordinator, participants: vec![], reads: vec![], appends: vec![(X, 1)] }
}

fn prepared(at: Timestamp, coordinator: u32) -> Record {
    Record::Prepared { txn: TXN, at, part: part(coordinator) }
}

/// Returns n1 with these records, without running any function of the student.
fn node(uncertainty: Duration, records: &[Record]) -> Spanner {
    let config = Config { uncertainty, ..Config::new(2) };
    let mut node: Spanner = Effects::default().boot(Time::ZERO, NodeId(1), &config, Group::default());
    records.iter().for_each(|record| node.group.write(record.clone(), &mut Effects::<Spanner>::default()));
    node
}

/// Calls the student's function when the clock gives this `earliest`, and returns the transaction's timer, if
/// that was set.
fn wait_out(node: &mut Spanner, txn: TxnId, earliest: Timestamp) -> Option<Range<Duration>> {
    let mut out = Effects::default();
    out.begin(Time(earliest.0 * 1_000).after(node.config().uncertainty));
    node.wait_out(txn, &mut out);
    let timers = out.drain().filter_map(|effect| match effect {
        Effect::SetTimer(Timer::CommitWait(of), after) if of == txn => Some(after),
        _ => None,
    });
    timers.last()
}

/// Each group has one server, so no message of a replicated log appears in a diagram.
///
/// The model checker cannot run the invariants of nodes that read clocks. With `Wait<false>`, it checks only
/// strict serializability.
struct Wait<const HAS_INVARIANTS: bool = true>;

impl<const HAS_INVARIANTS: bool> Algorithm for Wait<HAS_INVARIANTS> {
    type Node = Spanner;
    const NAME: &'static str = "spanner";

    fn config(nodes: u32) -> Config {
        Config { uncertainty: Duration::from_millis(30), ..Config::new(nodes) }
    }
}

/// Connects the lab to the simulator.
impl<const HAS_INVARIANTS: bool> Simulated for Wait<HAS_INVARIANTS> {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request {
        clients::Mix::USUAL.request(client, nth, draws)
    }

    fn renumber(request: &mut Request, number: &mut dyn FnMut(i64) -> i64) {
        clients::renumber(request, number);
    }

    fn promise() -> Promise<Spanner> {
        clients::promise()
    }

    fn invariants() -> Box<dyn Invariants<Spanner>> {
        if HAS_INVARIANTS { counted::<Self>(200_000, Watch::default()) } else { Box::new(()) }
    }

    fn properties(config: &Config) -> &'static [&'static str] {
        if HAS_INVARIANTS { Watch::properties(config) } else { &[] }
    }

    const SERVES_WITHIN: Duration = Duration::from_secs(30);

    const FAULTS: &'static [Fault] =
        &[Fault::Loss, Fault::Duplication, Fault::Delay, Fault::Partition, Fault::Crash, Fault::Clock];

    /// Each node holds keys that no other node has.
    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    fn label(message: &SpannerMessage) -> String {
        message.to_string()
    }

    fn describe(event: &SpannerEvent) -> Note {
        event.describe()
    }

    fn format_request(request: &Request) -> String {
        request.to_string()
    }

    fn format_response(response: &Response) -> String {
        response.to_string()
    }

    fn parse_request(_: ClientId, text: &str) -> Result<Request, String> {
        clients::parse_request(text).ok_or_else(|| "x+=1, x y, x y+=2, x @12.5".to_owned())
    }

    fn captions() -> Option<Box<dyn Captions<Spanner>>> {
        Some(Box::new(Described::<Spanner> {
            request: |request| Some(request.to_string()),
            response: |response| Some(response.to_string()),
            ..Described::by(Self::describe)
        }))
    }

    fn state_renderer() -> Option<Box<dyn StateRenderer<Spanner>>> {
        Some(Box::new(state_view::rows))
    }

    /// The lab asks for progress within a deadline, and not for an answer to each call.
    fn liveness() -> synod_lab::LivenessPromise {
        synod_lab::LivenessPromise::UnderLoad
    }
}
