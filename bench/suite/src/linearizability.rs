//! The linearizability checker on generated histories. `scripts/bench-porcupine` compares it with Porcupine,
//! which is a Go library.
use std::cell::LazyCell;

use criterion::{Criterion, Throughput::Elements};
use synod_bench_linearizability::{Case, with_wrong_answer};
use synod_linearizability::{DataType, Options, Verdict, check, verify};

use crate::{cpu_time::CpuTime, group::Group};

pub fn benches(criterion: &mut Criterion<CpuTime>) {
    let mut group = Group::new(criterion, "linearizability");
    let options = Options::default().explain(false);
    for data_type in DataType::ALL {
        let case = Case::long(data_type);
        let history = LazyCell::new(|| case.history());
        let is_linearizable = |verdict| {
            let Verdict::Linearizable { order } = verdict else { panic!("{data_type}: {verdict:?}") };
            verify(&history, &order).expect("the order explains every answer");
        };
        let name = format!("{data_type}/linearizable");
        group.bench(&name, Elements(case.operations), || check(&history, &options), is_linearizable);

        // For locks and banks it takes seconds to find an answer that the unanswered calls cannot explain, if
        // there is one.
        if matches!(data_type, DataType::Register | DataType::KeyValue | DataType::Queue | DataType::Set) {
            let wrong = LazyCell::new(|| {
                with_wrong_answer(&history)
                    .expect("the history is well-formed")
                    .expect("an answer can be wrong")
            });
            let is_violation =
                |verdict| assert!(matches!(verdict, Verdict::NotLinearizable(_)), "{verdict:?}");
            let name = format!("{data_type}/wrong-answer");
            group.bench(&name, Elements(case.operations), || check(&wrong, &options), is_violation);
        }
    }
}
