//! Drives a single node with arbitrary inputs, for fuzz tests.
use alloc::{format, string::String, vec::Vec};

use crate::{Caller, Durable, Effect, Effects, Input, Node, NodeId, Time};

/// An arbitrary input or a restart. Messages and requests may have any sender.
#[derive(Clone, Debug)]
pub enum Whatever<M, R> {
    /// A message arrives from this node.
    Message(NodeId, M),
    /// A client's request arrives.
    Request(Caller, R),
    /// The armed timer with this index fires, if there is one.
    Timer(usize),
    /// The node crashes and restarts from its disk.
    Restart,
}

/// Feeds all inputs to a node. After each step, `check` checks the node and its durable state. Each action
/// must write at most one record, before its outputs (rule 8).
///
/// # Errors
/// Returns the error of `check`, or describes an action that breaks rule 8.
///
/// # Panics
/// Panics if the node does.
pub fn survives<N: Node>(
    config: &N::Config,
    id: NodeId,
    inputs: &[Whatever<N::Message, N::Request>],
    mut check: impl FnMut(&N, &N::Durable) -> Result<(), String>,
) -> Result<(), String> {
    let mut out = Effects::default();
    let mut disk = N::Durable::default();
    let mut node: N = out.boot(Time::ZERO, id, config, disk.clone());
    let mut armed = Vec::new();
    apply_effects(&mut out, &mut disk, &mut armed);

    for input in inputs {
        let input = match input {
            Whatever::Message(from, message) => Input::Message(*from, message.clone()),
            Whatever::Request(caller, request) => Input::Request(*caller, request.clone()),
            Whatever::Timer(index) if *index < armed.len() => Input::Timer(armed.remove(*index)),
            Whatever::Timer(_) => continue,
            Whatever::Restart => {
                armed.clear();
                node = out.boot(Time::ZERO, id, config, disk.clone());
                apply_effects(&mut out, &mut disk, &mut armed);
                continue;
            }
        };

        out.step(Time::ZERO, &mut node, &input);
        if !out.is_cut_clean() {
            return Err(format!(
                "{input:?} breaks rule 8 (one record, before all outputs): {:?}",
                out.as_slice()
            ));
        }

        apply_effects(&mut out, &mut disk, &mut armed);
        // The view must not panic either.
        let _ = node.view();
        check(&node, &disk).map_err(|why| format!("{input:?}: {why}"))?;
    }
    Ok(())
}

/// Executes effects: records are durable at once, and messages and answers are lost.
fn apply_effects<N: Node>(out: &mut Effects<N>, disk: &mut N::Durable, armed: &mut Vec<N::Timer>) {
    for effect in out.drain() {
        match effect {
            Effect::Persist(record) => disk.apply(&record),
            Effect::SetTimer(timer, _) if !armed.contains(&timer) => armed.push(timer),
            Effect::CancelTimer(timer) => armed.retain(|other| *other != timer),
            _ => {}
        }
    }
}
