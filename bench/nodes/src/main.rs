//! `synod-bench-nodes synod|etcd ADDRESS put|get|deposit CLIENTS SECONDS` prints the rate and the latencies
//! as JSON. In place of CLIENTS, `500/s` offers that rate in an open loop: see `open_loop.rs`. A deposit is a
//! command of `examples/bank`.
//!
//! Both stores have the key in field 1 of a request and the value in field 2, so they get the same bytes. The
//! clients speak HTTP/2 directly, to leave as much of the machine as they can to the servers.
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use h2::client::SendRequest;
use http::{HeaderMap, Request, Uri};

mod connection;
mod open_loop;

use connection::Connection;

/// With thousands of open calls, the system's allocator takes a sixth of the generator's time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const KEYS: u64 = 10_000;
const VALUE: [u8; 100] = [b'v'; 100];
const MAX_CONNECTIONS: usize = 4;

fn main() -> Result<()> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [store, address, operation, clients, seconds] = &words[..] else {
        bail!("usage: synod-bench-nodes synod|etcd ADDRESS put|get|deposit CLIENTS|RATE/s SECONDS");
    };
    let (method, message): (_, Message) = match (&**store, &**operation) {
        ("synod", "put") => ("synod.v1.Kv/Put", put),
        ("synod", "get") => ("synod.v1.Kv/Get", get),
        ("synod", "deposit") => ("synod.v1.Calls/Call", deposit),
        ("etcd", "put") => ("etcdserverpb.KV/Put", put),
        ("etcd", "get") => ("etcdserverpb.KV/Range", get),
        _ => bail!("the stores are synod and etcd, and the operations put and get; synod also has deposit"),
    };
    let (uri, time) =
        (format!("http://{address}/{method}").parse()?, Duration::try_from_secs_f64(seconds.parse()?)?);
    ensure!(!time.is_zero(), "give a time above zero");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    if let Some(rate) = clients.strip_suffix("/s") {
        return runtime.block_on(open_loop::offer(address, uri, message, rate.parse()?, time));
    }
    let mut latencies = runtime.block_on(load(address, uri, message, clients.parse()?, time))?;
    ensure!(!latencies.is_empty(), "no call was made; give more clients or more time");
    latencies.sort();
    let millis = |percent: usize| latencies[latencies.len() * percent / 100].as_secs_f64() * 1e3;
    let rate = latencies.len() as f64 / time.as_secs_f64();
    println!(r#"{{"rate":{rate:.0},"p50":{:.3},"p99":{:.3}}}"#, millis(50), millis(99));
    Ok(())
}

/// Runs closed-loop clients, and returns the latency of each call. Any call that fails ends the measurement.
async fn load(
    address: &str,
    uri: Uri,
    message: Message,
    clients: usize,
    time: Duration,
) -> Result<Vec<Duration>> {
    let connections = Connection::open_many(address, clients.min(MAX_CONNECTIONS)).await?;
    let ends = Instant::now() + time;
    let client = |number: usize| {
        let (sender, uri) = (connections[number % connections.len()].sender.clone(), uri.clone());
        tokio::spawn(async move {
            let mut latencies = Vec::new();
            while Instant::now() < ends {
                // Multiplying by a prime scatters consecutive calls over the keys.
                let key = (number + latencies.len() * clients) as u64 * 7_919 % KEYS;
                let began = Instant::now();
                let headers = call(sender.clone(), &uri, message(key), None).await?;
                ensure!(status(&headers)? == "0", "a call failed: {headers:?}");
                latencies.push(began.elapsed());
            }
            anyhow::Ok(latencies)
        })
    };
    let mut all = Vec::new();
    for client in (0..clients).map(client).collect::<Vec<_>>() {
        all.extend(client.await??);
    }
    Ok(all)
}

/// Encodes the request for a key.
type Message = fn(u64) -> Bytes;

fn get(key: u64) -> Bytes {
    frame(&[key.to_string().as_bytes()])
}

fn put(key: u64) -> Bytes {
    frame(&[key.to_string().as_bytes(), &VALUE])
}

fn deposit(account: u64) -> Bytes {
    frame(&[format!(r#"{{"Deposit":{{"account":{account},"amount":1}}}}"#).as_bytes()])
}

/// Encodes short fields as a gRPC frame. `N << 3 | 2` is protobuf's tag for the length-delimited field N.
fn frame(fields: &[&[u8]]) -> Bytes {
    let mut bytes = vec![0; 5];
    for (field, number) in fields.iter().zip(1..) {
        bytes.extend([number << 3 | 2, field.len() as u8]);
        bytes.extend(*field);
    }
    // gRPC puts a flag and the length before a message.
    bytes[4] = bytes.len() as u8 - 5;
    bytes.into()
}

/// Returns the headers that have the call's status.
async fn call(
    sender: SendRequest<Bytes>,
    uri: &Uri,
    message: Bytes,
    deadline: Option<Instant>,
) -> Result<HeaderMap> {
    let mut sender = sender.ready().await?;
    let mut request = Request::post(uri).header("content-type", "application/grpc").header("te", "trailers");
    if let Some(deadline) = deadline {
        let left = deadline.saturating_duration_since(Instant::now());
        request = request.header("grpc-timeout", format!("{}m", left.as_millis()));
    }
    let (response, mut body) = sender.send_request(request.body(())?, false)?;
    body.send_data(message, true)?;
    let (head, mut body) = response.await?.into_parts();
    while let Some(chunk) = body.data().await {
        body.flow_control().release_capacity(chunk?.len())?;
    }
    Ok(body.trailers().await?.unwrap_or(head.headers))
}

fn status(headers: &HeaderMap) -> Result<&str> {
    Ok(headers.get("grpc-status").context("no status")?.to_str()?)
}
