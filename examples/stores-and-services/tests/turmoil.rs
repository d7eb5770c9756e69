//! A tokio service under turmoil: a register on a primary, with a backup that passes requests on. The planted
//! bug lets the backup answer reads from its cache. Synod only records the clients' calls, and checks them.
use std::time::Duration;

use synod_linearizability::{Op, Options, Output, Recorder, Rejection, Value};
use tokio::time::timeout;
use turmoil::net::UdpSocket;

/// A request is the byte to write, or 0 for a read. The answer is the register's byte, and a lost message
/// ends in a timeout.
async fn ask(host: &str, request: u8) -> turmoil::Result<u8> {
    let (socket, mut answer) = (UdpSocket::bind("0.0.0.0:0").await?, [0]);
    socket.send_to(&[request], (host, 1)).await?;
    timeout(Duration::from_millis(300), socket.recv_from(&mut answer)).await??;
    Ok(answer[0])
}

async fn serve(is_primary: bool, has_bug: bool) -> turmoil::Result {
    let (socket, mut request, mut value) = (UdpSocket::bind("0.0.0.0:1").await?, [0], 0);
    loop {
        let (_, client) = socket.recv_from(&mut request).await?;
        if !is_primary && (request[0] > 0 || !has_bug) {
            let Ok(answer) = ask("primary", request[0]).await else { continue };
            value = answer;
        } else if request[0] > 0 {
            value = request[0];
        }
        socket.send_to(&[value], client).await?;
    }
}

fn simulate(seed: u64, has_bug: bool) -> Result<(), Rejection> {
    let mut sim = turmoil::Builder::new().rng_seed(seed).fail_rate(0.02).build();
    sim.host("primary", move || serve(true, has_bug));
    sim.host("backup", move || serve(false, has_bug));
    let recorder = Recorder::default();
    for (client, host) in [(1, "primary"), (2, "backup"), (3, "backup")] {
        let recorder = recorder.clone();
        sim.client(format!("client{client}"), async move {
            for request in (0..10).map(|nth| if nth % 2 == 0 { 10 * client + nth } else { 0 }) {
                let value = |byte: u8| Value::from(u32::from(byte));
                let call = recorder.call(if request == 0 { Op::Read } else { Op::Write(value(request)) });
                // After a timeout the call is dropped, so its outcome is unknown.
                let Ok(answer) = ask(host, request).await else { continue };
                call.returned(Output::from((request == 0 && answer > 0).then(|| value(answer))));
            }
            Ok(())
        });
    }
    sim.run().unwrap();
    recorder.check(&Options::default())
}

#[test]
fn only_the_backup_that_answers_from_its_cache_is_rejected() {
    (0..20).try_for_each(|seed| simulate(seed, false)).unwrap();
    let rejection = (0..20).try_for_each(|seed| simulate(seed, true)).unwrap_err();
    let page = concat!(env!("CARGO_TARGET_TMPDIR"), "/stale-read.html");
    std::fs::write(page, &rejection.html).unwrap();
    println!("{rejection}\n{page} has the picture");
    assert!(rejection.explanation.starts_with("not linearizable"));
}
