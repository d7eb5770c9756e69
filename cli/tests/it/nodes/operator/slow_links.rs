//! The scenarios of the [table](super::scenarios) with values of 1 MB: on slow links, and on the disk.
use std::{
    fs,
    io::{self, Read, Write},
    net::{Shutdown, TcpListener, TcpStream},
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed},
    },
    thread,
    time::{Duration, Instant},
};

use synod_runtime::{Operation, Outcome};

use super::{Nodes, TIMEOUT, until};

const MEGABYTE: usize = 1_000_000;
const BYTES_PER_SECOND: u32 = 3_000_000;

/// Carries what one node sends to another, and counts it.
struct Link {
    port: u16,
    bytes: AtomicUsize,
    is_slow: AtomicBool,
}

impl Link {
    fn to(port: u16) -> Arc<Link> {
        let listener = TcpListener::bind("127.0.0.1:0").expect("there is a port");
        let own_port = listener.local_addr().expect("it has one").port();
        let link = Arc::new(Link { port: own_port, bytes: 0.into(), is_slow: false.into() });

        let shared = link.clone();
        thread::spawn(move || {
            for near in listener.incoming().flatten() {
                // The receiver may be down.
                let _ = shared.connect(near, port);
            }
        });
        link
    }

    fn connect(self: &Arc<Link>, near: TcpStream, port: u16) -> io::Result<()> {
        let far = TcpStream::connect(("127.0.0.1", port))?;
        near.set_nodelay(true)?;
        far.set_nodelay(true)?;

        let (mut answers, mut back) = (far.try_clone()?, near.try_clone()?);
        thread::spawn(move || {
            let _ = io::copy(&mut answers, &mut back);
            back.shutdown(Shutdown::Both)
        });
        let link = self.clone();
        thread::spawn(move || {
            let _ = link.carry(&near, &far);
            far.shutdown(Shutdown::Both)
        });
        Ok(())
    }

    fn carry(&self, mut from: &TcpStream, mut to: &TcpStream) -> io::Result<()> {
        let mut buffer = vec![0; 1 << 16];
        let mut free_at = Instant::now();
        loop {
            let count = from.read(&mut buffer)?;
            if count == 0 {
                return Ok(());
            }
            self.bytes.fetch_add(count, Relaxed);
            if self.is_slow.load(Relaxed) {
                // A pause is longer than a chunk may need, so the link can make up for one.
                free_at = free_at.max(Instant::now() - Duration::from_millis(20));
                free_at += Duration::from_secs(count as u64) / BYTES_PER_SECOND;
                while Instant::now() < free_at {
                    synod_tests_child::pause_between_polls();
                }
            }
            to.write_all(&buffer[..count])?;
        }
    }
}

/// The links among n1, n2 and n3.
struct Links(Vec<Arc<Link>>);

impl Links {
    /// Restarts the cluster, with routes over new links.
    fn into(nodes: &mut Nodes) -> Links {
        nodes.kill(&nodes.all());
        // A busy machine must cause no change of leader, after which values are rightly sent again.
        nodes.configure_with_timeout("3s", "3s..4s");

        let mut links = Vec::new();
        for from in 1..=3 {
            for to in (1..=3).filter(|to| *to != from) {
                let link = Link::to(nodes.port + to - 1);
                nodes.route(from, to, link.port);
                links.push(link);
            }
        }
        nodes.boot_all();
        Links(links)
    }

    /// Slows the links down, and starts to count anew.
    fn slow_down(&self) {
        for link in &self.0 {
            link.bytes.store(0, Relaxed);
            link.is_slow.store(true, Relaxed);
        }
    }

    #[track_caller]
    fn assert_at_most_twice(&self, needed_bytes: usize) {
        let sent = self.0.iter().map(|link| link.bytes.load(Relaxed)).max().expect("there are links");
        assert!((needed_bytes..=2 * needed_bytes).contains(&sent), "{sent} bytes for {needed_bytes}");
    }
}

pub(super) fn large_puts_on_slow_links(mut nodes: Nodes) {
    const CLIENTS: usize = 12;
    let links = Links::into(&mut nodes);
    links.slow_down();

    let value = "x".repeat(MEGABYTE);
    thread::scope(|scope| {
        for key in 0..CLIENTS {
            let put = Operation::Put { key: format!("large-{key}"), value: value.clone() };
            let mut client = nodes.client();
            scope.spawn(move || assert_eq!(client.call(&put, TIMEOUT).ok(), Some(Outcome::Done)));
        }
    });
    nodes.put("stock", "new");
    nodes.wait_until_ready(&nodes.all());
    links.assert_at_most_twice(CLIENTS * MEGABYTE);
}

/// n3 misses so much that it needs a snapshot, which takes longer than any timeout.
pub(super) fn catch_up_on_a_slow_link(mut nodes: Nodes) {
    const VALUES: usize = 18;
    let links = Links::into(&mut nodes);
    nodes.kill(&[3]);
    let value = "x".repeat(MEGABYTE);
    for key in 0..VALUES {
        nodes.put(&format!("large-{key}"), &value);
    }

    links.slow_down();
    nodes.spawn_apart(&[3], "");
    nodes.wait_until_ready(&nodes.all());
    links.assert_at_most_twice(VALUES * MEGABYTE);
}

pub(super) fn one_key_is_overwritten(nodes: Nodes) {
    let value = "x".repeat(MEGABYTE);
    for _ in 0..64 {
        nodes.put("stock", &value);
    }

    let folder_bytes = || -> u64 {
        let files = fs::read_dir(nodes.path("n1")).expect("it is there").flatten();
        files.filter_map(|file| file.metadata().ok()).map(|file| file.len()).sum()
    };
    until(|| format!("the folder has {} bytes", folder_bytes()), || folder_bytes() < 52 << 20);
}
