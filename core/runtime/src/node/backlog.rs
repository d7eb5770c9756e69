//! Admission control for a real node: estimates how long a new call would wait, so that the node can refuse
//! one that would time out.
//!
//! The node measures its throughput in rounds. A round watches only the calls that were open at its start, so
//! that quick later reads cannot hide a queue of writes. The round ends when all watched calls are answered,
//! or after [`ROUND`] if at least one is.
//!
//! If watched calls are left over, the node has a standing queue, and only then does it refuse calls. For
//! example, if 10 of 50 calls are answered in 100 ms, each takes 10 ms, and a new call would wait 400 ms
//! behind the other 40. A burst that drains within a round is no overload, and neither is a stall in which
//! nothing is answered.
//!
//! A call that a later write has overtaken does not count as queued: the algorithm has dropped it, or it
//! waits by design, as for a job or a lock.
//!
//! During a stall, as in a partition, a node therefore refuses calls only when 1,024 are open.
use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use synod_protocol::Caller;

const ROUND: Duration = Duration::from_millis(100);
/// An overload is over this long after the last round that showed it. A round that lasts as long was a stall,
/// and does not count.
const OVERLOAD_EXPIRY: Duration = Duration::from_secs(1);
/// The backlog counts no more calls than this, which bounds its memory.
const MAX_OPEN: usize = 1 << 14;

/// The calls that the algorithm has taken and not answered. A call whose client has gone still counts,
/// because its work is still done.
pub(super) struct Backlog {
    /// When each call was admitted, and in which round.
    open: HashMap<Caller, (Instant, u64)>,
    round: Round,
    /// The total duration and the answers of past rounds, as exponentially decaying sums. Answers come in
    /// batches, so one round alone would be a poor estimate.
    busy_time: Duration,
    answers: f64,
    overloaded_until: Instant,
}

struct Round {
    number: u64,
    began: Instant,
    /// How many of the watched calls are still open, and how many are answered.
    unanswered: usize,
    answered: u32,
    last_answer: Instant,
    /// When the newest of the watched and answered writes was admitted.
    newest_write: Option<Instant>,
    /// The algorithm has answered some call, watched or not.
    has_progressed: bool,
    /// The node has refused a call during this round.
    has_refused: bool,
}

impl Round {
    fn new(number: u64, unanswered: usize, now: Instant) -> Round {
        Round {
            number,
            began: now,
            unanswered,
            answered: 0,
            last_answer: now,
            newest_write: None,
            has_progressed: false,
            has_refused: false,
        }
    }
}

impl Backlog {
    pub(super) fn new(now: Instant) -> Backlog {
        let round = Round::new(0, 0, now);
        Backlog {
            open: HashMap::new(),
            round,
            busy_time: Duration::ZERO,
            answers: 0.0,
            overloaded_until: now,
        }
    }

    pub(super) fn contains(&self, caller: Caller) -> bool {
        self.open.contains_key(&caller)
    }

    /// Returns how long a new call would wait, or `None` if there is no standing queue, or the queue does not
    /// move.
    pub(super) fn expected_wait(&mut self, now: Instant) -> Option<Duration> {
        self.end_round_if_due(now);
        // The wait is the average time per answer, times the open calls.
        (now < self.overloaded_until).then(|| self.busy_time.mul_f64(self.open.len() as f64 / self.answers))
    }

    /// Adds a finished round to the estimate of the throughput, and begins the next round.
    fn end_round_if_due(&mut self, now: Instant) {
        let Round {
            number,
            began,
            unanswered,
            answered,
            last_answer,
            newest_write,
            has_progressed,
            has_refused,
        } = self.round;

        // A round that watches only dropped calls must end too, or the node would not see an overload begin.
        let is_stuck = has_progressed && now - began >= OVERLOAD_EXPIRY;
        if unanswered == 0 || (answered > 0 && now - began >= ROUND) || is_stuck {
            // Forget the calls that an answered write has overtaken.
            if unanswered > 0
                && let Some(admitted) = newest_write
            {
                self.forget_older_than(now - admitted, now);
            }

            let unanswered = self.round.unanswered;
            let took = if unanswered == 0 { last_answer } else { now } - began;
            if answered > 0 && took < OVERLOAD_EXPIRY {
                self.busy_time = self.busy_time * 3 / 4 + took;
                self.answers = self.answers * 0.75 + f64::from(answered);
                // Refusals keep the queue short, and must not count as the end of the overload.
                if unanswered > 0 || has_refused {
                    self.overloaded_until = last_answer + OVERLOAD_EXPIRY;
                }
            }

            self.round = Round::new(number + 1, self.open.len(), now);
        }
    }

    pub(super) fn on_refusal(&mut self) {
        self.round.has_refused = true;
    }

    pub(super) fn on_admission(&mut self, caller: Caller, now: Instant) {
        if self.open.len() < MAX_OPEN {
            self.open.entry(caller).or_insert((now, self.round.number));
        }
    }

    pub(super) fn on_answer(&mut self, caller: Caller, is_write: bool, now: Instant) {
        let Some((admitted, round)) = self.open.remove(&caller) else { return };
        self.round.has_progressed = true;
        // The current round watches only calls that were admitted before it began.
        if round < self.round.number {
            self.round.newest_write = self.round.newest_write.max(is_write.then_some(admitted));
            self.round.unanswered -= 1;
            self.round.answered += 1;
            self.round.last_answer = now;
        }
    }

    /// Forgets the calls that are older than `age`, because an algorithm may drop a call without an answer.
    pub(super) fn forget_older_than(&mut self, age: Duration, now: Instant) {
        for (_, (_, round)) in self.open.extract_if(|_, (admitted, _)| now - *admitted > age) {
            self.round.unanswered -= usize::from(round < self.round.number);
        }
    }
}
