//! Checks the records of a chain, and the responses to its clients.
//!
//! Trace validation runs this checker beside the TLA+ spec, which does not model these contents.
use std::collections::BTreeMap;

use synod_chain_replication::{ChainEvent, Entry as Update, Index, Record};
use synod_kv::{Command, Output, Store};
use synod_protocol::{Answer, Caller, Durable, Effect, NodeId};

use crate::{
    chain::ChainNode,
    conform::{
        Context, Judge,
        audit::is_among,
        executed::{Entry, Executed, unconfirmed, was_asked},
    },
};

#[derive(Default)]
pub(super) struct ChainJudge {
    executed: Executed,
    /// The last update in the state of which each server has most recently stored a piece.
    piece_index: BTreeMap<NodeId, Index>,
}

impl Judge<ChainNode> for ChainJudge {
    fn effect(&mut self, at: &Context<'_, ChainNode>, effect: &Effect<ChainNode>) -> Result<(), String> {
        match effect {
            Effect::Persist(Record::Updated { entries }) => check_requested(at, entries),
            Effect::Persist(record @ Record::Restored { entries, .. }) => {
                self.check_transfer(at, record, entries)
            }
            Effect::Persist(record @ Record::Piece(piece)) => {
                self.piece_index.insert(at.node, piece.index);
                match &piece.entries {
                    Some(entries) => self.check_transfer(at, record, entries),
                    None => Ok(()),
                }
            }
            Effect::Persist(Record::Committed { index }) => {
                self.executed.commit(at, index.0, &|index| unacknowledged_update(at, index))
            }
            Effect::Reply(caller, Answer::Done(value @ Output::Value(_))) => {
                self.check_read(at, *caller, value)
            }
            Effect::Reply(caller, Answer::Done(result)) => {
                self.executed.answers_write(at.node, *caller, Some(result))
            }
            _ => Ok(()),
        }
    }

    fn stepped(&mut self, at: &Context<'_, ChainNode>) {
        let has_new_disk = at.input.is_none() && at.disk.life == 1;
        if has_new_disk {
            self.piece_index.remove(&at.node);
        }

        // In the middle of a transfer, a server has no updates. It may still repeat an answer from the sessions
        // that it has received, because the tail has committed those.
        let committed = match self.piece_index.get(&at.node) {
            Some(index) if at.view.acked == Index::ZERO => *index,
            _ => at.view.acked,
        };
        self.executed.stepped(at, committed.0);
    }

    fn crashed(&mut self, node: NodeId, survived: u64) {
        self.executed.crashed(node, survived);
    }
}

impl ChainJudge {
    /// Checks the state that results from the last record of a transfer, which also brings these `updates`.
    fn check_transfer(
        &self,
        at: &Context<'_, ChainNode>,
        record: &Record<Store>,
        updates: &[Update<Command>],
    ) -> Result<(), String> {
        check_requested(at, updates)?;

        let mut disk = at.disk.clone();
        disk.apply(record);
        self.executed.check_state(disk.acked.0, &disk.replicated)
    }

    /// Checks that a read was confirmed, if it has to be, and that it returns the right value.
    fn check_read(&self, at: &Context<'_, ChainNode>, caller: Caller, value: &Output) -> Result<(), String> {
        let asked = at.asked(caller.client, caller.number).iter();
        match at.action {
            Some(ChainEvent::AnsweredReads { .. }) => {
                self.executed.answers_read(at.node, caller, asked, value)
            }
            // In CRAQ's eventual mode, a read also sees this server's uncommitted updates.
            Some(ChainEvent::AnsweredAnyhow { .. }) => {
                let dirty = || at.disk.sent.iter().map(|update| &*update.command);
                let newest = asked.map(|read| self.executed.read_ahead(at.node, read.key(), dirty()));
                is_among(caller, value, newest)
            }
            _ => Err(unconfirmed(caller)),
        }
    }
}

/// Checks that clients have requested these updates.
fn check_requested(at: &Context<'_, ChainNode>, updates: &[Update<Command>]) -> Result<(), String> {
    for Update { caller: Caller { client, number, .. }, command } in updates {
        was_asked(*client, *number, &**command, at.asked(*client, *number).contains(command))?;
    }
    Ok(())
}

/// Returns the update with this index, if the server has it and does not know it to be committed yet.
fn unacknowledged_update(at: &Context<'_, ChainNode>, index: u64) -> Option<Entry> {
    let position = index.checked_sub(at.disk.acked.0 + 1)?;
    let Update { caller, command } = at.disk.sent.get(position as usize)?;
    Some(Entry::Call(caller.client, caller.number, Some(Command::clone(command))))
}
