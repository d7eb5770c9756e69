//! Holds a whole run to the invariants.
use alloc::{collections::BTreeMap, vec::Vec};

use synod_protocol::{Answer, ClientId, Data, Effect, NodeId, Nodes, Observer, Place, Step, Violation, What};

use super::{Body, Context, Dynamo, Record, Request, Response, Sibling, Versions, invariants::Ledger};
use crate::{CallId, Key};

/// Watches each step of a run.
#[derive(Clone, Debug)]
pub struct Watch<V> {
    ledger: Ledger,
    /// The versions of each key at each server. A server that is down counts with all that it wrote, until its boot shows what is left.
    held: BTreeMap<Key, BTreeMap<NodeId, Versions<V>>>,
    /// The open call of each client: its number, its key, and the puts and the deletes that it should see if it is a get.
    open: BTreeMap<ClientId, (u64, Key, [Vec<CallId>; 2])>,
    write_quorum: usize,
    reads_are_fresh: bool,
    has_lost_disk: bool,
    stale_gets: u64,
}

/// Not derived: that would ask for `V: Default`.
impl<V> Default for Watch<V> {
    fn default() -> Self {
        Watch {
            ledger: Ledger::default(),
            held: BTreeMap::new(),
            open: BTreeMap::new(),
            write_quorum: 0,
            reads_are_fresh: false,
            has_lost_disk: false,
            stale_gets: 0,
        }
    }
}

impl<V: Data> Observer<Dynamo<V>> for Watch<V> {
    fn observe(&mut self, step: &Step<'_, Dynamo<V>>, nodes: Nodes<'_, Dynamo<V>>) -> Result<(), Violation> {
        match (&step.what, step.place) {
            (What::Booted { .. }, Place::Node(id)) => {
                nodes.get(id).map_or(Ok(()), |server| self.booted(server))
            }
            (What::Handled { effects, .. }, Place::Node(id)) => {
                effects.iter().try_for_each(|it| self.did(id, it))
            }
            (What::Wiped | What::Ended { .. }, Place::Node(id)) => {
                self.has_lost_disk = true;
                self.ledger.lose_disk();
                self.held.values_mut().for_each(|servers| drop(servers.remove(&id)));
                self.check_all()
            }
            (What::Called { caller, request, .. }, _) => {
                let (Request::Get { key } | Request::Put { key, .. }) = **request;
                if self.open.get(&caller.client).is_none_or(|(number, ..)| *number < caller.number) {
                    let due = [self.ledger.due(key), self.ledger.due_deletes(key)];
                    self.open.insert(caller.client, (caller.number, key, due));
                }
                Ok(())
            }
            (What::Returned { caller, answer, .. }, _) if matches!(**answer, Answer::Done(_)) => {
                let Some((_, key, _)) = self.open.remove(&caller.client) else { return Ok(()) };
                if **answer == Answer::Done(Response::Written) {
                    self.ledger.acknowledge(key, (*caller).into());
                }
                self.check(key)
            }
            _ => Ok(()),
        }
    }
}

impl<V: Data> Watch<V> {
    /// How many gets have missed an acknowledged put, where the settings allow that.
    pub fn stale_gets(&self) -> u64 {
        self.stale_gets
    }

    fn booted(&mut self, server: &Dynamo<V>) -> Result<(), Violation> {
        (self.write_quorum, self.reads_are_fresh) =
            (server.config.write_quorum, server.config.reads_are_fresh());
        self.held.values_mut().for_each(|servers| drop(servers.remove(&server.id)));
        for (key, entry) in &server.disk.entries {
            self.held.entry(*key).or_default().insert(server.id, entry.versions.clone());
        }
        self.check_all()
    }

    fn did(&mut self, id: NodeId, effect: &Effect<Dynamo<V>>) -> Result<(), Violation> {
        match effect {
            Effect::Event(event) => self.ledger.note(event),
            Effect::Reply(caller, Answer::Done(Response::Found { siblings, context })) => {
                return self.found((*caller).into(), siblings, context);
            }
            Effect::Send(_, message) => {
                self.ledger.note_sent(&message.body);
                if let Body::Forget { key, .. } = message.body {
                    return self.check(key);
                }
            }
            Effect::Persist(Record::Kept { key, entry, .. }) => {
                self.held.entry(*key).or_default().insert(id, entry.versions.clone());
                return self.check(*key);
            }
            Effect::Persist(Record::Dropped { key }) => {
                self.held.entry(*key).or_default().remove(&id);
                return self.check(*key);
            }
            _ => {}
        }
        Ok(())
    }

    /// A get is judged when its answer is made, so an answer that is lost on its way counts, too.
    fn found(&mut self, get: CallId, siblings: &[Sibling<V>], context: &Context) -> Result<(), Violation> {
        let Some((.., [puts, deletes])) =
            self.open.get(&get.client).filter(|(number, ..)| *number == get.number)
        else {
            return Ok(());
        };
        let fresh = self.ledger.check_get(get, puts, siblings);
        self.stale_gets += u64::from(fresh.is_err());
        if self.reads_are_fresh && !self.has_lost_disk {
            fresh.and(self.ledger.check_deletes(get, deletes, context))
        } else {
            Ok(())
        }
    }

    fn check_all(&self) -> Result<(), Violation> {
        self.held.keys().try_for_each(|key| self.check(*key))
    }

    fn check(&self, key: Key) -> Result<(), Violation> {
        let held: Vec<_> =
            self.held.get(&key).into_iter().flatten().map(|(id, versions)| (*id, versions)).collect();
        self.ledger.check_key(key, &held, self.write_quorum)
    }
}
