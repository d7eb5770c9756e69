//! The invariants of runs. They check the timestamps that clients receive, because a record of a leader may
//! yet be lost.
use alloc::{
    collections::{BTreeMap, btree_map::Entry},
    format,
    string::String,
    vec::Vec,
};

use synod_protocol::{
    Answer, Interval, Node, NodeId, Nodes, Observer, Place, Step, StepKind, Time, Violation,
};

use super::{CallId, Clock, Config, Key, Request, Response, Spanner, Timestamp, Value};

const SNAPSHOTS_ARE_FINAL: &str = "Snapshots Are Final";
const COMMIT_WAIT: &str = "Commit Wait";
const EXTERNAL_CONSISTENCY: &str = "External Consistency";
const NO_STALE_READS: &str = "No Stale Reads";

/// The rule of [`SNAPSHOTS_ARE_FINAL`], which its name does not tell.
const SNAPSHOT_RULE: &str = "a read must see exactly the commits up to its timestamp";

/// Checks the properties that [`Watch::properties`] lists. Those that rest on the clocks are dropped once a
/// clock leaves its bound, so that the checker of histories shows what clients see then.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    config: Option<Config>,
    /// The first node whose clock left its bound, and when.
    bound_broken: Option<(NodeId, Time)>,
    open: BTreeMap<CallId, Open>,
    /// The greatest commit timestamp that a client has received.
    newest: Timestamp,
    /// How often clients have asked to append each value to each key.
    asked: BTreeMap<(Key, Value), usize>,
    appends: BTreeMap<Key, Vec<Append>>,
    /// The answered reads of each key: the call, the timestamp that it read at, and the list that it got.
    reads: BTreeMap<Key, Vec<(CallId, Timestamp, Vec<Value>)>>,
}

/// An unanswered call, with the step in which it began, and the greatest commit timestamp that had been
/// answered by then.
#[derive(Clone, Debug)]
struct Open {
    request: Request,
    step: u64,
    newest: Timestamp,
}

#[derive(Clone, Debug)]
struct Append {
    call: CallId,
    at: Timestamp,
    value: Value,
    answered_in_step: u64,
}

impl<N: Node<Request = Request, Response = Response> + AsRef<Spanner>> Observer<N> for Watch {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        match (&step.what, step.place) {
            (StepKind::Booted { .. }, Place::Node(id)) if self.config.is_none() => {
                self.config = nodes.get(id).map(|node| node.as_ref().config().clone());
            }
            (StepKind::Handled { clock, .. }, Place::Node(id)) if self.bound_broken.is_none() => {
                let is_broken = |it: &Config| !Interval::around(*clock, it.uncertainty).contains(step.at);
                self.bound_broken = self.config.as_ref().is_some_and(is_broken).then_some((id, step.at));
            }
            (StepKind::Called { caller, request, .. }, _) => {
                if let Entry::Vacant(vacant) = self.open.entry((*caller).into()) {
                    vacant.insert(Open {
                        request: (**request).clone(),
                        step: step.number,
                        newest: self.newest,
                    });
                    for append in request.appends() {
                        *self.asked.entry(*append).or_default() += 1;
                    }
                }
            }
            (StepKind::Returned { caller, answer, .. }, _) => {
                if let Answer::Done(response) = &**answer
                    && let Some(open) = self.open.remove(&(*caller).into())
                    && let Response::Done { at, lists } = response
                {
                    self.check_order((*caller).into(), &open, *at, lists, step.at)?;
                    self.check_snapshots((*caller).into(), &open.request, *at, lists, step.number)?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        let rests_on_clocks = [COMMIT_WAIT, EXTERNAL_CONSISTENCY, NO_STALE_READS].contains(&property);
        if rests_on_clocks && let Some((id, at)) = self.bound_broken {
            return Some(format!("the clock of {id} left its bound at {at}"));
        }
        let is_idle = self.appends.is_empty() && self.reads.is_empty();
        (is_idle && (rests_on_clocks || property == SNAPSHOTS_ARE_FINAL))
            .then(|| "no transaction was answered".into())
    }
}

fn ensure(holds: bool, property: &'static str, message: impl FnOnce() -> String) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(Violation::new(property, message())) }
}

impl Watch {
    /// Names the invariants that hold with these settings.
    pub fn properties(config: &Config) -> &'static [&'static str] {
        match config.clock {
            _ if config.waits() => &[SNAPSHOTS_ARE_FINAL, COMMIT_WAIT, EXTERNAL_CONSISTENCY],
            Clock::Hybrid => &[SNAPSHOTS_ARE_FINAL, NO_STALE_READS],
            _ => &[SNAPSHOTS_ARE_FINAL],
        }
    }

    /// Compares the answer with the true time, and with the answers that came before the call.
    fn check_order(
        &self,
        call: CallId,
        open: &Open,
        at: Timestamp,
        lists: &[Vec<Value>],
        now: Time,
    ) -> Result<(), Violation> {
        let Open { request: request @ Request::Transaction { .. }, step, newest } = open else {
            return Ok(());
        };
        let (Some(config), None) = (&self.config, self.bound_broken) else {
            return Ok(());
        };

        if config.waits() {
            // Timestamps are in microseconds, and the simulator's true time is in nanoseconds.
            let has_passed = request.appends().is_empty() || at.0.saturating_mul(1_000) < now.0;
            ensure(has_passed, COMMIT_WAIT, || {
                format!(
                    "{call} is answered at {now}, before its timestamp {at}; \
                     a commit may be answered only after its timestamp has passed"
                )
            })?;
            ensure(at > *newest || newest.0 == 0, EXTERNAL_CONSISTENCY, || {
                format!(
                    "{call} has the timestamp {at}, but began after a commit {newest} was answered; \
                     timestamps must follow the order of transactions in real time"
                )
            })?;
        } else if config.clock == Clock::Hybrid {
            for (key, list) in request.reads().iter().zip(lists) {
                for append in
                    self.appends.get(key).into_iter().flatten().filter(|it| it.answered_in_step < *step)
                {
                    ensure(list.contains(&append.value), NO_STALE_READS, || {
                        format!(
                            "{call} misses the append of {} to key {key}, which was answered before it began",
                            append.call
                        )
                    })?;
                }
            }
        }
        Ok(())
    }

    /// A read must have exactly the appends at or below its timestamp, whichever of the two is answered
    /// first. An append without an answer has no known timestamp, but the reads must agree on it: each list
    /// begins with the lists of earlier timestamps.
    fn check_snapshots(
        &mut self,
        call: CallId,
        request: &Request,
        at: Timestamp,
        lists: &[Vec<Value>],
        step: u64,
    ) -> Result<(), Violation> {
        let is_as_asked = lists.len() == request.reads().len()
            && !matches!(request, Request::Snapshot { at: named, .. } if *named != at);
        ensure(is_as_asked, SNAPSHOTS_ARE_FINAL, || {
            format!("{call} asked for {request}, but received {lists:?} {at}")
        })?;

        let asked = |key: Key, value: Value| self.asked.get(&(key, value)).copied().unwrap_or(0);
        let has = |key: Key, (reader, read_at, list): &(CallId, Timestamp, Vec<Value>), append: &Append| {
            let exists = list.contains(&append.value);
            // If two appends have the same value, the list may have it from the other one.
            let holds = if append.at <= *read_at { exists } else { !exists || asked(key, append.value) > 1 };
            ensure(holds, SNAPSHOTS_ARE_FINAL, || {
                let with = if exists { "with" } else { "without" };
                format!(
                    "{reader} read key {key} {read_at} {with} the append of {} {}; {SNAPSHOT_RULE}",
                    append.call, append.at
                )
            })
        };

        // A read-write transaction does not see its own appends, so it reads just before its commit
        // timestamp.
        let read_at = if request.appends().is_empty() { at } else { at.previous() };
        for (&key, list) in request.reads().iter().zip(lists) {
            ensure(list.iter().all(|value| asked(key, *value) > 0), SNAPSHOTS_ARE_FINAL, || {
                format!("{call} read {list:?} from key {key}, with a value that no client has appended")
            })?;
            for (other, other_at, its) in self.reads.get(&key).into_iter().flatten() {
                let agrees = (*other_at > read_at || list.starts_with(its))
                    && (read_at > *other_at || its.starts_with(list));
                ensure(agrees, SNAPSHOTS_ARE_FINAL, || {
                    format!(
                        "{call} read {list:?} from key {key} {read_at}, but {other} read {its:?} {other_at}; \
                         {SNAPSHOT_RULE}"
                    )
                })?;
            }

            let read = (call, read_at, list.clone());
            for append in self.appends.get(&key).into_iter().flatten() {
                has(key, &read, append)?;
            }
            self.reads.entry(key).or_default().push(read);
        }

        for &(key, value) in request.appends() {
            let append = Append { call, at, value, answered_in_step: step };
            for read in self.reads.get(&key).into_iter().flatten() {
                has(key, read, &append)?;
            }
            self.appends.entry(key).or_default().push(append);
            self.newest = self.newest.max(at);
        }
        Ok(())
    }
}
