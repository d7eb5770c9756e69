//! The table of the README: pairs of concurrent updates, and their results.
use std::{collections::BTreeSet, fmt::Debug};

use synod_crdt::{
    AddWinsSet, Causal, CrdtError, DisableWinsFlag, Dot, DotStore, EnableWinsFlag, Fugue, LastWriterWins,
    Lattice, MovableTree, MultiValueRegister, ObservedRemoveMap, RemoveWinsSet, TwoPhaseSet,
};

use crate::{ANNA, BEN, trial::joined};

/// Starts two replicas from the same state, updates each, and joins them.
fn at_once<T: Lattice + Debug>(
    start: T,
    anna: impl FnOnce(&mut T) -> Result<T, CrdtError>,
    ben: impl FnOnce(&mut T) -> Result<T, CrdtError>,
) -> T {
    let mut at_anna = start.clone();
    let mut at_ben = start;
    let by_anna = anna(&mut at_anna).expect("Anna can do that");
    let by_ben = ben(&mut at_ben).expect("Ben can do that");
    assert_eq!(joined(&at_anna, &by_ben), joined(&at_ben, &by_anna));
    joined(&at_anna, &by_ben)
}

/// Does what [`at_once`] does, for a type that tags its data with dots, which are unique update IDs. Each
/// closure gets the data and a fresh dot, and returns a delta.
fn with_dots<S: DotStore + Debug>(
    start: Causal<S>,
    anna: impl FnOnce(&S, Dot) -> Causal<S>,
    ben: impl FnOnce(&S, Dot) -> Causal<S>,
) -> Causal<S> {
    at_once(start, |state| state.update(ANNA, anna), |state| state.update(BEN, ben))
}

/// Returns a state after one update by Anna.
fn after_first_update<S: DotStore>(change: impl FnOnce(&S, Dot) -> Causal<S>) -> Causal<S> {
    let mut start = Causal::default();
    start.update(ANNA, change).expect("the first update");
    start
}

#[test]
fn one_adds_what_the_other_removes() {
    let start = after_first_update(|set: &AddWinsSet<_>, dot| set.add("x", dot));
    let add_wins = with_dots(start, |set, dot| set.add("x", dot), |set, _| set.remove(&"x"));
    assert!(add_wins.read().contains(&"x"));

    let start = after_first_update(|set: &RemoveWinsSet<_>, dot| set.add("x", dot));
    let remove_wins = with_dots(start, |set, dot| set.add("x", dot), |set, dot| set.remove("x", dot));
    assert!(!remove_wins.read().contains(&"x"));
    let mut again = remove_wins;
    again.update(BEN, |set, dot| set.add("x", dot)).expect("he has seen the removal");
    assert!(again.read().contains(&"x"));

    let mut gone = at_once(TwoPhaseSet::default(), |set| Ok(set.add("x")), |set| Ok(set.remove("x")));
    gone.add("x");
    assert_eq!(gone.iter().count(), 0, "for ever");
}

#[test]
fn both_write() {
    let start = LastWriterWins::default();
    let last = at_once(start, |register| register.write(ANNA, "a"), |register| register.write(BEN, "b"));
    assert_eq!(last.get(), Some(&"b"), "of equal times, the higher number");
    let start: Causal<MultiValueRegister<_>> = Causal::default();
    let mut all =
        with_dots(start, |register, dot| register.write("a", dot), |register, dot| register.write("b", dot));
    assert!(all.read().values().eq([&"a", &"b"]));
    all.update(ANNA, |register, dot| register.write("c", dot)).expect("a write");
    assert!(all.read().values().eq([&"c"]));
}

#[test]
fn one_enables_what_the_other_disables() {
    let start = after_first_update(EnableWinsFlag::enable);
    let enable_wins = with_dots(start, EnableWinsFlag::enable, |flag, _| flag.disable());
    assert!(enable_wins.read().is_enabled());
    let start = after_first_update(DisableWinsFlag::disable);
    let disable_wins = with_dots(start, DisableWinsFlag::disable, |flag, _| flag.enable());
    assert!(!disable_wins.read().is_enabled());
}

#[test]
fn one_changes_the_value_of_a_key_that_the_other_removes() {
    let start = after_first_update(|map: &ObservedRemoveMap<_, AddWinsSet<_>>, dot| {
        map.update("food", |list| list.add("milk", dot))
    });
    let map = with_dots(
        start,
        |map, dot| map.update("food", |list| list.add("bread", dot)),
        |map, _| map.remove(&"food"),
    );
    let food: BTreeSet<_> = map.read().get(&"food").expect("Anna's part").iter().copied().collect();
    assert_eq!(food, BTreeSet::from(["bread"]), "the milk was seen and removed");
}

/// A map shows the keys whose value differs from a new one, whatever the type of the values.
#[test]
fn a_key_whose_value_is_like_a_new_one_is_not_shown() {
    let mut lists = after_first_update(|map: &ObservedRemoveMap<_, AddWinsSet<_>>, dot| {
        map.update("food", |list| list.add("milk", dot))
    });
    lists.update(ANNA, |map, _| map.update("food", |list| list.remove(&"milk"))).expect("an update");
    assert_eq!((lists.read().get(&"food"), lists.read().iter().count()), (None, 0));

    let mut lists = after_first_update(|map: &ObservedRemoveMap<_, RemoveWinsSet<_>>, dot| {
        map.update("food", |list| list.remove("milk", dot))
    });
    assert_eq!((lists.read().get(&"food"), lists.read().iter().count()), (None, 0));
    // The removal is remembered nevertheless: it wins over an addition at the same time.
    let add =
        |map: &ObservedRemoveMap<_, RemoveWinsSet<_>>, dot| map.update("food", |list| list.add("milk", dot));
    let added = Causal::default().update(BEN, add).expect("an update");
    lists.receive(ANNA, &added).expect("Ben's own number");
    assert!(lists.read().get(&"food").is_none());

    let mut flags = after_first_update(|map: &ObservedRemoveMap<_, EnableWinsFlag>, dot| {
        map.update("done", |flag| flag.enable(dot))
    });
    assert!(flags.read().get(&"done").is_some());
    flags.update(ANNA, |map, _| map.update("done", EnableWinsFlag::disable)).expect("an update");
    assert!(flags.read().get(&"done").is_none());
}

#[test]
fn each_moves_a_folder_into_the_others() {
    let mut start = MovableTree::default();
    for folder in ["a", "b"] {
        start.put(ANNA, folder, "root", ()).expect("a new folder");
    }
    let tree = at_once(start, |tree| tree.put(ANNA, "a", "b", ()), |tree| tree.put(BEN, "b", "a", ()));
    assert_eq!((tree.parent(&"a"), tree.parent(&"b")), (Some((&"b", &())), Some((&"root", &()))));
}

#[test]
fn one_deletes_where_the_other_types() {
    let mut start = Fugue::default();
    start.insert_all(ANNA, 0, "one two three".chars()).expect("a text");
    let text = at_once(
        start,
        |text| (0..4).try_fold(Fugue::default(), |all, _| Ok(joined(&all, &text.delete(4)?))),
        |text| text.insert_all(BEN, 7, "-and-a-half".chars()),
    );
    assert_eq!(text.iter().collect::<String>(), "one -and-a-halfthree");
}
