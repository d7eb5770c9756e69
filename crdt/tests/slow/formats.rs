//! Every serializable type of this crate and of `synod-vector-clock` survives JSON, an internally tagged
//! message, postcard and the encoding of real nodes. The types are fields of a few large values, because each
//! format is compiled again for each type of value.
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
};

use proptest::{prelude::*, sample::select, test_runner::RngSeed};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use synod_crdt::{
    board::{Board, Change},
    replica::{Config, CrdtEvent, CrdtMessage, Known, Persistent, Record, Request, Response, Timer, View},
    *,
};
use synod_protocol_codec as codec;
use synod_vector_clock::{
    Dense, DottedVersionVectorSet, IntervalTreeClock, LamportClock, MatrixClock, VectorClock,
};

use crate::{ANNA, BEN, trial::joined};

#[derive(Serialize, Deserialize)]
#[serde(tag = "type")]
enum Tagged<T> {
    Message { body: T },
}

fn through_json<T: Serialize + DeserializeOwned>(value: &T) -> serde_json::Result<T> {
    serde_json::from_str(&serde_json::to_string(value)?)
}

#[track_caller]
fn survives_json<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: &T) {
    assert_eq!(through_json(value).expect("JSON"), *value);
    let message = serde_json::to_string(&Tagged::Message { body: value }).expect("JSON");
    let Tagged::<T>::Message { body } = serde_json::from_str(&message).expect("a tagged message");
    assert_eq!(body, *value);
}

#[track_caller]
fn survives_binary<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: &T) {
    let bytes = postcard::to_vec(value).expect("postcard");
    assert_eq!(postcard::from_bytes::<T>(&bytes).expect("postcard"), *value);
    for write in [codec::write, codec::write_compact] {
        let mut bytes = Vec::new();
        write(&mut bytes, value);
        assert_eq!(codec::read_compact::<T>(&bytes).expect("a record"), *value);
    }
}

#[track_caller]
fn survives<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: &T) {
    survives_json(value);
    survives_binary(value);
}

/// A user's value or key. The enum is the only part that JSON does not write as `null`.
type Value = Option<Option<Shape>>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Shape {
    Plain,
    Unit(()),
    Pair(i64, String),
    Collections { list: Vec<Option<u8>>, map: BTreeMap<String, ()> },
}

/// Returns values that JSON tells apart.
fn values() -> Vec<Value> {
    let shapes = [
        Shape::Plain,
        Shape::Unit(()),
        Shape::Pair(i64::MIN, String::new()),
        Shape::Pair(0, "null".into()),
        Shape::Collections { list: vec![], map: [].into() },
        Shape::Collections { list: vec![None], map: [(String::new(), ())].into() },
    ];
    shapes.into_iter().map(|shape| Some(Some(shape))).chain([None, None, None]).collect()
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Stores {
    add_wins: AddWinsSet<Value>,
    remove_wins: RemoveWinsSet<Value>,
    by_value: ObservedRemoveMap<Value, MultiValueRegister<Value>>,
    by_integer: ObservedRemoveMap<u64, LastWriterWins<Value>>,
    by_tuple: ObservedRemoveMap<(u64, ()), EnableWinsFlag>,
    by_struct: ObservedRemoveMap<Dot, DisableWinsFlag>,
    by_unit: DotMap<(), DotFun<()>>,
    votes: DotCounter,
    list: DotSequence<Value>,
}
dot_store!(Stores { add_wins, remove_wins, by_value, by_integer, by_tuple, by_struct, by_unit, votes, list });

impl Stores {
    const CHANGES: u8 = 9;

    fn change(&self, which: u8, value: Value, removes: bool, dot: Dot) -> Causal<Self> {
        let number = dot.process.0;
        match which {
            0 if removes => self.add_wins.remove(&value).in_field(|all: &mut Self| &mut all.add_wins),
            0 => self.add_wins.add(value, dot).in_field(|all: &mut Self| &mut all.add_wins),
            1 if removes => {
                self.remove_wins.remove(value, dot).in_field(|all: &mut Self| &mut all.remove_wins)
            }
            1 => self.remove_wins.add(value, dot).in_field(|all: &mut Self| &mut all.remove_wins),
            2 => self
                .by_value
                .update(value.clone(), |register| register.write(value, dot))
                .in_field(|all: &mut Self| &mut all.by_value),
            3 => self
                .by_integer
                .update(number, |register| register.write(value, dot))
                .in_field(|all: &mut Self| &mut all.by_integer),
            4 => self
                .by_tuple
                .update((number, ()), |flag| flag.enable(dot))
                .in_field(|all: &mut Self| &mut all.by_tuple),
            5 => self
                .by_struct
                .update(dot, |flag| flag.disable(dot))
                .in_field(|all: &mut Self| &mut all.by_struct),
            6 => self.votes.add(i64::MIN, dot).in_field(|all: &mut Self| &mut all.votes),
            7 => self.list.insert(0, value, dot).in_field(|all: &mut Self| &mut all.list),
            _ => {
                Causal::delta(Stores { by_unit: DotMap::of((), DotFun::of(dot, ())), ..Self::default() }, [])
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self")]
struct Everything {
    stores: Causal<Stores>,
    counter: PnCounter,
    grow_only: BTreeSet<Value>,
    two_phase: TwoPhaseSet<Value>,
    register: LastWriterWins<Value>,
    fugue: Fugue<Value>,
    rga: Rga<Value>,
    tree: MovableTree<Value, Value>,
}
lattice!(saved Everything { stores, counter, grow_only, two_phase, register, fugue, rga, tree });

impl Everything {
    /// Changes each field, and returns the delta.
    fn change(&mut self, id: ProcessId, value: &Value, removes: bool) -> Result<Self, CrdtError> {
        let value = || value.clone();
        let change = |stores: &Stores, which, dot| stores.change(which, value(), removes, dot);
        let deletes = removes && !self.fugue.is_empty();
        self.grow_only.insert(value());
        Ok(Everything {
            stores: self.stores.update_all(id, 0..Stores::CHANGES, change)?,
            counter: self.counter.add(id, if removes { -1 } else { 1 })?,
            grow_only: [value()].into(),
            two_phase: if removes { self.two_phase.remove(value()) } else { self.two_phase.add(value()) },
            register: self.register.write(id, value())?,
            fugue: if deletes { self.fugue.delete(0) } else { self.fugue.insert(id, 0, value()) }?,
            rga: if deletes { self.rga.delete(0) } else { self.rga.insert(id, 0, value()) }?,
            tree: self.tree.put(id, value(), None, value())?,
        })
    }
}

const IDS: [ProcessId; 2] = [ProcessId(0), ProcessId(u64::MAX)];

/// The index of a replica, a value, and whether the replica removes it.
type Step = (usize, Value, bool);

fn steps(values: Vec<Value>) -> impl Strategy<Value = Vec<Step>> {
    prop::collection::vec((0..IDS.len(), select(values), any::<bool>()), 0..8)
}

/// Returns the empty state, each delta, and the join of both replicas.
fn states_and_deltas(steps: &[Step]) -> Vec<Everything> {
    let mut replicas: [Everything; 2] = Default::default();
    let mut all = vec![Everything::default()];
    for (replica, value, removes) in steps {
        all.push(replicas[*replica].change(IDS[*replica], value, *removes).expect("an update"));
    }
    all.push(joined(&replicas[0], &replicas[1]));
    all
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn states_and_deltas_survive_each_format(steps in steps(values())) {
        for state in &states_and_deltas(&steps) {
            survives(state);
            survives(&state.document_version());
        }
    }

    #[test]
    fn binary_formats_keep_nested_options_apart(steps in steps(vec![None, Some(None), Some(Some(Shape::Plain))])) {
        for state in &states_and_deltas(&steps) {
            survives_binary(state);
        }
    }

    /// A matrix clock contains a `StabilityTracker`, a Lamport clock a `LamportStamp`, and a hybrid clock a
    /// `Timestamp`.
    #[test]
    fn clocks_survive_each_format(steps in steps(values())) {
        let (mut sparse, mut dense) = (VectorClock::new(), VectorClock::<Dense>::default());
        let (mut lamport, mut hybrid) = (LamportClock::new(IDS[1]), HybridClock::new(500));
        let (mut matrix, mut interval) = (MatrixClock::new(IDS[1], IDS)?, IntervalTreeClock::seed());
        let mut siblings = DottedVersionVectorSet::default();
        for (replica, value, replaces) in steps {
            sparse.tick(IDS[replica])?;
            dense.tick(ProcessId(replica as u64))?;
            hybrid.now(lamport.tick()?.time)?;
            matrix.tick()?;
            interval.fork()?;
            interval.event()?;
            let read = if replaces { siblings.context() } else { VersionVector::new() };
            siblings.write(IDS[replica], &read, value)?;
        }
        survives(&(sparse, dense, lamport, hybrid, matrix, interval, siblings));
    }

    #[test]
    fn messages_and_records_survive_each_format(value in select(values()), number: u64) {
        let updates = VersionVector::of([(ProcessId(number), number)])?;
        let part = Known { updates: updates.clone(), document: value.clone() };
        let log = vec![CausalMessage { from: ANNA, clock: updates.clone(), body: value.clone().into() }];
        let messages = [
            CrdtMessage::Interval { up_to: number, part: part.clone().into() },
            CrdtMessage::Joined { up_to: number },
            CrdtMessage::Updates(log.clone()),
            CrdtMessage::Has(updates.clone()),
        ];
        let records = [Record::Joined(part.clone()), Record::Delivered(vec![]), Record::Forgotten(updates.clone())];
        let calls = [(Request::Change(value.clone()), Response::Changed), (Request::Read, Response::Reading(value))];
        let disk = Persistent { known: part, version: number, log, calls: BTreeMap::new() };
        let event = CrdtEvent::Changed { update: number };
        survives(&(messages, records, calls, disk, event, View { updates }, Timer::Exchange));
    }
}

#[test]
fn settings_survive_json_and_postcard() {
    let config = Config::new([NodeId(1)]);
    survives_json(&config);
    assert_eq!(postcard::from_bytes(&postcard::to_vec(&config).expect("postcard")), Ok(config));
}

#[test]
fn a_board_survives_each_format() {
    let mut board = Board::default();
    for change in [
        Change::Tag { topic: 1, tag: 2 },
        Change::Type { at: 0, letter: '\0' },
        Change::Move { folder: 1, into: 0 },
    ] {
        board.carry_out(ANNA, &change).expect("a change");
        survives(&(change, board.clone(), board.read()));
    }
}

/// Returns a list of a tombstone and this value.
fn list_of<V: Clone + PartialEq>(value: V) -> Fugue<V> {
    let mut list = Fugue::default();
    list.insert_all(ANNA, 0, [value.clone(), value]).expect("an update");
    list.delete(0).expect("an update");
    list
}

#[test]
fn a_list_keeps_each_kind_of_null() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Unit;
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Newtype(Unit);

    survives(&list_of(()));
    assert_eq!(through_json(&list_of(Newtype(Unit))).expect("JSON"), list_of(Newtype(Unit)));
    let list = list_of(serde_json::Value::Null);
    assert_eq!(through_json(&list).expect("JSON"), list);
}

#[test]
fn a_number_that_json_lacks_is_an_error_and_no_deletion() {
    let error = through_json(&list_of(f32::NAN)).expect_err("JSON has no NaN");
    assert!(error.to_string().contains("send those in a binary format"), "{error}");
}

/// JSON writes `None` and `Some(None)` alike. The crate's documentation describes this outcome.
#[test]
fn values_that_json_confuses_lose_no_update_and_are_reported() {
    let mut at_anna = Everything::default();
    for value in [None, Some(None)] {
        at_anna.change(ANNA, &value, false).expect("an update");
    }
    let mut at_ben = Everything::default();
    at_ben.receive(BEN, &through_json(&at_anna).expect("JSON")).expect("all of it is new");
    assert!(at_ben.fugue.iter().eq([&None, &None]));
    let dots = |state: &Everything| BTreeSet::from_iter(state.stores.read().dots());
    assert_eq!(dots(&at_ben), dots(&at_anna));

    let answers = [
        at_anna.stores.receive(ANNA, &at_ben.stores),
        at_anna.register.receive(ANNA, &at_ben.register),
        at_anna.fugue.receive(ANNA, &at_ben.fugue),
        at_anna.tree.receive(ANNA, &at_ben.tree),
    ];
    for answer in answers {
        assert!(matches!(answer, Err(CrdtError::Clock(ClockError::UsedTwice { .. }))), "{answer:?}");
    }
    let error =
        serde_json::from_str::<DotMap<(), DotFun<()>>>("[[null,[]],[null,[]]]").expect_err("equal keys");
    assert!(error.to_string().contains("two keys"), "{error}");
}
