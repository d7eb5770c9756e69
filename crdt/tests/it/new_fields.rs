//! A new program adds a field. An old one refuses the document, or its copy is equal after its upgrade.
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::json;
use synod_crdt::{
    AddWinsSet, Causal, CrdtError, Dot, DotCounter, DotSequence, DotStore, Fugue, GCounter, LastWrite,
    LastWriterWins, Lattice, MovableTree, MultiValueRegister, ObservedRemoveMap, PnCounter, RemoveWinsSet,
    TwoPhaseSet, deserialize_strictly,
};
use synod_protocol_codec as codec;

use crate::ANNA;

/// Returns whether a program with the type `Old` accepts the document. It must then lose nothing.
#[track_caller]
fn is_accepted<Old: Stored, New: Stored + Debug + PartialEq>(new: &New) -> bool {
    let json = serde_json::to_string(new).expect("plain data");
    let old: Old = match serde_json::from_str(&json) {
        Ok(old) => old,
        Err(error) => {
            assert!(error.to_string().contains("unknown field `added`"), "{error}");
            return false;
        }
    };

    let saved = serde_json::to_string(&old).expect("plain data");
    assert_eq!(&serde_json::from_str::<New>(&saved).expect("the new field has a default"), new);
    true
}

trait Stored: Serialize + DeserializeOwned {}
impl<T: Serialize + DeserializeOwned> Stored for T {}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Old {}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct New<F: Default> {
    #[serde(default)]
    added: F,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self")]
struct Saved<F> {
    field: F,
}
synod_crdt::lattice!(saved Saved<F> { field } where F: Lattice + Stored);

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Later<F: Default> {
    field: GCounter,
    #[serde(default)]
    added: F,
}

fn causal<S: DotStore>(change: impl FnOnce(&S, Dot) -> Causal<S>) -> Result<Causal<S>, CrdtError> {
    Causal::default().update(ANNA, change)
}

/// Stores a value with the new field in each type, and checks the old program's verdict.
fn check_value<F: Stored + Clone + Debug + Default + Ord>(added: F, passes: bool) -> Result<(), CrdtError> {
    type Map<K, V> = Causal<ObservedRemoveMap<K, V>>;
    let value = || New { added: added.clone() };

    let register = causal(|register: &MultiValueRegister<_>, dot| register.write(value(), dot))?;
    let add_wins = causal(|set: &AddWinsSet<_>, dot| set.add(value(), dot))?;
    let remove_wins = causal(|set: &RemoveWinsSet<_>, dot| set.add(value(), dot))?;
    let list = causal(|list: &DotSequence<_>, dot| list.insert_all(0, [value()], dot))?;
    let keys: Map<_, DotCounter> =
        causal(|map: &ObservedRemoveMap<_, DotCounter>, dot| map.update(value(), |votes| votes.add(1, dot)))?;
    let values: Map<u8, LastWrite<_>> = causal(|map: &ObservedRemoveMap<_, LastWrite<_>>, dot| {
        map.update(7, |register| register.write(value(), dot))
    })?;

    let verdicts = [
        is_accepted::<Causal<MultiValueRegister<Old>>, _>(&register),
        is_accepted::<Causal<AddWinsSet<Old>>, _>(&add_wins),
        is_accepted::<Causal<RemoveWinsSet<Old>>, _>(&remove_wins),
        is_accepted::<Causal<DotSequence<Old>>, _>(&list),
        is_accepted::<Map<Old, DotCounter>, _>(&keys),
        is_accepted::<Map<u8, LastWrite<Old>>, _>(&values),
        is_accepted::<LastWriterWins<Old>, _>(&LastWriterWins::default().write(ANNA, value())?),
        is_accepted::<Fugue<Old>, _>(&Fugue::default().insert(ANNA, 0, value())?),
        is_accepted::<MovableTree<u8, Old>, _>(&MovableTree::default().put(ANNA, 1, 0, value())?),
        is_accepted::<TwoPhaseSet<Old>, _>(&TwoPhaseSet::default().add(value())),
        is_accepted::<Saved<BTreeSet<Old>>, _>(&Saved { field: BTreeSet::from([value()]) }),
    ];
    assert_eq!(verdicts, [passes; 11], "{added:?}");
    Ok(())
}

#[test]
fn a_new_field_of_a_stored_value_passes_only_as_null() -> Result<(), CrdtError> {
    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    enum Repeat {
        Weekly { until: Option<u8> },
    }

    check_value(BTreeMap::from([(String::from("todo"), Vec::<u8>::new())]), false)?;
    check_value(Some(Repeat::Weekly { until: None }), false)?;
    for (list, passes) in [(None, true), (Some(vec![]), false), (Some(vec![1_u8]), false)] {
        check_value(list, passes)?;
    }
    Ok(())
}

#[test]
fn a_new_crdt_passes_until_its_first_update() {
    fn passes<F: Stored + Debug + Default + PartialEq>(added: F) -> bool {
        is_accepted::<Saved<GCounter>, _>(&Later { field: GCounter::default(), added })
    }

    assert!(passes(GCounter::default()));
    assert!(passes(PnCounter::default()));
    assert!(passes(LastWriterWins::<u8>::default()));
    assert!(passes(Fugue::<u8>::default()));
    assert!(passes(MovableTree::<u8, u8>::default()));
    assert!(passes(TwoPhaseSet::<u8>::default()));
    assert!(passes(Causal::<RemoveWinsSet<u8>>::default()));

    // These sets have no dots, so an empty element is all their data.
    assert!(!passes(BTreeSet::from([Vec::<u8>::new()])));
    assert!(!passes(TwoPhaseSet::default().add(None::<u8>)));
}

#[test]
fn a_struct_in_nested_maps_may_get_an_empty_crdt() {
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    struct Task {
        votes: DotCounter,
    }
    synod_crdt::dot_store!(Task { votes });

    let task = json!({"votes": [], "added": {"owner": [], "done": []}});
    let store = json!([[1, [[2, task], [3, task]]]]);
    let state = json!({"store": store, "context": {"up_to": [], "beyond": []}});
    deserialize_strictly::<Causal<ObservedRemoveMap<u8, ObservedRemoveMap<u8, Task>>>, _>(state)
        .expect("nothing is lost");
}

#[test]
fn an_f32_refuses_what_it_would_round() {
    #[derive(Clone, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Buffered<T> {
        Number(T),
    }
    fn reads<Old: Stored + Clone + PartialEq>(new: impl Stored + Clone + PartialEq) -> [bool; 2] {
        let list = Fugue::default().insert(ANNA, 0, new).expect("an update");
        let mut compact = Vec::new();
        codec::write_compact(&mut compact, &list);
        [
            serde_json::from_str::<Fugue<Old>>(&serde_json::to_string(&list).expect("plain data")).is_ok(),
            codec::read_compact::<Fugue<Old>>(&compact).is_ok(),
        ]
    }

    for double in [0.123_456_789_012, 16_777_217.0, 1e300, 1e-300] {
        assert_eq!(reads::<f32>(double), [false; 2], "{double}");
        assert_eq!(reads::<Buffered<f32>>(double), [false; 2], "{double}");
        assert_eq!(reads::<Buffered<f64>>(double), [true; 2], "{double}");
    }
    assert_eq!(reads::<f32>(16_777_217), [false; 2]);

    // An `f64` rounds the digits of the last number to the wrong `f32`.
    for single in [0.1, 1_048_576.0 + 0.25, f32::MAX, 1e-45, 7.038_531e-26] {
        assert_eq!(reads::<f32>(single), [true; 2], "{single}");
        assert_eq!(reads::<Buffered<f32>>(single), [true; 2], "{single}");
    }
}

#[test]
fn no_attribute_of_serde_hides_new_data() {
    #[derive(Clone, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Block {
        Text {
            style: Style,
        },
        #[serde(other)]
        Unknown,
    }
    #[derive(Clone, PartialEq, Serialize, Deserialize)]
    enum Style {
        Bold,
        Size(u8),
        #[serde(other)]
        Plain,
    }
    fn reads<V: Stored + Clone + PartialEq>(value: serde_json::Value) -> bool {
        let list = Fugue::default().insert(ANNA, 0, value).expect("an update");
        serde_json::from_value::<Fugue<V>>(json!(list)).is_ok()
    }

    assert!(reads::<Block>(json!({"type": "Text", "style": "Bold", "added": null})));
    // A stamp has a field `time` too.
    assert!(!reads::<Block>(json!({"type": "Text", "style": {"Size": 9}, "time": 1})));
    assert!(!reads::<Block>(json!({"type": "Text", "style": "Bold", "added": []})));
    assert!(!reads::<Block>(json!({"type": "Video"})));
    assert!(reads::<Style>(json!("Plain")) && !reads::<Style>(json!("Italic")));
}
