//! Checks the order within a queue's `drain`: it takes its values as listed, and then finds the queue empty.
//! The search cannot see that, because the dequeues of one drain have the same times.
use std::collections::{BTreeMap, HashMap};

use crate::{History, Op, Operation, Output, Value, Verdict, Violation, Why};

/// Takes the order that the search has found, and returns another verdict unless each drain agrees with it.
pub(crate) fn check(history: &History, order: &[usize]) -> Option<Verdict> {
    let operations: Vec<Operation> = history.operations().collect();
    let mut enqueues = HashMap::<_, Vec<usize>>::new();
    let mut drains = BTreeMap::<_, Vec<usize>>::new();
    for (number, Operation { client, key, op, call, returned }) in operations.iter().enumerate() {
        match (op, returned) {
            (Op::Enq(value), _) => enqueues.entry((key, value)).or_default().push(number),
            (Op::Deq, Some(end)) if end.at > *call => {
                drains.entry((call, history.client_name(*client))).or_default().push(number);
            }
            _ => {}
        }
    }
    drains.retain(|_, dequeues| dequeues.len() > 1);

    let unknown = Some(Verdict::Unknown { why: Why::DrainOrder, prefix: Vec::new() });
    for drain in drains.values() {
        // Of the values so far, this one has the enqueue that was called last.
        let mut latest: Option<(u64, usize, usize)> = None;
        for &dequeue in drain {
            let Some(value) = taken(&operations[dequeue]) else { continue };
            let key = &operations[dequeue].key;
            let Some(&[enqueue]) = enqueues.get(&(key, value)).map(Vec::as_slice) else { return unknown };

            let Operation { call, returned, .. } = &operations[enqueue];
            if let Some((later_call, later_enqueue, earlier_dequeue)) = latest
                && returned.as_ref().is_some_and(|end| end.at < later_call)
            {
                let line = history.line(dequeue);
                let reason =
                    format!("line {line}: a `drain` lists {value} after a value that was enqueued later");
                let involved = vec![enqueue, later_enqueue, earlier_dequeue, dequeue];
                let violation = Violation::new(dequeue, key.clone(), reason, involved);
                return Some(Verdict::NotLinearizable(Box::new(violation)));
            }
            latest = latest.max(Some((*call, enqueue, dequeue)));
        }
    }

    if all_end_empty(&operations, order, drains.into_values().collect()) { None } else { unknown }
}

/// Returns whether the order empties the queue after each drain has taken its values, and before it returns.
fn all_end_empty(operations: &[Operation], order: &[usize], drains: Vec<Vec<usize>>) -> bool {
    let mut positions = vec![0; operations.len()];
    let mut lengths = HashMap::<_, usize>::new();
    let mut leaves_empty = Vec::new();
    for (position, &number) in order.iter().enumerate() {
        positions[number] = position;
        let Operation { key, op, .. } = &operations[number];
        let length = lengths.entry(key).or_default();
        *length = if let Op::Enq(_) = op { *length + 1 } else { length.saturating_sub(1) };
        leaves_empty.push(*length == 0);
    }

    drains.iter().all(|drain| {
        let Operation { key, returned, .. } = &operations[drain[0]];
        let end = returned.as_ref().map_or(u64::MAX, |end| end.at);
        let last = drain.iter().map(|&dequeue| positions[dequeue]).max().unwrap_or_default();
        let mut in_time = (last..order.len()).take_while(|&position| operations[order[position]].call <= end);
        in_time.any(|position| leaves_empty[position] && operations[order[position]].key == *key)
    })
}

fn taken(dequeue: &Operation) -> Option<&Value> {
    match &dequeue.returned.as_ref()?.output {
        Output::Value(value) => Some(value),
        _ => None,
    }
}
