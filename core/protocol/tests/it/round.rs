//! The terms of a lease in the round of a message.
use std::time::Duration;

use synod_protocol::round::{Round, Terms};

#[test]
fn a_round_without_a_lease_is_its_number() {
    for number in [0, 1, 1 << 50, u64::MAX] {
        let round = Round { number, lease: None };
        assert_eq!((round.encode(), Round::decode(number)), (number, round));
    }
}

#[test]
fn the_encoding_keeps_the_number_and_never_lengthens_a_lease() {
    let granted = |micros| Some(Terms::Granted(Duration::from_micros(micros)));
    let asked = Some(Terms::Asked { drift_ppm: 1_000_000 });
    for (number, sent, received) in [
        ((1 << 42) - 1, asked, asked),
        (1 << 42, asked, None),
        (7, granted(199), granted(100)),
        (7, granted(u64::MAX), granted(104_857_500)),
    ] {
        assert_eq!(Round::decode(Round { number, lease: sent }.encode()), Round { number, lease: received });
    }
}
