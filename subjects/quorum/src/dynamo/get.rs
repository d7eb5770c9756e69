//! Gets (§4.5), and read repair (§5): the coordinator joins R answers, and sends the result to each home that
//! had less.
use alloc::{collections::BTreeMap, vec::Vec};

use synod_protocol::{Caller, Data, Effects, NodeId};

use super::{Body, Context, Dynamo, DynamoEvent, Response, Sibling, Versions, calls::Work};
use crate::{CallId, Key};

impl<V: Data> Dynamo<V> {
    /// Starts a get, which any server can coordinate. A home sends the request to itself like to any other.
    ///
    /// Spec: Dynamo!BeginGet
    pub(super) fn get(&mut self, caller: Caller, key: Key, out: &mut Effects<Self>) {
        if !self.is_under_way(caller.into(), out) {
            out.note(DynamoEvent::BeganGet { call: caller.into() });
            self.open(caller, key, Work::Get(BTreeMap::new()), None, out);
        }
    }

    /// Spec: Dynamo!HandleVersions, Dynamo!Redirect
    pub(super) fn on_versions(
        &mut self,
        from: NodeId,
        id: CallId,
        key: Key,
        home: NodeId,
        versions: &Versions<V>,
        out: &mut Effects<Self>,
    ) {
        let Some(call) = self.calls.get_mut(&id).filter(|call| call.key == key) else { return };
        match &mut call.work {
            Work::Get(answers) => {
                out.note(DynamoEvent::HeardVersions { call: id, from });
                answers.entry(from).or_default().join(versions);
                call.fill(home, from);
                self.answer_and_repair(id, out);
            }
            Work::Find { .. } if from == home => {
                out.note(DynamoEvent::FoundHome { call: id, home });
                out.redirect(call.caller, Some(home));
                call.is_answered = true;
                self.close(id, out);
            }
            _ => {}
        }
    }

    /// Answers that come after the R-th still lead to repairs.
    ///
    /// Spec: Dynamo!AnswerGet, Dynamo!ReadRepair
    fn answer_and_repair(&mut self, id: CallId, out: &mut Effects<Self>) {
        let Some(mut call) = self.calls.remove(&id) else { return };
        let key = call.key;
        if let Work::Get(answers) = &mut call.work
            && (call.is_answered || call.filled.len() >= self.config.read_quorum)
        {
            let mut joined = Versions::default();
            answers.values().for_each(|versions| joined.join(versions));
            if !call.is_answered {
                call.is_answered = true;
                let siblings = siblings(&joined);
                out.note(DynamoEvent::Answered { call: id, key, siblings: siblings.len() });
                out.reply(
                    call.caller,
                    Response::Found { siblings, context: Context { key, seen: joined.context() } },
                );
            }
            for home in self.homes(key) {
                if let Some(known) = answers.get_mut(&home).filter(|known| **known != joined) {
                    *known = joined.clone();
                    out.note(DynamoEvent::Repairs { call: id, key, home });
                    self.send(home, Body::Repair { key, versions: joined.clone() }, out);
                }
            }
        }
        let is_complete = call.filled.len() == self.config.replicas;
        self.calls.insert(id, call);
        if is_complete {
            self.close(id, out);
        }
    }
}

/// Returns the values for the client, without tombstones. A put that was tried at two servers has two
/// versions, and counts once.
fn siblings<V: Clone>(versions: &Versions<V>) -> Vec<Sibling<V>> {
    let values = versions.values().filter_map(|sibling| Some((sibling.by, sibling.value.clone()?)));
    values.collect::<BTreeMap<_, _>>().into_iter().map(|(by, value)| Sibling { by, value }).collect()
}
