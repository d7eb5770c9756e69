//! Checks that abandoned calls end. A driver that retried a call forever would take the locks from clients
//! that still wait.
//!
//! A driver should stop retransmitting once its client has been silent for `lock_timeout`.
use std::collections::BTreeMap;

use synod_protocol::{
    ClientId, Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Time, Violation,
};
use synod_transactions::spanner::{
    SpannerMessage::{Commit, Read, ReadAt},
    Timer::Again,
};

use super::{Message, SpannerNode, Timer};

/// A driver repeats nothing for a client that has not asked it in twice `lock_timeout`, by the driver's own
/// clock.
pub(super) const ABANDONED_CALLS_END: &str = "Abandoned Calls End";

/// Remembers when each client last asked each server.
#[derive(Clone, Debug, Default)]
pub(super) struct Abandoned(BTreeMap<(NodeId, ClientId), Time>);

impl Observer<SpannerNode> for Abandoned {
    fn observe(
        &mut self,
        step: &Step<'_, SpannerNode>,
        nodes: Nodes<'_, SpannerNode>,
    ) -> Result<(), Violation> {
        let (Place::Node(id), StepKind::Handled { clock, input, effects, .. }) = (step.place, &step.what)
        else {
            return Ok(());
        };
        if let Input::Request(caller, _) = &**input {
            let asked = self.0.entry((id, caller.client)).or_insert(*clock);
            *asked = (*asked).max(*clock);
        } else if let Input::Timer(Timer::Spanner(Again(client))) = **input
            && let (Some(asked), Some(node)) = (self.0.get(&(id, client)), nodes.get(id))
            && *clock > asked.after(node.as_ref().config().lock_timeout.saturating_mul(2))
            && effects.iter().any(|effect| repeats_call_of(client, effect))
        {
            let message = format!(
                "{id} repeats a call of {client}, which last asked it {:?} ago; \
                 a server must give up a call after its client has been silent for twice `lock_timeout`",
                *clock - *asked
            );
            return Err(Violation::new(ABANDONED_CALLS_END, message));
        }
        Ok(())
    }
}

/// Any step may also serve reads that were waiting at this server, so only a driver's requests for this
/// client count.
fn repeats_call_of(client: ClientId, effect: &Effect<SpannerNode>) -> bool {
    match effect {
        Effect::Send(_, Message::Spanner(request @ (Read { .. } | ReadAt { .. } | Commit { .. }))) => {
            request.txn().call.client == client
        }
        _ => false,
    }
}
