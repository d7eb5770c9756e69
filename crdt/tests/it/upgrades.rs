//! Two versions of a program exchange documents. The older one refuses what it would lose.
use insta::assert_snapshot;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use synod_crdt::{
    AddWinsSet, Causal, CausalMessage, DotStore, EnableWinsFlag, GCounter, LastWrite, Lattice,
    MultiValueRegister, ObservedRemoveMap, ProcessId, VersionVector, dot_store,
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
    T: Lattice + DeserializeOwned,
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
    let (carl, restored_carl) = (ProcessId(3), ProcessId(4));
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
fn a_field_can_be_dropped_once_it_is_cleared() {
    let [_, mut tasks] = untagged_and_tagged();
    let clear = |task: &NewTask| task.tags.clear().in_field(|task: &mut NewTask| &mut task.tags);
    tasks.update(ANNA, |tasks, _| tasks.update(7, clear)).expect("an update");
    let without_tags: Tasks<OldTask> = read_as(&tasks).expect("nothing is lost");
    assert_eq!(without_tags.context(), tasks.context());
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

/// The limits of `deserialize_strictly` give this remedy.
#[test]
fn a_struct_with_a_flattened_field_can_deny_unknown_ones() {
    #[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Flat {
        #[serde(flatten)]
        task: OldTask,
        #[serde(default)]
        done: EnableWinsFlag,
    }
    dot_store!(Flat { task, done });

    let [untagged, tagged] = untagged_and_tagged();
    let old: Tasks<OldTask> = read_as(&untagged).expect("nothing is lost");
    assert_eq!(read_as::<Tasks<Flat>>(&old).expect("all is known").read().dots(), old.read().dots());
    read_as::<Tasks<Flat>>(&tagged).expect_err("the tag would read as removed");
}

#[test]
fn a_new_field_of_a_value_is_not_dropped() {
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    enum Place {
        Town { name: String },
    }
    let read = |zip: Value| {
        let mut register: Causal<MultiValueRegister<Value>> = Causal::default();
        let place = json!({"Town": {"name": "Ulm", "zip": zip}});
        register.update(ANNA, |register, dot| register.write(place, dot)).expect("an update");
        read_as::<Causal<MultiValueRegister<Place>>>(&register)
    };

    read(Value::Null).expect("nothing is lost");
    read(json!(89073)).expect_err("the two programs would have different values under one dot");
}

/// A replica that dropped the field would still acknowledge the update, and would never get it again.
#[test]
fn a_replica_refuses_a_new_field_of_its_document() {
    #[derive(Debug, Deserialize)]
    struct OldPost {}

    let mut views = GCounter::default();
    for is_accepted in [true, false] {
        let (updates, document) = (VersionVector::new(), json!({"views": views}));
        let update = CausalMessage { from: ANNA, clock: updates.clone(), body: document.clone() };
        let interval = CrdtMessage::Interval { up_to: 1, part: Known { updates, document } };
        for message in [interval, CrdtMessage::Updates(vec![update])] {
            assert_eq!(read_as::<CrdtMessage<OldPost>>(&message).is_ok(), is_accepted, "{message:?}");
        }
        views.increment(ANNA, 1).expect("an update");
    }
}

/// This is the README's recipe for a format without field names.
#[test]
fn a_version_in_front_protects_a_positional_format() {
    #[derive(Debug, Serialize, Deserialize)]
    enum OldMessage {
        V1(Tasks<OldTask>),
    }
    #[derive(Debug, Serialize, Deserialize)]
    enum NewMessage {
        V1(Tasks<OldTask>),
        V2(Tasks<NewTask>),
    }
    let [untagged, tagged] = untagged_and_tagged();

    let new = postcard::to_allocvec(&NewMessage::V2(tagged)).expect("plain data");
    postcard::from_bytes::<OldMessage>(&new).expect_err("the version is unknown");

    let old = OldMessage::V1(read_as(&untagged).expect("nothing is lost"));
    let old = postcard::to_allocvec(&old).expect("plain data");
    let Ok(NewMessage::V1(old)) = postcard::from_bytes(&old) else { panic!("the version is known") };
    assert_eq!(read_as(&old), Ok(untagged));
}
