//! Checks objects that are only read, and whose initial value is unknown: each one holds what its first read
//! found.
use crate::{History, Verdict, Violation, hash::FastMap, history::Answer, sort};

/// Returns an order of all reads, or two that contradict each other.
pub(crate) fn check(history: &History) -> Verdict {
    if let Some((one, other)) = contradiction(history) {
        let key = history.operation(other).key;
        let reason = format!(
            "{}, but line {} had read a different value, and no operation changed it",
            history.blamed(other),
            history.line(one),
        );
        let mut violation = Violation::new(other, key, reason, vec![one, other]);
        violation.prefix.push(one);
        return Verdict::NotLinearizable(Box::new(violation));
    }

    let mut order: Vec<usize> =
        (0..history.len()).filter(|&number| !history.packed()[number].is_open()).collect();
    sort::by_key(&mut order, |&number| (history.packed()[number].call, history.packed()[number].returned));
    Verdict::Linearizable { order }
}

/// Returns the first two reads of an object, in response order, that found different values.
pub(crate) fn contradiction(history: &History) -> Option<(usize, usize)> {
    let mut found = FastMap::<u32, (usize, Answer)>::default();
    let mut answered =
        history.packed().iter().enumerate().filter(|(_, operation)| !operation.is_open()).collect::<Vec<_>>();
    sort::by_number(&mut answered, |(_, operation)| operation.returned);
    for (number, operation) in answered {
        let answer = operation.class.answer;
        let &mut (first, known) = found.entry(operation.key.0).or_insert((number, answer));
        if known != answer {
            return Some((first, number));
        }
    }
    None
}
