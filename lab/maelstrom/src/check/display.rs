//! A counterexample in plain words.
//!
//! The counterexample is a path of the model checker through an external program. A script is one client's list of requests.
use synod_model_check::{Action, Content, Packet};
use synod_protocol::{Answer, Input, NodeId, Place};

use super::{
    model::NodeState,
    steps::{StepCache, TextId},
};
use crate::call::summarise_body;

/// Returns a sentence for each action. `steps` has the names of the nodes, and the JSON text that each `TextId` stands for.
pub(super) fn describe_actions(
    steps: &StepCache,
    scripts: &[Vec<TextId>],
    actions: &[Action<NodeState>],
) -> Vec<String> {
    let node = |id: NodeId| steps.names[id.0 as usize - 1].clone();
    let name = |place: Place| match place {
        Place::Node(id) => node(id),
        Place::Client(id) => format!("c{}", id.0),
        Place::Network => "the network".into(),
    };
    let parts = |packet: &Packet<NodeState>| {
        let body = match &packet.content {
            Content::Input(Input::Message(_, message)) => summarise_body(&steps.value(message.0)["body"]),
            Content::Answer(_, Answer::Done(body)) => steps.summarise(*body),
            _ => packet.kind().into(),
        };
        (name(packet.from), name(packet.to), body)
    };
    // Clients are numbered in the order of their first calls. Each entry has a script and the number of its calls so far.
    let mut clients: Vec<(u8, usize)> = Vec::new();
    let mut sentence = |action: &Action<NodeState>| match action {
        Action::Call { script, via } => {
            let client = clients.iter().position(|(other, _)| other == script).unwrap_or_else(|| {
                clients.push((*script, 0));
                clients.len() - 1
            });
            let (_, calls_made) = &mut clients[client];
            let request = scripts[usize::from(*script)][*calls_made];
            *calls_made += 1;
            format!("{} receives {} from c{}.", node(*via), steps.summarise(request), client + 1)
        }
        Action::Deliver { packet, again } => {
            let (from, to, body) = parts(packet);
            format!(
                "{to} receives {body} from {from}{}.",
                if *again { ", and the network keeps a copy" } else { "" }
            )
        }
        Action::Drop { packet } => {
            let (from, to, body) = parts(packet);
            format!("The network loses {body} from {from} to {to}.")
        }
        Action::Fire { node: id, timer } => {
            format!("The timer `{}` of {} expires.", steps.text(*timer), node(*id))
        }
        Action::Crash { node: id, lose: 0, .. } => format!("{} crashes.", node(*id)),
        Action::Crash { node: id, .. } => {
            format!(
                "{} crashes before its latest records are durable, so the messages after them never leave.",
                node(*id)
            )
        }
        Action::Boot { node: id } => format!("{} starts again with its records.", node(*id)),
        // These clients never retry, and these nodes make no random choices.
        Action::Retry { .. } | Action::Choosing { .. } | Action::Start { .. } => action.to_string(),
    };
    actions.iter().map(&mut sentence).collect()
}
