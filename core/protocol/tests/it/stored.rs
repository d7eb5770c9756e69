//! The stored text forms of faults and violations. These texts are formats that stored files contain, so
//! they are not snapshots.
use synod_protocol::fault::{Fault, FaultEvent, InjectedFault, Partition, Phase};
use synod_protocol::stored::{self, Members};
use synod_protocol::{Cause, NodeId, Time, Violation};

/// Four nodes, of which n4 is Byzantine.
const MEMBERS: Members<'static> = Members { count: 4, byzantine: 0b1000, names: &[] };

fn ids(ids: &[u32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

#[track_caller]
fn assert_stored_as(event: FaultEvent, text: &str) {
    assert_eq!(stored::fault_text(&event), text);
    assert_eq!(stored::parse_fault(text, MEMBERS), event);
    let json = serde_json::to_string(&event).unwrap();
    assert_eq!(serde_json::from_str::<FaultEvent>(&json).unwrap(), event);
}

/// Returns one fault for each form of text.
fn faults() -> Vec<(InjectedFault, &'static str)> {
    let at_n2 = |kind| InjectedFault::new(kind, &[NodeId(2)]);
    let two_way = |bridge| Partition::TwoWay { sides: [ids(&[1]), ids(&[2, 3])], bridge };
    let mut filter = at_n2(Fault::Filter);
    filter.message_kind = Some("Vote".to_owned());
    vec![
        (two_way(None).into(), "cut n1 | n2 n3"),
        (two_way(Some(NodeId(4))).into(), "cut n1 | n2 n3, bridged by n4"),
        (InjectedFault::cutting(Fault::Flapping, two_way(None)), "flapping: cut n1 | n2 n3"),
        (Partition::OneWay { from: ids(&[3]), to: ids(&[1, 2]) }.into(), "one-way cut n3 -> n1 n2"),
        (Partition::Ring(ids(&[3, 1, 4, 2])).into(), "ring of majorities n3 - n1 - n4 - n2"),
        (InjectedFault::new(Fault::PowerFailure, &ids(&[2, 1])), "power failure n2 n1"),
        (filter, "no Vote from or to n2"),
        (at_n2(Fault::ClockJump).with_amount_ms(40), "the clock of n2 jumps by 40 ms"),
        (at_n2(Fault::Crash), "crash n2"),
        (at_n2(Fault::CrashLoop), "crash loop n2"),
        (at_n2(Fault::Disk), "slow disk n2"),
        (at_n2(Fault::FullDisk), "full disk n2"),
        (at_n2(Fault::FailedSync), "the next sync of n2 fails"),
        (at_n2(Fault::BitRot), "bit rot n2"),
        (at_n2(Fault::LatentError), "latent sector error n2"),
        (at_n2(Fault::Misdirection), "misdirected write n2"),
        (at_n2(Fault::Pause), "paused n2"),
        (at_n2(Fault::SlowNode), "slow node n2"),
        (at_n2(Fault::ClockStrobe), "strobed clock n2"),
        (at_n2(Fault::Clog), "clogged n2"),
        (at_n2(Fault::Disconnect), "the connections of n2 break"),
    ]
}

#[test]
fn faults_keep_their_stored_text() {
    for (fault, text) in faults() {
        assert_stored_as(FaultEvent::Began(fault.clone()), text);
        assert_stored_as(FaultEvent::Ended(fault), &format!("healed: {text}"));
    }
    assert_stored_as(FaultEvent::AllEnded, "healed: everything");
    for text in ["", "cut the cake", "paused for lunch", "healed: a wound"] {
        assert_stored_as(FaultEvent::Other(text.to_owned()), text);
    }
}

#[test]
fn the_cut_off_nodes_of_a_stored_phase_follow_from_the_cluster() {
    let liveness = |cut_off, byzantine_active| {
        FaultEvent::Phase(Phase::liveness(ids(&[1, 2]), ids(cut_off), byzantine_active))
    };
    assert_stored_as(liveness(&[3, 4], false), "liveness phase: n1 n2 healed");
    assert_stored_as(liveness(&[3], true), "liveness phase: n1 n2 healed, and the liars go on");
    assert_stored_as(FaultEvent::Phase(Phase::convergence(ids(&[3]))), "liveness phase: n3 healed too");
}

#[test]
fn maelstrom_traces_name_their_nodes_from_zero() {
    let names = ["n0", "n1", "n2"].map(String::from);
    let event = stored::parse_fault("ring of majorities n2 n0 n1", Members { names: &names, ..MEMBERS });
    assert_eq!(event, FaultEvent::Began(Partition::Ring(ids(&[3, 1, 2])).into()));
}

#[test]
fn a_shrunk_partition_names_only_the_remaining_nodes() {
    for (before, after) in [
        ("cut n1 n5 | n2 n4, bridged by n3", "cut n1 | n2 n4, bridged by n3"),
        ("cut n1 n3 | n2 n4, bridged by n5", "cut n1 n3 | n2 n4"),
        ("one-way cut n5 n4 -> n2 n10", "one-way cut n4 -> n2"),
        ("ring of majorities n5 - n1 - n4 - n2 - n3", "ring of majorities n1 - n4 - n2 - n3"),
    ] {
        let mut partition = stored::parse_partition(before, MEMBERS).unwrap();
        partition.shrink_to(4);
        assert_eq!(stored::partition_text(&partition), after);
    }
}

/// Writes a violation as a file has it, and reads it back.
fn reread(violation: &Violation) -> Violation {
    serde_json::from_value(serde_json::to_value(violation).unwrap()).unwrap()
}

#[test]
fn a_panic_keeps_its_cause_and_location_even_if_its_message_names_other_nodes() {
    for at in [Some(Time(5)), None] {
        for input in [Some("Vote from n1"), None] {
            let panic = Violation::panic(NodeId(3), at, input, "n1 leads; n2 too, at once");
            let read = reread(&panic.clone().raised_at(Some("src/lib.rs:12".into())));
            assert_eq!((read.cause(), read.location()), (panic.cause(), Some("src/lib.rs:12")));
            assert_eq!(read.heading(), "n3 panicked");
        }
    }
}

#[test]
fn only_a_liveness_violation_has_healed_nodes() {
    let stalled = Violation::stalled(Violation::LIVENESS, &ids(&[1, 3]), "idle while n2 and n4 were down");
    assert_eq!(*reread(&stalled).cause(), Cause::Stalled { healed: ids(&[1, 3]) });
    assert_eq!(*reread(&Violation::new("Agreement", stalled.message())).cause(), Cause::Check);
}

#[test]
fn a_message_that_ends_like_a_location_is_the_same_violation_after_it_was_stored() {
    let violation = Violation::new("Agreement", "they differ (src/lib.rs:12)");
    assert!(reread(&violation).is_same(&violation));
}
