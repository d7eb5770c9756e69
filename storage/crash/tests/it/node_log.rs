//! The tester drives the log of Synod's nodes, which was written without it. The model is the list of the
//! records' lengths.
use std::sync::Arc;

use synod_runtime_log::{Log, Owner, Replay, frame};
use synod_storage_crash::{Durability, Error, Rng, SimFolder, Subject, Tester};

struct NodeLog;

#[derive(Clone, Debug)]
enum Op {
    Commit { length: usize },
    Snapshot,
}

#[derive(Default)]
struct Lengths(Vec<usize>);

impl Replay for Lengths {
    fn snapshot(&mut self, content: &[u8]) -> Result<(), String> {
        self.0 = content.chunks(2).map(|pair| usize::from(pair[0]) << 8 | usize::from(pair[1])).collect();
        Ok(())
    }

    fn record(&mut self, content: &[u8]) -> Result<(), String> {
        self.0.push(content.len());
        if content.iter().all(|byte| *byte == 7) { Ok(()) } else { Err("the record is torn".into()) }
    }
}

impl Subject for NodeLog {
    /// A log must be dropped after an error, so an operation takes it out and puts it back only if it
    /// succeeds.
    type Store = Option<(Log, Vec<usize>)>;
    type Op = Op;
    type Model = Vec<usize>;

    fn generate(&self, rng: &mut Rng) -> Op {
        if rng.below(4) == 0 { Op::Snapshot } else { Op::Commit { length: rng.below(900) } }
    }

    fn update(&self, model: &mut Vec<usize>, op: &Op) {
        if let Op::Commit { length } = op {
            model.push(*length);
        }
    }

    fn open(&self, folder: SimFolder) -> Result<Self::Store, Error> {
        let owner =
            Owner { cluster: "test".into(), algorithm: "lengths".into(), node: 1, replaced_disk: None };
        let mut lengths = Lengths::default();
        Ok(Some((Log::open(Arc::new(folder), &owner, 2_000, &mut lengths)?.log, lengths.0)))
    }

    fn run(&self, store: &mut Self::Store, op: &Op, model: &Vec<usize>) -> Result<Durability, Error> {
        let (mut log, _) = store.take().ok_or(Error::Store("the log has failed".into()))?;
        match op {
            Op::Commit { length } => {
                let mut frames = Vec::new();
                frame::append(&mut frames, log.records(), |payload| payload.extend(vec![7; *length]));
                log.commit(&frames, log.records() + 1)?;
            }
            Op::Snapshot => {
                let content: Vec<u8> =
                    model.iter().flat_map(|length| (*length as u16).to_be_bytes()).collect();
                log.begin_snapshot()?.write(&content)?;
            }
        }
        *store = Some((log, model.clone()));
        Ok(Durability::Synced)
    }

    /// A log shows its records only when it is opened, so the store remembers them.
    fn read(&self, store: &mut Self::Store) -> Result<Vec<usize>, Error> {
        Ok(store.as_ref().ok_or(Error::Store("the log has failed".into()))?.1.clone())
    }
}

#[test]
#[ignore = "slow"]
fn the_log_of_a_node_survives_every_fault() {
    let report = Tester { ops: 6, ..Tester::default() }
        .check(&NodeLog, 0..3)
        .unwrap_or_else(|failure| panic!("{failure}"));
    assert!(
        report.power_failures > 100 && report.io_errors > 100 && report.in_recovery > 1_000,
        "{report:?}"
    );
}
