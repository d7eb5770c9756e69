//! The toy algorithm of these tests: a node that sums the numbers in its requests, and produces one effect of
//! each kind per request.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Durable, Effects, Never, Node, NodeId, Stable, macros::Message};
use synod_runtime::{Booting, driver::Setup};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Sum(pub(crate) u64);

impl Durable for Sum {
    type Record = u64;

    fn apply(&mut self, record: &u64) {
        self.0 += record;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub(crate) enum AdderMessage {
    /// The node sends this message without waiting for the disk.
    Early,
    /// This message waits for the disk. Its receiver answers the call too, with the arbitrary number 99.
    Late(Caller),
    /// The node sends this message to itself.
    Own,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Adder {
    id: NodeId,
    sum: Stable<Sum>,
    messages_received: u64,
    timers_fired: u64,
}

/// Returns an adder without its type, ready for the runtime to boot. The node never reports that it leads,
/// and makes no spans.
pub(crate) fn unbooted_adder() -> Booting {
    Setup::<Adder> { config: (), leads: |_| false, tracer: None }.deployed(Default::default())
}

impl Node for Adder {
    type Config = ();
    type Message = AdderMessage;
    type Timer = ();
    type Request = u64;
    type Response = u64;
    type Event = Never;
    type Record = u64;
    type Durable = Sum;
    /// The sum, the messages and the timers so far.
    type View = [u64; 3];

    fn boot(id: NodeId, (): &(), sum: Sum, _: &mut Effects<Self>) -> Self {
        Adder { id, sum: Stable::recovered(sum), messages_received: 0, timers_fired: 0 }
    }

    /// The node sends a client who asks for 0 to n2, and never answers one who asks for the greatest number.
    fn on_request(&mut self, from: Caller, number: &u64, out: &mut Effects<Self>) {
        if *number == 0 {
            return out.redirect(from, Some(NodeId(2)));
        }
        if *number == u64::MAX {
            return;
        }
        self.sum.write(*number, out);
        out.send(NodeId(2), AdderMessage::Late(from));
        out.send_early(NodeId(2), AdderMessage::Early);
        out.send(self.id, AdderMessage::Own);
        out.reply(from, self.sum.0);
        out.set_timer((), Duration::from_millis(5)..Duration::from_millis(10));
    }

    fn on_message(&mut self, _: NodeId, message: &AdderMessage, out: &mut Effects<Self>) {
        self.messages_received += 1;
        if let AdderMessage::Late(caller) = message {
            out.reply(*caller, 99);
        }
    }

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {
        self.timers_fired += 1;
    }

    fn view(&self) -> [u64; 3] {
        [self.sum.0, self.messages_received, self.timers_fired]
    }
}
