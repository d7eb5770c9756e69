//! Structs of CRDTs as the values of a map, and as whole documents.
use synod_crdt::{
    AddWinsSet, Causal, ClockError, Dot, EnableWinsFlag, Fugue, Lattice, ObservedRemoveMap, PnCounter,
    RemoveWinsSet, dot_store, lattice,
};

use crate::{ANNA, BEN};

#[derive(Clone, Debug, PartialEq, Eq)]
struct Labels<T: Ord>(AddWinsSet<T>, RemoveWinsSet<T>);
dot_store!(Labels<T> { 0, 1 } where T: Clone + Ord);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Task {
    labels: Labels<u8>,
    done: EnableWinsFlag,
}
dot_store!(Task { labels, done });

type Tasks = ObservedRemoveMap<u8, Task>;

fn label(tasks: &Tasks, dot: Dot) -> Causal<Tasks> {
    tasks.update(1, |task| task.labels.0.add(7, dot).in_field(|task: &mut Task| &mut task.labels.0))
}

fn finish(tasks: &Tasks, dot: Dot) -> Causal<Tasks> {
    tasks.update(1, |task| task.done.enable(dot).in_field(|task: &mut Task| &mut task.done))
}

#[test]
fn a_removal_leaves_the_field_that_changed_concurrently() {
    let mut at_anna = Causal::default();
    at_anna.update(ANNA, label).expect("an update");
    let mut at_ben = at_anna.clone();
    let removed = at_anna.update(ANNA, |tasks, _| tasks.remove(&1)).expect("an update");
    let finished = at_ben.update(BEN, finish).expect("an update");
    at_anna.receive(ANNA, &finished).expect("the ids differ");
    at_ben.receive(BEN, &removed).expect("the ids differ");
    assert_eq!(at_anna, at_ben);
    let task = at_anna.read().get(&1).expect("Ben's update survives");
    assert!(task.done.is_enabled() && task.labels.0.is_empty());
}

#[test]
fn a_struct_with_only_tombstones_is_hidden_and_kept() {
    let mut tasks: Causal<Tasks> = Causal::default();
    let ban = |task: &Task, dot| task.labels.1.remove(7, dot).in_field(|task: &mut Task| &mut task.labels.1);
    tasks.update(ANNA, |tasks, dot| tasks.update(1, |task| ban(task, dot))).expect("an update");
    assert_eq!(tasks.read().get(&1), None);
    assert_ne!(*tasks.read(), Tasks::default());
}

#[test]
fn one_dot_in_two_fields_is_refused() {
    let (mut one, mut other) = (Causal::default(), Causal::default());
    one.update(ANNA, label).expect("an update");
    other.update(ANNA, finish).expect("an update");
    let dot = Dot { process: ANNA, counter: 1 };
    assert_eq!(one.receive(BEN, &other), Err(ClockError::UsedTwice { dot }.into()));
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Post {
    likes: PnCounter,
    text: Fugue<char>,
}
lattice!(Post { likes, text });

#[test]
fn one_field_does_not_hide_that_another_was_restored_from_an_older_file() {
    let mut post = Post::default();
    post.likes.add(ANNA, 100).expect("an update");
    let mut restored = post.clone();
    let delta = Post { text: post.text.insert(ANNA, 0, 'a').expect("an update"), ..Post::default() };
    assert_eq!(post.receive(ANNA, &delta), Ok(()));
    let dot = Dot { process: ANNA, counter: 1 };
    assert_eq!(restored.receive(ANNA, &delta), Err(ClockError::UsedTwice { dot }.into()));
}
