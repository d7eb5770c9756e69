//! Checks the records of a chain, and the responses to its clients.
//!
//! Trace validation runs this checker beside the TLA+ spec, which does not model these contents. `at`
//! describes the node at the effect being checked, and `at.asked(client, number)` returns the requests made
//! under that call number. `Executed` holds the committed log and a reference store, from which the correct
//! responses follow.
use synod_chain_replication::{ChainEvent, Entry as Update, Record};
use synod_kv::{Command, Output};
use synod_protocol::{Answer, Caller, Effect, NodeId};

use crate::{
    chain::ChainNode,
    conform::{
        Context, Judge,
        audit::is_among,
        executed::{Entry, Executed, unconfirmed, was_asked},
    },
};

#[derive(Default)]
pub(super) struct ChainJudge(Executed);

impl Judge<ChainNode> for ChainJudge {
    fn effect(&mut self, at: &Context<'_, ChainNode>, effect: &Effect<ChainNode>) -> Result<(), String> {
        match effect {
            // Every stored update must be one that a client requested.
            Effect::Persist(Record::Updated { entries } | Record::Restored { entries, .. }) => {
                entries.iter().try_for_each(|Update { caller: Caller { client, number, .. }, command }| {
                    was_asked(*client, *number, &**command, at.asked(*client, *number).contains(command))
                })
            }
            // `sent` holds the updates after index `acked`, so the closure finds an update by its index.
            Effect::Persist(Record::Committed { index }) => self.0.commit(at, index.0, &|index| {
                let Update { caller, command } =
                    at.disk.sent.get(index.checked_sub(at.disk.acked.0 + 1)? as usize)?;
                Some(Entry::Call(caller.client, caller.number, Some(Command::clone(command))))
            }),
            Effect::Reply(caller, Answer::Done(value @ Output::Value(_))) => {
                let asked = at.asked(caller.client, caller.number).iter();
                match at.action {
                    Some(ChainEvent::AnsweredReads { .. }) => {
                        self.0.answers_read(at.node, *caller, asked, value)
                    }
                    // In CRAQ's eventual mode, a read also sees this server's uncommitted updates.
                    Some(ChainEvent::AnsweredAnyhow { .. }) => {
                        let dirty = || at.disk.sent.iter().map(|update| &*update.command);
                        let newest = asked.map(|read| self.0.read_ahead(at.node, read.key(), dirty()));
                        is_among(*caller, value, newest)
                    }
                    _ => Err(unconfirmed(*caller)),
                }
            }
            Effect::Reply(caller, Answer::Done(result)) => {
                self.0.answers_write(at.node, *caller, Some(result))
            }
            _ => Ok(()),
        }
    }

    fn stepped(&mut self, at: &Context<'_, ChainNode>) {
        self.0.stepped(at, at.view.acked.0);
    }

    fn crashed(&mut self, node: NodeId, survived: u64) {
        self.0.crashed(node, survived);
    }
}
