//! The recorder keeps the real order of calls from many threads, and never passes what it has not checked.
use std::{sync::Mutex, thread};

use insta::assert_snapshot;
use synod_linearizability::{Model, Op, Options, Output, Recorder};

/// Issues consecutive numbers from 0.
struct Tickets;

impl Model for Tickets {
    type Op = ();
    type Output = u32;
    type State = u32;

    fn initial(&self) -> u32 {
        0
    }

    fn step(&self, state: &u32, (): &(), output: Option<&u32>, next: &mut Vec<u32>) {
        if output.is_none_or(|number| number == state) {
            next.push(state + 1);
        }
    }
}

#[test]
fn threads_share_a_history_that_a_model_checks() {
    let recorder = Recorder::default();
    let counter = Mutex::new(0..);
    let take = || {
        let call = recorder.call(());
        let number = counter.lock().unwrap().next().unwrap();
        call.returned(number);
    };
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                for _ in 0..200 {
                    take();
                }
            });
        }
    });

    recorder.check_model(&Tickets, &Options::default()).unwrap();

    recorder.call(()).returned(799);
    let rejection = recorder.check_model(&Tickets, &Options::default()).unwrap_err();
    assert!(rejection.explanation.starts_with("not linearizable: operation 800 (() → 799) "), "{rejection}");
    assert!(rejection.html.contains("799"));
}

#[test]
fn a_refused_write_has_no_effect_and_no_answer_is_no_verdict() {
    let recorder = Recorder::default();
    let explanation = || recorder.check(&Options::default()).unwrap_err().explanation;
    drop(recorder.call(Op::Write(1.into())));
    assert_snapshot!(explanation(), @"not checked: no call has an answer; record each answer with `returned`");
    recorder.call(Op::Write(2.into())).refused();
    recorder.call(Op::Read).returned(Output::Value(2.into()));
    assert_snapshot!(explanation(), @"
    not linearizable: operation 2: client 2 [3, 4]: read returned 2, but no operation called by then explains that result
      operation 2: read → 2 [3, 4]
    ");
    drop(recorder.call(Op::Get));
    assert_eq!(explanation(), "not checked: `get` needs a key: use `call_on`");
}
