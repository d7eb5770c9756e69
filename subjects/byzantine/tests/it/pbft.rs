//! The claims of the PBFT paper, and what a replica does with the messages of Byzantine nodes. Four replicas;
//! n5 is the gateway.
//!
//! n1 is the primary of views 0 and 4. Commands append one digit to the state.
use proptest::{prelude::*, test_runner::RngSeed};
use serde::{Deserialize, Serialize};
use synod_byzantine::{merkle::Hash, pbft::*};
use synod_protocol::{
    Answer, Caller, ClientId, Effects, Message as _, NodeId, Shared, StateMachine, by_hand,
};

mod progress;
mod signatures;

/// Appends digits, so that the result shows the order of all commands.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Digits(u64);

impl StateMachine for Digits {
    type Command = u64;
    type Output = u64;
    type Snapshot = u64;

    fn apply(&mut self, digit: &u64) -> u64 {
        self.0 = self.0.wrapping_mul(10).wrapping_add(*digit);
        self.0
    }
    fn is_read_only(_: &u64) -> bool {
        false
    }
    fn query(&self, _: &u64) -> u64 {
        self.0
    }
    fn snapshot(&self) -> u64 {
        self.0
    }
    fn restore(snapshot: &u64) -> Self {
        Digits(*snapshot)
    }
}

/// The tests play the Byzantine nodes themselves, so no observer watches.
type Cluster = by_hand::Cluster<Pbft<Digits>, ()>;

/// Returns a cluster that takes a checkpoint after every two batches.
fn cluster() -> Cluster {
    Cluster::with(Config { checkpoint_every: 2, window: 4, piece_bytes: 16, ..Config::new(4) }, 5, |_| Ok(()))
}

/// Runs one command to its end.
fn call(cluster: &mut Cluster, digit: u64) -> Caller {
    let caller = cluster.call(5, digit as u32, 1, digit);
    cluster.deliver();
    caller
}

fn status(cluster: &Cluster, id: u32) -> Status {
    cluster.node(id).replica().unwrap().status()
}

fn signed<T: Statement>(signer: u32, body: T) -> Signed<T> {
    let mut out = Effects::<Pbft<Digits>>::default();
    out.set_place(NodeId(signer));
    Signed::new(NodeId(signer), body, &mut out)
}

/// Returns the request of client `digit` to append that digit.
fn batch(digit: u64) -> Batch<Digits> {
    Shared::new(vec![signed(5, Request { client: ClientId(digit as u32), number: 1, command: digit })])
}

fn vote(phase: Phase, view: u64, seq: u64, digit: u64) -> Vote {
    Vote { phase, view, seq, digest: digest(&batch(digit)) }
}

fn pre_prepare(signer: u32, view: u64, seq: u64, digit: u64) -> Message<Digits> {
    Message::PrePrepare(signed(signer, vote(Phase::Prepare, view, seq, digit)), batch(digit))
}

fn certified(vote: Vote, signers: &[u32], digit: u64) -> Certified<Digits> {
    let signatures = signers.iter().map(|id| (NodeId(*id), signed(*id, vote).signature)).collect();
    Certified { certificate: Certificate { vote, signatures }, batch: batch(digit) }
}

fn view_change(
    signer: u32,
    view: u64,
    prepared: Vec<Certified<Digits>>,
) -> Shared<Signed<ViewChange<Digits>>> {
    Shared::new(signed(signer, ViewChange { view, stable: None, prepared }))
}

/// Hands n3 a message from n1, and returns why it was ignored. An ignored message must change nothing.
fn refusal(cluster: &mut Cluster, message: Message<Digits>) -> Option<Invalid> {
    let before = cluster.node(3).clone();
    let seen = cluster.events().len();
    cluster.hand(1, 3, message);
    let Some((_, Event::Ignored { why, .. })) = cluster.events().get(seen).cloned() else { return None };
    assert_eq!(*cluster.node(3), before);
    Some(why)
}

/// Lets the backups hear of a client's call, and time out.
fn suspect(cluster: &mut Cluster, client: u32, backups: &[u32]) {
    cluster.fire(5, Timer::Retry(ClientId(client)));
    cluster.deliver();
    backups.iter().for_each(|id| cluster.fire(*id, Timer::View));
}

/// Makes calls of which n3 hears nothing, and then connects it again.
fn without_n3(mut cluster: Cluster, calls: u64) -> Cluster {
    cluster.isolate(3);
    (1..=calls).for_each(|digit| _ = call(&mut cluster, digit));
    cluster.heal();
    cluster
}

/// Lets a replica notice that it makes no progress.
fn stall(cluster: &mut Cluster, id: u32) {
    (0..2).for_each(|_| cluster.fire(id, Timer::Status));
}

#[test]
fn two_quorums_share_a_correct_replica_and_the_correct_ones_are_a_quorum() {
    for replicas in 4..100 {
        let config = Config::new(replicas);
        let n = replicas as usize;
        assert!(2 * config.quorum() - n > config.f() && config.quorum() <= n - config.f(), "{n}");
    }
}

/// §4.2
#[test]
fn a_decision_takes_2n_times_n_minus_1_messages_between_replicas() {
    for (replicas, expected) in [(4, 24), (7, 84), (10, 180)] {
        let mut cluster = Cluster::with(Config::new(replicas), replicas + 1, |_| Ok(()));
        let caller = cluster.call(replicas + 1, 1, 1, 7);
        // The gateway's request and each replica's reply are delivered too.
        assert_eq!(cluster.deliver(), 1 + expected + replicas as usize);
        assert_eq!(cluster.answers_to(caller), [&Answer::Done(7)]);
    }
}

/// §4.1
#[test]
fn the_gateway_believes_only_equal_replies_of_f_plus_one_replicas() {
    let mut cluster = cluster();
    let caller = cluster.call(5, 1, 1, 7);
    for (replica, output, answers) in [(1, 9, 0), (1, 9, 0), (2, 7, 0), (3, 7, 1)] {
        let outcomes = vec![Outcome { client: ClientId(1), number: 1, output }];
        cluster.hand(replica, 5, Message::Reply(signed(replica, Reply { view: 0, outcomes })));
        assert_eq!(cluster.answers_to(caller), vec![&Answer::Done(7); answers]);
    }
}

/// §4.2
#[test]
fn a_backup_accepts_one_batch_for_a_view_and_number_also_after_a_crash() {
    let mut cluster = cluster();
    assert_eq!(refusal(&mut cluster, pre_prepare(1, 0, 1, 7)), None);
    cluster.crash(3);
    cluster.restart(3);
    assert_eq!(refusal(&mut cluster, pre_prepare(1, 0, 1, 8)), Some(Invalid::Equivocation));
}

#[test]
fn invalid_messages_are_ignored_and_counted() {
    let commit = vote(Phase::Commit, 0, 1, 7);
    let prepare = vote(Phase::Prepare, 0, 1, 7);
    let mut one_invalid = certified(commit, &[1, 2, 4], 7);
    one_invalid.certificate.signatures[1].1 = signed(1, commit).signature;
    let unsigned = Shared::new(vec![signed(1, Request { client: ClientId(7), number: 1, command: 7 })]);
    let new_view = |view_changes| {
        Message::NewView(Shared::new(signed(1, NewView { view: 4, view_changes, pre_prepares: Vec::new() })))
    };
    let cases = [
        (Message::Vote(Signed { signer: NodeId(2), ..signed(1, commit) }), Invalid::Signature),
        (Message::Vote(signed(5, commit)), Invalid::Signer),
        (pre_prepare(2, 0, 1, 7), Invalid::Signer),
        (pre_prepare(1, 0, 5, 7), Invalid::OutsideWindow),
        (pre_prepare(1, 4, 1, 7), Invalid::FutureView),
        (Message::PrePrepare(signed(1, prepare), batch(8)), Invalid::Digest),
        (
            Message::PrePrepare(signed(1, Vote { digest: digest(&unsigned), ..prepare }), unsigned),
            Invalid::Signer,
        ),
        (new_view(Vec::new()), Invalid::NoQuorum),
        (new_view([1, 2, 4].map(|id| view_change(id, 3, Vec::new())).into()), Invalid::Malformed),
        (Message::Decided(certified(commit, &[1, 1, 2], 7)), Invalid::RepeatedSigner),
        (Message::Decided(certified(commit, &[1, 2], 7)), Invalid::NoQuorum),
        (Message::Decided(certified(commit, &[1, 2, 4], 8)), Invalid::Digest),
        (Message::Decided(certified(prepare, &[1, 2, 4], 7)), Invalid::Malformed),
        (Message::Decided(one_invalid), Invalid::Signature),
        (Message::Stable(certified(commit, &[1, 2, 4], 7).certificate), Invalid::Malformed),
        (Message::ViewChange(view_change(1, 1, vec![certified(prepare, &[1, 2], 7)])), Invalid::NoQuorum),
    ];
    for (message, why) in cases {
        assert_eq!(refusal(&mut cluster(), message.clone()), Some(why), "{message}");
    }
}

/// §4.4
#[test]
fn a_new_view_keeps_a_committed_batch_and_fills_the_gap_before_it() {
    let mut cluster = cluster();
    let first = cluster.call(5, 7, 1, 7);
    let second = cluster.call(5, 8, 1, 8);
    cluster.deliver_link(5, 1);
    // No backup sees batch 1, and the next primary, n2, also misses batch 2.
    cluster.drop_if(
        |it| matches!(&it.message, Message::PrePrepare(vote, _) if vote.body.seq == 1 || it.to.0 == 2),
    );
    cluster.deliver();
    cluster.crash(1);
    suspect(&mut cluster, 7, &[2, 3]);
    cluster.deliver();
    assert_eq!(cluster.answers_to(second), [&Answer::Done(8)]);
    assert_eq!(cluster.answers_to(first), [&Answer::Done(87)]);
    assert!((2..=4).all(|id| status(&cluster, id).view == 1 && status(&cluster, id).executed == 3));
}

/// §4.4
#[test]
fn a_backup_accepts_only_the_new_view_that_takes_the_batch_of_the_highest_view() {
    let prepared = |view, digit| vec![certified(vote(Phase::Prepare, view, 1, digit), &[1, 2, 4], digit)];
    let new_view = |signers: [u32; 3], digits: &[u64]| {
        let changes = signers.into_iter().zip([prepared(0, 7), prepared(1, 8), prepared(0, 7)]);
        let view_changes = changes.map(|(id, prepared)| view_change(id, 4, prepared)).collect();
        let pre_prepares = digits.iter().map(|digit| signed(1, vote(Phase::Prepare, 4, 1, *digit))).collect();
        Message::NewView(Shared::new(signed(1, NewView { view: 4, view_changes, pre_prepares })))
    };
    let mut cluster = cluster();
    assert_eq!(refusal(&mut cluster, new_view([1, 2, 4], &[7])), Some(Invalid::WrongNewView));
    assert_eq!(refusal(&mut cluster, new_view([1, 2, 4], &[])), Some(Invalid::WrongNewView));
    assert_eq!(refusal(&mut cluster, new_view([1, 1, 4], &[8])), Some(Invalid::RepeatedSigner));
    assert_eq!(refusal(&mut cluster, new_view([1, 2, 4], &[8])), None);
    assert_eq!(status(&cluster, 3).view, 4);
}

/// §4.5.2
#[test]
fn f_liars_force_no_view_change_and_their_flood_takes_no_memory() {
    let mut cluster = cluster();
    let flood = |cluster: &mut Cluster, views: std::ops::Range<u64>| {
        for view in views {
            cluster.hand(1, 3, Message::ViewChange(view_change(1, view, Vec::new())));
            cluster.hand(1, 3, Message::Vote(signed(1, vote(Phase::Commit, view, 1, 7))));
        }
        // The length of the debug output stands for the size of the replica's state.
        format!("{:?}", cluster.node(3)).len()
    };
    assert_eq!(flood(&mut cluster, 100..101), flood(&mut cluster, 101..200));
    assert_eq!(status(&cluster, 3).view, 0);
    let counted = (3, Event::Ignored { from: NodeId(1), why: Invalid::FutureView });
    assert_eq!(cluster.events(), vec![counted; 2 * 99]);
    cluster.hand(2, 3, Message::ViewChange(view_change(2, 5, Vec::new())));
    assert_eq!(status(&cluster, 3).view, 5);
}

/// §4.5.2
#[test]
fn the_timer_for_a_new_view_waits_for_a_quorum_and_doubles() {
    let mut cluster = cluster();
    cluster.crash(1);
    call(&mut cluster, 7);
    suspect(&mut cluster, 7, &[3]);
    assert!(!cluster.is_armed(3, Timer::View));
    // n2 and n4 ask for view 1 and then for view 5. n2 is the primary of both, and starts neither.
    for view in 1..=2 {
        [2, 4].into_iter().for_each(|id| {
            cluster.hand(id, 3, Message::ViewChange(view_change(id, 4 * view - 3, Vec::new())))
        });
    }
    let timeouts = cluster.steps.iter().filter(|step| step.place == synod_protocol::Place::Node(NodeId(3)));
    let timeouts = timeouts.flat_map(|step| step.what.effects()).filter_map(|effect| match effect {
        synod_protocol::Effect::SetTimer(Timer::View, after) => Some(after.start.as_millis()),
        _ => None,
    });
    assert_eq!(timeouts.collect::<Vec<_>>(), [500, 1000, 2000]);
}

/// §4.3
#[test]
fn a_replica_that_is_behind_fetches_the_state_and_refuses_a_wrong_piece() {
    let mut cluster = without_n3(cluster(), 5);
    assert_eq!(cluster.disk(1).log.keys().collect::<Vec<_>>(), [&5]);
    stall(&mut cluster, 3);
    cluster.deliver_if(|it| it.message.kind() != "Piece");
    let Message::Piece(piece) = cluster.network[0].message.clone() else { panic!("a piece is on its way") };
    for wrong in [Piece { text: "{}".into(), ..piece.clone() }, Piece { count: piece.count - 1, ..piece }] {
        assert_eq!(refusal(&mut cluster, Message::Piece(wrong)), Some(Invalid::Digest));
    }
    cluster.deliver();
    assert_eq!(cluster.node(3).replica().unwrap().state().state_machine(), &Digits(12345));
}

#[test]
fn a_quorum_that_crashes_between_prepare_and_commit_finishes_without_a_view_change() {
    let mut cluster = cluster();
    cluster.crash(4);
    let caller = cluster.call(5, 7, 1, 7);
    cluster.deliver_if(|it| it.message.kind() != "Commit");
    cluster.drop_if(|_| true);
    for id in 1..=3 {
        cluster.crash(id);
        cluster.restart(id);
    }
    (1..=3).for_each(|id| stall(&mut cluster, id));
    cluster.deliver();
    assert_eq!(cluster.answers_to(caller), [&Answer::Done(7)]);
}

/// The certificate of a checkpoint that n3 has not reached.
fn stable(seq: u64) -> Message<Digits> {
    Message::Stable(certified(vote(Phase::Checkpoint, 0, seq, 7), &[1, 2, 4], 7).certificate)
}

#[test]
fn a_primary_cannot_stop_a_backups_timer_by_leaving_it_behind_a_checkpoint() {
    let request = Message::Request(batch(7)[0].clone());
    for (messages, is_timed) in [([request.clone(), stable(2)], true), ([stable(2), request], false)] {
        let mut cluster = cluster();
        messages.into_iter().for_each(|message| cluster.hand(1, 3, message));
        assert_eq!((status(&cluster, 3).stable, cluster.is_armed(3, Timer::View)), (2, is_timed));
    }
}

/// §4.5.2
#[test]
fn a_request_that_a_liar_shows_only_to_a_backup_reaches_the_primary() {
    for is_lost_once in [false, true] {
        let mut cluster = cluster();
        cluster.hand(4, 3, Message::Request(batch(7)[0].clone()));
        if is_lost_once {
            cluster.drop_if(|_| true);
            cluster.fire(3, Timer::Status);
        }
        cluster.deliver();
        assert_eq!((status(&cluster, 3).executed, cluster.is_armed(3, Timer::View)), (1, false));
    }
}

#[test]
fn a_replica_that_never_stalls_catches_up_when_the_others_wait_for_it() {
    let mut cluster = without_n3(cluster(), 5);
    stall(&mut cluster, 1);
    assert_eq!(cluster.deliver(), 3, "no status answers a status");
    cluster.fire(3, Timer::Status);
    cluster.deliver();
    assert_eq!(status(&cluster, 3).executed, 5);
}

/// Messages that are signed correctly, by any node, with numbers at the edges.
fn any_message() -> impl Strategy<Value = Message<Digits>> {
    let number = || prop::sample::select(vec![0, 1, 2, 3, 4, 5, u64::MAX - 1, u64::MAX]);
    let phase = prop::sample::select(vec![Phase::Prepare, Phase::Commit, Phase::Checkpoint]);
    (0..9, 1..=6_u32, phase, number(), number(), 1..3_u64).prop_map(
        |(kind, signer, phase, view, seq, digit)| {
            let vote = vote(phase, view, seq, digit);
            let certified = certified(vote, &[1, 2, 4], digit);
            match kind {
                0 => Message::Request(batch(digit)[0].clone()),
                1 => Message::PrePrepare(signed(signer, vote), batch(digit)),
                2 => Message::Vote(signed(signer, vote)),
                3 => Message::ViewChange(view_change(signer, seq, vec![certified; digit as usize - 1])),
                4 => Message::Status(Status { view, is_changing: digit == 1, stable: seq, executed: seq }),
                5 => Message::Decided(certified),
                6 => Message::Stable(certified.certificate),
                7 => Message::Fetch { seq, index: view },
                _ => Message::Piece(Piece {
                    seq,
                    index: 0,
                    count: view,
                    root: Hash::default(),
                    proof: vec![],
                    text: "é".into(),
                }),
            }
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn no_message_makes_a_node_panic(inputs in prop::collection::vec((0..7_u32, 1..=5_u32, any_message()), 1..40)) {
        let mut cluster = cluster();
        for (from, to, message) in inputs {
            cluster.hand(from, to, message);
            for timer in [Timer::View, Timer::Status] {
                if from == 2 && cluster.is_armed(to, timer) {
                    cluster.fire(to, timer);
                }
            }
        }
    }
}
