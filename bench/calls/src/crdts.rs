//! The workloads of the CRDTs. Each makes a number of updates, brings them to a second replica, and checks that
//! the replicas are equal.
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use synod_crdt::{
    AddWinsSet, Causal, CrdtError, EnableWinsFlag, Fugue, Lattice, MovableTree, MultiValueRegister,
    ObservedRemoveMap, PnCounter, ProcessId, RemoveWinsSet, Rga, TwoPhaseSet, dot_store,
};

use crate::Workload;

pub const ALL: &[Workload] = &[
    ("counter", counter),
    ("two-phase set", two_phase_set),
    ("remove-wins set", remove_wins_set),
    ("register, deltas in random order", shuffled_register),
    ("map of structs, n keys", |size| structs(size, size)),
    ("map of structs, one key with a set of n", |size| structs(size, 1)),
    ("map in which keys come and go beside a large set", short_lived_keys),
    ("set in a map, used as a queue", queue),
    ("list, appended to", appended_list),
    ("list, edited at random places", edited_list),
    ("list, two writers of whom one receives nothing", one_way_list),
    ("tree, built and walked", walked_tree),
    ("offline trees, new nodes, by deltas", |size| offline_trees(size, new_node, By::Deltas)),
    ("offline trees, n levels deep, by deltas", |size| offline_trees(size, deeper_node, By::Deltas)),
    ("offline trees, n levels deep, by states", |size| offline_trees(size, deeper_node, By::States)),
    ("offline trees, moves that add no depth, by deltas", |size| offline_trees(size, level_move, By::Deltas)),
    ("offline trees, random moves of 20 nodes, by deltas", |size| {
        offline_trees(size, move_among_few, By::Deltas)
    }),
    ("offline trees, random moves of n nodes, by deltas", |size| offline_trees(size, any_move, By::Deltas)),
    ("offline trees, random moves of n nodes, by states", |size| offline_trees(size, any_move, By::States)),
];

const ANNA: ProcessId = ProcessId(1);
const BEN: ProcessId = ProcessId(2);

/// Returns a number that looks random, and is the same in each run.
fn random(seed: usize) -> usize {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(seed) as usize
}

/// Anna makes the updates, and Ben receives each delta at once.
fn online<L: Lattice>(size: usize, update: impl Fn(&mut L, usize) -> Result<L, CrdtError>) -> L {
    let (mut anna, mut ben) = (L::default(), L::default());
    for step in 0..size {
        ben.receive(BEN, &update(&mut anna, step).unwrap()).unwrap();
    }
    assert!(anna == ben);
    ben
}

fn counter(size: usize) {
    online(size, |counter: &mut PnCounter, _| counter.add(ANNA, 1));
}

fn two_phase_set(size: usize) {
    online(size, |set: &mut TwoPhaseSet<_>, step| {
        Ok(if step % 3 == 2 { set.remove(step / 2) } else { set.add(step) })
    });
}

fn remove_wins_set(size: usize) {
    online(size, |set: &mut Causal<RemoveWinsSet<_>>, step| {
        set.update(
            ANNA,
            |set, dot| if step % 3 == 2 { set.remove(step / 2, dot) } else { set.add(step, dot) },
        )
    });
}

fn shuffled_register(size: usize) {
    let [mut anna, mut ben]: [Causal<MultiValueRegister<usize>>; 2] = Default::default();
    let write = |step| (random(step), anna.update(ANNA, |register, dot| register.write(step, dot)).unwrap());
    let mut deltas = Vec::from_iter((0..size).map(write));
    deltas.sort_by_key(|(arrival, _)| *arrival);
    deltas.iter().for_each(|(_, delta)| ben.receive(BEN, delta).unwrap());
    assert!(anna == ben);
}

#[derive(Clone, PartialEq, Eq)]
struct Task {
    tags: AddWinsSet<usize>,
    done: EnableWinsFlag,
}
dot_store!(Task { tags, done });

fn structs(size: usize, keys: usize) {
    online(2 * size, |tasks: &mut Causal<ObservedRemoveMap<usize, Task>>, step| {
        tasks.update(ANNA, |tasks, dot| {
            tasks.update(step / 2 % keys, |task| match step % 2 {
                0 => task.tags.add(step, dot).in_field(|task: &mut Task| &mut task.tags),
                _ => task.done.enable(dot).in_field(|task: &mut Task| &mut task.done),
            })
        })
    });
}

type Sets = Causal<ObservedRemoveMap<usize, AddWinsSet<usize>>>;

fn short_lived_keys(size: usize) {
    online(size, |sets: &mut Sets, step| {
        sets.update(ANNA, |sets, dot| match step % 3 {
            0 => sets.update(0, |set| set.add(step, dot)),
            1 => sets.update(step, |set| set.add(step, dot)),
            _ => sets.remove(&step.wrapping_sub(61)),
        })
    });
}

fn queue(size: usize) {
    online(2 * size, |sets: &mut Sets, step| {
        sets.update(ANNA, |sets, dot| match sets.get(&0).and_then(|set| set.iter().next()) {
            Some(first) if step >= size => sets.update(0, |set| set.remove(first)),
            _ => sets.update(0, |set| set.add(step, dot)),
        })
    });
}

fn appended_list(size: usize) {
    online(size, |list: &mut Fugue<_>, step| list.insert(ANNA, step, step));
}

fn edited_list(size: usize) {
    online(size, |list: &mut Fugue<_>, step| match step % 3 {
        2 => list.delete(random(step) % list.len()),
        _ => list.insert(ANNA, random(step) % (list.len() + 1), step),
    });
}

/// Anna inserts after each of Ben's elements. When he receives that, each of hers belongs after the whole
/// rest of his list.
fn one_way_list(size: usize) {
    let (mut anna, mut ben) = (Rga::default(), Rga::default());
    for step in 0..size / 2 {
        anna.receive(ANNA, &ben.insert(BEN, step, step).unwrap()).unwrap();
        anna.insert(ANNA, step + 1, step).unwrap();
    }
    ben.receive(BEN, &anna).unwrap();
    assert!(anna.iter().eq(ben.iter()));
}

type Tree = MovableTree<usize, ()>;

/// Returns a tree with the root 0, and eight children for each inner node.
fn tree(size: usize) -> Tree {
    online(size, |tree: &mut Tree, step| tree.put(ANNA, step + 1, step / 8, ()))
}

fn walked_tree(size: usize) {
    let tree = tree(size);
    assert_eq!((0..size).map(|node| tree.children(&node).count()).sum::<usize>(), size);
}

enum By {
    Deltas,
    States,
}

/// Anna makes the even steps and Ben the odd ones, each in a copy of one tree. `choose` returns the child and
/// the parent for a step.
fn offline_trees(size: usize, choose: fn(usize, usize) -> (usize, usize), by: By) {
    let start = tree(size);
    let mut replicas = [(ANNA, start.clone()), (BEN, start)];
    let mut messages = Vec::new();
    for step in 0..size {
        let (id, tree) = &mut replicas[step % 2];
        let (child, parent) = choose(size, step);
        let delta = tree.put(*id, child, parent, ()).unwrap();
        if let By::Deltas = by {
            messages.push(delta);
        }
    }
    if let By::States = by {
        messages.extend(replicas.iter().map(|(_, tree)| tree.clone()));
    }
    for (step, message) in messages.iter().enumerate() {
        let (id, tree) = &mut replicas[1 - step % 2];
        tree.receive(*id, message).unwrap();
    }
    assert!(replicas[0].1 == replicas[1].1);
}

fn new_node(size: usize, step: usize) -> (usize, usize) {
    (size + step + 1, random(step) % size)
}

fn deeper_node(size: usize, step: usize) -> (usize, usize) {
    (size + step + 1, size + step - 1)
}

/// Moves a random node under a random one that is no deeper than its first parent.
fn level_move(size: usize, step: usize) -> (usize, usize) {
    let (child, other) = any_move(size, step);
    (child, other % child.div_ceil(8))
}

fn any_move(size: usize, step: usize) -> (usize, usize) {
    (1 + random(2 * step) % size, random(2 * step + 1) % size)
}

fn move_among_few(_: usize, step: usize) -> (usize, usize) {
    any_move(20, step)
}
