//! Tests the invariant monitor with records that no correct coordinator would write.
use std::borrow::Cow;

use synod_mapreduce::{
    Attempt, Counters, JobId, Phase, Record, TaskId, Timer, View, Watch, WorkerId,
    invariants::name,
    text::{Program, TextJob},
};
use synod_protocol::{
    Caller, ClientId, Effect, Effects, Input, NodeId, Nodes, Observer as _, Place, Shared, Step, StepKind,
    Time, Violation,
};

use crate::cluster::{Server, config};

/// Passes one step of the coordinator, node 1, to the monitor.
fn observe_step(watch: &mut Watch<TextJob>, what: StepKind<'_, Server>) -> Result<(), Violation> {
    let coordinator = Effects::default().boot(Time::ZERO, NodeId(1), &config(1), Default::default());
    let step = Step { number: 0, at: Time::ZERO, place: Place::Node(NodeId(1)), what };
    watch.observe(&step, Nodes::new(&[Some(coordinator)]))
}

/// Returns a step that writes this record. Its input does not matter.
fn writes(record: Record<TextJob>) -> StepKind<'static, Server> {
    StepKind::Handled {
        clock: Time::ZERO,
        packet: None,
        input: Cow::Owned(Input::Timer(Timer::Heartbeat)),
        effects: Cow::Owned(vec![Effect::Persist(record)]),
        view: View::default(),
    }
}

/// The monitor rejects the commit of an attempt that is not in progress as soon as the record is written.
/// Otherwise a counterexample would have to wait for the fsync, and could not be written as a list of
/// actions.
#[test]
fn a_rule_is_broken_by_the_record_and_not_by_its_sync() {
    let job = TextJob { program: Program::WordCount, splits: vec![vec![]], partitions: 1 };
    let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
    let assigned = || {
        let task = TaskId { job: JobId(1), phase: Phase::Map, number: 0 };
        writes(Record::Assigned { attempt: Attempt(1), task, worker: WorkerId { node: NodeId(2), life: 1 } })
    };
    let committed =
        || writes(Record::Committed { attempt: Attempt(1), output: None, counters: Counters::new() });
    let mut watch = Watch::default();
    assert_eq!(observe_step(&mut watch, writes(Record::Accepted { caller, job: Shared::new(job) })), Ok(()));
    assert_eq!(observe_step(&mut watch, assigned()), Ok(()));
    // The crash takes the second record back, and its number may be used again.
    assert_eq!(observe_step(&mut watch, StepKind::Crashed { records: 1 }), Ok(()));
    let broken = observe_step(&mut watch.clone(), committed()).expect_err("nobody has the task");
    assert_eq!(broken.property, name::FENCED);
    assert_eq!(observe_step(&mut watch, assigned()), Ok(()));
}
