//! Says in plain words what a controller or a server does, where an event's own caption is too terse for a
//! student.
use synod_protocol::Step;
use synod_raft::RaftEvent;
use synod_transactions::sharded::{GroupId, ShardEvent};

use super::{Event, ShardedNode};
use crate::raft_phrases;

pub(super) fn phrase(_: &Step<'_, ShardedNode>, event: &Event) -> Option<String> {
    use ShardEvent::*;
    let event = match event {
        Event::Applied { is_own: false, .. } => return None,
        Event::Applied { event, .. } | Event::Controller(event) => event,
        Event::Raft(group, event) => return in_group(*group, event),
    };
    Some(match event {
        Proposed { number, change, .. } => format!("accepts “{change}” as configuration {number}"),
        OrderedFreeze { shard, group, .. } => format!("orders group {group} to freeze shard s{shard}"),
        OrderedInstall { shard, group, .. } => format!("orders group {group} to install shard s{shard}"),
        OrderedDelete { shard, group, .. } => format!("orders group {group} to delete shard s{shard}"),
        Froze { shard, .. } => format!("freezes shard s{shard}"),
        Installed { shard, .. } => format!("installs shard s{shard} and serves it"),
        Deleted { shard, .. } => format!("deletes shard s{shard}"),
        Executed { shard, client, number } => format!("executes call {client}#{number} in shard s{shard}"),
        Read { shard, client, number } => format!("reads shard s{shard} for call {client}#{number}"),
        _ => return None,
    })
}

fn in_group(group: GroupId, event: &RaftEvent) -> Option<String> {
    match event {
        RaftEvent::BecameLeader { .. } if group == GroupId::CONTROLLERS => {
            Some("becomes the controller".to_owned())
        }
        RaftEvent::BecameLeader { .. } => Some(format!("becomes the leader of group {group}")),
        // What the committed entries do says more.
        RaftEvent::CommitAdvanced { .. } => None,
        _ => raft_phrases::phrase(event),
    }
}
