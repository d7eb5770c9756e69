//! The workload: any operations on the board, or only those on one data type (`--set load.type=tags`).
use synod_crdt::{board::Change, replica::Request};
use synod_simulator::{Draws, KnobError};

use super::CrdtNode;
use crate::load::{Load, WorkloadParams};

/// Each data type with its operations, as the numbers that `request` matches on. 0 is a read; an operation
/// with two numbers is twice as likely.
const TYPES: [(&str, &[u8]); 5] = [
    ("votes", &[0, 1]),
    ("tags", &[0, 2, 3, 4, 5]),
    ("title", &[0, 6]),
    ("text", &[0, 7, 8, 9]),
    ("folders", &[0, 10, 11]),
];

pub(super) const ALL: &[u8] = &[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11];

/// Draws a request. There are few topics, tags and folders, so that changes conflict.
pub(super) fn request(operations: &[u8], draws: &mut Draws) -> Request<Change> {
    let at = draws.below(256) as u8;
    let few = |draws: &mut Draws| draws.below(4) as u8;
    Request::Change(match draws.pick(operations).copied().unwrap_or_default() {
        0 => return Request::Read,
        1 => Change::Vote(at as i8),
        2 | 3 => Change::Tag { topic: few(draws), tag: few(draws) },
        4 => Change::Untag { topic: few(draws), tag: few(draws) },
        5 => Change::RemoveTopic(few(draws)),
        6 => Change::Name(draws.below(1_000) as u32),
        7 | 8 => Change::Type { at, letter: char::from(b'a' + draws.below(26) as u8) },
        9 => Change::Delete { at },
        _ => Change::Move { folder: few(draws) + 1, into: draws.below(5) as u8 },
    })
}

pub(super) fn load(params: &WorkloadParams) -> Result<Load<CrdtNode>, KnobError> {
    let mut operations = ALL;
    for (name, value) in params {
        if name != "type" {
            return Err(KnobError::Load { name: name.clone(), known: "type" });
        }
        let known = TYPES.iter().find(|(known, _)| known == value);
        (_, operations) = *known.ok_or_else(|| KnobError::Value {
            name: "load.type".into(),
            value: value.clone(),
            due: "votes, tags, title, text or folders",
        })?;
    }
    Ok(Load::new(move |_, _, draws| request(operations, draws)))
}
