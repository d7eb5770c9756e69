//! Runs the two workloads of Synod's simulator benchmark on madsim. `echo` prints delivered messages per CPU
//! second, and `idle` prints simulated seconds per CPU second. A ball is a message that its receiver sends
//! straight back.
use std::{
    io::Result,
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use cpu_time::ThreadTime;
use madsim::{Config, net::Endpoint, runtime::Runtime, time};

const NODES: u8 = 5;
const MS: fn(u64) -> Duration = Duration::from_millis;
/// The tag of all messages, because madsim's sockets have tagged mailboxes.
const TAG: u64 = 1;

pub fn main() -> Result<()> {
    let seed = std::env::args().nth(1).and_then(|seed| seed.parse().ok()).unwrap_or(1);
    let before = ThreadTime::now();
    let delivered = echo(seed);
    assert!(delivered > 100_000, "twenty balls fly for a minute, each for at most 10 ms");
    row("echo", delivered as f64 / before.elapsed().as_secs_f64());
    let lasts = Duration::from_secs(600);
    let before = ThreadTime::now();
    let acknowledged = heartbeats(seed, lasts);
    assert!(acknowledged > 72 * lasts.as_secs(), "four followers acknowledge 20 heartbeats a second");
    row("idle", lasts.as_secs_f64() / before.elapsed().as_secs_f64());
    Ok(())
}

fn row(name: &str, value: f64) {
    println!("{name}\t{value}");
}

fn address(node: u8) -> SocketAddr {
    ([10, 0, 0, node], 9_000).into()
}

/// Latencies of 1 to 10 ms are madsim's default.
fn runtime(seed: u64) -> Runtime {
    Runtime::with_seed_and_config(seed, Config::default())
}

/// Five nodes throw 24 bytes back and forth; twenty balls are in the air.
fn echo(seed: u64) -> u64 {
    let runtime = runtime(seed);
    let heard = Arc::new(AtomicU64::new(0));
    for me in 1..=NODES {
        let heard = heard.clone();
        let node = runtime.create_node().ip(address(me).ip()).build();
        let _detached = node.spawn(async move {
            let socket = Endpoint::bind(address(me)).await?;
            // Wait until all nodes listen.
            time::sleep(MS(1)).await;
            for other in (1..=NODES).filter(|other| *other != me) {
                socket.send_to(address(other), TAG, &[0; 24]).await?;
            }
            let mut ball = [0; 64];
            loop {
                let (length, from) = socket.recv_from(TAG, &mut ball).await?;
                heard.fetch_add(1, Relaxed);
                socket.send_to(from, TAG, &ball[..length]).await?;
            }
            #[expect(unreachable_code, reason = "it says what the block returns")]
            Result::Ok(())
        });
    }
    runtime.block_on(async { time::sleep(Duration::from_secs(60)).await });
    heard.load(Relaxed)
}

/// A leader beats every 50 ms, four followers acknowledge it and wait for the next beat with a timeout: the
/// traffic of an idle Raft, without a Raft. Returns the number of acknowledgements.
fn heartbeats(seed: u64, lasts: Duration) -> u64 {
    let runtime = runtime(seed);
    for me in 2..=NODES {
        let node = runtime.create_node().ip(address(me).ip()).build();
        let _detached = node.spawn(async move {
            let socket = Endpoint::bind(address(me)).await?;
            let mut beat = [0; 64];
            loop {
                if let Ok(beat) = time::timeout(MS(150), socket.recv_from(TAG, &mut beat)).await {
                    socket.send_to(beat?.1, TAG, &[0; 24]).await?;
                }
            }
            #[expect(unreachable_code, reason = "it says what the block returns")]
            Result::Ok(())
        });
    }
    let acknowledged = Arc::new(AtomicU64::new(0));
    let counter = acknowledged.clone();
    let node = runtime.create_node().ip(address(1).ip()).build();
    let _detached = node.spawn(async move {
        let socket = Endpoint::bind(address(1)).await?;
        let mut beats = time::interval(MS(50));
        let mut reply = [0; 64];
        loop {
            beats.tick().await;
            for other in 2..=NODES {
                socket.send_to(address(other), TAG, &[0; 24]).await?;
            }
            for _ in 2..=NODES {
                if time::timeout(MS(45), socket.recv_from(TAG, &mut reply)).await.is_err() {
                    break;
                }
                counter.fetch_add(1, Relaxed);
            }
        }
        #[expect(unreachable_code, reason = "it says what the block returns")]
        Result::Ok(())
    });
    runtime.block_on(async { time::sleep(lasts).await });
    acknowledged.load(Relaxed)
}
