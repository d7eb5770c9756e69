//! Starts calls at a fixed rate, whatever became of earlier ones, and counts how they end. No call is
//! retried.
//!
//! A call's time runs from the moment at which it was due, so a generator that falls behind cannot hide a
//! slow server. Calls that find no free stream wait in order, as they do in a gRPC client.
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use http::{HeaderMap, Uri};
use tokio::{
    task::JoinSet,
    time::{sleep_until, timeout_at},
};

use crate::{KEYS, Message, call, connection::Connection, status};

/// Each call carries this deadline, and an answer after it is useless.
const DEADLINE: Duration = Duration::from_secs(1);
/// The calls of this first span are not counted. An empty queue would flatter the server.
const WARM_UP: Duration = Duration::from_secs(2);
/// These have streams for eight times as many calls as a node keeps open.
const CONNECTIONS: usize = 32;

#[derive(Clone, Copy, PartialEq)]
enum End {
    Useful,
    /// The status is `RESOURCE_EXHAUSTED`.
    Refused,
    Late,
    /// The deadline passed while the call waited for a stream, or for the generator.
    Unsent,
    Failed,
}

const ENDS: [(&str, End); 5] = [
    ("useful", End::Useful),
    ("refused", End::Refused),
    ("late", End::Late),
    ("unsent", End::Unsent),
    ("failed", End::Failed),
];

/// Prints the calls a second that ended in each way, their 99th percentile in milliseconds, and the number of
/// reconnections, as JSON.
pub(crate) async fn offer(
    address: &str,
    uri: Uri,
    message: Message,
    rate: u32,
    time: Duration,
) -> Result<()> {
    ensure!(rate > 0, "give a rate above zero");
    let mut connections = Connection::open_many(address, CONNECTIONS).await?;
    let mut reconnections = 0;
    let mut calls = JoinSet::new();
    // Each call leaves the moment at which it was due, its end, and its time.
    let mut ends = Vec::new();
    let began = Instant::now();
    for number in 0.. {
        let due = began + Duration::from_secs(number) / rate;
        if due >= began + WARM_UP + time {
            break;
        }
        if Instant::now() < due {
            sleep_until(due.into()).await;
        }
        let connection = &mut connections[number as usize % CONNECTIONS];
        let stream = connection.streams.clone().acquire_owned().await?;
        if due.elapsed() >= DEADLINE {
            ends.push((due, End::Unsent, due.elapsed()));
            continue;
        }
        reconnections += u32::from(connection.reopen_if_closed(address).await?);
        let (sender, uri) = (connection.sender.clone(), uri.clone());
        calls.spawn(async move {
            // Multiplying by a prime scatters consecutive calls over the keys.
            let answer = call(sender, &uri, message(number * 7_919 % KEYS), Some(due + DEADLINE));
            let end = end_of(answer, due + DEADLINE).await;
            drop(stream);
            (due, end, due.elapsed())
        });
        // A finished task keeps its memory until it is joined.
        while let Some(end) = calls.try_join_next() {
            ends.push(end?);
        }
    }
    ends.extend(calls.join_all().await);
    ends.retain(|(due, ..)| *due >= began + WARM_UP);
    let fields = ENDS.map(|(name, end)| {
        let mut times: Vec<_> =
            ends.iter().filter(|it| it.1 == end).map(|it| it.2.as_secs_f64() * 1e3).collect();
        times.sort_by(f64::total_cmp);
        let (rate, p99) = (times.len() as f64 / time.as_secs_f64(), times.get(times.len() * 99 / 100));
        format!(r#""{name}":{rate:.1},"{name}_p99":{:.3}"#, p99.unwrap_or(&0.0))
    });
    println!(r#"{{{},"reconnections":{reconnections}}}"#, fields.join(","));
    Ok(())
}

async fn end_of(answer: impl Future<Output = Result<HeaderMap>>, deadline: Instant) -> End {
    match timeout_at(deadline.into(), answer).await {
        Ok(Ok(headers)) if Instant::now() < deadline => match status(&headers) {
            Ok("0") => End::Useful,
            Ok("8") => End::Refused,
            // These are gRPC's `CANCELLED` and `DEADLINE_EXCEEDED`.
            Ok("1" | "4") => End::Late,
            _ => End::Failed,
        },
        Ok(Err(_)) => End::Failed,
        _ => End::Late,
    }
}
