//! Checks the order of the values in a queue's `drain`. The search cannot see it, because the dequeues of one
//! drain have the same times.
use std::collections::{BTreeMap, HashMap};

use crate::{History, Op, Operation, Output, Return, Verdict, Violation, Why};

/// Returns a verdict if a drain lists a value before one that was enqueued earlier, or one that was enqueued
/// twice.
pub(crate) fn check(history: &History) -> Option<Verdict> {
    let mut enqueues = HashMap::<_, Vec<usize>>::new();
    let mut drains = BTreeMap::<_, Vec<_>>::new();
    for (number, Operation { client, key, op, call, returned }) in history.operations().enumerate() {
        match (op, returned) {
            (Op::Enq(value), _) => enqueues.entry((key, value)).or_default().push(number),
            (Op::Deq, Some(Return { at, output: Output::Value(value) })) if at > call => {
                drains.entry((call, history.client_name(client))).or_default().push((number, (key, value)));
            }
            _ => {}
        }
    }

    for drain in drains.values().filter(|drain| drain.len() > 1) {
        // Of the values so far, this one has the enqueue that was called last.
        let mut latest: Option<(u64, usize, usize)> = None;
        for (dequeue, value) in drain {
            let Some(&[enqueue]) = enqueues.get(value).map(Vec::as_slice) else {
                return Some(Verdict::Unknown { why: Why::RepeatedInDrain, prefix: Vec::new() });
            };
            let Operation { key, call, returned, .. } = history.operation(enqueue);
            if let Some((later_call, later_enqueue, earlier_dequeue)) = latest
                && returned.is_some_and(|end| end.at < later_call)
            {
                let line = history.line(*dequeue);
                let reason =
                    format!("line {line}: a `drain` lists {} after a value that was enqueued later", value.1);
                let operations = vec![enqueue, later_enqueue, earlier_dequeue, *dequeue];
                return Some(Verdict::NotLinearizable(Box::new(Violation::new(
                    *dequeue, key, reason, operations,
                ))));
            }
            latest = latest.max(Some((call, enqueue, *dequeue)));
        }
    }
    None
}
