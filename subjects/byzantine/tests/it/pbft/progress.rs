//! Progress with impatient clients, under load, and beside a primary that wastes space.
//!
//! Sections refer to Castro and Liskov (1999). n1 to n4 are replicas, n1 is the first primary, and n5 is the
//! clients' gateway.
use std::{collections::BTreeMap, time::Duration};

use synod_protocol::Effect;

use super::*;

/// §4.4. The primary is down, and one client goes on to its next call after each deadline. Each timer fires
/// as early as it may.
#[test]
fn a_client_that_gives_up_and_calls_again_gets_a_dead_primary_replaced() {
    for deadline_ms in [100, 400, 1000] {
        let mut cluster = cluster();
        let mut deadlines = BTreeMap::new();
        cluster.crash(1);
        for ms in (0..4_000).step_by(10) {
            let now = Duration::from_millis(ms);
            if ms % deadline_ms == 0 {
                cluster.call(5, 1, ms / deadline_ms + 1, 1);
            }
            cluster.deliver();
            for step in std::mem::take(&mut cluster.told) {
                for effect in step.effects {
                    match effect {
                        Effect::SetTimer(timer, after) => {
                            _ = deadlines.insert((step.node.0, timer), now + after.start)
                        }
                        Effect::CancelTimer(timer) => _ = deadlines.remove(&(step.node.0, timer)),
                        _ => {}
                    }
                }
            }
            let expired = deadlines.extract_if(.., |(id, _), at| *id != 1 && *at <= now);
            expired.for_each(|((id, timer), _)| cluster.fire(id, timer));
        }
        let answered = cluster.answers.len() as u64;
        assert!(answered >= 3_000 / deadline_ms, "{answered} answers with a deadline of {deadline_ms} ms");
        assert_eq!(status(&cluster, 3).view, 1);
    }
}

fn proposal(seq: u64, digits: &[u64]) -> Message<Digits> {
    let batch = Shared::new(digits.iter().map(|digit| batch(*digit)[0].clone()).collect());
    Message::PrePrepare(
        signed(1, Vote { phase: Phase::Prepare, view: 0, seq, digest: digest(&batch) }),
        batch,
    )
}

#[test]
fn a_backup_refuses_a_request_that_is_repeated_or_numbered_or_executed() {
    let mut cluster = cluster();
    call(&mut cluster, 7);
    assert_eq!(refusal(&mut cluster, proposal(3, &[8])), None);
    for digits in [&[9, 9][..], &[9, 8], &[9, 7]] {
        assert_eq!(refusal(&mut cluster, proposal(4, digits)), Some(Invalid::Malformed), "{digits:?}");
    }
    assert_eq!(refusal(&mut cluster, proposal(4, &[9, 6])), None);
}

#[test]
fn a_batch_is_bounded_in_bytes_and_a_large_request_travels_alone() {
    // So large a window leaves each batch fewer bytes than one request has.
    let mut cluster =
        Cluster::with(Config { window: 100_000, in_flight: 1, ..Config::new(4) }, 5, |_| Ok(()));
    (1..=3).for_each(|digit| _ = cluster.call(5, digit as u32, 1, digit));
    cluster.deliver();
    assert_eq!((cluster.answers.len(), status(&cluster, 3).executed), (3, 3));
    assert_eq!(refusal(&mut cluster, proposal(4, &[8, 9])), Some(Invalid::Malformed));
}

#[test]
fn a_backup_accepts_a_larger_batch_than_it_would_propose() {
    let mut cluster = Cluster::with(Config { batch: 1, ..Config::new(4) }, 5, |_| Ok(()));
    assert_eq!(refusal(&mut cluster, proposal(1, &[8, 9])), None);
}

/// §4.3. Two more checkpoints become stable before the request for pieces arrives.
#[test]
fn a_state_transfer_ends_although_later_checkpoints_become_stable() {
    let mut cluster = without_n3(cluster(), 5);
    stall(&mut cluster, 3);
    let is_no_fetch = |it: &by_hand::Envelope<Message<Digits>>| it.message.kind() != "Fetch";
    cluster.deliver_if(is_no_fetch);
    for digit in 6..=8 {
        cluster.call(5, digit as u32, 1, digit);
        cluster.deliver_if(is_no_fetch);
    }
    assert_eq!((status(&cluster, 1).stable, status(&cluster, 3).stable), (8, 4));
    cluster.deliver();
    assert_eq!(cluster.node(3).replica().unwrap().state().state_machine(), &Digits(12_345_678));
}

/// n1 names a checkpoint first, and then sends one piece for each tick.
#[test]
fn a_liar_that_sends_pieces_slowly_runs_out_of_time() {
    let mut cluster =
        without_n3(Cluster::with(Config { piece_bytes: 1, ..Config::new(4) }, 5, |_| Ok(())), 16);
    cluster.hand(1, 3, Message::Stable(cluster.disk(1).stable.clone().unwrap()));
    let ticks = (0..100).find(|tick| {
        let is_held =
            |message: &Message<Digits>| matches!(message, Message::Piece(piece) if piece.index > *tick);
        cluster.deliver_if(|it| it.from != NodeId(1) || !is_held(&it.message));
        cluster.fire(3, Timer::Status);
        status(&cluster, 3).executed == 16
    });
    // The first source of a transfer gets eight ticks of the status timer. Then n3 asks another replica.
    assert_eq!(ticks, Some(8));
}
