//! Records or replays the random decisions of a run, so that a failing run can be shrunk.
//!
//! Each decision has a nominal value, such as no loss or the middle delay. Recording lists the deviations:
//! the decisions with another value, the clients' calls, and the injected faults. A replay uses the nominal
//! value wherever no deviation is listed. So if the shrinker removes "the third packet from n1 to n2 is
//! lost", that packet arrives, and all other decisions stay.
//!
//! Methods take the value that the seed gave as `drawn`, and return the value to use. Plain numbers for times
//! are nanoseconds.
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use synod_protocol::{ClientId, NodeId, PacketId, Time};

use super::{Call, Deviation, Draw, Strike, StrikeKind};
use crate::clock::Clock;
use crate::config::Config;
use crate::crashes::CrashPoint;
use crate::draw::{Draws, Site, nanos};
use crate::engine::{Engine, node_index};
use crate::fault_action::FaultAction;
use crate::nemesis::Injection;
use crate::network::Delivery;
use crate::stored::{DrawId, Route};

/// The nominal values of the decisions about a packet's loss, and about the delay of its duplicate.
const NOT_LOST: i64 = 0;
const NO_DUPLICATE: u64 = 0;

/// The engine passes each random decision through this log.
#[derive(Clone, Debug)]
pub(crate) struct DeviationLog {
    /// The number of nodes, including the second copies of Byzantine ones.
    nodes: u64,
    /// The nominal delay of a packet.
    nominal_delay: u64,
    /// The number of packets in each direction for each client call.
    packets: BTreeMap<Route, u64>,
    mode: Mode,
}

#[derive(Clone, Debug)]
enum Mode {
    Record {
        deviations: Vec<Deviation>,
        /// The packets whose delay is not known yet, because a priority scheduler or a clogged (blocked) link
        /// holds them. Each has the id of its delay's decision, and the time at which it began to wait.
        waiting: Vec<(PacketId, DrawId, Time)>,
    },
    Replay {
        /// The listed values, by the number of each draw's site and by its id.
        draws: BTreeMap<(u64, DrawId), i64>,
        calls: BTreeMap<(ClientId, u64), Call>,
        strikes: Vec<Strike>,
    },
}

impl DeviationLog {
    fn new(config: &Config, mode: Mode) -> Box<DeviationLog> {
        let delays = config.network.delay.fault_free_range();
        let packets = BTreeMap::new();
        Box::new(DeviationLog {
            nodes: config.nodes_and_twins().into(),
            nominal_delay: middle(&delays),
            packets,
            mode,
        })
    }

    pub(crate) fn recording(config: &Config) -> Box<DeviationLog> {
        DeviationLog::new(config, Mode::Record { deviations: Vec::new(), waiting: Vec::new() })
    }

    /// Replays the deviations of the configuration, if it has any.
    pub(crate) fn replaying(config: &Config) -> Option<Box<DeviationLog>> {
        let mut draws = BTreeMap::new();
        let mut calls = BTreeMap::new();
        let mut strikes = Vec::new();
        for deviation in config.deviations.as_ref()? {
            match deviation {
                Deviation::Draw(draw) => {
                    draws.insert((draw.site as u64, draw.id()), draw.value);
                }
                Deviation::Call(call) => {
                    calls.insert((call.client, call.number), *call);
                }
                // Shrinking may have removed nodes, so each fault is restricted to those that remain.
                Deviation::Strike(strike) => strikes.extend(strike.within(config.nodes_and_twins())),
            }
        }

        Some(DeviationLog::new(config, Mode::Replay { draws, calls, strikes }))
    }

    pub(crate) fn into_deviations(self, end: Time) -> Vec<Deviation> {
        match self.mode {
            Mode::Record { mut deviations, waiting } => {
                // Packets that still wait at the end must arrive after it.
                let delay_past_end = |(_, draw_id, since): (PacketId, DrawId, Time)| {
                    let value = (end.0 - since.0 + self.nominal_delay) as i64;
                    Deviation::Draw(Draw::new(Site::Delay, draw_id, value))
                };
                deviations.extend(waiting.into_iter().map(delay_past_end));
                deviations
            }
            Mode::Replay { .. } => Vec::new(),
        }
    }

    /// Records a draw that is not nominal, or returns the value that replaces it. `site` is the kind of
    /// decision, and `draw_id` says which one of that kind it is.
    fn decide(&mut self, site: Site, draw_id: DrawId, drawn: i64, nominal: i64) -> i64 {
        match &mut self.mode {
            Mode::Replay { draws, .. } => draws.get(&(site as u64, draw_id)).copied().unwrap_or(nominal),
            Mode::Record { deviations, .. } => {
                if drawn != nominal {
                    deviations.push(Deviation::Draw(Draw::new(site, draw_id, drawn)));
                }
                drawn
            }
        }
    }

    fn decide_unsigned(&mut self, site: Site, draw_id: DrawId, drawn: u64, nominal: u64) -> u64 {
        self.decide(site, draw_id, drawn as i64, nominal as i64).max(0) as u64
    }

    /// Decides on the loss, the delay and the duplication of a packet. A `Carried` packet arrives with the
    /// delay `after`.
    pub(crate) fn packet(&mut self, draw_id: DrawId, drawn: Delivery) -> Delivery {
        let (is_lost, after, duplicate) = match drawn {
            Delivery::Lost => (true, self.nominal_delay, None),
            Delivery::Carried { after, duplicate_after } => (false, after, duplicate_after),
        };
        if self.decide(Site::Loss, draw_id, is_lost.into(), NOT_LOST) != NOT_LOST {
            return Delivery::Lost;
        }

        let after = self.decide_unsigned(Site::Delay, draw_id, after, self.nominal_delay).max(1);
        let duplicate_after =
            self.decide_unsigned(Site::Duplication, draw_id, duplicate.unwrap_or(NO_DUPLICATE), NO_DUPLICATE);
        Delivery::Carried {
            after,
            duplicate_after: (duplicate_after != NO_DUPLICATE).then_some(duplicate_after),
        }
    }

    /// Records that the packet waits for its turn by priority. Its delay is known when it is delivered.
    pub(crate) fn hold_for_priority(
        &mut self,
        packet: PacketId,
        draw_id: DrawId,
        now: Time,
        delivery: Delivery,
    ) {
        if let Delivery::Carried { duplicate_after: Some(duplicate), .. } = delivery {
            self.decide_unsigned(Site::Duplication, draw_id, duplicate, NO_DUPLICATE);
        }
        self.hold(packet, draw_id, now);
    }

    /// Records the delay of a packet that has waited for its turn by priority.
    pub(crate) fn release_by_priority(&mut self, packet: PacketId, arrives: Time) {
        let Some((draw_id, since)) = self.take_waiting(packet) else { return };
        self.decide_unsigned(Site::Delay, draw_id, arrives.0 - since.0, self.nominal_delay);
    }

    /// Records that the packet is held on a clogged link, for a time that is not known yet.
    pub(crate) fn hold(&mut self, packet: PacketId, draw_id: DrawId, now: Time) {
        if let Mode::Record { waiting, .. } = &mut self.mode {
            waiting.push((packet, draw_id, now));
        }
    }

    /// Records that the clog has ended, and that the packet's delay begins.
    pub(crate) fn release(&mut self, packet: PacketId, now: Time, delivery: Delivery) {
        let Some((draw_id, since)) = self.take_waiting(packet) else { return };
        if let Delivery::Carried { after, duplicate_after } = delivery {
            let held = now.0 - since.0;
            let duplicate_after = duplicate_after.map(|after| held + after);
            self.packet(draw_id, Delivery::Carried { after: held + after, duplicate_after });
        }
    }

    fn take_waiting(&mut self, packet: PacketId) -> Option<(DrawId, Time)> {
        let Mode::Record { waiting, .. } = &mut self.mode else { return None };
        let found = waiting.iter().position(|(other, ..)| *other == packet)?;
        let (_, draw_id, since) = waiting.swap_remove(found);
        Some((draw_id, since))
    }

    /// Decides a timer's delay. Nominally, node i of n takes the middle of the i-th of n equal parts of the
    /// range, so that nodes do not time out together.
    pub(crate) fn timer(
        &mut self,
        node: NodeId,
        draw_id: DrawId,
        range: &Range<Duration>,
        drawn: u64,
    ) -> u64 {
        let start = nanos(range.start);
        let end = nanos(range.end);
        // The middle of the i-th part lies at (2i - 1) / 2n of the range.
        let share = u128::from(end.saturating_sub(start)) * (2 * u128::from(node.0) - 1);
        let nominal = start + (share / u128::from(2 * self.nodes)) as u64;
        self.decide_unsigned(Site::Timer, draw_id, drawn, nominal)
    }

    /// Decides how long an fsync takes.
    pub(crate) fn sync(&mut self, draw_id: DrawId, range: &Range<Duration>, drawn: u64) -> u64 {
        self.decide_unsigned(Site::Sync, draw_id, drawn, middle(range))
    }

    /// Decides how many records or outputs survive a crash, up to `max`.
    pub(crate) fn crash(&mut self, draw_id: DrawId, drawn: u64, max: u64) -> u64 {
        let nominal_survivors = 0;
        self.decide_unsigned(Site::Crash, draw_id, drawn, nominal_survivors).min(max)
    }

    /// Returns the drift and the offset of the clock in this incarnation of a node. A node has one drift for
    /// all its incarnations.
    fn clock(&mut self, node: NodeId, incarnation: u64, (drift, offset): (i64, u64)) -> (i64, u64) {
        let draw_index = 0;
        let offset_id = DrawId::of_node(node, incarnation, draw_index);
        let (nominal_drift, nominal_offset) = (0, 0);
        let drift = match (&self.mode, incarnation) {
            // The first boot has already recorded the drift.
            (Mode::Record { .. }, 2..) => drift,
            _ => self.decide(Site::Clock, DrawId::of_drift(node), drift, nominal_drift),
        };
        (drift, self.decide_unsigned(Site::Clock, offset_id, offset, nominal_offset))
    }

    /// Decides the delivery of a packet with the request of the client's call of this number.
    pub(crate) fn request(&mut self, client: ClientId, number: u64, drawn: Delivery) -> Delivery {
        self.packet_of_call(Route::Request { client: client.0.into(), call: number }, drawn)
    }

    /// Decides the delivery of a packet with the answer to the client's call of this number.
    pub(crate) fn answer(&mut self, client: ClientId, number: u64, drawn: Delivery) -> Delivery {
        self.packet_of_call(Route::Answer { client: client.0.into(), call: number }, drawn)
    }

    fn packet_of_call(&mut self, route: Route, drawn: Delivery) -> Delivery {
        let packets = self.packets.entry(route).or_insert(0);
        *packets += 1;
        let index = *packets - 1;
        self.packet(DrawId::of_packet(route, index), drawn)
    }

    /// Returns the next call of a client. Nominally there is none.
    pub(crate) fn call(&mut self, drawn: Call) -> Option<Call> {
        match &mut self.mode {
            Mode::Record { deviations, .. } => {
                deviations.push(Deviation::Call(drawn));
                Some(drawn)
            }
            Mode::Replay { calls, .. } => {
                let Call { client, number, .. } = drawn;
                // Shrinking may have removed this call, so take the client's next one that is still listed.
                let (_, call) = calls.range((client, number)..=(client, u64::MAX)).next()?;
                // The node that the client asks first must still exist in a shrunk cluster.
                let via = NodeId(call.via.0.clamp(1, self.nodes as u32));
                Some(Call { via, ..*call })
            }
        }
    }

    /// Returns how long a client thinks before a call of the liveness phase, or backs off in any phase.
    pub(crate) fn pause(&mut self, draw_id: DrawId, range: &Range<Duration>, drawn: Duration) -> Duration {
        Duration::from_nanos(self.decide_unsigned(Site::Client, draw_id, nanos(drawn), middle(range)))
    }

    /// Returns the faults that a replay must inject.
    pub(crate) fn strikes(&self) -> &[Strike] {
        match &self.mode {
            Mode::Replay { strikes, .. } => strikes,
            Mode::Record { .. } => &[],
        }
    }

    /// Returns the listed fault with this number, which begins now.
    pub(crate) fn injection(&self, number: u16, now: Time) -> Option<Injection> {
        let Strike { lasts, victims, kind, .. } = self.strikes().get(usize::from(number))?.clone();
        let down_for = nanos(lasts);
        Some(match kind {
            StrikeKind::Fault { action, draws } => {
                Injection::Fault { action, victims, until: now.after(lasts), draws }
            }
            StrikeKind::Wipe => Injection::Wipe { victim: victims.first().copied(), down_for },
            // A crash with a `point` waits until its victim reaches that point, such as a step that writes.
            StrikeKind::Crash { point: Some(point) } => Injection::CrashSoon { victims, down_for, point },
            StrikeKind::Crash { point: None } => {
                let victims = victims.into_iter().map(|victim| (victim, down_for)).collect();
                Injection::Crash { victims, announcement: None }
            }
        })
    }

    fn record_strike(&mut self, strike: Strike) {
        if let Mode::Record { deviations, .. } = &mut self.mode {
            deviations.push(Deviation::Strike(strike));
        }
    }

    pub(crate) fn record_crash(
        &mut self,
        at: Time,
        victim: NodeId,
        down_for: u64,
        point: Option<CrashPoint>,
    ) {
        let lasts = Duration::from_nanos(down_for);
        self.record_strike(Strike { at, lasts, victims: vec![victim], kind: StrikeKind::Crash { point } });
    }

    pub(crate) fn record_wipe(&mut self, at: Time, victim: NodeId, down_for: u64) {
        let lasts = Duration::from_nanos(down_for);
        self.record_strike(Strike { at, lasts, victims: vec![victim], kind: StrikeKind::Wipe });
    }

    pub(crate) fn record_fault(
        &mut self,
        at: Time,
        until: Time,
        action: &FaultAction,
        victims: &[NodeId],
        draws: &Draws,
    ) {
        // Clogs and filters need no entry, because their effects are recorded as the delays and losses of
        // single messages.
        if !matches!(action, FaultAction::Clog | FaultAction::Filter(_)) {
            let lasts = Duration::from_nanos(until.0 - at.0);
            let kind = StrikeKind::Fault { action: action.clone(), draws: draws.clone() };
            self.record_strike(Strike { at, lasts, victims: victims.to_vec(), kind });
        }
    }
}

fn middle(range: &Range<Duration>) -> u64 {
    nanos(range.start).midpoint(nanos(range.end))
}

impl Engine<'_> {
    /// Applies the deviation log's clock settings at a boot.
    pub(crate) fn apply_logged_clock(&mut self, id: NodeId) {
        let Some(log) = &mut self.deviation_log else { return };
        let server = &mut self.servers[node_index(id)];
        let drawn =
            Clock::draw_drift_and_offset(self.config.seed, &self.config.clock, id.0, server.incarnation);
        let (drift, offset) = log.clock(id, server.incarnation, drawn);
        server.clock = Clock::of(drift, offset);
    }
}
