//! The order, the bound and the deadlines of a queue.
use proptest::{collection::vec, prelude::*};
use synod_rpc_policies::{Order, Queue, Time};

use crate::seeded;

proptest! {
    #![proptest_config(seeded())]

    /// A request is the time of its arrival, with its deadline.
    #[test]
    fn each_request_comes_out_once_and_none_is_served_late(
        is_oldest_first: bool,
        bound in 1..6usize,
        steps in vec((0..6u8, proptest::option::of(0..12u64)), 0..100),
    ) {
        let order = if is_oldest_first { Order::OldestFirst } else { Order::NewestFirst };
        let (mut queue, mut pushed, mut out) = (Queue::new(order, bound).unwrap(), Vec::new(), Vec::new());
        for ((step, timeout), now) in steps.into_iter().zip(0..) {
            let before: Vec<(u64, Option<Time>)> = queue.iter().copied().collect();
            let is_live = |(_, deadline): &(u64, Option<Time>)| deadline.is_none_or(|it| Time(now) < it);
            let (live, mut expired): (Vec<_>, _) = (before.iter().copied().filter(is_live).collect(), Vec::new());
            match step {
                0 | 1 => {
                    let served = queue.pop(Time(now), |it| expired.push(it));
                    prop_assert_eq!(served.as_ref(), if is_oldest_first { live.first() } else { live.last() });
                    out.extend(served);
                }
                2 => {
                    queue.expire(Time(now), |it| expired.push(it));
                    prop_assert!(queue.iter().eq(&live));
                }
                _ => {
                    let request = (now, timeout.map(|timeout| Time(now + timeout)));
                    let dropped = queue.push(request, request.1);
                    let loser = || if is_oldest_first { request } else { before[0] };
                    prop_assert_eq!(dropped, (before.len() == bound).then(loser));
                    pushed.push(request);
                    out.extend(dropped);
                }
            }
            prop_assert!(queue.len() <= bound && !expired.iter().any(is_live));
            out.extend(expired);
        }
        queue.retain(|request| {
            out.push(*request);
            false
        });
        out.sort_unstable();
        prop_assert!(queue.is_empty());
        prop_assert_eq!(out, pushed);
    }
}
