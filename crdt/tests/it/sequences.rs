//! The guarantees of sequences: all replicas agree on the order, and Fugue keeps a user's consecutive
//! insertions together.
use std::collections::BTreeSet;

use proptest::{prelude::*, sample::Index};
use synod_crdt::{Fugue, FugueRule, Lattice, ProcessId, RgaRule, Rule, Sequence};

use crate::trial::joined;

/// Types the text from back to front, always at the same place.
fn type_backwards<R: Rule>(text: &mut Sequence<char, R>, who: ProcessId, index: usize, insertions: &str) {
    for letter in insertions.chars().rev() {
        text.insert(who, index, letter).expect("a place in the text");
    }
}

/// The lecture: what two people type back to front at one place is interleaved by RGA, and not by Fugue.
#[test]
fn typed_back_to_front_at_one_place() {
    fn both_type<R: Rule>() -> String {
        let start: Sequence<char, R> = Sequence::default();
        let mut at_anna = start.clone();
        let mut at_ben = start;
        type_backwards(&mut at_anna, ProcessId(1), 0, "milk");
        type_backwards(&mut at_ben, ProcessId(2), 0, "EGGS");
        assert_eq!(joined(&at_anna, &at_ben), joined(&at_ben, &at_anna));
        joined(&at_anna, &at_ben).iter().collect()
    }
    assert_eq!(both_type::<RgaRule>(), "EmGiGlSk");
    assert_eq!(both_type::<FugueRule>(), "EGGSmilk");
}

/// Generates the positions at which one user inserts, each relative to that user's own text so far.
fn insertions() -> impl Strategy<Value = Vec<Index>> {
    prop::collection::vec(any::<Index>(), 1..8)
}

/// A text by one person, some of it deleted again.
fn text<R: Rule>(positions: &[Index], deleted: &[Index]) -> Sequence<u32, R> {
    let mut text = Sequence::default();
    for (value, offset) in (0..).zip(positions) {
        text.insert(ProcessId(9), offset.index(text.len() + 1), value).expect("a place in the text");
    }
    for offset in deleted.iter().take(positions.len()) {
        text.delete(offset.index(text.len())).expect("a place in the text");
    }
    text
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// Three people type at one place of a text at the same time, each in any direction. With Fugue, each
    /// user's text stays together.
    #[test]
    fn fugue_keeps_together_what_was_typed_in_one_go(
        before in prop::collection::vec(any::<Index>(), 0..8),
        deleted in prop::collection::vec(any::<Index>(), 0..8),
        at in any::<Index>(),
        people in [insertions(), insertions(), insertions()],
    ) {
        let start: Fugue<u32> = text(&before, &deleted);
        let at = at.index(start.len() + 1);
        let mut all = start.clone();
        for (person, positions) in (1..).zip(&people) {
            let mut own = start.clone();
            for (insertions, offset) in positions.iter().enumerate() {
                own.insert(ProcessId(person), at + offset.index(insertions + 1), person as u32 * 100).expect("a place");
            }
            all.join(&own);
        }
        // Person n inserts the value 100 · n, and the original values are below 100. Each person must form
        // one unbroken stretch.
        let mut authors: Vec<u32> = all.iter().map(|value| value / 100).collect();
        prop_assert_eq!(authors.len(), start.len() + people.iter().map(Vec::len).sum::<usize>());
        authors.dedup();
        authors.retain(|author| *author > 0);
        prop_assert_eq!(authors.len(), 3, "{:?}", all.iter().collect::<Vec<_>>());
    }

    /// People type words anywhere, forwards or backwards, and sometimes hear of each other. Only a user who
    /// has seen a word can insert letters into it.
    #[test]
    fn nobody_tears_a_word_apart_without_having_seen_it(
        words in prop::collection::vec((0..4usize, 0..4usize, any::<Index>(), any::<bool>(), 2..4u8), 1..7),
    ) {
        let mut texts = vec![Fugue::default(); 4];
        // The words that each replica, and the author of each word, had seen.
        let mut seen: Vec<BTreeSet<usize>> = vec![BTreeSet::new(); 4];
        let mut seen_by_author = Vec::new();

        for (word, (at, hears_of, offset, backwards, letters)) in words.iter().enumerate() {
            let (other, theirs) = (texts[*hears_of].clone(), seen[*hears_of].clone());
            texts[*at].join(&other);
            seen[*at].extend(theirs);

            let offset = offset.index(texts[*at].len() + 1);
            for letter in 0..usize::from(*letters) {
                let offset = if *backwards { offset } else { offset + letter };
                texts[*at].insert(ProcessId(*at as u64), offset, word).expect("a place");
            }
            seen_by_author.push(seen[*at].clone());
            seen[*at].insert(word);
        }

        let all = texts.iter().fold(Fugue::default(), |all, text| joined(&all, text));
        let all: Vec<usize> = all.iter().copied().collect();
        for word in 0..words.len() {
            let first = all.iter().position(|letter| *letter == word).expect("no letter is deleted");
            let last = all.iter().rposition(|letter| *letter == word).expect("no letter is deleted");
            let inside = &all[first..=last];
            // If a word may be inside this one, so may the words inside that word.
            let has_seen = |other: &usize| *other == word || seen_by_author[*other].contains(&word);
            let is_own_or_concurrent = |other: &usize| *other == word || !has_seen(other);
            let is_torn = !inside.iter().all(has_seen) && inside.iter().all(is_own_or_concurrent);
            prop_assert!(!is_torn, "word {} in {:?}", word, all);
        }
    }

    /// Attiya et al. 2016, the strong list specification: whatever was read anywhere, at any time, fits into
    /// one order of all values; and what is read is what was inserted and not deleted.
    #[test]
    fn there_is_one_order_for_all(
        steps in prop::collection::vec((0..6u8, 0..3usize, any::<Index>()), 0..40),
    ) {
        has_one_order::<RgaRule>(&steps)?;
        has_one_order::<FugueRule>(&steps)?;
    }
}

/// Each step is `(kind, replica, choice)`. Kinds 0 to 2 insert, 3 deletes, and the others join another
/// replica. `choice` picks the position, or that replica.
fn has_one_order<R: Rule>(steps: &[(u8, usize, Index)]) -> Result<(), TestCaseError> {
    let mut replicas: [Sequence<u32, R>; 3] = Default::default();
    // For each replica, the values that it knows to be inserted, and those that it knows to be deleted.
    let mut known = [const { (BTreeSet::new(), BTreeSet::new()) }; 3];
    // Each value with one that was read right after it.
    let mut next: BTreeSet<(u32, u32)> = BTreeSet::new();

    for (value, (what, at, which)) in (0..).zip(steps) {
        let replica = &mut replicas[*at];
        let (inserted, deleted) = &mut known[*at];
        match what {
            0..3 => {
                replica
                    .insert(ProcessId(*at as u64), which.index(replica.len() + 1), value)
                    .expect("a place");
                inserted.insert(value);
            }
            3 if !replica.is_empty() => {
                let index = which.index(replica.len());
                deleted.extend(replica.iter().nth(index).copied());
                replica.delete(index).expect("a place");
            }
            _ => {
                let from = which.index(3);
                let other = replicas[from].clone();
                let (theirs, gone) = known[from].clone();
                replicas[*at].join(&other);
                let (inserted, deleted) = &mut known[*at];
                inserted.extend(theirs);
                deleted.extend(gone);
            }
        }

        let read: Vec<u32> = replicas[*at].iter().copied().collect();
        let (inserted, deleted) = &known[*at];
        prop_assert_eq!(&read.iter().copied().collect::<BTreeSet<_>>(), &(inserted - deleted));
        prop_assert_eq!(read.len(), inserted.len() - deleted.len(), "each once");
        next.extend(read.windows(2).map(|pair| (pair[0], pair[1])));
    }

    // Such an order exists if repeatedly removing the values without a predecessor leaves none.
    while !next.is_empty() {
        let after: BTreeSet<u32> = next.iter().map(|(_, after)| *after).collect();
        let left = next.len();
        next.retain(|(before, _)| after.contains(before));
        prop_assert!(next.len() < left, "these are in a ring: {next:?}");
    }
    Ok(())
}

/// Three people edit a text of several pages, and hear of each other late and in any order. A copy that is
/// read from a file recomputes its order.
#[test]
fn a_long_text_keeps_its_order() {
    let mut copies: [Fugue<usize>; 3] = Default::default();
    let mut deltas = Vec::new();
    for turn in 0..600 {
        let who = ProcessId(turn as u64 % 3);
        let text = &mut copies[turn % 3];
        let mut expected: Vec<usize> = text.iter().copied().collect();
        // Multiplying by a prime scatters the positions.
        let index = turn * 7_919 % (expected.len() + 1);
        if turn % 5 == 0 && index < expected.len() {
            expected.remove(index);
            deltas.push(text.delete(index).expect("there is such a value"));
        } else {
            expected.insert(index, turn);
            deltas.push(text.insert(who, index, turn).expect("there is such a place"));
        }
        assert!(text.iter().eq(&expected) && text.len() == expected.len(), "turn {turn}");
        if turn % 50 == 49 {
            for text in &mut copies {
                for delta in deltas.iter().rev() {
                    text.join(delta);
                }
                assert!(text.iter().eq(Fugue::from(Vec::from(text.clone())).iter()), "turn {turn}");
            }
            deltas.clear();
        }
    }
}
