//! The statistical claims of the papers, in small groups. The seeds are fixed, so the averages are the same
//! in every run.
use synod_gossip_lab::{rumour::Rumour, swim::Swim};
use synod_lab_core::testing::measure;

/// Demers et al., Table 1: the residue is 18 % at k = 1, and 3.7 % at k = 2.
#[test]
fn a_rumour_misses_the_share_of_the_sites_that_the_paper_says() {
    let run = ["nodes=200", "clients=1", "safety=2500ms", "operations=20", "liveness.operations=0"];
    let set = [&run[..], &["load.updates=1", "node.anti_entropy_every=0"]].concat();
    let residue = measure::<Rumour>("node.k=1,2", 0..6, &set).column("residue_percent");
    assert!((14.0..22.0).contains(&residue[0]) && (2.0..5.5).contains(&residue[1]), "{residue:?}");
}

/// Das et al., §3.1: a member sends a ping and an ack in each period, however large the group is.
#[test]
fn the_load_of_a_member_does_not_grow_with_the_group() {
    let set = ["clients=1", "safety=3s", "operations=20", "liveness.operations=0", "load.leaves=0"];
    let packets = measure::<Swim>("nodes=4,64", 0..2, &set).column("packets_per_period");
    assert!(packets.len() == 2 && packets.iter().all(|it| (1.9..2.1).contains(it)), "{packets:?}");
}

#[test]
fn declaring_a_member_failed_is_no_false_alarm_if_the_liveness_phase_has_cut_it_off() {
    let set = ["clients=1", "safety=3s", "liveness.operations=20", "client.think=500ms..600ms"];
    assert_eq!(measure::<Swim>("nodes=5", 0..3, &set).column("false_alarms"), [0.0]);
}
