//! The debugger's clock, which decides when each packet arrives and each timer fires. All times are in
//! microseconds.
//!
//! The cluster executes whichever delivery or timeout it is given, at this clock's time. Each action records
//! that time, so a saved session replays without the clock.
//!
//! The nodes read `now + skipped`. A timer must never fire before its time, so the clock skips ahead when the
//! user fires one. Commands and due times count in `now`, which makes all that is pending late by the skip,
//! and keeps the meaning of a later `until`.
//!
//! Actions at the same time are a nanosecond apart, so that checkers see their order. An export ends with its
//! last action.
//!
//! If an algorithm bounds the error of its clocks, as Spanner does, the time starts at that bound. Odd nodes
//! are then ahead by the bound, and even nodes are behind.
use std::{collections::BTreeMap, ops::Range, time::Duration};

use synod_lab_core::stage::live::{Cluster, Content, Timer};
use synod_protocol::Place;
use synod_simulator::{Draws, Site, untimed::Address};

/// The delay of a link, and that of a node's message to itself, which stands for its disk.
const LINK: Range<Duration> = Duration::from_millis(6)..Duration::from_millis(10);
const TO_ITSELF: u64 = 2_000;

/// A client that is redirected without a hint at another node waits this long, and then tries the next node.
const BACKOFF: u64 = 60_000;

#[derive(Clone, Debug)]
pub(crate) struct Packet {
    pub address: Address,
    pub content: Content,
    pub since: u64,
    /// The time of arrival. It is `None` for an answer that no client waits for, which stays in the network
    /// and is hidden on the page.
    pub due: Option<u64>,
}

#[derive(Clone, Debug)]
pub(crate) struct Armed {
    pub timer: Timer,
    pub since: u64,
    pub due: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Event {
    /// The packet with this number arrives. It comes before a timer that is due at the same time.
    Packet(u64),
    /// The timer that was set by this step and effect fires.
    Timer((u64, usize)),
    /// The workload makes a call.
    Call,
}

#[derive(Debug, Default)]
pub(crate) struct Clock {
    pub seed: u64,
    pub now: u64,
    /// The time that has passed without the clock running: for timers that were fired early, and for actions
    /// that have no time.
    pub skipped: u64,
    pub packets: BTreeMap<u64, Packet>,
    /// The timers, by the step and the effect that set them.
    pub timers: BTreeMap<(u64, usize), Armed>,
    /// When the workload makes its next call, if it runs.
    pub next_call: Option<u64>,
}

impl Clock {
    /// Schedules the packets and timers that are new in the cluster, and removes those that it no longer has.
    pub(crate) fn follow(&mut self, cluster: &dyn Cluster) {
        let now = self.now;
        self.skipped = self.skipped.max(cluster.now_us().saturating_sub(now));

        let mut known = std::mem::take(&mut self.packets);
        let mut latest: BTreeMap<(Place, Place), u64> = BTreeMap::new();
        for (number, address) in cluster.packets() {
            let last_on_link = latest.entry((address.from, address.to)).or_default();
            let packet = match known.remove(&number) {
                Some(packet) => Packet { address, ..packet },
                None => {
                    let content = cluster.content(&address).unwrap_or_default();
                    let delay = match content.redirect {
                        // This is a redirect that names no other node.
                        Some(None) => BACKOFF,
                        _ if address.from == address.to => TO_ITSELF,
                        _ => micros(Draws::new(self.seed, Site::Delay, number, 0).within(&LINK)),
                    };
                    // A link keeps its order. The user can reorder messages by hand.
                    Packet { address, content, since: now, due: Some((now + delay).max(*last_on_link)) }
                }
            };
            *last_on_link = packet.due.unwrap_or(*last_on_link);
            self.packets.insert(number, packet);
        }

        let mut known = std::mem::take(&mut self.timers);
        for timer in cluster.timers() {
            let (step, effect) = timer.set_by;
            let after = micros(Draws::new(self.seed, Site::Timer, step, effect as u64).within(&timer.after));
            let armed = known.remove(&timer.set_by).unwrap_or(Armed { timer, since: now, due: now + after });
            self.timers.insert((step, effect), armed);
        }
    }

    /// Returns the time that the nodes read.
    pub(crate) fn time(&self) -> u64 {
        self.now + self.skipped
    }

    /// Returns the event that is due first, with its time.
    pub(crate) fn next(&self) -> Option<(u64, Event)> {
        let packets = self.packets.iter().filter_map(|(number, it)| Some((it.due?, Event::Packet(*number))));
        let timers = self.timers.iter().map(|(set_by, it)| (it.due, Event::Timer(*set_by)));
        packets.chain(timers).chain(self.next_call.map(|due| (due, Event::Call))).min()
    }

    pub(crate) fn in_flight(&self) -> impl Iterator<Item = &Packet> {
        self.packets.values().filter(|packet| packet.due.is_some())
    }
}

/// A timer that is meant never to fire may have any length, so this stops at a year.
fn micros(duration: Duration) -> u64 {
    duration.min(Duration::from_secs(365 * 86_400)).as_micros() as u64
}
