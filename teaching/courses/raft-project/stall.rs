//! Says where a cluster is stuck.
use raft_project::View;
use synod_lab::NodeId;
use synod_teaching_judge::Stall;

use crate::shared::{checks::NO_REPLY, hosted::Hosted};

/// Describes the servers that should have made progress.
pub(crate) fn stall(servers: &[(NodeId, &Hosted)]) -> Stall {
    let leaders = servers.iter().filter(|(_, server)| server.is_leader());
    let Some(&(id, leader)) = leaders.max_by_key(|(_, server)| server.view.current_term) else {
        return without_a_leader(servers);
    };

    let View { current_term, commit_index, last_log_index, last_applied, .. } = leader.view;
    let next = commit_index + 1;
    let log = match leader.term_at(next) {
        Some(term) => format!(
            "Its log ends at entry {last_log_index}. The first that it has not committed is entry {next}, of term {term}"
        ),
        None if last_applied < commit_index => {
            format!("It has committed entry {}, and has not applied it", last_applied + 1)
        }
        None => format!("It has committed and applied its whole log, which ends at entry {last_log_index}"),
    };

    let mut sentences = vec![format!("{id} leads term {current_term}. {log}.")];
    for (other, server) in servers {
        sentences.extend(lag(server, leader).map(|lag| format!("{other} {lag}.")));
    }

    let mut phrases = vec!["LEADS TERM".to_owned(), format!("commits up to entry {commit_index}")];
    if sentences.len() == 1 && last_applied == last_log_index {
        sentences.push(NO_REPLY.to_owned());
        phrases.push(" asks".to_owned());
    }
    Stall { sentences, phrases }
}

/// Describes the first thing in which a server is behind its leader.
fn lag(server: &Hosted, leader: &Hosted) -> Option<String> {
    let View { current_term, commit_index, last_applied, .. } = server.view;
    if current_term != leader.view.current_term {
        return Some(format!("is in term {current_term}"));
    }

    for index in commit_index.max(last_applied) + 1..=leader.view.last_log_index {
        match (leader.term_at(index), server.term_at(index)) {
            (None, None) => {
                return Some(format!("lacks entry {index}, which the leader has only in its snapshot"));
            }
            (Some(_), None) => return Some(format!("lacks entry {index}")),
            (Some(wanted), Some(term)) if term != wanted => {
                return Some(format!(
                    "has an entry {index} of term {term}, and the leader's is of term {wanted}"
                ));
            }
            _ => {}
        }
    }

    let is_behind = last_applied < leader.view.last_applied;
    is_behind.then(|| format!("has the leader's log, and has applied it only up to entry {last_applied}"))
}

fn without_a_leader(servers: &[(NodeId, &Hosted)]) -> Stall {
    let mut sentences = vec!["No server shows `Leader`.".to_owned()];
    for (id, server) in servers {
        let View { role, current_term, voted_for, last_log_index, last_log_term, .. } = server.view;
        let vote = voted_for.map_or("nobody".to_owned(), |candidate| candidate.to_string());
        sentences.push(format!(
            "{id} is a {role:?} in term {current_term}, and has voted for {vote}. Its log ends at entry {last_log_index}, of term {last_log_term}."
        ));
    }
    let phrases = ["LEADS TERM", "starts an election", "votes for", "enters term"];
    Stall { sentences, phrases: phrases.map(String::from).into() }
}
