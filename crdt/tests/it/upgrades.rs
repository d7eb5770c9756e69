//! Two versions of a program exchange documents. The older one refuses what it would lose.
use std::collections::HashSet;

use insta::assert_snapshot;
use postcard::{from_bytes, to_vec};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::json;
use synod_crdt::{
    AddWinsSet, Causal, CausalMessage, CrdtError, DotCounter, DotStore, EnableWinsFlag, Fugue, GCounter,
    LastWrite, LastWriterWins, Lattice, MovableTree, MultiValueRegister, ObservedRemoveMap, PnCounter,
    ProcessId, TwoPhaseSet, VersionVector, dot_store, lattice,
    replica::{CrdtMessage, Known},
};

use crate::{ANNA, BEN};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct OldTask {
    title: LastWrite<String>,
}
dot_store!(OldTask { title });

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct NewTask {
    #[serde(rename = "title")]
    heading: LastWrite<String>,
    #[serde(default)]
    tags: AddWinsSet<u8>,
}
dot_store!(NewTask { heading, tags });

type Tasks<T> = Causal<ObservedRemoveMap<u8, T>>;

fn read_as<T: DeserializeOwned>(message: &impl Serialize) -> Result<T, String> {
    let json = serde_json::to_string(message).expect("plain data");
    serde_json::from_str(&json).map_err(|error| error.to_string())
}

/// Returns a list with one task, before and after the task gets a tag.
fn untagged_and_tagged() -> [Tasks<NewTask>; 2] {
    let name = |task: &NewTask, dot| {
        task.heading.write("tax".into(), dot).in_field(|task: &mut NewTask| &mut task.heading)
    };
    let tag = |task: &NewTask, dot| task.tags.add(1, dot).in_field(|task: &mut NewTask| &mut task.tags);

    let mut untagged = Tasks::default();
    untagged.update(ANNA, |tasks, dot| tasks.update(7, |task| name(task, dot))).expect("an update");
    let mut tagged = untagged.clone();
    tagged.update(ANNA, |tasks, dot| tasks.update(7, |task| tag(task, dot))).expect("an update");
    [untagged, tagged]
}

#[test]
fn an_old_program_refuses_a_new_field_with_data() {
    let [_, tagged] = untagged_and_tagged();
    let error = read_as::<Tasks<OldTask>>(&tagged).expect_err("the tag would read as removed");
    assert_snapshot!(error, @"unknown field `tags` holds data that this version of the program would lose at line 1 column 136");
}

#[test]
fn both_programs_read_each_other_while_the_new_field_is_empty() {
    let [untagged, _] = untagged_and_tagged();
    let old: Tasks<OldTask> = read_as(&untagged).expect("nothing is lost");
    assert_eq!(read_as(&old), Ok(untagged));
}

/// Fetches what a replica lacks from a peer, whose program may differ.
fn pull<T>(own: ProcessId, state: &mut T, peer: &(impl Lattice + Serialize)) -> Result<(), String>
where
    T: Lattice + Serialize + DeserializeOwned,
{
    let answer = read_as(&peer.delta_since(&read_as(&state.document_version())?))?;
    state.receive(own, &answer).map_err(|error| error.to_string())
}

#[test]
fn no_edit_is_lost_while_one_replica_is_upgraded_and_another_restored() -> Result<(), String> {
    let add_task = |tasks: &mut Tasks<OldTask>, own, key| {
        let name = |task: &OldTask, dot| {
            task.title.write("new".into(), dot).in_field(|task: &mut OldTask| &mut task.title)
        };
        tasks.update(own, |tasks, dot| tasks.update(key, |task| name(task, dot))).expect("an update");
    };
    let [backup, mut at_anna] = untagged_and_tagged();
    let (carl, restored_carl) = (ProcessId(3 << 32), ProcessId(4 << 32));
    let [mut at_ben, mut at_carl]: [Tasks<OldTask>; 2] = [read_as(&backup)?, read_as(&backup)?];

    add_task(&mut at_carl, carl, 8);
    pull(BEN, &mut at_ben, &at_carl)?;
    at_carl = read_as(&backup)?;
    add_task(&mut at_carl, restored_carl, 9);
    pull(restored_carl, &mut at_carl, &at_ben)?;
    pull(ANNA, &mut at_anna, &at_carl)?;

    pull(BEN, &mut at_ben, &at_anna).expect_err("Ben's program has no tags");
    let mut at_ben: Tasks<NewTask> = read_as(&at_ben)?;
    pull(BEN, &mut at_ben, &at_anna)?;

    assert_eq!(at_ben, at_anna);
    assert!(at_ben.read().iter().map(|(key, task)| (*key, task.tags.len())).eq([(7, 1), (8, 0), (9, 0)]));
    Ok(())
}

#[test]
fn a_retired_field_is_kept_because_a_program_without_it_refuses_old_data() -> Result<(), String> {
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    struct Retired {
        title: LastWrite<String>,
        #[serde(rename = "tags")]
        unused: AddWinsSet<u8>,
    }
    dot_store!(Retired { title, unused });

    let [_, tagged] = untagged_and_tagged();
    read_as::<Tasks<OldTask>>(&tagged).expect_err("the field is gone");

    let mut at_ben: Tasks<Retired> = Tasks::default();
    pull(BEN, &mut at_ben, &tagged)?;
    assert_eq!(read_as(&at_ben), Ok(tagged));
    Ok(())
}

#[test]
fn a_tagged_message_does_not_hide_the_field() {
    #[derive(Debug, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Message<T> {
        Edit { delta: T },
    }

    let [untagged, tagged] = untagged_and_tagged().map(|delta| Message::Edit { delta });
    read_as::<Message<Tasks<OldTask>>>(&untagged).expect("nothing is lost");
    read_as::<Message<Tasks<OldTask>>>(&tagged).expect_err("the tag would read as removed");
}

#[test]
fn a_struct_with_a_flattened_field_refuses_unknown_ones() {
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    struct Flat {
        #[serde(flatten)]
        task: OldTask,
        #[serde(default)]
        done: EnableWinsFlag,
    }
    dot_store!(Flat { task, done });

    let [untagged, tagged] = untagged_and_tagged();
    assert_eq!(
        read_as::<Tasks<Flat>>(&untagged).expect("all is known").read().dots(),
        untagged.read().dots()
    );
    read_as::<Tasks<Flat>>(&tagged).expect_err("the tag would read as removed");
}

/// A replica that dropped the field would still acknowledge the update, and would never get it again.
#[test]
fn a_replica_refuses_a_new_field_of_its_document() {
    #[derive(Debug, Serialize, Deserialize)]
    struct OldPost {}

    let mut views = GCounter::default();
    for is_accepted in [true, false] {
        let (updates, document) = (VersionVector::new(), json!({"views": views}));
        let update = CausalMessage { from: ANNA, clock: updates.clone(), body: document.clone().into() };
        let interval = CrdtMessage::Interval { up_to: 1, part: Known { updates, document }.into() };
        for message in [interval, CrdtMessage::Updates(vec![update])] {
            assert_eq!(read_as::<CrdtMessage<OldPost>>(&message).is_ok(), is_accepted, "{message:?}");
        }
        views.increment(ANNA, 1).expect("an update");
    }
}

#[test]
fn a_positional_format_refuses_other_fields() {
    let [untagged, tagged] = untagged_and_tagged();
    for new in [&untagged, &tagged] {
        let bytes = to_vec(new).expect("plain data");
        assert_eq!(from_bytes::<Tasks<NewTask>>(&bytes).as_ref(), Ok(new));
        from_bytes::<Tasks<OldTask>>(&bytes).expect_err("the tags would read as the context");
    }

    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(remote = "Self")]
    struct OldLists {
        todo: Causal<AddWinsSet<u8>>,
    }
    lattice!(saved OldLists { todo });
    let bytes = to_vec(&Lists::default()).expect("plain data");
    from_bytes::<OldLists>(&bytes).expect_err("the last field would be dropped");

    // Two empty fields look like an empty context.
    let bytes = to_vec(&Causal::<Three>::default()).expect("plain data");
    from_bytes::<Causal<EnableWinsFlag>>(&bytes).expect_err("the end mark is missing");
}

/// Returns a state of each type that holds this value, in postcard.
macro_rules! states_with {
    ($value:expr) => {{
        let (mut register, mut list, mut tree) =
            (LastWriterWins::default(), Fugue::default(), MovableTree::default());
        let (mut two_phase, mut set) = (TwoPhaseSet::default(), Causal::<AddWinsSet<_>>::default());
        register.write(ANNA, $value).expect("an update");
        list.insert(ANNA, 0, $value).expect("an update");
        tree.put(ANNA, 1_u8, 0, $value).expect("an update");
        let _ = two_phase.add($value);
        set.update(ANNA, |set, dot| set.add($value, dot)).expect("an update");
        [to_vec(&register), to_vec(&list), to_vec(&tree), to_vec(&two_phase), to_vec(&set)]
            .map(|bytes| bytes.expect("plain data"))
    }};
}

fn which_open<V: Clone + Ord + Serialize + DeserializeOwned>(states: &[Vec<u8>; 5]) -> [bool; 5] {
    [
        from_bytes::<LastWriterWins<V>>(&states[0]).is_ok(),
        from_bytes::<Fugue<V>>(&states[1]).is_ok(),
        from_bytes::<MovableTree<u8, V>>(&states[2]).is_ok(),
        from_bytes::<TwoPhaseSet<V>>(&states[3]).is_ok(),
        from_bytes::<Causal<AddWinsSet<V>>>(&states[4]).is_ok(),
    ]
}

#[test]
fn a_positional_format_refuses_a_stored_value_of_another_shape() {
    #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    enum OldColour {
        Red,
        #[serde(other)]
        Other,
    }
    // A variant is written as its index.
    assert_eq!(which_open::<OldColour>(&states_with!(0_u32)), [true; 5]);
    assert_eq!(which_open::<OldColour>(&states_with!(2_u32)), [false; 5]);

    for new_field in 0..4_u8 {
        assert_eq!(which_open::<(u16,)>(&states_with!((7_u16, new_field))), [false; 5]);
        // A wider number, and another nesting of the same fields, lose nothing.
        assert_eq!(which_open::<((u64,), u8)>(&states_with!((7_u16, new_field))), [true; 5]);
    }
}

#[test]
fn a_positional_format_takes_a_hash_set_in_any_order_and_refuses_a_longer_tuple_struct() {
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(remote = "Self")]
    struct Old(PnCounter, LastWriterWins<Vec<u8>>);
    lattice!(saved Old { 0, 1 });
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(remote = "Self")]
    struct New(PnCounter, LastWriterWins<Vec<u8>>, PnCounter);
    lattice!(saved New { 0, 1, 2 });

    let mut new = New::default();
    new.1.write(ANNA, Vec::from_iter(0..50)).expect("an update");
    let bytes = to_vec(&new).expect("plain data");
    assert_eq!(from_bytes(&bytes).as_ref(), Ok(&new));
    from_bytes::<Old>(&bytes).expect_err("the last field would be dropped");
    from_bytes::<LastWriterWins<HashSet<u8>>>(&to_vec(&new.1).expect("plain data"))
        .expect("the same elements");
}

#[test]
fn the_marks_fit_the_first_field_and_are_no_unknown_fields() {
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(remote = "Self", deny_unknown_fields)]
    struct Note {
        title: LastWriterWins<u8>,
    }
    lattice!(saved Note { title });

    // An option's tag has one byte in bincode too, so only such a mark lets its unmarked data be read.
    assert_eq!(to_vec(&Note::default()).expect("plain data")[..2], [u8::MAX, 0]);
    let named = json!({"synod.begin": 255, "title": {"written": null}, "synod.end": 7});
    assert_eq!(serde_json::from_value::<Note>(named).ok(), Some(Note::default()));
}

/// MessagePack writes a struct as a list, and one with a flattened field as a map. JSON reads both forms too.
#[test]
fn a_field_of_a_struct_without_names_does_not_stand_in_for_a_lost_one() {
    #[derive(Serialize, Deserialize)]
    struct Named {
        title: u8,
    }
    #[derive(Serialize, Deserialize)]
    struct Flat {
        #[serde(flatten)]
        named: Named,
    }
    let opens = |flat| {
        let state = json!({"written": [[1, 1], [[7], flat]]});
        serde_json::from_value::<LastWriterWins<(Named, Flat)>>(state).is_ok()
    };
    assert!(opens(json!({"title": 7})));
    assert!(!opens(json!({"title": 7, "time": 8})), "the stamp has a field `time` too");
}

#[derive(Clone, PartialEq, Eq, Serialize)]
struct Three(EnableWinsFlag, EnableWinsFlag, EnableWinsFlag);
dot_store!(Three { 0, 1, 2 });

#[test]
fn a_conversion_keeps_every_update_or_fails() -> Result<(), CrdtError> {
    type Due = MultiValueRegister<Option<Option<u8>>>;
    #[derive(Clone, Debug, PartialEq, Eq)]
    struct Old {
        due: Due,
        votes: DotCounter,
    }
    dot_store!(Old { due, votes });
    #[derive(Clone, Debug, PartialEq, Eq)]
    struct New {
        done: EnableWinsFlag,
        deadline: Due,
        votes: DotCounter,
    }
    dot_store!(New { done, deadline, votes });

    // JSON would change the value and refuse the key. The votes cancel out, so their task is not listed.
    let mut old: Causal<ObservedRemoveMap<u128, Old>> = Causal::default();
    let postpone = |task: &Old, dot| task.due.write(Some(None), dot).in_field(|task: &mut Old| &mut task.due);
    old.update(ANNA, |tasks, dot| tasks.update(u128::MAX, |task| postpone(task, dot)))?;
    for by in [1, -1] {
        let vote = |task: &Old, dot| task.votes.add(by, dot).in_field(|task: &mut Old| &mut task.votes);
        old.update(ANNA, |tasks, dot| tasks.update(7, |task| vote(task, dot)))?;
    }

    let upgrade = |task: Old| New { deadline: task.due, votes: task.votes, ..New::default() };
    let mut new = old.clone().convert(|tasks| tasks.map_values::<New>(upgrade)).expect("nothing is dropped");
    let downgrade = |task: New| Old { due: task.deadline, votes: task.votes };
    assert_eq!(new.clone().convert(|tasks| tasks.map_values(downgrade)), Some(old.clone()));

    new.update(BEN, |tasks, _| tasks.remove(&u128::MAX))?;
    assert_eq!(new.read().dots().len(), 2);

    let without_votes = |task: Old| New { deadline: task.due, ..New::default() };
    assert_eq!(old.convert(|tasks| tasks.map_values::<New>(without_votes)), None);
    Ok(())
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self")]
struct Lists {
    todo: Causal<AddWinsSet<u8>>,
    next: Causal<AddWinsSet<u8>>,
}
lattice!(saved Lists { todo, next });

/// Each Rust name now belongs to the other field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", bound = "T: Serialize + DeserializeOwned")]
struct Swapped<T: Clone + Ord> {
    #[serde(rename = "next")]
    todo: Causal<AddWinsSet<T>>,
    #[serde(rename = "todo")]
    next: Causal<AddWinsSet<T>>,
}
lattice!(saved Swapped<T> { todo, next } where T: Clone + Ord + Serialize + DeserializeOwned);

#[test]
fn a_version_follows_the_saved_names_of_renamed_fields() -> Result<(), String> {
    let mut old = Lists::default();
    old.next.update(ANNA, |set, dot| set.add(1, dot)).expect("an update");
    let mut new: Swapped<u8> = read_as(&old)?;
    assert_eq!(old.updates_beyond(&new.document_version()), Lists::default());
    assert_eq!(new.updates_beyond(&old.document_version()), Swapped::default());

    // This update has the same dot as the one in the other field.
    old.todo.update(ANNA, |set, dot| set.add(2, dot)).expect("an update");
    pull(BEN, &mut new, &old)?;
    assert_eq!(read_as(&new), Ok(old));
    Ok(())
}
