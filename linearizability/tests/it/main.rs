//! Tests the checker against known verdicts, a brute-force search, and malformed input.
mod stateright;
mod spec;

mod blame;
mod brute_force;
mod columns;
mod cost;
mod custom;
mod etcd;
mod fields;
mod html;
mod jepsen;
mod known;
mod limits;
mod logs;
mod long;
mod malformed;
mod monitor;
mod recorder;
mod random;
mod recorded;
mod spellings;
mod text;
mod ties;
mod explanations;
mod transactions;
mod versions;
mod weaker;
mod wgl;

use synod_linearizability::{
    DataType, History, HistoryBuilder, Op, Operation, Options, ReadOptions, Verdict, Violation, check, verify,
};

/// Reads and checks a text. `expected` is `✓` or `✗`.
#[track_caller]
fn expect(text: &str, expected: &str) {
    assert_eq!(if is_linearizable(&read(text)) { "✓" } else { "✗" }, expected, "{text}");
}

/// Reads a history. Like `synod lin`, this gives an unfamiliar status its most permissive meaning.
fn read(text: &str) -> History {
    if let Ok((history, _)) = History::read_with_columns(text, &ReadOptions::default(), Default::default())
        && !history.tally().doubts().is_empty()
    {
        return history;
    }
    History::read(text, &ReadOptions::default()).unwrap_or_else(|error| panic!("{error}:\n{text}"))
}

/// Returns the parse error of a text that must have one.
fn refused(text: &str) -> String {
    History::read(text, &ReadOptions::default()).expect_err(text).to_string()
}

/// Returns Jepsen's events for one operation of process 0. `rest` has the other members of its end.
fn event_pair(function: &str, argument: &str, end: &str, rest: &str) -> String {
    let event = |kind: &str, rest: &str| format!("{{:process 0, :type :{kind}, :f :{function}, {rest}}}\n");
    event("invoke", &format!(":value {argument}")) + &event(end, rest)
}

fn table(rows: &str) -> String {
    format!("client,op,key,value,start,end\n{rows}")
}

fn of_type(data_type: DataType, operations: Vec<Operation>) -> History {
    let mut builder = HistoryBuilder::default().data_type(data_type);
    for operation in operations {
        builder.push(operation).unwrap();
    }
    builder.finish().unwrap()
}

/// Returns the violation of a history that must have one.
fn refuted(history: &History) -> Violation {
    match check(history, &Options::default()) {
        Verdict::NotLinearizable(violation) => *violation,
        other => panic!("{other:?}:\n{}", history.to_jsonl()),
    }
}

fn is_linearizable(history: &History) -> bool {
    violation(history).is_none()
}

/// Checks a history without bounds; an order or a counterexample is verified before it is believed.
fn violation(history: &History) -> Option<Violation> {
    match check(history, &Options::default()) {
        Verdict::Linearizable { order } => {
            verify(history, &order)
                .unwrap_or_else(|error| panic!("{error}: {order:?}\n{}", history.to_jsonl()));
            None
        }
        Verdict::NotLinearizable(violation) => {
            let counterexample_history = history.restricted_to(&violation.counterexample);
            let text = || format!("{violation:?}\n{}", history.to_jsonl());
            assert!(violation.counterexample.contains(&violation.stuck), "{}", text());

            // Brute force knows the general types, from their usual start. The others have oracles in their
            // own tests.
            let is_general = DataType::ALL.contains(&counterexample_history.data_type())
                && counterexample_history.initial().is_none()
                && !counterexample_history
                    .operations()
                    .any(|operation| matches!(operation.op, Op::GetAndSet(_)));
            if counterexample_history.len() <= 8 && is_general {
                assert!(
                    !brute_force::is_linearizable(&counterexample_history),
                    "brute force finds an order: {}",
                    text()
                );
            }

            let again = check(&counterexample_history, &Options::default());
            assert!(matches!(again, Verdict::NotLinearizable(_)), "{}", text());
            Some(*violation)
        }
        other => panic!("no bound was set: {other:?}"),
    }
}
