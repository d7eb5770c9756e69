//! Starts calls at a fixed rate, whatever became of earlier ones, and counts how they end. No call is retried.
//!
//! A call's time runs from the moment at which it was due, so a generator that falls behind cannot hide a slow server.
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use http::Uri;
use tokio::time::{sleep_until, timeout_at};

use crate::{KEYS, call, connect, message, status};

/// Each call carries this deadline, and an answer after it is useless.
const DEADLINE: Duration = Duration::from_secs(1);
/// The calls of this first span are not counted. An empty queue would flatter the server.
const WARM_UP: Duration = Duration::from_secs(2);
/// A node takes 256 calls on one connection, and that limit must not hold calls back.
const CONNECTIONS: usize = 32;

#[derive(Clone, Copy, PartialEq)]
enum End {
    Useful,
    /// The status is `RESOURCE_EXHAUSTED`.
    Refused,
    Late,
    Failed,
}

/// Prints the calls a second that ended in each way, and their 99th percentile in milliseconds, as JSON.
pub(crate) async fn offer(address: &str, uri: Uri, puts: bool, rate: u32, time: Duration) -> Result<()> {
    ensure!(rate > 0 && !time.is_zero(), "give a rate and a time above zero");
    let (connections, began) = (connect(address, CONNECTIONS).await?, Instant::now());
    let mut calls = Vec::new();
    for number in 0.. {
        let due = began + Duration::from_secs(number) / rate;
        if due >= began + WARM_UP + time {
            break;
        }
        sleep_until(due.into()).await;
        let (sender, uri) = (connections[number as usize % CONNECTIONS].clone(), uri.clone());
        let task = tokio::spawn(async move {
            // Multiplying by a prime scatters consecutive calls over the keys.
            let answer = call(sender, &uri, message(number * 7_919 % KEYS, puts), Some(due + DEADLINE));
            let end = match timeout_at((due + DEADLINE).into(), answer).await {
                Ok(Ok(headers)) if due.elapsed() < DEADLINE => match status(&headers) {
                    Ok("0") => End::Useful,
                    Ok("8") => End::Refused,
                    // These are gRPC's `CANCELLED` and `DEADLINE_EXCEEDED`.
                    Ok("1" | "4") => End::Late,
                    _ => End::Failed,
                },
                Ok(Err(_)) => End::Failed,
                _ => End::Late,
            };
            (end, due.elapsed())
        });
        calls.extend((due >= began + WARM_UP).then_some(task));
    }
    let mut ends = Vec::new();
    for call in calls {
        ends.push(call.await?);
    }
    let all =
        [("useful", End::Useful), ("refused", End::Refused), ("late", End::Late), ("failed", End::Failed)];
    let fields = all.map(|(name, end)| {
        let mut times: Vec<_> =
            ends.iter().filter(|it| it.0 == end).map(|it| it.1.as_secs_f64() * 1e3).collect();
        times.sort_by(f64::total_cmp);
        let (rate, p99) = (times.len() as f64 / time.as_secs_f64(), times.get(times.len() * 99 / 100));
        format!(r#""{name}":{rate:.1},"{name}_p99":{:.3}"#, p99.unwrap_or(&0.0))
    });
    println!("{{{}}}", fields.join(","));
    Ok(())
}
