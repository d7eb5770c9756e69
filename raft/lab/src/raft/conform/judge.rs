//! Checks Raft's records, and its responses to clients.
//!
//! Trace validation runs this checker beside the TLA+ spec, which does not model these contents. The correct
//! responses follow from the committed log and a reference store.
use synod_kv::{Output, Store};
use synod_protocol::{Answer, Caller, Effect, Input, NodeId};
use synod_raft::{AsServer, Body, Denial, Members, Payload, RaftEvent, Record, Response};

use super::Command;
use crate::{
    conform::{
        Context, Judge,
        executed::{Entry, Executed, unconfirmed, was_asked},
    },
    raft::{FullNode, RaftNode},
};

/// Lets one checker serve both the plain `RaftNode` and the `FullNode`, which differ in the type of their
/// responses.
pub(super) trait Server: AsServer<Store> {
    fn response(response: &Self::Response) -> Response<Output>;
}

impl Server for RaftNode {
    fn response(output: &Output) -> Response<Output> {
        Response::Output(output.clone())
    }
}

impl Server for FullNode {
    fn response(response: &Response<Output>) -> Response<Output> {
        response.clone()
    }
}

#[derive(Default)]
pub(super) struct RaftJudge(Executed);

impl<N: Server> Judge<N> for RaftJudge {
    fn effect(&mut self, at: &Context<'_, N>, effect: &Effect<N>) -> Result<(), String> {
        match effect {
            Effect::Persist(Record::Append { entries, .. }) => {
                entries.iter().try_for_each(|entry| check_entry(at, entry))
            }
            Effect::Event(RaftEvent::CommitAdvanced { index, .. }) => self.0.commit(at, index.0, &|index| {
                at.disk.log.get(synod_raft::Index(index)).map(|entry| entry_of(&entry.payload))
            }),
            Effect::Reply(caller, Answer::Done(response)) => self.reply(at, *caller, &N::response(response)),
            _ => Ok(()),
        }
    }

    fn stepped(&mut self, at: &Context<'_, N>) {
        self.0.stepped(at, N::basic_view(at.view).commit_index.0);
    }

    fn crashed(&mut self, node: NodeId, survived: u64) {
        self.0.crashed(node, survived);
    }
}

impl RaftJudge {
    fn reply<N: Server>(
        &self,
        at: &Context<'_, N>,
        caller: Caller,
        reported: &Response<Output>,
    ) -> Result<(), String> {
        use RaftEvent::{AnsweredFollowerRead, AnsweredReads, ReadByLease};
        match reported {
            Response::Output(value @ Output::Value(_)) => {
                if !matches!(
                    at.action,
                    Some(AnsweredReads { .. } | ReadByLease { .. } | AnsweredFollowerRead { .. })
                ) {
                    return Err(unconfirmed(caller));
                }
                let asked = at.asked(caller.client, caller.number).iter().filter_map(N::command);
                self.0.answers_read(at.node, caller, asked, value)
            }
            Response::Output(result) => self.0.answers_write(at.node, caller, Some(result)),
            Response::Denied(Denial::SessionExpired { .. }) => self.0.check_session_expired(caller),
            // The answers to changes of members and to transfers are not checked.
            _ => Ok(()),
        }
    }
}

/// Checks that a stored command is one that its client asked for, and that stored members are justified.
fn check_entry<N: Server>(at: &Context<'_, N>, entry: &synod_raft::Entry<Command>) -> Result<(), String> {
    match &entry.payload {
        Payload::Members(members) => check_members(at, entry, members),
        Payload::Command { client, number, command } => {
            let mut asked = at.asked(*client, *number).iter().filter_map(N::command);
            was_asked(*client, *number, &**command, asked.any(|asked| *asked == **command))
        }
        Payload::NoOp | Payload::ExpireSessions => Ok(()),
    }
}

/// The spec keeps admissions apart from members, so it would not notice an entry that changes both, or a
/// second disk.
fn check_members<N: Server>(
    at: &Context<'_, N>,
    entry: &synod_raft::Entry<Command>,
    members: &Members,
) -> Result<(), String> {
    // A follower stores only what it was sent.
    if let Some(Input::Message(_, message)) = at.input
        && let Body::AppendEntries(append) = &message.body
    {
        let was_sent = append.entries.contains(entry);
        return if was_sent {
            Ok(())
        } else {
            Err(format!("stores the members {members}, which it was not sent"))
        };
    }

    // A leader's entry is compared with the members before it.
    let log = &at.disk.log;
    let in_entries = log.iter().rev().find_map(|(_, entry)| match &entry.payload {
        Payload::Members(members) => Some(members),
        _ => None,
    });
    // The log does not name the first voters. The spec compares those with the node's view.
    let first = Members::new(members.voters(), &[]);
    let in_snapshot = log.snapshot().map(|snapshot| &snapshot.head.members);
    let previous = in_entries.or(in_snapshot).map_or(&first, |members| members);

    let admitted = match at.action {
        Some(RaftEvent::BeganAdmission { server, .. }) => Some(*server),
        _ => None,
    };
    let other_disks =
        |of: &Members| Vec::from_iter(of.disks().iter().copied().filter(|(id, _)| Some(*id) != admitted));
    let roles = |of: &Members| [of.voters(), of.outgoing(), of.learners()].map(<[_]>::to_vec);
    if other_disks(members) != other_disks(previous) {
        Err(format!("appends the members {members}, which change a disk that has not asked to join"))
    } else if admitted.is_some() && roles(members) != roles(previous) {
        Err(format!("admits a disk, and changes the members to {members} in the same entry"))
    } else {
        Ok(())
    }
}

fn entry_of(payload: &Payload<Command>) -> Entry {
    match payload {
        Payload::Command { client, number, command } => {
            Entry::Call(*client, *number, Some(Command::clone(command)))
        }
        Payload::ExpireSessions => Entry::Expiry,
        Payload::NoOp | Payload::Members(_) => Entry::Nothing,
    }
}
