//! Clocks in JSON: they survive programs whose numbers are doubles, and malformed ones are errors.
use std::{collections::BTreeMap, fmt::Debug};

use insta::assert_snapshot;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use synod_vector_clock::{
    CausalBuffer, CausalContext, Dot, DottedVersionVectorSet, HybridClock, IntervalTreeClock, JsonSafe,
    LamportClock, LamportStamp, MatrixClock, ProcessId, Timestamp, VectorClock, VersionVector,
};

const RANDOM: ProcessId = ProcessId(0x9E37_79B9_7F4A_7C15);

/// Does what `JSON.stringify(JSON.parse(text))` does to whole numbers.
fn through_doubles(value: Value) -> Value {
    match value {
        Value::Number(number) => {
            let double = number.as_f64().expect("a number");
            if double < 0.0 { Value::from(double as i64) } else { Value::from(double as u64) }
        }
        Value::Array(items) => items.into_iter().map(through_doubles).collect(),
        Value::Object(fields) => fields.into_iter().map(|(name, it)| (name, through_doubles(it))).collect(),
        other => other,
    }
}

#[track_caller]
fn survives<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: &T) {
    let text = through_doubles(json!(value)).to_string();
    assert_eq!(&serde_json::from_str::<T>(&text).expect(&text), value);
}

#[test]
fn hybrid_timestamps_keep_their_order() {
    let mut clock = HybridClock::new(500);
    let sent: Vec<Timestamp> = (0..20).map(|_| clock.now(1_800_000_000_000).expect("a time")).collect();
    survives(&sent);
    survives(&clock);
}

#[test]
fn each_clock_keeps_random_ids() {
    let other = ProcessId(RANDOM.0 + 1);
    let entries = [(RANDOM, 1), (other, 2)];
    let version: VersionVector = VersionVector::of(entries).expect("sparse");
    let mut siblings = DottedVersionVectorSet::default();
    siblings.write(RANDOM, &VersionVector::new(), 7).expect("a first write");
    let mut matrix = MatrixClock::new(RANDOM, [RANDOM, other]).expect("a member");
    matrix.tick().expect("a first event");

    survives::<VectorClock>(&VectorClock::of(entries).expect("sparse"));
    survives(&(version, siblings, matrix, LamportClock::new(RANDOM), IntervalTreeClock::seed()));
    survives(&LamportStamp { time: (1 << 53) + 1, process: RANDOM });
    survives(&CausalContext::from_iter([1, 3].map(|counter| Dot { process: RANDOM, counter })));
    survives(&CausalBuffer::new(1).send(RANDOM, "17".to_owned()).expect("a first message"));
}

#[test]
fn clocks_survive_within_the_types_of_a_program() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Message {
        Nothing,
        One(Option<Timestamp>),
        Two(ProcessId, i64),
        Named { by: BTreeMap<ProcessId, Timestamp> },
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Tagged {
        Write { by: ProcessId },
    }

    let stamp = Timestamp(RANDOM.0);
    let named = Message::Named { by: BTreeMap::from([(RANDOM, stamp), (ProcessId(1), stamp)]) };
    let messages = [Message::Nothing, Message::One(Some(stamp)), Message::Two(RANDOM, i64::MIN + 1), named];
    survives(&JsonSafe::new(messages));
    survives(&Tagged::Write { by: RANDOM });
}

#[test]
fn only_numbers_that_a_double_may_round_are_strings() {
    let numbers = JsonSafe::new([(1u64 << 53) - 1, 1 << 53]);
    assert_snapshot!(json!(numbers), @r#"[9007199254740991,"9007199254740992"]"#);
}

#[test]
fn malformed_clocks_are_errors() {
    fn error<T: DeserializeOwned + Debug>(text: &str) -> String {
        serde_json::from_str::<T>(text).expect_err(text).to_string()
    }
    let errors = [
        error::<MatrixClock>(r#"{"own":1,"rows":{"members":{"2":[]}}}"#),
        error::<CausalContext>(r#"{"up_to":[[1,5]],"beyond":[{"process":1,"counter":3}]}"#),
        error::<CausalContext>(r#"{"up_to":[],"beyond":[{"process":1,"counter":1}]}"#),
        error::<DottedVersionVectorSet<u8>>(r#"{"servers":{"1":{"latest":1,"current":[1,2]}}}"#),
        error::<Timestamp>(r#""soon""#),
        error::<Timestamp>(r#""-1""#),
        error::<Timestamp>("1.5"),
    ];
    assert_snapshot!(errors.join("\n"), @r#"
    malformed clock: the own row is missing
    malformed clock: a dot of `beyond` follows no gap
    malformed clock: a dot of `beyond` follows no gap
    malformed clock: a server has more values than writes at line 1 column 46
    invalid value: string "soon", expected an integer of 64 bits, or a string with its digits at line 1 column 6
    invalid value: integer `-1`, expected u64 at line 1 column 4
    invalid type: floating point `1.5`, expected an integer of 64 bits, or a string with its digits at line 1 column 3
    "#);
}

/// Returns the JSON with one of its parts replaced or removed, in each way.
fn altered(json: &Value) -> Vec<Value> {
    let mut all = vec![json!(0), json!(1), json!(2), json!(u64::MAX), json!([]), json!({})];
    if let Value::Array(items) = json {
        for (index, item) in items.iter().enumerate() {
            let with = |new: &[Value]| Value::from([&items[..index], new, &items[index + 1..]].concat());
            all.push(with(&[]));
            all.extend(altered(item).into_iter().map(|new| with(&[new])));
        }
    }
    for (name, field) in json.as_object().into_iter().flatten() {
        let mut copy = json.clone();
        for new in altered(field) {
            copy[name] = new;
            all.push(copy.clone());
        }
        copy.as_object_mut().expect("an object").remove(name);
        all.push(copy);
    }
    all
}

/// Uses each pair of the altered values that can be read.
fn each_pair<T: DeserializeOwned + Clone>(text: &str, with: impl Fn(T, &T)) {
    let all = altered(&serde_json::from_str(text).expect("JSON"));
    let read: Vec<T> = all.into_iter().filter_map(|json| serde_json::from_value(json).ok()).collect();
    assert!(read.len() > 3, "{text}");
    for one in &read {
        read.iter().for_each(|other| with(one.clone(), other));
    }
}

#[test]
fn what_can_be_read_can_be_used_without_a_panic() {
    let one = ProcessId(1);
    each_pair(
        r#"{"own":1,"rows":{"members":{"1":[[1,1]],"2":[[2,1]]}}}"#,
        |mut clock: MatrixClock, other| {
            let _ = (clock.receive(other), clock.tick(), clock.known_to_all());
        },
    );
    each_pair(
        r#"{"up_to":[[1,2]],"beyond":[{"process":1,"counter":4}]}"#,
        |mut seen: CausalContext, other| {
            seen.join(other);
            assert_eq!(seen.first_missing(other), None);
            let _ = seen.next(one).map(|dot| seen.insert(dot));
        },
    );
    each_pair(
        r#"{"servers":{"1":{"latest":2,"current":[1,2]}}}"#,
        |mut key: DottedVersionVectorSet<u8>, other| {
            key.join(other);
            let _ = key.write(one, &other.context(), 3);
            assert_eq!(key.dotted().count(), key.values().count());
        },
    );
    each_pair(r#"{"latest":5,"written":9,"max_drift_ms":500}"#, |mut clock: HybridClock, _| {
        let _ = (clock.now(0), clock.receive(Timestamp(7), 0), clock.next_bound(1, u64::MAX));
    });
    each_pair("[[1,3],[2,7]]", |mut clock: VectorClock, other| {
        let _ = (clock.receive(one, other), clock.partial_cmp(other));
    });
}
