//! The first caller takes the clients' calls, and splits each into parts.
use synod_protocol::{Caller, Effects, NodeId};

use crate::{CallId, Outcome, Rpc, caller::Origin};

pub(crate) const GATEWAY: NodeId = NodeId(1);

/// A client's call that waits for its parts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Gathering {
    missing: u32,
    /// The first failure of a part, or else the latest receipt.
    outcome: Option<Outcome>,
}

impl Rpc {
    pub(crate) fn on_work(&mut self, from: Caller, out: &mut Effects<Self>) {
        if self.id != GATEWAY {
            return out.redirect(from, Some(GATEWAY));
        }
        if self.gatherings.contains_key(&from) {
            return;
        }
        self.gatherings.insert(from, Gathering { missing: self.config.fan_out, outcome: None });
        for part in 0..self.config.fan_out {
            let call = CallId { client: from.client, number: from.number, part };
            self.open(call, Origin::Client(from), self.config.deadline, out);
        }
    }

    /// The client waits for the slowest part, so a fan-out turns rare delays into common ones (Dean and
    /// Barroso 2013).
    pub(crate) fn gather(&mut self, client: Caller, outcome: Outcome, out: &mut Effects<Self>) {
        let gathering = self.gatherings.get_mut(&client).expect("each part belongs to a client's call");
        let outcome = gathering.outcome.filter(Result::is_err).unwrap_or(outcome);
        gathering.outcome = Some(outcome);
        gathering.missing -= 1;
        if gathering.missing == 0 {
            self.gatherings.remove(&client);
            out.reply(client, outcome);
        }
    }
}
