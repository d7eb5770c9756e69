//! Files of earlier versions: they open, and are written again in the same form, but for large IDs and marks.
use std::{
    collections::BTreeSet,
    fmt::Debug,
    hash::{Hash, Hasher},
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use synod_crdt::{
    AddWinsSet, Causal, DisableWinsFlag, DotCounter, DotSequence, EnableWinsFlag, Fugue, GCounter, LastWrite,
    LastWriterWins, MovableTree, MultiValueRegister, ObservedRemoveMap, PnCounter, RemoveWinsSet, Rga,
    TwoPhaseSet, board::Board, dot_store, replica::Document,
};
use synod_protocol::Digest;
use synod_protocol_codec as codec;
use synod_vector_clock::{DottedVersionVectorSet, MatrixClock};

use crate::ANNA;

/// One value of each type, in a line with its name.
const SAVED: &str = include_str!("saved.tsv");

/// Reads the value of this name, and compares what it is written as.
fn open<T: Serialize + DeserializeOwned + Debug>(name: &str) -> T {
    let mut lines = SAVED.lines().filter_map(|line| line.split_once('\t'));
    let (_, json) = lines.find(|(other, _)| *other == name).expect("there is a sample");
    let value = serde_json::from_str(json).unwrap_or_else(|error| panic!("{name}: {error}"));
    let quoted = json.replace("11400714819323198485", "\"11400714819323198485\"");
    assert_eq!(serde_json::to_string(&value).expect("plain data"), quoted, "{value:?}");
    value
}

#[test]
fn each_type_opens_as_it_was_saved() {
    assert_eq!(open::<GCounter>("GCounter").value(), 7);
    assert_eq!(open::<PnCounter>("PnCounter").value(), -2);
    assert_eq!(open::<BTreeSet<u8>>("BTreeSet"), [1, 3].into());
    assert!(open::<TwoPhaseSet<u8>>("TwoPhaseSet").iter().eq([&2]));
    assert!(open::<Causal<AddWinsSet<String>>>("AddWinsSet").read().iter().eq(["eggs", "milk"]));
    assert!(open::<Causal<RemoveWinsSet<String>>>("RemoveWinsSet").read().iter().eq(["eggs"]));
    assert_eq!(open::<LastWriterWins<String>>("LastWriterWins, empty").get(), None);
    assert_eq!(open::<LastWriterWins<String>>("LastWriterWins").get().map(String::as_str), Some("y"));
    assert!(open::<Causal<MultiValueRegister<u32>>>("MultiValueRegister").read().values().eq([&7, &8]));
    assert!(open::<Causal<EnableWinsFlag>>("EnableWinsFlag").read().is_enabled());
    assert!(!open::<Causal<DisableWinsFlag>>("DisableWinsFlag").read().is_enabled());
    let map = open::<Causal<ObservedRemoveMap<String, AddWinsSet<u8>>>>("ObservedRemoveMap");
    assert!(map.read().iter().map(|(key, _)| key).eq(["toys"]));
    assert_eq!(open::<Fugue<char>>("Fugue").iter().collect::<String>(), "Jello");
    assert_eq!(open::<Rga<char>>("Rga").iter().collect::<String>(), "Jello");
    assert_eq!(open::<MovableTree<char, u8>>("MovableTree").parent(&'a'), Some((&'b', &3)));
    let seen = open::<Board>("Board").read();
    assert_eq!((seen.votes, seen.text.as_str(), seen.topics), (3, "x", vec![(1, vec![2])]));
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Task {
    due: LastWrite<Option<u32>>,
    tags: AddWinsSet<String>,
}
dot_store!(Task { due, tags });

#[test]
fn the_values_of_a_map_open_as_they_were_saved() {
    let texts = open::<Causal<ObservedRemoveMap<u8, DotSequence<char>>>>("Sequences in a map");
    assert_eq!(texts.read().get(&7).expect("it has the key").iter().collect::<String>(), "axc");
    let counters = open::<Causal<ObservedRemoveMap<u8, DotCounter>>>("Counters in a map");
    assert_eq!(counters.read().get(&7).expect("it has the key").value(), 3);
    let tasks = open::<Causal<ObservedRemoveMap<u64, Task>>>("Structs in a map");
    let task = tasks.read().get(&8).expect("it has the key");
    assert_eq!(task.due.get(), Some(&Some(31)));
    assert!(task.tags.iter().eq(["ürgent"]));
}

/// Each line has a name, and a value in postcard and in the compact encoding of real nodes, as hexadecimal
/// digits.
const SAVED_BYTES: &str = include_str!("saved_bytes.tsv");

/// Reads both forms of the value of this name. Also returns whether its compact form is written as it was
/// saved.
fn open_bytes<T: Serialize + DeserializeOwned + PartialEq + Debug>(name: &str) -> (T, bool) {
    let mut lines = SAVED_BYTES.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix('\t'));
    let forms = lines.next().and_then(|forms| forms.split_once('\t')).expect("there is a sample");
    let [in_postcard, compact] = [forms.0, forms.1].map(|digits| {
        let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).expect("two digits");
        Vec::from_iter((0..digits.len()).step_by(2).map(byte))
    });
    let value: T = postcard::from_bytes(&in_postcard).expect(name);
    assert_eq!(postcard::from_bytes::<T>(&postcard::to_vec(&value).expect(name)).expect(name), value);
    assert_eq!(codec::read_compact::<T>(&compact).expect(name), value);
    let mut written = Vec::new();
    codec::write_compact(&mut written, &value);
    (value, written == compact)
}

#[test]
fn binary_forms_open_as_they_were_saved() {
    assert_eq!(open_bytes::<Fugue<char>>("Fugue"), (open("Fugue"), true));
    assert_eq!(open_bytes::<Board>("Board"), (open("Board"), true));
    // The derived reader is the upgrade step for unmarked data that does not begin with a list.
    let mut unmarked = postcard::Deserializer::from_bytes(&[0; 10]);
    assert_eq!(Board::deserialize(&mut unmarked), Ok(Board::default()));

    let (matrix, is_unchanged) = open_bytes::<MatrixClock>("MatrixClock");
    assert!(matrix.own_row().get(ANNA) == 1 && is_unchanged);
    let (siblings, is_unchanged) = open_bytes::<DottedVersionVectorSet<u8>>("DottedVersionVectorSet");
    assert!(siblings.values().eq([&1, &2]) && is_unchanged);
    // The compact form marks these elements, as JSON does.
    let (list, _) = open_bytes::<Fugue<Option<Option<u8>>>>("Fugue of options");
    assert!(list.iter().eq([&None, &Some(None), &Some(Some(7))]));
}

/// A replay compares the hash of a run with the recorded one, and that hash covers each message.
#[test]
fn hashes_are_those_of_recorded_runs() {
    let mut digest = Digest::new(0);
    open::<Board>("Board").hash(&mut digest);
    open::<Fugue<char>>("Fugue").hash(&mut digest);
    open::<MovableTree<char, u8>>("MovableTree").hash(&mut digest);
    open::<Causal<AddWinsSet<String>>>("AddWinsSet").hash(&mut digest);
    assert_eq!(digest.finish(), 10816323872856049751);
}
