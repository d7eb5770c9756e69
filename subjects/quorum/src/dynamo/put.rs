//! Puts and deletes (§4.4, §4.5): one server makes the version, and W keep it before the client is answered.
//!
//! A call has a slot for each home, which one acknowledgement fills.
//!
//! A server takes a new epoch whenever it writes a key from scratch, so that it never reuses a counter (see
//! `Writer`).
use alloc::vec::Vec;
use core::cmp::Ordering;

use synod_protocol::{Caller, Data, Effects, NodeId};
use synod_vector_clock::{ClockError, Dot, VersionVector};

use super::{Context, Dynamo, DynamoEvent, Entry, Record, Refusal, Response, Sibling, Writer, calls::Work};
use crate::{CallId, Key};

impl<V: Data> Dynamo<V> {
    /// Starts a put. A server that is not a home redirects the client to a home that is up. It makes the
    /// version itself only if all homes are silent, because each such write adds a name to the key's context.
    ///
    /// Spec: Dynamo!BeginFind, Dynamo!ResumePut
    pub(super) fn put(
        &mut self,
        caller: Caller,
        key: Key,
        value: Option<&V>,
        context: Option<&Context>,
        out: &mut Effects<Self>,
    ) {
        let call = CallId::from(caller);
        if context.is_some_and(|context| context.key != key) {
            return out.reply(caller, Response::Refused(Refusal::ContextOfAnotherKey));
        }
        if self.is_under_way(call, out) {
            return;
        }

        // A request that is older than the client's latest put here is a late copy, and is ignored.
        match self.disk.written.get(&call.client).map(|latest| call.number.cmp(latest)) {
            Some(Ordering::Less) => {}
            // A second version of the same call would be a sibling that no client has put.
            Some(Ordering::Equal) => {
                out.note(DynamoEvent::Resumed { call });
                self.replicate(caller, key, out);
            }
            _ if self.homes(key).contains(&self.id) => self.write(caller, key, value.cloned(), context, out),
            _ => {
                out.note(DynamoEvent::LooksForHome { call });
                self.open(
                    caller,
                    key,
                    Work::Find { value: value.cloned(), context: context.cloned() },
                    None,
                    out,
                );
            }
        }
    }

    /// Spec: Dynamo!Write
    pub(super) fn write(
        &mut self,
        caller: Caller,
        key: Key,
        value: Option<V>,
        context: Option<&Context>,
        out: &mut Effects<Self>,
    ) {
        let call = CallId::from(caller);
        if self.disk.written.get(&call.client).is_some_and(|latest| *latest >= call.number) {
            // The client has gone on to its next put while this server looked for a home.
            return;
        }

        let mut entry = self.entry(key);
        let homes = self.homes(key);
        let is_stand_in = !homes.contains(&self.id);
        let seen = context.map(|context| without_retired(&context.seen, &entry, &homes)).unwrap_or_default();
        if is_stand_in {
            entry.hint_for.extend(homes);
        }

        let is_delete = value.is_none();
        let made = self.name(&mut entry).and_then(|writer| {
            entry.versions.write(writer.into(), &seen, Sibling { by: call, value }).map_err(|error| {
                match error {
                    ClockError::UsedTwice { .. } => Refusal::ContextFromTheFuture,
                    _ => Refusal::OutOfNames,
                }
            })
        });
        let dot: Dot = match made {
            Ok(dot) => dot,
            Err(refusal) => return out.reply(caller, Response::Refused(refusal)),
        };

        out.note(DynamoEvent::Wrote { call, key, dot, seen, is_delete, is_stand_in });
        // Persists the entry together with the call's ID, so that a retry after a crash makes no second
        // version.
        self.change(key, Record::Kept { key, entry, by: Some(call) }, out);
        self.replicate(caller, key, out);
    }

    /// Returns the name under which this server writes the entry. An entry that it has not written yet gets a
    /// new one.
    fn name(&self, entry: &mut Entry<V>) -> Result<Writer, Refusal> {
        if entry.epoch == 0 {
            entry.epoch = self.disk.epochs.checked_add(1).ok_or(Refusal::OutOfNames)?;
        }
        let disk = u16::try_from(self.disks_replaced).map_err(|_| Refusal::OutOfNames)?;
        Ok(Writer { server: self.id, disk, epoch: entry.epoch })
    }

    /// Replicates a put. The coordinator has the version, and fills a slot: its own, or as a stand-in that of
    /// the first home.
    fn replicate(&mut self, caller: Caller, key: Key, out: &mut Effects<Self>) {
        let homes = self.homes(key);
        let own = if homes.contains(&self.id) { self.id } else { homes[0] };
        self.open(caller, key, Work::Put, Some(own), out);
        self.acknowledge(caller.into(), out);
    }

    /// Spec: Dynamo!HandleStored
    pub(super) fn on_stored(
        &mut self,
        from: NodeId,
        id: CallId,
        key: Key,
        home: NodeId,
        out: &mut Effects<Self>,
    ) {
        let Some(call) = self.calls.get_mut(&id).filter(|call| call.key == key && call.work == Work::Put)
        else {
            return;
        };
        out.note(DynamoEvent::HeardStored { call: id, from });
        call.fill(home, from);
        self.acknowledge(id, out);
    }

    /// Spec: Dynamo!AnswerPut
    fn acknowledge(&mut self, id: CallId, out: &mut Effects<Self>) {
        let Some(call) = self.calls.get_mut(&id) else { return };
        if !call.is_answered && call.filled.len() >= self.config.write_quorum {
            call.is_answered = true;
            let stand_ins = call.filled.iter().filter(|(home, server)| home != server).count();
            out.note(DynamoEvent::Acknowledged { call: id, stand_ins });
            out.reply(call.caller, Response::Written);
        }
        // The call stays open after W copies, to reach all N.
        if call.filled.len() == self.config.replicas {
            self.close(id, out);
        }
    }
}

/// Returns a client's context without the names that homes have retired, unless the entry still has them.
///
/// A home takes a later name for a key on the same disk only after it has collected the key, so no value of
/// the earlier name is left to be replaced. If old contexts brought such names back, the key's context would
/// grow with each collection.
fn without_retired<V: Data>(seen: &VersionVector, entry: &Entry<V>, homes: &[NodeId]) -> VersionVector {
    let known = entry.versions.context();
    let writers: Vec<Writer> = seen.iter().chain(known.iter()).map(|(name, _)| name.into()).collect();
    let is_retired = |old: Writer| {
        let is_later =
            |new: &Writer| (new.server, new.disk) == (old.server, old.disk) && new.epoch > old.epoch;
        homes.contains(&old.server) && writers.iter().any(is_later)
    };
    let kept = seen.iter().filter(|(name, _)| known.get(*name) > 0 || !is_retired((*name).into()));
    VersionVector::of(kept).unwrap_or_else(|_| seen.clone())
}
