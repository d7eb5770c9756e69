//! This module runs the simulator's benchmark workloads on turmoil, over UDP.
//!
//! A ball is a message that its receiver sends straight back. `MESSAGES` allows for `FLIGHTS` deliveries of
//! each ball.
use std::{cell::Cell, net::Ipv4Addr, rc::Rc, time::Duration};

use turmoil::{Builder, Result, Sim, net::UdpSocket};

use super::{FLIGHTS, MESSAGES, NODES};

const PORT: u16 = 9_000;
const MS: fn(u64) -> Duration = Duration::from_millis;

/// Latencies are 1 to 10 ms, with turmoil's exponential distribution.
fn sim(tick: Duration, lasts: Duration) -> Sim<'static> {
    Builder::new()
        .rng_seed(1)
        .tick_duration(tick)
        .simulation_duration(lasts + tick)
        .min_message_latency(MS(1))
        .max_message_latency(MS(10))
        .udp_capacity(4_096)
        .build()
}

fn name(node: u32) -> String {
    format!("n{node}")
}

/// Five nodes throw 24 bytes back and forth, with twenty balls in the air. Returns the number of delivered
/// messages.
pub fn echo() -> Result<u64> {
    let lasts = MS(100 * FLIGHTS);
    let mut sim = sim(MS(1), lasts);
    let heard = Rc::new(Cell::new(0u64));
    for me in 1..=NODES {
        let heard = heard.clone();
        sim.host(name(me), move || {
            let heard = heard.clone();
            async move {
                let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
                for other in (1..=NODES).filter(|other| *other != me) {
                    socket.send_to(&[0; 24], (name(other), PORT)).await?;
                }
                let mut ball = [0; 64];
                loop {
                    let (length, from) = socket.recv_from(&mut ball).await?;
                    if heard.get() == MESSAGES {
                        return Ok(());
                    }
                    heard.set(heard.get() + 1);
                    socket.send_to(&ball[..length], from).await?;
                }
            }
        });
    }
    while heard.get() < MESSAGES && sim.elapsed() < lasts {
        sim.step()?;
    }
    Ok(heard.get())
}

/// A leader beats every 50 ms, four followers acknowledge it and wait for the next beat with a timeout: the
/// traffic of an idle Raft, without a Raft. Returns the number of heartbeats and acknowledgements.
pub fn heartbeats(tick: Duration, lasts: Duration) -> Result<u64> {
    let mut sim = sim(tick, lasts);
    for me in 2..=NODES {
        sim.host(name(me), move || async move {
            let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
            let mut beat = [0; 64];
            loop {
                if let Ok(beat) = tokio::time::timeout(MS(150), socket.recv_from(&mut beat)).await {
                    socket.send_to(&[0; 24], beat?.1).await?;
                }
            }
        });
    }
    let acknowledged = Rc::new(Cell::new(0));
    let counter = acknowledged.clone();
    sim.host(name(1), move || lead(counter.clone()));
    while sim.elapsed() < lasts {
        sim.step()?;
    }
    Ok(2 * acknowledged.get())
}

async fn lead(acknowledged: Rc<Cell<u64>>) -> Result {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
    let mut beats = tokio::time::interval(MS(50));
    let mut reply = [0; 64];
    loop {
        beats.tick().await;
        for other in 2..=NODES {
            socket.send_to(&[0; 24], (name(other), PORT)).await?;
        }
        for _ in 2..=NODES {
            // Each reply is back within 20 ms, but coarse ticks may delay it.
            if tokio::time::timeout(MS(45), socket.recv_from(&mut reply)).await.is_err() {
                break;
            }
            acknowledged.set(acknowledged.get() + 1);
        }
    }
}
