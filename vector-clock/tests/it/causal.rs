//! Causal delivery and stability, in any order of arrival.
use proptest::prelude::*;
use synod_vector_clock::{
    CausalBuffer, CausalMessage, ClockError, Dot, ProcessId, StabilityTracker, VersionVector,
};

const PROCESSES: usize = 3;

fn id(process: usize) -> ProcessId {
    ProcessId(process as u64 + 1)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// Whatever order messages arrive in, and however often: each is delivered once, after all that its
    /// sender had delivered. In the end every process has every message, none waits, and all of it is stable.
    #[test]
    fn messages_are_delivered_once_and_after_their_causes(
        steps in prop::collection::vec((any::<bool>(), 0..PROCESSES, any::<prop::sample::Index>()), 0..60),
    ) {
        let mut buffers = vec![CausalBuffer::new(1_000); PROCESSES];
        let mut delivered: Vec<Vec<CausalMessage<usize>>> = vec![Vec::new(); PROCESSES];
        let mut sent: Vec<CausalMessage<usize>> = Vec::new();
        let mut receive = |process: usize, buffer: &mut CausalBuffer<usize>, message: &CausalMessage<usize>| {
            buffer.receive(message.clone()).expect("there is room");
            delivered[process].extend(std::iter::from_fn(|| buffer.deliver()));
        };
        for (number, (sends, process, which)) in steps.into_iter().enumerate() {
            if sends || sent.is_empty() {
                sent.push(buffers[process].send(id(process), number).expect("small counters"));
            } else {
                receive(process, &mut buffers[process], &sent[which.index(sent.len())]);
            }
        }
        for (process, buffer) in buffers.iter_mut().enumerate() {
            // What is missing is asked for, one by one.
            while let Some(dot) = buffer.missing().first().copied() {
                receive(process, buffer, sent.iter().find(|message| message.dot() == dot).expect("it was sent"));
            }
            prop_assert_eq!(buffer.waiting(), 0);
            sent.iter().rev().for_each(|message| receive(process, buffer, message));
        }
        let mut stability = StabilityTracker::new((0..PROCESSES).map(id));
        for (process, (buffer, delivered)) in buffers.iter().zip(&delivered).enumerate() {
            prop_assert_eq!(buffer.delivered(), buffers[0].delivered());
            let others = sent.iter().filter(|message| message.from != id(process)).count();
            prop_assert_eq!(delivered.len(), others, "each message of another process, once");
            let mut after: VersionVector = VersionVector::default();
            for message in delivered {
                let mut causes = message.clock.iter().filter(|(from, _)| ![id(process), message.from].contains(from));
                let is_after_causes = causes.all(|(process, counter)| after.contains(Dot { process, counter }));
                prop_assert!(is_after_causes);
                prop_assert_eq!(after.next(message.from), Ok(message.dot()));
                after.insert_up_to(message.dot()).expect("sparse");
            }
            // This process has not reported what it has, so no message can be stable yet.
            prop_assert!(process == 0 || !sent.iter().any(|message| stability.is_stable(message.dot())));
            stability.has(id(process), buffer.delivered()).expect("a member");
        }
        prop_assert_eq!(&stability.stable(), buffers[0].delivered());
    }
}

fn message(from: u64, clock: &[(u64, u64)], body: &'static str) -> CausalMessage<&'static str> {
    let clock = clock.iter().map(|(process, counter)| (ProcessId(*process), *counter));
    CausalMessage { from: ProcessId(from), clock: VersionVector::of(clock).expect("sparse"), body }
}

#[test]
fn messages_that_make_no_sense_are_refused() {
    let mut buffer = CausalBuffer::new(1);
    let uncounted = message(1, &[(2, 1)], "whose number is 0");
    assert_eq!(buffer.receive(uncounted), Err(ClockError::Uncounted { process: ProcessId(1) }));
    buffer.receive(message(1, &[(1, u64::MAX)], "from the far future")).expect("it can wait");
    assert_eq!(buffer.missing(), [Dot { process: ProcessId(1), counter: 1 }]);
    let dot = Dot { process: ProcessId(1), counter: u64::MAX };
    let other = message(1, &[(1, u64::MAX)], "another of that name");
    assert_eq!(buffer.receive(other), Err(ClockError::UsedTwice { dot }));
    let early = message(2, &[(2, 2)], "one more that has to wait");
    assert_eq!(buffer.receive(early), Err(ClockError::BufferFull { most: 1 }));
    buffer.receive(message(2, &[(2, 1)], "what can be delivered has room")).expect("at once");
    assert_eq!(buffer.deliver().map(|message| message.from), Some(ProcessId(2)));
    assert_eq!((buffer.deliver(), buffer.waiting()), (None, 1));
}

/// A process that lost its state would send its first message a second time under the same name.
#[test]
fn a_number_is_not_used_twice() {
    let mut buffer = CausalBuffer::new(10);
    let later = message(1, &[(1, 1), (2, 1)], "from an earlier life");
    buffer.receive(later).expect("it waits for process 2");
    let dot = Dot { process: ProcessId(1), counter: 1 };
    assert_eq!(buffer.send(ProcessId(1), "anew"), Err(ClockError::UsedTwice { dot }));
    assert_eq!(buffer.delivered(), &VersionVector::default());
}

#[test]
fn who_is_silent_holds_the_cut_back_until_it_leaves() {
    let one = ProcessId(1);
    let two = ProcessId(2);
    let stranger = ProcessId(3);
    let updates = VersionVector::of([(one, 5)]).expect("sparse");
    let mut stability = StabilityTracker::new([one, two]);
    stability.has(one, &updates).expect("a member");
    assert_eq!(stability.stable(), VersionVector::default());
    assert_eq!(stability.has(stranger, &updates), Err(ClockError::NotAMember { process: stranger }));
    stability.leave(two);
    assert_eq!(stability.stable(), updates);
    assert!(stability.is_stable(Dot { process: one, counter: 5 }));
    assert!(!stability.is_stable(Dot { process: one, counter: 6 }));
}
