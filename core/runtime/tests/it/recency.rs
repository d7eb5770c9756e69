//! The order in which `admin restore` ranks logs.
use synod_runtime::driver::Recency;

/// Returns a log with these values after its committed ones.
fn log(committed: u64, values: &[u64], ballot: u64) -> Recency {
    let last = committed + values.len() as u64;
    let entries = (committed + 1..).zip(values.iter().copied()).collect();
    Recency { committed, last, rank: [ballot, 0, last], entries, ..Recency::default() }
}

fn newest(logs: &[Recency]) -> Option<usize> {
    let all = Vec::from_iter(logs);
    (0..logs.len()).max_by_key(|index| logs[*index].order_among(&all))
}

#[test]
fn a_prefix_never_wins_whatever_its_ballot() {
    assert_eq!(newest(&[log(5, &[7], 1), log(5, &[], 9)]), Some(0));
    assert_eq!(newest(&[log(5, &[7, 8], 1), log(5, &[7], 3), log(5, &[6], 2)]), Some(0));

    let in_epoch = |log| Recency { epoch: Some(1), ..log };
    assert_eq!(newest(&[in_epoch(log(1, &[7, 8], 1)), in_epoch(log(2, &[], 2))]), Some(0));
}

#[test]
fn the_long_log_of_a_deposed_leader_loses() {
    assert_eq!(newest(&[log(5, &[7], 2), log(5, &[1, 2, 3], 1)]), Some(0));
    assert_eq!(newest(&[log(6, &[], 2), log(5, &[1, 2, 3], 1)]), Some(0));
}
