//! The workload: calls of the key–value store, and an occasional join, leave or move.
use std::sync::LazyLock;

use synod_kv::{Command, operation};
use synod_linearizability::DataType;
use synod_protocol::ClientId;
use synod_simulator::{Draws, KnobError};
use synod_transactions::sharded::{Change, GroupId, Request, Response};

use super::ShardedNode;
use crate::{
    key_value::{self, short},
    load::{Load, WorkloadParams},
    promise::Promise,
};

static DEFAULT_LOAD: LazyLock<Load<ShardedNode>> =
    LazyLock::new(|| load(&WorkloadParams::new()).expect("the default parameters are valid"));

pub(super) fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request<Command> {
    synod_simulator::Workload::next(&mut DEFAULT_LOAD.clone(), client, nth, draws)
}

/// Replaces the values that a request writes.
pub(super) fn renumber(request: &mut Request<Command>, number: &mut dyn FnMut(i64) -> i64) {
    if let Request::Command(command) = request {
        key_value::renumber(command, number);
    }
}

/// Parses the store's workload parameters and two more: `changes` percent of the calls request a change,
/// which names one of the first `groups`.
pub(super) fn load(words: &WorkloadParams) -> Result<Load<ShardedNode>, KnobError> {
    let mut words = words.clone();
    let mut take = |name: &str, default: u64, min: u64, expected| match words.remove(name) {
        None => Ok(default),
        Some(value) => {
            let number = value.parse().ok().filter(|number| (min..=100).contains(number));
            number.ok_or(KnobError::Value { name: format!("load.{name}"), value, due: expected })
        }
    };
    let changes = take("changes", 2, 0, "the percentage of calls that request a change")?;
    let groups = take("groups", 2, 1, "a number of groups from 1 to 100")?;
    let workload = key_value::read(&words).map_err(|error| match error {
        KnobError::Load { name, .. } => {
            KnobError::Load { name, known: "keys, skew, reads, values, changes and groups" }
        }
        other => other,
    })?;
    Ok(Load::new(move |client, nth, draws| {
        let command = workload.command(client, nth, || draws.bits());
        if draws.below(100) >= changes {
            return Request::Command(command);
        }
        let group = GroupId(1 + draws.below(groups) as u32);
        Request::Change(match draws.below(4) {
            0 => Change::Join(group),
            1 => Change::Leave(group),
            // The shards of hot keys move most often. With fewer than the usual twelve shards, some of these
            // moves are denied.
            _ => Change::Move { shard: (command.key() % 12) as u32, to: group },
        })
    }))
}

/// Picks random workload parameters for one seed.
pub(super) fn random_workload(draws: &mut Draws) -> WorkloadParams {
    let mut words = key_value::drawn(draws);
    for (name, values) in [("changes", ["10", "25", "50"]), ("groups", ["2", "2", "3"])] {
        words.insert(name.to_owned(), values[draws.below(3) as usize].to_owned());
    }
    words
}

/// The store is linearizable, wherever its shards are.
pub(super) fn promise() -> Promise<ShardedNode> {
    Promise::objects(DataType::KeyValue, |call| {
        let Request::Command(command) = &call.request else { return None };
        let returned = match &call.returned {
            Some((at, Response::Output(output))) => Some((*at, output)),
            // A command without an output, such as a denied listing, counts as one that may have taken
            // effect.
            _ => None,
        };
        Some(operation(call.client, command, call.called, returned))
    })
}

/// Formats a request for diagrams.
pub(super) fn written(request: &Request<Command>) -> String {
    match request {
        Request::Command(command) => short::written(command),
        Request::Change(change) => change.to_string(),
        Request::Query => "query".to_owned(),
    }
}

/// Reads a request as [`written`] writes it. The letters before the numbers of groups and shards may be left
/// out.
pub(super) fn parse_request(text: &str) -> Result<Request<Command>, String> {
    let number = |word: &str, letter| word.strip_prefix(letter).unwrap_or(word).parse().ok();
    let group = |word| number(word, 'g').map(GroupId);
    let change = match text.split_whitespace().collect::<Vec<_>>()[..] {
        ["query"] => return Ok(Request::Query),
        ["join", word] => group(word).map(Change::Join),
        ["leave", word] => group(word).map(Change::Leave),
        ["move", shard, to] => {
            number(shard, 's').zip(group(to)).map(|(shard, to)| Change::Move { shard, to })
        }
        _ => None,
    };
    let request =
        change.map_or_else(|| short::parse_request(text).map(Request::Command), |it| Ok(Request::Change(it)));
    request.map_err(|examples| format!("{examples}, move s0 g2, leave g1, join g1, query"))
}
