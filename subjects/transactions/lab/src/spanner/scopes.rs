//! The model checker's scopes: two groups of one server. n1 holds x, and its clock is ahead by ε. n2 holds y,
//! and is behind by ε.
//!
//! Time passes by a little more than ε with each timer, so a commit wait at n1 takes two timers.
use std::time::Duration;

use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{NodeId, Violation};
use synod_transactions::spanner::{self, Config, Key, Request, SpannerEvent, Value};

use super::{Spanner, SpannerNode, Timer, node::events};
use crate::explore::Explored;

const X: Key = 0;
const Y: Key = 1;

fn txn(reads: &[Key], appends: &[(Key, Value)]) -> Request {
    Request::Transaction { reads: reads.to_vec(), appends: appends.to_vec() }
}

/// Returns a scope in which only commit-wait timers fire, and clients make a limited number of calls after
/// the opening.
fn scope(
    name: &'static str,
    about: &'static str,
    scripts: Vec<Vec<Request>>,
    requests: u8,
    timers: u8,
) -> Scope<SpannerNode> {
    // An asynchronous run that replays a counterexample takes a millisecond for each action, which must not
    // end a wait.
    let config = Config { uncertainty: Duration::from_secs(1), ..Config::new(2) };
    Scope {
        scripts,
        fires: |timer| matches!(timer, Timer::Spanner(spanner::Timer::CommitWait(_))),
        ..Scope::new(name, about, 2, config, Budget { requests, timers, ..Budget::default() })
    }
}

impl Explored for Spanner {
    type Memory = Atomicity;

    fn scopes() -> Vec<Scope<SpannerNode>> {
        let in_turn = vec![vec![txn(&[], &[(X, 1)]), txn(&[], &[(Y, 2)])], vec![txn(&[X, Y], &[])]];
        let both = vec![vec![txn(&[], &[(Y, 1), (X, 2)]), txn(&[X], &[])], vec![txn(&[X, Y], &[])]];
        let skew = vec![vec![txn(&[X], &[(Y, 1)])], vec![txn(&[Y], &[(X, 2)])]];
        let wound = scope("wound", "two transactions each read the key that the other writes", skew, 0, 4);
        let crash = scope(
            "crash",
            "a write and a read; a server crashes, and a call is tried again",
            vec![vec![txn(&[], &[(X, 1)]), txn(&[X], &[])]],
            2,
            2,
        );
        vec![
            scope("small", "a client writes x and then y, and another reads both", in_turn, 3, 4),
            scope("two-phase", "a transaction writes both keys, and two others read", both, 3, 4),
            Scope { opening: vec![Opening::Call(0, NodeId(1)), Opening::Call(1, NodeId(2))], ..wound },
            Scope { budget: Budget { crashes: 1, retries: 1, ..crash.budget }, ..crash },
        ]
    }
}

const ATOMICITY: &str = "Atomicity";
const READ_WAITS: &str = "a read waits for a prepared transaction";
const WOUNDS: &str = "a transaction is wounded";
const RESUMES: &str = "a commit wait goes on after a crash";

/// Checks that no two groups reach different outcomes for a transaction. This needs no history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Atomicity;

impl Watch<SpannerNode> for Atomicity {
    const ALWAYS: &'static [&'static str] = &[ATOMICITY];
    const SOMETIMES: &'static [&'static str] = &[READ_WAITS, WOUNDS, RESUMES];

    fn watch(&mut self, moment: &Moment<'_, SpannerNode>, seen: &mut Seen) -> Result<(), Violation> {
        for event in events(moment.effects) {
            match event {
                SpannerEvent::ReadWaits { .. } => seen.see(READ_WAITS),
                SpannerEvent::Wounded { .. } => seen.see(WOUNDS),
                SpannerEvent::Waits { .. } if moment.input.is_none() => seen.see(RESUMES),
                _ => {}
            }
        }
        for (txn, outcome) in &moment.after.as_ref().group().ended {
            let differs =
                |node: &SpannerNode| node.as_ref().group().ended.get(txn).is_some_and(|its| its != outcome);
            if let Some((other, _)) = moment.others().find(|(_, node)| differs(node)) {
                return Err(Violation::new(
                    ATOMICITY,
                    format!("{} and {other} reach different outcomes for {txn}", moment.node),
                ));
            }
        }
        Ok(())
    }
}
