//! `synod sweep` of every algorithm: it keeps what it promises under the faults that it is made for, and its seeds come into
//! what they are about.
use std::{env, sync::atomic::AtomicBool};

use synod_lab::{
    ALGORITHMS, Entry, Fault,
    draw::Overrides,
    sweep::{Options, plan::Seeds, sweep, tally::Tally},
};
use synod_simulator::Tally as Situations;

/// `SYNOD_SEEDS=2000 cargo test --release -p synod-tests sweeps` runs so many of each kind.
pub(crate) fn seeds() -> Option<u64> {
    env::var("SYNOD_SEEDS").ok().map(|seeds| seeds.parse().expect("SYNOD_SEEDS is a number"))
}

fn swept(entry: &Entry, seeds: u64, faults: &[Fault], set: &[(&str, &str)]) -> Tally {
    let set = set.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    let options = Options {
        faults: faults.to_vec(),
        overrides: Overrides { scenario: None, set },
        keep_going: true,
        ..Options::new(&entry.subject, Seeds { from: 0, to: seeds })
    };
    let swept = sweep(&entry.subject, &options, &AtomicBool::new(false), &mut ());
    assert!(swept.refused.is_none(), "{}: {:?}", entry.name(), swept.refused);
    swept.tally
}

#[test]
fn every_algorithm_keeps_its_promises_and_comes_into_every_situation() {
    for entry in ALGORITHMS {
        let (name, faults) = (entry.name(), entry.subject.faults);
        let mut tallies = vec![swept(entry, seeds().unwrap_or(60), faults, &[])];
        if faults.contains(&Fault::Wipe) {
            // So few seeds hardly ever draw a cluster that can do without a disk, and then lose one.
            tallies.push(swept(entry, 20, &[Fault::Wipe], &[("nodes", "7")]));
        }
        let mut sometimes = Situations::default();
        for Tally { violated, undecided, sometimes: these, .. } in &tallies {
            assert!(violated.is_empty() && undecided.is_empty(), "{name}: {violated:?} {undecided:?}");
            sometimes += these;
        }
        let situations = sometimes.iter().count();
        assert!(
            situations >= 4,
            "{name} names {situations} situations in `Simulated::sometimes`: name four or more, to see what its runs test"
        );
        assert_eq!(sometimes.unreached().collect::<Vec<_>>(), [] as [&str; 0], "{name}: {sometimes:?}");
    }
}

/// The classic counterexample, found and not written down: one side pre-commits and commits, the other aborts.
#[test]
fn a_partition_breaks_three_phase_commit() {
    let three_phase = ALGORITHMS.iter().find(|entry| entry.name() == "3pc").expect("it is registered");
    let violated = swept(three_phase, 50, &[Fault::Partition], &[]).violated;
    assert!(violated.iter().any(|violated| violated.property == "AC1 Agreement"), "{violated:?}");
}
