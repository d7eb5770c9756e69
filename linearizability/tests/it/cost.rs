//! Rejecting a history of a user's model costs about as much as accepting it, in steps of the model, and its
//! explanation is short and true.
use std::sync::atomic::{AtomicUsize, Ordering};

use insta::assert_snapshot;
use synod_linearizability::{Call, Model, Options, Recorder, Verdict, Violation, check_model};

/// An operation adds to a sum, and returns the new sum. Adding 0 reads it.
#[derive(Default)]
pub(crate) struct Sum {
    steps: AtomicUsize,
    /// The size that the model claims for each state.
    state_bytes: usize,
}

impl Sum {
    pub(crate) fn with_state_bytes(state_bytes: usize) -> Self {
        Sum { state_bytes, ..Sum::default() }
    }

    pub(crate) fn steps(self) -> usize {
        self.steps.into_inner()
    }
}

impl Model for Sum {
    type Op = u64;
    type Output = u64;
    type State = u64;

    fn initial(&self) -> u64 {
        0
    }

    fn step(&self, sum: &u64, amount: &u64, reported: Option<&u64>, next: &mut Vec<u64>) {
        self.steps.fetch_add(1, Ordering::Relaxed);
        let sum = sum + amount;
        if reported.is_none_or(|reported| *reported == sum) {
            next.push(sum);
        }
    }

    fn is_read_only(&self, amount: &u64, _: Option<&u64>) -> bool {
        *amount == 0
    }

    fn heap_bytes(&self, _: &u64) -> usize {
        self.state_bytes
    }
}

/// Returns a linearizable history in which reads and increments alternate, and `width` calls overlap.
fn alternating(length: u64, width: u64) -> Vec<Call<u64, u64>> {
    let call = |nth: u64| answered(nth, [2 * nth, 2 * (nth + width) - 1], nth % 2, nth.div_ceil(2));
    (0..length).map(call).collect()
}

fn answered(client: u64, [call, end]: [u64; 2], op: u64, sum: u64) -> Call<u64, u64> {
    Call { client, call, op, returned: Some((end, sum)) }
}

/// Returns the violation, if there is one, and the steps of the model.
fn checked(calls: &[Call<u64, u64>]) -> (Option<Violation>, usize) {
    let model = Sum::default();
    match check_model(&model, calls, &Options::default()).unwrap() {
        Verdict::NotLinearizable(violation) => (Some(*violation), model.steps()),
        Verdict::Linearizable { .. } => (None, model.steps()),
        other => panic!("no bound was set: {other:?}"),
    }
}

#[derive(Clone, Copy, Debug)]
enum Unanswered {
    None,
    /// Each 25th increment takes effect, and its response is lost.
    Responses,
    /// Two increments at the start never take effect.
    Requests,
}

/// Returns the steps that reject a stale read at this percentage of a history.
fn steps_to_reject(length: u64, width: u64, unanswered: Unanswered, percent: u64) -> usize {
    let mut calls = alternating(length, width);
    match unanswered {
        Unanswered::None => {}
        Unanswered::Responses => {
            for call in calls.iter_mut().skip(1).step_by(50) {
                call.returned = None;
            }
        }
        Unanswered::Requests => {
            calls.extend([length, length + 1].map(|client| Call { client, call: 0, op: 1, returned: None }));
        }
    }

    let (violation, to_accept) = checked(&calls);
    assert_eq!(violation, None);

    let stale = (length * percent / 100) as usize;
    calls[stale].returned.as_mut().unwrap().1 -= 5;
    let (violation, to_reject) = checked(&calls);
    assert_eq!(violation.unwrap().stuck, stale);
    // A rejection must also try each lost request at every later place.
    let factor = if matches!(unanswered, Unanswered::Requests) { 5 } else { 2 };
    assert!(to_reject <= factor * to_accept, "{to_reject} steps reject, and {to_accept} accept");
    to_reject
}

#[test]
fn ten_times_the_calls_take_at_most_fifteen_times_the_steps_to_reject() {
    for width in [1, 4] {
        for unanswered in [Unanswered::None, Unanswered::Responses, Unanswered::Requests] {
            for percent in [10, 50, 99] {
                let [short, long] =
                    [200, 2_000].map(|length| steps_to_reject(length, width, unanswered, percent));
                assert!(
                    long <= 15 * short,
                    "{width} clients, {unanswered:?}, at {percent} %: {short} and {long} steps"
                );
            }
        }
    }
}

#[test]
fn a_read_that_the_violation_needs_is_found_in_linear_time() {
    let [short, long] = [200, 2_000].map(|length| {
        let mut calls = alternating(length, 1);
        let (now, sum) = (2 * length, length / 2);
        calls.push(Call { client: 0, call: now, op: 1, returned: None });
        calls.push(answered(1, [now + 1, now + 2], 0, sum + 1));
        calls.push(answered(2, [now + 3, now + 4], 0, sum));

        let (violation, steps) = checked(&calls);
        let mut reads = violation.unwrap().counterexample;
        reads.retain(|&number| calls[number].op == 0);
        assert_eq!(reads, [calls.len() - 2, calls.len() - 1]);
        steps
    });
    assert!(long <= 15 * short, "{short} and {long} steps");
}

#[test]
fn shrinking_does_not_move_the_blame_to_a_correct_response() {
    // The slow increment is right, because of the last one, which is called after the wrong read.
    let slow = answered(0, [0, 20], 1, 12);
    let lost = Call { client: 1, call: 0, op: 10, returned: None };
    let calls =
        [slow, lost, answered(2, [1, 2], 0, 10), answered(2, [3, 4], 0, 0), answered(2, [5, 6], 1, 11)];
    let violation = checked(&calls).0.unwrap();
    assert_eq!((violation.stuck, violation.counterexample), (3, vec![0, 1, 2, 3]));
}

#[test]
fn a_reason_says_so_if_it_does_not_name_every_state() {
    let mut calls = Vec::from_iter((0..9).map(|client| Call { client, call: 0, op: 1, returned: None }));
    calls.push(answered(9, [1, 2], 0, 10));
    assert_snapshot!(checked(&calls).0.unwrap(), @"operation 9 returned a wrong result: every valid order of the other operations up to its return gives the state 0 or 1 or 2 or 3 or another that does not allow it");
}

/// A log whose appends return the whole log, so that states and responses are long.
struct Log;

impl Model for Log {
    type Op = u8;
    type Output = Vec<u8>;
    type State = Vec<u8>;

    fn initial(&self) -> Vec<u8> {
        Vec::new()
    }

    fn step(&self, log: &Vec<u8>, entry: &u8, output: Option<&Vec<u8>>, next: &mut Vec<Vec<u8>>) {
        let log = [&log[..], &[*entry]].concat();
        if output.is_none_or(|output| *output == log) {
            next.push(log);
        }
    }

    fn describe(&self, log: &Vec<u8>) -> String {
        format!("{log:#?}")
    }
}

#[test]
fn the_explanation_of_a_long_history_with_long_states_fits_a_screen() {
    let recorder = Recorder::default();
    for entry in 0..=255 {
        let first = if entry == 200 { 200 } else { 0 };
        recorder.call(entry).returned(Vec::from_iter(first..=entry));
    }
    let text = recorder.check_model(&Log, &Options::default()).unwrap_err().explanation;
    let lines = Vec::from_iter(text.lines());
    assert!(lines.len() == 14 && text.len() < 2_400, "{text}");
    assert!(lines[0].contains("operation 200 (200 → [200])") && lines[0].ends_with("198, 199, ]"), "{text}");
    assert_eq!(lines[1], "  the nearest 12 of the counterexample's 201 operations:");
    assert_eq!(lines[13], "  operation 200: 200 → [200] [401, 402]");
}
