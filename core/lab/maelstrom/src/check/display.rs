//! Describes a counterexample that the model checker found in a Maelstrom program, with one sentence for each
//! action, such as "n1 crashes."
use synod_model_check::{Action, Content, Packet};
use synod_protocol::{Answer, Input, NodeId, Place};

use super::{
    model::NodeState,
    steps::{StepCache, TextId},
};
use crate::call::summarise_body;

/// Returns a sentence for each action. `scripts` has each client's requests in order. The model stores
/// messages and timers as interned texts (`TextId`), which `cache` resolves.
pub(super) fn describe_actions(
    cache: &StepCache,
    scripts: &[Vec<TextId>],
    actions: &[Action<NodeState>],
) -> Vec<String> {
    let node_name = |id: NodeId| cache.names[id.0 as usize - 1].clone();
    let endpoint_name = |place: Place| match place {
        Place::Node(id) => node_name(id),
        Place::Client(id) => format!("c{}", id.0),
        Place::Network => "the network".into(),
    };
    let describe_packet = |packet: &Packet<NodeState>| {
        let body = match &packet.content {
            // A message wraps the id of a JSON object with `src` and `body`.
            Content::Input(Input::Message(_, message)) => summarise_body(&cache.value(message.0)["body"]),
            Content::Answer(_, Answer::Done(body)) => cache.summarise(*body),
            _ => packet.kind().into(),
        };
        (endpoint_name(packet.from), endpoint_name(packet.to), body)
    };
    // Clients are numbered in the order of their first calls. Each entry has a script and the number of its
    // calls so far.
    let mut clients: Vec<(u8, usize)> = Vec::new();
    let mut describe_action = |action: &Action<NodeState>| match action {
        Action::Call { script, via: receiver } => {
            let client = clients.iter().position(|(other, _)| other == script).unwrap_or_else(|| {
                clients.push((*script, 0));
                clients.len() - 1
            });
            let (_, calls_made) = &mut clients[client];
            let request = scripts[usize::from(*script)][*calls_made];
            *calls_made += 1;
            format!("{} receives {} from c{}.", node_name(*receiver), cache.summarise(request), client + 1)
        }
        Action::Deliver { packet, again: is_duplicated } => {
            let (from, to, body) = describe_packet(packet);
            format!(
                "{to} receives {body} from {from}{}.",
                if *is_duplicated { ", and the network keeps a copy" } else { "" }
            )
        }
        Action::Drop { packet } => {
            let (from, to, body) = describe_packet(packet);
            format!("The network loses {body} from {from} to {to}.")
        }
        Action::Fire { node: id, timer } => {
            format!("The timer `{}` of {} expires.", cache.text(*timer), node_name(*id))
        }
        Action::Crash { node: id, lose: 0, .. } => format!("{} crashes.", node_name(*id)),
        Action::Crash { node: id, .. } => {
            format!(
                "{} crashes before its latest records are durable, so the messages after them never leave.",
                node_name(*id)
            )
        }
        Action::Boot { node: id } => format!("{} starts again with its records.", node_name(*id)),
        // These clients never retry, and these nodes make no random choices.
        Action::Retry { .. } | Action::Choosing { .. } | Action::Start { .. } => action.to_string(),
    };
    actions.iter().map(&mut describe_action).collect()
}
