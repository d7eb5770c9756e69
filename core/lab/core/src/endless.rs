//! Detects endless message loops, and ends the run. Such a run would otherwise last as long as its phases
//! allow, or exhaust the memory.
use std::collections::BTreeMap;

use synod_protocol::{
    Input, Message, Node, NodeId, Nodes, Observer, PacketId, Place, Step, StepKind, Violation,
};

/// The property that such a run violates.
pub(crate) const ENDLESS: &str = "Messages come to an end";

/// The limit on a chain of messages that a node sends itself. Each takes 10 µs, so nothing else can happen
/// meanwhile. The same limit applies to the messages in flight from a node to itself.
const MAX_TO_ITSELF: usize = 10_000;

/// The limit on packets in flight.
const MAX_IN_FLIGHT: u64 = 1_000_000;

/// Each unanswered request raises both limits on packets in flight by this number, because a backlog of
/// requests causes many packets without being an endless loop.
const PACKETS_PER_REQUEST: u64 = 8;

/// Counts the packets in flight, and the length of each chain of messages that a node sends itself.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageLoopCheck {
    in_flight: u64,
    /// How many requests clients have sent that have had no answer.
    unanswered: u64,
    /// For each message from a node to itself that is in flight, how many such messages led to it.
    to_itself: BTreeMap<PacketId, usize>,
    /// The step in which such a message arrived last, and how many led to it.
    last_to_itself: Option<(u64, usize)>,
}

impl MessageLoopCheck {
    fn called(&mut self) {
        self.in_flight += 1;
        self.unanswered += 1;
    }

    /// Returns whether `packets` exceeds a limit, not counting those that the backlog of requests explains.
    fn exceeds(&self, packets: u64, max: u64) -> bool {
        packets > max + PACKETS_PER_REQUEST * self.unanswered
    }

    /// Notes that a packet was delivered or dropped. If a node had sent it to itself, that chain of messages
    /// grows by one.
    fn arrived(&mut self, packet: PacketId, step: u64) {
        self.in_flight = self.in_flight.saturating_sub(1);
        // This runs for every packet, and most algorithms send themselves nothing.
        if !self.to_itself.is_empty()
            && let Some(chain_length) = self.to_itself.remove(&packet)
        {
            self.last_to_itself = Some((step, chain_length + 1));
        }
    }

    /// Records a message from a node to itself. `cause` is the step that sent it.
    fn sent_itself(&mut self, node: NodeId, packet: PacketId, cause: u64) -> Result<(), Violation> {
        // The message continues a chain only if the step that sent it handled a message from the node to
        // itself.
        let chain_length = self
            .last_to_itself
            .filter(|(step, _)| *step == cause)
            .map_or(0, |(_, chain_length)| chain_length);
        self.to_itself.insert(packet, chain_length);

        let message = if chain_length >= MAX_TO_ITSELF {
            format!(
                "{node} sends itself one message after the other, {chain_length} so far, each because of the one before"
            )
        } else if self.exceeds(self.to_itself.len() as u64, MAX_TO_ITSELF as u64) {
            format!("{node} has sent itself more than {MAX_TO_ITSELF} messages that have not arrived yet")
        } else {
            return Ok(());
        };
        Err(Violation::new(ENDLESS, message))
    }
}

impl<N: Node> Observer<N> for MessageLoopCheck {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        match &step.what {
            StepKind::Sent { packet, to, cause, .. } => {
                self.in_flight += 1;
                if let Place::Node(from) = step.place
                    && *to == step.place
                {
                    self.sent_itself(from, *packet, *cause)?;
                }
            }
            StepKind::Called { .. } => self.called(),
            StepKind::Duplicated { .. } => self.in_flight += 1,
            StepKind::Handled { packet: Some(packet), input, .. } => {
                self.arrived(*packet, step.number);
                if self.exceeds(self.in_flight, MAX_IN_FLIGHT) {
                    return Err(flood(step.place, input));
                }
            }
            StepKind::Returned { packet, .. } => {
                self.arrived(*packet, step.number);
                self.unanswered = self.unanswered.saturating_sub(1);
                // A busy node may keep messaging itself to learn when its writes are synced. An answer to a
                // client shows progress, so it ends the chain.
                self.last_to_itself = None;
            }
            StepKind::Dropped { packet, .. } => self.arrived(*packet, step.number),
            _ => {}
        }
        Ok(())
    }
}

#[cold]
fn flood<N: Node>(place: Place, input: &Input<N>) -> Violation {
    let kind = if let Input::Message(_, message) = input { message.kind() } else { "request" };
    let at = if let Place::Node(id) = place { id.to_string() } else { String::new() };
    let explanation = format!(
        "more than {MAX_IN_FLIGHT} messages are in flight, and the number keeps growing; {at} has just received a {kind}"
    );
    Violation::new(ENDLESS, explanation)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backlog_of_requests_is_no_flood() {
        let mut endless = MessageLoopCheck::default();
        for _ in 0..2 * MAX_IN_FLIGHT {
            endless.called();
        }
        assert!(!endless.exceeds(endless.in_flight, MAX_IN_FLIGHT));
    }

    #[test]
    fn a_backlog_explains_only_so_many_messages_of_a_node_to_itself() {
        let mut endless = MessageLoopCheck::default();
        for _ in 0..1_000 {
            endless.called();
        }
        let refused = (1..30_000).find(|&nth| endless.sent_itself(NodeId(1), PacketId(nth), nth).is_err());
        assert_eq!(refused, Some(18_001));
    }
}
