//! The scenarios of the [table](super::scenarios) in which a node keeps to its memory and its disk space.
use std::{
    fs,
    io::{self, Read, Write},
    net::TcpStream,
    thread,
    time::Duration,
};

use synod_runtime::{Operation, Outcome};

use super::{Nodes, TIMEOUT, links::Links, slow_links::MEGABYTE, until};
use crate::nodes::frame;

impl Nodes {
    /// Checks the formula in docs/cluster.md.
    #[track_caller]
    fn assert_documented_memory(&self, store_bytes: usize) {
        let allowed = 5 * store_bytes + (600 << 20);
        for (id, node) in &self.running {
            let peak = node.peak_memory().unwrap_or(0);
            assert!(peak <= allowed, "n{id} has had {peak} bytes in memory, and may have {allowed}");
        }
    }

    fn folder_bytes(&self, id: u16) -> u64 {
        let files = fs::read_dir(self.path(&format!("n{id}"))).expect("it is there").flatten();
        files.filter_map(|file| file.metadata().ok()).map(|file| file.len()).sum()
    }
}

/// The others do not reach n3, which a chain's master does not notice.
pub(super) fn one_key_is_overwritten(mut nodes: Nodes) {
    let links = Links::into(&mut nodes);
    nodes.kill(&[3]);
    nodes.put("stock", "new");
    links.pause_to(&[3]);
    nodes.spawn_apart(&[3], "");

    let value = "x".repeat(MEGABYTE);
    for _ in 0..150 {
        nodes.put("stock", &value);
    }

    until(|| format!("the folder has {} bytes", nodes.folder_bytes(1)), || nodes.folder_bytes(1) < 52 << 20);
    let [one, two] = [1, 2].map(|id| nodes.running[&id].peak_memory().unwrap_or(0));
    assert!(one.abs_diff(two) < 100 * MEGABYTE, "n1 has had {one} bytes, and n2 {two}");
    nodes.assert_documented_memory(MEGABYTE);
}

/// Makes many calls of `Kv/Get` on one connection before it reads any answer, which Synod's client cannot do.
/// Returns the bytes of the answers.
fn read_at_once(port: u16, key: &str, calls: u32) -> io::Result<usize> {
    const DATA: u8 = 0;
    const HEADERS: u8 = 1;
    const SETTINGS: u8 = 4;
    const WINDOW_UPDATE: u8 = 8;
    const END_STREAM: u8 = 1;
    const END_HEADERS: u8 = 4;

    let mut headers = Vec::new();
    for (name, value) in [(":method", "POST"), (":scheme", "http"), (":path", "/synod.v1.Kv/Get")] {
        headers.extend(
            [&[0, name.len() as u8], name.as_bytes(), &[value.len() as u8], value.as_bytes()].concat(),
        );
    }
    let message = [&[0, 0, 0, 0, key.len() as u8 + 2, 10, key.len() as u8], key.as_bytes()].concat();

    // The windows of the streams and of the connection are so large that they never need an update.
    let window = (1_u32 << 30).to_be_bytes();
    let mut requests = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec();
    requests.extend(frame(SETTINGS, 0, 0, &[&[0, 4], &window[..]].concat()));
    requests.extend(frame(WINDOW_UPDATE, 0, 0, &window));
    for stream in (1..2 * calls).step_by(2) {
        requests.extend(frame(HEADERS, END_HEADERS, stream, &headers));
        requests.extend(frame(DATA, END_STREAM, stream, &message));
    }
    let mut socket = TcpStream::connect(("127.0.0.1", port))?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    socket.write_all(&requests)?;

    let mut open_calls = calls;
    let mut bytes = 0;
    while open_calls > 0 {
        let mut head = [0; 9];
        socket.read_exact(&mut head)?;
        let [high, middle, low, kind, flags, ..] = head;
        let length = u32::from_be_bytes([0, high, middle, low]);
        bytes += io::copy(&mut (&socket).take(length.into()), &mut io::sink())? as usize;
        open_calls -= u32::from(kind == HEADERS && flags & END_STREAM != 0);
    }
    Ok(bytes)
}

pub(super) fn a_burst_of_large_reads(mut nodes: Nodes) {
    nodes.kill(&nodes.all());
    nodes.configure_with_timeout("5s", "5s..6s");
    nodes.boot_all();
    for _ in 0..4 {
        nodes.call(&Operation::Append { key: "large".into(), value: "x".repeat(990_000) });
    }
    let reader = if nodes.is_chain() { nodes.with_role("tail") } else { nodes.writer() };
    let term = nodes.status_of(reader)["term"].clone();

    let port = nodes.port + reader - 1;
    let clients =
        [(); 4].map(|()| thread::spawn(move || read_at_once(port, "large", 250).expect("all calls end")));
    let bytes: usize = clients.into_iter().map(|client| client.join().expect("it does not panic")).sum();
    assert!(bytes > 3 * MEGABYTE, "no read is answered");
    nodes.wait_until_ready(&nodes.all());
    assert_eq!(nodes.status_of(reader)["term"], term);
    nodes.assert_documented_memory(4 * MEGABYTE);
}

/// No node reaches another while clients write twenty times the limit.
pub(super) fn a_stalled_cluster_keeps_its_store_limit(mut nodes: Nodes) {
    const LIMIT: usize = 4 << 20;
    nodes.configure_with_timeout("3s", "3s..4s");
    nodes.write_edited_config("cluster.toml", "name =", &format!("store_limit = \"{LIMIT}B\"\nname ="));
    let links = Links::into_configured(&mut nodes);
    let writer = nodes.writer();

    links.pause_to(&[1, 2, 3]);
    thread::scope(|scope| {
        for key in 0..80 {
            let put = Operation::Put { key: format!("large-{key}"), value: "x".repeat(MEGABYTE) };
            let mut client = nodes.client_of(writer);
            scope.spawn(move || assert!(client.call(&put, Duration::from_secs(2)).is_err()));
        }
    });
    assert!(nodes.folder_bytes(writer) < 2 * LIMIT as u64);

    links.pause_to(&[]);
    nodes.call(&Operation::Delete { key: "stock".into() });
    let is_stored = |key| nodes.call(&Operation::Get { key: format!("large-{key}") }) != Outcome::Value(None);
    assert!((0..80).filter(|key| is_stored(*key)).count() * MEGABYTE <= LIMIT);
    nodes.assert_documented_memory(LIMIT);
}
