//! Admission control in virtual time, in front of an algorithm that answers 200 writes a second, in order.
//!
//! `Calls` is under test. It refuses a call if `MAX_CALLS` are open, or if its `Backlog` expects a wait of
//! over half the call's remaining time. Once the node is full, the `Shedder` repeats a cached refusal, so
//! that further calls do not reach the event loop. The event loop calls `expire` periodically, which ends old
//! calls and clears that cache.
use std::collections::{HashSet, VecDeque};

use super::*;

const MS: Duration = Duration::from_millis(1);
const MILLIS_PER_WRITE: u32 = 5;

type ReplyReceiver = oneshot::Receiver<Result<(Session, Option<Answer<String>>), Status>>;

/// For `millis`, clients offer `rate` writes a second, and before each write `reads` reads, which are
/// answered at once.
struct Load {
    millis: u32,
    rate: u32,
    reads: u32,
    timeout: Duration,
}

struct TestNode {
    calls: Calls,
    now: Instant,
    millis: u32,
    is_stalled: bool,
    /// The algorithm answers this many writes at once.
    batch: u32,
    /// The admitted writes that the algorithm has yet to answer, with their deadlines.
    queued_writes: VecDeque<(Caller, Instant)>,
    /// The clients that still wait, with their deadlines.
    clients: Vec<(ReplyReceiver, Instant)>,
    /// The numbers of writes that were answered before and after their deadlines.
    in_time: u32,
    late: u32,
}

impl TestNode {
    fn new() -> TestNode {
        let disk_replacements = 0;
        let call_numbers = 1..1_000;
        let calls = Calls::new(NodeId(1), Sessions::new(NodeId(1), disk_replacements, 1, call_numbers));
        let queued_writes = VecDeque::new();
        let clients = Vec::new();
        TestNode {
            calls,
            now: Instant::now(),
            millis: 0,
            is_stalled: false,
            batch: 1,
            queued_writes,
            clients,
            in_time: 0,
            late: 0,
        }
    }

    /// Returns the caller if the call is admitted, and otherwise the reason in its refusal.
    fn offer(&mut self, session: Option<Session>, timeout: Duration) -> Result<Caller, Option<Reason>> {
        let (reply, mut receiver) = oneshot::channel();
        let deadline = self.now + timeout;
        let Some(caller) = self.calls.admit(session, Some(deadline), reply, self.now) else {
            return Err(Reason::of(
                &receiver.try_recv().expect("it is told at once").expect_err("it is refused"),
            ));
        };
        self.clients.push((receiver, deadline));
        Ok(caller)
    }

    fn write(&mut self, timeout: Duration) {
        match self.offer(None, timeout) {
            Ok(caller) => self.queued_writes.push_back((caller, self.now + timeout)),
            Err(reason) => assert_eq!(reason, Some(Reason::Overloaded)),
        }
    }

    fn answer(&mut self, caller: Caller) {
        self.calls.answer(caller, Answer::Done("null".into()), self.now);
    }

    fn run(&mut self, Load { millis, rate, reads, timeout }: Load) {
        for _ in 0..millis {
            self.now += MS;
            self.millis += 1;
            let is_due = self.millis.is_multiple_of(MILLIS_PER_WRITE * self.batch) && !self.is_stalled;
            for _ in 0..self.batch * u32::from(is_due) {
                let Some((caller, deadline)) = self.queued_writes.pop_front() else { break };
                self.answer(caller);
                *if self.now < deadline { &mut self.in_time } else { &mut self.late } += 1;
            }
            self.clients.retain(|(_, deadline)| *deadline > self.now);
            if self.millis.is_multiple_of(100) {
                self.calls.expire(self.now);
            }
            for _ in (self.millis - 1) * rate / 1_000..self.millis * rate / 1_000 {
                for _ in 0..reads {
                    let _ = self.offer(None, timeout).map(|caller| self.answer(caller));
                }
                self.write(timeout);
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn three_times_the_load_keeps_the_rate_of_useful_answers() {
    for (rate, reads, timeout) in
        [(600, 0, 1_000), (600, 9, 1_000), (600, 0, 250), (600, 0, 100), (2_000, 0, 1_000)]
    {
        let mut node = TestNode::new();
        node.run(Load { millis: 10_000, rate, reads, timeout: timeout * MS });
        // The node can answer 2,000 writes in this time.
        assert!(node.in_time >= 1_600, "{} of {rate}/s, {reads} reads, {timeout} ms", node.in_time);
        node.run(Load { millis: 2_000, rate: 100, reads, timeout: timeout * MS });
        let before = (node.calls.refused, node.late);
        node.run(Load { millis: 2_000, rate: 100, reads, timeout: timeout * MS });
        assert_eq!((node.calls.refused, node.late), before, "the node recovers with the load");
    }
}

#[test]
fn a_lasting_overload_does_not_fill_the_queue_again() {
    let mut node = TestNode::new();
    node.run(Load { millis: 3_000, rate: 600, reads: 0, timeout: 100 * MS });
    let late = node.late;
    node.run(Load { millis: 9_000, rate: 600, reads: 0, timeout: 100 * MS });
    assert_eq!(node.late, late);
}

#[test]
#[ignore = "slow"]
fn answers_in_batches_do_not_mislead_the_estimate() {
    for batch in [4, 13, 19, 22, 30] {
        let mut node = TestNode { batch, ..TestNode::new() };
        node.run(Load { millis: 10_000, rate: 600, reads: 0, timeout: 1_000 * MS });
        assert!(node.in_time >= 1_800, "{} in batches of {batch}", node.in_time);
    }
}

#[test]
fn calls_that_can_be_answered_in_time_are_not_refused() {
    let mut node = TestNode::new();
    node.run(Load { millis: 5_000, rate: 190, reads: 0, timeout: 1_000 * MS });
    node.run(Load { millis: 100, rate: 8_000, reads: 0, timeout: CALL_TIMEOUT });
    node.run(Load { millis: 5_000, rate: 10, reads: 0, timeout: CALL_TIMEOUT });
    node.run(Load { millis: MILLIS_PER_WRITE, rate: 0, reads: 0, timeout: CALL_TIMEOUT });
    assert_eq!((node.calls.refused, node.late, node.in_time), (0, 0, 1_800));
}

#[test]
fn a_stall_is_no_overload_until_the_limit_of_open_calls() {
    let mut node = TestNode::new();
    node.run(Load { millis: 1_000, rate: 100, reads: 0, timeout: 1_000 * MS });
    node.is_stalled = true;
    node.run(Load { millis: 3_000, rate: 190, reads: 0, timeout: 1_000 * MS });
    assert_eq!(node.calls.refused, 0);
    node.run(Load { millis: 1_500, rate: 2_000, reads: 0, timeout: CALL_TIMEOUT });
    assert_eq!(node.calls.len(), MAX_CALLS);
    assert!(node.calls.refused > 0);
}

#[test]
fn calls_that_the_algorithm_has_dropped_do_not_shut_out_new_ones() {
    let mut node = TestNode::new();
    node.is_stalled = true;
    node.run(Load { millis: 3_000, rate: 900, reads: 0, timeout: 1_000 * MS });
    node.queued_writes.clear();
    node.is_stalled = false;
    node.run(Load { millis: 1_100, rate: 0, reads: 0, timeout: MS });
    node.run(Load { millis: 12_000, rate: 190, reads: 0, timeout: 1_000 * MS });
    assert_eq!((node.calls.refused, node.late), (0, 0));
}

#[test]
fn a_dropped_call_does_not_hide_an_overload() {
    let mut node = TestNode::new();
    node.offer(None, 1_000 * MS).expect("the node is idle");
    node.run(Load { millis: 1_100, rate: 100, reads: 0, timeout: 1_000 * MS });
    node.run(Load { millis: 8_000, rate: 600, reads: 0, timeout: 1_000 * MS });
    assert!(node.in_time >= 1_000, "{}", node.in_time);
}

#[test]
fn calls_that_a_later_write_overtook_do_not_count_as_waiting() {
    let start = Instant::now();
    let caller = |number| Caller { client: ClientId(7), number, via: NodeId(1) };
    let expected_wait = |is_write| {
        let mut backlog = Backlog::new(start);
        (1..=100).for_each(|number| backlog.on_admission(caller(number), start));
        backlog.on_admission(caller(101), start + MS);
        assert_eq!(backlog.expected_wait(start + 2 * MS), None);
        backlog.on_answer(caller(101), is_write, start + 3 * MS);
        backlog.expected_wait(start + 200 * MS)
    };
    assert_eq!(expected_wait(true), None);
    assert!(expected_wait(false).is_some(), "a read may pass a queue of writes");
}

#[test]
fn a_further_try_of_an_open_call_is_admitted() {
    let mut node = TestNode::new();
    node.run(Load { millis: 3_000, rate: 600, reads: 0, timeout: 1_000 * MS });
    let (open, _) = *node.queued_writes.back().expect("calls are open");
    assert_eq!(node.offer(Some(Session { client: 7, number: 1 }), 100 * MS), Err(Some(Reason::Overloaded)));
    assert_eq!(node.offer(Some(session_of(open)), 100 * MS), Ok(open));
}

#[test]
fn a_call_past_its_deadline_does_not_reach_the_algorithm() {
    let mut node = TestNode::new();
    assert_eq!(node.offer(None, Duration::ZERO), Err(Some(Reason::NoAnswer)));
    let (reply, _) = oneshot::channel();
    assert_eq!(node.calls.admit(None, None, reply, node.now), None, "its client has gone");
    assert_eq!((node.calls.expired, node.calls.len()), (2, 0));
}

/// Offers writes as the server does, and returns how many of them reach the event loop. The shedder refuses
/// the others before that.
fn count_reaching_loop(node: &mut TestNode, writes: usize) -> usize {
    let mut reached = 0;
    for _ in 0..writes {
        let queued_for_loop = 0;
        if node.calls.shedder.refuse(queued_for_loop).is_none() {
            node.write(CALL_TIMEOUT);
            reached += 1;
        }
    }
    reached
}

/// Between two periodic calls of `expire`, the event loop refuses one call, and the shedder all later ones.
#[test]
fn the_loop_of_a_full_node_refuses_one_call_in_each_pulse() {
    let mut node = TestNode::new();
    assert_eq!(count_reaching_loop(&mut node, 3 * MAX_CALLS), MAX_CALLS + 1);
    node.calls.expire(node.now);
    assert_eq!(count_reaching_loop(&mut node, 100), 1);
    assert_eq!(node.calls.refused, 2);
}

#[test]
fn each_answer_of_a_full_node_makes_room_for_one_call() {
    let mut node = TestNode::new();
    count_reaching_loop(&mut node, MAX_CALLS + 1);
    for at in 0..10 {
        node.answer(node.queued_writes[at].0);
    }
    let is_refused_behind = |queued| node.calls.shedder.refuse(queued).is_some();
    assert_eq!([9, 10].map(is_refused_behind), [false, true]);
    assert_eq!(count_reaching_loop(&mut node, 100), 10);
}

/// The pushback header tells a gRPC client when to retry. Its value must vary, so that refused clients do not
/// all return together.
#[test]
fn a_repeated_refusal_has_the_same_facts_and_its_own_pushback() {
    let wait = Some(600 * MS);
    let first = overloaded(NodeId(1), "it is full", wait);
    let shedder = Shedder::default();
    shedder.cache_refusal(&first, wait);
    let mut pushbacks = HashSet::new();
    for _ in 0..20 {
        let response = shedder.refuse(MAX_CALLS).expect("there is no room");
        let status = Status::from_header_map(response.headers()).expect("it has a status");
        assert_eq!((status.code(), status.details()), (first.code(), first.details()));
        pushbacks.insert(response.headers()[PUSHBACK].as_bytes().to_vec());
    }
    assert!(pushbacks.len() > 1);
}
