//! Links between real nodes that count their bytes, and can be slowed down or paused.
use std::{
    collections::BTreeMap,
    io::{self, Read, Write},
    net::{Shutdown, TcpListener, TcpStream},
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering::Relaxed},
    },
    thread,
    time::{Duration, Instant},
};

use super::Nodes;

/// Carries what one node sends to another, and counts it.
#[derive(Default)]
struct Link {
    port: u16,
    bytes: AtomicUsize,
    connections: AtomicUsize,
    /// 0 is no limit.
    bytes_per_second: AtomicU32,
    is_paused: AtomicBool,
}

impl Link {
    fn to(port: u16) -> Arc<Link> {
        let listener = TcpListener::bind("127.0.0.1:0").expect("there is a port");
        let own_port = listener.local_addr().expect("it has one").port();
        let link = Arc::new(Link { port: own_port, ..Link::default() });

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
        self.connections.fetch_add(1, Relaxed);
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
        let mut buffer = vec![0; 1 << 14];
        let mut free_at = Instant::now();
        loop {
            let count = from.read(&mut buffer)?;
            if count == 0 {
                return Ok(());
            }
            self.bytes.fetch_add(count, Relaxed);
            while self.is_paused.load(Relaxed) {
                synod_tests_child::pause_between_polls();
            }
            if let rate @ 1.. = self.bytes_per_second.load(Relaxed) {
                // A pause is longer than a chunk may need, so the link can make up for one.
                free_at = free_at.max(Instant::now() - Duration::from_millis(20));
                free_at += Duration::from_secs(count as u64) / rate;
                while Instant::now() < free_at {
                    synod_tests_child::pause_between_polls();
                }
            }
            to.write_all(&buffer[..count])?;
        }
    }
}

/// The links among n1, n2 and n3, by sender and receiver.
pub(super) struct Links(BTreeMap<(u16, u16), Arc<Link>>);

impl Links {
    /// Restarts the cluster, with routes over new links. A busy machine must cause no change of leader, after
    /// which values are rightly sent again.
    pub(super) fn into(nodes: &mut Nodes) -> Links {
        nodes.configure_with_timeout("3s", "3s..4s");
        Links::into_configured(nodes)
    }

    pub(super) fn into_configured(nodes: &mut Nodes) -> Links {
        nodes.kill(&nodes.all());
        let mut links = BTreeMap::new();
        for from in 1..=3 {
            for to in (1..=3).filter(|to| *to != from) {
                let link = Link::to(nodes.port + to - 1);
                nodes.route(from, to, link.port);
                links.insert((from, to), link);
            }
        }
        nodes.boot_all();
        Links(links)
    }

    /// Slows the links down, and starts to count anew.
    pub(super) fn slow_down(&self, bytes_per_second: u32) {
        for link in self.0.values() {
            link.bytes.store(0, Relaxed);
            link.connections.store(0, Relaxed);
            link.bytes_per_second.store(bytes_per_second, Relaxed);
        }
    }

    /// Pauses the links to these nodes, and lets the others go on.
    pub(super) fn pause_to(&self, receivers: &[u16]) {
        for ((_, to), link) in &self.0 {
            link.is_paused.store(receivers.contains(to), Relaxed);
        }
    }

    pub(super) fn bytes_to(&self, receiver: u16) -> usize {
        self.0.iter().filter(|((_, to), _)| *to == receiver).map(|(_, link)| link.bytes.load(Relaxed)).sum()
    }

    pub(super) fn connections(&self) -> usize {
        self.0.values().map(|link| link.connections.load(Relaxed)).sum()
    }

    #[track_caller]
    pub(super) fn assert_at_most(&self, percent: usize, needed_bytes: usize) {
        let sent = self.0.values().map(|link| link.bytes.load(Relaxed)).max().expect("there are links");
        let allowed = needed_bytes..=needed_bytes * percent / 100;
        assert!(allowed.contains(&sent), "{sent} bytes for {needed_bytes}");
    }
}
