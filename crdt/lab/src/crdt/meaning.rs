//! Checks a board against what its updates mean. Each rule is the promise of a spec in `tla/crdt/`.
//!
//! Convergence alone accepts replicas that agree on a wrong value. These rules read only what the clients
//! asked for, what each author had seen, and the visible board.
use std::collections::{BTreeMap, BTreeSet};

use synod_crdt::{
    Document as _, Dot, VersionVector,
    board::{Change, Seen as Reading},
};
use synod_model_check::Seen;

use super::CrdtNode;

/// Each rule marks this goal in the case for which its type was designed.
pub(super) const CONFLICT: &str = "a replica resolves a conflict of concurrent updates";

/// All updates of a run. One that a crash has lost is replaced by the next with its dot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Updates(BTreeMap<Dot, Update>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Update {
    dot: Dot,
    change: Change,
    /// The updates that its author had before.
    seen: VersionVector,
    /// The letters on the left and on the right of a new one, where there are any.
    neighbours: [Option<char>; 2],
}

impl Update {
    fn saw(&self, other: &Update) -> bool {
        self.seen.contains(other.dot)
    }

    fn is_concurrent_with(&self, other: &Update) -> bool {
        self.dot != other.dot && !self.saw(other) && !other.saw(self)
    }
}

impl Updates {
    /// Remembers a change that this replica is about to make.
    pub(super) fn record(&mut self, dot: Dot, change: &Change, author: &CrdtNode) {
        let mut neighbours = [None; 2];
        if let Change::Type { at, .. } = change {
            let text = Vec::from_iter(author.known().document.read().text.chars());
            let index = usize::from(*at) * (text.len() + 1) / 256;
            neighbours = [text[..index].last().copied(), text.get(index).copied()];
        }
        let seen = author.known().updates.clone();
        self.0.insert(dot, Update { dot, change: change.clone(), seen, neighbours });
    }

    /// Returns whether the removal of a single tag has reached a replica.
    pub(super) fn has_untag(&self, replica: &CrdtNode) -> bool {
        self.known_to(replica).any(|update| matches!(update.change, Change::Untag { .. }))
    }

    fn known_to(&self, replica: &CrdtNode) -> impl Iterator<Item = &Update> {
        self.0.values().filter(|update| replica.known().updates.contains(update.dot))
    }

    /// Checks the board of a replica. The error names the broken promise.
    pub(super) fn check(&self, replica: &CrdtNode, goals: &mut Seen) -> Result<(), String> {
        let updates = Vec::from_iter(self.known_to(replica));
        let board = replica.known().document.read();
        counts_each_once(&updates, &board, goals)?;
        keeps_latest_writes(&updates, &board, goals)?;
        observed_remove(&updates, &board, goals)?;
        no_interleaving(&updates, &board, goals)?;
        no_cycle(&updates, &board, goals)
    }
}

/// The counter is the sum of the votes.
fn counts_each_once(updates: &[&Update], board: &Reading, goals: &mut Seen) -> Result<(), String> {
    let mut votes = Vec::new();
    for update in updates {
        if let Change::Vote(by) = update.change {
            votes.push((update, i64::from(by)));
        }
    }
    for (up, _) in votes.iter().filter(|(_, by)| *by > 0) {
        if votes.iter().any(|(down, by)| *by < 0 && down.is_concurrent_with(up)) {
            goals.see(CONFLICT);
        }
    }

    let sum: i64 = votes.iter().map(|(_, by)| by).sum();
    if board.votes != sum {
        return Err(format!(
            "CountsEachOnce: the counter shows {}, but the votes add up to {sum}",
            board.votes
        ));
    }
    Ok(())
}

/// The register has each title that no other has overwritten.
fn keeps_latest_writes(updates: &[&Update], board: &Reading, goals: &mut Seen) -> Result<(), String> {
    let mut latest = Vec::new();
    for update in updates {
        let overwrites = |other: &&Update| matches!(other.change, Change::Name(_)) && other.saw(update);
        if let Change::Name(title) = update.change
            && !updates.iter().any(overwrites)
        {
            latest.push(title);
        }
    }
    if latest.len() > 1 {
        goals.see(CONFLICT);
    }

    // Both lists are in the order of the dots.
    if board.titles != latest {
        return Err(format!(
            "KeepsLatestWrites: the titles are {:?}, but the latest are {latest:?}",
            board.titles
        ));
    }
    Ok(())
}

/// A topic has each tag that no removal has seen, be it of the tag or of the whole topic.
fn observed_remove(updates: &[&Update], board: &Reading, goals: &mut Seen) -> Result<(), String> {
    let mut kept: BTreeMap<u8, BTreeSet<u8>> = BTreeMap::new();
    for update in updates {
        let Change::Tag { topic, tag } = update.change else { continue };
        let removals = [Change::RemoveTopic(topic), Change::Untag { topic, tag }];
        if updates.iter().any(|other| removals.contains(&other.change) && other.saw(update)) {
            continue;
        }
        kept.entry(topic).or_default().insert(tag);
        if updates.iter().any(|other| removals.contains(&other.change) && other.is_concurrent_with(update)) {
            goals.see(CONFLICT);
        }
    }

    let kept = Vec::from_iter(kept.into_iter().map(|(topic, tags)| (topic, Vec::from_iter(tags))));
    if board.topics != kept {
        return Err(format!("ObservedRemove: the topics are {:?}, but should be {kept:?}", board.topics));
    }
    Ok(())
}

/// Each letter stays between its neighbours, and no concurrent letter parts two that were typed in a row.
/// The scopes delete no letter.
fn no_interleaving(updates: &[&Update], board: &Reading, goals: &mut Seen) -> Result<(), String> {
    let mut typed = BTreeMap::new();
    for update in updates {
        // A retried call types its letter twice, and then the text does not show which is which.
        if let Change::Type { letter, .. } = update.change
            && typed.insert(letter, *update).is_some()
        {
            return Ok(());
        }
    }

    let text = &board.text;
    for (&letter, update) in &typed {
        let [left, right] = update.neighbours;
        let in_order = [left, Some(letter), right].into_iter().flatten().map(|letter| text.find(letter));
        let places: Option<Vec<usize>> = in_order.collect();
        if !places.is_some_and(|places| places.is_sorted()) {
            return Err(format!("StaysInPlace: {letter:?} is not where it was typed in {text:?}"));
        }
    }

    for (&letter, update) in &typed {
        for neighbour in update.neighbours.into_iter().flatten() {
            let Some(previous) = typed.get(&neighbour).filter(|previous| is_next_key(previous, update))
            else {
                continue;
            };
            let concurrent = typed.iter().filter(|(_, other)| other.is_concurrent_with(previous));
            for (&other, _) in concurrent {
                if update.neighbours[1] == Some(neighbour) {
                    goals.see(CONFLICT);
                }
                let is_before = |letter| text.find(letter) < text.find(other);
                if is_before(letter) != is_before(neighbour) {
                    return Err(format!(
                        "NoInterleaving: {other:?} parts {neighbour:?} and {letter:?} in {text:?}"
                    ));
                }
            }
        }
    }
    Ok(())
}

/// Returns whether one author made both updates in a row, and learned nothing in between.
fn is_next_key(previous: &Update, next: &Update) -> bool {
    let mut seen = previous.seen.clone();
    seen.insert_up_to(previous.dot).expect("a sparse vector has a place for every process");
    next.dot.process == previous.dot.process && next.seen == seen
}

/// The parents of each folder lead to a root. A move is skipped only to keep that so.
fn no_cycle(updates: &[&Update], board: &Reading, goals: &mut Seen) -> Result<(), String> {
    let parents = BTreeMap::from_iter(board.folders.iter().copied());
    let contains = |top: u8, folder: u8| {
        let above = std::iter::successors(Some(folder), |folder| parents.get(folder).copied());
        above.take(parents.len() + 1).any(|folder| folder == top)
    };
    if let Some((folder, _)) = parents.iter().find(|(folder, parent)| contains(**folder, **parent)) {
        return Err(format!("NoCycle: folder {folder} is inside itself in {:?}", board.folders));
    }

    // The scopes move each folder once, so no later move can have replaced one, or removed its obstacle.
    for update in updates {
        let Change::Move { folder, into } = update.change else { continue };
        if parents.get(&folder) == Some(&into) {
            continue;
        }
        if !contains(folder, into) {
            return Err(format!("LastMoveCounts: folder {folder} is not in {into} in {:?}", board.folders));
        }
        if updates.iter().any(|other| other.is_concurrent_with(update)) {
            goals.see(CONFLICT);
        }
    }
    Ok(())
}
