//! Checks the records of Multi-Paxos, and the responses to its clients.
//!
//! Trace validation runs this checker beside the TLA+ spec, which does not model these contents.
use std::collections::BTreeSet;

use synod_kv::{Command, Output};
use synod_paxos::multi::{MultiPaxosEvent as Event, Record, Request, Response, Slot, Value};
use synod_protocol::{Answer, Caller, Effect, NodeId};

use crate::{
    conform::{
        Context, Judge,
        audit::format_call,
        executed::{Entry, Executed, unconfirmed, was_asked},
    },
    multi_paxos::MultiPaxosNode,
};

#[derive(Default)]
pub(super) struct MultiPaxosJudge {
    executed: Executed,
    /// The epochs that servers have reported, each with its first slot. The trace spec compares these.
    epochs: BTreeSet<(u64, Slot)>,
}

impl Judge<MultiPaxosNode> for MultiPaxosJudge {
    fn effect(
        &mut self,
        at: &Context<'_, MultiPaxosNode>,
        effect: &Effect<MultiPaxosNode>,
    ) -> Result<(), String> {
        match effect {
            Effect::Persist(Record::Voted { values, .. }) => {
                for value in values.iter() {
                    if let Value::Command { client, number, command } = value
                        && value.introduces().is_none()
                    {
                        let is_requested = at.asked(*client, *number).contains(command);
                        was_asked(*client, *number, &**command, is_requested)?;
                    }
                }
                Ok(())
            }
            Effect::Event(Event::Chose { through, .. } | Event::Learned { through, .. }) => {
                let entry = |slot| at.disk.votes.get(&Slot(slot)).map(|vote| entry_of(&vote.value));
                self.executed.commit(at, through.0, &entry)
            }
            Effect::Event(Event::Reconfigured { epoch, from }) => {
                self.epochs.insert((*epoch, *from));
                Ok(())
            }
            Effect::Reply(caller, Answer::Done(response)) => self.reply(at, *caller, response),
            _ => Ok(()),
        }
    }

    fn stepped(&mut self, at: &Context<'_, MultiPaxosNode>) {
        self.executed.stepped(at, at.view.chosen.0);
    }

    fn crashed(&mut self, node: NodeId, survived: u64) {
        self.executed.crashed(node, survived);
    }
}

impl MultiPaxosJudge {
    fn reply(
        &self,
        at: &Context<'_, MultiPaxosNode>,
        caller: Caller,
        reported: &Response<Output>,
    ) -> Result<(), String> {
        match reported {
            Response::Output(value @ Output::Value(_)) => {
                if !matches!(at.action, Some(Event::AnsweredReads { .. })) {
                    return Err(unconfirmed(caller));
                }
                let asked = at.asked(caller.client, caller.number).iter().filter_map(command_of);
                self.executed.answers_read(at.node, caller, asked, value)
            }
            Response::Output(result) => self.executed.answers_write(at.node, caller, Some(result)),
            Response::Reconfigured { epoch, from } if !self.epochs.contains(&(*epoch, *from)) => {
                Err(format!(
                    "answers {} with an epoch {epoch} from slot {from}, which no server began",
                    format_call(caller)
                ))
            }
            Response::Reconfigured { .. } => self.executed.answers_write(at.node, caller, None),
            // An invalid reconfiguration is refused without using the log.
            Response::Refused(_) => Ok(()),
        }
    }
}

fn command_of(request: &Request<Command>) -> Option<&Command> {
    match request {
        Request::Command(command) => Some(command),
        Request::Reconfigure(_) => None,
    }
}

fn entry_of(value: &Value<Command>) -> Entry {
    match value {
        _ if value.introduces().is_some() => Entry::Nothing,
        Value::Command { client, number, command } => {
            Entry::Call(*client, *number, command_of(command).cloned())
        }
        Value::NoOp => Entry::Nothing,
    }
}
