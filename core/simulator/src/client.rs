//! Simulated clients, which know nothing of the algorithm. Each has one call open, and retries it at one node
//! after another with the same number. If no node responds, the client times out, and the result stays
//! unknown.
//!
//! A call without a response may still take effect at any later time, so it stays open in the history for
//! ever. By default its client goes on under a new id, with a session of its own, as Jepsen's clients do.
//! With `client.keeps_id` it goes on with its next number, as a real client with a deadline does. After the
//! faults, clients give up no call if the algorithm promises to answer each one.
//!
//! The engine addresses a client by its slot, an index that stays the same when the client gets a new id. The
//! requests and the history are in `cluster`. Each call has its own streams of random numbers (`Draws`),
//! keyed by their purpose (`Site`), client and call number.
//!
//! A run that is being shrunk has a `deviation_log`, through which every random decision passes: a call, a
//! pause, or the loss and delay of a packet. While it records, the log returns the drawn value. In a replay
//! it returns the listed value, or else a fault-free default.
use std::ops::Range;
use std::time::Duration;

use synod_protocol::{Answer, Caller, ClientId, Loss, NodeId, Time};

use crate::alarm::Alarm;
use crate::cluster::{Packet, Response};
use crate::config::Config;
use crate::deviations::Call;
use crate::draw::{Draws, Site};
use crate::engine::{Engine, Event};
use crate::network::{End, Lane};
use crate::phase::Phase;
use crate::rate::Arrivals;
use crate::stored::DrawId;

mod timeout;

/// All clients of a timed run, and the counts of calls that end the safety phase, in which faults are
/// injected.
#[derive(Clone)]
pub(crate) struct Clients {
    slots: Vec<Client>,
    /// The slot of every past and present client, indexed by id from 1.
    slot_of: Vec<u32>,
    /// How many calls were begun in all phases.
    pub(crate) calls: usize,
    /// How many calls were begun and how many ended in the safety phase.
    begun_in_safety: u64,
    ended_in_safety: u64,
    /// Present if the safety phase has an open loop, in which calls arrive at a set rate, whether or not
    /// earlier ones have ended.
    arrivals: Option<Arrivals>,
    /// The slots of the clients that make the calls of a scenario.
    scripted: Range<u32>,
    /// The number of these calls that are still to be made. The limit on calls does not end the safety phase
    /// before them.
    scripted_left: usize,
}

#[derive(Clone)]
struct Client {
    id: ClientId,
    /// The number of the newest call.
    number: u64,
    /// The node that the client asks next.
    via: NodeId,
    open: Option<OpenCall>,
    /// The client's only timer: for its next call, its next retry, or giving up.
    alarm: Alarm,
    /// The random numbers of the newest call. The first one says how long the client thinks before it.
    draws: Draws,
    /// The random state of the client's link to the nodes, which decides each packet's loss and delay.
    to_nodes: Lane,
    from_nodes: Lane,
}

/// The call that a client waits for.
#[derive(Clone)]
struct OpenCall {
    /// The index in the list of calls.
    call: usize,
    called: Time,
    give_up_at: Time,
    /// How often the client has started over instead of giving up.
    restarts: usize,
    is_write: bool,
    /// The node that the first attempt went to.
    first_via: NodeId,
    /// Whether the client awaits a response from the last node that it asked. Otherwise it is backing off
    /// after a redirect.
    awaits_answer: bool,
    /// How many copies of the request are in flight to nodes.
    in_flight: u32,
    /// A copy has reached a node that was up.
    reached: bool,
}

impl Clients {
    pub(crate) fn new(config: &Config) -> Self {
        let scripted = config.clients..config.clients + config.client.calls.len() as u32;
        let ids = 1..=scripted.end;
        Clients {
            slots: ids.clone().map(|id| Client::new(config, ClientId(id))).collect(),
            slot_of: ids.map(|id| id - 1).collect(),
            calls: 0,
            begun_in_safety: 0,
            ended_in_safety: 0,
            arrivals: config.client.rate.clone().map(|rate| Arrivals::new(rate, config.seed)),
            scripted_left: scripted.len(),
            scripted,
        }
    }

    /// Returns the slot of the client that makes an arriving call, and the time of the next arrival.
    fn assign_open_loop_call(&mut self, config: &Config, now: Time) -> Option<(u32, Time)> {
        let arrivals = self.arrivals.as_mut()?;
        let slot = arrivals.idle.pop().unwrap_or_else(|| {
            let slot = self.slots.len() as u32;
            self.slot_of.push(slot);
            self.slots.push(Client::new(config, ClientId(self.slot_of.len() as u32)));
            slot
        });
        Some((slot, arrivals.next(now)))
    }

    /// Finds a client. Returns `None` if it gave up a call, and another client has taken its slot.
    fn find(&mut self, id: ClientId) -> Option<&mut Client> {
        let slot = *self.slot_of.get((id.0 as usize).checked_sub(1)?)?;
        let client = &mut self.slots[slot as usize];
        (client.id == id).then_some(client)
    }

    /// Returns whether a client in one of the first `slots` has an open call. Later slots belong to a
    /// scenario's calls or to an open loop.
    pub(crate) fn any_waits(&self, slots: u32) -> bool {
        self.slots[..slots as usize].iter().any(|client| client.open.is_some())
    }

    pub(crate) fn alarm(&mut self, slot: u32) -> &mut Alarm {
        &mut self.slots[slot as usize].alarm
    }

    /// Finds the call that was made under this number, if it is still open.
    fn open_call_of(&mut self, caller: Caller) -> Option<&mut OpenCall> {
        let client = self.find(caller.client)?;
        if client.number == caller.number { client.open.as_mut() } else { None }
    }
}

impl Client {
    fn new(config: &Config, id: ClientId) -> Self {
        let mut draws = Draws::new(config.seed, Site::Client, id.0.into(), 0);
        Client {
            id,
            number: 0,
            via: NodeId(1 + draws.below(config.nodes.into()) as u32),
            open: None,
            alarm: Alarm::OFF,
            draws,
            to_nodes: Lane::new(config.seed, End::Client(id.0), End::AnyNode),
            from_nodes: Lane::new(config.seed, End::AnyNode, End::Client(id.0)),
        }
    }
}

impl Engine<'_> {
    pub(crate) fn start_clients(&mut self) {
        for slot in 0..self.config.clients {
            self.schedule_next_call(slot);
        }

        let calls = Vec::from_iter(self.config.scripted_calls().map(|(_, at, call)| (at, call.via)));
        for (slot, (at, via)) in self.clients.scripted.clone().zip(calls) {
            self.clients.slots[slot as usize].via = via;
            self.set_alarm(slot, at);
        }

        if let Some(arrivals) = &mut self.clients.arrivals {
            // Idle slots are popped from the end, and the lowest one should call first.
            arrivals.idle.reverse();
            self.queue.push(arrivals.next(self.now), Event::OpenLoopCall);
        }
    }

    /// Makes the next call of an open loop, which ends with the safety phase.
    #[inline(never)]
    pub(crate) fn make_open_loop_call(&mut self) {
        if self.phase == Phase::Safety
            && let Some((slot, next)) = self.clients.assign_open_loop_call(&self.config, self.now)
        {
            self.queue.push(next, Event::OpenLoopCall);
            self.begin_call_if_allowed(slot);
        }
    }

    /// Restarts the clients that had stopped at the safety phase's limit on calls.
    pub(crate) fn wake_idle_clients(&mut self) {
        for slot in 0..self.config.clients {
            if self.clients.slots[slot as usize].open.is_none() {
                self.schedule_next_call(slot);
            }
        }
    }

    fn set_alarm(&mut self, slot: u32, at: Time) {
        self.clients.slots[slot as usize].alarm.set(at, &mut self.queue, || Event::Client(slot));
    }

    /// Sets the client's alarm to the time of its next call.
    fn schedule_next_call(&mut self, slot: u32) {
        if self.clients.scripted.contains(&slot) {
            return;
        }

        let client = &mut self.clients.slots[slot as usize];
        client.draws = Draws::new(self.config.seed, Site::Client, client.id.0.into(), client.number + 1);
        if let Some(arrivals) = &mut self.clients.arrivals
            && (self.phase == Phase::Safety || slot >= self.config.clients)
        {
            // The client waits for an arrival. After the safety phase, only the configured number of clients
            // go on.
            return arrivals.idle.push(slot);
        }

        let think_time = client.draws.within(&self.config.client.think);
        match self.deviation_log {
            Some(_) => self.record_or_replay_next_call(slot, think_time),
            None => self.set_alarm(slot, self.now.after(think_time)),
        }
    }

    /// Records the next call, or replays it. In the safety phase of a replay, clients make only the listed
    /// calls.
    #[cold]
    fn record_or_replay_next_call(&mut self, slot: u32, think_time: Duration) {
        let (client, Some(deviation_log)) = (&mut self.clients.slots[slot as usize], &mut self.deviation_log)
        else {
            return;
        };
        let id = client.id;
        let number = client.number + 1;

        if self.phase != Phase::Safety {
            // The think time is the first pause of a call, and back-offs are the later ones.
            let first_pause = DrawId::of_pause(id, number, 0);
            let think_time = deviation_log.pause(first_pause, &self.config.client.think, think_time);
            return self.set_alarm(slot, self.now.after(think_time));
        }

        let drawn = Call { client: id, number, at: self.now.after(think_time), via: client.via };
        let Some(Call { number, at, via, .. }) = deviation_log.call(drawn) else { return };

        // Shrinking may have removed earlier calls, so skip their numbers. Making the call adds the 1 again.
        client.number = number - 1;
        client.via = via;
        client.draws = Draws::new(self.config.seed, Site::Client, id.0.into(), number);
        // The first draw is reserved for the think time.
        client.draws.bits();
        self.set_alarm(slot, at.max(self.now));
    }

    /// Handles a client's alarm: the client makes its next call, abandons its open one, or retries at the
    /// next node.
    #[inline(never)]
    pub(crate) fn client_wakes(&mut self, slot: u32) {
        let client = &mut self.clients.slots[slot as usize];
        // An alarm that was postponed is not due yet, and queues its event again.
        if !client.alarm.ring(self.now, &mut self.queue, || Event::Client(slot)) {
            return;
        }

        let is_scripted = self.clients.scripted.contains(&slot);
        match &client.open {
            // A scripted call that is due after the safety phase is not made.
            None if is_scripted && self.phase != Phase::Safety => {}
            None => {
                if is_scripted {
                    self.clients.scripted_left -= 1;
                }
                self.begin_call_if_allowed(slot);
            }
            Some(open) if self.now >= open.give_up_at => self.time_out(slot),
            Some(_) => {
                // The attempt has timed out, or a back-off has ended. An ordinary client moves on to the next
                // node, while a scripted one changes nodes only on a redirect.
                let next =
                    if is_scripted { client.via } else { NodeId(client.via.0 % self.config.nodes + 1) };
                self.send_attempt(slot, next);
            }
        }
    }

    /// Makes a new call, unless the safety phase has reached its limit or the liveness check has stopped the
    /// load.
    fn begin_call_if_allowed(&mut self, slot: u32) {
        if self.phase == Phase::Safety && self.clients.arrivals.is_none() {
            if self.clients.begun_in_safety >= self.config.operations
                && !self.clients.scripted.contains(&slot)
            {
                return;
            }
            self.clients.begun_in_safety += 1;
        }

        if !self.has_load_stopped() {
            self.begin_call(slot);
        }
    }

    pub(crate) fn begin_call(&mut self, slot: u32) {
        let give_up_at = self.call_deadline();
        let client = &mut self.clients.slots[slot as usize];
        client.number += 1;
        let id = client.id;
        let number = client.number;
        let via = client.via;

        let call = self.clients.calls;
        let called = self.now;
        self.clients.calls += 1;

        let mut draws = Draws::new(self.config.seed, Site::Workload, id.0.into(), number);
        self.cluster.begin_call(id, number, called, &mut draws);
        let is_write = self.cluster.is_write(call);

        self.availability.call_began(called, is_write);
        client.open = Some(OpenCall {
            call,
            called,
            give_up_at,
            restarts: 0,
            is_write,
            first_via: via,
            awaits_answer: true,
            in_flight: 0,
            reached: false,
        });

        self.send_attempt(slot, via);
    }

    /// Sends the request of the open call to a node.
    fn send_attempt(&mut self, slot: u32, via: NodeId) {
        let packet = self.new_packet();
        let attempt_timeout = self.attempt_timeout(slot);

        let client = &mut self.clients.slots[slot as usize];
        let Some(open) = &mut client.open else { return };
        client.via = via;
        open.awaits_answer = true;
        let caller = Caller { client: client.id, number: client.number, via };
        let alarm = self.now.after(attempt_timeout).min(open.give_up_at);
        let call = open.call;

        // The network model draws the packet's loss, delay and duplication.
        let mut delivery = self.links.model.delivery(&mut client.to_nodes);
        if let Some(deviation_log) = &mut self.deviation_log {
            delivery = deviation_log.request(client.id, client.number, delivery);
        }

        self.set_alarm(slot, alarm);
        self.counts.sent += 1;
        self.counts.tries += 1;
        let packet = self.cluster.request_packet(&mut self.stream, self.now, call, caller, packet);

        // The request never arrives if the link loses it, and arrives twice if the link duplicates it.
        let copies = self.schedule_arrivals(packet, delivery, || Event::Request(packet, caller));
        if let Some(open) = &mut self.clients.slots[slot as usize].open {
            open.in_flight += copies;
        }
    }

    /// Returns how long the client waits for one node's answer.
    ///
    /// Overtime follows a missed deadline of the liveness phase: the load stops, and clients retry rarely. A
    /// client that may give up keeps its usual timeout in overtime, because it has to find a working node
    /// before its call times out.
    fn attempt_timeout(&self, slot: u32) -> Duration {
        match self.overtime_timeout() {
            Some(timeout) if self.retries_for_ever_at(slot).is_some() => timeout,
            _ => self.config.client.try_for,
        }
    }

    /// Records that a copy of a request has arrived at its node.
    pub(crate) fn count_request_arrival(&mut self, caller: Caller, is_up: bool) {
        if let Some(open) = self.clients.open_call_of(caller) {
            open.in_flight -= 1;
            open.reached |= is_up;
        }
    }

    /// Sends a node's response to its client.
    pub(crate) fn carry_answer(&mut self, packet: Packet, caller: Caller) {
        match self.clients.find(caller.client) {
            Some(client) => {
                let mut delivery = self.links.model.delivery(&mut client.from_nodes);
                if let Some(deviation_log) = &mut self.deviation_log {
                    delivery = deviation_log.answer(client.id, caller.number, delivery);
                }
                self.schedule_arrivals(packet, delivery, || Event::Answer(packet, caller));
            }
            None => self.drop_packet(packet, Loss::Down),
        }
    }

    /// Handles a response. A result counts from any node, as long as the call is open. A redirect counts only
    /// from the node that was asked last.
    #[inline(never)]
    pub(crate) fn answer_arrives(&mut self, packet: Packet, caller: Caller) {
        let slot = self.clients.slot_of.get(caller.client.0 as usize - 1).copied();
        let call = self.clients.find(caller.client).and_then(|client| {
            if client.number != caller.number {
                return None;
            }
            let open = client.open.as_ref()?;
            let asked_last = client.via == caller.via && open.awaits_answer;
            (asked_last || self.cluster.is_result(packet.payload)).then_some(open.call)
        });
        // A response that no client waits for is dropped as if its receiver were down.
        let Some((slot, call)) = slot.zip(call) else { return self.drop_packet(packet, Loss::Down) };

        self.counts.delivered += 1;
        match self.cluster.answer(&mut self.stream, self.now, call, caller, packet) {
            Answer::Done(response) => self.complete_call(slot, caller.via, response),
            Answer::Elsewhere(hint) => self.follow_redirect(slot, hint),
        }
    }

    /// Ends a call with its result.
    fn complete_call(&mut self, slot: u32, via: NodeId, response: Response) {
        let client = &mut self.clients.slots[slot as usize];
        let Some(open) = client.open.take() else { return };
        client.via = via;
        client.alarm.cancel(&mut self.queue);
        if response.ends_session {
            self.replace_client(slot);
        }

        self.counts.ok += 1;
        self.availability.call_ended(self.now, open.is_write, response.took_effect);
        if response.took_effect {
            // The cluster has started up, so a scenario's limits on outages and leader changes apply from now
            // on.
            self.activate_requirements();
        }

        self.count_ended_call();
        // The liveness phase counts this answer towards the progress that it requires.
        self.count_answer(open.called, response.took_effect);
        self.schedule_next_call(slot);
    }

    /// Tries the open call at the node that the answer named. If it named none, the client pauses, and then
    /// tries the next node.
    fn follow_redirect(&mut self, slot: u32, hint: Option<NodeId>) {
        self.counts.redirects += 1;
        let via = self.clients.slots[slot as usize].via;
        match hint {
            // A hint is useless if it names the node that has just redirected the client, or one outside the
            // cluster.
            Some(hint) if hint != via && (1..=self.config.nodes).contains(&hint.0) => {
                self.send_attempt(slot, hint)
            }
            _ => self.back_off(slot),
        }
    }

    /// Makes the client pause before its next attempt, but not beyond the deadline of its call.
    fn back_off(&mut self, slot: u32) {
        let client = &mut self.clients.slots[slot as usize];
        let Some(open) = &mut client.open else { return };
        open.awaits_answer = false;

        let mut back_off_time = client.draws.within(&self.config.client.back_off);
        if let Some(deviation_log) = &mut self.deviation_log {
            let pause_key = DrawId::of_pause(client.id, client.number, client.draws.count_drawn());
            back_off_time = deviation_log.pause(pause_key, &self.config.client.back_off, back_off_time);
        }

        let alarm = self.now.after(back_off_time).min(open.give_up_at);
        self.set_alarm(slot, alarm);
    }

    /// Gives the slot to a client with a new id, and so with a new session.
    fn replace_client(&mut self, slot: u32) {
        let next = ClientId(self.clients.slot_of.len() as u32 + 1);
        let client = &mut self.clients.slots[slot as usize];
        *client = Client { alarm: client.alarm, ..Client::new(&self.config, next) };
        self.clients.slot_of.push(slot);
    }

    /// Counts a call that has no result: it failed only if no copy of it can have reached a node.
    fn count_unanswered(&mut self, open: &OpenCall) {
        let reached = open.reached || open.in_flight > 0;
        self.cluster.set_call_reached(open.call, reached);
        if reached {
            self.counts.unknown += 1;
        } else {
            self.counts.failed += 1;
        }
    }

    /// Counts the calls that are still open at the end of the run.
    pub(crate) fn count_open_calls(&mut self) {
        for slot in 0..self.clients.slots.len() {
            if let Some(open) = self.clients.slots[slot].open.take() {
                self.count_unanswered(&open);
            }
        }
    }

    /// Counts a call that has ended. The last one of the safety phase ends that phase.
    fn count_ended_call(&mut self) {
        if self.phase == Phase::Safety && self.clients.arrivals.is_none() {
            self.clients.ended_in_safety += 1;
            if self.clients.ended_in_safety >= self.config.operations && self.clients.scripted_left == 0 {
                self.end_safety();
            }
        }
    }
}
