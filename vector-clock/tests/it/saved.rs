//! Clocks that earlier versions saved: they open, and are written again in the same form.
use std::fmt::Debug;

use serde::{Serialize, de::DeserializeOwned};
use synod_vector_clock::{
    CausalContext, CausalMessage, Dense, DottedVersionVectorSet, Encoded, HybridClock, IntervalTreeClock,
    LamportClock, LamportStamp, MatrixClock, StabilityTracker, Timestamp, VectorClock, VersionVector,
};

/// One value of each type, in a line with its name and its form in JSON. Those that can be bytes have these
/// too, as hexadecimal digits.
const SAVED: &str = include_str!("saved.tsv");

fn sample(name: &str) -> (&str, &str) {
    let mut lines = SAVED.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix('\t'));
    lines.next().and_then(|forms| forms.split_once('\t')).expect("there is a sample")
}

#[track_caller]
fn opens<T: Serialize + DeserializeOwned + Debug>(name: &str) -> T {
    let (json, _) = sample(name);
    let value = serde_json::from_str(json).expect(name);
    let quoted = json.replace("111411200000000000", "\"111411200000000000\"");
    assert_eq!(serde_json::to_string(&value).expect("plain data"), quoted, "{value:?}");
    value
}

#[track_caller]
fn opens_from_bytes<T: Encoded + Serialize + DeserializeOwned + Debug + PartialEq>(name: &str) {
    let (_, digits) = sample(name);
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).expect("two digits");
    let bytes: Vec<u8> = (0..digits.len()).step_by(2).map(byte).collect();
    let value: T = opens(name);
    assert_eq!(T::from_bytes(&bytes).expect(name), value);
    assert_eq!(value.to_bytes(), bytes);
}

#[test]
fn each_type_opens_as_it_was_saved() {
    opens_from_bytes::<VectorClock>("VectorClock");
    opens_from_bytes::<VectorClock<Dense>>("VectorClock, dense");
    opens_from_bytes::<VersionVector>("VersionVector");
    opens_from_bytes::<LamportStamp>("LamportStamp");
    opens_from_bytes::<Timestamp>("Timestamp");
    opens_from_bytes::<MatrixClock>("MatrixClock");
    opens_from_bytes::<IntervalTreeClock>("IntervalTreeClock");
    opens::<LamportClock>("LamportClock");
    opens::<HybridClock>("HybridClock");
    opens::<CausalContext>("CausalContext");
    opens::<DottedVersionVectorSet<u8>>("DottedVersionVectorSet");
    opens::<StabilityTracker>("StabilityTracker");
    opens::<CausalMessage<char>>("CausalMessage");
}
