//! The learner finds the chosen slots, executes them in order (§3), and takes snapshots.
use alloc::sync::Arc;
use core::{mem, time::Duration};

use synod_protocol::{
    Caller, ClientId, Effects, Replicated, StateMachine,
    flow::{Limits, fitting},
    host::Host,
    weight,
};

use super::{
    MultiPaxos, MultiPaxosEvent, Reconfiguration, Record, Request, Response, Schedule, Slot, Snapshot, Timer,
    Value,
    address_book::unknown_to_the_log,
    client::{Executed, recall},
    large_state::{SNAPSHOT_RATE, large_size},
    schedule::Outcome,
};

/// The bytes of the slots that were executed after the last snapshot, and the bytes at which the next one is
/// due.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Weights {
    pub(crate) due: usize,
    log: usize,
    /// The bytes of the last snapshot itself.
    pub(crate) snapshot: usize,
}

/// A log with as many bytes as this many full messages is compacted however few slots it has. That is 16 MiB,
/// as on a real node of Raft.
const MESSAGES_PER_SNAPSHOT: usize = 16;

/// The reasons for a snapshot that does not wait for the log to grow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct EarlySnapshot {
    /// A reconfiguration has taken effect. The former acceptors may be shut down, so after a crash this
    /// server must not need them again.
    has_new_acceptors: bool,
    /// The outcome of this slot has depended on the address book, because an earlier release proposed it. The
    /// slot must leave the log, so that neither a later boot nor another server executes it with other
    /// `spares`.
    unchecked_change: Option<Slot>,
    /// An operator wants all executed slots to leave the log, with the deleted values that they hold.
    is_requested: bool,
}

impl EarlySnapshot {
    /// A snapshot of an earlier release may have left an unchecked change among the slots that are kept
    /// behind it.
    pub(crate) fn at_boot<S: StateMachine>(server: &MultiPaxos<S>) -> EarlySnapshot {
        let mut early = EarlySnapshot::default();
        for (slot, vote) in server.persistent.votes.range(..=server.executed) {
            if let Value::Command { command, .. } = &vote.value
                && unknown_to_the_log(command, &server.config, &server.replicated, &server.schedule)
                    .next()
                    .is_some()
            {
                early.unchecked_change = Some(*slot);
            }
        }
        early
    }
}

impl Weights {
    /// `state` is the content of the snapshot. A large state reports its size, because weighing it would take
    /// too long.
    pub(crate) fn after<S: StateMachine>(
        snapshot: &Snapshot<S>,
        state: &Replicated<S>,
        out: &Effects<MultiPaxos<S>>,
    ) -> Weights {
        if let Some(size) = large_size(state, out) {
            return Weights { due: size / SNAPSHOT_RATE, log: 0, snapshot: size };
        }
        let size = weight(&snapshot.image).max(out.host().map_or(0, Host::state_bytes));
        Weights { due: size, log: 0, snapshot: size }
    }
}

impl<S: StateMachine> MultiPaxos<S> {
    /// Returns the slot up to which this server knows the values, given that all slots up to `chosen` are
    /// chosen.
    ///
    /// Its own vote gives the value *only if it is of the leader's ballot*, which is the one promised: a
    /// ballot has one value per slot. A vote of an earlier ballot may be for a value other than the one that
    /// was chosen.
    pub(crate) fn reach(&self, chosen: Slot) -> Slot {
        let ballot = self.promised();
        if chosen <= self.chosen {
            return self.chosen;
        }
        let votes = self.persistent.votes.range(self.chosen.next()..=chosen);
        // The count stops at the first gap, or at the first vote of another ballot.
        let trusted = votes
            .zip(self.chosen.next().0..)
            .take_while(|((slot, vote), expected)| slot.0 == *expected && vote.ballot == ballot);
        self.chosen.plus(trusted.count())
    }

    /// Executes, at a follower, the slots that the leader reports as chosen.
    ///
    /// Spec: MultiPaxos!Learn · §2.3
    pub(crate) fn learn(&mut self, through: Slot, out: &mut Effects<Self>) {
        if through > self.chosen {
            out.note(MultiPaxosEvent::Learned { ballot: self.promised(), through });
            self.execute(through, out);
        }
    }

    /// Marks the slots up to `through` as chosen, and executes as many as one step may.
    pub(crate) fn execute(&mut self, through: Slot, out: &mut Effects<Self>) {
        if through <= self.chosen {
            return;
        }
        // If slots were already left over, `Timer::Execute` is armed, and will reach the new ones too.
        let is_timer_armed = self.executed < self.chosen;
        self.chosen = through;
        if !is_timer_armed {
            self.execute_piece(out);
        }
        if self.executed < through {
            out.note(MultiPaxosEvent::Deferred { executed: self.executed });
        }
    }

    /// Executes the next chosen slots in order. The server that proposed a call answers it, even if it no
    /// longer leads, because the call took effect.
    ///
    /// After a restart, or when a hole was filled, millions of slots may be due. A timer of zero length
    /// executes the next batch, so that the server handles messages in between. A batch has room for a whole
    /// window, so a leader never defers any.
    pub(crate) fn execute_piece(&mut self, out: &mut Effects<Self>) {
        let piece = self.config.window.max(self.config.max_slots_per_message);
        let mut executed = self.executed;
        let through = self.chosen.min(executed.plus(piece));
        // A snapshot may have been installed since the timer was set, or the timer is an operator's.
        if through == executed {
            if self.early_snapshot.is_requested {
                self.take_snapshot(out);
            }
            return;
        }

        for (slot, vote) in self.persistent.votes.range(executed.next()..=through) {
            assert!(*slot == executed.next(), "Agreement: a slot is executed after the one before it");
            executed = *slot;
            self.weights.log += weight(vote);
            let Value::Command { client, number, command } = &vote.value else {
                self.report_slot(*slot, out);
                continue;
            };

            let bytes = weight(&**command);
            self.weights.log += bytes;
            let (client, number) = (*client, *number);
            let call = (client, number);

            if let (Some(host), Request::Command(command)) = (out.host(), &**command) {
                // The weight comes from `Hash`, which may skip most of a user's command. If the host measures
                // more bytes, the difference also counts towards the next snapshot.
                self.weights.log += host.command_bytes(command).saturating_sub(bytes);
                if recall(&self.replicated, &self.schedule, client, number).is_none() {
                    host.executed(command);
                }
            }

            // Only a change that an earlier release proposed can name servers that the log does not know.
            let mut stranger = None;
            for server in unknown_to_the_log(command, &self.config, &self.replicated, &self.schedule) {
                self.early_snapshot.unchecked_change = Some(*slot);
                if !self.servers.contains(&server) {
                    stranger.get_or_insert(server);
                }
            }

            let reconfigure = |schedule: &mut Schedule, change: &Reconfiguration| {
                let outcome = schedule.execute(call, change, *slot, self.config.window, stranger);
                if let Ok((epoch, from)) = outcome {
                    out.note(MultiPaxosEvent::Reconfigured { epoch, from });
                }
                outcome
            };
            let response = execute_call(&mut self.replicated, &mut self.schedule, call, command, reconfigure);
            self.report_slot(*slot, out);

            // If this server proposed a call of the client, it answers that call now, or drops it because the
            // client has moved on to a later one.
            if let Some(&(proposed, _)) = self.waiting.get(&client)
                && proposed <= number
            {
                self.waiting.remove(&client);
                if proposed == number
                    && let Some(response) = response
                {
                    out.reply(Caller { client, number, via: self.id }, response);
                }
            }
        }

        assert!(executed == through, "Agreement: what is executed is known");
        self.executed = through;
        let epoch = self.schedule.current().epoch;
        self.schedule.executed(through);
        self.early_snapshot.has_new_acceptors |= self.schedule.current().epoch > epoch;

        if through < self.chosen {
            out.set_timer(Timer::Execute, Duration::ZERO..Duration::ZERO);
        } else {
            self.take_snapshot(out);
        }
    }

    /// Tells a real node that this slot is executed.
    fn report_slot(&self, slot: Slot, out: &Effects<Self>) {
        if let Some(host) = out.host() {
            host.advanced(slot.0 - 1, slot.0, self.state_machine());
        }
    }

    /// When the slots executed since the last snapshot have more bytes than that snapshot, takes a new one
    /// and compacts the log. So the cost of snapshots for each slot stays the same, however large the state
    /// grows.
    ///
    /// Spec: MultiPaxos!TakeSnapshot
    fn take_snapshot(&mut self, out: &mut Effects<Self>) {
        let through = self.chosen;
        assert!(self.executed == through, "Agreement: a snapshot has executed all the slots that it names");
        let last = self.persistent.snapshot.as_ref();
        let every = out.threshold("snapshot_slots", self.config.snapshot_every);
        let earliest = last.map_or(Slot::ZERO, |last| last.through).plus(every);
        let early = mem::take(&mut self.early_snapshot);
        let limits = Limits::of(out);
        // A regular snapshot needs a log that is long, and that outweighs the last snapshot. An early one
        // needs neither.
        let is_long =
            through >= earliest || self.weights.log >= limits.message.saturating_mul(MESSAGES_PER_SNAPSHOT);
        let is_due = is_long && self.weights.log > self.weights.due;
        if !is_due && early == EarlySnapshot::default() {
            return;
        }

        // Some slots stay behind the snapshot for lagging followers, but an unchecked change never does.
        let min_cut = self.persistent.cut.max(early.unchecked_change.unwrap_or_default());
        let kept = if early.is_requested { 0 } else { self.slots_to_keep(limits) };
        let cut = through.minus(kept).max(min_cut);
        assert!(cut <= through, "Agreement: an acceptor drops only the votes that its snapshot replaces");
        out.note(MultiPaxosEvent::TookSnapshot { through, cut });

        let schedule = self.schedule.clone();
        let image = self.replicated.image();
        let snapshot = Arc::new(Snapshot { through, schedule, image });
        self.weights = Weights::after(&snapshot, &self.replicated, out);

        // A user's state may be large without reporting its size. So under a host, every snapshot uses the
        // record for large states, whose image the host encodes only for a checkpoint, on another thread.
        let record = match large_size(&self.replicated, out) {
            None if out.host().is_none() => Record::Snapshot { snapshot, cut },
            _ => Record::LargeSnapshot { snapshot, cut },
        };
        self.persistent.write(record, out);
    }

    /// Returns how many executed slots stay behind a snapshot: no more than can be in flight to a follower.
    fn slots_to_keep(&self, limits: Limits) -> usize {
        let latest = self.persistent.votes.range(..=self.chosen).rev().take(self.config.kept_behind_snapshot);
        let (count, _) = fitting(latest.map(|(_, vote)| vote.value.weight()), limits.in_flight);
        count
    }

    /// Makes the returned timer take a snapshot that leaves no executed slot in the log.
    pub(crate) fn request_snapshot(&mut self) -> Timer {
        self.early_snapshot.is_requested = self.persistent.cut < self.chosen;
        Timer::Execute
    }

    /// Installs a snapshot that is ahead of this server, and marks its slots as chosen.
    ///
    /// Spec: MultiPaxos!InstallSnapshot
    pub(crate) fn install(&mut self, snapshot: &Arc<Snapshot<S>>, out: &mut Effects<Self>) {
        let through = snapshot.through;
        if through <= self.chosen {
            return;
        }

        out.note(MultiPaxosEvent::Installed { through });
        self.persistent.write(Record::Snapshot { snapshot: snapshot.clone(), cut: through }, out);
        out.discard(Arc::new(mem::replace(&mut self.replicated, Replicated::restore(&snapshot.image))));
        self.schedule = snapshot.schedule.clone();
        self.weights = Weights::after(snapshot, &self.replicated, out);
        self.chosen = through;
        self.executed = through;
    }
}

/// Executes the call of a chosen slot, and returns its response unless a later call of its client was
/// executed.
///
/// A call may be chosen for many slots, even with different requests. Only the first of these slots takes
/// effect.
pub(crate) fn execute_call<S: StateMachine>(
    replicated: &mut Replicated<S>,
    schedule: &mut Schedule,
    (client, number): (ClientId, u64),
    request: &Request<S::Command>,
    reconfigure: impl FnOnce(&mut Schedule, &Reconfiguration) -> Outcome,
) -> Option<Response<S::Output>> {
    match (request, recall(replicated, schedule, client, number)) {
        (_, Some(Executed::Latest(response))) => Some(response),
        (_, Some(Executed::Outdated)) => None,
        (Request::Command(command), None) => replicated.apply(client, number, command).map(Response::Output),
        (Request::Reconfigure(change), None) => Some(reconfigure(schedule, change).into()),
    }
}
