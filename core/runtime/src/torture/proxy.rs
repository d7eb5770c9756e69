//! A TCP proxy on each link from one node to another, by which a test cuts, closes, delays and resets links.
//! Clients reach every node directly, also one that is cut off.
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::Arc,
    thread,
    time::Duration,
};

use synod_protocol::NodeId;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream, tcp},
    sync::{mpsc, watch},
    time::{Instant, sleep_until},
};

use crate::{Config, Error};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct LinkState {
    /// Bytes are held back, as by a cable that is pulled. They arrive late if the connection outlives the
    /// cut.
    pub(super) is_cut: bool,
    pub(super) delay: Duration,
    /// The connections are closed whenever this changes, and lose the data in flight.
    pub(super) resets: u64,
    /// All connections are closed, and new ones at once, so the sender knows that its messages are lost.
    pub(super) is_closed: bool,
    /// New connections go to this port of loopback, and not to the link's receiver.
    pub(super) detour: Option<u16>,
}

/// The switch of each link, by its sender and its receiver.
pub(super) struct Links(BTreeMap<(NodeId, NodeId), watch::Sender<LinkState>>);

impl Links {
    pub(super) fn change(&self, is_hit: impl Fn(NodeId, NodeId) -> bool, change: impl Fn(&mut LinkState)) {
        for ((from, to), link) in &self.0 {
            if is_hit(*from, *to) {
                link.send_modify(&change);
            }
        }
    }

    pub(super) fn heal(&self) {
        self.change(|_, _| true, |state| *state = LinkState { resets: state.resets, ..LinkState::default() });
    }
}

/// The proxies before anything is forwarded. Each has its link (sender and receiver), its listening socket,
/// and the receiver's address.
#[derive(Debug)]
pub struct Proxies(Vec<((NodeId, NodeId), std::net::TcpListener, String)>);

impl Proxies {
    /// Binds a port of loopback for each link, and enters it among the routes of the link's sender.
    ///
    /// # Errors
    /// There are no ports.
    pub fn bind(config: &mut Config) -> Result<Proxies, Error> {
        Proxies::bind_to(config, &mut std::iter::repeat(0))
    }

    /// Binds as [`Proxies::bind`] does, to the next of these ports for each link.
    ///
    /// # Errors
    /// The ports run out, or one is in use.
    pub fn bind_to(config: &mut Config, ports: &mut dyn Iterator<Item = u16>) -> Result<Proxies, Error> {
        let targets: Vec<_> = config.nodes.iter().map(|node| (node.id, node.address.clone())).collect();
        let mut proxies = Vec::new();
        for node in &mut config.nodes {
            for (to, target) in targets.iter().filter(|(to, _)| *to != node.id) {
                let port = ports.next().ok_or_else(|| Error::Setup("the proxies need more ports".into()))?;
                let bound = std::net::TcpListener::bind(("127.0.0.1", port)).and_then(|listener| {
                    listener.set_nonblocking(true)?;
                    Ok((listener.local_addr()?, listener))
                });
                let (address, listener) = bound.map_err(|error| {
                    Error::Machine(format!("a proxy cannot listen on port {port}: {error}"))
                })?;
                node.routes.insert(*to, address.to_string());
                proxies.push(((node.id, *to), listener, target.clone()));
            }
        }
        Ok(Proxies(proxies))
    }

    /// Points a link, given as its sender and its receiver, at another address.
    pub fn redirect(&mut self, link: (NodeId, NodeId), address: &str) {
        for (_, _, target) in self.0.iter_mut().filter(|(other, ..)| *other == link) {
            address.clone_into(target);
        }
    }

    /// Forwards on a thread of its own, until the result is dropped. The result takes the set of all links
    /// that are to be closed, each as its sender and its receiver. Messages on a closed link are lost.
    ///
    /// # Errors
    /// The thread cannot start.
    pub fn forward(self) -> Result<impl Fn(&BTreeSet<(NodeId, NodeId)>), Error> {
        let runtime = crate::runtime()?;
        let Links(switches) = runtime.block_on(async { self.start() });
        let watched = switches.values().next().map(watch::Sender::subscribe);
        let until_dropped = async {
            let Some(mut state) = watched else { return };
            while state.changed().await.is_ok() {}
        };
        let spawned =
            thread::Builder::new().name("proxies".into()).spawn(move || runtime.block_on(until_dropped));
        spawned.map_err(|error| Error::Machine(format!("the proxies cannot start: {error}")))?;
        Ok(move |closed: &BTreeSet<(NodeId, NodeId)>| {
            for (link, switch) in &switches {
                switch.send_modify(|state| state.is_closed = closed.contains(link));
            }
        })
    }

    /// Forwards from now on, and returns the switch of each link.
    pub(super) fn start(self) -> Links {
        let start = |(link, listener, target): (_, _, String)| {
            let (switch, state) = watch::channel(LinkState::default());
            tokio::spawn(accept(listener, target.into(), state));
            (link, switch)
        };
        Links(self.0.into_iter().map(start).collect())
    }
}

async fn accept(
    listener: std::net::TcpListener,
    target: Arc<str>,
    state: watch::Receiver<LinkState>,
) -> io::Result<()> {
    let listener = TcpListener::from_std(listener)?;
    loop {
        if let Ok((sender, _)) = listener.accept().await
            && !state.borrow().is_closed
        {
            tokio::spawn(relay_connection(sender, target.clone(), state.clone()));
        }
    }
}

/// Copies the bytes of one connection in both directions, until either side ends it or the link is reset or
/// closed.
async fn relay_connection(
    sender: TcpStream,
    target: Arc<str>,
    mut state: watch::Receiver<LinkState>,
) -> io::Result<()> {
    let LinkState { detour, resets, .. } = *state.borrow();
    let receiver =
        TcpStream::connect(&*detour.map_or(target, |port| format!("127.0.0.1:{port}").into())).await?;
    sender.set_nodelay(true)?;
    receiver.set_nodelay(true)?;
    let (from_sender, to_sender) = sender.into_split();
    let (from_receiver, to_receiver) = receiver.into_split();
    let there = state.clone();
    let back = state.clone();
    tokio::select! {
        () = pump(from_sender, to_receiver, there) => {}
        () = pump(from_receiver, to_sender, back) => {}
        _ = state.wait_for(|state| state.resets != resets || state.is_closed) => {}
    }
    Ok(())
}

/// Copies the bytes of one direction, with the link's delay. Ends when all that was read has been written.
async fn pump(
    mut from: tcp::OwnedReadHalf,
    mut to: tcp::OwnedWriteHalf,
    mut state: watch::Receiver<LinkState>,
) {
    let (chunks, mut queue) = mpsc::channel(1_024);
    let delays = state.clone();

    let read = async move {
        let mut buffer = vec![0; 16 << 10];
        while let Ok(length @ 1..) = from.read(&mut buffer).await {
            let delay = delays.borrow().delay;
            if chunks
                .send(((!delay.is_zero()).then(|| Instant::now() + delay), buffer[..length].to_vec()))
                .await
                .is_err()
            {
                break;
            }
        }
    };

    let write = async move {
        while let Some((due, chunk)) = queue.recv().await {
            if let Some(due) = due {
                sleep_until(due).await;
            }
            if state.wait_for(|state| !state.is_cut).await.is_err() || to.write_all(&chunk).await.is_err() {
                break;
            }
        }
    };

    tokio::join!(read, write);
}
