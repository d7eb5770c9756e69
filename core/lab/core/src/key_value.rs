//! The workload for all algorithms that replicate the key–value store: its requests, its parameters
//! (`load.keys = 3`), and its consistency guarantee.
use std::{sync::LazyLock, time::Duration};

use synod_kv::{Command, Output, Skew, Value, Values, Workload, operation};
use synod_linearizability::DataType;
use synod_protocol::{ClientId, Node};
use synod_simulator::{Draws, KnobError};

use crate::{
    LargeValues,
    load::{Load, WorkloadParams},
    promise::Promise,
};

pub mod short;

const DEFAULT_KEYS: u32 = 10;
const DEFAULT_READ_PERCENT: u32 = 50;

/// The default workload. Half of the calls read, and most calls use a few of the ten keys. No value is
/// written twice, so a history shows which write a read saw.
static DEFAULT_WORKLOAD: LazyLock<Workload> =
    LazyLock::new(|| Workload::new(DEFAULT_KEYS, Skew::Zipf, DEFAULT_READ_PERCENT, Values::Unique));

/// Says whether the store has not made a write.
pub fn is_refusal(output: &Output) -> bool {
    matches!(output, Output::Refused(_) | Output::Set(false))
}

/// Returns the command for a client's `nth` call in the default workload.
pub fn command(client: ClientId, nth: u64, draws: &mut Draws) -> Command {
    DEFAULT_WORKLOAD.command(client, nth, || draws.bits())
}

/// The requests of [`large_values`] use this many keys.
#[doc(hidden)]
pub const LARGE_KEYS: usize = 16;

/// Promises progress with puts of 8 KiB, which stand for the store's largest values of 1 MiB. A link's pause
/// is longer than the default election timeouts.
#[doc(hidden)]
pub fn large_values<N: Node<Request: From<Command>>>() -> LargeValues<N> {
    let put = |client, nth, bytes: usize, draws: &mut Draws| {
        // The call's name makes the value unique.
        let mut text = format!("{client}.{nth}");
        text += &"_".repeat(bytes.saturating_sub(text.len()));
        Command::Put { key: draws.below(LARGE_KEYS as u64), value: Value::Text(text) }.into()
    };
    LargeValues::new(8 << 10, put)
        .reads(|draws| Command::Get { key: draws.below(LARGE_KEYS as u64) }.into())
        .resumes_transfers(Duration::from_millis(500))
}

/// Replaces the value that a command writes by `number(value)`, so that the debugger can show short values.
/// This function implements [`Simulated::renumber`](crate::Simulated::renumber).
pub fn renumber(command: &mut Command, number: &mut dyn FnMut(i64) -> i64) {
    match command {
        Command::Put { value: Value::Number(value), .. } => *value = number(*value),
        Command::Append { text, .. } => {
            if let Some(value) = text.strip_prefix('.').and_then(|digits| digits.parse().ok()) {
                *text = format!(".{}", number(value));
            }
        }
        // A generated compare-and-set expects a value that was written shortly before, so `from` keeps its
        // distance from `to`.
        Command::Cas { from: Value::Number(from), to: Value::Number(to), .. } => {
            let distance = to.saturating_sub(*from);
            *to = number(*to);
            *from = to.saturating_sub(distance).max(0);
        }
        _ => {}
    }
}

/// Returns the store's guarantee, which is linearizability. The closure converts each call to an operation
/// for the history checker.
pub fn promise<N: Node<Request = Command, Response = Output>>() -> Promise<N> {
    Promise::objects(DataType::KeyValue, |call| {
        let returned = call.returned.as_ref().map(|(at, output)| (*at, output));
        Some(operation(call.client, &call.request, call.called, returned))
    })
}

/// Parses the workload parameters: the number of `keys`, their `skew`, the percentage of `reads`, and whether
/// `values` repeat.
///
/// # Errors
/// Fails on an unknown parameter or an invalid value. The error lists what is allowed.
pub fn read(params: &WorkloadParams) -> Result<Workload, KnobError> {
    let mut keys = DEFAULT_KEYS;
    let mut skew = Skew::Zipf;
    let mut reads = DEFAULT_READ_PERCENT;
    let mut values = Values::Unique;

    for (name, value) in params {
        let invalid_value =
            |expected| KnobError::Value { name: format!("load.{name}"), value: value.clone(), due: expected };
        match name.as_str() {
            "keys" => {
                let expected = "a number of keys from 1 to 10000";
                keys = value
                    .parse()
                    .ok()
                    .filter(|keys| (1..=10_000).contains(keys))
                    .ok_or(invalid_value(expected))?;
            }
            "skew" => {
                skew = match value.as_str() {
                    "zipf" => Skew::Zipf,
                    "uniform" => Skew::Uniform,
                    _ => return Err(invalid_value("zipf or uniform")),
                }
            }
            "reads" => {
                let percent = value.strip_suffix('%').unwrap_or(value).parse().ok();
                reads = percent
                    .filter(|percent| *percent <= 100)
                    .ok_or(invalid_value("the percentage of calls that read"))?;
            }
            "values" => {
                values = match (value.as_str(), value.strip_prefix("few ").map(str::parse)) {
                    ("unique", _) => Values::Unique,
                    (_, Some(Ok(few @ 1..))) => Values::Few(few),
                    _ => return Err(invalid_value("unique, or few 5")),
                }
            }
            KEEPS_ID => {}
            _ => return Err(KnobError::Load { name: name.clone(), known: "keys, skew, reads and values" }),
        }
    }

    Ok(Workload::new(keys, skew, reads, values))
}

/// Draws the workload parameters for one seed of a sweep. Few workloads repeat values, because repeated
/// values reveal little about the order of writes.
pub fn drawn(draws: &mut Draws) -> WorkloadParams {
    let mut pick = |among: &[&str]| draws.pick(among).copied().unwrap_or_default().to_owned();
    let params = [
        ("keys", pick(&["1", "3", "10", "10", "100"])),
        ("skew", pick(&["zipf", "uniform"])),
        ("reads", pick(&["10", "50", "50", "90"])),
        ("values", pick(&["unique", "unique", "unique", "few 3"])),
    ];
    params.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// The parameter that lets a client keep its id after it abandons a call. The simulator reads it, so the
/// workload ignores it.
const KEEPS_ID: &str = "client.keeps_id";

/// Draws parameters like [`drawn`]. In one seed of four, clients also abandon calls early and continue under
/// the same id.
pub fn drawn_with_deadlines(draws: &mut Draws) -> WorkloadParams {
    let mut params = drawn(draws);
    if draws.below(4) == 0 {
        params.insert(KEEPS_ID.to_owned(), "true".to_owned());
    }
    params
}

/// Returns the clients that run this workload.
pub fn load<N: Node<Request: From<Command>>>(workload: Workload) -> Load<N> {
    Load::new(move |client, nth, draws| workload.command(client, nth, || draws.bits()).into())
}

/// Parses the workload parameters with [`read`], and returns their [`load`].
#[doc(hidden)]
pub fn read_load<N: Node<Request: From<Command>>>(params: &WorkloadParams) -> Result<Load<N>, KnobError> {
    read(params).map(load)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drawn_parameters_parse_and_invalid_ones_are_reported() {
        for seed in 0..50 {
            let mut draws = Draws::new(seed, synod_simulator::Site::Swarm, 0, 0);
            assert!(read(&drawn(&mut draws)).is_ok());
        }
        let refused = |name: &str, value: &str| {
            let params = WorkloadParams::from([(name.to_owned(), value.to_owned())]);
            read(&params).expect_err("it makes no sense")
        };
        assert!(matches!(refused("key", "3"), KnobError::Load { name, .. } if name == "key"));
        insta::assert_snapshot!(refused("reads", "101"), @r#"load.reads cannot be "101"; write the percentage of calls that read"#);
        for (name, value) in [("keys", "0"), ("skew", "steep"), ("values", "few 0"), ("values", "few")] {
            let error = refused(name, value);
            let KnobError::Value { name: setting, value: found, .. } = error else { panic!("{error}") };
            assert_eq!((setting, found.as_str()), (format!("load.{name}"), value));
        }
    }
}
