//! Tests counters at their maximum, clocks of the far future, copied ids and invalid bytes. Each gives an
//! error, and changes nothing.
//!
//! The forged bytes follow the encoding. A vector clock has `V`, the number of entries, a (process gap,
//! counter) pair of varints for each, and a CRC-16. After `I`, for an interval tree clock, each byte 2 opens
//! another level of the tree.
use insta::assert_snapshot;
use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_vector_clock::{
    ClockError, DecodeError, Dense, Encoded, HybridClock, IntervalTreeClock, LamportClock, LamportStamp,
    MatrixClock, ProcessId, Sparse, Timestamp, VectorClock, VersionVector,
};

const ONE: ProcessId = ProcessId(1);
const TWO: ProcessId = ProcessId(2);

/// The call fails like this, and changes nothing.
fn refuses<C: Clone + PartialEq + std::fmt::Debug, T: PartialEq + std::fmt::Debug>(
    clock: &mut C,
    call: impl FnOnce(&mut C) -> Result<T, ClockError>,
    error: ClockError,
) {
    let before = clock.clone();
    assert_eq!(call(clock), Err(error));
    assert_eq!(*clock, before);
}

#[test]
fn counters_do_not_wrap() {
    let mut lamport = LamportClock::new(ONE);
    let last = LamportStamp { time: u64::MAX, process: TWO };
    refuses(&mut lamport, |clock| clock.receive(last), ClockError::Exhausted);

    let full = VectorClock::<Sparse>::of([(ONE, u64::MAX), (TWO, 7)]).expect("sparse");
    refuses(&mut full.clone(), |clock| clock.tick(ONE), ClockError::Exhausted);
    refuses(&mut VectorClock::default(), |clock| clock.receive(ONE, &full), ClockError::Exhausted);
    let mut two = VectorClock::default();
    two.receive(TWO, &full).expect("its own counter has room");
    assert_eq!((two.get(ONE), two.get(TWO)), (u64::MAX, 8));

    let mut version = VersionVector::<Sparse>::of([(ONE, u64::MAX)]).expect("sparse");
    refuses(&mut version, |version| version.update(ONE), ClockError::Exhausted);

    let mut hybrid = HybridClock::new(u64::MAX);
    refuses(&mut hybrid, |clock| clock.receive(Timestamp(u64::MAX), 0), ClockError::Exhausted);
}

#[test]
fn a_dense_clock_has_no_place_for_numbers_drawn_at_random() {
    let far = ProcessId(1 << 40);
    let error = ClockError::NoPlace { process: far, places: Dense::PLACES };
    refuses(&mut VectorClock::<Dense>::default(), |clock| clock.tick(far), error.clone());
    let message = VectorClock::of([(ONE, 3)]).expect("a low number");
    refuses(&mut VectorClock::<Dense>::default(), |clock| clock.receive(far, &message), error);
}

#[test]
fn a_clock_fifty_years_ahead_takes_nobody_with_it() {
    const YEAR_MS: u64 = 365 * 24 * 3_600_000;
    let wall_ms = 56 * YEAR_MS;
    let mut clock = HybridClock::new(500);
    clock.now(wall_ms).expect("a good wall clock");
    let ahead = Timestamp::from_millis(wall_ms + 50 * YEAR_MS).expect("there is such a time");
    let error = ClockError::AheadOfWallClock { by_ms: 50 * YEAR_MS, most_ms: 500 };
    refuses(&mut clock, |clock| clock.receive(ahead, wall_ms), error);
    let near = Timestamp::from_millis(wall_ms + 500).expect("there is such a time");
    assert!(clock.receive(near, wall_ms).expect("as much as is allowed") > near);
    refuses(&mut clock, |clock| clock.now(u64::MAX), ClockError::NoSuchTime { wall_ms: u64::MAX });
}

#[test]
fn time_goes_on_while_the_wall_clock_is_back() {
    let mut clock = HybridClock::new(500);
    let before = clock.now(1_000_000).expect("a good wall clock");
    let mut latest = before;
    for _ in 0..70_000 {
        let next = clock.now(10).expect("a wall clock that jumped back");
        assert!(next > latest);
        latest = next;
    }
    assert_eq!(latest.millis(), 1_000_001, "65,536 events are a millisecond");
    assert_eq!(clock.drift_ms(10), 999_991);
    clock.confirm(2_000_000);
    assert_eq!(clock.now(2_000_000), Timestamp::from_millis(2_000_000), "the wall clock has caught up");
}

#[test]
fn no_timestamp_above_the_bound_on_disk() {
    let mut clock = HybridClock::restarted(500, Timestamp::default());
    let next = Timestamp::from_millis(1_000).expect("there is such a time");
    refuses(&mut clock, |clock| clock.now(1_000), ClockError::BoundNotWritten { next });
    let bound = clock.next_bound(1_000, 100).expect("there is such a time");
    clock.bound_is_written(bound);
    assert_eq!(clock.now(1_000), Ok(next));
    assert!(clock.now(1_100).is_ok() && clock.now(1_102).is_err());
}

#[test]
fn interval_tree_clocks_are_forked_and_not_copied() {
    let mut one = IntervalTreeClock::seed();
    let copy = one.clone();
    refuses(&mut one, |clock| clock.join(&copy), ClockError::OverlappingIds);
    let mut message = one.peek();
    refuses(&mut message, IntervalTreeClock::event, ClockError::Anonymous);
    refuses(&mut message, IntervalTreeClock::fork, ClockError::Anonymous);
    // A process that forks forever, and is never joined by a child.
    let mut forks = 0;
    while one.fork().is_ok() {
        forks += 1;
    }
    assert_eq!(forks, 512);
    refuses(&mut one, IntervalTreeClock::fork, ClockError::TooDeep);
    one.event().expect("it can go on itself");
    assert_eq!(IntervalTreeClock::from_bytes(&one.to_bytes()), Ok(one));
}

#[test]
fn a_matrix_clock_has_members() {
    assert_eq!(MatrixClock::new(TWO, [ONE]), Err(ClockError::NotAMember { process: TWO }));
    let mut one = MatrixClock::new(ONE, [ONE]).expect("a member");
    let two = MatrixClock::new(TWO, [ONE, TWO]).expect("a member");
    refuses(&mut one, |clock| clock.receive(&two), ClockError::NotAMember { process: TWO });
}

/// Content with a checksum that is right, as another program might write it.
fn sealed(content: &[u8]) -> Vec<u8> {
    // CRC-16 by its definition: the remainder of a division, bit by bit.
    let mut remainder = 0xffff_u16;
    for bit in content.iter().flat_map(|byte| (0..8).rev().map(move |bit| byte >> bit & 1 == 1)) {
        let is_odd = (remainder >> 15 == 1) != bit;
        remainder = remainder << 1 ^ if is_odd { 0x1021 } else { 0 };
    }
    [content, &remainder.to_be_bytes()].concat()
}

#[test]
fn bytes_that_nobody_wrote_are_no_clock() {
    type Clock = VectorClock<Sparse>;
    assert_eq!(Clock::from_bytes(&[]), Err(DecodeError::CutShort));
    assert_eq!(Clock::from_bytes(b"V\x01\x01\x01\x00\x00"), Err(DecodeError::Damaged));
    assert_eq!(Clock::from_bytes(&sealed(b"V\x01\x01\x03")), Ok(Clock::of([(ONE, 3)]).expect("sparse")));
    let version = VersionVector::<Sparse>::of([(ONE, 3)]).expect("sparse").to_bytes();
    assert_eq!(Clock::from_bytes(&version), Err(DecodeError::OtherKind { expected: b'V', found: b'U' }));
    let max = [0xff; 9];
    let malformed = [
        b"V\x01\x01\x03\x00".to_vec(),
        b"V\x01\x01\x00".to_vec(),
        b"V\x01\x81\x00\x03".to_vec(),
        [b"V\x01", &max[..], b"\x02\x03"].concat(),
        [b"V\x02\x05\x01", &max[..], b"\x01\x01"].concat(),
        [b"V\x02", &max[..], b"\x01\x01\x00\x01"].concat(),
    ];
    let errors = malformed
        .map(|content| Clock::from_bytes(&sealed(&content)).expect_err("it is malformed").to_string());
    assert_snapshot!(errors.join("\n"), @"
    malformed clock: it has trailing bytes
    malformed clock: a counter of 0 must be omitted
    malformed clock: a number has leading zeros
    malformed clock: a number has more than 64 bits
    malformed clock: a process has more than 64 bits
    malformed clock: a process has more than 64 bits
    ");
    // A count that promises more than there is takes no memory.
    assert_eq!(Clock::from_bytes(&sealed(&[b"V", &max[..], b"\x01"].concat())), Err(DecodeError::CutShort));
    let far = VectorClock::<Sparse>::of([(ProcessId(1 << 40), 1)]).expect("sparse").to_bytes();
    let error = VectorClock::<Dense>::from_bytes(&far).expect_err("a dense clock has no such place");
    assert_snapshot!(error, @"malformed clock: a process does not fit a dense clock");
    let deep = [&b"I"[..], &[2; 100_000]].concat();
    let error = IntervalTreeClock::from_bytes(&sealed(&deep)).expect_err("a tree that would fill the stack");
    assert_snapshot!(error, @"malformed clock: a tree is too deep");
}

/// Sixteen bits of checksum see every alteration of up to sixteen bits in a row (`laws.rs` tries single
/// ones). Of others, they miss one in 65,536 at most.
#[test]
#[ignore = "slow"]
fn few_alterations_pass_for_another_clock() {
    let clock = VectorClock::<Sparse>::of((1..=3).map(|process| (ProcessId(process), 1000 * process)));
    let bytes = clock.expect("sparse").to_bytes();
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(42);
    let mut missed = 0;
    const ALTERED: u32 = 300_000;
    for _ in 0..ALTERED {
        let mut altered = bytes.clone();
        for _ in 0..3 {
            let at = rng.random_range(0..altered.len());
            altered[at] = rng.random();
        }
        missed += u32::from(altered != bytes && VectorClock::<Sparse>::from_bytes(&altered).is_ok());
    }
    assert!(missed <= ALTERED.div_ceil(1 << 16), "{missed} of {ALTERED}");
}
