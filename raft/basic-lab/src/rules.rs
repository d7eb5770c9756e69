//! Checks the rules of Figure 2 that serve liveness. Breaking one usually only slows the cluster, and
//! violates no safety property of Figure 3.
//!
//! Citations refer to the extended Raft paper (Ongaro & Ousterhout 2014).
use synod::prelude::*;

use crate::{
    KvServer,
    raft::{RoleName, Rpc, Timer, View},
};

pub(crate) const RULES: &str = "Rules for Servers";

pub(crate) fn check(
    id: NodeId,
    input: &Input<KvServer>,
    effects: &[Effect<KvServer>],
    before: &View,
    after: &View,
) -> Result<(), Violation> {
    let Input::Message(_, rpc) = input else { return Ok(()) };

    let is_earlier = rpc.term() < before.current_term;
    let is_later = rpc.term() > before.current_term;
    let is_from_leader = matches!(rpc, Rpc::AppendEntries(_)) && !is_earlier;
    let votes = effects
        .iter()
        .any(|effect| matches!(effect, Effect::Send(_, Rpc::RequestVoteReply { vote_granted: true, .. })));
    let resets = effects.iter().any(|effect| matches!(effect, Effect::SetTimer(Timer::Election, _)));
    let may_reset = is_from_leader || votes || before.role == RoleName::Leader;

    let rules = [
        (after.current_term < rpc.term(), "ignored a later term"),
        ((is_from_leader || is_later) && after.role != RoleName::Follower, "did not become a follower"),
        (votes && is_earlier, "granted a vote for an earlier term"),
        (after.commit_index < before.commit_index, "lowered its commit index"),
        (resets && !may_reset, "reset its election timer without hearing from its leader or voting"),
    ];
    match rules.iter().find(|(is_broken, _)| *is_broken) {
        Some((_, what)) => Err(Violation::new(RULES, format!("{id} {what}"))),
        None => Ok(()),
    }
}

/// Remembers each server's latest view, because a simulated step shows only the state after it.
#[derive(Clone, Default)]
pub(crate) struct Rules(BTreeMap<NodeId, View>);

impl Observer<KvServer> for Rules {
    fn observe(&mut self, step: &Step<'_, KvServer>, _: Nodes<'_, KvServer>) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        let (StepKind::Booted { view, .. } | StepKind::Handled { view, .. }) = &step.what else {
            return Ok(());
        };
        match (self.0.insert(id, view.clone()), &step.what) {
            (Some(before), StepKind::Handled { input, effects, .. }) => {
                check(id, input, effects, &before, view)
            }
            _ => Ok(()),
        }
    }
}
