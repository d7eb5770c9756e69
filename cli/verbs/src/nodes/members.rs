//! `synod admin members`: changes the members of a real cluster.
use std::time::Duration;

use anyhow::anyhow;
use clap::{Args, Subcommand};
use synod_runtime::{
    Client, Config, Discovery, Operation,
    config::host,
    proto::{EditMembersRequest, MemberList},
};

use super::{client::call_and_print, node_id};
use crate::{exit::Exit, failure::Failure};

const EXAMPLES: &str = "\
Examples:
  # Make n4 a voter; start it with `synod node raft --id 4 --join`
  synod admin members add 4 127.0.0.1:7004

  # Do the same for nodes whose addresses the leader knows
  synod admin members add 4,5

  # Give n3 a new address; it keeps its role
  synod admin members update 3 10.0.0.9:7003

  # Remove n3, which may then be shut down and leave the config file
  synod admin members remove 3

  # Give up a change that waits for its new voters
  synod admin members cancel

  # Make exactly these nodes the members
  synod admin members 1,2,4 --learners 5

`synod admin status` lists the members. Multi-Paxos takes `add`, `remove` and a list, for nodes that are in \
every config.";

#[derive(Debug, Args)]
#[command(subcommand_negates_reqs = true, after_help = EXAMPLES)]
pub(super) struct MembersArgs {
    #[command(subcommand)]
    change: Option<Change>,
    /// Make the change even if most of the new voters are down, which stops the cluster until they are up
    #[arg(long, global = true)]
    force: bool,
    #[arg(value_parser = node_id, value_delimiter = ',', required = true)]
    voters: Vec<u32>,
    /// Members that receive the log and do not vote
    #[arg(long, value_parser = node_id, value_delimiter = ',')]
    learners: Vec<u32>,
}

#[derive(Debug, Subcommand)]
enum Change {
    /// Make these nodes voters, and keep the other members
    #[command(visible_alias = "promote", after_help = EXAMPLES)]
    Add {
        /// The ids of the nodes. Each may be followed by its HOST:PORT
        #[arg(value_name = "ID [ADDRESS]", value_delimiter = ',', required = true)]
        nodes: Vec<String>,
        /// Make them learners, which receive the log and do not vote
        #[arg(long)]
        learner: bool,
    },
    /// Give a voter or a learner a new address
    Update {
        #[arg(value_parser = node_id)]
        node: u32,
        #[arg(value_name = "HOST:PORT")]
        address: String,
    },
    /// Remove voters or learners
    Remove {
        #[arg(value_parser = node_id, value_delimiter = ',', required = true)]
        nodes: Vec<u32>,
    },
    /// Give up a change that still waits for its new voters to catch up
    Cancel,
}

pub(super) fn change(args: MembersArgs, config: &Config, timeout: Duration) -> Result<Exit, Failure> {
    let MembersArgs { change, force, voters, learners } = args;
    if change.is_some() && voters.len() + learners.len() > 0 {
        return Err(Failure::usage(anyhow!(
            "write either all members, or `add`, `update`, `remove` or `cancel`"
        )));
    }

    let may_wait = matches!(change, None | Some(Change::Add { learner: false, .. }));
    let operation = match change {
        None => Operation::Members { voters, learners },
        Some(Change::Add { nodes, learner }) => Operation::EditMembers(addition(&nodes, learner)?),
        Some(Change::Update { node, address }) => Operation::EditMembers(EditMembersRequest {
            addresses: [(node, address)].into(),
            ..Default::default()
        }),
        Some(Change::Remove { nodes }) => {
            Operation::EditMembers(EditMembersRequest { remove: nodes, ..Default::default() })
        }
        Some(Change::Cancel) => Operation::CancelMembers,
    };

    let found = Discovery::by_client(config)?;
    let client = Client::new(&found.config)?;

    if may_wait && found.members.is_some() {
        eprintln!("a new voter must be up, and catches up first");
    }
    let outcome = call_and_print(if force { client.forced() } else { client }, &operation, timeout);
    // A leader that waits for a new voter gives no answer, which would look like the leader's fault.
    if outcome.as_ref().is_err_and(|failure| failure.exit == Exit::Inconclusive) {
        let Discovery { members, failures, .. } =
            Discovery::by_client(&Discovery::by_client(config)?.config)?;
        if let Some(pending) = members.as_ref().and_then(describe_pending) {
            eprintln!("{pending}");
            for (id, why) in &failures {
                eprintln!("{id} is down: {why}");
            }
        }
    }
    outcome
}

/// Reads `4 HOST:PORT 5`.
fn addition(words: &[String], as_learners: bool) -> Result<EditMembersRequest, Failure> {
    let mut edit = EditMembersRequest::default();
    let nodes = if as_learners { &mut edit.learners } else { &mut edit.voters };
    let mut words = words.iter().map(|word| word.trim()).peekable();
    while let Some(word) = words.next() {
        let misread = |_| {
            anyhow!(
                "{word:?} is neither an id nor the HOST:PORT after one; write, for example, 4 127.0.0.1:7004"
            )
        };
        let id = node_id(word).map_err(misread).map_err(Failure::usage)?;
        nodes.push(id);
        edit.addresses
            .extend(words.next_if(|word| host(word).is_some()).map(|address| (id, address.to_owned())));
    }
    Ok(edit)
}

/// Returns the status's line about an unfinished change.
pub(super) fn describe_pending(list: &MemberList) -> Option<String> {
    let pending = list.pending.as_ref()?;
    let joined = |ids: &[u32]| Vec::from_iter(ids.iter().map(u32::to_string)).join(",");
    let mut line = format!("pending: a change to the voters {}", joined(&pending.voters));
    if !pending.learners.is_empty() {
        line += &format!(" and the learners {}", joined(&pending.learners));
    }
    line += if list.present == list.pending {
        " is in the log, and is not known to be committed"
    } else {
        " waits for its new voters to catch up; `synod admin members cancel` ends it"
    };
    Some(line)
}
