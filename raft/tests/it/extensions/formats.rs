//! Requests and responses read back as they were written, whatever the state machine's own types are.
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::Data;
use synod_raft::{Denial, Request, Response};

use crate::cluster::n;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Own {
    Tagged(BTreeMap<u32, u32>),
    Wide(u128),
    /// It has the name of the variant of `Request` that holds it.
    Command(Option<Box<Own>>),
}

pub(super) fn check<T: Data>(value: T) {
    let json = serde_json::to_string(&value).expect("JSON");
    assert_eq!(serde_json::from_str::<T>(&json).expect(&json), value);
    let bytes = postcard::to_vec(&value).expect("bytes");
    assert_eq!(postcard::from_bytes::<T>(&bytes).expect(&json), value);
}

#[test]
fn commands_and_outputs_read_back_as_json_and_as_bytes() {
    for own in [Own::Tagged([(1, 2)].into()), Own::Wide(7), Own::Command(Some(Box::new(Own::Wide(7))))] {
        let bare = serde_json::to_value(&own).expect("JSON");
        assert_eq!(serde_json::to_value(Request::Command(own.clone())).expect("JSON"), bare);
        check(Request::Command(own.clone()));
        check(Response::Output(Some(own)));
    }
    check(Response::<Option<Own>>::Output(None));
}

#[test]
fn requests_and_responses_of_operators_read_back_too() {
    check(Request::<Own>::ChangeMembers { voters: vec![n(1)], learners: vec![n(2)] });
    check(Request::<Own>::TransferLeadership(n(2)));
    check(Response::<String>::MembersChanged);
    check(Response::<String>::Denied(Denial::NotAVoter(n(2))));
}
