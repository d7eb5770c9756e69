//! Limits the connections to a port, and the bytes of answers that their clients have not read.
//!
//! Only its first call shows whether a connection is a peer's, so the node accepts every connection. One that
//! finds no free slot is a *guest* for a few seconds: long enough for a peer to claim a slot that is reserved
//! for peers, and for a client to learn why it is refused.
use std::{
    sync::{
        Arc, Mutex, MutexGuard, Weak,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};

use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

use crate::{Error, warn};

/// A node takes fewer clients if its limit on file descriptors is below about 1,000.
pub(super) const MAX_CLIENTS: usize = 768;
/// Beyond this limit, a new guest evicts the oldest one.
const MAX_GUESTS: usize = 32;
const GUEST_TIME: Duration = Duration::from_secs(5);
/// A peer needs one slot. The others are for its broken connections, which the node has not noticed yet.
const SLOTS_PER_PEER: usize = 8;

/// The node keeps this many descriptors for its files and its exporter, for the guests of both ports, and for
/// the scrapers of its pages.
const RESERVED_DESCRIPTORS: usize = 48 + 2 * MAX_GUESTS + 16;
/// A node does not start with room for fewer clients.
const MIN_CLIENTS: usize = 16;

/// Returns the limit on descriptors, and how many of them clients must leave to the node. The limit may
/// change while the node runs.
fn descriptors(peers: usize) -> (usize, usize) {
    #[cfg(unix)]
    let limit = nix::sys::resource::getrlimit(nix::sys::resource::Resource::RLIMIT_NOFILE)
        .ok()
        .and_then(|(soft, _)| soft.try_into().ok());
    #[cfg(not(unix))]
    let limit = None;
    // Each peer has a stream in each direction, and may get a probe and forwarded calls.
    (limit.unwrap_or(usize::MAX), RESERVED_DESCRIPTORS + 4 * peers)
}

pub(super) fn check_descriptors(peers: usize) -> Result<(), Error> {
    match descriptors(peers) {
        (limit, reserved) if limit < reserved + MIN_CLIENTS => Err(Error::Machine(format!(
            "this process may open {limit} files, and the node needs {}; raise the limit with `ulimit -n 1024`",
            reserved + MIN_CLIENTS
        ))),
        _ => Ok(()),
    }
}

/// The limits on unread bytes, per connection and in total. Beyond them, long answers are refused.
const MAX_UNREAD_PER_CONNECTION: usize = 16 << 20;
const MAX_UNREAD_TOTAL: usize = 128 << 20;
/// When other clients need the memory, a connection is closed if its client has not finished any answer in
/// this time.
const STALL_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct Slots {
    max_clients: usize,
    /// The most peers that the node has had.
    peer_count: AtomicUsize,
    clients: Arc<Semaphore>,
    peers: Arc<Semaphore>,
    /// The oldest connection comes first.
    all: Mutex<Vec<Weak<Slot>>>,
    unread: AtomicUsize,
}

/// The slot of one connection.
pub(super) struct Slot {
    slots: Arc<Slots>,
    state: Mutex<State>,
}

struct State {
    /// A guest has none.
    permit: Option<OwnedSemaphorePermit>,
    /// Dropping this closes the connection.
    open: Option<oneshot::Sender<()>>,
    unread: usize,
    /// When the client last finished an answer, or had none to read.
    read_at: Instant,
}

/// An answer counts as unread until this is dropped.
pub(super) struct Unread(Arc<Slot>, usize);

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("one thread has the lock")
}

impl Slots {
    pub(super) fn new(max_clients: usize, peers: usize) -> Arc<Slots> {
        let peer_count = peers.into();
        let [clients, peers] =
            [max_clients, peers * SLOTS_PER_PEER].map(|count| Arc::new(Semaphore::new(count)));
        Arc::new(Slots { max_clients, peer_count, clients, peers, all: Mutex::default(), unread: 0.into() })
    }

    /// Reserves further slots if the cluster has grown.
    pub(super) fn reserve_for(&self, peers: usize) {
        let before = self.peer_count.fetch_max(peers, Relaxed);
        self.peers.add_permits(peers.saturating_sub(before) * SLOTS_PER_PEER);
    }

    /// Admits a new connection, which must be closed when the receiver is ready.
    pub(super) fn admit(self: &Arc<Self>) -> (Arc<Slot>, oneshot::Receiver<()>) {
        let (open, closed) = oneshot::channel();
        let state = State { permit: None, open: Some(open), unread: 0, read_at: Instant::now() };
        let slot = Arc::new(Slot { slots: self.clone(), state: Mutex::new(state) });
        if !slot.claim_for_client() {
            let guests = self.connections_where(|state| state.permit.is_none());
            for guest in guests.iter().rev().skip(MAX_GUESTS - 1) {
                guest.close();
            }
            let guest = Arc::downgrade(&slot);
            tokio::spawn(async move {
                tokio::time::sleep(GUEST_TIME).await;
                guest.upgrade().filter(|guest| !guest.claim_for_client()).inspect(|guest| guest.close());
            });
        }
        let mut all = lock(&self.all);
        all.retain(|slot| slot.strong_count() > 0);
        all.push(Arc::downgrade(&slot));
        (slot, closed)
    }

    /// Returns the open connections that meet a condition.
    fn connections_where(&self, condition: impl Fn(&State) -> bool) -> Vec<Arc<Slot>> {
        let is_match = |slot: &Arc<Slot>| {
            let state = lock(&slot.state);
            state.open.is_some() && condition(&state)
        };
        lock(&self.all).iter().filter_map(Weak::upgrade).filter(is_match).collect()
    }

    pub(super) fn clients(&self) -> usize {
        self.max_clients - self.clients.available_permits()
    }

    /// Returns how many clients the node takes now.
    pub(super) fn client_limit(&self) -> usize {
        let (limit, reserved) = descriptors(self.peer_count.load(Relaxed));
        limit.saturating_sub(reserved).max(MIN_CLIENTS).min(self.max_clients)
    }

    pub(super) fn unread_bytes(&self) -> usize {
        self.unread.load(Relaxed)
    }
}

impl Slot {
    /// Gives a guest a client slot if one is free. Returns whether the connection has a slot.
    pub(super) fn claim_for_client(&self) -> bool {
        let permit = &mut lock(&self.state).permit;
        if permit.is_none() && self.slots.clients() < self.slots.client_limit() {
            *permit = self.slots.clients.clone().try_acquire_owned().ok();
        }
        permit.is_some()
    }

    pub(super) fn client_limit(&self) -> usize {
        self.slots.client_limit()
    }

    /// Moves the connection to a slot that is reserved for peers.
    pub(super) fn claim_for_peer(&self) {
        if let Ok(permit) = self.slots.peers.clone().try_acquire_owned() {
            lock(&self.state).permit = Some(permit);
        }
    }

    fn close(&self) {
        lock(&self.state).open = None;
    }

    /// Counts the bytes of an answer. Returns `None` if too many are unread already.
    pub(super) fn count_unread(self: &Arc<Self>, bytes: usize) -> Option<Unread> {
        if self.slots.unread_bytes() >= MAX_UNREAD_TOTAL {
            for stalled in self
                .slots
                .connections_where(|state| state.unread > 0 && state.read_at.elapsed() > STALL_TIMEOUT)
            {
                warn("a connection is closed: its client does not read its answers");
                stalled.close();
            }
            return None;
        }
        let mut state = lock(&self.state);
        if state.unread >= MAX_UNREAD_PER_CONNECTION {
            return None;
        }
        if state.unread == 0 {
            state.read_at = Instant::now();
        }
        state.unread += bytes;
        self.slots.unread.fetch_add(bytes, Relaxed);
        Some(Unread(self.clone(), bytes))
    }
}

impl Drop for Unread {
    fn drop(&mut self) {
        let Unread(slot, bytes) = self;
        let mut state = lock(&slot.state);
        state.unread -= *bytes;
        state.read_at = Instant::now();
        slot.slots.unread.fetch_sub(*bytes, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot::error::TryRecvError;

    use super::*;

    fn is_closed(receiver: &mut oneshot::Receiver<()>) -> bool {
        receiver.try_recv() == Err(TryRecvError::Closed)
    }

    #[tokio::test]
    async fn a_crowd_pushes_out_guests_but_no_client_and_no_peer() {
        let slots = Slots::new(1, 1);
        let mut all: Vec<_> = (0..3).map(|_| slots.admit()).collect();
        all[1].0.claim_for_peer();
        all.extend((0..MAX_GUESTS).map(|_| slots.admit()));
        let closed: Vec<_> = (0..all.len()).filter(|at| is_closed(&mut all[*at].1)).collect();
        assert_eq!(closed, [2]);
        assert!(!all[3].0.claim_for_client());
        all.remove(0);
        assert!(all[3].0.claim_for_client(), "the client has left");
    }

    #[tokio::test]
    async fn clients_that_do_not_read_make_room_for_others() {
        let slots = Slots::new(100, 0);
        let mut slow: Vec<_> =
            (0..MAX_UNREAD_TOTAL / MAX_UNREAD_PER_CONNECTION).map(|_| slots.admit()).collect();
        let mut held: Vec<_> =
            slow.iter().map(|(slot, _)| slot.count_unread(MAX_UNREAD_PER_CONNECTION)).collect();
        let (other, _open) = slots.admit();
        lock(&slow[0].0.state).read_at -= 2 * STALL_TIMEOUT;
        lock(&slow[1].0.state).read_at += Duration::from_secs(3_600);
        assert!(other.count_unread(1).is_none());
        assert!(is_closed(&mut slow[0].1) && !is_closed(&mut slow[1].1));
        held.remove(0);
        assert!(other.count_unread(1).is_some() && slow[1].0.count_unread(1).is_none());
    }
}
