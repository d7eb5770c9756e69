//! The dialogues of `tests/dialogues_beyond`, played by whole servers. `UPDATE_DIALOGUES=1` writes them
//! again.
//!
//! They have a folder of their own because `synod-tla` plays each file of `tests/dialogues` with the servers
//! of Figure 2.
use std::{env, fs, path::Path};

use synod_kv::{Command, Output, Store};
use synod_protocol::{
    Input, Message,
    by_hand::dialogue::{self, Words, node},
};
use synod_raft::{RaftEvent, Record, Request, Response, Server};

use super::servers::*;
use crate::{
    cluster::Wire,
    script::{Raft, compact},
};

#[test]
fn each_dialogue_goes_as_written() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/dialogues_beyond");
    let mut files: Vec<_> = fs::read_dir(folder).expect("the folder is there").flatten().collect();
    files.retain(|file| file.path().extension().is_some_and(|ending| ending == "txt"));
    assert_eq!(files.len(), 3);
    for path in files.iter().map(|file| file.path()) {
        let written = fs::read_to_string(&path).expect("it can be read");
        let (_, played) = dialogue::play::<Stage>(&written);
        match env::var_os("UPDATE_DIALOGUES") {
            Some(_) => fs::write(&path, played).expect("it can be written"),
            None => assert!(written == played, "{} goes otherwise now:\n{played}", path.display()),
        }
    }
}

struct Stage(Servers);

impl dialogue::Stage for Stage {
    fn open(words: &[&str]) -> Option<Stage> {
        let ["cluster", voters, "led", "by", "n1", rest @ ..] = words else { return None };
        let change = if rest == ["with", "small", "snapshots"] { small_snapshots } else { defaults };
        let mut cluster = with_leader(voters.parse().expect("a number of voters"), change);
        cluster.told.clear();
        Some(Stage(cluster))
    }

    fn act(&mut self, words: &[&str]) -> String {
        let Stage(cluster) = self;
        match words {
            ["logs"] => return cluster.ids().map(|id| log_line(cluster, id)).collect(),
            ["elect", id] => cluster.elect(node(id)),
            ["settle", id] => cluster.settle(node(id)),
            ["write", "until", id, "takes", "a", "snapshot"] => cluster.compact(node(id)),
            ["exchange", first, others @ ..] => {
                for other in others {
                    cluster.deliver_link(node(first), node(first));
                    cluster.deliver_link(node(first), node(other));
                    cluster.deliver_link(node(other), node(first));
                }
            }
            _ => assert!(dialogue::act::<Stage, _>(cluster, words), "no such command: {words:?}"),
        }
        dialogue::tell::<Stage, _>(cluster)
    }
}

/// The terms of the log with a bar behind what is committed, and the members that the server goes by. An
/// unused spare has no line.
fn log_line(cluster: &Servers, id: u32) -> String {
    if !cluster.is_up(id) {
        return format!("n{id}  down\n");
    }
    let server = cluster.node(id);
    let bar = |index| if index == server.commit_index() { " |" } else { "" };
    let base = server.log().base();
    let mut log = if base.0 > 0 { format!(" (snapshot up to {base}){}", bar(base)) } else { String::new() };
    log.extend(server.log().iter().map(|(index, entry)| format!(" {}{}", entry.term, bar(index))));

    if log.is_empty() {
        return log;
    }
    let role = compact(&server.role_name());
    let term = server.current_term();
    format!("n{id}  {role:<13} of term {term}: {log:<24} members {}\n", server.members())
}

impl Words for Stage {
    type Node = Server<Store>;

    fn request(words: &[&str]) -> Request<Command> {
        match words {
            ["members", voters @ ..] => members(&Vec::from_iter(voters.iter().map(|voter| node(voter))), &[]),
            _ => Raft::request(words).into(),
        }
    }

    fn format_request(request: &Request<Command>) -> String {
        request.to_string()
    }

    fn format_response(response: &Response<Output>) -> String {
        if let Response::Output(output) = response {
            Raft::format_response(output)
        } else {
            response.to_string()
        }
    }

    fn format_message(message: &Wire) -> String {
        Raft::format_message(message)
    }

    fn disk(record: &Record<Command>) -> Option<String> {
        Raft::disk(record)
    }

    fn fields(event: &RaftEvent) -> String {
        match event {
            RaftEvent::BeganChange { wanted: members, .. }
            | RaftEvent::AppendedMembers { members, .. }
            | RaftEvent::CommittedMembers { members, .. } => format!(" {members}"),
            _ => Raft::fields(event),
        }
    }

    fn is_routine(input: &Input<Server<Store>>) -> bool {
        matches!(input, Input::Message(_, message) if ["Heartbeat", "HeartbeatReply", "Stored"].contains(&message.kind()))
    }
}
