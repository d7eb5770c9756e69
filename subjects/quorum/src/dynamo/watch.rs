//! Checks the invariants over a whole run.
//!
//! This monitor feeds events and the contents of all disks to the `Ledger`, which checks that no write is
//! lost, each has W copies, deleted values stay deleted, and reads are fresh.
use alloc::{collections::BTreeMap, string::String, vec::Vec};

use synod_protocol::{
    Answer, ClientId, Data, Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation,
};
use synod_vector_clock::VersionVector;

use super::{
    Body, Context, Dynamo, DynamoEvent, Record, Request, Response, Sibling, Versions,
    invariants::{Ledger, NO_WRITE_IS_LOST, READS_ARE_FRESH, WRITES_HAVE_W_COPIES, check_write},
};
use crate::{CallId, Key};

/// An invariant monitor that checks each step of a run.
#[derive(Clone, Debug)]
pub struct Watch<V> {
    ledger: Ledger,
    /// The versions of each key at each server. A server that is down counts with all that it wrote, until
    /// its boot shows what is left.
    stored: BTreeMap<Key, BTreeMap<NodeId, Versions<V>>>,
    /// The open call of each client: its number, its key, and the puts and the deletes that it should see if
    /// it is a get.
    open: BTreeMap<ClientId, (u64, Key, [Vec<CallId>; 2])>,
    /// The client's context of each put that has arrived at a server which is not a home. If no home answers,
    /// that server writes in a later step, whose input no longer shows the context.
    postponed: BTreeMap<(NodeId, CallId), VersionVector>,
    write_quorum: usize,
    reads_are_fresh: bool,
    disks_lost: usize,
    stale_gets: u64,
}

/// A derived `Default` would require `V: Default`.
impl<V> Default for Watch<V> {
    fn default() -> Self {
        Watch {
            ledger: Ledger::default(),
            stored: BTreeMap::new(),
            open: BTreeMap::new(),
            postponed: BTreeMap::new(),
            write_quorum: 0,
            reads_are_fresh: true,
            disks_lost: 0,
            stale_gets: 0,
        }
    }
}

impl<V: Data> Observer<Dynamo<V>> for Watch<V> {
    fn observe(&mut self, step: &Step<'_, Dynamo<V>>, nodes: Nodes<'_, Dynamo<V>>) -> Result<(), Violation> {
        match (&step.what, step.place) {
            (StepKind::Booted { .. }, Place::Node(id)) => {
                nodes.get(id).map_or(Ok(()), |server| self.on_boot(id, server))
            }
            (StepKind::Handled { input, effects, .. }, Place::Node(id)) => {
                self.check_writes(id, input, effects)?;
                for effect in effects.iter() {
                    self.on_effect(id, effect)?;
                }
                Ok(())
            }
            (StepKind::Wiped | StepKind::Ended { .. }, Place::Node(id)) => {
                self.disks_lost += 1;
                self.ledger.lose_disk();
                for servers in self.stored.values_mut() {
                    servers.remove(&id);
                }
                self.check_all()
            }
            (StepKind::Called { caller, request, .. }, _) => {
                let (Request::Get { key } | Request::Put { key, .. }) = **request;
                if self.open.get(&caller.client).is_none_or(|(number, ..)| *number < caller.number) {
                    let expected = [self.ledger.due(key), self.ledger.due_deletes(key)];
                    self.open.insert(caller.client, (caller.number, key, expected));
                }
                Ok(())
            }
            (StepKind::Returned { caller, answer, .. }, _) if matches!(**answer, Answer::Done(_)) => {
                let Some((_, key, _)) = self.open.remove(&caller.client) else { return Ok(()) };
                if **answer == Answer::Done(Response::Written) {
                    self.ledger.acknowledge(key, (*caller).into());
                }
                self.check(key)
            }
            _ => Ok(()),
        }
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        let reason = match property {
            READS_ARE_FRESH if self.disks_lost > 0 => "a disk was lost, so a read quorum may miss a write",
            NO_WRITE_IS_LOST | WRITES_HAVE_W_COPIES if self.disks_lost >= self.write_quorum.max(1) => {
                "as many disks were lost as a write has copies, so writes from before that were no longer checked"
            }
            _ => return None,
        };
        Some(reason.into())
    }

    fn handles_old_disks(&self) -> bool {
        true
    }
}

impl<V: Data> Watch<V> {
    /// Returns how many gets have missed an acknowledged put, where the settings allow that.
    pub fn stale_gets(&self) -> u64 {
        self.stale_gets
    }

    /// An old disk that boots again has a place of its own, and so counts as one more disk.
    fn on_boot(&mut self, place: NodeId, server: &Dynamo<V>) -> Result<(), Violation> {
        self.write_quorum = server.config.write_quorum;
        // One server with sloppy quorums is enough for a stale read.
        self.reads_are_fresh &= server.config.reads_are_fresh();
        for servers in self.stored.values_mut() {
            servers.remove(&place);
        }
        self.postponed.retain(|(id, _), _| *id != place);
        for (key, entry) in &server.disk.entries {
            self.stored.entry(*key).or_default().insert(place, entry.versions.clone());
        }
        self.check_all()
    }

    /// Compares each write of a step with the context in its client's request. The event has only the part
    /// that the server kept.
    fn check_writes(
        &mut self,
        id: NodeId,
        input: &Input<Dynamo<V>>,
        effects: &[Effect<Dynamo<V>>],
    ) -> Result<(), Violation> {
        let mut read = match input {
            Input::Request(_, Request::Put { context: Some(context), .. }) => Some(context.seen.clone()),
            _ => None,
        };

        for effect in effects {
            match effect {
                Effect::Event(DynamoEvent::LooksForHome { call }) => {
                    self.postponed.insert((id, *call), read.take().unwrap_or_default());
                }
                // A stand-in closes its search for a home just before it writes.
                Effect::Event(DynamoEvent::Closed { call, .. }) => read = self.postponed.remove(&(id, *call)),
                Effect::Event(DynamoEvent::Wrote { call, key, seen, .. }) => {
                    if let Some(read) = &read {
                        check_write(*call, *key, read, seen, &self.stored(*key))?;
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn on_effect(&mut self, id: NodeId, effect: &Effect<Dynamo<V>>) -> Result<(), Violation> {
        match effect {
            Effect::Event(event) => self.ledger.note(event),
            Effect::Reply(caller, Answer::Done(Response::Found { siblings, context })) => {
                return self.check_get_response((*caller).into(), siblings, context);
            }
            Effect::Send(_, message) => {
                self.ledger.note_sent(&message.body);
                if let Body::Forget { key, .. } = message.body {
                    return self.check(key);
                }
            }
            Effect::Persist(Record::Kept { key, entry, .. }) => {
                self.stored.entry(*key).or_default().insert(id, entry.versions.clone());
                return self.check(*key);
            }
            Effect::Persist(Record::Dropped { key }) => {
                self.stored.entry(*key).or_default().remove(&id);
                return self.check(*key);
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks a get when its response is made, so that a response that the network loses is checked too.
    fn check_get_response(
        &mut self,
        get: CallId,
        siblings: &[Sibling<V>],
        context: &Context,
    ) -> Result<(), Violation> {
        let Some((.., [puts, deletes])) =
            self.open.get(&get.client).filter(|(number, ..)| *number == get.number)
        else {
            return Ok(());
        };
        let fresh = self.ledger.check_get(get, puts, siblings);
        self.stale_gets += u64::from(fresh.is_err());
        if self.reads_are_fresh && self.disks_lost == 0 {
            fresh.and(self.ledger.check_deletes(get, deletes, context))
        } else {
            Ok(())
        }
    }

    fn check_all(&self) -> Result<(), Violation> {
        for key in self.stored.keys() {
            self.check(*key)?;
        }
        Ok(())
    }

    fn check(&self, key: Key) -> Result<(), Violation> {
        self.ledger.check_key(key, &self.stored(key), self.write_quorum)
    }

    fn stored(&self, key: Key) -> Vec<(NodeId, &Versions<V>)> {
        self.stored.get(&key).into_iter().flatten().map(|(id, versions)| (*id, versions)).collect()
    }
}
